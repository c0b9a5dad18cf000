//! Decides whether handlers are so slow that entities must take turns.
//!
//! The messages for all entities of a host pass through one mailbox. While handlers are fast, each
//! message is handled on arrival, and a message behind a thousand others waits less than a
//! millisecond. With slow handlers, that would be seconds. The host then moves messages to the
//! queues of their entities, and serves the entities one message at a time. A key that floods the
//! host fills its own queue, and its senders wait at its own gate.
//!
//! A new or slow host measures every message. Each fast measurement doubles the sampling interval,
//! so a fast host reads the clock only twice in [`SAMPLE_INTERVAL_MAX`] messages.
//!
//! The host of a protected entity type also measures whole turns. Tokio polls its sockets and
//! timers only once in 61 polls of busy tasks, so long turns would delay heartbeats until the node
//! loses its session. After a long turn, the following ones hand their worker to another thread.

use std::time::Duration;

/// Entities take turns above this average, and stop doing so below half of it.
const LONG: Duration = Duration::from_micros(50);
/// The longest sampling interval, in messages.
pub(super) const SAMPLE_INTERVAL_MAX: u32 = 64;
/// The inverse weight of one measurement in the moving average.
const WEIGHT: u32 = 4;
/// A measured turn starts no further handler after this time.
pub(super) const TURN_MAX: Duration = Duration::from_millis(1);
/// A turn of this length counts as a computation.
const COMPUTATION: Duration = Duration::from_millis(3);

#[derive(Debug)]
pub(super) struct Pace {
    average: Duration,
    is_slow: bool,
    /// The sampling interval, and the messages left in it.
    every: u32,
    left: u32,
    /// The number of turns that are still expected to be computations.
    computations: u32,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            average: Duration::ZERO,
            is_slow: false,
            every: 1,
            left: 1,
            computations: 0,
        }
    }
}

impl Pace {
    /// Counts a message. If it is to be sampled, returns how many messages it represents.
    #[inline]
    pub(super) fn sample(&mut self) -> Option<u32> {
        self.left -= 1;
        if self.left > 0 {
            return None;
        }
        self.left = self.every;
        Some(self.every)
    }

    /// Returns whether entities take turns.
    #[inline]
    pub(super) fn is_slow(&self) -> bool {
        self.is_slow || self.is_computing()
    }

    /// Returns whether the next turn must not keep its worker.
    #[inline]
    pub(super) fn is_computing(&self) -> bool {
        self.computations > 0
    }

    /// Records the time of a whole turn. A computation affects one turn for each of its
    /// milliseconds, so the cost stays small if the thread was only preempted.
    pub(super) fn note_turn(&mut self, took: Duration) {
        self.computations = self.computations.saturating_sub(1);
        if took >= COMPUTATION {
            self.computations = self.computations.max(took.as_millis().min(10_000) as u32);
        }
    }

    /// Records the time of a handler, without its waits.
    pub(super) fn note(&mut self, took: Duration) {
        self.every = if took > LONG {
            1
        } else {
            (2 * self.every).min(SAMPLE_INTERVAL_MAX)
        };
        self.left = self.left.min(self.every);
        // Limits the effect of a handler that the operating system has preempted.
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
    fn entities_take_turns_from_the_second_slow_handler_until_fast() {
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
    fn fast_host_is_sampled_rarely_and_slow_host_on_each_message() {
        let mut pace = Pace::default();
        let mut samples = Vec::new();
        for message in 0..300 {
            if let Some(weight) = pace.sample() {
                samples.push((message, weight));
                pace.note(Duration::from_micros(1));
            }
        }
        assert_eq!(samples[..4], [(0, 1), (1, 2), (3, 4), (7, 8)]);
        assert_eq!(samples.last(), Some(&(255, 64)));
        pace.note(Duration::from_micros(100));
        assert!(pace.sample().is_some() && pace.sample().is_some());
    }
}
