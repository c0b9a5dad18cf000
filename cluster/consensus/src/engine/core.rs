//! A voter on any runtime. [`Engine`](super::Engine) runs it on tokio, and the simulation on a
//! simulated runtime.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use openraft::AsyncRuntime;
use openraft::async_runtime::Select2;
use openraft::errors::RaftError;
use tokio::sync::{Notify, oneshot, watch};

use super::applied::{Applied, Clock, Image};
use super::confirmation::Confirmation;
use super::contacts::Contacts;
use super::machine::Machine;
use super::network::Links;
use super::receive::Incoming;
use super::timers::Renewal;
use super::{
    Answer, InitializeError, NoMajority, OpenError, Peers, Refusal, Request, Role, Status, Timing,
    VoterId,
};
use crate::log::{Change, Disk, Journal};
use crate::raft::{Build, Group, GroupError, LogBounds, LogStore, Member, Setup, Snapshot};
use crate::state::{Command, Outcome, State};

/// How long a closing voter waits for its pending writes.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// How often a renewal confirms the leadership again after the term has changed.
const CONFIRMATIONS_MAX: usize = 5;
/// How much later than the leader a follower may apply an entry and notify watches.
const COMMIT_DELAY: Duration = Duration::from_millis(10);

pub(super) const LOG_BOUNDS: LogBounds = LogBounds {
    snapshot_every: 20_000,
    kept_behind: 2_000,
    bytes: 64 << 20,
};

/// The parts of a voter that differ between production and a simulation.
pub(crate) struct Environment<R: AsyncRuntime> {
    pub(crate) me: VoterId,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) timing: Timing,
    pub(crate) clock: Clock,
    pub(crate) bounds: LogBounds,
    pub(crate) build: Build<R>,
}

pub(crate) struct Core<R: AsyncRuntime>(Arc<Parts<R>>);

impl<R: AsyncRuntime> Clone for Core<R> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

pub(super) struct Parts<R: AsyncRuntime> {
    pub(super) me: VoterId,
    pub(super) group: Group<R>,
    pub(super) applied: Arc<Applied>,
    pub(super) links: Arc<Links>,
    pub(super) disk: Disk,
    pub(super) incoming: Mutex<Incoming>,
    timing: Timing,
    pub(super) status: watch::Sender<Status>,
    /// The callers that wait for the next leadership confirmation, or `None` while no confirmation
    /// is running.
    pub(super) confirmations: Mutex<Option<Vec<oneshot::Sender<Confirmation>>>>,
    /// Wakes pending proposals when the majority is lost.
    pub(super) lost: Notify,
    pub(super) is_lost: AtomicBool,
    is_closed: AtomicBool,
    /// Set when openraft has stopped for any reason.
    pub(super) has_stopped: AtomicBool,
    pub(super) changing: tokio::sync::Mutex<()>,
    /// The first commit index that this voter learned from a leader after it opened.
    pub(super) catch_up_to: OnceLock<u64>,
}

