//! [`GrowOnlyMap`]: convergent values by key.

use std::borrow::Borrow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Convergent;

/// Values that are convergent themselves, such as a counter for each article. Keys are never removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrowOnlyMap<K: Ord, C>(BTreeMap<K, C>);

impl<K: Ord, C: Convergent> GrowOnlyMap<K, C> {
    /// The value of a key, to be changed. A new one begins as the default.
    pub fn entry(&mut self, key: K) -> &mut C {
        self.0.entry(key).or_default()
    }

    /// The value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&C>
    where
        K: Borrow<Q>,
    {
        self.0.get(key)
    }

    /// All keys in order, with their values.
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
