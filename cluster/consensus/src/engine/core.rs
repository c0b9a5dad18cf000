//! The engine, on any runtime: what [`Engine`](super::Engine) is on tokio, and the simulation on its own.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use openraft::async_runtime::Select2;
use openraft::errors::{ClientWriteError, ForwardToLeader, RaftError};
use openraft::{AsyncRuntime, Config, Raft, SnapshotPolicy, StepDownPolicy};
use tokio::sync::{Notify, oneshot, watch};

use super::applied::{Applied, Clock, Image};
use super::contacts::Contacts;
use super::hand_over::hand_over;
use super::proof::Proof;
use super::raft::batches::Batches;
use super::raft::machine::Machine;
use super::raft::network::{Links, Network};
use super::raft::store::{LogStore, write};
use super::raft::{Proposal, Types};
use super::receive::Incoming;
use super::tenure::Renewal;
use super::{
    Answer, InitializeError, NoMajority, OpenError, Peers, Refusal, Request, Role, Status, Timing,
    VoterId,
};
use crate::log::{Change, Disk, Journal, Member};
use crate::state::{Command, Outcome, State};

/// How long a voter has to end what it is writing.
const END_WITHIN: Duration = Duration::from_secs(1);
/// How often a proof of leadership is asked for again when the term has changed meanwhile.
const PROOFS_MAX: usize = 5;

pub(crate) type Consensus<R> = Raft<Types<R>, Machine>;

/// What differs between a program and a simulation.
pub(crate) struct Surroundings {
    pub(crate) me: VoterId,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) timing: Timing,
    pub(crate) clock: Clock,
    pub(crate) bounds: LogBounds,
}

/// How long the log gets.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogBounds {
    /// After how many entries the next snapshot is made.
    pub(crate) snapshot_every: u64,
    /// How many entries stay behind a snapshot, for voters that are a little late.
    pub(crate) kept_behind: u64,
    /// How many bytes the entries have at most, for long: then a snapshot is made before its time, and nothing stays behind it.
    pub(crate) bytes: usize,
}

impl Default for LogBounds {
    fn default() -> Self {
        Self {
            snapshot_every: 20_000,
            kept_behind: 2_000,
            bytes: 64 << 20,
        }
    }
}

pub(crate) struct Core<R: AsyncRuntime>(Arc<Parts<R>>);

impl<R: AsyncRuntime> Clone for Core<R> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

pub(super) struct Parts<R: AsyncRuntime> {
    pub(super) me: VoterId,
    pub(super) raft: Consensus<R>,
    batches: Batches<Types<R>>,
    pub(super) applied: Arc<Applied>,
    pub(super) links: Arc<Links>,
    pub(super) disk: Disk,
    pub(super) log: LogStore,
    pub(super) incoming: Mutex<Incoming>,
    timing: Timing,
    pub(super) bounds: LogBounds,
    pub(super) status: watch::Sender<Status>,
    /// Who waits for the next proof of leadership; `None` while nobody asks for one.
    pub(super) proofs: Mutex<Option<Vec<oneshot::Sender<Proof>>>>,
    /// Wakes proposals when there is no majority any more.
    pub(super) lost: Notify,
    pub(super) is_lost: AtomicBool,
    is_closed: AtomicBool,
    /// openraft has ended, whatever the reason.
    pub(super) has_ended: AtomicBool,
    pub(super) changing: tokio::sync::Mutex<()>,
    /// The first commit index that this voter learned from a leader after it opened.
    pub(super) catch_up_to: OnceLock<u64>,
}

