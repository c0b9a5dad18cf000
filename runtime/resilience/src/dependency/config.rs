//! The configuration of a dependency's timeout, breaker and retries.

use std::sync::Arc;
use std::time::Duration;

use super::Dependency;
use crate::bounds::{Bounds, ConfigError};
use crate::breaker::BreakerConfig;
use crate::budget::BudgetConfig;
use crate::retry::RetryConfig;

/// Builds a [`Dependency`].
#[derive(Clone, Debug)]
pub struct DependencyConfig {
    answer_time_max: Duration,
    breaker: BreakerConfig,
    retry: Option<RetryConfig>,
}

impl DependencyConfig {
    /// Creates a configuration with a timeout for each attempt, from 1 ms to an hour. Choose
    /// several times the usual latency.
    #[must_use]
    pub fn new(answer_time_max: Duration) -> Self {
        Self {
            answer_time_max,
            breaker: BreakerConfig::default(),
            retry: None,
        }
    }

    /// Sets the configuration of the circuit breaker.
    #[must_use]
    pub fn breaker(mut self, breaker: BreakerConfig) -> Self {
        self.breaker = breaker;
        self
    }

    /// Sets the retry policy. Give it a [budget](RetryConfig::budget); the default has one.
    #[must_use]
    pub fn retry(mut self, retry: RetryConfig) -> Self {
        self.retry = Some(retry);
        self
    }

    /// Validates the configuration, and creates the dependency.
    pub fn build(self) -> Result<Dependency, ConfigError> {
        let times = Duration::from_millis(1)..=Duration::from_secs(3600);
        let answer_time_max =
            Bounds("dependency").within("answer_time_max", self.answer_time_max, times)?;
        let retry = match self.retry {
            Some(retry) => retry,
            None => RetryConfig::default().budget(Arc::new(BudgetConfig::default().build()?)),
        };
        Ok(Dependency {
            answer_time_max,
            breaker: Arc::new(self.breaker.build()?),
            retry: Arc::new(retry.build()?),
        })
    }
}
