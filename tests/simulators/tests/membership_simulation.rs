//! Runs the membership machine through random fault histories in the simulated network. Every live
//! node must end with a correct view.
//!
//! `TREEWARDEN_SEED=N` runs one history and prints its trace. `TREEWARDEN_SEEDS=N` sets the number
//! of histories (default 30).

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use treewarden_cluster::membership::Event;
use treewarden_test_simulators::sim::formed::{
    accused, formed_without_downing, run_for, run_until_true, told,
};
use treewarden_test_simulators::sim::{Fault, Scenario};
use treewarden_test_support::soak;

#[test]
fn every_live_node_ends_with_the_true_view() {
    let seeds = treewarden_test_support::seeds::seeds(soak(30, 150));
    let first = seeds.start;
    let count = seeds.end - seeds.start;
    let next = AtomicU64::new(first);
    let failures = Mutex::new(Vec::new());
    let steps = AtomicU64::new(0);
    let slowest = Mutex::new((Duration::ZERO, 0));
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
fn regression_seeds_converge() {
    // Seed 1 032 708: every node that saw a member die downs itself. Nodes that joined in the
    // meantime must not take turns going down and rejoining forever, which happens if each is a
    // newcomer without a vote to the others.
    if let Err(report) = Scenario::from_seed(1_032_708).run() {
        panic!("{report}");
    }
}

/// In the random histories one side goes down, and its attempts to rejoin heal the partition. Here
/// only the periodic contact with unreachable members can heal it.
#[test]
fn partition_heals_when_neither_side_went_down() {
    for seed in 0..soak(4, 20) {
        let mut world = formed_without_downing(5, seed);
        let split_at = world.now();
        world.commit(Fault::split(&[0, 1], &[2, 3, 4]));
        run_for(&mut world, Duration::from_secs(120));
        let went_down = |event: &Event| matches!(event, Event::SelfDown { .. });
        assert_eq!(told(&world, split_at, went_down), [], "seed {seed}");
        assert_ne!(told(&world, split_at, accused), [], "seed {seed}");

        world.commit(Fault::Heal);
        run_until_true(&mut world, Duration::from_secs(10));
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
