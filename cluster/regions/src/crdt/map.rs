//! [`Map`]: an observed-remove map without tombstones. Sets and registers are made of it.
//!
//! Each write has a *dot*, which no other one has. A dot that one side has seen and no longer holds was removed or written over there, so the other side drops it
//! too.

use std::borrow::Borrow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Convergent, Replica, VersionVector};

/// Values by key. A removal or a write replaces what its replica had seen of that key, and nothing else.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Map<K: Ord, V> {
    /// At least one write for each key, in the order of their dots.
    entries: BTreeMap<K, Vec<(Dot, V)>>,
    seen: VersionVector,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Dot {
    /// Lamport's: higher than all that its replica had seen.
    time: u64,
    replica: Replica,
}

impl Dot {
    fn is_in(self, seen: &VersionVector) -> bool {
        self.time <= seen.get(self.replica)
    }
}

impl<K: Ord, V> Map<K, V> {
    /// Writes a value, in the place of all that are known here for its key.
    pub fn insert(&mut self, by: Replica, key: K, value: V) {
        let time = self.seen.0.values().max().map_or(1, |latest| latest + 1);
        self.seen.raise(by, time);
        self.entries
            .insert(key, vec![(Dot { time, replica: by }, value)]);
    }

    /// Removes a key, and says whether it was there. It comes back if another replica has written to it meanwhile.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.entries.remove(key).is_some()
    }

    /// Removes all keys that are known here.
    pub fn clear(&mut self) {
        self.entries.clear();
    }

    /// The value of a key. Of [several](Self::get_all), every replica picks the same one, which need not be the latest by the time of day.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.get_all(key).last()
    }

    /// All values of a key: more than one after writes that knew nothing of each other.
    pub fn get_all<'m, Q: Ord + ?Sized>(
        &'m self,
        key: &Q,
    ) -> impl Iterator<Item = &'m V> + use<'m, K, V, Q>
    where
        K: Borrow<Q>,
    {
        let writes = self.entries.get(key).into_iter().flatten();
        writes.map(|(_, value)| value)
    }

    /// All keys in order, each with what [`get`](Self::get) returns.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        let entries = self.entries.iter();
        entries.filter_map(|(key, writes)| Some((key, &writes.last()?.1)))
    }

    /// How many keys there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether there is no key.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
}

impl<K: Ord, V> Default for Map<K, V> {
    fn default() -> Self {
        Self {
            entries: BTreeMap::new(),
            seen: VersionVector::default(),
        }
    }
}

impl<K: Ord + Clone, V: Clone> Convergent for Map<K, V> {
    fn merge(&mut self, other: &Self) {
        self.entries.retain(|key, writes| {
            let theirs = other.entries.get(key).map_or(&[][..], Vec::as_slice);
            writes.retain(|(dot, _)| {
                !dot.is_in(&other.seen) || theirs.iter().any(|(held, _)| held == dot)
            });
            !writes.is_empty()
        });
        for (key, theirs) in &other.entries {
            for write in theirs.iter().filter(|(dot, _)| !dot.is_in(&self.seen)) {
                let writes = self.entries.entry(key.clone()).or_default();
                let place = writes.partition_point(|(dot, _)| *dot < write.0);
                writes.insert(place, write.clone());
            }
        }
        self.seen.merge(&other.seen);
    }
}
