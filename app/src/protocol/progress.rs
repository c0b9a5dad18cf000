//! The sans-I/O deduplication of messages.
//!
//! The messages of a range are numbered by its journal, and each receiver handles them in that
//! order. So one number for each receiver separates finished messages from new ones. Most receivers
//! share that number, and only the exceptions are stored. The state of a pair of ranges therefore
//! depends on the messages that are in flight or stuck, and not on the history.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Which messages from one range to another are finished: handled, or discarded by an operator.
///
/// Such a statement stays true forever. Statements can be merged in any order and any number of
/// times.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// Messages with lower IDs are finished.
    pub(crate) below: u64,
    /// The receivers for which another number applies.
    pub(crate) except: BTreeMap<String, u64>,
}

impl Progress {
    fn bound(&self, receiver: &str) -> u64 {
        self.except.get(receiver).copied().unwrap_or(self.below)
    }

    pub(crate) fn is_finished(&self, receiver: &str, id: u64) -> bool {
        id < self.bound(receiver)
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        for receiver in other.except.keys() {
            if !self.except.contains_key(receiver) {
                self.except.insert(receiver.clone(), self.below);
            }
        }
        let below = self.below.max(other.below);
        self.below = below;
        self.except.retain(|receiver, bound| {
            *bound = other.bound(receiver).max(*bound);
            *bound != below
        });
    }
}
