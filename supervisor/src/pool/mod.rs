//! Pools: equal workers under one supervisor, and a router in front of them.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Pool`], and [`Workers`] that run: growing, and draining before they shrink |
//! | `autoscale` | [`Autoscale`]: how many there should be; pure |
//! | `shown` | a pool among the figures and actions of its system |
//!
//! A worker that leaves goes through four steps: out of the router; its asks are answered; it handles what is queued and ends; its specification is
//! deleted. While it drains it is *transient*: its end in good order is final, and a crash is restarted, so that what is behind the message that
//! crashed is handled as well. The supervisor is not kept busy meanwhile: other workers are restarted as ever.

mod autoscale;
mod shown;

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
use crate::child::Child;
use crate::error::CallError;
use crate::machine::{AdminError, Restart};
use crate::partition::{PartitionSupervisor, actors_by_number};
use crate::supervisor::Supervisor;
use crate::tree::Tree;

pub use self::autoscale::Autoscale;

/// How often a worker that leaves, and is being restarted, is looked at.
const LOOK_AGAIN: Duration = Duration::from_millis(10);

/// A number of equal workers under one supervisor, with a router in front. Each worker is a child with its number, from
/// 0, as its id.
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
/// let tree = Supervisor::one_for_one("app").child(pool.child()).start(&System::new("demo")).await?;
///
/// let workers = pool.find::<Msg>(&tree)?;
/// let router = workers.router();
/// let image = router.ask(|reply| Msg::Thumbnail(vec![1, 2, 3], reply)).await?;
/// assert_eq!(image, [1, 2, 3]);
///
/// workers.resize(2).await?; // two handle what they have, and stop
/// # assert_eq!(workers.count(), 2);
/// # tree.shutdown().await;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
#[must_use = "a pool does nothing until a supervisor starts it"]
pub struct Pool {
    plan: PartitionSupervisor,
    router: RouterBuilder,
    drain_max: Duration,
}

impl Pool {
    /// A pool of `workers` children, at least one. `make` builds each from its number; the id it sets is ignored.
    /// Messages go to the least loaded worker, unless you set another [`routing`](Self::routing).
    ///
    /// **All workers share one restart limit**, by default 1 in 5 s: the second crash within that time, of any worker,
    /// ends them all. Set another [`intensity`](Supervisor::intensity) with [`with`](Self::with).
    pub fn new(
        id: impl Into<Arc<str>>,
        workers: usize,
        make: impl Fn(usize) -> Child + Send + Sync + 'static,
    ) -> Self {
        Pool {
            plan: PartitionSupervisor::new(id, workers, make),
            router: Router::builder(Routing::LeastLoaded),
            drain_max: Duration::from_secs(30),
        }
    }

    /// Changes settings of the supervisor, such as its intensity. The defaults are those of
    /// [`Supervisor::one_for_one`].
    pub fn with(mut self, settings: impl FnOnce(Supervisor) -> Supervisor) -> Self {
        self.plan = self.plan.with(settings);
        self
    }

    /// How the next worker is chosen.
    pub fn routing(self, routing: Routing) -> Self {
        self.router(Router::builder(routing))
    }

    /// Sets a custom router configuration.
    pub fn router(mut self, router: RouterBuilder) -> Self {
        self.router = router;
        self
    }

    /// How long a worker that leaves may take to answer its asks, and then again to handle its queue, before it is
    /// stopped as its specification says. Default: 30 s.
    pub fn drain_for(mut self, time_max: Duration) -> Self {
        self.drain_max = time_max;
        self
    }

    /// The supervisor of the pool. Add it to a tree.
    pub fn child(&self) -> Supervisor {
        self.plan.child()
    }

    /// The running workers, with a new router. `parent` is the supervisor to which you added [`child`](Self::child). To
    /// resize, use only clones of one handle: each handle knows only its own resizes.
    ///
    /// # Errors
    ///
    /// If they are not there, or take messages of another type.
    pub fn find<M: Send + 'static>(&self, parent: &Tree) -> Result<Workers<M>, LookupError> {
        self.workers_of(parent.supervisor(self.id())?)
    }

    pub(crate) fn id(&self) -> &str {
        self.plan.id()
    }

    /// All that there are: a resize may have changed their number.
    pub(crate) fn workers_of<M: Send + 'static>(
        &self,
        tree: Tree,
    ) -> Result<Workers<M>, LookupError> {
        let workers = actors_by_number(&tree)?;
        let router = self.router.build();
        for worker in &workers {
            router.add(worker.clone());
        }
        Ok(Workers {
            inner: Arc::new(Inner {
                tree,
                pool: self.clone(),
                router,
                workers: Mutex::new(workers),
                resizing: tokio::sync::Mutex::new(()),
            }),
        })
    }

    /// So many workers, and those behind them, up to `before`, as leaving.
    fn leaving(&self, after: usize, before: usize) -> Supervisor {
        let leaving = (after..before).map(|number| {
            let mut child = self.plan.partition(number);
            if child.spec.restart == Restart::Permanent {
                child.spec.restart = Restart::Transient;
            }
            child
        });
        self.plan.of_size(after).children(leaving)
    }
}

/// The workers of a pool that runs. Cheap to clone; clones are the same workers.
pub struct Workers<M> {
    inner: Arc<Inner<M>>,
}

struct Inner<M> {
    tree: Tree,
    pool: Pool,
    router: Router<M>,
    /// By number.
    workers: Mutex<Vec<ActorRef<M>>>,
    /// Resizes come one after the other.
    resizing: tokio::sync::Mutex<()>,
}

