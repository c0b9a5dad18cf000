//! One replica of a volume.
//!
//! The replicas of a volume form a Raft group, and a command is committed when a majority has it on
//! disk. A node has replicas of many volumes. Their logs share one store and its syncs, and their
//! requests share the node's links.

#[cfg(test)]
mod conformance;
mod log;
mod machine;
mod network;
pub(crate) mod pool;
mod purge;
mod receive;
mod record;
mod repair;
mod serve;
#[cfg(test)]
mod simulation;
mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{AsyncRuntime, ChangeMembers, Instant, RaftMetrics};
use treewarden_base::task;
use treewarden_consensus::engine::{Peers, Timing};
use treewarden_consensus::raft::{
    Build, Compaction, Group, GroupError, LogBounds, LogStore, Member, Setup, Types,
};
use treewarden_persistence::storage::Storage;
use treewarden_persistence::{Journal, ReadError};
use treewarden_runtime::Failure;

use self::log::Log;
use self::machine::{Machine, MachineOn};
use self::network::{Links, Network};
use self::pool::Pool;
use self::receive::Incoming;
use self::record::Replayed;
use self::repair::Repairer;
use crate::files::disk::{Cuts, Disk};
use crate::files::state::{Command, Outcome};
use crate::files::suspects::{BlockCounters, BlockId};

/// The shortest time between two checks of the log's size.
const POLL: Duration = Duration::from_millis(250);
/// How long appended bytes stay in the buffers of the files, at most.
const FLUSH_EVERY: Duration = Duration::from_secs(1);
/// The timeout of one attempt to change the membership. A transfer to a new replica continues after
/// it.
const RECONFIGURE_MAX: Duration = Duration::from_secs(10);
/// How long closing a replica waits for its disk.
const CLOSE_MAX: Duration = Duration::from_secs(2);
/// How long a commit notification waits for the next entries. No client waits for a follower, and
/// each of many volumes has few writes, so a shorter delay would double the number of requests.
const COMMIT_DELAY: Duration = Duration::from_millis(100);

/// A replica that has not responded for this long may need old entries when it returns.
const AWAY: Duration = Duration::from_secs(1);
/// By this factor a checkpoint can be postponed, if it is expensive or a replica is behind.
const CHECKPOINT_STRETCH: u64 = 20;
/// Removed files stay on disk until a checkpoint. One is due when they have this size, or the
/// smaller size if the volume is idle.
const REMOVED_BYTES_MAX: u64 = 32 << 20;
const REMOVED_BYTES_IDLE_MAX: u64 = 1 << 20;

/// The log is also in memory, so it is kept as short as the cost of checkpoints allows.
pub(crate) const LOG_BOUNDS: LogBounds = LogBounds {
    snapshot_every: 1_000,
    kept_behind: 1_000,
    bytes: 16 << 20,
};

/// The configuration and the network of a replica.
pub(crate) struct Environment<R: AsyncRuntime> {
    /// The ID of this replica, which is never reused.
    pub(crate) me: u64,
    /// The ID of the Raft group. It differs between volumes that had the same number.
    pub(crate) group: u64,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) timing: Timing,
    /// The transfer rate to a new replica, in bytes per second.
    pub(crate) rate: u64,
    pub(crate) bounds: LogBounds,
    pub(crate) build: Build<R>,
    pub(crate) pool: Pool,
    /// Periodic work starts at multiples of its period after this time, so that all replicas of a
    /// node wake up together and their heartbeats share packets.
    pub(crate) origin: R::Instant,
}

/// One replica of a volume. Clones refer to the same replica.
pub(crate) struct Replica<R: AsyncRuntime>(Arc<Parts<R>>);

impl<R: AsyncRuntime> Clone for Replica<R> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

