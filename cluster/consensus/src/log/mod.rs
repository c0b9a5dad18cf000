//! The durable state of a voter: its vote, its Raft log and its latest snapshot. One thread writes
//! them to one file.
//!
//! - The first frame of a file holds the whole state at the time when the file was created. The
//!   newest file with a valid first frame is therefore enough, and all others are removed.
//! - A frame is written after the previous one was synced. Only the last frame can be torn, and it
//!   was never acknowledged.
//! - Each start creates a new file. Data that a killed process wrote but did not sync is thus
//!   rewritten and synced before the voter relies on it.
//! - Entries are purged only after a snapshot that covers them has been synced.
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

/// The encoded state after the entry `last`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) last: Option<Position>,
    #[serde(with = "shared")]
    pub(crate) bytes: Arc<Vec<u8>>,
}

/// A change of the durable state. Stored on disk: add new variants at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    /// The voter has joined the store with this ID.
    Store(u64),
    Vote(Vote),
    /// Adds entries after the last one.
    Append(Vec<Entry>),
    /// Removes the entries after this index, or all entries for `None`.
    Truncate(Option<u64>),
    /// Removes the entries up to and including this one.
    Purge(Position),
    Snapshot(Snapshot),
}

/// The durable state of a voter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DurableState {
    pub(crate) store: Option<u64>,
    pub(crate) vote: Option<Vote>,
    pub(crate) purged: Option<Position>,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) entries: VecDeque<Entry>,
}

impl DurableState {
    /// Applies a change. An error means that the log is damaged or that its writer has a bug.
    pub(crate) fn apply(&mut self, change: Change) -> Result<(), String> {
        match change {
            Change::Store(store) => self.store = Some(store),
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Append(entries) => self.append(entries)?,
            Change::Truncate(last) => self.truncate_after(last)?,
            Change::Purge(upto) => self.purge(upto)?,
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

    fn append(&mut self, entries: Vec<Entry>) -> Result<(), String> {
        for entry in entries {
            entry.check()?;
            let next = self.next_index();
            if entry.at.index != next {
                let found = entry.at.index;
                return Err(format!("found entry {found} instead of entry {next}"));
            }
            self.entries.push_back(entry);
        }
        Ok(())
    }

    fn truncate_after(&mut self, last: Option<u64>) -> Result<(), String> {
        let keep = last.map_or(0, |last| last + 1);
        if self.purged.is_some_and(|purged| keep <= purged.index) {
            return Err(format!(
                "the log is truncated at entry {keep}, which was already purged"
            ));
        }

        let is_truncated = |entry: &Entry| entry.at.index >= keep;
        while self.entries.back().is_some_and(is_truncated) {
            self.entries.pop_back();
        }
        Ok(())
    }

    fn purge(&mut self, upto: Position) -> Result<(), String> {
        let covered = self.covered();
        if covered.is_none_or(|covered| covered.index < upto.index) {
            let upto = upto.index;
            return Err(format!(
                "entries up to {upto} are purged without a snapshot"
            ));
        }

        let is_purged = |entry: &Entry| entry.at.index <= upto.index;
        while self.entries.front().is_some_and(is_purged) {
            self.entries.pop_front();
        }
        self.purged = self.purged.max(Some(upto));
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

    /// Returns the index of the next entry.
    pub(crate) fn next_index(&self) -> u64 {
        let last = self.entries.back().map(|entry| entry.at).or(self.purged);
        last.map_or(0, |last| last.index + 1)
    }
}
