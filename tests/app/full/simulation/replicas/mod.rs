//! Identical replicas, whose authority is their database.

mod members;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden::app::{App, AppConfig, Context, Entities, Stored};
use treewarden::cluster::membership::State;
use treewarden::runtime::{EventSink, Failure, System, SystemEvent};
use treewarden::testkit::{NodeFault, Simulation, TestCluster, TestClusterBuilder};
use treewarden_test_support::{TempDir, soak, temp_dir};

use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const URL: &str = "postgres://simulated";
const KEYS: u32 = 32;

#[derive(Default, Clone, Serialize, Deserialize, Stored)]
#[stored(name = "tally", version = 1)]
pub(super) struct Tally(u64);

#[treewarden::entity(name = "tallies", key = u32)]
impl Tally {
    pub fn count(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }

    pub fn total(&self) -> u64 {
        self.0
    }

    pub fn order(&mut self, other: u32, cx: &mut Context<Self>) {
        cx.send(cx.of::<Self>(other).count_slowly());
    }

    pub async fn count_slowly(&mut self) {
        sleep(10 * SECOND).await;
        self.0 += 1;
    }
}

type Cluster = TestCluster<Entities<Tally>>;

fn build(app: &mut App) -> Result<Entities<Tally>, Failure> {
    Ok(app.entities()?)
}

async fn start(replicas: usize) -> Cluster {
    let builder = TestClusterBuilder::new(replicas).cluster_on_postgres(URL);
    builder.start(build).await.unwrap()
}

/// Counts once for each key, and checks the totals.
async fn count_all(tallies: &Entities<Tally>, round: u64) {
    let count = async |key: u32| {
        let counted = tallies.of(key).count().await;
        assert_eq!(counted.unwrap(), round, "key {key}");
    };
    join_all((0..KEYS).map(count)).await;
}

fn owners(cluster: &Cluster) -> Vec<Option<usize>> {
    (0..1000).map(|key| cluster.owner(key)).collect()
}

fn problems(system: &System) -> String {
    system
        .health()
        .read()
        .iter()
        .map(|problem| format!("{problem}\n"))
        .collect()
}

fn control_messages(cluster: &Cluster) -> u64 {
    let actors = cluster
        .running()
        .into_iter()
        .flat_map(|node| cluster.system(node).snapshot().roots);
    let servers = actors.filter(|actor| actor.path.contains("sharding/test/control"));
    servers.filter_map(|server| server.handled).sum()
}

fn is_ready(system: &System) -> bool {
    !system
        .health()
        .read()
        .iter()
        .any(|problem| problem.blocks_readiness)
}

#[test]
fn one_survivor_is_enough_and_no_call_through_it_fails() {
    simulate_small(async || {
        let mut cluster = start(1).await;
        let survivor = cluster.add().await.unwrap();
        let tallies = cluster.node(survivor).clone();
        let is_done = Cell::new(false);
        let calls = async {
            for round in (1..).take_while(|_| !is_done.get()) {
                count_all(&tallies, round).await;
                sleep(SECOND / 2).await;
            }
        };
        let changes = async {
            for _ in 0..3 {
                cluster.add().await.unwrap();
            }
            cluster.ready().await;
            for node in [0, 2, 3, 4] {
                cluster.inject(node, NodeFault::PowerLoss);
            }
            cluster.ready().await;
            cluster.add().await.unwrap();
            cluster.ready().await;
            is_done.set(true);
        };
        tokio::join!(calls, changes);
        sleep(40 * SECOND).await;
        assert_eq!(problems(cluster.system(survivor)), "");
    });
}

#[test]
fn calls_outlive_replicas_that_die_while_ranges_move() {
    Simulation::new().ranges(&[16]).run(async || {
        let mut cluster = start(1).await;
        for _ in 0..3 {
            cluster.add().await.unwrap();
        }
        let tallies = cluster.node(3).clone();
        let is_done = Cell::new(false);
        sleep(2 * SECOND).await;
        let calls = async |key: u32| {
            for total in (1..).take_while(|_| !is_done.get()) {
                assert_eq!(tallies.of(key).count().await, Ok(total), "key {key}");
                sleep(Duration::from_millis(Simulation::random(0..200))).await;
            }
        };
        let kills = async {
            while !(0..KEYS).any(|key| cluster.owner(key) == Some(3)) {
                sleep(SECOND / 500).await;
            }
            sleep(Duration::from_millis(Simulation::random(0..60))).await;
            (0..3).for_each(|node| cluster.kill(node));
            sleep(SECOND / 4).await;
            is_done.set(true);
        };
        tokio::join!(join_all((0..KEYS).map(calls)), kills);
    });
}

