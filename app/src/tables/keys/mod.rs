//! The sans-I/O table of the newest idempotency keys of one range. The replies stay in the journal,
//! and older keys are in the [index].

mod filter;
mod index;
pub(super) mod renewal;

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use treewarden_persistence::Event;
use treewarden_persistence::actor::CodecError;

pub(crate) use self::index::KeyIndex;
use super::Table;
use crate::base::Now;
use crate::protocol::{BLOCK_KEYS, Block, Digest, Record, Replied, digest, names_in, short};

pub(crate) struct Keys {
    sequences: HashMap<Digest, u64>,
    /// The key of each record that is neither indexed nor expired, in the order of the journal.
    records: VecDeque<Digest>,
    /// The sequence number of the first of `records`.
    first: u64,
    /// The number of records before that one that have not expired.
    indexed: u64,
    /// The unreadable ones of `records`. Their keys are unknown, so no block can include them.
    damaged: VecDeque<u64>,
    /// The number of records in all ranges.
    total: Arc<AtomicUsize>,
}

impl Keys {
    pub(crate) fn new(total: Arc<AtomicUsize>) -> Self {
        Self {
            sequences: HashMap::new(),
            records: VecDeque::new(),
            first: 1,
            indexed: 0,
            damaged: VecDeque::new(),
            total,
        }
    }

    /// Returns the sequence number of the record of a key.
    pub(crate) fn find(&self, entity: &str, key: &str) -> Option<u64> {
        self.sequences.get(&digest([entity, key])).copied()
    }

    pub(crate) fn insert(&mut self, sequence: u64, entity: &str, key: &str) {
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

    pub(crate) fn is_empty(&self) -> bool {
        self.records.is_empty() && self.indexed == 0
    }

    /// Starts an empty table after `count` indexed records that end at `last`.
    fn start_after(&mut self, last: u64, count: u64) {
        self.first = last + 1;
        self.indexed = count;
        self.total.fetch_add(count as usize, Ordering::Relaxed);
    }

    fn last_indexed(&self) -> Option<u64> {
        (self.indexed > 0).then(|| self.first - 1)
    }

    /// Returns the whole blocks that the records form, the oldest first.
    fn blocks(&self) -> impl Iterator<Item = Block> {
        let size = BLOCK_KEYS as usize;
        let intact = self
            .damaged
            .front()
            .map(|damaged| (damaged - self.first) as usize);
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
    pub(crate) fn expire(&mut self, sequence: u64) {
        self.flush(sequence);
        let expired = self
            .indexed
            .saturating_sub((self.first - 1).saturating_sub(sequence));
        self.indexed -= expired;
        self.total.fetch_sub(expired as usize, Ordering::Relaxed);
    }

    /// Frees the memory of the records up to this sequence number.
    fn flush(&mut self, sequence: u64) {
        while self.first <= sequence
            && let Some(digest) = self.records.pop_front()
        {
            // After a restart, the journal can have an expired record and a later use of its key.
            if self.sequences.get(&digest) == Some(&self.first) {
                self.sequences.remove(&digest);
            }
            self.first += 1;
            self.indexed += 1;
        }
        self.damaged.retain(|damaged| *damaged > sequence);
        if self.records.len() < self.records.capacity() / 4 || self.records.is_empty() {
            self.records.shrink_to_fit();
            self.sequences.shrink_to_fit();
        }
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        self.total.fetch_sub(
            self.records.len() + self.indexed as usize,
            Ordering::Relaxed,
        );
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
