//! [`Trust`]: the boots that belong to this service, because its database has had their rows.
//!
//! Secrets do not prove that. A copy of the database has the same ones, and its replicas can get
//! the addresses of dead replicas, which gossip keeps contacting.

use std::collections::BTreeSet;
use std::sync::Mutex;

use tokio::sync::Notify;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::node::Admission;

use super::partition::Rows;

const STRANGERS_MAX: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Trust {
    peers: Mutex<Vec<Peer>>,
    /// The boots that were refused. Each causes only one early read of the rows.
    strangers: Mutex<BTreeSet<NodeId>>,
    /// Notified when the rows should be exchanged at once.
    pub(super) news: Notify,
}

#[derive(Debug)]
struct Peer {
    name: String,
    boot: u64,
    until: Instant,
}

impl Trust {
    /// Trusts the boots of these rows. Trust outlasts a row, so a replica that stops or has lost
    /// the database can finish its calls.
    pub(super) fn extend(&self, rows: &Rows, until: Instant) {
        let mut peers = self.peers.locked();
        for (name, row) in rows.iter() {
            let boot = row.standing.boot;
            let mut known = peers.iter_mut();
            match known.find(|peer| peer.boot == boot && peer.name == *name) {
                Some(peer) => peer.until = until,
                None => peers.push(Peer {
                    name: name.clone(),
                    boot,
                    until,
                }),
            }
        }
    }

    /// Shortens all trust, because some peers may have stayed with the previous database.
    pub(super) fn limit_to(&self, until: Instant) {
        for peer in self.peers.locked().iter_mut() {
            peer.until = peer.until.min(until);
        }
    }

    /// Call this only with complete rows, so that an outage of the database ends no trust.
    pub(super) fn prune(&self, now: Instant) {
        self.peers.locked().retain(|peer| peer.until > now);
    }
}

impl Admission for Trust {
    fn admits(&self, node: &NodeId) -> bool {
        let is_node = |peer: &Peer| peer.boot == node.boot.0 && peer.name == node.name.as_str();
        if self.peers.locked().iter().any(is_node) {
            return true;
        }
        let mut strangers = self.strangers.locked();
        if strangers.len() == STRANGERS_MAX {
            strangers.clear();
        }
        if strangers.insert(node.clone()) {
            self.news.notify_one();
        }
        false
    }
}
