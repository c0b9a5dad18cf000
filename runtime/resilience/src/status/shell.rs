//! Reads the current status of a policy, using tokio's clock.

use tokio::time::Instant;

use super::{Status, Watched};

impl Watched {
    /// Returns the current status, or `None` if the policy was dropped.
    #[must_use]
    pub fn status_now(&self) -> Option<Status> {
        self.status(Instant::now().into_std())
    }
}
