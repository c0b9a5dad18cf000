//! [`Directory`], the state of the names and groups that the handles and the task of a node share.

mod handle;

use std::{
    collections::{BTreeMap, HashMap},
    sync::{
        Arc, Mutex, MutexGuard, Weak,
        atomic::{AtomicU64, Ordering},
    },
};

use tokio::sync::{Notify, RwLock};
use treewarden_base::{clock::wall_clock, sync::MutexExt};
use treewarden_runtime::System;

use super::{
    calls::hints::Hints,
    drain::{STOPPED, WHOLE_NODE},
    entry::{Address, CLAIMED_BY_SINGLETON, GroupError},
    local::{Local, LocalActor, Targets},
    marks,
    recent::RecentChanges,
    replica::Replica,
    subscription::{Subscribers, is_bookkeeping},
    watch::Watches,
};
use crate::membership::BootUid;
use crate::presence::Roster;
use crate::remote::{LinkCounters, LinksShared};

pub use handle::ClusterGroups;

/// The state that the handles and the directory task of a node share.
pub(crate) struct Directory {
    state: Mutex<State>,
    /// Wakes the task when there are updates to send.
    pub(super) wake: Notify,
    /// Increases whenever the result of a lookup may have changed.
    generation: AtomicU64,
    pub(super) watches: Watches,
    pub(super) recent: RecentChanges,
    pub(super) hints: Hints,
    /// Each ask by name or key holds a read lock through all its attempts.
    pub(crate) asks_by_name: RwLock<()>,
    pub(super) system: System,
    targets: Targets,
    /// The boots of this process under which references to its actors have been encoded.
    pub(super) boots: Mutex<Vec<BootUid>>,
    links: Weak<LinksShared>,
    pub(super) counters: Arc<LinkCounters>,
}

pub(crate) struct State {
    pub(crate) replica: Replica,
    pub(crate) roster: Roster,
    /// The local actors that are exposed or have had entries, by target.
    locals: HashMap<String, Local>,
    /// The number of leaves and shutdowns that have [announced](super::drain::Leaving) this node's stop.
    leaves: usize,
    /// The singleton trees that run on this node.
    singleton_trees: Vec<Arc<MarkedTree>>,
    pub(super) subscribers: Subscribers,
}

impl State {
    /// Returns whether a local actor holds this name and accepts messages.
    pub(super) fn is_serving(&self, name: &str, target: &str) -> bool {
        let local = self.locals.get(target);
        self.replica.local_claimant(name) == Some(target)
            && local.is_some_and(|local| !local.actor.is_gone() && !local.actor.is_stopped())
    }

    /// Removes the entries of a local actor that is gone, and returns whether it is one.
    ///
    /// The task that watches the actor does the same and sends the change, but it may run later than
    /// a caller that has awaited `closed`. Only hiding the entries would leave cached lookups stale.
    fn withdraw_if_gone(&mut self, address: &Address) -> bool {
        let is_gone = address.node == *self.replica.id()
            && self
                .locals
                .get(&address.target)
                .is_some_and(|local| local.actor.is_gone());
        if is_gone {
            self.replica.withdraw(&address.target);
        }
        is_gone
    }

    /// Adds an actor to the stopped ones or removes it.
    fn set_stopped(&mut self, target: &str, is_stopped: bool) {
        if !is_stopped {
            self.replica.leave(STOPPED, target);
        } else if let Err(error) = self.replica.join(STOPPED, target) {
            tracing::warn!(%error, "failed to announce a stop; other nodes keep sending until it ends");
        }
    }

    /// Publishes whether a local actor is stopped. Returns `false` if no entry leads to it.
    fn announce(&mut self, target: &str) -> bool {
        let local = self.locals.get(target);
        let Some(local) = local.filter(|_| self.replica.has_entries(target)) else {
            return false;
        };
        self.set_stopped(target, local.actor.is_stopped());
        true
    }

    fn register(&mut self, name: &str, target: &str, is_singleton: bool) -> Result<(), GroupError> {
        if let Some(claimant) = self.replica.local_claimant(name) {
            self.withdraw_if_gone(&self.replica.at(claimant));
        }

        let claimed_ms = if is_singleton {
            CLAIMED_BY_SINGLETON
        } else {
            clock_ms()
        };
        self.replica.register(name, target, claimed_ms)
    }
}

struct MarkedTree {
    /// The path of the tree, with a trailing slash.
    prefix: String,
    /// Returns whether a path with that prefix belongs to another tree with the same name.
    is_foreign: Box<dyn Fn(&str) -> bool + Send + Sync>,
}