struct Parts<R: AsyncRuntime> {
    me: u64,
    group_id: u64,
    group: Group<R>,
    machine: Machine,
    repairer: Repairer,
    blocks: Arc<BlockCounters>,
    log: Log,
    incoming: tokio::sync::Mutex<Option<Incoming>>,
    changing: tokio::sync::Mutex<()>,
    bounds: LogBounds,
}

/// Why a replica was not opened.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OpenFailure {
    /// The Raft log has lost entries or votes, so the replica must never take part again.
    #[error("{0}")]
    LogDamaged(String),
    /// Any other cause. Opening may succeed later.
    #[error("{0}")]
    Failed(String),
}

impl OpenFailure {
    fn failed(why: impl ToString) -> Self {
        Self::Failed(why.to_string())
    }
}

/// The reason why a replica did not serve a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ReplicaError {
    /// This replica is not the leader, but may know it.
    Follows { leader: Option<u64> },
    /// The call may have taken effect.
    Unknown { why: String },
    /// There is no such file.
    NotFound,
}

impl ReplicaError {
    fn unknown(why: impl ToString) -> Self {
        let why = why.to_string();
        Self::Unknown { why }
    }
}

impl From<GroupError> for ReplicaError {
    fn from(error: GroupError) -> Self {
        match error {
            GroupError::NotLeader(leader) => Self::Follows { leader },
            other => Self::unknown(other),
        }
    }
}

/// A replica's view of its volume.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Status {
    pub(crate) leader: Option<u64>,
    /// The node name of each replica, by ID.
    pub(crate) members: BTreeMap<u64, String>,
    pub(crate) applied: u64,
    pub(crate) folders: usize,
    pub(crate) bytes: u64,
    /// Why the replica is not healthy: it has stopped, its disk stalls, or it has damaged blocks.
    pub(crate) failed: Option<String>,
}

