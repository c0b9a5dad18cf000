//! One member of a Raft group.

use std::any::Any;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, Fatal, LinearizableReadError, RaftError};
use openraft::raft::{
    AppendEntriesRequest, AppendError, TransferLeaderRequest, VoteRequest, WriteOption,
};
use openraft::{
    AsyncRuntime, Config, Instant, LinearizerOption, Raft, RaftMetrics, SnapshotPolicy,
    StepDownPolicy,
};
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;

use super::TokioRuntime;
use super::batches::{Batches, Written};
use super::compaction::{LogEnds, Work};
use super::lateness::Lateness;
use super::network::Network;
use super::resign::DiskWatch;
use super::types::LogId;
use super::{
    Append, Ballot, Command, Compaction, Entry, LogBounds, LogStore, MachineAdapter, Position,
    Proposal, Request, Response, Snapshot, StateMachine, Transfer, Transport, Types, Vote, Voted,
};
use crate::Timing;

/// The parts and the configuration of a member.
pub struct Setup {
    pub id: u64,
    pub timing: Timing,
    pub bounds: LogBounds,
    /// How long a commit notification may wait for entries to travel with.
    pub commit_delay: Duration,
    pub log: LogStore,
    pub machine: Box<dyn StateMachine>,
    pub transport: Arc<dyn Transport>,
}

/// A function that creates a member: [`build_on_tokio`], or [`Group::build`] in a simulation.
pub type Build<R> = fn(Setup) -> BoxFuture<'static, Result<Group<R>, String>>;

/// Calls [`Group::build`]. This function is not generic, so other crates use this crate's machine
/// code for openraft instead of compiling their own.
#[inline(never)]
pub fn build_on_tokio(setup: Setup) -> BoxFuture<'static, Result<Group<TokioRuntime>, String>> {
    Group::build(setup)
}

/// Why a write or a read failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GroupError {
    /// The operation had no effect. The field is the leader, if another one is known.
    #[error("this member is not the leader")]
    NotLeader(Option<u64>),
    #[error("a majority did not confirm that this member is the leader")]
    NoMajority,
    /// The member has stopped or failed. A write may still take effect.
    #[error("{0}")]
    Failed(String),
}

/// One member of a Raft group.
pub struct Group<R: AsyncRuntime> {
    /// For metrics, membership changes and shutdown.
    pub raft: Raft<Types<R>, MachineAdapter>,
    pub log: LogStore,
    pub(super) id: u64,
    pub(super) timing: Timing,
    pub(super) transport: Arc<dyn Transport>,
    pub(super) disk: DiskWatch,
    pub(super) lateness: Mutex<Lateness>,
    /// The time of the last [beat](Self::beat).
    pub(super) beaten_at: Mutex<R::Instant>,
    bounds: LogBounds,
    batches: Batches<R>,
    /// Whether a leader's request was accepted since the last [beat](Self::beat).
    has_heard_leader: AtomicBool,
}

