//! Regions as nodes on loopback. Each has its own runtime, simulated disks, and links that can be
//! cut.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::runtime::Runtime;
use treewarden_base::random::Random;
use treewarden_cluster::node::{Key, Preset};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_cluster::transport::Gate;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_leases::memory::Memory;
use treewarden_persistence::backup::{Backup, Moment};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_regions::crdt::{Convergent, Counter, Set};
use treewarden_regions::{
    Change, RegionReport, Regions, RegionsConfig, Replicated, ReplicatedEntities, ReplicatedKind,
    STATE_BYTES_MAX,
};
use treewarden_runtime::{AskError, Failure, Reply, System};
use treewarden_sharding::{Sharding, ShardingConfig, Stores};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_support::{DEADLINE, until_blocking};

#[derive(Clone, Default, Serialize, Deserialize)]
struct Cart<const VERSION: u32> {
    items: Set<String>,
    changes: Counter,
}

#[derive(Serialize, Deserialize)]
enum Do {
    Add(String),
    Remove(String),
    Replace,
    Look,
}

#[derive(Serialize, Deserialize)]
struct Msg(Do, Reply<String>);

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/cart";
    const VERSION: u32 = 1;
}

impl<const VERSION: u32> Convergent for Cart<VERSION> {
    fn merge(&mut self, other: &Self) {
        self.items.merge(&other.items);
        self.changes.merge(&other.changes);
    }
}

impl<const VERSION: u32> Replicated for Cart<VERSION> {
    type Key = u64;
    type Msg = Msg;
    const VERSION: u32 = VERSION;

    fn handle(&mut self, Msg(what, reply): Msg, cx: &mut Change<'_, Self>) -> Result<(), Failure> {
        self.changes
            .add(cx.replica(), i64::from(!matches!(what, Do::Look)));
        match what {
            Do::Add(item) => self.items.insert(cx.replica(), item),
            Do::Remove(item) => drop(self.items.remove(&item)),
            Do::Replace => self.items = Set::default(),
            Do::Look => {}
        }
        let items: String = self.items.iter().cloned().collect();
        cx.reply(reply, format!("{items}/{}", self.changes.value()));
        Ok(())
    }

    fn upgrade(_: u32, bytes: &[u8]) -> Result<Self, Failure> {
        Ok(postcard::from_bytes(bytes)?)
    }
}

struct Process<const VERSION: u32 = 1> {
    regions: Regions,
    carts: ReplicatedEntities<Cart<VERSION>>,
    gate: Gate,
    tree: Tree,
    runtime: Runtime,
}

fn node(cluster: &str, name: &str) -> NodeConfig {
    NodeConfig::new(cluster, name)
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
}

impl<const VERSION: u32> Process<VERSION> {
    /// Starts a process. `name` must start with the name of its region.
    fn with(
        name: &str,
        seeds: &[&Regions],
        children: impl AsyncFnOnce(
            &Regions,
            Supervisor,
        ) -> (ReplicatedEntities<Cart<VERSION>>, Supervisor),
    ) -> Self {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(1).enable_all().build().unwrap();
        let gate = Gate::new();
        let (regions, carts, tree) = runtime.block_on(async {
            let system = System::new(name);
            let seeds = seeds.iter().map(|seed| seed.node().local_addr());
            let world = node("world", name).seeds(seeds).gate(gate.clone());
            let config = RegionsConfig::new(&name[..2], ["ap", "eu", "us"])
                .check_every(Duration::from_millis(500))
                .keep(32 << 10);
            let regions = Regions::join(&system, world, config).await.unwrap();
            let (carts, app) = children(&regions, Supervisor::one_for_one("app")).await;
            (regions, carts, app.start(&system).await.unwrap())
        });
        Self {
            regions,
            carts,
            gate,
            tree,
            runtime,
        }
    }

    fn start(name: &str, disk: &SimulatedDisk, seeds: &[&Regions]) -> Self {
        Self::with(name, seeds, async |regions, app| {
            let store = Store::open(disk.storage()).await.unwrap();
            let (carts, child) = regions.kind(ReplicatedKind::new("carts"), &store);
            (carts, app.child(child))
        })
    }

    fn ask(&self, key: u64, what: Do) -> Result<String, AskError> {
        self.runtime.block_on(async {
            self.carts
                .ask(&key, |reply| Msg(what, reply))
                .timeout(DEADLINE)
                .await
        })
    }

    fn add(&self, key: u64, item: &str) -> String {
        self.ask(key, Do::Add(item.into())).unwrap()
    }