impl<R: AsyncRuntime> Replica<R> {
    /// Opens a replica from its journal and its files, or starts an empty one.
    pub(crate) fn open(
        environment: Environment<R>,
        journal: Journal,
        files: Box<dyn Storage>,
    ) -> BoxFuture<'static, Result<Self, OpenFailure>> {
        Box::pin(Self::begin(environment, journal, files))
    }

    /// Implements [`open`](Self::open): replays the log, opens the files of its checkpoint, and
    /// starts Raft and the periodic tasks.
    async fn begin(
        environment: Environment<R>,
        journal: Journal,
        files: Box<dyn Storage>,
    ) -> Result<Self, OpenFailure> {
        let Environment {
            me,
            group,
            peers,
            timing,
            rate,
            bounds,
            build,
            pool,
            origin,
        } = environment;

        // The files are opened after the log, because only its truncations tell a shortened file
        // from a damaged one.
        let mut replayed = read(&journal).await?;
        let checkpoint = replayed.checkpoint.as_deref().cloned().unwrap_or_default();
        let cuts = Cuts {
            shortest: checkpoint
                .state
                .shortest(replayed.commands_after_checkpoint()),
            notes: std::mem::take(&mut replayed.cuts),
        };
        let checksums = std::mem::take(&mut replayed.checksums);
        let open = move || {
            let state = &checkpoint.state;
            let editions = &checkpoint.editions;
            Disk::open(files, state, editions, checksums, &cuts)
        };
        let disk = pool
            .run::<R, _, _>(open)
            .await
            .map_err(OpenFailure::failed)?;
        let disk = disk.map_err(OpenFailure::failed)?;
        let blocks = disk.counters();

        let log = Log::start::<R>(journal, &replayed);
        let machine = Machine::new(replayed.checkpoint.as_ref(), disk, log.clone(), pool);
        let links = Arc::new(Links {
            me,
            peers,
            group,
            // A transfer divides by the rate.
            rate: rate.max(1),
            transfers: AtomicU64::new(0),
        });
        let repairer = Repairer {
            machine: machine.clone(),
            links,
        };

        let entries = replayed.entries.into_iter().map(|(_, entry)| entry);
        let setup = Setup {
            id: me,
            timing,
            bounds,
            commit_delay: COMMIT_DELAY,
            log: LogStore::new(replayed.vote, replayed.purged, entries, log.clone()),
            machine: Box::new(MachineOn::<R>(machine.clone(), PhantomData)),
            transport: Arc::new(Network::<R> {
                files: repairer.clone(),
                runtime: PhantomData,
            }),
        };

        let parts = Arc::new(Parts {
            me,
            group_id: group,
            group: build(setup).await.map_err(OpenFailure::Failed)?,
            machine,
            repairer,
            blocks,
            log,
            incoming: tokio::sync::Mutex::default(),
            changing: tokio::sync::Mutex::default(),
            bounds,
        });

        // The tasks hold weak references, so they stop when the replica is dropped.
        parts.group.raft.run();
        let every = |period| Ticker::<R> { origin, period };
        drop(R::spawn(task::erased(beat(
            Arc::downgrade(&parts),
            every(timing.heartbeat),
        ))));
        // The period is rounded up to whole heartbeats, so that both tasks wake up together.
        let beats = POLL.div_duration_f64(timing.heartbeat).ceil() as u32;
        drop(R::spawn(task::erased(compact(
            Arc::downgrade(&parts),
            every(timing.heartbeat * beats),
        ))));
        Ok(Self(parts))
    }

    /// Bootstraps the Raft group with these replicas and their nodes. All must be empty, and only
    /// one of them may call this.
    pub(crate) async fn bootstrap(&self, members: &BTreeMap<u64, String>) -> Result<(), Failure> {
        if self.0.group.raft.is_initialized().await? {
            return Ok(());
        }
        let members: BTreeMap<u64, Member> = members
            .iter()
            .map(|(id, node)| (*id, member(node)))
            .collect();
        Ok(self.0.group.raft.initialize(members).await?)
    }

    /// Commits a command. Returns its outcome, and the index before which a replica must have
    /// applied all entries to see it.
    pub(crate) async fn write(&self, command: Command) -> Result<(Outcome, u64), ReplicaError> {
        let (outcome, at) = self.0.group.write(command).await?;
        Ok((outcome, at.index + 1))
    }

    /// Returns the index of the next entry that this replica will apply.
    pub(crate) fn applied(&self) -> u64 {
        *self.0.machine.applied().borrow()
    }

    pub(crate) fn leads(&self) -> bool {
        self.leader() == Some(self.0.me)
    }

    /// Returns the ID of the leader, if this replica knows one.
    pub(crate) fn leader(&self) -> Option<u64> {
        if self.0.group.is_out_of_service() || self.stopped().is_some() {
            return None;
        }
        let server = self.0.group.raft.server_metrics();
        server.borrow_watched().current_leader
    }

    /// Returns whether this replica leads, and a majority has responded within `silent_max`.
    pub(crate) fn leads_a_majority(&self, silent_max: Duration) -> bool {
        let acked = self
            .0
            .group
            .raft
            .metrics()
            .borrow_watched()
            .last_quorum_acked;
        acked.is_some_and(|at| at.elapsed() <= silent_max)
    }

    /// Returns whether this replica has failed, has no leader, or leads and has not heard from
    /// another replica within `silent_max`.
    pub(crate) fn is_degraded(&self, silent_max: Duration) -> bool {
        let metrics = self.0.group.raft.metrics().borrow_watched().clone();
        let mut others = metrics
            .heartbeat
            .iter()
            .flatten()
            .filter(|(id, _)| **id != self.0.me);
        metrics.running_state.is_err()
            || self.has_stalled()
            || metrics.current_leader.is_none()
            || others.any(|(_, heard)| heard.as_ref().is_none_or(|at| at.elapsed() > silent_max))
    }

    /// Returns whether it is time to shorten the log.
    async fn is_log_long(&self) -> bool {
        let Parts {
            group,
            machine,
            bounds,
            ..
        } = &*self.0;
        let grown = machine.grown();
        let least = bounds.snapshot_every;
        if group.log.bytes() > bounds.bytes || grown >= CHECKPOINT_STRETCH * least {
            return true;
        }
        // A replica that misses purged entries needs a snapshot, or yet another one.
        grown >= least
            && !machine.is_sending()
            && !self.is_degraded(AWAY)
            && grown >= machine.lock().await.state.checkpoint_cost()
    }

    /// Returns whether a checkpoint would free much disk space.
    async fn has_garbage(&self, is_idle: bool) -> bool {
        let machine = &self.0.machine;
        let limit = if is_idle {
            REMOVED_BYTES_IDLE_MAX
        } else {
            REMOVED_BYTES_MAX
        };
        machine.grown() > 0
            && machine.lock().await.disk.removed_bytes() > limit
            && !machine.is_sending()
            && !self.is_degraded(AWAY)
    }

    /// Moves the membership towards `wanted`, if this replica leads. New replicas vote only after
    /// they have received all data.
    ///
    /// Call it until it returns `true`, which means that the membership was already as wanted. It
    /// can be cancelled at any point, and called again with other replicas.
    pub(crate) async fn reconfigure(
        &self,
        wanted: &BTreeMap<u64, String>,
    ) -> Result<bool, Failure> {
        let Ok(_only) = self.0.changing.try_lock() else {
            return Ok(false);
        };
        let changed = R::timeout(RECONFIGURE_MAX, self.change(wanted)).await;
        changed.unwrap_or(Ok(false))
    }

    /// Takes the next step towards making `wanted` the voters. Returns `true` once that membership
    /// is committed.
    async fn change(&self, wanted: &BTreeMap<u64, String>) -> Result<bool, Failure> {
        let raft = &self.0.group.raft;
        let server = raft.server_metrics().borrow_watched().clone();
        let membership = server.membership_config.membership();
        // A leader that has removed itself leads for another moment. The next leader continues.
        if !membership.voter_ids().any(|id| id == self.0.me) {
            return Ok(false);
        }

        // Learners may be left over from an earlier call that wanted other replicas.
        let unwanted = membership
            .non_write_voter_ids()
            .filter(|id| !wanted.contains_key(id));
        let unwanted: BTreeSet<u64> = unwanted.collect();
        if !unwanted.is_empty() {
            // The flag decides whether removed voters stay as learners. This step removes no voter.
            raft.change_membership(ChangeMembers::RemoveNodes(unwanted), true)
                .await?;
            return Ok(false);
        }

        let voters: BTreeSet<u64> = membership.voter_ids().collect();
        let wanted_voters: BTreeSet<u64> = wanted.keys().copied().collect();
        // During a change, Raft has a joint configuration with both the old and the new voters.
        let is_joint = membership.get_joint_config().len() > 1;
        if is_joint && !membership.get_joint_config().contains(&wanted_voters) {
            // An interrupted change is completed first. Otherwise each commit would need a majority
            // of its old replicas for as long as the new ones take to receive the data.
            let nothing = ChangeMembers::AddVoterIds(BTreeSet::new());
            raft.change_membership(nothing, false).await?;
            return Ok(false);
        }

        if voters == wanted_voters && !is_joint {
            // Until the change is committed, an election may still need the old replicas.
            return Ok(
                server.committed_membership_config.log_id() == server.membership_config.log_id()
            );
        }

        // New replicas join as learners, which receive the data without holding up commits. With
        // `false`, `add_learner` does not wait for them. `added_at` is the index of the latest
        // membership entry.
        let mut added_at = server.membership_config.log_id().map_or(0, |at| at.index);
        for (id, node) in wanted {
            if membership.get_node(id).is_none() {
                added_at = raft
                    .add_learner(*id, member(node), false)
                    .await?
                    .log_id
                    .index;
            }
        }

        // The lag alone is not enough: in a short log, even a replica that never responded is
        // hardly behind. A new replica must therefore also have the entry at `added_at`.
        let have_caught_up = |metrics: &RaftMetrics<Types<R>>| {
            let last = metrics.last_log_index.unwrap_or_default();
            let needed = added_at.max(last.saturating_sub(self.0.bounds.kept_behind));
            wanted_voters.difference(&voters).all(|id| {
                let matched = metrics.replication.as_ref().and_then(|all| *all.get(id)?);
                matched.is_some_and(|matched| matched.index >= needed)
            })
        };

        // Only a leader has replication metrics, so the wait also ends with the leadership.
        let is_decided = |metrics: &RaftMetrics<Types<R>>| {
            metrics.replication.is_none() || have_caught_up(metrics)
        };
        // The wait has no timeout, because `reconfigure` sets one for the whole step.
        let metrics = raft.wait(None).metrics(is_decided, "new replicas").await?;
        if have_caught_up(&metrics) {
            // With `false`, the old voters leave the group instead of becoming learners. The next
            // call confirms the result.
            raft.change_membership(wanted_voters, false).await?;
        }
        Ok(false)
    }

    pub(crate) async fn status(&self) -> Status {
        let (folders, bytes) = self.0.machine.size::<R>().await;
        let server = self.0.group.raft.server_metrics().borrow_watched().clone();
        let membership = server.membership_config.membership();
        let nodes = membership.nodes();
        Status {
            leader: self.leader(),
            members: nodes.map(|(id, node)| (*id, node.name.clone())).collect(),
            applied: self.applied(),
            folders,
            bytes,
            failed: self.stopped().or_else(|| match self.blocks().damaged() {
                0 => self
                    .has_stalled()
                    .then(|| "its disk is full, slow or hangs".into()),
                count => Some(format!("damaged blocks: {count}")),
            }),
        }
    }

    /// Returns the error that has stopped this replica.
    pub(crate) fn stopped(&self) -> Option<String> {
        let log = self.0.log.failed().map(ToString::to_string);
        log.or_else(|| self.0.group.failure())
    }

    /// Returns whether the disk holds this replica up, or did a few seconds ago.
    pub(crate) fn has_stalled(&self) -> bool {
        self.0.group.has_stalled()
    }

    /// Returns the counters of damaged and repaired blocks.
    pub(crate) fn blocks(&self) -> &BlockCounters {
        &self.0.blocks
    }

    /// Repairs or confirms some blocks, starting at `cursor`, and returns how many.
    pub(crate) async fn repair_round(&self, cursor: &mut BlockId) -> usize {
        match self.blocks().damaged() + self.blocks().unconfirmed() {
            0 => 0,
            _ => self.0.repairer.repair_round::<R>(cursor).await,
        }
    }

    /// Verifies some blocks, starting at `cursor`, and returns their size: 0 after the last block.
    pub(crate) async fn scrub_round(&self, cursor: &mut BlockId) -> u64 {
        self.0.repairer.scrub_round::<R>(cursor).await
    }

    /// Transfers leadership before this replica stops, if it leads.
    pub(crate) async fn hand_over(&self, limit: Duration) {
        self.0.group.hand_over(limit).await;
    }

    /// Transfers leadership to the replica `to` if that one keeps up, and returns whether it did.
    pub(crate) async fn transfer_leadership(&self, to: u64) -> bool {
        self.0.group.transfer_leadership(to).await
    }

    /// See [`Group::resign`].
    pub(crate) async fn resign(&self, is_healthy: impl Fn(&str) -> bool) {
        self.0.group.resign(is_healthy).await;
    }

    /// Stops the replica. Its files can be opened again afterwards.
    pub(crate) async fn close(&self) {
        // A replica that waits for space on a full disk must not hold up its node.
        let _ = R::timeout(CLOSE_MAX, self.0.group.raft.shutdown()).await;
        let _ = R::timeout(CLOSE_MAX, self.0.machine.close()).await;
    }

    /// Stops a replica whose store stays open. It waits for as long as the disk hangs, because a
    /// late write would corrupt the journal after it has been deleted or opened again.
    pub(crate) async fn close_and_drain(&self) {
        self.close().await;
        self.0.log.close().await;
        self.0.machine.close().await;
    }
}

