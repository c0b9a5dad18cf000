//! Does the steps that were agreed on, makes checkpoints, and takes over what another copy has sent.

use std::collections::BTreeSet;
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{AsyncRuntime, OptionalSend};
use tokio::sync::{OwnedMutexGuard, watch};
use treewarden_base::sync::MutexExt;
use treewarden_consensus::plumbing::{
    LogId, Membership, Position, StoredMembership, log_id, position, stored_membership,
    to_membership,
};
use treewarden_persistence::storage::{StorageError, StorageErrorKind};

use super::{Entry, Payload, Snapshot, SnapshotMeta, Types};
use crate::files::disk::Disk;
use crate::files::state::{Effect, Outcome, State};
use crate::group::log::Log;
use crate::group::record::Checkpoint;

/// How long a full disk is left alone before the next attempt.
const FULL_PAUSE: Duration = Duration::from_millis(500);

/// Clones are the same.
#[derive(Clone)]
pub(crate) struct Machine(Arc<Parts>);

struct Parts {
    inner: Arc<tokio::sync::Mutex<Inner>>,
    /// Held for a whole checkpoint, and taken before `inner`: one that is built must not overtake one that is installed, nor sweep its files.
    keeping: tokio::sync::Mutex<()>,
    log: Log,
    /// The next index to be applied.
    applied: watch::Sender<u64>,
    /// How many other copies are just reading the files, which have to stay meanwhile.
    sending: AtomicUsize,
    /// Not a `Snapshot`, which refers to the machine and would keep its files locked forever.
    latest: Mutex<Option<Arc<Checkpoint>>>,
    /// Disks are waited for where they are used, for simulations.
    is_inline: bool,
}

pub(crate) struct Inner {
    pub(crate) state: State,
    pub(crate) disk: Disk,
    last: Option<Position>,
    membership: (Option<Position>, Membership),
    whole_from: u64,
}

/// A volume as it was, for another copy.
#[derive(Clone)]
pub(crate) struct Image {
    pub(crate) checkpoint: Arc<Checkpoint>,
    /// Who has the bytes.
    pub(crate) machine: Machine,
}

/// Keeps the files that others read.
pub(crate) struct Sending(Machine);

impl Drop for Sending {
    fn drop(&mut self) {
        self.0.0.sending.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Inner {
    /// Does what is to be done with the bytes. What fails stays in the list.
    fn perform(
        &mut self,
        effects: &mut std::iter::Peekable<std::vec::IntoIter<Effect>>,
    ) -> Result<(), StorageError> {
        while let Some(effect) = effects.peek() {
            self.disk.perform(effect)?;
            effects.next();
        }
        Ok(())
    }

    /// The next index to be applied to this state.
    pub(crate) fn applied(&self) -> u64 {
        next(self.last)
    }

    /// Returns whether the files match the state, which they may not right after a snapshot.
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
        is_inline: bool,
    ) -> Self {
        let from = checkpoint.map(|checkpoint| Checkpoint::clone(checkpoint));
        let from = from.unwrap_or_default();
        let inner = Inner {
            state: from.state,
            disk,
            last: from.last,
            membership: from.membership,
            whole_from: from.whole_from,
        };
        Self(Arc::new(Parts {
            applied: watch::Sender::new(next(inner.last)),
            inner: Arc::new(tokio::sync::Mutex::new(inner)),
            keeping: tokio::sync::Mutex::default(),
            log,
            sending: AtomicUsize::new(0),
            latest: Mutex::new(checkpoint.cloned()),
            is_inline,
        }))
    }

    fn snapshot(&self, checkpoint: Arc<Checkpoint>) -> Snapshot {
        let (at, membership) = checkpoint.membership.clone();
        Snapshot {
            meta: SnapshotMeta {
                last_log_id: checkpoint.last.map(log_id),
                last_membership: stored_membership(at, membership),
            },
            snapshot: Image {
                checkpoint,
                machine: self.clone(),
            },
        }
    }

    /// The next index to be applied, and a way to wait for later ones.
    pub(crate) fn applied(&self) -> watch::Receiver<u64> {
        self.0.applied.subscribe()
    }

    pub(crate) fn lock(&self) -> impl Future<Output = OwnedMutexGuard<Inner>> + Send + use<> {
        self.0.inner.clone().lock_owned()
    }

    /// Waits until everything before this index is here, bytes included.
    pub(crate) async fn reached(&self, index: u64) {
        let mut applied = self.applied();
        let whole_from = self.lock().await.whole_from;
        // It ends with the machine, and so does whoever asks.
        let _ = applied
            .wait_for(|next| *next >= index.max(whole_from))
            .await;
    }

    /// Has the files stay as long as another copy reads them.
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
        let _only = self.0.keeping.lock().await;
        self.lock().await.disk.close();
    }

