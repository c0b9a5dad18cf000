//! [`MemoryRows`]: the tables of one store in memory, for simulations. Sans-I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use super::EntryKind::{self, Erased, Event, Snapshot, State};
use super::header::Header;
use super::{
    Commit, END, Entry, Found, Garbage, JournalRow, Query, Request, RowOptions, Select, Span,
};
use crate::common::names::is_resident;
use crate::storage::scan::Scan;
use crate::storage::{StorageError, StorageErrorKind};

/// A small limit makes a small workload delete in several steps.
const DELETED_MAX: usize = 64;
/// The same for a search by position.
const SEARCHED_MAX: usize = 64;

/// The journal, the kind, the sequence number and the position of an entry.
type Key = (u64, EntryKind, u64, u64);

/// Executes the operations of a [`RowBackend`](super::RowBackend). The caller adds the claim, the
/// marker, delays and faults. A clone is a backup of the database.
#[derive(Clone, Debug, Default)]
pub struct MemoryRows {
    key: u64,
    version: u64,
    header: Option<Vec<u8>>,
    /// Each journal with its part.
    journals: BTreeMap<u64, (JournalRow, Option<u16>)>,
    names: BTreeMap<Arc<str>, u64>,
    entries: BTreeMap<Key, Entry>,
    positions: BTreeSet<(u64, Key)>,
    reads: Arc<AtomicU64>,
    inserted_rows: u64,
    inserted_bytes: u64,
}

impl MemoryRows {
    /// Returns the number of journals and entries.
    #[must_use]
    pub fn count(&self) -> usize {
        self.journals.len() + self.entries.len()
    }

    /// Returns the number of commits.
    #[must_use]
    pub fn commits(&self) -> u64 {
        self.version
    }

    /// Returns the number of queries, apart from those of the sweep.
    #[must_use]
    pub fn reads(&self) -> u64 {
        self.reads.load(Relaxed)
    }

    /// Returns the number of rows that commits have written, and the size of their types and
    /// payloads.
    #[must_use]
    pub fn inserted(&self) -> (u64, u64) {
        (self.inserted_rows, self.inserted_bytes)
    }

    /// Removes an entry of a journal, or with `None` its own row, as a lost page does.
    pub fn lose(&mut self, journal: &str, sequence: Option<u64>) {
        let number = self.names[journal];
        let is_lost = |key: &Key| (key.0, Some(key.2)) == (number, sequence);
        self.entries.retain(|key, _| !is_lost(key));
        self.positions.retain(|(_, key)| !is_lost(key));
        if sequence.is_none() {
            self.names.remove(journal);
            self.journals.remove(&number);
        }
    }

