//! Whether handlers take so long that entities have to take turns.
//!
//! Messages for all entities of a host come through one mailbox. While handlers are quick, each is handled when it comes, and whoever stands behind a thousand
//! messages for another key waits for less than a millisecond. If they compute for long, that would be seconds. Then messages go to the queues of their
//! entities first, and entities have their turns one message at a time; so a key that floods the host fills its own queue, and waits at its own gate.
//!
//! A quick host pays for two looks at the clock in [`LOOK_MAX`] messages. It looks after each message when it is new or was slow, and half as often after
//! each look that found it quick.

use std::time::Duration;

/// Above that on average, entities take turns; below half of it, they don't any more.
const LONG: Duration = Duration::from_micros(50);
/// So many messages lie between two looks at a host that is known to be quick.
pub(super) const LOOK_MAX: u32 = 64;
/// A measurement counts for one part in so many.
const WEIGHT: u32 = 4;

#[derive(Debug)]
pub(super) struct Pace {
    average: Duration,
    is_slow: bool,
    /// How many messages lie between two looks, and how many are left.
    every: u32,
    left: u32,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            average: Duration::ZERO,
            is_slow: false,
            every: 1,
            left: 1,
        }
    }
}

impl Pace {
    /// Counts a message. Some: it is to be looked at, and stands for so many.
    #[inline]
    pub(super) fn look(&mut self) -> Option<u32> {
        self.left -= 1;
        if self.left > 0 {
            return None;
        }
        self.left = self.every;
        Some(self.every)
    }

    /// Whether entities take turns.
    #[inline]
    pub(super) fn is_slow(&self) -> bool {
        self.is_slow
    }

    /// A message took so long, without what its handler waited.
    pub(super) fn note(&mut self, took: Duration) {
        self.every = match took > LONG {
            true => 1,
            false => (2 * self.every).min(LOOK_MAX),
        };
        self.left = self.left.min(self.every);
        // One that was interrupted by the machine says little.
        let took = took.min(64 * LONG);
        self.average = (self.average * (WEIGHT - 1) + took) / WEIGHT;
        let limit = if self.is_slow { LONG / 2 } else { LONG };
        self.is_slow = self.average > limit;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entities_take_turns_from_the_second_long_handler_on_until_they_are_quick_again() {
        let mut pace = Pace::default();
        let mut note = |micros| {
            pace.note(Duration::from_micros(micros));
            pace.is_slow()
        };
        assert!(!note(0) && !note(40) && !note(150), "once is no habit");
        assert!(note(150));
        assert!(note(30), "not back and forth");
        assert_eq!(
            (0..20).map(|_| note(1)).filter(|is_slow| *is_slow).count(),
            3
        );
    }

    #[test]
    fn a_quick_host_is_looked_at_seldom_and_a_slow_one_after_each_message() {
        let mut pace = Pace::default();
        let mut looks = Vec::new();
        for message in 0..300 {
            if let Some(stands_for) = pace.look() {
                looks.push((message, stands_for));
                pace.note(Duration::from_micros(1));
            }
        }
        assert_eq!(looks[..4], [(0, 1), (1, 2), (3, 4), (7, 8)]);
        assert_eq!(looks.last(), Some(&(255, 64)));
        pace.note(Duration::from_micros(100));
        assert!(pace.look().is_some() && pace.look().is_some());
    }
}
