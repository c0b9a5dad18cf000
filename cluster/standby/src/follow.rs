//! Replicates the log of the primary while this node is a standby.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::sleep;
use treewarden_cluster::groups::ClusterRef;
use treewarden_cluster::remote::SharedBytes;
use treewarden_persistence::standby::{StandbyError, StoreReplica};
use treewarden_persistence::storage::{StorageError, StorageErrorKind};
use treewarden_runtime::Failure;
use treewarden_supervisor::TaskContext;

use crate::message::Message;
use crate::replica::{LONG_POLL, Replica, State};

/// The pause between searches for a primary, and between attempts to open locked files.
const PAUSE: Duration = Duration::from_millis(200);
/// The time that a reply may take beyond the long poll.
const ANSWER_MAX: Duration = Duration::from_secs(10);

pub(crate) async fn run(cx: TaskContext, replica: Replica) -> Result<(), Failure> {
    let responder = replica.answer()?;
    cx.ready();
    tokio::select! {
        failed = follow(&replica) => return failed,
        () = cx.cancelled() => {}
    }

    // The responder exits first, because a greeting would open the files again.
    responder.stop().await;
    replica.state().await.close_copy().await;
    Ok(())
}

/// Returns only if the local files fail.
async fn follow(replica: &Replica) -> Result<(), Failure> {
    loop {
        let is_copy = open_if_standby(replica, &mut *replica.state().await).await?;
        if !is_copy {
            sleep(PAUSE).await;
            continue;
        }
        match writer(replica).await {
            Some((writer, epoch)) => copy_from(replica, &writer, epoch).await?,
            None => sleep(PAUSE).await,
        }
    }
}

/// Opens the standby's files. Returns `false` if this node is the primary or they are locked.
pub(crate) async fn open_if_standby(replica: &Replica, state: &mut State) -> Result<bool, Failure> {
    match &*state {
        State::Copies(_) => return Ok(true),
        State::Writes { source, .. } if source.position().is_some() => return Ok(false),
        State::Writes { .. } | State::Idle => {}
    }
    let files = replica.files();
    let opened = tokio::task::spawn_blocking(move || StoreReplica::open(files)).await?;
    *state = match opened {
        Ok(copy) => State::Copies(Box::new(copy)),
        // The store that was open here is being closed.
        Err(StandbyError::Storage(error)) if error.kind == StorageErrorKind::InUse => {
            tracing::debug!(%error, "the files of the standby are still locked");
            return Ok(false);
        }
        Err(error) => return Err(Failure::from(error)),
    };
    Ok(true)
}

/// Returns the primary and its epoch. The greeting also fences the primaries of earlier epochs.
async fn writer(replica: &Replica) -> Option<(ClusterRef<Message>, u64)> {
    let mut found: Option<(ClusterRef<Message>, u64)> = None;
    for other in replica.others() {
        let epoch = replica.epoch();
        let greet = |reply| Message::Greet { epoch, reply };
        let Ok(greeting) = other.ask(greet).timeout(ANSWER_MAX).await else {
            continue;
        };
        // This process may have started after that epoch began.
        replica.observe_epoch(&*replica.state().await, greeting.heard_of);
        let newest = found.as_ref().map(|(_, epoch)| *epoch);
        if let Some(epoch) = greeting.writes_in.filter(|epoch| newest < Some(*epoch)) {
            found = Some((other, epoch));
        }
    }
    found.filter(|(_, epoch)| *epoch >= replica.epoch())
}

/// Replicates until the primary stops replying, this node takes over, or a later epoch is seen.
///
/// In these cases it returns `Ok`, and the caller searches for the primary again. An error stops
/// the follower.
async fn copy_from(
    replica: &Replica,
    writer: &ClusterRef<Message>,
    epoch: u64,
) -> Result<(), Failure> {
    loop {
        let state = replica.state().await;
        replica.observe_epoch(&state, epoch);
        // The request describes where this replica's log ends.
        let ask = match &*state {
            State::Copies(copy) if epoch == replica.epoch() => SharedBytes(copy.ask().into()),
            _ => return Ok(()),
        };
        drop(state);

        // The lock is not held during the long poll, so `take` checks the role and epoch again.
        let next = |reply| Message::Next { epoch, ask, reply };
        let answer = match writer.ask(next).timeout(LONG_POLL + ANSWER_MAX).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(error)) => {
                tracing::debug!(error, "the primary cannot serve this standby");
                return Ok(());
            }
            Err(error) => {
                tracing::debug!(%error, "the primary did not reply to this standby");
                return Ok(());
            }
        };

        match take(replica, epoch, answer).await? {
            Ok(()) => {}
            Err(StandbyError::Diverged { position }) => {
                let mut state = replica.state().await;
                // Otherwise this node has taken over in the meantime.
                if matches!(*state, State::Copies(_)) && epoch == replica.epoch() {
                    state.close_copy().await;
                    // This renames the diverged directory. With the state `Idle`, the next round
                    // returns, and the caller starts the replication from scratch.
                    put_aside(replica, position).await?;
                }
            }
            Err(error) => return Err(Failure::from(error)),
        }
    }
}

/// Writes a reply of this epoch's primary to the files, on a blocking thread.
pub(crate) async fn take(
    replica: &Replica,
    epoch: u64,
    answer: SharedBytes,
) -> Result<Result<(), StandbyError>, Failure> {
    let mut state = replica.state().await;
    let mut copy = match std::mem::replace(&mut *state, State::Idle) {
        State::Copies(copy) if epoch == replica.epoch() => copy,
        // This node has taken over, or another one has that lacks this data.
        other => {
            *state = other;
            return Ok(Ok(()));
        }
    };
    let write = move || {
        let taken = copy.take(&answer);
        (copy, taken)
    };
    let (copy, taken) = tokio::task::spawn_blocking(write).await?;
    if matches!(taken, Err(StandbyError::Storage(_))) {
        close(copy).await;
    } else {
        *state = State::Copies(copy);
    }
    Ok(taken)
}

/// Drops a replica on a blocking thread, because that syncs, closes and unlocks its files.
pub(crate) async fn close(copy: impl Into<Box<StoreReplica>>) {
    let copy = copy.into();
    // A runtime that is shutting down drops the replica without running the closure.
    let _ = tokio::task::spawn_blocking(move || drop(copy)).await;
}

/// Renames the directory of a node that has events which a later primary lacks. The files are kept
/// for the operator. The caller must hold the state's lock, and the files must be closed.
pub(crate) async fn put_aside(replica: &Replica, position: u64) -> Result<(), StandbyError> {
    let directory = replica.inner.directory.clone();
    let renamed = tokio::task::spawn_blocking(move || rename(&directory)).await;
    let aside = renamed.expect("it does not panic")?;
    tracing::error!(
        store = replica.inner.name,
        position,
        kept_in = %aside.display(),
        "this node has events that no other replica has; its files were renamed, and replication \
         starts again; inspect them with `treewarden store dump`"
    );
    Ok(())
}

fn rename(directory: &Path) -> Result<PathBuf, StorageError> {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH);
    // A trailing separator would put the new name inside the directory.
    let mut name = directory.components().as_path().as_os_str().to_owned();
    name.push(format!(
        ".aside-{}",
        since_1970.unwrap_or_default().as_millis()
    ));
    let aside = PathBuf::from(name);
    let failed = |error| StorageError::io(format!("put {} aside", directory.display()), error);
    std::fs::rename(directory, &aside).map_err(failed)?;
    Ok(aside)
}
