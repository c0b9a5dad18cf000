//! The sans-I/O table of the newest idempotency keys of one range. The replies stay in the journal,
//! and older keys are [sealed].

mod filter;
mod sealed;

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use ciborium::Value;
use ring::digest::{Context, SHA256};
use treewarden_persistence::Event;
use treewarden_persistence::actor::{CodecError, cbor};

pub(super) use self::sealed::Sealed;
use self::sealed::{BLOCK_KEYS, Block};
use super::records::{Record, Replied};
use super::table::{Now, Table};
use crate::entity::short_text;

/// The first half of a SHA-256 hash.
type Digest = [u8; 16];

pub(super) struct Keys {
    sequences: HashMap<Digest, u64>,
    /// The key of each record that is neither sealed nor expired, in the order of the journal.
    records: VecDeque<Digest>,
    /// The sequence number of the first of `records`.
    first: u64,
    /// The number of records before that one that have not expired.
    sealed: u64,
    /// The unreadable ones of `records`. Their keys are unknown, so no block can include them.
    damaged: VecDeque<u64>,
    /// The number of records in all ranges.
    total: Arc<AtomicUsize>,
}

impl Keys {
    pub(super) fn new(total: Arc<AtomicUsize>) -> Self {
        Self {
            sequences: HashMap::new(),
            records: VecDeque::new(),
            first: 1,
            sealed: 0,
            damaged: VecDeque::new(),
            total,
        }
    }

    /// Returns the sequence number of the record of a key.
    pub(super) fn find(&self, entity: &str, key: &str) -> Option<u64> {
        self.sequences.get(&digest([entity, key])).copied()
    }

    pub(super) fn insert(&mut self, sequence: u64, entity: &str, key: &str) {
        let digest = digest([entity, key]);
        self.sequences.insert(digest, sequence);
        self.push(sequence, digest);
    }

    fn push(&mut self, sequence: u64, digest: Digest) {
        if self.records.is_empty() {
            self.first = sequence;
        }
        self.records.push_back(digest);
        self.total.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.records.is_empty() && self.sealed == 0
    }

    /// Starts an empty table after `count` sealed records that end at `last`.
    fn start_after(&mut self, last: u64, count: u64) {
        (self.first, self.sealed) = (last + 1, count);
        self.total.fetch_add(count as usize, Ordering::Relaxed);
    }

    fn last_sealed(&self) -> Option<u64> {
        (self.sealed > 0).then(|| self.first - 1)
    }

    /// Returns the whole blocks that the records form, the oldest first.
    fn blocks(&self) -> impl Iterator<Item = Block> {
        let size = BLOCK_KEYS as usize;
        let intact = self.damaged.front().map(|it| (it - self.first) as usize);
        (size..=intact.unwrap_or(self.records.len()))
            .step_by(size)
            .map(move |end| Block {
                last: self.first + end as u64 - 1,
                digests: self
                    .records
                    .range(end - size..end)
                    .flat_map(short)
                    .collect(),
            })
    }

    /// Forgets the records up to this sequence number.
    pub(super) fn expire(&mut self, sequence: u64) {
        self.seal(sequence);
        let expired = self
            .sealed
            .saturating_sub((self.first - 1).saturating_sub(sequence));
        self.sealed -= expired;
        self.total.fetch_sub(expired as usize, Ordering::Relaxed);
    }

    /// Frees the memory of the records up to this sequence number.
    fn seal(&mut self, sequence: u64) {
        while self.first <= sequence
            && let Some(digest) = self.records.pop_front()
        {
            // After a restart, the journal can have an expired record and a later use of its key.
            if self.sequences.get(&digest) == Some(&self.first) {
                self.sequences.remove(&digest);
            }
            self.first += 1;
            self.sealed += 1;
        }
        self.damaged.retain(|it| *it > sequence);
        if self.records.len() < self.records.capacity() / 4 || self.records.is_empty() {
            self.records.shrink_to_fit();
            self.sequences.shrink_to_fit();
        }
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.total
            .fetch_sub(self.records.len() + self.sealed as usize, Ordering::Relaxed);
    }
}

impl Table for Keys {
    type Mark = Replied;

    fn pass(&mut self, sequence: u64) -> bool {
        self.push(sequence, Digest::default());
        self.damaged.push_back(sequence);
        true
    }

    fn apply(&mut self, event: &Event<'_>, _: Now) -> Result<(), CodecError> {
        if (event.name, event.version) == (Replied::NAME, 1)
            && let Some((entity, key)) = names_in(event.payload)
        {
            self.insert(event.sequence, entity, key);
            return Ok(());
        }
        let replied = Replied::of_event(event)?;
        self.insert(event.sequence, &replied.entity, &replied.key);
        Ok(())
    }
}

/// Returns the entity and the key of an encoded [`Replied`] without decoding the rest, if they are
/// its first fields and have less than 256 bytes.
fn names_in(record: &[u8]) -> Option<(&str, &str)> {
    let (entity, rest) = short_text(record.get(1..)?.strip_prefix(b"\x66entity")?)?;
    Some((entity, short_text(rest.strip_prefix(b"\x63key")?)?.0))
}

pub(super) fn digest(parts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Digest {
    let mut hash = Context::new(&SHA256);
    for part in parts {
        hash.update(&(part.as_ref().len() as u64).to_le_bytes());
        hash.update(part.as_ref());
    }
    let hash = hash.finish();
    *hash.as_ref().first_chunk().expect("SHA-256 has 32 bytes")
}

/// Returns the part of a key's digest that is stored.
fn short(digest: &Digest) -> [u8; 8] {
    *digest.first_chunk().expect("a digest has 16 bytes")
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
    let mut bytes = Vec::with_capacity(64);
    cbor::encode(value, &mut bytes).expect("a decoded value can be encoded");
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_names_are_read_without_decoding_their_record() {
        for length in [1, 23, 24, 255, 256] {
            let [command, reply, outline] = Default::default();
            let (entity, key) = ("e".repeat(length), "k".repeat(length));
            let replied = Replied {
                entity,
                key,
                at_ms: 7,
                command,
                reply,
                outline,
            };
            let expected = (length < 256).then_some((&*replied.entity, &*replied.key));
            assert_eq!(names_in(&replied.encode()), expected);
        }
    }
}
