//! The wire messages between directory replicas.

use serde::{Deserialize, Serialize};

use super::versioned_entries::Delta;
use crate::{membership::NodeId, remote::RemoteMessage};

/// A message between two replicas.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Gossip {
    /// The sender's version of each node's entries.
    ///
    /// The receiver responds with the deltas that the sender lacks. It also sends its own digest if
    /// the sender has newer versions, unless this digest is itself a response.
    Digest {
        from: NodeId,
        versions: Vec<(NodeId, u64)>,
        is_answer: bool,
    },
    /// Changes of entries.
    Deltas { from: NodeId, deltas: Vec<Delta> },
}

impl RemoteMessage for Gossip {
    const NAME: &'static str = "treewarden/groups";
    const VERSION: u32 = 1;
}
