//! [`ShardedReminders`]: reminders that are kept in the store of their entity's range.
//!
//! Each range that has had a reminder has a scheduler on its owner. Commands are idempotent, so
//! they are retried while the range moves.

use std::collections::HashMap;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage};
use treewarden_entities::internal::ReminderCheck;
use treewarden_entities::{Entities, Reminders, ShardId};
use treewarden_persistence::actor::Stored;
use treewarden_runtime::{Actor, AskError, Context, Failure, Reply};
use treewarden_supervisor::Child;

use crate::kind::RemoteKey;
use crate::state::NodeState;
use crate::stores::Stores;
use crate::table::Range;

/// The first pause between two attempts.
const BACKOFF_MIN: Duration = Duration::from_millis(2);
/// The longest pause between two attempts.
const BACKOFF_MAX: Duration = Duration::from_millis(100);

/// [`Reminders`] for sharded entities, which can be set from any node. Create them with
/// [`Sharding::reminders`](crate::Sharding::reminders). Clones share the same reminders.
///
/// Each call returns when its change is durable. It fails if no owner has confirmed the change
/// within the [delivery timeout](crate::ShardingConfig::delivery_timeout). The change may then have
/// taken effect, and a retry is safe.
pub struct ShardedReminders<K, R>(Arc<Schedulers<K, R>>);

struct Schedulers<K, R> {
    state: Arc<NodeState>,
    target: String,
    check: ReminderCheck,
    /// The latest scheduler of each range on this node. That of a range that has moved rejects
    /// commands.
    here: Mutex<HashMap<Range, OnDemand<K, R>>>,
}

/// A scheduler that starts with its first command.
struct OnDemand<K, R> {
    demand: Arc<Notify>,
    started: watch::Receiver<Option<Reminders<K, R>>>,
}

/// New variants go to the end.
#[derive(Clone, Serialize, Deserialize)]
enum Command {
    Set {
        name: String,
        delay: Duration,
        format: (String, u32),
        message: Vec<u8>,
    },
    Cancel(String),
    Remember,
    Forget,
    CancelAll,
}

/// The failure of one attempt to execute a command.
enum Failed {
    ForNow(String),
    Permanently(Failure),
}

#[derive(Serialize, Deserialize)]
struct Request<K>(K, Command, Reply<Result<bool, String>>);

impl<K: RemoteKey> RemoteMessage for Request<K> {
    const NAME: &'static str = "treewarden/reminders";
    const VERSION: u32 = 1;
}

