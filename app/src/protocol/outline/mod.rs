//! Recognizes a repeated command whose encoding has changed with a new release.
//!
//! Two commands are the same if this release decodes them to the same value. Arguments can be
//! secret or large, so the first command is not stored. Its *outline* is: the same CBOR structure,
//! with a hash in place of each piece of data. The data of the retry turns the outline back into a
//! command. The outline's format is stored, so it cannot change.

#[cfg(test)]
mod tests;

use std::collections::HashMap;

use bytes::Bytes;
use ciborium::Value;
use ring::digest::{Context, SHA256};
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_persistence::actor::{CodecError, cbor};

use super::variants::Variant;
use super::{Replied, command_name, fingerprint};

/// A command with more data items has no outline.
const ITEMS_MAX: usize = 4096;
/// The bytes that a comparison without an outline may decode, and the added fields it can find.
const SEARCHED_BYTES_MAX: usize = 8 << 20;
const ADDED_FIELDS_MAX: usize = 8;

/// The sorted names of a command's fields and variants.
pub(crate) type Names = Vec<&'static str>;

/// Decodes a command, and returns this release's encoding of it.
pub(crate) type Recode = fn(&[u8]) -> Result<(Vec<u8>, Names), CodecError>;

/// A command that does not decode, and what this release knows about its variant.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Undecodable(CodecError, Variant);

/// The [`Recode`] for commands of the type `C`.
pub(crate) fn recode<C: Serialize + DeserializeOwned>(
    command: &[u8],
) -> Result<(Vec<u8>, Names), CodecError> {
    let undecodable = |error| Undecodable(error, Variant::of::<C>(command_name(command)));
    let decoded: C = cbor::decode(command).map_err(undecodable)?;
    let mut bytes = Vec::new();
    cbor::encode(&decoded, &mut bytes)?;
    Ok((bytes, cbor::internal::names(&decoded)))
}

/// Like [`recode`], for a stored command, which must have no unknown field.
pub(crate) fn recode_whole<C: Serialize + DeserializeOwned>(
    command: &[u8],
) -> Result<(Vec<u8>, Names), CodecError> {
    let recoded = recode::<C>(command)?;
    if recoded.0 != command {
        cbor::internal::decode_whole::<C>(command, "command")?;
    }
    Ok(recoded)
}

/// The first byte of a hash, which is the type of its data.
const INTEGER: u8 = b'i';
const FLOAT: u8 = b'f';
const TEXT: u8 = b't';
const BYTES: u8 = b'b';
const TAGGED: u8 = b'g';

/// The CBOR tag of an integer that is written as bytes.
const BIG_INTEGER: u64 = 2;

/// Returns the outline of a command, or nothing if it has none.
pub(crate) fn outline(command: &[u8], names: &[&str], key: &str) -> Bytes {
    let Ok(mut value) = cbor::decode(command) else {
        return Bytes::new();
    };
    let mut items = 0;
    walk(&mut value, &mut |item| {
        items += 1;
        let is_name = (item.as_text()).is_some_and(|text| names.binary_search(&text).is_ok());
        if items <= ITEMS_MAX
            && !is_name
            && let Some(hash) = hash(item, key)
        {
            *item = Value::Bytes(hash);
        }
    });
    if items <= ITEMS_MAX {
        encoded(&value).into()
    } else {
        Bytes::new()
    }
}

/// Returns whether `retry` is the command that `first` has recorded.
///
/// # Errors
///
/// Fails if the encodings differ and this release cannot decode `retry`.
pub(crate) fn is_repeated(
    first: &Replied,
    retry: &[u8],
    recode: Recode,
) -> Result<bool, CodecError> {
    if first.command == fingerprint(retry) {
        return Ok(true);
    }

    // A deletion is not CBOR.
    let Ok(mut value) = cbor::decode::<Value>(retry) else {
        return Ok(false);
    };

    // Releases can encode one command differently, so both are compared as this release reads them.
    let (current, names) = recode(retry)?;
    let meaning = fingerprint(&current);
    let is_same = |other: Value| meaning_of(other, recode).as_ref() == Some(&meaning);

    // Without an outline, only the fingerprint is known. The search removes fields from the retry
    // until it matches, and each attempt decodes about as many bytes as the retry has.
    if first.outline.is_empty() {
        let attempts = SEARCHED_BYTES_MAX / retry.len();
        return Ok(has_added_fields(first, &value, &names, attempts, is_same));
    }

    // The outline has hashes in place of data. The retry supplies the data for each matching hash.
    let mut outline: Value = cbor::decode(&first.outline)?;
    let mut data = HashMap::new();
    walk(&mut outline, &mut |item| {
        data.extend(item.as_bytes().map(|hash| (hash.clone(), None)));
    });
    // The retry of an older caller lacks the defaults that this release adds.
    for source in [&mut cbor::decode::<Value>(&current)?, &mut value] {
        walk(source, &mut |item| {
            if let Some(slot) = hash(item, &first.key).and_then(|hash| data.get_mut(&hash)) {
                *slot = Some(std::mem::replace(item, Value::Null));
            }
        });
    }

    let is_missing = |hash: &[u8]| matches!(data.get(hash), Some(None));

    // A missing value gets a substitute below, but a missing map key cannot.
    if lacks_key(&outline, &names, &is_missing) {
        return Ok(false);
    }

    // Data that the retry lacks must not matter: a value of its type and the hash itself must both
    // give the same command.
    Ok([true, false].into_iter().all(|keeps_type| {
        let mut command = outline.clone();
        walk(&mut command, &mut |item| {
            if let Value::Bytes(hash) = item {
                *item = match (data.get(hash), hash.first()) {
                    (Some(Some(data)), _) => data.clone(),
                    // An ignored field accepts a `u128`. An untagged enum fails on it, where any
                    // other wrong type could make it fall back to another variant.
                    _ if !keeps_type => Value::Tag(BIG_INTEGER, Box::new(hash.clone().into())),
                    // The first byte of a hash is the type of its data.
                    (_, Some(&TEXT)) => Value::Text("1".into()),
                    (_, Some(&FLOAT)) => Value::Float(1.0),
                    (_, Some(&BYTES)) => Value::Bytes(vec![1; 16]),
                    _ => Value::Integer(1.into()),
                };
            }
        });
        is_same(command)
    }))
}

