//! Classifies the rejections of the other policies for retries. They happen locally, so the request
//! was not handled.

use super::{Class, Failed};
use crate::breaker::Rejected;
use crate::bulkhead::Full;
use crate::limiter::Saturated;
use crate::rate::Limited;
use crate::throttle::Throttled;
use crate::timeout::DeadlineOver;

impl From<Rejected> for Failed {
    /// Not retried, because the breaker would reject the call again and the caller should fail
    /// fast. To wait instead, classify with [`Rejected::wait_for_probe`]. If the next attempt goes
    /// to another backend with its own breaker, use [`Class::NotHandled`].
    fn from(_: Rejected) -> Self {
        Class::Permanent.into()
    }
}

impl Rejected {
    /// Makes a [`retry`](crate::retry) wait until the breaker admits probes, and try again then.
    /// The caller is blocked for that long, so use this only for background work.
    ///
    /// If other calls have taken all probes, the retry waits for the breaker's `open_for`, or for
    /// its `probe_timeout` if that is shorter. Each rejection counts as an attempt, so allow more
    /// attempts if the probes can take longer than that.
    #[must_use]
    pub fn wait_for_probe(self) -> Failed {
        Failed {
            class: Class::NotHandled,
            retry_after: self.retry_after.or(self.probes_wait),
        }
    }
}

impl From<Saturated> for Failed {
    /// Safe to retry.
    fn from(_: Saturated) -> Self {
        Class::NotHandled.into()
    }
}

impl From<Throttled> for Failed {
    /// Not retried, because that would defeat the throttling.
    fn from(_: Throttled) -> Self {
        Class::Permanent.into()
    }
}

impl From<Limited> for Failed {
    /// Safe to retry when permits are available, unless the weight exceeds the burst.
    fn from(limited: Limited) -> Self {
        match limited {
            Limited::NotYet { retry_after } => Class::NotHandled.after(retry_after),
            Limited::TooHeavy { .. } => Class::Permanent.into(),
        }
    }
}

impl From<Full> for Failed {
    /// Safe to retry, unless the weight exceeds the bulkhead's maximum.
    fn from(full: Full) -> Self {
        match full {
            Full::NoRoom { .. } | Full::TimedOut => Class::NotHandled.into(),
            Full::TooHeavy { .. } => Class::Permanent.into(),
        }
    }
}

impl From<DeadlineOver> for Failed {
    /// The step may have been handled if it had started.
    fn from(over: DeadlineOver) -> Self {
        if over.begun {
            Class::MaybeHandled.into()
        } else {
            Class::NotHandled.into()
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::*;
    use crate::breaker::BreakerConfig;

    #[test]
    fn local_rejections_convert_to_their_retry_class() {
        let wait = Duration::from_secs(5);
        let breaker = BreakerConfig::default()
            .min_calls(1)
            .open_for(wait)
            .build()
            .unwrap();
        let now = Instant::now();
        breaker.try_acquire(now).unwrap().failure(now);
        let rejected = breaker.try_acquire(now).map(drop).unwrap_err();
        let table: [(Failed, Failed); 10] = [
            (rejected.into(), Class::Permanent.into()),
            (rejected.wait_for_probe(), Class::NotHandled.after(wait)),
            (
                Saturated {
                    in_flight: 9,
                    limit: 9,
                }
                .into(),
                Class::NotHandled.into(),
            ),
            (
                Throttled { probability: 0.5 }.into(),
                Class::Permanent.into(),
            ),
            (
                Limited::NotYet { retry_after: wait }.into(),
                Class::NotHandled.after(wait),
            ),
            (
                Limited::TooHeavy {
                    weight: 2,
                    burst: 1,
                }
                .into(),
                Class::Permanent.into(),
            ),
            (Full::TimedOut.into(), Class::NotHandled.into()),
            (
                Full::TooHeavy {
                    weight: 2,
                    weight_max: 1,
                }
                .into(),
                Class::Permanent.into(),
            ),
            (
                DeadlineOver { begun: false }.into(),
                Class::NotHandled.into(),
            ),
            (
                DeadlineOver { begun: true }.into(),
                Class::MaybeHandled.into(),
            ),
        ];
        for (index, (got, expected)) in table.into_iter().enumerate() {
            assert_eq!(got, expected, "row {index}");
        }
    }
}
