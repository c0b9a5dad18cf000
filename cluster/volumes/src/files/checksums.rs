//! The checksums of one file on one replica (sans-I/O).
//!
//! A file is divided into blocks of at most [`BLOCK`] bytes. The checksum of a block is computed
//! from the bytes that the replica was asked to write, never from bytes that it read back. Each
//! replica keeps its own checksums, and block boundaries may differ between replicas.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

/// The largest block, which is the unit of verification and repair.
pub(crate) const BLOCK: u64 = 64 << 10;

/// The checksums of all files of a replica, by file ID.
pub(crate) type FileChecksums = BTreeMap<u64, Checksums>;

/// How a block can be verified. Stored on disk: add new variants at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Check {
    /// The block has this CRC-32C.
    Crc(u32),
    /// The block has no checksum. The local bytes count as one vote among the replicas.
    Unconfirmed,
    /// The block has no checksum, and the local bytes are known to be wrong.
    Lost,
}

impl Check {
    pub(crate) fn of(bytes: &[u8]) -> Self {
        Self::Crc(crc32c::crc32c(bytes))
    }

    pub(crate) fn is_crc(self) -> bool {
        matches!(self, Self::Crc(_))
    }
}

/// A range of a file and how to verify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Block {
    pub(crate) start: u64,
    pub(crate) end: u64,
    pub(crate) check: Check,
}

impl Block {
    pub(crate) fn length(&self) -> usize {
        (self.end - self.start) as usize
    }
}

/// A truncation that a replica has applied. Stored on disk.
///
/// The checksum in the last checkpoint covers bytes that the truncation drops, so it cannot verify
/// the kept part of its block. This note can, and it is durable before the file is changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CutNote {
    /// The index of the log entry, which is committed.
    pub(crate) index: u64,
    pub(crate) id: u64,
    pub(crate) edition: u64,
    pub(crate) length: u64,
    /// The start and the check of the block that ends at `length`, unless the file is empty.
    pub(crate) last: Option<(u64, Check)>,
}

/// The blocks of a file in order, each as its end offset and its check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Checksums(Vec<(u64, Check)>);

impl Checksums {
    /// Describes a file that was written without checksums.
    pub(crate) fn unconfirmed(length: u64) -> Self {
        let ends = (1..=length.div_ceil(BLOCK)).map(|count| length.min(count * BLOCK));
        Self(ends.map(|end| (end, Check::Unconfirmed)).collect())
    }

    /// Returns the length of the file in bytes.
    pub(crate) fn length(&self) -> u64 {
        self.0.last().map_or(0, |(end, _)| *end)
    }

    pub(crate) fn block_count(&self) -> usize {
        self.0.len()
    }

    /// Covers bytes that were appended to the file.
    ///
    /// A block without a checksum never grows, so replicas can compare it while the file does.
    pub(crate) fn append(&mut self, bytes: &[u8]) {
        self.extend(bytes, true);
    }

    /// Like [`append`](Self::append), but leaves the last block as it is.
    pub(crate) fn append_apart(&mut self, bytes: &[u8]) {
        self.extend(bytes, false);
    }

    fn extend(&mut self, mut bytes: &[u8], may_join: bool) {
        while !bytes.is_empty() {
            let used = self.length() % BLOCK;
            let (part, rest) = bytes.split_at(bytes.len().min((BLOCK - used) as usize));
            let new_end = self.length() + part.len() as u64;
            match self.0.last_mut() {
                Some((end, Check::Crc(crc))) if used > 0 && may_join => {
                    *end = new_end;
                    *crc = crc32c::crc32c_append(*crc, part);
                }
                _ => self.0.push((new_end, Check::of(part))),
            }
            bytes = rest;
        }
    }

    /// Shortens the file. If `length` splits a block, `split` returns the check of the kept part.
    pub(crate) fn truncate(&mut self, length: u64, split: impl FnOnce(Block) -> Check) {
        let Some(block) = self.at(length) else {
            return;
        };
        self.0.truncate(self.index(length));
        if block.start < length {
            self.0.push((length, split(block)));
        }
    }

    /// Replaces the check of the block that contains `offset`.
    pub(crate) fn set(&mut self, offset: u64, check: Check) {
        let index = self.index(offset);
        if let Some(block) = self.0.get_mut(index) {
            block.1 = check;
        }
    }

    /// Returns the block that contains `offset`.
    pub(crate) fn at(&self, offset: u64) -> Option<Block> {
        self.covering(offset..offset.saturating_add(1)).next()
    }

    /// Returns the blocks that overlap `range`, in order.
    pub(crate) fn covering(&self, range: Range<u64>) -> impl Iterator<Item = Block> {
        let blocks = (self.index(range.start)..self.0.len()).map(|index| Block {
            start: index.checked_sub(1).map_or(0, |before| self.0[before].0),
            end: self.0[index].0,
            check: self.0[index].1,
        });
        blocks.take_while(move |block| block.start < range.end && !range.is_empty())
    }

    fn index(&self, offset: u64) -> usize {
        self.0.partition_point(|(end, _)| *end <= offset)
    }
}

#[cfg(test)]
mod tests {
    use treewarden_base::random::Random;

    use super::*;

    #[test]
    fn checksums_match_the_file_after_any_appends_and_truncations() {
        for seed in 0..10 {
            let mut random = Random::new(seed);
            let mut file = Vec::new();
            let mut checksums = Checksums::default();
            for step in 0..30 {
                if random.one_in(3) {
                    let length = random.up_to(file.len() as u64);
                    let kept =
                        |block: Block| Check::of(&file[block.start as usize..length as usize]);
                    checksums.truncate(length, kept);
                    file.truncate(length as usize);
                } else {
                    let bytes = vec![step; random.up_to(2 * BLOCK) as usize];
                    checksums.append(&bytes);
                    file.extend(bytes);
                }
            }
            assert_eq!(checksums.length(), file.len() as u64, "seed {seed}");
            let expected = file.chunks(BLOCK as usize).map(Check::of);
            let found = checksums.covering(0..u64::MAX).map(|block| block.check);
            assert!(found.eq(expected), "seed {seed}");
        }
    }

    #[test]
    fn a_block_without_a_checksum_does_not_grow() {
        let mut checksums = Checksums::unconfirmed(BLOCK + 3);
        checksums.append(b"new");
        let blocks = checksums.covering(BLOCK..u64::MAX);
        let blocks: Vec<_> = blocks.map(|block| (block.length(), block.check)).collect();
        assert_eq!(blocks, [(3, Check::Unconfirmed), (3, Check::of(b"new"))]);
    }
}
