//! The log as openraft reads and writes it. Entries since the last snapshot are in memory too, so reading never waits for the disk.

use std::collections::VecDeque;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::{AsyncRuntime, LogState, OptionalSend};
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::StorageError;

use super::{Entry, LogId, Payload, Types, Vote, convert};
use crate::log::{Change, Disk, Kept};
use crate::state::Command;

/// How many bytes of entries are sent to another voter at a time, if it is more than one.
const REQUEST_BYTES: usize = 768 << 10;

#[derive(Default)]
struct Log {
    vote: Option<Vote>,
    purged: Option<LogId>,
    entries: VecDeque<Entry>,
    /// About how many bytes the entries have.
    bytes: usize,
}

/// Copies share the log.
#[derive(Clone)]
pub(crate) struct LogStore {
    log: Arc<Mutex<Log>>,
    disk: Disk,
}

impl LogStore {
    pub(crate) fn new(kept: &Kept, disk: Disk) -> Self {
        let log = Log {
            vote: kept.vote.map(convert::vote),
            purged: kept.purged.map(convert::log_id),
            entries: kept.entries.iter().cloned().map(convert::entry).collect(),
            bytes: 0,
        };
        let log = Log {
            bytes: log.entries.iter().map(size).sum(),
            ..log
        };
        Self {
            log: Arc::new(Mutex::new(log)),
            disk,
        }
    }

    /// About how much memory the log takes.
    pub(crate) fn bytes(&self) -> usize {
        self.log().bytes
    }

    /// Returns whether the log holds a vote or has ever held an entry.
    pub(crate) fn has_history(&self) -> bool {
        let log = self.log();
        let has_voted = log.vote.is_some_and(|vote| vote.leader_id.term > 0);
        has_voted || log.purged.is_some() || !log.entries.is_empty()
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.locked()
    }

    fn entries(&self, range: impl RangeBounds<u64>, bytes_max: usize) -> Vec<Entry> {
        let log = self.log();
        let Some(first) = log.entries.front().map(|entry| entry.log_id.index) else {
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
        let skip = start.saturating_sub(first) as usize;
        let count = end.saturating_sub(start.max(first)) as usize;
        let mut bytes = 0;
        log.entries
            .iter()
            .skip(skip)
            .take(count)
            .take_while(|entry| {
                let is_first = bytes == 0;
                bytes += size(entry);
                is_first || bytes <= bytes_max
            })
            .cloned()
            .collect()
    }
}

/// About how many bytes an entry has on the wire.
fn size(entry: &Entry) -> usize {
    let own = match &entry.payload {
        Payload::Normal(proposal) => match &*proposal.0 {
            Command::Put { key, value, .. } => key.len() + value.len(),
            Command::Grant { name, owner, .. } | Command::Release { name, owner, .. } => {
                name.len() + owner.len()
            }
            Command::Expire { name, .. } => name.len(),
            Command::Delete { key, .. } => key.len(),
        },
        Payload::Blank | Payload::Membership(_) => 0,
    };
    own + 64
}

pub(crate) fn to_io(error: StorageError) -> io::Error {
    io::Error::other(error)
}

/// Waits until a change is durable.
pub(crate) async fn write(disk: &Disk, change: Change) -> io::Result<()> {
    let (done, written) = oneshot::channel();
    // Whoever asked may have gone.
    disk.write(change, Box::new(move |result| drop(done.send(result))));
    match written.await {
        Ok(result) => result.map_err(to_io),
        Err(_) => Err(io::Error::other("the log was closed")),
    }
}

impl<R: AsyncRuntime> RaftLogReader<Types<R>> for LogStore {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.entries(range, usize::MAX))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        Ok(self.entries(start..end, REQUEST_BYTES))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.log().vote)
    }
}

impl<R: AsyncRuntime> RaftLogStorage<Types<R>> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types<R>>> {
        let log = self.log();
        let last = log.entries.back().map(|entry| entry.log_id);
        Ok(LogState {
            last_purged_log_id: log.purged,
            last_log_id: last.or(log.purged),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.log().vote = Some(*vote);
        write(&self.disk, Change::Vote(convert::to_vote(vote))).await
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types<R>>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut written = Vec::new();
        {
            let mut log = self.log();
            for entry in entries {
                written.push(convert::to_entry(&entry));
                log.bytes += size(&entry);
                log.entries.push_back(entry);
            }
        }
        let done = Box::new(move |result: Result<(), _>| {
            flushed.io_completed(result.map_err(to_io));
        });
        self.disk.write(Change::Append(written), done);
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let last = last.map(|last| last.index);
        {
            let mut log = self.log();
            while log.entries.back().map(|entry| entry.log_id.index) > last {
                let cut = log.entries.pop_back();
                log.bytes -= cut.as_ref().map_or(0, size);
            }
        }
        // Whatever is appended next is written after it.
        let change = Change::Truncate(last);
        self.disk.write(change, Box::new(|_| ()));
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        {
            let mut log = self.log();
            while log
                .entries
                .front()
                .is_some_and(|entry| entry.log_id.index <= upto.index)
            {
                let gone = log.entries.pop_front();
                log.bytes -= gone.as_ref().map_or(0, size);
            }
            log.purged = log.purged.max(Some(upto));
        }
        let change = Change::Purge(convert::position(&upto));
        self.disk.write(change, Box::new(|_| ()));
        Ok(())
    }
}
