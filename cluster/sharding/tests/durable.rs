//! Persistent entities whose stores move between nodes.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use treewarden_base::lease::{Lease, LeaseFuture, Token};
use treewarden_cluster::node::{Key, Preset};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_entities::{Entities, Kind};
use treewarden_leases::memory::Memory;
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentOptions, Stored};
use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, SimulatedDisk, SimulatedStorage, Storage, StorageError,
    StorageErrorKind,
};
use treewarden_runtime::{Failure, Reply, System};
use treewarden_sharding::{EntityLocation, Sharding, ShardingConfig, Stores};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_support::temp_dir;
use treewarden_volumes::{Volumes, VolumesConfig};

use crate::lab::{Lab, SAFETY_NET, drain, healthy, problem, soon, until};

#[cfg(unix)]
use treewarden_test_support::postgres as server;

const KEYS: u64 = 4;

/// An entity that stores numbers. The field is the name of its node.
pub(crate) struct Ledger(pub(crate) &'static str);

#[derive(Serialize, Deserialize)]
pub(crate) enum LedgerMsg {
    Write(u64),
    Read(Reply<(String, Vec<u64>)>),
}

impl RemoteMessage for LedgerMsg {
    const NAME: &'static str = "test/ledger";
    const VERSION: u32 = 1;
}

pub(crate) struct Written(pub(crate) u64);

impl Stored for Written {
    fn format(&self) -> (&'static str, u32) {
        ("written", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend(self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

impl EventSourced for Ledger {
    type Msg = LedgerMsg;
    type Event = Written;
    type State = Vec<u64>;
    type Error = Failure;

    fn apply(numbers: &mut Vec<u64>, event: &Written) {
        numbers.push(event.0);
    }

    async fn handle(
        &mut self,
        msg: LedgerMsg,
        _: &Vec<u64>,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            LedgerMsg::Write(number) => cx.persist(Written(number)),
            LedgerMsg::Read(reply) => {
                let node = self.0.to_owned();
                cx.reply_with(reply, move |numbers| (node, numbers.clone()));
            }
        }
        Ok(())
    }
}

pub(crate) async fn start<S: Storage>(
    config: ShardingConfig,
    name: &'static str,
    seed: Option<SocketAddr>,
    storage: impl Fn(u16) -> S + Send + Sync + 'static,
) -> (Arc<Node>, Sharding, Entities<u64, LedgerMsg>, Tree) {
    let system = System::new(name);
    let of_node = NodeConfig::new("test", name)
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .seeds(seed);
    let node = Arc::new(Node::start(&system, of_node).await.unwrap());
    // No handler is cancelled, however slow the disk is.
    let sharding = Sharding::new(node.clone(), config.hand_over_within(SAFETY_NET)).unwrap();
    let stores = Stores::new(storage);
    let make = move |_: u64, _| async move { Ok(Ledger(name)) };
    let kind = Kind::persistent_in("ledgers", stores.by_shard(), PersistentOptions::new(), make);
    let ledgers = sharding.kind_with_stores(kind, &stores).unwrap();
    let tree = Supervisor::one_for_one("app").child(sharding.child());
    (node, sharding, ledgers, tree.start(&system).await.unwrap())
}

/// Writes before, during and after the move of all ranges from `a` to `b`.
async fn writes_across_a_move<S: Storage>(
    storage: impl Fn(u16) -> S + Clone + Send + Sync + 'static,
) {
    let lab = Lab::calm();
    let start = |name, seed| start(lab.config(&Arc::default()), name, seed, storage.clone());
    let (a, sharding, ledgers, tree_of_a) = start("a", None).await;
    let write = async |number| {
        for key in 0..KEYS {
            let told = ledgers.tell(&key, LedgerMsg::Write(number));
            soon(told).await.unwrap();
        }
    };
    let all_have = async |node: &str, count| {
        for key in 0..KEYS {
            let read = soon(ledgers.ask(&key, LedgerMsg::Read)).await;
            assert_eq!(read, Ok((node.into(), Vec::from_iter(0..count))), "{key}");
        }
    };
    write(0).await;
    all_have("a", 1).await;

    let (_b, _, _, tree_of_b) = start("b", Some(a.local_addr())).await;
    until(async || sharding.report().nodes.contains_key("b").then_some(())).await;
    let draining = tokio::spawn(async move {
        drain(&sharding).await;
    });
    let mut count = 1;
    while !draining.is_finished() {
        write(count).await;
        count += 1;
        tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    }
    draining.await.unwrap();
    write(count).await;
    all_have("b", count + 1).await;
    soon(tree_of_a.shutdown()).await;
    soon(tree_of_b.shutdown()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn persistent_entity_keeps_all_its_events_after_a_move() {
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    writes_across_a_move(move |range| disks[usize::from(range)].storage()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stores_in_volumes_move_between_nodes() {
    let dir = temp_dir();
    let system = System::new("keeper");
    let config = NodeConfig::new("files", "keeper")
        .key(Key::from_bytes([8; 32]))
        .plaintext_links_on_loopback();
    let node = Arc::new(Node::start(&system, config).await.unwrap());
    let voters = ConsensusConfig::new(["keeper"], dir.path().join("voter"));
    let consensus = Consensus::new(node.clone(), voters).unwrap();
    let config = VolumesConfig::new("ledgers", &consensus, dir.path().join("volumes"));
    let volumes = Volumes::new(node, config.replicas(1).volumes(2));
    let tree = Supervisor::one_for_one("app").children([consensus.child(), volumes.child()]);
    let tree = tree.start(&system).await.unwrap();
    writes_across_a_move(move |range| volumes.storage(format!("ledgers/{range}"))).await;
    soon(tree.shutdown()).await;
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stores_in_postgresql_move_between_nodes() {
    let Some(server) = server::Server::shared() else {
        return;
    };
    writes_across_a_move(move |range| {
        treewarden_persistence::storage::Postgres::at(server.url())
            .schema(&format!("ledgers_{range}"))
            .file_length(64 << 10)
    })
    .await;
}

/// Leases whose tokens are higher by a constant.
#[derive(Debug)]
struct Raised(Memory, u64);

impl Lease for Raised {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: std::time::Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move { Ok(Token(self.0.acquire(name, owner, ttl).await?.0 + self.1)) })
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        self.0.release(name, owner, Token(token.0 - self.1))
    }
}

/// Restarts a cluster with ever higher lease tokens. A store refuses a token that has decreased.
async fn writes_with_all_sizes_of_tokens<S: Storage>(
    storage: impl Fn(u16) -> S + Clone + Send + Sync + 'static,
) {
    let mut last = 0;
    for (number, raised_by) in (0..).zip([0, 1 << 47, 1 << 48, (1 << 63) - (1 << 43)]) {
        let config = ShardingConfig::by_leases("test", Arc::new(Raised(Memory::new(), raised_by)));
        let config = config.session(2 * SAFETY_NET).delivery_timeout(SAFETY_NET);
        let (_node, sharding, ledgers, tree) = start(config, "a", None, storage.clone()).await;
        soon(ledgers.tell(&7, LedgerMsg::Write(number)))
            .await
            .unwrap();
        let token = sharding.locate(&7_u64).token;
        assert!(
            std::mem::replace(&mut last, token) < token,
            "raised by {raised_by}"
        );
        let read = soon(ledgers.ask(&7, LedgerMsg::Read)).await;
        assert_eq!(read, Ok(("a".into(), Vec::from_iter(0..=number))));
        soon(tree.shutdown()).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fencing_tokens_increase_for_lease_tokens_of_all_sizes() {
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    writes_with_all_sizes_of_tokens(move |range| disks[usize::from(range)].storage()).await;
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn postgresql_takes_fencing_tokens_of_all_sizes() {
    let Some(server) = server::Server::shared() else {
        return;
    };
    writes_with_all_sizes_of_tokens(move |range| {
        treewarden_persistence::storage::Postgres::at(server.url())
            .schema(&format!("tokens_{range}"))
            .file_length(64 << 10)
    })
    .await;
}

/// A storage that reports whether its data is local, and calls `claimed` when it is claimed.
struct Placed {
    inner: SimulatedStorage,
    is_near: bool,
    claimed: Box<dyn Fn() -> Result<(), StorageError> + Send>,
}

impl Storage for Placed {
    fn is_near(&self) -> bool {
        self.is_near
    }

    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        (self.claimed)()?;
        self.inner.claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.inner.list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.inner.create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.inner.append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        self.inner.sync()
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.inner.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.inner.remove(file)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.inner.reader()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn range_moves_to_its_data_and_its_store_opens_in_advance() {
    // Without the preference for local data, the ranges would alternate between the two nodes.
    let home = |range: u16| if range % 4 < 2 { "b" } else { "c" };
    let (lab, claims) = (Lab::calm(), Arc::new(Mutex::new(Vec::new())));
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    let start = |name, seed| {
        let (disks, claims) = (disks.clone(), claims.clone());
        let config = lab.config(&Arc::default()).balance_after(100 * SAFETY_NET);
        start(config, name, seed, move |range| {
            let claims = claims.clone();
            Placed {
                inner: disks[usize::from(range)].storage(),
                is_near: home(range) == name,
                claimed: Box::new(move || {
                    claims.lock().unwrap().push((name, range));
                    Ok(())
                }),
            }
        })
    };
    let (a, sharding, ledgers, tree_of_a) = start("a", None).await;
    soon(ledgers.tell(&7, LedgerMsg::Write(0))).await.unwrap();
    soon(ledgers.ask(&7, LedgerMsg::Read)).await.unwrap();
    let others = [
        start("b", Some(a.local_addr())).await,
        start("c", Some(a.local_addr())).await,
    ];
    for (node, sharding, ..) in &others {
        let is_known = || a.member(node.id().name.as_str()).is_some();
        until(async || (is_known() && sharding.report().has_session).then_some(())).await;
    }
    assert_eq!(sharding.drain(SAFETY_NET).await, 0);

    let ranges = sharding.report().ranges;
    let at_home = |place: &&EntityLocation| place.owner.as_deref() == Some(home(place.range));
    // Some ranges go elsewhere if a node responds to the coordinator too slowly.
    let near = ranges.iter().filter(at_home).count();
    assert!(near > 200, "{near}");
    let EntityLocation { range, owner, .. } = sharding.locate(&7_u64);
    until(async || (claims.lock().unwrap().len() > 1).then_some(())).await;
    let owner = owner.unwrap();
    assert_eq!(*claims.lock().unwrap(), [("a", range), (&*owner, range)]);
    soon(tree_of_a.shutdown()).await;
    for (.., tree) in others {
        soon(tree.shutdown()).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_is_not_ready_while_most_of_its_stores_fail_to_open() {
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    let is_failing = Arc::new(AtomicBool::new(false));
    let flag = is_failing.clone();
    let storage = move |range: u16| {
        let is_failing = flag.clone();
        Placed {
            inner: disks[usize::from(range)].storage(),
            is_near: false,
            claimed: Box::new(move || match is_failing.load(Ordering::Relaxed) {
                true => Err(StorageError::new(
                    StorageErrorKind::Failed,
                    "use a bad disk",
                )),
                false => Ok(()),
            }),
        }
    };
    let config = Lab::calm().config(&Arc::default());
    let (node, sharding, ledgers, tree) = start(config, "a", None, storage).await;
    let write_to = async |range| {
        let key = (0_u64..).find(|key| sharding.locate(key).range == range);
        let told = ledgers.tell(&key.unwrap(), LedgerMsg::Write(0));
        soon(told).await.unwrap();
    };
    soon(ledgers.ask(&7, LedgerMsg::Read)).await.unwrap();
    assert!(sharding.locate(&7_u64).range > 2);

    is_failing.store(true, Ordering::Relaxed);
    write_to(0).await;
    assert!(!problem(&node, "1 of 2 stores").await.blocks_readiness);
    write_to(1).await;
    write_to(2).await;
    let most = problem(&node, "3 of 4 stores").await;
    assert!(most.blocks_readiness && most.detail.unwrap().contains("a bad disk"));
    let metrics = node.system().metrics().read();
    let writable = metrics.iter().find(|one| one.name == "store_writable");
    let writable = writable.unwrap().samples.iter().map(|sample| sample.value);
    assert_eq!(
        Vec::from_iter(writable),
        [0.0],
        "one sample covers all ranges"
    );
    let appends = metrics.iter().find(|one| one.name == "store_appends_total");
    assert!(appends.unwrap().samples[0].value >= 1.0);

    is_failing.store(false, Ordering::Relaxed);
    healthy(&node).await;
    soon(tree.shutdown()).await;
}
