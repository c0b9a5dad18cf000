//! The entries of the directory: actor addresses, their keys, limits and errors.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::membership::{Metadata, NodeId};
use crate::remote::ExposeError;

/// The default limit of the names and group memberships that one node can own in total. See
/// [`NodeConfig::directory_entries_max`](crate::NodeConfig::directory_entries_max).
pub const ENTRIES_MAX: usize = 250_000;

/// The greatest limit that can be configured. A node accepts this many entries of each other node,
/// so that nodes with different limits have the same view.
pub(crate) const ENTRIES_CEILING: usize = 1_000_000;

/// The maximum length of a group name or a cluster-wide name, in bytes.
pub const TOPIC_BYTES_MAX: usize = 200;

/// The maximum length of a membership's note, in bytes. An entry then fits into every link's limit.
pub(super) const NOTE_BYTES_MAX: usize = 3000;

/// The claim time of a name of a running singleton. It precedes every reading of a clock, so the
/// claim wins on nodes of all releases.
pub(super) const CLAIMED_BY_SINGLETON: u64 = 0;

/// A bit that is set in the claim times of a node that was declared down. Its names were free in
/// the meantime, so its claims must lose against those of the other nodes until it has caught up.
pub(super) const CLAIMED_BEFORE_REJOIN: u64 = 1 << 63;

/// The location of an actor: one boot of a node, and the name under which that node exposes it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Address {
    /// The name and boot of the node.
    pub node: NodeId,
    /// The name under which the actor is [exposed](crate::Node::expose).
    pub target: String,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on {}", self.target, self.node)
    }
}

/// The result of a lookup: an address, and the known state of its node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Found {
    /// The location of the actor.
    pub address: Address,
    /// Whether the node is reachable. An unreachable node may return. Lookups do not return the
    /// actors of nodes that are down.
    pub is_reachable: bool,
    /// Whether the node is draining.
    pub is_draining: bool,
    /// Whether the node is cordoned.
    pub is_cordoned: bool,
    /// The failure domain of the node, or an empty string if it is unknown.
    pub zone: String,
}

impl Found {
    /// Returns whether the actor can get new work: its node is reachable, and neither draining nor
    /// cordoned.
    #[must_use]
    pub fn takes_work(&self) -> bool {
        self.is_reachable && !self.is_draining && !self.is_cordoned
    }
}

/// The parts of a node's membership state that affect lookups.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Standing {
    pub(crate) is_reachable: bool,
    pub(crate) is_draining: bool,
    pub(crate) is_cordoned: bool,
    pub(crate) zone: String,
}

impl Standing {
    pub(crate) fn new(is_reachable: bool, metadata: &Metadata) -> Self {
        Self {
            is_reachable,
            is_draining: metadata.is_draining(),
            is_cordoned: metadata.is_cordoned(),
            zone: metadata.zone.clone(),
        }
    }
}

/// The key of an entry, which is unique among the entries of its node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Key {
    /// A membership in a group.
    Group { group: String, target: String },
    /// A name that belongs to one actor of the cluster.
    Name { name: String },
}

/// The value that is stored under a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// The version of its node's entries at which this entry was set.
    pub(crate) sequence: u64,
    /// For a name, the target of the actor that holds it. For a membership, its *note*: a text that
    /// the directory does not interpret, such as the value of a presence.
    pub(crate) target: String,
    /// For a name, the time of the claim in milliseconds on the claiming node's wall clock. The
    /// oldest claim wins.
    pub(crate) claimed_ms: u64,
}

/// The reason why an actor was not registered or added to a group. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GroupError {
    /// The group name or cluster-wide name is empty, or longer than [`TOPIC_BYTES_MAX`].
    #[error(
        "a group name or cluster-wide name must have 1 to {TOPIC_BYTES_MAX} bytes, but this one has {bytes}"
    )]
    NameLength {
        /// The length of the name in bytes.
        bytes: usize,
    },
    /// This node has reached its [limit](crate::NodeConfig::directory_entries_max) of entries.
    #[error(
        "this node has reached its limit of names and group memberships; remove some, or raise directory_entries_max"
    )]
    TooManyEntries,
    /// A local or remote actor holds the name, as far as this node knows.
    #[error("the name {name} is already registered to {holder}")]
    NameTaken {
        /// The name.
        name: String,
        /// The actor that holds the name.
        holder: Address,
    },
    /// The actor could not be exposed to other nodes.
    #[error("{0}")]
    Expose(#[source] ExposeError),
}

/// Checks the length of a group name or cluster-wide name.
pub(crate) fn check_topic(topic: &str) -> Result<(), GroupError> {
    match topic.len() {
        1..=TOPIC_BYTES_MAX => Ok(()),
        bytes => Err(GroupError::NameLength { bytes }),
    }
}
