//! Encodes serde types as CBOR (RFC 8949), a self-describing binary format.
//!
//! Fields and variants are stored by name, so their order in the source can change.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::CodecError;

/// Appends the encoding of `value` to `into`.
///
/// # Errors
///
/// Fails if the value's `Serialize` implementation fails.
pub fn encode<T: Serialize + ?Sized>(value: &T, into: &mut Vec<u8>) -> Result<(), CodecError> {
    Ok(ciborium::into_writer(value, into)?)
}

/// Decodes a value.
///
/// # Errors
///
/// Fails if the bytes are not the encoding of a `T`.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    Ok(ciborium::from_reader(bytes)?)
}
