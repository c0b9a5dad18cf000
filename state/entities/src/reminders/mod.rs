//! Durable reminders: messages that are delivered to entities at a later time.
//!
//! One journal holds the reminders of an entity type, so that no passivated entity has to be read
//! to find them. A scheduler actor keeps them in memory and drives a sans-I/O state machine. A
//! reminder is removed when the receipt of its message reports that the entity has handled it.

mod check;
mod journal;
mod log;
mod machine;
mod monitor;
mod outcomes;
mod record;
mod scheduler;
mod table;
#[cfg(test)]
mod tests;

use std::fmt;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use treewarden_base::clock;
use treewarden_persistence::Store;
use treewarden_persistence::actor::Stored;
use treewarden_runtime::{ActorRef, AskError, Reply, System};
use treewarden_supervisor::Child;

pub use self::check::ReminderCheck;
pub(crate) use self::monitor::Monitor;
use self::outcomes::Outcomes;
use self::record::Record;
use self::scheduler::{Command, KillOnDrop, Scheduler};
use crate::handle::Entities;
use crate::key::Key;

/// Durable timers that deliver a message to an entity, and activate the entity if necessary.
///
/// A reminder survives passivation and restarts of the process. `R` is the type that is stored, and
/// the entity's message is converted from it. The key type must implement [`Key::parse`].
///
/// # Delivery
///
/// A reminder has at most one delivery in flight, however long its entity is busy. It is delivered
/// again only if its handler fails, or if the process or the store fails before the success is
/// recorded. For a persistent entity, success means that the resulting events are durable.
///
/// After a failure, the reminder is retried after one second. The pause doubles up to one hour.
/// After 16 attempts, about four hours, the reminder becomes a [dead letter](Self::dead_letters).
/// These failures do not count toward the entity's [limit](crate::Kind::failures_max).
///
/// # Errors of changes
///
/// A method that changes reminders returns when the change is durable. After
/// [`AskError::TooLarge`], [`AskError::NotEncoded`] or an error that is
/// [safe to retry](AskError::is_safe_to_retry), nothing was changed. After any other error, the
/// change may have taken effect. While the disk is full, changes fail with [`AskError::Refused`].
///
/// # Examples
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
/// /// The stored form of the reminder.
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
/// let (reminders, scheduler) = Reminders::new("trials", &store, &trials);
/// let tree = Supervisor::one_for_one("app").child(child).child(scheduler).start(&System::new("shop")).await?;
///
/// const DAY: Duration = Duration::from_secs(24 * 3600);
/// reminders.set(&"alice".to_string(), "over", 30 * DAY, Over).await?; // now durable
/// # tree.shutdown().await;
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../docs/reminders.md")]
#[cfg(feature = "persistence")]
pub struct Reminders<K, R> {
    scheduler: Arc<OnceLock<ActorRef<Command>>>,
    check: ReminderCheck,
    types: PhantomData<fn(K, R)>,
}

/// A description of a stored reminder.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[cfg(feature = "persistence")]
pub struct Reminder {
    /// The [text](Key::text) of its entity's key.
    pub key: String,
    /// Its name.
    pub name: String,
    /// The time of its next delivery. For a dead letter, the time of its last failure.
    pub due: SystemTime,
    /// The number of its deliveries that have failed.
    pub failures: u32,
}

