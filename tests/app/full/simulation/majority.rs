//! A connected majority of the voters serves, whatever has happened before.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use tokio::time::{Instant, sleep, timeout};
use treewarden::app::Entities;
use treewarden::cluster::Node;
use treewarden::cluster::membership::State;
use treewarden::runtime::Failure;
use treewarden::sharding::{range_count, range_of};
use treewarden::testkit::NodeFault::{
    CannotSendTo, DiskHangs, DiskSlow, Isolated, Kill, Pause, PowerLoss,
};
use treewarden::testkit::{Simulation, TestCluster, TestClusterBuilder};
use treewarden::volumes::Volumes;
use treewarden_test_support::soak;

use super::ledger::Storage::{self, Database, Disks};
use crate::app::fixtures::counter::{self, Counter};
use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);

struct Handles {
    counters: Entities<Counter>,
    node: Arc<Node>,
    volumes: Option<Volumes>,
}

type Cluster = TestCluster<Handles>;

async fn start(nodes: usize, storage: Storage) -> Cluster {
    Simulation::forbid_panics();
    let cluster = TestClusterBuilder::new(nodes).configure(move |config| match storage {
        Disks => config,
        _ => config.database_url("postgres://simulated"),
    });
    let starting = cluster.start(|app| {
        let counters = counter::build(app)?;
        let node = app.node().unwrap().clone();
        let volumes = app.volumes().cloned();
        Ok(Handles {
            counters,
            node,
            volumes,
        })
    });
    starting.await.unwrap()
}

/// Increments one counter in each range, and returns the keys with their totals.
async fn write(through: &Handles) -> Result<Vec<(u64, u64)>, Failure> {
    let mut ranges = BTreeSet::new();
    let keys = (0u64..).filter(|key| ranges.insert(range_of(&key.to_string())));
    let add = async |key| Ok((key, counter::add(&through.counters, key, 1).await?));
    try_join_all(keys.take(range_count()).map(add)).await
}

/// Checks that these nodes are ready and serve every range within this many seconds.
async fn serve_within(cluster: &Cluster, nodes: &[usize], seconds: u32) {
    let started = Instant::now();
    let health = |&node: &usize| cluster.system(node).health();
    loop {
        let writes = try_join_all(nodes.iter().map(|&node| write(cluster.node(node))));
        let written = timeout(SECOND, writes).await;
        assert!(
            started.elapsed() <= seconds * SECOND,
            "{written:?}, {:?}",
            nodes
                .iter()
                .map(|node| health(node).read())
                .collect::<Vec<_>>()
        );
        if matches!(written, Ok(Ok(_))) && nodes.iter().all(|node| health(node).is_ready()) {
            return;
        }
        sleep(SECOND / 10).await;
    }
}

async fn keep_serving(cluster: &Cluster, nodes: &[usize], seconds: u32) {
    for _ in 0..seconds / 4 {
        sleep(4 * SECOND).await;
        serve_within(cluster, nodes, 1).await;
    }
}

fn uses_relay(cluster: &Cluster, node: usize) -> bool {
    let problems = cluster.system(node).health().read();
    problems.iter().any(|problem| problem.component == "links")
}

#[test]
fn voter_that_was_declared_down_completes_a_majority() {
    simulate_small(async || {
        let mut cluster = start(3, Disks).await;
        cluster.inject(0, Isolated);
        sleep(15 * SECOND).await;
        assert!(cluster.node(1).node.member("n0").unwrap().state.is_down());
        cluster.inject(2, PowerLoss);
        sleep(5 * SECOND).await;
        cluster.repair(0).await.unwrap();
        serve_within(&cluster, &[0, 1], 15).await;
    });
}

#[test]
fn two_voters_serve_after_the_loss_of_most_nodes() {
    simulate_small(async || {
        let mut cluster = start(5, Database).await;
        (1..5).for_each(|node| cluster.inject(node, PowerLoss));
        sleep(30 * SECOND).await;
        cluster.repair(1).await.unwrap();
        serve_within(&cluster, &[0, 1], 15).await;
        keep_serving(&cluster, &[0, 1], 40).await;
    });
}

