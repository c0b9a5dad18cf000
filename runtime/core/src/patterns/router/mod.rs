//! Routers: one address for many equal workers.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Router`]: the list of workers and their state |
//! | `target` | [`Target`]: the trait for destinations, and their measurements |
//! | `targets` | [`Targets`]: the list of targets, which is copied on write |
//! | `balancer` | [`Balancer`]: selection and ejection of targets |
//! | `policy` | [`Routing`]: the selection algorithms; sans-I/O |
//! | `latency` | the latency estimate of a target; sans-I/O |
//! | `ejection` | [`Ejection`]: when and for how long a target is excluded; sans-I/O |
//! | `census` | the number of ejected targets |
//! | `send` | tell, ask, broadcast |
//! | `wait` | when a waiting tell leaves its target |
//! | `gather` | [`Gather`]: asking all workers concurrently |
//! | `fan_out` | polling many concurrent asks or tells in slices |
//! | `woken` | which of them to poll |
//! | `worker` | a local actor as a target |
//! | `shown` | router metrics |
//! | `error` | the errors of routed tells and asks |
//!
//! All files except `mod`, `worker` and `error` work with any [`Target`], such as the members of a
//! cluster.
//!
//! A router is not an actor. The sender selects a worker in its own task and pushes directly into
//! that worker's mailbox, so backpressure reaches the sender. Senders select from a snapshot of the
//! worker list, so no lock is held while a message is queued. A router never starts or stops workers,
//! which is the job of a pool.

mod balancer;
mod blocking;
mod census;
mod ejection;
mod error;
mod fan_out;
mod gather;
mod latency;
mod policy;
mod send;
mod shown;
mod target;
mod targets;
mod wait;
mod woken;
mod worker;

use std::{
    collections::{HashMap, hash_map::Entry},
    fmt,
    future::Future,
    hash::Hash,
    panic::{RefUnwindSafe, UnwindSafe},
    sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard},
    time::Duration,
};

use crate::{
    actor::reference::ActorRef,
    base::hash::hash_of,
    message::{error::AskError, reply::Reply},
};

pub(crate) use self::fan_out::FanOut;
pub use self::{
    balancer::{Balancer, Routes, note, report},
    ejection::{Ejection, Health},
    error::{RouteError, RoutedAskError},
    gather::{Gather, Gathered, Need, TooFew, collect},
    latency::Latency,
    policy::{Candidates, Draw, PeakEwma, Routing, choose},
    send::{Broadcast, RoutedAsk, Unrouted, UnroutedOf, ask, broadcast, tell, try_tell},
    target::{AskTerms, Measured, Outcome, Refusal, RefusalOf, Target},
    targets::Targets,
    wait::tell_until,
    worker::Worker,
};

/// Sends each message to one of many workers, to all of them, or to the owner of a key.
///
/// Cheap to clone; all clones are the same router. You can add and remove workers at any time. A
/// worker that is restarting, stopped, about to end or ejected gets nothing until it is back. If
/// none is left, a tell or an ask waits for a worker that is restarting, and otherwise fails.
///
/// A worker that has not finished its first start is used, and its messages wait. So is a
/// worker that is being recycled.
///
/// ```
/// use treewarden_runtime::{Actor, Context, Failure, Reply, Router, Routing, System};
///
/// struct Squares;
///
/// impl Actor for Squares {
///     type Msg = (u64, Reply<u64>);
///     type Error = Failure;
///     async fn handle(&mut self, (n, reply): Self::Msg, _cx: &mut Context<Self>) -> Result<(), Failure> {
///         reply.send(n * n);
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let system = System::new("demo");
/// let router = Router::new(Routing::LeastLoaded);
/// for _ in 0..4 {
///     router.add(system.spawn(Squares));
/// }
/// let square = router.ask(|reply| (7, reply)).await?;
/// assert_eq!(square, 49);
///
/// // The same worker for the same key, as long as it is there.
/// let square = router.ask_by("tenant-17", |reply| (8, reply)).await?;
/// assert_eq!(square, 64);
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../../docs/routers.md")]
pub struct Router<M> {
    inner: Arc<Inner<M>>,
    /// What maintains the list of workers; see [`with_owner`](Self::with_owner).
    owner: Option<Arc<dyn Send + Sync>>,
}

// The owner is only dropped, so it does not affect unwind safety.
impl<M> UnwindSafe for Router<M> {}
impl<M> RefUnwindSafe for Router<M> {}

struct Inner<M> {
    balancer: Balancer,
    workers: RwLock<Roster<M>>,
}

