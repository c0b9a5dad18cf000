//! The permit for one call, through which its outcome is reported.

use std::time::Instant;

use super::Breaker;
use super::window::Sample;

/// A permit for one call. Report the outcome with [`success`](Permit::success) or
/// [`failure`](Permit::failure).
///
/// If it is dropped without an outcome, for example by a cancelled future, the call is not counted,
/// and a probe's slot is released.
#[must_use = "a permit that is dropped counts as a call that was not made"]
#[derive(Debug)]
pub struct Permit<'a> {
    pub(super) breaker: &'a Breaker,
    pub(super) generation: u16,
    pub(super) role: Role,
    /// The start of the call, or `None` if slow calls are ignored.
    pub(super) started: Option<Instant>,
}

/// What the end of a call shows about the dependency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The dependency works, even if it rejected the request as invalid.
    Success,
    /// The dependency failed or did not answer.
    Failure,
    /// The call shows nothing, for example because a bulkhead rejected it. As a success, it would
    /// hide the failures of the other calls, and could close the breaker as a probe.
    NotCounted,
}

/// How the outcome of a call is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// It is counted in the window of a closed breaker.
    Counted,
    /// It is counted as a probe of a half-open breaker.
    Probe,
    /// It is ignored, because the breaker is forced closed or the outcome was already reported.
    Uncounted,
}

impl Permit<'_> {
    /// Records that the call succeeded, or failed through no fault of the dependency.
    #[inline]
    pub fn success(self, now: Instant) {
        self.finish(false, || now);
    }

    /// Records that the call failed.
    pub fn failure(self, now: Instant) {
        self.finish(true, || now);
    }

    /// Records the outcome of the call. A probe that is not counted leaves its slot to another call.
    pub fn report(self, outcome: Outcome, now: Instant) {
        match outcome {
            Outcome::Success => self.success(now),
            Outcome::Failure => self.failure(now),
            Outcome::NotCounted => drop(self),
        }
    }

    /// Records a success or a failure. `now` is called only if the time is needed.
    #[inline]
    pub fn finish(mut self, failed: bool, now: impl Fn() -> Instant) {
        let role = std::mem::replace(&mut self.role, Role::Uncounted);
        let slow = self
            .started
            .is_some_and(|started| self.breaker.is_slow(started, now()));
        let outcome = Sample { failed, slow };
        match role {
            Role::Counted => self.breaker.record(self.generation, outcome, now),
            Role::Probe => self.breaker.record_probe(self.generation, outcome, now()),
            Role::Uncounted => {}
        }
    }
}

impl Drop for Permit<'_> {
    #[inline]
    fn drop(&mut self) {
        if self.role == Role::Probe {
            self.breaker.return_probe(self.generation);
        }
    }
}
