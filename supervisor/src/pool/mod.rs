//! Pools: identical workers under one supervisor, behind a router.
//!
//! - `mod`: [`Pool`], and the running [`Workers`], which grow, and drain before they shrink.
//! - `autoscale`: [`Autoscale`], which computes the desired size without I/O.
//! - `partition`: [`Partitions`](crate::Partitions), which divide keys among identical children.
//! - `resize`: the steps of a resize, which both share.
//! - `shown`: registers a pool's metrics and actions with its system.
//!
//! A worker is removed in four steps: it leaves the router, it answers its pending asks, it handles
//! its queued messages and exits, and its specification is deleted. While it drains it is
//! *transient*. An orderly exit is then final, but a crash is followed by a restart, so that the
//! remaining messages are still handled. Draining does not block the supervisor, which restarts
//! other workers as usual.

mod autoscale;
pub(crate) mod partition;
mod resize;
mod shown;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    ActorRef, AddressState, Leaving, LookupError, Router, RouterBuilder, Routing,
};

use self::autoscale::Scaler;
use self::partition::PartitionSupervisor;
use self::resize::{Members, Resizer};
use crate::error::SupervisorError;
use crate::machine::AdminError;
use crate::spec::Child;
use crate::spec::Supervisor;
use crate::tree::Tree;

pub use self::autoscale::Autoscale;

/// The polling interval for a draining worker that is being restarted.
const LOOK_AGAIN: Duration = Duration::from_millis(10);

/// Identical workers under one supervisor, behind a router. The ID of each worker is its number,
/// counted from 0.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::{Actor, Context, Failure, Reply, Routing, System};
/// use treewarden_supervisor::{Child, Pool, Supervisor};
///
/// struct Resizer;
///
/// enum Msg {
///     Thumbnail(Vec<u8>, Reply<Vec<u8>>),
/// }
///
/// impl Actor for Resizer {
///     type Msg = Msg;
///     type Error = Failure;
///     async fn handle(&mut self, msg: Msg, _cx: &mut Context<Self>) -> Result<(), Failure> {
///         match msg {
///             Msg::Thumbnail(image, reply) => reply.send(image),
///         }
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let pool = Pool::new("resizers", 4, |number| {
///     Child::actor(number.to_string(), |_| async { Ok(Resizer) })
/// })
/// .routing(Routing::LeastLoaded)
/// .with(|supervisor| supervisor.intensity(10, Duration::from_secs(10)));
/// let tree = Supervisor::one_for_one("app").child(&pool).start(&System::new("demo")).await?;
///
/// let workers = pool.find::<Msg>(&tree)?;
/// let router = workers.router();
/// let image = router.ask(|reply| Msg::Thumbnail(vec![1, 2, 3], reply)).await?;
/// assert_eq!(image, [1, 2, 3]);
///
/// workers.resize(2).await?; // two workers drain and stop
/// # assert_eq!(workers.count(), 2);
/// # tree.shutdown().await;
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../docs/pools.md")]
#[doc(alias = "poolboy", alias = "ActorPool", alias = "Factory")]
#[derive(Clone, Debug)]
#[must_use = "a pool does nothing until a supervisor starts it"]
pub struct Pool {
    plan: PartitionSupervisor,
    router: RouterBuilder,
    drain_max: Duration,
}

impl Pool {
    /// Creates a pool of `workers` children, at least one. `make` builds each child from its
    /// number, and the ID that it sets is ignored. Messages go to the least loaded worker, unless
    /// you set another [`routing`](Self::routing).
    ///
    /// All workers share one restart limit, by default as many restarts in 5 s as there are workers.
    /// Set another [`intensity`](Supervisor::intensity) with [`with`](Self::with).
    pub fn new(
        id: impl Into<Arc<str>>,
        workers: usize,
        make: impl Fn(usize) -> Child + Send + Sync + 'static, // to capture handles, use `cloning`
    ) -> Self {
        Pool {
            plan: PartitionSupervisor::new(id, workers, make),
            router: Router::builder(Routing::LeastLoaded),
            drain_max: Duration::from_secs(30),
        }
    }

    /// Changes settings of the supervisor, such as its [`intensity`](Supervisor::intensity).
    pub fn with(mut self, settings: impl FnOnce(Supervisor) -> Supervisor) -> Self {
        self.plan = self.plan.with(settings);
        self
    }

    /// Sets how the next worker is chosen.
    pub fn routing(self, routing: Routing) -> Self {
        self.router(Router::builder(routing))
    }

    /// Sets a custom router configuration.
    pub fn router(mut self, router: RouterBuilder) -> Self {
        self.router = router;
        self
    }

    /// Sets how long a removed worker may take to answer its asks. It then has the same time again
    /// to handle its queue, before it is stopped according to its specification. The default is 30
    /// s.
    pub fn drain_for(mut self, time_max: Duration) -> Self {
        self.drain_max = time_max;
        self
    }

    /// Returns the supervisor of the pool, to be added to a tree.
    pub fn child(&self) -> Supervisor {
        self.plan.child()
    }

    /// Returns a handle to the running workers, with a new router. `parent` is the supervisor to
    /// which you added [`child`](Self::child). Every handle follows the resizes that are made
    /// through another.
    ///
    /// # Errors
    ///
    /// Fails if the workers do not exist, or accept another message type.
    pub fn find<M: Send + 'static>(&self, parent: &Tree) -> Result<Workers<M>, LookupError> {
        self.workers_of(parent.supervisor(self.id())?)
    }

    pub(crate) fn id(&self) -> &str {
        self.plan.id()
    }

    /// Returns a handle to all current workers. A resize may have changed their number.
    pub(crate) fn workers_of<M: Send + 'static>(
        &self,
        tree: Tree,
    ) -> Result<Workers<M>, LookupError> {
        let inner = resize::new_handle(&tree, |workers: Vec<ActorRef<M>>| {
            let router = self.router.build();
            for worker in workers.iter().filter(|worker| !worker.is_gone()) {
                router.add(worker.clone());
            }
            Inner {
                resizer: Resizer::new(tree.clone()),
                drain_max: self.drain_max,
                router,
                workers: Mutex::new(workers),
            }
        })?;
        Ok(Workers::new(inner))
    }
}

