//! Replicates the catalog between the nodes of a cluster that has no Raft store.
//!
//! A node announces each entry that it writes, fetches all entries from each node that it meets,
//! and asks all nodes before it opens a store. With a Raft store, these functions do nothing.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::internal::{Server, Serving};
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage, RemoteRef};
use treewarden_runtime::{Failure, MessageContext, Reply};

use super::{Catalog, Entry, Slot};
use crate::service::others;

/// How long a node has to send all its entries.
const SYNC_TIMEOUT: Duration = Duration::from_secs(2);

/// New variants go to the end.
#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    /// Merges an entry.
    Announce(Slot, Entry),
    /// Merges the sender's entry, if it has one, and returns the receiver's.
    Exchange(Slot, Option<Entry>, Reply<Option<Entry>>),
    /// Returns all entries.
    All(Reply<Vec<(Slot, Entry)>>),
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/sharding-catalog";
    const VERSION: u32 = 1;
}

/// Serves the requests of other nodes until the result is dropped.
pub(crate) fn expose(catalog: &Arc<Catalog>) -> Result<Option<Serving>, Failure> {
    if catalog.state.config.assignment.is_some() {
        return Ok(None);
    }
    let node = &catalog.state.node;
    let name = format!("{}/catalog", catalog.state.control_name());
    let served = catalog.clone();
    let server = Server::new(move |request| handle(&served, request));
    Ok(Some(server.expose(node, &name, &catalog.target())?))
}

impl Catalog {
    /// Exchanges one entry with all nodes that respond within `timeout`.
    pub(crate) async fn exchange(&self, slot: &Slot, timeout: Duration) {
        let own = self.entries.locked().get(slot).copied();
        let exchanges = self.peers().into_iter().map(|(_, peer)| async move {
            let ask = peer.ask(|reply| Request::Exchange(slot.clone(), own, reply));
            if let Ok(Some(entry)) = ask.context(MessageContext::new()).timeout(timeout).await {
                self.merge(slot.clone(), entry);
            }
        });
        join_all(exchanges).await;
    }

    /// Fetches the entries of nodes that were not asked before. Returns the ranges whose stores
    /// this node has learned of since the last call.
    pub(crate) async fn sync(&self) -> BTreeSet<Slot> {
        let mut peers = self.peers();
        {
            let mut synced = self.synced.locked();
            synced.retain(|node| peers.iter().any(|(peer, _)| peer == node));
            peers.retain(|(peer, _)| !synced.contains(peer));
        }
        let fetches = peers.into_iter().map(|(node, peer)| async move {
            let ask = peer.ask(Request::All).context(MessageContext::new());
            let entries = match ask.timeout(SYNC_TIMEOUT).await {
                Ok(entries) => entries,
                // It does not run this sharding, or it has just started and knows nothing yet.
                Err(RemoteAskError::NotOpened(_)) => Vec::new(),
                Err(_) => return,
            };
            self.synced.locked().insert(node);
            for (slot, entry) in entries {
                self.merge(slot, entry);
            }
        });
        join_all(fetches).await;
        std::mem::take(&mut self.learned.locked())
    }

    pub(super) fn announce(&self, slot: &Slot, entry: Entry) {
        for (node, peer) in self.peers() {
            if let Err(error) = peer.try_tell(Request::Announce(slot.clone(), entry)) {
                tracing::debug!(%node, %error, "failed to announce a store; the node asks when it needs it");
            }
        }
    }

    /// Keeps the newer of `entry` and the known entry.
    fn merge(&self, slot: Slot, entry: Entry) {
        let mut entries = self.entries.locked();
        if let Some(known) = entries.get_mut(&slot) {
            *known = entry.max(*known);
        } else {
            entries.insert(slot.clone(), entry);
            self.learned.locked().insert(slot);
        }
    }

    fn peers(&self) -> Vec<(NodeId, RemoteRef<Request>)> {
        if self.state.config.assignment.is_some() {
            return Vec::new();
        }
        let node = &self.state.node;
        let peer = |id: NodeId| (id.clone(), node.remote(&id, &self.target()));
        others(node)
            .into_iter()
            .map(|member| peer(member.id))
            .collect()
    }

    fn target(&self) -> String {
        format!("sharding/{}/catalog", self.state.config.name)
    }
}

fn handle(catalog: &Catalog, request: Request) {
    match request {
        Request::Announce(slot, entry) => {
            catalog.merge(slot, entry);
        }
        Request::Exchange(slot, entry, reply) => {
            if let Some(entry) = entry {
                catalog.merge(slot.clone(), entry);
            }
            let own = catalog.entries.locked().get(&slot).copied();
            reply.send(own);
        }
        Request::All(reply) => {
            let entries = catalog.entries.locked().clone();
            reply.send(entries.into_iter().collect());
        }
    }
}
