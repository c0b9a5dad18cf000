//! The wire format of the messages for an entity type. The order of variants and fields is fixed.
//!
//! Each range has its own ingress and channel on each node. Ranges therefore do not delay each
//! other, and a full ingress applies backpressure only to the senders of its range.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use treewarden_cluster::membership::NodeName;
use treewarden_cluster::remote::{CodecError, Payload, RemoteMessage};
use treewarden_entities::internal::ReplyGuard;
use treewarden_runtime::Reply;
use treewarden_runtime::plumbing::wire::{self, ReplySource};

use super::{Envelope, shape};
use crate::table::{Owner, Range};

/// A message for an ingress. Commands share the channel, so they arrive after all earlier
/// messages of the sending node.
#[derive(Serialize, Deserialize)]
pub(crate) enum IngressMsg<K, M> {
    /// A message for an entity.
    Envelope {
        /// The version of the assignment by which it was routed.
        seen: u64,
        key: K,
        message: M,
        /// The [shape] of the message, if the receiver has another version of its type.
        shape: Option<u64>,
        /// Armed by the decoder if the message contains a reply. It is not sent.
        #[serde(skip)]
        guard: ReplyGuard,
    },
    Command(Command),
}

impl<K, M> IngressMsg<K, M> {
    /// Wraps a message without its context, for a node with the same message version.
    #[inline]
    pub(super) fn envelope(envelope: Envelope<K, M>, seen: u64) -> Self {
        Self::Envelope {
            seen,
            key: envelope.key,
            message: envelope.message,
            shape: None,
            guard: envelope.guard,
        }
    }

    /// Returns the message for an entity, and the version of the assignment by which it was routed.
    #[inline]
    pub(super) fn into_envelope(self) -> Result<(Envelope<K, M>, u64), Command> {
        match self {
            Self::Envelope {
                seen,
                key,
                message,
                guard,
                ..
            } => Ok((Envelope::new(key, message, None).guarded(guard), seen)),
            Self::Command(command) => Err(command),
        }
    }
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
    Envelope {
        seen: u64,
        key: K,
    },
    Command,
    /// An envelope with the shape of its message, for a node with another message version.
    Shaped {
        seen: u64,
        key: K,
        shape: u64,
    },
}

/// Set in the message version, so that a plain reference to the message type cannot reach an
/// ingress.
pub(super) const INGRESS_FLAG: u32 = 1 << 31;

impl<K, M> RemoteMessage for IngressMsg<K, M>
where
    K: Serialize + DeserializeOwned + Send + 'static,
    M: RemoteMessage,
{
    const NAME: &'static str = M::NAME;
    const VERSION: u32 = M::VERSION | INGRESS_FLAG;
    /// The owner decodes the same type, or a version of it.
    const MUST_DECODE: bool = true;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        match self {
            Self::Envelope {
                seen,
                key,
                message,
                shape,
                guard,
            } => {
                let head = match (*seen, *shape) {
                    (seen, None) => HeadRef::Envelope { seen, key },
                    (seen, Some(shape)) => HeadRef::Shaped { seen, key, shape },
                };
                // Internal tasks encode messages too, and must survive a panic in user code.
                let encoded = catch_unwind(AssertUnwindSafe(|| {
                    out.postcard(&head)?;
                    // Only the request of an ask has an armed guard.
                    if guard.is_armed() {
                        wire::as_request(|| message.encode(out))
                    } else {
                        message.encode(out)
                    }
                }));
                encoded.unwrap_or_else(|_| Err(CodecError::Failed("its encoder panicked".into())))
            }
            Self::Command(command) => {
                out.postcard(&HeadRef::<K>::Command)?;
                out.postcard(command)
            }
        }
    }

    #[inline]
    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        Self::decode_from(bytes, false)
    }
}

/// A message that can be decoded from a sender with another message type or version.
pub(super) trait Versioned: RemoteMessage {
    fn decode_from(bytes: &[u8], is_foreign: bool) -> Result<Self, CodecError>;
}

