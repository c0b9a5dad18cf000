//! The Raft log as openraft reads and writes it.
//!
//! All entries that have not been purged are in memory, so reads never wait for the disk. Each
//! change also goes to a [`LogWriter`], which makes it durable.

use std::collections::VecDeque;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::{AsyncRuntime, LogState, OptionalSend};
use tokio::sync::{oneshot, watch};
use treewarden_base::sync::MutexExt;

use super::types::{LogId, RaftEntry, RaftVote};
use super::{Command, Entry, Position, Types, Vote};

/// The size limit of the entries in one request, in bytes. A single entry may exceed it.
pub const REQUEST_BYTES: usize = 768 << 10;

/// A change of the log.
pub enum LogChange {
    Vote(Vote),
    /// Adds entries after the last one.
    Append(Vec<Entry<dyn Command>>),
    /// Removes the entries after this index, or all entries for `None`.
    Truncate(Option<u64>),
    /// Removes the entries up to and including this one, which a snapshot covers.
    Purge(Position),
}

/// Receives the result of a change, once the change is durable or has failed.
pub type Done = Box<dyn FnOnce(io::Result<()>) + Send>;

/// The durable storage of a log.
pub trait LogWriter: Send + Sync + 'static {
    /// Queues a change. Changes must become durable in the order of the calls.
    fn write(&self, change: LogChange, done: Done);
}

/// A [`LogWriter`] that counts its changes.
struct CountingWriter {
    writer: Box<dyn LogWriter>,
    queued: AtomicU64,
    completed: AtomicU64,
}

impl CountingWriter {
    fn write(self: &Arc<Self>, change: LogChange, done: Done) {
        self.queued.fetch_add(1, Ordering::Relaxed);
        // The writer stops when it is dropped, so its own queue must not keep it alive.
        let this = Arc::downgrade(self);
        let done = move |result| {
            if let Some(this) = this.upgrade() {
                this.completed.fetch_add(1, Ordering::Relaxed);
            }
            done(result);
        };
        self.writer.write(change, Box::new(done));
    }
}

struct Memory {
    vote: Option<Vote>,
    purged: Option<Position>,
    entries: VecDeque<Entry<dyn Command>>,
    /// The approximate size of `entries`.
    bytes: usize,
    /// Closes when the last append is durable or has failed.
    appending: Option<watch::Receiver<()>>,
}

/// The log of one member. Clones share the log.
#[derive(Clone)]
pub struct LogStore {
    memory: Arc<Mutex<Memory>>,
    writer: Arc<CountingWriter>,
}

impl LogStore {
    /// Creates a log with the content that was read from the storage of `writer`.
    pub fn new<C: Command>(
        vote: Option<Vote>,
        purged: Option<Position>,
        entries: impl IntoIterator<Item = Entry<C>>,
        writer: impl LogWriter,
    ) -> Self {
        let entries: VecDeque<_> = entries.into_iter().map(Entry::erase).collect();
        let memory = Memory {
            vote,
            purged,
            bytes: entries.iter().map(Entry::size).sum(),
            entries,
            appending: None,
        };
        Self {
            memory: Arc::new(Mutex::new(memory)),
            writer: Arc::new(CountingWriter {
                writer: Box::new(writer),
                queued: AtomicU64::new(0),
                completed: AtomicU64::new(0),
            }),
        }
    }

    /// Returns the approximate size of the entries in bytes.
    pub fn bytes(&self) -> usize {
        self.memory.locked().bytes
    }

    /// Returns the number of the oldest change that is not durable yet.
    pub(super) fn pending_write(&self) -> Option<u64> {
        let completed = self.writer.completed.load(Ordering::Relaxed);
        (completed < self.writer.queued.load(Ordering::Relaxed)).then_some(completed)
    }

    /// Waits until the entries that are in the log now are durable, or their write has failed.
    pub(super) async fn synced(&self) {
        let appending = self.memory.locked().appending.clone();
        if let Some(mut appending) = appending {
            let _ = appending.changed().await;
        }
    }

    pub(super) fn vote(&self) -> Option<Vote> {
        self.memory.locked().vote
    }

