//! One entity type on one node: its local ranges, and the routes to all other ranges.
//!
//! Invariants:
//!
//! - A local message for a local entity does not pass through this module.
//! - Only [`handoff`] opens and closes shards, and only as [`Holdings`] decides.
//! - No task waits for an entity's queue while it holds the route lock of a range.

mod flush;
mod handoff;
mod ingress;
mod parking;
mod queue;
mod receive;
mod send;
mod shape;
mod versions;
mod wire;

pub(crate) use self::send::Router;
pub(crate) use self::versions::expose_types;

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, OnceLock, Weak};

use futures_util::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use treewarden_base::env::HashMap;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::internal::{Envelope, OpenShardError, Shards, Suspension};
use treewarden_entities::{Entities, Key, ShardId};
use treewarden_runtime::Failure;

use self::queue::Outbound;
use self::receive::Parked;
use self::versions::{MessageType, Relations};
use self::wire::HandoffSummary;
use crate::control::Exposed;
use crate::holdings::{Holdings, Stage};
use crate::state::NodeState;
use crate::stores::Stores;
use crate::table::{Owner, Range, range_count};

/// The last segment of the name under which the receiver of handed-off messages is exposed.
const HANDOFF_SEGMENT: &str = "parcels";

/// An entity [`Key`] that can be sent to other nodes. Every key with `serde` support implements it.
///
/// A key is encoded in postcard, whatever the encoding of its message. It therefore cannot contain a
/// JSON value, a tagged or untagged enum, or a flattened struct.
pub trait RemoteKey: Key + Serialize + DeserializeOwned {}

impl<K: Key + Serialize + DeserializeOwned> RemoteKey for K {}

/// Messages from previous owners, by their range and the fencing token of the move. `None` stands
/// for a message that this node has refused.
type Received<K, M> = HashMap<(Range, u64), Vec<Option<Envelope<K, M>>>>;

/// The state of one entity type on this node.
pub(crate) struct ShardedKind<K, M> {
    state: Arc<NodeState>,
    stores: Option<Stores>,
    /// Set right after construction, because the entities need a reference to this value.
    entities: OnceLock<(Entities<K, M>, Shards<K, M>)>,
    holdings: Mutex<Holdings>,
    /// The tasks that take ranges over.
    taking: Mutex<HashMap<Range, JoinHandle<()>>>,
    /// What those tasks wait for.
    obstacles: Mutex<HashMap<Range, Obstacle>>,
    /// The error of the latest attempt to open a shard.
    open_error: Mutex<Option<OpenShardError>>,
    /// The latest handoff of each range from this node, with its fencing token.
    handed_over: Mutex<HashMap<Range, (u64, HandoffSummary)>>,
    received: Mutex<Received<K, M>>,
    outbound: Arc<Outbound<K, M>>,
    relations: Relations,
    parked: Vec<Parked<K, M>>,
    /// Signals the changes that a waiting message may depend on.
    news: watch::Sender<()>,
    counts: Arc<Counts>,
    myself: Weak<Self>,
}

/// The reason why this node has not opened a range that is assigned to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Obstacle {
    /// A previous owner has not finished the handoff yet.
    Handoff,
    /// The latest handoff request has failed with this error.
    Failed(String),
}

/// Message counters since the start.
#[derive(Debug, Default)]
pub(crate) struct Counts {
    /// Sent to entities on other nodes.
    pub(crate) sent: AtomicU64,
    /// Received for a range that had left this node, and forwarded.
    pub(crate) passed_on: AtomicU64,
    /// Received from other nodes, and not accepted by an entity.
    pub(crate) refused: AtomicU64,
    /// Returned to the sender, because the range was unavailable for too long.
    pub(crate) unowned: AtomicU64,
    /// Accepted on this node, and not delivered to the next owner.
    pub(crate) lost: AtomicU64,
    /// Not sent or not decoded, because the two nodes run different versions of the program.
    pub(crate) incompatible: AtomicU64,
}