#[test]
fn replica_needs_no_working_disk() {
    simulate_small(async || {
        let mut cluster = start(1).await;
        count_all(cluster.node(0), 1).await;
        cluster.kill(0);
        cluster.inject(0, NodeFault::DiskFails);
        cluster.restart(0).await.unwrap();
        count_all(cluster.node(0), 2).await;
        sleep(10 * SECOND).await;
        assert_eq!(problems(cluster.system(0)), "");
    });
}

#[test]
fn outage_moves_no_range_and_calls_resume_promptly() {
    Simulation::new().ranges(&[16]).run(async || {
        let cluster = start(3).await;
        sleep(10 * SECOND).await;
        let before = owners(&cluster);
        let database = cluster.database().unwrap();
        for (round, millis) in (1..).zip([1000, 2000, 2400, 2700, 4000, 40_000]) {
            database.stop();
            sleep(Duration::from_millis(millis)).await;
            database.resume();
            let resumed = Instant::now();
            count_all(cluster.node(1), round).await;
            assert!(
                resumed.elapsed() < 5 * SECOND,
                "{millis}: {:?}",
                resumed.elapsed()
            );
            assert!(
                owners(&cluster) == before,
                "an outage of {millis} ms has moved ranges"
            );
            sleep(4 * SECOND).await;
        }
        assert!(owners(&cluster) == before);
    });
}

#[test]
fn outages_during_a_delivery_quarantine_nothing() {
    simulate_small(async || {
        let cluster = start(2).await;
        let tallies = cluster.node(0);
        let database = cluster.database().unwrap();
        tallies.of(0).order(1).await.unwrap();
        for _ in 0..10 {
            sleep(5 * SECOND).await;
            database.stop();
            sleep(6 * SECOND).await;
            database.resume();
        }
        sleep(60 * SECOND).await;
        assert_eq!(
            problems(cluster.system(0)) + &problems(cluster.system(1)),
            ""
        );
        assert_eq!(tallies.of(1).total().await.unwrap(), 1);
    });
}

#[test]
fn standby_without_the_latest_grants_has_one_history() {
    simulate_small(async || {
        let mut cluster = start(2).await;
        count_all(cluster.node(0), 1).await;
        let mut database = cluster.database().unwrap();
        database.stop_replication();
        cluster.kill(0);
        cluster.add().await.unwrap();
        cluster.ready().await;
        count_all(cluster.node(2), 2).await;
        count_all(cluster.node(2), 3).await;
        database.fail_over();
        sleep(SECOND).await;
        for node in [1, 2] {
            for key in 0..KEYS {
                assert_eq!(
                    cluster.node(node).of(key).total().await.unwrap(),
                    node as u64
                );
            }
            count_all(cluster.node(node), 1 + node as u64).await;
        }
    });
}

#[test]
fn replica_that_reaches_only_the_database_stands_aside() {
    simulate_small(async || {
        // The first replica is the coordinator.
        for (replicas, isolated, aside, serving) in [(3, 0, 0, 1), (3, 2, 2, 0), (2, 0, 1, 0)] {
            let builder = TestClusterBuilder::new(1)
                .cluster_on_postgres(format!("{URL}/{replicas}{isolated}"));
            let mut cluster = builder.start(build).await.unwrap();
            for _ in 1..replicas {
                cluster.add().await.unwrap();
            }
            cluster.ready().await;
            cluster.partition(&[isolated]);
            sleep(15 * SECOND).await;
            assert!(!owners(&cluster).contains(&Some(aside)));
            count_all(cluster.node(serving), 1).await;
            for node in [aside, serving] {
                let problems = problems(cluster.system(node));
                assert!(problems.contains("TCP and UDP to port 7000"), "{problems}");
                assert_eq!(
                    is_ready(cluster.system(node)),
                    node == serving,
                    "{problems}"
                );
            }
            cluster.heal();
            cluster.ready().await;
            count_all(cluster.node(aside), 2).await;
        }
    });
}