    #[track_caller]
    fn gets(&self, key: u64, expected: &str) {
        until_blocking(&format!("key {key} has the state {expected:.40}"), || {
            self.ask(key, Do::Look).as_deref() == Ok(expected)
        });
    }

    #[track_caller]
    fn sees(&self, region: &str, holds: impl Fn(&RegionReport) -> bool) {
        until_blocking(&format!("the expected report on {region}"), || {
            holds(&self.regions.report().regions[region])
        });
    }

    fn cut(&self, other: &Self) {
        self.gate.cut(other.regions.node().local_addr());
        other.gate.cut(self.regions.node().local_addr());
    }
}

fn disk() -> SimulatedDisk {
    SimulatedDisk::seeded(1).file_length(16 << 10)
}

fn start(name: &str, seeds: &[&Regions]) -> Process {
    Process::start(name, &disk(), seeds)
}

#[test]
fn partitioned_regions_keep_serving_report_it_and_merge_later() {
    let eu = start("eu", &[]);
    let us = start("us", &[&eu.regions]);
    eu.add(1, "a");
    eu.add(1, "b");
    us.gets(1, "ab/2");

    eu.cut(&us);
    eu.sees("us", |us| us.nodes == 0);
    us.sees("eu", |eu| eu.nodes == 0);
    eu.ask(1, Do::Remove("a".into())).unwrap();
    assert_eq!(eu.ask(1, Do::Remove("b".into())).unwrap(), "/4");
    assert_eq!(us.add(1, "b"), "ab/3");
    eu.sees("us", |us| us.lag > Duration::from_secs(1));

    eu.gate.heal_all();
    us.gate.heal_all();
    eu.gets(1, "b/5");
    us.gets(1, "b/5");
    eu.sees("us", |us| us.lag.is_zero() && us.resyncs == 0);
}

#[test]
fn disconnected_regions_converge_through_a_third() {
    let eu = start("eu", &[]);
    let us = start("us", &[&eu.regions]);
    let ap = start("ap", &[&eu.regions]);
    us.cut(&ap);
    us.add(1, "a");
    ap.gets(1, "a/1");
}

#[test]
fn acknowledged_change_counts_once_despite_power_failures() {
    const NAMES: [&str; 3] = ["ap", "eu", "us"];
    let disks = NAMES.map(|_| disk());
    let mut all: Vec<Process> = Vec::new();
    let start = |all: &mut Vec<Process>, at: usize| {
        let seeds: Vec<_> = all.iter().map(|other| &other.regions).collect();
        all.insert(at, Process::start(NAMES[at], &disks[at], &seeds));
    };
    (0..3).for_each(|at| start(&mut all, at));
    let mut random = Random::new(7);
    for round in 0..6 {
        for change in 0..50 {
            all[random.below(3)].add(change % 5, "a");
        }
        disks[round % 3].cut_power();
        all.remove(round % 3).runtime.shutdown_timeout(DEADLINE);
        start(&mut all, round % 3);
    }
    for process in &all {
        (0..5).for_each(|key| process.gets(key, "a/60"));
    }
}

#[test]
fn region_that_lost_its_store_gets_all_states_including_its_own() {
    let eu = start("eu", &[]);
    let us = start("us", &[&eu.regions]);
    (0..20).for_each(|key| drop(us.add(key, "a")));
    eu.sees("us", |us| us.sent >= 20);
    drop(us);
    let us = start("us", &[&eu.regions]);
    us.add(7, "b");
    for key in 0..20 {
        us.gets(key, if key == 7 { "ab/2" } else { "a/1" });
    }
    eu.gets(7, "ab/2");
    assert_eq!(eu.regions.report().regions["us"].resyncs, 1);
}

#[test]
fn region_that_lags_beyond_the_log_gets_all_states() {
    let eu = start("eu", &[]);
    eu.add(0, "a");
    eu.sees("us", |us| us.trouble.is_some());
    eu.add(1, "b");
    let long = "c".repeat(2000);
    (0..500).for_each(|_| drop(eu.add(2, &long)));
    let us = start("us", &[&eu.regions]);
    us.gets(0, "a/1");
    us.gets(1, "b/1");
    us.gets(2, &format!("{long}/500"));
    assert!(
        eu.regions.report().regions["us"].resyncs > 0,
        "the log did reach"
    );
}

