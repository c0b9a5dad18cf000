//! The format of the files of a log. Everything in them is little-endian.
//!
//! Each of these parts has its own module:
//!
//! - The `header` fills the first 4 KiB of each segment, with two copies.
//! - A `frame` is one group commit. It starts at a multiple of 8 bytes.
//! - An `entry` holds what one append wrote to one journal.
//! - The `table` is the last frame of a finished segment. It locates the entries of each journal.
//!
//! Each checksum is a CRC-32C that also covers the location of the bytes: the store, the segment
//! and the offset. The location is not stored with them. This detects a copy of a frame inside an
//! event, and a disk that returns the wrong sector.
//!
//! The header has the minimum version of a reader, which increases with each change that a reader
//! could otherwise misread.
//!
//! Version 2 adds the deletion of journals. A store writes version 1 until its first deletion. It
//! then starts a segment of version 2, and all later segments have that version too. Version 1
//! thus proves that no journal was deleted, which a restore drill relies on.

pub(crate) mod entry;
pub(crate) mod frame;
pub(crate) mod header;
pub(crate) mod table;

use crate::common::identity::StoreId;

/// The format of a store in which no journal has been deleted.
pub(crate) const FIRST_VERSION: u32 = 1;
/// The format of a store in which a journal has been deleted.
pub(crate) const ERASING_VERSION: u32 = 2;
/// The newest format that this release reads.
pub(crate) const VERSION: u32 = ERASING_VERSION;

/// The checksum seed that identifies one segment of one store.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ChecksumSeed {
    seed: u32,
}

impl ChecksumSeed {
    pub(crate) fn new(store: StoreId, segment: u64) -> Self {
        let seed = crc32c::crc32c(&store.0.to_le_bytes());
        Self {
            seed: crc32c::crc32c_append(seed, &segment.to_le_bytes()),
        }
    }

    /// Returns the checksum that `bytes` have at `offset` of this segment.
    #[inline]
    pub(crate) fn checksum(self, offset: u64, bytes: &[u8]) -> u32 {
        // A separate CRC call for the eight bytes of the offset would cost as much as a small
        // event, so the offset is mixed into the seed instead.
        let seed = self.seed ^ (offset as u32).wrapping_mul(0x9E37_79B1) ^ (offset >> 32) as u32;
        crc32c::crc32c_append(seed, bytes)
    }
}

pub(crate) fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes(bytes[at..at + 4].try_into().expect("four bytes"))
}

pub(crate) fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}

pub(crate) fn u128_at(bytes: &[u8], at: usize) -> u128 {
    u128::from_le_bytes(bytes[at..at + 16].try_into().expect("sixteen bytes"))
}