/// openraft has one time for two things: a voter that has heard of a leader neither stands for election nor votes for another during a lease of
/// `election_timeout_max`, and waits for a random time from `election_timeout_min` to `election_timeout_max` after that. With half of the longest time as the
/// lease, both together are what [`Timing::election`] says.
///
/// Nothing is read on the strength of that lease, so how fast clocks run doesn't matter for what is answered: each proof of leadership asks a majority anew.
pub fn config(timing: &Timing, kept_behind: u64) -> Config {
    let millis = |duration: Duration| duration.as_millis() as u64;
    let heartbeat = millis(timing.heartbeat);
    let (election_min, election_max) = (millis(timing.election.0), millis(timing.election.1));
    let lease = election_max.div_ceil(2);
    // A vote has to be asked for, synced and answered in this time.
    let vote = election_min.saturating_sub(lease).max(lease / 3);
    Config {
        cluster_name: "treewarden".into(),
        election_timeout_min: vote.max(heartbeat + 1),
        election_timeout_max: lease,
        heartbeat_interval: heartbeat,
        install_snapshot_timeout: 5_000.max(election_max),
        max_payload_entries: 4096,
        // The keeper asks for them.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: kept_behind,
        replication_lag_threshold: kept_behind,
        removed_leader_step_down: StepDownPolicy::After(heartbeat),
        quorum_loss_probe_interval: Some(2 * lease),
        // The disks of all write at the same time, and not the leader's first.
        broadcast_submitted_on_append: Some(true),
        enable_pre_vote: Some(true),
        allow_log_reversion: Some(false),
        // Its leases are counted from the election, and its state is behind after a restart.
        enable_leader_restore: Some(false),
        ..Config::default()
    }
}

impl<R: AsyncRuntime> Core<R> {
    /// Starts a voter on a log that `run` writes.
    pub(crate) async fn open(
        surroundings: Surroundings,
        journal: Journal,
        run: impl FnOnce(Journal) -> Result<Disk, OpenError>,
    ) -> Result<Self, OpenError> {
        let Surroundings {
            me,
            peers,
            timing,
            clock,
            bounds,
        } = surroundings;
        timing.check().map_err(OpenError::Setting)?;
        let mut kept = journal.kept().clone();
        let snapshot = match kept.snapshot.as_ref() {
            None => None,
            Some(snapshot) => {
                let image = Image::from_bytes(&snapshot.bytes).map_err(OpenError::Failed)?;
                Some((image, snapshot.bytes.clone()))
            }
        };
        let image = snapshot.as_ref().map(|(image, _)| image.clone());
        let disk = run(journal)?;
        if let Some(covered) = kept.covered().filter(|at| at.index >= kept.next_index()) {
            // The voter crashed after it stored a leader's snapshot and before it purged its log.
            // openraft repairs that only if the log does not end with a later term.
            let purge = Change::Purge(covered);
            kept.apply(purge.clone()).map_err(OpenError::Failed)?;
            disk.write(purge, Box::new(|_| ()));
        }
        let applied = Applied::new(image.unwrap_or_default(), clock.clone(), timing);
        let applied = Arc::new(applied);
        let links = Arc::new(Links {
            peers,
            store: kept.store.unwrap_or_default().into(),
            contacts: Mutex::new(Contacts::new(clock())),
            clock,
            refusals: Mutex::default(),
        });
        let config = config(&timing, bounds.kept_behind)
            .validate()
            .map_err(|error| OpenError::Failed(error.to_string()))?;
        let network = Network {
            links: links.clone(),
            runtime: PhantomData,
        };
        let log = LogStore::new(&kept, disk.clone());
        let raft = Raft::build(
            me.0,
            Arc::new(config),
            network,
            log.clone(),
            Machine::new(applied.clone(), disk.clone(), snapshot),
        )
        .await
        .map_err(|error| OpenError::Failed(error.to_string()))?;
        let status = Status {
            me,
            role: Role::Empty,
            leader: None,
            term: 0,
            voters: BTreeMap::new(),
            learners: BTreeMap::new(),
            is_changing: false,
            applied: 0,
            no_majority: None,
            disk: None,
        };
        let core = Self(Arc::new(Parts {
            me,
            raft,
            batches: Batches::default(),
            applied,
            links,
            disk,
            log,
            incoming: Mutex::default(),
            timing,
            bounds,
            status: watch::Sender::new(status),
            proofs: Mutex::new(None),
            lost: Notify::new(),
            is_lost: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
            has_ended: AtomicBool::new(false),
            changing: tokio::sync::Mutex::new(()),
            catch_up_to: OnceLock::new(),
        }));
        core.0.update_status();
        core.0.raft.run();
        drop(R::spawn(super::keeper::keep(Arc::downgrade(&core.0))));
        Ok(core)
    }

