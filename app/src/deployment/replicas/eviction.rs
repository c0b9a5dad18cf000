//! Asks the database to evict the peers that seem to have crashed.
//!
//! Safety does not depend on this module. A firewall can make a running replica look dead, so the
//! database agrees only if the replica has also stopped renewing its session. A slow database
//! delays the renewals of all replicas, so no request is [sent](super::batches) while the
//! statements of this one are slow.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};
use treewarden_base::env::net::TcpStream;
use treewarden_base::task;
use treewarden_cluster::NEIGHBORS;
use treewarden_cluster::membership::{BootUid, NodeId, NodeName};
use treewarden_persistence::storage::cluster_table::{Request, Verb};
use treewarden_sharding::Sharding;

use super::authority::request;
use super::partition::Rows;
use super::registry::{PREFIX, Replica};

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
    /// Whether this replica has seen no rows yet. Only the first ones can have its predecessor.
    is_starting: bool,
}

impl Watchers {
    pub(super) fn new(replica: Arc<Replica>, sharding: Sharding) -> Self {
        Self {
            evictor: Arc::new(Evictor { replica, sharding }),
            running: BTreeMap::new(),
            is_starting: true,
        }
    }

    /// Watches the serving peers that allow their eviction. Each needs an open link, so a large
    /// cluster watches only those whose names follow that of this replica.
    pub(super) fn follow(&mut self, rows: &Rows) {
        let own = self.evictor.replica.node.id().name;
        let later = rows.iter().filter(|(name, _)| name.as_str() > own.as_str());
        let earlier = rows.iter().filter(|(name, _)| name.as_str() < own.as_str());

        let mut before = std::mem::take(&mut self.running);
        for (name, row) in later.chain(earlier) {
            let is_needed = self.running.len() < NEIGHBORS || self.evictor.is_own(row.address);
            if row.is_evictable
                && is_needed
                && row.standing.group.is_some()
                && let Ok(name) = NodeName::new(name.as_str())
            {
                let boot = BootUid(row.standing.boot);
                let peer = NodeId { name, boot };
                let task = before.remove(&peer);
                let task = task.unwrap_or_else(|| self.start(peer.clone(), row.address));
                self.running.insert(peer, task);
            }
        }
        self.is_starting = false;
    }

    fn start(&self, peer: NodeId, address: SocketAddr) -> oneshot::Sender<()> {
        let (stop, stopped) = oneshot::channel();
        let evictor = self.evictor.clone();
        let is_starting = self.is_starting;
        task::detach(async move {
            // The reply to a granted request can arrive together with the rows that lack the peer.
            tokio::select! {
                biased;
                () = evictor.watch(&peer, address, is_starting) => {}
                _ = stopped => {}
            }
        });
        stop
    }
}

struct Evictor {
    replica: Arc<Replica>,
    sharding: Sharding,
}

impl Evictor {
    fn is_own(&self, address: SocketAddr) -> bool {
        address == self.replica.node.agent().addr()
    }

    async fn watch(&self, peer: &NodeId, address: SocketAddr, is_starting: bool) {
        // A replica that has restarted never had a link to its predecessor.
        if is_starting && (self.is_own(address) || self.refuses_first_contact(peer, address).await)
        {
            self.ask_to_evict(peer).await;
        }
        while !self.replica.links.has_reached(peer) {
            sleep(CONTACT_PAUSE).await;
        }

        loop {
            self.sharding.until_closed(peer).await;

            // A replica without a session is probably the one that is cut off.
            if self.sharding.report().has_session {
                self.ask_to_evict(peer).await;
            }

            // A link that stays broken must not turn each stall of the database into an eviction.
            while !self.sharding.reaches(peer).await {
                sleep(CONTACT_PAUSE).await;
            }
        }
    }

    /// Returns whether a peer is not reached in the usual way, and nothing listens at its address.
    async fn refuses_first_contact(&self, peer: &NodeId, address: SocketAddr) -> bool {
        if !self.replica.links.has_reached(peer) {
            sleep(CONTACT_PAUSE).await;
        }
        if self.replica.links.has_reached(peer) {
            return false;
        }

        let connected = timeout(CONTACT_PAUSE, TcpStream::connect(address)).await;
        matches!(connected, Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused)
    }

    /// Asks the database to end the row and the leases of a peer, for up to `REQUEST_FOR`.
    async fn ask_to_evict(&self, peer: &NodeId) {
        // The name selects the peer's row. The value is the prefix of the values of the leases that
        // this boot of the peer holds.
        let evict = Request {
            value: format!("{peer}/").into(),
            ..request(Verb::Evict, &format!("{PREFIX}{}", peer.name), None)
        };

        // The database refuses with `None` until the peer has missed its renewals for long enough.
        // Errors are retried silently, because the registry reports the errors of the table.
        let batches = &self.replica.authority.batches;
        let asking = async {
            while !matches!(batches.send(evict.clone()).await, Ok(Some(_))) {
                sleep(REQUEST_PAUSE).await;
            }
        };

        // The timeout also withdraws a queued request, which must not be sent after an outage.
        if timeout(REQUEST_FOR, asking).await.is_ok() {
            tracing::warn!(
                target: "treewarden::app",
                replica = %peer.name,
                "evicted a replica that this one cannot connect to, and whose renewals have stopped"
            );
            self.replica.evictions.fetch_add(1, Relaxed);

            // This makes the registry read the rows at once.
            self.replica.policy.trust.news.notify_one();
        } else {
            tracing::info!(
                target: "treewarden::app",
                replica = %peer.name,
                "the database has not granted the eviction of a replica"
            );
        }
    }
}
