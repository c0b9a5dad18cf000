//! Opens, closes and deletes the replicas of this node as the assignment table changes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::env::fs;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::sync::MutexExt;
use treewarden_consensus::host::Stop;
use treewarden_consensus::{Change, raft};
use treewarden_persistence::storage::Files;
use treewarden_runtime::Failure;

use super::{RESTART_DELAY_MIN, RESTART_PAUSE, Stopped};
use crate::group::{Environment, LOG_BOUNDS, OpenFailure, Replica};
use crate::peers::NodePeers;
use crate::set_aside;
use crate::shared::{LocalReplica, LocalReplicas, Shared};
use crate::table::{self, Assignment, Fate};

/// How long a node waits before it tries again to open a replica.
const REOPEN_PAUSE: Duration = Duration::from_secs(5);
/// The longest time from a disk error until the replicas are closed. It is reached if errors keep
/// occurring.
const RESTART_DELAY_MAX: Duration = Duration::from_secs(30);

/// Follows the assignment table, and opens and closes replicas accordingly.
///
/// It only stops between two adjustments, so no replica is left half opened or half closed.
pub(super) async fn follow(
    stop: &Stop,
    shared: &Arc<Shared>,
    local: &LocalReplicas,
    restart_delay: &mut Duration,
) -> Result<(), Stopped> {
    let mut stopped = std::pin::pin!(until_stopped(local, restart_delay));
    let name = &shared.config.name;
    let mut watch = shared.config.consensus.watch(&table::prefix(name));
    let mut is_table_complete = false;
    let mut changed_while_adjusting = false;

    loop {
        let has_unopened = !local.unopened.locked().is_empty();
        let change = tokio::select! {
            biased;
            () = stop.requested() => return Ok(()),
            error = &mut stopped => {
                shared.totals.reopened.fetch_add(1, Ordering::Relaxed);
                return Err(Stopped::Disk(error));
            }
            change = watch.next() => change,
            // Both cases need another adjustment, although the watch has no event.
            () = sleep(REOPEN_PAUSE), if has_unopened => Change::Current,
            () = async {}, if changed_while_adjusting => Change::Current,
        };
        // The watch sends `Current` once it has caught up with the Raft store.
        is_table_complete |= matches!(change, Change::Current);
        update_table(shared, change).map_err(Stopped::Failed)?;

        // The table is incomplete until the watch has delivered all its initial entries.
        if is_table_complete {
            changed_while_adjusting = false;
            // The planner and the stores need the table even while this node's disk hangs.
            let following = async {
                loop {
                    match update_table(shared, watch.next().await) {
                        Ok(()) => changed_while_adjusting = true,
                        Err(failure) => break failure,
                    }
                }
            };
            let mut adjusting = std::pin::pin!(adjust(shared, local));
            tokio::select! {
                adjusted = &mut adjusting => adjusted?,
                // After a failure, the adjustment still runs to its end, so that no replica stays
                // half opened.
                failure = following => return adjusting.await.and(Err(Stopped::Failed(failure))),
            }

            // From now on, this node replies to greetings, so the planner may assign replicas to
            // it.
            local.is_current.store(true, Ordering::Release);
            *shared.failure.locked() = None;
        }
    }
}

/// Follows the assignment table, with which the stores on this node find the other replicas.
pub(super) async fn follow_without_replicas(shared: &Shared) -> Failure {
    let config = &shared.config;
    let mut watch = config.consensus.watch(&table::prefix(&config.name));
    loop {
        if let Err(failure) = update_table(shared, watch.next().await) {
            return failure;
        }
    }
}

fn update_table(shared: &Shared, change: Change) -> Result<(), Failure> {
    let name = &shared.config.name;
    match change {
        Change::Put(entry) => {
            if let Some(volume) = table::volume_of(name, &entry.key) {
                let assignment = Assignment::decode(&entry.value)?;
                assignment.check_count(shared.config.volumes)?;
                let known = (assignment, entry.revision);
                shared
                    .table
                    .send_modify(|table| drop(table.insert(volume, known)));
            }
        }
        Change::Deleted { key, .. } => {
            if let Some(volume) = table::volume_of(name, &key) {
                shared
                    .table
                    .send_modify(|table| drop(table.remove(&volume)));
            }
        }
        // The replicas keep running while the Raft store is unavailable.
        _ => {}
    }
    Ok(())
}

fn journal(volume: u16, group: u64) -> String {
    format!("volume/{}", set_aside::replica_name(volume, group))
}

fn folder(dir: &Path, volume: u16, group: u64) -> PathBuf {
    let name = set_aside::replica_name(volume, group);
    dir.join(set_aside::FILES).join(name)
}

/// Returns the volume and the group ID in the name of a journal.
fn parse_journal_name(journal: &str) -> Option<(u16, u64)> {
    set_aside::parse_replica_name(journal.strip_prefix("volume/")?)
}

/// Returns the volume and the group ID of each replica that has data on this disk.
fn stored_replicas(local: &LocalReplicas) -> Vec<(u16, u64)> {
    let mut found = Vec::new();
    for name in local.store.journals("volume/") {
        let journal = local.store.journal(name.clone());
        if journal.first_sequence() <= journal.last_sequence() {
            found.extend(parse_journal_name(&name));
        }
    }
    found
}

