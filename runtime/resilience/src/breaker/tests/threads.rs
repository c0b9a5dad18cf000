//! Multi-threaded tests of the window's sums, the permits of a round, and state changes.

use std::sync::Barrier;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::thread;
use std::time::Instant;

use super::{calls, config, opened};
use crate::breaker::permit::Role;
use crate::breaker::{BreakerConfig, Counts, State};
use crate::testing::{Xorshift, ms, secs};

const THREADS: usize = 4;

/// Chooses the window of a breaker.
type Windowed = fn(BreakerConfig) -> BreakerConfig;

#[test]
fn racing_threads_get_exactly_the_configured_probes() {
    for _ in 0..200 {
        let (breaker, now) = opened(config().probes(7));
        let admitted = AtomicUsize::new(0);
        let barrier = Barrier::new(THREADS);
        thread::scope(|scope| {
            for _ in 0..THREADS {
                scope.spawn(|| {
                    barrier.wait();
                    for _ in 0..5 {
                        if let Ok(permit) = breaker.try_acquire(now + secs(1)) {
                            admitted.fetch_add(1, Ordering::Relaxed);
                            std::mem::forget(permit);
                        }
                    }
                });
            }
        });
        assert_eq!(admitted.load(Ordering::Relaxed), 7);
    }
}

/// The breaker opens only on all failures together, so one thread must see them all.
#[test]
fn concurrent_failures_open_the_breaker_with_either_window() {
    let windows: [Windowed; 2] = [
        |config| config.last_calls(64),
        |config| config.last_time(secs(10)),
    ];
    for window in windows {
        for _ in 0..300 {
            let failures = (THREADS * 4) as u32;
            let breaker = window(config()).min_calls(failures).failure_ratio(1.0);
            let breaker = breaker.build().unwrap();
            let now = Instant::now();
            let barrier = Barrier::new(THREADS);
            thread::scope(|scope| {
                for _ in 0..THREADS {
                    scope.spawn(|| {
                        barrier.wait();
                        calls(&breaker, "xxxx", now);
                    });
                }
            });
            assert_eq!(breaker.state(), State::Open, "{:?}", breaker.counts(now));
        }
    }
}

#[test]
fn the_sums_equal_the_calls_after_any_interleaving() {
    let windows: [(Windowed, u64); 2] = [
        (|config| config.last_calls(97), 97),
        (|config| config.last_time(secs(10)), 40_000),
    ];
    for (window, expected_calls) in windows {
        let breaker = window(config())
            .min_calls(90)
            .failure_ratio(1.0)
            .build()
            .unwrap();
        let now = Instant::now();
        let failed = AtomicU64::new(0);
        thread::scope(|scope| {
            for seed in 1..=THREADS as u64 {
                let breaker = &breaker;
                let failed = &failed;
                scope.spawn(move || {
                    let mut random = Xorshift::new(seed);
                    for _ in 0..10_000 {
                        let fails = random.chance(0.4);
                        failed.fetch_add(u64::from(fails), Ordering::Relaxed);
                        breaker.try_acquire(now).unwrap().finish(fails, || now);
                    }
                });
            }
        });
        let counts = breaker.counts(now);
        assert_eq!(counts.calls, expected_calls);
        if expected_calls > 97 {
            assert_eq!(counts.failed, failed.load(Ordering::Relaxed));
        }
        // If the sums have not drifted, a full lap of successes leaves no failures in a count
        // window.
        for _ in 0..97 {
            breaker.try_acquire(now).unwrap().success(now);
        }
        let all_good = Counts {
            calls: 97,
            ..Counts::default()
        };
        assert!(
            expected_calls > 97 || breaker.counts(now) == all_good,
            "{counts:?}"
        );
    }
}

/// All threads produce random outcomes, drops and waits on a shared clock. The test counts the
/// probes in flight for each round.
#[test]
fn probes_in_flight_never_exceed_the_limit() {
    const PROBES: usize = 2;
    for seed in 1..=20 {
        let breaker = config()
            .probes(PROBES as u32)
            .open_for(ms(3))
            .open_for_max(ms(6));
        let breaker = breaker.build().unwrap();
        let epoch = Instant::now();
        let clock_ms = AtomicU64::new(0);
        // One count for each generation that the word can hold.
        let under_way: Vec<_> = (0..8192).map(|_| AtomicUsize::new(0)).collect();
        let probes = AtomicUsize::new(0);
        thread::scope(|scope| {
            for thread in 0..THREADS as u64 {
                let breaker = &breaker;
                let clock_ms = &clock_ms;
                let under_way = &under_way;
                let probes = &probes;
                scope.spawn(move || {
                    let mut random = Xorshift::new(seed * 100 + thread);
                    while probes.load(Ordering::Relaxed) < 300 {
                        let now_ms = clock_ms.fetch_add(random.below(2), Ordering::Relaxed);
                        let now = epoch + ms(now_ms);
                        let Ok(permit) = breaker.try_acquire(now) else {
                            thread::yield_now();
                            continue;
                        };
                        if permit.role == Role::Probe {
                            probes.fetch_add(1, Ordering::Relaxed);
                            let round = &under_way[usize::from(permit.generation)];
                            let probing = round.fetch_add(1, Ordering::SeqCst) + 1;
                            assert!(probing <= PROBES, "seed {seed}: {probing} probes");
                            thread::yield_now();
                            round.fetch_sub(1, Ordering::SeqCst);
                        }
                        match random.below(4) {
                            0 => drop(permit),
                            1 => permit.success(now),
                            _ => permit.failure(now),
                        }
                    }
                });
            }
        });
        // The breaker is not stuck: it closes after the longest wait and a healthy round.
        let now = epoch + ms(clock_ms.into_inner()) + secs(100);
        while breaker.state() != State::Closed {
            breaker
                .try_acquire(now)
                .expect("a probe is admitted")
                .success(now);
        }
    }
}
