//! How long to wait before a failing child is started again.
//!
//! Delays grow exponentially with the number of consecutive failures, up to a cap. Jitter only
//! shortens a delay, so the cap is never exceeded. After a child has run for `reset_after`, its
//! delay is reset to the first one. A group restart waits for the delay of the child that failed.
//! Without a backoff a restart is immediate, as in OTP.
//!
//! A long backoff makes failures too rare to exceed the intensity, so a child could fail forever
//! unnoticed. Two limits prevent that: `max_consecutive` limits the number of consecutive failures
//! at any rate, and `give_up_after` limits how long they may continue.

use std::time::Duration;

use treewarden_base::backoff::grown;
use treewarden_base::random::share;

/// How long to wait before each restart of a child.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Backoff {
    /// The delay after the first failure.
    pub first: Duration,
    /// The longest delay.
    pub cap: Duration,
    /// The factor by which each delay grows. Values below 1 count as 1.
    pub factor: f64,
    /// The fraction of each delay that is random, from 0 (no jitter) to 1 (anywhere between zero
    /// and the full delay).
    pub jitter: f64,
    /// A child that ran for at least this long counts as healthy, and its next delay is `first`.
    pub reset_after: Duration,
    /// The supervisor gives up after more than this many consecutive failures of the child. With
    /// `None`, only the intensity limits them.
    pub max_consecutive: Option<u32>,
    /// The supervisor gives up when a child fails and has not been healthy for this long,
    /// regardless of the number of restarts. `None` disables this limit.
    pub give_up_after: Option<Duration>,
}

impl Backoff {
    /// Creates delays that double from `first` up to `cap`, with 20% jitter. They are reset to
    /// `first` once the child has run for twice the cap.
    #[must_use]
    pub fn exponential(first: Duration, cap: Duration) -> Self {
        Backoff {
            first,
            cap,
            factor: 2.0,
            jitter: 0.2,
            reset_after: cap.saturating_mul(2),
            max_consecutive: None,
            give_up_after: None,
        }
    }

    /// Creates a constant delay without jitter.
    ///
    /// A run of twice the delay counts as healthy. With a short delay, set
    /// [`reset_after`](Self::reset_after) above the length of a failing run, or
    /// [`max_consecutive`](Self::max_consecutive) and [`give_up_after`](Self::give_up_after) never
    /// apply.
    #[must_use]
    pub fn constant(delay: Duration) -> Self {
        Backoff {
            first: delay,
            cap: delay,
            factor: 1.0,
            jitter: 0.0,
            reset_after: delay.saturating_mul(2),
            max_consecutive: None,
            give_up_after: None,
        }
    }

    /// Sets the growth factor.
    #[must_use]
    pub fn factor(mut self, factor: f64) -> Self {
        self.factor = factor;
        self
    }

    /// Sets the random share of each delay, from 0 to 1.
    #[must_use]
    pub fn jitter(mut self, jitter: f64) -> Self {
        self.jitter = jitter;
        self
    }

    /// Sets how long a child must run to count as healthy. Its runs since its last failure add up,
    /// so recycling or a restart for a sibling's failure does not start this time again.
    #[must_use]
    pub fn reset_after(mut self, healthy: Duration) -> Self {
        self.reset_after = healthy;
        self
    }

    /// Gives up after more than this many failures in a row.
    #[must_use]
    pub fn max_consecutive(mut self, failures: u32) -> Self {
        self.max_consecutive = Some(failures);
        self
    }

    /// Gives up at the first failure after this long without a healthy run.
    #[must_use]
    pub fn give_up_after(mut self, unhealthy: Duration) -> Self {
        self.give_up_after = Some(unhealthy);
        self
    }

    /// Returns the delay after `failures` consecutive failures, counted from 1. `random` must be
    /// uniform over all `u64` values.
    #[must_use]
    pub fn delay(&self, failures: u32, random: u64) -> Duration {
        let full = grown(self.first, self.cap, self.factor, failures);
        let random_share = self.jitter.clamp(0.0, 1.0) * share(random);
        // A NaN jitter results in the cap.
        Duration::try_from_secs_f64(full.as_secs_f64() * (1.0 - random_share))
            .map_or(self.cap, |delay| delay.min(self.cap))
    }
}

#[cfg(test)]
mod tests {
    use treewarden_base::random::Random;

    use super::*;

    const MS: fn(u64) -> Duration = Duration::from_millis;

    #[test]
    fn delays_double_up_to_the_cap() {
        let backoff = Backoff::exponential(MS(100), MS(1000)).jitter(0.0);
        let delays: Vec<_> = (1..=6).map(|n| backoff.delay(n, 0).as_millis()).collect();
        assert_eq!(delays, [100, 200, 400, 800, 1000, 1000]);
    }

    #[test]
    fn jitter_shortens_and_never_exceeds_the_cap() {
        let backoff = Backoff::exponential(MS(100), MS(1000)).jitter(0.5);
        let mut random = Random::new(7);
        for n in 1..200 {
            let full = backoff.delay(n, 0);
            let delay = backoff.delay(n, random.next_u64());
            assert!(
                delay <= full && delay >= full / 2,
                "failure {n}: {delay:?} of {full:?}"
            );
        }
    }

    #[test]
    fn absurd_parameters_still_give_a_delay_under_the_cap() {
        for factor in [f64::NAN, f64::INFINITY, -3.0, 1e300] {
            let backoff = Backoff::exponential(MS(1), MS(50))
                .factor(factor)
                .jitter(f64::NAN);
            assert!(
                backoff.delay(u32::MAX, u64::MAX) <= MS(50),
                "factor {factor}"
            );
        }
        assert_eq!(
            Backoff::exponential(MS(0), MS(50))
                .factor(f64::INFINITY)
                .delay(9, 3),
            MS(0)
        );
    }
}
