//! [`DrainGuard`]: makes a drain wait for a source of messages, such as the links of a cluster node.
//!
//! A remote tell is accepted long before it reaches the mailbox. The drain of an address with a
//! guard is therefore *delayed* at first: the mailbox stays open, and the actor keeps running
//! although it is empty. The guard's owner stops its senders, delivers their messages, and then
//! releases the drain. An address with several guards waits for all of them.

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use tokio::sync::Notify;

use crate::actor::{cell::lifecycle::Input, host::Hosted, reference::ActorRef};

/// Delays each drain of an address until [`release`](Self::release) is called or this is dropped.
pub struct DrainGuard {
    address: Arc<dyn Hosted>,
    signal: Arc<Signal>,
}

/// What an address shares with one of its guards.
#[derive(Default)]
pub(crate) struct Signal {
    pub(crate) changed: Notify,
    /// Whether the guard has released the current drain. It changes under the address's lock.
    pub(crate) has_released: AtomicBool,
}

impl DrainGuard {
    /// Attaches a guard to an address.
    pub fn attach<M: Send + 'static>(actor: &ActorRef<M>) -> Self {
        Self::attach_to(actor.cell.clone())
    }

    pub(crate) fn attach_to(address: Arc<dyn Hosted>) -> Self {
        let signal = Arc::new(Signal::default());
        address.core().add_drain_guard(signal.clone());
        Self { address, signal }
    }

    /// Waits until a drain or an incarnation has begun, a restart has ended a drain, or the host has
    /// set the state of the address, since the last call.
    pub async fn changed(&self) {
        self.signal.changed.notified().await;
    }

    /// Returns whether a drain waits for [`release`](Self::release).
    pub fn is_delaying(&self) -> bool {
        self.address.core().is_drain_delayed() && !self.signal.has_released.load(Ordering::Relaxed)
    }

    /// Returns whether messages are queued in the mailbox.
    pub fn has_messages(&self) -> bool {
        self.address.queue_depth() > 0
    }

    /// Lets a delayed drain close the mailbox and finish, once the other guards have done the same.
    pub fn release(&self) {
        if self.address.core().release_drain_guard(&self.signal) {
            // The mailbox closes first. Otherwise it could accept a message after the exit.
            self.address.close();
            self.address.core().apply(Input::Release);
            self.address.wake();
        }
    }
}

impl Drop for DrainGuard {
    fn drop(&mut self) {
        self.address.core().remove_drain_guard(&self.signal);
        self.release();
    }
}

impl fmt::Debug for DrainGuard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "DrainGuard({})", self.address.core().path())
    }
}
