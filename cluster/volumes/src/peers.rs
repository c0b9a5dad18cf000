//! Sends the requests between replicas over the node's links.

use std::sync::{Arc, Weak};
use std::time::Duration;

use treewarden_cluster::remote::{Lane, RemoteAskError};
use treewarden_consensus::engine::{Call, PeerError, Peers, VoterId};
use treewarden_runtime::AskError;

use crate::message::Message;
use crate::shared::Shared;

/// Larger requests use the bulk lane, so that they do not delay heartbeats.
const SMALL_BYTES: usize = 64 << 10;

/// The connections to the other replicas of a volume.
pub(crate) struct NodePeers {
    pub(crate) shared: Weak<Shared>,
    pub(crate) volume: u16,
    pub(crate) me: u64,
}

impl NodePeers {
    pub(crate) fn new(shared: &Arc<Shared>, volume: u16, me: u64) -> Self {
        Self {
            shared: Arc::downgrade(shared),
            volume,
            me,
        }
    }
}

impl Peers for NodePeers {
    /// Sends an encoded request to the replica `to`, and waits up to `limit` for its response.
    fn call(&self, to: VoterId, request: Vec<u8>, limit: Duration) -> Call<'_> {
        Box::pin(async move {
            let unreachable = |why: &str| PeerError::Unreachable(why.to_owned());
            let shared = self.shared.upgrade();
            let shared = shared.ok_or_else(|| unreachable("this node has stopped"))?;
            // Raft passes only the replica's ID. The assignment table has the name of its node.
            let node = shared.node_of(self.volume, to.0);
            let node = node
                .ok_or_else(|| unreachable("the assignment table no longer lists the replica"))?;

            let lane = if request.len() > SMALL_BYTES {
                Lane::Bulk
            } else {
                Lane::Control
            };
            let remote = shared.remote(&node).map_err(unreachable)?.on(lane);

            let question = |reply| Message::Peer {
                volume: self.volume,
                from: self.me,
                to: to.0,
                request: request.into(),
                reply,
            };
            match remote.ask(question).timeout(limit).await {
                Ok(Some(answer)) => Ok(answer.0.into()),
                // The node has not opened the replica, or has another ID since it lost its log.
                Ok(None) => Err(unreachable("its node does not have the replica")),
                // `Expired` means that the same deadline passed before the request was handled.
                Err(RemoteAskError::Ask(AskError::Timeout | AskError::Expired)) => {
                    Err(PeerError::TimedOut)
                }
                Err(error) => Err(PeerError::Unreachable(error.to_string())),
            }
        })
    }
}