/// A [`ShardedKind`] without its key and message types.
pub(crate) trait AnyKind: Send + Sync {
    fn name(&self) -> &str;
    /// Returns the shard and the canonical text of a key, or `None` if the text is not a key.
    fn parse_key(&self, key: &str) -> Option<(ShardId, String)>;
    /// Returns whether its entities are known to have journals named `TYPE/KEY`.
    fn has_named_journals(&self) -> bool;
    /// Stops a local entity, and returns the future that [ends](Suspension::end) its suspension.
    fn suspend(&self, key: &str) -> BoxFuture<'_, Option<BoxFuture<'static, bool>>>;
    /// Accepts messages from other nodes until the result is dropped.
    fn expose(&self, all: &[Arc<dyn AnyKind>]) -> Result<Exposed, Failure>;
    fn message_type(&self) -> MessageType;
    /// Applies a change of the assignment or the session.
    fn follow(&self);
    /// Makes the next message of each range read the assignment. It takes no lock.
    fn invalidate_routes(&self);
    /// Returns the open ranges with their fencing tokens.
    fn open(&self) -> Vec<(Range, u64)>;
    /// Returns whether this node is taking over or closing a range.
    fn is_changing(&self, range: Range) -> bool;
    fn obstacles(&self) -> HashMap<Range, Obstacle>;
    /// Returns why shards fail to open, if this node has any ranges.
    fn open_error(&self) -> Option<OpenShardError>;
    /// Reopens the shards that a restart of the entities' hosts has closed.
    fn reopen_all(&self) -> BoxFuture<'_, ()>;
    /// Returns an owner that has recently been unable to take a message, with the reason.
    fn rejection(&self) -> Option<String>;
    /// Asks `owner` for its version of this entity type. Returns whether that is known now.
    fn learn_version<'a>(&'a self, owner: &'a Owner) -> BoxFuture<'a, bool>;
    /// Closes a range if its next owner lacks this entity type, and so will not request it.
    fn hand_over_if_missing<'a>(
        &'a self,
        range: Range,
        token: u64,
        next: &'a Owner,
    ) -> BoxFuture<'a, ()>;
    fn stores(&self) -> Option<&Stores>;
    /// Returns its stores, unless it shares them with a type that reports their health.
    fn reported_stores(&self) -> Option<&Stores> {
        self.stores()
            .filter(|stores| stores.is_reported_by(self.name()))
    }
    /// Returns the number of messages that each open shard has received on this node.
    fn loads(&self) -> Vec<(ShardId, u64)>;
    fn counts(&self) -> &Counts;
    /// Waits until no range is open, opening or closing.
    fn emptied(&self) -> BoxFuture<'_, ()>;
    /// Waits until no message of this node is in flight to a node that is about to leave.
    fn flush_node<'a>(&'a self, node: &'a str) -> BoxFuture<'a, ()>;
}

impl<K: RemoteKey, M: RemoteMessage> ShardedKind<K, M> {
    pub(crate) fn new(state: Arc<NodeState>, stores: Option<Stores>) -> Arc<Self> {
        let counts: Arc<Counts> = Arc::default();
        Arc::new_cyclic(|myself| Self {
            parked: (0..range_count())
                .map(|_| Parked::new(&state.config))
                .collect(),
            state,
            stores,
            entities: OnceLock::new(),
            holdings: Mutex::default(),
            taking: Mutex::default(),
            obstacles: Mutex::default(),
            open_error: Mutex::default(),
            handed_over: Mutex::default(),
            received: Mutex::default(),
            outbound: Arc::new(Outbound::new(counts.clone())),
            relations: Relations::default(),
            news: watch::Sender::new(()),
            counts,
            myself: myself.clone(),
        })
    }

    /// Completes the construction. Ranges can be opened afterwards.
    pub(crate) fn attach(&self, entities: &Entities<K, M>) {
        let attached = (entities.clone(), entities.shards());
        if self.entities.set(attached).is_err() {
            unreachable!("the entities are attached once");
        }
    }

