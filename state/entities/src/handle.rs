//! [`Entities`]: what everybody holds who writes to entities.
//!
//! The way of a message: the hash of its key names the shard, the shard the host, and the message goes into the mailbox of that actor as any other does.
//! All else (a gate that is closed, a shard that is not here, a tree that has not started) is looked after in [`send`](Inner::send), behind one box.

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use treewarden_base::lease::Token;
use treewarden_base::random;
use treewarden_runtime::{ActorRef, MessageContext, Reply, System, TellError};

use crate::ask::Ask;
use crate::config::Config;
use crate::context::EntityTimer;
use crate::cycle::{self, WaitScope};
use crate::figures::{Figure, Figures};
use crate::gate::{Closed, Gates};
use crate::host::{Order, Own};
use crate::key::{self, Key, SHARDS, ShardId};
use crate::plumbing::{Elsewhere, Letter, ReplyGuard, Undelivered};
use crate::stragglers::Stragglers;
use crate::tell::Tell;

/// All entities of one kind, whether they are awake or not. Clones are the same.
///
/// It is the same whether they live in this process alone or on the nodes of a cluster.
pub struct Entities<K, M> {
    pub(crate) inner: Arc<Inner<K, M>>,
}

pub(crate) struct Inner<K, M> {
    pub(crate) kind: Arc<str>,
    /// A power of two.
    pub(crate) stations: Box<[Station<K, M>]>,
    /// The highest fencing token that each shard was opened with.
    tokens: Box<[AtomicU64]>,
    /// Whether each shard is open here. It is read only if other processes can own shards.
    open: Box<[AtomicBool]>,
    /// How many messages each shard has had; empty if nobody balances them.
    loads: Box<[Figure]>,
    pub(crate) elsewhere: Option<Arc<dyn Elsewhere<K, M>>>,
    /// Combined with the hash of a key to form the guest number of its entity.
    guests: AtomicU64,
    /// Set if the entity type is sharded.
    pub(crate) scope: OnceLock<WaitScope>,
    /// The longest key text in bytes.
    pub(crate) key_max: usize,
    #[cfg(feature = "persistence")]
    pub(crate) reminders: Arc<crate::reminders::Monitor>,
    next_timer: AtomicU64,
    queue_capacity: usize,
}

/// What senders know of a host.
pub(crate) struct Station<K, M> {
    pub(crate) host: OnceLock<ActorRef<Order<K, M>>>,
    pub(crate) gates: Gates,
    pub(crate) stragglers: Stragglers,
    pub(crate) figures: Figures,
}

