//! Problems that crash nothing, but must reach the verdict and an alert.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use treewarden::{
    entities::{Entity, EntityContext, Kind},
    sharding::{Sharding, ShardingConfig, Stores},
};
use treewarden_cluster::{Node, remote::LinkCount};
use treewarden_operate::{HealthStatus, Operate};
use treewarden_persistence::{
    Expected, NewEvent, Store,
    follow::{Follow, ProjectionChild},
    storage::{Files, SimulatedDisk},
};
use treewarden_runtime::{Actor, Context, Failure, System};
use treewarden_supervisor::{Child, Supervisor};
use treewarden_test_support::{
    lease_server::{Fault, Server},
    temp_dir, until_async, until_some,
};

use super::watch::{Watch, figures, figures_when, system};
use crate::operate::common::{
    counter::{Count, Counter, Totals},
    node_config,
};

/// Returns the findings of the verdict, except those that a busy machine causes.
async fn verdict(system: &System) -> Vec<String> {
    let findings = Operate::attach(system).verdict().await.findings.into_iter();
    let findings = findings.filter(|finding| *finding.path != *"runtime");
    findings
        .map(|finding| format!("{} {}", finding.path, finding.what))
        .collect()
}

async fn until_well(system: &System) {
    until_async("all is well", async || verdict(system).await.is_empty()).await;
}

#[tokio::test]
async fn failing_read_model_is_reported_until_its_database_is_back() {
    let system = system("shop");
    let store = Store::open(SimulatedDisk::seeded(1).storage())
        .await
        .unwrap();
    let event = [NewEvent::new("count", 1, &[0; 8])];
    store
        .journal("a")
        .append(Expected::Any, &event)
        .await
        .unwrap();
    let is_down = Arc::new(AtomicBool::new(true));
    let database = is_down.clone();
    let totals = Child::projection("totals", &store, Follow::all(), move || {
        Totals(database.clone())
    });
    let _tree = Supervisor::one_for_one("app")
        .child(totals)
        .start(&system)
        .await
        .unwrap();

    let failing = "treewarden_projection_failing{name=\"totals\"}";
    let mut watch = Watch::new();
    watch.pass(
        6,
        &figures_when(&system, failing, |count| count == 1.0).await,
    );
    assert!(watch.fires("ReadModelFailing"));
    assert_eq!(
        verdict(&system).await,
        ["projection/totals is degraded: the read model is failing"]
    );

    is_down.store(false, Ordering::SeqCst);
    watch.pass(
        1,
        &figures_when(&system, failing, |count| count == 0.0).await,
    );
    assert!(!watch.fires("ReadModelFailing"));
    until_well(&system).await;
}

#[tokio::test]
async fn stuck_ranges_are_reported_until_they_have_an_owner() {
    let system = system("a");
    let leases = Server::new();
    // Without a session, no node can take the ranges.
    leases.set(Some(Fault::Unavailable));
    let node = Arc::new(Node::start(&system, node_config("a")).await.unwrap());
    let config = ShardingConfig::by_leases("shop", leases.clone())
        .hand_over_within(Duration::from_millis(100));
    let sharding = Sharding::new(node, config).unwrap();
    let kind = Kind::new("counters", |_: &u64| Recipient);
    sharding.kind(kind).unwrap();
    let app = Supervisor::one_for_one("app").child(sharding.child());
    let _tree = app.start(&system).await.unwrap();

    let stuck = "treewarden_sharding_ranges_stuck{sharding=\"shop\"}";
    let mut watch = Watch::new();
    watch.pass(3, &figures_when(&system, stuck, |count| count > 0.0).await);
    assert!(watch.fires("RangesStuck"));
    until_async("the verdict lists them", async || {
        verdict(&system)
            .await
            .iter()
            .any(|finding| finding.contains("stuck"))
    })
    .await;

    leases.set(None);
    watch.pass(1, &figures_when(&system, stuck, |count| count == 0.0).await);
    assert!(!watch.fires("RangesStuck"));
    assert!(
        !verdict(&system)
            .await
            .iter()
            .any(|finding| finding.contains("stuck"))
    );
}

#[tokio::test]
async fn node_whose_stores_cannot_open_is_not_ready() {
    let system = system("shop");
    let dir = temp_dir();
    let node = Arc::new(Node::start(&system, node_config("a")).await.unwrap());
    let sharding = Sharding::new(node, ShardingConfig::by_leases("shop", Server::new())).unwrap();
    let not_a_directory = crate::operate::common::write(&dir, "file", "");
    let stores = Stores::new(move |range| Files::at(not_a_directory.join(range.to_string())));
    let kind = Kind::state_stored_in("counters", stores.by_shard(), |_: u64, _| async {
        Ok(Counter)
    });
    let counters = sharding.kind_with_stores(kind, &stores).unwrap();
    let app = Supervisor::one_for_one("app").child(sharding.child());
    let _tree = app.start(&system).await.unwrap();
    for key in 0..50 {
        let counters = counters.clone();
        tokio::spawn(async move { counters.tell(&key, Count(1)).await.is_ok() });
    }
    let report = until_some("the stores make the node unready", async || {
        let report = Operate::attach(&system).ready().await;
        let mut why = report.why.iter();
        let is_about_stores =
            why.any(|why| why.path.ends_with("counters") && why.text.contains("store"));
        (is_about_stores && !report.is_ready()).then_some(report)
    })
    .await;
    // Probes are not authenticated, so they must not show the path.
    assert!(
        report.why.iter().all(|why| !why.text.contains('/')),
        "{report:?}"
    );
}

struct Recipient;

impl Actor for Recipient {
    type Msg = Count;
    type Error = Failure;

    async fn handle(&mut self, _: Count, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

impl Entity for Recipient {
    type Key = u64;
    type Msg = Count;
    type Error = Failure;

    async fn handle(&mut self, _: Count, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn misdirected_messages_are_reported_until_the_recipient_is_exposed() {
    let system = system("b");
    let b = Node::start(&system, node_config("b")).await.unwrap();
    let a = Node::start(&System::new("a"), node_config("a").seeds([b.local_addr()]))
        .await
        .unwrap();
    until_async("they have met", async || {
        a.member("b").is_some() && b.member("a").is_some()
    })
    .await;
    let _tree = Supervisor::one_for_one("app").start(&system).await.unwrap();
    let misdirected = || b.counters().count(LinkCount::MessagesMisdirected);

    let mut watch = Watch::new();
    for round in 1..=24 {
        until_async("the messages have arrived", async || {
            for _ in 0..10 {
                let _ = a.remote::<Count>(&b.id(), "counter").tell(Count(1)).await;
            }
            misdirected() >= 100 * round
        })
        .await;
        watch.read(Duration::from_secs(15), &[("", &figures(&system).await)]);
    }
    assert!(watch.fires("MessagesMisdirected"));
    let expected = "links is degraded: messages from other nodes have no recipient on this node";
    assert_eq!(verdict(&system).await, [expected]);
    let operate = Operate::attach(&system);
    operate.reading().await;
    assert_eq!(operate.ready().await.status, HealthStatus::Degraded);

    let recipient = system.spawn(Recipient);
    b.expose("counter", &recipient).unwrap();
    a.remote::<Count>(&b.id(), "counter")
        .tell(Count(1))
        .await
        .unwrap();
    watch.pass(2, &figures(&system).await);
    assert!(!watch.fires("MessagesMisdirected"));
}