struct Roster<M> {
    /// The workers in the order of their numbers.
    all: Targets<Worker<M>>,
    /// The number of each worker, by the address of its cell.
    numbers: HashMap<usize, u64>,
    added: u64,
    /// The number of workers at which ended workers are next removed.
    looked_through_at: usize,
}

impl<M: Send + 'static> Roster<M> {
    fn index_of(&self, worker: &ActorRef<M>) -> Option<usize> {
        let number = self.numbers.get(&worker.cell.address())?;
        let index = self.all.binary_search_by(|known| known.number.cmp(number));
        index.ok()
    }

    fn add(&mut self, balancer: &Balancer, reference: ActorRef<M>) {
        let Entry::Vacant(vacant) = self.numbers.entry(reference.cell.address()) else {
            return;
        };
        let mut worker = Worker::new(reference);
        worker.number = *vacant.insert(self.added);
        self.added += 1;

        let end = self.all.len();
        balancer.insert(&mut self.all, end, worker);
    }

    fn remove(&mut self, balancer: &Balancer, index: usize) -> Worker<M> {
        let removed = balancer.remove(&mut self.all, index);
        self.numbers.remove(&removed.reference.cell.address());
        removed
    }
}

/// Below this number of workers, every addition removes the ended ones.
const FEW: usize = 64;

/// Builds a [`Router`] with a custom configuration.
#[derive(Clone, Copy, Debug)]
#[must_use = "a builder does nothing until `build` is called"]
pub struct RouterBuilder {
    routing: Routing,
    ejection: Option<Ejection>,
    seed: Option<u64>,
}

impl RouterBuilder {
    /// Ejects workers that keep failing. Default: only those that you [eject by
    /// hand](Router::eject), because a timeout can also mean overload.
    pub fn eject(mut self, ejection: Ejection) -> Self {
        self.ejection = Some(ejection);
        self
    }

    /// Derives the router's random choices from `seed`, for tests. By default, each router has a
    /// different seed.
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// A router without workers.
    pub fn build<M: Send + 'static>(self) -> Router<M> {
        Router {
            owner: None,
            inner: Arc::new(Inner {
                balancer: Balancer::new(self.routing, self.ejection, self.seed),
                workers: RwLock::new(Roster {
                    all: Targets::default(),
                    numbers: HashMap::new(),
                    added: 0,
                    looked_through_at: 0,
                }),
            }),
        }
    }
}

impl Router<()> {
    /// Returns a builder for a custom configuration. [`build`](RouterBuilder::build) sets the
    /// router's message type.
    pub fn builder(routing: Routing) -> RouterBuilder {
        RouterBuilder {
            routing,
            ejection: None,
            seed: None,
        }
    }
}

