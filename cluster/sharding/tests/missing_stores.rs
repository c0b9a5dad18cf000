//! A range does not start empty if its store is missing, outdated or keyed differently.

use std::sync::{Arc, Mutex};

use treewarden_base::lease::Token;
use treewarden_cluster::node::Key;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_entities::{Entities, accept_key_type};
use treewarden_persistence::backup::{Backup, Moment, StoreFiles};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_runtime::{ActionOrder, HealthProblem, System};
use treewarden_sharding::{Sharding, ShardingConfig, Stores, range_of};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_support::{TempDir, temp_dir};

use crate::lab::{Lab, SAFETY_NET, soon, until};
use crate::ledger::{self, LedgerMsg};

const KEY: u64 = 7;

/// The storage of each range. Clones are the same.
#[derive(Clone)]
pub(crate) struct Disks(Arc<Mutex<Vec<Drive>>>);

struct Drive {
    disk: SimulatedDisk,
    replacement: Option<SimulatedDisk>,
}

impl Disks {
    pub(crate) fn new() -> Self {
        let drive = |seed| Drive {
            disk: SimulatedDisk::seeded(seed),
            replacement: None,
        };
        Self(Arc::new(Mutex::new((0..256).map(drive).collect())))
    }

    pub(crate) fn get(&self, range: u16) -> SimulatedDisk {
        let drive = &mut self.0.lock().unwrap()[usize::from(range)];
        let disk = drive.disk.clone();
        if let Some(replacement) = drive.replacement.take() {
            drive.disk = replacement;
        }
        disk
    }

    /// Replaces a disk at the worst moment: a node has listed its files, and has not yet opened it.
    fn replace_after_next_use(&self, range: u16, disk: SimulatedDisk) {
        self.0.lock().unwrap()[usize::from(range)].replacement = Some(disk);
    }

    /// Writes the number 0 for `key` as earlier releases did, without any record.
    async fn write_unrecorded(&self, key: impl treewarden_entities::Key, token: u64) -> Store {
        self.write_unrecorded_as("ledgers", key, token).await
    }

    pub(crate) async fn write_unrecorded_as(
        &self,
        kind: &str,
        key: impl treewarden_entities::Key,
        token: u64,
    ) -> Store {
        let options = StoreOptions::new().token(Token(token));
        let store = options
            .open(self.get(range_of(&key)).storage())
            .await
            .unwrap();
        let events = [NewEvent::new("written", 1, &[0; 8])];
        let journal = store.journal(format!("{kind}/{}", key.text()));
        journal.append(Expected::Any, &events).await.unwrap();
        store
    }
}

struct Part {
    node: Arc<Node>,
    sharding: Sharding,
    ledgers: Entities<u64, LedgerMsg>,
    stores: Stores,
    tree: Tree,
}

impl Part {
    async fn start(
        config: &ShardingConfig,
        name: &'static str,
        seed: Option<&Part>,
        disks: &Disks,
    ) -> Self {
        let disks = disks.clone();
        let seed = seed.map(|seed| seed.node.local_addr());
        let stores = Stores::new(move |range| disks.get(range).storage());
        let (node, sharding, ledgers, tree) =
            ledger::start(config.clone(), name, seed, stores.clone()).await;
        until(async || {
            let report = sharding.report();
            (report.has_session && report.unowned == 0).then_some(())
        })
        .await;
        Self {
            node,
            sharding,
            ledgers,
            stores,
            tree,
        }
    }

    async fn write(&self, number: u64) -> Vec<u64> {
        soon(self.ledgers.tell(&KEY, LedgerMsg::Write(number)))
            .await
            .unwrap();
        self.read().await.unwrap().1
    }

    async fn read(&self) -> Option<(String, Vec<u64>)> {
        soon(self.ledgers.ask(&KEY, LedgerMsg::Read)).await.ok()
    }

    /// Waits for a health problem with this severity, and returns its detail.
    async fn problem(&self, blocks_readiness: bool) -> String {
        let is_meant = |problem: &HealthProblem| {
            problem.component == "sharding/test/ledgers"
                && problem.blocks_readiness == blocks_readiness
        };
        let find = || {
            self.node
                .system()
                .health()
                .read()
                .into_iter()
                .find(is_meant)
        };
        until(async || find()?.detail).await
    }

    /// Sends a request that makes this node open the store, and returns why it refuses to.
    async fn refusal(&self) -> String {
        tokio::select! {
            detail = self.problem(true) => detail,
            Some(read) = self.read() => panic!("the entity has answered with {read:?}"),
        }
    }

    async fn recovers(&self) {
        until(async || self.node.system().health().read().is_empty().then_some(())).await;
    }

    /// Restores a backup of the store in `from` while this node tries to open the one in `to`.
    async fn restore(&self, from: &Disks, to: &Disks) {
        let range = range_of(&KEY);
        let backup = SimulatedDisk::seeded(1);
        let restored = SimulatedDisk::seeded(2);
        StoreFiles::on(from.get(range).storage())
            .backup(Backup::on(backup.storage()))
            .unwrap();
        Backup::on(backup.storage())
            .restore_to(restored.storage(), Moment::Newest)
            .unwrap();

        to.replace_after_next_use(range, restored);
        let token = Token(self.sharding.locate(&KEY).token);

        // This attempt fails if it has seen only the earlier disk.
        let _ = soon(self.stores.journal(&KEY, token)).await;
        self.recovers().await;
    }

    async fn stop(self) {
        soon(self.tree.shutdown()).await;
    }
}

fn by_leases() -> ShardingConfig {
    Lab::calm().config(&Arc::default())
}

