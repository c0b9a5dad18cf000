//! What the directory knows about an actor of this node that other nodes can call.

use std::{
    any::Any,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use treewarden_runtime::{ActorRef, AddressState};

#[derive(Clone)]
pub(super) struct Local {
    pub(super) actor: Arc<dyn LocalActor>,
    /// The names under which it is exposed.
    pub(super) names: Vec<String>,
    pub(super) asks: LocalAsks,
}

/// An `ActorRef` of any message type.
pub(super) trait LocalActor: Any + Send + Sync {
    fn is_gone(&self) -> bool;
    /// Returns whether its mailbox refuses messages, or is about to.
    fn is_stopped(&self) -> bool;
    fn has_messages(&self) -> bool;
}

impl<M: Send + 'static> LocalActor for ActorRef<M> {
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
pub(super) struct LocalAsks(Arc<AtomicUsize>);

impl LocalAsks {
    pub(super) fn begin(self) -> PendingAsk {
        self.0.fetch_add(1, Ordering::Relaxed);
        PendingAsk(self)
    }

    pub(super) fn are_pending(&self) -> bool {
        self.0.load(Ordering::Relaxed) > 0
    }
}

/// Counts as a pending ask until it is dropped.
pub(super) struct PendingAsk(LocalAsks);

impl Drop for PendingAsk {
    fn drop(&mut self) {
        let LocalAsks(count) = &self.0;
        count.fetch_sub(1, Ordering::Relaxed);
    }
}