impl<M: Send + 'static> Workers<M> {
    /// The router in front of them. It stays the same through resizes and restarts.
    #[must_use]
    pub fn router(&self) -> &Router<M> {
        &self.inner.router
    }

    /// Returns the number of workers, excluding those that are draining.
    #[must_use]
    pub fn count(&self) -> usize {
        self.inner.workers.locked().len()
    }

    /// All workers, by number.
    #[must_use]
    pub fn all(&self) -> Vec<ActorRef<M>> {
        self.inner.workers.locked().clone()
    }

    /// Changes the number of workers; at least one stays.
    ///
    /// - **Growing**: new workers are started, then added to the router.
    /// - **Shrinking**: the last workers leave the router, answer their asks, handle their queues, and stop; see
    ///   [`Pool::drain_for`].
    ///
    /// A restart of the supervisor itself uses the new number. A resize waits for the previous one, and resolves when
    /// workers that leave have ended. Dropping the future does not stop it.
    ///
    /// # Errors
    ///
    /// If a new worker cannot be started, or the tree ends. [`count`](Self::count) then returns the current number.
    pub async fn resize(&self, workers: usize) -> Result<(), CallError> {
        let inner = self.inner.clone();
        let resizing = tokio::spawn(async move {
            let _turn = inner.resizing.lock().await;
            let (before, after) = (inner.workers.locked().len(), workers.max(1));
            match after < before {
                true => inner.shrink(before, after).await,
                false => inner.grow(before, after).await,
            }
        });
        // It does not panic, and is aborted only with its runtime.
        resizing.await.unwrap_or(Err(AdminError::ShuttingDown))
    }

    /// Registers the pool for monitoring. It adds the number of workers to the system's
    /// [metrics](treewarden_runtime::System::metrics), and
    /// [actions](treewarden_runtime::System::actions) that resize the pool.
    ///
    /// The registration lasts as long as this handle and its clones. Call this for only one handle.
    /// A pool that [scales by load](Self::scale_by_load) continues to do so from the new size.
    #[must_use]
    pub fn register(self) -> Self {
        shown::show(&self.inner);
        self
    }

    /// The old name of [`register`](Self::register).
    #[deprecated(since = "0.1.0", note = "renamed to `register`")]
    #[doc(hidden)]
    #[must_use]
    pub fn show(self) -> Self {
        self.register()
    }

    /// Grows and shrinks by load until the tree ends. To be run as a task, or better as a child:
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
    /// What [`Autoscale`] decides is written as a `tracing` event. While workers drain, nothing else is decided.
    pub async fn scale_by_load(&self, autoscale: Autoscale) {
        let began = Instant::now();
        let mut scaler = Scaler::new(autoscale, Duration::ZERO);
        loop {
            sleep(autoscale.every).await;
            let before = self.count();
            let loads = self.router().workers();
            let outstanding = loads.iter().map(|load| load.outstanding()).sum();
            let Some(after) = scaler.decide(began.elapsed(), before, outstanding) else {
                continue;
            };
            let path = self.inner.tree.path();
            tracing::info!(%path, before, after, outstanding, "the pool is resized by its load");
            match self.resize(after).await {
                Ok(()) => {}
                Err(AdminError::ShuttingDown) => return,
                Err(error) => tracing::warn!(%path, %error, "the pool could not be resized"),
            }
        }
    }
}

impl<M: Send + 'static> Inner<M> {
    async fn shrink(&self, before: usize, after: usize) -> Result<(), CallError> {
        let Inner { tree, pool, .. } = self;
        let leaving = self.workers.locked().split_off(after);
        let leaving: Vec<_> = leaving
            .iter()
            .filter_map(|worker| self.router.remove(worker))
            .collect();
        tree.change(pool.leaving(after, before)).await?;
        join_all(leaving.iter().map(|worker| drain(worker, pool.drain_max))).await;
        for number in (after..before).rev() {
            self.tree.remove_child(&number.to_string()).await?;
        }
        // What a restart of the supervisor begins with.
        tree.change(pool.plan.of_size(after)).await.map(drop)
    }

    async fn grow(&self, before: usize, after: usize) -> Result<(), CallError> {
        let Inner { tree, pool, .. } = self;
        // New ones have no instance yet.
        tree.change(pool.plan.of_size(after)).await?;
        for number in before..after {
            let started = tree.restart_child(&*number.to_string()).await;
            let worker = started.and_then(|child| {
                // Just now it was there, and what kind of child it is does not change.
                child.actor().map_err(|_| AdminError::NotFound)
            });
            match worker {
                Ok(worker) => {
                    self.workers.locked().push(worker.clone());
                    self.router.add(worker);
                }
                Err(error) => {
                    for left_over in (number..after).rev() {
                        // The error that matters is the first.
                        let _ = self.tree.remove_child(&left_over.to_string()).await;
                    }
                    let _ = tree.change(pool.plan.of_size(number)).await;
                    return Err(error);
                }
            }
        }
        Ok(())
    }
}

/// Waits until a worker that is out of the router has nothing left, or for as long as it may take.
async fn drain<M: Send + 'static>(leaving: &Leaving<M>, time_max: Duration) {
    let worker = leaving.worker();
    // An answer may come from elsewhere than its handler: it has to live on until then.
    let answered = timeout(time_max, leaving.answered()).await;
    let drained = timeout(time_max, handle_what_is_queued(worker)).await;
    if answered.is_err() || drained.is_err() {
        tracing::warn!(path = %worker.path(), "did not finish its pending work in time; it is stopped");
    }
}

/// Drains a worker, over crashes, until it has ended in good order.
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
        }
    }
}

impl<M: Send + 'static> fmt::Debug for Workers<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Workers({}, {})", self.inner.tree.path(), self.count())
    }
}
