//! [`Pinned`]: the index of a running log as it was at one moment.
//!
//! Pinning copies nothing. The index saves a journal before it first changes or removes it, so the
//! memory grows only with the journals that are written while the pin exists. A pin also retains
//! the index files of its moment, and needs no further journals after the next checkpoint.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::files::Files;
use super::lookup::Page;
use super::{Filed, Index, Journal, record};
use crate::common::varint;
use crate::log::Shared;
use crate::storage::StorageError;

/// What an index keeps for its pins, by their IDs.
#[derive(Clone, Debug, Default)]
pub(super) struct Pins(BTreeMap<u64, Originals>);

#[derive(Clone, Debug)]
struct Originals {
    /// The journals from this number on are newer than the pin.
    end: u64,
    journals: BTreeMap<u64, Journal>,
    /// The tombstones at the first checkpoint after the pin. From then on, `journals` has all that
    /// differ from the pin's files.
    erased: Option<BTreeSet<u64>>,
}

impl Pins {
    /// Makes the pins independent of the index. All changed journals must have been saved.
    pub(super) fn detach(&mut self, erased: &BTreeSet<u64>) {
        for pin in self.0.values_mut() {
            pin.erased.get_or_insert_with(|| erased.clone());
        }
    }

    /// Saves a journal that is about to change.
    #[inline]
    pub(super) fn save(&mut self, number: u64, journal: &Journal) {
        for pin in self
            .0
            .values_mut()
            .filter(|pin| number < pin.end && pin.erased.is_none())
        {
            pin.journals
                .entry(number)
                .or_insert_with(|| journal.clone());
        }
    }
}

impl Shared {
    pub(crate) fn is_pinned(&self) -> bool {
        !self.index().pins.0.is_empty()
    }
}

/// It does not retain log files. Take a [`Hold`](crate::Hold) first.
pub(crate) struct Pinned {
    live: Arc<Shared>,
    id: u64,
    files: Option<Files>,
    pub(crate) position: u64,
    /// The segment that was being written.
    pub(crate) segment: u32,
}

impl Pinned {
    pub(crate) fn new(live: &Arc<Shared>) -> Self {
        let mut index = live.index();
        let id = index.pins.0.keys().next_back().map_or(0, |last| last + 1);
        let end = index.next_number;
        let journals = BTreeMap::new();
        let erased = None;
        index.pins.0.insert(
            id,
            Originals {
                end,
                journals,
                erased,
            },
        );
        Self {
            live: live.clone(),
            id,
            files: index.paging.files.clone(),
            position: index.position,
            segment: index
                .begun()
                .keys()
                .next_back()
                .copied()
                .unwrap_or_default(),
        }
    }

    /// Like [`Shared::page`], for the journals as they were.
    pub(crate) async fn page(
        &self,
        first: u64,
        visit: &mut (dyn FnMut(u64, &Journal) + Send),
    ) -> Result<Option<u64>, StorageError> {
        let filed = self.live.filed_page(self.files.clone(), first).await?;
        let index = self.live.index();
        let mut page = Page::new(self.live.page_size());
        let pin = &index.pins.0[&self.id];
        page.end = pin.end;
        page.add(
            pin.journals
                .range(first..)
                .map(|(at, journal)| (*at, journal)),
            |_| false,
        );
        if pin.erased.is_none() {
            page.add(index.journals_from(first), |_| false);
        }
        let erased = pin.erased.as_ref().unwrap_or(&index.paging.erased);
        page.add_filed(&filed, |number| erased.contains(&number));
        Ok(page.visit(visit).filter(|next| *next < pin.end))
    }

    /// Returns a log in which these journals of the pin can be found by name and read.
    pub(crate) fn excerpt(&self, journals: impl Iterator<Item = (u64, Journal)>) -> Shared {
        let mut index = Index::default();
        index.paging.files.clone_from(&self.files);
        for (number, journal) in journals {
            index.numbers.insert(journal.name.clone(), number);
            index.journals.get_or_insert_with(number, || journal);
        }
        Shared {
            index: index.into(),
            // Types are only ever added.
            types: self.live.types().clone().into(),
            is_replicated: self.live.is_replicated,
            ..Shared::new(self.live.store, self.live.reader.clone())
        }
    }
}

