//! A seed determines its run, and a failure explains how to repeat it.

use std::collections::BTreeSet;
use std::future::pending;
use std::panic::{UnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;
use treewarden::operate::traces::TraceContext;
use treewarden::persistence::StoreOptions;
use treewarden::persistence::storage::SimulatedDisk;
use treewarden::runtime::System;
use treewarden::testkit::{NodeFault, Simulation, TestCluster};
use treewarden_test_support::{soak, this_test};

use super::ledger::{self, Storage};

fn failure_of(test: impl FnOnce() + UnwindSafe) -> String {
    *catch_unwind(test).unwrap_err().downcast().unwrap()
}

/// Runs the ledger here and in another process, and compares the fingerprints.
fn assert_repeatable(seeds: u64, nodes: usize) {
    let has_flag = cfg!(tokio_unstable);
    assert!(
        has_flag,
        "RUSTFLAGS is set, and lacks `--cfg tokio_unstable`"
    );
    const IS_SECOND: &str = "TREEWARDEN_TEST_SECOND_PROCESS";
    let runs = ledger::seeds(seeds).run(async || {
        let storage = [Storage::Disks, Storage::Database][Simulation::random(0..2) as usize];
        if nodes == 1 || soak(false, true) {
            ledger::run(nodes, storage).await
        } else {
            ledger::run_briefly(nodes, storage).await
        }
    });
    if std::env::var_os(IS_SECOND).is_some() {
        return println!("{runs:?}");
    }
    let second = this_test().env(IS_SECOND, "1").output().unwrap();
    let second = String::from_utf8_lossy(&second.stdout);
    for run in &runs {
        assert!(
            second.contains(&format!("{run:?}")),
            "{run:?} differs from {second}"
        );
    }
    let distinct: BTreeSet<_> = runs.iter().map(|run| run.fingerprint).collect();
    assert_eq!(distinct.len(), runs.len());
}

#[test]
fn single_process_has_the_same_trace_in_two_processes() {
    assert_repeatable(1, 1);
}

#[test]
fn cluster_has_the_same_trace_in_two_processes() {
    assert_repeatable(1, 3);
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "sleeper", version = 1)]
struct Sleeper(u64);

#[treewarden::entity(name = "sleepers", key = u64)]
impl Sleeper {
    pub async fn hang(&self) {
        pending().await
    }

    pub fn count(&mut self) {
        self.0 += 1;
    }
}

/// Kills a node while tasks wait for it in several ways. Each then draws a random number.
async fn draw_after_a_kill() {
    let cluster = TestCluster::start(1, |app| Ok(app.entities::<Sleeper>()?));
    let mut cluster = cluster.await.unwrap();
    let wait = |key: u64| {
        let sleeper = cluster.node(0).of(key);
        let on_node = cluster.spawn(0, pending::<()>());
        tokio::spawn(async move {
            match key % 3 {
                0 => drop(sleeper.hang().await),
                1 => drop(sleeper.broadcasts::<u64>().await.unwrap().recv().await),
                _ => assert!(on_node.await.unwrap_err().is_cancelled()),
            }
            Simulation::note(format_args!("{key}: {}", Simulation::random(0..1000)));
        })
    };
    let tasks: Vec<_> = (0..24).map(wait).collect();
    tokio::time::sleep(Duration::from_secs(1)).await;
    cluster.kill(0);
    assert!(join_all(tasks).await.iter().all(Result::is_ok));
}

#[test]
fn kill_replays_exactly_whatever_the_process_has_run_before() {
    let fingerprint = |earlier_tasks| {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        let runtime = runtime.unwrap();
        for _ in 0..earlier_tasks {
            runtime.spawn(async {});
        }
        Simulation::new()
            .seed(1)
            .ranges(&[8])
            .run(draw_after_a_kill)[0]
            .fingerprint
    };
    let fingerprints: BTreeSet<_> = (0..5).map(fingerprint).collect();
    assert_eq!(fingerprints.len(), 1);
}

