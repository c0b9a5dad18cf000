//! Reads heads and entries. A row that should exist and does not is an error.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;

use treewarden_base::sync::MutexExt;

use super::findings::{Unreadable, damage};
use super::head::Head;
use super::state::StoreState;
use super::{END, Entry, Found, JournalRow, Query, Request, RowBackend, Select, Span, Table};
use crate::common::error::ReadError;
use crate::common::record::Record;
use crate::common::results::{Snapshot, SnapshotError};
use crate::shortcuts;
use crate::storage::StorageError;
use crate::storage::scan::Scan;

/// The number of journals or spans in one query.
pub(crate) const PAGE: usize = 1024;

/// The usual size of a response.
pub(crate) const RESPONSE_BYTES: usize = 512 << 10;

/// Returns journals with their heads below a position, sorted by number.
pub(crate) async fn heads(
    backend: &dyn RowBackend,
    select: Select,
    before: u64,
) -> Result<Vec<(JournalRow, Head)>, StorageError> {
    let found = backend.read(Query(Request::Heads(select, before))).await?;
    Ok(heads_in(found, before))
}

pub(super) fn heads_in(found: Found, before: u64) -> Vec<(JournalRow, Head)> {
    let mut heads = HashMap::new();
    let mut journals = BTreeMap::new();
    for entry in &found.entries {
        heads
            .entry(entry.journal)
            .or_insert(Head::new(entry.journal))
            .apply(entry);
    }
    for row in found.journals {
        let mut head = heads
            .get(&row.number)
            .copied()
            .unwrap_or(Head::new(row.number));
        // The journal has lost all its rows. It must not look empty, so its first entry is missing.
        if !head.has_entries && before == END && row.erased.is_none() {
            head.last = 1;
        }
        journals.insert(row.number, (row, head));
    }
    journals.into_values().collect()
}

impl JournalRow {
    pub(crate) fn is_erased_before(&self, position: u64) -> bool {
        self.erased.is_some_and(|erased| erased < position)
    }
}

impl Entry {
    pub(crate) fn verify(&self, shared: &dyn StoreState) -> Result<(), ReadError> {
        if self.is_intact() {
            return Ok(());
        }
        let Self {
            journal, sequence, ..
        } = self;
        let what = format!(
            "the row of store_entry with journal {journal} and sequence {sequence} has a wrong checksum"
        );
        if let Some(integrity) = shared.integrity() {
            let entry = Span {
                kind: self.kind,
                position: Some(self.position),
                ..Span::events(*journal, *sequence, *sequence)
            };
            integrity.found(Unreadable {
                entry,
                journal: None,
            });
        }
        Err(ReadError::Damaged(damage(self.position, &what)))
    }

    /// Returns the entry as a log would. The numbers of types exist only in memory.
    pub(crate) fn record(&self, shared: &dyn StoreState) -> Record<'_> {
        let known = shared.types().find(&self.name);
        let kind = known.unwrap_or_else(|| shared.types_mut().number(&self.name));
        Record {
            kind,
            version: self.version,
            payload: &self.payload,
        }
    }

    fn starts(&self, span: &Span) -> bool {
        (self.journal, self.kind, self.sequence) == (span.journal, span.kind, span.first)
    }

    fn into_snapshot(self) -> Snapshot {
        let Self {
            sequence,
            name,
            version,
            payload,
            ..
        } = self;
        Snapshot {
            sequence,
            name,
            version,
            payload: payload.to_vec(),
        }
    }
}

/// Reads spans of many journals with few queries.
#[derive(Debug, Default)]
pub(crate) struct ReadAhead {
    /// What the caller is likely to read, in the order in which it will.
    upcoming: VecDeque<Span>,
    fetched: VecDeque<Entry>,
}

impl ReadAhead {
    pub(crate) fn new(upcoming: impl IntoIterator<Item = Span>) -> Self {
        let upcoming = upcoming
            .into_iter()
            .filter(|span| span.first <= span.last)
            .collect();
        Self {
            upcoming,
            ..Self::default()
        }
    }

    /// Returns consecutive entries from the start of `span`, or none if the first one is missing.
    /// They end before a damaged one. A query fetches about `bytes`.
    pub(crate) async fn read(
        &mut self,
        shared: &dyn StoreState,
        backend: &dyn RowBackend,
        span: Span,
        bytes: usize,
    ) -> Result<Vec<Entry>, ReadError> {
        let mut entries = self.read_unverified(backend, span, bytes).await?;
        if let Some(damaged) = entries.iter().position(|entry| !entry.is_intact()) {
            entries[0].verify(shared)?;
            entries.truncate(damaged);
        }
        Ok(entries)
    }

    /// Returns consecutive entries from the start of `span`, without verifying their checksums. The
    /// result is empty if the first entry is missing. A query fetches about `bytes`, and may
    /// include upcoming spans.
    pub(crate) async fn read_unverified(
        &mut self,
        backend: &dyn RowBackend,
        mut span: Span,
        bytes: usize,
    ) -> Result<Vec<Entry>, StorageError> {
        if let Some(skipped) = self
            .fetched
            .iter()
            .position(|fetched| fetched.starts(&span))
        {
            // An earlier query has fetched the entry. The caller reads in order, so it has skipped
            // those before it.
            self.fetched.drain(..skipped);
        } else {
            let query = Query(Request::Entries(self.spans_from(span), bytes));
            self.fetched = backend.read(query).await?.entries.into();
        }

        // The result ends at a gap, so that the caller's next read starts at the missing entry.
        let mut entries = Vec::new();
        while span.first <= span.last
            && self
                .fetched
                .front()
                .is_some_and(|fetched| fetched.starts(&span))
        {
            entries.extend(self.fetched.pop_front());
            span.first += 1;
        }
        Ok(entries)
    }

