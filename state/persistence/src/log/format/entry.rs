//! An entry: what one append wrote to one journal. It can be read alone, and has a checksum of its own.
//!
//! ```text
//! checksum u32 | length of the rest u32 | kind and flags u8 | subject | sequence | count | records ...
//! record: type | version | length | payload
//! ```
//!
//! Numbers without a size are varints.

use super::{ChecksumSeed, u32_at, varint};

/// Bytes before the body.
pub(crate) const PREFIX: usize = 8;
/// More than any head takes, checksum and length included, while the subject and the sequence have
/// at most 15 bytes together.
pub(crate) const HEAD_MAX: usize = PREFIX + 1 + 5 + 10 + 5;

const IS_COPY: u8 = 0x80;
const IS_MORE: u8 = 0x40;

/// What an entry says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Kind {
    /// Events of a journal; the sequence is that of the first.
    Events = 1,
    /// The whole state of a journal that has no events; the sequence is its revision.
    State = 2,
    /// A snapshot of the state that a journal's events have led to, up to the sequence.
    Snapshot = 3,
    /// A journal has this number: its name, last sequence, and up to where its events are deleted.
    Journal = 4,
    /// A type of events has this number, and this name.
    Type = 5,
    /// The events of a journal up to the sequence are deleted.
    Deleted = 6,
    /// The segments before this number are no longer needed.
    Retired = 7,
    /// A journal is deleted as a whole, and its number is not used again. The sequence is its last
    /// one, and the records are its name. This needs format 2.
    Erased = 8,
}

impl Kind {
    /// Whether the subject is a journal.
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
    /// Written again because the segment that had it was to go: nothing new for those who follow the log.
    pub(crate) is_copy: bool,
    /// The next entry belongs to the same transaction: who cuts a frame cuts it elsewhere.
    pub(crate) is_more: bool,
    /// The number of the journal or of the type.
    pub(crate) subject: u64,
    pub(crate) sequence: u64,
    pub(crate) count: u32,
    pub(crate) records: &'a [u8],
}

impl<'a> Entry<'a> {
    /// Appends it to `into`, whose first byte will lie at `start` of the segment.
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

    /// How many bytes the entry has that begins with `prefix`, the prefix included.
    pub(crate) fn length(prefix: &[u8]) -> usize {
        PREFIX + u32_at(prefix, 4) as usize
    }

    /// The entry that makes up all of `bytes`, if they are what was written at `offset`.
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

    /// Takes the next entry from the front of a frame that was checked as a whole, and says how long it is.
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

/// One event or state as it lies in an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Record<'a> {
    pub(crate) kind: u32,
    pub(crate) version: u32,
    pub(crate) payload: &'a [u8],
}

impl<'a> Record<'a> {
    pub(crate) fn put(&self, into: &mut Vec<u8>) {
        varint::put(into, self.kind.into());
        varint::put(into, self.version.into());
        varint::put_bytes(into, self.payload);
    }

    pub(crate) fn take(bytes: &mut &'a [u8]) -> Option<Self> {
        Some(Self {
            kind: varint::take_u32(bytes)?,
            version: varint::take_u32(bytes)?,
            payload: varint::take_bytes(bytes)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::StoreId;
    use super::*;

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
    fn an_entry_is_read_only_where_it_was_written() {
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
