//! Asks the database to evict the peers that seem to have crashed.
//!
//! Safety does not depend on this module. A firewall can make a running replica look dead, so the
//! database agrees only if the replica has also stopped renewing its session.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::env::net::TcpStream;
use treewarden_base::task;
use treewarden_cluster::membership::{BootUid, NodeId, NodeName};
use treewarden_cluster::{NEIGHBORS, Node};
use treewarden_persistence::storage::cluster_table::{Request, Verb};
use treewarden_sharding::Sharding;

use super::authority::request;
use super::batches::Batches;
use super::links::Links;
use super::partition::Rows;
use super::registry::PREFIX;
use super::trust::Trust;

/// The pause between two requests for an eviction.
const REQUEST_PAUSE: Duration = Duration::from_millis(25);
/// How long the requests continue. A peer that has kept its session for that long has not crashed.
const REQUEST_FOR: Duration = Duration::from_millis(1500);
/// The time between two checks whether a peer has been reached.
const CONTACT_PAUSE: Duration = Duration::from_millis(200);

/// One task for each watched peer.
pub(super) struct Watchers {
    evictor: Arc<Evictor>,
    /// Dropping a sender stops its task.
    running: BTreeMap<NodeId, oneshot::Sender<()>>,
}

impl Watchers {
    pub(super) fn new(evictor: Evictor) -> Self {
        Self {
            evictor: Arc::new(evictor),
            running: BTreeMap::new(),
        }
    }

    /// Watches the serving peers that allow their eviction. Each needs an open link, so a large
    /// cluster watches only those whose names follow that of this replica.
    pub(super) fn follow(&mut self, rows: &Rows) {
        let own = self.evictor.node.id().name;
        let later = rows.iter().filter(|(name, _)| name.as_str() > own.as_str());
        let earlier = rows.iter().filter(|(name, _)| name.as_str() < own.as_str());

        let mut before = std::mem::take(&mut self.running);
        for (name, row) in later.chain(earlier) {
            let is_needed = self.running.len() < NEIGHBORS || self.evictor.is_own(row.address);
            if row.is_evictable
                && is_needed
                && let Some(standing) = row.standing.filter(|standing| standing.group.is_some())
                && let Ok(name) = NodeName::new(name.as_str())
            {
                let boot = BootUid(standing.boot);
                let peer = NodeId { name, boot };
                let task = before.remove(&peer);
                let task = task.unwrap_or_else(|| self.start(peer.clone(), row.address));
                self.running.insert(peer, task);
            }
        }
    }

    fn start(&self, peer: NodeId, address: SocketAddr) -> oneshot::Sender<()> {
        let (stop, stopped) = oneshot::channel();
        let evictor = self.evictor.clone();
        task::spawn(async move {
            // The reply to a granted request can arrive together with the rows that lack the peer.
            tokio::select! {
                biased;
                () = evictor.watch(&peer, address) => {}
                _ = stopped => {}
            }
        });
        stop
    }
}

pub(super) struct Evictor {
    pub(super) node: Arc<Node>,
    pub(super) sharding: Sharding,
    pub(super) batches: Batches,
    pub(super) links: Arc<Links>,
    pub(super) trust: Arc<Trust>,
}

impl Evictor {
    fn is_own(&self, address: SocketAddr) -> bool {
        address == self.node.agent().addr()
    }

    async fn watch(&self, peer: &NodeId, address: SocketAddr) {
        // A replica that has restarted never had a link to its predecessor.
        if self.is_own(address) || self.refuses_first_contact(peer, address).await {
            self.ask_to_evict(peer).await;
        }
        while !self.links.has_reached(peer) {
            sleep(CONTACT_PAUSE).await;
        }

        loop {
            self.sharding.until_closed(peer).await;
            self.ask_to_evict(peer).await;

            // A link that stays broken must not turn each stall of the database into an eviction.
            while !self.sharding.reaches(peer).await {
                sleep(CONTACT_PAUSE).await;
            }
        }
    }

    /// Returns whether a peer is not reached in the usual way, and nothing listens at its address.
    async fn refuses_first_contact(&self, peer: &NodeId, address: SocketAddr) -> bool {
        if !self.links.has_reached(peer) {
            sleep(CONTACT_PAUSE).await;
        }
        if self.links.has_reached(peer) {
            return false;
        }

        let connected = timeout(CONTACT_PAUSE, TcpStream::connect(address)).await;
        matches!(connected, Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused)
    }

    async fn ask_to_evict(&self, peer: &NodeId) {
        let evict = Request {
            value: format!("{peer}/").into(),
            ..request(Verb::Evict, &format!("{PREFIX}{}", peer.name), None)
        };

        let started = Instant::now();
        while started.elapsed() < REQUEST_FOR {
            // The registry reports the errors of the table.
            if let Ok(Some(session)) = self.batches.send(evict.clone()).await {
                tracing::warn!(
                    target: "treewarden::app",
                    replica = %peer.name, session = session.revision,
                    "evicted a replica that accepts no connection and has stopped renewing its session"
                );
                self.trust.news.notify_one();
                return;
            }
            sleep(REQUEST_PAUSE).await;
        }
    }
}
