//! A node is unready only if it is worse off than its peers, and ranges go where they can be served.

use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden::app::prelude::*;
use treewarden::runtime::System;
use treewarden::testkit::{NodeFault, TestCluster};

use super::availability::On;
use super::recovery::raft_leader;
use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const KEYS: u64 = 32;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter(u64);

#[treewarden::entity(name = "counters", key = u64)]
impl Counter {
    pub(crate) fn add(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }

    pub(crate) fn total(&self) -> u64 {
        self.0
    }

    pub(crate) fn add_to(&self, other: u64, cx: &mut Context<Self>) {
        cx.send(cx.of::<Self>(other).increment());
    }

    pub(crate) fn increment(&mut self) {
        self.0 += 1;
    }
}

type Cluster = TestCluster<Entities<Counter>>;

async fn start(on: On) -> Cluster {
    let starting = on.three_nodes().start(|app| Ok(app.entities()?));
    let cluster = starting.await.unwrap();
    add_to_all(cluster.node(0), 1).await;
    cluster
}

/// Adds to each key, and returns the time that this took.
async fn add_to_all(counters: &Entities<Counter>, total: u64) -> Duration {
    let begun = Instant::now();
    let add = async |key| assert_eq!(counters.of(key).add().await, Ok(total), "key {key}");
    join_all((0..KEYS).map(add)).await;
    begun.elapsed()
}

/// Returns the problems that make a node unready.
fn blockers(system: &System) -> Vec<String> {
    let problems = system.health().read().into_iter();
    let blocking = problems.filter(|problem| problem.blocks_readiness);
    blocking.map(|problem| problem.to_string()).collect()
}

async fn stays_ready(cluster: &Cluster, nodes: &[usize], seconds: u64) {
    for _ in 0..10 * seconds {
        for &node in nodes {
            assert_eq!(blockers(cluster.system(node)), [""; 0], "node {node}");
        }
        sleep(SECOND / 10).await;
    }
}

fn owners(cluster: &Cluster) -> Vec<Option<usize>> {
    (0..KEYS).map(|key| cluster.owner(key)).collect()
}

fn key_on(cluster: &Cluster, node: usize) -> u64 {
    let key = (0..KEYS).find(|key| cluster.owner(key) == Some(node));
    key.expect("each node owns a key")
}

#[test]
fn outage_of_the_database_only_degrades_the_nodes() {
    for on in [On::Replicas, On::Voters] {
        simulate_small(async || {
            let cluster = start(on).await;
            let before = owners(&cluster);
            let database = cluster.database().unwrap();
            database.stop();
            let outage = async {
                stays_ready(&cluster, &[0, 1, 2], 20).await;
                assert!(!cluster.system(1).health().read().is_empty());
                database.resume();
                stays_ready(&cluster, &[0, 1, 2], 10).await;
            };
            tokio::join!(add_to_all(cluster.node(1), 2), outage);
            assert_eq!(owners(&cluster), before, "{on:?}");
        });
    }
}

#[test]
fn loss_of_all_pools_moves_no_range() {
    simulate_small(async || {
        let mut cluster = start(On::Replicas).await;
        let before = owners(&cluster);
        (0..3).for_each(|node| cluster.inject(node, NodeFault::NoDatabasePool));
        stays_ready(&cluster, &[0, 1, 2], 10).await;
        for node in 0..3 {
            cluster.repair(node).await.unwrap();
            stays_ready(&cluster, &[0, 1, 2], 1).await;
            assert_eq!(owners(&cluster), before);
        }
        add_to_all(cluster.node(0), 2).await;
    });
}

#[test]
fn replicas_stay_ready_if_one_is_lost_with_the_database() {
    simulate_small(async || {
        let mut cluster = start(On::Replicas).await;
        cluster.database().unwrap().stop();
        cluster.inject(2, NodeFault::Isolated);
        stays_ready(&cluster, &[0, 1], 20).await;
        assert!(!blockers(cluster.system(2)).is_empty());
    });
}

#[test]
fn replica_that_starts_during_an_outage_waits() {
    simulate_small(async || {
        let mut cluster = start(On::Replicas).await;
        let database = cluster.database().unwrap();
        database.stop();
        let outage = async {
            sleep(40 * SECOND).await;
            database.resume();
        };
        let (added, ()) = tokio::join!(cluster.add(), outage);
        add_to_all(cluster.node(added.unwrap()), 2).await;
    });
}

#[test]
fn replica_without_the_database_stays_unready_after_its_peers_have_dropped_it() {
    simulate_small(async || {
        let mut cluster = start(On::Replicas).await;
        cluster.inject(2, NodeFault::NoDatabase);
        sleep(10 * SECOND).await;
        for tick in 0..600 {
            assert!(!blockers(cluster.system(2)).is_empty(), "tick {tick}");
            sleep(SECOND / 10).await;
        }
        cluster.repair(2).await.unwrap();
        cluster.ready().await;
        add_to_all(cluster.node(2), 2).await;
    });
}

#[test]
fn node_that_alone_cannot_use_the_database_hands_its_ranges_over() {
    for (on, fault) in [
        (On::Replicas, NodeFault::NoDatabasePool),
        (On::Replicas, NodeFault::NoDatabase),
        (On::Replicas, NodeFault::DatabaseSlow(3 * SECOND)),
        (On::Voters, NodeFault::NoDatabase),
    ] {
        simulate_small(async || {
            let mut cluster = start(on).await;
            cluster.inject(2, fault);
            let took = add_to_all(cluster.node(0), 2).await;
            assert!(took < 6 * SECOND, "{on:?}, {fault:?}: {took:?}");
            stays_ready(&cluster, &[0, 1], 10).await;
            assert!(!owners(&cluster).contains(&Some(2)), "{on:?}, {fault:?}");
            assert!(!blockers(cluster.system(2)).is_empty(), "{on:?}, {fault:?}");
            cluster.repair(2).await.unwrap();
            cluster.ready().await;
            add_to_all(cluster.node(2), 3).await;
        });
    }
}

