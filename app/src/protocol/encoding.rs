//! How records and commands are encoded.

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_persistence::Event;
use treewarden_persistence::actor::{CodecError, cbor};

pub(crate) use super::variants::Variant;

/// The size limit of a stored command or reply.
pub(crate) const PAYLOAD_BYTES_MAX: usize = 1 << 20;
/// The CBOR of `{"$request": [ADDRESS, COMMAND]}`, up to the two bytes of the address's length.
pub(super) const ASKING: &[u8] = b"\xa1\x68$request\x82\x59";

/// The payload of a `queued` event: a record with its ID, key, time and ordering key.
pub(crate) type Envelope<'a> = treewarden_persistence::outbox::plumbing::Letter<'a>;

/// A record with a name. All of them have version 1.
pub(crate) trait Record: Serialize + DeserializeOwned {
    const NAME: &str;

    fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(192);
        cbor::encode(self, &mut bytes).expect("plain data can be encoded");
        bytes
    }

    fn decode(name: &str, version: u32, payload: &[u8]) -> Result<Self, CodecError> {
        if (name, version) != (Self::NAME, 1) {
            return Err(unknown_format(name, version));
        }
        cbor::decode(payload)
    }

    fn of_event(event: &Event<'_>) -> Result<Self, CodecError> {
        Self::decode(event.name, event.version, event.payload)
    }

    fn of_envelope(record: &Envelope<'_>) -> Result<Self, CodecError> {
        Self::decode(record.name, record.version, record.payload)
    }

    /// Returns the payload of the `queued` event that carries this record.
    fn queued(&self, order: &str, queued_ms: u64) -> Vec<u8> {
        self.queued_with(0, order, queued_ms)
    }

    /// Like [`queued`](Self::queued), with the key of the record.
    fn queued_with(&self, key: u128, order: &str, queued_ms: u64) -> Vec<u8> {
        let payload = self.encode();
        let record = Envelope {
            id: 0,
            key,
            queued_ms,
            attempts: 0,
            order,
            name: Self::NAME,
            version: 1,
            payload: &payload,
        };
        let mut bytes = Vec::with_capacity(payload.len() + order.len() + 48);
        record.put(&mut bytes);
        bytes
    }
}

pub(crate) fn envelope(queued: &[u8]) -> Result<Envelope<'_>, CodecError> {
    Envelope::take(queued).ok_or_else(|| "the queued message is malformed".into())
}

/// Returns the ID of a record in the event `sequence`. Only a copy has its ID stored.
pub(crate) fn id_of(record: &Envelope<'_>, sequence: u64) -> u64 {
    if record.id == 0 { sequence } else { record.id }
}

pub(crate) fn unknown_format(name: &str, version: u32) -> CodecError {
    format!("this program does not know {name:?} version {version}").into()
}

/// Encodes a command, and checks that it decodes as the same value. The owner could not tell such a
/// failure from a command of another release.
///
/// Returns `false` for a variant that this release can only send, which a newer owner may handle.
pub(crate) fn encode_command<C: Serialize + DeserializeOwned>(
    command: &C,
    into: &mut Vec<u8>,
) -> Result<bool, CodecError> {
    cbor::encode(command, into)?;
    let Err(error) = cbor::internal::decode_same::<C, _>(command, into) else {
        return Ok(true);
    };
    match cbor::decode::<C>(into) {
        Err(_) if Variant::of::<C>(command_name(into)) == Variant::Unknown => Ok(false),
        Err(_) => Err(format!("it does not decode: {error}").into()),
        Ok(_) => Err(error),
    }
}

/// Splits a wrapped command into the encoded address and the command.
pub(super) fn split_request(wrapped: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = wrapped.strip_prefix(ASKING)?.split_first_chunk()?;
    rest.split_at_checked(u16::from_be_bytes(*length).into())
}

/// Returns the name of an encoded command: that of its method, or of its variant.
pub(crate) fn command_name(command: &[u8]) -> &str {
    let command = split_request(command).map_or(command, |parts| parts.1);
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
