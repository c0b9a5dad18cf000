//! [`Journal`]: the events and snapshots, or the state, under one name.

use std::fmt;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use treewarden_base::sync::MutexExt;

use super::appending::Appending;
use super::replay::{Event, Replay};
use super::transaction::{self, Expected, NewEvent};
use super::{Store, read_index};
use crate::abbreviated::Abbreviated;
use crate::common::binding::Binding;
use crate::common::error::{AppendError, ReadError};
use crate::common::names::NAME_MAX;
use crate::common::record::{Kind, Record};
use crate::common::results::{Snapshot, SnapshotError};
use crate::common::transaction::{Target, Transaction, Write};
use crate::log::index::{Located, OnMiss};
use crate::log::prefetch::Prefetched;
use crate::log::read::{Cursor, may_have_moved, origin_of, read_snapshot_with};
use crate::log::written::FrameTimes;
use crate::pool::block_on;
use crate::rows::Span;
use crate::storage::StorageError;

/// The events and snapshots, or the state, that are stored under one name. Clones refer to the same
/// journal.
///
/// Each event has a *sequence number*. The numbers start at 1 and have no gaps. They start again
/// only after the whole journal is [deleted](Self::delete).
#[derive(Clone)]
pub struct Journal {
    store: Store,
    binding: Arc<Binding>,
}

/// What a store knows about a loaded journal.
pub(crate) struct Numbers {
    journal: u64,
    pub(crate) last: u64,
    deleted: u64,
    /// The sequence numbers of the state or the snapshots, the newest first.
    snapshots: [Option<u64>; 2],
    /// The revision, if the newest of those is a state.
    pub(crate) state: Option<u64>,
}

impl Store {
    /// Returns a number above the [numbers](Journal::number) of all existing journals. Within one
    /// [history](Self::history), no later journal gets a lower one. Not part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn next_journal_number(&self) -> u64 {
        self.inner.shared.index().next_number
    }

    /// Returns the [number](Journal::number) of each journal. Not part of the public API.
    #[doc(hidden)]
    pub async fn journal_numbers(
        &self,
        journals: &[Journal],
    ) -> Result<Vec<Option<u64>>, StorageError> {
        self.load_all(journals).await?;
        Ok(journals.iter().map(Journal::number).collect())
    }

    /// [Loads](Journal::load) journals of this store, with one query if it has rows.
    pub(crate) async fn load_all(&self, journals: &[Journal]) -> Result<(), StorageError> {
        if let Some(table) = self.rows() {
            let bindings = journals.iter().map(|journal| &*journal.binding).collect();
            return Box::pin(table.load(bindings)).await;
        }
        for journal in journals {
            journal.ensure_loaded().await?;
        }
        Ok(())
    }
}

impl Journal {
    pub(super) fn new(store: Store, name: Arc<str>) -> Self {
        Self {
            store,
            binding: Binding::new(name),
        }
    }

    /// Returns the journal's name.
    #[must_use]
    pub fn name(&self) -> &Arc<str> {
        &self.binding.name
    }

    /// Returns the store that the journal belongs to.
    #[must_use]
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Looks the journal up, and returns its [last sequence number](Self::last_sequence). After
    /// that, the synchronous methods of this handle and its clones need no I/O. Not part of the
    /// public API.
    #[doc(hidden)]
    pub async fn load(&self) -> Result<u64, ReadError> {
        self.ensure_loaded().await?;
        Ok(self.last_sequence())
    }

    /// Like [`load`](Self::load), and usually without a query if the journal is new. Not part of
    /// the public API.
    #[doc(hidden)]
    #[cfg(feature = "actors")]
    pub async fn load_for_append(&self) -> Result<u64, ReadError> {
        self.load_for_recovery().await?;
        Ok(self.last_sequence())
    }

