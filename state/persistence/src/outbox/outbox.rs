//! [`Outbox`]: the handle through which messages are queued.

use std::fmt;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex};

use treewarden_base::env;
use treewarden_resilience::IdempotencyKey;

use super::backlog::Backlog;
use super::error::OutboxError;
use super::outgoing::Outgoing;
use super::record::{Letter, QUEUED, VERSION, now_ms};
use crate::actor::Stored;
use crate::{Expected, Journal, NewEvent, Store, Transaction};
use treewarden_base::sync::MutexExt;

/// The maximum size of a message, including its ordering key and a small header. Several copies
/// must fit into one transaction.
const LETTER_MAX: usize = 4 << 20;

/// A durable queue of messages that are delivered at least once. Clones refer to the same outbox.
///
/// This type only stores messages. A [sender](super::SenderOptions), which is a child of a
/// supervisor, delivers them.
pub struct Outbox<T> {
    pub(super) inner: Arc<Inner>,
    messages: PhantomData<fn(T) -> T>,
}

pub(super) struct Inner {
    pub(super) name: Arc<str>,
    /// The journal of pending messages.
    pub(super) letters: Journal,
    /// The journal of dead letters.
    pub(super) dead: Journal,
    pub(super) backlog: Mutex<Option<Backlog>>,
}

impl<T: Stored> Outbox<T> {
    /// Returns the outbox with this name in `store`.
    #[must_use]
    pub fn new(store: &Store, name: &str) -> Self {
        let letters = store.journal(format!("$outbox/{name}"));
        let dead = store.journal(format!("$dead-letters/{name}"));
        Self::in_journals(name.into(), letters, dead)
    }

    pub(super) fn in_journals(name: Arc<str>, letters: Journal, dead: Journal) -> Self {
        let inner = Inner {
            name,
            letters,
            dead,
            backlog: Mutex::default(),
        };
        Self {
            inner: Arc::new(inner),
            messages: PhantomData,
        }
    }

    /// Queues a message, and returns its idempotency key once it is durable.
    ///
    /// # Errors
    ///
    /// Fails if the message is too large, cannot be encoded or cannot be written. It was not
    /// queued, unless the outcome of the append is [unknown](crate::AppendError::Unknown).
    ///
    /// # Cancel safety
    ///
    /// Dropping the future does not withdraw the message, unless the store's queue is full.
    pub async fn send(
        &self,
        message: impl Into<Outgoing<T>>,
    ) -> Result<IdempotencyKey, OutboxError> {
        let (key, bytes) = self.encode(message.into())?;
        let event = [NewEvent::new(QUEUED, VERSION, &bytes)];
        self.inner.letters.append(Expected::Any, &event).await?;
        Ok(key)
    }

    /// Adds a message to a transaction, so that it is queued atomically with the other writes.
    /// Persistent actors use [`Effects::deliver`](crate::actor::Effects::deliver) instead.
    ///
    /// # Errors
    ///
    /// Fails if the message is too large or cannot be encoded, or if the transaction belongs to
    /// [another store](crate::AppendError::OtherStore). The transaction is dropped, and nothing is
    /// written.
    pub fn add_to(
        &self,
        transaction: Transaction,
        message: impl Into<Outgoing<T>>,
    ) -> Result<(Transaction, IdempotencyKey), OutboxError> {
        transaction.store().check_owns(&self.inner.letters)?;
        let (key, bytes) = self.encode(message.into())?;
        let event = [NewEvent::new(QUEUED, VERSION, &bytes)];
        let transaction = transaction.append(&self.inner.letters, Expected::Any, &event);
        Ok((transaction, key))
    }

    pub(super) fn encode(
        &self,
        outgoing: Outgoing<T>,
    ) -> Result<(IdempotencyKey, Vec<u8>), OutboxError> {
        // This journal has the longer name, and the sender must be able to write to it.
        self.inner.dead.check_name()?;
        encode(outgoing)
    }
}

impl<T> Outbox<T> {
    /// Returns the backlog that the sender last reported, or `None` if no sender has run with this
    /// outbox or a clone of it.
    #[must_use]
    pub fn backlog(&self) -> Option<Backlog> {
        *self.inner.backlog()
    }
}

impl Inner {
    pub(super) fn backlog(&self) -> std::sync::MutexGuard<'_, Option<Backlog>> {
        self.backlog.locked()
    }
}

/// Returns the idempotency key of a message, and the payload of its `queued` event.
pub fn encode<T: Stored>(outgoing: Outgoing<T>) -> Result<(IdempotencyKey, Vec<u8>), OutboxError> {
    let key = match outgoing.key {
        Some(key) => key,
        None => random_key()?,
    };
    let mut payload = Vec::new();
    let encoded = outgoing.message.encode(&mut payload);
    encoded.map_err(OutboxError::NotEncoded)?;
    let (name, version) = outgoing.message.format();
    let letter = Letter {
        id: 0,
        key: key.bits(),
        queued_ms: now_ms(),
        attempts: 0,
        order: &outgoing.order,
        name,
        version,
        payload: &payload,
    };
    let mut bytes = Vec::with_capacity(payload.len() + 64);
    letter.put(&mut bytes);
    if bytes.len() > LETTER_MAX {
        return Err(OutboxError::TooLarge {
            bytes: bytes.len(),
            bytes_max: LETTER_MAX,
        });
    }
    Ok((key, bytes))
}

fn random_key() -> Result<IdempotencyKey, OutboxError> {
    if let Some((high, low)) = env::seeded().zip(env::seeded()) {
        return Ok(IdempotencyKey::new(
            u128::from(high) << 64 | u128::from(low),
        ));
    }
    let mut bits = [0; 16];
    getrandom::fill(&mut bits).map_err(|error| {
        let error = format!("failed to generate its idempotency key: {error}");
        OutboxError::NotEncoded(error.into())
    })?;
    Ok(IdempotencyKey::new(u128::from_le_bytes(bits)))
}

impl<T> Clone for Outbox<T> {
    fn clone(&self) -> Self {
        Self {
            inner: self.inner.clone(),
            messages: PhantomData,
        }
    }
}

impl<T> fmt::Debug for Outbox<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Outbox({})", self.inner.letters.name())
    }
}
