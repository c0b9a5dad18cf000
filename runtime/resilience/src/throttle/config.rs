//! The configuration of client-side throttling.

use std::time::Duration;

use super::Throttle;
use crate::bounds::{Bounds, ConfigError};

pub(super) fn check_k(k: f64) -> Result<(), ConfigError> {
    Bounds("throttle").within("k", k, 1.0..=100.0).map(drop)
}

/// Builds a [`Throttle`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ThrottleConfig {
    pub(super) k: f64,
    pub(super) window: Duration,
    pub(super) probability_max: f64,
    /// The number of requests that the window needs before any is rejected.
    pub(super) requests_min: u64,
    pub(super) seed: Option<u64>,
}

impl Default for ThrottleConfig {
    /// Uses `k` = 2 and a window of 30 s, and rejects at most 90% of the requests.
    fn default() -> Self {
        Self {
            k: 2.0,
            window: Duration::from_secs(30),
            probability_max: 0.9,
            requests_min: 0,
            seed: None,
        }
    }
}

impl ThrottleConfig {
    /// Sets how many requests may be sent per accepted one before throttling starts, from 1
    /// (aggressive) to 100 (hardly ever).
    #[must_use]
    pub fn k(mut self, k: f64) -> Self {
        self.k = k;
        self
    }

    /// Sets how long requests are counted, from 1 s to an hour.
    #[must_use]
    pub fn window(mut self, window: Duration) -> Self {
        self.window = window;
        self
    }

    /// Sets the largest share of requests that is rejected locally, from 0 (none) to 1 (no cap).
    #[must_use]
    pub fn probability_max(mut self, probability_max: f64) -> Self {
        self.probability_max = probability_max;
        self
    }

    /// Makes the choices of [`Throttle::call`](super::Throttle) repeatable; otherwise they differ
    /// in every process.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Keeps a few rejections from throttling a quiet client, whose retries must still be sent.
    #[cfg(feature = "tokio")]
    pub(crate) fn requests_min(mut self, requests_min: u64) -> Self {
        self.requests_min = requests_min;
        self
    }

    /// Validates the configuration, and creates the throttle.
    pub fn build(self) -> Result<Throttle, ConfigError> {
        let bounds = Bounds("throttle");
        check_k(self.k)?;
        let windows = Duration::from_secs(1)..=Duration::from_secs(3600);
        bounds.within("window", self.window, windows)?;
        bounds.within("probability_max", self.probability_max, 0.0..=1.0)?;
        Ok(Throttle::new(self))
    }
}
