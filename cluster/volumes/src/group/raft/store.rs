//! The log as openraft reads and writes it.

use std::fmt::Debug;
use std::io;
use std::mem::take;
use std::ops::{Bound, RangeBounds};

use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::{AsyncRuntime, LogState, OptionalSend};
use treewarden_consensus::plumbing::{LogId, RaftVote, to_vote};
use treewarden_persistence::AppendError;

use super::{Entry, Types, convert};
use crate::group::log::{Log, durable};
use crate::group::record::Kept;

/// How many bytes of entries are sent to another copy at a time, if it is more than one.
const REQUEST_BYTES: usize = 768 << 10;

impl Log {
    fn entries(&self, range: impl RangeBounds<u64>, bytes_max: usize) -> Vec<Entry> {
        let log = self.lock();
        let Some(first) = log.entries.front().map(|(_, entry)| entry.log_id.index) else {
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
        // Before anything else is made of it: only then is skipping not counting.
        let wanted = log
            .entries
            .iter()
            .skip(start.saturating_sub(first) as usize);
        let wanted = wanted.take(end.saturating_sub(start.max(first)) as usize);
        let (mut entries, mut bytes) = (Vec::new(), 0);
        for (_, entry) in wanted {
            bytes += convert::size(entry);
            if !entries.is_empty() && bytes > bytes_max {
                break;
            }
            entries.push(entry.clone());
        }
        entries
    }
}

fn failed(error: AppendError) -> io::Error {
    io::Error::other(error)
}

impl<R: AsyncRuntime> RaftLogReader<Types<R>> for Log {
    async fn try_get_log_entries<B: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: B,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.entries(range, usize::MAX))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        Ok(self.entries(start..end, REQUEST_BYTES))
    }

    async fn read_vote(&mut self) -> io::Result<Option<RaftVote>> {
        Ok(self.lock().vote)
    }
}

impl<R: AsyncRuntime> RaftLogStorage<Types<R>> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types<R>>> {
        let log = self.lock();
        let last = log.entries.back().map(|(_, entry)| entry.log_id);
        Ok(LogState {
            last_purged_log_id: log.purged,
            last_log_id: last.or(log.purged),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &RaftVote) -> io::Result<()> {
        let (done, written) = durable();
        {
            let mut log = self.lock();
            log.vote = Some(*vote);
            log.write(&Kept::Vote(to_vote(vote)), done);
        }
        let written = written.await.unwrap_or(Err(AppendError::Closed));
        written.map_err(failed)
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types<R>>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let (mut kept, mut written) = (Vec::new(), Vec::new());
        let mut bytes = 0;
        for entry in entries {
            // An event of the journal has a limit, and the last one is durable after the others.
            if bytes >= REQUEST_BYTES {
                self.lock().append(
                    &Kept::Entries(take(&mut kept)),
                    take(&mut written),
                    Box::new(|_| ()),
                );
                bytes = 0;
            }
            bytes += convert::size(&entry);
            kept.push(convert::to_entry(&entry));
            written.push(entry);
        }
        let done = Box::new(move |result: Result<(), AppendError>| {
            flushed.io_completed(result.map_err(failed));
        });
        self.lock().append(&Kept::Entries(kept), written, done);
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let last = last.map(|last| last.index);
        let mut log = self.lock();
        while let Some((_, entry)) = log.entries.back()
            && Some(entry.log_id.index) > last
        {
            log.bytes -= convert::size(entry);
            log.entries.pop_back();
        }
        // Whatever is appended next is written after it.
        log.write(&Kept::Truncate(last), Box::new(|_| ()));
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        let mut log = self.lock();
        let upto = log.purge(&upto);
        log.write(&Kept::Purge(upto), Box::new(|_| ()));
        log.forget();
        Ok(())
    }
}
