//! The checks behind `#[derive(Stored)]` and durable entities. Not part of the public API.

use std::cell::Cell;
use std::collections::{BTreeSet, HashMap};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
use serde_ignored::Path;

pub use super::digest::names;
use super::digest::{Trace, digest};
use super::items::Item;
pub use super::unknown::unknown_fields;
use super::{CodecError, UnknownFields, decode, encode, kept, read, unknown};
use crate::abbreviated::Abbreviated;

/// The largest buffer that a thread keeps for [`with_encoding`].
const KEPT_BYTES_MAX: usize = 4096;

thread_local! {
    static BUFFER: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// Passes the encoding of `value` to `inspect`. A small value needs no allocation.
///
/// # Errors
///
/// Fails if [`encode`] fails.
pub fn with_encoding<V: Serialize + ?Sized, R>(
    value: &V,
    inspect: impl FnOnce(&[u8]) -> R,
) -> Result<R, CodecError> {
    // The buffer is taken, so a `Serialize` implementation can call this function too.
    let mut buffer = take_buffer();
    let result = encode(value, &mut buffer).map(|()| inspect(&buffer));
    keep_buffer(buffer);
    result
}

/// A thread that is exiting has no buffer.
fn take_buffer() -> Vec<u8> {
    BUFFER.try_with(Cell::take).unwrap_or_default()
}

fn keep_buffer(mut buffer: Vec<u8>) {
    if buffer.capacity() <= KEPT_BYTES_MAX {
        buffer.clear();
        let _ = BUFFER.try_with(|kept| kept.set(buffer));
    }
}

/// Decodes the encoding of `value`. `T` is the type of the value, or its owned form.
///
/// # Errors
///
/// Fails if the bytes do not decode, or decode as another value. The error names the field.
pub fn decode_same<T, V>(value: &V, bytes: &[u8]) -> Result<T, CodecError>
where
    T: Serialize + DeserializeOwned,
    V: Serialize + ?Sized,
{
    match decode::<T>(bytes) {
        Ok(decoded) if digest(&decoded)? == digest(value)? => Ok(decoded),
        Ok(decoded) if varies(&decoded, bytes) => Ok(decoded),
        Ok(decoded) => Err(changed(&Trace::of(value), &Trace::of(&decoded))),
        Err(cause) => Err(undecodable(&cause.to_string(), &Trace::of(value))),
    }
}

/// Returns whether equal values of a type serialize differently, so that they cannot be compared.
/// Examples are a field that is encrypted with a random nonce, and a `HashSet` that is joined into
/// a string. With two items, each attempt finds the latter with a probability of about a half.
#[cold]
fn varies<T: Serialize + DeserializeOwned>(decoded: &T, bytes: &[u8]) -> bool {
    const ATTEMPTS: usize = 48;
    let first = digest(decoded);
    (0..ATTEMPTS).any(|_| decode::<T>(bytes).is_ok_and(|again| digest(&again) != first))
}

fn changed(before: &Trace, after: &Trace) -> CodecError {
    let place = before.difference(after);
    let place = place.map_or("the value".into(), |place| {
        format!("`{}`", Abbreviated(&place))
    });
    format!(
        "{place} would decode as another value; use a tagged enum instead of a nested option or \
         overlapping untagged variants"
    )
    .into()
}

/// Serde's errors have no path inside a buffered value, so the trace supplies the field.
fn undecodable(cause: &str, value: &Trace) -> CodecError {
    let mut error = format!("the encoded value could not be decoded again: {cause}");
    let paths = value.unbufferable.iter().filter(|path| !path.is_empty());
    let paths: Vec<_> = paths
        .take(4)
        .map(|path| format!("`{}`", Abbreviated(path)))
        .collect();
    if !paths.is_empty() && !cause.contains("missing field") {
        error += "; serde's `tag`, `untagged` and `flatten` do not support the type of ";
        error += &paths.join(", ");
    }
    error.into()
}

/// Like [`encode_checked`](super::encode_checked), and returns the decoded value.
///
/// # Errors
///
/// See [`encode_checked`](super::encode_checked).
pub fn round_trip<T: Serialize + DeserializeOwned>(
    value: &T,
    into: &mut Vec<u8>,
) -> Result<T, CodecError> {
    let start = into.len();
    encode(value, into)?;
    decode_same(value, &into[start..]).inspect_err(|_| into.truncate(start))
}

/// Like [`decode_checked`](super::decode_checked), and also returns the ignored fields.
///
/// # Errors
///
/// See [`decode`].
pub fn decode_keeping<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
    name: &'static str,
    drops: &[&str],
) -> Result<(T, Option<UnknownFields>), CodecError> {
    let value = decode(bytes)?;
    let digest_of = |bytes: &[u8]| digest(&read::<T>(&mut &*bytes).ok()?).ok();
    let ignored = with_encoding(&value, |current| {
        find_ignored(name, drops, [bytes, current], digest_of)
    });
    // A value that does not encode cannot replace the stored one.
    Ok((value, ignored.unwrap_or_default()))
}

