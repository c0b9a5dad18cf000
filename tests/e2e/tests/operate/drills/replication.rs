//! Alerts for data that is replicated across nodes or regions.

use std::path::{Path, PathBuf};
use std::{fs, net::SocketAddr, sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_persistence::{Store, storage::SimulatedDisk};
use treewarden_regions::{
    Change, Regions, RegionsConfig, Replicated, ReplicatedKind,
    crdt::{Convergent, Counter},
};
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::{TempDir, temp_dir, until_async};
use treewarden_volumes::{Volumes, VolumesConfig};

use super::watch::{Watch, figures, figures_when, system};

fn node(name: &str, seed: Option<SocketAddr>) -> NodeConfig {
    test_node::config(name).seeds(seed)
}

const NODES: [&str; 3] = ["a", "b", "c"];

/// Starts three nodes that replicate one volume.
async fn start_volumes(folder: &TempDir, systems: &[System; 3]) -> (Vec<Tree>, Vec<Volumes>) {
    let mut trees = Vec::new();
    let mut handles = Vec::new();
    let mut seed = None;
    for (name, system) in NODES.iter().zip(systems) {
        let node = Arc::new(Node::start(system, node(name, seed)).await.unwrap());
        seed = Some(node.local_addr());
        let dir = folder.path().join(name);
        let consensus =
            Consensus::new(node.clone(), ConsensusConfig::new(NODES, dir.join("voter"))).unwrap();
        let volumes = Volumes::new(
            node,
            VolumesConfig::new("shop", &consensus, dir.join("copies")).volumes(1),
        );
        let app = Supervisor::one_for_one("app")
            .child(consensus.child())
            .child(volumes.child());
        trees.push(app.start(system).await.unwrap());
        handles.push(volumes);
    }
    (trees, handles)
}

/// Returns the data files of the only replica in a volumes directory.
fn data_files(dir: &Path) -> Vec<PathBuf> {
    let replica = fs::read_dir(dir.join("files")).unwrap().next().unwrap();
    let files = fs::read_dir(replica.unwrap().path()).unwrap().flatten();
    let files = files.filter(|file| file.file_name().to_string_lossy().starts_with("f-"));
    files.map(|file| file.path()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_replica_raises_alerts_and_is_restored_from_the_others() {
    let folder = temp_dir();
    let systems = NODES.map(system);
    let (trees, volumes) = start_volumes(&folder, &systems).await;
    let firing = async |expected: [bool; 3]| {
        until_async(&format!("the alerts of c are {expected:?}"), async || {
            let mut watch = Watch::new();
            watch.pass(12, &figures(&systems[2]).await);
            let alerts = ["ReplicaDamaged", "ReplicaNotRepaired", "VolumeLogDamaged"];
            alerts.map(|name| watch.fires(name)) == expected
        })
        .await;
    };
    let dir = folder.path().join("c/copies");
    // Replicas flush only once a second, and bytes that are still buffered cannot be damaged.
    let in_step = async || {
        until_async("c has all data in its files", async || {
            let report = volumes[2].report().await;
            let length = |file: &PathBuf| fs::metadata(file).map_or(0, |file| file.len());
            report.volumes.get(&0).is_some_and(|volume| {
                let is_current = |behind: &Option<u64>| *behind == Some(0);
                volume.bytes > 0
                    && !volume.is_changing
                    && volume.copies.values().all(is_current)
                    && data_files(&dir).iter().map(length).sum::<u64>() == volume.bytes
            })
        })
        .await;
    };
    let store = Store::open(volumes[0].storage("orders")).await.unwrap();
    store.close().await.unwrap();
    in_step().await;
    firing([false, false, false]).await;

    // The damage cannot be repaired while the other replicas are stopped.
    for tree in &trees[..2] {
        tree.terminate_child("volumes").await.unwrap();
    }
    for file in data_files(&dir) {
        fs::write(file, b"").unwrap();
    }
    volumes[2].scrub().await;
    firing([true, true, false]).await;
    for tree in &trees[..2] {
        tree.restart_child("volumes").await.unwrap();
    }
    firing([true, false, false]).await;

    in_step().await;
    trees[2].terminate_child("volumes").await.unwrap();
    fs::remove_dir_all(dir.join("log")).unwrap();
    trees[2].restart_child("volumes").await.unwrap();
    firing([true, false, true]).await;
    until_async("c is ready again", async || systems[2].health().is_ready()).await;
    for tree in trees {
        tree.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopped_voter_and_replica_raise_alerts_until_restarted() {
    let folder = temp_dir();
    let systems = NODES.map(system);
    let (trees, _) = start_volumes(&folder, &systems).await;
    let firing = async |expected: [bool; 2]| {
        until_async("the alerts are as expected", async || {
            let [a, b, c] = &systems;
            let a = figures(a).await;
            let b = figures(b).await;
            let c = figures(c).await;
            let mut watch = Watch::new();
            for _ in 0..12 {
                watch.read(Duration::from_secs(60), &[("a", &a), ("b", &b), ("c", &c)]);
            }
            ["NotVoting", "CopyMissing"].map(|name| watch.fires(name)) == expected
        })
        .await;
    };
    let copies = "treewarden_volumes_copies{volumes=\"shop\"}";
    for system in &systems {
        figures_when(system, "treewarden_consensus_voting", |is| is == 1.0).await;
        figures_when(system, copies, |count| count == 1.0).await;
    }
    firing([false, false]).await;
    trees[2].terminate_child("volumes").await.unwrap();
    firing([false, true]).await;
    trees[2].terminate_child("consensus").await.unwrap();
    firing([true, true]).await;
    for child in ["consensus", "volumes"] {
        trees[2].restart_child(child).await.unwrap();
    }
    firing([false, false]).await;
    for tree in trees {
        tree.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_voter_raises_an_alert_and_votes_again() {
    let folder = temp_dir();
    let systems = NODES.map(system);
    let mut trees = Vec::new();
    let mut seed = None;
    for (name, system) in NODES.iter().zip(&systems) {
        let node = Arc::new(Node::start(system, node(name, seed)).await.unwrap());
        seed = Some(node.local_addr());
        let config = ConsensusConfig::new(NODES, folder.path().join(name));
        let consensus = Consensus::new(node, config).unwrap();
        let app = Supervisor::one_for_one("app").child(consensus.child());
        trees.push(app.start(system).await.unwrap());
    }
    let fires_once_c_votes = async || {
        let voting = figures_when(&systems[2], "treewarden_consensus_voting", |is| is == 1.0);
        let mut watch = Watch::new();
        watch.pass(3, &voting.await);
        watch.fires("VoterDamaged")
    };
    assert!(!fires_once_c_votes().await);
    trees[2].terminate_child("consensus").await.unwrap();
    std::fs::write(folder.path().join("c/voter"), [0; 64]).unwrap();
    trees[2].restart_child("consensus").await.unwrap();
    assert!(fires_once_c_votes().await);
    for tree in trees {
        tree.shutdown().await;
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Likes(Counter);

impl Convergent for Likes {
    fn merge(&mut self, other: &Self) {
        self.0.merge(&other.0);
    }
}

impl Replicated for Likes {
    type Key = u64;
    type Msg = ();

    fn handle(&mut self, (): (), cx: &mut Change<'_, Self>) -> Result<(), Failure> {
        self.0.add(cx.replica(), 1);
        Ok(())
    }
}

#[tokio::test]
async fn lagging_region_raises_an_alert_until_it_is_back() {
    let start = async |name, seed| {
        let system = system(name);
        let config = RegionsConfig::new(name, ["eu", "us"]);
        let regions = Regions::join(&system, node(name, seed), config)
            .await
            .unwrap();
        let store = Store::open(SimulatedDisk::seeded(1).storage())
            .await
            .unwrap();
        let (likes, child) = regions.kind(ReplicatedKind::<Likes>::new("likes"), &store);
        let tree = Supervisor::one_for_one("app")
            .child(child)
            .start(&system)
            .await
            .unwrap();
        likes.tell(&7, ()).await.unwrap();
        (system, regions.node().local_addr(), tree)
    };
    let (eu, addr, _tree) = start("eu", None).await;
    let lag = "treewarden_regions_lag_seconds{to=\"us\"}";
    figures_when(&eu, lag, |lag| lag > 0.0).await;
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(61)).await;
    tokio::time::resume();
    let mut watch = Watch::new();
    watch.pass(6, &figures(&eu).await);
    assert!(watch.fires("RegionBehind"));
    let _us = start("us", Some(addr)).await;
    watch.pass(1, &figures_when(&eu, lag, |lag| lag == 0.0).await);
    assert!(!watch.fires("RegionBehind"));
}
