//! The configuration of a limiter: its algorithm, bounds and window.

use std::time::Duration;

use super::{Algorithm, Limiter};
use crate::bounds::{Bounds, ConfigError};

const LIMIT_MAX: u32 = 1_000_000;

pub(super) fn check_highest(lowest: u32, highest: u32) -> Result<(), ConfigError> {
    let checked = Bounds("limiter").within("limits(highest)", highest, lowest..=LIMIT_MAX);
    checked.map(drop)
}

/// Builds a [`Limiter`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LimiterConfig {
    pub(super) algorithm: Algorithm,
    pub(super) begin: u32,
    pub(super) lowest: u32,
    pub(super) highest: u32,
    pub(super) window: Duration,
    pub(super) window_calls_min: u32,
}

impl Default for LimiterConfig {
    /// Uses the gradient algorithm, with a limit that starts at 20 and stays between 4 and 1000. A
    /// window lasts at least 100 ms and 10 calls.
    fn default() -> Self {
        Self {
            algorithm: Algorithm::gradient(),
            begin: 20,
            lowest: 4,
            highest: 1000,
            window: Duration::from_millis(100),
            window_calls_min: 10,
        }
    }
}

impl LimiterConfig {
    /// Sets the algorithm that adapts the limit.
    #[must_use]
    pub fn algorithm(mut self, algorithm: Algorithm) -> Self {
        self.algorithm = algorithm;
        self
    }

    /// Sets the initial limit, between `lowest` and `highest`. The gradient algorithm measures its
    /// baseline first.
    #[must_use]
    pub fn begin(mut self, begin: u32) -> Self {
        self.begin = begin;
        self
    }

    /// Bounds the limit between `lowest` (at least 1) and `highest` (at most a million).
    #[must_use]
    pub fn limits(mut self, lowest: u32, highest: u32) -> Self {
        self.lowest = lowest;
        self.highest = highest;
        self
    }

    /// Sets the minimum time between two changes of the limit, from 1 ms to a minute.
    #[must_use]
    pub fn window(mut self, window: Duration) -> Self {
        self.window = window;
        self
    }

    /// Sets the minimum number of calls between two changes of the limit, from 1 to 10,000.
    #[must_use]
    pub fn window_calls_min(mut self, window_calls_min: u32) -> Self {
        self.window_calls_min = window_calls_min;
        self
    }

    /// Validates the configuration, and creates the limiter.
    pub fn build(self) -> Result<Limiter, ConfigError> {
        let bounds = Bounds("limiter");
        bounds.within("limits(lowest)", self.lowest, 1..=LIMIT_MAX)?;
        check_highest(self.lowest, self.highest)?;
        bounds.within("begin", self.begin, self.lowest..=self.highest)?;
        let windows = Duration::from_millis(1)..=Duration::from_secs(60);
        bounds.within("window", self.window, windows)?;
        bounds.within("window_calls_min", self.window_calls_min, 1..=10_000)?;
        match self.algorithm {
            Algorithm::Aimd {
                increase, decrease, ..
            } => {
                bounds.within("algorithm(increase)", increase, f64::MIN_POSITIVE..=100.0)?;
                bounds.within("algorithm(decrease)", decrease, 0.1..=0.99)?;
            }
            Algorithm::Gradient {
                tolerance,
                baseline_every,
            } => {
                let every = Duration::from_secs(1)..=Duration::from_secs(3600);
                bounds.within("algorithm(tolerance)", tolerance, 1.0..=10.0)?;
                bounds.within("algorithm(baseline_every)", baseline_every, every)?;
            }
        }
        Ok(Limiter::new(self))
    }
}
