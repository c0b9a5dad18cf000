//! The configuration of an idempotency store: its capacity and retention time.

use std::time::Duration;

use super::IdempotencyStore;
use crate::bounds::{Bounds, ConfigError};

/// Builds an [`IdempotencyStore`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IdempotencyConfig {
    pub(super) keys_max: usize,
    pub(super) keep: Duration,
}

impl Default for IdempotencyConfig {
    /// Stores up to 10,000 keys for 24 hours.
    fn default() -> Self {
        Self {
            keys_max: 10_000,
            keep: Duration::from_secs(24 * 3600),
        }
    }
}

impl IdempotencyConfig {
    /// Sets the maximum number of keys, including operations in progress, from 1 to 100 million.
    #[must_use]
    pub fn keys_max(mut self, keys_max: usize) -> Self {
        self.keys_max = keys_max;
        self
    }

    /// Sets how long a result or an interruption is kept, from 1 ms to 30 days. It should be longer
    /// than any caller keeps retrying. For an interruption, it starts at the next
    /// [`begin`](IdempotencyStore::begin) of any key.
    #[must_use]
    pub fn keep(mut self, keep: Duration) -> Self {
        self.keep = keep;
        self
    }

    /// Validates the configuration, and creates the store, which is initially empty.
    pub fn build<A: Clone>(self) -> Result<IdempotencyStore<A>, ConfigError> {
        let bounds = Bounds("idempotency");
        bounds.within("keys_max", self.keys_max, 1..=100_000_000)?;
        let keeps = Duration::from_millis(1)..=Duration::from_secs(30 * 24 * 3600);
        bounds.within("keep", self.keep, keeps)?;
        Ok(IdempotencyStore::new(self))
    }
}
