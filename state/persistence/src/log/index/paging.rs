//! Decides which journals are in memory. Sans-I/O.
//!
//! - A journal is in memory while it is resident, has changed since the last checkpoint, or its
//!   name is *in use* by a handle. Any other journal is only in the files.
//! - Memory hides the files. A deletion leaves a tombstone in memory until the next checkpoint.
//! - Only the writer changes journals and replaces the files. Readers load and evict unchanged
//!   journals.
//! - A group that a journal in memory refers to is in the current files.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::Arc;

use super::files::Files;
use super::record::{group_key, journal_key, name_key, put_journal, put_name, put_runs};
use super::tree::Builder;
use super::usage::{Sign, Usage};
use super::{Index, Journal, Run, groups};
use crate::common::names::is_resident;

/// The approximate memory of a journal with one run and without its name.
pub(super) const JOURNAL_BYTES: usize = 288;
const TOMBSTONE_BYTES: usize = 96;

#[derive(Clone, Debug, Default)]
pub(crate) struct Paging {
    /// `None` until the first checkpoint, so all journals are in memory.
    pub(super) files: Option<Files>,
    /// It increases when the content of the files changes. A merge does not count.
    pub(super) version: u64,
    /// The files have no journal from this number on.
    pub(super) end: u64,
    /// The usage and the number of the journals that are not in memory. The usage includes the
    /// members of all groups.
    pub(crate) usage: Usage,
    pub(super) evicted: usize,
    in_use: HashMap<Arc<str>, InUse>,
    pub(super) erased: BTreeSet<u64>,
    pub(super) erased_names: BTreeSet<Arc<str>>,
    opened_groups: Vec<Vec<u8>>,
    /// The approximate memory that a checkpoint would free.
    pub(crate) changed_bytes: usize,
}

#[derive(Clone, Copy, Debug, Default)]
struct InUse {
    handles: u32,
    /// Whether the journal is in memory if it exists.
    is_loaded: bool,
}

/// Whether a journal differs from the files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Change {
    #[default]
    None,
    /// A checkpoint would not free it, so it does not cause one.
    Uncounted,
    /// It is included in [`Paging::changed_bytes`].
    Counted,
}

/// What the files have about a journal. The numbers are stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Filed {
    #[default]
    Nothing = 0,
    /// A rebuild has not reached the segment with its name yet.
    Unnamed = 1,
    /// Its last sequence number is 0, so scans omit its name.
    Empty = 2,
    Written = 3,
}

/// What must be read before a journal can change.
pub(super) enum Missing {
    Journal,
    Group(Run),
}

fn weight(journal: &Journal) -> usize {
    JOURNAL_BYTES + journal.name.len() + journal.runs.len().saturating_sub(1) * size_of::<Run>()
}

impl Paging {
    fn keeps(&self, name: &str) -> bool {
        is_resident(name) || self.in_use.contains_key(name)
    }

    /// Records that a journal is about to change.
    #[inline]
    pub(super) fn change(&mut self, journal: &mut Journal) {
        if journal.change == Change::None {
            journal.change = Change::Uncounted;
            if !self.keeps(&journal.name) {
                self.count(journal);
            }
        }
    }

    fn count(&mut self, journal: &mut Journal) {
        journal.change = Change::Counted;
        self.changed_bytes += weight(journal);
    }

    /// Records that a journal was removed. All its groups must be open.
    pub(super) fn erase(&mut self, number: u64, journal: &Journal) {
        debug_assert!(journal.runs.iter().all(|run| run.level() == 0));
        if journal.change == Change::Counted {
            self.changed_bytes = self.changed_bytes.saturating_sub(weight(journal));
        }
        if journal.filed > Filed::Nothing {
            self.erased.insert(number);
            self.changed_bytes += TOMBSTONE_BYTES + journal.name.len();
        }
        if journal.filed > Filed::Unnamed {
            self.erased_names.insert(journal.name.clone());
        }
    }
}

impl Index {
    pub(crate) fn has_files(&self) -> bool {
        self.paging.files.is_some()
    }

    pub(crate) fn file_bytes(&self) -> u64 {
        let trees = self.paging.files.iter().flat_map(|files| &*files.trees);
        trees.map(|tree| tree.length()).sum()
    }

    /// Returns the number of journals in memory.
    pub(crate) fn loaded(&self) -> usize {
        self.numbers.len()
    }

