//! How soon the ranges of a replica serve again, mostly with the setting `fast_failover`.

use std::cell::Cell;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use treewarden::app::{ActivityContext, ActivityError, App, Context, Entities, Outcome, Stored};
use treewarden::runtime::Failure;
use treewarden::sharding::Sharding;
use treewarden::testkit::{NodeFault, Simulation, TestCluster, TestClusterBuilder};
use treewarden_test_support::soak;

const SECOND: Duration = Duration::from_secs(1);
const KEYS: u32 = 32;

/// An outside system, which records when each call starts and ends.
#[derive(Clone, Default)]
struct Outside(Arc<Mutex<Vec<String>>>);

impl Outside {
    fn record(&self, event: String) {
        self.0.lock().unwrap().push(event);
    }

    fn events(&self, caller: &str) -> Vec<String> {
        let events = self.0.lock().unwrap();
        let own = events.iter().filter_map(|event| event.strip_prefix(caller));
        own.map(|event| event.trim().to_owned()).collect()
    }

    async fn call(&self, caller: &'static str) {
        struct Running<'a>(&'a Outside, &'static str);

        impl Drop for Running<'_> {
            fn drop(&mut self) {
                self.0.record(format!("{} ends", self.1));
            }
        }

        self.record(format!("{caller} starts"));
        let _running = Running(self, caller);
        sleep(20 * SECOND).await;
    }
}

async fn work(cx: ActivityContext, (): ()) -> Result<(), ActivityError> {
    cx.resource::<Outside>().call("activity").await;
    Ok(())
}

#[derive(Default, Clone, Serialize, Deserialize, Stored)]
#[stored(name = "meter", version = 1)]
struct Meter(u64);

#[treewarden::entity(name = "meters", key = u32)]
impl Meter {
    pub fn count(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }

    pub fn total(&self) -> u64 {
        self.0
    }

    pub fn call_outside(&mut self, cx: &mut Context<Self>) {
        self.0 = u64::MAX;
        cx.activity("work", work, (), MeterClient::worked);
        cx.deliver_in_order(self.clone());
    }

    pub fn cancel(&self, cx: &mut Context<Self>) {
        cx.cancel_activity("work");
    }

    pub fn worked(&self, cx: &mut Context<Self>, outcome: Outcome<()>) {
        cx.resource::<Outside>()
            .record(format!("activity {outcome:?}"));
    }
}

struct Replica {
    meters: Entities<Meter>,
    sharding: Sharding,
    outside: Outside,
}

type Cluster = TestCluster<Replica>;

fn build(app: &mut App, outside: Outside) -> Result<Replica, Failure> {
    app.provide(outside.clone());
    app.activity("work", work)?;
    let meters = app.entities::<Meter>()?;

    let system = outside.clone();
    app.outbox::<Meter>("readings", async move |_| {
        system.call("outbox").await;
        Ok(())
    })?;
    let system = outside.clone();
    app.feed(&meters, "search", async move |changes| {
        if matches!(changes[0].event, Some(Meter(u64::MAX))) {
            system.call("feed").await;
        }
        Ok(())
    })?;

    let sharding = app.sharding().unwrap().clone();
    Ok(Replica {
        meters,
        sharding,
        outside,
    })
}

fn seeds() -> Simulation {
    Simulation::new().seeds(soak(1, 16)).ranges(&[8])
}

/// Starts one replica for each value of the setting. The first one is the coordinator.
async fn start(settings: &'static [bool]) -> Cluster {
    let starts = AtomicUsize::new(0);
    let setting = move || settings[starts.fetch_add(1, Relaxed) % settings.len()];
    let builder = TestClusterBuilder::new(1)
        .cluster_on_postgres("postgres://simulated")
        .configure(move |config| config.fast_failover(setting()));
    let outside = Outside::default();
    let starting = builder.start(move |app| build(app, outside.clone()));
    let mut cluster = starting.await.unwrap();

    for _ in 1..settings.len() {
        cluster.add().await.unwrap();
    }
    cluster.ready().await;
    sleep(Duration::from_millis(Simulation::random(2000..3000))).await;
    cluster
}