/// Opens the replicas that are assigned to this node, and deletes those that have moved away. Fails
/// if the assignment table was lost or the log is damaged.
async fn adjust(shared: &Arc<Shared>, local: &LocalReplicas) -> Result<(), Stopped> {
    // The adjustment works on a copy. If the table changes in the meantime, `follow` repeats it.
    let table = shared.table.borrow().clone();

    // All stored replicas are checked first, so that a lost table causes no deletion.
    let mut removed = Vec::new();
    for (volume, group) in stored_replicas(local) {
        let known = table.get(&volume).map(|(known, _)| known);
        match table::fate(known, group, local.id) {
            // `Kept` is a replica of another group that had this volume number. It is not opened,
            // but its files stay.
            Fate::Used | Fate::Kept => {}
            Fate::Removed => removed.push((volume, group)),
            Fate::Unknown => {
                return Err(Stopped::Failed(Failure::msg(format!(
                    "this node has a replica of volume {volume}, but the Raft store does not \
                     list that volume, so it may have been bootstrapped again. Nothing was \
                     deleted. Restore its previous voters, or give the volumes an empty \
                     directory to start over"
                ))));
            }
        }
    }

    // A replica is closed before it is deleted, because a late write would corrupt its journal.
    let mine = table
        .into_iter()
        .filter(|(_, (known, _))| known.has(local.id));
    let mine: BTreeSet<(u16, u64)> = mine
        .map(|(volume, (known, _))| (volume, known.group))
        .collect();
    let mut unassigned = Vec::new();
    local.replicas.locked().retain(|volume, present| {
        let is_mine = mine.contains(&(*volume, present.group));
        if !is_mine {
            unassigned.push(present.clone());
        }
        is_mine
    });
    for present in unassigned {
        present.replica.close_and_drain().await;
    }

    for (volume, group) in removed {
        // The replica is still stored after a failure, so the next adjustment tries again.
        if let Err(error) = remove(shared, local, volume, group).await {
            tracing::warn!(volume, %error, "failed to delete a replica that has moved to another node");
        }
    }

    // A replica that fails to open does not hold up the others. `follow` retries it.
    let mut unopened = BTreeMap::new();
    for (volume, group) in mine {
        if local.replicas.locked().contains_key(&volume) {
            continue;
        }

        let environment = Environment {
            me: local.id,
            group,
            peers: Arc::new(NodePeers::new(shared, volume, local.id)),
            timing: shared.config.timing,
            rate: shared.config.rate,
            bounds: LOG_BOUNDS,
            build: raft::build_on_tokio,
            pool: local.pool.clone(),
            origin: local.origin,
        };
        let files = Files::at(folder(&shared.config.dir, volume, group)).uncached();
        let log = local.store.journal(journal(volume, group));
        match Replica::open(environment, log, Box::new(files)).await {
            Ok(replica) => {
                let present = LocalReplica { group, replica };
                drop(local.replicas.locked().insert(volume, present));
            }
            // All replicas share the log, so the caller must replace all of them.
            Err(OpenFailure::LogDamaged(why)) => return Err(Stopped::LogDamaged(why)),
            Err(error) => {
                let error = error.to_string();
                // A retry that fails with the same error is not logged again.
                if local.unopened.locked().get(&volume) != Some(&error) {
                    tracing::error!(volume, error, "failed to open a volume replica; retrying");
                }
                unopened.insert(volume, error);
            }
        }
    }
    *local.unopened.locked() = unopened;
    Ok(())
}

/// Deletes a replica. Its journal goes last, so that an interrupted deletion is retried.
async fn remove(
    shared: &Shared,
    local: &LocalReplicas,
    volume: u16,
    group: u64,
) -> Result<(), Failure> {
    // After a partition, the local table can be so old that the replica is in use again.
    let key = table::key(&shared.config.name, volume);
    let latest = shared.config.consensus.get(&key).await?;
    let latest = latest
        .map(|entry| Assignment::decode(&entry.value))
        .transpose()?;
    if table::fate(latest.as_ref(), group, local.id) != Fate::Removed {
        return Ok(());
    }
    let folder = folder(&shared.config.dir, volume, group);
    let removed = spawn_blocking(move || fs::remove_dir_all(folder)).await?;
    match removed {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let journal = local.store.journal(journal(volume, group));
    journal.delete_to(journal.last_sequence()).await?;
    Ok(())
}

/// Returns the error of a stopped replica after `delay`, which doubles if errors keep occurring.
async fn until_stopped(local: &LocalReplicas, delay: &mut Duration) -> Failure {
    let started = Instant::now();
    let error = loop {
        sleep(RESTART_PAUSE).await;
        let replicas = local.replicas.locked();
        match replicas
            .values()
            .find_map(|present| present.replica.stopped())
        {
            Some(error) => break error,
            None if local.store.has_failed() => break "failed to write the Raft log".into(),
            None => {}
        }
    };
    // All replicas share the log, so none of them works without it.
    if started.elapsed() > RESTART_DELAY_MAX || local.store.has_failed() {
        *delay = RESTART_DELAY_MIN;
    }
    sleep(*delay).await;
    *delay = RESTART_DELAY_MAX.min(2 * *delay);
    Failure::msg(error)
}
