//! [`Pinned`]: the index of a running log as it was at one moment.
//!
//! Pinning copies nothing. The index saves a journal before it first changes or removes it, so the
//! memory grows only with the journals that are written while the pin exists.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Shared;
use super::index::{Index, Journal};

/// The number of journals that are visited each time the index is locked.
const SLICE: usize = 1024;

/// What an index keeps for its pins, by their IDs.
#[derive(Clone, Debug, Default)]
pub(super) struct Pins(BTreeMap<u64, Originals>);

#[derive(Clone, Debug)]
struct Originals {
    /// The journals from this number on are newer than the pin.
    end: u64,
    journals: BTreeMap<u64, Journal>,
}

impl Pins {
    /// Saves a journal that is about to change.
    #[inline]
    pub(super) fn save(&mut self, number: u64, journal: &Journal) {
        for pin in self.0.values_mut().filter(|pin| number < pin.end) {
            pin.journals
                .entry(number)
                .or_insert_with(|| journal.clone());
        }
    }
}

/// It does not retain files. Take a [`Hold`](super::Hold) first.
pub(crate) struct Pinned {
    live: Arc<Shared>,
    id: u64,
    pub(crate) position: u64,
    /// The segment that was being written.
    pub(crate) segment: u32,
}

impl Pinned {
    pub(crate) fn new(live: &Arc<Shared>) -> Self {
        let mut index = live.index();
        let id = index.pins.0.keys().next_back().map_or(0, |last| last + 1);
        let (end, journals) = (index.next_number, BTreeMap::new());
        index.pins.0.insert(id, Originals { end, journals });
        Self {
            live: live.clone(),
            id,
            position: index.position,
            segment: index
                .begun()
                .keys()
                .next_back()
                .copied()
                .unwrap_or_default(),
        }
    }

    /// Calls `visit` with the number and the name of each journal that had been written to. The
    /// index is not locked during the calls.
    pub(crate) fn for_each_name(&self, mut visit: impl FnMut(u64, Arc<str>)) {
        let mut first = 0;
        loop {
            let mut names = Vec::new();
            let index = self.live.index();
            let Originals { end, journals } = &index.pins.0[&self.id];
            let current = index
                .journals_from(first)
                .take_while(|(number, _)| number < end);
            let mut slice: BTreeMap<_, _> = current.take(SLICE).collect();
            // An original replaces the current journal, which may also have been removed.
            slice.extend(
                journals
                    .range(first..)
                    .take(SLICE)
                    .map(|(number, it)| (*number, it)),
            );
            if slice.is_empty() {
                return;
            }
            for (number, journal) in slice.into_iter().take(SLICE) {
                names.extend((journal.last > 0).then(|| (number, journal.name.clone())));
                first = number + 1;
            }
            drop(index);
            for (number, name) in names {
                visit(number, name);
            }
        }
    }

    /// Calls `read` with a journal as it was, while the index is locked.
    pub(crate) fn with_journal<T>(
        &self,
        number: u64,
        read: impl FnOnce(&Journal) -> T,
    ) -> Option<T> {
        let index = self.live.index();
        let Originals { end, journals } = &index.pins.0[&self.id];
        let journal = journals.get(&number).or_else(|| index.journal(number));
        journal.filter(|_| number < *end).map(read)
    }

    /// Returns a log that has only these journals, as they were.
    pub(crate) fn excerpt(&self, numbers: impl Iterator<Item = u64>) -> Shared {
        let mut index = Index::default();
        for number in numbers {
            if let Some(journal) = self.with_journal(number, Journal::clone) {
                index.define(number, journal.name.clone(), journal.home);
                *index.mention(number, 0) = journal;
            }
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
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use treewarden_test_support::seeds::Random;

    use super::*;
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
            Vec::from_iter(runs),
        )
    }

    #[tokio::test]
    async fn pin_equals_a_copy_of_the_index_but_saves_only_changed_journals() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = StoreOptions::new().inline().open(storage).await.unwrap();
        let (event, mut transaction) = (NewEvent::new("added", 1, b"x"), store.transaction());
        for key in 0..3 * SLICE {
            let journal = store.journal(key.to_string());
            transaction = transaction.append(&journal, Expected::Any, &[event]);
        }
        transaction.commit().await.unwrap();
        let (live, mut random) = (&store.inner.shared, Random::new(1));
        let mut change = || {
            let journal = store.journal(random.below(4 * SLICE as u64).to_string());
            let written = match random.below(3) {
                0 => journal.delete(Expected::Any),
                1 => journal.put(Expected::Any, event),
                _ => journal.append(Expected::Any, &[event]),
            };
            written.wait().unwrap();
        };
        let mut pins = Vec::new();
        for _ in 0..2 {
            let (pinned, copy) = (Pinned::new(live), live.index().clone());
            (0..100).for_each(|_| change());
            assert!(live.index().pins.0[&pinned.id].journals.len() <= 100);
            pins.push((pinned, copy));
        }
        for (pinned, copy) in pins {
            let mut numbers = Vec::new();
            pinned.for_each_name(|number, name| {
                assert_eq!(copy.find(&name), Some(number));
                numbers.push(number);
                if number.is_multiple_of(16) {
                    change();
                }
            });
            assert_eq!(numbers.len(), copy.len());
            store.purge(Duration::ZERO).await.unwrap();
            let excerpt = pinned.excerpt(numbers.into_iter());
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
