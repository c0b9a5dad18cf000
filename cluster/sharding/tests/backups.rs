//! Backups and restores of a cluster that is assembled by hand, with two sets of stores.

use std::sync::Arc;

use treewarden_cluster::Node;
use treewarden_entities::{Entities, Kind};
use treewarden_persistence::actor::PersistentOptions;
use treewarden_persistence::backup::service::{BackupConfig, Backups, RestoreSource};
use treewarden_runtime::System;
use treewarden_sharding::{Sharding, Stores, range_of};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_support::temp_dir;

use crate::lab::{soon, until};
use crate::ledger::{Ledger, LedgerMsg};
use crate::missing_stores::{Disks, Raft};

const KEY: u64 = 7;

struct Member {
    node: Arc<Node>,
    types: Vec<Entities<u64, LedgerMsg>>,
    backups: Option<Backups>,
    tree: Tree,
}

/// The state that outlives the nodes.
struct Cluster {
    raft: Raft,
    disks: [Disks; 2],
}

impl Cluster {
    async fn new() -> Self {
        let raft = Raft::start().await;
        let disks = [Disks::new(), Disks::new()];
        Self { raft, disks }
    }

    async fn start(
        &self,
        (name, seed): (&'static str, Option<&Member>),
        backups: Option<BackupConfig>,
        restore: Option<&RestoreSource>,
    ) -> Member {
        let system = System::new(name);
        let seed = seed.map(|seed| seed.node.local_addr());
        let config = treewarden_test_node::config(name).seeds(seed);
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let sharding = Sharding::new(node.clone(), self.raft.config.clone()).unwrap();
        let add = |(kind, disks): (&str, Disks)| {
            let stores = Stores::new(move |range| disks.get(range).storage());
            let make = move |_: u64, _| async move { Ok(Ledger(name)) };
            let kind = Kind::persistent_in(kind, stores.by_shard(), PersistentOptions::new(), make);
            sharding.kind_with_stores(kind, &stores).unwrap()
        };
        let types = ["left", "right"]
            .into_iter()
            .zip(self.disks.clone())
            .map(add)
            .collect();
        let backups = backups.map(|config| sharding.backups(config));
        if let Some(source) = restore {
            sharding.restore_from(source.clone());
        }
        let tree = Supervisor::one_for_one("app").child(sharding.child());
        let tree = tree.children(backups.as_ref().map(Backups::child));
        let tree = tree.start(&system).await.unwrap();
        Member {
            node,
            types,
            backups,
            tree,
        }
    }
}

impl Member {
    async fn read(&self, kind: usize) -> Option<Vec<u64>> {
        Some(self.types[kind].ask(&KEY, LedgerMsg::Read).await.ok()?.1)
    }

    async fn write(&self, kind: usize, number: u64) -> Vec<u64> {
        until(async || self.read(kind).await).await;
        soon(self.types[kind].tell(&KEY, LedgerMsg::Write(number)))
            .await
            .unwrap();
        self.read(kind).await.unwrap()
    }

    async fn until_reported(&self, text: &str) {
        let health = self.node.system().health();
        until(async || format!("{:?}", health.read()).contains(text).then_some(())).await;
    }

    async fn stop(self) {
        soon(self.tree.shutdown()).await;
        self.node.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interrupted_restore_serves_nothing_and_continues_without_its_setting() {
    let dir = temp_dir();
    let old = Cluster::new().await;
    let new = Cluster::new().await;
    let source = RestoreSource::new(dir.path());
    let member = old
        .start(("a", None), Some(BackupConfig::new(dir.path())), None)
        .await;
    assert_eq!(
        [member.write(0, 1).await, member.write(1, 2).await],
        [[1], [2]]
    );
    for number in 0..2000 {
        soon(member.types[1].tell(&KEY, LedgerMsg::Write(number)))
            .await
            .unwrap();
    }
    let expected = member.read(1).await.unwrap();
    member.backups.as_ref().unwrap().take().await.unwrap();
    member.stop().await;

    let member = old.start(("a", None), None, Some(&source)).await;
    member.until_reported("never overwrites").await;
    member.stop().await;

    // The store can be created, but the events do not fit.
    let disk = new.disks[1].get(range_of(&KEY)).file_length(8 << 10);
    disk.set_capacity(16 << 10);
    let member = new.start(("a", None), None, Some(&source)).await;
    member
        .until_reported("failed to write the restored data")
        .await;
    assert_eq!(member.read(1).await, None);
    member.stop().await;

    disk.set_capacity(u64::MAX);
    let member = new.start(("a", None), None, None).await;
    assert_eq!(until(async || member.read(1).await).await, expected);
    assert_eq!(member.write(0, 3).await, [1, 3]);
    member.stop().await;

    // The setting is left in place, and the backup is gone.
    drop(dir);
    let member = new.start(("a", None), None, Some(&source)).await;
    assert_eq!(member.write(0, 4).await, [1, 3, 4]);
    member.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_node_starts_empty_while_another_is_set_to_restore() {
    let dir = temp_dir();
    let cluster = Cluster::new().await;
    let a = cluster
        .start(("a", None), None, Some(&RestoreSource::new(dir.path())))
        .await;
    a.until_reported("has no finished backup").await;
    let b = cluster.start(("b", Some(&a)), None, None).await;
    until(async || b.node.member("a")).await;
    assert_eq!(b.read(0).await, None);
    b.until_reported("the node a is set to restore").await;
    assert!(cluster.disks[0].get(range_of(&KEY)).contents().is_empty());
    tokio::join!(a.stop(), b.stop());
}
