//! [`Kind`]: how entities of one type are made and kept, and how they come into a tree.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use treewarden_base::lease::Token;
use treewarden_runtime::{Failure, Init};
use treewarden_supervisor::{Child, PartitionSupervisor, Shutdown};

use crate::config::Config;
use crate::entity::Entity;
use crate::failures::FailureLimit;
use crate::handle::Entities;
use crate::host::{Host, Order, run};
use crate::key::ShardId;
use crate::plumbing::Elsewhere;
use crate::seen;

/// Entities of one type: how one is made, when it sleeps, and how much it may fail.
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
///     .awake_max(1_000_000)
///     .child();
/// # drop((carts, child));
/// ```
#[must_use = "a kind does nothing until its child is in a tree"]
pub struct Kind<E: Entity> {
    name: Arc<str>,
    behaviour: Behaviour<E>,
    config: Config,
}

type Factory<E> = Arc<dyn Fn(&<E as Entity>::Key) -> E + Send + Sync>;
type ShardWatcher = Arc<dyn Fn(ShardChange) + Send + Sync>;

/// What the user's functions do.
pub(crate) struct Behaviour<E: Entity> {
    /// Makes an entity when its first message comes.
    pub(crate) factory: Factory<E>,
    pub(crate) watch_shards: Option<ShardWatcher>,
}

/// A shard has come to this process, or has gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ShardChange {
    /// It is here, and its first message has not been handled yet.
    Opened {
        /// Which one.
        shard: ShardId,
        /// By which right.
        token: Token,
    },
    /// It has been given up: none of its entities is awake here any more.
    Closed {
        /// Which one.
        shard: ShardId,
    },
}

impl<E: Entity> Kind<E> {
    /// Entities with this name in paths, logs and figures. `factory` makes one when its first message comes: it has to be quick, and what takes time belongs
    /// into [`Entity::started`].
    pub fn new(
        name: impl Into<Arc<str>>,
        factory: impl Fn(&E::Key) -> E + Send + Sync + 'static,
    ) -> Self {
        Self {
            name: name.into(),
            behaviour: Behaviour {
                factory: Arc::new(factory),
                watch_shards: None,
            },
            config: Config::default(),
        }
    }

    /// How long an entity stays awake when nobody needs it; up to a quarter longer, since they are looked at now and then. `None`: for ever. Default: 15
    /// minutes.
    pub fn idle_after(mut self, idle: impl Into<Option<Duration>>) -> Self {
        self.config.idle_after = idle.into();
        self
    }

    /// How many may be awake in this process. Of more, those sleep that are needed least; one that is busy never does, so there may be more for a
    /// moment. Each host has its part of the number. Default: no limit.
    pub fn awake_max(mut self, most: usize) -> Self {
        self.config.awake_max = Some(most);
        self
    }

    /// How many bytes they may take together, as [`Entity::memory`] says, or [`memory_of`](Self::memory_of) for actors. Default: no limit.
    pub fn memory_max(mut self, bytes: u64) -> Self {
        self.config.memory_max = Some(bytes);
        self
    }

    /// How many messages may wait for one entity. Then its senders wait, and those of others do not. Default: 256.
    pub fn queue(mut self, messages: usize) -> Self {
        self.config.queue = messages;
        self
    }

    /// How often one entity may fail within this time. One more, and its messages are handed back for as long ([`TellError::Stopped`]); others do not
    /// notice. Default: 5 times in a minute.
    ///
    /// [`TellError::Stopped`]: treewarden_runtime::TellError::Stopped
    pub fn failures_max(mut self, failures: u32, within: Duration) -> Self {
        self.config.failures = FailureLimit { failures, within };
        self
    }

    /// How many handlers of one host may wait for something at once; further entities wait for their turn. Default: 16384.
    pub fn waiting_max(mut self, handlers: usize) -> Self {
        self.config.waiting_max = handlers;
        self
    }

    /// In how many actors the entities live. It is how many processors they can keep busy, and how many do not feel a handler that blocks its thread. A
    /// power of two. Default: at least two for each processor.
    pub fn hosts(mut self, hosts: usize) -> Self {
        self.config.hosts = hosts;
        self
    }