#[test]
fn restored_region_catches_up_and_its_new_changes_count() {
    let backup = disk();
    let restored = disk();
    let store = StoreOptions::new().open_blocking(disk().storage()).unwrap();
    let eu = start("eu", &[]);
    let us = Process::<1>::with("us", &[&eu.regions], async |regions, app| {
        let (carts, child) = regions.kind(ReplicatedKind::new("carts"), &store);
        (carts, app.child(child))
    });
    us.add(1, "a");
    store.backup_blocking(Backup::on(backup.storage())).unwrap();
    us.add(1, "b");
    us.add(2, "b");
    eu.gets(1, "ab/2");
    eu.gets(2, "b/1");
    drop(us);

    Backup::on(backup.storage())
        .restore_to(restored.storage(), Moment::Newest)
        .unwrap();
    // The region starts alone, so that it makes this change without knowing of the lost one.
    let us = Process::<1>::start("us", &restored, &[]);
    assert_eq!(us.add(1, "c"), "ac/2");
    restored.kill();
    drop(us);
    let us = Process::<1>::start("us", &restored, &[&eu.regions]);
    us.gets(2, "b/1");
    us.gets(1, "abc/3");
    eu.gets(1, "abc/3");
}

#[test]
fn a_state_that_was_stored_in_format_1_is_read() {
    let key = &[7][..];
    let items = &[1, 1, b'a', 1, 1, 2, 1, 2, 1];
    let changes = &[1, 2, 5, 0];
    let bytes = [key, items, changes].concat();
    let disk = disk();
    let store = StoreOptions::new().open_blocking(disk.storage()).unwrap();
    let event = [NewEvent::new("replicated-1", 1, &bytes)];
    store
        .journal("carts/7")
        .append(Expected::Any, &event)
        .wait()
        .unwrap();
    store.close_blocking().unwrap();
    assert_eq!(Process::<1>::start("eu", &disk, &[]).add(7, "b"), "ab/6");
}

#[test]
fn newer_states_wait_for_an_outdated_region_and_are_reported() {
    let of_eu = disk();
    let of_us = disk();
    let eu = Process::<2>::start("eu", &of_eu, &[]);
    let us = Process::<1>::start("us", &of_us, &[&eu.regions]);
    eu.add(1, "a");
    eu.sees("us", |us| {
        us.trouble
            .as_ref()
            .is_some_and(|why| why.contains("has version 2, and this program reads up to 1"))
    });
    assert_eq!(us.add(1, "b"), "b/1");
    eu.gets(1, "ab/2");
    of_us.kill();
    drop(us);
    Process::<2>::start("us", &of_us, &[&eu.regions]).gets(1, "ab/2");
}

#[test]
fn invalid_oversized_or_unsynced_change_is_not_acknowledged() {
    let disk = disk();
    let eu = Process::<1>::start("eu", &disk, &[]);
    eu.add(1, "a");
    eu.ask(1, Do::Replace).unwrap_err();
    let bytes_max = STATE_BYTES_MAX as u32;
    // This is more often than the entity's failure limit allows.
    for _ in 0..6 {
        let too_large = eu.ask(1, Do::Add("b".repeat(STATE_BYTES_MAX)));
        assert_eq!(too_large, Err(AskError::TooLarge { bytes_max }));
    }
    assert_eq!(eu.ask(1, Do::Look).unwrap(), "a/1");
    disk.inject(Operation::Sync, 0, Fault::Fails);
    eu.ask(1, Do::Add("c".into())).unwrap_err();
}

#[test]
fn next_owner_in_a_cluster_sends_the_unsent_changes() {
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(|_| disk()).collect());
    let leases = Memory::new();
    let mut seed = None;
    let mut start_node = |name: &str, seeds: &[&Regions]| {
        Process::<1>::with(name, seeds, async |regions, app| {
            let node = Node::start(regions.node().system(), node("eu", name).seeds(seed))
                .await
                .unwrap();
            seed = Some(node.local_addr());
            let config = ShardingConfig::by_leases("shop", Arc::new(leases.clone()))
                .session(DEADLINE)
                .delivery_timeout(DEADLINE)
                .hand_over_within(DEADLINE);
            let sharding = Sharding::new(Arc::new(node), config).unwrap();
            let disks = disks.clone();
            let stores = Stores::new(move |range| disks[usize::from(range)].storage());
            let (carts, child) = regions
                .sharded_kind(ReplicatedKind::new("carts"), &sharding, &stores)
                .unwrap();
            (carts, app.child(sharding.child()).child(child))
        })
    };
    let first = start_node("eu-1", &[]);
    first.gets(0, "/0");
    let second = start_node("eu-2", &[&first.regions]);
    (0..20).for_each(|key| drop(second.add(key, "a")));
    first.runtime.block_on(first.tree.shutdown());
    first
        .runtime
        .block_on(first.regions.node().leave())
        .unwrap();

    let us = start("us", &[&second.regions]);
    (0..20).for_each(|key| us.gets(key, "a/1"));
    us.add(3, "b");
    second.gets(3, "ab/2");
}

