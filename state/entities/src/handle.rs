//! [`Entities`]: the handle that sends messages to entities.
//!
//! On the fast path, the hash of the key selects the shard, the shard selects the host, and the
//! message goes into that actor's mailbox. All other cases, such as a closed gate, a remote shard
//! or a tree that has not started, go through [`send`](Inner::send) in a boxed future.

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use treewarden_base::lease::Token;
use treewarden_base::random;
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{ActorRef, MessageContext, Reply, System, TellError};

use crate::ask::Ask;
use crate::config::Config;
use crate::contain;
use crate::context::EntityTimer;
use crate::cycle::{self, WaitScope};
use crate::gate::{Closed, Gates};
use crate::host::{Control, HostMessage};
use crate::internal::{Envelope, RemoteShards, ReplyGuard, Undelivered};
use crate::key::{self, Key, SHARDS, ShardId};
use crate::metrics::{HostMetrics, Metric};
use crate::stragglers::Stragglers;
use crate::tell::Tell;

/// A handle to all entities of one type, active or not. Clones refer to the same entities.
///
/// The handle is the same for entities in one process and for entities sharded over a cluster.
/// The durable entities of an app have another handle, `treewarden::app::Entities`.
pub struct Entities<K, M> {
    pub(crate) inner: Arc<Inner<K, M>>,
}

pub(crate) struct Inner<K, M> {
    pub(crate) kind: Arc<str>,
    /// The number of hosts is a power of two.
    pub(crate) shared_hosts: Box<[SharedHost<K, M>]>,
    /// The highest fencing token that each shard was opened with.
    tokens: Box<[AtomicU64]>,
    /// Whether each shard is open here. It is read only if other processes can own shards.
    open: Box<[AtomicBool]>,
    /// The message count of each shard, for rebalancing. It is empty without sharding.
    loads: Box<[Metric]>,
    pub(crate) remote: Option<Arc<dyn RemoteShards<K, M>>>,
    /// Combined with the hash of a key to form the guest number of its entity.
    guests: AtomicU64,
    pub(crate) latency: Arc<crate::latency::Latency>,
    /// Set if the entity type is sharded.
    pub(crate) scope: OnceLock<WaitScope>,
    /// The longest key text in bytes.
    pub(crate) key_max: usize,
    normalize_key: crate::config::NormalizeKey,
    #[cfg(feature = "persistence")]
    pub(crate) reminders: Arc<crate::reminders::Monitor>,
    next_timer: AtomicU64,
    queue_capacity: usize,
}

/// The state that a host shares with senders.
pub(crate) struct SharedHost<K, M> {
    pub(crate) host: OnceLock<ActorRef<HostMessage<K, M>>>,
    pub(crate) gates: Gates,
    pub(crate) stragglers: Stragglers,
    pub(crate) metrics: HostMetrics,
    /// This host's share of an app's memory budget, in bytes.
    pub(crate) memory_budget: AtomicU64,
}

fn zeros<T: Default>(count: usize) -> Box<[T]> {
    (0..count).map(|_| T::default()).collect()
}

impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// Creates the handle of an entity type whose hosts have not started yet. `remote` reaches the
    /// shards on other nodes, and is `None` without sharding.
    pub(crate) fn new(
        kind: Arc<str>,
        config: &Config,
        remote: Option<Arc<dyn RemoteShards<K, M>>>,
    ) -> Self {
        let mut shared_hosts = Vec::with_capacity(config.hosts);
        for _ in 0..config.hosts {
            shared_hosts.push(SharedHost {
                host: OnceLock::new(),
                gates: Gates::default(),
                stragglers: Stragglers::default(),
                metrics: HostMetrics::default(),
                // There is no budget until `set_memory_budget` is called.
                memory_budget: AtomicU64::new(u64::MAX),
            });
        }

        let shards_with_load = if remote.is_some() { SHARDS } else { 0 };
        let inner = Inner {
            #[cfg(feature = "persistence")]
            reminders: Arc::new(crate::reminders::Monitor::new(kind.clone())),
            kind,
            latency: Arc::default(),
            shared_hosts: shared_hosts.into_boxed_slice(),
            loads: zeros(shards_with_load),
            tokens: zeros(SHARDS),
            open: zeros(SHARDS),
            remote,
            // The random seed gives equal keys of different entity types different guest numbers,
            // which identify entities in the detection of deadlocks.
            guests: AtomicU64::new(random::fresh_seed()),
            scope: OnceLock::new(),
            key_max: config.key_max,
            normalize_key: config.normalize_key,
            next_timer: AtomicU64::new(1),
            queue_capacity: config.queue,
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    /// Parses a key that an operator has entered. Not part of the public API.
    #[doc(hidden)]
    pub fn parse_key(&self, input: &str) -> Option<K> {
        K::parse(&(self.inner.normalize_key)(input)?)
    }

    /// Sends a message to the entity with this key, and activates the entity if necessary.
    ///
    /// If the entity's queue has capacity, this call sends the message before the future is
    /// awaited. Otherwise the future waits for capacity. An entity handles the messages of one
    /// sender in the order in which they were sent.
    ///
    /// # Errors
    ///
    /// The error contains the message.
    ///
    /// - [`TellError::Full`] if the handler of an entity has waited ten seconds for capacity,
    ///   because the two entities may be waiting for each other.
    /// - [`TellError::TooHeavy`] if the key is too long for a persistent entity type.
    /// - [`TellError::Stopped`] if the entity has failed too often, or its tree is not running.
    ///
    /// # Cancel safety
    ///
    /// If you drop the future, the message has either been sent or is dropped.
    #[inline]
    pub fn tell(&self, key: &K, message: M) -> Tell<'_, K, M> {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Tell::too_heavy(message);
        };
        match self.inner.direct(hash) {
            Some(host) => {
                let command = HostMessage::envelope(hash, key.clone(), message);
                Tell::direct(host.tell(command), &self.inner, hash)
            }
            None => self.send_later(hash, key, message, None),
        }
    }

    /// Like [`tell`](Self::tell), and sends `context` with the message.
    pub fn tell_with(&self, key: &K, message: M, context: MessageContext) -> Tell<'_, K, M> {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Tell::too_heavy(message);
        };
        match self.inner.direct(hash) {
            Some(host) => {
                let command = HostMessage::envelope(hash, key.clone(), message);
                Tell::direct(host.tell_with(command, context), &self.inner, hash)
            }
            None => self.send_later(hash, key, message, Some(context)),
        }
    }

    /// Like [`tell`](Self::tell), but returns the message at once if the queue is full.
    #[inline]
    pub fn try_tell(&self, key: &K, message: M) -> Result<(), TellError<M>> {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Err(TellError::TooHeavy(message));
        };
        match self.inner.direct(hash) {
            Some(host) => {
                let told = host.try_tell(HostMessage::envelope(hash, key.clone(), message));
                self.inner.check_straggler(hash);
                told.map_err(|error| error.map(HostMessage::into_message))
            }
            None => self.inner.try_send(hash, envelope(key, message, None)),
        }
    }

    /// Sends a request to the entity with this key, and waits for the reply.
    ///
    /// `question` builds the message from the [`Reply`], as in `carts.ask(&key, CartMsg::Count)`.
    /// See [`Ask`] for timeouts.
    #[inline]
    pub fn ask<T, F>(
        &self,
        key: &K,
        question: F,
    ) -> Ask<'_, K, M, T, impl FnOnce(Reply<T>) -> HostMessage<K, M> + use<K, M, T, F>>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        let Some(hash) = self.inner.checked_hash(key) else {
            return Ask::key_too_long(&self.inner);
        };
        let to = key.clone();
        let guard = match self.inner.remote {
            Some(_) => ReplyGuard::armed(),
            None => ReplyGuard::default(),
        };
        Ask::new(self, hash, guard.clone(), move |reply| {
            HostMessage::guarded(hash, to, question(reply), guard)
        })
    }

    /// Activates the entity with this key without a message, if its shard is in this process.
    pub async fn activate(&self, key: &K) {
        if let Some(hash) = self.inner.checked_hash(key)
            && let Some(host) = self.inner.host_of(ShardId::of_hash(hash))
        {
            let key = key.clone();
            // An error means that the host is not running.
            let _ = host
                .ask(|reply| HostMessage::control(Control::Wake(hash, key, reply)))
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
        // The gate of any entity closes the fast path of its host, but must not delay this message.
        let shared_host = self.inner.shared_host(hash);
        if self.inner.is_here(hash)
            && let Some(host) = shared_host.host.get()
            && shared_host.gates.try_pass(hash).is_ok()
        {
            let command = HostMessage::envelope(hash, key.clone(), message);
            let tell = match context {
                Some(context) => host.tell_with(command, context),
                None => host.tell(command),
            };
            return Tell::direct(tell, &self.inner, hash);
        }

        let mut envelope = envelope(key, message, context);
        if !self.inner.is_here(hash)
            && let Some(remote) = &self.inner.remote
            && shared_host.stragglers.pending().is_none()
        {
            match remote.tell_at_once(ShardId::of_hash(hash), envelope) {
                Ok(()) => return Tell::sent(),
                Err(back) => envelope = back,
            }
        }
        Tell::later(Box::pin(self.inner.send(hash, envelope)))
    }

    /// Returns the name of the entity type.
    #[must_use]
    pub fn kind(&self) -> &Arc<str> {
        &self.inner.kind
    }

    /// Returns the path of the entity with this key, whether or not it is active.
    ///
    /// A key of more than 128 bytes is abbreviated, and control characters are escaped.
    #[must_use]
    pub fn path_of(&self, key: &K) -> Arc<str> {
        self.inner.path_of(key)
    }

    /// Returns the number that identifies the entity while its handler is polled.
    #[inline]
    pub(crate) fn guest(&self, hash: u64) -> usize {
        self.inner.guest(hash)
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

    /// Returns the system of the hosts. Only code that runs in a host may call this.
    pub(crate) fn host_system(&self) -> &System {
        let mut hosts = self
            .inner
            .shared_hosts
            .iter()
            .map(|shared_host| &shared_host.host);
        let host = hosts.find_map(OnceLock::get);
        host.expect("a host is known before it runs").system()
    }
}

impl<K, M> Inner<K, M> {
    #[inline]
    pub(crate) fn shared_host(&self, hash: u64) -> &SharedHost<K, M> {
        &self.shared_hosts[ShardId::of_hash(hash).index() & (self.shared_hosts.len() - 1)]
    }

    #[inline]
    pub(crate) fn is_here(&self, hash: u64) -> bool {
        self.remote.is_none() || self.is_open(ShardId::of_hash(hash))
    }

    #[inline]
    pub(crate) fn is_open(&self, shard: ShardId) -> bool {
        self.open[shard.index()].load(Ordering::Acquire)
    }

    /// Returns the fencing token of a shard, if the shard is in this process.
    pub(crate) fn token_here(&self, shard: ShardId) -> Option<Token> {
        if self.remote.is_none() {
            Some(Token(0))
        } else {
            self.is_open(shard).then(|| self.token_seen(shard))
        }
    }

    /// Returns the highest token that this process has had for a shard.
    pub(crate) fn token_seen(&self, shard: ShardId) -> Token {
        Token(self.tokens[shard.index()].load(Ordering::Acquire))
    }

    /// Returns the message counter of a shard, which only its host writes.
    #[inline]
    pub(crate) fn load_of(&self, shard: ShardId) -> Option<&Metric> {
        self.loads.get(shard.index())
    }

    pub(crate) fn host_of(&self, shard: ShardId) -> Option<&ActorRef<HostMessage<K, M>>> {
        self.shared_hosts[shard.index() & (self.shared_hosts.len() - 1)]
            .host
            .get()
    }

    /// Marks a shard as open in this process.
    pub(crate) fn set_token(&self, shard: ShardId, token: Token) {
        self.tokens[shard.index()].store(token.0, Ordering::Release);
        self.open[shard.index()].store(true, Ordering::Release);
    }

    /// Routes further messages for a shard to other nodes.
    pub(crate) fn mark_closed(&self, shard: ShardId) {
        self.open[shard.index()].swap(false, Ordering::AcqRel);
    }

    /// Returns the host for this hash, if the fast path applies.
    #[inline]
    pub(crate) fn direct(&self, hash: u64) -> Option<&ActorRef<HostMessage<K, M>>> {
        let shared_host = self.shared_host(hash);
        if shared_host.gates.any() || !self.is_here(hash) {
            None
        } else {
            shared_host.host.get()
        }
    }
}

// The sender's side of the straggler protocol.
impl<K: Send + 'static, M: Send + 'static> Inner<K, M> {
    /// Records a [straggler](crate::stragglers) if the shard has left since a message was queued.
    #[inline]
    pub(crate) fn check_straggler(&self, hash: u64) {
        if !self.is_here(hash) {
            self.note_straggler(hash);
        }
    }

    #[cold]
    fn note_straggler(&self, hash: u64) {
        self.shared_host(hash).stragglers.note();
        // The mark is queued now, or a much later `try_tell` would be rejected because of it.
        self.have_stragglers_passed(hash);
    }

    /// Waits until the host has forwarded all stragglers. This waits only for the host's mailbox.
    pub(crate) async fn let_stragglers_pass(&self, hash: u64) {
        let shared_host = self.shared_host(hash);
        if let (Some(mark), Some(host)) = (shared_host.stragglers.pending(), shared_host.host.get())
        {
            let asking =
                host.ask(|reply| HostMessage::control(Control::Mark(hash, mark, Some(reply))));
            // The deadline of the current message must not apply. A stopped host forwards nothing.
            let _ = Box::pin(asking.context(MessageContext::new())).await;
        }
    }

    /// Returns whether no straggler is pending. Otherwise queues a mark if there is capacity.
    fn have_stragglers_passed(&self, hash: u64) -> bool {
        let shared_host = self.shared_host(hash);
        let (Some(mark), Some(host)) = (shared_host.stragglers.pending(), shared_host.host.get())
        else {
            return true;
        };
        let told = host.try_tell(HostMessage::control(Control::Mark(hash, mark, None)));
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

    /// Sends a message to the local host or to another node, and waits if necessary.
    pub(crate) async fn send(
        &self,
        hash: u64,
        envelope: Envelope<K, M>,
    ) -> Result<(), TellError<M>> {
        match (self.send_here(hash, envelope).await, &self.remote) {
            (Ok(()), _) => Ok(()),
            (Err(Undelivered::Refused(error)), _) => Err(error),
            (Err(Undelivered::NotHere(envelope)), Some(remote)) => remote.tell(envelope).await,
            (Err(Undelivered::NotHere(envelope)), None) => {
                Err(TellError::Stopped(envelope.message))
            }
        }
    }

    /// Sends a message to the local host, if this process has the shard.
    pub(crate) async fn send_here(
        &self,
        hash: u64,
        envelope: Envelope<K, M>,
    ) -> Result<(), Undelivered<K, M>> {
        if self.is_here(hash)
            && let Err(closed) = self.pass_gates(hash).await
        {
            return Err(Undelivered::Refused(closed.hand_back(envelope.message)));
        }
        // The shard may have left during the wait, and may be about to return. The host would then
        // get this message after the command to open the shard, which brings the same sender's next
        // message with it.
        if self.is_here(hash) {
            self.post(hash, envelope)
                .await
                .map_err(Undelivered::Refused)
        } else {
            self.let_stragglers_pass(hash).await;
            Err(Undelivered::NotHere(envelope))
        }
    }

    /// Returns the guest number of the entity with this key hash.
    #[inline]
    fn guest(&self, hash: u64) -> usize {
        (hash ^ self.guests.load(Ordering::Relaxed)) as usize | 1
    }

    /// Waits until the entity's queue has capacity.
    async fn pass_gates(&self, hash: u64) -> Result<(), Closed> {
        let gates = &self.shared_host(hash).gates;
        if !gates.any() {
            return Ok(());
        }
        let passing = gates.pass(hash);
        let waiter = cycle::current_entity();
        if waiter == 0 {
            return passing.await;
        }
        // Two entities that wait for capacity in each other's queues would deadlock. A plain entity
        // stops waiting after a timeout. An actor entity does so only if it is part of a cycle.
        let passed = if cycle::is_actor(waiter) {
            cycle::unless_deadlocked(waiter, self.guest(hash), passing).await
        } else {
            tokio::time::timeout(cycle::TIMEOUT, passing).await.ok()
        };
        passed.unwrap_or_else(|| {
            tracing::warn!(
                kind = %self.kind, shard = %ShardId::of_hash(hash),
                "the handler of an entity has waited {:?} for capacity in the queue of another \
                 entity, which may be waiting for it; the message is returned",
                cycle::TIMEOUT
            );
            Err(Closed::Full)
        })
    }

    /// Sends a message to the host, ignoring the gates. This waits only for the host's mailbox, and
    /// the host never waits for an entity.
    pub(crate) async fn post(
        &self,
        hash: u64,
        envelope: Envelope<K, M>,
    ) -> Result<(), TellError<M>> {
        let Some(host) = self.shared_host(hash).host.get() else {
            return Err(TellError::Stopped(envelope.message));
        };
        let is_request = envelope.is_request();
        let (command, context) = HostMessage::posted(hash, envelope);
        let told = guest::pass_on(host, command, context, is_request).await;
        self.check_straggler(hash);
        told.map_err(|error| error.map(HostMessage::into_message))
    }

    /// Like [`send`](Self::send), without waiting.
    #[cold]
    pub(crate) fn try_send(&self, hash: u64, envelope: Envelope<K, M>) -> Result<(), TellError<M>> {
        if !self.is_here(hash)
            && let Some(remote) = &self.remote
        {
            return if self.have_stragglers_passed(hash) {
                remote.try_tell(envelope)
            } else {
                Err(TellError::Full(envelope.message))
            };
        }
        self.try_send_here(hash, envelope)
    }

    pub(crate) fn try_send_here(
        &self,
        hash: u64,
        envelope: Envelope<K, M>,
    ) -> Result<(), TellError<M>> {
        let shared_host = self.shared_host(hash);
        if shared_host.gates.any()
            && let Err(closed) = shared_host.gates.try_pass(hash)
        {
            return Err(closed.hand_back(envelope.message));
        }
        let Some(host) = shared_host.host.get() else {
            return Err(TellError::Stopped(envelope.message));
        };
        let is_request = envelope.is_request();
        let (command, context) = HostMessage::posted(hash, envelope);
        let told = guest::try_pass_on(host, command, context, is_request);
        self.check_straggler(hash);
        told.map_err(|error| error.map(HostMessage::into_message))
    }

    pub(crate) fn path_of(&self, key: &K) -> Arc<str> {
        let host = self
            .shared_host(key::hash(key))
            .host
            .get()
            .map(ActorRef::path);
        let parent = host.as_deref().and_then(|path| path.rsplit_once('/'));
        let parent = parent.map_or(&*self.kind, |(parent, _)| parent);
        let text = contain::attempt(|| key.text()).unwrap_or_else(|panic| {
            contain::report_key(std::any::type_name::<K>(), "text", &panic);
            format!("#{:016x}", key::hash(key)).into()
        });
        format!("{parent}/{}", key::abbreviated(&text)).into()
    }
}

fn envelope<K: Key, M>(key: &K, message: M, context: Option<MessageContext>) -> Envelope<K, M> {
    Envelope::new(key.clone(), message, context)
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
