//! The state of the links to one node, from which a node derives its health.

use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::NodeId;
use treewarden_runtime::ActorId;

use super::{Links, Shared, directory::Location};
use crate::lane::Lane;

/// The state of the links between this node and another.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkStatus {
    /// Whether this node has an open link to the other.
    pub is_open: bool,
    /// Whether it has none, and the last link or dial on the control lane has failed.
    pub is_broken: bool,
    /// Whether the other node has an open link to this one.
    pub is_called: bool,
}

impl Links {
    /// Returns the state of the links to and from a node.
    #[doc(hidden)]
    pub fn status(&self, node: &NodeId) -> LinkStatus {
        let peers = self.shared.peers_of(node);
        let is_open = peers.iter().any(|peer| peer.is_open());

        // Nothing may need another lane again, so its last failure can be arbitrarily old.
        let control = peers.iter().find(|peer| peer.lane == Lane::Control);
        let is_broken = !is_open && control.is_some_and(|peer| peer.is_broken());

        LinkStatus {
            is_open,
            is_broken,
            is_called: self.shared.is_called_by(node),
        }
    }

    /// Opens a link to a node on the control lane, unless there is one.
    #[doc(hidden)]
    pub fn dial(&self, node: &NodeId) {
        self.shared.peer(node, Lane::Control).dial();
    }
}

impl Shared {
    /// Returns whether a node has an open link to this one.
    #[doc(hidden)]
    pub fn is_called_by(&self, node: &NodeId) -> bool {
        let callers = self.callers.locked();
        let is_caller = |lane| callers.contains_key(&(node.clone(), lane));
        Lane::ALL.into_iter().any(is_caller)
    }

    /// Returns whether a node has an address for links, or has opened one. A member that only gossips
    /// has neither, and each request to it would wait for the backoff of its dial.
    #[doc(hidden)]
    pub fn has_links(&self, node: &NodeId) -> bool {
        self.directory.locate(node) != Location::Unknown || self.is_called_by(node)
    }

    /// Returns whether received messages wait on this node for the mailbox of any actor.
    #[doc(hidden)]
    pub fn has_any_backlog(&self) -> bool {
        self.exposures.has_any_backlog()
    }

    /// Returns whether received messages wait on this node for the mailbox of `actor`. `names` are
    /// those that it has had, or `None` if they are unknown.
    #[doc(hidden)]
    pub fn has_backlog(&self, actor: ActorId, names: Option<&[String]>) -> bool {
        self.exposures.has_backlog(actor, names)
    }
}
