//! Persistent entities: persistent actors that each have their own journal.

use std::future::Future;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_base::lease::Token;
use treewarden_persistence::Store;
use treewarden_persistence::actor::{
    EventSourced, Host, Persistent, PersistentOptions, Release, StateStored, Whole,
};
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{ActorId, Context, Failure, FailureHandle, Init};

use crate::actors::WholeActor;
use crate::key::{Key, ShardId};
use crate::key_type::KeyCheck;
use crate::kind::Kind;
use crate::light::{Driver, Services, Work};

impl<K: Key, A: EventSourced> Kind<WholeActor<K, Persistent<A>>> {
    /// Creates an entity type of [event-sourced](EventSourced) actors.
    ///
    /// An entity recovers its state when it is activated, in this process or in a later one.
    /// `factory` creates an incarnation, and the state comes from the journal.
    ///
    /// The journal of the key `alice` of the type `carts` is `carts/alice`. That name is limited to
    /// 1024 bytes, and messages for a longer key are rejected.
    ///
    /// An entity is not activated if its journal was written with another persistence model, or if
    /// `K` would hide entities that were stored with [another key type](Key::encoding).
    ///
    /// # Memory
    ///
    /// The entity runs in its [host](Self::hosts), without a task or a mailbox, and takes about 350
    /// bytes beyond its state while it is idle. A handler that blocks its thread therefore delays
    /// the other entities of that host.
    ///
    /// The entity gets a task and a mailbox, and takes about 2 KB until it is passivated, once it
    /// uses its address. It does so if the factory keeps its [`Init`] or [`Init::myself`], if it
    /// has durable `Timers`, or if a handler uses the timers, monitors, streams, tasks or stash of
    /// [`Effects::context`](treewarden_persistence::actor::Effects::context). An entity whose
    /// restart after a crash has failed also gets a task.
    ///
    /// An entity is not passivated while it waits for a durable timer. After a restart or a move, it
    /// is activated without a message, which needs [`Key::parse`].
    ///
    /// # Examples
    ///
    /// ```
    /// use treewarden_entities::Kind;
    /// use treewarden_persistence::actor::{CodecError, Effects, EventSourced, Stored};
    /// use treewarden_persistence::{Store, storage::SimulatedDisk};
    /// use treewarden_runtime::{Failure, Reply, System};
    /// use treewarden_supervisor::Supervisor;
    ///
    /// struct Account;
    ///
    /// enum Msg {
    ///     Pay(u64, Reply<u64>),
    /// }
    ///
    /// struct Paid(u64);
    ///
    /// impl EventSourced for Account {
    ///     type Msg = Msg;
    ///     type Event = Paid;
    ///     type State = u64;
    ///     type Error = Failure;
    ///
    ///     fn apply(balance: &mut u64, event: &Paid) {
    ///         *balance += event.0;
    ///     }
    ///
    ///     async fn handle(&mut self, msg: Msg, _balance: &u64, cx: &mut Effects<'_, Self>) -> Result<(), Failure> {
    ///         let Msg::Pay(cents, reply) = msg;
    ///         cx.persist(Paid(cents));
    ///         cx.reply_with(reply, |balance| *balance); // when the event is durable
    ///         Ok(())
    ///     }
    /// }
    /// # impl Stored for Paid {
    /// #     fn format(&self) -> (&'static str, u32) { ("paid", 1) }
    /// #     fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> { into.extend(self.0.to_le_bytes()); Ok(()) }
    /// #     fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> { Ok(Self(u64::from_le_bytes(bytes.try_into()?))) }
    /// # }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let storage = SimulatedDisk::seeded(1).storage();
    /// let store = Store::open(storage).await?; // Files::at("data"), for example
    /// let kind = Kind::persistent("accounts", &store, |_iban: String, _init| async { Ok(Account) });
    /// let (accounts, child) = kind.child();
    /// let tree = Supervisor::one_for_one("app").child(child).start(&System::new("bank")).await?;
    ///
    /// let alice = "alice".to_string();
    /// assert_eq!(accounts.ask(&alice, |reply| Msg::Pay(500, reply)).await?, 500);
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "persistence")]
    pub fn persistent<F, Fut>(name: impl Into<Arc<str>>, store: &Store, factory: F) -> Self
    where
        F: Fn(K, Init<A::Msg>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        Self::persistent_with(name, store, PersistentOptions::new(), factory)
    }

    /// Like [`persistent`](Self::persistent), with options such as snapshots.
    #[cfg(feature = "persistence")]
    pub fn persistent_with<F, Fut>(
        name: impl Into<Arc<str>>,
        store: &Store,
        options: PersistentOptions<A>,
        factory: F,
    ) -> Self
    where
        F: Fn(K, Init<A::Msg>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let store = store.clone();
        let stores = move |_, _| std::future::ready(Ok(store.clone()));
        Self::durable(name.into(), stores, false, options, factory)
    }

    /// Like [`persistent_with`](Self::persistent_with), with a store for each shard.
    ///
    /// Open each store with the owner's [fencing
    /// token](treewarden_persistence::StoreOptions::token), so that a former owner cannot write.
    /// `stores` is called at each activation, so it should cache the stores that it has opened.
    /// Without a sharding, it is also called for all shards at the start, to find the durable timers.
    #[cfg(feature = "persistence")]
    pub fn persistent_in<S, Opening, F, Fut>(
        name: impl Into<Arc<str>>,
        stores: S,
        options: PersistentOptions<A>,
        factory: F,
    ) -> Self
    where
        S: Fn(ShardId, Token) -> Opening + Send + Sync + 'static,
        Opening: Future<Output = Result<Store, Failure>> + Send + 'static,
        F: Fn(K, Init<A::Msg>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        Self::durable(name.into(), stores, true, options, factory)
    }

    /// `by_shard` is whether `stores` can return different stores for different shards.
    fn durable<S, Opening, F, Fut>(
        name: Arc<str>,
        stores: S,
        by_shard: bool,
        options: PersistentOptions<A>,
        factory: F,
    ) -> Self
    where
        S: Fn(ShardId, Token) -> Opening + Send + Sync + 'static,
        Opening: Future<Output = Result<Store, Failure>> + Send + 'static,
        F: Fn(K, Init<A::Msg>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let kind = name.clone();
        // With `by_shard`, the check also rejects a key type that maps a stored key to another
        // shard, because the entity would then search for its journal in the wrong store.
        let check = Arc::new(KeyCheck::new(name.clone(), by_shard));
        let options = Arc::new(options);
        let stores = Arc::new(stores);
        let of_timers = stores.clone();

        // This runs at each start of an entity's actor. The factory is called at once, but its
        // future is polled only after the store has passed the check of the key type.
        let make = move |key: K, token, init| -> crate::actors::Making<Persistent<A>> {
            let journal = match journal_name(&kind, &key.text()) {
                Ok(journal) => journal,
                Err(failure) => return Box::pin(std::future::ready(Err(failure))),
            };

            let opening = stores(ShardId::of(&key), token);
            let options = options.clone();
            let making = factory(key.clone(), init);
            let check = check.clone();

            Box::pin(async move {
                let store = opening.await?;
                check.run::<K, A::Event>(&store, &key).await?;
                let actor = making.await.map_err(Into::into)?;
                Ok(Persistent::new(actor, store.journal(journal), options))
            })
        };

        // `InHost` lets the actors run in their hosts, without a task of their own. `with_journals`
        // rejects a key that is too long for a journal name when a message is sent.
        Self::made_by(name, Arc::new(make), Some(&InHost))
            .with_journals()
            .with_timers_in(Arc::new(move |shard, token| {
                Box::pin(of_timers(shard, token))
            }))
    }
}

