//! A seed determines its run, and a failure explains how to repeat it.

use std::panic::catch_unwind;
use std::time::Duration;

use treewarden::testkit::{NodeFault, Simulation, TestCluster};

fn failure_of(test: fn()) -> String {
    *catch_unwind(test).unwrap_err().downcast().unwrap()
}

/// Runs the ledger here and in another process, and compares the fingerprints.
#[cfg(tokio_unstable)]
fn assert_repeatable(seeds: u64, nodes: usize) {
    use std::collections::BTreeSet;

    use treewarden_test_support::this_test;

    use super::ledger::{self, Storage};

    const IS_SECOND: &str = "TREEWARDEN_TEST_SECOND_PROCESS";
    let runs = ledger::seeds(seeds).run(async || {
        let storage = [Storage::Disks, Storage::Database][Simulation::random(0..2) as usize];
        ledger::run(nodes, storage).await;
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

#[cfg(tokio_unstable)]
#[test]
fn single_process_has_the_same_trace_in_two_processes() {
    assert_repeatable(2, 1);
}

#[cfg(tokio_unstable)]
#[test]
fn cluster_has_the_same_trace_in_two_processes() {
    assert_repeatable(1, 3);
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