/// Counts once for each key, and returns how long that has taken.
async fn count_all(replica: &Replica, round: u64) -> Duration {
    let started = Instant::now();
    let count = async |key: u32| assert_eq!(replica.meters.of(key).count().await, Ok(round));
    join_all((0..KEYS).map(count)).await;
    started.elapsed()
}

fn key_of(cluster: &Cluster, node: usize) -> u32 {
    (0..1000)
        .find(|key| cluster.owner(key) == Some(node))
        .unwrap()
}

/// The replica keeps running, and its own callers still reach it.
fn make_look_dead(cluster: &mut Cluster, node: usize) {
    cluster.inject(node, NodeFault::RejectsTcp);
    cluster.inject(node, NodeFault::NoDatabase);
}

#[test]
fn crash_costs_under_a_second_only_with_the_setting() {
    seeds().run(async || {
        let mut cluster = start(&[true, true, false, false]).await;
        count_all(cluster.node(3), 1).await;
        for (round, victim) in (2..).zip([1, 0, 2]) {
            cluster.kill(victim);
            let waited = count_all(cluster.node(3), round).await;
            println!("replica {victim}: {waited:?}");
            assert_eq!(waited < SECOND, victim != 2, "{victim}: {waited:?}");
        }
    });
}

#[test]
fn restarted_replica_evicts_its_predecessor() {
    seeds().run(async || {
        let mut cluster = start(&[true]).await;
        count_all(cluster.node(0), 1).await;
        cluster.kill(0);
        cluster.restart(0).await.unwrap();
        assert!(count_all(cluster.node(0), 2).await < SECOND);

        let mut metrics = cluster.system(0).metrics().read();
        metrics.retain(|family| family.name == "app_replica_evictions_total");
        assert_eq!(metrics[0].samples[0].value, 1.0);

        cluster.kill(0);
        let at_another_address = cluster.add().await.unwrap();
        assert!(count_all(cluster.node(at_another_address), 3).await < SECOND);
    });
}

#[test]
fn evicted_replica_that_still_runs_serves_no_stale_read() {
    for is_paused in [false, true] {
        seeds().run(async || {
            let mut cluster = start(&[true; 3]).await;
            let key = key_of(&cluster, 2);
            count_all(cluster.node(0), 1).await;
            make_look_dead(&mut cluster, 2);
            if is_paused {
                cluster.inject(2, NodeFault::Pause);
            }
            assert!(count_all(cluster.node(0), 2).await < SECOND);

            if is_paused {
                cluster.repair(2).await.unwrap();
                make_look_dead(&mut cluster, 2);
            }
            let meter = cluster.node(2).meters.of(key);
            let started = Instant::now();
            assert_ne!(meter.total().timeout(SECOND / 2).await, Ok(1));
            assert!(
                started.elapsed() < SECOND,
                "the read has missed its timeout"
            );

            cluster.repair(2).await.unwrap();
            assert_eq!(meter.total().await, Ok(2));
        });
    }
}

#[test]
fn neither_a_refused_port_nor_a_stall_alone_evicts() {
    seeds().run(async || {
        let mut cluster = start(&[true; 3]).await;
        let sharding = cluster.node(0).sharding.clone();
        let key = key_of(&cluster, 2).to_string();
        let before = sharding.locate(&key);

        for fault in [
            NodeFault::Pause,
            NodeFault::NoDatabase,
            NodeFault::RejectsTcp,
        ] {
            cluster.inject(2, fault);
            sleep(SECOND).await;
            cluster.repair(2).await.unwrap();
            sleep(2 * SECOND).await;
            assert_eq!(sharding.locate(&key), before, "{fault:?}");
        }
    });
}

