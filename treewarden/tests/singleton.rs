//! The tree of a singleton, on running nodes of the loopback interface.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::time::Duration;

use treewarden::cluster::node::{Key, Preset};
use treewarden::cluster::singleton::SingletonConfig;
use treewarden::cluster::{Node, NodeConfig};
use treewarden::prelude::*;
use treewarden::singleton;
use treewarden_test_support::until;

/// A key of this test's own, by its thread. Members keep trying the port of one that is gone, and a test beside this one may get that port: with
/// one key the two clusters would become one.
fn key() -> Key {
    let test = BuildHasherDefault::<DefaultHasher>::default().hash_one(std::thread::current().id());
    let mut bytes = [7; 32];
    bytes[..8].copy_from_slice(&test.to_le_bytes());
    Key::from_bytes(bytes)
}

/// A member whose tree has the singleton in it.
struct Member {
    system: System,
    node: Arc<Node>,
    tree: Tree,
}

impl Member {
    /// Its work goes on until it is stopped.
    async fn start(name: &str, seeds: &[&Member]) -> Self {
        let until_it_fails = || async { tokio::time::sleep(Duration::from_secs(3600)).await };
        let worker = move || Child::future("worker", until_it_fails);
        Self::start_with(name, seeds, worker).await
    }

    async fn start_with(
        name: &str,
        seeds: &[&Member],
        worker: impl Fn() -> Child + Send + Sync + 'static,
    ) -> Self {
        let system = System::new(name);
        let config = NodeConfig::new("test", name)
            .preset(Preset::Local)
            .key(key())
            .plaintext_links_on_loopback()
            .seeds(seeds.iter().map(|seed| seed.node.local_addr()));
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        // Nothing is cut off or stopped here, and a busy machine is no reason to stop the work.
        let config = SingletonConfig {
            contact: Duration::from_secs(5),
            ..SingletonConfig::new(Duration::from_millis(200))
        };
        let work = singleton::child("work", node.clone(), config, move |_term| {
            Supervisor::one_for_one("work")
                .intensity(0, Duration::from_secs(1))
                .child(worker())
        });
        let tree = Supervisor::one_for_one("app")
            .child(work)
            .start(&system)
            .await
            .unwrap();
        Self { system, node, tree }
    }

    fn works(&self) -> bool {
        self.system.snapshot().find("/work/worker").is_some()
    }

    async fn until_works(&self, works: bool) {
        until("the worker starts or stops", || self.works() == works).await;
    }
}

#[tokio::test]
async fn the_tree_of_a_singleton_runs_on_one_member_and_moves_when_that_leaves() {
    let a = Member::start("a", &[]).await;
    a.until_works(true).await;
    let b = Member::start("b", &[&a]).await;
    until("the members know each other", || {
        a.node.member("b").is_some() && b.node.member("a").is_some()
    })
    .await;
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert!(a.works() && !b.works());
    a.node.leave().await.unwrap();
    assert!(!a.works(), "it stops before the node leaves");
    b.until_works(true).await;
    assert!(b.tree.shutdown().await.is_clean());
    assert!(!b.works(), "the tree that it is in takes it along");
}

#[tokio::test]
async fn the_tree_around_a_singleton_goes_on_when_the_node_has_left() {
    let a = Member::start("a", &[]).await;
    a.until_works(true).await;
    a.node.leave().await.unwrap();
    let ended = tokio::time::timeout(Duration::from_millis(200), a.tree.wait()).await;
    assert!(ended.is_err(), "{ended:?}");
    assert!(a.tree.shutdown().await.is_clean());
}

#[tokio::test]
async fn a_tree_that_is_still_starting_ends_as_well_before_the_node_leaves() {
    let never_ready = || {
        let never_ready = |cx: TaskContext| async move {
            std::future::pending::<()>().await;
            drop(cx);
            Ok::<(), Failure>(())
        };
        Child::task("worker", never_ready).shutdown(Shutdown::BrutalKill)
    };
    let a = Member::start_with("a", &[], never_ready).await;
    a.until_works(true).await;
    a.node.leave().await.unwrap();
    assert!(!a.works());
}
