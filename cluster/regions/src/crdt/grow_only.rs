//! [`GrowOnlyMap`]: a map of CRDTs.

use std::borrow::Borrow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Convergent;

/// A map whose values are CRDTs, such as a counter for each product. Keys are never removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrowOnlyMap<K: Ord, C>(BTreeMap<K, C>);

impl<K: Ord, C: Convergent> GrowOnlyMap<K, C> {
    /// Returns the value of a key for changing, and inserts the default if the key is new.
    pub fn entry(&mut self, key: K) -> &mut C {
        self.0.entry(key).or_default()
    }

    /// Returns the value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&C>
    where
        K: Borrow<Q>,
    {
        self.0.get(key)
    }

    /// Returns all keys in order, with their values.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&K, &C)> {
        self.0.iter()
    }
}

impl<K: Ord, C> Default for GrowOnlyMap<K, C> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord + Clone, C: Convergent> Convergent for GrowOnlyMap<K, C> {
    fn merge(&mut self, other: &Self) {
        for (key, theirs) in &other.0 {
            self.entry(key.clone()).merge(theirs);
        }
    }
}
