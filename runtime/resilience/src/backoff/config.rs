//! The configuration of a backoff: growth, cap and jitter.

use std::time::Duration;

use super::Backoff;
use crate::bounds::{Bounds, ConfigError};

const HOUR: Duration = Duration::from_secs(3600);

/// The strategy for randomizing a delay. `grown` is the capped delay without jitter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Jitter {
    /// Exactly `grown`. Callers that failed together retry together.
    None,
    /// A random delay from zero to `grown`. It causes the least total work, but some attempts
    /// follow almost immediately.
    #[default]
    Full,
    /// A random delay from half of `grown` to `grown`, which guarantees a minimum pause.
    Equal,
    /// A random delay from `first` to three times the previous delay, limited by the cap. It
    /// ignores the factor.
    Decorrelated,
}

/// Builds a [`Backoff`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BackoffConfig {
    pub(super) first: Duration,
    pub(super) cap: Duration,
    pub(super) factor: f64,
    pub(super) jitter: Jitter,
}

impl Default for BackoffConfig {
    /// Starts at 100 ms and doubles up to 10 s, with full jitter.
    fn default() -> Self {
        Self {
            first: Duration::from_millis(100),
            cap: Duration::from_secs(10),
            factor: 2.0,
            jitter: Jitter::Full,
        }
    }
}

impl BackoffConfig {
    /// Sets the delay after the first failure, before jitter, up to an hour. Zero disables all
    /// delays.
    #[must_use]
    pub fn first(mut self, first: Duration) -> Self {
        self.first = first;
        self
    }

    /// Sets the maximum delay, from `first` up to 24 hours.
    #[must_use]
    pub fn cap(mut self, cap: Duration) -> Self {
        self.cap = cap;
        self
    }

    /// Sets the growth factor of the delays, from 1 (constant) to 100.
    #[must_use]
    pub fn factor(mut self, factor: f64) -> Self {
        self.factor = factor;
        self
    }

    /// Sets the jitter strategy.
    #[must_use]
    pub fn jitter(mut self, jitter: Jitter) -> Self {
        self.jitter = jitter;
        self
    }

    /// Validates the configuration, and creates the backoff.
    pub fn build(self) -> Result<Backoff, ConfigError> {
        let bounds = Bounds("backoff");
        bounds.within("first", self.first, Duration::ZERO..=HOUR)?;
        bounds.within("cap", self.cap, self.first..=24 * HOUR)?;
        bounds.within("factor", self.factor, 1.0..=100.0)?;
        Ok(Backoff(self))
    }
}
