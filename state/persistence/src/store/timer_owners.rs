//! [`TimerOwners`]: the running actors that have loaded durable timers from a store.
//!
//! An actor keeps its timers in a field of its own type, so its host finds them here.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::ActorId;

use super::Store;

/// The timers that an actor has loaded under one name.
pub(crate) trait LoadedTimers: Send + Sync {
    fn is_any_set(&self) -> bool;
}

/// Lock order: this map, and then the timers.
#[derive(Default)]
pub(crate) struct TimerOwners(Mutex<BTreeMap<ActorId, Vec<Arc<dyn LoadedTimers>>>>);

impl TimerOwners {
    pub(crate) fn add(&self, actor: ActorId, timers: Arc<dyn LoadedTimers>) {
        self.0.locked().entry(actor).or_default().push(timers);
    }

    pub(crate) fn remove(&self, actor: ActorId, timers: &dyn LoadedTimers) {
        let mut owners = self.0.locked();
        let Some(loaded) = owners.get_mut(&actor) else {
            return;
        };
        loaded.retain(|other| !std::ptr::addr_eq(Arc::as_ptr(other), timers));
        if loaded.is_empty() {
            owners.remove(&actor);
        }
    }
}

impl Store {
    /// Returns whether a running actor waits for a durable timer. Not part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn has_timers_of(&self, actor: ActorId) -> bool {
        let owners = self.inner.timer_owners.0.locked();
        let loaded = owners.get(&actor).map_or(&[][..], Vec::as_slice);
        loaded.iter().any(|timers| timers.is_any_set())
    }
}
