//! The index, which locates the entries of each journal. It is much smaller than the log.
//!
//! The index has a few numbers for each journal, and one *run* for each segment that has events of
//! that journal. The offsets of individual entries are in memory only for the segment that is being
//! written. Afterwards they are in the segment's table.
//!
//! A deleted journal leaves nothing behind. Segments are retired oldest first, so the entry that
//! deletes a journal outlives all its other entries.
//!
//! A store without an [`IndexCache`] has its whole index in memory. With one, the index is a
//! log-structured merge tree in the store's storage, and [`Index`] has only a part of the journals.
//!
//! | file | subject |
//! |---|---|
//! | `cache` | the memory limit, and the cache of blocks |
//! | `paging` | which journals are in memory (pure) |
//! | `groups` | moves old runs out of their journal (pure) |
//! | `usage` | what the journals need of each segment (pure) |
//! | `tree`, `record`, `manifest` | the formats |
//! | `files` | reads several files as one map |
//! | `lookup` | reads journals, wherever they are |
//! | `tables` | reads the tables of finished segments |
//! | `pinned` | the index as it was at one moment |
//! | `checkpoint` | when the log's writer loads and saves journals |
//! | `writing` | creates and removes files |
//! | `merge` | merges files |
//! | `resume` | opens a log from a checkpoint, or rebuilds the index |

mod cache;
mod checkpoint;
mod files;
mod groups;
mod lookup;
mod manifest;
mod merge;
mod paging;
#[cfg_attr(not(feature = "service-backup"), allow(dead_code))]
pub(crate) mod pinned;
mod record;
mod resume;
mod tables;
#[cfg(test)]
mod tests;
mod tree;
mod usage;
mod writing;

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

pub use self::cache::IndexCache;
pub(crate) use self::files::{Disk, OnMiss};
pub(crate) use self::merge::merge;
use self::paging::{Change, Filed, Paging};
use self::pinned::Pins;
pub(crate) use self::resume::{Deferred, Spill};
pub(crate) use self::writing::IndexWriter;
use super::format::entry::Entry;
use super::format::{ERASING_VERSION, header};
use super::sparse::Sparse;
use crate::common::record::Kind;
use crate::common::varint;
use crate::storage::scan::Scan;

/// The index records the start of one frame in this many bytes.
const FRAME_SPACING: u64 = 64 << 10;
/// The number of journals that are visited each time the index is locked.
const PAGE: usize = 1024;

/// The journals of a store that are in memory, by number. If the index has files, a journal that is
/// missing here may still exist, unless its name is resident or has been loaded.
#[derive(Clone, Debug, Default)]
pub(crate) struct Index {
    /// A journal must be saved in `pins` before its content changes.
    journals: Sparse<Journal>,
    pins: Pins,
    pub(crate) paging: Paging,
    /// The journals whose names are durable.
    numbers: BTreeMap<Arc<str>, u64>,
    /// The number of the next new journal.
    pub(crate) next_number: u64,
    /// The format version of the newest segment.
    pub(crate) format: u32,
    /// What the segment that is being written or scanned has changed.
    touched: Touched,
    /// How many journals in `touched` have been deleted.
    touched_erased: usize,
    /// The size of the journals that were deleted since this was last reset.
    pub(crate) erased_bytes: u64,
    /// Segments before this one are no longer needed.
    pub(crate) oldest: u64,
    /// The finished segments, with the size of their frames in bytes.
    finished: BTreeMap<u32, u64>,
    /// The position after the last entry in the index.
    pub(crate) position: u64,
    /// The first position of each segment, also of the one that is being written.
    begun: BTreeMap<u32, u64>,
    /// The position and the offset of some frames of the segment that is being written. A follower
    /// starts at one of them instead of reading the whole segment.
    frames: Vec<(u64, u64)>,
    /// The size of the frames of the segment that is being written.
    pub(crate) current_bytes: u64,
}

