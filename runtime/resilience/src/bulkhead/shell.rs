//! Acquires a permit with a timeout, using tokio's clock.

use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use treewarden_base::duration::capped;

use super::{Bulkhead, Full, Permit};

impl Bulkhead {
    /// Like [`acquire`](Bulkhead::acquire), but leaves the queue and fails after `wait_max`.
    pub async fn acquire_within(&self, weight: u64, wait_max: Duration) -> Result<Permit, Full> {
        match self.take_if_free(weight) {
            Some(permit) => Ok(permit),
            None => {
                self.acquire_before(weight, Instant::now() + capped(wait_max))
                    .await
            }
        }
    }

    /// Like [`acquire_within`](Self::acquire_within), for a caller that has read the clock.
    #[doc(hidden)]
    pub async fn acquire_before(&self, weight: u64, until: Instant) -> Result<Permit, Full> {
        match timeout_at(until, self.acquire(weight)).await {
            Ok(outcome) => outcome,
            Err(_elapsed) => Err(Full::TimedOut),
        }
    }
}
