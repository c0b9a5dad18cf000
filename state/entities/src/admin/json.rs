//! Shows CBOR as JSON. Byte strings become hexadecimal text, in the form of a UUID if they have 16
//! bytes. Tags are omitted. Map keys and numbers that JSON cannot represent become text.

use ciborium::Value as Cbor;
use serde_json::{Number, Value as Json};
use treewarden_persistence::actor::cbor;

/// The tag of a `u128` that exceeds 64 bits.
const BIG_UNSIGNED: u64 = 2;

pub(super) fn from_cbor(bytes: &[u8]) -> Option<Json> {
    cbor::decode(bytes).ok().map(convert)
}

pub(super) fn hex(bytes: &[u8]) -> String {
    let digit = |nibble: u8| char::from(b"0123456789abcdef"[usize::from(nibble)]);
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.map(digit).collect()
}

fn convert(value: Cbor) -> Json {
    match value {
        Cbor::Bool(value) => value.into(),
        Cbor::Text(text) => text.into(),

        // A string of 16 bytes is shown as a UUID.
        Cbor::Bytes(bytes) if bytes.len() == 16 => {
            let groups = [0..4, 4..6, 6..8, 8..10, 10..16].map(|group| hex(&bytes[group]));
            groups.join("-").into()
        }
        Cbor::Bytes(bytes) => hex(&bytes).into(),

        Cbor::Integer(integer) => {
            let integer = i128::from(integer);
            Number::from_i128(integer).map_or_else(|| integer.to_string().into(), Json::Number)
        }
        Cbor::Float(float) => {
            Number::from_f64(float).map_or_else(|| float.to_string().into(), Json::Number)
        }

        Cbor::Tag(tag, inner) => match (tag, *inner) {
            // The bytes are the number in big-endian order. More than 16 would overflow a `u128`.
            (BIG_UNSIGNED, Cbor::Bytes(digits)) if digits.len() <= 16 => {
                let number = digits
                    .iter()
                    .fold(0, |n, digit| n << 8 | u128::from(*digit));
                number.to_string().into()
            }
            // Tagged bytes are not shown as a UUID, even if there are 16 of them.
            (_, Cbor::Bytes(bytes)) => hex(&bytes).into(),
            (_, inner) => convert(inner),
        },

        Cbor::Array(items) => Json::Array(items.into_iter().map(convert).collect()),
        Cbor::Map(entries) => {
            let entries = entries.into_iter().map(|(key, value)| match convert(key) {
                Json::String(key) => (key, convert(value)),
                key => (key.to_string(), convert(value)),
            });
            Json::Object(entries.collect())
        }

        // This covers the null of CBOR.
        _ => Json::Null,
    }
}
