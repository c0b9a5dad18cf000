//! The decision after each failed attempt.
//!
//! [`Retry::begin`], then [`Operation::next_attempt`]; after a failure [`Operation::fail`], and by its decision wait and
//! begin the next attempt, or give up. After a success just drop the operation; so too when the caller leaves while it waits.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::config::Earns;
use super::{Class, Failed, GiveUp, Idempotency};
use crate::backoff::{Backoff, Delays};
use crate::budget::Budget;
use crate::{Dice, IdempotencyKey};

/// A retry policy. Cheap to clone; clones share the budget. Built by [`RetryConfig::build`](super::RetryConfig::build).
#[derive(Clone, Debug)]
pub struct Retry {
    pub(super) attempts_max: u32,
    pub(super) deadline: Duration,
    pub(super) attempt_timeout: Option<Duration>,
    pub(super) wait_max: Option<Duration>,
    pub(super) backoff: Backoff,
    pub(super) budget: Option<(Arc<Budget>, Earns)>,
    /// For the shell alone.
    #[cfg_attr(not(feature = "tokio"), allow(dead_code))]
    pub(super) dice: Arc<Dice>,
}

impl Retry {
    /// How many attempts it makes at most, the first included.
    #[must_use]
    pub fn attempts_max(&self) -> u32 {
        self.attempts_max
    }

    /// How long all attempts together may take.
    #[must_use]
    pub fn deadline(&self) -> Duration {
        self.deadline
    }

    /// Whether a budget limits its retries.
    #[must_use]
    pub fn has_budget(&self) -> bool {
        self.budget.is_some()
    }

    /// One operation, begun at `now`. Its first attempt counts as a request in the budget, if this policy earns.
    #[must_use]
    pub fn begin(&self, idempotency: Idempotency, now: Instant) -> Operation {
        Operation {
            idempotency,
            deadline: now + self.deadline,
            attempts: 0,
            delays: self.backoff.delays(),
            paid: None,
            retry: self.clone(),
        }
    }
}

/// One operation and its attempts.
#[derive(Clone, Debug)]
pub struct Operation {
    retry: Retry,
    idempotency: Idempotency,
    deadline: Instant,
    /// Begun so far.
    attempts: u32,
    delays: Delays,
    /// For the next attempt, until it begins.
    paid: Option<Paid>,
}

/// A retry that was taken from the budget and is not made yet. Dropped, it goes back.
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
#[allow(clippy::exhaustive_structs, reason = "released with public fields")]
pub struct Attempt {
    /// Counted from 1.
    pub number: u32,
    /// The idempotency key to send. It is the same for every attempt.
    pub key: Option<IdempotencyKey>,
    /// The time this attempt has: up to its own time-out or the deadline, whichever is sooner. To be sent along as well.
    pub time_left: Duration,
}

/// What to do after a failed attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// Wait until `at`, and begin the next attempt.
    Retry {
        /// Not before this; always before the deadline.
        at: Instant,
    },
    /// Do not try again.
    GiveUp(GiveUp),
}

impl Operation {
    /// Brings the deadline forward to that of the caller. A later one changes nothing.
    #[must_use]
    pub fn not_after(mut self, deadline: Instant) -> Self {
        self.deadline = self.deadline.min(deadline);
        self
    }

    /// Attempts begun so far.
    #[must_use]
    pub fn attempts(&self) -> u32 {
        self.attempts
    }

    /// The attempt to make at `now`; an error once the deadline has come, with nothing changed.
    pub fn next_attempt(&mut self, now: Instant) -> Result<Attempt, GiveUp> {
        let until_deadline = self.deadline.saturating_duration_since(now);
        if until_deadline.is_zero() {
            return Err(GiveUp::Deadline);
        }
        self.attempts += 1;
        match (self.paid.take(), &self.retry.budget) {
            (Some(paid), _) => paid.spend(),
            (None, Some((budget, Earns::Yes))) if self.attempts == 1 => budget.deposit(now),
            (None, _) => {}
        }
        let time_out = self.retry.attempt_timeout.unwrap_or(Duration::MAX);
        Ok(Attempt {
            number: self.attempts,
            key: self.idempotency.key(),
            time_left: until_deadline.min(time_out),
        })
    }

    /// Decides what follows a failed attempt. `random`, uniform over all of `u64`, is for the jitter.
    ///
    /// The checks that cost nothing come first, and a token is spent only on a retry that will be
    /// made.
    pub fn fail(&mut self, failed: impl Into<Failed>, now: Instant, random: u64) -> Decision {
        let Failed { class, retry_after } = failed.into();
        match class {
            Class::Permanent => return Decision::GiveUp(GiveUp::Permanent),
            Class::MaybeHandled if self.idempotency == Idempotency::No => {
                return Decision::GiveUp(GiveUp::NotIdempotent);
            }
            Class::MaybeHandled | Class::NotHandled => {}
        }
        if self.attempts >= self.retry.attempts_max {
            return Decision::GiveUp(GiveUp::AttemptsExhausted);
        }
        let asked = retry_after.unwrap_or(Duration::ZERO);
        let wait = asked.saturating_add(self.delays.next(random));
        if self.retry.wait_max.is_some_and(|wait_max| wait > wait_max) {
            return Decision::GiveUp(GiveUp::WaitTooLong);
        }
        // A time beyond what an instant holds is beyond the deadline.
        let Some(at) = now.checked_add(wait).filter(|at| *at < self.deadline) else {
            return Decision::GiveUp(GiveUp::Deadline);
        };
        if let Some((budget, _)) = &self.retry.budget {
            if budget.withdraw(now).is_err() {
                return Decision::GiveUp(GiveUp::BudgetExhausted);
            }
            self.paid = Some(Paid {
                budget: Some(budget.clone()),
                at: now,
            });
        }
        Decision::Retry { at }
    }
}
