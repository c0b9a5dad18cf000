//! One incarnation of a node of a test cluster.
//!
//! It has a dedicated runtime. Shutting that down drops all its tasks at once, so a killed node
//! sends nothing more to its peers.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use treewarden_cluster::Node;
use treewarden_runtime::plumbing::erased;
use treewarden_runtime::{Failure, System};
use treewarden_sharding::{Sharding, Stores};
use treewarden_supervisor::{Supervisor, Tree};

use crate::{App, AppConfig};

pub(super) type Build<T> = Arc<dyn Fn(&mut App) -> Result<T, Failure> + Send + Sync>;

/// How long a killed node's blocking work may continue.
const KILL_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Running<T> {
    /// Declared first, so that the tasks are gone before their handles are dropped.
    runtime: OwnRuntime,
    pub(super) parts: Parts<T>,
}

pub(super) struct Parts<T> {
    pub(super) built: T,
    pub(super) system: System,
    pub(super) sharding: Option<Sharding>,
    pub(super) stores: Option<Stores>,
    node: Option<Arc<Node>>,
    tree: Tree,
}

/// A runtime that can be dropped inside another one.
struct OwnRuntime(Option<Runtime>);

impl Drop for OwnRuntime {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            let stopping = std::thread::spawn(move || runtime.shutdown_timeout(KILL_TIMEOUT));
            // A panic there has been printed, and this may be running during another one.
            drop(stopping.join());
        }
    }
}

impl OwnRuntime {
    fn handle(&self) -> &tokio::runtime::Handle {
        self.0.as_ref().expect("it is taken on drop").handle()
    }
}

impl<T: Send + 'static> Running<T> {
    pub(super) async fn start(
        name: &str,
        config: AppConfig,
        build: Build<T>,
    ) -> Result<Self, Failure> {
        let runtime = Builder::new_multi_thread()
            .worker_threads(2)
            .thread_name(format!("node-{name}"))
            .enable_all()
            .build()?;
        let (runtime, name) = (OwnRuntime(Some(runtime)), name.to_owned());
        let starting = runtime.handle().spawn(erased(async move {
            let system = System::new(name);
            let mut app = App::open(&system, config).await?;
            let built = build(&mut app)?;
            let (node, sharding) = (app.node().cloned(), app.sharding().cloned());
            let stores = app.stores().cloned();
            let tree = Supervisor::one_for_one("test").child(app.child());
            let tree = tree.start(&system).await?;
            Ok::<_, Failure>(Parts {
                built,
                system,
                sharding,
                stores,
                node,
                tree,
            })
        }));
        let parts = starting.await??;
        Ok(Self { runtime, parts })
    }

    pub(super) fn address(&self) -> Option<SocketAddr> {
        self.parts.node.as_ref().map(|node| node.local_addr())
    }

    /// Hands the ranges to other nodes, closes the stores, and leaves the cluster.
    pub(super) async fn stop(self) {
        let (tree, node) = (self.parts.tree.clone(), self.parts.node.clone());
        let stopping = self.runtime.handle().spawn(erased(async move {
            tree.shutdown().await;
            if let Some(node) = node {
                node.shutdown().await;
            }
        }));
        stopping.await.expect("a shutdown does not panic");
    }
}
