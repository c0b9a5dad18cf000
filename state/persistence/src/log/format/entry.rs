//! An entry holds what one append wrote to one journal. It has its own checksum, so it can be read
//! without its frame.
//!
//! ```text
//! checksum u32 | length of the rest u32 | kind and flags u8 | subject | sequence | count | records ...
//! record: type | version | length | payload
//! ```
//!
//! Numbers without a size are varints.

use super::{ChecksumSeed, u32_at};
use crate::common::record::{Kind, PREFIX};
use crate::common::varint;

const IS_COPY: u8 = 0x80;
const IS_MORE: u8 = 0x40;

impl Kind {
    /// Returns whether the subject is a journal.
    pub(crate) fn is_of_a_journal(self) -> bool {
        !matches!(self, Self::Type | Self::Retired)
    }

    fn from_bits(bits: u8) -> Option<Self> {
        Some(match bits {
            1 => Self::Events,
            2 => Self::State,
            3 => Self::Snapshot,
            4 => Self::Journal,
            5 => Self::Type,
            6 => Self::Deleted,
            7 => Self::Retired,
            8 => Self::Erased,
            _ => return None,
        })
    }
}

/// An entry without its checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Entry<'a> {
    pub(crate) kind: Kind,
    /// Whether compaction has copied the entry from a segment that it retires. Followers skip
    /// copies.
    pub(crate) is_copy: bool,
    /// Whether the next entry belongs to the same transaction. A frame must not be cut between
    /// them.
    pub(crate) is_more: bool,
    /// The number of the journal or of the type.
    pub(crate) subject: u64,
    pub(crate) sequence: u64,
    pub(crate) count: u32,
    pub(crate) records: &'a [u8],
}

impl<'a> Entry<'a> {
    /// Appends the entry to `into`, whose first byte will be at the offset `start` of the segment.
    pub(crate) fn put(&self, place: ChecksumSeed, start: u64, into: &mut Vec<u8>) {
        let at = into.len();
        into.extend_from_slice(&[0; PREFIX]);
        let flag = |is_set, flag| if is_set { flag } else { 0 };
        into.push(self.kind as u8 | flag(self.is_copy, IS_COPY) | flag(self.is_more, IS_MORE));
        varint::put(into, self.subject);
        varint::put(into, self.sequence);
        varint::put(into, self.count.into());
        into.extend_from_slice(self.records);
        let length = (into.len() - at - PREFIX) as u32;
        into[at + 4..at + 8].copy_from_slice(&length.to_le_bytes());
        let checksum = place.checksum(start + at as u64, &into[at + 4..]);
        into[at..at + 4].copy_from_slice(&checksum.to_le_bytes());
    }

    /// Returns the total size of the entry that starts with `prefix`, including the prefix.
    pub(crate) fn length(prefix: &[u8]) -> usize {
        PREFIX + u32_at(prefix, 4) as usize
    }

    /// Parses `bytes` as exactly one entry. Returns `None` unless they were written at `offset`.
    pub(crate) fn check(place: ChecksumSeed, offset: u64, bytes: &'a [u8]) -> Option<Self> {
        let is_whole = bytes.len() > PREFIX
            && Self::length(bytes) == bytes.len()
            && place.checksum(offset, &bytes[4..]) == u32_at(bytes, 0);
        is_whole.then(|| Self::parse(&bytes[PREFIX..]))?
    }

    fn parse(mut body: &'a [u8]) -> Option<Self> {
        let (&kind, rest) = body.split_first()?;
        body = rest;
        Some(Self {
            kind: Kind::from_bits(kind & !(IS_COPY | IS_MORE))?,
            is_copy: kind & IS_COPY != 0,
            is_more: kind & IS_MORE != 0,
            subject: varint::take(&mut body)?,
            sequence: varint::take(&mut body)?,
            count: varint::take_u32(&mut body)?,
            records: body,
        })
    }

    /// Takes the next entry from the body of an already verified frame, and returns it with its
    /// size.
    pub(crate) fn take(bytes: &mut &'a [u8]) -> Option<(Self, usize)> {
        if bytes.len() <= PREFIX {
            return None;
        }
        let length = Self::length(bytes);
        let (taken, rest) = bytes.split_at_checked(length)?;
        *bytes = rest;
        Some((Self::parse(&taken[PREFIX..])?, length))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::identity::StoreId;
    use crate::common::record::HEAD_MAX;

    const ENTRY: Entry<'_> = Entry {
        kind: Kind::Events,
        is_copy: true,
        is_more: true,
        subject: 300,
        sequence: 1 << 40,
        count: 2,
        records: b"records",
    };

    #[test]
    fn entry_is_valid_only_at_its_original_location() {
        let place = ChecksumSeed::new(StoreId(1), 7);
        let mut bytes = vec![9; 3];
        ENTRY.put(place, 4096, &mut bytes);
        let written = &bytes[3..];
        assert!(written.len() <= HEAD_MAX + ENTRY.records.len());
        assert_eq!(Entry::check(place, 4099, written), Some(ENTRY));
        assert_eq!(Entry::check(place, 4100, written), None);
        for other in [
            ChecksumSeed::new(StoreId(2), 7),
            ChecksumSeed::new(StoreId(1), 8),
        ] {
            assert_eq!(Entry::check(other, 4099, written), None);
        }
    }

    #[test]
    fn a_changed_byte_is_noticed() {
        let place = ChecksumSeed::new(StoreId(1), 7);
        let mut bytes = Vec::new();
        ENTRY.put(place, 0, &mut bytes);
        for at in 0..bytes.len() {
            bytes[at] ^= 0x10;
            assert_eq!(Entry::check(place, 0, &bytes), None, "byte {at}");
            bytes[at] ^= 0x10;
        }
    }
}