#[test]
fn drain_continues_while_its_only_successor_is_suspected() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(2).cluster_on_postgres(URL);
        let starting = builder.start(|app| Ok(app.node().cloned().zip(app.sharding().cloned())));
        let mut cluster = starting.await.unwrap();
        let (node, sharding) = cluster.node(0).clone().unwrap();
        cluster.partition(&[1]);
        while node.members()[0].state != State::Suspect {
            sleep(SECOND / 100).await;
        }
        let draining = cluster.spawn(0, async move { sharding.drain(30 * SECOND).await });
        sleep(SECOND / 100).await;
        cluster.heal();
        assert_eq!(draining.await.unwrap(), 0);
    });
}

#[test]
fn replica_that_was_declared_down_rejoins_without_a_peer() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(2).cluster_on_postgres(URL);
        let starting = builder.start(|app| Ok((build(app)?, app.node().unwrap().clone())));
        let mut cluster = starting.await.unwrap();
        cluster.inject(0, NodeFault::Pause);
        sleep(20 * SECOND).await;
        assert!(cluster.node(1).1.members()[0].state.is_down());
        cluster.kill(1);
        cluster.repair(0).await.unwrap();
        sleep(15 * SECOND).await;
        assert_eq!(problems(cluster.system(0)), "");
        count_all(&cluster.node(0).0, 1).await;
    });
}

#[test]
fn idle_replica_makes_at_most_five_requests_a_second() {
    simulate_small(async || {
        let mut cluster = start(1).await;
        let database = cluster.database().unwrap();
        for replicas in 1..=2 {
            // The scrubber checks each store once after it has opened.
            sleep(70 * SECOND).await;
            let before = database.requests();
            sleep(30 * SECOND).await;
            let requests = database.requests() - before;
            assert!(
                requests <= 5 * 30 * replicas,
                "{requests} of {replicas} replicas"
            );
            cluster.add().await.unwrap();
        }
    });
}

#[test]
fn more_replicas_add_no_probes_and_do_not_slow_a_failover() {
    for replicas in [3, soak(12, 64)] {
        Simulation::new()
            .seeds(1)
            .ranges(&[soak(16, 128)])
            .run(async || {
                let mut cluster = start(replicas).await;
                sleep(5 * SECOND).await;
                let before = control_messages(&cluster);
                sleep(4 * SECOND).await;
                // Each node sends six probes a second, and gets two polls of the coordinator.
                let each_second = (control_messages(&cluster) - before) / 4 / replicas as u64;
                assert!((1..=9).contains(&each_second), "{each_second}");

                let key = (0u32..).find(|key| cluster.owner(key) == Some(0)).unwrap();
                let lost = Instant::now();
                cluster.inject(0, NodeFault::PowerLoss);
                while cluster.owner(key) == Some(0) {
                    sleep(SECOND / 20).await;
                }
                cluster.node(1).of(key).count().await.unwrap();
                println!("{replicas} replicas: {:?}", lost.elapsed());
                assert!(lost.elapsed() < 4 * SECOND);
            });
    }
}

#[test]
fn idle_replicas_close_their_links_and_still_fail_over_promptly() {
    let replicas = soak(10, 64);
    Simulation::new().ranges(&[soak(16, 128)]).run(async || {
        let builder = TestClusterBuilder::new(replicas).cluster_on_postgres(URL);
        let starting = builder.start(|app| Ok((build(app)?, app.node().unwrap().clone())));
        let mut cluster = starting.await.unwrap();
        for node in 0..replicas {
            count_all(&cluster.node(node).0, 1 + node as u64).await;
        }
        let links = || {
            (0..replicas)
                .map(|node| cluster.node(node).1.links().incoming())
                .sum::<usize>()
        };
        let busy = links();
        sleep(65 * SECOND).await;
        println!(
            "{replicas} replicas: {busy} links after calls, and {} when idle",
            links()
        );
        // Each node has two links to each of six neighbors, and a few for anti-entropy.
        assert!(links() <= replicas * soak(14, 18), "{}", links());

        let lost = Instant::now();
        let owner = cluster.owner(0).unwrap();
        let caller = (owner + 1) % replicas;
        cluster.inject(owner, NodeFault::PowerLoss);
        let others = (0..KEYS).filter_map(|key| cluster.owner(key));
        let other = others
            .filter(|other| ![owner, caller].contains(other))
            .max();
        cluster.inject(caller, NodeFault::CannotSendTo(other.unwrap()));
        count_all(&cluster.node(caller).0, 1 + replicas as u64).await;
        println!("the failover took {:?}", lost.elapsed());
        assert!(lost.elapsed() < 5 * SECOND);
    });
}

