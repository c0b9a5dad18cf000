//! A cache of file ids and blocks, which saves round trips.
//!
//! A read normally fetches only its own bytes. A whole block is fetched once the protocol overhead
//! of the reads in it has reached half its size, so only blocks with many small reads are cached.
//! All stores of a server share the memory for blocks.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

use crate::storage::FileName;

/// The size of a block.
pub(super) const BLOCK: usize = 128 << 10;
/// The memory for the blocks of one server, in bytes.
const CAPACITY: usize = 32 << 20;
/// The approximate memory that a block takes in addition to its bytes.
const OVERHEAD: usize = 256;
/// The number of uncached blocks whose reads are counted. The counts restart above it.
const COUNTED_MAX: usize = 4 * CAPACITY / BLOCK;

/// A part of a file. Its bytes never change, but one shorter than [`BLOCK`] may have grown.
pub(super) type Block = Arc<[u8]>;
/// The owning [`Cache`], the file's id and the block's offset.
type Key = (u64, i64, u64);

/// The most recently used blocks of all stores of a server.
#[derive(Default)]
pub(super) struct Blocks {
    owners: AtomicU64,
    recent: Mutex<Recent>,
}

#[derive(Default)]
struct Recent {
    /// Each block with the time of its last use.
    blocks: BTreeMap<Key, (u64, Block)>,
    by_use: BTreeMap<u64, Key>,
    /// The protocol overhead of the reads in each uncached block, in bytes.
    overheads: BTreeMap<Key, usize>,
    time: u64,
    bytes: usize,
}

impl Recent {
    fn remove(&mut self, key: Key) -> Option<Block> {
        let (used, block) = self.blocks.remove(&key)?;
        self.by_use.remove(&used);
        self.bytes -= block.len() + OVERHEAD;
        Some(block)
    }

    fn remove_all(&mut self, keys: std::ops::RangeInclusive<Key>) {
        while let Some((&key, _)) = self.blocks.range(keys.clone()).next() {
            self.remove(key);
        }
    }

    fn insert(&mut self, key: Key, block: Block) {
        self.remove(key);
        self.overheads.remove(&key);
        self.time += 1;
        self.bytes += block.len() + OVERHEAD;
        self.blocks.insert(key, (self.time, block));
        self.by_use.insert(self.time, key);
        while self.bytes > CAPACITY
            && let Some((_, &oldest)) = self.by_use.first_key_value()
        {
            self.remove(oldest);
        }
    }
}

/// The cache of one storage and its readers.
pub(super) struct Cache {
    /// An id never gets another name.
    ids: Mutex<HashMap<FileName, i64>>,
    owner: u64,
    blocks: Arc<Blocks>,
    /// Held while a block is fetched, so that concurrent readers do not fetch it too.
    pub(super) fetching: tokio::sync::Mutex<()>,
}

impl Cache {
    pub(super) fn new(blocks: Arc<Blocks>) -> Self {
        Self {
            ids: Mutex::default(),
            owner: blocks.owners.fetch_add(1, Ordering::Relaxed),
            blocks,
            fetching: tokio::sync::Mutex::default(),
        }
    }

    pub(super) fn id(&self, file: &FileName) -> Option<i64> {
        self.ids.locked().get(file).copied()
    }

    pub(super) fn set_id(&self, file: &FileName, id: i64) {
        self.ids.locked().insert(file.clone(), id);
    }

    pub(super) fn set_ids(&self, ids: impl Iterator<Item = (FileName, i64)>) {
        *self.ids.locked() = ids.collect();
    }

    pub(super) fn forget_id(&self, file: &FileName) {
        self.ids.locked().remove(file);
    }

    /// Counts a read that would take `overhead` bytes in addition to its data. Returns whether its
    /// block is cached, or should be.
    pub(super) fn admits(&self, file: i64, start: u64, overhead: usize) -> bool {
        let key = (self.owner, file, start);
        let mut recent = self.blocks.recent.locked();
        if recent.blocks.contains_key(&key) {
            return true;
        }
        if recent.overheads.len() > COUNTED_MAX {
            recent.overheads.clear();
        }
        let sum = recent.overheads.entry(key).or_default();
        *sum += overhead;
        *sum >= BLOCK / 2
    }

    pub(super) fn block(&self, file: i64, start: u64) -> Option<Block> {
        let key = (self.owner, file, start);
        let mut recent = self.blocks.recent.locked();
        let block = recent.remove(key)?;
        recent.insert(key, block.clone());
        Some(block)
    }

    pub(super) fn set_block(&self, file: i64, start: u64, block: Block) {
        let mut recent = self.blocks.recent.locked();
        recent.insert((self.owner, file, start), block);
    }

    /// Discards the blocks of a truncated file.
    pub(super) async fn forget_blocks(&self, file: i64) {
        // A fetch in flight may return bytes from before the truncation.
        let _fetching = self.fetching.lock().await;
        let keys = (self.owner, file, 0)..=(self.owner, file, u64::MAX);
        self.blocks.recent.locked().remove_all(keys);
    }
}

impl Drop for Cache {
    fn drop(&mut self) {
        let keys = (self.owner, i64::MIN, 0)..=(self.owner, i64::MAX, u64::MAX);
        self.blocks.recent.locked().remove_all(keys);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn stores_share_the_capacity_and_keep_recent_blocks() {
        let blocks = Arc::new(Blocks::default());
        let a = Cache::new(blocks.clone());
        let b = Cache::new(blocks.clone());
        let block: Block = vec![0; CAPACITY / 4 - OVERHEAD].into();
        for start in 0..4 {
            a.set_block(1, start, block.clone());
        }
        assert!(a.block(1, 0).is_some() && b.block(1, 0).is_none());
        b.set_block(1, 0, block);
        assert!(a.block(1, 0).is_some() && a.block(1, 1).is_none());
        a.forget_blocks(1).await;
        assert!(a.block(1, 0).is_none() && b.block(1, 0).is_some());
        drop(b);
        assert_eq!(blocks.recent.locked().bytes, 0);
    }
}
