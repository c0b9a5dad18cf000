//! Voters on simulated disks, and the network between them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use openraft::AsyncRuntime;
use tokio::sync::oneshot;
use tokio::time::Instant;
use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};

use super::process::{Process, Processes};
use super::runtime::SimRuntime;
use crate::engine::core::{Core, Environment};
use crate::engine::wire;
use crate::engine::{
    Answer, Call, OpenError, PeerError, Peers, Refusal, Request, Role, Timing, VoterChange, VoterId,
};
use crate::log::{self, Journal};
use crate::raft::{Group, LogBounds, Voted};
use crate::state::Expected;

/// The largest clock drift, which is the drift that leases tolerate.
const DRIFT: f64 = 0.1;
/// The wall-clock time at which the store is bootstrapped, in milliseconds.
const TOKEN_BASE: u64 = 1_800_000_000_000;

/// Clones refer to the same world.
#[derive(Clone)]
pub(super) struct World(Arc<Parts>);

struct Parts {
    begun: Instant,
    prints: bool,
    is_over: AtomicBool,
    inner: Mutex<Inner>,
}

pub(super) struct Inner {
    pub(super) random: Random,
    pub(super) voters: BTreeMap<u64, Voter>,
    /// The blocked connections, as pairs of sender and receiver.
    pub(super) cuts: BTreeSet<(u64, u64)>,
    /// One in this many messages is lost. With 0, none is.
    pub(super) lost_in: u64,
    /// The maximum latency of a message.
    pub(super) delay: Duration,
    /// Whether voters may lose power immediately after they have voted.
    pub(super) hits_votes: bool,
    /// A description of the first vote that a voter has forgotten.
    pub(super) broken: Option<String>,
    /// Voters whose files were damaged and that have not been replaced yet.
    pub(super) damaged: BTreeSet<u64>,
    /// How many damaged voters have been replaced.
    pub(super) replaced: u64,
    next_voter: u64,
}

pub(super) struct Voter {
    pub(super) disk: SimulatedDisk,
    clock_rate: f64,
    /// The maximum duration of a sync.
    pub(super) sync_time: Arc<Mutex<Duration>>,
    running: Option<Running>,
    /// The term and the candidate of the last vote that it has granted.
    promised: Option<(u64, u64)>,
    /// Whether its log has been created, which a node records in its identity file.
    has_log: bool,
}

#[derive(Clone)]
struct Running {
    core: Core<Processes>,
    process: Process,
    /// Cleared when the voter is killed, after which its messages are dropped.
    is_alive: Arc<AtomicBool>,
}

/// The reason why a client's request has no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum NoAnswer {
    Refused(Refusal),
    /// The voter is not running, so nothing was sent.
    Down,
    /// The response was lost or timed out.
    Silence,
}

impl World {
    pub(super) fn new(seed: u64, prints: bool) -> Self {
        let inner = Inner {
            random: Random::new(seed),
            voters: BTreeMap::new(),
            cuts: BTreeSet::new(),
            lost_in: 0,
            delay: Duration::from_millis(5),
            hits_votes: false,
            broken: None,
            damaged: BTreeSet::new(),
            replaced: 0,
            next_voter: 1,
        };
        Self(Arc::new(Parts {
            begun: Instant::now(),
            prints,
            is_over: AtomicBool::new(false),
            inner: Mutex::new(inner),
        }))
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.inner.locked()
    }

    pub(super) fn now(&self) -> Duration {
        Instant::now() - self.0.begun
    }

    pub(super) fn is_over(&self) -> bool {
        self.0.is_over.load(Ordering::Relaxed)
    }

    pub(super) fn stop(&self) {
        self.0.is_over.store(true, Ordering::Relaxed);
    }

    pub(super) fn print(&self, what: impl fmt::Display) {
        if self.0.prints {
            println!("{:9.3} {what}", self.now().as_secs_f64());
        }
    }

    /// Returns a clock that runs at `rate` times the simulated time.
    pub(super) fn clock(&self, rate: f64) -> crate::engine::applied::Clock {
        let world = self.clone();
        Arc::new(move || world.now().mul_f64(rate))
    }

    pub(super) fn clock_rate(&self) -> f64 {
        1.0 - DRIFT + 2.0 * DRIFT * self.lock().random.unit()
    }

    /// Bootstraps a store with three or five voters.
    pub(super) async fn bootstrap(&self) {
        let count = if self.lock().random.one_in(3) { 5 } else { 3 };
        let voters: Vec<u64> = (0..count).map(|_| self.add_disk()).collect();
        for &id in &voters {
            self.start(id).await;
        }
        let names = voters.iter().map(|&id| (VoterId(id), format!("v{id}")));
        let first = self.running(voters[0]).expect("it was started");
        let founded = first.core.initialize(names.collect(), 77, TOKEN_BASE);
        let founded = first.process.run(founded);
        founded.await.expect("all are empty");
    }

