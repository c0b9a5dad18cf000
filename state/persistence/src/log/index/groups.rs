//! Keeps the list of a journal's runs short, however long its history is. Sans-I/O.
//!
//! A checkpoint moves consecutive runs into a *group*, which is a separate entry of the index
//! files. One run with [`Entries::Group`] takes their place. It has their range of events, their
//! oldest segment and their total size. Groups are grouped in the same way.
//!
//! A group has no deleted events, and never changes. Before the writer deletes or moves any of its
//! events, it *opens* the group: it puts the members back into the list.

use std::ops::Range;

use super::{Entries, Mark, Run};
use crate::common::record::Kind;

/// The number of runs of one level that form a group.
pub(super) const FAN_OUT: usize = 8;

impl Run {
    /// Returns 0 unless this stands for a group.
    pub(super) fn level(&self) -> u8 {
        match self.entries {
            Entries::Group(level) => level,
            _ => 0,
        }
    }

    pub(crate) fn overlaps(&self, events: &Range<u64>) -> bool {
        self.first < events.end && events.start < self.end
    }
}

/// Returns the events whose runs an entry can change.
pub(crate) fn changed_by(kind: Kind, sequence: u64, count: u32) -> Range<u64> {
    match kind {
        Kind::Events => sequence..sequence.saturating_add(count.into()),
        Kind::Deleted => 0..sequence.saturating_add(1),
        Kind::Erased => 0..u64::MAX,
        _ => 0..0,
    }
}

impl Mark {
    /// Like [`changed_by`], for an entry that was read together with its records.
    pub(super) fn changes(&self, mut records: &[u8]) -> Range<u64> {
        match self.kind {
            Kind::Journal => {
                let deleted = crate::common::varint::take(&mut records);
                changed_by(Kind::Deleted, deleted.unwrap_or(0), 0)
            }
            kind => changed_by(kind, self.sequence, self.count),
        }
    }
}

/// Forms all groups that are due, and passes each one to `formed` with its members.
pub(super) fn form(runs: &mut Vec<Run>, deleted: u64, mut formed: impl FnMut(&Run, &[Run])) {
    let mut level = 0;
    while runs.len() >= FAN_OUT && runs.iter().any(|run| run.level() >= level) {
        // Lower runs between those of this level are left over from opened groups, and join them.
        let mut start = 0;
        let mut count = 0;
        for run in std::mem::take(runs) {
            let fits = run.level() <= level && deleted < run.first && run.first < run.end;
            count += usize::from(run.level() == level);
            runs.push(run);
            if fits && count == FAN_OUT {
                let members = runs.split_off(start);
                runs.push(group_of(&members, level + 1));
                formed(&runs[start], &members);
            }
            if !fits || count == FAN_OUT {
                start = runs.len();
                count = 0;
            }
        }
        runs.shrink_to_fit();
        level += 1;
    }
}

fn group_of(members: &[Run], level: u8) -> Run {
    Run {
        first: members[0].first,
        end: members[members.len() - 1].end,
        segment: members
            .iter()
            .fold(u32::MAX, |oldest, run| oldest.min(run.segment)),
        bytes: members
            .iter()
            .fold(0, |sum, run| run.bytes.saturating_add(sum)),
        is_cut: false,
        entries: Entries::Group(level),
    }
}
