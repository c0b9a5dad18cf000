//! [`Kind`]: configures an entity type and creates its child.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use treewarden_base::duration::capped;
use treewarden_base::lease::Token;
use treewarden_runtime::{Failure, Init};
use treewarden_supervisor::{Child, PartitionSupervisor, Shutdown};

use crate::config::Config;
use crate::entity::Entity;
use crate::failures::FailureLimit;
use crate::handle::Entities;
use crate::host::{Host, HostMessage, run};
use crate::internal::RemoteShards;
use crate::key::ShardId;
use crate::monitor;
use crate::protection::Protection;

/// An entity type: its name, how to create an entity, and its passivation and failure limits.
///
/// Use it for one actor per key whose state need not be stored. For stored state, use
/// `#[treewarden::entity]` in an app.
///
/// # Examples
///
/// ```
/// # use treewarden_entities::{Entity, EntityContext, Kind};
/// # use treewarden_runtime::Failure;
/// # #[derive(Default)]
/// # struct Cart;
/// # impl Entity for Cart {
/// #     type Key = String;
/// #     type Msg = ();
/// #     type Error = Failure;
/// #     async fn handle(&mut self, _: (), _: &mut EntityContext<Self>) -> Result<(), Failure> { Ok(()) }
/// # }
/// use std::time::Duration;
///
/// let (carts, child) = Kind::new("carts", |_key: &String| Cart::default())
///     .idle_after(Duration::from_secs(600))
///     .active_max(1_000_000)
///     .child();
/// # drop((carts, child));
/// ```
#[must_use = "an entity type does nothing until its child is in a tree"]
pub struct Kind<E: Entity> {
    name: Arc<str>,
    callbacks: Callbacks<E>,
    config: Config,
    /// Activates the entities that have durable timers, if all shards are in this process.
    wake: Option<Wake<E>>,
}

type Wake<E> = Arc<dyn Fn(EntitiesOf<E>) -> BoxFuture<'static, ()> + Send + Sync>;
type EntitiesOf<E> = Entities<<E as Entity>::Key, <E as Entity>::Msg>;
type Factory<E> = Arc<dyn Fn(&<E as Entity>::Key) -> E + Send + Sync>;
type ShardWatcher = Arc<dyn Fn(ShardChange) + Send + Sync>;

/// The user's callbacks.
pub(crate) struct Callbacks<E: Entity> {
    /// Creates an entity at its activation.
    pub(crate) factory: Factory<E>,
    pub(crate) watch_shards: Option<ShardWatcher>,
    pub(crate) protection: Option<Protection<E::Msg>>,
}

/// A change in the shards that this process owns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ShardChange {
    /// This process now owns the shard, and has not handled any of its messages yet.
    Opened {
        /// The shard.
        shard: ShardId,
        /// The fencing token of the ownership.
        token: Token,
    },
    /// This process has released the shard. None of its entities is active here any more.
    Closed {
        /// The shard.
        shard: ShardId,
    },
}

impl<E: Entity> Kind<E> {
    /// Creates an entity type. `name` appears in paths, logs and metrics.
    ///
    /// `factory` creates an entity at its activation. It must be fast, so do slow work in
    /// [`Entity::started`].
    pub fn new(
        name: impl Into<Arc<str>>,
        factory: impl Fn(&E::Key) -> E + Send + Sync + 'static,
    ) -> Self {
        Self {
            name: name.into(),
            callbacks: Callbacks {
                factory: Arc::new(factory),
                watch_shards: None,
                protection: None,
            },
            config: Config::default(),
            wake: None,
        }
    }

    /// Sets how long an entity may be idle before it is passivated.
    ///
    /// The check is periodic, so it can take up to a quarter longer. `None` disables passivation of
    /// idle entities. The default is 15 minutes for persistent entities. The others are never
    /// passivated by default, because their state would be lost.
    pub fn idle_after(mut self, idle: impl Into<Option<Duration>>) -> Self {
        self.config.idle_after = idle.into();
        self
    }

    /// Sets how many entities may be active in this process. The default is no limit.
    ///
    /// Above the limit, the least used entities are passivated. A busy entity is never passivated,
    /// so the limit can be exceeded temporarily. Each host has an equal share of the limit.
    ///
    /// The limit cannot bound entities whose handler or [`stopped`](Entity::stopped) hook hangs, so
    /// give those a timeout. If the stopping entities of a host alone exceed its share for 10
    /// seconds, the host logs a warning, and the system's health is degraded.
    pub fn active_max(mut self, most: usize) -> Self {
        self.config.active_max = Some(most);
        self
    }