    /// Returns whether the log holds a vote or has ever held an entry.
    pub fn has_history(&self) -> bool {
        let log = self.memory.locked();
        let has_voted = log.vote.is_some_and(|vote| vote.term > 0);
        has_voted || log.purged.is_some() || !log.entries.is_empty()
    }

    /// Returns the entries whose indexes are in `range`, up to a total size of `bytes_max`. Indexes
    /// that were purged or do not exist yet are skipped.
    fn entries(&self, range: impl RangeBounds<u64>, bytes_max: usize) -> Vec<RaftEntry> {
        let log = self.memory.locked();
        let Some(first) = log.entries.front().map(|entry| entry.at.index) else {
            return Vec::new();
        };

        let start = match range.start_bound() {
            Bound::Included(start) => *start,
            Bound::Excluded(start) => *start + 1,
            Bound::Unbounded => first,
        };
        let end = match range.end_bound() {
            Bound::Included(end) => *end + 1,
            Bound::Excluded(end) => *end,
            Bound::Unbounded => u64::MAX,
        };

        // The entries have consecutive indexes from `first`, so an index gives a place in the
        // queue.
        let skip = start.saturating_sub(first) as usize;
        let count = end.saturating_sub(start.max(first)) as usize;

        // The first entry is returned even if it exceeds the limit, or it could never be sent.
        let mut bytes = 0;
        log.entries
            .iter()
            .skip(skip)
            .take(count)
            .take_while(|entry| {
                // No entry has the size 0, because each size includes a fixed overhead.
                let is_first = bytes == 0;
                bytes += entry.size();
                is_first || bytes <= bytes_max
            })
            .map(Entry::to_raft)
            .collect()
    }
}

impl<R: AsyncRuntime> RaftLogReader<Types<R>> for LogStore {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> io::Result<Vec<RaftEntry>> {
        Ok(self.entries(range, usize::MAX))
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> io::Result<Vec<RaftEntry>> {
        Ok(self.entries(start..end, REQUEST_BYTES))
    }

    async fn read_vote(&mut self) -> io::Result<Option<RaftVote>> {
        Ok(self.vote().map(Into::into))
    }
}

impl<R: AsyncRuntime> RaftLogStorage<Types<R>> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types<R>>> {
        let log = self.memory.locked();
        let last = log.entries.back().map(|entry| entry.at);
        Ok(LogState {
            last_purged_log_id: log.purged.map(Into::into),
            last_log_id: last.or(log.purged).map(Into::into),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &RaftVote) -> io::Result<()> {
        let vote = Vote::from(*vote);
        self.memory.locked().vote = Some(vote);
        let (done, written) = oneshot::channel();
        let done = Box::new(move |result| drop(done.send(result)));
        self.writer.write(LogChange::Vote(vote), done);
        let closed = |_| Err(io::Error::other("the Raft log was closed"));
        written.await.unwrap_or_else(closed)
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types<R>>) -> io::Result<()>
    where
        I: IntoIterator<Item = RaftEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut written = Vec::new();
        let mut log = self.memory.locked();
        for entry in entries {
            written.push(Entry::from_raft(&entry));
            let entry = Entry::from_raft(&entry);
            log.bytes += entry.size();
            log.entries.push_back(entry);
        }
        let (in_progress, appending) = watch::channel(());
        log.appending = Some(appending);
        drop(log);
        let done = Box::new(move |result| {
            flushed.io_completed(result);
            drop(in_progress);
        });
        self.writer.write(LogChange::Append(written), done);
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let last = last.map(|last| last.index);
        let mut log = self.memory.locked();
        while let Some(entry) = log.entries.pop_back_if(|entry| Some(entry.at.index) > last) {
            log.bytes -= entry.size();
        }
        drop(log);
        // There is no need to wait, because the next append becomes durable after this change.
        let change = LogChange::Truncate(last);
        self.writer.write(change, Box::new(|_| ()));
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        let upto = Position::from(upto);
        let mut log = self.memory.locked();
        while let Some(entry) = log
            .entries
            .pop_front_if(|entry| entry.at.index <= upto.index)
        {
            log.bytes -= entry.size();
        }
        log.purged = log.purged.max(Some(upto));
        drop(log);
        self.writer.write(LogChange::Purge(upto), Box::new(|_| ()));
        Ok(())
    }
}
