//! [`Intake`]: a source of messages that a drain waits for, such as the links of a cluster node.
//!
//! A remote tell is accepted long before it reaches the mailbox. The drain of an address with an
//! intake is therefore *held* at first: the mailbox stays open, and the actor keeps running although
//! it is empty. The intake stops its senders, delivers their messages, and then releases the drain.

use std::{fmt, sync::Arc};

use tokio::sync::Notify;

use crate::actor::{
    cell::{Cell, Core, command},
    reference::ActorRef,
};

/// Holds each drain of an address until [`release`](Self::release) is called or this is dropped.
pub struct Intake {
    address: Arc<dyn Address>,
    signal: Arc<Notify>,
}

/// A cell with its message type erased.
trait Address: Send + Sync {
    fn core(&self) -> &Core;
    fn release_drain(&self);
}

impl<M: Send + 'static> Address for Cell<M> {
    fn core(&self) -> &Core {
        &self.core
    }

    fn release_drain(&self) {
        // The mailbox closes first. Otherwise it could accept a message after the actor has exited.
        if self.core.is_drain_held() {
            self.queue.close();
            self.core.take_commands(command::HELD);
            self.queue.signal().wake();
        }
    }
}

impl Intake {
    /// Attaches an intake to an address.
    pub fn attach<M: Send + 'static>(actor: &ActorRef<M>) -> Self {
        let signal = Arc::new(Notify::new());
        actor.cell.core.add_intake(signal.clone());
        Self {
            address: actor.cell.clone(),
            signal,
        }
    }

    /// Waits until a drain or an incarnation has begun since the last call.
    pub async fn changed(&self) {
        self.signal.notified().await;
    }

    /// Returns whether a drain waits for [`release`](Self::release).
    pub fn is_holding(&self) -> bool {
        self.address.core().is_drain_held()
    }

    /// Lets a held drain close the mailbox and finish.
    pub fn release(&self) {
        self.address.release_drain();
    }
}

impl Drop for Intake {
    fn drop(&mut self) {
        self.address.core().remove_intake(&self.signal);
        self.release();
    }
}

impl fmt::Debug for Intake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Intake({})", self.address.core().path())
    }
}