impl Directory {
    pub(crate) fn new(system: &System, replica: Replica, links: Weak<LinksShared>) -> Arc<Self> {
        Arc::new(Self {
            state: Mutex::new(State {
                replica,
                roster: Roster::new(),
                locals: HashMap::new(),
                leaves: 0,
                singleton_trees: Vec::new(),
                subscribers: Subscribers::default(),
            }),
            wake: Notify::new(),
            generation: AtomicU64::new(0),
            watches: Watches::new(),
            recent: RecentChanges::default(),
            hints: Hints::default(),
            asks_by_name: RwLock::default(),
            system: system.clone(),
            targets: Targets::new(system.clone()),
            boots: Mutex::default(),
            counters: links
                .upgrade()
                .map(|links| links.counters())
                .unwrap_or_default(),
            links,
        })
    }

    /// Runs `act` on the locked state, and then publishes the resulting changes.
    pub(crate) fn with<R>(&self, act: impl FnOnce(&mut State) -> R) -> R {
        let mut state = self.locked();
        let result = act(&mut state);
        let mut changes = Vec::new();
        while let Some(change) = state.replica.poll_change() {
            marks::adopt(&mut state.replica, &change);
            changes.push(change);
        }

        // Changes are published under the lock to preserve their order. Sending never waits.
        if !changes.is_empty() {
            // A reader that sees the new generation must find the changes, and its watch signaled.
            for change in &changes {
                self.recent.note(change);
                self.watches.signal(change);
            }
            self.generation.fetch_add(1, Ordering::Release);

            let entries = state.replica.entry_count();
            state.subscribers.publish(&changes, entries);

            let State {
                replica, roster, ..
            } = &mut *state;
            roster.observe(replica, &changes);
        }
        result
    }

    /// Like [`with`](Self::with), for a change of this node's entries, which it then has sent.
    pub(crate) fn change<R>(&self, act: impl FnOnce(&mut State) -> R) -> R {
        let result = self.with(act);
        self.wake.notify_one();
        result
    }

    /// Returns all groups, each with the node name of each of its actors.
    pub(crate) fn nodes_of_groups(&self) -> BTreeMap<String, Vec<String>> {
        let mut groups = self.locked().replica.nodes_of_groups();
        groups.retain(|group, _| !is_bookkeeping(group));
        groups
    }

    #[cfg(test)]
    pub(super) fn set_stopped(&self, target: &str, is_stopped: bool) {
        self.change(|state| state.set_stopped(target, is_stopped));
    }

    /// Changes the number of leaves in progress. This node is announced as stopped while it has any.
    pub(super) fn change_leaves(&self, change: impl FnOnce(&mut usize)) {
        self.change(|state| {
            change(&mut state.leaves);
            state.set_stopped(WHOLE_NODE, state.leaves > 0);
        });
    }

    /// Publishes whether a local actor is stopped, and returns what is known about it.
    pub(super) fn announce(&self, target: &str) -> Option<Local> {
        self.with(|state| {
            if state.announce(target) {
                self.wake.notify_one();
            }
            state.locals.get(target).cloned()
        })
    }

    /// Removes all entries of a local actor that is gone.
    pub(super) fn forget(&self, target: &str) {
        let forgotten = self.change(|state| {
            state.replica.withdraw(target);
            state.locals.remove(target)
        });
        drop(forgotten);
    }

    pub(super) fn local_actors(&self) -> Vec<Arc<dyn LocalActor>> {
        let state = self.locked();
        state
            .locals
            .values()
            .map(|local| local.actor.clone())
            .collect()
    }

    /// Ends all subscriptions, because the node has stopped.
    pub(super) fn close(&self) {
        self.locked().subscribers.close();
        self.locked().roster.close();
        self.watches.close();
    }

    /// Records that the results of lookups may have changed.
    pub(super) fn touch(&self) {
        self.recent.invalidate();
        self.watches.signal_all();
        self.generation.fetch_add(1, Ordering::Release);
    }

    fn locked(&self) -> MutexGuard<'_, State> {
        self.state.locked()
    }

    pub(super) fn links(&self) -> Option<Arc<LinksShared>> {
        self.links.upgrade()
    }
}

/// Returns the wall-clock time in milliseconds. It is used only to order claims.
pub(super) fn clock_ms() -> u64 {
    u64::try_from(wall_clock().as_millis()).unwrap_or(u64::MAX)
}