impl Drop for Pinned {
    fn drop(&mut self) {
        let originals = self.live.index().pins.0.remove(&self.id);
        // They are freed after the index has been unlocked.
        drop(originals);
        self.live.unpinned.notify_one();
    }
}

/// A list of journals that needs about as much memory as they need in an index file.
#[derive(Default)]
pub(crate) struct Packed {
    bytes: Vec<u8>,
    starts: Vec<usize>,
}

impl Packed {
    pub(crate) fn len(&self) -> usize {
        self.starts.len()
    }

    pub(crate) fn push(&mut self, number: u64, journal: &Journal) {
        self.starts.push(self.bytes.len());
        varint::put(&mut self.bytes, number);
        record::put_journal(&mut self.bytes, journal, Filed::Written, &journal.runs);
    }

    pub(crate) fn sort_by_name(&mut self) {
        self.bytes.shrink_to_fit();
        self.starts.shrink_to_fit();
        self.starts
            .sort_unstable_by_key(|&start| packed_name(&self.bytes[start..]));
    }

    pub(crate) fn get(&self, at: usize) -> Option<(u64, Journal)> {
        let mut bytes = &self.bytes[*self.starts.get(at)?..];
        let found = varint::take(&mut bytes).zip(record::take_journal(bytes));
        Some(found.expect("it was encoded here"))
    }

    /// Searches a sorted list.
    pub(crate) fn find(&self, name: &str) -> Option<(u64, Journal)> {
        let name_at = |&start: &usize| packed_name(&self.bytes[start..]);
        self.get(
            self.starts
                .binary_search_by_key(&Some(name.as_bytes()), name_at)
                .ok()?,
        )
    }
}

fn packed_name(mut bytes: &[u8]) -> Option<&[u8]> {
    varint::take(&mut bytes)?;
    varint::take_bytes(&mut bytes)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use treewarden_test_support::seeds::Random;

    use super::*;
    use crate::log::index::PAGE;
    use crate::storage::SimulatedDisk;
    use crate::{Expected, NewEvent, StoreOptions};

    fn content(journal: &Journal) -> impl PartialEq + use<> {
        let runs = journal
            .runs
            .iter()
            .map(|run| (run.first, run.end, run.segment));
        (
            journal.name.clone(),
            journal.last,
            journal.snapshots,
            runs.collect::<Vec<_>>(),
        )
    }

    #[tokio::test]
    async fn pin_equals_a_copy_of_the_index_but_saves_only_changed_journals() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = StoreOptions::new().inline().open(storage).await.unwrap();
        let event = NewEvent::new("added", 1, b"x");
        let mut transaction = store.transaction();
        for key in 0..3 * PAGE {
            let journal = store.journal(key.to_string());
            transaction = transaction.append(&journal, Expected::Any, &[event]);
        }
        transaction.commit().await.unwrap();
        let live = &store.inner.shared;
        let mut random = Random::new(1);
        let mut change = || {
            let journal = store.journal(random.below(4 * PAGE as u64).to_string());
            let written = match random.below(3) {
                0 => journal.delete(Expected::Any),
                1 => journal.put(Expected::Any, event),
                _ => journal.append(Expected::Any, &[event]),
            };
            written.wait().unwrap();
        };
        let mut pins = Vec::new();
        for _ in 0..2 {
            let pinned = Pinned::new(live);
            let copy = live.index().clone();
            (0..100).for_each(|_| change());
            assert!(live.index().pins.0[&pinned.id].journals.len() <= 100);
            pins.push((pinned, copy));
        }
        for (pinned, copy) in pins {
            let mut journals = Vec::new();
            let mut next = Some(0);
            while let Some(first) = next {
                let mut add = |number, journal: &Journal| journals.push((number, journal.clone()));
                next = pinned.page(first, &mut add).await.unwrap();
                (0..64).for_each(|_| change());
            }
            store.purge(Duration::ZERO).await.unwrap();
            let excerpt = pinned.excerpt(journals.into_iter());
            assert!(
                excerpt
                    .index()
                    .journals()
                    .map(content)
                    .eq(copy.journals().map(content))
            );
        }
        assert!(live.index().pins.0.is_empty());
    }
}