    /// Sets how many bytes the active entities may use together. The default is no limit.
    ///
    /// Entities report their memory through [`Entity::memory`], and actors through
    /// [`memory_of`](Self::memory_of). Like [`active_max`](Self::active_max), the limit cannot bound
    /// entities that are busy or still stopping.
    pub fn memory_max(mut self, bytes: u64) -> Self {
        self.config.memory_max = Some(bytes);
        self
    }

    /// Sets how many messages may wait for one entity. The default is 256.
    ///
    /// When the queue is full, the senders to that entity wait. Other senders do not.
    pub fn queue(mut self, messages: usize) -> Self {
        self.config.queue = messages;
        self
    }

    /// Sets how often one entity may fail within a period. The default is 5 times per minute.
    ///
    /// After one more failure, the entity rejects messages with [`TellError::Stopped`] for the
    /// length of that period. Other entities are not affected. Failures of reminders do not count.
    ///
    /// [`TellError::Stopped`]: treewarden_runtime::TellError::Stopped
    pub fn failures_max(mut self, failures: u32, within: Duration) -> Self {
        let within = capped(within);
        self.config.failures = FailureLimit { failures, within };
        self
    }

    /// Sets how many handlers of one host may be waiting at once. The default is 16384.
    ///
    /// Further entities run when a handler has finished.
    pub fn waiting_max(mut self, handlers: usize) -> Self {
        self.config.waiting_max = handlers;
        self
    }

    /// Sets the number of actors that run the entities. It must be a power of two.
    ///
    /// This is the number of processors that the entities can use. A handler that blocks its thread
    /// delays only the entities of its own host. The default is at least two per processor.
    pub fn hosts(mut self, hosts: usize) -> Self {
        self.config.hosts = hosts;
        self
    }

    /// Sets how long entities have to handle their accepted messages and stop when the tree stops.
    ///
    /// After this timeout, handlers are cancelled and the remaining messages become dead letters.
    /// The default is 10 seconds.
    pub fn shutdown_timeout(mut self, timeout: Duration) -> Self {
        self.config.shutdown = timeout;
        self
    }

    /// Sets a function that is called when this process gains or releases a shard.
    ///
    /// Use it, for example, to open a store with the shard's fencing token. It must not block.
    pub fn watch_shards(mut self, watch: impl Fn(ShardChange) + Send + Sync + 'static) -> Self {
        self.callbacks.watch_shards = Some(Arc::new(watch));
        self
    }

    /// Returns the handle of the entities, and the child that runs them under any supervisor.
    ///
    /// The child is a supervisor with one actor per [host](Self::hosts), and can be in one tree at
    /// a time. Messages are returned to their senders until it has started. If a setting is
    /// invalid, the start fails with a [`ConfigError`](crate::ConfigError).
    pub fn child(self) -> (Entities<E::Key, E::Msg>, Child) {
        self.build(None)
    }

    /// Rejects keys that are too long for the journal name `KIND/KEY` when a message is sent. Stored
    /// state survives a passivation, so this also sets the default idle time.
    #[doc(hidden)]
    pub fn with_journals(mut self) -> Self {
        self.config.idle_after = Some(Duration::from_secs(15 * 60));
        self.config.key_max = crate::key::text_max(&self.name);
        self
    }

    /// Sets how an operator's input becomes the text of a key, if keys stand for another type.
    #[doc(hidden)]
    pub fn normalize_keys(mut self, normalize: fn(&str) -> Option<String>) -> Self {
        self.config.normalize_key = normalize;
        self
    }

    /// Adds the limits of an app.
    #[doc(hidden)]
    pub fn protected(mut self, protection: Protection<E::Msg>) -> Self {
        self.callbacks.protection = Some(protection);
        self
    }

    /// Declares that the entities can have durable timers in these stores.
    #[cfg(feature = "persistence")]
    pub(crate) fn with_timers_in(mut self, store_of: Arc<crate::wake::StoreOf>) -> Self {
        let wake = move |entities| crate::wake::wake_in_all_stores(entities, store_of.clone());
        self.wake = Some(Arc::new(move |entities| Box::pin(wake(entities))));
        self
    }

    /// Returns whether a sharding must activate the entities that have durable timers.
    #[doc(hidden)]
    #[must_use]
    pub fn can_have_durable_timers(&self) -> bool {
        self.wake.is_some()
    }