#[test]
fn replicas_serve_under_harsh_faults() {
    Simulation::new()
        .seeds(soak(1, 16))
        .ranges(&[8])
        .run(async || {
            let builder = TestClusterBuilder::new(Simulation::random(1..6) as usize)
                .cluster_on_postgres(URL)
                .configure(|config| config.fast_failover(Simulation::random(0..3) > 0));
            let mut cluster = builder.start(build).await.unwrap();
            let totals: [RefCell<BTreeSet<u64>>; 16] = Default::default();
            let serves = async |tallies: &Entities<Tally>| {
                let count = async |key: u32| {
                    let totals = &totals[key as usize];
                    let highest = totals.borrow().last().copied();
                    let total = tallies.of(key).count().await?;
                    assert!(highest < Some(total) && totals.borrow_mut().insert(total));
                    Ok::<_, Failure>(())
                };
                try_join_all((0..16).map(count)).await.map(drop)
            };
            cluster.harsh_faults(60 * SECOND, serves).await;
        });
}

/// Returns a directory with a backup in which each key has counted once.
async fn backup_of(builder: TestClusterBuilder) -> TempDir {
    let backups = temp_dir();
    let dir = backups.path().to_owned();
    let builder =
        builder.configure(move |config| config.backup_dir(&dir).backup_every(10 * SECOND));
    let cluster = builder.start(build).await.unwrap();
    count_all(cluster.node(0), 1).await;
    sleep(30 * SECOND).await;
    backups
}

#[test]
fn single_process_becomes_replicas_by_a_restore() {
    simulate_small(async || {
        let backups = backup_of(TestClusterBuilder::new(1)).await;
        let builder = TestClusterBuilder::new(2).cluster_on_postgres(URL);
        let builder = builder.configure(move |config| config.restore_from(backups.path()));
        count_all(builder.start(build).await.unwrap().node(1), 2).await;
    });
}

#[derive(Default)]
struct Outgrown(Mutex<Vec<String>>);

impl EventSink for Outgrown {
    fn record(&self, event: SystemEvent) {
        if event.kind == "volumes.outgrown" {
            self.0.lock().unwrap().push(event.text);
        }
    }
}

#[test]
fn restore_selects_the_volumes_and_an_outgrown_cluster_warns() {
    simulate_small(async || {
        let backups = backup_of(TestClusterBuilder::new(1).cluster_on_postgres(URL)).await;
        let builder = TestClusterBuilder::new(3)
            .configure(move |config| config.volumes(1).restore_from(backups.path()));
        let mut cluster = builder.start(build).await.unwrap();
        count_all(cluster.node(1), 2).await;
        let warnings = Arc::new(Outgrown::default());
        cluster.system(0).event_sink_or(|| warnings.clone());
        sleep(31 * SECOND).await;
        assert!(warnings.0.lock().unwrap().is_empty());
        cluster.add().await.unwrap();
        sleep(35 * SECOND).await;
        let warnings = warnings.0.lock().unwrap();
        assert!(
            matches!(&warnings[..], [text] if text.contains("only 3 of 4 nodes")),
            "{warnings:?}"
        );
    });
}

#[test]
fn replica_renews_its_own_certificate() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(1)
            .configure(|config| config.database_url(URL).cluster_on_postgres());
        let mut cluster = builder.start(build).await.unwrap();
        cluster.inject(0, NodeFault::ClockJump(400 * 24 * 3600));
        assert!(problems(cluster.system(0)).contains("certificate has expired"));
        sleep(15 * SECOND).await;
        assert!(!problems(cluster.system(0)).contains("certificate"));
    });
}