impl<K, M> Versioned for IngressMsg<K, M>
where
    K: Serialize + DeserializeOwned + Send + 'static,
    M: RemoteMessage,
{
    #[inline]
    fn decode_from(bytes: &[u8], is_foreign: bool) -> Result<Self, CodecError> {
        let failed = |error: wire::codec::Error| CodecError::Failed(error.to_string());
        let other_version = || CodecError::Failed("it is of another version".into());
        let (head, rest) = wire::codec::take_from_bytes::<Head<K>>(bytes).map_err(failed)?;
        let (seen, key, shape) = match head {
            Head::Envelope { .. } if is_foreign => return Err(other_version()),
            Head::Envelope { seen, key } => (seen, key, None),
            Head::Shaped { seen, key, shape } => (seen, key, Some(shape)),
            Head::Command => {
                return treewarden_cluster::remote::from_postcard(rest).map(Self::Command);
            }
        };
        let message = wire::intercept(guard_reply, || M::decode(rest));
        let guard = DECODING.take();
        let message = message?;
        if shape.is_some_and(|shape| shape != shape::of(&message)) {
            return Err(other_version());
        }
        Ok(Self::Envelope {
            seen,
            key,
            message,
            shape,
            guard,
        })
    }
}

/// A message on a channel that was opened with another message type or version. It is a command, or
/// it has a [shape].
#[derive(Serialize, Deserialize)]
pub(super) struct Foreign<T>(T);

impl<T: Versioned> RemoteMessage for Foreign<T> {
    const NAME: &'static str = T::NAME;
    const VERSION: u32 = T::VERSION;

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        T::decode_from(bytes, true).map(Self)
    }
}

impl<K, M> From<Foreign<Self>> for IngressMsg<K, M> {
    fn from(foreign: Foreign<Self>) -> Self {
        foreign.0
    }
}

impl<K, M> From<Foreign<Self>> for HandoffMsg<K, M> {
    fn from(foreign: Foreign<Self>) -> Self {
        foreign.0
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
    Box::new(move |reply| guard.release_to(reply, send))
}

/// [`Head`] with a borrowed key, for encoding.
#[derive(Serialize)]
enum HeadRef<'k, K> {
    Envelope { seen: u64, key: &'k K },
    Command,
    Shaped { seen: u64, key: &'k K, shape: u64 },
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
    /// The owner decodes the same type, or a version of it.
    const MUST_DECODE: bool = true;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.postcard(&(self.range, self.token))?;
        self.envelope.encode(out)
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        Self::decode_from(bytes, false)
    }
}

impl<K, M> Versioned for HandoffMsg<K, M>
where
    K: Serialize + DeserializeOwned + Send + 'static,
    M: RemoteMessage,
{
    fn decode_from(bytes: &[u8], is_foreign: bool) -> Result<Self, CodecError> {
        let (range, token, rest) = handoff_of(bytes)?;
        Ok(Self {
            range,
            token,
            envelope: IngressMsg::decode_from(rest, is_foreign)?,
        })
    }
}

/// Splits an encoded [`HandoffMsg`] into its range, its token and its envelope.
pub(super) fn handoff_of(bytes: &[u8]) -> Result<(Range, u64, &[u8]), CodecError> {
    let read = wire::codec::take_from_bytes::<(Range, u64)>(bytes);
    let ((range, token), rest) = read.map_err(|error| CodecError::Failed(error.to_string()))?;
    if range.index() >= crate::table::range_count() {
        return Err(CodecError::Failed(format!("range {range} does not exist")));
    }
    Ok((range, token, rest))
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
    fn another_version_is_decoded_only_with_a_matching_shape() {
        let decodes = |head: HeadRef<'_, u64>| {
            let bytes = postcard::to_vec(&(head, "text")).unwrap();
            Foreign::<IngressMsg<u64, Text>>::decode(&bytes).is_ok()
        };
        let seen = 0;
        let key = &7;
        let shaped = |shape| HeadRef::Shaped { seen, key, shape };
        assert!(decodes(shaped(shape::of(&"text"))));
        assert!(!decodes(shaped(shape::of(&b"text".to_vec()))));
        assert!(!decodes(HeadRef::Envelope { seen, key }));
    }

    #[test]
    fn an_ingress_actor_is_not_taken_for_an_actor_with_the_same_messages() {
        type Ingress = IngressMsg<String, Text>;
        assert_eq!(Ingress::NAME, Text::NAME);
        assert_ne!(Ingress::VERSION, Text::VERSION);
    }
}