#[test]
fn node_whose_pool_keeps_failing_stops_getting_ranges() {
    simulate_small(async || {
        let mut cluster = start(On::Replicas).await;
        let mut returns = Vec::new();
        for _ in 0..4 {
            cluster.inject(2, NodeFault::NoDatabasePool);
            sleep(6 * SECOND).await;
            cluster.repair(2).await.unwrap();
            sleep(10 * SECOND).await;
            returns.push(owners(&cluster).contains(&Some(2)));
        }
        assert_eq!((returns[0], returns[3]), (true, false));

        // A node on probation is better than none.
        cluster.kill(0);
        cluster.kill(1);
        assert!(add_to_all(cluster.node(2), 2).await < 6 * SECOND);
    });
}

#[test]
fn crash_looping_node_gets_ranges_only_once_it_is_stable() {
    for on in [On::Replicas, On::Voters] {
        simulate_small(async || {
            let mut cluster = start(on).await;
            let mut returns = Vec::new();
            for _ in 0..5 {
                cluster.kill(2);
                cluster.restart(2).await.unwrap();
                sleep(7 * SECOND).await;
                returns.push(owners(&cluster).contains(&Some(2)));
            }

            // Only a loss of ranges doubles the probation, from 4 to 8 seconds. The first kill does not
            // count if it hits the coordinator.
            let count = returns.iter().filter(|has_ranges| **has_ranges).count();
            assert!(count <= 2, "{on:?}: {returns:?}");
            cluster.ready().await;
        });
    }
}

#[test]
fn slow_node_does_not_get_its_lost_ranges_back() {
    simulate_small(async || {
        let mut cluster = start(On::Voters).await;
        let slow = (raft_leader(&cluster).unwrap() + 1) % 3;
        let counters = cluster.node((slow + 1) % 3).clone();
        let delay = 3 * SECOND / 2;
        cluster.inject(slow, NodeFault::BadNetwork { delay, loss: 0.0 });
        let has_ranges = || owners(&cluster).contains(&Some(slow));
        let calls = async {
            for total in 2..20 {
                let took = add_to_all(&counters, total).await;
                assert!(took < 10 * SECOND, "{took:?}");
                sleep(SECOND).await;
            }
        };
        let checks = async {
            while has_ranges() {
                sleep(SECOND / 2).await;
            }
            for _ in 0..40 {
                sleep(SECOND / 2).await;
                assert!(!has_ranges());
            }
        };
        tokio::join!(calls, checks);
    });
}

#[test]
fn short_isolation_costs_no_more_than_a_lasting_one() {
    simulate_small(async || {
        let mut cluster = start(On::Voters).await;
        let victim = (raft_leader(&cluster).unwrap() + 1) % 3;
        let counters = cluster.node((victim + 1) % 3).clone();
        for (total, millis) in (2..).zip([2300, 2450, 2600]) {
            cluster.inject(victim, NodeFault::Isolated);
            let repair = async {
                sleep(Duration::from_millis(millis)).await;
                cluster.repair(victim).await.unwrap();
            };
            let (took, ()) = tokio::join!(add_to_all(&counters, total), repair);
            assert!(took < 4 * SECOND, "{millis} ms: {took:?}");
            cluster.ready().await;
        }
    });
}

#[test]
fn message_follows_the_failover_of_its_receiver() {
    for on in [On::Replicas, On::Volumes] {
        simulate_small(async || {
            let mut cluster = start(on).await;
            let counters = cluster.node(0).clone();
            let sender = counters.of(key_on(&cluster, 0));
            let key = key_on(&cluster, 2);
            sender.add_to(key).await.unwrap();
            sleep(SECOND).await;
            cluster.inject(2, NodeFault::PowerLoss);
            let lost = Instant::now();
            sender.add_to(key).await.unwrap();
            while counters.of(key).total().await != Ok(3) {
                sleep(SECOND / 10).await;
            }
            assert!(lost.elapsed() < 6 * SECOND, "{on:?}: {:?}", lost.elapsed());
        });
    }
}

#[test]
fn queries_outlast_an_outage_like_calls() {
    for on in [On::Replicas, On::Voters] {
        simulate_small(async || {
            let starting = on.three_nodes().start(|app| {
                let counters = app.entities::<Counter>()?;
                let copies = app.view(&counters, "copies", |row, _, counter: &Counter| {
                    *row = Some(counter.clone())
                })?;
                Ok((counters, copies))
            });
            let cluster = starting.await.unwrap();
            let (counters, copies) = cluster.node(0).clone();
            add_to_all(&counters, 1).await;
            copies.caught_up().await.unwrap();
            let database = cluster.database().unwrap();
            database.stop();
            sleep(4 * SECOND).await;
            let outage = async {
                sleep(16 * SECOND).await;
                database.resume();
            };
            let rows = join_all((0..KEYS).map(|key| copies.get(key)));
            let (rows, page, ()) = tokio::join!(rows, counters.keys(None, 100), outage);
            for row in rows {
                assert_eq!(row.unwrap().unwrap().0, 1, "{on:?}");
            }
            assert_eq!(page.unwrap().keys.len() as u64, KEYS, "{on:?}");
        });
    }
}