    pub(super) fn parts(&self) -> &Arc<Parts<R>> {
        &self.0
    }

    pub(crate) async fn initialize(
        &self,
        voters: BTreeMap<VoterId, String>,
        store: u64,
        token_base: u64,
    ) -> Result<(), InitializeError> {
        let parts = &self.0;
        if !voters.contains_key(&parts.me) {
            return Err(InitializeError::NotAmongThem { me: parts.me });
        }
        let is_initialized = parts.raft.is_initialized().await;
        if is_initialized.map_err(|error| InitializeError::Failed(error.to_string()))? {
            return Err(InitializeError::NotEmpty);
        }
        parts
            .join(store)
            .await
            .map_err(|error| InitializeError::Failed(error.to_string()))?;
        let members: BTreeMap<u64, Member> = voters
            .into_iter()
            .map(|(id, name)| (id.0, Member { name, token_base }))
            .collect();
        match parts.raft.initialize(members).await {
            Ok(()) => {}
            Err(RaftError::APIError(_)) => return Err(InitializeError::NotEmpty),
            Err(RaftError::Fatal(error)) => return Err(InitializeError::Failed(error.to_string())),
        }
        // Its entry is on its way to the disk when the next question is answered, and there before whatever is written after it.
        let failed = |why: String| InitializeError::Failed(why);
        let asked = parts.raft.is_initialized().await;
        asked.map_err(|error| failed(error.to_string()))?;
        let written = parts.join(store).await;
        written.map_err(|error| failed(error.to_string()))
    }

    pub(crate) async fn propose(&self, request: Request) -> Result<Answer, Refusal> {
        request.check()?;
        let received = (self.0.applied.clock)();
        if let Request::Acquire { name, owner, ttl } = &request {
            // Nobody needs the log to hear that a lease is still its own, or somebody else's.
            if let Some(answer) = self.renew((name, owner, *ttl), received).await {
                return answer;
            }
        }
        self.write(request.into_command()).await?.into_answer()
    }

    /// Answers from the leader's memory, or not at all if the log has to decide.
    async fn renew(
        &self,
        ask: (&str, &str, Duration),
        received: Duration,
    ) -> Option<Result<Answer, Refusal>> {
        let Applied { clock, timing, .. } = &*self.0.applied;
        for _ in 0..PROOFS_MAX {
            self.0.applied.lock().state.lease(ask.0)?;
            let office = match self.prove().await {
                Ok(office) => office,
                Err(refusal) => return Some(Err(refusal)),
            };
            let mut inner = self.0.applied.lock();
            let super::applied::Inner { state, tenure, .. } = &mut *inner;
            tenure.begin(office, clock(), state, timing);
            if tenure.office() != office {
                // What was decided in between is not known here yet.
                continue;
            }
            return match tenure.renew(state, ask, received, timing) {
                Renewal::Renewed(token) => Some(Ok(Answer::Granted { token })),
                Renewal::Held { owner, token } => Some(Err(Refusal::Held { owner, token })),
                Renewal::Propose => None,
            };
        }
        None
    }

    pub(crate) async fn read<T>(&self, look: impl FnOnce(&State) -> T) -> Result<T, Refusal> {
        self.prove().await?;
        Ok(self.look(look))
    }

