//! A frame: one group commit, written with one append and made durable by one sync.
//!
//! | offset | | |
//! |---|---|---|
//! | 0 | magic | u32 |
//! | 4 | checksum of all that follows | u32 |
//! | 8 | length without padding | u32 |
//! | 12 | number of entries | u32 |
//! | 16 | position of the first entry | u64 |
//! | 24 | epoch of the writer | u64 |
//! | 32 | checksum of the frame before in this segment, 0 for the first | u32 |
//! | 36 | what it holds: 0 entries, 1 the table | u32 |
//! | 40 | when it was written, in milliseconds since 1970 | u64 |
//! | 48 | entries | |
//!
//! The next frame is written only after the previous one has been synced. So **a frame proves that
//! all earlier frames were durable**. A frame without entries is a *seal*. An idle store writes
//! one, so that its last events are proven too.

use super::entry::Entry;
use super::{ChecksumSeed, u32_at, u64_at};

pub(crate) const HEADER: usize = 48;
/// Frames begin at a multiple of this.
pub(crate) const ALIGNMENT: u64 = 8;
/// The maximum length of a frame. It fits the table of the largest segment, filled with the
/// smallest entries.
pub(crate) const LENGTH_MAX: usize = 256 << 20;
const MAGIC: u32 = u32::from_le_bytes(*b"tWf1");

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FrameKind {
    Entries = 0,
    Table = 1,
}

/// The decoded header of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FrameHead {
    pub(crate) checksum: u32,
    /// The length in bytes, without padding.
    pub(crate) length: usize,
    pub(crate) count: u32,
    pub(crate) position: u64,
    pub(crate) epoch: u64,
    pub(crate) previous: u32,
    pub(crate) kind: FrameKind,
    pub(crate) time_ms: u64,
}

impl FrameHead {
    /// Returns the offset of the next frame, if this one starts at `offset`.
    pub(crate) fn end(&self, offset: u64) -> u64 {
        (offset + self.length as u64).next_multiple_of(ALIGNMENT)
    }

    /// Returns whether `bytes` start with the magic number of a frame.
    pub(crate) fn looks_like(bytes: &[u8]) -> bool {
        bytes.starts_with(&MAGIC.to_le_bytes())
    }

    /// Returns the unverified length of the frame at the start of `bytes`, or `None` if they do not
    /// start with a plausible header.
    pub(crate) fn length_claimed(bytes: &[u8]) -> Option<usize> {
        if bytes.len() < HEADER || u32_at(bytes, 0) != MAGIC {
            return None;
        }
        let length = u32_at(bytes, 8) as usize;
        (HEADER..=LENGTH_MAX).contains(&length).then_some(length)
    }

    /// Returns whether `bytes`, which reach to the end of their file, are a proper prefix of a
    /// frame with this position and this predecessor.
    pub(crate) fn is_cut_short(
        place: ChecksumSeed,
        offset: u64,
        bytes: &[u8],
        position: u64,
        previous: u32,
    ) -> bool {
        if bytes.len() < HEADER {
            return MAGIC
                .to_le_bytes()
                .starts_with(&bytes[..bytes.len().min(4)]);
        }
        // A complete frame whose length field is damaged also seems to extend past the file.
        let is_complete_with = |length: usize| {
            let mut frame = bytes[..length].to_vec();
            frame[8..12].copy_from_slice(&(length as u32).to_le_bytes());
            Self::check(place, offset, &frame).is_some()
        };
        let shortest = HEADER.max(bytes.len() + 1 - ALIGNMENT as usize);
        Self::length_claimed(bytes).is_some_and(|length| length > bytes.len())
            && (u64_at(bytes, 16), u32_at(bytes, 32)) == (position, previous)
            && !(shortest..=bytes.len()).any(is_complete_with)
    }

    /// Verifies that `bytes` are exactly one frame that was written at `offset`, and returns its
    /// head.
    pub(crate) fn check(place: ChecksumSeed, offset: u64, bytes: &[u8]) -> Option<Self> {
        let length = Self::length_claimed(bytes)?;
        let checksum = u32_at(bytes, 4);
        if length != bytes.len() || place.checksum(offset, &bytes[8..]) != checksum {
            return None;
        }
        Some(Self {
            checksum,
            length,
            count: u32_at(bytes, 12),
            position: u64_at(bytes, 16),
            epoch: u64_at(bytes, 24),
            previous: u32_at(bytes, 32),
            kind: match u32_at(bytes, 36) {
                0 => FrameKind::Entries,
                1 => FrameKind::Table,
                _ => return None,
            },
            time_ms: u64_at(bytes, 40),
        })
    }
}

/// Builds consecutive frames in one reused buffer.
#[derive(Debug)]
pub(crate) struct FrameBuilder {
    place: ChecksumSeed,
    offset: u64,
    count: u32,
    bytes: Vec<u8>,
}

impl FrameBuilder {
    pub(crate) fn new(place: ChecksumSeed) -> Self {
        Self {
            place,
            offset: 0,
            count: 0,
            bytes: Vec::new(),
        }
    }

    /// Starts a frame that will be written at `offset` of the segment `place`.
    pub(crate) fn begin(&mut self, place: ChecksumSeed, offset: u64) {
        debug_assert!(offset.is_multiple_of(ALIGNMENT));
        self.place = place;
        self.offset = offset;
        self.count = 0;
        self.bytes.clear();
        self.bytes.resize(HEADER, 0);
    }

    /// Adds an entry, and returns its offset in the segment.
    pub(crate) fn push(&mut self, entry: &Entry<'_>) -> u64 {
        let offset = self.offset + self.bytes.len() as u64;
        entry.put(self.place, self.offset, &mut self.bytes);
        self.count += 1;
        offset
    }

    /// Returns the buffer, for content other than entries.
    pub(crate) fn body(&mut self) -> &mut Vec<u8> {
        &mut self.bytes
    }

    pub(crate) fn count(&self) -> u32 {
        self.count
    }

    /// Returns the current length of the frame, in bytes.
    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Returns the padded frame and its checksum. The checksum, length and count in `head` are
    /// ignored, because the builder computes them.
    pub(crate) fn finish(&mut self, head: FrameHead) -> (&[u8], u32) {
        let length = self.bytes.len();
        let bytes = &mut self.bytes;
        bytes[0..4].copy_from_slice(&MAGIC.to_le_bytes());
        bytes[8..12].copy_from_slice(&(length as u32).to_le_bytes());
        bytes[12..16].copy_from_slice(&self.count.to_le_bytes());
        bytes[16..24].copy_from_slice(&head.position.to_le_bytes());
        bytes[24..32].copy_from_slice(&head.epoch.to_le_bytes());
        bytes[32..36].copy_from_slice(&head.previous.to_le_bytes());
        bytes[36..40].copy_from_slice(&(head.kind as u32).to_le_bytes());
        bytes[40..48].copy_from_slice(&head.time_ms.to_le_bytes());
        let checksum = self.place.checksum(self.offset, &bytes[8..]);
        bytes[4..8].copy_from_slice(&checksum.to_le_bytes());
        let padded = (length as u64).next_multiple_of(ALIGNMENT) as usize;
        bytes.resize(padded, 0);
        (&self.bytes, checksum)
    }
}
