//! The message of every entity type. The order of its fields is part of the wire format.
//!
//! It can be extended without a new version: with fields in its CBOR part, and with new codes for
//! refusals.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_runtime::{AskError, Reply};

use super::error::CallError;
use crate::messaging::Origin;

/// The encoding of `()`.
pub(crate) const NO_REPLY: Bytes = Bytes::from_static(&[0xf6]);

/// The command that deletes an entity. No CBOR value is empty, so no entity type has it.
pub(super) const DELETE: Bytes = Bytes::new();

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    /// The command as CBOR, or [`DELETE`].
    pub(super) command: Bytes,
    /// The [`Headers`] as CBOR, or nothing for a plain call.
    pub(super) headers: Bytes,
    pub(super) reply: Reply<Response>,
}

impl RemoteMessage for Request {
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
#[derive(Serialize, Deserialize)]
pub(crate) struct Refusal {
    /// An unknown code counts as [`REJECTED`].
    code: u16,
    pub(crate) cause: String,
}

const REJECTED: u16 = 0;
const UNKNOWN_COMMAND: u16 = 1;
const KEY_REUSED: u16 = 2;
const OVERLOAD: u16 = 3;
const FAILED: u16 = 4;

impl Refusal {
    fn new(code: u16, cause: String) -> Self {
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

    pub(crate) fn key_reused() -> Self {
        Self::new(KEY_REUSED, String::new())
    }

    /// The owner cannot accept the command now.
    pub(crate) fn overload(cause: String) -> Self {
        Self::new(OVERLOAD, cause)
    }

    /// The handler has returned an error or panicked.
    pub(super) fn failed(cause: String) -> Self {
        Self::new(FAILED, cause)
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
            // A call without an idempotency key gets the same error.
            FAILED => Self::Ask(AskError::CrashedWhileHandling),
            _ => Self::Rejected(cause),
        }
    }
}
