//! A cache of file numbers and blocks, which saves round trips.
//!
//! The events of many journals are interleaved. A small read therefore fetches a whole block, which
//! the next journal can reuse.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};

use crate::storage::FileName;
use treewarden_base::sync::MutexExt;

/// The size of a block.
pub(super) const BLOCK: usize = 128 << 10;
/// The capacity of the cache, which amounts to 32 MiB.
const BLOCKS_MAX: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Known {
    /// The numbers of files. A number never gets another name.
    numbers: Mutex<HashMap<FileName, i64>>,
    /// The block that was used last comes first.
    blocks: Mutex<VecDeque<Block>>,
    /// Held while a block is fetched, so that concurrent readers do not fetch it too.
    reading: Mutex<()>,
}

/// A part of a file. Its bytes never change, but one shorter than [`BLOCK`] may have grown.
#[derive(Clone, Debug)]
pub(super) struct Block {
    pub(super) file: i64,
    pub(super) start: u64,
    pub(super) bytes: Arc<Vec<u8>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.locked()
}

impl Known {
    pub(super) fn number(&self, file: &FileName) -> Option<i64> {
        lock(&self.numbers).get(file).copied()
    }

    pub(super) fn set_number(&self, file: &FileName, number: i64) {
        lock(&self.numbers).insert(file.clone(), number);
    }

    pub(super) fn forget_number(&self, file: &FileName) {
        lock(&self.numbers).remove(file);
    }

    /// Returns the guard that a reader must hold while it fetches a block.
    pub(super) fn begin_reading(&self) -> MutexGuard<'_, ()> {
        lock(&self.reading)
    }

    pub(super) fn block(&self, file: i64, start: u64) -> Option<Block> {
        let mut blocks = lock(&self.blocks);
        let at = blocks
            .iter()
            .position(|block| (block.file, block.start) == (file, start))?;
        let block = blocks.remove(at)?;
        blocks.push_front(block.clone());
        Some(block)
    }

    pub(super) fn set_block(&self, block: Block) {
        let mut blocks = lock(&self.blocks);
        blocks.retain(|other| (other.file, other.start) != (block.file, block.start));
        blocks.truncate(BLOCKS_MAX - 1);
        blocks.push_front(block);
    }

    /// Discards the blocks of a truncated file.
    pub(super) fn forget_blocks(&self, file: i64) {
        // A fetch in flight may return bytes from before the truncation.
        let _reading = self.begin_reading();
        lock(&self.blocks).retain(|block| block.file != file);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_blocks_that_were_used_last_are_kept() {
        let known = Known::default();
        let block = |start| Block {
            file: 1,
            start,
            bytes: Arc::default(),
        };
        for start in 0..BLOCKS_MAX as u64 {
            known.set_block(block(start));
        }
        assert!(known.block(1, 0).is_some());
        known.set_block(block(1000));
        assert!(known.block(1, 0).is_some());
        assert!(known.block(1, 1).is_none());
        known.forget_blocks(1);
        assert!(known.block(1, 1000).is_none());
    }
}
