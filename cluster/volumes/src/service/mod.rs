//! The child of a node. It runs the replicas that the assignment table gives this node, completes
//! the membership changes of volumes that it leads, and runs the planner while it holds the
//! planner's lease.

mod changes;
mod ingress;
mod planning;
mod replicas;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::Instant as _;
use openraft_rt_tokio::TokioInstant;
use tokio::time::sleep;
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::internal::{Server, Serving};
use treewarden_consensus::ConsensusError;
use treewarden_consensus::host::{Stop, create_private_directory};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{OpenError, Store, StoreOptions};
use treewarden_runtime::{Failure, Severity, SystemEvent};
use treewarden_supervisor::keys;

use self::changes::reconcile;
use self::ingress::receive;
pub(crate) use self::planning::candidates;
use self::planning::plan;
use self::replicas::{follow, follow_without_replicas};
use crate::config::VolumesConfig;
use crate::group::pool::Pool;
use crate::shared::{LocalReplica, LocalReplicas, Shared};
use crate::table::{self, Assignment};
use crate::{leadership, maintenance, set_aside};

const POLL: Duration = Duration::from_millis(300);
/// How long a stopping leader waits for its successor.
const HAND_OVER_MAX: Duration = Duration::from_secs(1);
/// The shortest time from a disk error until the replicas are closed. The unaffected replicas work
/// in the meantime.
const RESTART_DELAY_MIN: Duration = Duration::from_millis(500);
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
    let event = SystemEvent::new(shared.path(), keys::volume_damage::LOG_DAMAGED_EVENT, text);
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

    let replicas: Vec<LocalReplica> = local.replicas.locked().values().cloned().collect();
    if !stop.is_killed() {
        // Leaders hand over, so that their volumes need not wait for an election timeout. The
        // replicas stay reachable in the meantime, because their votes may be needed.
        let mut handing_over = Vec::new();
        for present in &replicas {
            handing_over.push(present.replica.hand_over(HAND_OVER_MAX));
        }
        join_all(handing_over).await;
    }

    // The replicas write their logs to the store, so the store closes last.
    drop(registration);
    let mut closing = Vec::new();
    for present in &replicas {
        closing.push(present.replica.close());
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
