//! The blocks of a replica that await repair or confirmation, and counters for them (sans-I/O).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A file ID and the start offset of a block in that file.
pub(crate) type BlockId = (u64, u64);

/// Numbers of blocks. They can be read while the replica is busy.
#[derive(Debug, Default)]
pub(crate) struct BlockCounters {
    found: AtomicU64,
    repaired: AtomicU64,
    damaged: AtomicU64,
    unconfirmed: AtomicU64,
}

impl BlockCounters {
    /// Returns how many blocks are damaged now.
    pub(crate) fn damaged(&self) -> u64 {
        self.damaged.load(Relaxed)
    }

    /// Returns how many blocks have not been compared with other replicas yet.
    pub(crate) fn unconfirmed(&self) -> u64 {
        self.unconfirmed.load(Relaxed)
    }

    /// Returns how many blocks were found damaged, and how many repaired, since the last call.
    pub(crate) fn take_changes(&self) -> (u64, u64) {
        (self.found.swap(0, Relaxed), self.repaired.swap(0, Relaxed))
    }
}

#[derive(Default)]
pub(super) struct Suspects {
    damaged: BTreeSet<BlockId>,
    unconfirmed: BTreeSet<BlockId>,
    pub(super) counters: Arc<BlockCounters>,
}

impl Suspects {
    /// Records a damaged block, and returns whether it was not known to be damaged.
    pub(super) fn add_damaged(&mut self, block: BlockId) -> bool {
        self.unconfirmed.remove(&block);
        let is_new = self.damaged.insert(block);
        self.counters.found.fetch_add(is_new.into(), Relaxed);
        self.publish();
        is_new
    }

    pub(super) fn add_unconfirmed(&mut self, block: BlockId) {
        if !self.damaged.contains(&block) {
            self.unconfirmed.insert(block);
            self.publish();
        }
    }

    /// Records that a block has its right bytes.
    pub(super) fn resolve(&mut self, block: BlockId) {
        self.unconfirmed.remove(&block);
        let was_damaged = self.damaged.remove(&block);
        self.counters
            .repaired
            .fetch_add(was_damaged.into(), Relaxed);
        self.publish();
    }

    /// Forgets the blocks of a file that start at `offset` or later, because they no longer exist.
    pub(super) fn forget(&mut self, id: u64, offset: u64) {
        for set in [&mut self.damaged, &mut self.unconfirmed] {
            let gone = set.extract_if((id, offset)..=(id, u64::MAX), |_| true);
            gone.for_each(drop);
        }
        self.publish();
    }

    /// Returns whether a block of this file is a suspect.
    pub(super) fn has_any(&self, id: u64) -> bool {
        self.next((id, 0)).is_some_and(|(found, _)| found == id)
    }

    /// Returns the first suspect at `from` or after it, wrapping around at the end.
    pub(super) fn next(&self, from: BlockId) -> Option<BlockId> {
        let first = |from: BlockId| {
            let sets = [&self.damaged, &self.unconfirmed].into_iter();
            sets.filter_map(|set| set.range(from..).next()).min()
        };
        first(from).or_else(|| first((0, 0))).copied()
    }

    fn publish(&self) {
        let counters = &self.counters;
        counters.damaged.store(self.damaged.len() as u64, Relaxed);
        let unconfirmed = self.unconfirmed.len() as u64;
        counters.unconfirmed.store(unconfirmed, Relaxed);
    }
}
