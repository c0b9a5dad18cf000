//! Membership changes as the coordinator receives them, and the enlisting of nodes.

use tokio::task::AbortHandle;
use treewarden::runtime::AskError;

use super::{
    archive::{Entry, Superseded},
    crew::Crew,
    ledger::NodeIndex,
    messages::Enlisted,
};

/// A membership change of one node.
#[derive(Debug)]
pub struct Peer {
    /// The node.
    pub node: NodeIndex,
    /// The change.
    pub news: News,
}

/// A change in a node's membership state.
#[derive(Debug)]
pub enum News {
    /// The node has joined.
    Joined {
        /// Its name.
        name: String,
        /// Its workers.
        crew: Crew,
    },
    /// The node is unreachable.
    Unreachable,
    /// The node is reachable again.
    Reachable,
    /// The node has permanently left the job.
    Lost,
}

/// The coordinator's state for a node that has joined.
pub(super) struct Known {
    pub(super) name: String,
    pub(super) crew: Crew,
    /// None until its foreman has answered for the first time.
    pub(super) workers: Option<u32>,
    pub(super) is_set_aside: bool,
    /// The pending request to the node's foreman.
    pub(super) asking: Option<AbortHandle>,
}

impl Known {
    /// Creates the state for a node that has just joined.
    pub(super) fn new(name: String, crew: Crew) -> Self {
        Self {
            name,
            crew,
            workers: None,
            is_set_aside: false,
            asking: None,
        }
    }
}

/// Asks a node to work for the coordinator of `epoch`. If `is_new`, also fetches the counts that
/// the node archived for earlier coordinators.
///
/// # Errors
///
/// Fails if the node's foreman does not reply.
pub(super) async fn enlist(
    crew: &Crew,
    epoch: u64,
    is_new: bool,
) -> Result<Result<(Enlisted, Vec<Entry>), Superseded>, AskError> {
    let enlisted = match crew.enlist(epoch).await? {
        Ok(enlisted) => enlisted,
        Err(superseded) => return Ok(Err(superseded)),
    };
    let mut entries = Vec::new();
    let mut from = (is_new && enlisted.former > 0).then_some(0);
    while let Some(at) = from {
        let page = crew.counted(at).await?;
        entries.extend(page.entries);
        from = page.next;
    }
    Ok(Ok((enlisted, entries)))
}
