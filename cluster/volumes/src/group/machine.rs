//! The state machine of a replica. It applies committed entries, writes checkpoints and installs
//! snapshots.

use std::collections::BTreeSet;
use std::io;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::AsyncRuntime;
use tokio::sync::{OwnedMutexGuard, watch};
use treewarden_base::sync::MutexExt;
use treewarden_consensus::raft::{
    self, Content, Membership, Position, Progress, Snapshot, StateMachine,
};
use treewarden_persistence::storage::{StorageError, StorageErrorKind};

use crate::files::disk::Disk;
use crate::files::state::{Effect, Outcome, State};
use crate::group::log::Log;
use crate::group::pool::Pool;
use crate::group::record::{Checkpoint, Entry};

/// The pause before a write to a full disk is retried.
const FULL_PAUSE: Duration = Duration::from_millis(500);

/// Clones share all state.
#[derive(Clone)]
pub(crate) struct Machine(Arc<Parts>);

struct Parts {
    inner: Arc<tokio::sync::Mutex<Inner>>,
    /// Held for a whole checkpoint, and acquired before `inner`. A checkpoint that is being built
    /// must not overtake an installed snapshot or delete its files.
    checkpointing: tokio::sync::Mutex<()>,
    log: Log,
    /// The next index to be applied.
    applied: watch::Sender<u64>,
    /// The number of snapshot transfers in progress. Removed files are kept until they end.
    sending: AtomicUsize,
    /// The newest durable checkpoint.
    latest: Mutex<Option<Arc<Checkpoint>>>,
    pool: Pool,
}

pub(crate) struct Inner {
    pub(crate) state: State,
    pub(crate) disk: Disk,
    last: Option<Position>,
    membership: (Option<Position>, Membership),
    whole_from: u64,
}

/// Keeps removed files on disk while a snapshot is being sent.
pub(crate) struct Sending(Machine);