impl<K: RemoteKey, R: Stored + Send + 'static> ShardedReminders<K, R> {
    /// Creates the reminders of an entity type, and registers a scheduler as background work of
    /// each range. The returned child executes the commands of other nodes.
    pub(crate) fn new<M>(
        state: Arc<NodeState>,
        entities: &Entities<K, M>,
        stores: &Stores,
    ) -> (Self, Child)
    where
        M: From<R> + Send + 'static,
    {
        let kind = entities.kind();
        let schedulers = Arc::new(Schedulers {
            target: format!("sharding/{}/{kind}/reminders", state.config.name),
            state,
            check: ReminderCheck::new(entities),
            here: Mutex::default(),
        });

        let all = schedulers.clone();
        let entities = entities.clone();
        stores.for_each_range(format!("the reminders of {kind}"), move |range, store| {
            let demand = Arc::new(Notify::new());
            let (start, started) = watch::channel(None);
            let on_demand = OnDemand {
                demand: demand.clone(),
                started,
            };
            let mut here = all.here.locked();
            // The first scheduler registers the metrics, so it starts even without a reminder.
            let is_first = here.is_empty();
            here.insert(Range(range), on_demand);
            drop(here);

            let entities = entities.clone();
            let state = all.state.clone();
            async move {
                let kind = entities.kind();
                let system = state.node.system();
                // A range that has never had a reminder needs no scheduler until a command arrives.
                if !is_first && store.journal(format!("$reminders/{kind}")).last_sequence() == 0 {
                    demand.notified().await;
                }
                let (scheduler, running) = Reminders::spawn(kind, &store, &entities, system);
                start.send_replace(Some(scheduler));
                running.await;
                // An error makes `Stores` start this work again, whereas `Ok` would finish it.
                Err(Failure::msg("the scheduler has stopped"))
            }
        });

        let all = schedulers.clone();
        let child = Child::actor(format!("{kind}-reminders"), move |init| {
            let exposed = all.state.node.expose(&all.target, &init.myself());
            let server = exposed.map(|()| Server(all.clone()));
            async move { Ok(server?) }
        });
        (Self(schedulers), child)
    }

    pub(crate) fn erased(&self) -> Arc<dyn AnyReminders> {
        self.0.clone()
    }

    /// Sends `message` to the entity after `delay`, at least once. It replaces a reminder with the
    /// same key and name.
    ///
    /// # Errors
    ///
    /// Returns an error at once if the key or the message is too large or cannot be encoded, as
    /// [`Reminders::set`] does. Also returns an error if the
    /// change was not confirmed in time.
    pub async fn set(
        &self,
        key: &K,
        name: impl Into<String>,
        delay: Duration,
        message: R,
    ) -> Result<(), Failure> {
        let name = name.into();
        let check = &self.0.check;
        let bytes = check.message(&check.key(key)?, &name, &message)?;
        let (format, version) = message.format();
        let command = Command::Set {
            name,
            delay,
            format: (format.into(), version),
            message: bytes,
        };
        self.0.command(key, command).await.map(drop)
    }

    /// Cancels a reminder. Returns `false` if there was none with this name, which includes the
    /// case that an attempt whose reply was lost has cancelled it.
    ///
    /// # Errors
    ///
    /// Returns an error if the change was not confirmed in time.
    pub async fn cancel(&self, key: &K, name: impl Into<String>) -> Result<bool, Failure> {
        self.0.command(key, Command::Cancel(name.into())).await
    }

    /// Cancels all reminders of an entity, and [forgets](Self::forget) it. An entity that deletes
    /// itself calls this first. [`Admin::delete`](crate::Admin::delete) does it automatically.
    ///
    /// # Errors
    ///
    /// Returns an error if the change was not confirmed in time.
    pub async fn cancel_all(&self, key: &K) -> Result<(), Failure> {
        self.0.command(key, Command::CancelAll).await.map(drop)
    }

    /// Activates the entity whenever a node opens its range, even after a restart of the whole
    /// cluster.
    ///
    /// # Errors
    ///
    /// Returns an error if the change was not confirmed in time.
    pub async fn remember(&self, key: &K) -> Result<(), Failure> {
        self.0.check.key(key)?;
        self.0.command(key, Command::Remember).await.map(drop)
    }

    /// Undoes [`remember`](Self::remember).
    ///
    /// # Errors
    ///
    /// Returns an error if the change was not confirmed in time.
    pub async fn forget(&self, key: &K) -> Result<(), Failure> {
        self.0.command(key, Command::Forget).await.map(drop)
    }
}

