//! [`Followed`]: a table in memory that follows a journal.
//!
//! A table holds only what is durable. An entity does not wait for its writes before it handles its
//! next command, so it leaves a *mark* for each write. It sees its own marks on top of the table.
//!
//! - A mark stays until the table has read its write, or until the write is abandoned.
//! - Only an entity writes its own keys, timers and receipts. So it needs to
//!   [catch up](Followed::catch_up) only once, for the writes of its earlier incarnations.
//!
//! The store keeps the events that are committed through [`Followed::journal`] in memory, so a table
//! normally reads nothing back. It reads the storage at its start, and whenever events are missing.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::{Event, Journal, ReadError};
use treewarden_runtime::Failure;

use crate::base::{Now, read_failure};
use crate::protocol::Record;

/// A sans-I/O state machine that is built from the events of a journal.
pub(crate) trait Table: Send + 'static {
    type Mark: Send;

    fn apply(&mut self, event: &Event<'_>, now: Now) -> Result<(), CodecError>;

    /// Returns whether the table can continue without a damaged event.
    fn pass(&mut self, _sequence: u64) -> bool {
        false
    }

    /// Notes that the table has reached the end of its journal.
    fn caught_up(&mut self) {}

    /// Applies what follows from the table of its [leader](Followed::with_leader).
    fn follow(&mut self, _leader: &mut Self, _now: Now) {}
}

pub(crate) struct Followed<T: Table> {
    /// The writes of any other handle have to be read back from the storage.
    pub(crate) journal: Journal,
    /// Lock order: this table, and then its leader.
    leader: Option<Arc<Self>>,
    state: Mutex<State<T>>,
    reading: tokio::sync::Mutex<()>,
    wake: Notify,
    /// Below this sequence number, writers apply their events instead of waking the worker.
    wake_at: AtomicU64,
    /// Whether a write was abandoned that may still be in the store's queue.
    is_in_doubt: AtomicBool,
}

struct State<T: Table> {
    table: T,
    /// The sequence number of the last event in the table.
    read: u64,
    /// The marks by writer and ticket. The write of a mark is durable if it has a sequence number,
    /// and is not after that number.
    marks: BTreeMap<(u32, u64), (T::Mark, Option<u64>)>,
    tickets: u64,
}

impl<T: Table> Followed<T> {
    pub(crate) fn new(journal: Journal, table: T) -> Arc<Self> {
        Self::with_leader(journal, table, None)
    }

    /// Creates a table that also depends on another one, and catches up with both journals.
    pub(crate) fn with_leader(journal: Journal, table: T, leader: Option<Arc<Self>>) -> Arc<Self> {
        Arc::new(Self {
            journal: journal.keeping_recent(),
            leader,
            state: Mutex::new(State {
                table,
                read: 0,
                marks: BTreeMap::new(),
                tickets: 0,
            }),
            reading: tokio::sync::Mutex::default(),
            wake: Notify::new(),
            wake_at: AtomicU64::new(0),
            is_in_doubt: AtomicBool::new(false),
        })
    }

    /// Calls `use_table` with the table and the sequence number of its last event.
    pub(crate) fn with<R>(&self, use_table: impl FnOnce(&mut T, u64) -> R) -> R {
        let state = &mut *self.state.locked();
        use_table(&mut state.table, state.read)
    }

    /// Calls `view` with the table and the marks of `writer`, the oldest first.
    pub(crate) fn view<R>(
        &self,
        writer: u32,
        view: impl FnOnce(&T, &mut dyn Iterator<Item = &T::Mark>) -> R,
    ) -> R {
        let state = self.state.locked();
        let marks = state.marks.range((writer, 0)..=(writer, u64::MAX));
        view(&state.table, &mut marks.map(|(_, (mark, _))| mark))
    }

    /// Starts a table that has read nothing after the event `read`. `start` accounts for the others.
    pub(super) fn skip_to(&self, read: u64, start: impl FnOnce(&mut T)) {
        let mut state = self.state.locked();
        debug_assert_eq!(state.read, 0);
        state.read = read;
        start(&mut state.table);
    }

