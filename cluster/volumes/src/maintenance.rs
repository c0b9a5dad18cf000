//! Background work on the replicas of a node: repair, scrubbing, and deleting old files.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_runtime::{Action, Failure, Severity, System, SystemEvent};

use crate::files::checksums::BLOCK;
use crate::shared::{LocalReplica, LocalReplicas, Shared};
use crate::table::Stage;
use crate::{report, set_aside};

/// How often a node checks for work when there was none.
const POLL: Duration = Duration::from_secs(1);
/// The time from the start of one scrub to the start of the next.
const SCRUB_EVERY: Duration = Duration::from_secs(24 * 60 * 60);

/// What has happened to the replicas of this node since the process started.
#[derive(Default)]
pub(crate) struct Totals {
    pub(crate) damaged_blocks: AtomicU64,
    pub(crate) repaired_blocks: AtomicU64,
    pub(crate) scrubbed_bytes: AtomicU64,
    pub(crate) damaged_logs: AtomicU64,
    pub(crate) reopened: AtomicU64,
}

/// Runs until it is cancelled.
pub(crate) async fn run(shared: Arc<Shared>, local: Arc<LocalReplicas>) -> Infallible {
    while !local.is_current.load(Ordering::Acquire) {
        sleep(POLL).await;
    }
    let background = tokio::join!(
        repair(&shared, &local),
        scrub_daily(&shared),
        delete_old_files(&shared, &local),
    );
    background.0
}

async fn repair(shared: &Shared, local: &LocalReplicas) -> Infallible {
    let mut cursors = BTreeMap::new();
    loop {
        let replicas = local.replicas.locked().clone();
        let mut restored = 0;
        for (volume, LocalReplica { replica, .. }) in replicas {
            let cursor = cursors.entry(volume).or_default();
            restored += replica.repair_round(cursor).await as u64;
            publish(shared, volume, replica.blocks().take_changes());
        }
        match restored {
            0 => sleep(POLL).await,
            blocks => sleep(time_for(blocks * BLOCK, shared.config.rate)).await,
        }
    }
}

/// Turns new damage and repairs into metrics and events.
fn publish(shared: &Shared, volume: u16, (found, repaired): (u64, u64)) {
    let totals = &shared.totals;
    totals.damaged_blocks.fetch_add(found, Ordering::Relaxed);
    totals
        .repaired_blocks
        .fetch_add(repaired, Ordering::Relaxed);
    let system = shared.node.system();
    if found > 0 {
        let text = format!("damaged blocks found in the replica of volume {volume}: {found}");
        let event = SystemEvent::new(shared.path(), "volume.damaged", text);
        system.emit_event(|| event.severity(Severity::Warn));
    }
    if repaired > 0 {
        tracing::info!(volume, blocks = repaired, "repaired a volume replica");
        let text = format!("blocks repaired in the replica of volume {volume}: {repaired}");
        system.emit_event(|| SystemEvent::new(shared.path(), "volume.repaired", text));
    }
}

async fn scrub_daily(shared: &Shared) {
    if shared.config.scrub_rate == 0 {
        return;
    }
    loop {
        let next = Instant::now() + SCRUB_EVERY;
        scrub(shared, shared.config.scrub_rate).await;
        sleep_until(next).await;
    }
}

/// Verifies all replicas of this node at `rate` bytes per second, and returns their size.
pub(crate) async fn scrub(shared: &Shared, rate: u64) -> u64 {
    let mut total = 0;
    for volume in 0..shared.expected_volumes() {
        let mut cursor = (0, 0);
        // The replica is looked up for each round, because it may move to another node.
        while let Some(LocalReplica { replica, .. }) = shared.local_replica(volume) {
            let bytes = replica.scrub_round(&mut cursor).await;
            drop(replica);
            if bytes == 0 {
                break;
            }
            total += bytes;
            let scrubbed = &shared.totals.scrubbed_bytes;
            scrubbed.fetch_add(bytes, Ordering::Relaxed);
            sleep(time_for(bytes, rate)).await;
        }
    }
    total
}

fn time_for(bytes: u64, rate: u64) -> Duration {
    Duration::from_secs_f64(bytes as f64 / rate as f64)
}

/// Deletes replicas that were [set aside](set_aside), each once its volume is healthy again.
async fn delete_old_files(shared: &Shared, local: &LocalReplicas) {
    let mut rebuilt = BTreeMap::new();
    loop {
        let dir = shared.config.dir.clone();
        let all = rebuilt.len() == usize::from(shared.expected_volumes());
        let delete = move || {
            let is_rebuilt = |volume, group| rebuilt.get(&volume) == Some(&group);
            set_aside::delete_rebuilt(&dir, is_rebuilt, all)
        };
        match spawn_blocking(delete).await {
            Ok(Ok(true)) => sleep(POLL).await,
            Ok(Err(error)) => {
                let dir = shared.config.dir.display();
                tracing::warn!(%dir, %error, "failed to delete replicas that were set aside");
                return;
            }
            _ => return,
        }
        rebuilt = rebuilt_volumes(shared, local).await;
    }
}

/// Returns the volumes, with their groups, whose replicas are all present and healthy.
async fn rebuilt_volumes(shared: &Shared, local: &LocalReplicas) -> BTreeMap<u16, u64> {
    let report = report::report(shared).await;
    let me = shared.node.id().name;
    let healthy = report.volumes.into_iter().filter_map(|(volume, report)| {
        let known = shared.assignment(volume)?;
        let is_rebuilt = known.stage == Stage::Settled
            && !known.has_lost_replica(me.as_str(), local.id)
            && report.leader.is_some()
            && report.missing() == 0;
        is_rebuilt.then_some((volume, known.group))
    });
    healthy.collect()
}

/// Offers the `scrub` action to operators for as long as `shared` exists.
pub(crate) fn offer(system: &System, shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    system.actions().add(move || {
        let path = weak.upgrade()?.path();
        let effect = "Starts to verify all replicas of this node. Damaged blocks are repaired.";
        let weak = weak.clone();
        let action = Action::new(path, "scrub", effect, move |_| {
            let shared = weak.upgrade().filter(|shared| shared.local().is_some());
            async move {
                let stopped = || Failure::msg("the volumes child is not running on this node");
                task::spawn(scrub_and_report(shared.ok_or_else(stopped)?));
                Ok("the scrub has started; the event volume.scrubbed reports its end".to_owned())
            }
        });
        Some(vec![action])
    });
}

async fn scrub_and_report(shared: Arc<Shared>) {
    let bytes = scrub(&shared, shared.config.rate).await;
    let text = format!("verified {bytes} bytes in the replicas of this node");
    let event = || SystemEvent::new(shared.path(), "volume.scrubbed", text);
    shared.node.system().emit_event(event);
}
