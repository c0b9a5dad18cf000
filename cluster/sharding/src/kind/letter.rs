//! What goes over the wire to the entities of one kind.
//!
//! Each range has a target of its own on each node, its *door*: so ranges don't wait for each other, and the mailbox of a door makes the senders wait that fill
//! it.

use std::cell::Cell;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use treewarden_cluster::membership::NodeName;
use treewarden_cluster::remote::{CodecError, Payload, RemoteMessage};
use treewarden_entities::plumbing::ReplyGuard;
use treewarden_runtime::Reply;
use treewarden_runtime::plumbing::wire::{self, ReplySource};

use crate::table::{Owner, Range};

/// What a door takes, in this order: so a hand-over comes behind all messages that its sender had sent before.
#[derive(Serialize, Deserialize)]
pub(crate) enum ToDoor<K, M> {
    /// For an entity.
    Letter {
        /// The version of the table by which it was sent here.
        seen: u64,
        key: K,
        message: M,
        /// Armed by the decoder if the message contains a reply. It is not sent.
        #[serde(skip)]
        guard: ReplyGuard,
    },
    Order(Order),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Order {
    /// Answer when all that came before has reached its entity or is parked for it, here or elsewhere.
    Settle {
        /// Who wants to know.
        asker: NodeName,
        reply: Reply<()>,
    },
    /// The range is the asker's by this token: close it, and send the asker what was waiting.
    HandOver {
        token: u64,
        asker: Owner,
        reply: Reply<HandedOver>,
    },
}

/// What becomes of a request for a range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum HandedOver {
    /// Nothing of it runs here any more.
    Free(Left),
    /// Ask again.
    Busy,
    /// Somebody with a later token has asked before.
    TooLate,
}

/// What an old owner leaves to the next one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Left {
    /// So many that had been accepted follow.
    pub(crate) messages: u64,
    /// Whether the store of the range was open, and so will be needed soon.
    pub(crate) had_store: bool,
}

/// What comes first in the encoding of a door's message. An entity's message follows in its own encoding.
#[derive(Serialize, Deserialize)]
enum Head<K> {
    Letter { seen: u64, key: K },
    Order,
}

/// Stands for what is around a message. So a plain reference to the message's type isn't taken for one to a door.
const DOOR: u32 = 1 << 31;

impl<K, M> RemoteMessage for ToDoor<K, M>
where
    K: Serialize + DeserializeOwned + Send + 'static,
    M: RemoteMessage,
{
    const NAME: &'static str = M::NAME;
    const VERSION: u32 = M::VERSION | DOOR;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        match self {
            Self::Letter {
                seen, key, message, ..
            } => {
                out.postcard(&HeadRef::Letter { seen: *seen, key })?;
                message.encode(out)
            }
            Self::Order(order) => {
                out.postcard(&HeadRef::<K>::Order)?;
                out.postcard(order)
            }
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let failed = |error: wire::codec::Error| CodecError::Failed(error.to_string());
        let (head, rest) = wire::codec::take_from_bytes::<Head<K>>(bytes).map_err(failed)?;
        match head {
            Head::Letter { seen, key } => {
                let message = wire::intercept(guard_reply, || M::decode(rest));
                let guard = DECODING.take();
                Ok(Self::Letter {
                    seen,
                    key,
                    message: message?,
                    guard,
                })
            }
            Head::Order => treewarden_cluster::remote::from_postcard(rest).map(Self::Order),
        }
    }
}

thread_local! {
    /// The guard of the replies in the message that this thread is decoding.
    static DECODING: Cell<ReplyGuard> = Cell::default();
}

/// Makes a reply check the session of this node when it is sent.
fn guard_reply(send: ReplySource) -> ReplySource {
    let guard = Some(DECODING.take()).filter(ReplyGuard::is_armed);
    let guard = guard.unwrap_or_else(ReplyGuard::armed);
    DECODING.set(guard.clone());
    Box::new(move |reply| send(guard.release(reply)))
}

/// [`Head`] as it's written.
#[derive(Serialize)]
enum HeadRef<'k, K> {
    Letter { seen: u64, key: &'k K },
    Order,
}

/// A message that had been accepted by the owner before, for the next one. Goes to a target that never waits for an entity.
#[derive(Serialize, Deserialize)]
pub(crate) struct Parcel<K, M> {
    pub(crate) range: Range,
    pub(crate) token: u64,
    pub(crate) letter: ToDoor<K, M>,
}

impl<K, M> RemoteMessage for Parcel<K, M>
where
    K: Serialize + DeserializeOwned + Send + 'static,
    M: RemoteMessage,
{
    const NAME: &'static str = M::NAME;
    const VERSION: u32 = M::VERSION | DOOR;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.postcard(&(self.range, self.token))?;
        self.letter.encode(out)
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let read = postcard::take_from_bytes::<(Range, u64)>(bytes);
        let ((range, token), rest) = read.map_err(|error| CodecError::Failed(error.to_string()))?;
        if range.index() >= crate::table::RANGES {
            return Err(CodecError::Failed(format!("there is no range {range}")));
        }
        Ok(Self {
            range,
            token,
            letter: ToDoor::decode(rest)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Text(String);

    impl RemoteMessage for Text {
        const NAME: &'static str = "test/text";
        const VERSION: u32 = 3;
    }

    #[test]
    fn a_door_is_not_taken_for_an_actor_with_the_same_messages() {
        type Door = ToDoor<String, Text>;
        assert_eq!(Door::NAME, Text::NAME);
        assert_ne!(Door::VERSION, Text::VERSION);
    }
}
