//! The stored digests and ages of idempotency keys.

use std::collections::VecDeque;

use bytes::Bytes;
use ciborium::Value;
use ring::digest::{Context, SHA256};
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::cbor;

use super::{Record, short_text};

/// The number of keys in a [`Block`].
pub(crate) const BLOCK_KEYS: u64 = 256;

/// The first half of a SHA-256 hash.
pub(crate) type Digest = [u8; 16];

#[derive(Serialize, Deserialize)]
pub(crate) struct Block {
    /// The sequence number of its last key.
    pub(crate) last: u64,
    /// Eight bytes for each key, in the order of the journal.
    pub(crate) digests: Bytes,
}

impl Record for Block {
    const NAME: &str = "key-digests";
}

impl Block {
    pub(crate) fn digests(&self) -> &[[u8; 8]] {
        self.digests.as_chunks().0
    }
}

/// Returns the entity and the key of an encoded `Replied` without decoding the rest, if they are
/// its first fields and have less than 256 bytes.
pub(crate) fn names_in(record: &[u8]) -> Option<(&str, &str)> {
    let (entity, rest) = short_text(record.get(1..)?.strip_prefix(b"\x66entity")?)?;
    Some((entity, short_text(rest.strip_prefix(b"\x63key")?)?.0))
}

pub(crate) fn digest(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Digest {
    let mut hash = Context::new(&SHA256);
    for part in parts {
        hash.update(&(part.as_ref().len() as u64).to_le_bytes());
        hash.update(part.as_ref());
    }
    let hash = hash.finish();
    *hash.as_ref().first_chunk().expect("SHA-256 has 32 bytes")
}

/// Returns the part of a key's digest that is stored.
pub(crate) fn short(digest: &Digest) -> [u8; 8] {
    *digest.first_chunk().expect("a digest has 16 bytes")
}

/// Returns the digest of a command, which is stored. It ignores the order of fields and of map
/// entries, because two equal `HashMap`s are encoded in different orders.
pub(crate) fn fingerprint(command: &[u8]) -> Bytes {
    let Ok(mut value) = cbor::decode::<Value>(command) else {
        return Bytes::copy_from_slice(&digest([command]));
    };
    sort_maps(&mut value);
    Bytes::copy_from_slice(&digest([encoded(&value)]))
}

fn sort_maps(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(sort_maps),
        Value::Tag(_, inner) => sort_maps(inner),
        Value::Map(entries) => {
            for (key, value) in entries.iter_mut() {
                sort_maps(key);
                sort_maps(value);
            }
            entries.sort_by_cached_key(|(key, _)| encoded(key));
        }
        _ => {}
    }
}

fn encoded(value: &Value) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(64);
    cbor::encode(value, &mut bytes).expect("a decoded value can be encoded");
    bytes
}

/// How long the idempotency keys of a range are known to have existed.
///
/// A wall clock can be wrong by any amount, when a key is written or later. A key therefore ages
/// only by the time that the owners of its range measure on their monotonic clocks. The ages are
/// stored, so that they add up across restarts and moves.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct KeyAges {
    /// Pairs of a sequence number and the least age in milliseconds of all keys up to that number,
    /// the oldest first.
    batches: VecDeque<(u64, u64)>,
}

impl Record for KeyAges {
    const NAME: &str = "key-ages";
}

impl KeyAges {
    /// Notes that the keys up to this sequence number exist.
    pub(crate) fn observe(&mut self, sequence: u64) {
        if self.batches.back().is_none_or(|last| last.0 < sequence) {
            self.batches.push_back((sequence, 0));
        }
    }

    /// Adds time that has passed since the last observation.
    pub(crate) fn advance(&mut self, elapsed_ms: u64) {
        for (_, age_ms) in &mut self.batches {
            *age_ms = age_ms.saturating_add(elapsed_ms);
        }
    }

    /// Returns the sequence number up to which the keys have expired, and forgets their ages.
    pub(crate) fn take_expired(&mut self, retention_ms: u64) -> Option<u64> {
        let expired = self
            .batches
            .partition_point(|batch| batch.1 >= retention_ms);
        self.batches
            .drain(..expired)
            .next_back()
            .map(|batch| batch.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_age_only_after_they_were_observed() {
        let mut ages = KeyAges::default();
        ages.advance(1000);
        let expired = [3, 3, 7, 9, 9, 9].map(|sequence| {
            ages.observe(sequence);
            ages.advance(10);
            ages = KeyAges::decode(KeyAges::NAME, 1, &ages.encode()).unwrap();
            ages.take_expired(30)
        });
        assert_eq!(expired, [None, None, Some(3), None, Some(7), Some(9)]);
    }
}
