//! Coordinates the entity types that share the store of one range. Sans-I/O.
//!
//! Each type takes a range over and hands it off separately, but opening the store fences all types
//! on the previous owner, and closing it stops all types here.
//!
//! - No type opens the range before every type has completed its handoff.
//! - The background work starts when every type has opened the range.
//! - The last type that leaves closes the store.

use std::sync::Arc;

#[derive(Debug, Default)]
pub(super) struct Users {
    /// The fencing token of the latest ownership, to which the two counts refer.
    token: u64,
    arrived: usize,
    opened: usize,
    /// The types that have arrived and have not left, with their tokens.
    present: Vec<(Arc<str>, u64)>,
}

impl Users {
    /// Records that a type has stopped on all previous owners.
    pub(super) fn arrive(&mut self, kind: &Arc<str>, token: u64) {
        if token > self.token {
            self.token = token;
            self.arrived = 0;
            self.opened = 0;
        }
        self.arrived += usize::from(token == self.token);
        self.present.push((kind.clone(), token));
    }

    pub(super) fn have_arrived(&self, token: u64, types: usize) -> bool {
        token == self.token && self.arrived >= types
    }

    /// Records that a type has opened the range, and returns whether all types have it open.
    pub(super) fn open(&mut self, token: u64, types: usize) -> bool {
        self.opened += usize::from(token == self.token);
        token == self.token && self.opened == types && self.present.len() == types
    }

    /// Records that a type has stopped here, and returns whether all have. Types that have
    /// arrived for a later ownership do not count, because they are waiting for this one.
    pub(super) fn leave(&mut self, kind: &str) -> bool {
        let index = self.present.iter().position(|other| *other.0 == *kind);
        let token = index.map_or(u64::MAX, |index| self.present.swap_remove(index).1);
        self.present.iter().all(|other| other.1 > token)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_abandoned_ownership_does_not_count_for_the_next() {
        let mut users = Users::default();
        let [a, b] = ["a", "b"].map(Arc::from);
        users.arrive(&a, 5);
        assert!(users.leave("a"));
        users.arrive(&a, 6);
        users.arrive(&b, 5);
        assert!(!users.have_arrived(5, 2) && !users.have_arrived(6, 2));
        assert!(users.leave("b"));
        users.arrive(&b, 6);
        assert!(users.have_arrived(6, 2));
        assert_eq!([users.open(6, 2), users.open(6, 2)], [false, true]);
        assert!(!users.leave("b"));
        users.arrive(&b, 7);
        assert!(
            users.leave("a"),
            "the store of the earlier ownership closes"
        );
    }
}