impl<R: AsyncRuntime> Group<R> {
    /// Creates a member, which takes part once the caller has called `raft.run()`.
    pub fn build(setup: Setup) -> BoxFuture<'static, Result<Self, String>> {
        Box::pin(async move {
            let config = config(&setup.timing, setup.bounds.kept_behind).validate();
            let config = Arc::new(config.map_err(|error| error.to_string())?);
            let network = Network {
                transport: setup.transport.clone(),
                commit_delay: setup.commit_delay,
            };
            let machine = MachineAdapter(setup.machine);
            let raft = Raft::build(setup.id, config, network, setup.log.clone(), machine).await;
            Ok(Self {
                raft: raft.map_err(|error| error.to_string())?,
                log: setup.log,
                id: setup.id,
                timing: setup.timing,
                bounds: setup.bounds,
                batches: Batches::default(),
                has_heard_leader: AtomicBool::new(false),
                transport: setup.transport,
                disk: DiskWatch::new(setup.timing),
                lateness: Mutex::default(),
                beaten_at: Mutex::new(R::Instant::now()),
            })
        })
    }

    /// Commits and applies a command. Returns its outcome and its position in the log.
    pub async fn write<O: Any>(&self, command: impl Command) -> Result<(O, Position), GroupError> {
        self.check_in_service()?;
        let (done, result) = oneshot::channel();
        let write = (Proposal(Arc::new(command)), done);
        self.batches.submit(&self.raft, write);
        self.outcome(result.await.ok())
    }

    /// Commits and applies commands in one batch, and returns their outcomes and positions in
    /// order. After any error, some of the commands may have taken effect.
    ///
    /// The batch goes to the log at once, without waiting for other writes.
    pub async fn write_all<O: Any, C: Command>(
        &self,
        commands: Vec<Arc<C>>,
    ) -> Result<Vec<(O, Position)>, GroupError> {
        self.check_in_service()?;
        let count = commands.len();
        let proposals: Vec<_> = commands
            .into_iter()
            .map(|command| Proposal(command))
            .collect();
        let results = self
            .raft
            .client_write_many(proposals, WriteOption::default());
        let mut results = results
            .await
            .map_err(|error| GroupError::Failed(error.to_string()))?;
        let mut written = Vec::with_capacity(count);
        for _ in 0..count {
            let result = results.next().await.and_then(Result::ok);
            written.push(self.outcome(result.map(|result| result.map_err(RaftError::APIError)))?);
        }
        Ok(written)
    }

    /// Converts the result of a write, which is `None` if openraft has stopped.
    fn outcome<O: Any>(&self, result: Option<Written<R>>) -> Result<(O, Position), GroupError> {
        match result.unwrap_or(Err(Fatal::Stopped.into())) {
            Ok(written) => Ok((written.response.downcast(), written.log_id.into())),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) => {
                Err(self.not_leader(forward.leader_id))
            }
            Err(error) => Err(GroupError::Failed(error.to_string())),
        }
    }

    /// Confirms with a majority that this member is the leader, without a log entry.
    ///
    /// A read is linearizable once the returned entry has been applied. Only heartbeats that are
    /// sent after this call count, so the result does not depend on clocks.
    pub async fn confirm_leadership(&self, timeout: Duration) -> Result<Position, GroupError> {
        self.check_in_service()?;
        let fresh = LinearizerOption::new(Some(Duration::ZERO), true).with_wait_timeout(timeout);
        match self.raft.get_read_linearizer(fresh).await {
            Ok(confirmed) => {
                let at = confirmed.read_log_id();
                Ok(LogId::new(*at.committed_leader_id(), at.index()).into())
            }
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                Err(self.not_leader(forward.leader_id))
            }
            Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => {
                Err(GroupError::NoMajority)
            }
            Err(RaftError::Fatal(error)) => Err(GroupError::Failed(error.to_string())),
        }
    }

    /// Waits for at most an election timeout until a new leader has committed its first entry.
    /// openraft rejects membership changes before that.
    pub(crate) async fn await_first_commit(&self) {
        let is_settled = |metrics: &RaftMetrics<Types<R>>| {
            let committed_by = metrics.cluster_committed.map(|at| at.leader_id);
            !metrics.state.is_leader() || committed_by == Some(metrics.vote.leader_id)
        };
        let wait = self.raft.wait(Some(self.timing.election.1));
        let _ = wait.metrics(is_settled, "the first commit").await;
    }

    fn check_in_service(&self) -> Result<(), GroupError> {
        if self.is_out_of_service() {
            Err(GroupError::NotLeader(None))
        } else {
            Ok(())
        }
    }

    /// Fails if the disk has been stalled for so long that requests would only pile up.
    pub fn check_accepts_requests(&self) -> Result<(), String> {
        if self.disk.rejects_requests() {
            Err("its disk is full or hangs".into())
        } else {
            Ok(())
        }
    }

    fn not_leader(&self, leader: Option<u64>) -> GroupError {
        GroupError::NotLeader(leader.filter(|leader| *leader != self.id))
    }

    /// Handles a request from another member.
    pub async fn handle(&self, request: Request) -> Result<Response, String> {
        self.check_accepts_requests()?;
        let response = match request {
            Request::Append(append) => self.append(append).await?,
            Request::Vote(ballot) => self.vote(ballot, false).await?,
            Request::PreVote(ballot) => self.vote(ballot, true).await?,
            Request::Transfer(Transfer { vote, next, last }) => {
                let request = TransferLeaderRequest::new(vote.into(), next, last.map(Into::into));
                let response = self.raft.handle_transfer_leader(request).await;
                if let Err(error) = response.map_err(|error| error.to_string())? {
                    tracing::debug!(%error, "declined a transfer of Raft leadership");
                }
                Response::TransferReceived
            }
        };
        Ok(response)
    }

    async fn append(&self, append: Append<dyn Command>) -> Result<Response, String> {
        append.check()?;
        let request = AppendEntriesRequest {
            vote: append.vote.into(),
            prev_log_id: append.previous.map(Into::into),
            entries: append.entries.iter().map(Entry::to_raft).collect(),
            leader_commit: append.committed.map(Into::into),
        };
        let result = self.raft.append_entries(request).await;
        let response = match result.map_err(|error| error.to_string())? {
            // openraft appends all entries of a request or none.
            Ok(_) => Response::Appended,
            Err(AppendError::Conflict { .. }) => Response::Conflict,
            Err(AppendError::HigherVote(vote)) => return Ok(Response::HigherVote(vote.into())),
        };
        self.has_heard_leader.store(true, Ordering::Relaxed);
        // openraft acknowledges a heartbeat without waiting for the disk. Leaders take prompt
        // responses as proof that a follower could replace them.
        if append.entries.is_empty() && self.disk.is_log_slow() {
            self.log.synced().await;
        }
        Ok(response)
    }

    async fn vote(&self, ballot: Ballot, is_pre_vote: bool) -> Result<Response, String> {
        let mut request = VoteRequest::new(ballot.vote.into(), ballot.last.map(Into::into));
        if ballot.is_transfer {
            // A transfer overrides only the lease of the leader that started it. The wire formats
            // do not name that leader, but its successor campaigns in the next term.
            let is_previous = |own: &Vote| own.term.checked_add(1) == Some(ballot.vote.term);
            request.leadership_transfer_from = self.log.vote().filter(is_previous).map(Into::into);
        }
        let response = if is_pre_vote {
            self.raft.pre_vote(request).await
        } else {
            self.raft.vote(request).await
        };
        let response = response.map_err(|error| error.to_string())?;
        Ok(Response::Voted(Voted {
            vote: response.vote.into(),
            is_granted: response.vote_granted,
            last: response.last_log_id.map(Into::into),
        }))
    }

    /// Installs a snapshot from the leader with this vote, and returns the vote of this member.
    pub async fn install_snapshot(&self, vote: Vote, snapshot: Snapshot) -> Result<Vote, String> {
        self.check_accepts_requests()?;
        snapshot.progress.membership.1.check()?;
        let snapshot = snapshot.into_raft();
        let installed = self.raft.install_full_snapshot(vote.into(), snapshot).await;
        Ok(installed.map_err(|error| error.to_string())?.vote.into())
    }

    /// Sends the heartbeats of a leader, and lets this member campaign only while it hears no
    /// leader and its disk works. The owner must call it once in every heartbeat interval.
    ///
    /// Campaigns are allowed at most two intervals after the leader's last request, which is before
    /// the shortest election timeout ends. A process that was paused therefore waits for another
    /// heartbeat first, although its election timeout has ended.
    ///
    /// `machine` identifies the operation of the state machine that is waiting for the disk, if
    /// any.
    pub async fn beat(&self, machine: Option<u64>) {
        self.watch_disk(machine).await;
        self.watch_network().await;
        let leads = self
            .raft
            .server_metrics()
            .borrow_watched()
            .state
            .is_leader();
        let follows = self.has_heard_leader.swap(false, Ordering::Relaxed);
        let campaigns = !follows && !self.disk.is_stalled();
        let config = self.raft.runtime_config();
        // Each call of `elect` wakes openraft.
        if config.is_elect_enabled() != campaigns {
            config.elect(campaigns);
        }
        if leads && !self.is_out_of_service() {
            // An error means that the member has stopped, which `failure` reports.
            let _ = self.raft.trigger().heartbeat().await;
        }
    }

    /// Requests a snapshot or a purge if the log has outgrown its bounds. Call it periodically.
    pub async fn compact(&self, compaction: &mut Compaction, now: Duration) {
        let ends = {
            let metrics = self.raft.data_metrics();
            let metrics = metrics.borrow_watched();
            let end = |last: Option<LogId>| last.map_or(0, |last| last.index + 1);
            LogEnds {
                applied: end(metrics.last_applied),
                covered: end(metrics.snapshot),
                purged: end(metrics.purged),
            }
        };
        let is_large = self.log.bytes() > self.bounds.bytes;
        let trigger = self.raft.trigger();
        // An error means that the member has stopped, which `failure` reports.
        let _ = match compaction.poll(now, ends, self.bounds.snapshot_every, is_large) {
            None => Ok(()),
            Some(Work::Purge(upto)) => trigger.purge_log(upto).await,
            Some(Work::Snapshot) => trigger.snapshot().await,
        };
    }

    /// Returns the error that has stopped this member. A shutdown is not an error.
    pub fn failure(&self) -> Option<String> {
        match &self.raft.metrics().borrow_watched().running_state {
            Ok(()) | Err(Fatal::Stopped) => None,
            Err(error) => Some(error.to_string()),
        }
    }

    /// Transfers leadership to the voter with the longest log before this member stops, so that
    /// the others need not wait for an election timeout. Does nothing unless this member leads.
    pub async fn hand_over(&self, timeout: Duration) {
        let metrics = self.raft.metrics().borrow_watched().clone();
        if metrics.current_leader != Some(self.id) || self.is_out_of_service() {
            return;
        }
        let voters: BTreeSet<u64> = metrics.membership_config.membership().voter_ids().collect();
        let others = metrics.replication.iter().flatten();
        let others = others.filter(|(id, _)| **id != self.id && voters.contains(id));
        if let Some((next, _)) = others.max_by_key(|(_, matched)| **matched) {
            self.transfer(*next, timeout).await;
        }
    }

    /// Transfers leadership to `to`, if that voter responds and keeps up with the log. Returns
    /// whether the transfer was started.
    ///
    /// A transfer cannot be aborted. If it fails, the group accepts no writes until it has held
    /// an ordinary election.
    pub async fn transfer_leadership(&self, to: u64) -> bool {
        let needed = self.raft.metrics().borrow_watched().last_log_index;
        let is_ready = |metrics: &RaftMetrics<Types<R>>| {
            let voters = metrics.membership_config.membership().get_joint_config();
            let matched = metrics.replication.as_ref().and_then(|all| *all.get(&to)?);
            let heard = metrics.heartbeat.as_ref().and_then(|all| *all.get(&to)?);
            matches!(&voters[..], [voters] if voters.contains(&to))
                && matched.map(|matched| matched.index) >= needed
                && heard.is_some_and(|at| at.elapsed() <= 3 * self.timing.heartbeat)
        };
        let wait = self.raft.wait(Some(self.timing.heartbeat));
        let is_prompt = self.lateness.locked().is_prompt(to);
        if to == self.id || !is_prompt || wait.metrics(is_ready, "the next leader").await.is_err() {
            return false;
        }
        self.transfer(to, self.timing.election.0).await;
        true
    }

    /// Starts a transfer, and waits for the next leader, whose election may need this vote.
    async fn transfer(&self, to: u64, timeout: Duration) {
        // An error means that this member has stopped, which also ends the wait.
        let _ = self.raft.trigger().transfer_leader(to).await;
        let other_leads = |metrics: &RaftMetrics<Types<R>>| {
            let leader = metrics.current_leader;
            leader.is_some_and(|leader| leader != self.id)
        };
        let wait = self.raft.wait(Some(timeout));
        let _ = wait.metrics(other_leads, "another leader").await;
    }
}

