//! The configuration of a retry budget.

use std::time::Duration;

use super::Budget;
use crate::bounds::{Bounds, ConfigError};

/// Builds a [`Budget`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BudgetConfig {
    pub(super) ratio: f64,
    pub(super) reserve_per_second: f64,
    pub(super) window: Duration,
}

impl Default for BudgetConfig {
    /// Allows retries for 20% of the requests of the last 10 s, plus one retry per second.
    fn default() -> Self {
        Self {
            ratio: 0.2,
            reserve_per_second: 1.0,
            window: Duration::from_secs(10),
        }
    }
}

impl BudgetConfig {
    /// Sets the number of retries that each request earns, from 0 to 10.
    #[must_use]
    pub fn ratio(mut self, ratio: f64) -> Self {
        self.ratio = ratio;
        self
    }

    /// Sets the retries per second that are allowed without any requests, from 0 to a million. The
    /// reserve of a whole window may be spent in one burst.
    #[must_use]
    pub fn reserve_per_second(mut self, reserve_per_second: f64) -> Self {
        self.reserve_per_second = reserve_per_second;
        self
    }

    /// Sets how long requests and retries are counted, from 100 ms to an hour.
    #[must_use]
    pub fn window(mut self, window: Duration) -> Self {
        self.window = window;
        self
    }

    /// Validates the configuration, and creates the budget.
    pub fn build(self) -> Result<Budget, ConfigError> {
        let bounds = Bounds("budget");
        bounds.within("ratio", self.ratio, 0.0..=10.0)?;
        bounds.within("reserve_per_second", self.reserve_per_second, 0.0..=1e6)?;
        let window = Duration::from_millis(100)..=Duration::from_secs(3600);
        bounds.within("window", self.window, window)?;
        Ok(Budget::new(self))
    }
}