    /// Calls `apply` in place of an unreadable event, unless the table has passed that event.
    pub(super) async fn substitute(&self, sequence: u64, apply: impl FnOnce(&mut T)) {
        let _reading = self.reading.lock().await;
        let mut state = self.state.locked();
        if state.read < sequence {
            state.read = sequence;
            apply(&mut state.table);
        }
    }

    /// Reads one event from the storage. Returns `None` if it has been deleted.
    pub(crate) async fn record<R: Record>(&self, sequence: u64) -> Result<Option<R>, Failure> {
        self.read(sequence, R::of_event).await
    }

    /// Like [`record`](Self::record), with any decoder.
    pub(super) async fn read<R>(
        &self,
        sequence: u64,
        decode: fn(&Event<'_>) -> Result<R, CodecError>,
    ) -> Result<Option<R>, Failure> {
        if sequence < self.journal.first_sequence() {
            return Ok(None);
        }
        let mut replay = self.journal.replay(sequence..=sequence);
        let event = match replay.next().await {
            Err(ReadError::Gone { .. }) => return Ok(None),
            Err(error) => return Err(read_failure(&self.journal, error)),
            Ok(events) => events.and_then(|events| events.iter().next()),
        };
        let record = event
            .ok_or_else(|| "it is missing".into())
            .and_then(|event| decode(&event));
        record
            .map(Some)
            .map_err(|cause| self.unreadable(sequence, &cause))
    }

    /// Notes a write that is about to be submitted.
    pub(crate) fn mark(self: &Arc<Self>, writer: u32, mark: T::Mark) -> Box<dyn Writing> {
        let mut state = self.state.locked();
        state.tickets += 1;
        let key = (writer, state.tickets);
        state.marks.insert(key, (mark, None));
        Box::new(Marked {
            followed: self.clone(),
            key: Some(key),
        })
    }

    /// Reads all events that are durable now. It is cancel safe.
    pub(crate) async fn catch_up(&self) -> Result<(), Failure> {
        self.catch_up_past(0).await
    }

    /// Like [`catch_up`](Self::catch_up), but skips the damaged events up to `given_up`.
    pub(crate) async fn catch_up_past(&self, given_up: u64) -> Result<(), Failure> {
        let last = self.journal.last_sequence();
        let _reading = self.reading.lock().await;
        let Some(leader) = &self.leader else {
            return self.read_to(last, given_up).await;
        };
        // The leader's first read can be long, and this table would be out of date in the meantime.
        let is_first = self.state.locked().read == 0;
        if is_first && last > 0 {
            drop(Box::pin(leader.catch_up_alone()).await);
        }
        self.read_to(last, given_up).await?;
        // The worker of an unreadable leader reports that, and a later call continues.
        if Box::pin(leader.catch_up_alone()).await.is_ok() {
            let table = &mut self.state.locked().table;
            table.follow(&mut leader.state.locked().table, Now::read());
        }
        Ok(())
    }

    async fn catch_up_alone(&self) -> Result<(), Failure> {
        let last = self.journal.last_sequence();
        let _reading = self.reading.lock().await;
        self.read_to(last, 0).await
    }

    /// The caller holds `reading`.
    async fn read_to(&self, last: u64, given_up: u64) -> Result<(), Failure> {
        if self.apply_recent()? < last {
            Box::pin(self.replay(given_up)).await?;
        }
        let mut state = self.state.locked();
        let read = state.read;
        let is_unread = |at: &Option<u64>| at.is_none_or(|at| at > read);
        state.marks.retain(|_, (_, at)| is_unread(at));
        state.table.caught_up();
        Ok(())
    }

    /// Applies the events in memory that continue the table, and returns its last sequence number.
    fn apply_recent(&self) -> Result<u64, Failure> {
        let now = Now::read();
        let mut state = self.state.locked();
        self.journal.take_recent(|event| {
            if event.sequence == state.read + 1 {
                self.apply(&mut state, &event, now)
            } else {
                Ok(())
            }
        })?;
        Ok(state.read)
    }

    /// Reads the rest of the journal from the storage.
    async fn replay(&self, given_up: u64) -> Result<(), Failure> {
        let last = self.journal.last_sequence();
        let first = self.state.locked().read + 1;
        let first = first.max(self.journal.first_sequence());
        let mut applied = Ok(());
        self.journal
            .replay_past_damage(first..=last, &mut |piece| {
                let now = Now::read();
                let mut state = self.state.locked();
                applied = match piece {
                    Ok(events) => events
                        .iter()
                        .try_for_each(|event| self.apply(&mut state, &event, now)),
                    Err((sequence, _)) if sequence <= given_up || state.table.pass(sequence) => {
                        state.read = sequence;
                        Ok(())
                    }
                    Err((_, error)) => Err(read_failure(&self.journal, error)),
                };
                applied.is_ok()
            })
            .await?;
        applied?;
        let mut state = self.state.locked();
        state.read = state.read.max(first - 1);
        Ok(())
    }

    fn apply(&self, state: &mut State<T>, event: &Event<'_>, now: Now) -> Result<(), Failure> {
        let applied = state.table.apply(event, now);
        applied.map_err(|cause| self.unreadable(event.sequence, &cause))?;
        state.read = event.sequence;
        Ok(())
    }

    pub(crate) fn unreadable(&self, sequence: u64, cause: &CodecError) -> Failure {
        let journal = self.journal.name();
        Failure::msg(format!(
            "failed to read event {sequence} of journal {journal:?}: {cause}"
        ))
    }

    /// Wakes the worker.
    pub(crate) fn wake(&self) {
        self.wake.notify_one();
    }

    /// Waits until the journal may have new events. It is cancel safe.
    pub(crate) async fn woken(&self) {
        self.wake.notified().await;
    }

    /// Like [`woken`](Self::woken), but events before `sequence` normally reach the table without
    /// waking the worker.
    pub(super) async fn woken_at(&self, sequence: u64) {
        struct Reset<'a>(&'a AtomicU64);
        impl Drop for Reset<'_> {
            fn drop(&mut self) {
                self.0.store(0, Ordering::SeqCst);
            }
        }
        self.wake_at.store(sequence, Ordering::SeqCst);
        let _reset = Reset(&self.wake_at);
        self.woken().await;
    }

    /// Tries to apply the events up to `last` without the worker, which handles gaps and errors.
    fn applies_alone(&self, last: u64) -> bool {
        last < self.wake_at.load(Ordering::SeqCst)
            && self
                .reading
                .try_lock()
                .is_ok_and(|_reading| self.apply_recent().is_ok_and(|read| read >= last))
    }

    /// Like [`catch_up`](Self::catch_up), but first waits for the outcome of abandoned writes.
    pub(crate) async fn settle(&self) -> Result<(), Failure> {
        if self.is_in_doubt.swap(false, Ordering::AcqRel) {
            self.journal.store().transaction().commit().await?;
        }
        self.catch_up().await
    }

    /// Waits until the journal is in use, and then for the writes of an earlier worker.
    pub(crate) async fn until_used(&self) {
        if self.journal.first_sequence() > self.journal.last_sequence() {
            self.woken().await;
        }
        self.is_in_doubt.store(true, Ordering::Release);
    }
}

