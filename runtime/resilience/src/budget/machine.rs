//! The accounting of a retry budget: requests deposit tokens, and retries withdraw them.

use std::fmt;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use treewarden_base::sync::MutexExt;

use super::BudgetConfig;
use crate::window::Window;

const REQUESTS: usize = 0;
const RETRIES: usize = 1;

/// A budget of retries, shared by reference. Built by [`BudgetConfig::build`].
///
/// Within any window, granted retries never exceed the reserve plus the ratio of the requests
/// counted in it. Takes a short lock for each call.
#[derive(Debug)]
pub struct Budget {
    config: BudgetConfig,
    window: Mutex<Window<2>>,
    refused: AtomicU64,
}

impl Budget {
    pub(super) fn new(config: BudgetConfig) -> Self {
        Self {
            config,
            window: Mutex::new(Window::new(config.window)),
            refused: AtomicU64::new(0),
        }
    }

    /// Counts one request. Call this once per first attempt, and only at the outermost layer.
    pub fn deposit(&self, now: Instant) {
        self.window.locked().add(REQUESTS, 1, now);
    }

    /// Withdraws one retry. If the retry is not made, [give it back](Budget::give_back).
    ///
    /// After a refusal the budget is unchanged: stop retrying, and return the error of the last
    /// attempt.
    pub fn withdraw(&self, now: Instant) -> Result<(), BudgetExhausted> {
        let mut window = self.window.locked();
        if self.allowance(window.sums(now)) < 1.0 {
            self.refused.fetch_add(1, Ordering::Relaxed);
            return Err(BudgetExhausted);
        }
        window.add(RETRIES, 1, now);
        Ok(())
    }

    /// Returns an unused retry, which was granted at `withdrawn`, so that another caller can make
    /// one. Call this at most once for each retry.
    pub fn give_back(&self, withdrawn: Instant) {
        self.window.locked().take_back(RETRIES, withdrawn);
    }

    /// Returns the number of retries that would be granted at `now`, rounded down.
    pub fn available(&self, now: Instant) -> u64 {
        self.allowance(self.window.locked().sums(now)) as u64
    }

    /// Returns whether the window that ends at `now` has any retries.
    pub(crate) fn has_recent_retries(&self, now: Instant) -> bool {
        self.window.locked().sums(now)[RETRIES] > 0
    }

    /// Returns the total number of refused retries.
    pub(crate) fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }

    /// Returns the unspent retries. The result is negative if requests expired before the retries
    /// that they paid for.
    fn allowance(&self, [requests, retries]: [u64; 2]) -> f64 {
        let reserve = self.config.reserve_per_second * self.config.window.as_secs_f64();
        // Ten deposits of 0.1 must add up to 1 despite floating-point rounding.
        let hair = 1e-9;
        reserve + requests as f64 * self.config.ratio - retries as f64 + hair
    }
}

/// Too large a share of the recent requests were retried already. Nothing was spent; do not retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(clippy::exhaustive_structs, reason = "it has no fields")]
pub struct BudgetExhausted;

impl fmt::Display for BudgetExhausted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the retry budget is exhausted: do not retry, return the last error")
    }
}

impl std::error::Error for BudgetExhausted {}
