//! Detects that a measurement's actors are done, with the same overhead for every system.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Notify;

/// A countdown that is reached when `size` actors have arrived, and then resets.
///
/// With ten thousand actors on one counter, cache line contention would dominate the measurement.
/// Goals can therefore be nested: a small group shares one goal, whose last arrival counts as one
/// arrival at the parent goal.
#[derive(Clone)]
pub(crate) struct Goal(Arc<Inner>);

// Use a separate cache line, so that groups do not slow each other down.
#[repr(align(64))]
struct Inner {
    left: AtomicU64,
    size: u64,
    then: Then,
}

enum Then {
    Wake(Notify),
    Arrive(Goal),
}

impl Goal {
    /// Creates a goal. `size` must be at least 1.
    pub(crate) fn new(size: u64) -> Goal {
        Goal::with(size, Then::Wake(Notify::new()))
    }

    /// Returns a goal for each of `members` actors, and the common parent goal. Up to 100 actors
    /// share one goal.
    pub(crate) fn grouped(members: usize) -> (Vec<Goal>, Goal) {
        const GROUP: usize = 100;
        let top = Goal::new(members.div_ceil(GROUP) as u64);
        let mut goals = Vec::with_capacity(members);
        while goals.len() < members {
            let size = GROUP.min(members - goals.len());
            let group = Goal::with(size as u64, Then::Arrive(top.clone()));
            goals.extend(std::iter::repeat_n(group, size));
        }
        (goals, top)
    }

    fn with(size: u64, then: Then) -> Goal {
        Goal(Arc::new(Inner {
            left: AtomicU64::new(size),
            size,
            then,
        }))
    }

    pub(crate) fn arrive(&self) {
        if self.0.left.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.0.left.store(self.0.size, Ordering::Release);
            match &self.0.then {
                Then::Wake(waiter) => waiter.notify_one(),
                Then::Arrive(above) => above.arrive(),
            }
        }
    }

    /// Waits until the goal is reached. Call it once each time, from one task at a time, and only
    /// on a top-level goal.
    pub(crate) async fn reached(&self) {
        match &self.0.then {
            Then::Wake(waiter) => waiter.notified().await,
            Then::Arrive(_) => unreachable!("only the top of grouped goals is waited for"),
        }
    }
}