#[test]
fn local_and_remote_reads_wait_for_a_renewal() {
    seeds().run(async || {
        let mut cluster = start(&[true; 2]).await;
        let key = key_of(&cluster, 1);
        let meters = [0, 1].map(|node| cluster.node(node).meters.of(key));
        meters[0].count().await.unwrap();
        cluster.inject(1, NodeFault::NoDatabase);
        sleep(SECOND / 3).await;

        let is_repaired = Cell::new(false);
        let reads = meters.iter().map(async |meter| {
            assert_eq!(meter.total().await, Ok(1));
            assert!(is_repaired.get());
        });
        let repair = async {
            sleep(SECOND / 3).await;
            is_repaired.set(true);
            cluster.repair(1).await.unwrap();
        };
        tokio::join!(join_all(reads), repair);
    });
}

#[test]
fn replicas_serve_while_renewals_take_longer_than_they_confirm() {
    seeds().run(async || {
        let cluster = start(&[true; 2]).await;
        let database = cluster.database().unwrap();
        for (round, millis) in (1..).zip([150, 400, 900]) {
            database.set_latency(Duration::from_millis(millis));
            sleep(4 * SECOND).await;
            assert!(count_all(cluster.node(0), round).await < 4 * SECOND);
        }
    });
}

#[test]
fn outside_calls_never_overlap_with_those_of_an_evicted_replica() {
    for is_cancelled in [false, true] {
        seeds().run(async || {
            // The next owner waits although it does not have the setting.
            let mut cluster = start(&[false, true]).await;
            let meter = cluster.node(0).meters.of(key_of(&cluster, 1));
            meter.call_outside().await.unwrap();
            sleep(SECOND).await;

            make_look_dead(&mut cluster, 1);
            meter.total().timeout(SECOND).await.unwrap();
            if is_cancelled {
                meter.cancel().await.unwrap();
            }
            sleep(5 * SECOND).await;

            let outside = &cluster.node(0).outside;
            let last = if is_cancelled { "Cancelled" } else { "starts" };
            assert_eq!(outside.events("activity"), ["starts", "ends", last]);
            assert_eq!(outside.events("outbox"), ["starts", "ends", "starts"]);
            assert_eq!(outside.events("feed"), ["starts", "ends", "starts"]);
        });
    }
}

#[test]
fn replica_that_was_cut_off_evicts_no_peer_when_it_returns() {
    seeds().run(async || {
        let mut cluster = start(&[true; 3]).await;
        let key = key_of(&cluster, 1);
        cluster.inject(2, NodeFault::NoDatabase);
        sleep(3 * SECOND).await;

        // Its links close while it has no session, and the renewals of a peer are late.
        cluster.inject(2, NodeFault::RejectsTcp);
        cluster.inject(1, NodeFault::NoDatabase);
        sleep(SECOND / 2).await;
        cluster.repair(2).await.unwrap();
        sleep(SECOND / 2).await;
        cluster.repair(1).await.unwrap();
        sleep(SECOND).await;
        assert_eq!(cluster.owner(key), Some(1));
    });
}

#[test]
fn write_to_a_moving_range_waits_for_few_round_trips() {
    const LATENCY: Duration = Duration::from_millis(50);
    seeds().run(async || {
        let mut cluster = start(&[false; 2]).await;
        let meter = cluster.node(0).meters.of(key_of(&cluster, 1));
        meter.count().await.unwrap();
        cluster.database().unwrap().set_latency(LATENCY);

        let writes = async {
            let mut longest = Duration::ZERO;
            for _ in 0..60 {
                let started = Instant::now();
                meter.count().await.unwrap();
                longest = longest.max(started.elapsed());
            }
            longest
        };
        let (longest, ()) = tokio::join!(writes, cluster.stop(1));

        // The simulated storage blocks, so it takes a few more round trips than PostgreSQL.
        let trips = longest.as_millis() / LATENCY.as_millis();
        println!("{trips} round trips");
        assert!((6..=16).contains(&trips), "{trips}");
    });
}

