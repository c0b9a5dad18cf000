//! The state machine of a group, and its adapter to openraft.

use std::any::Any;
use std::io;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex};

use futures_util::future::BoxFuture;
use futures_util::{FutureExt, Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{AsyncRuntime, OptionalSend};
use treewarden_base::sync::MutexExt;

use super::types::{LogId, RaftMembership};
use super::{Command, Entry, Leader, Membership, Position, Types};

type StoredMembership = openraft::StoredMembership<Leader, RaftMembership>;
type SnapshotMeta = openraft::SnapshotMeta<Leader, RaftMembership>;
pub(super) type RaftSnapshot = openraft::Snapshot<Leader, RaftMembership, Snapshot>;

/// The replicated state of a group. An error from any method stops the member.
pub trait StateMachine: Send + Sync + 'static {
    /// Returns how much of the log has been applied.
    fn progress(&self) -> BoxFuture<'_, Progress>;

    /// Applies the next committed entry.
    fn apply(&self, entry: Entry<dyn Command>) -> BoxFuture<'_, io::Result<Outcome>>;

    /// Is called after the last entry of each batch.
    fn finish_batch(&self) {}

    /// Starts to build a durable snapshot. The future runs while later entries are applied.
    fn build_snapshot(&self) -> BoxFuture<'static, io::Result<Snapshot>>;

    /// Replaces the state with the leader's snapshot, durably.
    fn install_snapshot(&self, snapshot: Snapshot) -> BoxFuture<'_, io::Result<()>>;

    /// Returns the newest durable snapshot.
    fn current_snapshot(&self) -> Option<Snapshot>;
}

/// How much of the log a state or a snapshot includes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The last entry.
    pub last: Option<Position>,
    /// The last membership, and the entry that set it.
    pub membership: (Option<Position>, Membership),
}

impl Progress {
    fn into_raft(self) -> (Option<LogId>, StoredMembership) {
        let (at, membership) = self.membership;
        let membership = StoredMembership::new(at.map(Into::into), membership.into_raft());
        (self.last.map(Into::into), membership)
    }
}

/// The type-erased result of applying an entry.
#[derive(Debug)]
pub struct Outcome(Box<dyn Any + Send + Sync>);

impl Outcome {
    pub fn new(outcome: impl Any + Send + Sync) -> Self {
        Self(Box::new(outcome))
    }

    pub(super) fn downcast<O: Any>(self) -> O {
        *self.0.downcast().expect("a group has one outcome type")
    }
}

/// A snapshot with type-erased data.
#[derive(Clone)]
pub struct Snapshot {
    pub progress: Progress,
    data: Arc<dyn Any + Send + Sync>,
}

impl Snapshot {
    pub fn new(progress: Progress, data: Arc<impl Any + Send + Sync>) -> Self {
        Self { progress, data }
    }

    /// Returns the data, which must have the snapshot type of the group.
    pub fn data<D: Any + Send + Sync>(&self) -> Arc<D> {
        let data = self.data.clone().downcast();
        data.expect("a group has one snapshot type")
    }

    pub(super) fn into_raft(self) -> RaftSnapshot {
        let (last_log_id, last_membership) = self.progress.clone().into_raft();
        let meta = SnapshotMeta {
            last_log_id,
            last_membership,
        };
        RaftSnapshot {
            meta,
            snapshot: self,
        }
    }
}

/// Implements openraft's traits for a [`StateMachine`].
pub struct MachineAdapter(pub Box<dyn StateMachine>);

/// Turns a panic into an error. openraft would report it as an ordinary shutdown, after which the
/// owner does not reopen the member.
async fn without_panic<T>(change: BoxFuture<'_, io::Result<T>>) -> io::Result<T> {
    let result = AssertUnwindSafe(change).catch_unwind().await;
    result.unwrap_or_else(|_| Err(io::Error::other("the state machine has panicked")))
}

/// A snapshot that is still to be built. The mutex only makes the future `Sync`.
pub struct SnapshotBuilder(Mutex<Option<BoxFuture<'static, io::Result<Snapshot>>>>);

impl<R: AsyncRuntime> RaftSnapshotBuilder<Types<R>> for SnapshotBuilder {
    type SnapshotData = Snapshot;

    async fn build_snapshot(&mut self) -> io::Result<RaftSnapshot> {
        let build = self.0.locked().take();
        let build = build.ok_or_else(|| io::Error::other("the snapshot was already built"))?;
        Ok(build.await?.into_raft())
    }
}

impl<R: AsyncRuntime> RaftStateMachine<Types<R>> for MachineAdapter {
    type SnapshotData = Snapshot;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok(self.0.progress().await.into_raft())
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types<R>>>> + Unpin + OptionalSend,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            let outcome = without_panic(self.0.apply(Entry::from_raft(&entry))).await?;
            if let Some(responder) = responder {
                responder.send(outcome);
            }
        }
        self.0.finish_batch();
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder(Mutex::new(Some(self.0.build_snapshot())))
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta, snapshot: Snapshot) -> io::Result<()> {
        without_panic(self.0.install_snapshot(snapshot)).await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<RaftSnapshot>> {
        Ok(self.0.current_snapshot().map(Snapshot::into_raft))
    }
}
