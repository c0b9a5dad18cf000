//! [`Usage`]: what some journals need of each segment. With it, compaction decides without reading
//! the index files.

use std::collections::BTreeMap;

use super::{Journal, Run};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Usage(pub(crate) BTreeMap<u32, Needed>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Needed {
    /// The number of runs, snapshots and names. It is never 0.
    pub(crate) entries: u64,
    /// The size of the events and snapshots.
    pub(crate) bytes: u64,
    pub(crate) name_bytes: u64,
}

#[derive(Clone, Copy)]
pub(super) enum Sign {
    Plus,
    Minus,
}

impl Usage {
    /// Counts a journal without the members of its groups.
    pub(super) fn count(&mut self, sign: Sign, journal: &Journal) {
        for run in &journal.runs {
            if run.level() == 0 && run.end > journal.deleted + 1 {
                self.change(sign, run.segment, journal.needed_of(run), 0);
            }
        }
        for snapshot in journal.snapshots.iter().flatten() {
            self.change(sign, snapshot.segment, snapshot.length.into(), 0);
        }
        if journal.needs_name() {
            self.change(sign, journal.home, 0, journal.name.len() as u64);
        }
    }

    pub(super) fn count_members(&mut self, sign: Sign, members: &[Run]) {
        for run in members.iter().filter(|run| run.level() == 0) {
            self.change(sign, run.segment, run.bytes.into(), 0);
        }
    }

    fn change(&mut self, sign: Sign, segment: u32, bytes: u64, name_bytes: u64) {
        let change = |sum: &mut u64, by| match sign {
            Sign::Plus => *sum += by,
            Sign::Minus => *sum = sum.checked_sub(by).expect("it was added before"),
        };
        let needed = self.0.entry(segment).or_default();
        change(&mut needed.entries, 1);
        change(&mut needed.bytes, bytes);
        change(&mut needed.name_bytes, name_bytes);
        if needed.entries == 0 {
            self.0.remove(&segment);
        }
    }

    pub(crate) fn needs_before(&self, segment: u64) -> bool {
        let oldest = self.0.keys().next();
        oldest.is_some_and(|oldest| u64::from(*oldest) < segment)
    }
}