    /// Loads the journal for an actor. Its data may stay in memory until the result is dropped.
    #[cfg(feature = "actors")]
    pub(crate) async fn load_for_recovery(
        &self,
    ) -> Result<Option<crate::rows::Fetched>, ReadError> {
        let Some(table) = self.store.inner.shared.rows.clone() else {
            self.ensure_loaded().await?;
            return Ok(None);
        };
        let journal = self.clone();
        let load = async move {
            let shared = &journal.store.inner.shared;
            table.load_for_recovery(shared, &journal.binding).await
        };
        Ok(self.store.run_read(load).await?)
    }

    pub(super) async fn ensure_loaded(&self) -> Result<(), StorageError> {
        if self.try_load() {
            Ok(())
        } else {
            self.load_as_read().await
        }
    }

    /// The future is boxed, so that it does not add to the size of every actor.
    fn load_as_read(&self) -> crate::storage::StorageFuture<'_, ()> {
        let journal = self.clone();
        Box::pin(
            self.store
                .run_read(async move { journal.load_here().await }),
        )
    }

    /// Loads the journal if that needs no I/O, as when another handle has loaded it.
    pub(crate) fn try_load(&self) -> bool {
        let shared = &self.store.inner.shared;
        match &shared.rows {
            Some(table) => table.acquire(&self.binding),
            None => shared.try_load(&self.binding),
        }
    }

    /// Loads the journal on the thread that polls the future, which a blocking storage blocks.
    pub(super) async fn load_here(&self) -> Result<(), StorageError> {
        let shared = &self.store.inner.shared;
        match &shared.rows {
            Some(table) => Box::pin(table.load(vec![&self.binding])).await,
            None => shared.load(&self.binding, OnMiss::Read).await,
        }
    }

    /// Returns the numbers of the journal, if it exists.
    pub(crate) fn numbers(&self) -> Option<Numbers> {
        if !self.try_load() {
            read_index(self.load_here());
        }
        if let Some(table) = self.store.rows() {
            let head = table.head(self.name())?;
            let mut values = head.values().map(|span| span.first);
            return Some(Numbers {
                journal: head.number,
                last: head.last,
                deleted: head.deleted(),
                snapshots: [values.next(), values.next()],
                state: head.state().map(|span| span.first),
            });
        }
        let index = self.store.inner.shared.index();
        let number = index.find(self.name())?;
        let journal = index.journal(number)?;
        Some(Numbers {
            journal: number,
            last: journal.last,
            deleted: journal.deleted,
            snapshots: journal.snapshots.map(|snapshot| Some(snapshot?.sequence)),
            state: journal.snapshots[0]
                .filter(|snapshot| snapshot.is_state)
                .map(|snapshot| snapshot.sequence),
        })
    }

    /// Returns the sequence number of the last durable event, or 0 if the journal has never had
    /// one. [`delete_to`](Self::delete_to) does not change it.
    #[must_use]
    pub fn last_sequence(&self) -> u64 {
        let numbers = self
            .numbers()
            .inspect(|numbers| self.binding.see(numbers.journal));
        numbers.map_or(0, |numbers| numbers.last)
    }

    /// Returns the sequence number of the first event that was not deleted. If there is none,
    /// returns the number that the next event will get.
    #[must_use]
    pub fn first_sequence(&self) -> u64 {
        self.numbers().map_or(1, |numbers| numbers.deleted + 1)
    }

    /// Appends events atomically. Without events, it only checks `expected`. See [`Appending`] for
    /// cancel safety.
    pub fn append(&self, expected: Expected, events: &[NewEvent<'_>]) -> Appending {
        self.submit(transaction::events_of(self, expected, events))
    }

    /// Returns a reader of the events in a range of sequence numbers, such as `..` or `10..=20`.
    #[must_use]
    pub fn replay(&self, sequences: impl RangeBounds<u64>) -> Replay {
        let (first, end) = bounds(&sequences);
        Replay::new(self.clone(), first, end)
    }

    /// Returns the wall-clock time at which this store wrote an event or the current revision of a
    /// state, for diagnostics. For a restored one, that is the time of the restore.
    ///
    /// Returns `None` if the event does not exist, or if a compaction of the log has moved it.
    ///
    /// # Errors
    ///
    /// See [`ReadError`].
    pub async fn written_at(&self, sequence: u64) -> Result<Option<SystemTime>, ReadError> {
        self.ensure_loaded().await?;
        let Some(number) = self.find().filter(|_| sequence > 0) else {
            return Ok(None);
        };
        let journal = self.clone();
        let read = async move {
            let shared = &journal.store.inner.shared;
            let Some(table) = &shared.rows else {
                let located = journal.locate_snapshot(sequence);
                let Some(state) =
                    located.filter(|state| state.is_state && state.sequence == sequence)
                else {
                    return Cursor::new(number, sequence).written_ms(shared).await;
                };
                let origin = origin_of(shared, &Prefetched::default(), state).await?;
                return FrameTimes::default().of(shared, origin).await;
            };

            let state = table.head(journal.name()).and_then(|head| head.state());
            let span = state
                .filter(|state| state.first == sequence)
                .unwrap_or(Span::events(number, sequence, sequence));
            let events = table.events(shared, journal.name(), span).await?;
            Ok(events.first().map_or(0, |event| event.written_ms))
        };
        let written_ms = self.store.run_read(read).await?;
        Ok((written_ms > 0).then(|| SystemTime::UNIX_EPOCH + Duration::from_millis(written_ms)))
    }

    /// Saves a snapshot of the state after the event `sequence`.
    ///
    /// The store keeps the last two snapshots. A snapshot with the same sequence number is
    /// replaced.
    pub fn save_snapshot(&self, sequence: u64, snapshot: NewEvent<'_>) -> Appending {
        self.submit(self.whole(Kind::Snapshot, None, sequence, snapshot))
    }

    /// Replaces the state of a journal that has no events. The sequence number counts its
    /// revisions.
    pub fn put(&self, expected: Expected, state: NewEvent<'_>) -> Appending {
        self.submit(self.state_of(expected, state))
    }

    /// Deletes the events up to and including `sequence`.
    ///
    /// They can no longer be replayed. Their disk space is freed once their log files hold no other
    /// live data. The journal keeps its name, its snapshots and its last sequence number. To remove
    /// those too, use [`delete`](Self::delete).
    pub fn delete_to(&self, sequence: u64) -> Appending {
        self.submit(self.deletion_to(sequence))
    }

    pub(super) fn deletion_to(&self, sequence: u64) -> Result<Write, AppendError> {
        self.target().map(|target| Write {
            target,
            kind: Kind::Deleted,
            expected: None,
            sequence,
            count: 0,
            records: Vec::new(),
        })
    }

    /// Deletes the journal: its events, its state, its snapshots and its name.
    ///
    /// The next write to the name, through any handle, creates a new journal that starts at
    /// sequence number 1. A handle that has written to the deleted journal or read its last
    /// sequence number gets a [`Conflict`](AppendError::Conflict) for its next [`Expected::At`]
    /// above 0, even if the new journal has reached that number. Deleting a journal that does not
    /// exist succeeds.
    ///
    /// The journal's memory is freed at once. Its bytes leave the disk with compaction, or with
    /// [`Store::purge`].
    pub fn delete(&self, expected: Expected) -> Appending {
        self.submit(self.deletion(expected))
    }

    pub(super) fn deletion(&self, expected: Expected) -> Result<Write, AppendError> {
        Ok(Write {
            target: self.target()?,
            kind: Kind::Erased,
            expected: expected.sequence(),
            sequence: 0,
            count: 0,
            records: self.name().as_bytes().to_vec(),
        })
    }

    /// Raises the last sequence number to `last`, for a restore. With `is_deleted`, the events up
    /// to there count as deleted. The store must be opened again if the write fails.
    #[cfg(feature = "service-backup")]
    pub(crate) fn skip_to(&self, last: u64, is_deleted: bool) -> Appending {
        self.submit(self.target().map(|target| Write {
            target,
            kind: Kind::Journal,
            expected: Some(self.last_sequence()),
            sequence: last,
            count: is_deleted.into(),
            records: Vec::new(),
        }))
    }

    /// Reads the newest snapshot or state whose sequence number is at most `sequence`. Pass
    /// `u64::MAX` for the newest of all.
    ///
    /// # Errors
    ///
    /// Fails if the snapshot cannot be read. An older one may be intact: call this again with the
    /// error's `sequence` minus one.
    pub async fn snapshot(&self, sequence: u64) -> Result<Option<Snapshot>, SnapshotError> {
        if self.try_load()
            && self
                .numbers()
                .is_none_or(|numbers| numbers.snapshots[0].is_none())
            && !self.is_lost()
        {
            return Ok(None);
        }
        let journal = self.clone();
        let read = async move { journal.load_snapshot(sequence).await };
        self.store.run_read(read).await
    }

    /// Returns the current state if it was just committed to a database, which saves a query. Not
    /// part of the public API.
    #[doc(hidden)]
    pub fn recent_state(&self) -> Option<Snapshot> {
        self.store.rows()?.recent_state(self.name())
    }

    /// Returns all events after a sequence number in the same way, or none. Not part of the public
    /// API.
    #[doc(hidden)]
    pub fn recent_events(&self, after: u64) -> Vec<Snapshot> {
        let table = self.store.rows();
        table.map_or_else(Vec::new, |table| table.recent_events(self.name(), after))
    }

    /// Returns the sequence number of the older snapshot, if the journal has two.
    #[must_use]
    pub fn older_snapshot(&self) -> Option<u64> {
        self.numbers()?.snapshots[1]
    }

    /// Reads a snapshot like [`snapshot`](Self::snapshot), blocking the current thread.
    ///
    /// # Errors
    ///
    /// See [`snapshot`](Self::snapshot).
    pub fn snapshot_blocking(&self, sequence: u64) -> Result<Option<Snapshot>, SnapshotError> {
        block_on(self.load_snapshot(sequence))
    }

    /// Reads a snapshot on the thread that polls the future, which a blocking storage blocks.
    pub(super) async fn load_snapshot(
        &self,
        sequence: u64,
    ) -> Result<Option<Snapshot>, SnapshotError> {
        self.load_snapshot_with(&Prefetched::default(), sequence)
            .await
    }

    /// Like [`load_snapshot`](Self::load_snapshot), but uses the bytes in `prefetched` if it has
    /// the snapshot. A store with rows ignores `prefetched`.
    pub(super) async fn load_snapshot_with(
        &self,
        prefetched: &Prefetched,
        sequence: u64,
    ) -> Result<Option<Snapshot>, SnapshotError> {
        if let Err(error) = self.load_here().await {
            // A caller falls back to the error's `sequence` minus one. No older snapshot can be
            // read either, so this leaves it none to try.
            let sequence = 1;
            let error = error.into();
            return Err(SnapshotError { sequence, error });
        }

        let shared = &self.store.inner.shared;
        if let Some(table) = &shared.rows {
            let names = std::slice::from_ref(self.name());
            let mut values = Box::pin(table.values(shared, names, sequence)).await?;
            return Ok(values.pop().flatten());
        }

        // Compaction can move the snapshot between the lookup and the read, so both may repeat. The
        // snapshot is lost only if the index names the same missing segment twice.
        let mut missing_segment = None;
        while let Some(located) = self.locate_snapshot(sequence) {
            let sequence = located.sequence;
            match read_snapshot_with(shared, prefetched, located).await {
                Ok((kind, version, payload)) => {
                    return Ok(Some(Snapshot {
                        sequence,
                        name: shared.types().name(kind).cloned().unwrap_or_default(),
                        version,
                        payload,
                    }));
                }
                Err(error) if may_have_moved(&error, located.segment, &mut missing_segment) => {}
                Err(error) => return Err(SnapshotError { sequence, error }),
            }
        }
        Ok(None)
    }

    /// Returns the current location of the newest snapshot up to this sequence number.
    pub(super) fn locate_snapshot(&self, sequence: u64) -> Option<Located> {
        let index = self.store.inner.shared.index();
        let journal = index.journal(index.find(self.name())?)?;
        let mut snapshots = journal.snapshots.iter().flatten();
        snapshots
            .find(|snapshot| snapshot.sequence <= sequence)
            .copied()
    }

    /// Returns whether the journal has this event, or had it before a deletion.
    pub(super) fn has_event(&self, sequence: u64) -> bool {
        self.numbers()
            .is_some_and(|numbers| numbers.last >= sequence.max(1) && numbers.state.is_none())
    }

    /// Returns the journal's number in the log, if it has one.
    pub(super) fn find(&self) -> Option<u64> {
        self.numbers().map(|numbers| numbers.journal)
    }

    /// Fails if the name is too long for the journal to be written.
    pub(crate) fn check_name(&self) -> Result<(), AppendError> {
        if self.name().len() > NAME_MAX {
            Err(transaction::name_too_long(self.name()))
        } else {
            Ok(())
        }
    }

    pub(super) fn target(&self) -> Result<Target, AppendError> {
        self.check_name()?;
        Ok(Target::Named(self.binding.clone()))
    }

    pub(super) fn state_of(
        &self,
        expected: Expected,
        state: NewEvent<'_>,
    ) -> Result<Write, AppendError> {
        self.whole(Kind::State, expected.sequence(), 0, state)
    }

    fn whole(
        &self,
        kind: Kind,
        expected: Option<u64>,
        sequence: u64,
        whole: NewEvent<'_>,
    ) -> Result<Write, AppendError> {
        Ok(Write {
            target: self.target()?,
            kind,
            expected,
            sequence,
            count: 1,
            records: transaction::records_of(&self.store, &[whole])?,
        })
    }

    fn submit(&self, write: Result<Write, AppendError>) -> Appending {
        match write {
            Ok(write) => Appending::new(&self.store, Transaction::One(write)),
            Err(error) => Appending::refused(error),
        }
    }
}

