//! Cordoning and draining, which take a node out of service temporarily or before it leaves.

use std::time::Duration;

use treewarden_cluster::{
    Node,
    agent::CallError,
    membership::{Metadata, NodeId},
};

use super::host::PLACED;

/// Cordons this node. It keeps its placed children, but gets no new children and no messages from
/// group routers.
///
/// Operators see `note` in the node's metadata. It counts toward the size limit of the metadata.
///
/// # Errors
///
/// Returns an error if the note is too long or the node has stopped. Nothing is changed then.
pub async fn cordon(node: &Node, note: &str) -> Result<(), CallError> {
    node.cordon(note).await
}

/// Returns this node to service after a [`cordon`] or a [`drain`]. Children that have moved away do
/// not move back automatically.
///
/// # Errors
///
/// Returns an error if the node has stopped.
pub async fn uncordon(node: &Node) -> Result<(), CallError> {
    node.uncordon().await
}

/// Moves the placed children off this node before it leaves, and returns how many remain.
///
/// The node announces a health of 0, so group routers skip it from now on. It then waits up to
/// `limit` for the controllers to place its children elsewhere. Children that remain stop with the
/// node, and are placed again after it has left.
///
/// # Errors
///
/// Returns an error if the node has stopped.
pub async fn drain(node: &Node, limit: Duration) -> Result<usize, CallError> {
    let drain = |metadata: &mut Metadata| metadata.health_percent = 0;
    node.agent().change_metadata(drain).await?;
    let groups = node.groups();
    let mut changes = groups.changes();
    let me: NodeId = node.id();
    let left = || {
        let placed = groups.addresses(PLACED);
        placed
            .iter()
            .filter(|found| found.address.node == me)
            .count()
    };
    let emptied = async { while left() > 0 && changes.next().await.is_some() {} };
    // A timeout is not an error. The result is the number of remaining children.
    let _ = tokio::time::timeout(limit, emptied).await;
    Ok(left())
}
