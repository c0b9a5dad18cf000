//! The metrics of a node's volumes, which are computed when they are read.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{MetricFamily, System};
use treewarden_supervisor::keys;

use crate::shared::Shared;
use crate::table::Stage;

/// Registers the metrics for as long as `shared` exists.
pub(crate) fn register(system: &System, shared: &Arc<Shared>) {
    let shared = Arc::downgrade(shared);
    system.metrics().add(move || {
        // The reference is weak, so that the system does not keep the volumes alive.
        let shared = shared.upgrade()?;
        let counts = ReplicaCounts::of(&shared);
        let changing = {
            let table = shared.table.borrow();
            let is_changing =
                |known: &&(crate::table::Assignment, u64)| known.0.stage != Stage::Settled;
            table.values().filter(is_changing).count()
        };

        let labels = || {
            [(
                keys::volumes_degraded::VOLUMES,
                shared.config.name.clone().into(),
            )]
        };
        let gauge = |name: &'static str, help, value: usize| {
            MetricFamily::gauge(name, help).sample(labels(), value as f64)
        };
        let counter = |name: &'static str, help, value: &AtomicU64| {
            MetricFamily::counter(name, help).sample(labels(), value.load(Ordering::Relaxed) as f64)
        };

        let totals = &shared.totals;
        Some(vec![
            gauge(
                "volumes_copies",
                "Volume replicas that this node has open.",
                counts.open,
            ),
            gauge("volumes_led", "Volumes that this node leads.", counts.led),
            gauge(
                keys::volumes_degraded::METRIC,
                "Volumes that lack a replica or a leader, as the replicas of this node see it.",
                counts.degraded,
            ),
            gauge(
                "volumes_changing",
                "Volumes with a replica that is being built or moved, as this node knows it.",
                changing,
            ),
            gauge(
                keys::volume_damage::BLOCKS_AWAITING_REPAIR,
                "Damaged blocks in the replicas of this node that have not been repaired yet.",
                counts.damaged_blocks,
            ),
            gauge(
                "volumes_blocks_unconfirmed",
                "Blocks without a checksum that have not been compared with other replicas yet.",
                counts.unconfirmed_blocks,
            ),
            counter(
                keys::volume_damage::BLOCKS_DAMAGED,
                "Blocks in the replicas of this node that were found corrupt or missing.",
                &totals.damaged_blocks,
            ),
            counter(
                "volumes_blocks_repaired_total",
                "Damaged blocks in the replicas of this node that were repaired.",
                &totals.repaired_blocks,
            ),
            counter(
                keys::volume_damage::LOGS_DAMAGED,
                "Times that this node set its replicas aside because their Raft log was damaged.",
                &totals.damaged_logs,
            ),
            counter(
                "volumes_reopened_total",
                "Times that this node closed its replicas after a disk error, to open them again.",
                &totals.reopened,
            ),
            counter(
                "volumes_scrubbed_bytes_total",
                "Bytes of the replicas of this node that the scrub has verified.",
                &totals.scrubbed_bytes,
            ),
        ])
    });
}

/// Totals over the replicas that this node has open.
#[derive(Default)]
struct ReplicaCounts {
    open: usize,
    led: usize,
    degraded: usize,
    damaged_blocks: usize,
    unconfirmed_blocks: usize,
}

impl ReplicaCounts {
    fn of(shared: &Shared) -> Self {
        let mut counts = Self::default();
        let Some(local) = shared.local() else {
            return counts;
        };

        // A replica that failed to open is counted by the leader of its volume.
        let silent_max = 2 * shared.config.timing.election.1;
        for present in local.replicas.locked().values() {
            let replica = &present.replica;
            counts.open += 1;
            counts.led += usize::from(replica.leads());
            counts.degraded += usize::from(replica.is_degraded(silent_max));
            counts.damaged_blocks += replica.blocks().damaged() as usize;
            counts.unconfirmed_blocks += replica.blocks().unconfirmed() as usize;
        }
        counts
    }
}
