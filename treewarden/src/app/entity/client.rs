//! How callers reach entities: [`Entities`], [`EntityRef`] and [`Call`].

use std::fmt::{self, Display};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::de::DeserializeOwned;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::AskError;

use super::DurableEntity;
use super::error::CallError;
use super::request::{Request, Response};
use crate::app::shared::Shared;

/// The entities of one type, wherever they run. Clones are cheap.
pub struct Entities<E> {
    shared: Arc<Shared>,
    entity: PhantomData<fn() -> E>,
}

impl<E: DurableEntity> Entities<E> {
    pub(in crate::app) fn new(shared: Arc<Shared>) -> Self {
        Self {
            shared,
            entity: PhantomData,
        }
    }

    /// Returns the client of the entity with this key. Every key has an entity, which starts as the
    /// default value and is stored by its first change.
    pub fn of(&self, key: impl IntoKey<E::Key>) -> E::Client {
        EntityRef::new(self.shared.clone(), key.into_text()).into()
    }
}

/// A key of the type `K`, a reference to one, or a `&str` if the key is a `String`.
pub trait IntoKey<K> {
    /// Returns the text that identifies the entity.
    fn into_text(self) -> String;
}

impl<K: Display> IntoKey<K> for K {
    fn into_text(self) -> String {
        self.to_string()
    }
}

impl<K: Display> IntoKey<K> for &K {
    fn into_text(self) -> String {
        self.to_string()
    }
}

impl IntoKey<String> for &str {
    fn into_text(self) -> String {
        self.to_owned()
    }
}

/// The address of one entity. A typed client wraps it.
pub struct EntityRef<E> {
    shared: Arc<Shared>,
    key: String,
    entity: PhantomData<fn() -> E>,
}

impl<E: DurableEntity> EntityRef<E> {
    pub(super) fn new(shared: Arc<Shared>, key: String) -> Self {
        Self {
            shared,
            key,
            entity: PhantomData,
        }
    }

    /// Returns the text of the entity's key.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Prepares a call. `R` is the type that the handler [replies](super::Context::reply) with, or
    /// `()` if it does not reply.
    pub fn call<R>(&self, command: E::Command) -> Call<E, R> {
        let mut bytes = Vec::with_capacity(32);
        let encoded = cbor::encode(&command, &mut bytes).map_err(|error| {
            CallError::Rejected(format!(
                "failed to encode a command of {}: {error}",
                E::NAME
            ))
        });
        Call {
            to: self.clone(),
            command: encoded.map(|()| bytes.into()),
            timeout: None,
            reply: PhantomData,
        }
    }
}

/// A command for an entity. Await it to get the reply, once the command's effects are durable.
///
/// # Cancel safety
///
/// If the future is dropped, the command may or may not take effect.
#[must_use = "a call does nothing until it is awaited or sent"]
pub struct Call<E, R> {
    to: EntityRef<E>,
    command: Result<Bytes, CallError>,
    timeout: Option<Duration>,
    reply: PhantomData<fn() -> R>,
}

impl<E: DurableEntity, R> Call<E, R> {
    /// Sets a deadline for this call, instead of the app's `call_timeout`. The entity does not
    /// handle a command whose deadline has passed.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }
}

impl<E: DurableEntity, R: DeserializeOwned + 'static> IntoFuture for Call<E, R> {
    type Output = Result<R, CallError>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let EntityRef { shared, key, .. } = self.to;
            let reply = ask(&shared, E::NAME, &key, self.command?, self.timeout).await?;
            cbor::decode(&reply).map_err(|error| CallError::BadReply(error.to_string()))
        })
    }
}

async fn ask(
    shared: &Shared,
    entity_type: &str,
    key: &String,
    command: Bytes,
    timeout: Option<Duration>,
) -> Result<Bytes, CallError> {
    let Some(entities) = shared.entity_type(entity_type) else {
        return Err(CallError::Rejected(format!(
            "the entity type {entity_type} is not running; add it with App::entities, and start \
             the app"
        )));
    };
    let ask = entities.ask(key, |reply| Request { command, reply });
    let response = match timeout {
        Some(timeout) => ask.timeout(timeout).await?,
        None => tokio::time::timeout(shared.call_timeout, ask)
            .await
            .map_err(|_| AskError::Timeout)??,
    };
    match response {
        Response::Handled(reply) => Ok(reply),
        Response::UnknownCommand(cause) => Err(CallError::UnknownCommand(cause)),
        Response::Rejected(cause) => Err(CallError::Rejected(cause)),
    }
}

impl<E> Clone for Entities<E> {
    fn clone(&self) -> Self {
        Self {
            shared: self.shared.clone(),
            entity: PhantomData,
        }
    }
}

impl<E> Clone for EntityRef<E> {
    fn clone(&self) -> Self {
        Self {
            shared: self.shared.clone(),
            key: self.key.clone(),
            entity: PhantomData,
        }
    }
}

impl<E: DurableEntity> fmt::Debug for Entities<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Entities({})", E::NAME)
    }
}

impl<E: DurableEntity> fmt::Debug for EntityRef<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EntityRef({}/{})", E::NAME, self.key.escape_debug())
    }
}

impl<E: DurableEntity, R> fmt::Debug for Call<E, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Call")
            .field("to", &self.to)
            .finish_non_exhaustive()
    }
}
