//! The header of a segment. It has two copies of the same 2 KiB, so that one bad sector does not
//! lose the segment.
//!
//! The header is synced before the first frame is written. A segment with an unreadable header is
//! therefore damaged if data follows the header, and was never used if only zeros follow.

use super::{ChecksumSeed, VERSION, u32_at, u64_at, u128_at};
use crate::common::history::HISTORIES_MAX;
use crate::common::identity::History;
use crate::common::identity::StoreId;

/// The size of the header, which is also the offset of the first frame.
pub(crate) const LENGTH: u64 = 4096;
const COPY: usize = LENGTH as usize / 2;
const MAGIC: u64 = u64::from_le_bytes(*b"treelog\n");
const HISTORIES: usize = 96;
const _: () = assert!(HISTORIES_MAX == (COPY - HISTORIES - 4) / 16);

/// The decoded header of a segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Header {
    /// The format version, which a reader must understand.
    pub(crate) format: u32,
    pub(crate) store: StoreId,
    pub(crate) segment: u64,
    /// The number of the previous segment, or 0 if there was none. Numbers can have gaps.
    pub(crate) previous: u64,
    /// The position of the first entry. Entries of the previous segment from this position on are
    /// void.
    pub(crate) position: u64,
    pub(crate) epoch: u64,
    /// Segments with a lower number were no longer needed.
    pub(crate) oldest: u64,
    /// The histories and their [openings](crate::common::history), oldest first.
    pub(crate) histories: Vec<History>,
}

/// Why a header could not be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unreadable {
    /// Both copies are damaged, or were never written.
    Damaged,
    /// The file needs a reader for this format.
    Newer { needs: u32 },
}

impl Header {
    /// Returns the [`LENGTH`] bytes of the header, which are two identical copies.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut copy = Vec::with_capacity(LENGTH as usize);
        copy.extend_from_slice(&MAGIC.to_le_bytes());
        // The format is stored twice: as the writer's version, and as the minimum version of a
        // reader. `decode` uses only the second.
        copy.extend_from_slice(&self.format.to_le_bytes());
        copy.extend_from_slice(&self.format.to_le_bytes());

        copy.extend_from_slice(&self.store.0.to_le_bytes());
        let numbers = [
            self.segment,
            self.previous,
            self.position,
            self.epoch,
            self.oldest,
        ];
        for number in numbers {
            copy.extend_from_slice(&number.to_le_bytes());
        }

        // The header has a fixed size, so only the newest histories fit.
        let first_kept = self.histories.len().saturating_sub(HISTORIES_MAX);
        let histories = &self.histories[first_kept..];
        copy.extend_from_slice(&(histories.len() as u32).to_le_bytes());
        // The histories start at a fixed offset, and take 16 bytes each.
        copy.resize(HISTORIES, 0);
        for history in histories {
            copy.extend_from_slice(&history.id.to_le_bytes());
            copy.extend_from_slice(&history.first.to_le_bytes());
        }

        // Each copy ends with its own checksum, so that either one can be used alone.
        copy.resize(COPY - 4, 0);
        let checksum = crc32c::crc32c(&copy);
        copy.extend_from_slice(&checksum.to_le_bytes());
        copy.extend_from_within(..);
        copy
    }

    /// Decodes the header from the first bytes of a segment.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, Unreadable> {
        let copies = bytes.as_chunks::<COPY>().0.iter().take(2);
        let is_whole = |copy: &&[u8]| {
            u64_at(copy, 0) == MAGIC && crc32c::crc32c(&copy[..COPY - 4]) == u32_at(copy, COPY - 4)
        };
        let copy = copies
            .map(|copy| copy.as_slice())
            .find(is_whole)
            .ok_or(Unreadable::Damaged)?;
        let needs = u32_at(copy, 12);
        if needs > VERSION {
            return Err(Unreadable::Newer { needs });
        }
        let count = (u32_at(copy, 72) as usize).min(HISTORIES_MAX);
        let history = |index| History {
            id: u64_at(copy, HISTORIES + index * 16),
            first: u64_at(copy, HISTORIES + index * 16 + 8),
        };
        Ok(Self {
            format: needs,
            store: StoreId(u128_at(copy, 16)),
            segment: u64_at(copy, 32),
            previous: u64_at(copy, 40),
            position: u64_at(copy, 48),
            epoch: u64_at(copy, 56),
            oldest: u64_at(copy, 64),
            histories: (0..count).map(history).collect(),
        })
    }

    pub(crate) fn place(&self) -> ChecksumSeed {
        ChecksumSeed::new(self.store, self.segment)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header() -> Header {
        Header {
            format: VERSION,
            store: StoreId(u128::MAX - 5),
            segment: 7,
            previous: 5,
            position: 1000,
            epoch: 3,
            oldest: 2,
            histories: vec![History { id: 11, first: 0 }, History { id: 12, first: 70 }],
        }
    }

    #[test]
    fn a_header_survives_the_loss_of_either_copy() {
        let bytes = header().encode();
        assert_eq!(bytes.len() as u64, LENGTH);
        assert_eq!(Header::decode(&bytes), Ok(header()));
        for copy in [0..COPY, COPY..2 * COPY] {
            let mut damaged = bytes.clone();
            damaged[copy].fill(0);
            assert_eq!(Header::decode(&damaged), Ok(header()));
        }
        assert_eq!(Header::decode(&[0; 4096]), Err(Unreadable::Damaged));
        assert_eq!(Header::decode(&bytes[..100]), Err(Unreadable::Damaged));
    }

    #[test]
    fn newer_format_is_reported_with_its_version() {
        let mut bytes = header().encode();
        bytes[12] = 9;
        let checksum = crc32c::crc32c(&bytes[..COPY - 4]);
        bytes[COPY - 4..COPY].copy_from_slice(&checksum.to_le_bytes());
        assert_eq!(Header::decode(&bytes), Err(Unreadable::Newer { needs: 9 }));
    }

    #[test]
    fn header_keeps_only_the_newest_histories() {
        let histories = (0..200).map(|id| History { id, first: id }).collect();
        let many = Header {
            histories,
            ..header()
        };
        let kept = Header::decode(&many.encode()).unwrap().histories;
        assert_eq!(kept.len(), HISTORIES_MAX);
        assert_eq!(
            kept.last(),
            Some(&History {
                id: 199,
                first: 199
            })
        );
    }
}
