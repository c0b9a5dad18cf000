//! [`Register`]: a multi-value register.

use serde::{Deserialize, Serialize};

use super::{Convergent, Map, Replica};

/// A multi-value register.
///
/// A write replaces the values that its replica has seen. Concurrent writes are [all
/// kept](Self::get_all).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Register<T>(Map<(), T>);

impl<T> Register<T> {
    /// Writes a value, and replaces all values that this replica has seen.
    pub fn set(&mut self, by: Replica, value: T) {
        self.0.insert(by, (), value);
    }

    /// Removes the values that this replica has seen.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns the value.
    ///
    /// If there are several, every replica picks the same one, which may not be the latest by
    /// wall-clock time.
    #[must_use]
    pub fn get(&self) -> Option<&T> {
        self.0.get(&())
    }

    /// Returns all concurrent values, so that the caller can choose one.
    pub fn get_all(&self) -> impl Iterator<Item = &T> {
        self.0.get_all(&())
    }
}

impl<T> Default for Register<T> {
    fn default() -> Self {
        Self(Map::default())
    }
}

impl<T: Clone> Convergent for Register<T> {
    fn merge(&mut self, other: &Self) {
        self.0.merge(&other.0);
    }
}
