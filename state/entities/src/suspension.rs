//! [`Suspension`]: keeps one entity stopped while its stored data is deleted.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::runtime::Handle;
use treewarden_runtime::ActorRef;
use treewarden_runtime::plumbing::erased;

use crate::handle::Entities;
use crate::host::{Control, HostMessage};
use crate::key::{self, Key, ShardId};

/// The time between two checks whether the entity has stopped.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Keeps an entity from being activated. Its messages are queued until this value is dropped.
///
/// The suspension also ends if the entity's shard is closed or its host restarts.
pub struct Suspension<K: Key, M: Send + 'static> {
    host: ActorRef<HostMessage<K, M>>,
    /// The key of the entity, until the suspension has ended.
    key: Option<K>,
    id: u64,
    runtime: Handle,
}

impl<K: Key, M: Send + 'static> Suspension<K, M> {
    /// Stops an entity after its current handler, and after any other suspension of it has ended.
    /// Returns `None` if its shard is not open in this process.
    pub async fn start(entities: &Entities<K, M>, key: &K) -> Option<Self> {
        static NEXT_ID: AtomicU64 = AtomicU64::new(0);
        let suspension = Self {
            host: entities.inner.host_of(ShardId::of(key))?.clone(),
            key: Some(key.clone()),
            id: NEXT_ID.fetch_add(1, Ordering::Relaxed),
            runtime: Handle::current(),
        };
        let hash = key::hash(key);
        let id = suspension.id;
        let suspend = |reply| HostMessage::control(Control::Suspend(hash, key.clone(), id, reply));
        while !suspension.host.ask(suspend).await.ok()?? {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Some(suspension)
    }

    /// Ends the suspension and forgets the entity's failures. Returns `false` if it had ended
    /// earlier, so that the entity may have been active in the meantime.
    pub async fn end(mut self) -> bool {
        let Some(key) = self.key.clone() else {
            return false;
        };
        let hash = key::hash(&key);
        let id = self.id;
        let resume = |reply| HostMessage::control(Control::Resume(hash, key, id, Some(reply)));
        let Ok(was_suspended) = self.host.ask(resume).await else {
            return false;
        };
        self.key = None;
        was_suspended
    }
}

impl<K: Key, M: Send + 'static> Drop for Suspension<K, M> {
    fn drop(&mut self) {
        if let Some(key) = self.key.take() {
            let resume = Control::Resume(key::hash(&key), key, self.id, None);
            let host = self.host.clone();
            // A host that has stopped has no suspensions.
            self.runtime.spawn(erased(async move {
                drop(host.tell(HostMessage::control(resume)).await);
            }));
        }
    }
}

impl<K: Key, M: Send + 'static> fmt::Debug for Suspension<K, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Suspension").field(&self.id).finish()
    }
}