impl<K: RemoteKey, R: Stored + Send + 'static> Schedulers<K, R> {
    async fn command(&self, key: &K, command: Command) -> Result<bool, Failure> {
        let mut last_error = String::from("the owner does not respond");
        let attempts = async {
            let mut failures = 0;
            loop {
                match self.attempt(key, &command).await {
                    Ok(done) => return Ok(done),
                    Err(Failed::Permanently(error)) => return Err(error),
                    Err(Failed::ForNow(error)) => last_error = error,
                }
                failures += 1;
                sleep(grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures)).await;
            }
        };
        let done = timeout(self.state.config.delivery_timeout, attempts).await;
        done.unwrap_or_else(|_| {
            let range = Range::of(ShardId::of(key));
            Err(Failure::msg(format!(
                "failed to change a reminder in range {range}: {last_error}; the change may have \
                 taken effect, and a retry is safe"
            )))
        })
    }

    async fn attempt(&self, key: &K, command: &Command) -> Result<bool, Failed> {
        // Try this node first, whatever the assignment says, because the next owner waits for the
        // handler that may be calling.
        let last_error = match self.execute(key, command.clone()).await {
            Ok(done) => return Ok(done),
            Err(why) => why,
        };
        let range = Range::of(ShardId::of(key));
        let owner = self.state.table().place(range).owner.clone();
        let owner = owner
            .filter(|owner| owner.node.name != self.state.name)
            .ok_or(Failed::ForNow(last_error))?;
        let remote = self.state.node.remote(&owner.node, &self.target);
        let ask = remote.ask(|reply| Request(key.clone(), command.clone(), reply));
        let reply = tokio::select! {
            reply = ask.into_future() => reply,
            () = self.state.until_elsewhere(range, &owner) => Ok(Err("the range has moved".into())),
        };
        match reply {
            Ok(result) => result.map_err(Failed::ForNow),
            Err(
                error @ (RemoteAskError::TooLarge { .. }
                | RemoteAskError::Unencodable { .. }
                | RemoteAskError::Undecodable),
            ) => Err(Failed::Permanently(error.into())),
            Err(error) => Err(Failed::ForNow(format!("node {owner}: {error}"))),
        }
    }

    async fn scheduler(&self, range: Range) -> Option<Reminders<K, R>> {
        let mut started = {
            let here = self.here.locked();
            let on_demand = here.get(&range)?;
            on_demand.demand.notify_one();
            on_demand.started.clone()
        };
        let scheduler = started.wait_for(Option::is_some).await;
        scheduler.ok()?.clone()
    }

    /// Calls the scheduler of a local range, which starts a moment after its store was opened.
    async fn when_running<F: Future<Output = Result<(), AskError>>>(
        &self,
        range: Range,
        call: impl Fn(Reminders<K, R>) -> F,
    ) -> Result<(), Failure> {
        let started = Instant::now();
        let mut failures = 0;
        loop {
            let called = match self.scheduler(range).await {
                Some(scheduler) => call(scheduler).await,
                None => Err(AskError::Dead),
            };
            let has_time = started.elapsed() < self.state.config.delivery_timeout;
            if called != Err(AskError::Dead) || !has_time {
                let failed = |error| format!("failed to change the reminders: {error}");
                return called.map_err(|error| Failure::msg(failed(error)));
            }
            failures += 1;
            sleep(grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures)).await;
        }
    }

    /// Executes a command with the scheduler on this node. Returns `false` only if `Cancel` has
    /// found no reminder. The sender of the command retries after every error that this function
    /// returns.
    async fn execute(&self, key: &K, command: Command) -> Result<bool, String> {
        // This is read first, so that the check below refers to the session in which the command
        // has started, and not to a later one.
        let expiry = self.state.expiry.locked().clone();
        let scheduler = self.scheduler(Range::of(ShardId::of(key))).await;
        let scheduler = scheduler.ok_or("the store of the range is not open yet")?;

        let done = match command {
            Command::Set {
                name,
                delay,
                format,
                message,
            } => {
                // The decoder is user code, so its panic is turned into an error.
                let decode = || R::decode(&format.0, format.1, &message);
                let message = catch_unwind(AssertUnwindSafe(decode))
                    .unwrap_or_else(|_| Err("its decoder panicked".into()))
                    .map_err(|error| format!("the owner cannot decode the message: {error}"))?;
                scheduler
                    .set(key, name, delay, message)
                    .await
                    .map(|()| true)
            }
            Command::Cancel(name) => scheduler.cancel(key, name).await,
            Command::Remember => scheduler.remember(key).await.map(|()| true),
            Command::CancelAll => scheduler.cancel_all(key).await.map(|_| true),
            Command::Forget => scheduler.forget(key).await.map(|()| true),
        };
        let done = done.map_err(|error| error.to_string())?;

        // A command that changes nothing is not fenced by the store, so its result may be stale.
        if expiry.is_held().await {
            Ok(done)
        } else {
            Err("the session of the owner has expired".into())
        }
    }
}

/// The local schedulers of one entity type, without its key and message types.
pub(crate) trait AnyReminders: Send + Sync {
    /// See [`Reminders::cancel_all`].
    fn cancel_all(&self, range: Range, key: &str) -> BoxFuture<'_, Result<(), Failure>>;
    /// See [`Reminders::purge`].
    fn purge(&self, range: Range) -> BoxFuture<'_, Result<(), Failure>>;
}

impl<K: RemoteKey, R: Stored + Send + 'static> AnyReminders for Schedulers<K, R> {
    fn cancel_all(&self, range: Range, key: &str) -> BoxFuture<'_, Result<(), Failure>> {
        let key = K::parse(key).ok_or_else(|| Failure::msg("the key is not valid"));
        Box::pin(async move {
            let key = key?;
            let cancel = |scheduler: Reminders<K, R>| {
                let key = key.clone();
                async move { scheduler.cancel_all(&key).await.map(drop) }
            };
            self.when_running(range, cancel).await
        })
    }

    fn purge(&self, range: Range) -> BoxFuture<'_, Result<(), Failure>> {
        let purge = |scheduler: Reminders<K, R>| async move { scheduler.purge().await };
        Box::pin(self.when_running(range, purge))
    }
}

/// Executes the commands of other nodes.
struct Server<K, R>(Arc<Schedulers<K, R>>);

impl<K: RemoteKey, R: Stored + Send + 'static> Actor for Server<K, R> {
    type Msg = Request<K>;
    type Error = Failure;

    async fn handle(
        &mut self,
        Request(key, command, reply): Request<K>,
        cx: &mut Context<Self>,
    ) -> Result<(), Failure> {
        let schedulers = self.0.clone();
        cx.spawn(async move { reply.send(schedulers.execute(&key, command).await) })
            .await;
        Ok(())
    }
}

impl<K, R> Drop for Server<K, R> {
    fn drop(&mut self) {
        self.0.state.node.withdraw(&self.0.target);
    }
}

impl<K, R> Clone for ShardedReminders<K, R> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<K, R> fmt::Debug for ShardedReminders<K, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ShardedReminders({})", self.0.target)
    }
}
