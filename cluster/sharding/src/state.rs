//! [`NodeState`]: the assignment, the session and the peers, as this node knows them.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, NodeName};
use treewarden_cluster::remote::{Lane, RemoteRef};

use crate::config::ShardingConfig;
use crate::control::Control;
use crate::peers::Peers;
use crate::session::{Expiry, Session};
use crate::table::{Owner, Range, Table};

/// The state that all entity types of a sharding share on one node.
pub(crate) struct NodeState {
    pub(crate) node: Arc<Node>,
    /// The name of this node.
    pub(crate) name: NodeName,
    pub(crate) config: ShardingConfig,
    table: watch::Sender<Arc<Table>>,
    /// The latest session of each node whose ranges were reassigned because it had expired.
    lost: Mutex<HashMap<NodeName, u64>>,
    pub(crate) session: watch::Sender<Option<Session>>,
    /// Whether this node does without a session, because it cannot use its storage.
    pub(crate) stands_aside: watch::Sender<bool>,
    /// The deadline of the latest session, which stays here after that session has ended.
    pub(crate) expiry: Mutex<Arc<Expiry>>,
    /// The deadline for closing all ranges after the session has ended.
    closes_by: Mutex<Option<Instant>>,
    /// The node that last asked for this node's status.
    coordinator: Mutex<Option<NodeId>>,
    /// Wakes the coordinator, if it runs on this node.
    pub(crate) nudged: Notify,
    pub(crate) peers: Peers,
    /// When the links to peers that can be evicted have closed.
    pub(crate) closed_links: Mutex<BTreeMap<NodeId, Instant>>,
    /// The runtime of the sharding child, once that has started.
    pub(crate) runtime: Mutex<Option<Handle>>,
}

impl NodeState {
    pub(crate) fn new(node: Arc<Node>, config: ShardingConfig) -> Self {
        Self {
            name: node.id().name,
            node,
            config,
            table: watch::Sender::default(),
            lost: Mutex::default(),
            session: watch::Sender::default(),
            stands_aside: watch::Sender::default(),
            expiry: Mutex::default(),
            closes_by: Mutex::default(),
            coordinator: Mutex::default(),
            nudged: Notify::new(),
            peers: Peers::default(),
            closed_links: Mutex::default(),
            runtime: Mutex::default(),
        }
    }

    /// Returns the newest assignment that this node knows.
    pub(crate) fn table(&self) -> Arc<Table> {
        self.table.borrow().clone()
    }

    /// Returns the identity under which this node can own ranges now.
    pub(crate) fn session(&self) -> Option<Owner> {
        let session = self.session.borrow();
        session.as_ref().map(|session| session.owner.clone())
    }

    /// Adopts a committed assignment if it is newer than the known one, and returns whether it was.
    ///
    /// `invalidate` runs while no task can read the assignment. A call that the change wakes thus
    /// finds no cached route to a lost owner, and cannot cache one from the previous assignment.
    pub(crate) fn adopt(&self, table: Arc<Table>, invalidate: impl FnOnce()) -> bool {
        self.table.send_if_modified(|known| {
            if known.version() >= table.version() {
                return false;
            }
            let mut lost = self.lost.locked();
            // A node that missed some versions can mistake a drained owner for a lost one.
            for owner in table.owners() {
                if lost.get(&owner.node.name) == Some(&owner.session) {
                    lost.remove(&owner.node.name);
                }
            }
            for owner in table.lost_since(known) {
                let latest = lost.entry(owner.node.name.clone()).or_default();
                *latest = owner.session.max(*latest);
            }
            *known = table;
            invalidate();
            true
        })
    }

    /// Subscribes to the assignment.
    pub(crate) fn tables(&self) -> watch::Receiver<Arc<Table>> {
        self.table.subscribe()
    }

    /// Waits until the assignment names `owner` neither as the owner nor as a previous owner.
    pub(crate) async fn until_elsewhere(&self, range: Range, owner: &Owner) {
        let is_elsewhere = |table: &Arc<Table>| {
            let place = table.place(range);
            place.owner.as_ref() != Some(owner) && !place.from.contains(owner)
        };
        // The sender outlives this call.
        let _ = self.tables().wait_for(is_elsewhere).await;
    }

    /// Returns whether an assignment has shown that the session of `owner` has expired.
    pub(crate) fn is_lost(&self, owner: &Owner) -> bool {
        self.lost.locked().get(&owner.node.name) >= Some(&owner.session)
    }

    /// Waits until `owner` [is lost](Self::is_lost).
    pub(crate) async fn until_lost(&self, owner: &Owner) {
        let _ = self.tables().wait_for(|_| self.is_lost(owner)).await;
    }

    pub(crate) fn closes_by(&self) -> Option<Instant> {
        *self.closes_by.locked()
    }

    pub(crate) fn set_closes_by(&self, deadline: Option<Instant>) {
        *self.closes_by.locked() = deadline;
    }

    /// Returns the coordinator, or this node if none is known.
    pub(crate) fn coordinator_or_self(&self) -> NodeId {
        let coordinator = self.coordinator.locked().clone();
        coordinator.unwrap_or_else(|| self.node.id())
    }

    pub(crate) fn set_coordinator(&self, coordinator: NodeId) {
        *self.coordinator.locked() = Some(coordinator);
    }

    /// Asks the coordinator to poll the nodes now. It also polls periodically, so a nudge can be
    /// lost.
    pub(crate) fn nudge(&self) {
        let coordinator = self.coordinator.locked().clone();
        match coordinator {
            Some(coordinator) if coordinator.name != self.name => {
                if let Err(error) = self.control(&coordinator).try_tell(Control::Nudge) {
                    tracing::debug!(%error, "failed to notify the coordinator of a change");
                }
            }
            _ => self.nudged.notify_one(),
        }
    }

    /// Returns a reference to the control actor of this sharding on another node.
    pub(crate) fn control(&self, node: &NodeId) -> RemoteRef<Control> {
        self.node
            .remote(node, &self.control_name())
            .on(Lane::Control)
    }

    /// Returns the name of the control actor, which also names this sharding in health reports.
    pub(crate) fn control_name(&self) -> String {
        format!("sharding/{}", self.config.name)
    }
}
