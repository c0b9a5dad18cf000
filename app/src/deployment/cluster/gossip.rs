//! Keeps gossip from deciding whether a node serves. Only sessions decide that.

use std::sync::{Arc, OnceLock, Weak};

use treewarden_cluster::NodeConfig;

use super::peers::Peers;

/// Gives the partition policy access to the sharding, which starts after the node.
#[derive(Default)]
pub(super) struct Gossip(Arc<OnceLock<Weak<Peers>>>);

impl Gossip {
    pub(super) fn configure(&self, node: NodeConfig) -> NodeConfig {
        let peers = self.0.clone();
        node.relay_links().advisory_policy(move |member| {
            peers.get().and_then(Weak::upgrade).is_some_and(|peers| {
                let report = peers.sharding.report();
                report.has_session && !report.nodes.contains_key(member.as_str())
            })
        })
    }

    pub(super) fn attach(self, peers: &Arc<Peers>) {
        self.0.get_or_init(|| Arc::downgrade(peers));
    }
}
