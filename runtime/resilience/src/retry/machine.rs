//! The sans-I/O state machine that decides what follows a failed attempt.
//!
//! Call [`Retry::begin`], and then [`Operation::next_attempt`]. After a failure, call
//! [`Operation::fail`], which decides whether to wait and retry or to give up. After a success or a
//! cancellation, drop the operation.

use std::borrow::Borrow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_base::attempts::Attempts;

use super::config::Earns;
use super::{Class, Failed, GiveUp, Idempotency};
use crate::backoff::{Backoff, Delays};
use crate::budget::Budget;
use crate::{Dice, IdempotencyKey};

/// A retry policy. Cheap to clone; clones share the budget. Built by
/// [`RetryConfig::build`](super::RetryConfig::build).
#[derive(Clone, Debug)]
pub struct Retry {
    pub(super) attempts_max: u32,
    pub(super) deadline: Duration,
    pub(super) attempt_timeout: Option<Duration>,
    pub(super) wait_max: Option<Duration>,
    pub(super) backoff: Backoff,
    pub(super) budget: Option<(Arc<Budget>, Earns)>,
    /// Used only by the async driver.
    #[cfg_attr(not(feature = "tokio"), allow(dead_code))]
    pub(super) dice: Arc<Dice>,
}

impl Retry {
    /// Returns the maximum number of attempts, including the first.
    #[must_use]
    pub fn attempts_max(&self) -> u32 {
        self.attempts_max
    }

    /// Returns the total time that all attempts may take.
    #[must_use]
    pub fn deadline(&self) -> Duration {
        self.deadline
    }

    /// Returns whether a budget limits the retries.
    #[must_use]
    pub fn has_budget(&self) -> bool {
        self.budget.is_some()
    }

    /// Returns the longest time that one attempt can have.
    #[cfg(feature = "tokio")]
    pub(crate) fn attempt_time_max(&self) -> Duration {
        self.deadline
            .min(self.attempt_timeout.unwrap_or(Duration::MAX))
    }

    /// Returns a random number for the jitter of the backoff.
    #[cfg(feature = "tokio")]
    pub(crate) fn roll(&self) -> u64 {
        self.dice.roll()
    }

    /// Starts an operation at `now`. Its first attempt is deposited into the budget, unless that is
    /// the shared budget of an outer layer.
    #[must_use]
    pub fn begin(&self, idempotency: Idempotency, now: Instant) -> Operation {
        Operation::begin(self.clone(), idempotency, now)
    }
}

/// One operation and its attempts. `R` is its policy, or a reference to that policy.
#[derive(Clone, Debug)]
pub struct Operation<R = Retry> {
    retry: R,
    idempotency: Idempotency,
    deadline: Instant,
    attempts: Attempts,
    /// `None` until the first failure.
    delays: Option<Delays>,
    /// The budget token for the next attempt, until that attempt starts.
    paid: Option<Paid>,
}

/// A retry that was withdrawn from the budget but not made yet. Dropping it refunds the token.
#[derive(Debug)]
struct Paid {
    budget: Option<Arc<Budget>>,
    at: Instant,
}

impl Paid {
    fn spend(mut self) {
        self.budget = None;
    }
}

impl Clone for Paid {
    /// A retry that was already withdrawn from the budget stays with the original.
    fn clone(&self) -> Self {
        Self {
            budget: None,
            at: self.at,
        }
    }
}

impl Drop for Paid {
    fn drop(&mut self) {
        if let Some(budget) = &self.budget {
            budget.give_back(self.at);
        }
    }
}

/// One attempt, about to be made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Attempt {
    /// The number of the attempt, starting at 1.
    pub number: u32,
    /// The idempotency key to send. It is the same for every attempt.
    pub key: Option<IdempotencyKey>,
    /// The time until the attempt's timeout or the deadline, whichever is sooner. Send it with the
    /// request.
    pub time_left: Duration,
}

/// What to do after a failed attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// Wait until `at`, and begin the next attempt.
    Retry {
        /// The earliest time of the next attempt. It is always before the deadline.
        at: Instant,
    },
    /// Do not try again.
    GiveUp(GiveUp),
}

