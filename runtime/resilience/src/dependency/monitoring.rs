//! The counters, the status and the log of a dependency.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use super::Dependency;
use crate::breaker::{State, Transition};
use crate::status::{Describe, Status, Watch, Watched};

/// The totals of a dependency since it was built.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// The calls that have started, including the rejected and the cancelled ones.
    pub calls: u64,
    /// The calls that have returned an error, for any reason.
    pub failures: u64,
    /// The attempts that were made after the first one of their call.
    pub retries: u64,
    /// The attempts that ran until their timeout or a deadline.
    pub timeouts: u64,
    /// The attempts that the breaker, the throttle, the bulkhead or the rate limit rejected.
    pub rejections: u64,
}

/// The shared form of [`Counts`].
#[derive(Debug, Default)]
pub(super) struct Counters {
    pub(super) calls: AtomicU64,
    pub(super) failures: AtomicU64,
    pub(super) retries: AtomicU64,
    pub(super) timeouts: AtomicU64,
    pub(super) rejections: AtomicU64,
}

pub(super) fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

impl Dependency {
    /// Returns the totals of the calls. They are read one after the other.
    #[must_use]
    pub fn counts(&self) -> Counts {
        let counters = &self.0.counters;
        Counts {
            calls: counters.calls.load(Ordering::Relaxed),
            failures: counters.failures.load(Ordering::Relaxed),
            retries: counters.retries.load(Ordering::Relaxed),
            timeouts: counters.timeouts.load(Ordering::Relaxed),
            rejections: counters.rejections.load(Ordering::Relaxed),
        }
    }
}

impl Describe for Dependency {
    /// Returns the state of the breaker, with the [`Counts`].
    fn status(&self, now: Instant) -> Status {
        let breaker = self.breaker().status(now);
        let counts = self.counts();
        let mut status = Status::new("dependency", breaker.state, breaker.passage)
            .count("calls", counts.calls)
            .count("failures", counts.failures)
            .count("retries", counts.retries)
            .count("timeouts", counts.timeouts)
            .count("rejections", counts.rejections);
        status.since = breaker.since;
        status
    }
}

impl Watch for Dependency {
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched {
        let name = name.into();
        self.0.name.get_or_init(|| name.clone());
        let policies = Arc::downgrade(&self.0);
        Watched::new(name, move |now| {
            Some(Dependency(policies.upgrade()?).status(now))
        })
    }

    fn watch_parts(&self, name: &Arc<str>) -> Vec<Watched> {
        let mut parts = vec![
            self.breaker().watch(name.clone()),
            self.throttle().watch(name.clone()),
        ];
        parts.extend(self.bulkhead().map(|bulkhead| bulkhead.watch(name.clone())));
        parts.extend(self.rate().map(|rate| rate.watch(name.clone())));
        parts
    }
}

/// Logs that the breaker of a dependency has opened or closed.
pub(super) fn log_transition(name: Option<&Arc<str>>, transition: Transition) {
    let dependency = name.map_or("unnamed", |name| name);
    let cause = transition.cause;
    match transition.to {
        State::Open | State::ForcedOpen => tracing::warn!(
            dependency,
            ?cause,
            "the circuit breaker opened, so calls to the dependency are rejected"
        ),
        State::Closed | State::ForcedClosed => {
            tracing::info!(dependency, ?cause, "the circuit breaker closed");
        }
        State::HalfOpen => {}
    }
}
