//! [`Map`]: an observed-remove map without tombstones. Sets and registers are built on it.
//!
//! Each write has a unique *dot*. If one side has seen a dot and no longer holds it, that write was
//! removed or overwritten there, so a merge drops it on the other side too.

use std::borrow::Borrow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Convergent, Replica, VersionVector};

/// An observed-remove map. A write or a removal replaces only the values that its replica has seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Map<K: Ord, V> {
    /// At least one write for each key, in the order of their dots.
    entries: BTreeMap<K, Vec<(Dot, V)>>,
    seen: VersionVector,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Dot {
    /// A Lamport timestamp, higher than all that its replica had seen.
    time: u64,
    replica: Replica,
}

impl Dot {
    fn is_in(self, seen: &VersionVector) -> bool {
        self.time <= seen.get(self.replica)
    }
}

impl<K: Ord, V> Map<K, V> {
    /// Writes a value, and replaces all values of its key that this replica has seen.
    pub fn insert(&mut self, by: Replica, key: K, value: V) {
        let time = self.seen.0.values().max().map_or(1, |latest| latest + 1);
        self.seen.raise(by, time);
        self.entries
            .insert(key, vec![(Dot { time, replica: by }, value)]);
    }

    /// Removes a key, and returns whether it existed. A concurrent write to the key restores it.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.entries.remove(key).is_some()
    }

    /// Removes all keys that this replica has seen.
    pub fn clear(&mut self) {
        self.entries.clear();
    }

    /// Returns the value of a key.
    ///
    /// If there are [several](Self::get_all), every replica picks the same one, which may not be
    /// the latest by wall-clock time.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.get_all(key).last()
    }

    /// Returns all values of a key. There are several after concurrent writes.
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

    /// Returns all keys in order, each with the value that [`get`](Self::get) returns.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        let entries = self.entries.iter();
        entries.filter_map(|(key, writes)| Some((key, &writes.last()?.1)))
    }

    /// Returns the number of keys.
    #[must_use]
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Returns whether there are no keys.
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