fn member(node: &str) -> Member {
    Member {
        name: node.to_owned(),
        token_base: 0,
    }
}

/// Replays the journal of a replica.
async fn read(journal: &Journal) -> Result<Replayed, OpenFailure> {
    let mut found = Replayed::default();
    let mut replay = journal.replay(journal.first_sequence()..);
    let describe =
        |why: &dyn fmt::Display| format!("failed to read the Raft log {}: {why}", journal.name());
    // Events that pass their checksums but make no sense may come from a newer version.
    let undecodable = |why: String| OpenFailure::Failed(describe(&why));
    let unreadable = |error: ReadError| match error {
        ReadError::Damaged(_) | ReadError::Missing { .. } => {
            OpenFailure::LogDamaged(describe(&error))
        }
        _ => OpenFailure::Failed(describe(&error)),
    };
    while let Some(events) = replay.next().await.map_err(unreadable)? {
        for event in events.iter() {
            let taken = found.take_encoded(event.sequence, event.payload);
            taken.map_err(undecodable)?;
        }
    }
    found.finish().map_err(undecodable)?;
    Ok(found)
}

/// Wakes a task at the multiples of a period.
struct Ticker<R: AsyncRuntime> {
    origin: R::Instant,
    period: Duration,
}

impl<R: AsyncRuntime> Ticker<R> {
    /// Waits for the next multiple, and returns the time since the origin.
    async fn tick(&self) -> Duration {
        let period = self.period.as_nanos().max(1);
        let next = (self.origin.elapsed().as_nanos() / period + 1) * period;
        let next = Duration::from_nanos(next as u64);
        R::sleep_until(self.origin + next).await;
        next
    }
}