    /// Writes a checkpoint of the current state.
    pub(crate) async fn checkpoint<R: AsyncRuntime>(&self) -> io::Result<Snapshot> {
        let _only = self.0.keeping.lock().await;
        let inner = self.lock().await;
        self.clone().keep::<R>(inner).await
    }

    /// Does what may take long where it holds up nobody.
    pub(crate) fn blocking<R, T, F>(
        &self,
        work: F,
    ) -> impl Future<Output = io::Result<T>> + Send + use<R, T, F>
    where
        R: AsyncRuntime,
        T: Send + 'static,
        F: FnOnce() -> T + Send + 'static,
    {
        let is_inline = self.0.is_inline;
        async move {
            match is_inline {
                true => Ok(work()),
                false => R::spawn_blocking(work).await,
            }
        }
    }

    async fn step<R: AsyncRuntime>(self, entry: Entry) -> io::Result<Outcome> {
        let mut inner = self.lock().await;
        let at = position(&entry.log_id);
        let outcome = match &entry.payload {
            Payload::Blank => Outcome::Nothing,
            Payload::Membership(membership) => {
                inner.membership = (Some(at), to_membership(membership));
                Outcome::Nothing
            }
            Payload::Normal(proposal) => {
                let (outcome, effects) = inner.state.apply(&proposal.0);
                if effects
                    .iter()
                    .any(|effect| matches!(effect, Effect::Cut { .. }))
                {
                    // The majority may be other copies. After a crash only its own log tells this one a short file from a damaged one.
                    self.0.log.flush().await.map_err(io::Error::other)?;
                }
                let mut effects = effects.into_iter().peekable();
                while effects.peek().is_some() {
                    // It goes to the cache of the operating system, and only checkpoints wait for disks.
                    match inner.perform(&mut effects) {
                        Ok(()) => {}
                        Err(error) if error.kind == StorageErrorKind::Full => {
                            tracing::warn!(%error, "a copy waits for room on its disk");
                            R::sleep(FULL_PAUSE).await;
                        }
                        Err(error) => return Err(io::Error::other(error)),
                    }
                }
                outcome
            }
        };
        inner.last = Some(at);
        Ok(outcome)
    }

    /// Makes everything durable, so that the log before it isn't needed.
    async fn keep<R: AsyncRuntime>(
        self,
        mut inner: OwnedMutexGuard<Inner>,
    ) -> io::Result<Snapshot> {
        let sync = move || {
            let synced = inner.disk.sync();
            (inner, synced)
        };
        let (inner, synced) = self.blocking::<R, _, _>(sync).await?;
        synced.map_err(io::Error::other)?;
        let checkpoint = Arc::new(inner.checkpoint());
        let (checksums, removed) = (inner.disk.checksums(), inner.disk.removed());
        drop(inner);
        let kept = self.0.log.keep(checkpoint.clone(), checksums).await;
        kept.map_err(io::Error::other)?;
        *self.0.latest.locked() = Some(checkpoint.clone());
        let snapshot = self.snapshot(checkpoint);
        if self.0.sending.load(Ordering::Relaxed) == 0 {
            let swept = self.lock().await.disk.sweep(removed);
            if let Err(error) = swept {
                tracing::warn!(%error, "old files of a copy stay for now");
            }
        }
        Ok(snapshot)
    }
}

fn next(last: Option<Position>) -> u64 {
    last.map_or(0, |last| last.index + 1)
}

impl<R: AsyncRuntime> RaftSnapshotBuilder<Types<R>> for Machine {
    type SnapshotData = Image;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        self.checkpoint::<R>().await
    }
}

impl<R: AsyncRuntime> RaftStateMachine<Types<R>> for Machine {
    type SnapshotData = Image;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let inner = self.lock().await;
        let (at, membership) = inner.membership.clone();
        Ok((inner.last.map(log_id), stored_membership(at, membership)))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types<R>>>> + Unpin + OptionalSend,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            let index = entry.log_id.index;
            let outcome = self.clone().step::<R>(entry).await?;
            self.0.applied.send_replace(index + 1);
            if let Some(responder) = responder {
                responder.send(outcome);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    /// The bytes have come already.
    async fn install_snapshot(&mut self, _: &SnapshotMeta, image: Image) -> io::Result<()> {
        let _only = self.0.keeping.lock().await;
        let mut inner = self.lock().await;
        inner.disk.install_incoming();
        let Checkpoint {
            last,
            membership,
            state,
            whole_from,
            ..
        } = Checkpoint::clone(&image.checkpoint);
        inner.state = state;
        (inner.last, inner.membership) = (last, membership);
        inner.whole_from = whole_from;
        self.clone().keep::<R>(inner).await?;
        self.0.applied.send_replace(next(last));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let latest = self.0.latest.locked().clone();
        Ok(latest.map(|checkpoint| self.snapshot(checkpoint)))
    }
}
