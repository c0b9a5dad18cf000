//! The message of every entity type. The order of its fields is part of the wire format.
//!
//! It can be extended without a new version: with fields in its CBOR part, and with new codes for
//! refusals.

use std::hash::{DefaultHasher, Hasher};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_runtime::{AskError, Reply};

use super::error::CallError;
use crate::messaging::Origin;

/// The encoding of `()`.
pub(crate) const NO_REPLY: Bytes = Bytes::from_static(&[0xf6]);

/// The command that deletes an entity. No CBOR value is empty, so no entity type has it.
pub(super) const DELETE: Bytes = Bytes::new();

/// The start of the fields of [`Headers`] with a message, up to the fields of that message.
const MESSAGE: &[u8] = b"\x66origin\xa1\x67Message";
const PIPELINED: &[u8] = b"\x66origin\xa1\x69Pipelined\x82";

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    /// The command as CBOR, or [`DELETE`].
    pub(super) command: Bytes,
    /// The [`Headers`] as CBOR, or nothing for a plain call.
    pub(super) headers: Bytes,
    pub(super) reply: Reply<Response>,
    /// Whether it has waited for an earlier attempt, whose outcome it shares.
    #[serde(skip)]
    pub(super) has_joined: bool,
}

/// The host calls these for each request, so they read the headers without decoding them.
impl Request {
    /// Returns whether this is a message or a timer.
    pub(crate) fn is_delivery(&self) -> bool {
        let fields = self.headers.get(1..);
        fields.is_some_and(|fields| !fields.starts_with(b"\x66origin\xa1\x64Call"))
    }

    /// Returns whether this is a message that was sent before its predecessor had a response.
    pub(super) fn is_pipelined(&self) -> bool {
        let fields = self.headers.get(1..);
        fields.is_some_and(|fields| fields.starts_with(PIPELINED))
    }

    /// Returns a number that all attempts of this request share. It only affects their order.
    pub(crate) fn id(&self) -> Option<u64> {
        (!self.headers.is_empty() && !self.has_joined).then(|| {
            let mut hasher = DefaultHasher::new();
            hasher.write(identity(&self.headers));
            hasher.finish()
        })
    }

    pub(crate) fn bytes(&self) -> usize {
        self.command.len()
    }

    pub(crate) fn join(&mut self) {
        self.has_joined = true;
    }
}

/// Returns the part of the headers that is equal in all attempts of a request.
pub(super) fn identity(headers: &[u8]) -> &[u8] {
    const PROGRESS: &[u8] = b"\x68progress";
    let fields = headers.get(1..).unwrap_or_default();
    let message = fields.strip_prefix(MESSAGE);
    let Some(fields) = message.or_else(|| fields.strip_prefix(PIPELINED)) else {
        return fields;
    };
    let end = fields.windows(PROGRESS.len()).position(|it| it == PROGRESS);
    &fields[..end.unwrap_or(fields.len())]
}

/// Returns the name of an encoded command: that of its method, or of its variant.
pub(crate) fn command_name(command: &[u8]) -> &str {
    match command.strip_prefix(&[0xa1]).unwrap_or(command) {
        [] => "delete",
        named => short_text(named).map_or("command", |(name, _)| name),
    }
}

/// Splits CBOR after its first item, if that is a text of less than 256 bytes.
pub(crate) fn short_text(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let (text, rest) = match bytes {
        [head @ 0x60..=0x77, rest @ ..] => rest.split_at_checked(usize::from(head - 0x60))?,
        [0x78, len, rest @ ..] => rest.split_at_checked(usize::from(*len))?,
        _ => return None,
    };
    Some((str::from_utf8(text).ok()?, rest))
}

impl crate::deployment::RemoteMessage for Request {
    const NAME: &'static str = "treewarden/app/request";
    const VERSION: u32 = 1;
}

/// A node ignores the fields that it does not know.
#[derive(Serialize, Deserialize)]
struct Headers<O> {
    origin: Option<O>,
}

pub(super) fn encode_headers(origin: &Origin) -> Bytes {
    let (origin, mut bytes) = (Some(origin), Vec::with_capacity(96));
    cbor::encode(&Headers { origin }, &mut bytes).expect("plain data can be encoded");
    bytes.into()
}

pub(super) fn decode_origin(headers: &[u8]) -> Result<Option<Origin>, CodecError> {
    match headers {
        [] => Ok(None),
        _ => Ok(cbor::decode::<Headers<Origin>>(headers)?.origin),
    }
}

