//! Convergent replicated data types: values that several replicas change without asking each other, and that are the same everywhere once all were merged.
//!
//! | type | of changes that knew nothing of each other |
//! |---|---|
//! | [`Counter`] | all count |
//! | [`Register`] | all are kept until the next write; the same one is shown everywhere |
//! | [`Set`] | an insertion wins over a removal |
//! | [`Map`] | the same for keys, and each value is a register |
//! | [`GrowOnlyMap`] of convergent values | values are merged; keys can't be removed |
//!
//! No clock orders anything. What was removed takes no room: a version vector says that it was seen.
//!
//! Their fields are written to disks and sent to other versions, so they stay as they are.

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

/// A value that can be merged with another one. For a struct of convergent fields: merge each field.
pub trait Convergent: Clone + Default {
    /// Takes over what `other` knows. The result must depend neither on the order of merges, nor on how often one is made.
    fn merge(&mut self, other: &Self);
}

/// Who makes a change. Each has to make its changes one after the other, and never forget one; whoever may have forgotten some goes on as another replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Replica(pub u64);

/// A number for each replica that only rises.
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
