//! The interface to membership, which provides a node's address and whether the node is down.

use std::net::SocketAddr;

use treewarden_membership::swim::NodeId;

/// The location of one boot of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Location {
    /// The node accepts links at this address.
    At(SocketAddr),
    /// The node or its address is not known yet.
    Unknown,
    /// The boot is down, or has been replaced by a newer one. It never returns.
    Down,
}

/// A source of node addresses. Links query it before each connection attempt, and for each incoming
/// connection.
///
/// The owner reports changes in between with [`Links::node_down`](crate::Links::node_down),
/// [`node_unreachable`](crate::Links::node_unreachable) and
/// [`node_reachable`](crate::Links::node_reachable).
pub trait Directory: Send + Sync + 'static {
    /// Returns the location of `node`. It is called with no lock held, and must not block.
    fn locate(&self, node: &NodeId) -> Location;

    /// Returns whether a node that has proven the key may open a link.
    #[doc(hidden)]
    fn admits(&self, _node: &NodeId) -> bool {
        true
    }

    /// Reports that the connection of an open link to `node` was closed or reset without a goodbye,
    /// as happens when a process is killed. It must not block.
    #[doc(hidden)]
    fn note_broken_link(&self, _node: &NodeId) {}

    /// Returns whether this node uses relays around broken connections, and acts as one.
    #[doc(hidden)]
    fn has_relays(&self) -> bool {
        false
    }

    /// Returns the other nodes that may have a connection to `node`.
    #[doc(hidden)]
    fn relays_to(&self, _node: &NodeId) -> Vec<NodeId> {
        Vec::new()
    }

    /// Returns whether this node closes the links that it does not use. Each open link costs pings,
    /// and each closed one a handshake at its next use.
    #[doc(hidden)]
    fn closes_unused_links(&self) -> bool {
        false
    }
}

impl<F> Directory for F
where
    F: Fn(&NodeId) -> Location + Send + Sync + 'static,
{
    fn locate(&self, node: &NodeId) -> Location {
        self(node)
    }
}
