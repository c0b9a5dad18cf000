//! What readers remember of the files, because each question to the server costs a round trip.
//!
//! The events of a journal lie far apart if many journals are written at once. So whoever wants a few bytes gets a whole block, and the
//! next journal finds it here.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};

use crate::storage::FileName;
use treewarden_base::sync::MutexExt;

/// So many bytes are asked for at once.
pub(super) const BLOCK: usize = 128 << 10;
/// So many blocks are kept: 32 MiB.
const BLOCKS_MAX: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Known {
    /// The numbers of files. A number never gets another name.
    numbers: Mutex<HashMap<FileName, i64>>,
    /// The block that was used last comes first.
    blocks: Mutex<VecDeque<Block>>,
    /// Held while one is read. Others who want it wait, and do not ask for it as well.
    reading: Mutex<()>,
}

/// A part of a file. Bytes that were written stay as they are; if there are fewer than [`BLOCK`], there may be more by now.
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

    /// To be held by whoever reads a block.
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

    /// The file was cut: other bytes may follow.
    pub(super) fn forget_blocks(&self, file: i64) {
        // What is read now may be what was there before.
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