/// A Raft store that outlives the nodes of a test.
pub(crate) struct Raft {
    pub(crate) consensus: Consensus,
    pub(crate) config: ShardingConfig,
    tree: Tree,
    _dir: TempDir,
}

impl Raft {
    pub(crate) async fn start() -> Self {
        let dir = temp_dir();
        let system = System::new("voter");
        let config = NodeConfig::new("raft", "voter")
            .key(Key::from_bytes([8; 32]))
            .plaintext_links_on_loopback();
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let consensus = Consensus::new(node, ConsensusConfig::new(["voter"], dir.path())).unwrap();
        let tree = Supervisor::one_for_one("app").child(consensus.child());
        Self {
            tree: tree.start(&system).await.unwrap(),
            config: ShardingConfig::new("test", &consensus)
                .session(2 * SAFETY_NET)
                .delivery_timeout(SAFETY_NET),
            consensus,
            _dir: dir,
        }
    }

    /// Runs a node that appends `number`, and returns all numbers.
    async fn write(&self, disks: &Disks, number: u64) -> Vec<u64> {
        let part = Part::start(&self.config, "a", None, disks).await;
        let numbers = part.write(number).await;
        part.stop().await;
        numbers
    }

    pub(crate) async fn stop(self) {
        soon(self.tree.shutdown()).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_range_returns_to_the_node_that_has_its_store() {
    // The next coordinator tries to get its lease several times per session.
    let config = by_leases().session(std::time::Duration::from_secs(5));
    let config = config.balance_after(100 * SAFETY_NET);
    let disks = Disks::new();
    let a = Part::start(&config, "a", None, &disks).await;
    assert_eq!(a.write(0).await, [0]);
    let b = Part::start(&config, "b", Some(&a), &Disks::new()).await;
    assert!(b.problem(false).await.contains("finds none"));
    a.stop().await;
    assert!(b.refusal().await.contains("finds none"));

    let c = Part::start(&config, "c", Some(&b), &disks).await;
    assert_eq!(until(async || b.read().await).await, ("c".into(), vec![0]));
    until(async || b.node.system().health().is_ready().then_some(())).await;
    tokio::join!(b.stop(), c.stop());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_of_an_earlier_release_is_protected_before_it_is_opened() {
    let config = by_leases().balance_after(100 * SAFETY_NET);
    let disks = Disks::new();
    disks.write_unrecorded(KEY, 5).await.close().await.unwrap();
    let a = Part::start(&config, "a", None, &disks).await;
    let b = Part::start(&config, "b", Some(&a), &Disks::new()).await;
    assert!(b.problem(false).await.contains("finds none"));
    assert_eq!(b.write(1).await, [0, 1]);
    b.stop().await;
    a.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_store_is_refused_until_an_operator_accepts_the_loss() {
    let raft = Raft::start().await;
    let disks = Disks::new();
    let range = range_of(&KEY);
    assert_eq!(raft.write(&disks, 0).await, [0]);
    let empty = Disks::new();
    let a = Part::start(&raft.config, "a", None, &empty).await;
    assert!(a.refusal().await.contains("finds none"));

    a.sharding
        .accept_store_loss("ledgers", range + 1)
        .await
        .unwrap_err();
    let actions = a.node.system().actions().all();
    let accept = actions
        .iter()
        .find(|action| action.verb == "accept-store-loss")
        .unwrap();
    accept
        .act(ActionOrder::by("test").value(range.to_string()))
        .await
        .unwrap();
    a.recovers().await;
    a.stop().await;
    assert_eq!(raft.write(&empty, 1).await, [1]);

    let a = Part::start(&raft.config, "a", None, &disks).await;
    assert!(a.refusal().await.contains("outdated copy"));
    a.stop().await;
    raft.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_store_is_refused_and_a_restored_backup_is_accepted() {
    let raft = Raft::start().await;
    let disks = Disks::new();
    let a = Part::start(&raft.config, "a", None, &disks).await;
    assert_eq!(a.write(0).await, [0]);
    let token = a.sharding.locate(&KEY).token;
    a.stop().await;

    // A node of an earlier release has started the range empty in its own directory.
    let other = Disks::new();
    other
        .write_unrecorded(KEY, token + 1)
        .await
        .close()
        .await
        .unwrap();
    let a = Part::start(&raft.config, "a", None, &other).await;
    assert!(a.refusal().await.contains("another store"));

    a.restore(&disks, &other).await;
    a.stop().await;
    assert_eq!(raft.write(&other, 1).await, [0, 1]);
    raft.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_restored_in_place_of_a_lost_store_is_accepted() {
    let raft = Raft::start().await;
    let disks = Disks::new();
    assert_eq!(raft.write(&disks, 0).await, [0]);
    let empty = Disks::new();
    let a = Part::start(&raft.config, "a", None, &empty).await;
    assert!(a.refusal().await.contains("finds none"));

    a.restore(&disks, &empty).await;
    a.stop().await;
    assert_eq!(raft.write(&empty, 1).await, [0, 1]);
    raft.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_changed_key_type_is_refused_in_a_range_without_a_store() {
    assert_ne!(range_of(&7_u32), range_of(&KEY));
    for is_recorded in [true, false] {
        let disks = Disks::new();
        let store = disks.write_unrecorded(7_u32, 5).await;
        if is_recorded {
            accept_key_type::<u32>(&store, "ledgers").await.unwrap();
        }
        store.close().await.unwrap();
        let a = Part::start(&by_leases(), "a", None, &disks).await;
        assert!(a.refusal().await.contains("cannot use u64 keys"));
        a.sharding
            .accept_store_loss("ledgers", range_of(&KEY))
            .await
            .unwrap_err();
        a.stop().await;
    }
}
