//! Reminders: messages to entities, later. They outlive the process, and wake whom they are for.
//!
//! All reminders of a kind are in one journal, so that none has to be looked for in those of entities that sleep. A persistent actor keeps them, and tells
//! an entity what is due. When the entity has handled it the reminder is gone; until then it is offered again. So it comes at least once, and a second time
//! after a failure, or if its entity is so busy that it has not been handled within 30 s.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what the user holds |
//! | `schedule` | which reminder is due when; no clock, no I/O |
//! | `record` | events and state, and their format |
//! | `keeper` | the actor |

mod keeper;
mod record;
mod schedule;

use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use treewarden_base::clock;
use treewarden_persistence::actor::{PersistentOptions, Snapshots, Stored};
use treewarden_persistence::{Journal, Store};
use treewarden_runtime::{ActorRef, AskError, Reply, System};
use treewarden_supervisor::Child;

use self::keeper::{Keeper, Order};
use crate::handle::Entities;
use crate::key::Key;

/// So many changes lie between two snapshots.
const SNAPSHOT_AFTER: u64 = 10_000;

/// Messages that entities get later, also if the process is started anew or the entity sleeps meanwhile.
///
/// `R` is what is written; the messages of the entities are made from it.
///
/// ```
/// use std::time::Duration;
/// use treewarden_entities::{Entity, EntityContext, Kind, Reminders};
/// use treewarden_persistence::actor::{CodecError, Stored};
/// use treewarden_persistence::{Store, storage::SimulatedDisk};
/// use treewarden_runtime::{Failure, System};
/// use treewarden_supervisor::Supervisor;
///
/// struct Trial;
///
/// enum Msg {
///     IsOver(Over),
/// }
///
/// /// What is written.
/// struct Over;
///
/// impl From<Over> for Msg {
///     fn from(over: Over) -> Self {
///         Msg::IsOver(over)
///     }
/// }
///
/// impl Entity for Trial {
///     type Key = String;
///     type Msg = Msg;
///     type Error = Failure;
///     async fn handle(&mut self, Msg::IsOver(_): Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
///         println!("the trial of {} is over", cx.key());
///         Ok(())
///     }
/// }
/// # impl Stored for Over {
/// #     fn format(&self) -> (&'static str, u32) { ("over", 1) }
/// #     fn encode(&self, _: &mut Vec<u8>) -> Result<(), CodecError> { Ok(()) }
/// #     fn decode(_: &str, _: u32, _: &[u8]) -> Result<Self, CodecError> { Ok(Over) }
/// # }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// # let store = Store::open(SimulatedDisk::seeded(1).storage()).await?;
/// let (trials, child) = Kind::new("trials", |_: &String| Trial).child();
/// let (reminders, keeper) = Reminders::new("trials", &store, &trials);
/// let tree = Supervisor::one_for_one("app").child(child).child(keeper).start(&System::new("shop")).await?;
///
/// const DAY: Duration = Duration::from_secs(24 * 3600);
/// reminders.set(&"alice".to_string(), "over", 30 * DAY, Over).await?; // durable from here on
/// # tree.shutdown().await;
/// # Ok(())
/// # }
/// ```
pub struct Reminders<K, R> {
    keeper: Arc<OnceLock<ActorRef<Order<K, R>>>>,
}

/// A reminder that is set.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reminder {
    /// The text of the key of its entity.
    pub key: String,
    /// Its name.
    pub name: String,
    /// When it is due.
    pub due: SystemTime,
}

