//! [`Tracker`]: what a scheduler knows about the timers that leave it or come back (sans-I/O).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use super::TimerName;
use crate::protocol::{DISTANT, MOVED_MAX};

/// A range keeps fewer distant timers than this in memory. They then share a commit, and a small
/// service never has any rows.
const EVICTED_MIN: usize = 32;

#[derive(Default)]
pub(crate) struct Tracker {
    /// The distant timers in the scheduler, and when they are due.
    pub(crate) candidates: BTreeMap<u64, Instant>,
    /// The timers of the latest eviction, which can get rows while they are still in the scheduler.
    pub(crate) leaving: BTreeSet<u64>,
    /// When the timers of the latest return are due.
    pub(crate) arriving: BTreeMap<u64, Instant>,
    /// The same for the returned timers that have not had their turn.
    arrived: BTreeMap<u64, Instant>,
    /// The names that may have dead rows, each with the last event that has changed it.
    changed: BTreeMap<TimerName, u64>,
    pub(crate) changes: BTreeMap<u64, TimerName>,
    /// The changes in the first read of the journal, by the ID of the timer that they have ended.
    /// They count only if the eviction of that timer follows.
    pub(crate) replayed: BTreeMap<u64, (TimerName, u64)>,

    /// The last event before evictions became possible.
    pub(crate) migrates_to: Option<u64>,
}

impl Tracker {
    /// Notes a timer that has entered the scheduler, and that may leave it.
    pub(crate) fn add(&mut self, id: u64, due: Instant, now: Instant) {
        let has_returned = self.arriving.remove(&id).is_some();
        if due > now + DISTANT {
            self.candidates.insert(id, due);
        } else if has_returned {
            self.arrived.insert(id, due);
        }
    }

    /// Notes that a timer has become due or has ended.
    pub(crate) fn remove(&mut self, id: u64) {
        self.candidates.remove(&id);
        self.rescheduled(id);
    }

    pub(super) fn rescheduled(&mut self, id: u64) {
        self.arrived.remove(&id);
    }

    /// Notes that the event `sequence` has replaced or cancelled a timer that may have a row.
    pub(crate) fn change(&mut self, name: TimerName, sequence: u64) {
        let last = self.changed.entry(name.clone()).or_default();
        *last = sequence.max(*last);
        self.changes.insert(sequence, name);
    }

    /// Notes a `done` event, which can be that of an eviction.
    pub(crate) fn done(&mut self, id: u64) {
        if let Some((name, sequence)) = self.replayed.remove(&id) {
            self.change(name, sequence);
        }
    }

    pub(crate) fn is_live(&self, name: &TimerName, id: u64) -> bool {
        self.changed.get(name).is_none_or(|&changed| changed <= id)
    }

    /// Returns the oldest event whose dead rows have not been swept.
    pub(crate) fn first_unswept(&self) -> Option<u64> {
        self.changes.keys().next().copied()
    }

    /// Notes that the events up to `sequence` have no dead rows.
    pub(crate) fn swept(&mut self, sequence: u64) {
        while let Some(first) = self
            .changes
            .first_entry()
            .filter(|change| *change.key() <= sequence)
        {
            let (swept, name) = first.remove_entry();
            if self.changed.get(&name) == Some(&swept) {
                self.changed.remove(&name);
            }
        }
    }

    pub(crate) fn has_batch(&self) -> bool {
        self.candidates.len() >= EVICTED_MIN
    }

    /// Returns whether timers that are due at `due` would only queue behind returned ones.
    pub(crate) fn is_busy_until(&self, due: Instant) -> bool {
        self.arrived
            .values()
            .filter(|at| **at <= due)
            .nth(MOVED_MAX - 1)
            .is_some()
    }

    /// Returns the number of timers to evict, as long as some are from before the upgrade.
    pub(crate) fn unmigrated(&self) -> usize {
        let mut old = self
            .candidates
            .range(..=self.migrates_to.unwrap_or(u64::MAX));
        if self.has_batch() && old.next().is_some() {
            self.candidates.len()
        } else {
            0
        }
    }
}