impl<K: Key, R: Stored + Send + 'static> Reminders<K, R> {
    /// Creates the reminders for `entities`, and the child that delivers them.
    ///
    /// Add the child to the tree after the child of the entities. The reminders are stored in the
    /// journal `$reminders/NAME`.
    pub fn new<M>(name: &str, store: &Store, entities: &Entities<K, M>) -> (Self, Child)
    where
        M: From<R> + Send + 'static,
    {
        Self::with_clock(clock::now, name, store, entities)
    }

    /// Like [`new`](Self::new), with another wall clock, for simulations.
    ///
    /// The wall clock determines how much time has passed while the process was not running.
    pub fn with_clock<M>(
        wall_clock: fn() -> SystemTime,
        name: &str,
        store: &Store,
        entities: &Entities<K, M>,
    ) -> (Self, Child)
    where
        M: From<R> + Send + 'static,
    {
        let (reminders, outcomes) = Self::unstarted(name, store, entities);
        let address = reminders.scheduler.clone();
        let entities = entities.clone();
        let child = Child::actor(format!("{name}-reminders"), move |init| {
            address.get_or_init(|| init.myself());
            let entities = entities.clone();
            let outcomes = outcomes.clone();
            std::future::ready(Ok(Scheduler::<K, M, R>::new(
                entities, outcomes, wall_clock,
            )))
        });
        (reminders, child)
    }

    /// Runs the scheduler outside a tree, for the store of a range.
    ///
    /// The scheduler runs until the future is dropped. The future resolves if it stops earlier.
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
        let (reminders, outcomes) = Self::unstarted(name, store, entities);
        let scheduler = Scheduler::<K, M, R>::new(entities.clone(), outcomes.clone(), clock::now);
        // The path groups the schedulers on the dashboard. They need no entry in the registry.
        static SPAWNED: AtomicU64 = AtomicU64::new(1);
        let number = SPAWNED.fetch_add(1, Ordering::Relaxed);
        let path = format!("$reminders/{name}#{number}");
        let scheduler = system.spawn_named(&*path, scheduler);
        let scheduler = scheduler.expect("the number makes the name unique");
        system.registry().unregister(&path);
        scheduler.leave_stop_to_owner();
        let running = KillOnDrop(scheduler, outcomes);
        reminders.scheduler.get_or_init(|| running.0.clone());
        (reminders, async move {
            running.0.closed().await;
            drop(running);
        })
    }

    fn unstarted<M>(name: &str, store: &Store, entities: &Entities<K, M>) -> (Self, Arc<Outcomes>) {
        let reminders = Self {
            scheduler: Arc::default(),
            check: ReminderCheck::new(entities),
            types: PhantomData,
        };
        let journal = store.journal(format!("$reminders/{name}"));
        (reminders, Arc::new(Outcomes::new(journal)))
    }

    /// Schedules `message` for the entity with this key, to be delivered after `delay`.
    ///
    /// This replaces a reminder with the same key and name. The replaced reminder is not delivered
    /// any more, even if its message is already in the entity's queue.
    ///
    /// # Errors
    ///
    /// - [`AskError::TooLarge`] if the key is too long for the entity type, or if the key, name and
    ///   message together exceed 16 MiB less 1 KiB.
    /// - [`AskError::NotEncoded`] if the message fails to encode or to decode again, or if
    ///   [`Key::parse`] does not restore the key. The log has the cause.
    /// - The [errors of all changes](Self#errors-of-changes).
    pub async fn set(
        &self,
        key: &K,
        name: impl Into<String>,
        delay: Duration,
        message: R,
    ) -> Result<(), AskError> {
        let key = self.check.key(key)?;
        let name = name.into();
        let bytes = self.check.message(&key, &name, &message)?;
        let record = Record::new(&key, &name, message.format(), &bytes);
        self.ask(|reply| Command::Set(record, delay, reply)).await
    }

    /// Removes a reminder or a dead letter.
    ///
    /// Returns `true` if the reminder will not be delivered, even if its message is already in the
    /// entity's queue. Returns `false` if there is no such reminder, or if its handler has already
    /// started. In that case the reminder is not retried if the handler fails.
    ///
    /// # Errors
    ///
    /// See the [errors of all changes](Self#errors-of-changes).
    pub async fn cancel(&self, key: &K, name: impl Into<String>) -> Result<bool, AskError> {
        let key = key.text().into_owned();
        let name = name.into();
        self.ask(|reply| Command::Cancel(key, name, reply)).await
    }

    /// Removes all reminders and dead letters of an entity, and [forgets](Self::forget) it. Returns
    /// the number of reminders. Call it when you delete the entity.
    ///
    /// A reminder that is already in the entity's queue is not delivered. The call searches all
    /// reminders of the journal, so its duration grows with their number.
    ///
    /// # Errors
    ///
    /// See the [errors of all changes](Self#errors-of-changes).
    pub async fn cancel_all(&self, key: &K) -> Result<usize, AskError> {
        let key = key.text().into_owned();
        self.ask(|reply| Command::CancelAll(key, reply)).await
    }

    /// Deletes the records of all finished reminders from the journal. Call it before
    /// [`Store::purge`], which removes their bytes from the disk.
    ///
    /// # Errors
    ///
    /// See the [errors of all changes](Self#errors-of-changes).
    pub async fn purge(&self) -> Result<(), AskError> {
        self.ask(Command::Purge).await
    }

    /// Activates the entity with this key after each start of the process, without a message.
    ///
    /// Use this for entities that do background work.
    ///
    /// # Errors
    ///
    /// Returns the same errors for the key as [`set`](Self::set).
    pub async fn remember(&self, key: &K) -> Result<(), AskError> {
        let key = self.check.key(key)?;
        self.ask(|reply| Command::Remember(key, true, reply)).await
    }

    /// Reverses [`remember`](Self::remember).
    ///
    /// # Errors
    ///
    /// See the [errors of all changes](Self#errors-of-changes).
    pub async fn forget(&self, key: &K) -> Result<(), AskError> {
        let key = key.text().into_owned();
        self.ask(|reply| Command::Remember(key, false, reply)).await
    }

    /// Returns the reminders that have not been handled, earliest first, without the dead letters.
    ///
    /// # Errors
    ///
    /// Returns an error if the scheduler is not running.
    pub async fn pending(&self) -> Result<Vec<Reminder>, AskError> {
        self.ask(Command::Pending).await
    }

    /// Returns the reminders that have failed too often, oldest first.
    ///
    /// They stay in the journal, and the node's health is degraded, until they are
    /// [retried](Self::retry_dead_letters), [cancelled](Self::cancel) or [replaced](Self::set).
    ///
    /// # Errors
    ///
    /// Returns an error if the scheduler is not running.
    pub async fn dead_letters(&self) -> Result<Vec<Reminder>, AskError> {
        self.ask(Command::DeadLetters).await
    }

    /// Schedules all dead letters for immediate delivery, and returns their number.
    ///
    /// # Errors
    ///
    /// See the [errors of all changes](Self#errors-of-changes).
    pub async fn retry_dead_letters(&self) -> Result<usize, AskError> {
        self.ask(Command::RetryDead).await
    }

    async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(Reply<T>) -> Command,
    ) -> Result<T, AskError> {
        match self.scheduler.get() {
            Some(scheduler) => scheduler.ask(question).await,
            None => Err(AskError::Dead),
        }
    }
}

impl<K, R> Clone for Reminders<K, R> {
    fn clone(&self) -> Self {
        Self {
            scheduler: self.scheduler.clone(),
            check: self.check.clone(),
            types: PhantomData,
        }
    }
}

impl<K, R> fmt::Debug for Reminders<K, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Reminders")
            .field(&self.scheduler.get())
            .finish()
    }
}