    pub(super) fn add_disk(&self) -> u64 {
        let clock_rate = self.clock_rate();
        let mut inner = self.lock();
        let id = inner.next_voter;
        inner.next_voter += 1;
        let seed = inner.random.next_u64();
        let voter = Voter {
            disk: SimulatedDisk::seeded(seed),
            clock_rate,
            sync_time: Arc::new(Mutex::new(Duration::from_millis(3))),
            running: None,
            promised: None,
            has_log: false,
        };
        inner.voters.insert(id, voter);
        id
    }

    fn running(&self, id: u64) -> Option<Running> {
        self.lock().voters.get(&id)?.running.clone()
    }

    /// Starts a voter, unless it is running or has been destroyed. The voter stays down if its disk
    /// fails while the log is opened.
    pub(super) async fn start(&self, id: u64) {
        let (disk, rate, sync_time, has_log) = match self.lock().voters.get(&id) {
            Some(voter) if voter.running.is_none() => (
                voter.disk.clone(),
                voter.clock_rate,
                voter.sync_time.clone(),
                voter.has_log,
            ),
            _ => return,
        };

        let is_alive = Arc::new(AtomicBool::new(true));
        let environment = Environment {
            me: VoterId(id),
            peers: Arc::new(Network {
                world: self.clone(),
                me: id,
                is_alive: is_alive.clone(),
            }),
            timing: Timing {
                drift: DRIFT,
                ..Timing::default()
            },
            clock: self.clock(rate),
            // Compaction is frequent, so that lagging voters need snapshots. Some snapshots are
            // triggered by the size limit.
            bounds: LogBounds {
                snapshot_every: 40,
                kept_behind: 10,
                bytes: 4 << 10,
            },
            build: Group::<Processes>::build,
        };

        // As on a real node, a missing log counts as damage once the log has been created.
        let journal = if has_log {
            Journal::reopen(Box::new(disk.storage()), id)
        } else {
            Journal::open(Box::new(disk.storage()), id)
        };
        let journal = match journal {
            Ok(journal) => journal,
            // A failure that `fail_sync` has injected was still pending.
            Err(OpenError::Storage(_)) => return,
            Err(error) => panic!("voter {id} does not open: {error}"),
        };
        self.check_vote(id, &journal);

        let random = Mutex::new(Random::new(self.lock().random.next_u64()));
        let opened = Core::open(environment, journal, move |journal| {
            let latency = move || random.locked().duration_below(*sync_time.locked());
            let (disk, task) = log::run_in_task(journal, SimRuntime::sleep, latency);
            Processes::spawn(task);
            Ok(disk)
        });

        // The voter's futures run in a simulated process, so that `pause` can suspend them all.
        let process = Process::default();
        let core = match process.run(opened).await {
            Ok(core) => core,
            Err(error) => panic!("voter {id} does not start: {error}"),
        };

        self.print(format_args!("voter {id} starts"));
        if let Some(voter) = self.lock().voters.get_mut(&id) {
            voter.has_log = true;
            voter.running = Some(Running {
                core,
                process,
                is_alive,
            });
        }
    }

    /// Checks that a restarted voter remembers its vote. A forgotten vote only rarely leads to two
    /// leaders, so it is checked directly.
    fn check_vote(&self, id: u64, journal: &Journal) {
        let mut inner = self.lock();
        let kept = journal.kept().vote.map(|vote| (vote.term, vote.candidate));
        if let Some((term, candidate)) = inner.voters[&id].promised
            && kept < Some((term, candidate))
        {
            let why = format!("voter {id} has forgotten its vote for {candidate} in term {term}");
            inner.broken.get_or_insert(why);
        }
    }

    /// Inspects a voter's response, and records the vote if it has granted one.
    /// With `hits_votes`, one granted vote in four also kills and restarts the voter.
    fn inspect_response(&self, id: u64, request: &[u8], answer: &[u8]) {
        let Ok(wire::Reply::Voted(Voted {
            is_granted: true, ..
        })) = postcard::from_bytes(answer)
        else {
            return;
        };
        let (_, call) = wire::read_call(request).expect("a voter wrote it");
        let Ok(wire::Call::Vote(ballot)) = postcard::from_bytes(call) else {
            return;
        };
        let mut inner = self.lock();
        if let Some(voter) = inner.voters.get_mut(&id) {
            voter.promised = voter
                .promised
                .max(Some((ballot.vote.term, ballot.vote.candidate)));
        }
        if inner.hits_votes && inner.random.one_in(4) {
            drop(inner);
            self.kill(id, true);
            let world = self.clone();
            SimRuntime::spawn(async move { world.start(id).await });
        }
    }

