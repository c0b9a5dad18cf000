//! [`RowBackend`]: the operations that the row engine needs of a database.

use std::ops::Range;
use std::sync::Arc;

use crate::storage::scan::Scan;
use crate::storage::{StorageErrorKind, StorageFuture};

/// The rows of one store. Each call is atomic, and its future works on any executor.
///
/// Rows need the claim of the storage that has returned this backend. Calls fail with
/// `Fenced` after a later claim, because the next owner may have deleted what the caller reads.
pub trait RowBackend: Send + Sync {
    /// Returns the settings of the store's service.
    fn options(&self) -> RowOptions;

    /// Returns whether the database has the tables. It needs no claim.
    fn has_tables(&self) -> StorageFuture<'_, bool>;

    /// Creates the tables unless they exist, or returns what an operator must do first. It also
    /// replaces outdated functions if it may.
    fn create_tables(&self) -> StorageFuture<'_, Result<(), String>>;

    /// Runs a query.
    fn read(&self, query: Query) -> StorageFuture<'_, Found>;

    /// Runs a query in no time and without faults, to verify a [shortcut](crate::shortcuts). Only a
    /// simulated database can do that, and only while the claim is valid.
    fn peek(&self, _query: Query) -> Option<Found> {
        None
    }

    /// Makes a commit durable, once. After any error except `Full`, its outcome is unknown.
    fn write(&self, commit: Commit) -> StorageFuture<'_, ()>;

    /// Deletes a bounded part of the garbage, and returns how many of its items are now gone.
    fn delete(&self, garbage: Garbage) -> StorageFuture<'_, usize>;

    /// [Revokes](crate::storage::Revocable) the claim, with an error of this kind.
    fn revoke(&self, kind: StorageErrorKind, cause: &str);
}

/// How a service uses rows.
#[derive(Clone, Copy, Debug)]
pub struct RowOptions {
    /// Whether a new store gets rows instead of a log.
    pub is_default: bool,
    /// Returns the part of a backup that has a journal. It is stored, so it must never change.
    pub placement: fn(&str) -> Option<u16>,
    /// The size of the changes at which a segment ends. A store retains about two segments.
    pub segment_bytes: u64,
}

/// The meaning of an entry. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum EntryKind {
    Event = 1,
    State = 2,
    Snapshot = 3,
    /// The events up to the sequence number are deleted.
    Trimmed = 4,
    /// The journal has reached the sequence number.
    Reached = 5,
    /// The journal is deleted.
    Erased = 6,
}

impl EntryKind {
    pub(crate) const ALL: [Self; 6] = [
        Self::Event,
        Self::State,
        Self::Snapshot,
        Self::Trimmed,
        Self::Reached,
        Self::Erased,
    ];
}

/// One event, state, snapshot or deletion. The first four fields are its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) journal: u64,
    pub(crate) kind: EntryKind,
    pub(crate) sequence: u64,
    /// The position of its transaction, or 0 if a converted log had compacted it.
    pub(crate) position: u64,
    /// Its place in the transaction.
    pub(crate) ordinal: u32,
    pub(crate) written_ms: u64,
    pub(crate) name: Arc<str>,
    pub(crate) version: u32,
    pub(crate) checksum: u32,
    pub(crate) payload: Arc<[u8]>,
}

impl Entry {
    /// The size of an entry without its payload, also in `rows.sql`.
    pub(crate) const OVERHEAD: usize = 64;

    pub(crate) fn size(&self) -> usize {
        Self::OVERHEAD + self.payload.len()
    }

    pub(crate) fn key(&self) -> (u64, EntryKind, u64, u64) {
        (self.journal, self.kind, self.sequence, self.position)
    }

    pub(crate) fn is_intact(&self) -> bool {
        self.checksum == self.expected_checksum()
    }

    pub(crate) fn expected_checksum(&self) -> u32 {
        let numbers = [
            self.journal,
            self.kind as u64,
            self.sequence,
            self.version.into(),
        ];
        let numbers = numbers.map(u64::to_le_bytes);
        let parts = [numbers.as_flattened(), self.name.as_bytes(), &self.payload];
        parts.into_iter().fold(0, crc32c::crc32c_append)
    }
}

