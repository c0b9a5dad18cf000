//! What another region has of one store (pure).
//!
//! A cursor says how far the store's log was sent. That holds only as long as the other region keeps what it got. So for each replica there that has taken
//! something, one entity is remembered as a *witness*, and sent again now and then. If another replica answers for it, a store there was lost or restored, and
//! everything is sent again. It doesn't matter how the other region divides its keys among stores.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::crdt::Replica;

/// Written to the journal `$regions/KIND/REGION`. Losing it costs a repetition and nothing else.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// `None`: before the first state.
    pub(crate) cursor: Option<String>,
    /// The names of their journals.
    witnesses: BTreeMap<Replica, String>,
}

impl Progress {
    /// This replica has the state of this journal.
    pub(crate) fn taken(&mut self, journal: &str, by: Replica) {
        self.witnesses
            .entry(by)
            .or_insert_with(|| journal.to_owned());
    }

    pub(crate) fn witnesses(&self) -> impl Iterator<Item = &str> {
        self.witnesses.values().map(String::as_str)
    }

    /// Whether all that was sent is still there, if these replicas have answered for the witnesses, in their order.
    pub(crate) fn is_confirmed(&self, by: &[Replica]) -> bool {
        self.witnesses.keys().eq(by)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_that_was_replaced_is_noticed_also_if_the_new_one_has_taken_something_since() {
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
