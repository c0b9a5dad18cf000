//! Supervises the commands of an app's entities: reports and cancels hung handlers, counts the
//! outcomes of calls, keeps active entities within a memory budget, and drains them at a stop.
//!
//! The hosts of the entities shed excess load themselves, under the [`protection`] that the app
//! gives them. A node whose runtime is saturated also limits the [`admission`] of requests.

mod admission;
mod calls;
mod handlers;

mod monitor;
mod stopping;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::Notify;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_entities::internal::Protection;
use treewarden_runtime::{HandlerBudget, System};

use self::admission::Admission;
pub(crate) use self::calls::{CallIds, Calls};
use self::handlers::Handlers;
pub(crate) use self::handlers::{Command, RETRIER, Running, Source, current_retrier};
pub(crate) use self::monitor::hung_after;
use self::stopping::Stopping;
pub(crate) use self::stopping::is_in_handler;
use crate::base::Gauge;
use crate::deployment::{StartOrder, Wiring};
use crate::node::Shared;
use crate::protocol::{Request, Requests};

/// A host that blocks its thread for this long is logged by the watchdog's own thread.
const BLOCKED_AFTER: Duration = Duration::from_secs(30);
/// An entity that cannot be recovered tries again after this time, and is reported until then.
pub(crate) const UNREADABLE_FOR: Duration = Duration::from_secs(60);
/// The most unreadable entities of one type that are remembered.
const UNREADABLE_MAX: usize = 1000;

/// The state of one process.
#[derive(Default)]
pub(crate) struct Supervision {
    pub(crate) types: BTreeMap<&'static str, EntityType>,
    pub(crate) admission: Admission,
    pub(crate) call_ids: CallIds,
    pub(crate) stopping: Stopping,
    /// Whether there was a call or a command since the last check. An idle app is not checked.
    is_active: AtomicBool,
    activated: Notify,
    memory_budget: u64,
}

/// The state of one entity type.
pub(crate) struct EntityType {
    pub(crate) name: &'static str,
    pub(crate) requests: Requests,
    pub(crate) handlers: Handlers,
    pub(crate) calls: Calls,
    /// The active entities that have transient state.
    pub(crate) transients: Gauge,
    /// The time and the error of each recently failed recovery, by key.
    unreadable: Mutex<BTreeMap<String, (Instant, String)>>,
}

impl Supervision {
    pub(crate) fn add(&mut self, name: &'static str, requests: Requests, timeout: Duration) {
        let entity_type = EntityType {
            name,
            requests,
            handlers: Handlers::new(timeout),
            calls: Calls::new(),
            transients: Gauge::default(),
            unreadable: Mutex::default(),
        };
        self.types.insert(name, entity_type);
    }

    /// Returns whether a request may be sent. During a drain, it may come from a task that a
    /// running handler waits for.
    pub(crate) fn admits_request(&self) -> bool {
        !self.stopping.is_draining() || self.has_handlers()
    }

    fn has_handlers(&self) -> bool {
        self.types
            .values()
            .any(|entity_type| !entity_type.handlers.is_empty())
    }

    pub(crate) fn note_activity(&self) {
        if !self.is_active.load(Ordering::Relaxed) && !self.is_active.swap(true, Ordering::Relaxed)
        {
            self.activated.notify_one();
        }
    }
}

impl EntityType {
    pub(crate) fn note_unreadable(&self, key: &str, error: &str) {
        let mut unreadable = self.unreadable.locked();
        if unreadable.len() < UNREADABLE_MAX {
            unreadable.insert(key.into(), (Instant::now(), error.into()));
        }
    }

    pub(crate) fn note_deleted(&self, key: &str) {
        self.unreadable.locked().remove(key);
    }
}

/// Adds the checks and the drain to an app.
pub(crate) fn install(wiring: &mut Wiring, mut supervision: Supervision) {
    let shared = wiring.shared.clone();
    monitor::install(wiring, &mut supervision);
    wiring.provide(Arc::new(supervision));
    wiring.add_child(StartOrder::Drain, stopping::child(shared.clone()));
    if shared.profile.limits_admission && uses_real_time(&shared.system) {
        wiring.add_child(StartOrder::Monitors, admission::child(shared));
    }
}

/// Returns the handle of an entity type, once the app has become a child.
pub(crate) fn requests_of<'a>(shared: &'a Shared, entity_type: &str) -> Option<&'a Requests> {
    let types = &shared.try_get::<Supervision>()?.types;
    Some(&types.get(entity_type)?.requests)
}

/// Returns whether the app may depend on real time, threads and the memory of its process.
fn uses_real_time(system: &System) -> bool {
    !system.has_task_scheduler() && !treewarden_base::env::is_simulated()
}

/// Returns the limits for the hosts of an entity type.
pub(crate) fn protection(system: &System) -> Protection<Request> {
    let uses_real_time = uses_real_time(system);
    Protection {
        is_delivery: Request::is_delivery,
        id_of: Request::id,
        bytes_of: Request::bytes,
        join: Request::join,
        compute: |work| match Handle::current().runtime_flavor() {
            RuntimeFlavor::MultiThread => tokio::task::block_in_place(work),
            _ => work(),
        },
        uses_real_time,
        watchdog: uses_real_time.then(|| HandlerBudget::report(BLOCKED_AFTER)),
    }
}

impl EntityType {
    /// Returns the command that an entity is handling, and for how long.
    pub(crate) fn running(&self, key: &str) -> Option<(Command, Duration)> {
        let mut running = self.handlers.running_for(Duration::ZERO).into_iter();
        running.find(|(command, _)| command.key() == key)
    }

    /// Returns the error of an entity's recovery, if that has recently failed.
    pub(crate) fn recovery_error(&self, key: &str) -> Option<String> {
        Some(self.unreadable.locked().get(key)?.1.clone())
    }
}

/// Returns whether this release has the type of the entity `type/key`.
pub(crate) fn has_type_of(shared: &Shared, entity: &str) -> bool {
    let entity_type = entity.split('/').next().unwrap_or_default();
    requests_of(shared, entity_type).is_some()
}
