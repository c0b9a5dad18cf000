//! The seam to whoever spreads entities over several processes. No part of the interface for applications: it can change with any version.
//!
//! | who | does |
//! |---|---|
//! | the other side | says which shards this process has, and by which right: [`Shards`] |
//! | | takes messages for all other shards, and brings them there: [`Elsewhere`] |
//! | this side | takes messages for its own shards, from here and from there |

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{MessageContext, TellError};

use crate::gate::Closed;
use crate::handle::Entities;
use crate::key::{self, Key, ShardId};
use crate::ticket::Ticket;

pub use crate::cycle::{LongWait, WaitScope};
pub use crate::host::{Order, Own};
#[cfg(feature = "persistence")]
pub use crate::key_type::{KeyCheck, KeyEvidence};
#[cfg(feature = "persistence")]
pub use crate::reminders::ReminderCheck;
pub use crate::session::{ReplyGuard, Session};

/// A message with its address. If it expects an answer, the reply is in the message.
#[non_exhaustive]
pub struct Letter<K, M> {
    /// For whom.
    pub key: K,
    /// What.
    pub message: M,
    /// What travels with it: deadline, receipt and so on.
    pub travelling: Travelling,
    /// Checks the session when a reply in the message is released.
    pub guard: ReplyGuard,
}

impl<K, M> Letter<K, M> {
    /// A message with its context, if it has one.
    pub fn new(key: K, message: M, context: Option<MessageContext>) -> Self {
        Self {
            key,
            message,
            travelling: context.into(),
            guard: ReplyGuard::default(),
        }
    }

    /// Returns the letter with this guard.
    #[must_use]
    pub fn guarded(mut self, guard: ReplyGuard) -> Self {
        self.guard = guard;
        self
    }

    /// Returns whether this is a reminder, and if so withdraws it unless its handler has started.
    pub(crate) fn withdraw(&self) -> bool {
        let ticket = Ticket::of(self.travelling.get());
        ticket.map(|ticket| ticket.withdraw()).is_some()
    }

    /// The key, the message and its context.
    pub fn into_parts(self) -> (K, M, Option<MessageContext>) {
        (self.key, self.message, self.travelling.into_context())
    }
}

impl<K: fmt::Debug, M> fmt::Debug for Letter<K, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Letter")
            .field("key", &self.key)
            .finish_non_exhaustive()
    }
}

/// The future of [`Elsewhere::tell`].
pub type Telling<'a, M> = Pin<Box<dyn Future<Output = Result<(), TellError<M>>> + Send + 'a>>;

/// Takes messages for shards that are not here.
pub trait Elsewhere<K, M>: Send + Sync + 'static {
    /// Somebody here tells an entity whose shard is not here. Waits for room as a tell does. [`TellError::Stopped`]: nobody has the shard.
    fn tell(&self, letter: Letter<K, M>) -> Telling<'_, M>;

    /// Tried before [`tell`](Self::tell), to spare its future: sends the message if that takes no waiting.
    ///
    /// # Errors
    ///
    /// The message comes back as it was, for whichever reason.
    fn tell_at_once(&self, shard: ShardId, letter: Letter<K, M>) -> Result<(), Letter<K, M>> {
        let _ = shard;
        Err(letter)
    }

    /// [`tell`](Self::tell) without waiting.
    ///
    /// # Errors
    ///
    /// As [`tell`](Self::tell), and [`TellError::Full`].
    fn try_tell(&self, letter: Letter<K, M>) -> Result<(), TellError<M>>;

    /// Takes messages that had been accepted here before their shard was given up, in order; those of a later call came later. They come before all that
    /// is told after [`Shards::close`] was called. It must neither wait nor refuse: mostly it runs in the host.
    fn hand_over(&self, shard: ShardId, letters: Vec<Letter<K, M>>);

    /// The shard is here, and senders of this process go straight to it from this moment on. Returns what had been accepted for it and is still kept here:
    /// it is handled next, also beyond the bounds of queues. Whoever comes late with a message for the shard [delivers](Shards::deliver) it. Runs in the host, as above.
    fn opened(&self, shard: ShardId) -> Vec<Letter<K, M>> {
        let _ = shard;
        Vec::new()
    }

    /// Returns the latest session of this process, under which all its open shards were opened.
    /// `None` means that shards never expire.
    fn session(&self) -> Option<Arc<dyn Session>> {
        None
    }
}

/// Which shards this process has. Made by [`Entities::shards`].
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

/// What became of a shard that was given up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ShardClosed {
    /// So many entities were known in it.
    pub entities: usize,
    /// So many messages waited for them, and were handed over.
    pub handed_over: usize,
    /// So many handlers had not ended at the deadline, and were cut off.
    pub cut_off: usize,
}

/// Why a message was not delivered. It is handed back.
#[derive(Debug)]
pub enum Undelivered<K, M> {
    /// Its shard is not here.
    NotHere(Letter<K, M>),
    /// The entity does not take it.
    Refused(TellError<M>),
}

/// Why a message that was [offered](Shards::offer) was not taken. It is handed back.
#[derive(Debug)]
pub enum NotTaken<K, M> {
    /// Its shard is not here.
    NotHere(Letter<K, M>),
    /// It would have to wait for its entity.
    NoRoom(Letter<K, M>),
    /// The entity does not take it.
    Refused(TellError<M>),
}