impl<R: Borrow<Retry>> Operation<R> {
    #[inline]
    pub(crate) fn begin(retry: R, idempotency: Idempotency, now: Instant) -> Self {
        Self {
            idempotency,
            deadline: now + retry.borrow().deadline,
            attempts: Attempts::NONE,
            delays: None,
            paid: None,
            retry,
        }
    }

    /// Brings the deadline forward to that of the caller. A later one changes nothing.
    #[must_use]
    pub fn not_after(mut self, deadline: Instant) -> Self {
        self.deadline = self.deadline.min(deadline);
        self
    }

    /// Returns the number of attempts started so far.
    #[must_use]
    pub fn attempts(&self) -> u32 {
        self.attempts.count()
    }

    /// Returns what is known about the attempts so far, from which the error is built.
    #[cfg_attr(not(feature = "tokio"), allow(dead_code))]
    pub(crate) fn record(&self) -> Attempts {
        self.attempts
    }

    /// Records a failed attempt, without deciding what follows it.
    pub(crate) fn record_failure(&mut self, class: Class) {
        self.attempts.fail(class.effect());
    }

    /// Returns whether the deadline has passed at `now`.
    pub(crate) fn is_over(&self, now: Instant) -> bool {
        now >= self.deadline
    }

    /// Returns the time from `now` until the deadline.
    pub(crate) fn time_left(&self, now: Instant) -> Duration {
        self.deadline.saturating_duration_since(now)
    }

    /// Starts the next attempt at `now`. After the deadline, it returns an error and changes
    /// nothing.
    pub fn next_attempt(&mut self, now: Instant) -> Result<Attempt, GiveUp> {
        if self.is_over(now) {
            return Err(GiveUp::Deadline);
        }
        let retry = self.retry.borrow();
        let number = self.attempts.start();
        match (self.paid.take(), &retry.budget) {
            (Some(paid), _) => paid.spend(),
            (None, Some((budget, Earns::Yes))) if number == 1 => budget.deposit(now),
            (None, _) => {}
        }
        let time_out = retry.attempt_timeout.unwrap_or(Duration::MAX);
        Ok(Attempt {
            number,
            key: self.idempotency.key(),
            time_left: self.time_left(now).min(time_out),
        })
    }

    /// Decides what follows a failed attempt. `random`, uniform over all of `u64`, is for the
    /// jitter.
    ///
    /// The budget is checked last, so a token is withdrawn only if all other checks allow the
    /// retry.
    pub fn fail(&mut self, failed: impl Into<Failed>, now: Instant, random: u64) -> Decision {
        let failed = failed.into();
        let Failed { class, retry_after } = failed;
        self.record_failure(class);

        match class {
            Class::Permanent => return Decision::GiveUp(GiveUp::Permanent),
            _ if failed.forbids_retry() => return Decision::GiveUp(GiveUp::Forbidden),
            Class::MaybeHandled if self.idempotency == Idempotency::No => {
                return Decision::GiveUp(GiveUp::NotIdempotent);
            }
            Class::MaybeHandled | Class::NotHandled => {}
        }

        let retry = self.retry.borrow();
        if self.attempts.count() >= retry.attempts_max {
            return Decision::GiveUp(GiveUp::AttemptsExhausted);
        }

        // The backoff is added to the delay that the receiver has requested, so that callers that
        // got the same delay do not all retry at the same time.
        let requested_wait = retry_after.unwrap_or(Duration::ZERO);
        let delays = self.delays.get_or_insert_with(|| retry.backoff.delays());
        let wait = requested_wait.saturating_add(delays.next(random));
        if retry.wait_max.is_some_and(|wait_max| wait > wait_max) {
            return Decision::GiveUp(GiveUp::WaitTooLong);
        }
        // An instant that overflows is past the deadline.
        let Some(at) = now.checked_add(wait).filter(|at| *at < self.deadline) else {
            return Decision::GiveUp(GiveUp::Deadline);
        };

        if let Some((budget, _)) = &retry.budget {
            if budget.withdraw(now).is_err() {
                return Decision::GiveUp(GiveUp::BudgetExhausted);
            }

            // `next_attempt` spends the token. If the retry is never made, dropping `Paid` returns
            // the token to the budget.
            self.paid = Some(Paid {
                budget: Some(budget.clone()),
                at: now,
            });
        }

        Decision::Retry { at }
    }
}
