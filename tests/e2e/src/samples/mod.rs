//! Sample data of every stored format: the code that writes it, and the code that verifies it.
//!
//! `tests/released/record` runs the `write` functions with the crates of a release and saves
//! the result in `tests/released/VERSION/data`. The test `released_data` runs the `verify` functions
//! on that data with the current crates. They must keep accepting the data of every release, so add
//! a new sample instead of changing one.

pub mod app;
pub mod cluster;
pub mod dump;
pub mod jobs;
pub mod regions;
pub mod sql;
pub mod steps;
pub mod store;

use std::time::{Duration, Instant};

/// Polls until `read` returns `expected`, and panics with the last value after two minutes.
async fn eventually<T: PartialEq + std::fmt::Debug>(expected: T, read: impl AsyncFn() -> T) {
    let since = Instant::now();
    loop {
        let value = read().await;
        if value == expected || since.elapsed() > Duration::from_secs(120) {
            return assert_eq!(value, expected);
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
