//! Shares the state of the disk with the other nodes, and acts on theirs.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::env;
use treewarden_consensus::Consensus;
use treewarden_consensus::disks::{self, DiskFault, Disks, Triage};

use super::peers::Peers;
use super::probation::Probation;
use crate::deployment::database::store_name;
use crate::node::{Disk, Fault};

const POLL: Duration = Duration::from_millis(250);

/// Publishes the state of this node's disk to the cluster, and reacts to the disk faults of all
/// nodes.
pub(super) async fn share(peers: Arc<Peers>, raft: Consensus, disk: Arc<Disk>) -> Infallible {
    let mut probation = Probation::default();
    let mut triage = Triage::default();
    let mut has_publishing_failed = false;

    loop {
        let now = env::now();
        let current_fault = disk.fault(now).map(|fault| match fault {
            Fault::Full => DiskFault::Full,
            Fault::Hanging => DiskFault::Hanging,
            Fault::Failing => DiskFault::Failing,
        });

        // A disk stays on probation for a while after its fault, so that a disk that keeps failing
        // does not get its work back each time.
        let is_recovering = probation.update(now, current_fault.is_some());
        let fault = current_fault.or(is_recovering.then_some(DiskFault::Recovering));

        // Only the first of consecutive failures is logged, because every poll retries.
        let published = disks::publish(&peers.node, fault).await;
        if let Err(error) = &published
            && !has_publishing_failed
        {
            tracing::warn!(
                target: "treewarden::app",
                %error, "failed to tell other nodes about the disk; retrying"
            );
        }
        has_publishing_failed = published.is_err();

        // A range can also depend on the disks of other nodes, which hold its replicas. A cluster
        // on PostgreSQL has no volumes.
        if let Some(volumes) = &peers.volumes {
            let disks = disks::published(&peers.node);
            let is_any_full = disks.values().any(|fault| *fault == Some(DiskFault::Full));
            disk.gate.close_where(|range| {
                is_any_full && needs_full_disk(&volumes.nodes_of(&store_name(range.0)), &disks)
            });
        }

        // If this node leads the Raft store and is being evacuated, it transfers the leadership.
        disks::evacuate_voter(&raft, &triage.poll(&raft)).await;
        tokio::time::sleep(POLL).await;
    }
}

/// Returns whether the replicas on these nodes have no majority without a full disk.
fn needs_full_disk(nodes: &[String], disks: &Disks) -> bool {
    let reachable = nodes.iter().filter_map(|node| disks.get(node));
    let full = reachable
        .clone()
        .filter(|fault| **fault == Some(DiskFault::Full))
        .count();
    full > 0 && 2 * (reachable.count() - full) <= nodes.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_are_rejected_only_if_their_majority_needs_a_full_disk() {
        let nodes = ["a", "b", "c"].map(String::from);
        let full = Some(DiskFault::Full);
        for (faults, is_rejected) in [
            (&[full, None, None][..], false),
            (&[full, full, None], true),
            (&[full, None], true),
            (&[None], false),
        ] {
            let disks = nodes.iter().cloned().zip(faults.iter().copied()).collect();
            assert_eq!(needs_full_disk(&nodes, &disks), is_rejected, "{faults:?}");
        }
    }
}
