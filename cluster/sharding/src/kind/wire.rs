//! The wire format of the messages for an entity type. The order of variants and fields is fixed.
//!
//! Each range has its own ingress actor on each node. Ranges therefore do not delay each other, and
//! a full mailbox applies backpressure only to the senders of its range.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use treewarden_cluster::membership::NodeName;
use treewarden_cluster::remote::{CodecError, OpenRefusal, Payload, RemoteMessage};
use treewarden_entities::internal::ReplyGuard;
use treewarden_runtime::Reply;
use treewarden_runtime::plumbing::wire::{self, ReplySource};

use crate::table::{Owner, Range};

/// A message for an ingress actor. Commands share the channel, so they arrive after all earlier
/// messages of the sending node.
#[derive(Serialize, Deserialize)]
pub(crate) enum IngressMsg<K, M> {
    /// A message for an entity.
    Envelope {
        /// The version of the assignment by which it was routed.
        seen: u64,
        key: K,
        message: M,
        /// Armed by the decoder if the message contains a reply. It is not sent.
        #[serde(skip)]
        guard: ReplyGuard,
    },
    Command(Command),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    /// Requests a reply when all earlier messages have reached their entities or are parked, on
    /// this node or on the node to which they were forwarded.
    Flush {
        /// The node that waits for the reply.
        asker: NodeName,
        reply: Reply<()>,
    },
    /// Requests that the range be closed and its queued messages be sent to `asker`, which owns it
    /// with the fencing token `token`.
    HandOver {
        token: u64,
        asker: Owner,
        reply: Reply<HandedOver>,
    },
}

/// The reply to a handoff request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum HandedOver {
    /// No entity of the range runs on this node any more.
    Free(HandoffSummary),
    /// The range is being closed. Repeat the request.
    Busy,
    /// The range already has an owner with a higher fencing token.
    TooLate,
}

/// What the next owner can expect from a handoff.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HandoffSummary {
    /// The number of accepted messages that are sent to it separately.
    pub(crate) messages: u64,
    /// Whether the store of the range was open, and so will be needed soon.
    pub(crate) had_store: bool,
}

/// The start of an encoded [`IngressMsg`]. An entity's message follows in its own encoding.
#[derive(Serialize, Deserialize)]
enum Head<K> {
    Envelope { seen: u64, key: K },
    Command,
}

/// Set in the message version, so that a plain reference to the message type cannot reach an
/// ingress actor.
const INGRESS_FLAG: u32 = 1 << 31;

/// Explains why a node rejects the messages of an entity type, as a predicate of that node.
pub(super) fn describe<M: RemoteMessage>(refusal: OpenRefusal) -> String {
    match refusal {
        OpenRefusal::UnknownTarget => "does not run this entity type".into(),
        OpenRefusal::WrongType => format!("expects another message type than {:?}", M::NAME),
        OpenRefusal::WrongVersion { takes } => format!(
            "expects version {} of {:?}, and this node sends version {}",
            takes & !INGRESS_FLAG,
            M::NAME,
            M::VERSION
        ),
        other => format!("refuses the channel: {other:?}"),
    }
}

impl<K, M> RemoteMessage for IngressMsg<K, M>
where
    K: Serialize + DeserializeOwned + Send + 'static,
    M: RemoteMessage,
{
    const NAME: &'static str = M::NAME;
    const VERSION: u32 = M::VERSION | INGRESS_FLAG;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        match self {
            Self::Envelope {
                seen, key, message, ..
            } => {
                // Ingress actors encode messages too, and must survive a panic in user code.
                let encoded = catch_unwind(AssertUnwindSafe(|| {
                    out.postcard(&HeadRef::Envelope { seen: *seen, key })?;
                    message.encode(out)
                }));
                encoded.unwrap_or_else(|_| Err(CodecError::Failed("its encoder panicked".into())))
            }
            Self::Command(command) => {
                out.postcard(&HeadRef::<K>::Command)?;
                out.postcard(command)
            }
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let failed = |error: wire::codec::Error| CodecError::Failed(error.to_string());
        let (head, rest) = wire::codec::take_from_bytes::<Head<K>>(bytes).map_err(failed)?;
        match head {
            Head::Envelope { seen, key } => {
                let message = wire::intercept(guard_reply, || M::decode(rest));
                let guard = DECODING.take();
                Ok(Self::Envelope {
                    seen,
                    key,
                    message: message?,
                    guard,
                })
            }
            Head::Command => treewarden_cluster::remote::from_postcard(rest).map(Self::Command),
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

/// [`Head`] with a borrowed key, for encoding.
#[derive(Serialize)]
enum HeadRef<'k, K> {
    Envelope { seen: u64, key: &'k K },
    Command,
}

/// A message that the previous owner had accepted, on its way to the next owner.
#[derive(Serialize, Deserialize)]
pub(crate) struct HandoffMsg<K, M> {
    pub(crate) range: Range,
    pub(crate) token: u64,
    pub(crate) envelope: IngressMsg<K, M>,
}

impl<K, M> RemoteMessage for HandoffMsg<K, M>
where
    K: Serialize + DeserializeOwned + Send + 'static,
    M: RemoteMessage,
{
    const NAME: &'static str = M::NAME;
    const VERSION: u32 = M::VERSION | INGRESS_FLAG;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.postcard(&(self.range, self.token))?;
        self.envelope.encode(out)
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let read = wire::codec::take_from_bytes::<(Range, u64)>(bytes);
        let ((range, token), rest) = read.map_err(|error| CodecError::Failed(error.to_string()))?;
        if range.index() >= crate::table::RANGES {
            return Err(CodecError::Failed(format!("range {range} does not exist")));
        }
        Ok(Self {
            range,
            token,
            envelope: IngressMsg::decode(rest)?,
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

    #[derive(Serialize, Deserialize)]
    struct Nested(Option<Box<Nested>>);

    #[test]
    fn a_deeply_nested_key_is_an_error() {
        let decode = |depth| {
            let envelope = [&[0, 0][..], &vec![1; depth], &[0, 0]].concat();
            let handoff = [&[3, 1][..], &envelope].concat();
            [
                IngressMsg::<Nested, Text>::decode(&envelope).is_ok(),
                HandoffMsg::<Nested, Text>::decode(&handoff).is_ok(),
            ]
        };
        assert_eq!((decode(10), decode(1_000_000)), ([true; 2], [false; 2]));
    }

    #[test]
    fn an_ingress_actor_is_not_taken_for_an_actor_with_the_same_messages() {
        type Ingress = IngressMsg<String, Text>;
        assert_eq!(Ingress::NAME, Text::NAME);
        assert_ne!(Ingress::VERSION, Text::VERSION);
    }
}
