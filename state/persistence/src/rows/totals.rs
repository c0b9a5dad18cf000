//! [`Totals`]: sums over all journals of a store, which reveal lost rows. Sans-I/O.
//!
//! A journal that loses its newest entry, or its own row, looks intact. So the header has the sum
//! of the journals' *weights* for each range. A loss can only lower a weight, so losses never
//! cancel out. Later writes add the same amount to both sides, so a loss stays visible.

use super::head::Head;
use crate::log::format::varint;

/// What a sum counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Slot {
    Journals,
    /// It is 1 if rows were already missing when the sums were first computed.
    EarlierLoss,
    /// The weights in a range, or those of the journals that backups leave out.
    Range(Option<u16>),
}

impl Slot {
    pub(super) fn range(self) -> Option<u16> {
        match self {
            Self::Range(range) => range,
            _ => None,
        }
    }

    fn index(self) -> usize {
        match self {
            Self::Journals => 0,
            Self::EarlierLoss => 1,
            Self::Range(range) => range.map_or(2, |range| usize::from(range) + 3),
        }
    }

    fn at(index: usize) -> Self {
        match index {
            0 => Self::Journals,
            1 => Self::EarlierLoss,
            _ => Self::Range(index.checked_sub(3).map(|range| range as u16)),
        }
    }
}

impl Head {
    /// Returns a number that rises with the journal, and that the sweep does not change.
    pub(crate) fn weight(&self) -> u64 {
        let value = self.values().next().map_or(0, |span| span.first);
        let events = self.last_event.max(self.deleted());
        if self.has_entries {
            [self.last, self.deleted(), events, value]
                .into_iter()
                .fold(1, u64::wrapping_add)
        } else {
            1
        }
    }
}

/// How the head of one journal has changed. The numbers wrap around.
pub(super) struct Change {
    pub(super) journal: u64,
    range: Option<u16>,
    journals: u64,
    weight: u64,
}

impl Change {
    pub(super) fn new(
        range: Option<u16>,
        before: Option<Head>,
        after: Option<Head>,
    ) -> Option<Self> {
        let difference = |of: fn(&Head) -> u64| {
            after
                .as_ref()
                .map_or(0, of)
                .wrapping_sub(before.as_ref().map_or(0, of))
        };
        Some(Self {
            journal: before.or(after)?.number,
            range,
            journals: difference(|_| 1),
            weight: difference(Head::weight),
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals(Vec<u64>);

impl Totals {
    pub(crate) fn get(&self, slot: Slot) -> u64 {
        self.0.get(slot.index()).copied().unwrap_or(0)
    }

    pub(super) fn journals(&self) -> u64 {
        self.get(Slot::Journals)
            .cast_signed()
            .max(0)
            .cast_unsigned()
    }

    /// Returns the sums that are not 0.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Slot, u64)> {
        let sums = self.0.iter().enumerate().filter(|(_, sum)| **sum != 0);
        sums.map(|(index, sum)| (Slot::at(index), *sum))
    }

    pub(super) fn add(&mut self, slot: Slot, amount: u64) {
        let index = slot.index();
        self.0.resize(self.0.len().max(index + 1), 0);
        self.0[index] = self.0[index].wrapping_add(amount);
    }

    pub(super) fn apply(&mut self, change: &Change) {
        self.add(Slot::Journals, change.journals);
        self.add(Slot::Range(change.range), change.weight);
    }

    /// Encodes each run of sums as its first index, its length and its sums.
    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        let mut index = 0;
        for run in self.0.split(|sum| *sum == 0) {
            if index == 0 || !run.is_empty() {
                let numbers = [index, run.len() as u64]
                    .into_iter()
                    .chain(run.iter().copied());
                numbers.for_each(|number| varint::put(bytes, number));
            }
            index += run.len() as u64 + 1;
        }
    }

    pub(super) fn decode(mut bytes: &[u8]) -> Option<Self> {
        let mut totals = Self::default();
        while !bytes.is_empty() {
            let mut take = || varint::take(&mut bytes);
            let first = u16::try_from(take()?).ok()?;
            let length = u16::try_from(take()?).ok()?;
            for index in first..first.checked_add(length)? {
                totals.add(Slot::at(index.into()), take()?);
            }
        }
        Some(totals)
    }
}
