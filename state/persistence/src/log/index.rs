//! Where the entries of each journal are: in memory, and much smaller than the log.
//!
//! For each journal there are a few numbers, and for each segment with events of it one *run*. The offsets of the single entries are
//! in memory only for the segment that is being written; afterwards its table has them.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use super::format::entry::{Entry, Kind};
use super::format::varint;

/// All journals of a store, by number.
#[derive(Debug, Default)]
pub(crate) struct Index {
    journals: Vec<Journal>,
    numbers: HashMap<Arc<str>, u32>,
    /// The journals with entries in the segment that is being written or scanned.
    touched: Vec<u32>,
    /// Segments before this one are no longer needed.
    pub(crate) oldest: u64,
    /// The finished segments, and how many bytes their frames have.
    finished: BTreeMap<u32, u64>,
    /// Behind the last entry that the index has.
    pub(crate) position: u64,
    /// The first position of each segment, also of the one that is being written.
    begun: BTreeMap<u32, u64>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Journal {
    pub(crate) name: Arc<str>,
    /// The highest sequence that is durable.
    pub(crate) last: u64,
    /// The highest sequence in the frame that is being written.
    pub(crate) tail: u64,
    /// Events up to here are deleted.
    pub(crate) deleted: u64,
    /// The segment with the newest entry that names it, 0 if there is none.
    pub(crate) home: u32,
    touched_in: u32,
    /// The newest snapshot or state, and the snapshot before it.
    pub(crate) snapshots: [Option<Located>; 2],
    /// In the order of their events.
    pub(crate) runs: Vec<Run>,
}

/// A snapshot, or the state of a journal without events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Located {
    pub(crate) sequence: u64,
    pub(crate) segment: u32,
    pub(crate) offset: u32,
    /// In bytes.
    pub(crate) length: u32,
    pub(crate) is_state: bool,
}

/// Events of a journal without a gap, in one segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Run {
    pub(crate) first: u64,
    /// Behind the last.
    pub(crate) end: u64,
    pub(crate) segment: u32,
    /// How many its entries have.
    pub(crate) bytes: u32,
    /// Whether its entries begin before `first`: others have taken the place of those.
    pub(crate) is_cut: bool,
    pub(crate) entries: Entries,
}

/// The offsets of the entries of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Entries {
    Here(Vec<u32>),
    /// At this offset of the segment.
    InTable(u32),
}

/// What an entry does to the index.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mark {
    pub(crate) kind: Kind,
    pub(crate) subject: u32,
    pub(crate) sequence: u64,
    pub(crate) count: u32,
    pub(crate) segment: u32,
    pub(crate) offset: u32,
    pub(crate) length: u32,
    pub(crate) is_copy: bool,
}

impl Mark {
    pub(crate) fn new(entry: &Entry<'_>, segment: u32, offset: u64) -> Self {
        Self {
            kind: entry.kind,
            length: entry.records.len() as u32,
            is_copy: entry.is_copy,
            subject: entry.subject,
            sequence: entry.sequence,
            count: entry.count,
            segment,
            offset: offset as u32,
        }
    }
}

impl Index {
    /// The number of a journal, if it has one.
    pub(crate) fn find(&self, name: &str) -> Option<u32> {
        self.numbers.get(name).copied()
    }

    /// The number of a journal, a new one if it has none.
    pub(crate) fn number(&mut self, name: &Arc<str>) -> u32 {
        if let Some(&number) = self.numbers.get(name) {
            return number;
        }
        let number = self.journals.len() as u32;
        self.name(number, name.clone());
        number
    }

    /// A table says that this journal has this number.
    pub(crate) fn define(&mut self, number: u32, name: Arc<str>, home: u32) {
        self.name(number, name);
        self.journal_mut(number).home = home;
    }

    fn name(&mut self, number: u32, name: Arc<str>) {
        let journal = self.journal_mut(number);
        journal.name = name.clone();
        self.numbers.insert(name, number);
    }

    pub(crate) fn journal(&self, number: u32) -> Option<&Journal> {
        self.journals.get(number as usize)
    }

    pub(crate) fn journal_mut(&mut self, number: u32) -> &mut Journal {
        let at = number as usize;
        if self.journals.len() <= at {
            self.journals.resize_with(at + 1, Journal::default);
        }
        &mut self.journals[at]
    }

