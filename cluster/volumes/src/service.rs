//! The child of a node. It runs the replicas that the assignment table gives this node, completes
//! the membership changes of volumes that it leads, and runs the planner while it holds the
//! planner's lease.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::Instant as _;
use openraft_rt_tokio::TokioInstant;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use treewarden_base::env::fs;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::join::join_all;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::internal::{Server, Serving};
use treewarden_cluster::membership::NodeId;
use treewarden_consensus::disks::Triage;
use treewarden_consensus::engine::VoterId;
use treewarden_consensus::host::{Stop, create_private_directory};
use treewarden_consensus::{Change, ConsensusError, raft};
use treewarden_leases::hold;
use treewarden_persistence::storage::Files;
use treewarden_persistence::{OpenError, Store, StoreOptions};
use treewarden_runtime::{Failure, Severity, SystemEvent, keys};

use crate::config::VolumesConfig;
use crate::group::pool::Pool;
use crate::group::{Environment, LOG_BOUNDS, OpenFailure, Replica};
use crate::message::{Greeting, Message};
use crate::peers::NodePeers;
use crate::planner::{Candidate, Planner};
use crate::shared::{HostedReplica, LocalReplicas, Shared};
use crate::table::{self, Assignment, Fate, Stage};
use crate::{leadership, maintenance, set_aside};

const POLL: Duration = Duration::from_millis(300);
const ANSWER_MAX: Duration = Duration::from_secs(1);
/// The TTL of the planner's lease.
const PLANNER_TTL: Duration = Duration::from_secs(5);
/// How long a stopping leader waits for its successor.
const HAND_OVER_MAX: Duration = Duration::from_secs(1);
/// How long a node waits before it tries again to open a replica.
const REOPEN_PAUSE: Duration = Duration::from_secs(5);
/// The shortest time from a disk error until the replicas are closed. The unaffected replicas work
/// in the meantime.
const RESTART_DELAY_MIN: Duration = Duration::from_millis(500);
/// The longest such time, which is reached if errors keep occurring.
const RESTART_DELAY_MAX: Duration = Duration::from_secs(30);
/// The pause before the log is opened again after a disk error.
const RESTART_PAUSE: Duration = Duration::from_secs(1);

/// Why the replicas of a node stopped although the child was not cancelled.
enum Stopped {
    /// The Raft log may have lost entries or votes.
    LogDamaged(String),
    /// An operation on the disk has failed. Opening the files again may succeed.
    Disk(Failure),
    Failed(Failure),
}

impl Stopped {
    fn failed(error: impl Into<Failure>) -> Self {
        Self::Failed(error.into())
    }
}

/// Runs the child. A disk error fails it only at startup. Later, it opens its files again, because
/// the rest of the node can work with the replicas of other nodes.
///
/// Nothing relies on the bytes of a failed sync. Opening the log copies its last frame to a new
/// file, and each replica rewrites its data files from its last durable checkpoint.
pub(crate) async fn run(stop: Stop, shared: Arc<Shared>) -> Result<(), Failure> {
    // This is set from the replacement of a damaged log until the next disk error.
    let mut is_log_new = false;
    let mut restart_delay = RESTART_DELAY_MIN;
    // The ingress receives the messages of other nodes. It outlasts a disk error, or their requests
    // would count as misdirected.
    let mut exposed = None;

    let ended = loop {
        let attempt = match open_log(&shared.config).await {
            Ok(store) => {
                run_replicas(&stop, &shared, store, &mut exposed, &mut restart_delay).await
            }
            Err(stopped) => Err(stopped),
        };

        match attempt {
            Ok(()) => break Ok(()),
            // Replacing a log that has just been replaced could repeat forever.
            Err(Stopped::LogDamaged(why)) if is_log_new => break Err(Failure::msg(why)),
            Err(Stopped::LogDamaged(why)) => match replace_log(&shared, &why).await {
                Ok(()) => is_log_new = true,
                Err(failure) => break Err(failure),
            },
            // The ingress is exposed once the log has opened, so this error is not at startup.
            Err(Stopped::Disk(error)) if exposed.is_some() => {
                is_log_new = false;
                let error = error.to_string();
                // The health check reports the error. A repeat of the previous error is not logged.
                if shared.failure.locked().replace(error.clone()).as_ref() != Some(&error) {
                    tracing::error!(error, "the volume replicas have failed; reopening them");
                }
                tokio::select! {
                    () = stop.requested() => break Ok(()),
                    () = sleep(RESTART_PAUSE) => {}
                    failure = follow_without_replicas(&shared) => break Err(failure),
                }
            }
            Err(Stopped::Disk(failure) | Stopped::Failed(failure)) => break Err(failure),
        }
    };

    // The health check keeps reporting a failure after the child has exited.
    *shared.failure.locked() = ended.as_ref().err().map(ToString::to_string);
    ended
}