impl<K: Key, M: Send + 'static> Entities<K, M> {
    pub(crate) fn new(
        kind: Arc<str>,
        config: &Config,
        elsewhere: Option<Arc<dyn Elsewhere<K, M>>>,
    ) -> Self {
        let station = || Station {
            host: OnceLock::new(),
            gates: Gates::default(),
            stragglers: Stragglers::default(),
            figures: Figures::default(),
        };
        let balanced = if elsewhere.is_some() { SHARDS } else { 0 };
        let inner = Inner {
            #[cfg(feature = "persistence")]
            reminders: Arc::new(crate::reminders::Monitor::new(kind.clone())),
            kind,
            stations: (0..config.hosts).map(|_| station()).collect(),
            loads: (0..balanced).map(|_| Figure::default()).collect(),
            tokens: (0..SHARDS).map(|_| AtomicU64::new(0)).collect(),
            open: (0..SHARDS).map(|_| AtomicBool::new(false)).collect(),
            elsewhere,
            guests: AtomicU64::new(random::fresh_seed()),
            scope: OnceLock::new(),
            key_max: config.key_max,
            next_timer: AtomicU64::new(1),
            queue_capacity: config.queue,
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    /// Tells the entity with this key something. It starts if it is not awake. If its queue is full, the returned future waits for room.
    ///
    /// If there is room, the message is on its way by this call, before any await. An entity handles the messages of one sender in the order in which it
    /// sent them.
    ///
    /// In the handler of another entity it waits for ten seconds at most, since the two might wait for each other: then the message comes back
    /// ([`TellError::Full`]).
    ///
    /// Cancel safety: when you drop the future, the message is either on its way or dropped.
    #[inline]
    pub fn tell(&self, key: &K, message: M) -> Tell<'_, K, M> {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Tell::too_heavy(message);
        };
        match self.inner.direct(hash) {
            Some(host) => {
                let order = Order::letter(hash, key.clone(), message);
                Tell::direct(host.tell(order), &self.inner, hash)
            }
            None => self.send_later(hash, key, message, None),
        }
    }

    /// [`tell`](Self::tell), with a context sent along.
    pub fn tell_with(&self, key: &K, message: M, context: MessageContext) -> Tell<'_, K, M> {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Tell::too_heavy(message);
        };
        match self.inner.direct(hash) {
            Some(host) => {
                let order = Order::letter(hash, key.clone(), message);
                Tell::direct(host.tell_with(order, context), &self.inner, hash)
            }
            None => self.send_later(hash, key, message, Some(context)),
        }
    }

    /// Tells the entity with this key something if there is room for it at once. A message that is not accepted is handed back.
    #[inline]
    pub fn try_tell(&self, key: &K, message: M) -> Result<(), TellError<M>> {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Err(TellError::TooHeavy(message));
        };
        match self.inner.direct(hash) {
            Some(host) => {
                let told = host.try_tell(Order::letter(hash, key.clone(), message));
                self.inner.look_again(hash);
                told.map_err(|error| error.map(Order::into_message))
            }
            None => self.inner.try_send(hash, letter(key, message, None)),
        }
    }

    /// Sends a request to the entity with this key and waits for the answer. `question` builds the message from the [`Reply`] that the entity will
    /// answer, for example `carts.ask(&key, CartMsg::Count)`. See [`Ask`] for timeouts.
    #[inline]
    pub fn ask<T, F>(
        &self,
        key: &K,
        question: F,
    ) -> Ask<'_, K, M, T, impl FnOnce(Reply<T>) -> Order<K, M> + use<K, M, T, F>>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Ask::key_too_long(&self.inner);
        };
        let to = key.clone();
        let guard = match self.inner.elsewhere {
            Some(_) => ReplyGuard::armed(),
            None => ReplyGuard::default(),
        };
        Ask::new(self, hash, guard.clone(), move |reply| {
            Order::guarded(hash, to, question(reply), guard)
        })
    }

    /// Starts the entity with this key, if it is in this process and asleep. Messages do that by themselves.
    pub async fn wake(&self, key: &K) {
        if let Some(hash) = self.inner.checked_hash(key)
            && let Some(host) = self.inner.host_of(ShardId::of_hash(hash))
        {
            let key = key.clone();
            // Without a host nothing can be awake.
            let _ = host
                .ask(|reply| Order::own(Own::Wake(hash, key, reply)))
                .await;
        }
    }

    #[inline(never)]
    fn send_later(
        &self,
        hash: u64,
        key: &K,
        message: M,
        context: Option<MessageContext>,
    ) -> Tell<'_, K, M> {
        let mut letter = letter(key, message, context);
        if !self.inner.is_here(hash)
            && let Some(elsewhere) = &self.inner.elsewhere
            && self.inner.station(hash).stragglers.pending().is_none()
        {
            match elsewhere.tell_at_once(ShardId::of_hash(hash), letter) {
                Ok(()) => return Tell::sent(),
                Err(back) => letter = back,
            }
        }
        Tell::later(Box::pin(self.inner.send(hash, letter)))
    }

    /// The name of the kind.
    #[must_use]
    pub fn kind(&self) -> &Arc<str> {
        &self.inner.kind
    }

    /// The path of the entity with this key, awake or not.
    #[must_use]
    pub fn path_of(&self, key: &K) -> Arc<str> {
        self.inner.path_of(key)
    }

    /// The number of the entity while its handler is polled.
    #[inline]
    pub(crate) fn guest(&self, hash: u64) -> usize {
        (hash ^ self.inner.guests.load(Ordering::Relaxed)) as usize | 1
    }

    /// Gives the entities numbers that all nodes of `sharding` share, so that wait cycles across
    /// nodes can be found. Call it before the hosts start.
    #[doc(hidden)]
    pub fn join_wait_scope(&self, scope: WaitScope, sharding: &str) {
        if self.inner.scope.set(scope).is_ok() {
            let shared = key::hash_text(&format!("{sharding}/{}", self.inner.kind));
            let guests = scope.convert(shared);
            self.inner.guests.store(guests, Ordering::Relaxed);
        }
    }

    pub(crate) fn next_timer(&self) -> EntityTimer {
        EntityTimer(self.inner.next_timer.fetch_add(1, Ordering::Relaxed))
    }

    pub(crate) fn queue_capacity(&self) -> usize {
        self.inner.queue_capacity
    }

    /// For those who run in a host.
    pub(crate) fn host_system(&self) -> &System {
        let mut hosts = self.inner.stations.iter().map(|station| &station.host);
        let host = hosts.find_map(OnceLock::get);
        host.expect("a host is known before it runs").system()
    }
}

impl<K, M> Inner<K, M> {
    #[inline]
    pub(crate) fn station(&self, hash: u64) -> &Station<K, M> {
        &self.stations[ShardId::of_hash(hash).index() & (self.stations.len() - 1)]
    }

