//! Reminders of entities that live on several nodes.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entity, EntityContext, Kind};
use treewarden_persistence::actor::{CodecError, Stored};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_runtime::{AskError, Failure, System};
use treewarden_sharding::{Sharding, Stores};
use treewarden_supervisor::{Child, Shutdown, Supervisor};
use treewarden_test_node as test_node;

use crate::lab::{Lab, soon, until};

#[derive(Serialize, Deserialize)]
struct Over;

impl RemoteMessage for Over {
    const NAME: &'static str = "test/over";
    const VERSION: u32 = 1;
}

impl Stored for Over {
    fn format(&self) -> (&'static str, u32) {
        ("over", 1)
    }

    fn encode(&self, _: &mut Vec<u8>) -> Result<(), CodecError> {
        Ok(())
    }

    fn decode(_: &str, _: u32, _: &[u8]) -> Result<Self, CodecError> {
        Ok(Self)
    }
}

/// Records the events of the entities on one node, each with its key.
#[derive(Clone, Default)]
struct Trial(Arc<Mutex<BTreeSet<(&'static str, u64)>>>);

impl Trial {
    fn keys(&self, what: &str) -> Vec<u64> {
        let all = self.0.lock().unwrap();
        all.iter()
            .filter(|one| one.0 == what)
            .map(|one| one.1)
            .collect()
    }
}

impl Entity for Trial {
    type Key = u64;
    type Msg = Over;
    type Error = Failure;

    async fn started(&mut self, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        self.0.lock().unwrap().insert(("started", *cx.key()));
        Ok(())
    }

    async fn handle(&mut self, _: Over, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        self.0.lock().unwrap().insert(("reminded", *cx.key()));
        Ok(())
    }
}

#[tokio::test]
async fn reminders_and_remembered_entities_survive_a_cluster_restart() {
    const LATER: Duration = Duration::from_secs(600);
    let lab = Lab::calm();
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    let start = async |name: &str, seed: Option<std::net::SocketAddr>| {
        let system = System::new(name);
        let config = test_node::config(name).seeds(seed);
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let sharding = Sharding::new(node.clone(), lab.config(&Arc::default())).unwrap();
        let disks = disks.clone();
        let seen = Trial::default();
        let stores = Stores::new(move |range| disks[usize::from(range)].storage());
        let trial = seen.clone();
        let trials = sharding
            .kind_with_stores(Kind::new("trials", move |_| trial.clone()), &stores)
            .unwrap();
        let reminders = sharding.reminders::<_, _, Over>(&trials, &stores);
        let tree = Supervisor::one_for_one("app")
            .child(sharding.child())
            .start(&system)
            .await
            .unwrap();
        (node, sharding, reminders, tree, seen)
    };
    let (a, sharding, reminders, tree_of_a, _) = start("a", None).await;
    let (b, _, _, tree_of_b, _) = start("b", Some(a.local_addr())).await;
    let is_on_b = |key: u64| sharding.locate(&key).owner.as_deref() == Some("b");
    until(async || (0..20).any(is_on_b).then_some(())).await;
    for key in 0..20 {
        reminders.set(&key, "over", LATER, Over).await.unwrap();
    }
    let too_large = reminders.set(&0, "x".repeat(17 << 20), LATER, Over).await;
    let too_large = too_large.unwrap_err();
    let error = too_large.downcast_ref::<AskError>();
    assert!(
        matches!(error, Some(AskError::TooLarge { .. })),
        "{too_large}"
    );
    reminders.cancel(&0, "over").await.unwrap();
    for key in [100, 101] {
        reminders.remember(&key).await.unwrap();
    }
    reminders.forget(&101).await.unwrap();

    // Only the durable data survives.
    disks.iter().for_each(SimulatedDisk::cut_power);
    soon(async { tokio::join!(tree_of_a.shutdown(), tree_of_b.shutdown()) }).await;
    tokio::join!(a.shutdown(), b.shutdown());

    let (_c, _, reminders, tree, seen) = start("c", None).await;
    until(async || seen.keys("started").pop()).await;
    for key in (0..20).chain([101]) {
        // A reply shows that the scheduler of this key's range is running.
        assert!(!reminders.cancel(&key, "another one").await.unwrap());
    }
    assert_eq!(seen.keys("started"), [100]);
    tokio::time::pause();
    tokio::time::sleep(LATER).await;
    tokio::time::resume();
    until(async || (seen.keys("reminded").len() >= 19).then_some(())).await;
    assert_eq!(seen.keys("reminded"), (1..20).collect::<Vec<_>>());
    soon(tree.shutdown()).await;
}

#[tokio::test]
async fn reminder_can_be_set_until_a_system_shutdown_reaches_sharding() {
    const LATER: Duration = Duration::from_secs(600);
    let lab = Lab::calm();
    let node = Arc::new(test_node::start_with("a", test_node::config("a")).await);
    let sharding = Sharding::new(node.clone(), lab.config(&Arc::default())).unwrap();
    let disks: Vec<_> = (0..256).map(SimulatedDisk::seeded).collect();
    let stores = Stores::new(move |range| disks[usize::from(range)].storage());
    let kind = Kind::new("trials", |_| Trial::default());
    let trials = sharding.kind_with_stores(kind, &stores).unwrap();
    let reminders = sharding.reminders::<_, _, Over>(&trials, &stores);

    let (report, mut reports) = tokio::sync::mpsc::unbounded_channel();
    let used = reminders.clone();
    let stops_first = Child::task("stops-first", move |cx| {
        let report = report.clone();
        let reminders = used.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            let set = reminders.set(&1, "last", LATER, Over).await;
            report.send(set.map_err(|error| error.to_string())).unwrap();
            Ok::<_, Failure>(())
        }
    });
    let tree = Supervisor::one_for_one("app")
        .child(sharding.child())
        .child(stops_first.shutdown(Shutdown::Infinity));
    let _tree = tree.start(node.system()).await.unwrap();
    until(async || reminders.set(&1, "first", LATER, Over).await.ok()).await;

    soon(node.system().shutdown()).await;
    reports.try_recv().unwrap().unwrap();
}
