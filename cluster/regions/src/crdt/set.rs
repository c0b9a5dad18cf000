//! [`Set`]: an add-wins observed-remove set.

use std::borrow::Borrow;

use serde::{Deserialize, Serialize};

use super::{Convergent, Map, Replica};

/// An add-wins set, whose items can be inserted and removed any number of times.
///
/// A removal undoes only the insertions that its replica has seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Set<T: Ord>(Map<T, ()>);

impl<T: Ord> Set<T> {
    /// Inserts an item.
    pub fn insert(&mut self, by: Replica, item: T) {
        self.0.insert(by, item, ());
    }

    /// Removes an item, and returns whether it existed.
    pub fn remove<Q: Ord + ?Sized>(&mut self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.0.remove(item)
    }

    /// Removes all items that this replica has seen.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns whether the set contains an item.
    pub fn contains<Q: Ord + ?Sized>(&self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.0.get(item).is_some()
    }

    /// Returns all items in order.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.0.iter().map(|(item, ())| item)
    }

    /// Returns the number of items.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether there are no items.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<T: Ord> Default for Set<T> {
    fn default() -> Self {
        Self(Map::default())
    }
}

impl<T: Ord + Clone> Convergent for Set<T> {
    fn merge(&mut self, other: &Self) {
        self.0.merge(&other.0);
    }
}
