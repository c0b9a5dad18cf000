//! What the directory knows about an actor of this node that other nodes can call.

use std::{
    any::Any,
    ptr,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{ActorId, ActorRef, AddressState, System};

/// The most bytes of names that a flush lists. The request then fits into every link's limit.
const NAMES_BYTES_MAX: usize = 2048;

/// Chooses the *targets* of local actors: the names under which they are exposed for their entries
/// and references.
///
/// An ID is unique only within its system. The target is `~ID` for an actor of the node's system,
/// and `~ID@NUMBER` for an actor of another one.
pub(super) struct Targets {
    own: System,
    /// The position of a system is its number. None is removed, so no target is used twice.
    others: Mutex<Vec<System>>,
}

impl Targets {
    pub(super) fn new(own: System) -> Self {
        Self {
            own,
            others: Mutex::default(),
        }
    }

    pub(super) fn of<M: Send + 'static>(&self, actor: &ActorRef<M>) -> String {
        // Exactly the clones of a system share its registry.
        let is_its_system = |system: &System| ptr::eq(system.registry(), actor.system().registry());
        let stem = Self::stem_for(actor.id());
        if is_its_system(&self.own) {
            return stem;
        }

        let mut others = self.others.locked();
        let number = others.iter().position(is_its_system).unwrap_or_else(|| {
            others.push(actor.system().clone());
            others.len() - 1
        });
        format!("{stem}@{number}")
    }

    /// Returns the part of an actor's target that is the same on every node.
    pub(super) fn stem_for(id: ActorId) -> String {
        format!("~{}", id.get())
    }

    /// Returns that part of a target.
    pub(super) fn stem_of(target: &str) -> &str {
        target.split_once('@').map_or(target, |(stem, _)| stem)
    }
}

#[derive(Clone)]
pub(super) struct Local {
    pub(super) actor: Arc<dyn LocalActor>,
    /// Whether it is exposed under its [target](Targets).
    pub(super) has_target: bool,
    /// The names under which it has been exposed, or `None` if they are too many to list. A flush
    /// then covers all actors. A withdrawn name stays, because its channels stay open.
    pub(super) names: Option<Vec<String>>,
    pub(super) asks: LocalAsks,
}

impl Local {
    pub(super) fn add_name(&mut self, name: &str) {
        let Some(names) = &mut self.names else {
            return;
        };
        if !names.iter().any(|known| known == name) {
            names.push(name.to_owned());
        }

        // The encoding of a name's length has up to two bytes.
        if names.iter().map(|name| name.len() + 2).sum::<usize>() > NAMES_BYTES_MAX {
            self.names = None;
        }
    }
}

/// An `ActorRef` of any message type.
pub(super) trait LocalActor: Any + Send + Sync {
    fn id(&self) -> ActorId;
    fn is_gone(&self) -> bool;
    /// Returns whether its mailbox refuses messages, or is about to.
    fn is_stopped(&self) -> bool;
    fn has_messages(&self) -> bool;
}

impl<M: Send + 'static> LocalActor for ActorRef<M> {
    fn id(&self) -> ActorId {
        ActorRef::id(self)
    }

    fn is_gone(&self) -> bool {
        ActorRef::is_gone(self)
    }

    fn is_stopped(&self) -> bool {
        self.is_draining() || self.state() == AddressState::Stopped
    }

    fn has_messages(&self) -> bool {
        self.queue_depth() > 0
    }
}

/// Counts the pending asks by name of this node to one of its own actors. No link knows of them.
#[derive(Clone, Default)]
pub(super) struct LocalAsks(Arc<AskCount>);

#[derive(Default)]
struct AskCount {
    pending: AtomicUsize,
    has_reached_zero: Notify,
}

impl LocalAsks {
    pub(super) fn begin(self) -> PendingAsk {
        self.0.pending.fetch_add(1, Ordering::Relaxed);
        PendingAsk(self)
    }

    /// Waits until no ask is pending. Only one task may wait at a time.
    pub(super) async fn until_ended(&self) {
        while self.0.pending.load(Ordering::Relaxed) > 0 {
            self.0.has_reached_zero.notified().await;
        }
    }
}

/// Counts as a pending ask until it is dropped.
pub(super) struct PendingAsk(LocalAsks);

impl Drop for PendingAsk {
    fn drop(&mut self) {
        let LocalAsks(count) = &self.0;
        if count.pending.fetch_sub(1, Ordering::Relaxed) == 1 {
            count.has_reached_zero.notify_one();
        }
    }
}