    /// Returns the exact usage of all journals.
    pub(crate) fn usage(&self) -> Usage {
        let mut usage = self.paging.usage.clone();
        self.journals()
            .for_each(|journal| usage.count(Sign::Plus, journal));
        usage
    }

    /// Returns whether memory overrides what the files have under this name.
    pub(super) fn hides(&self, name: &str) -> bool {
        self.numbers.contains_key(name) || self.paging.erased_names.contains(name)
    }

    /// Returns the files, if a journal that is not in memory can be in them.
    pub(super) fn files_for(&self, number: u64) -> Option<Files> {
        let may_exist = number < self.paging.end && !self.paging.erased.contains(&number);
        self.paging.files.as_ref().filter(|_| may_exist).cloned()
    }

    /// Adds handles to a name. Returns the files if the name must be looked up in them. The
    /// journal is not evicted from now on, so the result of that lookup cannot become stale unseen.
    pub(super) fn acquire(&mut self, name: &Arc<str>, handles: u32) -> Option<Files> {
        let is_known = !self.has_files() || self.hides(name);
        let entry = self.paging.in_use.entry(name.clone()).or_default();
        entry.handles += handles;
        entry.is_loaded |= is_known;
        self.paging
            .files
            .as_ref()
            .filter(|_| !entry.is_loaded)
            .cloned()
    }

    /// Takes the result of the lookup of a name in use, unless another task was faster.
    pub(super) fn looked_up(&mut self, name: &str, found: Option<(u64, Journal)>) {
        let entry = self
            .paging
            .in_use
            .get_mut(name)
            .expect("the caller has acquired it");
        if !std::mem::replace(&mut entry.is_loaded, true)
            && let Some((number, journal)) = found
        {
            self.load(number, journal);
        }
    }

    /// Removes a handle from a name.
    pub(crate) fn release(&mut self, name: &str) {
        let paging = &mut self.paging;
        let entry = paging
            .in_use
            .get_mut(name)
            .expect("the caller has acquired it");
        entry.handles -= 1;
        if entry.handles > 0 {
            return;
        }
        paging.in_use.remove(name);
        if paging.in_use.capacity() > 8 * paging.in_use.len().max(8) {
            paging.in_use.shrink_to_fit();
        }
        let Some(&number) = self.numbers.get(name) else {
            return;
        };
        let journal = self.journals.get_mut(number).expect("it has a name");
        match journal.change {
            Change::None => self.evict(number),
            Change::Uncounted => paging.count(journal),
            Change::Counted => {}
        }
    }

    /// Adds a journal from the files, unless it is in memory.
    pub(super) fn load(&mut self, number: u64, journal: Journal) {
        if self.journal(number).is_none() {
            self.paging.usage.count(Sign::Minus, &journal);
            if journal.filed > Filed::Unnamed {
                self.paging.evicted -= 1;
                self.numbers.insert(journal.name.clone(), number);
            }
            self.journals.get_or_insert_with(number, || journal);
        }
    }

    fn evict(&mut self, number: u64) {
        let journal = self.journals.remove(number).expect("it is in memory");
        self.paging.usage.count(Sign::Plus, &journal);
        if journal.filed > Filed::Unnamed {
            self.paging.evicted += 1;
            self.numbers.remove(&journal.name);
        }
    }

    /// Returns the next read that is needed before these events of a journal can change. A journal
    /// in memory counts as changed from now on, so that it stays there.
    pub(super) fn missing(&mut self, number: u64, events: &Range<u64>) -> Option<(Files, Missing)> {
        let Some(journal) = self.journal_mut(number) else {
            return Some((self.files_for(number)?, Missing::Journal));
        };
        let mut runs = journal.runs.iter();
        let group = runs
            .find(|run| run.level() > 0 && run.overlaps(events))?
            .clone();
        Some((self.paging.files.clone()?, Missing::Group(group)))
    }

    pub(super) fn open_group(&mut self, number: u64, group: &Run, members: Vec<Run>) {
        self.paging.usage.count_members(Sign::Minus, &members);
        self.paging.opened_groups.push(group_key(number, group));
        self.paging.changed_bytes += size_of_val(&*members);
        let runs = &mut self.journal_mut(number).expect("it has changed").runs;
        let at = runs.iter().position(|run| run == group);
        let at = at.expect("only the writer changes runs");
        runs.splice(at..=at, members);
    }