    /// Kills a voter. With `power`, its unsynced writes are also lost.
    pub(super) fn kill(&self, id: u64, power: bool) {
        let running = {
            let mut inner = self.lock();
            let Some(voter) = inner.voters.get_mut(&id) else {
                return;
            };
            if power {
                voter.disk.cut_power();
            } else {
                voter.disk.kill();
            }
            voter.running.take()
        };
        if let Some(running) = running {
            self.print(format_args!(
                "voter {id} {}",
                if power { "loses power" } else { "is killed" }
            ));
            running.is_alive.store(false, Ordering::Relaxed);
            running.process.resume();
            SimRuntime::spawn(async move { running.core.close().await });
        }
    }

    /// Pauses a voter. Its clock keeps running, which is its only sign of the pause.
    pub(super) fn pause(&self, id: u64, time: Duration) {
        if let Some(running) = self.running(id) {
            self.print(format_args!("voter {id} stands still for {time:?}"));
            running.process.pause();
            SimRuntime::spawn(async move {
                SimRuntime::sleep(time).await;
                running.process.resume();
            });
        }
    }

    /// Kills a voter, and removes its disk permanently.
    pub(super) fn destroy(&self, id: u64) {
        self.kill(id, true);
        self.lock().voters.remove(&id);
    }

    /// Makes the next sync of a voter's disk fail.
    pub(super) fn fail_sync(&self, id: u64) {
        if let Some(voter) = self.lock().voters.get(&id) {
            voter.disk.inject(Operation::Sync, 0, Fault::Fails);
        }
    }

    /// Returns whether the voter has reported a disk problem.
    pub(super) fn has_failed(&self, id: u64) -> bool {
        self.running(id).is_some_and(|running| {
            let status = running.core.status();
            let has_reason = status.disk.is_some();
            assert!(
                has_reason || status.role != Role::Stopped,
                "voter {id} has ended without a reason"
            );
            has_reason
        })
    }

    pub(super) fn leader(&self) -> Option<u64> {
        self.leaders().first().copied()
    }

    pub(super) fn is_running(&self, id: u64) -> bool {
        self.running(id).is_some()
    }

    /// Returns the newest completed set of voters that a running voter has applied, with the index
    /// of its entry.
    pub(super) fn confirmed_voters(&self) -> Option<(u64, BTreeSet<u64>)> {
        let ids: Vec<u64> = self.lock().voters.keys().copied().collect();
        let running = ids.into_iter().filter_map(|id| self.running(id));
        running.filter_map(|one| one.core.confirmed_voters()).max()
    }

    /// Returns every voter that believes it leads.
    pub(super) fn leaders(&self) -> Vec<u64> {
        let mut ids: Vec<u64> = self.lock().voters.keys().copied().collect();
        ids.retain(|&id| {
            self.running(id)
                .is_some_and(|running| running.core.status().leader == Some(VoterId(id)))
        });
        ids
    }

    pub(super) async fn change_voters(&self, on: u64, change: VoterChange) -> Result<(), Refusal> {
        match self.running(on) {
            Some(running) => {
                let change = running.core.change_voters(change);
                running.process.run(change).await
            }
            None => Err(Refusal::NotLeader { leader: None }),
        }
    }

    /// Ends all faults.
    pub(super) async fn heal(&self) {
        self.print("everything is repaired");
        let ids: Vec<u64> = {
            let mut inner = self.lock();
            inner.cuts.clear();
            inner.lost_in = 0;
            inner.hits_votes = false;
            inner.delay = Duration::from_millis(5);
            for voter in inner.voters.values() {
                *voter.sync_time.locked() = Duration::from_millis(3);
            }
            inner.voters.keys().copied().collect()
        };
        for id in ids {
            if let Some(running) = self.running(id) {
                running.process.resume();
            }
            self.start_surely(id).await;
        }
        self.restart_failed().await;
    }

    /// Starts a voter, and retries while injected disk faults are still pending.
    async fn start_surely(&self, id: u64) {
        while self.lock().voters.contains_key(&id) && !self.is_running(id) {
            self.start(id).await;
        }
    }

    /// Restarts the voters whose disks have failed, as their nodes would. An injected fault strikes
    /// at the next sync, which may come long after everything else was repaired.
    pub(super) async fn restart_failed(&self) {
        let ids: Vec<u64> = self.lock().voters.keys().copied().collect();
        for id in ids {
            if self.has_failed(id) {
                self.kill(id, false);
                self.start_surely(id).await;
            }
        }
    }

