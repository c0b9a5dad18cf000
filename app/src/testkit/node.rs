//! One incarnation of a node of a test cluster.
//!
//! It has a dedicated runtime. Shutting that down drops all its tasks at once, so a killed node
//! sends nothing more to its peers.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::task::JoinHandle;
use treewarden_cluster::Node;
use treewarden_runtime::plumbing::erased;
use treewarden_runtime::{Failure, System};
use treewarden_sharding::{Sharding, Stores};
use treewarden_supervisor::{Supervisor, Tree};

use super::simulation::{Machine, Process};
use crate::app::App;
use crate::base::{AppConfig, Range};
use crate::deployment::cluster::retire;
use crate::node::Shared;
use crate::tables::Messaging;

pub(super) type Build<T> = Arc<dyn Fn(&mut App) -> Result<T, Failure> + Send + Sync>;

/// How long a killed node's blocking work may continue.
const KILL_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Running<T> {
    runtime: OwnRuntime,
    /// `None` only during the drop.
    parts: Option<Parts<T>>,
}

impl<T> Drop for Running<T> {
    fn drop(&mut self) {
        // The tasks must be gone before their handles are dropped.
        self.runtime.kill();
        self.runtime.enter(|| self.parts = None);
    }
}

pub(super) struct Parts<T> {
    pub(super) built: T,
    pub(super) system: System,
    pub(super) sharding: Option<Sharding>,
    pub(super) stores: Option<Stores>,
    node: Option<Arc<Node>>,
    tree: Tree,
    shared: Arc<Shared>,
}

/// A runtime that can be dropped inside another one.
enum OwnRuntime {
    Real(Option<Runtime>),
    Simulated(Arc<Process>),
}

impl Drop for OwnRuntime {
    fn drop(&mut self) {
        self.kill();
    }
}

impl OwnRuntime {
    fn start(name: &str, machine: Option<&Arc<Machine>>) -> std::io::Result<Self> {
        if let Some(machine) = machine {
            return Ok(Self::Simulated(Process::start(machine)));
        }
        let runtime = Builder::new_multi_thread()
            .worker_threads(2)
            .thread_name(format!("node-{name}"))
            .enable_all()
            .build()?;
        Ok(Self::Real(Some(runtime)))
    }

    fn handle(&self) -> &Handle {
        match self {
            Self::Real(runtime) => runtime.as_ref().expect("it is taken on drop").handle(),
            Self::Simulated(process) => &process.handle,
        }
    }

    fn enter<R>(&self, work: impl FnOnce() -> R) -> R {
        match self {
            Self::Real(_) => work(),
            Self::Simulated(process) => process.enter(work),
        }
    }

    #[allow(clippy::disallowed_methods, reason = "stops a real runtime")]
    fn kill(&mut self) {
        match self {
            Self::Real(runtime) => {
                let Some(runtime) = runtime.take() else {
                    return;
                };
                let stopping = std::thread::spawn(move || runtime.shutdown_timeout(KILL_TIMEOUT));
                // A panic there has been printed, and this may be running during another one.
                drop(stopping.join());
            }
            Self::Simulated(process) => process.kill(),
        }
    }
}

impl<T: Send + 'static> Running<T> {
    /// Starts the app on a new runtime, which is simulated if `machine` is given. It does not wait
    /// until the node is ready.
    pub(super) async fn start(
        name: &str,
        machine: Option<&Arc<Machine>>,
        config: AppConfig,
        build: Build<T>,
    ) -> Result<Self, Failure> {
        let runtime = OwnRuntime::start(name, machine)?;

        // The app starts on the node's runtime, so that all of its tasks stop with that runtime.
        let name = name.to_owned();
        let starting = runtime.handle().spawn(erased(async move {
            let system = System::new(name);
            let mut app = App::open(&system, config).await?;
            let built = build(&mut app)?;

            // These handles are taken first, because `child` consumes the app.
            let node = app.node().cloned();
            let sharding = app.sharding().cloned();
            let cluster = app.wiring.deployment.cluster();
            let stores = cluster.map(|cluster| cluster.stores.clone());
            let shared = app.wiring.shared.clone();

            let tree = Supervisor::one_for_one("test").child(app.child());
            let tree = tree.start(&system).await?;
            Ok::<_, Failure>(Parts {
                built,
                system,
                sharding,
                stores,
                node,
                tree,
                shared,
            })
        }));

        // The outer error is a panic of the task, and the inner one a failed start.
        let parts = Some(starting.await??);
        Ok(Self { runtime, parts })
    }

    pub(super) fn parts(&self) -> &Parts<T> {
        self.parts.as_ref().expect("they are taken on drop")
    }

    /// Calls `inspect` with the node's own clock.
    pub(super) fn inspect<R>(&self, inspect: impl FnOnce(&Parts<T>) -> R) -> R {
        self.runtime.enter(|| inspect(self.parts()))
    }

    pub(super) fn spawn<R: Send + 'static>(&self, task: BoxFuture<'static, R>) -> JoinHandle<R> {
        match &self.runtime {
            OwnRuntime::Real(_) => self.runtime.handle().spawn(task),
            OwnRuntime::Simulated(process) => process.spawn(task),
        }
    }

    pub(super) fn set_paused(&self, is_paused: bool) {
        if let OwnRuntime::Simulated(process) = &self.runtime {
            process.set_paused(is_paused);
        }
    }

    /// Returns whether the app has failed permanently. A real process would have exited.
    pub(super) fn has_exited(&self) -> bool {
        self.inspect(|parts| parts.tree.wait().now_or_never().is_some())
    }

    /// Returns the time until the next durable timer of this node.
    pub(super) fn next_timer(&self) -> Option<Duration> {
        self.inspect(|parts| parts.shared.get::<Messaging>().next_timer())
    }

    /// Returns whether an activity or an outbox call is in progress.
    pub(super) fn has_calls(&self) -> bool {
        self.inspect(|parts| parts.shared.get::<Messaging>().drain.has_calls())
    }

    pub(super) fn served_ranges(&self) -> Vec<Range> {
        self.inspect(|parts| parts.shared.get::<Messaging>().served_ranges())
    }

    pub(super) fn prepare_skip(&self, skip: Duration) {
        self.inspect(|parts| parts.shared.get::<Messaging>().prepare_skip(skip));
    }

    /// Returns the name of the node, or `None` for a single process.
    pub(super) fn name(&self) -> Option<String> {
        Some(self.parts().node.as_ref()?.id().name.to_string())
    }

    pub(super) fn address(&self) -> Option<SocketAddr> {
        self.parts().node.as_ref().map(|node| node.local_addr())
    }

    /// Hands the ranges to other nodes, closes the stores, and leaves the cluster.
    pub(super) async fn stop(self) {
        let tree = self.parts().tree.clone();
        let node = self.parts().node.clone();
        let stopping = self.runtime.handle().spawn(erased(async move {
            tree.shutdown().await;
            if let Some(node) = node {
                retire(&node).await;
            }
        }));
        stopping.await.expect("a shutdown does not panic");
    }
}
