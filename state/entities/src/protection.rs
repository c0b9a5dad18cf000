//! [`Protection`]: the limits that an app adds to its entity types.

use std::fmt;
use std::sync::atomic::Ordering;

use treewarden_runtime::{HandlerBudget, MessageContext};

use crate::handle::Entities;
use crate::host::{Control, HostMessage};
use crate::key::Key;

/// Makes the hosts of an entity type shed load instead of making senders wait, and obey a
/// [memory budget](Entities::set_memory_budget). It applies only to entities that are actors.
pub struct Protection<M> {
    /// Returns whether a message is a durable delivery, and not a call.
    pub is_delivery: fn(&M) -> bool,
    /// Returns a number that all attempts of one request share.
    pub id_of: fn(&M) -> Option<u64>,
    /// Returns the size of a message.
    pub bytes_of: fn(&M) -> usize,
    /// Marks a message that is handled directly after an earlier attempt. It then has no ID.
    pub join: fn(&mut M),
    /// Runs a long computation without keeping the runtime from its other tasks.
    pub compute: fn(&mut dyn FnMut()),
    /// Whether hosts may measure their turns in real time.
    pub uses_real_time: bool,
    /// Lets the watchdog report a host whose thread is blocked.
    pub watchdog: Option<HandlerBudget>,
}

impl<M> Clone for Protection<M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M> Copy for Protection<M> {}

impl<M> fmt::Debug for Protection<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Protection").finish_non_exhaustive()
    }
}

/// The interface for an app. Not part of the public API.
#[doc(hidden)]
impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// Returns the estimated memory of the active entities, in bytes.
    pub fn memory_bytes(&self) -> u64 {
        let hosts = self.inner.shared_hosts.iter();
        hosts.map(|host| host.metrics.memory_bytes.get()).sum()
    }

    /// Limits that memory from now on.
    pub fn set_memory_budget(&self, bytes: u64) {
        let part = bytes / self.inner.shared_hosts.len() as u64;
        for shared in &self.inner.shared_hosts {
            shared.memory_budget.store(part, Ordering::Relaxed);
            if shared.metrics.memory_bytes.get() > part
                && let Some(host) = shared.host.get()
            {
                // A host with a full mailbox checks its limits at the next activation.
                let _ = host.try_tell(HostMessage::control(Control::Evict));
            }
        }
    }

    /// Returns whether a message that was accepted before this call is still queued or running.
    pub async fn has_work(&self) -> bool {
        for shared in &self.inner.shared_hosts {
            let Some(host) = shared.host.get() else {
                continue;
            };
            let ask = host.ask(|reply| HostMessage::control(Control::HasWork(reply)));
            if ask.context(MessageContext::new()).await == Ok(true) {
                return true;
            }
        }
        false
    }
}
