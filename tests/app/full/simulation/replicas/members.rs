//! Which processes belong to a service, and which of them serve.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use tokio::time::{Instant, sleep};
use treewarden::cluster::Node;
use treewarden::testkit::{NodeFault, Simulation, TestCluster, TestClusterBuilder};
use treewarden_test_support::soak;

use super::{Cluster, SECOND, URL, build, count_all, is_ready, owners, problems, start};
use crate::app::simulate_small;

fn ready_nodes(cluster: &Cluster) -> Vec<usize> {
    let mut nodes = cluster.running();
    nodes.retain(|node| is_ready(cluster.system(*node)));
    nodes
}

fn cut_tcp(cluster: &mut Cluster, nodes: Range<usize>, peers: Range<usize>) {
    for node in nodes {
        for peer in peers.clone() {
            cluster.inject(node, NodeFault::NoTcpTo(peer));
        }
    }
}

/// Adds replicas that reach only the database and each other.
async fn add_newcomers(cluster: &mut Cluster, nodes: Range<usize>) {
    let nodes: Vec<_> = nodes.collect();
    for _ in &nodes {
        let node = cluster.add().await.unwrap();
        cluster.partition(&nodes[..=node - nodes[0]]);
    }
}

#[test]
fn copy_at_the_address_of_a_dead_replica_stays_apart() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(3).cluster_on_postgres(URL);
        let starting = builder.start(|app| Ok((build(app)?, app.node().unwrap().clone())));
        let mut production = starting.await.unwrap();
        count_all(&production.node(0).0, 1).await;
        // The copy has valid rows of all three replicas, and its replicas reuse their names.
        production.kill(2);
        let mut staging = production.start_copy(2).await.unwrap();
        staging.add().await.unwrap();
        staging.ready().await;
        for round in 2..6 {
            count_all(&production.node(round as usize % 2).0, round).await;
            count_all(&staging.node(round as usize % 2).0, round).await;
            sleep(5 * SECOND).await;
        }
        let ids =
            |cluster: &TestCluster<(_, Arc<Node>)>| [0, 1].map(|node| cluster.node(node).1.id());
        for (own, other) in [(&production, &staging), (&staging, &production)] {
            for node in 0..2 {
                let members = own.node(node).1.members();
                let strangers = ids(other);
                assert!(members.iter().all(|member| !strangers.contains(&member.id)));
                assert_eq!(problems(own.system(node)), "");
            }
        }
        drop(staging);
        production.rolling_restart().await.unwrap();
        count_all(&production.node(0).0, 6).await;
    });
}

#[test]
fn voters_ignore_nodes_with_their_secrets_on_another_database() {
    simulate_small(async || {
        let url = Arc::new(Mutex::new(URL));
        let current = url.clone();
        let builder = TestClusterBuilder::new(3)
            .configure(move |config| config.database_url(*current.lock().unwrap()));
        let starting = builder.start(|app| Ok((build(app)?, app.node().unwrap().clone())));
        let mut cluster = starting.await.unwrap();
        count_all(&cluster.node(0).0, 1).await;

        // One stranger has the name, the address and the disk of a dead voter. The other is new.
        cluster.kill(2);
        *url.lock().unwrap() = "postgres://staging";
        cluster.restart(2).await.unwrap();
        cluster.add().await.unwrap();
        for round in 2..6 {
            sleep(5 * SECOND).await;
            let strangers = [2, 3].map(|node| cluster.node(node).1.id());
            let members = cluster.node(0).1.members();
            assert!(members.iter().all(|member| !strangers.contains(&member.id)));
            count_all(&cluster.node(round as usize % 2).0, round).await;
        }
        let reported = problems(cluster.system(0));
        assert!(reported.contains("not registered"), "{reported}");
        let is_serving = |node| is_ready(cluster.system(node));
        assert_eq!([0, 1, 2, 3].map(is_serving), [true, true, false, false]);

        *url.lock().unwrap() = URL;
        for node in [2, 3] {
            cluster.kill(node);
            cluster.restart(node).await.unwrap();
        }
        cluster.ready().await;
        count_all(&cluster.node(3).0, 6).await;
    });
}

