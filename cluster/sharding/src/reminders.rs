//! [`ShardedReminders`]: reminders that lie in the store of their entity's range, and move with it.
//!
//! Each range has a keeper of its own, on the node that has the range. An order goes there, and is repeated while the range moves: twice does no harm.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::plumbing::Session;
use treewarden_entities::{Entities, Reminders, ShardId};
use treewarden_persistence::actor::Stored;
use treewarden_runtime::{Actor, Context, Failure, Reply};
use treewarden_supervisor::Child;

use crate::kind::RemoteKey;
use crate::space::Space;
use crate::stores::Stores;
use crate::table::Range;

/// Between two attempts, at first and at most.
const PAUSE: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(100));

/// [`Reminders`] for entities on all nodes, set from any node. Made by [`Sharding::reminders`](crate::Sharding::reminders). Clones are the same.
///
/// Each call returns when it is durable. It fails if no owner has confirmed that within the [patience](crate::ShardingConfig::patience), and may have taken effect
/// all the same.
pub struct ShardedReminders<K, R>(Arc<Keepers<K, R>>);

struct Keepers<K, R> {
    space: Arc<Space>,
    target: String,
    /// The last one that each range has had here. Those of ranges that are gone have ended, and refuse.
    here: Mutex<HashMap<Range, Reminders<K, R>>>,
}

/// New variants go to the end.
#[derive(Clone, Serialize, Deserialize)]
enum Order {
    Set {
        name: String,
        delay: Duration,
        format: (String, u32),
        message: Vec<u8>,
    },
    Cancel(String),
    Remember,
    Forget,
}

#[derive(Serialize, Deserialize)]
struct Request<K>(K, Order, Reply<Result<bool, String>>);

impl<K: RemoteKey> RemoteMessage for Request<K> {
    const NAME: &'static str = "treewarden/reminders";
    const VERSION: u32 = 1;
}

impl<K: RemoteKey, R: Stored + Send + 'static> ShardedReminders<K, R> {
    pub(crate) fn new<M>(
        space: Arc<Space>,
        entities: &Entities<K, M>,
        stores: &Stores,
    ) -> (Self, Child)
    where
        M: From<R> + Send + 'static,
    {
        let kind = entities.kind();
        let keepers = Arc::new(Keepers {
            target: format!("sharding/{}/{kind}/reminders", space.config.name),
            space,
            here: Mutex::default(),
        });
        let (all, entities) = (keepers.clone(), entities.clone());
        stores.for_each_range(format!("the reminders of {kind}"), move |range, store| {
            let (keeper, running) =
                Reminders::spawn(entities.kind(), &store, &entities, all.space.node.system());
            all.here.locked().insert(Range(range), keeper);
            async move {
                running.await;
                Err(Failure::msg("their keeper has ended"))
            }
        });
        let all = keepers.clone();
        let child = Child::actor(format!("{kind}-reminders"), move |init| {
            let exposed = all.space.node.expose(&all.target, &init.myself());
            let answerer = exposed.map(|()| Answerer(all.clone()));
            async move { Ok(answerer?) }
        });
        (Self(keepers), child)
    }

    /// Has the entity with this key told `message` after `delay`, at least once. One with the same name for the same key is replaced.
    ///
    /// # Errors
    ///
    /// The message can't be encoded, or it is not known to be durable.
    pub async fn set(
        &self,
        key: &K,
        name: impl Into<String>,
        delay: Duration,
        message: R,
    ) -> Result<(), Failure> {
        let mut bytes = Vec::new();
        message.encode(&mut bytes).map_err(Failure::boxed)?;
        let (format, version) = message.format();
        let order = Order::Set {
            name: name.into(),
            delay,
            format: (format.into(), version),
            message: bytes,
        };
        self.0.order(key, order).await.map(drop)
    }

    /// Cancels a reminder. `false`: there was none with this name, or an attempt whose answer was lost had cancelled it.
    ///
    /// # Errors
    ///
    /// If that is not known to be durable.
    pub async fn cancel(&self, key: &K, name: impl Into<String>) -> Result<bool, Failure> {
        self.0.order(key, Order::Cancel(name.into())).await
    }

    /// Has the entity with this key woken whenever its range comes to a node, also after a failure of the whole cluster.
    ///
    /// # Errors
    ///
    /// If that is not known to be durable.
    pub async fn remember(&self, key: &K) -> Result<(), Failure> {
        self.0.order(key, Order::Remember).await.map(drop)
    }

    /// The opposite of [`remember`](Self::remember).
    ///
    /// # Errors
    ///
    /// If that is not known to be durable.
    pub async fn forget(&self, key: &K) -> Result<(), Failure> {
        self.0.order(key, Order::Forget).await.map(drop)
    }
}

