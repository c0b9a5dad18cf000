//! The probability, and the count behind it.

use std::fmt;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use treewarden_base::random::share;
use treewarden_base::sync::MutexExt;

use super::ThrottleConfig;
use super::config::check_k;
use crate::Dice;
use crate::bounds::ConfigError;
use crate::window::Window;

const REQUESTS: usize = 0;
const ACCEPTED: usize = 1;

/// Client-side throttling of one destination, shared by reference. Built by [`ThrottleConfig::build`]. Takes a short lock for each call.
#[derive(Debug)]
pub struct Throttle {
    config: ThrottleConfig,
    /// The bits of `k`, which can be changed.
    k: AtomicU64,
    window: Mutex<Window<2>>,
    refused: AtomicU64,
    /// For the shell alone.
    #[cfg_attr(not(feature = "tokio"), allow(dead_code))]
    pub(super) dice: Dice,
}

impl Throttle {
    pub(super) fn new(config: ThrottleConfig) -> Self {
        Self {
            config,
            k: AtomicU64::new(config.k.to_bits()),
            window: Mutex::new(Window::new(config.window)),
            refused: AtomicU64::new(0),
            dice: config.seed.map_or_else(Dice::unseeded, Dice::seeded),
        }
    }

    /// Whether to send a request at `now`. It counts as a request either way. `random` is uniform over all of `u64`.
    pub fn admit(&self, now: Instant, random: u64) -> Result<(), Throttled> {
        let mut window = self.window.locked();
        let probability = self.probability(window.sums(now));
        window.add(REQUESTS, 1, now);
        if share(random) < probability {
            self.refused.fetch_add(1, Ordering::Relaxed);
            return Err(Throttled { probability });
        }
        Ok(())
    }

    /// Records that a request that was admitted at `admitted` was cancelled before its response, so
    /// that it is not counted. Call this at most once for each request.
    pub fn cancelled(&self, admitted: Instant) {
        self.window.locked().take_back(REQUESTS, admitted);
    }

    /// The destination accepted a request: it answered anything but "overloaded", an error of its own included.
    pub fn accepted(&self, now: Instant) {
        self.window.locked().add(ACCEPTED, 1, now);
    }

    /// The probability with which the next request at `now` would be held back.
    pub fn rejection_probability(&self, now: Instant) -> f64 {
        self.probability(self.window.locked().sums(now))
    }

    /// How many requests are sent for each one accepted before any is held back.
    #[must_use]
    pub fn k(&self) -> f64 {
        f64::from_bits(self.k.load(Ordering::Relaxed))
    }

    /// Changes [`k`](Self::k), from the next request on: 1 (eager) to 100 (hardly ever).
    ///
    /// # Errors
    ///
    /// Fails if the value is out of bounds. Nothing is changed then.
    pub fn set_k(&self, k: f64) -> Result<(), ConfigError> {
        check_k(k)?;
        self.k.store(k.to_bits(), Ordering::Relaxed);
        Ok(())
    }

    /// Requests that were held back so far.
    pub(crate) fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }

    fn probability(&self, [requests, accepted]: [u64; 2]) -> f64 {
        let excess = requests as f64 - self.k() * accepted as f64;
        let probability = (excess / (requests as f64 + 1.0)).max(0.0);
        probability.min(self.config.probability_max)
    }
}

/// The request was not sent, because the destination refuses so many. Give up, or use a fallback; do not retry.
#[derive(Clone, Copy, Debug, PartialEq)]
#[allow(clippy::exhaustive_structs, reason = "released with public fields")]
pub struct Throttled {
    /// The share of requests that is held back at present.
    pub probability: f64,
}

impl fmt::Display for Throttled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let percent = self.probability * 100.0;
        write!(
            f,
            "the request was not sent: the destination is overloaded, and {percent:.0} % are held back"
        )
    }
}

impl std::error::Error for Throttled {}
