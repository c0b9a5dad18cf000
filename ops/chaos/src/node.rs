//! Nodes of a cluster whose links can be cut, slowed down and throttled.

use treewarden_cluster::{Node, NodeConfig};

use crate::Chaos;

impl Chaos {
    /// The settings of a node whose links can be cut, slowed down and throttled. The same settings if faults are off. Give the node to
    /// [`node`](Self::node) when it has started.
    pub fn gated(&self, config: NodeConfig) -> NodeConfig {
        match self.shared() {
            None => config,
            Some(shared) => config.gate(shared.links.gate()),
        }
    }

    /// The node that was started with [`gated`](Self::gated) settings: from now on its links can be hit.
    pub fn node(&self, node: &Node) {
        if let Some(shared) = self.shared() {
            shared.links.set_node(node);
        }
    }
}
