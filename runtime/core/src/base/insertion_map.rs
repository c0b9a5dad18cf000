//! A map that keeps insertion order and removes by key in logarithmic time.

use std::collections::{BTreeMap, HashMap, hash_map::Entry};
use std::hash::Hash;

/// See the [module](self).
pub(crate) struct InsertionMap<K, V> {
    in_order: BTreeMap<u64, (K, V)>,
    positions: HashMap<K, u64>,
    inserted: u64,
}

impl<K, V> Default for InsertionMap<K, V> {
    fn default() -> Self {
        Self {
            in_order: BTreeMap::new(),
            positions: HashMap::new(),
            inserted: 0,
        }
    }
}

impl<K: Copy + Eq + Hash, V> InsertionMap<K, V> {
    /// Appends a value. If the key exists, returns `false` without calling `value`.
    pub(crate) fn add(&mut self, key: K, value: impl FnOnce() -> V) -> bool {
        let Entry::Vacant(vacant) = self.positions.entry(key) else {
            return false;
        };
        vacant.insert(self.inserted);
        self.in_order.insert(self.inserted, (key, value()));
        self.inserted += 1;
        true
    }

    pub(crate) fn remove(&mut self, key: K) -> Option<V> {
        let position = self.positions.remove(&key)?;
        let (_, value) = self.in_order.remove(&position)?;
        Some(value)
    }

    pub(crate) fn contains(&self, key: K) -> bool {
        self.positions.contains_key(&key)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = K> {
        self.in_order.values().map(|(key, _)| *key)
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.in_order.values().map(|(_, value)| value)
    }

    pub(crate) fn len(&self) -> usize {
        self.positions.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removal_keeps_the_order_of_other_entries() {
        let mut map = InsertionMap::default();
        for key in [3, 1, 4, 5, 9] {
            assert!(map.add(key, || key * 10));
        }
        assert!(!map.add(4, || unreachable!("it is there")));
        assert_eq!((map.remove(1), map.remove(1)), (Some(10), None));
        assert!(map.add(1, || 11), "it can come back, behind the others");
        assert_eq!(map.keys().collect::<Vec<_>>(), [3, 4, 5, 9, 1]);
        assert_eq!(
            map.values().copied().collect::<Vec<_>>(),
            [30, 40, 50, 90, 11]
        );
        assert!(map.contains(9) && !map.contains(2));
        assert_eq!(map.len(), 5);
    }
}