    #[inline]
    pub(crate) fn is_here(&self, hash: u64) -> bool {
        self.elsewhere.is_none() || self.is_open(ShardId::of_hash(hash))
    }

    #[inline]
    pub(crate) fn is_open(&self, shard: ShardId) -> bool {
        self.open[shard.index()].load(Ordering::Acquire)
    }

    /// By which right the shard is here, if it is.
    pub(crate) fn token_here(&self, shard: ShardId) -> Option<Token> {
        match self.elsewhere.is_none() {
            true => Some(Token(0)),
            false => self.is_open(shard).then(|| self.token_seen(shard)),
        }
    }

    /// The highest token that this process has had for a shard.
    pub(crate) fn token_seen(&self, shard: ShardId) -> Token {
        Token(self.tokens[shard.index()].load(Ordering::Acquire))
    }

    /// The counter of its messages, written by its host alone.
    #[inline]
    pub(crate) fn load_of(&self, shard: ShardId) -> Option<&Figure> {
        self.loads.get(shard.index())
    }

    pub(crate) fn host_of(&self, shard: ShardId) -> Option<&ActorRef<Order<K, M>>> {
        self.stations[shard.index() & (self.stations.len() - 1)]
            .host
            .get()
    }

    /// The shard is here from now on.
    pub(crate) fn set_token(&self, shard: ShardId, token: Token) {
        self.tokens[shard.index()].store(token.0, Ordering::Release);
        self.open[shard.index()].store(true, Ordering::Release);
    }

    /// Senders go elsewhere from now on.
    pub(crate) fn send_elsewhere(&self, shard: ShardId) {
        self.open[shard.index()].swap(false, Ordering::AcqRel);
    }

    /// The host that takes messages for this hash at once.
    #[inline]
    pub(crate) fn direct(&self, hash: u64) -> Option<&ActorRef<Order<K, M>>> {
        let station = self.station(hash);
        match station.gates.any() || !self.is_here(hash) {
            true => None,
            false => station.host.get(),
        }
    }
}

// What senders do about stragglers.
impl<K: Send + 'static, M: Send + 'static> Inner<K, M> {
    /// A message for this hash has been given to its host: notes if it is a [straggler](crate::stragglers).
    #[inline]
    pub(crate) fn look_again(&self, hash: u64) {
        if !self.is_here(hash) {
            self.note_straggler(hash);
        }
    }

    #[cold]
    fn note_straggler(&self, hash: u64) {
        self.station(hash).stragglers.note();
        // Queues the mark at once, or a `try_tell` that comes hours later would be refused for it.
        self.have_stragglers_passed(hash);
    }

    /// Before a message goes elsewhere. It waits for the mailbox of the host alone.
    pub(crate) async fn let_stragglers_pass(&self, hash: u64) {
        let station = self.station(hash);
        if let (Some(mark), Some(host)) = (station.stragglers.pending(), station.host.get()) {
            let asking = host.ask(|reply| Order::own(Own::Mark(hash, mark, Some(reply))));
            // Not in the time of the message that happens to be handled. A host that is gone passes nothing on.
            let _ = Box::pin(asking.context(MessageContext::new())).await;
        }
    }

    /// The same without waiting. False: a mark is queued if there was room for it.
    fn have_stragglers_passed(&self, hash: u64) -> bool {
        let station = self.station(hash);
        let (Some(mark), Some(host)) = (station.stragglers.pending(), station.host.get()) else {
            return true;
        };
        let told = host.try_tell(Order::own(Own::Mark(hash, mark, None)));
        matches!(told, Err(TellError::Stopped(_) | TellError::Gone(_)))
    }
}