/// Registers the metrics of a new store under many names.
fn register_a_store() {
    let storage = SimulatedDisk::seeded(1).storage();
    let store = StoreOptions::new().inline().open_blocking(storage).unwrap();
    let system = System::new("stores");
    for name in 0..300 {
        store.register_metrics(&system, name.to_string());
    }
}

/// Registers stores on a node whose writer is waiting for its disk.
async fn register_during_a_write() {
    let cluster = TestCluster::start(1, |app| Ok(app.entities::<Sleeper>()?));
    let mut cluster = cluster.await.unwrap();
    cluster.inject(0, NodeFault::DiskSlow(Duration::from_secs(1)));

    let registering = cluster.spawn(0, async {
        for _ in 0..20 {
            tokio::time::sleep(Duration::from_millis(10)).await;
            register_a_store();
        }
    });
    cluster.node(0).of(1).count().await.unwrap();
    registering.await.unwrap();
}

#[test]
fn run_does_not_depend_on_the_other_threads_of_its_process() {
    let run = || Simulation::new().seed(1).run(register_during_a_write);
    let alone = run();

    let is_done = AtomicBool::new(false);
    let beside_a_thread = std::thread::scope(|scope| {
        scope.spawn(|| {
            while !is_done.load(Relaxed) {
                register_a_store();
            }
        });
        let runs = catch_unwind(run);
        is_done.store(true, Relaxed);
        runs.unwrap()
    });
    assert_eq!(beside_a_thread[0].fingerprint, alone[0].fingerprint);
}

#[test]
fn trace_ids_follow_from_the_seed() {
    let run = || {
        let note_an_id = async || Simulation::note(TraceContext::root(true));
        Simulation::new().seed(1).run(note_an_id)[0].fingerprint
    };
    assert_eq!(run(), run());
}

/// Returns the timeline of a run without its times. The test draws a random number every `pause`.
fn faults_beside_draws(pause: Duration) -> Vec<String> {
    let report = failure_of(move || {
        Simulation::new().seed(3).run(async || {
            let mut app = TestCluster::start(1, |_| Ok(())).await.unwrap();
            tokio::spawn(async move {
                loop {
                    Simulation::random(0..100);
                    tokio::time::sleep(pause).await;
                }
            });
            app.random_faults(Duration::from_secs(120)).await;
            panic!("print the timeline");
        });
    });
    let timeline = report
        .split("\n\n")
        .find(|section| section.starts_with("timeline"));
    let events = timeline.expect(&report).lines();
    let events = events.filter_map(|line| line.split_once("s node 0: "));
    events.map(|(_, event)| event.to_owned()).collect()
}

#[test]
fn faults_do_not_depend_on_the_random_numbers_of_the_test() {
    let faults = faults_beside_draws(Duration::from_millis(700));
    assert!(faults.len() >= 10, "{faults:?}");
    assert_eq!(faults, faults_beside_draws(Duration::from_secs(3)));
}

#[test]
fn range_of_seeds_runs_from_its_start() {
    let runs = Simulation::new().seed_range(40..43).run(async || {});
    let seeds = runs.iter().map(|run| run.seed);
    assert!(seeds.eq(treewarden_test_support::seeds::selected(40..43)));
}

#[test]
fn failure_reports_its_seed_timeline_and_replay_command() {
    let report = failure_of(|| {
        Simulation::new().seed(7).run(async || {
            let mut app = TestCluster::start(1, |_| Ok(())).await.unwrap();
            app.inject(0, NodeFault::DiskHangs);
            tokio::time::sleep(Duration::from_secs(10)).await;
            panic!("the total is wrong");
        });
    });
    for expected in [
        "failed with seed 7",
        "the total is wrong",
        "s node 0: DiskHangs",
        "last warnings",
        "TREEWARDEN_SEED=7 cargo test",
        "::failure_reports_its_seed_timeline_and_replay_command",
    ] {
        assert!(report.contains(expected), "{report}");
    }
}

#[test]
fn test_that_hangs_fails_at_the_time_limit() {
    let report = failure_of(|| {
        let simulation = Simulation::new().time_limit(Duration::from_secs(5));
        simulation.run(async || std::future::pending().await);
    });
    assert!(report.contains("has not finished within 5s"), "{report}");
}
