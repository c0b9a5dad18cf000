//! The subscriptions of an address, which follow its life without a task.
//!
//! A watcher and a drain guard for each subscription would take more memory than the subscription, and
//! would make the drain of an actor with many of them quadratic.

use std::sync::Arc;

/// What a [`Follower`] learns about its address.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Followed {
    /// A drain is about to begin. A drain guard that is attached now still delays it.
    Draining,
    /// The address may have stopped, or may accept messages again. The caller may hold locks.
    Changed,
    /// An incarnation other than the first has started.
    Restarted,
    /// The mailbox has dropped a message that it had accepted.
    Dropped,
    Gone,
}

pub(crate) trait Follower: Send + Sync {
    /// Reports an event. No lock of the address is held.
    fn tell(self: Arc<Self>, event: Followed);
    fn has_ended(&self) -> bool;
}

#[derive(Default)]
pub(super) struct Followers {
    pub(super) all: Vec<Arc<dyn Follower>>,
    /// The number of ends since the last removal.
    ended: usize,
}

impl Followers {
    pub(super) fn add(&mut self, follower: Arc<dyn Follower>) {
        // Most actors have one, and a `Vec` would start with capacity for four.
        if self.all.is_empty() {
            self.all.reserve_exact(1);
        }
        self.all.push(follower);
    }

    /// Counts an end, and removes the ended followers once they are half of all. They hold the
    /// user's values, so drop them after the lock.
    pub(super) fn note_end(&mut self) -> Vec<Arc<dyn Follower>> {
        self.ended += 1;
        if 2 * self.ended < self.all.len() {
            return Vec::new();
        }

        self.ended = 0;
        let ended = Vec::from_iter(self.all.extract_if(.., |follower| follower.has_ended()));
        self.all.shrink_to_fit();
        ended
    }
}
