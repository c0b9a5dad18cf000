//! Lists and inspects stored entities, and purges deleted data.
//!
//! Each request goes to the owners of the ranges, which read their stores. No entity is activated.

mod activities;
pub(crate) mod calls;
mod cancel;
mod complete;
mod damage;
mod deliveries;
pub(crate) mod entity;
pub(crate) mod formats;
pub(super) mod inspect;
mod interrupt;
mod pending;
mod purge;
mod quarantine;
mod queues;
pub(crate) mod unclaimed;

use std::fmt;
use std::sync::Arc;

use treewarden_entities::admin::{Operations, entity_actions, purge_action};
use treewarden_runtime::Failure;

pub use self::deliveries::Deliveries;
use crate::client::delete;
use crate::deployment::{Volumes, Wiring};
use crate::node::Shared;
use crate::supervision::requests_of;
pub use treewarden_entities::admin::{AdminError, EventPage, KeyPage, StoredEvent};

/// The operations on all stored data of an app. Clones are cheap.
///
#[doc = include_str!("../../../docs/admin.md")]
#[derive(Clone)]
pub struct Admin {
    pub(crate) shared: Arc<Shared>,
    volumes: Option<Volumes>,
}

pub(crate) fn unavailable(operation: &str, cause: &Failure) -> AdminError {
    AdminError::Unavailable(format!("failed to {operation}: {cause:#}"))
}

/// Adds the services and the operator's actions to an app that is about to start.
pub(crate) fn install(wiring: &mut Wiring, entity_types: entity::EntityTypes) {
    queues::install(wiring);
    damage::install(wiring);
    let admin = Arc::new(Admin::of(wiring));
    let names: Vec<_> = entity_types.keys().copied().collect();
    let weak = Arc::downgrade(&admin);

    // The system keeps this source of actions until it returns `None`. With a strong reference, the
    // system would keep the app alive after its stop.
    admin.shared.system.actions().add(move || {
        let path = format!("app/{}", weak.upgrade()?.shared.name);
        let mut actions = vec![purge_action(&weak, &path)];
        actions.extend(deliveries::actions(&weak.upgrade()?));
        actions.extend(quarantine::actions(&weak.upgrade()?));
        actions.extend(formats::actions(&weak.upgrade()?));
        actions.push(pending::action(&weak.upgrade()?));
        for name in &names {
            actions.extend(entity_actions(&weak, name));
            actions.push(cancel::action(&weak, name));
            actions.extend(calls::action(&weak.upgrade()?.shared, name));
        }
        Some(actions)
    });
    entity::install(wiring, &admin, entity_types);
    cancel::serve(&mut wiring.services, wiring.shared.clone());
    inspect::serve(&mut wiring.services);
    // This service keeps `admin` alive. The actions have only weak references to it.
    purge::serve(&mut wiring.services, admin);

    activities::serve(wiring);
    complete::serve(wiring);
    pending::install(wiring);
    interrupt::serve(wiring);
    deliveries::serve(wiring);
    quarantine::serve(wiring);
}

impl Admin {
    pub(crate) fn of(wiring: &Wiring) -> Self {
        Self {
            shared: wiring.shared.clone(),
            volumes: wiring.deployment.volumes().cloned(),
        }
    }

    /// Returns the text under which the entity that an operator has named is stored.
    async fn key(&self, kind: &str, input: String) -> Result<String, AdminError> {
        let parsed =
            requests_of(&self.shared, kind).and_then(|requests| requests.parse_key(&input));
        if parsed.as_ref() == Some(&input) {
            return Ok(input);
        }
        // An earlier key type may have stored this very text. It must not select another entity.
        let exists = inspect::exists(&self.shared, kind, &input).await;
        let exists = exists.map_err(|cause| unavailable("find an entity", &cause))?;
        match parsed {
            _ if exists => Ok(input),
            Some(key) => Ok(key),
            None => Err(AdminError::Unsupported(format!(
                "{input:?} is not a valid key of {kind}"
            ))),
        }
    }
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
        let key = self.key(&kind, key).await?;
        inspect::events(&self.shared, &kind, key, from, limit).await
    }

    async fn delete(self: Arc<Self>, kind: String, key: String) -> Result<(), Failure> {
        let key = self.key(&kind, key).await?;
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
