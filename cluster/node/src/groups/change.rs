//! The change events of the directory of names and groups.

use super::entry::Address;
use crate::membership::NodeId;

/// A change of the cluster's names and groups, as one node observes it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Change {
    /// An actor has joined a group.
    Joined {
        /// The name of the group.
        group: String,
        /// The address of the actor.
        member: Address,
    },
    /// An actor has been removed from a group, because it left, it is gone, or its node is down.
    Left {
        /// The name of the group.
        group: String,
        /// The address of the actor.
        member: Address,
    },
    /// The holder of a name has changed.
    Name {
        /// The name.
        name: String,
        /// The new holder, or `None` if the name is free.
        holder: Option<Address>,
    },
    /// This node's claim to a name was withdrawn, because an older claim arrived. The actor keeps
    /// running without the name.
    NameLost {
        /// The name.
        name: String,
        /// The local actor that lost the name.
        loser: Address,
        /// The actor that holds the name.
        holder: Address,
    },
    /// A node has become unreachable. Its actors stay in their groups.
    Unreachable {
        /// The node.
        node: NodeId,
    },
    /// A node has become reachable again.
    Reachable {
        /// The node.
        node: NodeId,
    },
}