#[test]
fn evicted_replica_without_links_gets_no_peer_drained() {
    seeds().seeds(6).run(async || {
        let mut cluster = start(&[true; 3]).await;
        let keys = [0, 1].map(|node| key_of(&cluster, node));
        make_look_dead(&mut cluster, 2);
        sleep(15 * SECOND).await;
        assert_eq!(keys.map(|key| cluster.owner(key)), [Some(0), Some(1)]);
    });
}

/// Resets the links of a replica for a second, under load. Returns the slowest write.
async fn slowest_write_in_a_link_fault(settings: &'static [bool], latency: Duration) -> Duration {
    let mut cluster = start(settings).await;
    cluster.database().unwrap().set_latency(latency);
    sleep(5 * SECOND).await;

    let meters = cluster.node(0).meters.clone();
    let writes = join_all((0..KEYS).map(async |key| {
        sleep(key * SECOND / 4).await;
        let started = Instant::now();
        meters.of(key).count().await.unwrap();
        started.elapsed()
    }));
    let fault = async {
        sleep(Duration::from_millis(Simulation::random(1000..2000))).await;
        cluster.inject(2, NodeFault::RejectsTcp);
        sleep(SECOND).await;
        cluster.repair(2).await.unwrap();
    };
    let (writes, ()) = tokio::join!(writes, fault);

    for node in 0..3 {
        let mut metrics = cluster.system(node).metrics().read();
        metrics.retain(|family| family.name == "app_replica_evictions_total");
        assert_eq!(metrics[0].samples[0].value, 0.0, "{latency:?}");
    }
    writes.into_iter().max().unwrap()
}

#[test]
fn link_fault_evicts_no_replica_however_slow_the_database_is() {
    for millis in [90, 180, 400, 700] {
        seeds().run(async || {
            let latency = Duration::from_millis(millis);
            let slowest = slowest_write_in_a_link_fault(&[true; 3], latency).await;
            println!("{latency:?}: {slowest:?}");
            assert!(
                slowest < 2 * SECOND + 4 * latency,
                "{latency:?}: {slowest:?}"
            );
        });
    }
}

/// Returns, for each seed, the slowest write to active entities behind links that are reset.
fn slowest_writes_behind_reset_links(
    settings: &'static [bool],
    latency: Duration,
) -> Vec<Duration> {
    let slowest = Mutex::new(Vec::new());
    seeds().run(async || {
        let mut cluster = start(settings).await;
        let meters = cluster.node(0).meters.clone();
        let remote_keys = (0..1000).filter(|key| cluster.owner(key) == Some(2));
        let keys: Vec<u32> = remote_keys.take(4).collect();
        for key in &keys {
            meters.of(*key).count().await.unwrap();
        }
        cluster.database().unwrap().set_latency(latency);
        sleep(5 * SECOND).await;

        // The fault loses the replies to these writes. Their repetitions need no statement, so
        // they show any wait for a renewal.
        let writes = join_all(keys.iter().map(async |key| {
            let started = Instant::now();
            assert_eq!(meters.of(*key).count().await, Ok(2));
            started.elapsed()
        }));
        let fault = async {
            sleep(latency / 2).await;
            cluster.inject(2, NodeFault::RejectsTcp);
            sleep(SECOND).await;
            cluster.repair(2).await.unwrap();
        };
        let (writes, ()) = tokio::join!(writes, fault);
        slowest.lock().unwrap().extend(writes.into_iter().max());
    });
    slowest.into_inner().unwrap()
}