    /// Applies `adjust` to each entity after it is created.
    pub(crate) fn adjusted(mut self, adjust: impl Fn(&mut E) + Send + Sync + 'static) -> Self {
        let factory = self.callbacks.factory;
        self.callbacks.factory = Arc::new(move |key| {
            let mut entity = factory(key);
            adjust(&mut entity);
            entity
        });
        self
    }

    /// Like [`child`](Self::child), for a sharded entity type. All shards are closed at first.
    #[doc(hidden)]
    pub fn child_with(
        self,
        remote: Arc<dyn RemoteShards<E::Key, E::Msg>>,
    ) -> (Entities<E::Key, E::Msg>, Child) {
        self.build(Some(remote))
    }

    /// Creates the handle, and a supervisor with one actor per host. `remote` reaches the shards on
    /// other nodes, and is `None` without sharding.
    fn build(
        self,
        remote: Option<Arc<dyn RemoteShards<E::Key, E::Msg>>>,
    ) -> (Entities<E::Key, E::Msg>, Child) {
        let Self {
            name,
            callbacks,
            config,
            wake,
        } = self;
        let wake = wake.filter(|_| remote.is_none());

        // This function cannot return an error, so the child reports it when it starts.
        if let Err(error) = config.check() {
            // The handle needs a valid configuration, although its hosts never start.
            let entities = Entities::new(name.clone(), &Config::default(), remote);
            let child = Child::custom(name, move |_| Err(Failure::permanent(error)));
            return (entities, child);
        }

        let entities = Entities::new(name.clone(), &config, remote);
        let shutdown = config.shutdown;
        let watchdog = callbacks
            .protection
            .and_then(|protection| protection.watchdog);
        let config = Arc::new(config);

        let is_registered = Arc::new(AtomicBool::new(false));
        let entities_for_hosts = entities.clone();
        let count = config.hosts;
        let hosts = PartitionSupervisor::new(name, count, move |number| {
            let entities = entities_for_hosts.clone();
            let callbacks = callbacks.clone();
            let config = config.clone();
            let is_registered = is_registered.clone();
            // The hosts start in order, so the last one finds the others running.
            let wake = wake.clone().filter(|_| number + 1 == count);
            let host = Child::actor(
                number.to_string(),
                move |init: Init<HostMessage<E::Key, E::Msg>>| {
                    let host = publish_host(&entities, number, &init).map(|()| {
                        let config = config.clone();
                        let place = (entities.clone(), number);
                        let host =
                            Host::new(run::<E>, init.myself(), place, config, callbacks.clone());
                        host.with_task(wake.as_ref().map(|wake| wake(entities.clone())))
                    });
                    // The metrics and actions cover the whole entity type, so only the first start
                    // of any host registers them.
                    if !is_registered.swap(true, Ordering::Relaxed) {
                        monitor::register(&entities, init.system());
                    }
                    async move { host }
                },
            );

            let host = match watchdog {
                Some(budget) => host.handler_budget(budget),
                None => host,
            };
            // The host drains in every stop, because its entities may wait for each other's replies.
            host.always_drain().shutdown(Shutdown::Timeout(shutdown))
        });

        // A host catches the failures of its entities, so this limits only the restarts of the
        // hosts themselves.
        let hosts = hosts.with(|hosts| hosts.intensity(4, Duration::from_secs(10)));
        (entities, hosts.child().into())
    }
}

/// Publishes the address of a host to senders. The address survives restarts of the host.
fn publish_host<K, M>(
    entities: &Entities<K, M>,
    number: usize,
    init: &Init<HostMessage<K, M>>,
) -> Result<(), Failure>
where
    K: crate::Key,
    M: Send + 'static,
{
    let known = &entities.inner.shared_hosts[number].host;
    if *known.get_or_init(|| init.myself()) == init.myself() {
        Ok(())
    } else {
        Err(Failure::permanent(format!(
            "the entity type {:?} is already in another tree; create a Kind for each tree",
            entities.kind()
        )))
    }
}

impl<E: Entity> Clone for Callbacks<E> {
    fn clone(&self) -> Self {
        Self {
            factory: self.factory.clone(),
            watch_shards: self.watch_shards.clone(),
            protection: self.protection,
        }
    }
}

impl<E: Entity> fmt::Debug for Kind<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Kind")
            .field("name", &self.name)
            .field("config", &self.config)
            .finish_non_exhaustive()
    }
}
