//! Measures the latency between two cores, which strongly affects the results with two workers.
//!
//! On a virtual machine it can change: the host may move the virtual CPUs between two threads of
//! one core and two sockets.

use std::hint;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

const ROUNDS: u64 = 15;
const TRIPS: u64 = 10_000;

/// Returns the round-trip time of a cache line between two cores, in nanoseconds. Returns `None` on
/// a single core.
pub(crate) fn distance() -> Option<f64> {
    if thread::available_parallelism().ok()?.get() < 2 {
        return None;
    }
    let turn = AtomicU64::new(0);
    // One thread has the even turns, the other one the odd ones.
    let take = |number: u64| {
        while turn.load(Ordering::Acquire) != number {
            hint::spin_loop();
        }
        turn.store(number + 1, Ordering::Release);
    };
    let mut times = thread::scope(|scope| {
        scope.spawn(|| (0..ROUNDS * TRIPS).for_each(|trip| take(2 * trip + 1)));
        let round = |round| {
            let start = Instant::now();
            (round * TRIPS..(round + 1) * TRIPS).for_each(|trip| take(2 * trip));
            start.elapsed().as_nanos() as f64 / TRIPS as f64
        };
        (0..ROUNDS).map(round).collect::<Vec<f64>>()
    });
    // Use the median, because the threads may start on the same core, where each turn takes
    // milliseconds.
    times.sort_by(f64::total_cmp);
    Some(times[times.len() / 2])
}