/// The reply of a command whose effects are durable, as CBOR, or the reason why it has none.
pub(crate) type Response = Result<Bytes, Refusal>;

/// The reason why a command has had no effect.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Refusal {
    /// An unknown code counts as [`REJECTED`].
    pub(crate) code: u16,
    pub(crate) cause: String,
}

/// This cause is part of the wire format.
const INTERRUPTED: &str = "a stop has interrupted the handler";

const REJECTED: u16 = 0;
const UNKNOWN_COMMAND: u16 = 1;
const KEY_REUSED: u16 = 2;
const OVERLOAD: u16 = 3;
const FAILED: u16 = 4;
const CANCELLED: u16 = 5;
const UNREADABLE: u16 = 6;

impl Refusal {
    pub(crate) fn new(code: u16, cause: String) -> Self {
        Self { code, cause }
    }

    /// The command was handled, but its effects are invalid and were discarded.
    pub(crate) fn rejected(cause: String) -> Self {
        Self::new(REJECTED, cause)
    }

    /// The owner cannot decode the request, probably because it runs another version.
    pub(crate) fn unknown_command(cause: String) -> Self {
        Self::new(UNKNOWN_COMMAND, cause)
    }

    pub(crate) fn is_unknown(&self) -> bool {
        self.code == UNKNOWN_COMMAND
    }

    pub(crate) fn key_reused() -> Self {
        Self::new(KEY_REUSED, String::new())
    }

    /// The owner cannot accept the command now.
    pub(crate) fn overload(cause: String) -> Self {
        Self::new(OVERLOAD, cause)
    }

    /// The handler has returned an error or panicked.
    pub(crate) fn failed(cause: String) -> Self {
        Self::new(FAILED, cause)
    }

    /// A stop has cancelled the handler. Earlier releases treat this as its failure.
    pub(crate) fn interrupted() -> Self {
        Self::failed(INTERRUPTED.into())
    }

    pub(super) fn is_interrupted(&self) -> bool {
        self.code == FAILED && self.cause == INTERRUPTED
    }

    pub(crate) fn cancelled(cause: String) -> Self {
        Self::new(CANCELLED, cause)
    }

    /// The entity's stored data cannot be recovered.
    pub(super) fn unreadable(cause: String) -> Self {
        Self::new(UNREADABLE, cause)
    }

    pub(crate) fn is_overload(&self) -> bool {
        self.code == OVERLOAD
    }
}

impl From<Refusal> for CallError {
    fn from(Refusal { code, cause }: Refusal) -> Self {
        match code {
            UNKNOWN_COMMAND => Self::UnknownCommand(cause),
            KEY_REUSED => Self::KeyReused,
            OVERLOAD => Self::Busy(cause),
            CANCELLED => Self::Cancelled(cause),
            UNREADABLE => Self::Unreadable(cause),
            FAILED => Self::Ask(AskError::CrashedWhileHandling),
            _ => Self::Rejected(cause),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::messaging::Sent;

    fn terms(origin: Option<Origin>) -> (bool, Option<u64>) {
        let request = Request {
            command: DELETE,
            headers: origin.as_ref().map(encode_headers).unwrap_or_default(),
            reply: Reply::from_fn(drop),
            has_joined: false,
        };
        (request.is_delivery(), request.id())
    }

    #[test]
    fn host_recognizes_deliveries_and_the_attempts_of_one_request() {
        let call = |key: &str| terms(Some(Origin::Call { key: key.into() }));
        let sent = |id, timeline| Sent {
            id,
            timeline: Some(timeline),
            ..Sent::default()
        };
        let message = |id, timeline| terms(Some(Origin::Message(sent(id, timeline))));
        assert_eq!(terms(None), (false, None));
        assert!(!call("a").0 && call("a") == call("a") && call("a") != call("b"));
        assert!(message(1, 1).0 && message(1, 1) == message(1, 2));
        assert_ne!(message(1, 1), message(2, 1));
        assert_eq!(terms(Some(Origin::Pipelined(sent(2, 1), 1))), message(2, 1));
    }

    #[test]
    fn release_0_1_2_reads_a_message_and_refuses_a_pipelined_one() {
        #[derive(Debug, PartialEq, Deserialize)]
        enum Released {
            Message { from: u16, id: u64 },
        }
        let read = |origin| cbor::decode::<Headers<Released>>(&encode_headers(&origin));
        let message = read(Origin::Message(Sent::default())).unwrap();
        assert_eq!(message.origin, Some(Released::Message { from: 0, id: 0 }));
        assert!(read(Origin::Pipelined(Sent::default(), 1)).is_err());
    }
}