/// Stands for a key where its senders wait for room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyHash(u64);

impl KeyHash {
    /// That of this key.
    pub fn of(key: &impl Key) -> Self {
        Self(key::hash(key))
    }
}

impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// Which shards this process has.
    #[doc(hidden)]
    #[must_use]
    pub fn shards(&self) -> Shards<K, M> {
        Shards(self.clone())
    }
}

impl<K: Key, M: Send + 'static> Shards<K, M> {
    /// This process has the shard from now on. What was kept for it is [asked for](Elsewhere::opened), also if it has this token already.
    ///
    /// # Errors
    ///
    /// See [`OpenShardError`].
    pub async fn open(&self, shard: ShardId, token: Token) -> Result<(), OpenShardError> {
        let host = self.0.inner.host_of(shard).ok_or(OpenShardError::Stopped)?;
        let asking = host.ask(|reply| Order::own(Own::Open(shard, token, reply)));
        asking.await.unwrap_or(Err(OpenShardError::Stopped))
    }

    /// Gives the shard up. Messages for it go [elsewhere](Elsewhere) from this call on. Returns when nothing of it runs here any more: handlers have until
    /// the deadline.
    ///
    /// Goes on if the future is dropped after it was polled.
    pub async fn close(&self, shard: ShardId, deadline: Instant) -> ShardClosed {
        self.0.inner.send_elsewhere(shard);
        let Some(host) = self.0.inner.host_of(shard) else {
            return ShardClosed::default();
        };
        let asking = host.ask(|reply| Order::own(Own::Close(shard, deadline, reply)));
        // Without a host nothing runs.
        asking.await.unwrap_or_default()
    }

    /// Delivers a message that came from another process. Waits for room.
    ///
    /// # Errors
    ///
    /// See [`Undelivered`].
    pub async fn deliver(&self, letter: Letter<K, M>) -> Result<(), Undelivered<K, M>> {
        let hash = key::hash(&letter.key);
        self.0.inner.send_here(hash, letter).await
    }

    /// The same without waiting.
    ///
    /// # Errors
    ///
    /// See [`Undelivered`].
    pub fn try_deliver(&self, letter: Letter<K, M>) -> Result<(), Undelivered<K, M>> {
        let hash = key::hash(&letter.key);
        match self.0.inner.is_here(hash) {
            false => Err(Undelivered::NotHere(letter)),
            true => {
                let sent = self.0.inner.try_send_here(hash, letter);
                sent.map_err(Undelivered::Refused)
            }
        }
    }

    /// Delivers a message if its entity has room. It may wait for a host that is busy, but never for an entity.
    ///
    /// # Errors
    ///
    /// See [`NotTaken`].
    pub async fn offer(&self, letter: Letter<K, M>) -> Result<(), NotTaken<K, M>> {
        let (inner, hash) = (&self.0.inner, key::hash(&letter.key));
        if !inner.is_here(hash) {
            inner.let_stragglers_pass(hash).await;
            return Err(NotTaken::NotHere(letter));
        }
        let gates = &inner.station(hash).gates;
        match gates.any().then(|| gates.try_pass(hash)) {
            None | Some(Ok(())) => inner.post(hash, letter).await.map_err(NotTaken::Refused),
            Some(Err(Closed::Full)) => Err(NotTaken::NoRoom(letter)),
            Some(Err(Closed::Down)) => Err(NotTaken::Refused(TellError::Stopped(letter.message))),
        }
    }

    /// Waits, in line with other senders, until one message for an entity need not wait any more. [`deliver_accepted`](Self::deliver_accepted) follows.
    pub async fn room(&self, KeyHash(hash): KeyHash) {
        // What comes for one that is down is made a dead letter by its host.
        let _ = self.0.inner.station(hash).gates.pass(hash).await;
    }

    /// A number that changes as long as the messages are worked off for which senders to this key wait.
    #[must_use]
    pub fn progress(&self, KeyHash(hash): KeyHash) -> u64 {
        let station = self.0.inner.station(hash);
        let taken = station.gates.taken(hash);
        taken.unwrap_or_else(|| station.figures.handled.get())
    }

    /// Delivers a message that had been accepted once, also beyond the bound of its queue. It never waits for an entity.
    ///
    /// # Errors
    ///
    /// See [`Undelivered`].
    pub async fn deliver_accepted(&self, letter: Letter<K, M>) -> Result<(), Undelivered<K, M>> {
        let (inner, hash) = (&self.0.inner, key::hash(&letter.key));
        match inner.is_here(hash) {
            false => Err(Undelivered::NotHere(letter)),
            true => inner.post(hash, letter).await.map_err(Undelivered::Refused),
        }
    }

    /// Whether messages for the shard are taken here.
    #[must_use]
    pub fn is_open(&self, shard: ShardId) -> bool {
        self.0.inner.token_here(shard).is_some()
    }

    /// The shards that this process has, and by which right.
    #[must_use]
    pub fn here(&self) -> Vec<(ShardId, Token)> {
        let here = |shard| Some((shard, self.0.inner.token_here(shard)?));
        ShardId::all().filter_map(here).collect()
    }

    /// How many messages each shard has had here, for balancing: the difference of two looks is its load.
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