/// The name of a journal. A name that is used again after a deletion has another number.
#[derive(Clone, Debug)]
pub(crate) struct JournalRow {
    pub(crate) number: u64,
    pub(crate) name: Arc<str>,
    /// The positions of its first entry and of its deletion. The first is 0 after a conversion.
    pub(crate) created: u64,
    pub(crate) erased: Option<u64>,
}

/// The entries of a journal that have one kind and the sequence numbers `first..=last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    pub(crate) journal: u64,
    pub(crate) kind: EntryKind,
    pub(crate) first: u64,
    pub(crate) last: u64,
    /// A read selects only this position. A deletion selects only the lower ones.
    pub(crate) position: Option<u64>,
}

/// One atomic write.
#[derive(Debug, Default)]
pub struct Commit {
    /// Identifies the store's rows from now on.
    pub(crate) key: u64,
    /// The number of commits of the store, including this one. Any other number is an error.
    pub(crate) version: u64,
    pub(crate) header: Vec<u8>,
    /// Sorted by number. A journal that exists gets only `erased`, if that is set.
    pub(crate) journals: Vec<JournalRow>,
    pub(crate) entries: Vec<Entry>,
    /// Whether the store's log may change its files at the same time.
    #[cfg_attr(not(feature = "postgres"), allow(dead_code))]
    pub(crate) is_beside_log: bool,
    /// Whether the commit also creates the file [`MARKER`](crate::common::files::MARKER).
    pub creates_marker: bool,
}

/// One read.
#[derive(Debug)]
pub struct Query(pub(crate) Request);

#[derive(Debug)]
pub(crate) enum Request {
    /// Finds the header of the last commit.
    Header,
    /// Finds journals, and the keys of their highest entries below a position: two snapshots with
    /// different sequence numbers, and one entry of each other kind except `Erased`.
    Heads(Select, u64),
    /// Finds the head of the journal with this name. The entries may include its newest state or
    /// snapshot and the events after it, with their payloads and up to this size.
    #[cfg_attr(
        not(feature = "actors"),
        allow(dead_code, reason = "only actors recover")
    )]
    Journal(Arc<str>, usize),
    /// Finds the journals that are not erased and have a sequence number above 0, in order.
    Names(Scan),
    /// Finds the entries of the spans in order, until they have this size.
    Entries(Vec<Span>, usize),
    /// Finds the events, states and erasures of the journals with a prefix, and those journals.
    /// It ends at the latest after the position at which the entries reach the size.
    Changes {
        positions: Range<u64>,
        prefix: Arc<str>,
        bytes: usize,
    },
    /// Finds the size of the entries at these positions, in the rows with this key. It need not
    /// check the claim.
    #[cfg_attr(not(feature = "postgres"), allow(dead_code))]
    Size(u64, Range<u64>),
}

/// A set of journals.
#[derive(Clone, Debug)]
pub(crate) enum Select {
    /// The journals with these names that are not erased.
    Named(Vec<Arc<str>>),
    /// The [resident](crate::common::names::is_resident) journals that are not erased.
    Resident,
    /// Of `limit` journals from the number `first` on: those with the prefix, and the last one.
    Page {
        first: u64,
        limit: usize,
        prefix: Arc<str>,
    },
    /// A page of the journals in one part of a backup.
    #[cfg_attr(not(feature = "service-backup"), allow(dead_code))]
    Part { first: u64, limit: usize, part: u16 },
    /// The journals that have entries other than events and first states at the first of these
    /// positions.
    Changed(Range<u64>),
}

/// The result of a query.
#[derive(Debug, Default)]
pub struct Found {
    pub(crate) header: Option<Vec<u8>>,
    /// The end of the positions that were searched. A backend bounds the entries that it visits,
    /// but always finishes a position.
    pub(crate) reached: u64,
    pub(crate) size: u64,
    pub(crate) journals: Vec<JournalRow>,
    pub(crate) entries: Vec<Entry>,
}

/// Rows that no present or future owner needs, so their deletion need not delay the next claim.
#[derive(Debug)]
pub struct Garbage {
    pub(crate) key: u64,
    /// A span of the kind `Erased` stands for its whole journal, whose row is deleted together with
    /// its last entry. `None` is one item, which stands for all journals and entries.
    pub(crate) spans: Option<Vec<Span>>,
}