/// Returns whether the retry lacks a hashed map key within the fields that it has. Such a key may
/// name a flattened field, which a substitute would hide from the decoder.
fn lacks_key(outline: &Value, names: &[&str], lacks: &dyn Fn(&[u8]) -> bool) -> bool {
    match outline {
        Value::Array(items) => items.iter().any(|item| lacks_key(item, names, lacks)),
        Value::Map(entries) => entries.iter().any(|(key, value)| match key {
            Value::Bytes(hash) if lacks(hash) => true,
            Value::Text(name) if !names.contains(&name.as_str()) => false,
            _ => lacks_key(value, names, lacks),
        }),
        _ => false,
    }
}

/// Returns the digest of this release's encoding, without the arguments that it does not have.
fn meaning_of(mut command: Value, recode: Recode) -> Option<Bytes> {
    let error = match recode(&encoded(&command)) {
        Ok((current, _)) => return Some(fingerprint(&current)),
        Err(error) => error,
    };
    let Undecodable(_, Variant::Arguments(known)) = error.downcast_ref()? else {
        return None;
    };
    let arguments = command.as_map_mut()?.first_mut()?.1.as_map_mut()?;
    arguments.retain(|(name, _)| name.as_text().is_none_or(|name| known.contains(&name)));
    let (current, _) = recode(&encoded(&command)).ok()?;
    Some(fingerprint(&current))
}

/// Returns whether `retry` is the first command with further fields that have their defaults.
fn has_added_fields(
    first: &Replied,
    retry: &Value,
    names: &[&str],
    attempts: usize,
    is_same: impl Fn(Value) -> bool,
) -> bool {
    let without = |names: &[&str]| {
        let mut command = retry.clone();
        walk(&mut command, &mut |item| {
            if let Value::Map(entries) = item {
                entries.retain(|(key, _)| key.as_text().is_none_or(|name| !names.contains(&name)));
            }
        });
        command
    };
    let names = names.iter().copied().take(attempts);
    let optional = names.filter(|name| {
        Some(without(&[name])).is_some_and(|reduced| reduced != *retry && is_same(reduced))
    });
    let optional: Vec<_> = optional.take(ADDED_FIELDS_MAX).collect();
    (1..1_usize << optional.len()).take(attempts).any(|subset| {
        let chosen = (0..optional.len()).filter(|bit| subset >> bit & 1 == 1);
        let command = without(&chosen.map(|bit| optional[bit]).collect::<Vec<_>>());
        fingerprint(&encoded(&command)) == first.command && is_same(command)
    })
}

/// Returns the hash of a piece of data, or `None` for structure and for the usual defaults.
fn hash(item: &Value, key: &str) -> Option<Vec<u8>> {
    let hash = |kind: u8, data: &[u8]| {
        let mut hash = Context::new(&SHA256);
        hash.update(key.as_bytes());
        hash.update(data);
        Some([&[kind], &hash.finish().as_ref()[..12]].concat())
    };
    match item {
        Value::Integer(integer) => match i128::from(*integer) {
            0 | 1 => None,
            integer => hash(INTEGER, &integer.to_le_bytes()),
        },
        Value::Float(float) if *float != 0.0 => hash(FLOAT, &float.to_le_bytes()),
        Value::Text(text) if !text.is_empty() => hash(TEXT, text.as_bytes()),
        Value::Bytes(bytes) => hash(BYTES, bytes),
        // `Vec<u8>` and `Bytes` decode as each other.
        Value::Array(items) if !items.is_empty() => {
            let bytes = items
                .iter()
                .map(|item| u8::try_from(item.as_integer()?).ok());
            hash(BYTES, &bytes.collect::<Option<Vec<_>>>()?)
        }
        Value::Tag(..) => hash(TAGGED, &encoded(item)),
        _ => None,
    }
}

/// Visits a value, and then the items that it contains after the visit.
fn walk(value: &mut Value, visit: &mut dyn FnMut(&mut Value)) {
    visit(value);
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| walk(item, visit)),
        Value::Map(entries) => {
            for (key, value) in entries {
                walk(key, visit);
                walk(value, visit);
            }
        }
        _ => {}
    }
}

/// Returns nothing for a value that is nested too deeply, which then equals no command.
fn encoded(value: &Value) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(64);
    drop(cbor::encode(value, &mut bytes));
    bytes
}
