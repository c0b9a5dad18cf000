//! Computes the sequence of delays.

use std::time::Duration;

use treewarden_base::backoff::grown;
use treewarden_base::random::share;

use super::{BackoffConfig, Jitter};

/// A validated backoff: how the delays between attempts grow. Built by [`BackoffConfig::build`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Backoff(pub(super) BackoffConfig);

impl Backoff {
    /// Returns a new sequence of delays for one operation.
    #[must_use]
    pub fn delays(&self) -> Delays {
        Delays {
            backoff: *self,
            failures: 0,
            previous: self.0.first,
        }
    }

    /// Returns the maximum delay.
    #[must_use]
    pub fn cap(&self) -> Duration {
        self.0.cap
    }
}

/// The delays between the attempts of one operation.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Delays {
    backoff: Backoff,
    failures: u32,
    /// The previous delay, or `first` before any failure.
    previous: Duration,
}

impl Delays {
    /// Records a failure and returns the next delay, which is at most [`Backoff::cap`]. `random`
    /// must be uniform over all of `u64`.
    pub fn next(&mut self, random: u64) -> Duration {
        let BackoffConfig {
            first,
            cap,
            factor,
            jitter,
        } = self.backoff.0;
        self.failures = self.failures.saturating_add(1);
        let grown = grown(first, cap, factor, self.failures);
        let delay = match jitter {
            Jitter::None => grown,
            Jitter::Full => between(Duration::ZERO, grown, random),
            Jitter::Equal => between(grown / 2, grown, random),
            Jitter::Decorrelated => between(first, self.previous.saturating_mul(3), random),
        };
        // Apply the cap last, so that neither jitter nor rounding can exceed it.
        self.previous = delay.min(cap);
        self.previous
    }

    /// Returns the number of consecutive failures.
    #[must_use]
    pub fn failures(&self) -> u32 {
        self.failures
    }

    /// Resets the sequence to the first delay, as after a success.
    pub fn reset(&mut self) {
        *self = self.backoff.delays();
    }
}

/// Returns a uniformly distributed duration from `low` to `high`.
fn between(low: Duration, high: Duration, random: u64) -> Duration {
    let span = high.saturating_sub(low);
    low.saturating_add(span.mul_f64(share(random)))
}
