//! The permit for one call, through which its outcome is reported.

use std::time::Instant;

use super::Breaker;
use super::window::Outcome;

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

    /// Records a success or a failure. `now` is called only if the time is needed.
    #[inline]
    pub fn finish(mut self, failed: bool, now: impl Fn() -> Instant) {
        let role = std::mem::replace(&mut self.role, Role::Uncounted);
        let slow = self
            .started
            .is_some_and(|started| self.breaker.is_slow(started, now()));
        let outcome = Outcome { failed, slow };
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
