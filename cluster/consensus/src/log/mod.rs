//! What a voter must not forget: its vote, the log, and the last snapshot. One file, written by one thread.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what is kept, and how changes change it (pure) |
//! | `format` | frames: how changes are written, and which of the bytes on a disk are valid (pure) |
//! | `journal` | the file on a [`Storage`](treewarden_persistence::storage::Storage): opening, writing, beginning another one |
//! | `scan` | reads the files at startup, and tells damage from a torn write |
//! | `writer` | the thread, or the task, that writes; everybody who waits shares one sync |
//!
//! Rules:
//!
//! - A file begins with a frame that holds everything that was kept when it was created. So the newest file whose first frame is valid is enough, and
//!   all others are removed.
//! - A frame is written after the sync of the one before. So only the last one can be torn, and it was never acknowledged.
//! - Each opening begins another file: what a process that was killed had written, but not synced, is written and synced anew before anybody builds
//!   on it.
//! - Entries go only when a snapshot that covers them has been synced.
//! - After each sync, and before the write is acknowledged, the end of the log is recorded outside
//!   the file. A log that ends before that mark is damaged.

mod format;
mod journal;
mod scan;
#[cfg(test)]
mod tests;
mod writer;

use std::collections::VecDeque;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub(crate) use self::journal::Journal;
pub use self::journal::OpenError;
pub(crate) use self::scan::{Salvaged, salvage};
pub(crate) use self::writer::{Disk, run_in_task, run_in_thread};
use crate::raft::{self, Position, Vote, shared};
use crate::state::Command;

/// An entry of the log.
pub(crate) type Entry = raft::Entry<Command>;

/// The state after an entry, as bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) last: Option<Position>,
    #[serde(with = "shared")]
    pub(crate) bytes: Arc<Vec<u8>>,
}

/// A change of what is kept. Written to disks: new variants go to the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    /// This voter belongs to this store from now on.
    Store(u64),
    Vote(Vote),
    /// Behind the last entry.
    Append(Vec<Entry>),
    /// Nothing after this index is kept; `None`: nothing at all.
    Truncate(Option<u64>),
    /// Entries up to here are not needed.
    Purge(Position),
    Snapshot(Snapshot),
}

/// Everything that is kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Kept {
    pub(crate) store: Option<u64>,
    pub(crate) vote: Option<Vote>,
    pub(crate) purged: Option<Position>,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) entries: VecDeque<Entry>,
}

impl Kept {
    /// Carries out a change, or says why it cannot be: then the log is damaged, or its writer has a bug.
    pub(crate) fn apply(&mut self, change: Change) -> Result<(), String> {
        match change {
            Change::Store(store) => self.store = Some(store),
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Append(entries) => {
                for entry in entries {
                    entry.check()?;
                    let next = self.next_index();
                    if entry.at.index != next {
                        let found = entry.at.index;
                        return Err(format!("entry {found} where {next} should be"));
                    }
                    self.entries.push_back(entry);
                }
            }
            Change::Truncate(last) => {
                let keep = last.map_or(0, |last| last + 1);
                if self.purged.is_some_and(|purged| keep <= purged.index) {
                    return Err(format!("entries from {keep} on are cut, but some are gone"));
                }
                while self.entries.back().is_some_and(|e| e.at.index >= keep) {
                    self.entries.pop_back();
                }
            }
            Change::Purge(upto) => {
                if self
                    .covered()
                    .is_none_or(|covered| covered.index < upto.index)
                {
                    let upto = upto.index;
                    return Err(format!("entries up to {upto} go without a snapshot"));
                }
                while self
                    .entries
                    .front()
                    .is_some_and(|e| e.at.index <= upto.index)
                {
                    self.entries.pop_front();
                }
                self.purged = self.purged.max(Some(upto));
            }
            Change::Snapshot(snapshot) => {
                // Earlier releases could write a slowly built snapshot after a newer one.
                let index = |last: Option<Position>| last.map(|last| last.index);
                if index(snapshot.last) >= index(self.covered()) {
                    self.snapshot = Some(snapshot);
                }
            }
        }
        Ok(())
    }

    /// Returns the last entry that the snapshot covers.
    pub(crate) fn covered(&self) -> Option<Position> {
        self.snapshot.as_ref().and_then(|snapshot| snapshot.last)
    }

    /// Returns the last entry in the log or the snapshot.
    pub(crate) fn last(&self) -> Option<Position> {
        let last = self.entries.back().map(|entry| entry.at);
        last.max(self.covered())
    }

    /// Of the entry that comes next.
    pub(crate) fn next_index(&self) -> u64 {
        let last = self.entries.back().map(|entry| entry.at).or(self.purged);
        last.map_or(0, |last| last.index + 1)
    }
}
