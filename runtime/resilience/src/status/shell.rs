//! Looks at a policy now, by tokio's clock.

use tokio::time::Instant;

use super::{Status, Watched};

impl Watched {
    /// What the policy is like now; `None` once it is gone.
    #[must_use]
    pub fn status_now(&self) -> Option<Status> {
        self.status(Instant::now().into_std())
    }
}
