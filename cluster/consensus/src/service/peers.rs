//! Sends Raft requests between voters over the node's links.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::remote::{Lane, RemoteAskError, RemoteRef};
use treewarden_runtime::AskError;

use super::client::locate;
use super::message::{Message, TARGET};
use super::search::Rejection;
use crate::engine::{self, PeerError, Peers, Status, VoterId};

/// Larger requests use the bulk lane, so that they do not delay heartbeats.
const SMALL_BYTES: usize = 64 * 1024;

/// Maps voter IDs to nodes.
pub(crate) struct NodePeers {
    me: VoterId,
    node: Arc<Node>,
    /// The status of the engine, which lists the voters. Set once the engine is open.
    status: OnceLock<watch::Receiver<Status>>,
    known: Mutex<BTreeMap<VoterId, Known>>,
}

struct Known {
    name: String,
    there: Option<RemoteRef<Message>>,
}

impl NodePeers {
    pub(crate) fn new(me: VoterId, node: Arc<Node>) -> Self {
        Self {
            me,
            node,
            status: OnceLock::new(),
            known: Mutex::default(),
        }
    }

    pub(crate) fn learn_from(&self, status: watch::Receiver<Status>) {
        // This is called only once.
        let _ = self.status.set(status);
    }

    /// Records the node of a new voter before the engine's status lists it.
    pub(crate) fn introduce(&self, id: VoterId, name: &str) {
        let mut known = self.known.locked();
        known.insert(
            id,
            Known {
                name: name.to_owned(),
                there: None,
            },
        );
    }

    fn reference(&self, to: VoterId) -> Result<RemoteRef<Message>, PeerError> {
        let mut all_known = self.known.locked();
        let known = match all_known.entry(to) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => {
                let name = self.status.get().and_then(|status| {
                    let status = status.borrow();
                    let all = [&status.voters, &status.learners];
                    all.into_iter().find_map(|some| some.get(&to).cloned())
                });
                let name =
                    name.ok_or_else(|| PeerError::Unreachable("its node is not known yet".into()))?;
                unknown.insert(Known { name, there: None })
            }
        };
        let id = locate(&self.node, &known.name).map_err(|rejection| {
            PeerError::Unreachable(match rejection {
                Rejection::Unreachable { why, .. } => why,
                other => format!("{other:?}"),
            })
        })?;
        match &known.there {
            Some(there) if *there.node() == id => Ok(there.clone()),
            _ => {
                let there = self.node.remote(&id, TARGET).on(Lane::Control);
                Ok(known.there.insert(there).clone())
            }
        }
    }
}

impl Peers for NodePeers {
    fn call(&self, to: VoterId, request: Vec<u8>, limit: Duration) -> engine::Call<'_> {
        Box::pin(async move {
            let mut there = self.reference(to)?;
            if request.len() > SMALL_BYTES {
                there = there.on(Lane::Bulk);
            }
            let request = |reply| Message::Peer {
                from: self.me.0,
                to: to.0,
                request: request.into(),
                reply,
            };
            match there.ask(request).timeout(limit).await {
                Ok(Some(answer)) => Ok(answer.0.into()),
                Ok(None) => Err(PeerError::Unreachable(
                    "it has failed, or its node now has a different data directory".into(),
                )),
                Err(RemoteAskError::Ask(AskError::Timeout | AskError::Expired)) => {
                    Err(PeerError::TimedOut)
                }
                Err(error) => Err(PeerError::Unreachable(error.to_string())),
            }
        })
    }
}
