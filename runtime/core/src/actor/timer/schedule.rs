//! [`Schedule`]: the timers of one actor, and the order in which they are checked.
//!
//! The timers are in a slab, and their checks in a binary heap. The check of a removed timer stays
//! in the heap until it reaches the top, or until such checks are the majority. A `BTreeMap` would
//! allocate room for eleven timers, and most actors have one.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use slab::Slab;
use tokio::time::Instant;

/// A schedule with room for more timers than this frees its memory when it becomes empty.
const KEPT_MAX: usize = 16;

/// Identifies a timer in its schedule. It is never reused, and later timers have greater keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    serial: u64,
    slot: usize,
}

/// See the [module](self).
pub(super) struct Schedule<T> {
    timers: Slab<Numbered<T>>,
    checks: BinaryHeap<Reverse<Check>>,
    next_serial: u64,
}

struct Numbered<T> {
    serial: u64,
    timer: T,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Check {
    at: Instant,
    key: Key,
}

impl<T> Schedule<T> {
    pub(super) fn new() -> Self {
        Self {
            timers: Slab::with_capacity(1),
            checks: BinaryHeap::with_capacity(1),
            next_serial: 0,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.timers.is_empty()
    }

    /// Adds a timer, which has no check yet.
    pub(super) fn insert(&mut self, timer: T) -> Key {
        let serial = self.next_serial;
        self.next_serial += 1;
        let slot = self.timers.insert(Numbered { serial, timer });
        Key { serial, slot }
    }

    pub(super) fn contains(&self, key: Key) -> bool {
        holds(&self.timers, key)
    }

    pub(super) fn get_mut(&mut self, key: Key) -> Option<&mut T> {
        let numbered = self.timers.get_mut(key.slot)?;
        (numbered.serial == key.serial).then_some(&mut numbered.timer)
    }

    /// Removes a timer and its check.
    pub(super) fn remove(&mut self, key: Key) -> Option<T> {
        if !self.contains(key) {
            return None;
        }
        let removed = self.timers.remove(key.slot);

        if self.timers.is_empty() && self.timers.capacity() > KEPT_MAX {
            self.take_all();
        } else if self.checks.len() > 2 * self.timers.len() {
            let timers = &self.timers;
            self.checks.retain(|check| holds(timers, check.0.key));
        }
        Some(removed.timer)
    }

    /// Removes all timers, and frees the memory.
    pub(super) fn take_all(&mut self) -> Vec<T> {
        self.checks = BinaryHeap::new();
        let timers = std::mem::take(&mut self.timers).into_iter();
        timers.map(|(_, numbered)| numbered.timer).collect()
    }

    /// Schedules a check of a timer that has none.
    pub(super) fn check_at(&mut self, key: Key, at: Instant) {
        self.checks.push(Reverse(Check { at, key }));
    }

    /// Returns the time of the earliest check.
    pub(super) fn first_check(&mut self) -> Option<Instant> {
        loop {
            let Reverse(first) = *self.checks.peek()?;
            if self.contains(first.key) {
                return Some(first.at);
            }
            self.checks.pop();
        }
    }

    /// Removes the earliest check if it is due. Of equal ones, that of the oldest timer is first.
    pub(super) fn pop_due(&mut self, now: Instant) -> Option<Key> {
        self.first_check().filter(|at| *at <= now)?;
        self.checks.pop().map(|check| check.0.key)
    }
}

fn holds<T>(timers: &Slab<Numbered<T>>, key: Key) -> bool {
    let numbered = timers.get(key.slot);
    numbered.is_some_and(|numbered| numbered.serial == key.serial)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn cancelled_timers_hold_no_memory() {
        let now = Instant::now();
        let mut schedule = Schedule::new();
        let lasting = schedule.insert(());
        schedule.check_at(lasting, now);
        for _ in 0..1000 {
            let key = schedule.insert(());
            schedule.check_at(key, now + Duration::from_secs(1));
            schedule.remove(key);
        }
        assert!(schedule.checks.capacity() + schedule.timers.capacity() <= 8);

        let many: Vec<_> = (0..1000).map(|_| schedule.insert(())).collect();
        for key in many.into_iter().chain([lasting]) {
            assert_eq!(schedule.remove(key), Some(()));
        }
        assert_eq!(schedule.checks.capacity() + schedule.timers.capacity(), 0);

        // The new timer reuses the first slot.
        let newer = schedule.insert(());
        assert!(schedule.contains(newer) && !schedule.contains(lasting));
    }
}