impl Drop for Sending {
    fn drop(&mut self) {
        self.0.0.sending.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Inner {
    /// Repeats a change of the files while the disk is full.
    async fn retrying<R: AsyncRuntime>(
        &mut self,
        change: impl Fn(&mut Disk) -> Result<(), StorageError>,
    ) -> io::Result<()> {
        let mut is_logged = false;
        loop {
            match change(&mut self.disk) {
                Err(error) if error.kind == StorageErrorKind::Full => {
                    if !std::mem::replace(&mut is_logged, true) {
                        tracing::warn!(%error, "the disk is full; a volume replica waits for free space");
                    }
                    R::sleep(FULL_PAUSE).await;
                }
                changed => return changed.map_err(io::Error::other),
            }
        }
    }

    /// The next index to be applied to this state.
    pub(crate) fn applied(&self) -> u64 {
        next(self.last)
    }

    /// Returns whether the files match the state, which they may not right after a snapshot or a
    /// restart.
    pub(crate) fn is_whole(&self) -> bool {
        self.applied() >= self.whole_from
    }

    /// Returns the voting replicas, including both sets during a membership change.
    pub(crate) fn voters(&self) -> BTreeSet<u64> {
        self.membership.1.voters.iter().flatten().copied().collect()
    }

    fn checkpoint(&self) -> Checkpoint {
        Checkpoint {
            last: self.last,
            membership: self.membership.clone(),
            state: self.state.clone(),
            editions: self.disk.editions(),
            whole_from: self.whole_from,
        }
    }
}

impl Machine {
    pub(crate) fn new(
        checkpoint: Option<&Arc<Checkpoint>>,
        disk: Disk,
        log: Log,
        pool: Pool,
    ) -> Self {
        let from = checkpoint.map(|checkpoint| Checkpoint::clone(checkpoint));
        let from = from.unwrap_or_default();
        let inner = Inner {
            whole_from: from.whole_from.max(disk.whole_from()),
            state: from.state,
            disk,
            last: from.last,
            membership: from.membership,
        };
        Self(Arc::new(Parts {
            applied: watch::Sender::new(next(inner.last)),
            inner: Arc::new(tokio::sync::Mutex::new(inner)),
            checkpointing: tokio::sync::Mutex::default(),
            log,
            sending: AtomicUsize::new(0),
            latest: Mutex::new(checkpoint.cloned()),
            pool,
        }))
    }

    /// Subscribes to the index of the next entry to be applied.
    pub(crate) fn applied(&self) -> watch::Receiver<u64> {
        self.0.applied.subscribe()
    }

    pub(crate) fn lock(&self) -> impl Future<Output = OwnedMutexGuard<Inner>> + Send + use<> {
        self.0.inner.clone().lock_owned()
    }

    /// Waits until the state and the files include all entries before `index`.
    pub(crate) async fn reached(&self, index: u64) {
        let mut applied = self.applied();
        let whole_from = self.lock().await.whole_from;
        // The sender lives as long as `self`.
        let _ = applied
            .wait_for(|next| *next >= index.max(whole_from))
            .await;
    }

    /// Keeps removed files on disk until the guard is dropped.
    pub(crate) fn sending(&self) -> Sending {
        self.0.sending.fetch_add(1, Ordering::Relaxed);
        Sending(self.clone())
    }

    /// Returns the index before which entries may already be reflected in the files.
    pub(crate) async fn whole_from(&self) -> u64 {
        let inner = self.lock().await;
        inner.applied().max(inner.whole_from)
    }

    /// Waits for a checkpoint that is being written, and releases the files.
    pub(crate) async fn close(&self) {
        let _only = self.0.checkpointing.lock().await;
        self.lock().await.disk.close();
    }

    /// Writes the buffers of the files. After a failure, the next entry tries again and handles
    /// the error.
    pub(crate) async fn flush(&self) {
        let mut inner = self.lock().await;
        if inner.disk.has_buffers()
            && let Err(error) = inner.disk.flush()
        {
            tracing::debug!(%error, "failed to write the files of a volume replica");
        }
    }

    /// Returns how many entries were applied since the last checkpoint.
    pub(crate) fn grown(&self) -> u64 {
        let covered = self.0.latest.locked().as_ref().map(|latest| latest.last);
        let applied = *self.0.applied.borrow();
        applied.saturating_sub(next(covered.flatten()))
    }

    /// Returns whether a snapshot is being sent.
    pub(crate) fn is_sending(&self) -> bool {
        self.0.sending.load(Ordering::Relaxed) > 0
    }

    /// Writes a checkpoint of the current state.
    pub(crate) async fn checkpoint<R: AsyncRuntime>(&self) -> io::Result<Snapshot> {
        let _only = self.0.checkpointing.lock().await;
        let inner = self.lock().await;
        self.clone().save_checkpoint::<R>(inner).await
    }

    /// Runs `work` on a thread that may block.
    pub(crate) fn blocking<R, T, F>(
        &self,
        work: F,
    ) -> impl Future<Output = io::Result<T>> + Send + use<R, T, F>
    where
        R: AsyncRuntime,
        T: Send + 'static,
        F: FnOnce() -> T + Send + 'static,
    {
        self.0.pool.run::<R, T, F>(work)
    }

    async fn apply<R: AsyncRuntime>(&self, entry: Entry) -> io::Result<Outcome> {
        let mut inner = self.lock().await;
        let Entry { at, content } = entry;
        let outcome = match content {
            Content::Blank => Outcome::Nothing,
            Content::Membership(membership) => {
                inner.membership = (Some(at), *membership);
                Outcome::Nothing
            }
            Content::Command(command) => {
                let (outcome, effects) = inner.state.apply(&command);
                for effect in effects {
                    // These writes go to the page cache. Only checkpoints wait for the disk.
                    inner.retrying::<R>(|disk| disk.perform(&effect)).await?;
                    if let Effect::Cut { id, .. } = effect
                        && let Some(note) = inner.disk.cut_note(at.index, id)
                    {
                        // The majority may not include this replica. After a crash, only its own
                        // log can tell a truncated file from a damaged one, and verify the rest.
                        self.0.log.save_cut(note).await.map_err(io::Error::other)?;
                    }
                }
                if inner.disk.needs_flush() {
                    inner.retrying::<R>(Disk::flush).await?;
                }
                outcome
            }
        };
        inner.last = Some(at);
        drop(inner);
        self.0.applied.send_replace(at.index + 1);
        Ok(outcome)
    }

    /// Syncs the files and writes a checkpoint, so that the log before it can be purged.
    async fn save_checkpoint<R: AsyncRuntime>(
        self,
        mut inner: OwnedMutexGuard<Inner>,
    ) -> io::Result<Snapshot> {
        inner.retrying::<R>(Disk::flush).await?;
        let sync = move || {
            let synced = inner.disk.sync();
            (inner, synced)
        };
        let (inner, synced) = self.blocking::<R, _, _>(sync).await?;
        synced.map_err(io::Error::other)?;
        let checkpoint = Arc::new(inner.checkpoint());
        let (checksums, removed) = (inner.disk.checksums(), inner.disk.removed());
        drop(inner);
        let record = self
            .0
            .log
            .save_checkpoint(checkpoint.clone(), checksums)
            .await;
        record.map_err(io::Error::other)?;
        *self.0.latest.locked() = Some(checkpoint.clone());
        let snapshot = snapshot(checkpoint);
        if !self.is_sending() {
            let swept = self.lock().await.disk.sweep(removed);
            if let Err(error) = swept {
                tracing::warn!(%error, "failed to delete old files of a volume replica");
            }
        }
        Ok(snapshot)
    }
}

fn next(last: Option<Position>) -> u64 {
    last.map_or(0, |last| last.index + 1)
}

/// Wraps a checkpoint for Raft. The file contents are transferred separately.
pub(super) fn snapshot(checkpoint: Arc<Checkpoint>) -> Snapshot {
    Snapshot::new(checkpoint.progress(), checkpoint)
}

/// A [`Machine`] on the runtime `R`.
pub(super) struct MachineOn<R>(pub(super) Machine, pub(super) PhantomData<fn() -> R>);

impl<R: AsyncRuntime> StateMachine for MachineOn<R> {
    fn progress(&self) -> BoxFuture<'_, Progress> {
        Box::pin(async move {
            let inner = self.0.lock().await;
            Progress {
                last: inner.last,
                membership: inner.membership.clone(),
            }
        })
    }

    fn apply(
        &self,
        entry: raft::Entry<dyn raft::Command>,
    ) -> BoxFuture<'_, io::Result<raft::Outcome>> {
        let applied = self.0.apply::<R>(entry.downcast());
        Box::pin(async move { applied.await.map(raft::Outcome::new) })
    }

    fn build_snapshot(&self) -> BoxFuture<'static, io::Result<Snapshot>> {
        let machine = self.0.clone();
        Box::pin(async move { machine.checkpoint::<R>().await })
    }

    /// Switches to the files of the snapshot, which have been received already.
    fn install_snapshot(&self, snapshot: Snapshot) -> BoxFuture<'_, io::Result<()>> {
        let (machine, checkpoint) = (&self.0, snapshot.data::<Checkpoint>());
        Box::pin(async move {
            let _only = machine.0.checkpointing.lock().await;
            let mut inner = machine.lock().await;
            inner.disk.install_incoming();
            inner.state = checkpoint.state.clone();
            (inner.last, inner.membership) = (checkpoint.last, checkpoint.membership.clone());
            // Some bytes may have been copied from the old files.
            inner.whole_from = inner.whole_from.max(checkpoint.whole_from);
            machine.clone().save_checkpoint::<R>(inner).await?;
            machine.0.applied.send_replace(next(checkpoint.last));
            Ok(())
        })
    }

    fn current_snapshot(&self) -> Option<Snapshot> {
        self.0.0.latest.locked().clone().map(snapshot)
    }
}