impl From<&Pool> for Child {
    fn from(pool: &Pool) -> Self {
        pool.child().into()
    }
}

impl From<Pool> for Child {
    fn from(pool: Pool) -> Self {
        Self::from(&pool)
    }
}

/// A handle to the workers of a running pool. Clones are cheap, and refer to the same workers.
pub struct Workers<M> {
    inner: Arc<Inner<M>>,
    /// The router of `inner`. Its clones keep `inner` alive, so that they follow every resize.
    router: Router<M>,
}

struct Inner<M> {
    resizer: Resizer,
    drain_max: Duration,
    router: Router<M>,
    /// Indexed by worker number.
    workers: Mutex<Vec<ActorRef<M>>>,
}

impl<M: Send + 'static> Workers<M> {
    fn new(inner: Arc<Inner<M>>) -> Self {
        let router = inner.router.with_owner(inner.clone());
        Workers { inner, router }
    }

    /// Returns the pool's router. It stays the same across resizes and restarts, and its clones may
    /// outlive this handle.
    #[must_use]
    pub fn router(&self) -> &Router<M> {
        &self.router
    }

    /// Returns the number of workers, excluding those that are draining, and temporary ones that
    /// have exited.
    #[must_use]
    pub fn count(&self) -> usize {
        let workers = self.inner.workers.locked();
        workers.iter().filter(|worker| !worker.is_gone()).count()
    }

    /// All workers, by number.
    #[must_use]
    pub fn all(&self) -> Vec<ActorRef<M>> {
        self.inner.workers.locked().clone()
    }

    /// Changes the number of workers, to at least one.
    ///
    /// - **Growing**: new workers are started, then added to the router.
    /// - **Shrinking**: the last workers leave the router, answer their asks, handle their queues,
    ///   and stop. See [`Pool::drain_for`].
    /// - **In any case**, temporary workers that have exited are replaced.
    ///
    /// A restart of the supervisor itself uses the new number. A resize waits for the previous one,
    /// and resolves when the removed workers have exited. Dropping the future does not cancel it.
    ///
    /// # Errors
    ///
    /// Fails if a new worker cannot be started, if the factory panics, or if the supervisor is
    /// exiting or restarting. [`count`](Self::count) then returns the number of workers that the
    /// router has and the supervisor runs.
    pub async fn resize(&self, workers: usize) -> Result<(), SupervisorError> {
        resize::resize(&self.inner, workers).await
    }

    /// Registers the pool for monitoring. It adds the number of workers to the system's
    /// [metrics](treewarden_runtime::System::metrics), and
    /// [actions](treewarden_runtime::System::actions) that resize the pool.
    ///
    /// The registration lasts as long as this handle, its clones and those of its router. Call this
    /// for only one handle.
    /// A pool that [scales by load](Self::scale_by_load) continues to do so from the new size.
    #[must_use]
    pub fn register(self) -> Self {
        shown::show(&self.inner);
        self
    }

    /// Resizes the pool according to its load until the tree exits. Run it as a task or,
    /// preferably, as a child:
    ///
    /// ```
    /// # use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    /// # use treewarden_supervisor::{Autoscale, Child, Pool, Supervisor};
    /// # struct Worker;
    /// # impl Actor for Worker {
    /// #     type Msg = ();
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, (): (), _cx: &mut Context<Self>) -> Result<(), Failure> {
    /// #         Ok(())
    /// #     }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let pool = Pool::new("workers", 2, |n| Child::actor(n.to_string(), |_| async { Ok(Worker) }));
    /// # let tree = Supervisor::one_for_one("app").child(pool.child()).start(&System::new("demo")).await?;
    /// let workers = pool.find::<()>(&tree)?;
    /// tree.start_child(Child::future("scaler", move || {
    ///     let workers = workers.clone();
    ///     async move { workers.scale_by_load(Autoscale::between(2, 16).target(4.0)).await }
    /// }))
    /// .await?;
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// Each decision of [`Autoscale`] is logged as a `tracing` event. No decision is made while
    /// workers drain.
    pub async fn scale_by_load(&self, autoscale: Autoscale) {
        let tree = &self.inner.resizer.tree;
        let began = Instant::now();
        let mut scaler = Scaler::new(autoscale, Duration::ZERO);
        loop {
            sleep(autoscale.every).await;

            // The addresses of the workers outlast a restart of their supervisor.
            if tree.cell.has_ended() && self.all().iter().all(ActorRef::is_gone) {
                return;
            }

            let before = self.count();
            let loads = self.router().workers();
            let outstanding = loads.iter().map(|load| load.outstanding()).sum();
            let Some(after) = scaler.decide(began.elapsed(), before, outstanding) else {
                continue;
            };
            let path = tree.path();
            tracing::info!(%path, before, after, outstanding, "the pool is resized by its load");
            match self.resize(after).await {
                // While the supervisor restarts, a later decision makes up for this one.
                Ok(()) | Err(AdminError::ShuttingDown) => {}
                Err(error) => tracing::warn!(%path, %error, "the pool could not be resized"),
            }
        }
    }
}

