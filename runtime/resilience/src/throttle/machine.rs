//! Counts requests, and computes the probability of rejecting one locally.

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

/// Client-side throttling of one destination, shared by reference. Built by
/// [`ThrottleConfig::build`]. Takes a short lock for each call.
#[derive(Debug)]
pub struct Throttle {
    config: ThrottleConfig,
    /// The bits of `k`, which can be changed.
    k: AtomicU64,
    window: Mutex<Window<2>>,
    refused: AtomicU64,
    /// Used only by the async driver.
    #[cfg_attr(not(feature = "tokio"), allow(dead_code))]
    dice: Dice,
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

    /// Decides whether to send a request at `now`, and counts the request in either case. `random`
    /// must be uniform over all of `u64`.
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

    /// Like [`admit`](Self::admit), but a request that is sent is counted only once it is
    /// [answered](Self::answered). Requests in flight then do not look like rejected ones.
    #[cfg(feature = "tokio")]
    pub(crate) fn check(&self, now: Instant) -> Result<(), Throttled> {
        let mut window = self.window.locked();
        let probability = self.probability(window.sums(now));
        if probability > 0.0 && share(self.dice.roll()) < probability {
            window.add(REQUESTS, 1, now);
            self.refused.fetch_add(1, Ordering::Relaxed);
            return Err(Throttled { probability });
        }
        Ok(())
    }

    /// Counts the response to a request that [`check`](Self::check) has admitted.
    #[cfg(feature = "tokio")]
    pub(crate) fn answered(&self, is_overload: bool, now: Instant) {
        let mut window = self.window.locked();
        window.add(REQUESTS, 1, now);
        window.add(ACCEPTED, u64::from(!is_overload), now);
    }

    /// Returns whether a third of the recent requests were rejected, here or by the destination. A
    /// few requests prove no lasting overload, and a throttle that is turned off reports none.
    #[cfg(feature = "tokio")]
    pub(crate) fn sees_overload(&self, now: Instant) -> bool {
        const REQUESTS_MIN: u64 = 100;
        let [requests, accepted] = self.window.locked().sums(now);
        let is_on = self.config.probability_max > 0.0;
        is_on && requests >= REQUESTS_MIN && 3 * accepted <= 2 * requests
    }

    /// Records that a request that was admitted at `admitted` was cancelled before its response, so
    /// that it is not counted. Call this at most once for each request.
    pub fn cancelled(&self, admitted: Instant) {
        self.window.locked().take_back(REQUESTS, admitted);
    }

    /// Records that the destination accepted a request. Every response other than an overload
    /// rejection counts, including other errors.
    pub fn accepted(&self, now: Instant) {
        self.window.locked().add(ACCEPTED, 1, now);
    }

    /// Returns the probability that a request at `now` is rejected locally.
    pub fn rejection_probability(&self, now: Instant) -> f64 {
        self.probability(self.window.locked().sums(now))
    }

    /// Returns how many requests may be sent per accepted one before throttling starts.
    #[must_use]
    pub fn k(&self) -> f64 {
        f64::from_bits(self.k.load(Ordering::Relaxed))
    }

    /// Changes [`k`](Self::k) for future requests, from 1 (aggressive) to 100 (hardly ever).
    ///
    /// # Errors
    ///
    /// Fails if the value is out of bounds. Nothing is changed then.
    pub fn set_k(&self, k: f64) -> Result<(), ConfigError> {
        check_k(k)?;
        self.k.store(k.to_bits(), Ordering::Relaxed);
        Ok(())
    }

    /// Returns the total number of locally rejected requests.
    pub(crate) fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }

    fn probability(&self, [requests, accepted]: [u64; 2]) -> f64 {
        // `k` is at least 1.
        if requests <= accepted || requests < self.config.requests_min {
            return 0.0;
        }
        let excess = requests as f64 - self.k() * accepted as f64;
        let probability = (excess / (requests as f64 + 1.0)).max(0.0);
        probability.min(self.config.probability_max)
    }
}

/// The request was not sent, because the destination is rejecting too many requests. Give up or use
/// a fallback, but do not retry.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Throttled {
    /// The share of requests that is currently rejected locally.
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