#[test]
fn contradictory_settings_name_their_remedy() {
    for (settings, expected) in [
        ("CLUSTER=postgres", "database_url is not"),
        ("DATABASE_URL CLUSTER=raft", "must be \"postgres\""),
        ("DATABASE_URL CLUSTER_LISTEN=:7946", "they need cluster"),
        (
            "DATABASE_URL CLUSTER=postgres REPLICAS=3",
            "any number of processes",
        ),
        (
            "DATABASE_URL CLUSTER=postgres VOLUMES=3",
            "volumes needs node_file",
        ),
        (
            "DATABASE_URL CLUSTER=postgres CLUSTER_ADVERTISE=0.0.0.0",
            "IP:PORT",
        ),
        (
            "DATABASE_URL CLUSTER=postgres CLUSTER_SECRETS=missing",
            "ca.pem",
        ),
        ("DATABASE_URL FAST_FAILOVER=true", "only identical replicas"),
        ("DATABASE_URL DATABASE_CONNECTIONS=0", "from 1 to 1000"),
    ] {
        let variables = settings.split(' ').map(|setting| {
            let (name, value) = setting.split_once('=').unwrap_or((setting, URL));
            (format!("TREEWARDEN__{name}"), value)
        });
        let config = AppConfig::from_variables("shop", variables).unwrap();
        let error = config.show().unwrap_err().to_string();
        assert!(error.contains(expected), "{settings}: {error}");
    }
}

#[test]
fn replicas_serve_and_fail_over_while_each_statement_takes_900_ms() {
    simulate_small(async || {
        let mut cluster = start(3).await;
        let database = cluster.database().unwrap();
        for (round, millis) in (1..).zip([500, 700, 900]) {
            database.set_latency(Duration::from_millis(millis));
            sleep(10 * SECOND).await;
            count_all(cluster.node(0), round).await;
        }

        cluster.kill(0);
        sleep(30 * SECOND).await;
        count_all(cluster.node(1), 4).await;
        assert!(!problems(cluster.system(1)).contains("too slow"));
    });
}

#[test]
fn health_names_a_latency_that_the_session_does_not_allow() {
    simulate_small(async || {
        let cluster = start(1).await;
        let database = cluster.database().unwrap();
        database.set_latency(2 * SECOND);
        sleep(10 * SECOND).await;
        let health = format!("{:?}", cluster.system(0).health().read());
        assert!(health.contains("each statement takes 200"), "{health}");
        assert!(health.contains("raise the setting session"), "{health}");

        database.set_latency(Duration::ZERO);
        count_all(cluster.node(0), 1).await;
        assert!(!problems(cluster.system(0)).contains("too slow"));
    });
}

#[test]
fn replica_with_gossip_but_no_links_and_no_database_is_unready() {
    simulate_small(async || {
        let mut cluster = start(3).await;
        cluster.inject(2, NodeFault::RejectsTcp);
        cluster.inject(2, NodeFault::NoDatabase);
        for _ in 0..6 {
            sleep(8 * SECOND).await;
            let readiness = [0, 1, 2].map(|node| is_ready(cluster.system(node)));
            assert_eq!(readiness, [true, true, false]);
        }

        cluster.repair(2).await.unwrap();
        cluster.ready().await;
        count_all(cluster.node(2), 1).await;
    });
}

#[test]
fn call_that_waits_for_a_read_names_the_storage_as_a_cause() {
    simulate_small(async || {
        let builder = TestClusterBuilder::new(1).configure(|config| config.database_url(URL));
        let mut cluster = builder.start(build).await.unwrap();
        count_all(cluster.node(0), 1).await;
        cluster.kill(0);
        cluster.restart(0).await.unwrap();
        cluster.ready().await;

        cluster.database().unwrap().set_latency(10 * SECOND);
        let read = cluster.node(0).of(0).total().timeout(4 * SECOND).await;
        let error = read.unwrap_err().to_string();
        assert!(error.contains("stalled handler or storage"), "{error}");
    });
}
