//! [`Register`]: a multi-value register.

use serde::{Deserialize, Serialize};

use super::{Convergent, Map, Replica};

/// One value that is written over. A write replaces what its replica had seen; writes that knew nothing of each other are [all kept](Self::get_all).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Register<T>(Map<(), T>);

impl<T> Register<T> {
    /// Writes a value, in the place of all that are known here.
    pub fn set(&mut self, by: Replica, value: T) {
        self.0.insert(by, (), value);
    }

    /// Removes the values that are known here.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// The value. Of several, every replica picks the same one, which need not be the latest by the time of day.
    #[must_use]
    pub fn get(&self) -> Option<&T> {
        self.0.get(&())
    }

    /// All values, for whoever wants to choose.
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