#[test]
fn newcomers_never_displace_the_serving_replicas() {
    simulate_small(async || {
        let mut cluster = start(2).await;
        sleep(5 * SECOND).await;
        let before = owners(&cluster);
        add_newcomers(&mut cluster, 2..5).await;
        for round in 1..=15 {
            sleep(SECOND).await;
            assert_eq!(ready_nodes(&cluster), [0, 1]);
            assert!(owners(&cluster) == before);
            count_all(cluster.node(1), round).await;
        }
        // After a deploy, the newcomers are both more and older.
        for node in 0..2 {
            cluster.stop(node).await;
            cluster.restart(node).await.unwrap();
            cluster.ready().await;
        }
        sleep(15 * SECOND).await;
        assert_eq!(ready_nodes(&cluster), [0, 1]);
        cluster.heal();
        cluster.ready().await;
        count_all(cluster.node(4), 16).await;
    });
}

#[test]
fn newcomers_that_started_during_an_outage_give_way() {
    simulate_small(async || {
        let mut cluster = start(2).await;
        for node in 0..2 {
            cluster.inject(node, NodeFault::NoDatabase);
        }
        sleep(5 * SECOND).await;
        add_newcomers(&mut cluster, 2..5).await;
        sleep(10 * SECOND).await;
        count_all(cluster.node(2), 1).await;
        for node in 0..2 {
            cluster.repair(node).await.unwrap();
        }
        sleep(15 * SECOND).await;
        assert_eq!(ready_nodes(&cluster), [0, 1]);
        count_all(cluster.node(0), 2).await;
    });
}

#[test]
fn replica_is_ready_only_once_it_has_reached_the_owners() {
    simulate_small(async || {
        let mut cluster = start(3).await;
        cluster.stop(2).await;
        cluster.inject(2, NodeFault::NoTcp);
        cluster.restart(2).await.unwrap();
        for _ in 0..150 {
            assert_eq!(ready_nodes(&cluster), [0, 1]);
            sleep(SECOND / 10).await;
        }
        cluster.repair(2).await.unwrap();
        cluster.ready().await;
        count_all(cluster.node(2), 1).await;
    });
}

#[test]
fn one_zone_serves_when_only_tcp_is_lost() {
    simulate_small(async || {
        let mut cluster = start(2).await;
        for _ in 0..2 {
            cluster.add().await.unwrap();
        }
        cluster.ready().await;
        cut_tcp(&mut cluster, 0..2, 2..4);
        let lost = Instant::now();
        count_all(cluster.node(0), 1).await;
        println!("the calls took {:?}", lost.elapsed());
        assert!(lost.elapsed() < 13 * SECOND);
        for round in 2..12 {
            assert_eq!(ready_nodes(&cluster), [0, 1]);
            count_all(cluster.node(1), round).await;
            sleep(2 * SECOND).await;
        }
        for node in 0..2 {
            cluster.repair(node).await.unwrap();
        }
        cluster.ready().await;
        count_all(cluster.node(3), 12).await;
    });
}

#[test]
fn smaller_side_stands_aside_together() {
    Simulation::new().ranges(&[16]).run(async || {
        let replicas = soak(5, 12);
        let mut cluster = start(replicas).await;
        let smaller: Vec<_> = (0..(replicas - 1) / 2).collect();
        cluster.partition(&smaller);
        let lost = Instant::now();
        count_all(cluster.node(replicas - 1), 1).await;
        println!("the calls took {:?}", lost.elapsed());
        assert!(lost.elapsed() < 10 * SECOND);
        let larger: Vec<_> = (smaller.len()..replicas).collect();
        assert_eq!(ready_nodes(&cluster), larger);
    });
}

#[test]
fn failover_takes_its_usual_time_after_a_step_of_the_clock() {
    simulate_small(async || {
        let mut cluster = start(2).await;
        let mut database = cluster.database().unwrap();
        for (round, seconds) in (1..).zip([-600, 3600, -400 * 24 * 3600]) {
            database.step_clock(seconds);
            cluster.inject(0, NodeFault::PowerLoss);
            let lost = Instant::now();
            count_all(cluster.node(1), round).await;
            assert!(lost.elapsed() < 5 * SECOND, "{:?}", lost.elapsed());
            cluster.repair(0).await.unwrap();
            cluster.ready().await;
        }
        database.step_clock(-600);
        database.fail_over();
        let promoted = Instant::now();
        count_all(cluster.node(0), 4).await;
        assert!(promoted.elapsed() < 5 * SECOND, "{:?}", promoted.elapsed());
    });
}
