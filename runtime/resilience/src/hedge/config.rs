//! The configuration of hedging: attempts, delay and budget.

use std::sync::Arc;
use std::time::Duration;

use super::Hedge;
use crate::bounds::{Bounds, ConfigError};
use crate::budget::Budget;

/// How long an attempt may take before another is begun.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum HedgeDelay {
    /// A fixed delay, from 1 ms to an hour.
    Fixed(Duration),
    /// This quantile of the latencies of recent attempts.
    Percentile {
        /// The quantile, from 0.5 to 0.999.
        share: f64,
        /// The delay while fewer than 32 latencies are known, from 1 ms to an hour.
        at_first: Duration,
    },
}

/// Builds a [`Hedge`].
#[derive(Clone, Debug)]
pub struct HedgeConfig {
    pub(super) attempts_max: u32,
    pub(super) delay: HedgeDelay,
    pub(super) budget: Option<Arc<Budget>>,
}

impl Default for HedgeConfig {
    /// Allows two attempts, without a budget. The delay is the 95th percentile, and initially 100
    /// ms.
    fn default() -> Self {
        Self {
            attempts_max: 2,
            delay: HedgeDelay::Percentile {
                share: 0.95,
                at_first: Duration::from_millis(100),
            },
            budget: None,
        }
    }
}

impl HedgeConfig {
    /// Sets the maximum number of concurrent attempts, the first included: 1 (never hedge) to 8.
    #[must_use]
    pub fn attempts_max(mut self, attempts_max: u32) -> Self {
        self.attempts_max = attempts_max;
        self
    }

    /// Sets how long the latest attempt may take before another one starts.
    #[must_use]
    pub fn delay(mut self, delay: HedgeDelay) -> Self {
        self.delay = delay;
        self
    }

    /// Sets a budget, into which each operation deposits and from which each hedge withdraws. Share
    /// it with the retries to the same destination.
    #[must_use]
    pub fn budget(mut self, budget: Arc<Budget>) -> Self {
        self.budget = Some(budget);
        self
    }

    /// Validates the configuration, and creates the policy.
    pub fn build(self) -> Result<Hedge, ConfigError> {
        let bounds = Bounds("hedge");
        let delays = Duration::from_millis(1)..=Duration::from_secs(3600);
        bounds.within("attempts_max", self.attempts_max, 1..=8)?;
        match self.delay {
            HedgeDelay::Fixed(delay) => {
                bounds.within("delay", delay, delays)?;
            }
            HedgeDelay::Percentile { share, at_first } => {
                bounds.within("delay(share)", share, 0.5..=0.999)?;
                bounds.within("delay(at_first)", at_first, delays)?;
            }
        }
        Ok(Hedge::new(self))
    }
}
