//! Tracks how much of one store another region has received (sans-I/O).
//!
//! A cursor records how far the store's log was sent. It is valid only while the other region keeps
//! its data. So for each remote replica that has accepted a state, one entity is remembered as a
//! *witness* and is sent again periodically. If a different replica acknowledges it, a remote store
//! was lost or restored, and all states are sent again. This works however the other region divides
//! its keys among stores.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::crdt::Replica;

/// This is stored in the journal `$regions/KIND/REGION`. Losing it only causes a resync.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// This is `None` before the first state is sent.
    pub(crate) cursor: Option<String>,
    /// The journal name of each replica's witness.
    witnesses: BTreeMap<Replica, String>,
}

impl Progress {
    /// Records that a replica has stored the state of this journal.
    pub(crate) fn taken(&mut self, journal: &str, by: Replica) {
        self.witnesses
            .entry(by)
            .or_insert_with(|| journal.to_owned());
    }

    pub(crate) fn witnesses(&self) -> impl Iterator<Item = &str> {
        self.witnesses.values().map(String::as_str)
    }

    /// Returns whether the region still has all it was sent. `by` lists the replicas that
    /// acknowledged the witnesses, in order.
    pub(crate) fn is_confirmed(&self, by: &[Replica]) -> bool {
        self.witnesses.keys().eq(by)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaced_store_is_detected_even_after_it_accepted_a_state() {
        let mut progress = Progress::default();
        progress.taken("a", Replica(1));
        progress.taken("b", Replica(1));
        progress.taken("c", Replica(2));
        assert!(progress.witnesses().eq(["a", "c"]));
        assert!(progress.is_confirmed(&[1, 2].map(Replica)));
        progress.taken("a", Replica(3));
        assert!(!progress.is_confirmed(&[3, 2, 3].map(Replica)));
    }
}