/// The journals that one segment has changed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Touched {
    /// Those with entries in it.
    pub(crate) journals: Vec<u64>,
    /// Those that it deletes, if an earlier segment mentions them.
    pub(crate) erased: Vec<u64>,
    /// The table of the segment, if it was encoded before these journals left memory.
    pub(crate) table: Option<Vec<u8>>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Journal {
    pub(crate) name: Arc<str>,
    /// The highest durable sequence number.
    pub(crate) last: u64,
    /// The highest sequence number, including the frame that is being written.
    pub(crate) tail: u64,
    /// The sequence number up to which events are deleted.
    pub(crate) deleted: u64,
    /// The segment with the newest entry that names it, 0 if there is none.
    pub(crate) home: u32,
    touched_in: u32,
    /// The first segment that has mentioned it.
    since: u32,
    /// Whether the frame that is being written deletes it.
    pub(crate) is_erasing: bool,
    change: Change,
    filed: Filed,
    /// The newest snapshot or state, and the snapshot before it.
    pub(crate) snapshots: [Option<Located>; 2],
    /// The runs, in the order of their events.
    pub(crate) runs: Vec<Run>,
}

/// A snapshot, or the state of a journal without events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Located {
    pub(crate) sequence: u64,
    pub(crate) segment: u32,
    pub(crate) offset: u32,
    /// The size of its record, in bytes.
    pub(crate) length: u32,
    pub(crate) is_state: bool,
}

/// Consecutive events of one journal in one segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Run {
    pub(crate) first: u64,
    /// The sequence number after the last event.
    pub(crate) end: u64,
    pub(crate) segment: u32,
    /// The total size of the records in its entries.
    pub(crate) bytes: u32,
    /// Whether its entries start before `first`, because another run has replaced the earlier
    /// events.
    pub(crate) is_cut: bool,
    pub(crate) entries: Entries,
}

/// The offsets of the entries of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Entries {
    Here(Vec<u32>),
    /// The offsets are in the table, at this offset of the segment.
    InTable(u32),
    /// The run stands for a [group](groups) of this level.
    Group(u8),
}

