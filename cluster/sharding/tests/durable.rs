//! Persistent entities whose stores move between nodes.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use treewarden_cluster::node::Key;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, SimulatedDisk, SimulatedStorage, Storage, StorageError,
    StorageErrorKind,
};
use treewarden_runtime::System;
use treewarden_sharding::{EntityLocation, Stores};
use treewarden_supervisor::Supervisor;
use treewarden_test_support::temp_dir;
use treewarden_volumes::{Volumes, VolumesConfig};

use crate::lab::{Lab, SAFETY_NET, healthy, problem, soon, until};
use crate::ledger::{LedgerMsg, start, writes_across_a_move, writes_with_all_sizes_of_tokens};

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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fencing_tokens_increase_for_lease_tokens_of_all_sizes() {
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    writes_with_all_sizes_of_tokens(move |range| disks[usize::from(range)].storage()).await;
}

/// A storage that says where its bytes are, and tells when it is claimed.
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
    let lab = Lab::calm();
    let claims = Arc::new(Mutex::new(Vec::new()));
    let disks: Arc<Vec<_>> = Arc::new((0..256).map(SimulatedDisk::seeded).collect());
    let start = |name, seed| {
        let disks = disks.clone();
        let claims = claims.clone();
        let config = lab.config(&Arc::default()).balance_after(100 * SAFETY_NET);
        let stores = Stores::new(move |range| {
            let claims = claims.clone();
            Placed {
                inner: disks[usize::from(range)].storage(),
                is_near: home(range) == name,
                claimed: Box::new(move || {
                    claims.lock().unwrap().push((name, range));
                    Ok(())
                }),
            }
        });
        start(config, name, seed, stores)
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
            claimed: Box::new(move || {
                if is_failing.load(Ordering::Relaxed) {
                    Err(StorageError::new(
                        StorageErrorKind::Failed,
                        "use a bad disk",
                    ))
                } else {
                    Ok(())
                }
            }),
        }
    };
    let config = Lab::calm().config(&Arc::default());
    let (node, sharding, ledgers, tree) = start(config, "a", None, Stores::new(storage)).await;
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
        writable.collect::<Vec<_>>(),
        [0.0],
        "one sample covers all ranges"
    );
    let appends = metrics.iter().find(|one| one.name == "store_appends_total");
    assert!(appends.unwrap().samples[0].value >= 1.0);

    is_failing.store(false, Ordering::Relaxed);
    healthy(&node).await;
    soon(tree.shutdown()).await;
}
