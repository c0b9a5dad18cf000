//! [`Totals`]: sums over all journals of a store, which reveal lost rows. Sans-I/O.
//!
//! A journal that loses its newest entry, or its own row, looks intact. So the header has the sum
//! of the journals' *weights* for each range. A loss can only lower a weight, so losses never
//! cancel out. Later writes add the same amount to both sides, so a loss stays visible.

use super::head::Head;
use crate::common::varint;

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

/// The sums that are not 0, in the order of their indexes. The store of one range has about three.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals(Vec<(usize, u64)>);

impl Totals {
    pub(crate) fn get(&self, slot: Slot) -> u64 {
        self.find(slot).map_or(0, |place| self.0[place].1)
    }

    fn find(&self, slot: Slot) -> Result<usize, usize> {
        let wanted = slot.index();
        self.0.binary_search_by_key(&wanted, |(index, _)| *index)
    }

    pub(super) fn journals(&self) -> u64 {
        self.get(Slot::Journals)
            .cast_signed()
            .max(0)
            .cast_unsigned()
    }

    /// Makes this a copy of `source` in its own buffer.
    pub(super) fn reset_to(&mut self, source: &Self) {
        self.0.clone_from(&source.0);
    }

    /// Returns the sums that are not 0.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Slot, u64)> {
        self.0.iter().map(|(index, sum)| (Slot::at(*index), *sum))
    }

    pub(super) fn add(&mut self, slot: Slot, amount: u64) {
        match self.find(slot) {
            Ok(place) => match self.0[place].1.wrapping_add(amount) {
                0 => _ = self.0.remove(place),
                sum => self.0[place].1 = sum,
            },
            Err(place) if amount != 0 => self.0.insert(place, (slot.index(), amount)),
            Err(_) => {}
        }
    }

    pub(super) fn apply(&mut self, change: &Change) {
        self.add(Slot::Journals, change.journals);
        self.add(Slot::Range(change.range), change.weight);
    }

    /// Encodes each run of sums as its first index, its length and its sums.
    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        // The first run starts at 0 even if it is empty, so that totals always take some bytes.
        if self.get(Slot::Journals) == 0 {
            bytes.extend([0, 0]);
        }
        for run in self.0.chunk_by(|earlier, later| earlier.0 + 1 == later.0) {
            varint::put(bytes, run[0].0 as u64);
            varint::put(bytes, run.len() as u64);
            run.iter().for_each(|(_, sum)| varint::put(bytes, *sum));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn totals_keep_only_their_sums_and_are_encoded_in_runs() {
        let encoded = |totals: &Totals| {
            let mut bytes = Vec::new();
            totals.encode(&mut bytes);
            assert_eq!(Totals::decode(&bytes).as_ref(), Some(totals));
            bytes
        };
        let mut totals = Totals::default();
        assert_eq!(encoded(&totals), [0, 0]);
        totals.add(Slot::Range(Some(101)), 8);
        totals.add(Slot::Range(Some(100)), 7);
        assert_eq!(encoded(&totals), [0, 0, 103, 2, 7, 8]);
        totals.add(Slot::Journals, 5);
        totals.add(Slot::Range(Some(100)), 7_u64.wrapping_neg());
        totals.add(Slot::Range(None), 0);
        assert_eq!(encoded(&totals), [0, 1, 5, 104, 1, 8]);
        assert_eq!(totals.0.len(), 2);
    }
}