#[test]
fn voters_stay_ready_and_forget_the_killed_nodes() {
    simulate_small(async || {
        let mut cluster = start(7, Database).await;
        (3..7).for_each(|node| cluster.inject(node, Kill));
        serve_within(&cluster, &[0, 1, 2], 15).await;
        keep_serving(&cluster, &[0, 1, 2], 30).await;
        let members = cluster.node(0).node.members();
        assert_eq!(
            members
                .iter()
                .filter(|member| member.state.is_down())
                .count(),
            4
        );
    });
}

#[test]
fn larger_side_without_the_voters_never_interrupts_them() {
    simulate_small(async || {
        let mut cluster = start(5, Database).await;
        let boot = cluster.node(0).node.id();
        cluster.partition(&[2, 3, 4]);
        serve_within(&cluster, &[0, 1], 15).await;
        keep_serving(&cluster, &[0, 1], 32).await;
        cluster.heal();
        keep_serving(&cluster, &[0, 1], 10).await;
        serve_within(&cluster, &[2, 3, 4], 5).await;
        assert_eq!(cluster.node(0).node.id(), boot);
    });
}

#[test]
fn every_node_serves_every_key_around_a_broken_link() {
    simulate_small(async || {
        let mut cluster = start(3, Disks).await;
        for (a, b) in [(0, 1), (1, 2), (2, 0)] {
            cluster.inject(a, CannotSendTo(b));
            if Simulation::random(0..2) == 0 {
                cluster.inject(b, CannotSendTo(a));
            }
            serve_within(&cluster, &[0, 1, 2], 3).await;
            keep_serving(&cluster, &[0, 1, 2], 4).await;
            assert!(uses_relay(&cluster, a) && uses_relay(&cluster, b));
            cluster.repair(a).await.unwrap();
            cluster.repair(b).await.unwrap();
        }
        sleep(13 * SECOND).await;
        assert!((0..3).all(|node| !uses_relay(&cluster, node)));
        serve_within(&cluster, &[0, 1, 2], 1).await;
    });
}

#[test]
fn node_restarts_behind_a_broken_link() {
    simulate_small(async || {
        let mut cluster = start(3, Disks).await;
        for other in [0, 1] {
            cluster.inject(2, Kill);
            sleep(5 * SECOND).await;
            cluster.inject(other, CannotSendTo(2));
            cluster.repair(2).await.unwrap();
            serve_within(&cluster, &[0, 1, 2], 6).await;
            cluster.ready().await;
            serve_within(&cluster, &[0, 1, 2], 1).await;
            cluster.repair(other).await.unwrap();
        }
    });
}

#[test]
fn lost_relay_is_replaced() {
    simulate_small(async || {
        let mut cluster = start(5, Database).await;
        cluster.inject(3, CannotSendTo(4));
        serve_within(&cluster, &[3, 4], 3).await;
        let (_, relay) = cluster.node(3).node.links().relayed().pop_first().unwrap();
        let relay = (0..3).find(|&node| cluster.node(node).node.id() == relay);
        cluster.inject(relay.unwrap(), PowerLoss);
        serve_within(&cluster, &[3, 4], 8).await;
    });
}

#[test]
fn paused_node_is_not_taken_for_a_broken_link() {
    simulate_small(async || {
        let mut cluster = start(3, Database).await;
        for tenths in (3..20).step_by(3) {
            cluster.inject(1, Pause);
            sleep(SECOND * tenths / 10).await;
            cluster.repair(1).await.unwrap();
            sleep(SECOND).await;
            assert!((0..3).all(|node| !uses_relay(&cluster, node)));
        }
    });
}

/// A node with a capacity of 0 loses its ranges and replicas at once.
async fn set_capacity(cluster: &Cluster, node: usize, percent: u8) {
    let agent = cluster.node(node).node.agent().clone();
    let setting = async move {
        agent
            .change_metadata(|metadata| metadata.health_percent = percent)
            .await
    };
    cluster.spawn(node, setting).await.unwrap().unwrap();
}