/// Drives the heartbeats and the election timer. It never waits for the disk.
async fn beat<R: AsyncRuntime>(parts: Weak<Parts<R>>, ticker: Ticker<R>) {
    loop {
        ticker.tick().await;
        let Some(parts) = parts.upgrade() else {
            return;
        };
        parts.group.beat(parts.machine.blocked_at()).await;
    }
}

/// Keeps the log and the buffers of the files short.
async fn compact<R: AsyncRuntime>(parts: Weak<Parts<R>>, ticker: Ticker<R>) {
    let mut compaction = Compaction::default();
    let mut flushed_at = Duration::ZERO;
    let mut applied_at_last_flush = 0;

    loop {
        let now = ticker.tick().await;
        let Some(parts) = parts.upgrade() else {
            return;
        };
        if let Some(error) = parts.group.failure() {
            tracing::error!(%error, "a volume replica has stopped; the node will reopen it");
            return;
        }

        let replica = Replica(parts.clone());
        if replica.is_log_long().await {
            // The usual trigger of a snapshot counts entries, but a few entries can hold many
            // commands.
            compaction.snapshot_early();
            parts.group.compact(&mut compaction, now).await;
        }

        // The files are flushed now if the next tick would be too late.
        if now + ticker.period > flushed_at + FLUSH_EVERY {
            parts.machine.flush::<R>().await;
            flushed_at = now;

            // Removed files are deleted only by a checkpoint. The log of an idle volume may never
            // grow long enough to trigger one.
            let before = std::mem::replace(&mut applied_at_last_flush, replica.applied());
            let is_idle = applied_at_last_flush == before;
            if replica.has_garbage(is_idle).await {
                compaction.snapshot_early();
                parts.group.compact(&mut compaction, now).await;
            }
        }
    }
}
