//! The internal API for sharding. It is not for applications, and can change in any version.
//!
//! Sharding opens and closes the shards of this process through [`Shards`], and implements
//! [`RemoteShards`] to carry messages to all other shards. This crate delivers the messages for the
//! open shards, from local and remote senders.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::{self, Travelling};
use treewarden_runtime::{MessageContext, TellError};

use crate::gate::Closed;
use crate::handle::Entities;
use crate::key::{self, Key, ShardId};
use crate::ticket::Ticket;

pub use crate::cycle::{LongWait, WaitScope};
#[cfg(feature = "persistence")]
pub use crate::erased::{
    AnyPersistent,
    intercept::{Intercepted, Interceptor},
};
pub use crate::host::{Control, HostMessage};
pub use crate::key::set_simulated_shards;
#[cfg(feature = "persistence")]
pub use crate::key_type::{KeyCheck, KeyEvidence};
pub use crate::protection::Protection;
#[cfg(feature = "persistence")]
pub use crate::reminders::ReminderCheck;
pub use crate::session::{OnConfirmed, ReplyGuard, Session};
pub use crate::shedding::{Backlog, Terms};
pub use crate::suspension::Suspension;
#[cfg(feature = "persistence")]
pub use crate::wake::wake_for_timers;

/// A message with its key and context. If it expects a reply, the reply is in the message.
#[non_exhaustive]
pub struct Envelope<K, M> {
    /// The key of the target entity.
    pub key: K,
    /// The message to deliver.
    pub message: M,
    /// The context of the message, such as its deadline and receipt.
    pub travelling: Travelling,
    /// Checks the session when a reply in the message is released.
    pub guard: ReplyGuard,
}

impl<K, M> Envelope<K, M> {
    /// Creates an envelope without a guard.
    pub fn new(key: K, message: M, context: Option<MessageContext>) -> Self {
        Self {
            key,
            message,
            travelling: context.into(),
            guard: ReplyGuard::default(),
        }
    }

    /// Returns the envelope with this guard.
    #[must_use]
    pub fn guarded(mut self, guard: ReplyGuard) -> Self {
        self.guard = guard;
        self
    }

    /// Returns whether this is the request of an ask. Only those have an armed guard.
    pub(crate) fn is_request(&self) -> bool {
        self.travelling.is_request || self.guard.is_armed()
    }

    /// Returns whether this is a reminder, and if so withdraws it unless its handler has started.
    pub(crate) fn withdraw(&self) -> bool {
        let ticket = Ticket::of(self.travelling.get());
        ticket.map(|ticket| ticket.withdraw()).is_some()
    }

    /// Returns the key, the message and its context.
    pub fn into_parts(self) -> (K, M, Option<MessageContext>) {
        (self.key, self.message, self.travelling.into_context())
    }
}

impl<K: fmt::Debug, M> fmt::Debug for Envelope<K, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Letter")
            .field("key", &self.key)
            .finish_non_exhaustive()
    }
}

/// The future of [`RemoteShards::tell`].
pub type Telling<'a, M> = Pin<Box<dyn Future<Output = Result<(), TellError<M>>> + Send + 'a>>;

/// Carries messages for the shards that are not open in this process.
pub trait RemoteShards<K, M>: Send + Sync + 'static {
    /// Sends a local sender's message to the owner of its shard, and waits for capacity. Fails with
    /// [`TellError::Stopped`] if the shard has no owner.
    fn tell(&self, envelope: Envelope<K, M>) -> Telling<'_, M>;

    /// Sends the message if that needs no waiting. This is tried first, to avoid allocating the
    /// future of [`tell`](Self::tell).
    ///
    /// # Errors
    ///
    /// Returns the envelope unchanged if it was not sent, for any reason.
    fn tell_at_once(&self, shard: ShardId, envelope: Envelope<K, M>) -> Result<(), Envelope<K, M>> {
        let _ = shard;
        Err(envelope)
    }

    /// Like [`tell`](Self::tell), without waiting.
    ///
    /// # Errors
    ///
    /// Returns the errors of [`tell`](Self::tell), and [`TellError::Full`].
    fn try_tell(&self, envelope: Envelope<K, M>) -> Result<(), TellError<M>>;

    /// Takes the messages that were accepted here before their shard was closed.
    ///
    /// They are in order, also across calls, and precede all messages sent after [`Shards::close`]
    /// was called. This usually runs in the host, so it must neither wait nor reject.
    fn hand_over(&self, shard: ShardId, envelopes: Vec<Envelope<K, M>>);

    /// Returns the accepted messages that were buffered for a shard that has just opened.
    ///
    /// They are handled next, even if they exceed the queue limits. From now on, local senders go
    /// directly to the shard, and a late message must be [delivered](Shards::deliver). This runs in
    /// the host, so it must not wait.
    fn opened(&self, shard: ShardId) -> Vec<Envelope<K, M>> {
        let _ = shard;
        Vec::new()
    }

    /// Returns the latest session of this process, under which all its open shards were opened.
    /// `None` means that shards never expire.
    fn session(&self) -> Option<Arc<dyn Session>> {
        None
    }
}