/// Returns the error of a stopped replica after `delay`, which doubles if errors keep occurring.
async fn until_stopped(local: &LocalReplicas, delay: &mut Duration) -> Failure {
    let started = Instant::now();
    let error = loop {
        sleep(RESTART_PAUSE).await;
        let replicas = local.replicas.locked();
        match replicas
            .values()
            .find_map(|hosted| hosted.replica.stopped())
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

/// [Sets the replicas aside](set_aside), so that this node starts again under a new ID.
///
/// A replica that may have lost entries or votes must not vote again. Under the new ID, it receives
/// the data from the other replicas, as on a node with a new disk.
async fn replace_log(shared: &Shared, why: &str) -> Result<(), Failure> {
    let dir = shared.config.dir.clone();
    let replicas = shared.config.replicas;
    let what = format!(
        "the Raft log of the volumes in {} is damaged",
        dir.display()
    );
    if replicas < 3 {
        return Err(Failure::msg(format!(
            "{what}: {why}. With {replicas} replicas per volume, the others are not a majority and \
             cannot rebuild this one. Nothing was changed; restore the directory or the stores \
             from a backup"
        )));
    }

    let moved = spawn_blocking(move || set_aside::move_all(&dir)).await?;
    let moved = moved.map_err(|error| {
        Failure::msg(format!("{what}: {why}. Failed to move it aside: {error}"))
    })?;

    let text = format!(
        "{what}: {why}. The replicas of this node were moved to {}, and are being rebuilt from \
         the other nodes",
        moved.display()
    );
    tracing::error!("{text}");
    shared.totals.damaged_logs.fetch_add(1, Ordering::Relaxed);
    let event = SystemEvent::new(shared.path(), keys::event::VOLUME_LOG_DAMAGED, text);
    let system = shared.node.system();
    system.emit_event(|| event.severity(Severity::Warn));
    Ok(())
}

async fn open_log(config: &VolumesConfig) -> Result<Store, Stopped> {
    let dir = &config.dir;
    let checked = dir.to_owned();
    let is_missing = spawn_blocking(move || {
        create_private_directory(&checked)?;
        set_aside::is_log_missing(&checked)
    });
    let is_missing = is_missing
        .await
        .map_err(Stopped::failed)?
        .map_err(|error| {
            Stopped::Disk(Failure::msg(format!(
                "failed to open the directory {}: {error}",
                dir.display()
            )))
        })?;
    if is_missing {
        return Err(Stopped::LogDamaged("all its files are missing".into()));
    }
    let files = Files::at(dir.join(set_aside::LOG)).file_length(config.log_file_length);
    let store = StoreOptions::new().internal().open(files).await;
    store.map_err(|error| match error {
        // The remedy in the error is for ordinary stores, and would be unsafe for a Raft log.
        OpenError::Damaged(damage) => Stopped::LogDamaged(damage.to_string()),
        error => Stopped::Disk(error.into()),
    })
}

/// Runs the replicas on an open log until the child stops or they fail, and then closes them and
/// the log. `store` holds the Raft logs of all replicas of this node.
///
/// `exposed` and `restart_delay` belong to the caller, because they outlast a reopening of the log.
async fn run_replicas(
    stop: &Stop,
    shared: &Arc<Shared>,
    store: Store,
    exposed: &mut Option<Serving>,
    restart_delay: &mut Duration,
) -> Result<(), Stopped> {
    let local = Arc::new(LocalReplicas {
        // A new log has a new ID.
        id: store.id().0 as u64,
        store: store.clone(),
        replicas: Default::default(),
        unopened: Default::default(),
        is_current: Default::default(),
        preferred: Default::default(),
        pool: Pool::bounded(),
        origin: TokioInstant::now(),
    });

    if exposed.is_none() {
        let name = format!("{}/ingress", shared.path());
        let served = shared.clone();
        let ingress = Server::new(move |message| receive(served.clone(), message));
        match ingress.expose(&shared.node, &name, &shared.target) {
            Ok(serving) => *exposed = Some(serving),
            Err(error) => {
                store.close().await.map_err(Stopped::failed)?;
                return Err(Stopped::failed(error));
            }
        }
    }

    shared.set_local(Some(local.clone()));
    let registration = Registration(shared.clone());
    // The child has started although no replica is open yet. The health check keeps the node
    // unready until it has read the assignment table.
    stop.cx.ready();
    // Only `follow` returns in practice. The other futures run until they are dropped here.
    let ended = tokio::select! {
        ended = follow(stop, shared, &local, restart_delay) => ended,
        () = reconcile(shared.clone(), local.clone()) => Ok(()),
        () = plan(shared.clone()) => Ok(()),
        never = maintenance::run(shared.clone(), local.clone()) => match never {},
        never = leadership::run(shared, &local) => match never {},
    };

    let replicas: Vec<HostedReplica> = local.replicas.locked().values().cloned().collect();
    if !stop.is_killed() {
        // Leaders hand over, so that their volumes need not wait for an election timeout. The
        // replicas stay reachable in the meantime, because their votes may be needed.
        let mut handing_over = Vec::new();
        for hosted in &replicas {
            handing_over.push(hosted.replica.hand_over(HAND_OVER_MAX));
        }
        join_all(handing_over).await;
    }

    // The replicas write their logs to the store, so the store closes last.
    drop(registration);
    let mut closing = Vec::new();
    for hosted in &replicas {
        closing.push(hosted.replica.close());
    }
    join_all(closing).await;
    let closed = store.close().await;
    ended.and(closed.map_err(Stopped::failed))
}

/// Makes the replicas unreachable for local and remote callers when it is dropped.
struct Registration(Arc<Shared>);

impl Drop for Registration {
    fn drop(&mut self) {
        self.0.set_local(None);
    }
}

/// Follows the assignment table, and opens and closes replicas accordingly.
///
/// It only stops between two adjustments, so no replica is left half opened or half closed.
async fn follow(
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
async fn follow_without_replicas(shared: &Shared) -> Failure {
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
    local.replicas.locked().retain(|volume, hosted| {
        let is_mine = mine.contains(&(*volume, hosted.group));
        if !is_mine {
            unassigned.push(hosted.clone());
        }
        is_mine
    });
    for hosted in unassigned {
        hosted.replica.close_and_drain().await;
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
            batches_entries: shared.batches_entries.clone(),
            build: raft::build_on_tokio,
            pool: local.pool.clone(),
            origin: local.origin,
        };
        let files = Files::at(folder(&shared.config.dir, volume, group)).uncached();
        let log = local.store.journal(journal(volume, group));
        match Replica::open(environment, log, Box::new(files)).await {
            Ok(replica) => {
                let hosted = HostedReplica { group, replica };
                drop(local.replicas.locked().insert(volume, hosted));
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

/// Carries out the planned changes for the volumes that this node leads or bootstraps.
async fn reconcile(shared: Arc<Shared>, local: Arc<LocalReplicas>) {
    let mut reconciling = Vec::new();
    for volume in 0..shared.known_volumes().await {
        let table = shared.table.subscribe();
        let shared = shared.clone();
        let local = local.clone();
        let attempt = move |known| complete(shared.clone(), local.clone(), volume, known);
        reconciling.push(reconcile_volume(table, volume, attempt));
    }
    join_all(reconciling).await;
}

/// Repeats `attempt` until a volume is settled. An attempt is cancelled when its plan is replaced.
async fn reconcile_volume<F: Future<Output = ()>>(
    mut table: watch::Receiver<BTreeMap<u16, (Assignment, u64)>>,
    volume: u16,
    attempt: impl Fn((Assignment, u64)) -> F,
) {
    loop {
        let known = table.borrow().get(&volume).cloned();
        let attempts = async {
            match &known {
                Some(known) if known.0.stage != Stage::Settled => loop {
                    attempt(known.clone()).await;
                    sleep(POLL).await;
                },
                // There is nothing to do until the assignment changes.
                _ => std::future::pending().await,
            }
        };
        // Even after a success, the attempts repeat until the table shows the volume as settled.
        let changes = async {
            let changed = table.wait_for(|table| table.get(&volume) != known.as_ref());
            changed.await.is_ok()
        };

        // A change is polled first, so that no attempt continues with a plan that was replaced.
        let is_table_open = tokio::select! {
            biased;
            is_table_open = changes => is_table_open,
            is_table_open = attempts => is_table_open,
        };
        if !is_table_open {
            return;
        }
    }
}

/// Makes one attempt to carry out an assignment, and records it as settled if that succeeds.
async fn complete(
    shared: Arc<Shared>,
    local: Arc<LocalReplicas>,
    volume: u16,
    (known, revision): (Assignment, u64),
) {
    let hosted = local.replicas.locked().get(&volume).cloned();
    // A replica of an earlier group with this volume number may still be open.
    let Some(HostedReplica { replica, .. }) = hosted.filter(|hosted| hosted.group == known.group)
    else {
        return;
    };

    let outcome = match known.stage {
        // Only one replica may bootstrap a group, so it is the one with the lowest ID.
        Stage::New if known.replicas.keys().next() == Some(&local.id) => {
            replica.bootstrap(&known.replicas).await.map(|()| true)
        }
        Stage::Changing if replica.leads() => replica.reconfigure(&known.replicas).await,
        // Another replica is responsible for this step.
        _ => Ok(false),
    };

    match outcome {
        Ok(true) => {
            // The revision keeps this write from overwriting a newer plan.
            let written = write(&shared, volume, &known.settled(), Some(revision)).await;
            if let Err(error) = written {
                tracing::debug!(volume, %error, "failed to record a completed change; retrying");
            }
        }
        // A change takes several steps, and `reconcile_volume` repeats the attempt.
        Ok(false) => {}
        Err(error) => {
            tracing::debug!(volume, %error, "failed to change the replicas of a volume; retrying")
        }
    }
}

async fn write(
    shared: &Shared,
    volume: u16,
    assignment: &Assignment,
    revision: Option<u64>,
) -> Result<u64, ConsensusError> {
    let key = table::key(&shared.config.name, volume);
    let consensus = &shared.config.consensus;
    consensus.put_if(&key, assignment.encode(), revision).await
}

/// Runs the planner whenever this node holds the lease for it.
async fn plan(shared: Arc<Shared>) {
    let config = &shared.config;
    let name = format!("volumes/{}/planner", config.name);
    loop {
        let owner = format!("{}/{:x}", shared.node.id(), fresh_seed());
        let held = hold(
            config.consensus.candidacy(),
            name.clone(),
            owner,
            PLANNER_TTL,
        )
        .await;

        // Each term starts with a new planner, so a silent node gets the full `replace_after`
        // again. The 1 is a placeholder for the number of volumes, which each round sets.
        let begun = Instant::now();
        let mut planner = Planner::new(1, config.replicas, config.replace_after);
        let mut triage = Triage::default();
        let planning = async {
            loop {
                sleep(POLL).await;
                // This node has no greeting until it has loaded the whole assignment table.
                if shared.greeting().is_none() {
                    continue;
                }

                let (mut nodes, has_old_nodes) = candidates(shared.clone()).await;
                // A node with a faulty disk counts as silent, so a spare node replaces it in time.
                let disks = triage.poll(&config.consensus);
                nodes.retain(|candidate| !disks.evacuates(&candidate.node));

                let known = shared.table.borrow().clone();
                // Until the number is known, only volume 0 is created, which records it.
                planner.volumes = table::volumes(config.volumes, &known).unwrap_or(1);
                // Every assignment also records the number of volumes, unless the set began with
                // nodes of an earlier release.
                let count = table::count_to_record(config.volumes, &known, has_old_nodes);
                let table = known
                    .iter()
                    .map(|(volume, (known, _))| (*volume, known.clone()));
                let table = table.collect();
                // The closure creates the ID of a new Raft group.
                let changes = planner.plan(begun.elapsed(), &nodes, &table, || fresh_seed() | 1);

                // An assignment that is otherwise unchanged is rewritten if its count is outdated.
                // That happens when the number is configured after the set was created. The count
                // selects the format of each assignment, and an earlier release rejects the table
                // as long as any assignment has the format for an unconfigured number.
                let mut changes = BTreeMap::from_iter(changes);
                for (volume, (known, _)) in known.iter().filter(|(_, one)| one.0.count != count) {
                    changes.entry(*volume).or_insert_with(|| known.clone());
                }

                // Each write names the revision that the plan was based on, so a stale plan fails.
                for (volume, next) in changes {
                    let next = Assignment { count, ..next };
                    let revision = known.get(&volume).map(|(_, revision)| *revision);
                    let replicas = next.replicas.values();
                    match next.stage {
                        Stage::New => tracing::debug!(volume, ?replicas, "creating a volume"),
                        _ => {
                            tracing::info!(volume, ?replicas, "assigning the replicas of a volume");
                        }
                    }
                    if let Err(error) = write(&shared, volume, &next, revision).await {
                        tracing::debug!(volume, %error, "failed to write an assignment; retrying");
                    }
                }

                // Give the watch time to deliver these writes.
                sleep(POLL).await;
            }
        };

        tokio::select! {
            () = planning => {}
            // The loss of the lease cancels the planning, which never ends otherwise.
            _ = held.ended() => {}
        }
        // If the release fails, the lease expires.
        let _ = held.release().await;
    }
}

async fn greet(shared: Arc<Shared>, node: NodeId) -> (String, Option<Greeting>) {
    let remote = shared.remote_to(&node);
    let ask = remote.ask(|reply| Message::Greet { reply });
    (node.name.to_string(), ask.timeout(ANSWER_MAX).await.ok())
}

/// Returns the nodes that respond, including this one, and whether any runs an earlier release.
pub(crate) async fn candidates(shared: Arc<Shared>) -> (Vec<Candidate>, bool) {
    let me = shared.node.id();
    let mut asked = Vec::new();
    for peer in shared.peers() {
        asked.push(greet(shared.clone(), peer));
    }
    let mut heard = join_all(asked).await;
    heard.push((me.name.to_string(), shared.greeting()));
    let mut greetings = heard.iter().filter_map(|(_, greeting)| greeting.as_ref());
    let has_old_nodes = greetings.any(|greeting| !greeting.accepts_batches);
    let candidate = |(node, greeting): (String, Option<Greeting>)| {
        let greeting = greeting?;
        Some(Candidate {
            id: greeting.id,
            node,
            zone: greeting.zone,
            standing: greeting.standing,
            leads: greeting.leads,
        })
    };
    let candidates = heard.into_iter().filter_map(candidate);
    (candidates.collect(), has_old_nodes)
}

/// Handles a message from another node. Anything that may wait runs in a task of its own.
fn receive(shared: Arc<Shared>, message: Message) {
    match message {
        Message::Greet { reply } => {
            // A node that cannot take replicas yet drops the reply, so it is not a candidate.
            if let Some(greeting) = shared.greeting() {
                reply.send(greeting);
            }
        }
        Message::Peer {
            volume,
            from,
            to,
            request,
            reply,
        } => {
            // The request may be for a replica that this node had with an earlier log.
            let local = shared.local().filter(|local| local.id == to);
            let hosted = local.and_then(|local| local.replicas.locked().get(&volume).cloned());
            let Some(HostedReplica { replica, .. }) = hosted else {
                // The sender treats `None` as an unreachable replica, without waiting for a
                // timeout.
                reply.send(None);
                return;
            };

            // The request may wait for the disk, which must not delay other messages.
            task::spawn(async move {
                let answer = replica.receive(VoterId(from), &request).await;
                reply.send(Some(answer.into()));
            });
        }
        Message::Call {
            volume,
            call,
            reply,
        } => {
            task::spawn(async move { reply.send(shared.serve(volume, call).await) });
        }
        Message::Report { reply } => {
            task::spawn(async move { reply.send(shared.statuses().await) });
        }
        Message::Purge { applied, reply } => {
            task::spawn(async move { reply.send(crate::purge::here(&shared, applied).await) });
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use futures_util::future::join_all;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn new_plan_cancels_a_hung_attempt_only_for_its_volume() {
        let table = watch::Sender::new(BTreeMap::new());
        let plan = |volume: u16, stage, revision: u64| {
            let known = Assignment {
                group: 7,
                count: None,
                replicas: BTreeMap::new(),
                leaving: BTreeMap::new(),
                stage,
            };
            table.send_modify(|table| drop(table.insert(volume, (known, revision))));
            sleep(10 * POLL)
        };
        let attempts = RefCell::new(Vec::new());
        let hangs = |(_, revision): (Assignment, u64)| {
            attempts.borrow_mut().push(revision);
            std::future::pending()
        };
        let reconciling =
            join_all([0, 1].map(|volume| reconcile_volume(table.subscribe(), volume, hangs)));
        let planning = async {
            plan(0, Stage::Changing, 1).await;
            plan(1, Stage::Changing, 2).await;
            plan(0, Stage::Changing, 3).await;
            plan(0, Stage::Settled, 4).await;
        };
        tokio::select! {
            _ = reconciling => unreachable!("the table is still there"),
            () = planning => {}
        }
        assert_eq!(*attempts.borrow(), [1, 2, 3]);
    }
}