    /// The finished segments that are still there, with the lengths of their frames in bytes, the oldest first.
    pub(crate) fn finished(&self) -> impl Iterator<Item = (u32, u64)> + '_ {
        self.finished
            .iter()
            .map(|(&segment, &bytes)| (segment, bytes))
    }

    /// A segment begins at this position. What the one before has from there on is void.
    pub(crate) fn begin(&mut self, segment: u32, position: u64) {
        self.begun.insert(segment, position);
    }

    /// The segments that are still there and the first position of each, the oldest first.
    pub(crate) fn begun(&self) -> &BTreeMap<u32, u64> {
        &self.begun
    }

    /// A segment is finished, and its frames have so many bytes.
    pub(crate) fn finish(&mut self, segment: u32, bytes: u64) {
        self.finished.insert(segment, bytes);
    }

    /// A segment has nothing that anybody needs, and goes.
    pub(crate) fn drop_finished(&mut self, segment: u32) {
        self.finished.remove(&segment);
        self.begun.remove(&segment);
    }

    /// Takes the segments that are no longer needed.
    pub(crate) fn take_retired(&mut self) -> Vec<u64> {
        let kept = self.finished.split_off(&(self.oldest as u32));
        let retired = std::mem::replace(&mut self.finished, kept);
        for segment in retired.keys() {
            self.begun.remove(segment);
        }
        retired.into_keys().map(u64::from).collect()
    }

    pub(crate) fn journals(&self) -> &[Journal] {
        &self.journals
    }

    /// Takes over an entry that was read from a segment.
    pub(crate) fn read(&mut self, entry: &Entry<'_>, segment: u32, offset: u64) -> Option<()> {
        if entry.kind == Kind::Journal {
            let mut records = entry.records;
            let deleted = varint::take(&mut records)?;
            let name = std::str::from_utf8(records).ok()?;
            self.name(entry.subject, name.into());
            let journal = self.journal_mut(entry.subject);
            journal.last = journal.last.max(entry.sequence);
            journal.deleted = journal.deleted.max(deleted);
        }
        self.apply(Mark::new(entry, segment, offset));
        let journal = self.journals.get_mut(entry.subject as usize);
        if let Some(journal) = journal.filter(|_| entry.kind != Kind::Type) {
            journal.tail = journal.last;
        }
        Some(())
    }

    /// Takes over an entry that is durable.
    pub(crate) fn apply(&mut self, mark: Mark) {
        match mark.kind {
            // Not about a journal.
            Kind::Type => return,
            Kind::Retired => {
                self.oldest = self.oldest.max(mark.sequence);
                return;
            }
            _ => {}
        }
        let journal = self.journal_mut(mark.subject);
        if journal.touched_in != mark.segment {
            journal.touched_in = mark.segment;
            self.touched.push(mark.subject);
        }
        let journal = &mut self.journals[mark.subject as usize];
        match mark.kind {
            Kind::Events => journal.add_events(mark),
            Kind::State | Kind::Snapshot => journal.add_snapshot(Located {
                sequence: mark.sequence,
                segment: mark.segment,
                offset: mark.offset,
                length: mark.length,
                is_state: mark.kind == Kind::State,
            }),
            Kind::Journal => journal.home = mark.segment,
            Kind::Deleted => journal.delete(mark.sequence),
            Kind::Type | Kind::Retired => {}
        }
    }

    /// The journals with entries in the segment that ends now.
    pub(crate) fn take_touched(&mut self) -> Vec<u32> {
        let mut touched = std::mem::take(&mut self.touched);
        touched.sort_unstable();
        touched
    }
}

impl Journal {
    fn add_events(&mut self, mark: Mark) {
        let end = mark.sequence + u64::from(mark.count);
        self.last = self.last.max(end - 1);
        match self.runs.last_mut() {
            Some(Run {
                end: run_end,
                segment,
                bytes,
                entries: Entries::Here(offsets),
                ..
            }) if *segment == mark.segment && *run_end == mark.sequence && !mark.is_copy => {
                offsets.push(mark.offset);
                *bytes = bytes.saturating_add(mark.length);
                *run_end = end;
            }
            _ => self.add_run(Run {
                first: mark.sequence,
                end,
                segment: mark.segment,
                bytes: mark.length,
                is_cut: false,
                entries: Entries::Here(vec![mark.offset]),
            }),
        }
    }

