//! Conflict-free replicated data types (CRDTs).
//!
//! Replicas change these values without coordination, and agree once all changes are merged.
//!
//! | Type | Result of concurrent changes |
//! |---|---|
//! | [`Counter`] | All of them count. |
//! | [`Register`] | All values are kept until the next write. Every replica shows the same one. |
//! | [`Set`] | An insertion wins over a removal. |
//! | [`Map`] | Keys behave as in a set, and each value as a register. |
//! | [`GrowOnlyMap`] | The values, which are CRDTs, are merged. Keys cannot be removed. |
//!
//! No wall clock is used for ordering. Removed items leave no tombstones, because a version vector
//! records that they were seen.
//!
//! The fields of these types are stored and sent to other versions, so their encoding is stable.

mod counter;
mod grow_only;
mod map;
mod register;
mod set;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use self::counter::Counter;
pub use self::grow_only::GrowOnlyMap;
pub use self::map::Map;
pub use self::register::Register;
pub use self::set::Set;

/// A CRDT: a value that can be merged with another. For a struct of CRDTs, merge each field.
pub trait Convergent: Clone + Default {
    /// Merges `other` into this value. The merge must be commutative, associative and idempotent.
    fn merge(&mut self, other: &Self);
}

/// The id of a replica that makes changes.
///
/// A replica must make its changes sequentially and never forget one. A replica that may have lost
/// changes must continue with a new id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Replica(pub u64);

/// A version vector: an increasing number for each replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct VersionVector(BTreeMap<Replica, u64>);

impl VersionVector {
    fn get(&self, replica: Replica) -> u64 {
        self.0.get(&replica).copied().unwrap_or(0)
    }

    fn raise(&mut self, replica: Replica, to: u64) {
        if to > self.get(replica) {
            self.0.insert(replica, to);
        }
    }
}

impl Convergent for VersionVector {
    fn merge(&mut self, other: &Self) {
        for (replica, number) in &other.0 {
            self.raise(*replica, *number);
        }
    }
}