/// Returns whether a read has failed for another reason than its data.
pub(crate) fn is_outage(error: &Failure) -> bool {
    matches!(error.downcast_ref(), Some(ReadError::Storage(_)))
}

/// A write in progress. Dropping it abandons the write.
pub(crate) trait Writing: Send {
    /// Records that the write has been committed.
    fn mark_durable(&mut self);
}

struct Marked<T: Table> {
    followed: Arc<Followed<T>>,
    key: Option<(u32, u64)>,
}

impl<T: Table> Writing for Marked<T> {
    fn mark_durable(&mut self) {
        let followed = &self.followed;
        let Some(key) = self.key.take() else {
            return;
        };
        let last = followed.journal.last_sequence();
        if followed.applies_alone(last) {
            followed.state.locked().marks.remove(&key);
            return;
        }
        if let Some((_, at)) = followed.state.locked().marks.get_mut(&key) {
            *at = Some(last);
        }
        followed.wake();
    }
}

impl<T: Table> Drop for Marked<T> {
    fn drop(&mut self) {
        // The command was rejected, or its incarnation has ended.
        if let Some(key) = self.key {
            self.followed.state.locked().marks.remove(&key);
            self.followed.is_in_doubt.store(true, Ordering::Release);
            self.followed.wake();
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
    use treewarden_persistence::{Appending, Expected, NewEvent, Store};
    use treewarden_test_support::seeds::Random;

    use super::*;

    #[derive(Default)]
    struct Seen(Vec<(u64, String, Vec<u8>)>);

    impl Table for Seen {
        type Mark = ();

        fn apply(&mut self, event: &Event<'_>, _: Now) -> Result<(), CodecError> {
            self.0
                .push((event.sequence, event.name.into(), event.payload.into()));
            Ok(())
        }
    }

    fn follow(store: &Store) -> Arc<Followed<Seen>> {
        Followed::new(store.journal("table"), Seen::default())
    }

    async fn seen(table: &Followed<Seen>) -> Vec<(u64, String, Vec<u8>)> {
        table.catch_up().await.unwrap();
        table.with(|seen, _| seen.0.clone())
    }

    fn append(journal: &Journal, payload: &[u8]) -> Appending {
        let events = ["one", "two"].map(|name| NewEvent::new(name, 1, payload));
        journal.append(Expected::Any, &events)
    }

    #[tokio::test]
    async fn table_reads_the_storage_only_when_it_is_far_behind() {
        let disk = SimulatedDisk::seeded(1).file_length(16 << 20);
        let table = follow(&Store::open(disk.storage()).await.unwrap());
        disk.inject(Operation::Read, 0, Fault::Fails);
        for round in 1..=10 {
            append(&table.journal, &[0; 10_000]).await.unwrap();
            append(&table.journal, &[]).await.unwrap();
            assert_eq!(seen(&table).await.len(), 4 * round);
        }
        for _ in 0..10 {
            append(&table.journal, &[0; 10_000]).await.unwrap();
        }
        table.catch_up().await.unwrap_err();
        assert_eq!(seen(&table).await.len(), 60);
    }

    #[tokio::test]
    async fn writer_wakes_the_worker_only_at_its_threshold_or_after_a_gap() {
        let store = Store::open(SimulatedDisk::seeded(1).storage())
            .await
            .unwrap();
        let table = follow(&store);
        let wakes = async |threshold| {
            let mut worker = Box::pin(table.woken_at(threshold));
            assert!((&mut worker).now_or_never().is_none());
            let mut mark = table.mark(0, ());
            append(&table.journal, &[]).await.unwrap();
            mark.mark_durable();
            drop(mark);
            worker.now_or_never().is_some()
        };
        let events_and_marks = || table.view(0, |seen, marks| (seen.0.len(), marks.count()));
        assert_eq!((wakes(4).await, events_and_marks()), (false, (2, 0)));
        assert_eq!((wakes(4).await, events_and_marks()), (true, (2, 1)));
        table.catch_up().await.unwrap();
        append(&store.journal("table"), &[]).await.unwrap();
        assert_eq!((wakes(u64::MAX).await, events_and_marks()), (true, (4, 1)));
    }

    #[tokio::test]
    async fn table_equals_its_journal_after_gaps_and_failed_writes() {
        for seed in 0..10 {
            let disk = SimulatedDisk::seeded(seed).file_length(16 << 20);
            let mut random = Random::new(seed);
            let store = Store::open(disk.storage());
            let store = store.await.unwrap();
            let table = follow(&store);
            let other = store.journal("table");
            for step in 0..60 {
                let own = &table.journal;
                match random.below(12) {
                    0..4 => drop(append(own, &[step]).await.unwrap()),
                    4 | 5 => drop(append(&other, &[step]).await.unwrap()),
                    6 => drop(append(own, &vec![step; 70_000]).await.unwrap()),
                    7 | 8 => {
                        // The next write gets the sequence numbers of this one.
                        disk.inject(Operation::Append, 0, Fault::IsFull);
                        drop(append(own, &[step]).await);
                    }
                    _ => table.catch_up().await.unwrap(),
                }
            }
            disk.inject(Operation::Sync, 0, Fault::Fails);
            append(&table.journal, b"unknown").await.unwrap_err();
            assert!(
                seen(&table).await == seen(&follow(&store)).await,
                "seed {seed}"
            );
        }
    }
}