    /// Waits until a write succeeds again. After `limit`, it fails with the status of each voter.
    pub(super) async fn answers_again(&self, limit: Duration) -> Result<(), String> {
        let until = self.now() + limit;
        let mut last_failure = None;
        while self.now() < until {
            let ids: Vec<u64> = self.lock().voters.keys().copied().collect();

            // Only the leader accepts the write, so each voter is tried in turn.
            for id in ids {
                let request = Request::Put {
                    key: "last".into(),
                    value: Vec::new(),
                    expected: Expected::Any,
                };
                match self
                    .ask(id, |core| async move { core.propose(request).await })
                    .await
                {
                    Ok(Answer::Written { .. }) => return Ok(()),
                    other => last_failure = Some((id, other)),
                }
            }

            SimRuntime::sleep(Duration::from_millis(500)).await;
            self.restart_failed().await;
        }

        let inner = self.lock();
        let status = |(id, voter): (&u64, &Voter)| {
            let running = voter.running.as_ref();
            format!("\n{id}: {:?}", running.map(|running| running.core.status()))
        };
        let states: String = inner.voters.iter().map(status).collect();
        Err(format!(
            "no answer {limit:?} after everything was repaired; the last was {last_failure:?}{states}"
        ))
    }

    /// Sends a request to a voter, with the same delays and losses as between voters.
    pub(super) async fn ask<T, F>(
        &self,
        id: u64,
        ask: impl FnOnce(Core<Processes>) -> F,
    ) -> Result<T, NoAnswer>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Refusal>> + Send + 'static,
    {
        self.travel().await;
        let running = self.running(id).ok_or(NoAnswer::Down)?;
        let (send, answer) = oneshot::channel();
        let question = running.process.run(ask(running.core));
        SimRuntime::spawn(async move { drop(send.send(question.await)) });
        let answer = SimRuntime::timeout(Duration::from_secs(3), answer).await;
        self.travel().await;
        let is_lost = self.lock().loses() || !running.is_alive.load(Ordering::Relaxed);
        match answer {
            Ok(Ok(answer)) if !is_lost => answer.map_err(NoAnswer::Refused),
            _ => Err(NoAnswer::Silence),
        }
    }

    async fn travel(&self) {
        let delay = {
            let mut inner = self.lock();
            let most = inner.delay;
            inner.random.duration_below(most)
        };
        SimRuntime::sleep(delay).await;
    }
}

impl Inner {
    fn loses(&mut self) -> bool {
        self.lost_in > 0 && self.random.one_in(self.lost_in)
    }
}

/// One voter's connection to the other voters.
struct Network {
    world: World,
    me: u64,
    is_alive: Arc<AtomicBool>,
}

impl Network {
    /// Waits for the network latency, and returns whether the message is delivered.
    async fn carry(&self, from: u64, to: u64) -> bool {
        self.world.travel().await;
        let mut inner = self.world.lock();
        !inner.loses() && !inner.cuts.contains(&(from, to))
    }
}

impl Peers for Network {
    fn call(&self, to: VoterId, request: Vec<u8>, limit: Duration) -> Call<'_> {
        let (send, answer) = oneshot::channel();
        let network = Network {
            world: self.world.clone(),
            me: self.me,
            is_alive: self.is_alive.clone(),
        };

        // The receiver keeps handling the request even if the sender times out.
        SimRuntime::spawn(async move {
            let me = network.me;
            if !network.is_alive.load(Ordering::Relaxed) || !network.carry(me, to.0).await {
                return;
            }
            let Some(running) = network.world.running(to.0) else {
                return;
            };

            // The network sometimes delivers a request twice.
            let twice = network.world.lock().random.one_in(50);
            let receive = || {
                let received = running.core.receive(VoterId(me), &request);
                running.process.run(received)
            };
            let mut answer = receive().await;
            if twice {
                network.world.travel().await;
                answer = receive().await;
            }

            // A voter that was killed in the meantime sends no response.
            // `inspect_response` may kill the voter after it has responded, so the flag is read
            // first.
            let is_alive = running.is_alive.load(Ordering::Relaxed);
            if is_alive {
                network.world.inspect_response(to.0, &request, &answer);
            }
            if is_alive && network.carry(to.0, me).await {
                let _ = send.send(answer);
            }
        });

        Box::pin(async move {
            match SimRuntime::timeout(limit, answer).await {
                Ok(Ok(answer)) => Ok(answer),
                // The caller cannot tell a stopped voter from a lost message.
                _ => Err(PeerError::TimedOut),
            }
        })
    }
}
