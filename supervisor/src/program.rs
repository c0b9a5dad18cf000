//! Tracks whether the whole program is shutting down.
//!
//! A termination signal applies to the process, not to one tree. Several children may wait for it,
//! and a service manager may send it to all processes of a service. After the signal, an orderly
//! exit is attributed to it, and the child is not restarted.
//!
//! Otherwise children would restart during the drain, exceed the intensity, and stop the tree while
//! it is still serving requests. A crash has another cause, so it still leads to a restart.

use std::sync::OnceLock;
#[cfg(all(unix, feature = "process"))]
use std::time::Duration;

/// The interval at which `ends_within` polls.
#[cfg(all(unix, feature = "process"))]
const LOOK: Duration = Duration::from_millis(5);

static ENDS: OnceLock<fn() -> bool> = OnceLock::new();

/// Registers the function that detects the shutdown. Until then, `ends` returns `false`.
#[cfg(feature = "signal")]
pub(crate) fn ends_when(ends: fn() -> bool) {
    // Every caller passes the same function, so a second call can be ignored.
    let _ = ENDS.set(ends);
}

pub(crate) fn ends() -> bool {
    ENDS.get().is_some_and(|ends| ends())
}

/// Returns whether the program is shutting down, or starts to within `moment`. Returns immediately
/// if no function is registered.
#[cfg(all(unix, feature = "process"))]
pub(crate) async fn ends_within(moment: Duration) -> bool {
    let begins = async {
        while !ends() {
            tokio::time::sleep(LOOK).await;
        }
    };
    ENDS.get().is_some() && tokio::time::timeout(moment, begins).await.is_ok()
}
