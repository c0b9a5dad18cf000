//! Lists and inspects stored entities, and purges deleted data.
//!
//! Each request goes to the owners of the ranges, which read their stores. No entity is activated.

mod inspect;
mod purge;

use std::fmt;
use std::sync::Arc;

use treewarden_runtime::Failure;
use treewarden_sharding::internal::{Operations, entity_actions, purge_action};
pub use treewarden_sharding::{AdminError, EventPage, KeyPage, StoredEvent};
use treewarden_volumes::Volumes;

use super::App;
use super::entity::delete;
use super::shared::Shared;

/// The operations on all stored data of an app. Clones are cheap.
#[derive(Clone)]
pub struct Admin {
    shared: Arc<Shared>,
    volumes: Option<Volumes>,
}

fn unavailable(operation: &str, cause: &Failure) -> AdminError {
    AdminError::Unavailable(format!("failed to {operation}: {cause:#}"))
}

impl App {
    /// Returns the handle that [purges](Admin::purge) deleted data.
    #[must_use]
    pub fn admin(&self) -> Admin {
        Admin {
            shared: self.shared.clone(),
            volumes: self.volumes().cloned(),
        }
    }
}

/// Adds the services and the operator's actions to an app that is about to start.
pub(super) fn install(app: &mut App) {
    let admin = Arc::new(app.admin());
    app.registry.layout = Some(app.layout());
    let entity_types: Vec<_> = app.registry.entity_types.keys().copied().collect();
    let weak = Arc::downgrade(&admin);
    admin.shared.system.actions().add(move || {
        let path = format!("app/{}", weak.upgrade()?.shared.name);
        let mut actions = vec![purge_action(&weak, &path)];
        for name in &entity_types {
            actions.extend(entity_actions(&weak, name));
        }
        Some(actions)
    });
    inspect::serve(&mut app.range_services);
    purge::serve(&mut app.range_services, admin);
}

impl Operations for Admin {
    async fn keys(
        self: Arc<Self>,
        kind: String,
        after: Option<String>,
        limit: usize,
    ) -> Result<KeyPage, AdminError> {
        inspect::keys(&self.shared, &kind, after.as_deref(), limit).await
    }

    async fn events(
        self: Arc<Self>,
        kind: String,
        key: String,
        from: u64,
        limit: usize,
    ) -> Result<EventPage, AdminError> {
        inspect::events(&self.shared, &kind, key, from, limit).await
    }

    async fn delete(self: Arc<Self>, kind: String, key: String) -> Result<(), Failure> {
        Ok(delete(&self.shared, &kind, &key).await?)
    }

    async fn purge(self: Arc<Self>) -> Result<(), AdminError> {
        Admin::purge(&self).await
    }
}

impl fmt::Debug for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Admin({})", self.shared.name)
    }
}