impl<K: Key, A: StateStored> Kind<WholeActor<K, Persistent<Whole<A>>>> {
    /// Creates an entity type of actors that store their [whole state](StateStored).
    ///
    /// In all other respects, this is like [`persistent`](Self::persistent).
    #[cfg(feature = "persistence")]
    pub fn state_stored<F, Fut>(name: impl Into<Arc<str>>, store: &Store, factory: F) -> Self
    where
        F: Fn(K, Init<A::Msg>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        Self::persistent_with(name, store, PersistentOptions::whole(), move |key, init| {
            let making = factory(key, init);
            async move { making.await.map(Whole) }
        })
    }

    /// Like [`state_stored`](Self::state_stored), with a store for each shard. See
    /// [`persistent_in`](Self::persistent_in).
    #[cfg(feature = "persistence")]
    pub fn state_stored_in<S, Opening, F, Fut>(
        name: impl Into<Arc<str>>,
        stores: S,
        factory: F,
    ) -> Self
    where
        S: Fn(ShardId, Token) -> Opening + Send + Sync + 'static,
        Opening: Future<Output = Result<Store, Failure>> + Send + 'static,
        F: Fn(K, Init<A::Msg>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        Self::persistent_in(
            name,
            stores,
            PersistentOptions::whole(),
            move |key, init| {
                let making = factory(key, init);
                async move { making.await.map(Whole) }
            },
        )
    }
}