impl<K: Key, M: Send + 'static> Inner<K, M> {
    /// Returns the hash of a key, or `None` if the key is too long for this entity type.
    #[inline]
    fn checked_hash(&self, key: &K) -> Option<u64> {
        // The text may need an allocation, so it is measured only for keys with many bytes. The
        // activation checks all others.
        const SHORT: usize = 128;
        let (hash, len) = key::hash_and_len(key);
        (len <= SHORT || self.key_max == usize::MAX || key.text().len() <= self.key_max)
            .then_some(hash)
    }

    /// Sends a message on whichever way there is, and waits if need be.
    pub(crate) async fn send(&self, hash: u64, letter: Letter<K, M>) -> Result<(), TellError<M>> {
        match (self.send_here(hash, letter).await, &self.elsewhere) {
            (Ok(()), _) => Ok(()),
            (Err(Undelivered::Refused(error)), _) => Err(error),
            (Err(Undelivered::NotHere(letter)), Some(elsewhere)) => elsewhere.tell(letter).await,
            (Err(Undelivered::NotHere(letter)), None) => Err(TellError::Stopped(letter.message)),
        }
    }

    /// The same to the host of this process, if that has the shard.
    pub(crate) async fn send_here(
        &self,
        hash: u64,
        letter: Letter<K, M>,
    ) -> Result<(), Undelivered<K, M>> {
        if self.is_here(hash)
            && let Err(closed) = self.pass_gates(hash).await
        {
            return Err(Undelivered::Refused(closed.hand_back(letter.message)));
        }
        // Also after a wait at a gate. If its shard has left meanwhile and is about to return, the host would get this message behind the order to open,
        // and with that order the next one of the same sender, which was kept elsewhere.
        match self.is_here(hash) {
            true => self.post(hash, letter).await.map_err(Undelivered::Refused),
            false => {
                self.let_stragglers_pass(hash).await;
                Err(Undelivered::NotHere(letter))
            }
        }
    }

    /// Waits until the entity has room.
    async fn pass_gates(&self, hash: u64) -> Result<(), Closed> {
        let gates = &self.station(hash).gates;
        if !gates.any() {
            return Ok(());
        }
        let passing = gates.pass(hash);
        if cycle::current_entity() == 0 {
            return passing.await;
        }
        // Two entities that wait for capacity in each other's queues would deadlock.
        let passed = tokio::time::timeout(cycle::TIMEOUT, passing).await;
        passed.unwrap_or_else(|_| {
            tracing::warn!(
                kind = %self.kind, shard = %ShardId::of_hash(hash),
                "the handler of an entity has waited {:?} for capacity in the queue of another \
                 entity, which may be waiting for it; the message is returned",
                cycle::TIMEOUT
            );
            Err(Closed::Full)
        })
    }

    /// Sends to the host, past the gates. It waits for the mailbox of the host alone, which never waits for an entity.
    pub(crate) async fn post(&self, hash: u64, letter: Letter<K, M>) -> Result<(), TellError<M>> {
        let Some(host) = self.station(hash).host.get() else {
            return Err(TellError::Stopped(letter.message));
        };
        let (order, context) = Order::posted(hash, letter);
        let told = match context {
            Some(context) => host.tell_with(order, context).await,
            None => host.tell(order).await,
        };
        self.look_again(hash);
        told.map_err(|error| error.map(Order::into_message))
    }

    /// [`send`](Self::send) without waiting.
    #[cold]
    pub(crate) fn try_send(&self, hash: u64, letter: Letter<K, M>) -> Result<(), TellError<M>> {
        if !self.is_here(hash)
            && let Some(elsewhere) = &self.elsewhere
        {
            return match self.have_stragglers_passed(hash) {
                true => elsewhere.try_tell(letter),
                false => Err(TellError::Full(letter.message)),
            };
        }
        self.try_send_here(hash, letter)
    }

    pub(crate) fn try_send_here(
        &self,
        hash: u64,
        letter: Letter<K, M>,
    ) -> Result<(), TellError<M>> {
        let station = self.station(hash);
        if station.gates.any()
            && let Err(closed) = station.gates.try_pass(hash)
        {
            return Err(closed.hand_back(letter.message));
        }
        let Some(host) = station.host.get() else {
            return Err(TellError::Stopped(letter.message));
        };
        let (order, context) = Order::posted(hash, letter);
        let told = match context {
            Some(context) => host.try_tell_with(order, context),
            None => host.try_tell(order),
        };
        self.look_again(hash);
        told.map_err(|error| error.map(Order::into_message))
    }

    pub(crate) fn path_of(&self, key: &K) -> Arc<str> {
        let host = self.station(key::hash(key)).host.get().map(ActorRef::path);
        let parent = host.as_deref().and_then(|path| path.rsplit_once('/'));
        let parent = parent.map_or(&*self.kind, |(parent, _)| parent);
        format!("{parent}/{}", key::abbreviated(&key.text())).into()
    }
}

fn letter<K: Key, M>(key: &K, message: M, context: Option<MessageContext>) -> Letter<K, M> {
    Letter::new(key.clone(), message, context)
}

impl Closed {
    fn hand_back<M>(self, message: M) -> TellError<M> {
        match self {
            Self::Full => TellError::Full(message),
            Self::Down => TellError::Stopped(message),
        }
    }
}

impl<K, M> Clone for Entities<K, M> {
    fn clone(&self) -> Self {
        Self {
            inner: self.inner.clone(),
        }
    }
}

impl<K, M> fmt::Debug for Entities<K, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Entities({})", self.inner.kind)
    }
}