    /// Adds a run where it belongs. Others give way where they have the same events: it is a copy of them, and they will go.
    pub(crate) fn add_run(&mut self, run: Run) {
        self.last = self.last.max(run.end - 1);
        // Nearly always it comes last.
        if self.runs.last().is_some_and(|last| last.end > run.first) {
            let others = std::mem::take(&mut self.runs);
            for other in others {
                let behind = other.first.max(run.end);
                if behind < other.end {
                    self.runs.push(Run {
                        first: behind,
                        is_cut: other.is_cut || behind > other.first,
                        ..other.clone()
                    });
                }
                let before = other.end.min(run.first);
                if other.first < before {
                    self.runs.push(Run {
                        end: before,
                        ..other
                    });
                }
            }
            self.runs.sort_unstable_by_key(|run| run.first);
        }
        let at = self.runs.partition_point(|other| other.first < run.first);
        self.runs.insert(at, run);
        self.delete(self.deleted);
    }

    /// Adds a snapshot where it belongs; the last two stay.
    pub(crate) fn add_snapshot(&mut self, new: Located) {
        if new.is_state {
            self.last = self.last.max(new.sequence);
        }
        let [newest, older] = self.snapshots;
        self.snapshots = match (newest, older) {
            (Some(newest), older) if new.sequence < newest.sequence => {
                let older = older.filter(|older| older.sequence > new.sequence);
                [Some(newest), Some(older.unwrap_or(new))]
            }
            (Some(newest), older) if new.sequence == newest.sequence => [Some(new), older],
            // Only the last state is true.
            _ if new.is_state => [Some(new), None],
            (newest, _) => [Some(new), newest],
        };
    }

    /// Whether it would lose events, a snapshot or its name with the segments before this one.
    pub(crate) fn needs_before(&self, segment: u64) -> bool {
        let goes = |other: u32| u64::from(other) < segment;
        let is_needed = |run: &Run| goes(run.segment) && run.end > self.deleted + 1;
        let mut snapshots = self.snapshots.iter().flatten();
        self.last > 0 && goes(self.home)
            || self.runs.iter().any(is_needed)
            || snapshots.any(|snapshot| goes(snapshot.segment))
    }

    /// How many bytes of a run are still needed, roughly.
    pub(crate) fn needed_of(&self, run: &Run) -> u64 {
        let left = run.end - run.first.max(self.deleted + 1).min(run.end);
        u64::from(run.bytes) * left / (run.end - run.first)
    }

    pub(crate) fn delete(&mut self, up_to: u64) {
        self.deleted = self.deleted.max(up_to);
        let deleted = self.deleted;
        let gone = self.runs.partition_point(|run| run.end <= deleted + 1);
        self.runs.drain(..gone);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(first: u64, end: u64, segment: u32) -> Run {
        Run {
            first,
            end,
            segment,
            bytes: 100,
            is_cut: false,
            entries: Entries::InTable(0),
        }
    }

    fn check(runs: &[Run], deleted: u64, expected: &[(u64, u64, u32)]) {
        let mut journal = Journal {
            deleted,
            ..Journal::default()
        };
        for run in runs {
            journal.add_run(run.clone());
        }
        let found = journal
            .runs
            .iter()
            .map(|run| (run.first, run.end, run.segment));
        assert!(found.eq(expected.iter().copied()), "{:?}", journal.runs);
    }

    #[test]
    fn a_copy_takes_the_place_of_what_it_copies() {
        check(&[run(1, 5, 1), run(5, 9, 2)], 0, &[(1, 5, 1), (5, 9, 2)]);
        check(
            &[run(1, 5, 1), run(5, 9, 2), run(1, 5, 3)],
            0,
            &[(1, 5, 3), (5, 9, 2)],
        );
        check(&[run(1, 9, 1), run(1, 4, 2)], 0, &[(1, 4, 2), (4, 9, 1)]);
    }

    #[test]
    fn a_copy_of_the_middle_leaves_both_sides_unless_they_are_deleted() {
        let runs = [run(1, 9, 1), run(3, 6, 2)];
        check(&runs, 0, &[(1, 3, 1), (3, 6, 2), (6, 9, 1)]);
        check(&runs, 2, &[(3, 6, 2), (6, 9, 1)]);
    }
}
