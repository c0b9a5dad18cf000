//! The health check, the events and the restarts of a [`singleton::child`].

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteAskError;
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_placement::singleton;
use treewarden_runtime::{EventSink, Failure, SystemEvent};
use treewarden_supervisor::{Child, Restart, Supervisor};
use treewarden_test_support::lease_server::Server;

use super::cluster::{Cluster, Kind, SECOND};
use super::program::{LEADER, Program, WhichTerm};

/// Starts candidates, on all of which the singleton's actor fails to start.
fn failing_candidates(count: usize) -> Cluster {
    let mut cluster = Cluster::new(1, count, Duration::ZERO);
    cluster.journal.failing.locked().extend(0..count);
    (0..count).for_each(|machine| cluster.start(machine, Kind::Candidate));
    cluster
}

fn one_node() -> Cluster {
    let mut cluster = Cluster::new(1, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster
}

fn is_reported(cluster: &Cluster, machine: usize) -> bool {
    let problems = cluster.problems(machine, "singleton/leader").concat();
    problems.contains("fails or has not finished")
}

#[test]
fn tree_that_starts_nowhere_is_reported_until_one_node_runs_it() {
    let mut cluster = failing_candidates(2);
    cluster.run_for(8 * SECOND);
    assert!(!is_reported(&cluster, 0));
    cluster.run_for(40 * SECOND);
    assert!(is_reported(&cluster, 0));

    cluster.journal.failing.locked().retain(|other| *other == 0);
    cluster.run_for(40 * SECOND);
    assert_eq!(cluster.holder(), Some(1));
    assert!(!is_reported(&cluster, 0) && !is_reported(&cluster, 1));
}

#[test]
fn tree_that_hangs_in_its_start_is_reported_until_it_has_started() {
    let mut cluster = one_node();
    let hangs = Arc::new(AtomicBool::new(true));
    let for_task = hangs.clone();
    let tree = move |_term| {
        let hangs = for_task.clone();
        let task = Child::task("loader", move |cx| {
            let hangs = hangs.clone();
            async move {
                while hangs.load(Ordering::Relaxed) {
                    sleep(SECOND).await;
                }
                cx.ready();
                cx.cancelled().await;
                Ok::<_, Failure>(())
            }
        });
        Supervisor::one_for_one(LEADER).child(task)
    };
    cluster.on(0, async move |program| {
        let child = singleton::child(LEADER, program.node, SingletonConfig::default(), tree);
        program.tree.start_child(child).await.unwrap();
    });

    cluster.run_for(20 * SECOND);
    assert!(is_reported(&cluster, 0));
    hangs.store(false, Ordering::Relaxed);
    cluster.run_for(3 * SECOND);
    assert!(!is_reported(&cluster, 0));
}

#[test]
fn report_of_a_failing_tree_ends_with_its_child() {
    for is_deleted in [true, false] {
        let mut cluster = failing_candidates(1);
        cluster.run_for(45 * SECOND);
        assert!(is_reported(&cluster, 0));

        cluster.on(0, async move |program| {
            if is_deleted {
                program.tree.terminate_child(LEADER).await.unwrap();
                program.tree.delete_child(LEADER).await.unwrap();
            } else {
                program.tree.shutdown().await;
            }
        });
        cluster.run_for(2 * SECOND);
        assert!(!is_reported(&cluster, 0), "deleted: {is_deleted}");
    }
}

#[test]
fn stop_in_the_backoff_ends_the_report_and_the_wait_of_calls() {
    for stops_the_tree in [false, true] {
        let mut cluster = failing_candidates(1);
        cluster.run_for(45 * SECOND);
        assert!(is_reported(&cluster, 0));

        cluster.on(0, async move |program| {
            // A call waits for as long as a restart is due.
            let leader = program.node.groups().named::<WhichTerm>(LEADER);
            let answer = leader.ask(WhichTerm).timeout(SECOND);
            let began = Instant::now();
            assert!(answer.await.is_err());
            assert!(began.elapsed() >= SECOND);

            if stops_the_tree {
                program.tree.shutdown().await;
            } else {
                program.tree.terminate_child(LEADER).await.unwrap();
            }
            let began = Instant::now();
            let answer = leader.ask(WhichTerm).await;
            assert!(matches!(answer, Err(RemoteAskError::NoReceiver { .. })));
            assert!(began.elapsed() < SECOND);
        });
        cluster.run_for(2 * SECOND);
        assert!(!is_reported(&cluster, 0));
    }
}

#[test]
fn stopping_sibling_does_not_wait_for_a_child_in_its_backoff() {
    let mut cluster = one_node();
    cluster.journal.failing.locked().push(0);
    cluster.on(0, async |program| {
        let leader = program.node.groups().named::<WhichTerm>(LEADER);
        let caller = Child::task("caller", move |cx| {
            let leader = leader.clone();
            async move {
                cx.ready();
                cx.cancelled().await;
                assert!(leader.ask(WhichTerm).await.is_err());
                Ok::<_, Failure>(())
            }
        });
        program.tree.start_child(caller).await.unwrap();
        program.clone().add_singleton().await;
        sleep(45 * SECOND).await;

        let began = Instant::now();
        program.tree.shutdown().await;
        assert!(began.elapsed() < SECOND);
    });
}

/// The types of the singleton events of one node.
#[derive(Default)]
struct Events(Mutex<Vec<&'static str>>);

impl EventSink for Events {
    fn record(&self, event: SystemEvent) {
        self.0
            .locked()
            .extend(event.kind.strip_prefix("singleton."));
    }
}

/// Adds a singleton whose tree exits whenever `crash` is notified, and returns the node's events.
fn add_fragile(cluster: &mut Cluster, machine: usize, crash: &Arc<Notify>) -> Arc<Events> {
    let crash = crash.clone();
    let tree = move |_term| {
        let crash = crash.clone();
        let worker = Child::future("worker", move || {
            let crash = crash.clone();
            async move { crash.notified().await }
        });
        let supervisor = Supervisor::one_for_one("work").intensity(0, SECOND);
        supervisor.child(worker.restart(Restart::Permanent))
    };
    cluster.on(machine, async move |program| {
        let events = Arc::new(Events::default());
        program.node.system().event_sink_or(|| events.clone());
        let child = singleton::child("work", program.node, SingletonConfig::default(), tree);
        program.tree.start_child(child).await.unwrap();
        events
    })
}

#[test]
fn each_end_of_a_term_emits_one_event() {
    for is_killed in [false, true] {
        let mut cluster = one_node();
        let crash = Arc::new(Notify::new());
        let events = add_fragile(&mut cluster, 0, &crash);
        cluster.run_for(5 * SECOND);
        crash.notify_one();
        cluster.run_for(5 * SECOND);

        cluster.on(0, async move |program| {
            if is_killed {
                program.tree.kill();
            }
            program.tree.shutdown().await;
        });
        cluster.run_for(SECOND);
        assert_eq!(*events.0.locked(), ["here", "gone", "here", "gone"]);
    }
}

#[test]
fn oldest_candidate_begins_the_term_after_a_tree_has_exited() {
    let mut cluster = Cluster::new(1, 2, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.run_for(SECOND);
    cluster.start(1, Kind::Plain);
    let crash = Arc::new(Notify::new());
    let younger = add_fragile(&mut cluster, 1, &crash);
    cluster.run_until("the first term", |_| !younger.0.locked().is_empty());
    cluster.run_for(SECOND);
    let older = add_fragile(&mut cluster, 0, &crash);
    cluster.run_for(5 * SECOND);
    assert!(older.0.locked().is_empty());

    // The first exit moves the singleton to the older node, where it stays after the second.
    for _ in 0..2 {
        crash.notify_one();
        cluster.run_for(10 * SECOND);
    }
    assert_eq!(*younger.0.locked(), ["here", "gone"]);
    assert_eq!(*older.0.locked(), ["here", "gone", "here"]);
}

#[test]
fn second_tree_with_the_same_name_fails_its_start_unless_exclusive() {
    let start_below = async |program: &Program, parent: &str, config: SingletonConfig| {
        let tree = |_term| Supervisor::one_for_one("work");
        let child = singleton::child("work", program.node.clone(), config, tree);
        let parent = Supervisor::one_for_one(parent).child(child);
        program.tree.start_child(parent).await.map(drop)
    };
    one_node().on(0, async move |program| {
        let plain = || SingletonConfig::default();
        start_below(&program, "first", plain()).await.unwrap();
        let error = start_below(&program, "second", plain()).await.unwrap_err();
        assert!(format!("{error:?}").contains("already runs"), "{error:?}");

        program.tree.terminate_child("first").await.unwrap();
        start_below(&program, "third", plain()).await.unwrap();
        program.tree.terminate_child("third").await.unwrap();

        // The lease keeps these two apart.
        let lease = Arc::new(Server::default());
        for parent in ["fourth", "fifth"] {
            let exclusive = SingletonConfig::default().exclusive(lease.clone());
            start_below(&program, parent, exclusive).await.unwrap();
        }
    });
}