#[test]
fn isolated_node_without_ranges_is_not_ready() {
    simulate_small(async || {
        let mut cluster = start(3, Database).await;
        set_capacity(&cluster, 2, 0).await;
        sleep(3 * SECOND).await;
        assert!(cluster.system(2).health().is_ready());
        cluster.inject(2, Isolated);
        sleep(8 * SECOND).await;
        assert!(!cluster.system(2).health().is_ready());
    });
}

#[test]
fn replica_that_left_a_hanging_disk_can_return_to_it() {
    simulate_small(async || {
        let mut cluster = start(4, Disks).await;
        serve_within(&cluster, &[0], 1).await;
        set_capacity(&cluster, 2, 0).await;
        cluster.inject(2, DiskHangs);
        serve_within(&cluster, &[0], 15).await;
        sleep(12 * SECOND).await;
        // The node may be the planner, so it must follow the assignments during the hang.
        let volumes = cluster.node(2).volumes.as_ref().unwrap();
        let mut nodes = (0..20).flat_map(|store| volumes.nodes_of(&store.to_string()));
        assert!(nodes.all(|node| node != "n2"));
        set_capacity(&cluster, 2, 100).await;
        set_capacity(&cluster, 3, 0).await;
        // The writes from before the hang now finish later than the deletion of the files.
        cluster.inject(2, DiskSlow(SECOND / 2));
        sleep(3 * SECOND).await;
        cluster.repair(2).await.unwrap();
        sleep(6 * SECOND).await;
        cluster.inject(1, Kill);
        serve_within(&cluster, &[0, 2], 15).await;
    });
}

/// No increment that was acknowledged may be lost, or share its total with another.
async fn survive_harsh_faults(storage: Storage) {
    let mut cluster = start(Simulation::random(3..8) as usize, storage).await;
    let totals = RefCell::new(BTreeMap::<u64, BTreeSet<u64>>::new());
    let serves = async |through: &Handles| {
        let before = totals.borrow().clone();
        for (key, total) in write(through).await? {
            assert!(before.get(&key).and_then(BTreeSet::last) < Some(&total));
            assert!(totals.borrow_mut().entry(key).or_default().insert(total));
        }
        Ok(())
    };
    cluster.harsh_faults(soak(10, 80) * SECOND, serves).await;
}

#[test]
fn majority_on_volumes_serves_under_harsh_faults() {
    let seeds = Simulation::new().seeds(soak(1, 16)).ranges(&[8]);
    seeds.run(async || survive_harsh_faults(Disks).await);
}

#[test]
fn majority_on_a_database_serves_under_harsh_faults() {
    let seeds = Simulation::new().seeds(soak(1, 16)).ranges(&[8]);
    seeds.run(async || survive_harsh_faults(Database).await);
}

#[test]
#[should_panic(expected = "are a connected majority, but after")]
fn harsh_faults_report_a_majority_that_does_not_serve() {
    simulate_small(async || {
        let mut cluster = TestCluster::start(1, counter::build).await.unwrap();
        let never = async |_: &_| Err(Failure::msg("as the test asked"));
        cluster.harsh_faults(10 * SECOND, never).await;
    });
}

#[test]
#[should_panic(expected = "a task of n0 panicked at")]
fn forbidden_panic_in_a_task_fails_the_run() {
    simulate_small(async || {
        let cluster = TestCluster::start(1, counter::build).await.unwrap();
        Simulation::forbid_panics();
        let task = cluster.spawn(0, async { panic!("as the test asked") });
        assert!(task.await.is_err());
    });
}

#[test]
fn reports_and_purges_of_volumes_include_a_suspected_node() {
    simulate_small(async || {
        let mut cluster = start(3, Disks).await;
        let node = cluster.node(0).node.clone();
        let volumes = cluster.node(0).volumes.clone().unwrap();
        cluster.partition(&[2]);
        while node.members()[1].state != State::Suspect {
            sleep(SECOND / 100).await;
        }
        let asking = async move { tokio::join!(volumes.report(), volumes.purge(30 * SECOND)) };
        let asking = cluster.spawn(0, asking);
        sleep(SECOND / 100).await;
        cluster.heal();
        let (report, purged) = asking.await.unwrap();
        purged.unwrap();
        let missing = report.volumes.values().map(|volume| volume.missing());
        assert_eq!(missing.max(), Some(0));
    });
}
