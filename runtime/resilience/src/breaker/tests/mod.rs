//! Shared helpers of the breaker's tests. `semantics` has the table-driven tests. The other modules
//! cover threads, windows, a reference model, and the async driver.
//!
//! `RUSTFLAGS="--cfg treewarden_loom" cargo test -p treewarden-resilience --lib
//! breaker::tests::loom` runs only the loom models, which check all interleavings of a few threads.

#[cfg(treewarden_loom)]
mod loom;
#[cfg(not(treewarden_loom))]
mod model;
#[cfg(not(treewarden_loom))]
mod semantics;
#[cfg(not(treewarden_loom))]
mod shell;
#[cfg(not(treewarden_loom))]
mod threads;
#[cfg(not(treewarden_loom))]
mod windows;

use std::time::Instant;

use super::*;
use crate::testing::secs;

/// Opens at 50% failures among at least four calls, for 1 s to 4 s, with three probes.
fn config() -> BreakerConfig {
    BreakerConfig::default()
        .last_calls(10)
        .min_calls(4)
        .open_for(secs(1))
        .open_for_max(secs(4))
        .probes(3)
}

/// Makes one call for each letter: `.` succeeds, `x` fails, `s` is slow, `#` is slow and fails, `-`
/// is dropped, `!` must be rejected.
#[track_caller]
fn calls(breaker: &Breaker, script: &str, now: Instant) {
    for (index, letter) in script.char_indices() {
        match (letter, breaker.try_acquire(now)) {
            ('.', Ok(permit)) => permit.success(now),
            ('x', Ok(permit)) => permit.failure(now),
            ('s', Ok(permit)) => permit.success(now + secs(2)),
            ('#', Ok(permit)) => permit.failure(now + secs(2)),
            ('-', Ok(permit)) => drop(permit),
            ('!', Err(_)) => {}
            (_, got) => panic!("call {index} of {script}: {got:?} in {breaker:?}"),
        }
    }
}

#[cfg_attr(treewarden_loom, allow(dead_code))]
#[track_caller]
fn check(config: &BreakerConfig, script: &str, expected: State) {
    let breaker = config.clone().build().unwrap();
    calls(&breaker, script, Instant::now());
    assert_eq!(breaker.state(), expected, "after {script} with {config:?}");
}

/// Returns a breaker that has just opened, and the time at which it did.
#[cfg_attr(treewarden_loom, allow(dead_code))]
fn opened(config: BreakerConfig) -> (Breaker, Instant) {
    let breaker = config.build().unwrap();
    let now = Instant::now();
    calls(&breaker, "xxxx", now);
    assert_eq!(breaker.state(), State::Open);
    (breaker, now)
}
