//! Keeps an item from running on a lost node while its replacement starts.
//!
//! Items follow the rule of a [singleton](treewarden_cluster::singleton). A host runs the items of a
//! controller only while it is in contact with a quorum, and the controller waits for the margin
//! after it has lost a node. A host takes the times from the same keeper on its own node. Without
//! one it uses the defaults, so a controller waits at least for the default margin.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::{
    task::JoinSet,
    time::{Instant, sleep},
};
use treewarden_base::{env::PerProcess, join::join_all, sync::MutexExt, task::reporting};
use treewarden_cluster::{
    Node,
    membership::{DownReason, NodeId, State},
    singleton::{QuorumContact, SingletonConfig},
};
use treewarden_supervisor::Tree;

use super::{
    placed::{Placed, PlacedChildren},
    terms::is_same_controller,
};

/// A keeper of this process. The host of its node finds it for as long as it exists.
pub(super) struct LocalKeeper {
    node: Weak<Node>,
    pub(super) name: Arc<str>,
    config: SingletonConfig,
}

static KEEPERS: PerProcess<Mutex<Vec<Weak<LocalKeeper>>>> = PerProcess::new(Mutex::default);

impl LocalKeeper {
    pub(super) fn publish(
        node: &Arc<Node>,
        name: &Arc<str>,
        config: &SingletonConfig,
    ) -> Arc<Self> {
        let keeper = Arc::new(Self {
            node: Arc::downgrade(node),
            name: name.clone(),
            config: config.clone(),
        });

        let keepers = KEEPERS.get();
        let mut keepers = keepers.locked();
        keepers.retain(|keeper| keeper.strong_count() > 0);
        keepers.push(Arc::downgrade(&keeper));
        keeper
    }

    fn config_of(node: &Node, controller: &str) -> SingletonConfig {
        let keepers = Vec::from_iter(KEEPERS.get().locked().iter().filter_map(Weak::upgrade));
        let keeper = keepers.iter().rfind(|keeper| {
            std::ptr::eq(keeper.node.as_ptr(), node) && is_same_controller(&keeper.name, controller)
        });
        keeper.map_or_else(SingletonConfig::default, |keeper| keeper.config.clone())
    }
}

/// A controller's record of when it last lost a node. Every candidate keeps one, so that a new
/// controller knows that time too.
pub(super) struct Losses {
    margin: Duration,
    /// The members that may be running items.
    members: BTreeSet<NodeId>,
    lost_at: Option<Instant>,
}

impl Losses {
    pub(super) fn new(config: &SingletonConfig) -> Self {
        Self {
            margin: config.margin.max(SingletonConfig::default().margin),
            members: BTreeSet::new(),
            lost_at: None,
        }
    }

    /// Compares the members with those of the previous call, and returns how much longer a lost node
    /// may be running items.
    pub(super) fn observe(&mut self, node: &Node) -> Duration {
        let mut missing = std::mem::take(&mut self.members);
        for member in node.members() {
            if member.state == State::Down(DownReason::Left) {
                missing.remove(&member.id);
            } else if !member.state.is_down() && !member.record.metadata.is_cut_off() {
                missing.remove(&member.id);
                self.members.insert(member.id);
            }
        }

        if !missing.is_empty() {
            self.lost_at = Some(Instant::now());
        }
        let left = |lost_at: Instant| self.margin.saturating_sub(lost_at.elapsed());
        self.lost_at.map_or(Duration::ZERO, left)
    }

    /// Observes the members while this node is not the controller. Never returns.
    pub(super) async fn follow(&mut self, node: &Node) {
        let mut events = node.events();
        loop {
            self.observe(node);
            if events.next().await.is_none() {
                return std::future::pending().await;
            }
            events.skip_waiting();
        }
    }
}

/// The items of a host.
#[derive(Clone)]
pub(super) struct Items {
    pub(super) tree: Tree,
    pub(super) children: Arc<Mutex<PlacedChildren>>,
}

impl Items {
    /// Stops the items of all controllers, because the other nodes do without this one.
    pub(super) async fn stop_all(&self) {
        // The controllers learn of that at about the same time.
        let time = SingletonConfig::default().margin / 2;
        let items = self.children.locked().remove_items(&|_| true);
        self.stop(items, time).await;
    }

    /// Stops items, and kills those that still run after `time`.
    async fn stop(&self, items: Vec<Placed>, time: Duration) {
        if items.is_empty() {
            return;
        }
        tracing::warn!(
            items = items.len(),
            "this node is down or cut off, so it stops the items that a controller has placed on it"
        );

        // An error means that the child has already exited, or that the whole tree is stopping.
        let stops = join_all(items.iter().map(|item| self.tree.terminate_child(item.key)));
        let kills = async {
            sleep(time).await;
            items.iter().for_each(|item| (item.actor.kill)());
        };
        tokio::join!(stops, kills);
    }
}

/// A host's contact checks, with one for each controller that has sent it an item.
pub(super) struct Contacts {
    items: Items,
    by_controller: BTreeMap<String, Arc<QuorumContact>>,
    tasks: JoinSet<()>,
}

impl Contacts {
    pub(super) fn new(items: Items) -> Self {
        Self {
            items,
            by_controller: BTreeMap::new(),
            tasks: JoinSet::new(),
        }
    }

    /// Returns whether this node may run the items of a controller. From the first call on, they
    /// stop when it no longer may.
    pub(super) async fn allow(&mut self, node: &Node, controller: &str) -> bool {
        if !self.by_controller.contains_key(controller) {
            let config = LocalKeeper::config_of(node, controller);
            let contact = Arc::new(QuorumContact::start(node.agent().clone(), &config));
            let guard = guard(self.items.clone(), controller.to_owned(), contact.clone());
            self.tasks.spawn(reporting(guard));
            self.by_controller.insert(controller.to_owned(), contact);
        }
        self.by_controller[controller].is_kept().await
    }
}

/// Stops the items of a controller whenever this node loses its contact. Never returns.
async fn guard(items: Items, controller: String, contact: Arc<QuorumContact>) {
    loop {
        contact.until(false).await;
        let lost = items
            .children
            .locked()
            .remove_items(&|started_by| started_by == controller);
        items.stop(lost, contact.stopping_time()).await;
        contact.until(true).await;
    }
}