    fn attached(&self) -> &(Entities<K, M>, Shards<K, M>) {
        self.entities.get().expect("the entities are attached")
    }

    fn shards(&self) -> &Shards<K, M> {
        &self.attached().1
    }

    fn name(&self) -> &str {
        self.attached().0.kind()
    }

    /// Returns a reference for a task that outlives the current call.
    fn myself(&self) -> Arc<Self> {
        self.myself.upgrade().expect("the caller has a reference")
    }

    /// Returns the common start of the names of its endpoints.
    fn endpoint_prefix(&self) -> String {
        format!("sharding/{}/{}", self.state.config.name, self.name())
    }

    /// Returns the name under which the receiver of handed-off messages is exposed.
    fn handoff_name(&self) -> String {
        format!("{}/{HANDOFF_SEGMENT}", self.endpoint_prefix())
    }
}

impl<K: RemoteKey, M: RemoteMessage> AnyKind for ShardedKind<K, M> {
    fn name(&self) -> &str {
        self.name()
    }

    fn parse_key(&self, key: &str) -> Option<(ShardId, String)> {
        let key = self.attached().0.parse_key(key)?;
        Some((ShardId::of(&key), key.text().into_owned()))
    }

    fn has_named_journals(&self) -> bool {
        self.shards().has_named_journals()
    }

    fn suspend(&self, key: &str) -> BoxFuture<'_, Option<BoxFuture<'static, bool>>> {
        let key = K::parse(key);
        Box::pin(async move {
            let suspension = Suspension::start(&self.attached().0, &key?).await?;
            Some(Box::pin(suspension.end()) as _)
        })
    }

    fn expose(&self, all: &[Arc<dyn AnyKind>]) -> Result<Exposed, Failure> {
        ingress::expose(&self.myself(), all)
    }

    fn message_type(&self) -> MessageType {
        MessageType::of::<M>()
    }

    fn follow(&self) {
        self.follow_table();
    }

    fn invalidate_routes(&self) {
        self.outbound.invalidate();
    }

    fn open(&self) -> Vec<(Range, u64)> {
        self.holdings.locked().open().collect()
    }

    fn is_changing(&self, range: Range) -> bool {
        matches!(self.stage(range), Stage::Taken(_) | Stage::Closing(_))
    }

    fn obstacles(&self) -> HashMap<Range, Obstacle> {
        self.obstacles.locked().clone()
    }

    fn open_error(&self) -> Option<OpenShardError> {
        let error = *self.open_error.locked();
        error.filter(|_| !self.holdings.locked().is_empty())
    }

    fn reopen_all(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            for (range, _) in self.open() {
                if !range.shards().all(|shard| self.shards().is_open(shard)) {
                    self.reopen(range).await;
                }
            }
        })
    }

    fn rejection(&self) -> Option<String> {
        self.recent_rejection()
    }

    fn learn_version<'a>(&'a self, owner: &'a Owner) -> BoxFuture<'a, bool> {
        Box::pin(async { self.relation(owner).await.is_ok() })
    }

    fn hand_over_if_missing<'a>(
        &'a self,
        range: Range,
        token: u64,
        next: &'a Owner,
    ) -> BoxFuture<'a, ()> {
        Box::pin(self.hand_over_if_missing(range, token, next))
    }

    fn stores(&self) -> Option<&Stores> {
        self.stores.as_ref()
    }

    fn loads(&self) -> Vec<(ShardId, u64)> {
        self.shards().loads()
    }

    fn counts(&self) -> &Counts {
        &self.counts
    }

    fn emptied(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let mut news = self.news.subscribe();
            while !self.holdings.locked().is_empty() {
                if news.changed().await.is_err() {
                    return;
                }
            }
        })
    }

    fn flush_node<'a>(&'a self, node: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(self.flush_node(node))
    }
}