/// Controls the shards of this process. Created by [`Entities::shards`].
pub struct Shards<K, M>(Entities<K, M>);

/// The reason why a shard was not opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum OpenShardError {
    /// This process has already opened the shard with a higher fencing token.
    #[error("failed to open the shard with token {token}: it has had the newer token {seen}")]
    Stale {
        /// The token of this attempt.
        token: Token,
        /// The highest token so far.
        seen: Token,
    },
    /// The shard is still closing. Retry after [`Shards::close`] has returned.
    #[error("failed to open the shard: it is still closing; retry when it is closed")]
    StillClosing,
    /// The hosts are not running.
    #[error("failed to open the shard: the tree with the entities is not running")]
    Stopped,
}

/// The result of closing a shard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ShardClosed {
    /// The number of entities that the shard had in memory.
    pub entities: usize,
    /// The number of queued messages that were handed off.
    pub handed_over: usize,
    /// The number of handlers that were cancelled at the deadline.
    pub cut_off: usize,
}

/// The reason why a message was not delivered. It contains the message.
#[derive(Debug)]
pub enum Undelivered<K, M> {
    /// The shard is not open in this process.
    NotHere(Envelope<K, M>),
    /// The entity rejected the message.
    Refused(TellError<M>),
}

/// The reason why an [offered](Shards::offer) message was not accepted. It contains the message.
#[derive(Debug)]
pub enum NotTaken<K, M> {
    /// The shard is not open in this process.
    NotHere(Envelope<K, M>),
    /// The entity's queue is full.
    NoRoom(Envelope<K, M>),
    /// The entity rejected the message.
    Refused(TellError<M>),
}

/// Identifies a key whose senders wait for capacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyHash(u64);

impl KeyHash {
    /// Returns the hash of a key.
    pub fn of(key: &impl Key) -> Self {
        Self(key::hash(key))
    }
}

impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// Returns the control of the shards in this process.
    #[doc(hidden)]
    #[must_use]
    pub fn shards(&self) -> Shards<K, M> {
        Shards(self.clone())
    }
}

