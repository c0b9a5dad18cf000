//! The configuration of retries: attempts, timeouts, backoff and budget.

use std::sync::Arc;
use std::time::Duration;

use super::Retry;
use crate::Dice;
use crate::backoff::{Backoff, BackoffConfig};
use crate::bounds::{Bounds, ConfigError};
use crate::budget::Budget;

const DAY: Duration = Duration::from_secs(24 * 3600);
const DEFAULT_DEADLINE: Duration = Duration::from_secs(30);
const MILLISECOND: Duration = Duration::from_millis(1);

/// Builds a [`Retry`].
#[derive(Clone, Debug)]
pub struct RetryConfig {
    attempts_max: u32,
    /// `None` unless the user has set it.
    deadline: Option<Duration>,
    attempt_timeout: Option<Duration>,
    wait_max: Option<Duration>,
    backoff: Option<Backoff>,
    budget: Option<(Arc<Budget>, Earns)>,
    seed: Option<u64>,
}

/// Whether first attempts count as requests of the budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Earns {
    Yes,
    No,
}

impl Default for RetryConfig {
    /// Allows 3 attempts within 30 s, with the default backoff, no timeout per attempt, and no
    /// budget.
    fn default() -> Self {
        Self {
            attempts_max: 3,
            deadline: None,
            attempt_timeout: None,
            wait_max: None,
            backoff: None,
            budget: None,
            seed: None,
        }
    }
}

impl RetryConfig {
    /// Sets the maximum number of attempts including the first, from 1 (never retry) to 1000.
    #[must_use]
    pub fn attempts_max(mut self, attempts_max: u32) -> Self {
        self.attempts_max = attempts_max;
        self
    }

    /// Sets the total time for all attempts and the waits between them, from 1 ms to 24 hours.
    /// The default is 30 s, or four times the attempt timeout if that is longer.
    #[must_use]
    pub fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = Some(deadline);
        self
    }

    /// Derives the default deadline from the time of an attempt that has its own timeout.
    #[cfg(feature = "tokio")]
    pub(crate) fn for_attempts_of(mut self, attempt_time: Duration) -> Self {
        self.deadline.get_or_insert(default_deadline(attempt_time));
        self
    }

    /// Sets the timeout of each attempt, from 1 ms to 24 hours.
    ///
    /// An attempt that takes longer is dropped, and counts as
    /// [`Class::MaybeHandled`](super::Class::MaybeHandled). A breaker inside the attempt does not
    /// count this as a failure, so put a separate timeout inside the breaker.
    #[must_use]
    pub fn attempt_timeout(mut self, attempt_timeout: Duration) -> Self {
        self.attempt_timeout = Some(attempt_timeout);
        self
    }

    /// Sets the longest wait between two attempts, from 1 ms to 24 hours. By default, only the
    /// deadline limits it. If the wait would be longer, for example because of a receiver's
    /// `retry_after`, the operation fails immediately.
    #[must_use]
    pub fn wait_max(mut self, wait_max: Duration) -> Self {
        self.wait_max = Some(wait_max);
        self
    }

    /// Sets the backoff between attempts.
    #[must_use]
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.backoff = Some(backoff);
        self
    }

    /// Sets a budget, into which each operation deposits and from which each retry withdraws. Use
    /// this for the outermost layer that retries.
    #[must_use]
    pub fn budget(mut self, budget: Arc<Budget>) -> Self {
        self.budget = Some((budget, Earns::Yes));
        self
    }

    /// Sets the budget of an outer layer. Retries withdraw from it, but operations do not deposit.
    #[must_use]
    pub fn shared_budget(mut self, budget: Arc<Budget>) -> Self {
        self.budget = Some((budget, Earns::No));
        self
    }

    /// Makes the jitter of [`Retry::run`](super::Retry) repeatable; otherwise it differs in every
    /// process.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Validates the configuration, and creates the policy.
    pub fn build(self) -> Result<Retry, ConfigError> {
        let bounds = Bounds("retry");
        bounds.within("attempts_max", self.attempts_max, 1..=1000)?;
        let deadline = self
            .deadline
            .unwrap_or_else(|| default_deadline(self.attempt_timeout.unwrap_or_default()));
        bounds.within("deadline", deadline, MILLISECOND..=DAY)?;
        if let Some(attempt_timeout) = self.attempt_timeout {
            bounds.within("attempt_timeout", attempt_timeout, MILLISECOND..=DAY)?;
        }
        if let Some(wait_max) = self.wait_max {
            bounds.within("wait_max", wait_max, MILLISECOND..=DAY)?;
        }
        Ok(Retry {
            attempts_max: self.attempts_max,
            deadline,
            attempt_timeout: self.attempt_timeout,
            wait_max: self.wait_max,
            backoff: match self.backoff {
                Some(backoff) => backoff,
                None => BackoffConfig::default().build()?,
            },
            budget: self.budget,
            dice: Arc::new(self.seed.map_or_else(Dice::unseeded, Dice::seeded)),
        })
    }
}

/// Returns a deadline with room for three whole attempts and the waits between them.
fn default_deadline(attempt_time: Duration) -> Duration {
    attempt_time.saturating_mul(4).clamp(DEFAULT_DEADLINE, DAY)
}