#[test]
fn link_fault_is_no_slower_with_the_setting_at_any_latency() {
    /// The two clusters send different packets, so they draw different random delays.
    const JITTER: Duration = Duration::from_millis(100);

    for millis in [180, 400, 700, 900] {
        let latency = Duration::from_millis(millis);
        let on = slowest_writes_behind_reset_links(&[true; 3], latency);
        let off = slowest_writes_behind_reset_links(&[false; 3], latency);
        println!("{latency:?}: {on:?} against {off:?}");
        for (on, off) in on.into_iter().zip(off) {
            assert!(on <= off + JITTER, "{latency:?}: {on:?} against {off:?}");
        }
    }
}

#[test]
fn reads_wait_for_no_renewal_on_a_slow_database() {
    seeds().run(async || {
        let cluster = start(&[true; 2]).await;
        let meter = cluster.node(0).meters.of(key_of(&cluster, 1));
        meter.count().await.unwrap();

        for millis in [180, 400, 700, 900] {
            let latency = Duration::from_millis(millis);
            cluster.database().unwrap().set_latency(latency);
            sleep(5 * SECOND).await;
            for _ in 0..20 {
                assert_eq!(meter.total().timeout(SECOND / 20).await, Ok(1), "{millis}");
                sleep(SECOND / 10).await;
            }
        }
    });
}

#[test]
fn replica_with_an_extended_session_is_not_evicted_while_it_replies() {
    seeds().run(async || {
        let mut cluster = start(&[true; 3]).await;
        let key = key_of(&cluster, 2);
        let [near, far] = [0, 2].map(|node| cluster.node(node).meters.of(key));
        near.count().await.unwrap();
        cluster.database().unwrap().set_latency(SECOND * 9 / 10);
        sleep(5 * SECOND).await;

        // The peers find a quick database, and ask for the eviction during the extension.
        cluster.database().unwrap().set_latency(Duration::ZERO);
        make_look_dead(&mut cluster, 2);
        assert_eq!(near.count().await, Ok(2));
        assert_ne!(far.total().timeout(SECOND / 2).await, Ok(1));
    });
}

fn starts_of_the_activity(cluster: &Cluster, node: usize) -> usize {
    let events = cluster.node(node).outside.events("activity");
    events.iter().filter(|event| *event == "starts").count()
}

#[test]
fn calls_that_a_restart_of_the_database_has_cancelled_are_repeated_soon() {
    for outage in [3 * SECOND, 10 * SECOND] {
        seeds().run(async || {
            let cluster = start(&[true; 2]).await;
            let meter = cluster.node(0).meters.of(key_of(&cluster, 1));
            meter.call_outside().await.unwrap();
            sleep(SECOND).await;

            let database = cluster.database().unwrap();
            database.stop();
            sleep(outage).await;
            database.resume();
            sleep(12 * SECOND).await;

            // A call has either continued and finished by now, or has started again.
            for caller in ["activity", "outbox"] {
                let events = cluster.node(0).outside.events(caller);
                assert_eq!(events, ["starts", "ends", "starts"], "{caller} {outage:?}");
            }
        });
    }
}

#[test]
fn moves_do_not_prolong_the_wait_for_an_attempt_on_a_lost_replica() {
    seeds().run(async || {
        let mut cluster = start(&[true; 2]).await;
        let meter = cluster.node(0).meters.of(key_of(&cluster, 1));
        meter.call_outside().await.unwrap();
        sleep(SECOND).await;

        // The attempt continues on replica 1 after its range has left, until the kill.
        assert_eq!(cluster.node(1).sharding.drain(5 * SECOND).await, 0);
        cluster.kill(1);
        let killed = Instant::now();

        let mut owner = 0;
        for _ in 0..2 {
            sleep(8 * SECOND).await;
            let next = cluster.add().await.unwrap();
            cluster.stop(std::mem::replace(&mut owner, next)).await;
        }
        while starts_of_the_activity(&cluster, owner) < 2 {
            sleep(SECOND).await;
        }
        let waited = killed.elapsed().as_secs();
        assert!((20..40).contains(&waited), "{waited} s");
    });
}
