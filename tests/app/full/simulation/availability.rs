//! Calls through a surviving node outlive the owner of their entity, and take effect once.
//!
//! With `--nocapture`, the tests of single faults print their slowest calls. With
//! `TREEWARDEN_SOAK=1`, they use 256 ranges and 120 calls a second.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden::app::prelude::*;
use treewarden::testkit::{NodeFault, Simulation, TestCluster, TestClusterBuilder};
use treewarden_test_support::soak;

use super::recovery::raft_leader;
use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);

/// The number of calls to an outside system.
type Charges = Arc<AtomicU64>;

async fn charge(charges: &Charges) {
    charges.fetch_add(1, Relaxed);
    sleep(SECOND).await;
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter(u64);

#[treewarden::entity(name = "counters", key = u64)]
impl Counter {
    pub(crate) fn add(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }

    pub(crate) fn take(&mut self) -> Result<(), ()> {
        self.0 = self.0.checked_sub(1).ok_or(())?;
        Ok(())
    }

    pub(crate) fn total(&self) -> u64 {
        self.0
    }

    pub(crate) async fn pay(&self, cx: &mut Context<Self>) {
        charge(cx.resource()).await;
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
struct Order(u64);

#[treewarden::entity(name = "orders", key = u64, repeatable)]
impl Order {
    pub(crate) async fn pay(&mut self, cx: &mut Context<Self>) -> u64 {
        charge(cx.resource()).await;
        self.0 += 1;
        self.0
    }
}

type Cluster = TestCluster<Entities<Counter>>;

/// A deployment.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum On {
    Volumes,
    /// Voters with a database.
    Voters,
    Replicas,
}

const ALL: &[On] = &[On::Volumes, On::Voters, On::Replicas];
const WITH_DATABASE: &[On] = &[On::Voters, On::Replicas];

impl On {
    pub(super) fn three_nodes(self) -> TestClusterBuilder {
        let builder = TestClusterBuilder::new(3);
        match self {
            Self::Volumes => builder,
            Self::Voters => builder.configure(|config| config.database_url("postgres://db")),
            Self::Replicas => builder.cluster_on_postgres("postgres://db"),
        }
    }
}

async fn start(on: On) -> Cluster {
    let starting = on.three_nodes().start(|app| Ok(app.entities()?));
    starting.await.unwrap()
}

#[derive(Clone, Copy)]
enum Fault {
    /// A fault of the Raft leader, or of the replica that coordinates.
    Leader(NodeFault),
    /// A fault of another node.
    Follower(NodeFault),
    /// A fault of the link from that node to the leader.
    Link(fn(usize) -> NodeFault),
    /// Each request of each node to the database takes this much longer.
    SlowDatabase(Duration),
}

/// Adds to each key twice a second, with and without an idempotency key, while a fault starts.
/// Returns the duration of the slowest call.
async fn slowest_call(on: On, keys: u64, fault: Fault) -> Duration {
    const ROUNDS: u64 = 20;
    let mut cluster = start(on).await;
    let leader = match on {
        On::Volumes | On::Voters => raft_leader(&cluster).unwrap(),
        // The first replica is the coordinator.
        On::Replicas => 0,
    };
    let follower = (leader + 1) % 3;
    let survives = |node: &usize| match fault {
        Fault::Leader(_) => *node != leader,
        Fault::Follower(_) => *node != follower,
        Fault::Link(_) | Fault::SlowDatabase(_) => true,
    };
    let nodes: Vec<_> = (0..3)
        .filter(survives)
        .map(|node| cluster.node(node).clone())
        .collect();
    let call = |round: u64, key: u64| {
        let counter = nodes[(round / 2 + key) as usize % nodes.len()].of(key);
        let id = round.is_multiple_of(2).then(|| round.to_string());
        tokio::spawn(async move {
            sleep(Duration::from_millis(500 * round + 500 * key / keys)).await;
            let begun = Instant::now();
            (counter.add().idempotency_key(id).await, begun.elapsed())
        })
    };
    let calls: Vec<_> = (0..keys)
        .map(|key| join_all((0..ROUNDS).map(|round| call(round, key))))
        .collect();
    sleep(Duration::from_millis(Simulation::random(1000..2000))).await;
    match fault {
        Fault::Leader(fault) => cluster.inject(leader, fault),
        Fault::Follower(fault) => cluster.inject(follower, fault),
        Fault::Link(fault) => cluster.inject(follower, fault(leader)),
        Fault::SlowDatabase(latency) => cluster.database().unwrap().set_latency(latency),
    }
    let mut slowest = Duration::ZERO;
    for (key, calls) in (0..keys).zip(calls) {
        let (replies, times): (Vec<_>, Vec<_>) =
            calls.await.into_iter().map(Result::unwrap).unzip();
        let mut totals: Vec<_> = replies.into_iter().map(Result::unwrap).collect();
        totals.sort_unstable();
        assert_eq!(totals, (1..=ROUNDS).collect::<Vec<_>>());
        assert_eq!(nodes[0].of(key).total().await, Ok(ROUNDS));
        slowest = times.into_iter().fold(slowest, Duration::max);
    }
    slowest
}

/// Returns how long a call may take during a fault.
fn budget(on: On, fault: Fault) -> Duration {
    match (on, fault) {
        // The replica renews once more after its first slow renewal, which may have been a stall.
        // That request arrives over three seconds after the fault, and starts a whole session.
        (On::Replicas, Fault::Follower(NodeFault::DatabaseSlow(_))) => SECOND * 13 / 2,
        _ => 6 * SECOND,
    }
}

fn no_call_fails(name: &str, deployments: &[On], fault: Fault) {
    let (ranges, keys) = soak((8, 12), (256, 60));
    for &on in deployments {
        let times = Mutex::new(Vec::new());
        Simulation::new().ranges(&[ranges]).run(async || {
            let slowest = slowest_call(on, keys, fault).await;
            assert!(
                slowest <= budget(on, fault),
                "a call took {slowest:?} on {on:?}"
            );
            times.lock().unwrap().push(slowest);
        });
        let slowest = times.into_inner().unwrap().into_iter().max().unwrap();
        println!("{name}, {on:?}: the slowest call took {slowest:.1?}");
    }
}

#[test]
fn no_call_fails_after_a_kill() {
    no_call_fails("kill", ALL, Fault::Follower(NodeFault::Kill));
}

#[test]
fn no_call_fails_after_a_power_loss() {
    no_call_fails("power loss", ALL, Fault::Follower(NodeFault::PowerLoss));
}

#[test]
fn no_call_fails_during_a_pause() {
    no_call_fails("pause", ALL, Fault::Follower(NodeFault::Pause));
}

#[test]
fn no_call_fails_during_an_isolation() {
    no_call_fails("isolation", ALL, Fault::Follower(NodeFault::Isolated));
}

#[test]
fn no_call_fails_after_the_loss_of_the_raft_leader() {
    no_call_fails(
        "loss of the leader",
        ALL,
        Fault::Leader(NodeFault::PowerLoss),
    );
}

#[test]
fn no_call_fails_while_one_link_is_broken() {
    no_call_fails("broken link", ALL, Fault::Link(NodeFault::CannotSendTo));
}

#[test]
fn no_call_fails_while_one_link_has_no_tcp() {
    no_call_fails("link without TCP", ALL, Fault::Link(NodeFault::NoTcpTo));
}

#[test]
fn no_call_fails_while_one_node_has_no_tcp() {
    no_call_fails("node without TCP", ALL, Fault::Follower(NodeFault::NoTcp));
}

/// The delay depends on when the fault starts between two probes, which the seed decides.
#[test]
fn replica_without_tcp_stands_aside_in_time_at_any_phase() {
    Simulation::new().seeds(7).ranges(&[8]).run(async || {
        let slowest = slowest_call(On::Replicas, 12, Fault::Follower(NodeFault::NoTcp)).await;
        assert!(slowest <= 6 * SECOND, "a call took {slowest:?}");
    });
}

/// With this seed, a volume changes its leader while a new owner opens a store on it.
#[test]
fn write_during_an_election_does_not_wait_for_a_silent_replica() {
    Simulation::new()
        .seed_range(15..16)
        .ranges(&[8])
        .run(async || {
            let slowest = slowest_call(On::Volumes, 12, Fault::Follower(NodeFault::NoTcp)).await;
            assert!(slowest <= 4 * SECOND, "a call took {slowest:?}");
        });
}

#[test]
fn no_call_fails_while_one_node_has_no_database() {
    no_call_fails(
        "node without the database",
        WITH_DATABASE,
        Fault::Follower(NodeFault::NoDatabase),
    );
}

#[test]
fn no_call_fails_while_one_node_has_no_pool() {
    no_call_fails(
        "node without its pool",
        &[On::Replicas],
        Fault::Follower(NodeFault::NoDatabasePool),
    );
}

#[test]
fn no_call_fails_while_one_node_has_a_slow_database() {
    no_call_fails(
        "slow route to the database",
        WITH_DATABASE,
        Fault::Follower(NodeFault::DatabaseSlow(2 * SECOND)),
    );
}

#[test]
fn no_call_fails_while_the_database_is_slow() {
    no_call_fails(
        "slow database",
        WITH_DATABASE,
        Fault::SlowDatabase(SECOND / 4),
    );
}

#[test]
fn call_whose_reply_was_lost_gets_that_reply_from_the_next_owner() {
    simulate_small(async || {
        let mut cluster = start(On::Voters).await;
        let owner = cluster.owner(1).unwrap();
        let counter = cluster.node((owner + 1) % 3).of(1);
        assert_eq!(counter.add().await, Ok(1));
        cluster.inject(owner, NodeFault::CannotSendTo((owner + 1) % 3));
        let adding = tokio::spawn(counter.add().into_future());
        sleep(SECOND / 5).await;
        assert_eq!(cluster.node(owner).of(1).total().await, Ok(2));
        cluster.inject(owner, NodeFault::PowerLoss);
        assert_eq!(
            (adding.await.unwrap(), counter.total().await),
            (Ok(2), Ok(2))
        );
    });
}

#[test]
fn attempts_that_a_paused_node_delivers_late_have_no_effect() {
    for pause in [SECOND, 70 * SECOND] {
        simulate_small(async || {
            let mut cluster = start(On::Voters).await;
            let owner = cluster.owner(1).unwrap();
            let counter = cluster.node((owner + 1) % 3).of(1);
            assert_eq!(counter.total().await, Ok(0));
            cluster.inject(owner, NodeFault::Pause);
            assert_eq!(counter.take().await, Ok(Err(())));
            assert_eq!(counter.add().await, Ok(1));
            sleep(pause).await;
            cluster.repair(owner).await.unwrap();
            sleep(10 * SECOND).await;
            assert_eq!(counter.total().await, Ok(1));
        });
    }
}

#[test]
fn async_handler_runs_again_only_if_its_type_is_repeatable() {
    simulate_small(async || {
        let charges = Charges::default();
        let provided = charges.clone();
        let starting = TestCluster::start(3, move |app| {
            app.provide(provided.clone());
            Ok((app.entities::<Counter>()?, app.entities::<Order>()?))
        });
        let mut cluster = starting.await.unwrap();
        let owner = cluster.owner(1).unwrap();
        let (counters, orders) = cluster.node((owner + 1) % 3).clone();
        let killing = async {
            sleep(SECOND / 2).await;
            cluster.kill(owner);
            sleep(SECOND).await;
            counters.of(1).pay().await
        };
        let (started, repeatable, later) =
            tokio::join!(counters.of(1).pay(), orders.of(1).pay(), killing);
        assert!(!started.unwrap_err().is_safe_to_retry());
        assert_eq!(
            (repeatable, later, charges.load(Relaxed)),
            (Ok(1), Ok(()), 4)
        );
    });
}

#[test]
fn queries_outlive_the_owner_of_a_range() {
    simulate_small(async || {
        let starting = TestCluster::start(3, |app| {
            let counters = app.entities::<Counter>()?;
            let copies = app.view(&counters, "copies", |row, _, counter: &Counter| {
                *row = Some(counter.clone())
            })?;
            Ok((counters, copies))
        });
        let mut cluster = starting.await.unwrap();
        let owner = cluster.owner(1).unwrap();
        let (counters, copies) = cluster.node((owner + 1) % 3).clone();
        let (token, _) = counters.of(1).add().with_token().await.unwrap();
        copies.wait_for(&token).await.unwrap();
        cluster.inject(owner, NodeFault::PowerLoss);
        let (row, page) = tokio::join!(copies.get(1), counters.keys(None, 10));
        assert_eq!(
            (row.unwrap().unwrap().0, page.unwrap().keys),
            (1, vec!["1".to_owned()])
        );
    });
}
