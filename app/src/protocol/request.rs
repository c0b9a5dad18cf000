//! The message of every entity type. The order of its fields is part of the wire format.
//!
//! It can be extended without a new version: with fields in its CBOR part, and with new codes for
//! refusals.

use std::hash::{DefaultHasher, Hasher};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_runtime::Reply;

use super::{CallAttempt, Origin, RemoteMessage, Response, split_activity};

/// The encoding of `()`.
pub(crate) const NO_REPLY: Bytes = Bytes::from_static(&[0xf6]);

/// The command that deletes an entity. No CBOR value is empty, so no entity type has it.
pub(crate) const DELETE: Bytes = Bytes::new();

/// The limit of a journal's name, which an entity's type and key form.
pub(crate) const ADDRESS_BYTES_MAX: usize = 1024;

/// The start of the fields of [`Headers`] with a message, up to the fields of that message.
const MESSAGE: &[u8] = b"\x66origin\xa1\x67Message";
const PIPELINED: &[u8] = b"\x66origin\xa1\x69Pipelined\x82";

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    /// The command as CBOR, or [`DELETE`].
    pub(crate) command: Bytes,
    /// The [`Headers`] as CBOR, or nothing for a plain call.
    pub(crate) headers: Bytes,
    pub(crate) reply: Reply<Response>,
    /// Whether it has waited for an earlier attempt, whose outcome it shares.
    #[serde(skip)]
    pub(crate) has_joined: bool,
}

/// The untyped handle of an entity type.
pub(crate) type Requests = treewarden_entities::Entities<String, Request>;

/// The host calls these for each request, so they read the headers without decoding them.
impl Request {
    /// Returns whether this is a message or a timer.
    pub(crate) fn is_delivery(&self) -> bool {
        let fields = self.headers.get(1..);
        fields.is_some_and(|fields| !fields.starts_with(b"\x66origin\xa1\x64Call"))
            && split_activity(&self.headers).is_none()
    }

    /// Returns whether this is a message that was sent before its predecessor had a response.
    pub(crate) fn is_pipelined(&self) -> bool {
        let fields = self.headers.get(1..);
        fields.is_some_and(|fields| fields.starts_with(PIPELINED))
    }

    /// Returns a number that all attempts of this request share. It only affects their order.
    pub(crate) fn id(&self) -> Option<u64> {
        let is_plain = self.headers.is_empty()
            || CallAttempt::of_headers(&self.headers).is_some()
            || split_activity(&self.headers).is_some();
        (!is_plain && !self.has_joined).then(|| {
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
pub(crate) fn identity(headers: &[u8]) -> &[u8] {
    const PROGRESS: &[u8] = b"\x68progress";
    const DEADLINE: &[u8] = b"\x6bdeadline_ms\x1b";
    let fields = headers.get(1..).unwrap_or_default();
    let message = fields.strip_prefix(MESSAGE);
    let Some(fields) = message.or_else(|| fields.strip_prefix(PIPELINED)) else {
        let before_value = fields.split_last_chunk::<8>().map(|(rest, _)| rest);
        let before_deadline = before_value.and_then(|rest| rest.strip_suffix(DEADLINE));
        return before_deadline.unwrap_or(fields);
    };
    let end = fields
        .windows(PROGRESS.len())
        .position(|window| window == PROGRESS);
    &fields[..end.unwrap_or(fields.len())]
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/app/request";
    const VERSION: u32 = 1;
}

/// A node ignores the fields that it does not know.
#[derive(Serialize, Deserialize)]
pub(super) struct Headers<O> {
    pub(super) origin: Option<O>,
}

pub(crate) fn encode_headers(origin: &Origin) -> Bytes {
    if let Origin::Attempt(attempt) = origin {
        return attempt.headers();
    }
    let origin = Some(origin);
    let mut bytes = Vec::with_capacity(96);
    cbor::encode(&Headers { origin }, &mut bytes).expect("plain data can be encoded");
    bytes.into()
}

pub(crate) fn decode_origin(headers: &[u8]) -> Result<Option<Origin>, CodecError> {
    if let Some(attempt) = CallAttempt::of_headers(headers) {
        return Ok(Some(Origin::Attempt(attempt)));
    }
    match headers {
        [] => Ok(None),
        _ => Ok(cbor::decode::<Headers<Origin>>(headers)?.origin),
    }
}