#[tokio::test]
async fn unlisted_or_invalid_region_name_fails_the_start() {
    for (region, all, says) in [("eu", "EU", "none of"), ("e/u", "e/u", "1 to 64 letters")] {
        let config = RegionsConfig::new(region, [all]);
        let error = Regions::join(&System::new("test"), node("world", "a"), config)
            .await
            .unwrap_err();
        assert!(error.to_string().contains(says), "{error}");
    }
}

/// A state whose value is its depth.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Chain(Option<Box<(Chain,)>>);

impl Chain {
    fn grow(&mut self, links: usize) {
        (0..links).for_each(|_| *self = Self(Some(Box::new((std::mem::take(self),)))));
    }

    fn links(&self) -> usize {
        self.0.as_ref().map_or(0, |next| next.0.links() + 1)
    }
}

impl Convergent for Chain {
    fn merge(&mut self, other: &Self) {
        self.grow(other.links().saturating_sub(self.links()));
    }
}

impl Replicated for Chain {
    type Key = u64;
    type Msg = (usize, Reply<usize>);
    const VERSION: u32 = 1;

    fn handle(
        &mut self,
        (links, reply): Self::Msg,
        cx: &mut Change<'_, Self>,
    ) -> Result<(), Failure> {
        self.grow(links);
        cx.reply(reply, self.links());
        Ok(())
    }
}

#[tokio::test]
async fn stored_state_beyond_the_nesting_limit_stays_usable() {
    let store = Store::open(disk().storage()).await.unwrap();
    let mut deep = Chain::default();
    deep.grow(300);
    let bytes = postcard::to_vec(&(1_u64, deep)).unwrap();
    let events = [NewEvent::new("replicated-1", 1, &bytes)];
    store
        .journal("chains/1")
        .append(Expected::Any, &events)
        .await
        .unwrap();

    let system = System::new("eu");
    let config = RegionsConfig::new("eu", ["eu", "us"]);
    let regions = Regions::join(&system, node("world", "eu"), config)
        .await
        .unwrap();
    let (chains, child) = regions.kind(ReplicatedKind::<Chain>::new("chains"), &store);
    let tree = Supervisor::one_for_one("app").child(child);
    let _tree = tree.start(&system).await.unwrap();
    assert_eq!(chains.ask(&1, |reply| (1, reply)).await, Ok(301));
    // A new state of the same depth is refused.
    chains.ask(&2, |reply| (300, reply)).await.unwrap_err();
}

/// A state that only advances. In postcard, `Paid` would be read back as `Shipped`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Stage {
    #[default]
    New,
    Confirmed,
    #[serde(skip)]
    #[expect(dead_code, reason = "it only shifts the later variants")]
    Transient,
    Paid,
    Shipped,
}

impl Convergent for Stage {
    fn merge(&mut self, other: &Self) {
        *self = (*self).max(*other);
    }
}

impl treewarden_entities::Key for Stage {
    fn with_bytes<R>(&self, read: impl FnOnce(&[u8]) -> R) -> R {
        read(&[*self as u8])
    }

    fn text(&self) -> Cow<'_, str> {
        format!("{self:?}").into()
    }
}

impl Replicated for Stage {
    type Key = Self;
    type Msg = (Stage, Reply<Stage>);

    fn handle(
        &mut self,
        (stage, reply): Self::Msg,
        cx: &mut Change<'_, Self>,
    ) -> Result<(), Failure> {
        self.merge(&stage);
        cx.reply(reply, *self);
        Ok(())
    }
}

#[tokio::test]
async fn key_or_state_that_would_be_read_back_as_another_value_is_not_stored() {
    let store = Store::open(disk().storage()).await.unwrap();
    let system = System::new("eu");
    let config = RegionsConfig::new("eu", ["eu", "us"]);
    let regions = Regions::join(&system, node("world", "eu"), config)
        .await
        .unwrap();
    let (orders, child) = regions.kind(ReplicatedKind::<Stage>::new("orders"), &store);
    let tree = Supervisor::one_for_one("app").child(child);
    let _tree = tree.start(&system).await.unwrap();
    let advance = async |stage| orders.ask(&Stage::New, |reply| (stage, reply)).await;

    assert_eq!(advance(Stage::Confirmed).await, Ok(Stage::Confirmed));
    advance(Stage::Paid).await.unwrap_err();
    advance(Stage::Shipped).await.unwrap_err();
    assert_eq!(advance(Stage::New).await, Ok(Stage::Confirmed));

    for key in [Stage::Paid, Stage::Shipped] {
        let confirm = |reply| (Stage::Confirmed, reply);
        orders.ask(&key, confirm).await.unwrap_err();
    }
}
