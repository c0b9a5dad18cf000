//! Encodes serde types as CBOR (RFC 8949), a self-describing binary format.
//!
//! Fields and variants are stored by name, so their order in the source can change.
//! `#[derive(Stored)]` and the commands and replies of durable entities use this module.
//!
//! # What round-trips
//!
//! All integers including `u128` and `i128`, floats including NaN and the infinities, and maps with
//! keys of any type decode as they were encoded. So do types with serde's `default`, `flatten`,
//! `untagged`, `tag` and `alias` attributes. These are the exceptions:
//!
//! - `Some(None)` and `Some(())` decode as `None`. Use an enum.
//! - An `untagged` variant that an earlier variant also matches decodes as the earlier variant. Use
//!   a tagged enum.
//! - `u128`, `i128` or `()` inside `flatten`, `untagged` or `tag` does not decode. Move the field,
//!   or use a string.
//! - `IpAddr` or another type with a compact form does not decode inside `flatten`, `untagged` or
//!   `tag`. Move the field, or use a string.
//! - A field that `skip_serializing_if` has omitted does not decode without `default`. Add
//!   `default`.
//! - A value with more than [`DEPTH_MAX`] levels of nesting does not encode. Use a `Vec`.
//!
//! [`encode_checked`] rejects these values, unless the decoded value serializes exactly like the
//! original. Two `untagged` variants with the same fields do, for example.
//!
//! A `Vec<u8>` is an array of numbers, which takes up to two bytes for each byte. Use
//! `bytes::Bytes` or `serde_bytes` for binary data.

mod digest;
#[doc(hidden)]
pub mod internal;
mod items;
mod kept;
mod nesting;
mod owners;
mod path;
mod unknown;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::nesting::LimitedWriter;
use super::{CodecError, UnknownFields};
use crate::abbreviated::Abbreviated;

/// The deepest nesting that [`encode`] accepts. Each struct, collection and enum variant with data
/// is a level, and a variant with several fields or with named fields is two.
pub const DEPTH_MAX: usize = 128;

/// The size up to which a value is decoded without allocating a buffer.
const SMALL: usize = 128;

/// Appends the encoding of `value` to `into`.
///
/// # Errors
///
/// Fails if the value's `Serialize` implementation fails, or if the value is nested deeper than
/// [`DEPTH_MAX`]. `into` is then unchanged.
pub fn encode<T: Serialize + ?Sized>(value: &T, into: &mut Vec<u8>) -> Result<(), CodecError> {
    let start = into.len();
    let mut writer = LimitedWriter::new(into);
    let result = match ciborium::into_writer(value, &mut writer) {
        Ok(()) => writer.finish().map_err(Into::into),
        Err(ciborium::ser::Error::Io(error)) => Err(error.into()),
        Err(ciborium::ser::Error::Value(cause)) => Err(cause.into()),
    };
    result.inspect_err(|_| into.truncate(start))
}

/// Like [`encode`], and also decodes the result. Use it for stored values: an event that cannot be
/// decoded would keep its entity from recovering.
///
/// # Errors
///
/// Fails if [`encode`] fails, or if its output does not decode or decodes as another value. The
/// error names the field, and `into` is unchanged.
pub fn encode_checked<T: Serialize + DeserializeOwned>(
    value: &T,
    into: &mut Vec<u8>,
) -> Result<(), CodecError> {
    internal::round_trip(value, into).map(drop)
}

/// Like [`decode`], and logs a warning if the bytes have a field that `T` ignores, at any depth.
///
/// `name` identifies the type in the log. `drops` lists the fields that are ignored on purpose,
/// each as a name or as the end of a path, such as `address.fax`.
///
/// # Errors
///
/// See [`decode`].
pub fn decode_checked<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
    name: &'static str,
    drops: &[&str],
) -> Result<T, CodecError> {
    internal::decode_keeping(bytes, name, drops).map(|(value, _)| value)
}

/// Decodes a value.
///
/// # Errors
///
/// Fails if the bytes are not exactly one encoded `T`. The error names the field or variant.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    let mut rest = bytes;
    match read(&mut rest) {
        Ok(value) if rest.is_empty() => Ok(value),
        Ok(_) => Err(unread_bytes(bytes, rest)),
        Err(error) => Err(locate(error, bytes, rest, |rest| read::<T>(rest).err())),
    }
}

fn unread_bytes(bytes: &[u8], rest: &[u8]) -> CodecError {
    let end = bytes.len() - rest.len();
    format!("the value ends after {end} of {} bytes", bytes.len()).into()
}

/// Describes the error of a decoder that has stopped before `rest`.
fn locate(error: ReadError, bytes: &[u8], rest: &[u8], decoder: path::Decoder) -> CodecError {
    let path = path::of_failure(&bytes[..bytes.len() - rest.len()], &error, decoder);
    if path.is_empty() {
        return describe(error).into();
    }
    format!("at `{}`: {}", Abbreviated(&path), describe(error)).into()
}

/// Checks the name and version of a stored value against those that a type can decode.
///
/// The stored name must be `name`, or `name::Variant` for a variant of an enum.
///
/// # Errors
///
/// Fails if the value has another name, or a version that is not in `versions`.
pub fn check_format(stored: (&str, u32), name: &str, versions: &[u32]) -> Result<(), CodecError> {
    let (stored_name, version) = stored;
    let variant = stored_name.strip_prefix(name);
    if !variant.is_some_and(|variant| variant.is_empty() || variant.starts_with("::")) {
        return Err(format!("expected a stored {name:?}, but found {stored_name:?}").into());
    }
    if versions.contains(&version) {
        return Ok(());
    }
    Err(match versions.iter().max() {
        Some(newest) if version > *newest => format!(
            "version {version} of {name:?} was written by a newer release, and this one reads up \
             to version {newest}; deploy a release that reads version {version}"
        ),
        _ => format!(
            "this release has no conversion from version {version} of {name:?}; add \
             `from({version} = Type)` to its `stored` attribute"
        ),
    }
    .into())
}

type ReadError = ciborium::de::Error<std::io::Error>;

/// Ciborium rejects a borrowed string that exceeds its buffer, so the buffer fits the whole input.
fn read<T: DeserializeOwned>(rest: &mut &[u8]) -> Result<T, ReadError> {
    let (mut small, mut large);
    let buffer: &mut [u8] = if rest.len() <= SMALL {
        small = [0; SMALL];
        &mut small
    } else {
        large = vec![0; rest.len()];
        &mut large
    };
    ciborium::de::from_reader_with_buffer(rest, buffer)
}

fn describe(error: ReadError) -> String {
    match error {
        ReadError::Io(_) => "the bytes end in the middle of a value".to_owned(),
        ReadError::Syntax(offset) => format!("invalid CBOR at byte {offset}"),
        ReadError::Semantic(_, cause) => cause,
        ReadError::RecursionLimitExceeded => "the value is nested too deeply".to_owned(),
    }
}
