//! The configuration of a bulkhead: its permits, weight limit and queue length.

use super::Bulkhead;
use crate::bounds::{Bounds, ConfigError};

pub(super) fn check_permits(permits: u32) -> Result<(), ConfigError> {
    Bounds("bulkhead")
        .within("permits", permits, 1..=1_000_000)
        .map(drop)
}

/// Builds a [`Bulkhead`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BulkheadConfig {
    pub(super) permits: u32,
    pub(crate) weight_max: Option<u64>,
    pub(super) waiting_max: u32,
}

impl BulkheadConfig {
    /// Allows at most `permits` (1 to a million) concurrent calls, without a queue and without
    /// weights.
    #[must_use]
    pub fn new(permits: u32) -> Self {
        Self {
            permits,
            weight_max: None,
            waiting_max: 0,
        }
    }

    /// Sets the maximum total weight of all permits, for example in bytes. It must be at least 1.
    #[must_use]
    pub fn weight_max(mut self, weight_max: u64) -> Self {
        self.weight_max = Some(weight_max);
        self
    }

    /// Sets the maximum number of queued callers, up to a million.
    #[must_use]
    pub fn waiting_max(mut self, waiting_max: u32) -> Self {
        self.waiting_max = waiting_max;
        self
    }

    /// Validates the configuration, and creates the pool.
    pub fn build(self) -> Result<Bulkhead, ConfigError> {
        let bounds = Bounds("bulkhead");
        check_permits(self.permits)?;
        if let Some(weight_max) = self.weight_max {
            bounds.within("weight_max", weight_max, 1..=u64::MAX)?;
        }
        bounds.within("waiting_max", self.waiting_max, 0..=1_000_000)?;
        Ok(Bulkhead::new(self))
    }
}