/// Returns the name of an entity's journal.
pub(crate) fn journal_name(kind: &str, key: &str) -> Result<String, Failure> {
    let key_max = crate::key::text_max(kind);
    // A journal's name has this limit, whether or not the sender has checked the key.
    if key.len() > key_max {
        let error = format!("the key is longer than the limit of {key_max} bytes");
        return Err(Failure::permanent(error));
    }
    Ok(format!("{kind}/{key}"))
}

/// Blames a failed start on the store if it was revoked. Its data can then look damaged, which
/// would take the entity down.
pub(crate) fn start_failure(store: &Store, failure: Failure) -> Failure {
    store
        .revocation()
        .map_or(failure, |error| error.clone().into())
}

/// Runs persistent actors in the hosts of their entities.
struct InHost;

impl<A: EventSourced> Driver<Persistent<A>> for InHost {
    fn start<'a>(
        &self,
        actor: &'a mut Persistent<A>,
        mut services: Services<'a, Persistent<A>>,
    ) -> Work<'a> {
        Box::pin(async move {
            let started = actor.start_in(&mut services).await;
            started.map_err(|failure| start_failure(actor.store(), failure))
        })
    }

    fn handle<'a>(
        &self,
        actor: &'a mut Persistent<A>,
        msg: A::Msg,
        mut services: Services<'a, Persistent<A>>,
    ) -> Work<'a> {
        Box::pin(async move { actor.handle_in(msg, &mut services).await })
    }

    fn stop<'a>(&self, actor: &'a mut Persistent<A>) -> BoxFuture<'a, ()> {
        Box::pin(actor.settled())
    }

    fn check(&self, actor: &mut Persistent<A>) -> Result<(), Failure> {
        actor.check()
    }

    fn is_outdated(&self, actor: &Persistent<A>) -> bool {
        actor.store().is_outdated()
    }

    fn has_store_failed(&self, actor: &Persistent<A>) -> bool {
        actor.store().has_failed()
    }

    fn has_durable_timers(&self, actor: &Persistent<A>, id: ActorId) -> bool {
        actor.store().has_timers_of(id)
    }

    fn report_to(&self, actor: &mut Persistent<A>, incarnation: FailureHandle<A::Msg>) {
        actor.report_to(incarnation);
    }
}

impl<A: EventSourced> Host<A> for Services<'_, Persistent<A>> {
    fn context(&mut self) -> &mut Context<Persistent<A>> {
        Services::context(self)
    }

    fn take_message(&mut self) -> Travelling {
        Services::take_message(self)
    }

    fn is_stopping(&self) -> bool {
        Services::is_stopping(self)
    }

    fn run(&mut self, release: Release) {
        self.run_in_background(release);
    }
}
