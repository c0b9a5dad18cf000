//! Deadline arithmetic.

use std::fmt;
use std::time::{Duration, Instant};

use treewarden_base::duration::capped;

/// The instant after which the caller no longer waits for a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Deadline(Instant);

impl Deadline {
    /// Creates a deadline at `instant`.
    #[must_use]
    pub fn at(instant: Instant) -> Self {
        Self(instant)
    }

    /// Creates a deadline `duration` after `now`, capped at about a century.
    #[must_use]
    pub fn after(duration: Duration, now: Instant) -> Self {
        Self(now + capped(duration))
    }

    /// Returns the instant of the deadline.
    #[must_use]
    pub fn instant(self) -> Instant {
        self.0
    }

    /// Returns the remaining time at `now`, or zero after the deadline. Send this duration, less
    /// the transit time, to other processes.
    #[must_use]
    pub fn remaining(self, now: Instant) -> Duration {
        self.0.saturating_duration_since(now)
    }

    /// Returns whether the deadline has passed at `now`.
    #[must_use]
    pub fn is_over(self, now: Instant) -> bool {
        now >= self.0
    }

    /// Returns the earlier of this deadline and `now + duration`, for a step with its own timeout.
    #[must_use]
    pub fn at_most(self, duration: Duration, now: Instant) -> Self {
        self.min(Self::after(duration, now))
    }

    /// Moves the deadline earlier by `duration`, to reserve time for later steps.
    #[must_use]
    pub fn keep_back(self, duration: Duration) -> Self {
        // Some clocks cannot represent instants before boot, so go back about as far as possible.
        let mut back = duration;
        loop {
            match self.0.checked_sub(back) {
                Some(earlier) => return Self(earlier),
                None => back /= 2,
            }
        }
    }
}

/// The deadline came before the answer. If the work had begun, it may have had its effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeadlineOver {
    /// Whether the work had started. If not, the deadline had already passed, and it is safe to run
    /// the work elsewhere.
    pub begun: bool,
}

impl fmt::Display for DeadlineOver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.begun {
            "the deadline passed: the work was dropped, and may have had its effect"
        } else {
            "the deadline had passed: the work was not started"
        })
    }
}

impl std::error::Error for DeadlineOver {}