impl<K: RemoteKey, R: Stored + Send + 'static> Keepers<K, R> {
    async fn order(&self, key: &K, order: Order) -> Result<bool, Failure> {
        let mut trouble = String::from("its owner does not answer");
        let attempts = async {
            let mut failures = 0;
            loop {
                match self.attempt(key, &order).await {
                    Ok(done) => return done,
                    Err(why) => trouble = why,
                }
                failures += 1;
                sleep(grown(PAUSE.0, PAUSE.1, 2.0, failures)).await;
            }
        };
        let done = timeout(self.space.config.patience, attempts).await;
        done.map_err(|_| Failure::msg(format!("the reminders of {key:?} may or may not have been changed, and it can be tried again: {trouble}")))
    }

    async fn attempt(&self, key: &K, order: &Order) -> Result<bool, String> {
        // Here first, whatever the table says: a next owner waits for the handler that may be asking.
        let trouble = match self.carry_out(key, order.clone()).await {
            Ok(done) => return Ok(done),
            Err(why) => why,
        };
        let range = Range::of(ShardId::of(key));
        let owner = self.space.table().place(range).owner.clone();
        let owner = owner
            .filter(|owner| owner.node.name != self.space.name)
            .ok_or(trouble)?;
        let remote = self.space.node.remote(&owner.node, &self.target);
        let ask = remote.ask(|reply| Request(key.clone(), order.clone(), reply));
        tokio::select! {
            answer = ask.into_future() => answer.map_err(|error| format!("{owner}: {error}"))?,
            () = self.space.until_elsewhere(range, &owner) => Err("its range moves".into()),
        }
    }

    async fn carry_out(&self, key: &K, order: Order) -> Result<bool, String> {
        let expiry = self.space.expiry.locked().clone();
        let keeper = self
            .here
            .locked()
            .get(&Range::of(ShardId::of(key)))
            .cloned();
        let keeper = keeper.ok_or("the store of its range is not open yet")?;
        let done = match order {
            Order::Set {
                name,
                delay,
                format,
                message,
            } => {
                let message = R::decode(&format.0, format.1, &message)
                    .map_err(|error| format!("its owner can't read it: {error}"))?;
                keeper.set(key, name, delay, message).await.map(|()| true)
            }
            Order::Cancel(name) => keeper.cancel(key, name).await,
            Order::Remember => keeper.remember(key).await.map(|()| true),
            Order::Forget => keeper.forget(key).await.map(|()| true),
        };
        let done = done.map_err(|error| error.to_string())?;
        // A command that changes nothing is not fenced by the store, so its result may be stale.
        match expiry.is_valid() {
            true => Ok(done),
            false => Err("the session of its owner has expired".into()),
        }
    }
}

/// Takes the orders of other nodes.
struct Answerer<K, R>(Arc<Keepers<K, R>>);

impl<K: RemoteKey, R: Stored + Send + 'static> Actor for Answerer<K, R> {
    type Msg = Request<K>;
    type Error = Failure;

    async fn handle(
        &mut self,
        Request(key, order, reply): Request<K>,
        cx: &mut Context<Self>,
    ) -> Result<(), Failure> {
        let keepers = self.0.clone();
        cx.spawn(async move { reply.send(keepers.carry_out(&key, order).await) })
            .await;
        Ok(())
    }
}

impl<K, R> Drop for Answerer<K, R> {
    fn drop(&mut self) {
        self.0.space.node.withdraw(&self.0.target);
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
