//! What all parts of a node's share know: the last assignment, and by which session this node owns something.

use std::sync::{Arc, Mutex};

use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, NodeName};
use treewarden_cluster::remote::{Lane, RemoteRef};

use crate::config::ShardingConfig;
use crate::control::Control;
use crate::session::{Expiry, Session};
use crate::table::{Owner, Range, Table};

pub(crate) struct Space {
    pub(crate) node: Arc<Node>,
    /// Of the node.
    pub(crate) name: NodeName,
    pub(crate) config: ShardingConfig,
    table: watch::Sender<Arc<Table>>,
    pub(crate) session: watch::Sender<Option<Session>>,
    /// The deadline of the latest session, which stays here after that session has ended.
    pub(crate) expiry: Mutex<Arc<Expiry>>,
    /// When everything has to be closed, because the session is over.
    closes_by: Mutex<Option<Instant>>,
    /// Who plans, as far as this node has heard.
    planner: Mutex<Option<NodeId>>,
    /// There is something new for the planner, if it is this node.
    pub(crate) nudged: Notify,
}

impl Space {
    pub(crate) fn new(node: Arc<Node>, config: ShardingConfig) -> Self {
        Self {
            name: node.id().name,
            node,
            config,
            table: watch::Sender::default(),
            session: watch::Sender::default(),
            expiry: Mutex::default(),
            closes_by: Mutex::default(),
            planner: Mutex::default(),
            nudged: Notify::new(),
        }
    }

    /// The newest assignment that this node knows.
    pub(crate) fn table(&self) -> Arc<Table> {
        self.table.borrow().clone()
    }

    /// By which right this node owns what the table gives it.
    pub(crate) fn session(&self) -> Option<Owner> {
        let session = self.session.borrow();
        session.as_ref().map(|session| session.owner.clone())
    }

    /// Knows this assignment from now on, if it is newer. It has to be one that was written.
    pub(crate) fn adopt(&self, table: Arc<Table>) -> bool {
        self.table.send_if_modified(|known| {
            let is_newer = known.version() < table.version();
            if is_newer {
                *known = table;
            }
            is_newer
        })
    }

    /// Hears of later assignments.
    pub(crate) fn tables(&self) -> watch::Receiver<Arc<Table>> {
        self.table.subscribe()
    }

    /// Resolves when an assignment doesn't name this owner for a range any more.
    pub(crate) async fn until_elsewhere(&self, range: Range, owner: &Owner) {
        let is_elsewhere = |table: &Arc<Table>| {
            let place = table.place(range);
            place.owner.as_ref() != Some(owner) && !place.from.contains(owner)
        };
        if self.tables().wait_for(is_elsewhere).await.is_err() {
            std::future::pending().await
        }
    }

    pub(crate) fn closes_by(&self) -> Option<Instant> {
        *self.closes_by.locked()
    }

    pub(crate) fn set_closes_by(&self, deadline: Option<Instant>) {
        *self.closes_by.locked() = deadline;
    }

    /// For whoever asks how another node is without planning.
    pub(crate) fn planner_or_me(&self) -> NodeId {
        let planner = self.planner.locked().clone();
        planner.unwrap_or_else(|| self.node.id())
    }

    /// The planner has asked this node something.
    pub(crate) fn hear_planner(&self, planner: NodeId) {
        *self.planner.locked() = Some(planner);
    }

    /// Tells the planner that something has changed here. It looks by itself now and then, so it doesn't matter if that is lost.
    pub(crate) fn nudge(&self) {
        let planner = self.planner.locked().clone();
        match planner {
            Some(planner) if planner.name != self.name => {
                if let Err(error) = self.control(&planner).try_tell(Control::Nudge) {
                    tracing::debug!(%error, "the planner hears later of what has changed here");
                }
            }
            _ => self.nudged.notify_one(),
        }
    }

    /// The way to the same part of another node.
    pub(crate) fn control(&self, node: &NodeId) -> RemoteRef<Control> {
        self.node
            .remote(node, &self.control_name())
            .on(Lane::Control)
    }

    pub(crate) fn control_name(&self) -> String {
        format!("sharding/{}", self.config.name)
    }
}
