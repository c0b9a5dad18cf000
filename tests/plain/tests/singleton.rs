//! Tests the supervision tree of a singleton, with real nodes on loopback.

use std::sync::Arc;
use std::time::Duration;

use treewarden::cluster::Node;
use treewarden::cluster::singleton::SingletonConfig;
use treewarden::prelude::*;
use treewarden::singleton;
use treewarden_test_node as test_node;
use treewarden_test_support::until;

/// A member whose tree has the singleton in it.
struct Member {
    system: System,
    node: Arc<Node>,
    tree: Tree,
}

impl Member {
    /// Starts a member whose singleton runs until it is stopped.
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
        let config = test_node::config(name).seeds(seeds.iter().map(|seed| seed.node.local_addr()));
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        // These tests have no partitions or pauses, and a busy machine must not stop the work.
        let mut config = SingletonConfig::new(Duration::from_millis(200));
        config.contact = Duration::from_secs(5);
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
async fn singletons_parent_tree_keeps_running_after_the_node_leaves() {
    let a = Member::start("a", &[]).await;
    a.until_works(true).await;
    a.node.leave().await.unwrap();
    let ended = tokio::time::timeout(Duration::from_millis(200), a.tree.wait()).await;
    assert!(ended.is_err(), "{ended:?}");
    assert!(a.tree.shutdown().await.is_clean());
}

#[tokio::test]
async fn starting_singleton_is_stopped_before_the_node_leaves() {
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
