//! The [`System`], which owns all state that actors share. None of that state is global.
//!
//! | file | subject |
//! |---|---|
//! | `builder` | configuration and creation |
//! | `spawn` | spawning actors |
//! | `coop_budget` | which task runs after an actor's poll |
//! | `root`, `roots/`, `retained` | the roots that snapshots and the shutdown cover |
//! | `registry`, `groups`, `topics` | actors, groups and topics by name |
//! | `monitoring` | emitting events and reading the configuration |

mod builder;
mod coop_budget;
pub(crate) mod groups;
pub(crate) mod heap;
mod monitoring;
pub(crate) mod registry;
mod retained;
mod root;
pub(crate) mod roots;
mod spawn;
pub(crate) mod topics;

use std::{
    any::Any,
    collections::HashMap,
    fmt,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use tokio::runtime::Handle;
use treewarden_base::task;

use crate::{
    actor::{
        deadlock::DeadlockDetector, idle::IdleList, injection::Injector, reference::ActorRef,
        timer::Alarms, watchdog::Watchdog,
    },
    base::task_scheduler::TaskScheduler,
    message::dead_letter::DeadLetters,
    monitoring::{
        action::Actions, event::EventSink, health::HealthChecks, metric::Metrics,
        protection::Protections, setup::Setups, snapshot::Snapshot,
    },
    system::{
        groups::Groups,
        registry::{LookupError, Registry},
        roots::Roots,
        topics::Topics,
    },
};

pub use builder::SystemBuilder;
pub use retained::RetainedRoots;
pub use root::{Root, RootAttachment};
pub(crate) use spawn::task_of;
pub use spawn::{Dispatcher, SpawnError, SpawnOptions};

/// A set of actors, together with their names, dead letters, dispatchers and trees.
///
/// Cloning is cheap. A process can have several independent systems. Dropping the last handle stops
/// nothing, because actors hold their system; call [`shutdown`](Self::shutdown).
#[doc(alias = "ActorSystem")]
#[derive(Clone)]
pub struct System {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    name: Arc<str>,
    ids: Ids,
    dead_letters: DeadLetters,
    registry: Registry,
    groups: Groups,
    topics: Arc<Topics>,
    protections: Protections,
    metrics: Metrics,
    health: HealthChecks,
    actions: Actions,
    setups: Setups,
    event_sink: OnceLock<Arc<dyn EventSink>>,
    pub(crate) injector: OnceLock<Arc<dyn Injector>>,
    dispatchers: HashMap<Arc<str>, Handle>,
    pub(crate) roots: Arc<Roots>,
    idle: Arc<IdleList>,
    watchdog: Arc<Watchdog>,
    deadlock_detector: Arc<DeadlockDetector>,
    alarms: Alarms,
    seed: u64,
    propagates_spans: bool,
    task_scheduler: Option<Arc<dyn TaskScheduler>>,
    closed: AtomicBool,
}

/// The ID counter for addresses and roots. It has its own cache line, because each spawn writes it
/// while other workers read the neighboring fields.
#[repr(align(64))]
struct Ids(AtomicU64);

impl Ids {
    fn new() -> Self {
        Self(AtomicU64::new(1))
    }

    #[inline]
    fn next(&self) -> u64 {
        self.0.fetch_add(1, Ordering::Relaxed)
    }
}

impl System {
    /// Creates a system. The name appears in snapshots and logs.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// let system = System::new("shop");
    /// assert_eq!(system.name(), "shop");
    ///
    /// let counter = system.spawn(Counter(2));
    /// assert_eq!(counter.ask(Msg::Total).await?, 2);
    /// # Ok(())
    /// # }
    /// ```
    pub fn new(name: impl Into<Arc<str>>) -> Self {
        Self::builder(name).build()
    }

    /// Returns a builder for a system with a custom configuration.
    pub fn builder(name: impl Into<Arc<str>>) -> SystemBuilder {
        SystemBuilder::new(name.into())
    }

    /// Its name.
    pub fn name(&self) -> &str {
        &self.inner.name
    }

    /// Returns the number of abandoned handlers that have not returned yet.
    pub fn hung(&self) -> usize {
        self.inner.watchdog.hung()
    }

    /// The seed of random choices, such as the jitter of a backoff. See [`SystemBuilder::seed`].
    pub fn seed(&self) -> u64 {
        self.inner.seed
    }

    /// Whether a [`TaskScheduler`] decides when the tasks of this system are polled.
    #[doc(hidden)]
    pub fn has_task_scheduler(&self) -> bool {
        self.inner.task_scheduler.is_some()
    }

    /// The names of this system.
    pub fn registry(&self) -> &Registry {
        &self.inner.registry
    }

    /// The groups of this system.
    pub fn groups(&self) -> &Groups {
        &self.inner.groups
    }

    /// Returns the registered circuit breakers, limiters and other protections.
    pub fn protections(&self) -> &Protections {
        &self.inner.protections
    }

    /// Returns the metrics that the components of this system have registered.
    pub fn metrics(&self) -> &Metrics {
        &self.inner.metrics
    }

    /// Returns the health checks that the components of this system have registered.
    pub fn health(&self) -> &HealthChecks {
        &self.inner.health
    }

    /// Returns the operator actions that the components of this system have registered.
    pub fn actions(&self) -> &Actions {
        &self.inner.actions
    }

    /// Returns the configuration that the components of this system report.
    pub fn setups(&self) -> &Setups {
        &self.inner.setups
    }

    pub(crate) fn event_sink(&self) -> &OnceLock<Arc<dyn EventSink>> {
        &self.inner.event_sink
    }

    pub(crate) fn topics(&self) -> &Arc<Topics> {
        &self.inner.topics
    }

    /// Finds an actor by its path: in a tree (`/app/pipeline/parser`), or outside (`/name`, `/#7`).
    /// If you send often, keep the reference instead of looking it up each time.
    ///
    /// # Errors
    ///
    /// [`LookupError::NotFound`]: there is no such actor. [`LookupError::OtherType`]: it takes messages of another
    /// type.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// system.spawn_named("counter", Counter(7))?;
    /// let counter = system.actor::<Msg>("/counter")?;
    /// assert_eq!(counter.ask(Msg::Total).await?, 7);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "whereis", alias = "where_is", alias = "lookup")]
    pub fn actor<M: Send + 'static>(&self, path: &str) -> Result<ActorRef<M>, LookupError> {
        let found = self.find(path);
        let (reference, found) =
            found.ok_or_else(|| LookupError::NotFound { name: path.into() })?;
        match reference.downcast::<ActorRef<M>>() {
            Ok(reference) => Ok(*reference),
            Err(_) => Err(LookupError::OtherType {
                name: path.into(),
                expected: std::any::type_name::<M>(),
                found,
            }),
        }
    }

    /// Returns the object at this path and the name of its type. The object is an [`ActorRef`], or
    /// a type that its tree defines.
    #[doc(hidden)]
    pub fn find(&self, path: &str) -> Option<(Box<dyn Any + Send>, &'static str)> {
        let roots = self.inner.roots.that_may_have(path);
        roots.into_iter().find_map(|root| root.find(path))
    }

    /// The messages of this system that were not handled.
    pub fn dead_letters(&self) -> &DeadLetters {
        &self.inner.dead_letters
    }

    /// The current state of all trees and single actors, and of the
    /// [protections](Self::protections) that restrict calls. Print it to see what is running.
    pub fn snapshot(&self) -> Snapshot {
        Snapshot {
            system: self.inner.name.clone(),
            roots: self
                .inner
                .roots
                .all()
                .iter()
                .map(|root| root.inspect())
                .chain(self.protections().degraded())
                .collect(),
            dead_letters: self.dead_letters().total(),
        }
    }

    /// Ends all trees and single actors, one after the other, newest first. Resolves when they have
    /// ended.
    ///
    /// Trees end as their children's specifications say. A single actor ends after the current
    /// message, and is killed if that takes more than five seconds. Anything spawned after this
    /// call ends before its first message.
    ///
    /// The separate tree of a cluster singleton or a placement host ends with the child that runs it.
    ///
    /// Cancel safe: the shutdown continues if you drop the future.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let counter = system.spawn(Counter(0));
    /// system.shutdown().await;
    /// assert!(counter.is_gone());
    /// # Ok(())
    /// # }
    /// ```
    pub async fn shutdown(&self) {
        self.inner.closed.store(true, Ordering::SeqCst);
        let roots = self.inner.roots.all();
        if roots.is_empty() {
            return;
        }

        // An owned root normally ends with its owner. It is still awaited, because an owner that is
        // killed cannot wait for it.
        let (owned, independent): (Vec<_>, Vec<_>) =
            roots.into_iter().partition(|root| root.is_owned_by_child());

        // Use a separate task, because the caller may be an actor that this shutdown stops.
        let ending = task::spawn(async move {
            for root in independent.into_iter().rev() {
                root.shutdown().await;
            }
            for root in owned.into_iter().rev() {
                root.shutdown().await;
            }
        });
        // It does not panic, and is aborted only with its runtime.
        let _ = ending.await;
    }

    /// Whether [`shutdown`](Self::shutdown) has been called.
    pub fn is_closed(&self) -> bool {
        self.inner.closed.load(Ordering::SeqCst)
    }

    /// Returns the queues that wake the timers of actors.
    pub(crate) fn alarms(&self) -> &Alarms {
        &self.inner.alarms
    }

    /// Returns the detector that watches senders waiting for capacity.
    pub(crate) fn deadlock_detector(&self) -> &Arc<DeadlockDetector> {
        &self.inner.deadlock_detector
    }

    /// Returns the list of owners that may have memory to free.
    pub(crate) fn idle_list(&self) -> &Arc<IdleList> {
        &self.inner.idle
    }
}

impl fmt::Debug for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "System({})", self.inner.name)
    }
}
