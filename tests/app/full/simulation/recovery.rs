//! An app recovers from single, scripted faults.

use std::time::Duration;

use tokio::time::sleep;
use treewarden::testkit::{NodeFault, Simulation, TestCluster, TestClusterBuilder};

use crate::app::fixtures::counter::{add, build, total};
use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const KEYS: u64 = 16;

pub(super) fn raft_leader<T: Send + 'static>(cluster: &TestCluster<T>) -> Option<usize> {
    cluster.running().into_iter().find(|&node| {
        let mut families = cluster.system(node).metrics().read().into_iter();
        families.any(|family| family.name == "consensus_leading" && family.samples[0].value == 1.0)
    })
}

#[test]
fn leader_with_a_lossy_network_hands_over() {
    simulate_small(async || {
        let starting = TestCluster::start(3, |app| Ok((build(app)?, app.consensus().cloned())));
        let mut cluster = starting.await.unwrap();
        let lossy = raft_leader(&cluster).unwrap();
        let delay = Duration::from_millis(190);
        // Late entries still count as contact with the followers, so no election starts.
        let consensus = cluster.node(lossy).1.clone().unwrap();
        cluster.spawn(lossy, async move {
            loop {
                let _ = tokio::join!(consensus.put("key", "value"), sleep(SECOND / 5));
            }
        });
        cluster.inject(lossy, NodeFault::BadNetwork { delay, loss: 0.2 });
        let has_handed_over = || raft_leader(&cluster).is_some_and(|leader| leader != lossy);
        for _ in (0..60).take_while(|_| !has_handed_over()) {
            sleep(SECOND / 2).await;
        }
        assert!(has_handed_over());
        for key in 0..KEYS {
            total(&cluster.node((lossy + 1) % 3).0, key).await;
        }
    });
}

#[test]
fn node_that_returns_does_not_log_each_fenced_store() {
    let runs = Simulation::new().ranges(&[128]).run(async || {
        let builder =
            TestClusterBuilder::new(3).configure(|config| config.database_url("postgres://db"));
        let mut cluster = builder.start(build).await.unwrap();
        cluster.inject(2, NodeFault::Pause);
        cluster.ready().await;
        cluster.repair(2).await.unwrap();
        sleep(3 * SECOND).await;
    });
    assert!(runs.iter().all(|run| run.warnings < 60), "{runs:?}");
}

#[test]
fn corrupt_replica_is_repaired_before_another_node_is_lost() {
    simulate_small(async || {
        let mut cluster = TestCluster::start(3, build).await.unwrap();
        for key in 0..KEYS {
            add(cluster.node(0), key, 7).await.unwrap();
        }
        sleep(2 * SECOND).await;
        (0..8).for_each(|_| cluster.inject(0, NodeFault::DiskCorrupt));
        cluster.kill(0);
        cluster.repair(0).await.unwrap();
        cluster.ready().await;
        cluster.kill(1);
        cluster.ready().await;
        for key in 0..KEYS {
            assert_eq!(add(cluster.node(0), key, 1).await, Ok(8));
        }
    });
}

#[test]
fn database_loses_only_the_commits_that_its_standby_lacks() {
    simulate_small(async || {
        let builder =
            TestClusterBuilder::new(1).configure(|config| config.database_url("postgres://db"));
        let app = builder.start(build).await.unwrap();
        let mut database = app.database().unwrap();
        assert_eq!(add(app.node(0), 1, 5).await, Ok(5));
        database.stop_replication();
        assert_eq!(add(app.node(0), 1, 2).await, Ok(7));
        database.fail_over();
        sleep(SECOND).await;
        assert_eq!(total(app.node(0), 1).await, 5);

        // A store retries its commit for two minutes, also after the caller has given up.
        database.stop();
        add(app.node(0), 1, 1).await.unwrap_err();
        sleep(120 * SECOND).await;
        database.resume();
        assert_eq!(total(app.node(0), 1).await, 5);
    });
}

#[test]
fn failed_store_is_not_reported_after_it_was_opened_again() {
    simulate_small(async || {
        let mut app = TestCluster::start(1, build).await.unwrap();
        // This entity stays idle, and holds the first opening.
        add(app.node(0), 1, 1).await.unwrap();
        app.inject(0, NodeFault::DiskFails);
        add(app.node(0), 2, 1).await.unwrap_err();
        app.repair(0).await.unwrap();
        sleep(5 * SECOND).await;
        let mut families = app.system(0).metrics().read().into_iter();
        let writable = families
            .find(|family| family.name == "store_writable")
            .unwrap();
        assert_eq!(writable.samples[0].value, 1.0);
    });
}

#[test]
fn purge_follows_a_range_that_moves() {
    simulate_small(async || {
        let starting = TestCluster::start(3, |app| Ok((app.admin(), app.sharding().cloned())));
        let cluster = starting.await.unwrap();
        let sharding = cluster.node(1).1.clone().unwrap();
        let draining = cluster.spawn(1, async move { sharding.drain(60 * SECOND).await });
        cluster.node(0).0.purge().await.unwrap();
        assert_eq!(draining.await.unwrap(), 0);
    });
}
