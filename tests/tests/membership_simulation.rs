//! The membership machine in the simulated network: random histories of faults, after which every live node has to end with the true view.
//!
//! `TREEWARDEN_SEED=N` runs one history and prints its trace; `TREEWARDEN_SEEDS=N` says how many are run (default 30).

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use treewarden_test_support::soak;
use treewarden_tests::sim::Scenario;

#[test]
fn every_live_node_ends_with_the_true_view() {
    let seeds = treewarden_test_support::seeds::seeds(soak(30, 150));
    let (first, count) = (seeds.start, seeds.end - seeds.start);
    let next = AtomicU64::new(first);
    let failures = Mutex::new(Vec::new());
    let (steps, slowest) = (
        AtomicU64::new(0),
        Mutex::new((std::time::Duration::ZERO, 0)),
    );
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= first + count || !failures.lock().unwrap().is_empty() {
                        break;
                    }
                    match Scenario::from_seed(seed).run() {
                        Ok(outcome) => {
                            steps.fetch_add(outcome.steps, Ordering::Relaxed);
                            let mut slowest = slowest.lock().unwrap();
                            *slowest = (*slowest).max((outcome.converged_after, seed));
                        }
                        Err(report) => failures.lock().unwrap().push(report),
                    }
                }
            });
        }
    });
    if let Some(report) = failures.lock().unwrap().first() {
        panic!("{report}");
    }
    let (slowest, seed) = *slowest.lock().unwrap();
    println!(
        "{count} histories, {} steps; slowest to converge: seed {seed}, {slowest:?}",
        steps.load(Ordering::Relaxed)
    );
}

#[test]
fn histories_that_once_did_not_come_to_rest_do() {
    // 1 032 708: all who had seen a member die yielded, and those who joined meanwhile yielded and came back by turns, for ever, because
    // each was a newcomer to the others and so had no vote.
    // 2 043 484: those who had gone down wrote to the rest in the version of processes that were no longer there.
    for seed in [1_032_708, 2_043_484] {
        if let Err(report) = Scenario::from_seed(seed).run() {
            panic!("{report}");
        }
    }
}

#[test]
fn the_same_seed_gives_the_same_bytes() {
    let fingerprint = |seed| {
        Scenario::from_seed(seed)
            .run()
            .unwrap_or_else(|report| panic!("{report}"))
            .fingerprint
    };
    for seed in 0..5 {
        assert_eq!(fingerprint(seed), fingerprint(seed), "seed {seed}");
    }
    assert_ne!(fingerprint(0), fingerprint(1));
}
