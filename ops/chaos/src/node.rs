//! Nodes of a cluster whose links can be cut, slowed down and throttled.

use treewarden_cluster::{Node, NodeConfig};

use crate::Chaos;

impl Chaos {
    /// Returns a node configuration whose links can be cut, delayed and throttled. If faults are
    /// disabled, it is unchanged. Pass the started node to [`node`](Self::node).
    #[cfg(feature = "cluster")]
    pub fn gated(&self, config: NodeConfig) -> NodeConfig {
        match self.shared() {
            None => config,
            Some(shared) => config.gate(shared.links.gate()),
        }
    }

    /// Registers a node that was started with a [`gated`](Self::gated) configuration, so that
    /// faults can affect its links.
    #[cfg(feature = "cluster")]
    pub fn node(&self, node: &Node) {
        if let Some(shared) = self.shared() {
            shared.links.set_node(node);
        }
    }
}