impl<M: Send + 'static> Router<M> {
    /// A router without workers, with default settings.
    #[must_use]
    pub fn new(routing: Routing) -> Self {
        Router::builder(routing).build()
    }

    /// Returns a clone that keeps `owner` alive, as do its own clones. A pool uses this to go on
    /// updating a router that outlives its handle.
    #[doc(hidden)]
    #[must_use]
    pub fn with_owner(&self, owner: Arc<dyn Send + Sync>) -> Self {
        Self {
            inner: self.inner.clone(),
            owner: Some(owner),
        }
    }

    /// Adds a worker, unless it is already there. Workers whose address has ended are removed
    /// immediately from a small router, and otherwise before the number of workers has doubled.
    pub fn add(&self, worker: ActorRef<M>) {
        let mut gone = Vec::new();
        let mut roster = self.roster();
        if roster.all.len() >= roster.looked_through_at {
            for index in (0..roster.all.len()).rev() {
                if roster.all[index].reference.is_gone() {
                    gone.push(roster.remove(self.balancer(), index));
                }
            }
            let count = roster.all.len();
            roster.looked_through_at = if count < FEW { 0 } else { 2 * count };
        }
        roster.add(self.balancer(), worker);
        drop(roster);
        // These may be the last references.
        drop(gone);
    }

    /// Removes a worker, or returns `None` if it is not in the router. The router no longer
    /// chooses it. It keeps the messages that are queued, or that already wait for its capacity.
    pub fn remove(&self, worker: &ActorRef<M>) -> Option<Leaving<M>> {
        let mut roster = self.roster();
        let index = roster.index_of(worker)?;
        Some(Leaving(roster.remove(self.balancer(), index)))
    }

    /// Returns the workers with their current state.
    #[must_use]
    pub fn workers(&self) -> Vec<WorkerLoad<M>> {
        let balancer = self.balancer();
        let load = |worker: &Worker<M>| WorkerLoad {
            worker: worker.reference.clone(),
            in_flight: worker.measured.in_flight(),
            queued: worker.reference.queue_depth(),
            is_handling: worker.is_handling(),
            latency: balancer.latency(&worker.measured),
            is_eligible: balancer.is_eligible(worker),
            is_ejected: worker.measured.is_ejected(),
        };
        self.targets().iter().map(load).collect()
    }

    /// How many workers there are, eligible or not.
    #[must_use]
    pub fn count(&self) -> usize {
        self.read_roster().all.len()
    }

    /// Excludes a worker for a time or, with `None`, until it is [readmitted](Self::readmit).
    /// Returns false if it is not there.
    pub fn eject(&self, worker: &ActorRef<M>, length: Option<Duration>) -> bool {
        self.with_worker(worker, |worker| {
            self.balancer().eject(&worker.measured, length);
        })
    }

    /// Ends the ejection of a worker now, and forgets its failures. Returns false if it is not
    /// there.
    pub fn readmit(&self, worker: &ActorRef<M>) -> bool {
        self.with_worker(worker, |worker| {
            self.balancer().readmit(&worker.measured);
        })
    }

    /// Reports an outcome that the router cannot see: an answer that contains an error, or the
    /// result of a tell. Returns false if the worker is not there.
    ///
    /// A reported failure counts like a failed ask, in the place of the answer before it. An answer
    /// that is not reported counts as a success.
    pub fn report(&self, worker: &ActorRef<M>, went_well: bool) -> bool {
        self.with_worker(worker, |worker| report(self, worker, went_well))
    }

    fn with_worker(&self, worker: &ActorRef<M>, act: impl FnOnce(&Worker<M>)) -> bool {
        let found = {
            let roster = self.read_roster();
            roster
                .index_of(worker)
                .map(|index| roster.all[index].clone())
        };
        found.map(|worker| act(&worker)).is_some()
    }

    fn read_roster(&self) -> RwLockReadGuard<'_, Roster<M>> {
        let roster = self.inner.workers.read();
        roster.unwrap_or_else(PoisonError::into_inner)
    }

    fn roster(&self) -> RwLockWriteGuard<'_, Roster<M>> {
        let roster = self.inner.workers.write();
        roster.unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sending.
impl<M: Send + 'static> Router<M> {
    /// Sends `message` to the next worker that has capacity.
    ///
    /// If all workers are full, the router queues behind other senders at its first choice. It
    /// chooses again if that worker stops, or is restarting while another one runs. Messages to
    /// different workers can overtake each other.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`RouteError`].
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the message is either already queued or dropped.
    pub async fn tell(&self, message: M) -> Result<(), RouteError<M>> {
        Ok(tell(self, None, message).await?)
    }

    /// Sends `message` to the worker that `key` belongs to, and waits if that worker is full. While
    /// that worker is not eligible, the key belongs to another one.
    ///
    /// The messages of a key stay in order if each tell is awaited before the next. Concurrent tells,
    /// as in `join_all`, have no order.
    ///
    /// # Errors
    ///
    /// See [`RouteError`]; the message is returned.
    pub fn tell_by<'a, K: Hash + ?Sized>(
        &'a self,
        key: &K,
        message: M,
    ) -> impl Future<Output = Result<(), RouteError<M>>> + Send + use<'a, M, K> {
        let key = hash_of(key);
        async move { Ok(tell(self, Some(key), message).await?) }
    }

    /// [`tell`](Self::tell) that never waits.
    ///
    /// # Errors
    ///
    /// See [`RouteError`]; the message is returned.
    pub fn try_tell(&self, message: M) -> Result<(), RouteError<M>> {
        Ok(try_tell(self, None, message)?)
    }

    /// [`tell_by`](Self::tell_by) that never waits.
    ///
    /// # Errors
    ///
    /// See [`RouteError`]; the message is returned.
    pub fn try_tell_by<K: Hash + ?Sized>(&self, key: &K, message: M) -> Result<(), RouteError<M>> {
        Ok(try_tell(self, Some(hash_of(key)), message)?)
    }

    /// Asks the worker that is next. See [`RoutedAsk`].
    ///
    /// A worker that asks through its own router is never chosen itself.
    pub fn ask<T, F>(&self, question: F) -> RoutedAsk<'_, M, T, F>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        RoutedAsk::new(self, None, question)
    }

    /// Asks the worker that owns `key`. While that worker is ineligible, another worker owns the
    /// key.
    pub fn ask_by<K, T, F>(&self, key: &K, question: F) -> RoutedAsk<'_, M, T, F>
    where
        K: Hash + ?Sized,
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        RoutedAsk::new(self, Some(hash_of(key)), question)
    }

    /// Sends a clone of `message` to every eligible worker, and returns
    /// how many accepted it. The router waits for all full workers concurrently, so none delays
    /// another. So it takes as long as the slowest of them, or until that one stops; a timeout
    /// around it is safe. With more than 4096 workers, the future yields to other tasks in between.
    ///
    /// Cancel safety: dropping the future skips the workers that are still full.
    pub async fn broadcast(&self, message: M) -> Broadcast
    where
        M: Clone,
    {
        broadcast(self, message).await
    }

    /// Asks every eligible worker, each with a message that `question`
    /// makes. See [`Gather`].
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use treewarden_runtime::{Actor, Context, Failure, Reply, Router, Routing, System};
    /// # struct Replica(u64);
    /// # impl Actor for Replica {
    /// #     type Msg = Reply<u64>;
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, reply: Reply<u64>, _: &mut Context<Self>) -> Result<(), Failure> {
    /// #         reply.send(self.0);
    /// #         Ok(())
    /// #     }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let replicas = Router::new(Routing::RoundRobin);
    /// for version in [3, 4, 4] {
    ///     replicas.add(system.spawn(Replica(version)));
    /// }
    /// let versions = replicas.gather(|reply| reply).quorum(2).timeout(Duration::from_secs(1)).await?;
    /// let newest = versions.answers.into_iter().max();
    /// # assert!(newest.is_some());
    /// # Ok(())
    /// # }
    /// ```
    pub fn gather<T, F>(&self, question: F) -> Gather<'_, M, T, F>
    where
        T: Send + 'static,
        F: Fn(Reply<T>) -> M,
    {
        Gather::new(self, question)
    }
}