/// Decodes a stored value that is deleted after its use, such as the command of a timer.
///
/// # Errors
///
/// Fails if [`decode`] fails, or if `T` would ignore a field that is not `None`.
pub fn decode_whole<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
    name: &'static str,
) -> Result<T, CodecError> {
    let (value, unknown) = decode_keeping(bytes, name, &[])?;
    unknown
        .as_ref()
        .map(UnknownFields::check_empty)
        .transpose()?;
    Ok(value)
}

fn find_ignored(
    name: &'static str,
    drops: &[&str],
    [stored, current]: [&[u8]; 2],
    digest_of: unknown::DigestOf,
) -> Option<UnknownFields> {
    if stored == current {
        return None;
    }
    let verdicts = unknown::check(name, drops, stored, current, digest_of);
    kept::keep(name, drops, &verdicts, [stored, current], digest_of)
}

/// Like [`decode_keeping`], for a former type, whose ignored fields have no place in the current
/// one. It does not see the fields inside `flatten`, `tag` or `untagged`, or those of a value that
/// has a map with other keys than text and numbers.
///
/// # Errors
///
/// See [`decode`].
pub fn decode_former<T: DeserializeOwned>(
    bytes: &[u8],
    name: &'static str,
    drops: &[&str],
) -> Result<(T, Option<UnknownFields>), CodecError> {
    // `serde_ignored` fails on map keys that it cannot print, such as UUIDs and tuples.
    let Ok(WithIgnored(value, ignored)) = decode::<WithIgnored<T>>(bytes) else {
        return Ok((decode(bytes)?, None));
    };
    Ok((value, report_ignored(&ignored, name, drops)))
}

fn report_ignored(
    ignored: &BTreeSet<Vec<String>>,
    name: &'static str,
    drops: &[&str],
) -> Option<UnknownFields> {
    let mut example = None;
    for path in ignored {
        let path: Vec<_> = path.iter().map(String::as_str).collect();
        if !unknown::is_declared(&path, drops) {
            unknown::report(name, &path);
            example = Some(path.join("."));
        }
    }
    example.map(|field| kept::without_place(name, field))
}

struct WithIgnored<T>(T, BTreeSet<Vec<String>>);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for WithIgnored<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut ignored = BTreeSet::new();
        let value = serde_ignored::deserialize(deserializer, |path| {
            ignored.insert(keys_of(&path));
        })?;
        Ok(Self(value, ignored))
    }
}

fn keys_of(path: &Path<'_>) -> Vec<String> {
    match path {
        Path::Root => Vec::new(),
        Path::Map { parent, key } => [keys_of(parent), vec![key.clone()]].concat(),
        Path::Seq { parent, .. }
        | Path::Some { parent }
        | Path::NewtypeStruct { parent }
        | Path::NewtypeVariant { parent } => keys_of(parent),
    }
}

/// Returns a field that `value` has at any depth, and that the bytes it was decoded from lack.
pub fn added_field<T: Serialize>(value: &T, stored: &[u8]) -> Option<String> {
    let mut current = Vec::with_capacity(stored.len());
    encode(value, &mut current).ok()?;
    added_key(stored, &current)
}

fn added_key(stored: &[u8], current: &[u8]) -> Option<String> {
    if stored == current {
        return None;
    }
    let mut counts = HashMap::new();
    Item(current).count_keys(&mut counts, 1);
    Item(stored).count_keys(&mut counts, -1);
    let added = counts.into_iter().filter(|(_, count)| *count > 0);
    added
        .filter_map(|(key, _)| key.text())
        .min()
        .map(Into::into)
}
