//! [`Commit`]: tells the subscribers of an entity about its write.

use std::sync::Arc;

use tokio::runtime::Handle;
use treewarden_base::task;
use treewarden_persistence::Store;

use crate::node::AnyEntity;
use crate::tables::{Change, Watchers};

/// The write of one command. It notifies the entity's watchers when it is dropped.
pub(crate) struct Commit {
    entity: Arc<dyn AnyEntity>,
    change: Change,
    /// It is set while the write may still become durable.
    pending_in: Option<Store>,
}

impl Commit {
    pub(crate) fn new(entity: Arc<dyn AnyEntity>, deletes: bool, store: Store) -> Self {
        let is_watched = entity.shared().get::<Watchers>().has_sessions();
        let since = if is_watched { store.position() } else { 0 };
        Self {
            entity,
            change: Change { since, deletes },
            pending_in: Some(store),
        }
    }

    pub(crate) fn finish(mut self) {
        self.pending_in = None;
    }
}

impl Drop for Commit {
    fn drop(&mut self) {
        let Some(store) = self.pending_in.take() else {
            let name = [self.entity.entity_type(), "/", self.entity.key()];
            return self
                .entity
                .shared()
                .get::<Watchers>()
                .notify(name, self.change);
        };
        // The entity may have been killed. An empty commit waits for the outcome of its write.
        if let Ok(runtime) = Handle::try_current() {
            let later = Self {
                entity: self.entity.clone(),
                pending_in: None,
                ..*self
            };
            task::spawn_on(&runtime, async move {
                let settled = store.transaction().commit();
                drop(store);
                drop((settled.await, later));
            });
        }
    }
}
