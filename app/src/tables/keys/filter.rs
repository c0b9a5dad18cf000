//! [`Filter`]: tells which blocks may have a key, with 3.25 bytes for each key. Sans-I/O.
//!
//! Consecutive blocks form a *run*, which is a packed hash table of 28 bits of each digest. It never
//! misses a key. A full run names a wrong block in one of 8,192 lookups.

use std::collections::VecDeque;

use treewarden_persistence::Event;
use treewarden_persistence::actor::CodecError;

use crate::base::Now;
use crate::protocol::{BLOCK_KEYS, Block, Record};
use crate::tables::Table;

const RUN_BLOCKS: u64 = 128;
const BUCKETS: usize = 4096;
const _: () = assert!(RUN_BLOCKS * BLOCK_KEYS <= u16::MAX as u64);

/// Two bytes of a digest, and the position of its block in the run.
type Entry = ([u8; 2], u8);

/// Returns the bucket of a digest, and the bytes for its entry.
fn split(digest: &[u8; 8]) -> (usize, [u8; 2]) {
    let [a, b, c, d, ..] = *digest;
    (usize::from(u16::from_le_bytes([a, b])) % BUCKETS, [c, d])
}

struct Run {
    first_block: u64,
    /// Where each bucket starts in `entries`, and where the last one ends.
    starts: Box<[u16]>,
    entries: Vec<Entry>,
}

impl Run {
    fn insert(&mut self, mut added: Vec<(usize, Entry)>) {
        added.sort_unstable_by_key(|entry| entry.0);
        let mut entries = Vec::with_capacity(self.entries.len() + added.len());
        let mut copied = 0;
        let mut shifted = 0;
        for (before, &(bucket, entry)) in added.iter().enumerate() {
            let end = usize::from(self.starts[bucket + 1]);
            entries.extend_from_slice(&self.entries[copied..end]);
            entries.push(entry);
            self.shift(shifted..bucket + 1, before);
            copied = end;
            shifted = bucket + 1;
        }
        entries.extend_from_slice(&self.entries[copied..]);
        self.shift(shifted..BUCKETS + 1, added.len());
        self.entries = entries;
    }

    fn shift(&mut self, buckets: std::ops::Range<usize>, by: usize) {
        self.starts[buckets]
            .iter_mut()
            .for_each(|start| *start += by as u16);
    }
}

#[derive(Default)]
pub(super) struct Filter {
    runs: VecDeque<Run>,
    /// The entries that the last run lacks. A replay inserts those of many blocks together.
    pending: Vec<(usize, Entry)>,
    /// The sequence number of the last key in the filter.
    pub(super) last: u64,
}

impl Filter {
    pub(super) fn add(&mut self, id: u64, block: &Block) {
        let open = self.runs.back().map(|run| run.first_block);
        let first_block = open
            .filter(|first| id < first + RUN_BLOCKS)
            .unwrap_or_else(|| {
                self.flush();
                self.runs.push_back(Run {
                    first_block: id,
                    starts: vec![0; BUCKETS + 1].into(),
                    entries: Vec::new(),
                });
                id
            });
        let digests = block.digests().iter().map(split);
        self.pending
            .extend(digests.map(|(bucket, bytes)| (bucket, (bytes, (id - first_block) as u8))));
        self.last = block.last;
    }

    fn flush(&mut self) {
        if !self.pending.is_empty() {
            let added = std::mem::take(&mut self.pending);
            if let Some(run) = self.runs.back_mut() {
                run.insert(added);
            }
        }
    }

    /// Returns the blocks that may have a digest, the oldest first.
    pub(super) fn candidates(&mut self, digest: &[u8; 8]) -> Vec<u64> {
        self.flush();
        let (bucket, bytes) = split(digest);
        let mut blocks = Vec::new();
        for run in &self.runs {
            let entries =
                &run.entries[usize::from(run.starts[bucket])..usize::from(run.starts[bucket + 1])];
            let matching = entries.iter().filter(|entry| entry.0 == bytes);
            blocks.extend(matching.map(|entry| run.first_block + u64::from(entry.1)));
        }
        blocks.sort_unstable();
        blocks.dedup();
        blocks
    }

    /// Frees the runs that have no block after `expired`. `newest` is the last block in the filter.
    pub(super) fn expire(&mut self, expired: u64, newest: u64) {
        self.flush();
        self.runs
            .retain(|run| newest.min(run.first_block + RUN_BLOCKS - 1) > expired);
    }
}

impl Table for Filter {
    type Mark = ();

    fn apply(&mut self, event: &Event<'_>, _: Now) -> Result<(), CodecError> {
        self.add(event.sequence, &Block::of_event(event)?);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::{digest, short};

    #[test]
    fn filter_misses_no_key_and_takes_under_four_bytes_for_each() {
        let of =
            |block: u64, key: u64| short(&digest([[block, key].map(u64::to_le_bytes).concat()]));
        let mut filter = Filter::default();
        let blocks = 7..307;
        for id in blocks.clone() {
            let digests = (0..BLOCK_KEYS).flat_map(|key| of(id, key)).collect();
            filter.add(id, &Block { last: 0, digests });
            if id % 5 < 2 {
                assert!(filter.candidates(&of(id, 0)).contains(&id));
            }
        }
        let mut wrong = 0;
        for (id, key) in blocks.flat_map(|id| (0..BLOCK_KEYS).map(move |key| (id, key))) {
            let candidates = filter.candidates(&of(id, key));
            assert!(candidates.contains(&id));
            wrong += candidates.len() - 1;
        }
        let bytes =
            |run: &Run| size_of_val(&*run.starts) + run.entries.capacity() * size_of::<Entry>();
        let keys = 300 * BLOCK_KEYS as usize;
        let bytes = filter.runs.iter().map(bytes).sum::<usize>();
        assert!(
            wrong < keys / 1000 && bytes < keys * 7 / 2,
            "{wrong} {bytes}"
        );
        let runs = [133, 134, 305, 306].map(|expired| {
            filter.expire(expired, 306);
            filter.runs.len()
        });
        assert_eq!(runs, [3, 2, 1, 0]);
    }
}
