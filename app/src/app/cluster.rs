//! The parts of an [`App`] that only a node of a cluster has.

use std::sync::Arc;

use treewarden_cluster::Node;
use treewarden_consensus::Consensus;
use treewarden_sharding::Sharding;
use treewarden_volumes::Volumes;

use super::App;

impl App {
    /// Returns the node, or `None` in a single process.
    #[must_use]
    #[cfg(feature = "cluster")]
    pub fn node(&self) -> Option<&Arc<Node>> {
        Some(&self.wiring.deployment.cluster()?.peers.node)
    }

    /// Returns the Raft store, or `None` in a single process or a replica on PostgreSQL.
    #[must_use]
    #[cfg(feature = "cluster")]
    pub fn consensus(&self) -> Option<&Consensus> {
        self.wiring.deployment.cluster()?.peers.authority.raft()
    }

    /// Returns the sharding, or `None` in a single process.
    #[must_use]
    #[cfg(feature = "cluster")]
    pub fn sharding(&self) -> Option<&Sharding> {
        Some(&self.wiring.deployment.cluster()?.peers.sharding)
    }

    /// Returns the volumes, or `None` in a single process or on PostgreSQL.
    #[must_use]
    #[cfg(feature = "cluster")]
    pub fn volumes(&self) -> Option<&Volumes> {
        self.wiring.deployment.volumes()
    }
}