impl<M: Send + 'static> Members for Inner<M> {
    type Msg = M;

    fn resizer(&self) -> &Resizer {
        &self.resizer
    }

    fn count(&self) -> usize {
        self.workers.locked().len()
    }

    fn gone(&self) -> Vec<usize> {
        resize::gone(&self.workers.locked())
    }

    fn set(&self, number: usize, worker: ActorRef<M>) {
        let mut workers = self.workers.locked();
        if number == workers.len() {
            workers.push(worker.clone());
        } else if let Some(place) = workers.get_mut(number).filter(|known| **known != worker) {
            self.router
                .remove(&std::mem::replace(place, worker.clone()));
        } else {
            return;
        }
        self.router.add(worker);
    }

    async fn truncate(handles: &[Arc<Self>], size: usize) {
        // A worker leaves each handle's router, and may have to answer the asks of all of them.
        let mut by_worker = BTreeMap::<_, Vec<_>>::new();
        for handle in handles {
            let mut workers = handle.workers.locked();
            let kept = size.min(workers.len());
            for (place, worker) in workers.drain(kept..).enumerate() {
                let leaving = handle.router.remove(&worker);
                by_worker.entry(place).or_default().extend(leaving);
            }
        }

        let time_max = handles.iter().map(|handle| handle.drain_max).max();
        let time_max = time_max.unwrap_or_default();
        join_all(by_worker.values().map(|leaving| drain(leaving, time_max))).await;
    }
}

/// Waits until a worker that has left the routers has finished its work, or until the timeout.
async fn drain<M: Send + 'static>(leaving: &[Leaving<M>], time_max: Duration) {
    let Some(worker) = leaving.first().map(Leaving::worker) else {
        return;
    };
    // A reply may be sent outside the handler, so the worker must keep running until then.
    let answered = timeout(time_max, join_all(leaving.iter().map(Leaving::answered))).await;
    let drained = timeout(time_max, handle_what_is_queued(worker)).await;
    if answered.is_err() || drained.is_err() {
        tracing::warn!(path = %worker.path(), "did not finish its pending work in time; it is stopped");
    }
}

/// Drains a worker, across restarts, until it has stopped permanently.
async fn handle_what_is_queued<M: Send + 'static>(worker: &ActorRef<M>) {
    let mut ends = worker.monitor();
    loop {
        match worker.state() {
            AddressState::Running => {
                worker.drain();
                ends.next().await;
            }
            AddressState::Restarting => sleep(LOOK_AGAIN).await,
            AddressState::Stopped | AddressState::Gone => return,
        }
    }
}

impl<M> Clone for Workers<M> {
    fn clone(&self) -> Self {
        Workers {
            inner: self.inner.clone(),
            router: self.router.clone(),
        }
    }
}

impl<M: Send + 'static> fmt::Debug for Workers<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Workers({}, {})",
            self.inner.resizer.tree.path(),
            self.count()
        )
    }
}
