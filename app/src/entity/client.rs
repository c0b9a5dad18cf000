//! How callers reach entities: [`Entities`], [`EntityRef`] and [`Call`].

use std::fmt::{self, Display};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::de::DeserializeOwned;
use treewarden_base::escape::escaped;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::Criticality;

use super::replies::{convert, converted};
use super::{DurableEntity, StoredCall};
use crate::base::CallError;
use crate::client::{CallOptions, Repeatable, call};
use crate::node::Shared;
use crate::protocol::{DELETE, IdempotencyKey, Retrier, WriteToken, encode_command};
use crate::supervision::current_retrier;

/// The durable entities of one type, wherever they run: one actor with a stored state for each key.
/// Clones are cheap.
#[doc(alias = "GrainFactory", alias = "ShardRegion")]
pub struct Entities<E> {
    shared: Arc<Shared>,
    /// The work in which this handle was created or cloned. A spawned task gets it only from here.
    retrier: Option<Retrier>,
    entity: PhantomData<fn() -> E>,
}

impl<E: DurableEntity> Entities<E> {
    pub(crate) fn new(shared: Arc<Shared>) -> Self {
        Self::of_retrier(shared, None)
    }

    pub(crate) fn of_retrier(shared: Arc<Shared>, retrier: Option<Retrier>) -> Self {
        Self {
            shared,
            retrier: current_retrier().or(retrier),
            entity: PhantomData,
        }
    }

    fn reference(&self, key: String) -> EntityRef<E> {
        EntityRef::of_retrier(self.shared.clone(), key, self.retrier)
    }

    /// Returns the client of the entity with this key. Every key has an entity, which starts as the
    /// default value and is stored by its first change.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { stock, .. }| Box::pin(async move {
    /// let tea = stock.of("tea");
    /// assert_eq!(tea.add(5).await?, 5);
    /// assert_eq!(stock.of("coffee").count().await?, 0);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "GetGrain", alias = "entityRefFor", alias = "object_client")]
    #[doc(alias = "get_workflow_handle")]
    pub fn of(&self, key: impl IntoKey<E::Key>) -> E::Client {
        self.reference(key.into_text()).into()
    }

    /// Prepares a call that [deletes](crate::Context::delete) an entity without running a handler.
    ///
    /// It succeeds if the entity does not exist, or cannot be recovered. Like any other call, it
    /// can have an idempotency key, or be sent as a durable message.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { stock, .. }| Box::pin(async move {
    /// stock.of("tea").add(5).await?;
    /// stock.delete("tea").await?;
    /// assert_eq!(stock.of("tea").count().await?, 0);
    /// # Ok(()) })) }
    /// ```
    pub fn delete(&self, key: impl IntoKey<E::Key>) -> Call<E, ()> {
        Call {
            to: self.reference(key.into_text()),
            command: Ok(DELETE),
            is_known: true,
            options: CallOptions::new(Repeatable::Yes),
            reply: PhantomData,
        }
    }

    pub(crate) fn shared(&self) -> &Shared {
        &self.shared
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
#[doc(alias = "GrainReference", alias = "WorkflowHandle")]
pub struct EntityRef<E> {
    shared: Arc<Shared>,
    key: String,
    /// See [`Entities::retrier`].
    retrier: Option<Retrier>,
    entity: PhantomData<fn() -> E>,
}

impl<E> EntityRef<E> {
    fn of_retrier(shared: Arc<Shared>, key: String, retrier: Option<Retrier>) -> Self {
        Self {
            shared,
            key,
            retrier: current_retrier().or(retrier),
            entity: PhantomData,
        }
    }
}

impl<E: DurableEntity> EntityRef<E> {
    pub(crate) fn new(shared: Arc<Shared>, key: String) -> Self {
        Self::of_retrier(shared, key, None)
    }

    /// Returns the text of the entity's key.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.key
    }

    pub(crate) fn shared(&self) -> &Shared {
        &self.shared
    }

    /// Prepares a call. `R` is the type that the handler [replies](crate::Context::reply) with, or
    /// `()` if it does not reply.
    pub fn call<R>(&self, command: E::Command) -> Call<E, R> {
        let mut bytes = Vec::with_capacity(32);
        let encoded = encode_command(&command, &mut bytes).map_err(|error| {
            CallError::Rejected(format!(
                "failed to encode a command of {}: {error}",
                E::NAME
            ))
        });
        Call {
            to: self.clone(),
            is_known: matches!(encoded, Ok(true)),
            command: encoded.map(|_| bytes.into()),
            options: CallOptions::new(E::repeatable(&command)),
            reply: PhantomData,
        }
    }
}

/// A command for an entity. Await it to get the reply, once the command's effects are durable.
///
/// In a cluster, a call that is [repeatable](DurableEntity::repeatable) outlives the node of its
/// entity: it waits for the next owner until its deadline, and takes effect once.
///
/// # Cancel safety
///
/// If the future is dropped, the command may or may not take effect.
#[must_use = "a call does nothing until it is awaited or sent"]
pub struct Call<E, R> {
    to: EntityRef<E>,
    command: Result<Bytes, CallError>,
    /// Whether this release can handle the command.
    is_known: bool,
    pub(super) options: CallOptions,
    reply: PhantomData<fn() -> R>,
}

impl<E: DurableEntity, R> Call<E, R> {
    /// Sets a deadline for this call, instead of the app's `call_timeout`. The entity does not
    /// start a command whose deadline has passed, provided that the wall clocks of the nodes agree.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { stock, .. }| Box::pin(async move {
    /// let count = stock.of("tea").add(5).timeout(Duration::from_secs(30)).await?;
    /// assert_eq!(count, 5);
    /// # Ok(()) })) }
    /// ```
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.options.timeout = Some(timeout);
        self
    }

