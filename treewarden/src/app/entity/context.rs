//! [`Context`]: collects the effects of one command.

use std::any::type_name;
use std::fmt;
use std::sync::Arc;

use serde::Serialize;
use treewarden_persistence::actor::cbor;

use super::DurableEntity;
use super::client::{EntityRef, IntoKey};
use crate::app::shared::Shared;

/// What does not change while an entity is active.
pub(super) struct Identity<E: DurableEntity> {
    pub(super) shared: Arc<Shared>,
    pub(super) key: E::Key,
    pub(super) key_text: String,
}

/// The context of a [`DurableEntity`]'s handler.
///
/// Its effects are collected, and committed in one transaction after the handler has returned. If
/// one of them is invalid, none takes place, and the caller gets an error.
pub struct Context<E: DurableEntity> {
    identity: Arc<Identity<E>>,
    pub(super) events: Vec<E::Event>,
    pub(super) reply: Option<Vec<u8>>,
    /// Why the command is rejected.
    pub(super) rejection: Option<String>,
}

impl<E: DurableEntity> Context<E> {
    pub(super) fn new(identity: Arc<Identity<E>>) -> Self {
        Self {
            identity,
            events: Vec::new(),
            reply: None,
            rejection: None,
        }
    }

    /// Returns this entity's key.
    #[must_use]
    pub fn key(&self) -> &E::Key {
        &self.identity.key
    }

    /// Stores an event. It is [applied](DurableEntity::apply) after the handler has returned.
    pub fn persist(&mut self, event: E::Event) {
        self.events.push(event);
    }

    /// Sets the reply, which the caller gets once the effects are durable. The default is `()`.
    pub fn reply(&mut self, reply: &impl Serialize) {
        let mut bytes = Vec::with_capacity(16);
        match cbor::encode(reply, &mut bytes) {
            Ok(()) => self.reply = Some(bytes),
            Err(error) => self.reject(format_args!("failed to encode the reply: {error}")),
        }
    }

    /// Returns the client of another entity.
    pub fn of<T: DurableEntity>(&self, key: impl IntoKey<T::Key>) -> T::Client {
        EntityRef::new(self.identity.shared.clone(), key.into_text()).into()
    }

    /// Returns this entity's own client.
    #[must_use]
    pub fn myself(&self) -> E::Client {
        let identity = &self.identity;
        EntityRef::new(identity.shared.clone(), identity.key_text.clone()).into()
    }

    /// Returns the value of this type that was given to [`App::provide`](crate::app::App::provide).
    ///
    /// # Panics
    ///
    /// Panics if there is none. The command then fails, and the entity recovers its stored state.
    #[must_use]
    #[track_caller]
    pub fn resource<T: 'static>(&self) -> &T {
        let Some(resource) = self.identity.shared.resource() else {
            panic!(
                "the app has no {}; add it with App::provide",
                type_name::<T>()
            );
        };
        resource
    }

    /// Discards all effects of this command. The first cause is returned to the caller.
    pub(in crate::app) fn reject(&mut self, cause: impl fmt::Display) {
        self.rejection
            .get_or_insert_with(|| format!("{} rejected a command: {cause}", E::NAME));
    }
}

impl<E: DurableEntity> fmt::Debug for Context<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context")
            .field("key", &self.identity.key_text)
            .field("events", &self.events.len())
            .finish_non_exhaustive()
    }
}