/// The change that one entry makes to the index.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mark {
    pub(crate) kind: Kind,
    pub(crate) subject: u64,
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
    /// Returns the number of a journal, if it has one.
    pub(crate) fn find(&self, name: &str) -> Option<u64> {
        self.numbers.get(name).copied()
    }

    /// Adds a journal to the frame that is being written. Readers find it once that is durable.
    pub(crate) fn create(&mut self, name: Arc<str>, segment: u32) -> u64 {
        let number = self.next_number;
        self.journals.get_or_insert_with(number, || Journal {
            name,
            since: segment,
            ..Journal::default()
        });
        self.mention(number, segment);
        number
    }

    /// Records the number and the name of a journal, as read from a table.
    pub(crate) fn define(&mut self, number: u64, name: Arc<str>, home: u32) {
        let journal = self.mention(number, home);
        journal.name = name.clone();
        journal.home = home;
        self.numbers.insert(name, number);
    }

    pub(crate) fn journal(&self, number: u64) -> Option<&Journal> {
        self.journals.get(number)
    }

    pub(crate) fn journal_mut(&mut self, number: u64) -> Option<&mut Journal> {
        let journal = self.journals.get_mut(number)?;
        self.pins.save(number, journal);
        self.paging.change(journal);
        Some(journal)
    }

    /// Replaces the offsets of a journal's run with their place in the table. The content of the
    /// journal stays the same, so pins need no copy of it.
    pub(super) fn use_table(&mut self, journal: u64, run: usize, at: u32) {
        let journal = self.journals.get_mut(journal);
        if let Some(run) = journal.and_then(|journal| journal.runs.get_mut(run)) {
            run.entries = Entries::InTable(at);
        }
    }

    /// Returns a journal that `segment` refers to, and adds it if it is new. Its name may be in a
    /// later segment.
    pub(crate) fn mention(&mut self, number: u64, segment: u32) -> &mut Journal {
        self.next_number = self.next_number.max(number.saturating_add(1));
        let journal = self.journals.get_or_insert_with(number, || Journal {
            since: segment,
            ..Journal::default()
        });
        self.pins.save(number, journal);
        self.paging.change(journal);
        journal
    }

    /// Removes a journal. Its name may already belong to a successor.
    pub(crate) fn remove(&mut self, number: u64) -> Option<Journal> {
        let journal = self.journals.remove(number)?;
        self.pins.save(number, &journal);
        self.paging.erase(number, &journal);
        if self.find(&journal.name) == Some(number) {
            self.numbers.remove(&journal.name);
        }
        Some(journal)
    }

    /// Returns whether a journal of this log may ever have been deleted.
    pub(crate) fn has_erased(&self) -> bool {
        self.format >= ERASING_VERSION
    }

    /// Returns the number of journals, including those that are not in memory.
    pub(crate) fn len(&self) -> usize {
        self.numbers.len() + self.paging.evicted
    }

    /// Returns the journals whose names start with `prefix` and sort after `after`, in the order
    /// of their names.
    pub(crate) fn named<'i>(
        &'i self,
        prefix: &'i str,
        after: Option<&str>,
    ) -> impl Iterator<Item = (u64, &'i Journal)> + use<'i> {
        let after = after.filter(|after| *after >= prefix);
        let start = after.map_or(Bound::Included(prefix), Bound::Excluded);
        let names = self.numbers.range::<str, _>((start, Bound::Unbounded));
        names
            .take_while(move |(name, _)| name.starts_with(prefix))
            .filter_map(|(_, &number)| Some((number, self.journal(number)?)))
    }

    /// Returns a page of the names of the journals that have been written to.
    pub(crate) fn scan(&self, scan: &Scan) -> Vec<Arc<str>> {
        let names = self.numbers.range::<str, _>(scan.bounds());
        let names =
            names.filter(|(_, at)| self.journal(**at).is_some_and(|journal| journal.last > 0));
        let names = names.map(|(name, _)| name.clone());
        if scan.is_backward {
            names.rev().take(scan.limit).collect()
        } else {
            names.take(scan.limit).collect()
        }
    }

    /// Returns the remaining finished segments with the size of their frames in bytes, oldest
    /// first.
    pub(crate) fn finished(&self) -> impl Iterator<Item = (u32, u64)> + '_ {
        self.finished
            .iter()
            .map(|(&segment, &bytes)| (segment, bytes))
    }

    /// Returns the size of the frames of all segments.
    pub(crate) fn bytes(&self) -> u64 {
        self.finished.values().sum::<u64>() + self.current_bytes
    }

    /// Records that a segment starts at `position`. Entries of the previous segment from there on
    /// are void.
    pub(crate) fn begin(&mut self, segment: u32, position: u64) {
        self.begun.insert(segment, position);
        self.frames = Vec::new();
        self.current_bytes = 0;
    }

    /// Records the position and the offset at which the next frame will start.
    pub(crate) fn advance(&mut self, position: u64, offset: u64) {
        self.position = position;
        self.current_bytes = offset - header::LENGTH;
        if offset >= self.frames.last().map_or(0, |last| last.1) + FRAME_SPACING {
            self.frames.push((position, offset));
        }
    }

    /// Returns the position and the offset of a frame that starts at or shortly before `position`.
    pub(crate) fn frame_before(&self, segment: u32, position: u64) -> Option<(u64, u64)> {
        let is_current = self.begun.keys().next_back() == Some(&segment);
        let frame = self.frames.iter().rfind(|frame| frame.0 <= position);
        frame.copied().filter(|_| is_current)
    }

    /// Returns the remaining segments with the first position of each, oldest first.
    pub(crate) fn begun(&self) -> &BTreeMap<u32, u64> {
        &self.begun
    }

    /// Records that a segment is finished, with the size of its frames.
    pub(crate) fn finish(&mut self, segment: u32, bytes: u64) {
        self.finished.insert(segment, bytes);
    }

    /// Removes a segment that has no live data.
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

    /// Returns the journals in the order of their creation.
    pub(crate) fn journals(&self) -> impl Iterator<Item = &Journal> {
        self.journals_from(0).map(|(_, journal)| journal)
    }

    /// Returns the journals from the number `first` on, with their numbers.
    pub(crate) fn journals_from(&self, first: u64) -> impl Iterator<Item = (u64, &Journal)> {
        self.journals.iter_from(first)
    }

    /// Applies an entry that was read from a segment. `records` is needed only for an entry that
    /// names a journal.
    pub(crate) fn read(&mut self, entry: Mark, mut records: &[u8]) -> Option<()> {
        if entry.kind == Kind::Journal {
            let deleted = varint::take(&mut records)?;
            let name = std::str::from_utf8(records).ok()?;
            let journal = self.mention(entry.subject, entry.segment);
            if *journal.name != *name {
                journal.name = name.into();
            }
            journal.last = journal.last.max(entry.sequence);
            journal.deleted = journal.deleted.max(deleted);
        }
        self.apply(entry);
        let journal = self.journal_mut(entry.subject);
        if let Some(journal) = journal.filter(|_| entry.kind != Kind::Type) {
            journal.tail = journal.last;
        }
        Some(())
    }

    /// Applies a durable entry, which makes it visible to readers. For an entry that names a
    /// journal, the caller must have set the name already, because a mark has no records.
    pub(crate) fn apply(&mut self, mark: Mark) {
        match mark.kind {
            // These two kinds do not refer to a journal.
            Kind::Type => return,
            Kind::Retired => {
                self.oldest = self.oldest.max(mark.sequence);
                return;
            }
            // This removes the journal, so it must not be listed as changed below.
            Kind::Erased => return self.erase(mark),
            _ => {}
        }

        let journal = self.mention(mark.subject, mark.segment);
        let is_new_here = std::mem::replace(&mut journal.touched_in, mark.segment) != mark.segment;
        match mark.kind {
            Kind::Events => journal.add_events(mark),
            Kind::State | Kind::Snapshot => journal.add_snapshot(Located {
                sequence: mark.sequence,
                segment: mark.segment,
                offset: mark.offset,
                length: mark.length,
                is_state: mark.kind == Kind::State,
            }),
            Kind::Journal => {
                // Only now that the name is durable can the journal be found by it.
                journal.home = mark.segment;
                let name = journal.name.clone();
                self.numbers.insert(name, mark.subject);
            }
            Kind::Deleted => journal.delete(mark.sequence),
            Kind::Type | Kind::Retired | Kind::Erased => {}
        }

        // The segment's table lists each changed journal once.
        if is_new_here {
            self.touched.journals.push(mark.subject);
        }
    }

    fn erase(&mut self, mark: Mark) {
        self.next_number = self.next_number.max(mark.subject.saturating_add(1));
        let Some(journal) = self.remove(mark.subject) else {
            return;
        };
        let runs = journal.runs.iter().map(|run| run.bytes);
        let snapshots = journal.snapshots.iter().flatten().map(|at| at.length);
        self.erased_bytes += runs.chain(snapshots).map(u64::from).sum::<u64>();
        if journal.since != mark.segment {
            self.touched.erased.push(mark.subject);
        }
        self.touched_erased += usize::from(journal.touched_in == mark.segment);
        let touched = &mut self.touched.journals;
        if self.touched_erased > touched.len() / 2 {
            touched.retain(|number| self.journals.get(*number).is_some());
            touched.shrink_to_fit();
            self.touched_erased = 0;
        }
    }

    /// Returns the number of journals and journal numbers for which memory is allocated.
    #[cfg(test)]
    pub(crate) fn footprint(&self) -> usize {
        let Touched {
            journals, erased, ..
        } = &self.touched;
        self.journals.capacity() + self.numbers.len() + journals.capacity() + erased.capacity()
    }

    /// Takes the journals that have entries in the segment that is being finished.
    pub(crate) fn take_touched(&mut self) -> Touched {
        let mut touched = std::mem::take(&mut self.touched);
        self.touched_erased = 0;
        touched.journals.sort_unstable();
        touched.erased.sort_unstable();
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

    /// Inserts a run in order. Where it overlaps other runs, it replaces their events, because it
    /// is a compaction copy of them and their segments will be retired.
    pub(crate) fn add_run(&mut self, run: Run) {
        // The run of an append without events would break the order by which runs are searched.
        if run.first == run.end {
            return;
        }
        self.last = self.last.max(run.end - 1);

        // The new run nearly always comes last.
        if self.runs.last().is_some_and(|last| last.end > run.first) {
            self.cut_overlaps(&run);
        }

        let at = self.runs.partition_point(|other| other.first < run.first);
        // Most journals have one run, and a vector would start with space for four.
        self.runs.reserve_exact(self.runs.is_empty().into());
        self.runs.insert(at, run);

        // The events of a copy may have been deleted in the meantime.
        self.delete(self.deleted);
    }

    /// Removes the events of `run` from the existing runs. That can split a run in two.
    fn cut_overlaps(&mut self, run: &Run) {
        let others = std::mem::take(&mut self.runs);
        for other in others {
            let after = other.first.max(run.end);
            if after < other.end {
                self.runs.push(Run {
                    first: after,
                    is_cut: other.is_cut || after > other.first,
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

    /// Inserts a snapshot in order, and keeps the newest two.
    pub(crate) fn add_snapshot(&mut self, new: Located) {
        if new.is_state {
            self.last = self.last.max(new.sequence);
        }
        let [newest, older] = self.snapshots;
        self.snapshots = match (newest, older) {
            // Compaction has copied it in the same frame as the state that replaces it.
            (Some(newest), _) if newest.is_state && new.sequence < newest.sequence => return,
            (Some(newest), older) if new.sequence < newest.sequence => {
                let older = older.filter(|older| older.sequence > new.sequence);
                [Some(newest), Some(older.unwrap_or(new))]
            }
            (Some(newest), older) if new.sequence == newest.sequence => [Some(new), older],
            // Only the latest state is valid.
            _ if new.is_state => [Some(new), None],
            (newest, _) => [Some(new), newest],
        };
    }

    /// Returns whether retiring the segments before `segment` would lose events, a snapshot or the
    /// name of this journal.
    pub(crate) fn needs_before(&self, segment: u64) -> bool {
        let goes = |other: u32| u64::from(other) < segment;
        let is_needed = |run: &Run| goes(run.segment) && run.end > self.deleted + 1;
        let mut snapshots = self.snapshots.iter().flatten();
        self.last > 0 && goes(self.home)
            || self.runs.iter().any(is_needed)
            || snapshots.any(|snapshot| goes(snapshot.segment))
    }

    /// Returns whether compaction must write its name again when it retires the segment `home`.
    /// That is 0 if an earlier attempt has failed.
    pub(crate) fn needs_name(&self) -> bool {
        self.home != 0 || self.last > 0
    }

    /// Returns an estimate of a run's live bytes.
    pub(crate) fn needed_of(&self, run: &Run) -> u64 {
        let left = run.end - run.first.max(self.deleted + 1).min(run.end);
        u64::from(run.bytes) * left / (run.end - run.first).max(1)
    }

    pub(crate) fn delete(&mut self, up_to: u64) {
        self.deleted = self.deleted.max(up_to);
        let deleted = self.deleted;
        let gone = self.runs.partition_point(|run| run.end <= deleted + 1);
        self.runs.drain(..gone);
    }
}
