//! Shares the state of the disk with the other nodes, and acts on theirs.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_base::env;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_consensus::Consensus;
use treewarden_consensus::disks::{self, DiskFault, Disks, Triage};
use treewarden_volumes::Volumes;

use super::Disk;
use crate::deployment::{Cluster, store_name};

const POLL: Duration = Duration::from_millis(250);
/// The shortest and the longest time that a disk must work before its node gets work again.
const PROBATION: (Duration, Duration) = (Duration::from_secs(3), Duration::from_secs(60));
/// A fault after this much time without one gets the shortest probation again.
const FORGET_AFTER: Duration = Duration::from_secs(300);

#[derive(Clone)]
pub(super) struct Peers {
    node: Arc<Node>,
    consensus: Consensus,
    volumes: Option<Volumes>,
}

impl Peers {
    pub(super) fn of(cluster: &Cluster) -> Self {
        Self {
            node: cluster.node.clone(),
            consensus: cluster.consensus.clone(),
            volumes: cluster.volumes.clone(),
        }
    }

    pub(super) async fn keep_informed(&self, disk: &Disk) -> Infallible {
        let (mut probation, mut triage) = (Probation::default(), Triage::default());
        let mut has_failed = false;
        loop {
            let now = env::now();
            let fault = probation.apply(now, disk.findings.locked().fault(now));
            let published = disks::publish(&self.node, fault).await;
            if let (Err(error), false) = (&published, has_failed) {
                tracing::warn!(
                    target: "treewarden::app",
                    %error, "failed to tell other nodes about the disk; retrying"
                );
            }
            has_failed = published.is_err();
            if let Some(volumes) = &self.volumes {
                let disks = disks::published(&self.node);
                let is_any_full = disks.values().any(|fault| *fault == Some(DiskFault::Full));
                disk.gate.close_where(|range| {
                    is_any_full && needs_full_disk(&volumes.nodes_of(&store_name(range.0)), &disks)
                });
            }
            disks::evacuate_voter(&self.consensus, &triage.poll(&self.consensus)).await;
            tokio::time::sleep(POLL).await;
        }
    }
}

/// Returns whether the replicas on these nodes have no majority without a full disk.
pub(super) fn needs_full_disk(nodes: &[String], disks: &Disks) -> bool {
    let reachable = nodes.iter().filter_map(|node| disks.get(node));
    let full = reachable
        .clone()
        .filter(|fault| **fault == Some(DiskFault::Full))
        .count();
    full > 0 && 2 * (reachable.count() - full) <= nodes.len()
}

/// Delays the return of a node, twice as long after each relapse (sans-I/O).
#[derive(Default)]
pub(super) struct Probation {
    last_fault: Option<Instant>,
    length: Duration,
}

impl Probation {
    /// Returns the state to publish.
    pub(super) fn apply(&mut self, now: Instant, fault: Option<DiskFault>) -> Option<DiskFault> {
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
