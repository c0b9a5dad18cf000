//! [`Followed`]: a table in memory that follows a journal.
//!
//! A table holds only what is durable. An entity does not wait for its writes before it handles its
//! next command, so it leaves a *mark* for each write. It sees its own marks on top of the table.
//!
//! - A mark stays until the table has read its write, or until the write is abandoned.
//! - Only an entity writes its own keys, timers and receipts. So it needs to
//!   [catch up](Followed::catch_up) only once, for the writes of its earlier incarnations.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_persistence::{Event, Journal};
use treewarden_runtime::Failure;

/// One moment on both clocks.
#[derive(Clone, Copy)]
pub(super) struct Now {
    pub(super) instant: Instant,
    pub(super) unix_ms: u64,
}

impl Now {
    pub(super) fn read() -> Self {
        Self {
            instant: tokio::time::Instant::now().into_std(),
            unix_ms: now_ms(),
        }
    }
}

/// A sans-I/O state machine that is built from the events of a journal.
pub(super) trait Table: Send + 'static {
    type Mark: Send;

    fn apply(&mut self, event: &Event<'_>, now: Now) -> Result<(), CodecError>;

    /// Notes that the table has reached the end of its journal.
    fn caught_up(&mut self) {}
}

pub(super) struct Followed<T: Table> {
    pub(super) journal: Journal,
    state: Mutex<State<T>>,
    reading: tokio::sync::Mutex<()>,
    wake: Notify,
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
    pub(super) fn new(journal: Journal, table: T) -> Arc<Self> {
        Arc::new(Self {
            journal,
            state: Mutex::new(State {
                table,
                read: 0,
                marks: BTreeMap::new(),
                tickets: 0,
            }),
            reading: tokio::sync::Mutex::default(),
            wake: Notify::new(),
            is_in_doubt: AtomicBool::new(false),
        })
    }

    /// Calls `use_table` with the table and the sequence number of its last event.
    pub(super) fn with<R>(&self, use_table: impl FnOnce(&mut T, u64) -> R) -> R {
        let state = &mut *self.state.locked();
        use_table(&mut state.table, state.read)
    }

    /// Calls `view` with the table and the marks of `writer`, the oldest first.
    pub(super) fn view<R>(
        &self,
        writer: u32,
        view: impl FnOnce(&T, &mut dyn Iterator<Item = &T::Mark>) -> R,
    ) -> R {
        let state = self.state.locked();
        let marks = state.marks.range((writer, 0)..=(writer, u64::MAX));
        view(&state.table, &mut marks.map(|(_, (mark, _))| mark))
    }

    /// Notes a write that is about to be submitted.
    pub(super) fn mark(self: &Arc<Self>, writer: u32, mark: T::Mark) -> Box<dyn Writing> {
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
    pub(super) async fn catch_up(&self) -> Result<(), Failure> {
        let last = self.journal.last_sequence();
        let _reading = self.reading.lock().await;
        let first = self.state.locked().read + 1;
        let first = first.max(self.journal.first_sequence());
        if first <= last {
            let mut replay = self.journal.replay(first..=last);
            while let Some(events) = replay.next().await? {
                let (now, mut state) = (Now::read(), self.state.locked());
                for event in events.iter() {
                    let applied = state.table.apply(&event, now);
                    applied.map_err(|cause| self.unreadable(event.sequence, &cause))?;
                    state.read = event.sequence;
                }
            }
        }
        let mut state = self.state.locked();
        let read = state.read.max(first - 1);
        state.read = read;
        let is_unread = |at: &Option<u64>| at.is_none_or(|at| at > read);
        state.marks.retain(|_, (_, at)| is_unread(at));
        state.table.caught_up();
        Ok(())
    }

    pub(super) fn unreadable(&self, sequence: u64, cause: &CodecError) -> Failure {
        let journal = self.journal.name();
        Failure::msg(format!(
            "failed to read event {sequence} of journal {journal:?}: {cause}"
        ))
    }

    /// Wakes the worker.
    pub(super) fn wake(&self) {
        self.wake.notify_one();
    }

    /// Waits until the journal may have new events. It is cancel safe.
    pub(super) async fn woken(&self) {
        self.wake.notified().await;
    }

    /// Like [`catch_up`](Self::catch_up), but first waits for the outcome of abandoned writes.
    pub(super) async fn settle(&self) -> Result<(), Failure> {
        if self.is_in_doubt.swap(false, Ordering::AcqRel) {
            self.journal.store().transaction().commit().await?;
        }
        self.catch_up().await
    }

    /// Waits until the journal is in use, and then for the writes of an earlier worker.
    pub(super) async fn until_used(&self) {
        if self.journal.first_sequence() > self.journal.last_sequence() {
            self.woken().await;
        }
        self.is_in_doubt.store(true, Ordering::Release);
    }
}

/// A write in progress. Dropping it abandons the write.
pub(crate) trait Writing: Send {
    fn is_durable(&mut self);
}

struct Marked<T: Table> {
    followed: Arc<Followed<T>>,
    key: Option<(u32, u64)>,
}

impl<T: Table> Writing for Marked<T> {
    fn is_durable(&mut self) {
        let last = self.followed.journal.last_sequence();
        let mut state = self.followed.state.locked();
        if let Some((_, at)) = self.key.take().and_then(|key| state.marks.get_mut(&key)) {
            *at = Some(last);
        }
    }
}

impl<T: Table> Drop for Marked<T> {
    fn drop(&mut self) {
        // The command was rejected, or its incarnation has ended.
        if let Some(key) = self.key {
            self.followed.state.locked().marks.remove(&key);
            self.followed.is_in_doubt.store(true, Ordering::Release);
        }
        self.followed.wake();
    }
}