impl<K: Key, R: Stored + Send + 'static> Reminders<K, R> {
    /// The reminders of a kind, and the child that keeps them. It belongs behind the child of the entities. Its journal is `$reminders/` and the name.
    ///
    /// If a key that was written cannot be [read](Key::parse) any more, its reminders wait, and the log says so.
    pub fn new<M>(name: &str, store: &Store, entities: &Entities<K, M>) -> (Self, Child)
    where
        M: From<R> + Send + 'static,
    {
        Self::new_by(clock::now, name, store, entities)
    }

    /// The same with another wall clock, for simulations. It says how much time has passed while the process was away.
    pub fn new_by<M>(
        wall_clock: fn() -> SystemTime,
        name: &str,
        store: &Store,
        entities: &Entities<K, M>,
    ) -> (Self, Child)
    where
        M: From<R> + Send + 'static,
    {
        let reminders = Self {
            keeper: Arc::default(),
        };
        let (known, entities) = (reminders.keeper.clone(), entities.clone());
        let (options, journal) = Self::kept(name, store);
        let child = options.child(format!("{name}-reminders"), &journal, move |init| {
            known.get_or_init(|| init.myself());
            let keeper = Keeper::new(entities.clone(), wall_clock);
            async move { Ok(keeper) }
        });
        (reminders, child)
    }

    /// The same outside a tree, for stores that come and go. The keeper runs until the future is dropped, which resolves if it ends before.
    #[doc(hidden)]
    pub fn spawn<M>(
        name: &str,
        store: &Store,
        entities: &Entities<K, M>,
        system: &System,
    ) -> (Self, impl Future<Output = ()> + Send + use<K, M, R>)
    where
        M: From<R> + Send + 'static,
    {
        struct KillOnDrop<M: Send + 'static>(ActorRef<M>);

        impl<M: Send + 'static> Drop for KillOnDrop<M> {
            fn drop(&mut self) {
                self.0.kill();
            }
        }

        let (options, journal) = Self::kept(name, store);
        let keeper = options.actor(Keeper::new(entities.clone(), clock::now), &journal);
        let running = KillOnDrop(system.spawn(keeper));
        let keeper = Arc::new(OnceLock::from(running.0.clone()));
        (Self { keeper }, async move {
            running.0.closed().await;
        })
    }

    fn kept<M>(name: &str, store: &Store) -> (PersistentOptions<Keeper<K, M, R>>, Journal)
    where
        M: From<R> + Send + 'static,
    {
        let snapshots = Snapshots::every(SNAPSHOT_AFTER).delete_events();
        (
            PersistentOptions::new().snapshots(snapshots),
            store.journal(format!("$reminders/{name}")),
        )
    }

    /// Has the entity with this key told `message` after `delay`. One with the same name for the same key is replaced.
    ///
    /// # Errors
    ///
    /// If it is not known to be durable. It may have been set all the same.
    pub async fn set(
        &self,
        key: &K,
        name: impl Into<String>,
        delay: Duration,
        message: R,
    ) -> Result<(), AskError> {
        let (key, name) = (key.clone(), name.into());
        let set = |reply| Order::Set {
            key,
            name,
            delay,
            message,
            reply,
        };
        self.ask(set).await
    }

    /// Cancels a reminder. `false`: there is none with this name.
    ///
    /// # Errors
    ///
    /// If that is not known to be durable.
    pub async fn cancel(&self, key: &K, name: impl Into<String>) -> Result<bool, AskError> {
        let (key, name) = (key.clone(), name.into());
        self.ask(|reply| Order::Cancel { key, name, reply }).await
    }

    /// Has the entity with this key awake after each start of the process, without waiting for a message: for those with something to do of their own.
    ///
    /// # Errors
    ///
    /// If that is not known to be durable.
    pub async fn remember(&self, key: &K) -> Result<(), AskError> {
        let key = key.clone();
        self.ask(|reply| Order::Remember(key, true, reply)).await
    }

    /// The opposite of [`remember`](Self::remember).
    ///
    /// # Errors
    ///
    /// If that is not known to be durable.
    pub async fn forget(&self, key: &K) -> Result<(), AskError> {
        let key = key.clone();
        self.ask(|reply| Order::Remember(key, false, reply)).await
    }

    /// All reminders that are set, those that are due first in front.
    ///
    /// # Errors
    ///
    /// If nobody answers.
    pub async fn pending(&self) -> Result<Vec<Reminder>, AskError> {
        self.ask(Order::Pending).await
    }

    async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(Reply<T>) -> Order<K, R>,
    ) -> Result<T, AskError> {
        match self.keeper.get() {
            Some(keeper) => keeper.ask(question).await,
            None => Err(AskError::Dead),
        }
    }
}

impl<K, R> Clone for Reminders<K, R> {
    fn clone(&self) -> Self {
        Self {
            keeper: self.keeper.clone(),
        }
    }
}

impl<K, R> fmt::Debug for Reminders<K, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Reminders")
            .field(&self.keeper.get())
            .finish()
    }
}