/// The interface for a reader that follows its own writes. Not part of the public API.
#[doc(hidden)]
impl Journal {
    /// Returns the number of the journal, if it exists. Within one [history](Store::history), a
    /// name that is used again after a deletion gets another number.
    #[must_use]
    pub fn number(&self) -> Option<u64> {
        self.find()
    }

    /// Returns a new handle that keeps a bounded number of the events in memory that it and its
    /// clones commit. The journal must never be [deleted](Self::delete) as a whole.
    #[must_use]
    pub fn keeping_recent(self) -> Self {
        let binding = Binding::keeping_recent(self.name().clone());
        Self { binding, ..self }
    }

    /// Calls `visit` with the durable payloads of [`GATHERED`](crate::rows::GATHERED) events that
    /// are not yet in the journal. Returns `None` if the store writes each event at once.
    pub fn gathered<R>(&self, visit: impl FnOnce(&[u8]) -> R) -> Option<R> {
        Some(self.store.rows()?.gathered(self.name(), visit))
    }

    /// Removes the kept events from memory, and visits them in order until the first error.
    ///
    /// They are durable and consecutive. Earlier and later events can be missing, so the caller
    /// must check the sequence numbers, and [replay](Self::replay) the rest.
    pub fn take_recent<E>(
        &self,
        mut visit: impl FnMut(Event<'_>) -> Result<(), E>,
    ) -> Result<(), E> {
        let Some(recent) = &self.binding.recent else {
            return Ok(());
        };
        let recent = std::mem::take(&mut *recent.locked());
        let mut records = &*recent.records;
        let records = std::iter::from_fn(|| Record::take(&mut records));
        for (sequence, record) in (recent.first..).zip(records) {
            let name = self.store.inner.shared.types().name(record.kind).cloned();
            visit(Event {
                sequence,
                name: &name.expect("a type is defined before its first event"),
                version: record.version,
                payload: record.payload,
            })?;
        }
        Ok(())
    }
}

impl fmt::Debug for Journal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Journal({})", Abbreviated(self.name()))
    }
}

fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let first = match range.start_bound() {
        Bound::Included(&first) => first,
        Bound::Excluded(&before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(&last) => last.saturating_add(1),
        Bound::Excluded(&end) => end,
        Bound::Unbounded => u64::MAX,
    };
    (first, end)
}
