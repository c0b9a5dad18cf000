//! Cordoning and draining, which take a node out of service temporarily or before it leaves.

use std::{collections::HashSet, time::Duration};

use tokio::time::Instant;
use treewarden_cluster::{
    Node,
    agent::AgentCallError,
    groups::{Address, Change},
    membership::{Metadata, NodeId},
};

use super::{host::PLACED, starts::is_starting_after};

/// Cordons this node. It keeps its placed children, but gets no new children and no messages from
/// group routers.
///
/// Operators see `note` in the node's metadata. It counts toward the size limit of the metadata.
///
/// # Errors
///
/// Returns an error if the note is too long or the node has stopped. Nothing is changed then.
pub async fn cordon(node: &Node, note: &str) -> Result<(), AgentCallError> {
    node.cordon(note).await
}

/// Returns this node to service after a [`cordon`] or a [`drain`]. Children that have moved away do
/// not move back automatically, and those whose stop was already requested still move.
///
/// # Errors
///
/// Returns an error if the node has stopped.
pub async fn uncordon(node: &Node) -> Result<(), AgentCallError> {
    node.uncordon().await
}

/// Moves the placed children off this node before it leaves, and returns how many remain.
///
/// The node announces a health of 0, so group routers skip it from now on. It then waits up to
/// `limit` for the controllers to place its children elsewhere. Children that remain stop with the
/// node, and are placed again after it has left. A child that is still starting counts too. The
/// host stops one child at a time, so `limit` must cover the sum of their cleanups.
///
/// # Errors
///
/// Returns an error if the node has stopped.
pub async fn drain(node: &Node, limit: Duration) -> Result<usize, AgentCallError> {
    let drain = |metadata: &mut Metadata| metadata.health_percent = 0;
    node.agent().change_metadata(drain).await?;

    // The host now refuses further starts, but one that is under way has not joined its groups yet.
    let began = Instant::now();
    let is_starting = is_starting_after(node, limit).await;
    let limit = limit.saturating_sub(began.elapsed());

    let groups = node.groups();
    let mut changes = groups.changes();
    let me: NodeId = node.id();
    let remaining = || -> HashSet<Address> {
        let placed = groups.addresses(PLACED).into_iter();
        let placed = placed.map(|found| found.address);
        placed.filter(|address| address.node == me).collect()
    };

    let emptied = async {
        let mut awaited = remaining();
        let mut missed = 0;
        while !awaited.is_empty() {
            match changes.next().await {
                Some(Change::Left { group, member }) if group == PLACED => {
                    awaited.remove(&member);
                }
                Some(_) => {}
                None => return,
            }

            // The whole group is read only when it may be empty, and not for each child.
            if awaited.is_empty() || changes.missed() > missed {
                missed = changes.missed();
                awaited = remaining();
            }
        }
    };
    // A timeout is not an error. The result is the number of remaining children.
    let _ = tokio::time::timeout(limit, emptied).await;
    Ok(remaining().len() + usize::from(is_starting))
}