    pub(crate) fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        look(&self.0.applied.lock().state)
    }

    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.0.applied.changes()
    }

    pub(crate) fn status(&self) -> Status {
        self.0.update_status();
        self.0.status.borrow().clone()
    }

    pub(crate) fn has_caught_up(&self) -> bool {
        let applied = self.0.applied.lock().last.map(|last| last.index);
        let target = self.0.catch_up_to.get();
        target.is_some_and(|target| applied >= Some(*target))
    }

    pub(crate) fn status_changes(&self) -> watch::Receiver<Status> {
        self.0.status.subscribe()
    }

    pub(crate) async fn hand_over(&self) {
        hand_over(&self.0.raft, self.0.timing.election.0).await;
    }

    pub(crate) async fn close(&self) {
        if self.0.is_closed.swap(true, Ordering::Relaxed) {
            return;
        }
        // It panicked, or had ended: the log says so.
        let mut shutdown = pin!(self.0.raft.shutdown());
        let ended = R::timeout(END_WITHIN, shutdown.as_mut()).await;
        // It may be waiting for a disk that is full.
        self.0.disk.close().await;
        if ended.is_err() {
            let _ = shutdown.await;
        }
        self.0.applied.end();
        self.0.update_status();
    }

    /// Puts a command into the log and waits until it is applied.
    pub(super) async fn write(&self, command: Command) -> Result<Outcome, Refusal> {
        self.0.check()?;
        let write = self
            .0
            .batches
            .write(&self.0.raft, Proposal(Arc::new(command)));
        let lost = self.0.lost();
        match R::select2(write, lost).await {
            Select2::First(Ok(written)) => Ok(written.response),
            Select2::First(Err(error)) => Err(self.0.write_refused(error)),
            Select2::Second(()) => Err(Refusal::Unknown {
                why: "the majority was lost meanwhile".into(),
            }),
        }
    }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Refuses at once what can't succeed.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        if self.is_stopped() {
            return Err(self.stopped());
        }
        match self.is_lost.load(Ordering::Acquire) {
            true => Err(self.no_majority()),
            false => Ok(()),
        }
    }

    /// Ends when there is no majority any more.
    pub(super) async fn lost(&self) {
        loop {
            let lost = self.lost.notified();
            if self.is_lost.load(Ordering::Acquire) {
                return;
            }
            lost.await;
        }
    }

    fn write_refused(&self, error: RaftError<Types<R>, ClientWriteError<Types<R>>>) -> Refusal {
        match error {
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
                self.forward(&forward)
            }
            RaftError::APIError(error) => Refusal::Unknown {
                why: error.to_string(),
            },
            // It may have been sent to others before.
            RaftError::Fatal(error) => Refusal::Unknown {
                why: match self.disk.state().failed() {
                    Some(error) => error.to_string(),
                    None => error.to_string(),
                },
            },
        }
    }

    pub(super) fn forward(&self, forward: &ForwardToLeader<Types<R>>) -> Refusal {
        let leader = forward.leader_id.map(VoterId);
        // A leader that has not heard of a majority of late names nobody.
        match leader.filter(|leader| *leader != self.me) {
            None if self.is_lost.load(Ordering::Acquire) => self.no_majority(),
            leader => Refusal::NotLeader { leader },
        }
    }

    pub(super) fn no_majority(&self) -> Refusal {
        let NoMajority { since, waiting_for } = self.lost_since().unwrap_or(NoMajority {
            since: Duration::ZERO,
            waiting_for: Vec::new(),
        });
        Refusal::NoMajority { since, waiting_for }
    }

    pub(super) fn stopped(&self) -> Refusal {
        let why = match self.disk.state().failed() {
            Some(error) => error.to_string(),
            None if self.is_closed() => "it was closed".into(),
            None => "it has failed, and the log of its process says how".into(),
        };
        Refusal::Stopped { why }
    }

    /// Belongs to this store from now on, durably.
    pub(super) async fn join(&self, store: u64) -> std::io::Result<()> {
        write(&self.disk, Change::Store(store)).await?;
        self.links.store.store(store, Ordering::Release);
        Ok(())
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Relaxed)
    }

    /// Whether this voter takes part no more.
    pub(super) fn is_stopped(&self) -> bool {
        self.is_closed()
            || self.has_ended.load(Ordering::Acquire)
            || self.disk.state().failed().is_some()
    }

    pub(super) fn timing(&self) -> &Timing {
        &self.timing
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn voters_stand_for_election_when_the_settings_say_so() {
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
