//! Follows whoever writes, as long as this node does not.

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
use crate::replica::{PATIENCE, Replica, State};

/// Between looks for a writer, or for the files while somebody else has them.
const PAUSE: Duration = Duration::from_millis(200);
/// An answer may take so much longer than the source waits for news.
const ANSWER_MAX: Duration = Duration::from_secs(10);

pub(crate) async fn run(cx: TaskContext, replica: Replica) -> Result<(), Failure> {
    let _answering = replica.answer()?;
    cx.ready();
    tokio::select! {
        failed = follow(&replica) => failed,
        () = cx.cancelled() => Ok(()),
    }
}

/// Ends with an error of the files alone.
async fn follow(replica: &Replica) -> Result<(), Failure> {
    loop {
        let is_copy = is_open(replica, &mut *replica.state().await).await?;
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

/// Opens the copy, unless this node writes. False: not now.
pub(crate) async fn is_open(replica: &Replica, state: &mut State) -> Result<bool, Failure> {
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
            tracing::debug!(%error, "the copy waits for its files");
            return Ok(false);
        }
        Err(error) => return Err(Failure::from(error)),
    };
    Ok(true)
}

/// Who writes, and in which term. Writers of terms that are over hear of that here.
async fn writer(replica: &Replica) -> Option<(ClusterRef<Message>, u64)> {
    let mut found: Option<(ClusterRef<Message>, u64)> = None;
    for other in replica.others() {
        let epoch = replica.epoch();
        let greet = |reply| Message::Greet { epoch, reply };
        let Ok(greeting) = other.request(greet).timeout(ANSWER_MAX).await else {
            continue;
        };
        // This process may be younger than that news.
        replica.hear_of(&*replica.state().await, greeting.heard_of);
        let newest = found.as_ref().map(|(_, epoch)| *epoch);
        if let Some(epoch) = greeting.writes_in.filter(|epoch| newest < Some(*epoch)) {
            found = Some((other, epoch));
        }
    }
    found.filter(|(_, epoch)| *epoch >= replica.epoch())
}

/// Until it answers no more, this node begins to write, or it hears of a later writer.
async fn copy_from(
    replica: &Replica,
    writer: &ClusterRef<Message>,
    epoch: u64,
) -> Result<(), Failure> {
    loop {
        let state = replica.state().await;
        replica.hear_of(&state, epoch);
        let ask = match &*state {
            State::Copies(copy) if epoch == replica.epoch() => SharedBytes(copy.ask().into()),
            _ => return Ok(()),
        };
        drop(state);
        let next = |reply| Message::Next { epoch, ask, reply };
        let answer = match writer.request(next).timeout(PATIENCE + ANSWER_MAX).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(error)) => {
                tracing::debug!(error, "the writer has nothing for this copy");
                return Ok(());
            }
            Err(error) => {
                tracing::debug!(%error, "the writer does not answer this copy");
                return Ok(());
            }
        };
        match take(replica, epoch, answer).await? {
            Ok(()) => {}
            Err(StandbyError::Diverged { position }) => {
                let mut state = replica.state().await;
                // Otherwise it has begun to write meanwhile.
                if matches!(*state, State::Copies(_)) && epoch == replica.epoch() {
                    *state = State::Idle;
                    put_aside(replica, position).await?;
                }
            }
            Err(error) => return Err(Failure::from(error)),
        }
    }
}

/// Writes an answer of the writer of this epoch, where it may block.
pub(crate) async fn take(
    replica: &Replica,
    epoch: u64,
    answer: SharedBytes,
) -> Result<Result<(), StandbyError>, Failure> {
    let mut state = replica.state().await;
    let mut copy = match std::mem::replace(&mut *state, State::Idle) {
        State::Copies(copy) if epoch == replica.epoch() => copy,
        // This node writes by now, or another one that does not have this.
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
    if !matches!(taken, Err(StandbyError::Storage(_))) {
        *state = State::Copies(copy);
    }
    Ok(taken)
}

/// This node has events that a later writer does not have. They are kept for people, and a new copy begins. The caller has the state locked, and the
/// files closed.
pub(crate) async fn put_aside(replica: &Replica, position: u64) -> Result<(), StandbyError> {
    let directory = replica.inner.directory.clone();
    let renamed = tokio::task::spawn_blocking(move || rename(&directory)).await;
    let aside = renamed.expect("it does not panic")?;
    tracing::error!(
        store = replica.inner.name,
        position,
        kept_in = %aside.display(),
        "this node had written what no other has; it was put aside, and a new copy begins. Look at it with `treewarden store dump`"
    );
    Ok(())
}

fn rename(directory: &Path) -> Result<PathBuf, StorageError> {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH);
    // Without a separator at its end, or the new name would be inside of it.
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