    /// Sets how important this call is if its entity is busy. More critical calls are served first,
    /// and less critical ones are refused first.
    ///
    /// By default, a call inherits the criticality of the current HTTP request or command. Messages
    /// and timers have none, because they are never dropped.
    pub fn criticality(mut self, criticality: Criticality) -> Self {
        self.options.criticality = Some(criticality);
        self
    }

    /// Makes this call safe to repeat. The entity handles the first call with this key, and returns
    /// that call's reply to later ones, also after a crash or a move to another node.
    ///
    /// A key belongs to one entity, has 1 to 255 bytes, and is kept for the app's
    /// [`idempotency_retention`](crate::AppConfig::idempotency_retention), 24 hours by default.
    /// The same key with another command fails with [`CallError::KeyReused`]. A call that fails
    /// without an effect does not use up its key.
    ///
    /// If an activity, an outbox, or the handler of a message or a timer makes the call, the key is
    /// kept for as long as the app may retry that work.
    ///
    /// The call repeats itself after a lost response or a failover, until its deadline. An
    /// [`IdempotencyKey`] of a request without the header, or `None`, leaves the call without a key.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { stock, .. }| Box::pin(async move {
    /// let tea = stock.of("tea");
    /// assert_eq!(tea.add(5).idempotency_key("delivery-1").await?, 5);
    /// assert_eq!(tea.add(5).idempotency_key("delivery-1").await?, 5); // not 10
    /// assert_eq!(tea.add(6).idempotency_key("delivery-1").await, Err(CallError::KeyReused));
    /// # Ok(()) })) }
    /// ```
    pub fn idempotency_key(mut self, key: impl Into<IdempotencyKey>) -> Self {
        match key.into().checked() {
            Ok(key) => self.options.idempotency_key = key,
            Err(error) => self.command = Err(error),
        }
        self
    }

    /// Declares that the [idempotency key](Self::idempotency_key) never names another request, not
    /// even after it has expired. That is true of a UUID.
    ///
    /// Each run of the command then gives its deliveries and activities the same keys, however late
    /// a client repeats the call. Otherwise those keys change once in each `idempotency_retention`.
    pub fn never_reused(mut self) -> Self {
        self.options.is_key_unique = true;
        self
    }

    /// Makes the call, and also returns a token with which a later query of any read model
    /// [waits](crate::ReadModel::wait_for) for its write. An axum handler can return the result.
    ///
    /// The token does not cover the effects of messages that the command sends.
    ///
    /// # Errors
    ///
    /// Fails if the call does.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_shop(place_order, |Shop { stock, levels, .. }| Box::pin(async move {
    /// let (token, count) = stock.of("tea").add(5).with_token().await?;
    /// levels.wait_for(&token).await?;
    /// assert_eq!(levels.get("tea").await?, Some(Level { count }));
    /// # Ok(()) })) }
    /// ```
    pub async fn with_token(self) -> Result<(WriteToken, R), CallError>
    where
        R: DeserializeOwned + 'static,
    {
        Ok((WriteToken::of(&self.to.key), self.await?))
    }

    /// Returns the receiver's key and the command, for a message or a timer.
    pub(crate) fn into_stored(self) -> StoredCall {
        if self.options.idempotency_key.is_some() {
            return Err(
                "a message or a timer takes effect once, and has no idempotency key".into(),
            );
        }
        match self.command {
            Ok(command) if self.is_known => Ok((self.to.key, command)),
            // The receiver would retry it forever.
            Ok(_) => Err(format!(
                "a command for {} does not decode after it was encoded: unknown variant",
                E::NAME
            )),
            Err(CallError::Rejected(cause)) => Err(cause),
            Err(error) => Err(error.to_string()),
        }
    }
}

impl<E: DurableEntity, R: DeserializeOwned + 'static> IntoFuture for Call<E, R> {
    type Output = Result<R, CallError>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let EntityRef {
                shared,
                key,
                retrier,
                ..
            } = self.to;
            let options = CallOptions {
                retrier,
                ..self.options
            };
            let command = self.command?;
            let calling = call(&shared, E::NAME, &key, command, options);
            let stopped = || Err(treewarden_runtime::AskError::Disconnected.into());
            let reply = shared.home.run(calling, stopped).await?;
            cbor::decode(&reply).or_else(|error| {
                converted(&reply, convert::<E>, |bytes| {
                    cbor::decode::<R>(bytes).is_ok()
                })
                .and_then(|bytes| cbor::decode(&bytes).ok())
                .ok_or_else(|| CallError::BadReply(error.to_string()))
            })
        })
    }
}

impl<E> AsRef<Self> for EntityRef<E> {
    fn as_ref(&self) -> &Self {
        self
    }
}

impl<E> Clone for Entities<E> {
    fn clone(&self) -> Self {
        Self {
            shared: self.shared.clone(),
            retrier: current_retrier().or(self.retrier),
            entity: PhantomData,
        }
    }
}

impl<E> Clone for EntityRef<E> {
    fn clone(&self) -> Self {
        Self::of_retrier(self.shared.clone(), self.key.clone(), self.retrier)
    }
}

impl<E: DurableEntity> fmt::Debug for Entities<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Entities({})", E::NAME)
    }
}

impl<E: DurableEntity> fmt::Debug for EntityRef<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EntityRef({}/{})", E::NAME, escaped(&self.key))
    }
}

impl<E: DurableEntity, R> fmt::Debug for Call<E, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Call")
            .field("to", &self.to)
            .finish_non_exhaustive()
    }
}
