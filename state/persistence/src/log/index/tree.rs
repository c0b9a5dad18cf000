//! The format of an index file: an immutable B-tree that is written from left to right. Sans-I/O.
//!
//! ```text
//! block: checksum u32 | length u32 | level u8 | count u16 | start of each entry u16 | entries
//! entry: key | value, each with its length
//! ```
//!
//! A file is a sequence of blocks. In a leaf, which has level 0, an empty value is a tombstone. An
//! entry of a higher level has the last key of its child, the child's offset and length, and a
//! Bloom filter if the child is a leaf. The checksum also covers the file's ID and the offset.

use std::sync::Arc;

use crate::common::identity::StoreId;
use crate::common::index_step::{Pointer, Tree};
use crate::common::varint::{put, put_bytes, take, take_bytes};
use crate::log::format::{ChecksumSeed, u32_at};
use crate::storage::FileName;

pub(super) const HEAD: usize = 11;
/// These give about 1% of false positives.
const FILTER_BITS: usize = 10;
const FILTER_PROBES: u64 = 6;

impl Tree {
    pub(super) fn length(&self) -> u64 {
        self.root.offset + self.root.length
    }
}

pub(super) fn file_of(id: u64) -> FileName {
    FileName::new(&format!("index-{id:016x}")).expect("only letters and digits")
}

fn checksum(id: u64, offset: u64, block: &[u8]) -> u32 {
    ChecksumSeed::new(StoreId(0), id).checksum(offset, &block[4..])
}

/// A block that matches its checksum.
#[derive(Clone)]
pub(super) struct Block(Arc<[u8]>);

impl Block {
    /// Returns the length that the block at the start of `bytes` claims to have.
    pub(super) fn length(bytes: &[u8]) -> Option<usize> {
        Some(u32_at(bytes.get(..HEAD)?, 4) as usize).filter(|length| *length >= HEAD)
    }

    /// Returns the block at the start of `bytes`, if it is complete and intact.
    pub(super) fn check(id: u64, offset: u64, bytes: &[u8]) -> Option<Self> {
        let bytes = bytes.get(..Self::length(bytes)?)?;
        (checksum(id, offset, bytes) == u32_at(bytes, 0)).then(|| Self(bytes.into()))
    }

    pub(super) fn size(&self) -> usize {
        self.0.len()
    }

    pub(super) fn is_leaf(&self) -> bool {
        self.0[8] == 0
    }

    pub(super) fn count(&self) -> usize {
        self.u16_at(9)
    }

    fn u16_at(&self, at: usize) -> usize {
        u16::from_le_bytes([self.0[at], self.0[at + 1]]).into()
    }

    pub(super) fn entry(&self, at: usize) -> (&[u8], &[u8]) {
        let bytes = &mut &self.0[HEAD + 2 * self.count() + self.u16_at(HEAD + 2 * at)..];
        let entry = take_bytes(bytes).zip(take_bytes(bytes));
        entry.expect("the block matches its checksum")
    }

    /// Returns the location and the filter of a child.
    pub(super) fn child(&self, at: usize) -> (Pointer, &[u8]) {
        let (_, mut value) = self.entry(at);
        let pointer = take(&mut value).zip(take(&mut value));
        let (offset, length) = pointer.expect("the block matches its checksum");
        (Pointer { offset, length }, value)
    }

