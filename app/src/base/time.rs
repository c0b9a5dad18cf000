//! Readings of the clocks, and the bounds of delays.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_persistence::outbox::plumbing::now_ms;

/// Longer delays are shortened to this, which every clock can represent.
pub(crate) const DELAY_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Returns whether a timeout is what remains of [`DELAY_MAX`], which stands for none.
pub(crate) fn is_endless(timeout: Duration) -> bool {
    timeout > DELAY_MAX / 2
}
/// This stands in for a timeout that the clock cannot represent.
const TIMEOUT_MAX: Duration = Duration::from_secs(30 * 365 * 24 * 3600);

pub(crate) fn deadline(timeout: Duration) -> Instant {
    Instant::now() + timeout.min(TIMEOUT_MAX)
}

/// One moment on both clocks.
#[derive(Clone, Copy)]
pub(crate) struct Now {
    pub(crate) instant: std::time::Instant,
    pub(crate) unix_ms: u64,
}

impl Now {
    pub(crate) fn read() -> Self {
        Self {
            instant: Instant::now().into_std(),
            unix_ms: now_ms(),
        }
    }
}
