//! Acquires a permit with a timeout, using tokio's clock.

use std::time::Duration;

use tokio::time::timeout;

use super::{Bulkhead, Full, Permit};

impl Bulkhead {
    /// Like [`acquire`](Bulkhead::acquire), but leaves the queue and fails after `wait_max`.
    pub async fn acquire_within(&self, weight: u64, wait_max: Duration) -> Result<Permit, Full> {
        match timeout(wait_max, self.acquire(weight)).await {
            Ok(outcome) => outcome,
            Err(_elapsed) => Err(Full::TimedOut),
        }
    }
}