    /// Returns the number of entries below `key`.
    pub(super) fn rank(&self, key: &[u8]) -> usize {
        let mut low = 0;
        let mut high = self.count();
        while low < high {
            let middle = low.midpoint(high);
            if self.entry(middle).0 < key {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low
    }
}

pub(super) fn hash(key: &[u8]) -> u64 {
    let mixed = u64::from(crc32c::crc32c(key)).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    (mixed ^ mixed >> 29).wrapping_mul(0xBF58_476D_1CE4_E5B9)
}

/// Returns the byte and the mask of each bit that a key sets in a filter of this length.
fn probes(hash: u64, length: usize) -> impl Iterator<Item = (usize, u8)> {
    (0..FILTER_PROBES).map(move |probe| {
        let fraction = hash.wrapping_add((hash << 32).wrapping_mul(probe)) >> 32;
        let bit = (fraction * 8 * length as u64) >> 32;
        (bit as usize / 8, 1 << (bit % 8))
    })
}

pub(super) fn may_contain(filter: &[u8], hash: u64) -> bool {
    filter.is_empty() || probes(hash, filter.len()).all(|(at, mask)| filter[at] & mask != 0)
}

/// Encodes a file. It holds one unfinished block for each level.
pub(super) struct Builder {
    pub(super) tree: Tree,
    block_bytes: usize,
    levels: Vec<Unfinished>,
    /// The hashes of the keys in the unfinished leaf.
    hashes: Vec<u64>,
    /// The finished blocks that the caller has not taken yet.
    pub(super) output: Vec<u8>,
}

#[derive(Default)]
struct Unfinished {
    starts: Vec<u16>,
    entries: Vec<u8>,
}

impl Builder {
    pub(super) fn new(id: u64, block_bytes: usize) -> Self {
        Self {
            tree: Tree {
                id,
                ..Tree::default()
            },
            block_bytes,
            levels: vec![Unfinished::default()],
            hashes: Vec::new(),
            output: Vec::new(),
        }
    }

    /// Adds an entry whose key is above all earlier ones.
    pub(super) fn add(&mut self, key: &[u8], value: &[u8]) {
        self.tree.entries += 1;
        self.tree.tombstones += u64::from(value.is_empty());
        self.hashes.push(hash(key));
        self.push(0, key, value);
    }

    pub(super) fn finish(&mut self) {
        let mut level = 0;
        while level + 1 < self.levels.len() {
            self.close(level);
            level += 1;
        }
        self.write(level);
    }

    fn push(&mut self, level: usize, key: &[u8], value: &[u8]) {
        if level == self.levels.len() {
            self.levels.push(Unfinished::default());
        }
        let Unfinished { starts, entries } = &mut self.levels[level];
        starts.push(
            entries
                .len()
                .try_into()
                .expect("only a leaf's last entry is long"),
        );
        put_bytes(entries, key);
        put_bytes(entries, value);
        if entries.len() >= self.block_bytes && (level == 0 || starts.len() > 1) {
            self.close(level);
        }
    }

    /// Writes a block unless it is empty, and adds it to its parent.
    fn close(&mut self, level: usize) {
        let Some(&last) = self.levels[level].starts.last() else {
            return;
        };
        let entries = self.write(level);
        let mut value = Vec::new();
        put(&mut value, self.tree.root.offset);
        put(&mut value, self.tree.root.length);
        // Above the leaves there are no hashes, because a leaf has just taken them.
        let start = value.len();
        let length = (self.hashes.len() * FILTER_BITS).div_ceil(8);
        value.resize(start + length, 0);
        for (at, mask) in self.hashes.drain(..).flat_map(|hash| probes(hash, length)) {
            value[start + at] |= mask;
        }
        let key = take_bytes(&mut &entries[last.into()..]).expect("an entry starts there");
        self.push(level + 1, key, &value);
    }

    /// Writes a block, which is the root for now. Returns its entries.
    fn write(&mut self, level: usize) -> Vec<u8> {
        let Unfinished { starts, entries } = std::mem::take(&mut self.levels[level]);
        let output = &mut self.output;
        let offset = self.tree.length();
        let at = output.len();
        let length = (HEAD + 2 * starts.len() + entries.len()) as u64;
        output.extend([0; 4]);
        output.extend((length as u32).to_le_bytes());
        output.push(level as u8);
        output.extend((starts.len() as u16).to_le_bytes());
        output.extend(starts.into_iter().flat_map(u16::to_le_bytes));
        output.extend_from_slice(&entries);
        let checksum = checksum(self.tree.id, offset, &output[at..]);
        output[at..at + 4].copy_from_slice(&checksum.to_le_bytes());
        self.tree.root = Pointer { offset, length };
        entries
    }
}