impl<R: AsyncRuntime> Core<R> {
    /// Starts a voter. `run` starts the writer of its log.
    pub(crate) async fn open(
        environment: Environment<R>,
        journal: Journal,
        run: impl FnOnce(Journal) -> Result<Disk, OpenError>,
    ) -> Result<Self, OpenError> {
        let Environment {
            me,
            peers,
            timing,
            clock,
            bounds,
            build,
        } = environment;
        timing.check().map_err(OpenError::Setting)?;

        // The image is the applied state. It starts from the snapshot, and openraft applies the
        // later entries once they are known to be committed.
        let mut durable = journal.kept().clone();
        let (image, snapshot) = match durable.snapshot.as_ref() {
            None => (Image::default(), None),
            Some(stored) => {
                let image = Image::from_bytes(&stored.bytes).map_err(OpenError::Failed)?;
                let snapshot = Snapshot::new(image.progress(), stored.bytes.clone());
                (image, Some(snapshot))
            }
        };

        let disk = run(journal)?;
        if let Some(covered) = durable
            .covered()
            .filter(|at| at.index >= durable.next_index())
        {
            // The voter crashed after it stored a leader's snapshot and before it purged its log.
            // openraft repairs that only if the log does not end with a later term.
            let purge = Change::Purge(covered);
            durable.apply(purge.clone()).map_err(OpenError::Failed)?;

            // There is no need to wait: later writes become durable after this one, and the next
            // start repeats a purge that was lost.
            disk.write(purge, Box::new(|_| ()));
        }

        let applied = Applied::new(image, clock.clone(), timing);
        let applied = Arc::new(applied);
        let links = Arc::new(Links {
            peers,
            // The ID 0 means that this voter belongs to no store yet.
            store: durable.store.unwrap_or_default().into(),
            contacts: Mutex::new(Contacts::new(clock())),
            clock,
            refusals: Mutex::default(),
        });
        let setup = Setup {
            id: me.0,
            timing,
            bounds,
            commit_delay: COMMIT_DELAY,
            log: LogStore::new(durable.vote, durable.purged, durable.entries, disk.clone()),
            machine: Box::new(Machine::new(applied.clone(), disk.clone(), snapshot)),
            transport: links.clone(),
        };
        let group = build(setup).await.map_err(OpenError::Failed)?;

        // This is a placeholder, which `update_status` replaces before the voter is returned.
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
            group,
            applied,
            links,
            disk,
            incoming: Mutex::default(),
            timing,
            status: watch::Sender::new(status),
            confirmations: Mutex::new(None),
            lost: Notify::new(),
            is_lost: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
            has_stopped: AtomicBool::new(false),
            changing: tokio::sync::Mutex::new(()),
            catch_up_to: OnceLock::new(),
        }));

        core.0.update_status();
        core.0.group.raft.run();

        // The tasks hold weak references, so that dropping the last handle stops the voter.
        drop(R::spawn(super::maintenance::run(Arc::downgrade(&core.0))));
        drop(R::spawn(super::maintenance::beat(Arc::downgrade(&core.0))));
        Ok(core)
    }

    pub(super) fn parts(&self) -> &Arc<Parts<R>> {
        &self.0
    }

    /// Bootstraps a Raft store with these voters and the ID `store`, which must not be 0. Its
    /// fencing tokens are above `token_base`. Returns once the first log entry is durable on this
    /// voter.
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
        let is_initialized = parts.group.raft.is_initialized().await;
        if is_initialized.map_err(|error| InitializeError::Failed(error.to_string()))? {
            return Err(InitializeError::NotEmpty);
        }

        // `join` records the ID durably. It precedes the first entry, because every request to
        // another voter carries the ID, and an empty voter adopts it from there.
        parts
            .join(store)
            .await
            .map_err(|error| InitializeError::Failed(error.to_string()))?;

        let members: BTreeMap<u64, Member> = voters
            .into_iter()
            .map(|(id, name)| (id.0, Member { name, token_base }))
            .collect();
        match parts.group.raft.initialize(members).await {
            Ok(()) => {}
            // This voter is in the list, so openraft refuses only if it has a vote or an entry.
            Err(RaftError::APIError(_)) => return Err(InitializeError::NotEmpty),
            Err(RaftError::Fatal(error)) => return Err(InitializeError::Failed(error.to_string())),
        }

        // Both calls are repeated only as barriers. When `is_initialized` returns, the first entry
        // has been queued for the disk. The write of `join` is queued behind it, and therefore
        // returns only when that entry is durable.
        let failed = |why: String| InitializeError::Failed(why);
        let asked = parts.group.raft.is_initialized().await;
        asked.map_err(|error| failed(error.to_string()))?;
        let written = parts.join(store).await;
        written.map_err(|error| failed(error.to_string()))
    }

    pub(crate) async fn propose(&self, request: Request) -> Result<Answer, Refusal> {
        request.check().map_err(Refusal::Limit)?;
        let received = (self.0.applied.clock)();
        if let Request::Acquire { name, owner, ttl } = &request {
            // A renewal, or a request for a lease that another owner holds, needs no log entry.
            if let Some(answer) = Box::pin(self.renew((name, owner, *ttl), received)).await {
                return answer;
            }
        }
        self.write(request.into_command()).await?.into_answer()
    }

    /// Answers a lease request from the leader's memory. Returns `None` if it needs a log entry.
    async fn renew(
        &self,
        ask: (&str, &str, Duration),
        received: Duration,
    ) -> Option<Result<Answer, Refusal>> {
        let Applied { clock, timing, .. } = &*self.0.applied;
        for _ in 0..CONFIRMATIONS_MAX {
            self.0.applied.lock().state.lease(ask.0)?;
            let leader_term = match self.confirm_leadership().await {
                Ok(leader_term) => leader_term,
                Err(refusal) => return Some(Err(refusal)),
            };
            let mut inner = self.0.applied.lock();
            let super::applied::Inner { state, timers, .. } = &mut *inner;
            timers.begin(leader_term, clock(), state, timing);
            if timers.leader_term() != leader_term {
                // The term has changed, and the entries of the new term may not be applied yet.
                continue;
            }
            return match timers.renew(state, ask, received, timing) {
                Renewal::Renewed(token) => Some(Ok(Answer::Granted { token })),
                Renewal::Held { owner, token } => Some(Err(Refusal::Held { owner, token })),
                Renewal::Propose => None,
            };
        }
        None
    }

    pub(crate) async fn read<T>(&self, look: impl FnOnce(&State) -> T) -> Result<T, Refusal> {
        self.confirm_leadership().await?;
        Ok(self.read_stale(look))
    }

    pub(crate) fn read_stale<T>(&self, look: impl FnOnce(&State) -> T) -> T {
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
        self.0.group.hand_over(self.0.timing.election.0).await;
    }

    pub(crate) async fn close(&self) {
        if self.0.is_closed.swap(true, Ordering::Relaxed) {
            return;
        }
        // An error only means that openraft had already stopped.
        let mut shutdown = pin!(self.0.group.raft.shutdown());
        let ended = R::timeout(CLOSE_TIMEOUT, shutdown.as_mut()).await;
        // openraft may be waiting for a full disk. Closing the disk ends that wait.
        self.0.disk.close().await;
        if ended.is_err() {
            let _ = shutdown.await;
        }
        self.0.applied.end();
        self.0.update_status();
    }

    /// Appends a command to the log and waits until it is applied.
    pub(super) async fn write(&self, command: Command) -> Result<Outcome, Refusal> {
        self.0.check()?;
        let write = self.0.group.write(command);
        let lost = self.0.lost();
        match R::select2(write, lost).await {
            Select2::First(Ok((outcome, _))) => Ok(outcome),
            Select2::First(Err(error)) => Err(self.0.write_refused(error)),
            Select2::Second(()) => Err(Refusal::Unknown {
                why: "the majority was lost while the request was pending".into(),
            }),
        }
    }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Fails immediately if this voter has stopped, is out of service or cannot reach a majority.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        if self.is_stopped() {
            return Err(self.stopped());
        }
        if self.group.is_out_of_service() {
            return Err(Refusal::NotLeader { leader: None });
        }
        if self.is_lost.load(Ordering::Acquire) {
            Err(self.no_majority())
        } else {
            Ok(())
        }
    }

    /// Waits until the majority is lost.
    pub(super) async fn lost(&self) {
        loop {
            let lost = self.lost.notified();
            if self.is_lost.load(Ordering::Acquire) {
                return;
            }
            lost.await;
        }
    }

    fn write_refused(&self, error: GroupError) -> Refusal {
        match (error, self.disk.state().failed()) {
            (GroupError::NotLeader(leader), _) => self.not_leader(leader),
            // The entry may have reached other voters before the failure.
            (_, Some(cause)) => Refusal::Unknown {
                why: cause.to_string(),
            },
            (error, None) => Refusal::Unknown {
                why: error.to_string(),
            },
        }
    }

    pub(super) fn not_leader(&self, leader: Option<u64>) -> Refusal {
        let leader = leader.map(VoterId);
        // A leader that has had no recent contact with a majority names no leader.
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
        Refusal::Stopped {
            why: self.stop_cause(),
        }
    }

    /// Describes why this voter has stopped.
    pub(super) fn stop_cause(&self) -> String {
        match (self.disk.state().failed(), self.group.failure()) {
            (Some(error), _) => error.to_string(),
            (None, Some(error)) => error,
            (None, None) if self.is_closed() => "it was closed".into(),
            (None, None) => "its Raft task panicked".into(),
        }
    }

    /// Durably records that this voter belongs to the store with this ID.
    pub(super) async fn join(&self, store: u64) -> std::io::Result<()> {
        self.disk.write_durably(Change::Store(store)).await?;
        self.links.store.store(store, Ordering::Release);
        Ok(())
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Relaxed)
    }

    /// Returns whether this voter has stopped.
    pub(super) fn is_stopped(&self) -> bool {
        self.is_closed()
            || self.has_stopped.load(Ordering::Acquire)
            || self.disk.state().failed().is_some()
    }

    pub(super) fn timing(&self) -> &Timing {
        &self.timing
    }
}