    /// How long entities have to finish what they have accepted and to end, when the tree stops. What is left then is cut off, and its messages are dead
    /// letters. Default: 10 seconds.
    pub fn shutdown_timeout(mut self, timeout: Duration) -> Self {
        self.config.shutdown = timeout;
        self
    }

    /// Calls a function when a shard has come to this process or has gone, for example to open a store by its token. It must not block.
    pub fn watch_shards(mut self, watch: impl Fn(ShardChange) + Send + Sync + 'static) -> Self {
        self.behaviour.watch_shards = Some(Arc::new(watch));
        self
    }

    /// The entities, and the child that runs them, for any supervisor. Messages are handed back until it has started.
    ///
    /// The child is a supervisor with one actor for each [host](Self::hosts). It belongs into one tree at a time. If a setting makes no sense, its start
    /// fails and says which.
    pub fn child(self) -> (Entities<E::Key, E::Msg>, Child) {
        self.build(None)
    }

    /// Rejects keys that are too long for the journal name `KIND/KEY` when a message is sent.
    #[doc(hidden)]
    pub fn with_journals(mut self) -> Self {
        self.config.key_max = crate::key::text_max(&self.name);
        self
    }

    /// Has each entity changed when it was made.
    pub(crate) fn adjusted(mut self, adjust: impl Fn(&mut E) + Send + Sync + 'static) -> Self {
        let factory = self.behaviour.factory;
        self.behaviour.factory = Arc::new(move |key| {
            let mut entity = factory(key);
            adjust(&mut entity);
            entity
        });
        self
    }

    /// The same for entities that live on several nodes. None of the shards is here before somebody says so.
    #[doc(hidden)]
    pub fn child_with(
        self,
        elsewhere: Arc<dyn Elsewhere<E::Key, E::Msg>>,
    ) -> (Entities<E::Key, E::Msg>, Child) {
        self.build(Some(elsewhere))
    }

    fn build(
        self,
        elsewhere: Option<Arc<dyn Elsewhere<E::Key, E::Msg>>>,
    ) -> (Entities<E::Key, E::Msg>, Child) {
        let Self {
            name,
            behaviour,
            config,
        } = self;
        if let Err(error) = config.check() {
            let entities = Entities::new(name.clone(), &Config::default(), elsewhere);
            let child = Child::custom(name, move |_| Err(Failure::permanent(error)));
            return (entities, child);
        }
        let entities = Entities::new(name.clone(), &config, elsewhere);
        let shutdown = config.shutdown;
        let (config, is_shown) = (Arc::new(config), Arc::new(AtomicBool::new(false)));
        let (known, count) = (entities.clone(), config.hosts);
        let hosts = PartitionSupervisor::new(name, count, move |number| {
            let (entities, behaviour) = (known.clone(), behaviour.clone());
            let (config, is_shown) = (config.clone(), is_shown.clone());
            let host = Child::actor(
                number.to_string(),
                move |init: Init<Order<E::Key, E::Msg>>| {
                    let host = make_known(&entities, number, &init).map(|()| {
                        let (entities, config) = (entities.clone(), config.clone());
                        let place = (entities, number);
                        Host::new(run::<E>, init.myself(), place, config, behaviour.clone())
                    });
                    if !is_shown.swap(true, Ordering::Relaxed) {
                        seen::show(&entities, init.system());
                    }
                    async move { host }
                },
            );
            // Its entities can have answers to wait for from each other.
            host.drain(true).shutdown(Shutdown::Timeout(shutdown))
        });
        let hosts = hosts.with(|hosts| hosts.intensity(4, Duration::from_secs(10)));
        (entities, hosts.child().into())
    }
}

/// Has senders know the host. Its address stays the same when it is started again.
fn make_known<K, M>(
    entities: &Entities<K, M>,
    number: usize,
    init: &Init<Order<K, M>>,
) -> Result<(), Failure>
where
    K: crate::Key,
    M: Send + 'static,
{
    let known = &entities.inner.stations[number].host;
    match *known.get_or_init(|| init.myself()) == init.myself() {
        true => Ok(()),
        false => Err(Failure::permanent(format!(
            "the entities {:?} are in another tree already: make a Kind for each tree",
            entities.kind()
        ))),
    }
}

impl<E: Entity> Clone for Behaviour<E> {
    fn clone(&self) -> Self {
        Self {
            factory: self.factory.clone(),
            watch_shards: self.watch_shards.clone(),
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
