//! One kind of entity on one node: its ranges that are here, and the way to all others.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Part`]: what the rest of the crate sees of a kind |
//! | `send` | messages for entities that aren't here, in the order of each sender |
//! | `door` | messages that come from other nodes |
//! | `receive` | their way from a door to an entity |
//! | `parking` | those whose entity has no room: which wait, and which are refused. Pure |
//! | `tenure` | takes ranges, opens them, and hands them over |
//! | `letter` | what goes over the wire |
//!
//! Rules:
//!
//! - A message for an entity of this node never comes by here: the core of entities has it at once.
//! - Only `tenure` opens and closes shards, and only as [`Holdings`] says.
//! - Nobody waits for room at an entity while it has the turn of a range.

mod door;
mod letter;
mod parking;
mod receive;
mod send;
mod tenure;

pub(crate) use self::send::Way;

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, OnceLock, Weak};

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::plumbing::{Letter, Shards};
use treewarden_entities::{Entities, Key, ShardId};

use self::letter::Left;
use self::receive::Lot;
use self::send::SendQueue;
use crate::holdings::Holdings;
use crate::space::Space;
use crate::stores::Stores;
use crate::table::{RANGES, Range};

/// A key that can go to other nodes.
pub trait RemoteKey: Key + Serialize + DeserializeOwned {}

impl<K: Key + Serialize + DeserializeOwned> RemoteKey for K {}

/// What waits for the range that it belongs to, by the token of the move.
type Parcels<K, M> = HashMap<(Range, u64), Vec<Letter<K, M>>>;

/// What a node has of one kind.
pub(crate) struct Part<K, M> {
    space: Arc<Space>,
    /// Where their state is, if it moves with them.
    stores: Option<Stores>,
    /// The entities themselves, as soon as the kind is made.
    entities: OnceLock<(Entities<K, M>, Shards<K, M>)>,
    holdings: Mutex<Holdings>,
    /// Tasks that take ranges.
    taking: Mutex<HashMap<Range, JoinHandle<()>>>,
    /// What was left when a range was handed over, by the token of that.
    handed_over: Mutex<HashMap<Range, (u64, Left)>>,
    /// What old owners have sent of what was waiting, by the token of the move.
    parcels: Mutex<Parcels<K, M>>,
    lines: Vec<SendQueue<K, M>>,
    lots: Vec<Lot<K, M>>,
    /// Something has changed that messages may wait for, and how often.
    news: watch::Sender<()>,
    changes: AtomicU64,
    counts: Counts,
    myself: Weak<Self>,
}

/// What happened since the start.
#[derive(Debug, Default)]
pub(crate) struct Counts {
    /// Messages that went to entities elsewhere.
    pub(crate) sent: AtomicU64,
    /// Messages that came for a range that wasn't here any more, and were passed on.
    pub(crate) passed_on: AtomicU64,
    /// Messages from other nodes that no entity took.
    pub(crate) refused: AtomicU64,
    /// Messages that were handed back because nobody had their range for too long.
    pub(crate) unowned: AtomicU64,
    /// Messages that were accepted by an old owner, and did not reach the next one.
    pub(crate) lost: AtomicU64,
}

/// A kind as the rest of the crate sees it, whatever its keys and messages are.
pub(crate) trait Hosted: Send + Sync {
    fn name(&self) -> &str;
    /// The shard of the key that people write like this. `None`: that is no key of this kind.
    fn shard_of(&self, key: &str) -> Option<ShardId>;
    /// Lets other nodes reach it. Returns what has to be kept.
    fn expose(&self) -> Result<door::Doors, treewarden_runtime::Failure>;
    /// The table or the session is another one.
    fn follow(&self);
    /// What is open, by its token.
    fn open(&self) -> Vec<(Range, u64)>;
    fn stores(&self) -> Option<&Stores>;
    /// How many messages each shard has had here.
    fn loads(&self) -> Vec<(ShardId, u64)>;
    fn counts(&self) -> &Counts;
    /// Resolves when nothing is open or about to be.
    fn emptied(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;
    /// Makes sure that nothing of this node is under way to a node that is about to leave.
    fn settle_all(&self, node: &str) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;
}

impl<K: RemoteKey, M: RemoteMessage> Part<K, M> {
    pub(crate) fn new(space: Arc<Space>, stores: Option<Stores>) -> Arc<Self> {
        Arc::new_cyclic(|myself| Self {
            lots: (0..RANGES).map(|_| Lot::new(&space.config)).collect(),
            space,
            stores,
            entities: OnceLock::new(),
            holdings: Mutex::default(),
            taking: Mutex::default(),
            handed_over: Mutex::default(),
            parcels: Mutex::default(),
            lines: (0..RANGES).map(|_| SendQueue::default()).collect(),
            news: watch::Sender::new(()),
            changes: AtomicU64::new(0),
            counts: Counts::default(),
            myself: myself.clone(),
        })
    }

    /// The entities exist: ranges can be opened.
    pub(crate) fn attach(&self, entities: &Entities<K, M>) {
        let made = (entities.clone(), entities.shards());
        if self.entities.set(made).is_err() {
            unreachable!("a kind is made once");
        }
    }

    fn made(&self) -> &(Entities<K, M>, Shards<K, M>) {
        self.entities
            .get()
            .expect("a kind is used after it was made")
    }

    fn shards(&self) -> &Shards<K, M> {
        &self.made().1
    }

    fn name(&self) -> &str {
        self.made().0.kind()
    }

    /// For tasks that outlive a call.
    fn myself(&self) -> Arc<Self> {
        self.myself.upgrade().expect("whoever calls has it")
    }

    /// Under which name the door of a range is reached.
    fn door_name(&self, range: Range) -> String {
        format!(
            "sharding/{}/{}/{range}",
            self.space.config.name,
            self.name()
        )
    }

    /// Where other nodes send what had been waiting.
    fn parcels_name(&self) -> String {
        format!(
            "sharding/{}/{}/parcels",
            self.space.config.name,
            self.name()
        )
    }
}

impl<K: RemoteKey, M: RemoteMessage> Hosted for Part<K, M> {
    fn name(&self) -> &str {
        self.name()
    }

    fn shard_of(&self, key: &str) -> Option<ShardId> {
        K::parse(key).map(|key| ShardId::of(&key))
    }

    fn expose(&self) -> Result<door::Doors, treewarden_runtime::Failure> {
        door::expose(&self.myself())
    }

    fn follow(&self) {
        self.follow_table();
    }

    fn open(&self) -> Vec<(Range, u64)> {
        self.holdings.locked().open().collect()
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

    fn emptied(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async {
            let mut news = self.news.subscribe();
            while !self.holdings.locked().is_empty() {
                if news.changed().await.is_err() {
                    return;
                }
            }
        })
    }

    fn settle_all(&self, node: &str) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        let node = node.to_owned();
        Box::pin(async move { self.settle_with(&node).await })
    }
}
