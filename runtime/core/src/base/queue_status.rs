//! [`QueueStatus`]: what a supervisor knows about a work queue of its children.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

/// Shows whether a work queue has items but no worker. It outlives the queue, which a shutdown may
/// drop together with its last worker.
#[derive(Debug, Default)]
pub struct QueueStatus {
    is_unattended: AtomicBool,
    is_dropped: AtomicBool,
}

impl QueueStatus {
    /// Returns whether items are queued although no worker runs, or were dropped with the queue.
    pub fn is_unattended(&self) -> bool {
        self.is_unattended.load(Ordering::Acquire)
    }

    pub(crate) fn set_unattended(&self, is_unattended: bool) {
        self.is_unattended.store(is_unattended, Ordering::Release);
    }

    pub(crate) fn note_drop(&self) {
        self.is_dropped.store(true, Ordering::Release);
    }

    pub(crate) fn is_dropped(&self) -> bool {
        self.is_dropped.load(Ordering::Acquire)
    }

    /// Adds this queue to those of a worker. The dropped ones are forgotten, so that a worker of many
    /// successive queues does not accumulate them.
    pub fn add_to(self: &Arc<Self>, queues: &mut Vec<Arc<Self>>) {
        if !queues.iter().any(|other| Arc::ptr_eq(other, self)) {
            queues.retain(|other| !other.is_dropped());
            queues.push(self.clone());
        }
    }
}