    /// Returns the changed journals, with what the files will have about each.
    fn changed(&self) -> impl Iterator<Item = (u64, &Journal, Filed)> {
        let changed = self
            .journals_from(0)
            .filter(|(_, journal)| journal.change != Change::None);
        changed.map(|(number, journal)| {
            let is_named = journal.home != 0 || self.find(&journal.name) == Some(number);
            let filed = match (is_named, journal.last) {
                (false, _) => Filed::Unnamed,
                (true, 0) => Filed::Empty,
                (true, _) => Filed::Written,
            };
            (number, journal, filed)
        })
    }

    /// Returns how memory differs from the files, as the entries of a new index file. It changes
    /// nothing; [`saved`](Self::saved) does that once the file is durable.
    ///
    /// The tables of all segments must have been encoded, because they are built from the changed
    /// journals, which `saved` evicts.
    pub(super) fn changes(&self) -> Changes {
        assert!(self.touched.journals.is_empty(), "the segment is finished");

        let mut changes = Changes::default();
        for (number, journal, filed) in self.changed() {
            // Groups are formed in a copy, because memory must stay as it is if the write fails.
            let mut runs = std::borrow::Cow::from(&journal.runs);
            if runs.len() >= groups::FAN_OUT {
                groups::form(runs.to_mut(), journal.deleted, |group, members| {
                    changes.add(&group_key(number, group), |into| put_runs(into, members));
                });
            }

            changes.add(&journal_key(number), |into| {
                put_journal(into, journal, filed, &runs)
            });

            // The entry of a name records whether its journal is empty, so it is written again only
            // when that changes. During a rebuild, the name may not be known yet.
            if filed > Filed::Unnamed && filed != journal.filed {
                changes.add(&name_key(&journal.name), |into| {
                    put_name(into, number, filed)
                });
            }
        }

        // An empty value is a tombstone. Tombstones come last, because the first entry of a key
        // counts, and a name or a group may have been created again. A group counts as deleted once
        // it has been opened, which has moved its members back into the journal.
        let paging = &self.paging;
        let names = paging.erased_names.iter().map(|name| name_key(name));
        let numbers = paging.erased.iter().map(|number| journal_key(*number));
        for key in names
            .chain(numbers)
            .chain(paging.opened_groups.iter().cloned())
        {
            changes.add(&key, |_| {});
        }

        changes
    }

    /// Switches to files that include the [`changes`](Self::changes), and evicts what it can.
    pub(super) fn saved(&mut self, files: Files) {
        let changed: Vec<_> = self
            .changed()
            .map(|(number, _, filed)| (number, filed))
            .collect();
        for (number, filed) in changed.into_iter().rev() {
            let journal = self.journals.get_mut(number).expect("it was listed");
            self.pins.save(number, journal);
            groups::form(&mut journal.runs, journal.deleted, |_, members| {
                self.paging.usage.count_members(Sign::Plus, members);
            });
            journal.change = Change::None;
            journal.filed = filed;
            if !self.paging.keeps(&journal.name) {
                self.evict(number);
            }
        }
        let paging = &mut self.paging;
        self.pins.detach(&std::mem::take(&mut paging.erased));
        paging.erased_names = BTreeSet::new();
        paging.opened_groups = Vec::new();
        paging.files = Some(files);
        paging.end = self.next_number;
        paging.version += 1;
    }
}

/// The unsorted entries of a new file. Of two with the same key, the first counts.
#[derive(Default)]
pub(super) struct Changes {
    bytes: Vec<u8>,
    /// The start of the key, the start of the value, and the end.
    entries: Vec<[usize; 3]>,
}

impl Changes {
    fn add(&mut self, key: &[u8], value: impl FnOnce(&mut Vec<u8>)) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(key);
        value(&mut self.bytes);
        self.entries
            .push([start, start + key.len(), self.bytes.len()]);
    }

    pub(super) fn build(self, builder: &mut Builder) {
        let Self { bytes, mut entries } = self;
        entries.sort_by_key(|&[key, value, _]| &bytes[key..value]);
        entries.dedup_by_key(|&mut [key, value, _]| &bytes[key..value]);
        for [key, value, end] in entries {
            builder.add(&bytes[key..value], &bytes[value..end]);
        }
        builder.finish();
    }
}
