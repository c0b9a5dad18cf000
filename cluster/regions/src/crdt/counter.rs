//! [`Counter`]: a PN-counter.

use serde::{Deserialize, Serialize};

use super::{Convergent, Replica, VersionVector};

/// A counter that all replicas can increase and decrease.
///
/// It cannot enforce a bound: two replicas can each take the last item.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counter {
    added: VersionVector,
    subtracted: VersionVector,
}

impl Counter {
    /// Adds `amount`, which may be negative.
    ///
    /// # Panics
    ///
    /// Panics if the total that one replica has added, or has subtracted, exceeds `u64::MAX`.
    pub fn add(&mut self, by: Replica, amount: i64) {
        let side = if amount < 0 {
            &mut self.subtracted
        } else {
            &mut self.added
        };
        let sum = side.get(by).checked_add(amount.unsigned_abs());
        side.raise(by, sum.expect("a replica counts up to u64::MAX"));
    }

    /// Returns the sum of all changes that this replica has seen.
    #[must_use]
    pub fn value(&self) -> i128 {
        let sum = |side: &VersionVector| side.0.values().copied().map(i128::from).sum::<i128>();
        sum(&self.added) - sum(&self.subtracted)
    }
}

impl Convergent for Counter {
    fn merge(&mut self, other: &Self) {
        self.added.merge(&other.added);
        self.subtracted.merge(&other.subtracted);
    }
}
