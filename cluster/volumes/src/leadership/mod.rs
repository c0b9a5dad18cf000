//! Spreads the leadership of the volumes evenly over the nodes.
//!
//! Elections do not do that: after a restart of the cluster, the first node to time out wins all of
//! them. Each node therefore transfers the volumes that it leads to their preferred leaders, as its
//! [`Balancer`] decides. This module is the driver.

mod balancer;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::{Metadata, State};
use treewarden_consensus::disks::{Triage, Verdict};

use self::balancer::{Balancer, View};
use crate::message::Message;
use crate::shared::{LocalReplicas, Shared};
use crate::table::Stage;

const POLL: Duration = Duration::from_millis(500);
/// How many election timeouts pass before a volume is transferred for the first time.
const DELAY_IN_ELECTIONS: u32 = 3;
/// How long the next leader has to apply what this replica has applied.
const CATCH_UP: Duration = Duration::from_millis(250);
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);

/// Transfers volumes to their preferred leaders, and away from this node if its disk is faulty.
/// Runs until it is cancelled.
pub(crate) async fn run(shared: &Shared, local: &LocalReplicas) -> Infallible {
    // The second value is the upper bound of the election timeout.
    let delay = shared.config.timing.election.1 * DELAY_IN_ELECTIONS;
    let mut balancer = Balancer::new(local.id, delay);
    let started = Instant::now();
    let mut triage = Triage::default();

    loop {
        // The verdict follows from the disk faults that all nodes have published.
        let disks = triage.poll(&shared.config.consensus);
        let led: BTreeSet<u16> = {
            let replicas = local.replicas.locked();
            let led = replicas
                .iter()
                .filter(|(_, present)| present.replica.leads());
            led.map(|(volume, _)| *volume).collect()
        };
        let due = balancer.poll(started.elapsed(), view(shared, &disks), &led);
        // `VolumeStorage::is_primary` reads this set.
        *local.preferred.locked() = balancer.own().collect();

        // A node with a faulty disk resigns from all its volumes, without waiting for the balancer.
        if disks.evacuates(shared.node.id().name.as_str()) {
            for volume in led {
                if let Some(present) = shared.local_replica(volume) {
                    present.replica.resign(|node| !disks.evacuates(node)).await;
                }
            }
        }

        // `Hold` suspends the balancing while disks are faulty or recovering. A failed transfer
        // needs no sleep, because the balancer returns its volume again only after the delay.
        match due.filter(|_| disks != Verdict::Hold) {
            None => sleep(POLL).await,
            Some((volume, to)) => {
                if transfer(shared, volume, to).await.is_some() {
                    balancer.transferred(started.elapsed(), volume);
                }
            }
        }
    }
}

fn view(shared: &Shared, disks: &Verdict) -> View {
    let table = shared.table.borrow().clone();
    let me = shared.node.id().name;
    let accepts_work = |metadata: &Metadata| !metadata.is_cordoned() && !metadata.is_draining();
    let is_eligible = |node: &str| {
        if *node == *me.as_str() {
            accepts_work(&shared.node.agent().metadata())
        } else {
            shared.node.member(node).is_some_and(|member| {
                matches!(member.state, State::Alive | State::Suspect)
                    && accepts_work(&member.record.metadata)
            })
        }
    };
    let nodes = table.values().flat_map(|(known, _)| &known.replicas);
    let nodes: BTreeSet<_> = nodes.collect();
    let eligible = nodes
        .into_iter()
        .filter(|(_, node)| is_eligible(node) && !disks.evacuates(node));
    let replicas = table
        .iter()
        .map(|(volume, (known, _))| (*volume, known.replicas.keys().copied().collect()));
    View {
        replicas: replicas.collect(),
        eligible: eligible.map(|(id, _)| *id).collect(),
    }
}

/// Transfers a volume to the replica `to`. Returns `None` if that replica is not fit to lead.
async fn transfer(shared: &Shared, volume: u16, to: u64) -> Option<()> {
    let replica = shared.local_replica(volume)?.replica;
    let assignment = shared.assignment(volume)?;
    // A new leader would restart the snapshot transfer to a replica that is being added.
    if assignment.stage == Stage::Changing {
        return None;
    }
    let node = assignment.node(to)?;
    // Raft only knows whether the follower has the log. A leader must also be able to apply it.
    let applied = replica.applied();
    sleep(CATCH_UP).await;
    let remote = shared.remote(node).ok()?;
    let report = remote.ask(|reply| Message::Report { reply });
    let report = report.timeout(REPORT_TIMEOUT).await.ok()?;
    let (_, status) = report.iter().find(|(other, _)| *other == volume)?;
    if status.failed.is_some() || status.applied < applied || !replica.transfer_leadership(to).await
    {
        return None;
    }
    tracing::debug!(
        volume,
        to = node,
        "transferring the leadership of a volume to balance the load"
    );
    Some(())
}
