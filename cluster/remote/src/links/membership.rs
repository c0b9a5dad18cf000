//! Applies the events of membership to the links: nodes that are down or unreachable, and new boots.

use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::NodeId;

use super::{Links, Shared, directory::Location};
use crate::{error::LinkError, lane::Lane, outbound::ticket::Unsent};

impl Links {
    /// Reports that this boot of a node is permanently down. Its links are closed, pending sends
    /// and asks fail, and its connections are refused.
    pub fn node_down(&self, node: &NodeId) {
        // The accepted links are stopped first, because the monitors wait only for stopped ones.
        for lane in Lane::ALL {
            if let Some(served) = self.shared.callers.locked().get(&(node.clone(), lane)) {
                served.stop.send_replace(Some(LinkError::NodeDown));
            }
        }

        for lane in Lane::ALL {
            let peer = self.shared.peers.locked().remove(&(node.clone(), lane));
            if let Some(peer) = peer {
                peer.end(Unsent::NodeDown);
            }
        }
    }

    /// Reports that `node` has replaced all earlier boots of the same name, which are now
    /// permanently down.
    pub fn node_superseded(&self, node: &NodeId) {
        let is_older = |other: &NodeId| other.name == node.name && other.boot < node.boot;
        let older: Vec<NodeId> = {
            let peers = self.shared.peers.locked();
            let callers = self.shared.callers.locked();
            peers
                .keys()
                .chain(callers.keys())
                .map(|(other, _)| other)
                .filter(|other| is_older(other))
                .cloned()
                .collect()
        };
        for other in older {
            self.node_down(&other);
        }
    }

    /// Reports that membership cannot reach a node. Monitors of its actors are notified, but its
    /// links stay open until they fail.
    pub fn node_unreachable(&self, node: &NodeId) {
        for peer in self.shared.peers_of(node) {
            peer.unreachable();
        }
    }

    /// Reports that membership can reach a node again.
    pub fn node_reachable(&self, node: &NodeId) {
        for peer in self.shared.peers_of(node) {
            peer.reachable();
        }
    }

    /// Switches this node to a new boot. All links of the previous boot are closed, and the
    /// operations that depend on them fail. Passing the current boot has no effect.
    pub fn begin_boot(&self, id: NodeId) {
        let before = std::mem::replace(&mut self.shared.local.locked().id, id.clone());
        if before != id {
            self.break_all();
        }
    }

    /// Closes every link as if its connection had failed. The next messages reconnect.
    pub fn break_all(&self) {
        let peers: Vec<_> = self.shared.peers.locked().values().cloned().collect();
        for peer in peers {
            peer.break_link();
        }
        for served in self.shared.callers.locked().values() {
            served.stop.send_replace(Some(LinkError::Replaced));
        }
    }
}

impl Shared {
    /// Waits until the messages that were received from nodes that are down are in their mailboxes,
    /// or are counted. `only` selects one node.
    pub async fn deliver_from_down_nodes(&self, only: Option<&NodeId>) {
        let accepted: Vec<_> = {
            let callers = self.callers.locked();
            callers
                .iter()
                .filter(|((node, _), _)| only.is_none_or(|only| only == node))
                .map(|((node, _), served)| {
                    (node.clone(), served.stop.clone(), served.ended.clone())
                })
                .collect()
        };

        for (node, stop, mut ended) in accepted {
            // The directory can know of a down before `node_down` is called.
            if self.directory.locate(&node) == Location::Down {
                stop.send_modify(|why| _ = why.get_or_insert(LinkError::NodeDown));
            }
            let is_down = matches!(*stop.borrow(), Some(LinkError::NodeDown));
            if is_down {
                // This returns an error once the link has ended and dropped the sender.
                let _ = ended.changed().await;
            }
        }
    }
}
