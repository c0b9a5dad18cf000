//! Waiting for a condition, with a deadline that only a hung test reaches.
//!
//! The async helpers use tokio's clock, so they also work with paused time.

use std::future::IntoFuture;
use std::panic::Location;
use std::time::Duration;

/// How long a helper waits before it fails the test. It is far longer than a busy machine needs.
pub const DEADLINE: Duration = Duration::from_secs(120);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Returns the output of `future`, or panics if it is not ready by the [`DEADLINE`].
#[track_caller]
pub fn soon<F: IntoFuture>(future: F) -> impl Future<Output = F::Output> {
    with_deadline("a future", future.into_future())
}

/// Waits until `condition` is true. The panic at the [`DEADLINE`] names `what`.
#[track_caller]
pub fn until(what: &str, mut condition: impl FnMut() -> bool) -> impl Future<Output = ()> {
    with_deadline(what, async move {
        while !condition() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    })
}

/// Waits until the async `condition` is true. The panic at the [`DEADLINE`] names `what`.
#[track_caller]
pub fn until_async(
    what: &str,
    mut condition: impl AsyncFnMut() -> bool,
) -> impl Future<Output = ()> {
    with_deadline(what, async move {
        while !condition().await {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    })
}

/// Calls `poll` until it returns a value. The panic at the [`DEADLINE`] names `what`.
#[track_caller]
pub fn until_some<T>(
    what: &str,
    mut poll: impl AsyncFnMut() -> Option<T>,
) -> impl Future<Output = T> {
    with_deadline(what, async move {
        loop {
            if let Some(value) = poll().await {
                return value;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    })
}

/// Blocks the thread until `condition` is true. The panic at the [`DEADLINE`] names `what`.
#[track_caller]
pub fn until_blocking(what: &str, mut condition: impl FnMut() -> bool) {
    let start = std::time::Instant::now();
    while !condition() {
        assert!(start.elapsed() < DEADLINE, "timed out waiting for: {what}");
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Records the caller's location now, because `#[track_caller]` does not apply inside a future.
#[track_caller]
fn with_deadline<F: Future>(what: &str, future: F) -> impl Future<Output = F::Output> {
    let caller = Location::caller();
    async move {
        match tokio::time::timeout(DEADLINE, future).await {
            Ok(output) => output,
            Err(_) => panic!("{caller}: timed out waiting for: {what}"),
        }
    }
}