    /// Returns the spans of one query: `span`, and those after it if it is among the upcoming ones.
    fn spans_from(&mut self, span: Span) -> Vec<Span> {
        let includes = |other: &Span| {
            (other.journal, other.kind) == (span.journal, span.kind)
                && (other.first..=other.last).contains(&span.first)
        };

        let mut spans = vec![span];
        if let Some(passed) = self.upcoming.iter().position(includes) {
            self.upcoming.drain(..passed);
            spans[0].last = span.last.max(self.upcoming[0].last);
            spans.extend(self.upcoming.iter().skip(1).take(PAGE / 4));
        }
        spans
    }
}

pub(crate) fn missing(journal: &Arc<str>, sequence: u64) -> ReadError {
    ReadError::Missing {
        journal: journal.clone(),
        sequence,
    }
}

impl Table {
    pub(crate) async fn scan(&self, scan: Scan) -> Result<Vec<JournalRow>, StorageError> {
        Ok(self
            .backend
            .read(Query(Request::Names(scan)))
            .await?
            .journals)
    }

    /// Returns the current state of a loaded journal, if a recent commit has left it in memory.
    pub(crate) fn recent_state(&self, name: &str) -> Option<Snapshot> {
        let current = self.head(name)?.state()?;
        let state = self.latest.locked().get(current).pop();
        state.map(Entry::into_snapshot)
    }

    /// Returns all events after a sequence number in the same way, or none.
    pub(crate) fn recent_events(&self, name: &str, after: u64) -> Vec<Snapshot> {
        let Some(head) = self.head(name).filter(|head| after >= head.deleted()) else {
            return Vec::new();
        };
        let span = Span::events(head.number, after + 1, head.last);
        let events = self.latest.locked().get(span);
        events.into_iter().map(Entry::into_snapshot).collect()
    }

    async fn read(
        &self,
        shared: &dyn StoreState,
        ahead: &mut ReadAhead,
        span: Span,
    ) -> Result<Vec<Entry>, ReadError> {
        let fetched = self.fetched(span);
        if !fetched.is_empty() {
            ahead.fetched = fetched.into();
        }
        ahead
            .read(shared, &*self.backend, span, RESPONSE_BYTES)
            .await
    }

    /// Returns the first events of a span of a loaded journal, or none at its end.
    pub(crate) async fn events(
        &self,
        shared: &dyn StoreState,
        name: &Arc<str>,
        mut span: Span,
    ) -> Result<Vec<Entry>, ReadError> {
        let current = move || match self.head(name).filter(|head| head.number == span.journal) {
            None => Err(ReadError::JournalDeleted),
            Some(head) if span.first <= head.deleted() => Err(ReadError::Gone {
                first: head.deleted() + 1,
            }),
            Some(head) => Ok(head),
        };
        if span.first > span.last || span.first > current()?.last {
            return Ok(Vec::new());
        }
        span.last = span.last.min(current()?.last);
        let events = self.read(shared, &mut ReadAhead::default(), span).await?;
        if events.is_empty() && current()?.state().is_none() {
            self.integrity.confirm(&*self.backend, span).await?;
            Err(missing(name, span.first))
        } else {
            Ok(events)
        }
    }

    /// Returns the newest state or snapshot up to a sequence number of each loaded journal. The
    /// results have the order of `names`, with `None` for a journal that has no such value.
    pub(crate) async fn values(
        &self,
        shared: &dyn StoreState,
        names: &[Arc<str>],
        up_to: u64,
    ) -> Result<Vec<Option<Snapshot>>, SnapshotError> {
        let locate = |name: &Arc<str>| {
            let head = self.head(name)?;
            // A journal that has lost all rows must not look empty, so it gets a read that fails.
            let lost = (!head.has_entries).then(|| Span::events(head.number, 1, 1));
            head.values().chain(lost).find(|span| span.first <= up_to)
        };
        let spans: Vec<_> = names.iter().map(locate).collect();
        let mut ahead = ReadAhead::new(spans.iter().flatten().copied());

        let mut values = Vec::new();
        for (name, mut located) in names.iter().zip(spans) {
            values.push(loop {
                let Some(span) = located else { break None };
                let failed = |error| SnapshotError {
                    sequence: span.first,
                    error,
                };
                let read = self.read(shared, &mut ahead, span).await;
                if let Some(entry) = read.map_err(failed)?.pop() {
                    break Some(entry.into_snapshot());
                }

                // The entry is missing. It may have been replaced and swept in the meantime, so it
                // is lost only if the current head still names it.
                located = locate(name);
                if located == Some(span) {
                    // `confirm` records the entry as unreadable if its journal still needs it. Its
                    // own failure must not hide the missing entry from the caller.
                    drop(self.integrity.confirm(&*self.backend, span).await);
                    return Err(failed(missing(name, span.first)));
                }
            });
        }
        Ok(values)
    }

    /// Returns the first journal with a prefix that passes a test.
    pub(crate) async fn find(
        &self,
        prefix: Arc<str>,
        test: &(dyn Fn(&str, &Head) -> bool + Sync),
    ) -> Result<Option<(Arc<str>, Head)>, StorageError> {
        let mut first = 0;
        loop {
            let select = Select::Page {
                first,
                limit: shortcuts::sized(PAGE),
                prefix: prefix.clone(),
            };
            let page = heads(&*self.backend, select, END).await?;
            let Some((last, _)) = page.last() else {
                return Ok(None);
            };
            first = last.number + 1;
            let mut live = page.into_iter().filter(|(row, _)| row.erased.is_none());
            if let Some((row, head)) = live.find(|(row, head)| test(&row.name, head)) {
                return Ok(Some((row.name, head)));
            }
        }
    }
}
