//! The state machine of a replica. It applies committed entries, writes checkpoints and installs
//! snapshots.
//!
//! Even a write to the page cache blocks when a disk hangs, so only the [`Pool`] touches the files.

use std::collections::BTreeSet;
use std::io;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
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
/// How long a status report waits for the state.
const SIZE_TIMEOUT: Duration = Duration::from_millis(200);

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
    /// The number of commands that were applied in batches since the last checkpoint.
    batched: AtomicU64,
    /// The number of snapshot transfers in progress. Removed files are kept until they end.
    sending: AtomicUsize,
    is_closing: AtomicBool,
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
            batched: AtomicU64::new(0),
            sending: AtomicUsize::new(0),
            is_closing: AtomicBool::new(false),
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

    /// Changes the files on a thread of the pool. Returns `false` if the disk is full.
    async fn try_change<R: AsyncRuntime>(
        &self,
        mut inner: OwnedMutexGuard<Inner>,
        change: impl FnOnce(&mut Disk) -> Result<(), StorageError> + Send + 'static,
    ) -> io::Result<(OwnedMutexGuard<Inner>, bool)> {
        let change = move || match change(&mut inner.disk) {
            Ok(()) => Ok((inner, true)),
            Err(error) if error.kind == StorageErrorKind::Full => Ok((inner, false)),
            Err(error) => Err(io::Error::other(error)),
        };
        // The box keeps the future of an ordinary entry small.
        Box::pin(self.blocking::<R, _, _>(change)).await?
    }

    /// Repeats a change of the files while the disk is full, unless the replica is being closed.
    async fn change<R: AsyncRuntime>(
        &self,
        mut inner: OwnedMutexGuard<Inner>,
        change: impl Fn(&mut Disk) -> Result<(), StorageError> + Copy + Send + 'static,
    ) -> io::Result<OwnedMutexGuard<Inner>> {
        loop {
            match self.try_change::<R>(inner, change).await? {
                (inner, true) => return Ok(inner),
                (unchanged, false) => inner = unchanged,
            }
            self.wait_for_space::<R>().await?;
        }
    }

    async fn wait_for_space<R: AsyncRuntime>(&self) -> io::Result<()> {
        Box::pin(R::sleep(FULL_PAUSE)).await;
        if self.0.is_closing.load(Ordering::Relaxed) {
            Err(io::Error::other("the replica was closed on a full disk"))
        } else {
            Ok(())
        }
    }

    /// Locks the state, and flushes the files if `is_due`. The lock is released while the disk is
    /// full, so that reads continue.
    async fn lock_flushed<R: AsyncRuntime>(
        &self,
        is_due: fn(&Disk) -> bool,
    ) -> io::Result<OwnedMutexGuard<Inner>> {
        loop {
            let inner = self.lock().await;
            if !is_due(&inner.disk) {
                return Ok(inner);
            }
            if let (inner, true) = self.try_change::<R>(inner, Disk::flush).await? {
                return Ok(inner);
            }
            self.wait_for_space::<R>().await?;
        }
    }

    /// Returns the index of the next entry, if that entry would have to wait for the disk now.
    pub(crate) fn blocked_at(&self) -> Option<u64> {
        let is_free = self
            .0
            .inner
            .try_lock()
            .is_ok_and(|inner| !inner.disk.is_stuck());
        (!is_free).then(|| *self.0.applied.borrow())
    }

    /// Returns the number of folders and their size. While the disk holds up the state, it returns
    /// those of the last checkpoint.
    pub(crate) async fn size<R: AsyncRuntime>(&self) -> (usize, u64) {
        let size = |state: &State| (state.folders(), state.bytes());
        match R::timeout(SIZE_TIMEOUT, self.lock()).await {
            Ok(inner) => size(&inner.state),
            Err(_) => self
                .0
                .latest
                .locked()
                .as_ref()
                .map_or((0, 0), |snapshot| size(&snapshot.state)),
        }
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

    /// Waits for a checkpoint that is being written, and releases the files. A checkpoint that
    /// still waits for space fails.
    pub(crate) async fn close(&self) {
        self.0.is_closing.store(true, Ordering::Relaxed);
        let _only = self.0.checkpointing.lock().await;
        self.lock().await.disk.close();
    }

    /// Writes the buffers of the files. After a failure, the next entry tries again and handles
    /// the error.
    pub(crate) async fn flush<R: AsyncRuntime>(&self) {
        let inner = self.lock().await;
        if inner.disk.has_buffers()
            && let Err(error) = self.try_change::<R>(inner, Disk::flush).await
        {
            tracing::debug!(%error, "failed to write the files of a volume replica");
        }
    }

    /// Returns how many entries, and commands in batches, were applied since the last checkpoint.
    pub(crate) fn grown(&self) -> u64 {
        let covered = self.0.latest.locked().as_ref().map(|latest| latest.last);
        let applied = *self.0.applied.borrow();
        applied.saturating_sub(next(covered.flatten())) + self.0.batched.load(Ordering::Relaxed)
    }

    /// Returns whether a snapshot is being sent.
    pub(crate) fn is_sending(&self) -> bool {
        self.0.sending.load(Ordering::Relaxed) > 0
    }

    /// Writes a checkpoint of the current state.
    pub(crate) async fn checkpoint<R: AsyncRuntime>(&self) -> io::Result<Snapshot> {
        let _only = self.0.checkpointing.lock().await;
        let inner = self.lock_flushed::<R>(Disk::has_buffers).await?;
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

    /// Applies a committed entry to the state and the files. An error stops the replica.
    async fn apply<R: AsyncRuntime>(&self, entry: Entry) -> io::Result<Outcome> {
        // If the last flush has failed, this waits until one succeeds, so that the buffers do not
        // grow without a limit on a full disk.
        let mut inner = self.lock_flushed::<R>(Disk::is_stuck).await?;

        let Entry { at, content } = entry;
        let outcome = match content {
            Content::Blank => Outcome::Nothing,
            Content::Membership(membership) => {
                inner.membership = (Some(at), *membership);
                Outcome::Nothing
            }
            Content::Command(command) => {
                let (outcome, effects) = inner.state.apply(&command);
                // A batch is only one entry, so its commands are counted towards the next
                // checkpoint here.
                if let Outcome::Batch(all) = &outcome {
                    self.0
                        .batched
                        .fetch_add(all.len() as u64, Ordering::Relaxed);
                }

                for effect in effects {
                    match effect {
                        // These two use the disk, so they run on the pool. The effect is built
                        // again, because a closure for the pool cannot borrow from the command.
                        Effect::Create(id) => {
                            let create = move |disk: &mut Disk| disk.perform(&Effect::Create(id));
                            inner = self.change::<R>(inner, create).await?;
                        }
                        Effect::Cut { id, length } => {
                            let cut =
                                move |disk: &mut Disk| disk.perform(&Effect::Cut { id, length });
                            inner = self.change::<R>(inner, cut).await?;
                        }
                        // These change only the memory.
                        Effect::Write { .. } | Effect::Remove(_) => {
                            inner.disk.perform(&effect).map_err(io::Error::other)?;
                        }
                    }

                    if let Effect::Cut { id, .. } = effect
                        && let Some(note) = inner.disk.cut_note(at.index, id)
                    {
                        // The majority may not include this replica. After a crash, only its own
                        // log can tell a truncated file from a damaged one, and verify the rest.
                        self.0.log.save_cut(note).await.map_err(io::Error::other)?;
                    }
                }

                if inner.disk.needs_flush() {
                    // If the disk is full, the next entry waits.
                    (inner, _) = self.try_change::<R>(inner, Disk::flush).await?;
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
    ///
    /// The caller holds [`Parts::checkpointing`].
    async fn save_checkpoint<R: AsyncRuntime>(
        self,
        mut inner: OwnedMutexGuard<Inner>,
    ) -> io::Result<Snapshot> {
        // The checkpoint describes the files, so they must be durable before it is written.
        inner = self.change::<R>(inner, Disk::flush).await?;
        let batched = self.0.batched.load(Ordering::Relaxed);
        let sync = move || {
            let synced = inner.disk.sync();
            (inner, synced)
        };
        let (inner, synced) = self.blocking::<R, _, _>(sync).await?;
        synced.map_err(io::Error::other)?;

        // More entries are applied once the lock is released. The checkpoint covers only the
        // removals up to here, so only those files may be deleted below.
        let checkpoint = Arc::new(inner.checkpoint());
        let checksums = inner.disk.checksums();
        let removed = inner.disk.removed();
        drop(inner);

        let record = self
            .0
            .log
            .save_checkpoint(checkpoint.clone(), checksums)
            .await;
        record.map_err(io::Error::other)?;
        *self.0.latest.locked() = Some(checkpoint.clone());
        // The counter is not set to zero, because the checkpoint does not cover the batches that
        // were applied in the meantime.
        self.0.batched.fetch_sub(batched, Ordering::Relaxed);
        let snapshot = snapshot(checkpoint);

        // Removed files stay on disk while a snapshot is being sent.
        if !self.is_sending() {
            let mut inner = self.lock().await;
            let sweep = move || inner.disk.sweep(removed);
            let swept = self.blocking::<R, _, _>(sweep).await?;
            // The checkpoint is durable already, and the next one tries to delete the files again.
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
        let machine = &self.0;
        let checkpoint = snapshot.data::<Checkpoint>();
        Box::pin(async move {
            let _only = machine.0.checkpointing.lock().await;
            let mut inner = machine.lock().await;
            inner.disk.install_incoming();
            inner.state = checkpoint.state.clone();
            inner.last = checkpoint.last;
            inner.membership = checkpoint.membership.clone();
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