impl<K: Key, M: Send + 'static> Shards<K, M> {
    /// Opens a shard in this process, and [collects](RemoteShards::opened) its buffered messages,
    /// even if the shard is already open with this token.
    ///
    /// # Errors
    ///
    /// See [`OpenShardError`].
    pub async fn open(&self, shard: ShardId, token: Token) -> Result<(), OpenShardError> {
        let host = self.0.inner.host_of(shard).ok_or(OpenShardError::Stopped)?;
        let asking = host.ask(|reply| HostMessage::control(Control::Open(shard, token, reply)));
        asking.await.unwrap_or(Err(OpenShardError::Stopped))
    }

    /// Closes a shard, and returns when none of its entities runs here any more.
    ///
    /// From this call on, its messages go to [`RemoteShards`]. Handlers are cancelled at
    /// `deadline`. Closing continues if the future is dropped after it was polled.
    pub async fn close(&self, shard: ShardId, deadline: Instant) -> ShardClosed {
        self.0.inner.mark_closed(shard);
        let Some(host) = self.0.inner.host_of(shard) else {
            return ShardClosed::default();
        };
        let asking = host.ask(|reply| HostMessage::control(Control::Close(shard, deadline, reply)));
        // If the host is not running, neither are its entities.
        asking.await.unwrap_or_default()
    }

    /// Delivers a message from another process, and waits for capacity.
    ///
    /// # Errors
    ///
    /// See [`Undelivered`].
    pub async fn deliver(&self, envelope: Envelope<K, M>) -> Result<(), Undelivered<K, M>> {
        let hash = key::hash(&envelope.key);
        self.0.inner.send_here(hash, envelope).await
    }

    /// Like [`deliver`](Self::deliver), without waiting.
    ///
    /// # Errors
    ///
    /// See [`Undelivered`].
    pub fn try_deliver(&self, envelope: Envelope<K, M>) -> Result<(), Undelivered<K, M>> {
        let hash = key::hash(&envelope.key);
        if self.0.inner.is_here(hash) {
            let sent = self.0.inner.try_send_here(hash, envelope);
            sent.map_err(Undelivered::Refused)
        } else {
            Err(Undelivered::NotHere(envelope))
        }
    }

    /// Delivers a message if its entity has capacity. This may wait for a busy host, but never for
    /// an entity.
    ///
    /// # Errors
    ///
    /// See [`NotTaken`].
    pub async fn offer(&self, envelope: Envelope<K, M>) -> Result<(), NotTaken<K, M>> {
        let inner = &self.0.inner;
        let hash = key::hash(&envelope.key);
        if !inner.is_here(hash) {
            inner.let_stragglers_pass(hash).await;
            return Err(NotTaken::NotHere(envelope));
        }
        let gates = &inner.shared_host(hash).gates;
        match gates.any().then(|| gates.try_pass(hash)) {
            None | Some(Ok(())) => inner.post(hash, envelope).await.map_err(NotTaken::Refused),
            Some(Err(Closed::Full)) => Err(NotTaken::NoRoom(envelope)),
            Some(Err(Closed::Down)) => Err(NotTaken::Refused(TellError::Stopped(envelope.message))),
        }
    }

    /// Delivers a message with `context` if nothing is in its way. The envelope must have no
    /// context.
    ///
    /// # Errors
    ///
    /// Returns [`NotTaken::NoRoom`] if the host's mailbox is full, and otherwise
    /// [`NotTaken::NotHere`]. In both cases, use [`offer`](Self::offer).
    #[inline]
    pub fn offer_at_once(
        &self,
        envelope: Envelope<K, M>,
        context: Option<&MessageContext>,
    ) -> Result<(), NotTaken<K, M>> {
        let inner = &self.0.inner;
        let hash = key::hash(&envelope.key);
        let Some(host) = inner.direct(hash) else {
            return Err(NotTaken::NotHere(envelope));
        };
        let is_request = envelope.is_request();
        let (command, _) = HostMessage::posted(hash, envelope);
        let context = context.map(MessageContext::once_more);
        let told = guest::try_pass_on(host, command, context, is_request);
        inner.check_straggler(hash);
        let back = |command: HostMessage<K, M>| command.into_envelope(Travelling::default());
        told.map_err(|error| match error {
            TellError::Full(command) => NotTaken::NoRoom(back(command)),
            error => NotTaken::NotHere(back(error.into_message())),
        })
    }

    /// Waits, in order with other senders, until an entity has capacity for one message. Send that
    /// message with [`deliver_accepted`](Self::deliver_accepted).
    pub async fn room(&self, KeyHash(hash): KeyHash) {
        // If the entity is down, its host makes the message a dead letter.
        let _ = self.0.inner.shared_host(hash).gates.pass(hash).await;
    }

    /// Returns a number that changes while the queue that blocks this key's senders is draining.
    #[must_use]
    pub fn progress(&self, KeyHash(hash): KeyHash) -> u64 {
        let shared_host = self.0.inner.shared_host(hash);
        let taken = shared_host.gates.taken(hash);
        taken.unwrap_or_else(|| shared_host.metrics.handled.get())
    }

    /// Delivers a message that was accepted earlier, even if that exceeds the queue's limit. This
    /// never waits for an entity.
    ///
    /// # Errors
    ///
    /// See [`Undelivered`].
    pub async fn deliver_accepted(
        &self,
        envelope: Envelope<K, M>,
    ) -> Result<(), Undelivered<K, M>> {
        let inner = &self.0.inner;
        let hash = key::hash(&envelope.key);
        if inner.is_here(hash) {
            inner
                .post(hash, envelope)
                .await
                .map_err(Undelivered::Refused)
        } else {
            Err(Undelivered::NotHere(envelope))
        }
    }

    /// Returns whether the entities are known to have journals named `KIND/KEY`.
    #[must_use]
    pub fn has_named_journals(&self) -> bool {
        self.0.inner.key_max != usize::MAX
    }

    /// Returns a function that returns the entities, without keeping them alive.
    pub fn downgrade(&self) -> impl Fn() -> Option<Entities<K, M>> + Send + Sync + use<K, M> {
        let weak = Arc::downgrade(&self.0.inner);
        move || weak.upgrade().map(|inner| Entities { inner })
    }

    /// Returns whether a shard is open in this process.
    #[must_use]
    pub fn is_open(&self, shard: ShardId) -> bool {
        self.0.inner.token_here(shard).is_some()
    }

    /// Returns the open shards with their fencing tokens.
    #[must_use]
    pub fn here(&self) -> Vec<(ShardId, Token)> {
        let here = |shard| Some((shard, self.0.inner.token_here(shard)?));
        ShardId::all().filter_map(here).collect()
    }

    /// Returns the message count of each open shard. The difference of two readings is its load.
    #[must_use]
    pub fn loads(&self) -> Vec<(ShardId, u64)> {
        let load = |shard| Some((shard, self.0.inner.load_of(shard)?.get()));
        self.here()
            .into_iter()
            .filter_map(|(shard, _)| load(shard))
            .collect()
    }
}

impl<K, M> Clone for Shards<K, M> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<K, M> fmt::Debug for Shards<K, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Shards({})", self.0.inner.kind)
    }
}