impl<M: Send + 'static> Routes for Router<M> {
    type Target = Worker<M>;
    type AskError = RoutedAskError;

    fn balancer(&self) -> &Balancer {
        &self.inner.balancer
    }

    fn targets(&self) -> Targets<Worker<M>> {
        self.read_roster().all.clone()
    }

    fn ask_error(error: Option<AskError>) -> RoutedAskError {
        error.map_or(RoutedAskError::NotEligible, RoutedAskError::Failed)
    }

    fn ejected(&self, worker: &Worker<M>) {
        let path = worker.reference.path();
        tracing::warn!(%path, "failed too often in a row; ejected from its router for a time");
    }
}

/// A worker that was taken out of a router, and may still have asks to answer.
pub struct Leaving<M>(Worker<M>);

impl<M: Send + 'static> Leaving<M> {
    /// The worker.
    #[must_use]
    pub fn worker(&self) -> &ActorRef<M> {
        &self.0.reference
    }

    /// Waits until all asks to this worker through the router have completed. Tells may still be
    /// queued; use [`ActorRef::drain`] for those.
    pub async fn answered(&self) {
        self.0.measured.answered().await;
    }
}

impl<M: Send + 'static> fmt::Debug for Leaving<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Leaving({})", self.worker().path())
    }
}

/// The current state of a worker in a router.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct WorkerLoad<M> {
    /// The worker.
    pub worker: ActorRef<M>,
    /// Asks through this router that have not ended.
    pub in_flight: usize,
    /// Messages in its mailbox, from wherever they come.
    pub queued: usize,
    /// Whether it is handling a message, which is not among the queued ones.
    pub is_handling: bool,
    /// The expected reply time. It is known only with [`Routing::PowerOfTwo`], after the first
    /// reply.
    pub latency: Option<Duration>,
    /// Whether the worker can currently receive messages from the router.
    pub is_eligible: bool,
    /// Whether the worker is currently ejected.
    pub is_ejected: bool,
}

impl<M> WorkerLoad<M> {
    /// Returns the worker's load, as [`Routing::LeastLoaded`] computes it.
    #[must_use]
    pub fn outstanding(&self) -> usize {
        balancer::load(self.in_flight, self.queued, self.is_handling)
    }
}

impl<M> Clone for Router<M> {
    fn clone(&self) -> Self {
        Self {
            inner: self.inner.clone(),
            owner: self.owner.clone(),
        }
    }
}

impl<M: Send + 'static> fmt::Debug for Router<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Router")
            .field("routing", &self.balancer().routing())
            .field("workers", &self.count())
            .finish_non_exhaustive()
    }
}