/// Translates [`Timing`] into openraft's configuration.
///
/// After a message from a leader, an openraft voter neither campaigns nor votes for a lease of
/// `election_timeout_max`. It then waits for a random time between `election_timeout_min` and
/// `election_timeout_max`. With half of our longest timeout as the lease, the sum of both is within
/// [`Timing::election`]. No read relies on that lease.
fn config(timing: &Timing, kept_behind: u64) -> Config {
    let millis = |duration: Duration| duration.as_millis() as u64;
    let heartbeat = millis(timing.heartbeat);
    let election_min = millis(timing.election.0);
    let election_max = millis(timing.election.1);

    let lease = election_max.div_ceil(2);
    // This is what remains of our shortest timeout after the lease. It has a lower bound, because a
    // vote must be requested, synced and returned in this time.
    let vote_timeout = election_min.saturating_sub(lease).max(lease / 3);

    Config {
        cluster_name: "treewarden".into(),
        // openraft rejects a timeout that does not exceed the heartbeat interval.
        election_timeout_min: vote_timeout.max(heartbeat + 1),
        election_timeout_max: lease,
        heartbeat_interval: heartbeat,
        install_snapshot_timeout: 5_000.max(election_max),
        max_payload_entries: 4096,
        // `Group::beat` requests heartbeats.
        enable_tick: false,
        // `Group::compact` requests snapshots.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: kept_behind,
        // A new learner counts as caught up when it is at most this many entries behind.
        replication_lag_threshold: kept_behind,
        // A leader that has removed itself serves a little longer, so that the followers learn that
        // the change is committed.
        removed_leader_step_down: StepDownPolicy::After(heartbeat),
        // A leader without a majority alternates between silence and sending, so that the others
        // can hold an election. openraft requires at least the lease plus `election_timeout_max`.
        quorum_loss_probe_interval: Some(2 * lease),
        // The leader and its followers write to their disks in parallel.
        broadcast_submitted_on_append: Some(true),
        // A member that cannot win an election does not raise its term and disrupt the leader.
        enable_pre_vote: Some(true),
        // A member that has lost acknowledged entries must not continue under its old ID.
        allow_log_reversion: Some(false),
        // A leader times leases from its election, and its state is behind after a restart.
        enable_leader_restore: Some(false),
        ..Config::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn election_timeouts_match_the_configured_timing() {
        let millis = Duration::from_millis;
        for (heartbeat, least, most) in [
            (150, 1_000, 1_500),
            (200, 1_000, 2_000),
            (50, 300, 600),
            (5, 15, 16),
            (1_000, 3_000, 3_001),
            (10, 30, 60_000),
        ] {
            let timing = Timing {
                heartbeat: millis(heartbeat),
                election: (millis(least), millis(most)),
                ..Timing::default()
            };
            timing.check().unwrap();
            let config = config(&timing, 2_000).validate().unwrap();
            let lease = config.election_timeout_max;
            assert!(lease + config.election_timeout_min >= least, "{timing:?}");
            assert!(2 * lease <= most + 1, "{timing:?}");
        }
    }
}
