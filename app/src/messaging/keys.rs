//! The sans-I/O index of the idempotency keys of one range. The replies stay in the journal.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use ciborium::Value;
use ring::digest::{Context, SHA256};
use treewarden_persistence::Event;
use treewarden_persistence::actor::{CodecError, cbor};

use super::records::{Record, Replied};
use super::table::{Now, Table};

/// The first half of a SHA-256 hash.
type Digest = [u8; 16];

pub(super) struct Keys {
    sequences: HashMap<Digest, u64>,
    /// The key of each record that has not expired, in the order of the journal.
    records: VecDeque<Digest>,
    /// The sequence number of the first of `records`.
    first: u64,
    /// The number of records in all ranges.
    total: Arc<AtomicUsize>,
}

impl Keys {
    pub(super) fn new(total: Arc<AtomicUsize>) -> Self {
        Self {
            sequences: HashMap::new(),
            records: VecDeque::new(),
            first: 1,
            total,
        }
    }

    /// Returns the sequence number of the record of a key.
    pub(super) fn find(&self, entity: &str, key: &str) -> Option<u64> {
        self.sequences.get(&digest([entity, key])).copied()
    }

    pub(super) fn insert(&mut self, sequence: u64, entity: &str, key: &str) {
        if self.records.is_empty() {
            self.first = sequence;
        }
        let digest = digest([entity, key]);
        self.sequences.insert(digest, sequence);
        self.records.push_back(digest);
        self.total.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// Forgets the records up to this sequence number.
    pub(super) fn expire(&mut self, sequence: u64) {
        while self.first <= sequence
            && let Some(digest) = self.records.pop_front()
        {
            // After a restart, the journal can have an expired record and a later use of its key.
            if self.sequences.get(&digest) == Some(&self.first) {
                self.sequences.remove(&digest);
            }
            self.first += 1;
            self.total.fetch_sub(1, Ordering::Relaxed);
        }
        if self.records.len() < self.records.capacity() / 4 || self.records.is_empty() {
            self.records.shrink_to_fit();
            self.sequences.shrink_to_fit();
        }
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.total.fetch_sub(self.records.len(), Ordering::Relaxed);
    }
}

impl Table for Keys {
    type Mark = Replied;

    fn apply(&mut self, event: &Event<'_>, _: Now) -> Result<(), CodecError> {
        let replied = Replied::of_event(event)?;
        self.insert(event.sequence, &replied.entity, &replied.key);
        Ok(())
    }
}

fn digest(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Digest {
    let mut hash = Context::new(&SHA256);
    for part in parts {
        hash.update(&(part.as_ref().len() as u64).to_le_bytes());
        hash.update(part.as_ref());
    }
    let hash = hash.finish();
    *hash.as_ref().first_chunk().expect("SHA-256 has 32 bytes")
}

/// Returns the digest of a command, which is stored. It ignores the order of fields and of map
/// entries, because two equal `HashMap`s are encoded in different orders.
pub(super) fn fingerprint(command: &[u8]) -> Bytes {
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
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes).expect("a decoded value can be encoded");
    bytes
}
