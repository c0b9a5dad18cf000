//! [`Counter`]: a PN-counter.

use serde::{Deserialize, Serialize};

use super::{Convergent, Replica, VersionVector};

/// A number to which all replicas add. It can't keep a bound: two of them may each take the last item.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counter {
    added: VersionVector,
    subtracted: VersionVector,
}

impl Counter {
    /// Adds to it, or subtracts.
    ///
    /// # Panics
    ///
    /// If one replica has added more than `u64::MAX` in all, or subtracted that much.
    pub fn add(&mut self, by: Replica, amount: i64) {
        let side = match amount < 0 {
            true => &mut self.subtracted,
            false => &mut self.added,
        };
        let sum = side.get(by).checked_add(amount.unsigned_abs());
        side.raise(by, sum.expect("a replica counts up to u64::MAX"));
    }

    /// The sum of all that is known here.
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