    /// Returns the names of the journals.
    pub fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.names.keys()
    }

    /// Flips the last bit of the payloads of some entries.
    pub fn flip(&mut self, journal: &str, sequences: RangeInclusive<u64>) {
        let number = self.names[journal];
        for entry in self
            .entries
            .values_mut()
            .filter(|entry| entry.journal == number && sequences.contains(&entry.sequence))
        {
            match Arc::make_mut(&mut entry.payload).last_mut() {
                Some(byte) => *byte ^= 1,
                None => entry.checksum ^= 1,
            }
        }
    }

    /// Rewrites the header as a commit of release 0.1.3 does.
    pub fn forget_totals(&mut self) {
        let header = self.header.as_deref().and_then(Header::decode);
        self.header = header.map(|header| {
            Header {
                totals: None,
                ..header
            }
            .encode()
        });
    }

    /// Applies a commit.
    ///
    /// # Panics
    ///
    /// Panics where PostgreSQL would report a duplicate key.
    pub fn write(&mut self, commit: Commit, options: RowOptions) -> Result<(), StorageError> {
        // The version counts the commits. This rejects a writer that has missed one, as `rows.sql`
        // does.
        if commit.version != self.version + 1 {
            return Err(StorageError::new(
                StorageErrorKind::Failed,
                "commit out of order",
            ));
        }
        // The key identifies a store's rows. This type has the rows of only one key, so the key may
        // change only while there are none.
        assert!(
            commit.key == self.key || self.count() == 0,
            "rows would be left behind"
        );

        self.key = commit.key;
        self.version = commit.version;
        self.header = Some(commit.header);
        self.inserted_rows += (commit.journals.len() + commit.entries.len()) as u64;

        // The journals are sorted by number, so an erased one frees its name before a successor
        // takes it.
        for new in commit.journals {
            let with_part = || (new.clone(), (options.placement)(&new.name));
            let (row, _) = self.journals.entry(new.number).or_insert_with(with_part);
            // A commit changes nothing else in an existing journal, and never undoes an erasure.
            row.erased = new.erased.or(row.erased);
            if row.erased.is_none() {
                assert_eq!(
                    *self.names.entry(new.name).or_insert(new.number),
                    new.number
                );
            } else if self.names.get(&new.name) == Some(&new.number) {
                self.names.remove(&new.name);
            }
        }

        for entry in commit.entries {
            self.inserted_bytes += (entry.name.len() + entry.payload.len()) as u64;
            self.positions.insert((entry.position, entry.key()));
            assert_eq!(self.entries.insert(entry.key(), entry), None);
        }
        Ok(())
    }

    /// Runs a query.
    #[must_use]
    pub fn read(&self, query: Query) -> Found {
        let is_sweep = matches!(query.0, Request::Heads(Select::Changed(_), _));
        self.reads.fetch_add((!is_sweep).into(), Relaxed);
        self.peek(query)
    }

    /// Runs a query that only verifies a shortcut, and so does not count as a [read](Self::reads).
    #[must_use]
    pub fn peek(&self, mut query: Query) -> Found {
        let mut found = Found::default();

        // A backend bounds the entries that it visits, but always finishes a position. `reached`
        // tells the caller where to continue.
        if let Request::Changes { positions, .. } | Request::Heads(Select::Changed(positions), _) =
            &mut query.0
        {
            positions.end = self
                .at(positions.clone())
                .nth(SEARCHED_MAX)
                .map_or(positions.end, |last| last.position + 1);
            found.reached = positions.end;
        }

        match query.0 {
            Request::Header => found.header.clone_from(&self.header),
            Request::Heads(select, before) => {
                for number in self.select(select) {
                    found.journals.extend(self.journal(number).cloned());
                    found.entries.extend(self.head(number, before));
                }
            }
            Request::Journal(name, bytes) => {
                if let Some(&number) = self.names.get(&name) {
                    found.journals.extend(self.journal(number).cloned());
                    found.entries = self.head_with_data(number, bytes);
                }
            }
            // There are only the rows of one key here, so the requested key is ignored.
            Request::Size(_, positions) => {
                found.size = self.at(positions).map(|entry| entry.size() as u64).sum()
            }
            Request::Names(scan) => found.journals = self.scan(&scan),
            Request::Entries(spans, bytes) => found.entries = self.entries_in(spans, bytes),
            Request::Changes {
                positions,
                prefix,
                bytes,
            } => self.find_changes(positions, &prefix, bytes, &mut found),
        }
        found
    }

    /// Returns the head of a journal, followed by as much of its newest state or snapshot and the
    /// later events as fits into `bytes`.
    fn head_with_data(&self, number: u64, bytes: usize) -> Vec<Entry> {
        let mut entries = self.head(number, END);
        for key in &mut entries {
            key.name = Arc::default();
        }

        let newest = |kind| {
            let all = Span::events(number, 0, END);
            self.within(Span { kind, ..all }).next_back()
        };
        let value = newest(State).or_else(|| newest(Snapshot));
        let first = value.map_or(1, |value| value.sequence + 1);
        let events = self.within(Span::events(number, first, END));

        let mut size = 0;
        let fitting = value.into_iter().chain(events).take_while(|entry| {
            size += entry.size();
            size <= bytes
        });
        entries.extend(fitting.cloned());
        entries
    }

    /// Returns the entries of the spans, up to and including the one that reaches `bytes`.
    fn entries_in(&self, spans: Vec<Span>, bytes: usize) -> Vec<Entry> {
        let selected = spans.into_iter().flat_map(|span| {
            let entries = self.within(span);
            entries.filter(move |entry| span.position.is_none_or(|at| at == entry.position))
        });

        let mut entries = Vec::new();
        let mut size = 0;
        for entry in selected {
            entries.push(entry.clone());
            size += entry.size();
            if size >= bytes {
                break;
            }
        }
        entries
    }

    /// Adds the events, states and erasures of the journals with a prefix to `found`.
    fn find_changes(&self, positions: Range<u64>, prefix: &str, bytes: usize, found: &mut Found) {
        let mut size = 0;
        for entry in self
            .at(positions)
            .filter(|entry| [Event, State, Erased].contains(&entry.kind))
        {
            // The caller continues at a position, so a response must not end inside a transaction.
            let previous = found.entries.last();
            if size >= bytes && previous.is_some_and(|last| last.position < entry.position) {
                found.reached = entry.position;
                break;
            }

            let row = self.journal(entry.journal);
            if let Some(row) = row.filter(|journal| journal.name.starts_with(prefix)) {
                found.journals.push(row.clone());
                found.entries.push(entry.clone());
                size += entry.size();
            }
        }
    }

    /// Deletes some of the garbage, and returns how many of its items are now gone. The caller
    /// repeats the call with the remaining items.
    pub fn delete(&mut self, garbage: Garbage) -> usize {
        // Garbage without spans is one item, which stands for all journals and entries.
        let Some(spans) = garbage.spans else {
            // The rows of any other key are gone already.
            if garbage.key == self.key {
                self.journals.clear();
                self.names.clear();
                self.entries.clear();
                self.positions.clear();
            }
            return 1;
        };

        let mut left = DELETED_MAX;
        for (done, span) in spans.iter().enumerate() {
            let entries: Vec<_> = match span.kind {
                // A span of this kind stands for the whole journal. Its `Erased` entry sorts last,
                // so an interrupted sweep finds the journal again.
                Erased => self.of(span.journal).take(left).collect(),
                // In a deletion, the span's position is an exclusive upper bound.
                _ => self
                    .within(*span)
                    .filter(|entry| Some(entry.position) < span.position)
                    .take(left)
                    .collect(),
            };
            for key in entries.into_iter().map(Entry::key).collect::<Vec<_>>() {
                self.entries.remove(&key);
                self.positions.remove(&(key.3, key));
                left -= 1;
            }

            if span.kind == Erased && self.of(span.journal).next().is_none() {
                self.journals.remove(&span.journal);
            }
            if left == 0 {
                // This span may have more entries, so it does not count as gone.
                return done;
            }
        }
        spans.len()
    }

    fn journal(&self, number: u64) -> Option<&JournalRow> {
        self.journals.get(&number).map(|(row, _)| row)
    }

    fn of(&self, journal: u64) -> impl Iterator<Item = &Entry> {
        self.entries
            .range((journal, Event, 0, 0)..(journal + 1, Event, 0, 0))
            .map(|(_, entry)| entry)
    }

    fn within(
        &self,
        Span {
            journal,
            kind,
            first,
            last,
            ..
        }: Span,
    ) -> impl DoubleEndedIterator<Item = &Entry> {
        self.entries
            .range((journal, kind, first, 0)..=(journal, kind, last, END))
            .map(|(_, entry)| entry)
    }

    fn at(&self, positions: Range<u64>) -> impl Iterator<Item = &Entry> {
        let keys = self
            .positions
            .range((positions.start.max(1), (0, Event, 0, 0))..);
        keys.take_while(move |(at, _)| *at < positions.end)
            .map(|(_, key)| &self.entries[key])
    }

    fn head(&self, journal: u64, before: u64) -> Vec<Entry> {
        let mut head = Vec::new();
        for kind in EntryKind::ALL.into_iter().filter(|kind| *kind != Erased) {
            let all = self.within(Span {
                kind,
                ..Span::events(journal, 0, END)
            });
            let mut visible = all.rev().filter(|entry| entry.position < before);
            if let Some(newest) = visible.next() {
                head.push(newest.clone());
                if kind == Snapshot {
                    head.extend(
                        visible
                            .find(|entry| entry.sequence < newest.sequence)
                            .cloned(),
                    );
                }
            }
        }
        head
    }

    fn select(&self, select: Select) -> Vec<u64> {
        match select {
            Select::Named(names) => names
                .iter()
                .filter_map(|name| self.names.get(name).copied())
                .collect(),
            Select::Resident => self
                .names
                .iter()
                .filter(|(name, _)| is_resident(name))
                .map(|(_, number)| *number)
                .collect(),
            Select::Page {
                first,
                limit,
                prefix,
            } => self.page(first, limit, &prefix),
            Select::Part { first, limit, part } => {
                let journals = self
                    .journals
                    .range(first..)
                    .filter(|(_, journal)| journal.1 == Some(part));
                journals.take(limit).map(|(number, _)| *number).collect()
            }
            Select::Changed(positions) => self.changed_journals(positions),
        }
    }

    /// Returns the journals of a page that have the prefix, and always the last one, from which the
    /// caller learns where the next page starts.
    fn page(&self, first: u64, limit: usize, prefix: &str) -> Vec<u64> {
        let page = self
            .journals
            .range(first..)
            .take(limit)
            .map(|(_, (row, _))| row);
        let last = page.clone().last().map(|journal| journal.number);
        let page =
            page.filter(|journal| journal.name.starts_with(prefix) || Some(journal.number) == last);
        page.map(|journal| journal.number).collect()
    }

    /// Returns the journals in which these positions have more than events and first states.
    fn changed_journals(&self, positions: Range<u64>) -> Vec<u64> {
        let changes = self
            .at(positions)
            .filter(|entry| entry.kind != Event && (entry.kind, entry.sequence) != (State, 1));
        let journals: BTreeSet<_> = changes.map(|entry| entry.journal).collect();
        journals.into_iter().collect()
    }

    fn scan(&self, scan: &Scan) -> Vec<JournalRow> {
        let numbers = self
            .names
            .range::<str, _>(scan.bounds())
            .map(|(_, number)| *number);
        let written = numbers.filter(|number| self.of(*number).any(|entry| entry.sequence > 0));
        let rows = written.filter_map(|number| self.journal(number).cloned());
        if scan.is_backward {
            rows.rev().take(scan.limit).collect()
        } else {
            rows.take(scan.limit).collect()
        }
    }
}
