//! Shares the state of the disk with the other nodes, and acts on theirs.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_base::env;
use treewarden_consensus::Consensus;
use treewarden_consensus::disks::{self, DiskFault, Disks, Triage};

use super::peers::Peers;
use crate::deployment::database::store_name;
use crate::node::{Disk, Fault};

const POLL: Duration = Duration::from_millis(250);
/// The shortest and the longest time that a disk must work before its node gets work again.
const PROBATION: (Duration, Duration) = (Duration::from_secs(3), Duration::from_secs(60));
/// A fault after this much time without one gets the shortest probation again.
const FORGET_AFTER: Duration = Duration::from_secs(300);

pub(super) async fn share(peers: Arc<Peers>, raft: Consensus, disk: Arc<Disk>) -> Infallible {
    let mut probation = Probation::default();
    let mut triage = Triage::default();
    let mut has_failed = false;
    loop {
        let now = env::now();
        let found = disk.fault(now).map(|fault| match fault {
            Fault::Full => DiskFault::Full,
            Fault::Hanging => DiskFault::Hanging,
            Fault::Failing => DiskFault::Failing,
        });
        let fault = probation.apply(now, found);
        let published = disks::publish(&peers.node, fault).await;
        if let (Err(error), false) = (&published, has_failed) {
            tracing::warn!(
                target: "treewarden::app",
                %error, "failed to tell other nodes about the disk; retrying"
            );
        }
        has_failed = published.is_err();
        if let Some(volumes) = &peers.volumes {
            let disks = disks::published(&peers.node);
            let is_any_full = disks.values().any(|fault| *fault == Some(DiskFault::Full));
            disk.gate.close_where(|range| {
                is_any_full && needs_full_disk(&volumes.nodes_of(&store_name(range.0)), &disks)
            });
        }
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

/// Delays the return of a node, twice as long after each relapse (sans-I/O).
#[derive(Default)]
struct Probation {
    last_fault: Option<Instant>,
    length: Duration,
}

impl Probation {
    /// Returns the state to publish.
    fn apply(&mut self, now: Instant, fault: Option<DiskFault>) -> Option<DiskFault> {
        let healthy_for = self.last_fault.map_or(Duration::MAX, |at| now - at);
        if fault.is_none() {
            return (healthy_for < self.length).then_some(DiskFault::Recovering);
        }
        if healthy_for >= FORGET_AFTER {
            self.length = PROBATION.0;
        } else if healthy_for >= self.length {
            self.length = PROBATION.1.min(2 * self.length);
        }
        self.last_fault = Some(now);
        fault
    }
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

    #[test]
    fn node_whose_disk_keeps_failing_stops_returning() {
        let mut probation = Probation::default();
        let start = Instant::now();
        let returns = (0..200).filter(|&second| {
            let fault = (second % 10 == 0).then_some(DiskFault::Failing);
            probation
                .apply(start + Duration::from_secs(second), fault)
                .is_none()
        });
        assert!(returns.eq((3..10).chain(16..20)));
    }
}
