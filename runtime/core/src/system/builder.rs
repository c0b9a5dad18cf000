//! The builder for a system with a custom configuration.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock, atomic::AtomicBool},
};

use tokio::runtime::Handle;
use treewarden_base::{env, random::fresh_seed};

use super::{Inner, System};
use crate::{
    actor::{timer::Alarms, watchdog::Watchdog},
    base::task_scheduler::TaskScheduler,
    message::{coop, dead_letter::DeadLetters},
    monitoring::{
        action::Actions, health::HealthChecks, metric::Metrics, protection::Protections,
        setup::Setups,
    },
    system::{groups::Groups, registry::Registry},
};

/// The default limit on abandoned handlers that are still running.
const HUNG_MAX: usize = 8;

/// A builder for a [`System`] with a custom configuration.
#[derive(Debug)]
pub struct SystemBuilder {
    name: Arc<str>,
    dispatchers: HashMap<Arc<str>, Handle>,
    hung_max: usize,
    seed: Option<u64>,
    propagates_spans: bool,
    task_scheduler: Option<Arc<dyn TaskScheduler>>,
}

impl SystemBuilder {
    pub(super) fn new(name: Arc<str>) -> Self {
        Self {
            name,
            dispatchers: HashMap::new(),
            hung_max: HUNG_MAX,
            seed: None,
            propagates_spans: false,
            task_scheduler: None,
        }
    }

    /// Sets how many abandoned handlers may still be running at a time; see
    /// [`HandlerBudget::give_up`](crate::HandlerBudget::give_up). Each holds a thread. Default: 8.
    pub fn hung_max(mut self, handlers: usize) -> Self {
        self.hung_max = handlers;
        self
    }

    /// A tokio runtime that actors and subtrees can be put on by name, so that one part of a
    /// service cannot starve another. The application keeps the runtime alive.
    pub fn dispatcher(mut self, name: impl Into<Arc<str>>, runtime: Handle) -> Self {
        self.dispatchers.insert(name.into(), runtime);
        self
    }

    /// Sets the seed of the system's random choices, such as the jitter of a backoff. By default,
    /// each process has a different seed.
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Runs each handler inside the `tracing` span of its message's sender, so that the handler's
    /// logs carry the fields of that span. By default, a handler runs outside any span.
    ///
    /// ```
    /// let system = treewarden_runtime::System::builder("shop").propagate_spans().build();
    /// ```
    ///
    /// It applies to tells and asks within the process, but not to timers and monitors. A span
    /// stays open until the handler has returned. A tell from a handler passes on the span that the
    /// handler has received.
    ///
    /// With this setting, mailboxes take a lock for each message, and a message with a span needs
    /// two allocations. Without it, messages pay nothing.
    #[doc(alias = "instrument")]
    pub fn propagate_spans(mut self) -> Self {
        self.propagates_spans = true;
        self
    }

    /// Lets `scheduler` decide when the system's tasks are polled, for tests. This covers actors,
    /// supervisors and task children, except those on a dedicated thread.
    #[doc(hidden)]
    pub fn task_scheduler(mut self, scheduler: Arc<dyn TaskScheduler>) -> Self {
        // Earlier tells on this thread must not affect a replayed schedule.
        coop::reset_budget();
        self.task_scheduler = Some(scheduler);
        self
    }

    /// Creates the system. Nothing is spawned or installed.
    pub fn build(self) -> System {
        // `env::seeded` returns a reproducible number in a simulation, and `None` outside one. The
        // fallback is random, because the processes of containers have the same process ID.
        static PROCESS_SEED: OnceLock<u64> = OnceLock::new();
        let seed = self
            .seed
            .or_else(env::seeded)
            .unwrap_or_else(|| *PROCESS_SEED.get_or_init(fresh_seed));

        System {
            inner: Arc::new(Inner {
                name: self.name,
                ids: super::Ids::new(),
                dead_letters: DeadLetters::new(),
                registry: Registry::default(),
                groups: Groups::default(),
                topics: Arc::default(),
                protections: Protections::default(),
                metrics: Metrics::default(),
                health: HealthChecks::default(),
                actions: Actions::default(),
                setups: Setups::default(),
                event_sink: OnceLock::new(),
                injector: OnceLock::new(),
                dispatchers: self.dispatchers,
                roots: Arc::default(),
                idle: Arc::default(),
                watchdog: Arc::new(Watchdog::new(self.hung_max)),
                deadlock_detector: Arc::default(),
                alarms: Alarms::default(),
                seed,
                propagates_spans: self.propagates_spans,
                task_scheduler: self.task_scheduler,
                closed: AtomicBool::new(false),
            }),
        }
    }
}
