//! The kinds of writes, and the encoding of their records.

use super::varint;

/// The size of the checksum and the length, which precede an entry's body.
pub(crate) const PREFIX: usize = 8;
/// An upper bound on the size of an entry's head, including the checksum and the length. It holds
/// while the subject and the sequence take at most 15 bytes together.
pub(crate) const HEAD_MAX: usize = PREFIX + 1 + 5 + 10 + 5;

/// The type of an entry, which determines the meaning of its fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Kind {
    /// Events of a journal. The sequence is that of the first event.
    Events = 1,
    /// The whole state of a journal that has no events; the sequence is its revision.
    State = 2,
    /// A snapshot of a journal's state after the events up to the sequence.
    Snapshot = 3,
    /// Defines the number of a journal. It has the journal's name, its last sequence number, and
    /// the sequence number up to which its events are deleted.
    Journal = 4,
    /// Defines the number and the name of an event type.
    Type = 5,
    /// The events of a journal up to the sequence are deleted.
    Deleted = 6,
    /// The segments whose numbers are below the sequence are no longer needed.
    Retired = 7,
    /// A journal is deleted as a whole, and its number is not used again. The sequence is its last
    /// one, and the records are its name. This needs format 2.
    Erased = 8,
}

/// One event or state as it is stored in an entry.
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
