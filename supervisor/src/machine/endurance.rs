//! Predicts how many crashes a tree tolerates before a supervisor gives up, and then each
//! supervisor above it, up to the root.

use std::time::Duration;

use super::intensity::RestartLog;
use super::{Backoff, Intensity};

/// An intensity that tolerates this many consecutive failures is assumed to tolerate any number.
const FAILURES_MAX: u32 = 1000;

/// A series of consecutive crashes of one child, at the highest possible rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Crashes {
    pub(crate) count: u64,
    pub(crate) take: Duration,
}

impl Crashes {
    /// The child crashes as soon as it runs.
    pub(crate) const ONE: Crashes = Crashes {
        count: 1,
        take: Duration::ZERO,
    };

    /// Returns the crashes needed for the supervisor to give up, or `None` if it never does. Each
    /// series like `self` causes one failure of the child, which is restarted with `backoff`.
    pub(crate) fn until_given_up(
        self,
        intensity: Intensity,
        backoff: Option<&Backoff>,
    ) -> Option<Crashes> {
        let mut log = RestartLog::default();
        let mut now = Duration::ZERO;

        // If each series counts as a healthy run, every failure is the first in a row.
        let is_healthy = backoff.is_some_and(|backoff| self.take >= backoff.reset_after);
        for failure in 1..=FAILURES_MAX {
            now = now.saturating_add(self.take);
            let (in_a_row, failing_for) = if is_healthy {
                (1, Duration::ZERO)
            } else {
                (failure, now.saturating_sub(self.take))
            };
            let most_in_a_row = backoff.and_then(|backoff| backoff.max_consecutive);
            let for_long = backoff.and_then(|backoff| backoff.give_up_after);
            let gives_up = !log.admits(intensity, now)
                || most_in_a_row.is_some_and(|most| in_a_row > most)
                || for_long.is_some_and(|longest| failing_for >= longest);
            if gives_up {
                let count = self.count.saturating_mul(failure.into());
                return Some(Crashes { count, take: now });
            }
            // Jitter only shortens a delay, so the maximum jitter gives the shortest delay.
            let delay = backoff.map(|backoff| backoff.delay(in_a_row, u64::MAX));
            now = now.saturating_add(delay.unwrap_or_default());
        }
        self.until_limit_of(backoff.filter(|_| !is_healthy)?, now)
    }

    /// Continues `until_given_up` after `FAILURES_MAX` failures, which have taken `elapsed`. It
    /// assumes that the delay no longer grows.
    fn until_limit_of(self, backoff: &Backoff, elapsed: Duration) -> Option<Crashes> {
        let delay = backoff.delay(FAILURES_MAX, u64::MAX);
        let interval = self.take.saturating_add(delay);

        // These are the numbers of further failures that each limit tolerates.
        let by_count = backoff.max_consecutive;
        let by_count = by_count.map(|most| u128::from(most.saturating_sub(FAILURES_MAX)));
        let by_time = backoff.give_up_after.filter(|_| !interval.is_zero());
        let by_time = by_time.map(|longest| {
            let left = longest.saturating_sub(elapsed);
            left.as_nanos().div_ceil(interval.as_nanos())
        });
        let tolerated = u32::try_from(by_count.into_iter().chain(by_time).min()?).ok()?;

        let failures = u64::from(FAILURES_MAX) + u64::from(tolerated) + 1;
        let take = elapsed.saturating_add(interval.saturating_mul(tolerated));
        Some(Crashes {
            count: self.count.saturating_mul(failures),
            take: take.saturating_add(self.take),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn intensity(limit: u32, seconds: u32) -> Intensity {
        Intensity {
            limit,
            period: seconds * SECOND,
            ..Intensity::default()
        }
    }

    fn count(crashes: Option<Crashes>) -> Option<u64> {
        crashes.map(|crashes| crashes.count)
    }

    #[test]
    fn tolerated_crashes_multiply_at_each_level() {
        let below = Crashes::ONE.until_given_up(intensity(1, 5), None);
        assert_eq!(count(below), Some(2));
        let above = below.and_then(|below| below.until_given_up(intensity(3, 5), None));
        assert_eq!(count(above), Some(8));
        assert_eq!(
            count(Crashes::ONE.until_given_up(intensity(0, 5), None)),
            Some(1)
        );
        assert_eq!(Crashes::ONE.until_given_up(intensity(1000, 5), None), None);
    }

    #[test]
    fn long_backoff_never_exceeds_the_intensity() {
        let slow = Backoff::constant(2 * SECOND + SECOND / 10);
        assert_eq!(
            Crashes::ONE.until_given_up(intensity(5, 10), Some(&slow)),
            None
        );
        let fast = Backoff::constant(SECOND);
        let given_up = Crashes::ONE.until_given_up(intensity(5, 10), Some(&fast));
        let crashes = Crashes {
            count: 6,
            take: 5 * SECOND,
        };
        assert_eq!(given_up, Some(crashes));
        // Each series outlasts the parent's period, so the parent never gives up either.
        assert_eq!(crashes.until_given_up(intensity(1, 3), None), None);
        assert_eq!(
            count(Crashes::ONE.until_given_up(intensity(5, 10), Some(&slow.max_consecutive(7)))),
            Some(8)
        );
    }

    #[test]
    fn healthy_runs_never_exceed_the_limits_of_a_backoff() {
        let series = Crashes {
            count: 6,
            take: 5 * SECOND,
        };
        let backoff = Backoff::constant(SECOND).max_consecutive(3);
        let backoff = backoff.give_up_after(60 * SECOND);
        assert_eq!(series.until_given_up(intensity(1, 3), Some(&backoff)), None);
    }
}
