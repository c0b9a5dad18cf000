//! The voter of a node. It opens the engine, joins or bootstraps the store, and serves other nodes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_base::task::erased;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteRef;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply};

use super::absent::Absent;
use super::bootstrap::{Greeting, Standing, Store, Waits, standing};
use super::client::{Client, locate};
use super::handle::Consensus;
use super::message::{Message, NotServed, Served, TARGET};
use super::peers::NodePeers;
use super::rejoin::{self, Recovery};
use super::status_log::StatusLog;
use crate::engine::{Engine, Role, Status, VoterId};
use crate::host::Stop;

/// The timeout of a greeting. A node that misses it is asked again in the next round.
const GREET_MAX: Duration = Duration::from_secs(1);
/// The pause between two rounds of greetings while the voter has no leader.
const ROUND: Duration = Duration::from_millis(250);
/// The pause between two rounds while an operator has to act.
const ROUND_REFUSED: Duration = Duration::from_secs(2);
/// The limit of concurrent calls from other nodes. Further calls are rejected.
const CALLS_MAX: usize = 8192;
/// The shortest and the longest backoff before a failed voter reopens its files.
const BACKOFF_MIN: Duration = Duration::from_secs(1);
const BACKOFF_MAX: Duration = Duration::from_secs(5);

/// A running voter.
pub(crate) struct Voter {
    pub(crate) engine: Engine,
    pub(crate) id: VoterId,
    pub(crate) node: Arc<Node>,
    /// The voters in the node's configuration.
    pub(crate) list: Vec<String>,
    pub(crate) peers: Arc<NodePeers>,
    standing: Mutex<Standing>,
    /// Set until this voter has replaced a damaged one.
    pub(super) recovery: Mutex<Option<Recovery>>,
    calls: Arc<Semaphore>,
}

/// Runs the child.
///
/// A failure at startup is returned to the supervisor. After a later failure, the voter restarts
/// itself with backoff: the other voters continue, so a broken disk need not stop the rest of the
/// tree.
pub(crate) async fn run(stop: Stop, consensus: Consensus) -> Result<(), Failure> {
    // A node that is not in the list of voters is only a client, which needs no task.
    if !consensus.is_voter() {
        return Ok(());
    }

    let mut opened = Ok(open(&consensus).await?);
    let mut pause = BACKOFF_MIN;
    loop {
        let failure = match opened {
            Ok(voter) => {
                let begun = Instant::now();
                let Some(failure) = vote(&stop, &consensus, Arc::new(voter)).await else {
                    return Ok(());
                };

                // A voter that has run for a while starts with the shortest backoff again.
                if begun.elapsed() > BACKOFF_MAX {
                    pause = BACKOFF_MIN;
                }
                failure
            }
            Err(failure) => failure,
        };
        tracing::error!(%failure, "the voter has failed; retrying in {pause:?}");

        // During the pause, a stand-in receives the messages of other nodes. Without it, they would
        // count as misdirected, and alert the operator to a wrong configuration instead of this
        // failure.
        let actor =
            treewarden_cluster::internal::spawn(stop.cx.system(), "consensus/absent", Absent);
        actor.leave_stop_to_owner();
        let _absent = Registration {
            is_exposed: consensus.inner.node.expose(TARGET, &actor).is_ok(),
            actor,
            consensus: consensus.clone(),
        };
        tokio::select! {
            () = sleep(pause) => {}
            () = stop.requested() => return Ok(()),
        }

        pause = (pause * 2).min(BACKOFF_MAX);
        opened = open(&consensus).await;
    }
}

/// Runs the voter until the child is to stop (`None`), or until the voter fails.
async fn vote(stop: &Stop, consensus: &Consensus, voter: Arc<Voter>) -> Option<Failure> {
    let ingress = Ingress {
        voter: voter.clone(),
        client: Arc::default(),
    };
    let actor = treewarden_cluster::internal::spawn(stop.cx.system(), "consensus/ingress", ingress);
    actor.leave_stop_to_owner();
    let exposed = voter.node.expose(TARGET, &actor);
    let registration = Registration {
        actor,
        consensus: consensus.clone(),
        is_exposed: exposed.is_ok(),
    };
    #[cfg(unix)]
    let _socket = open_admin_socket(consensus);

    // Callers on this node find the voter in this slot, until `registration` is dropped.
    *consensus.voter_slot() = Some(voter.clone());
    // This comes last, because the caller may use the admin socket as soon as the tree has started.
    stop.cx.ready();

    let failure = match exposed {
        Ok(()) => tokio::select! {
            failure = voter.track_standing(consensus) => Some(failure),
            () = stop.requested() => {
                // A transfer of the leadership spares the others an election timeout. A killed
                // child only releases its files, for which its replacement may be waiting.
                if !stop.is_killed() {
                    voter.engine.hand_over().await;
                }
                None
            }
        },
        Err(error) => Some(Failure::from(error)),
    };

    // New calls must stop arriving before the engine closes.
    drop(registration);
    voter.engine.clone().close().await;
    failure
}

async fn open(consensus: &Consensus) -> Result<Voter, Failure> {
    let (identity, engine, peers) = rejoin::open(consensus).await?;
    Ok(Voter {
        engine,
        id: VoterId(identity.id),
        node: consensus.inner.node.clone(),
        recovery: Mutex::new(Recovery::of(&identity)),
        list: consensus.inner.voters.clone(),
        peers,
        standing: Mutex::new(Standing::Waits(Waits::For(Vec::new()))),
        calls: Arc::new(Semaphore::new(CALLS_MAX)),
    })
}

/// Starts the admin socket. The voter also works if that fails.
#[cfg(unix)]
fn open_admin_socket(consensus: &Consensus) -> Option<JoinSet<()>> {
    // No other program can connect to a simulated process.
    if treewarden_base::env::is_simulated() {
        return None;
    }
    match super::control::listen(&consensus.inner.dir) {
        Ok(listener) => {
            let mut socket = JoinSet::new();
            socket.spawn(erased(super::control::serve(listener, consensus.clone())));
            Some(socket)
        }
        Err(error) => {
            tracing::warn!(%error, "failed to open the admin socket; `treewarden voters` \
                 cannot reach this voter");
            None
        }
    }
}

/// Makes the voter unreachable for local and remote callers when it is dropped.
struct Registration {
    actor: ActorRef<Message>,
    consensus: Consensus,
    is_exposed: bool,
}

impl Drop for Registration {
    fn drop(&mut self) {
        if self.is_exposed {
            self.consensus.inner.node.withdraw(TARGET);
        }
        self.actor.stop();
        *self.consensus.voter_slot() = None;
    }
}

impl Voter {
    pub(crate) fn name(&self) -> String {
        self.node.id().name.to_string()
    }

    pub(crate) fn greeting(&self) -> Greeting {
        let status = self.engine.status();
        let store = match status.role {
            Role::Empty => (self.is_recovering() || self.engine.has_history()).then(Store::unknown),
            _ => Some(Store {
                version: (
                    self.engine.read_stale(|state| state.token_base()),
                    status.applied,
                ),
                voters: members(&status),
            }),
        };
        Greeting {
            id: self.id.0,
            list: self.list.clone(),
            store,
        }
    }

    pub(super) fn is_recovering(&self) -> bool {
        self.recovery.locked().is_some()
    }

    /// Returns the reason why this node does not vote yet.
    pub(crate) fn why_not_ready(&self) -> Option<String> {
        if let Some(recovery) = &*self.recovery.locked() {
            return Some(recovery.describe());
        }
        match &*self.standing.locked() {
            Standing::Votes => None,
            Standing::Bootstraps(_) => Some("it is bootstrapping the store".into()),
            Standing::Waits(waits) => Some(waits.to_string()),
            Standing::Refused(refused) => Some(refused.to_string()),
        }
    }

    /// Joins or bootstraps the store, and tracks this voter's standing: whether it votes, waits or
    /// needs an operator. Returns only when the engine has stopped, or the end of a recovery cannot
    /// be recorded.
    async fn track_standing(&self, consensus: &Consensus) -> Failure {
        // The successor of a damaged voter first takes that voter's place. Its standing would
        // otherwise be that of a node with a lost disk, which needs an operator.
        if let Err(failure) = self.rejoin(consensus).await {
            return failure;
        }

        let mut changes = self.engine.status_changes();
        let mut last_warning = None;
        let mut log = StatusLog::default();
        let mut wait_log = WaitLog::default();
        loop {
            let status = changes.borrow_and_update().clone();
            if status.role == Role::Stopped {
                let why = self.engine.stop_cause();
                return Failure::msg(format!("the voter has stopped: {why}"));
            }
            log.record(&status);

            let is_member = members(&status).contains_key(&self.id.0);
            // A voter that was removed while it was away still remembers its last leader.
            if is_member && status.leader.is_some() && status.no_majority.is_none() {
                self.set_standing(Standing::Votes);

                // During a change, the status has both the old and the new voters, so a correct
                // configuration need not match it.
                if !status.is_changing {
                    let problem = list_mismatch(&self.name(), &self.list, &status);
                    if problem != last_warning
                        && let Some(problem) = &problem
                    {
                        tracing::warn!("{problem}");
                    }
                    last_warning = problem;
                }
                if changes.changed().await.is_err() {
                    return Failure::msg("the voter has stopped");
                }
                continue;
            }

            // Without a working leader, the local status may be empty or outdated, so the greetings
            // of the other nodes decide. They must be polled, because they do not change the
            // status.
            let standing = self.poll_standing().await;
            let pause = match &standing {
                Standing::Refused(_) => ROUND_REFUSED,
                _ => ROUND,
            };
            if let Standing::Bootstraps(all) = &standing {
                self.bootstrap(all).await;
            }
            wait_log.note(&standing);
            self.set_standing(standing);

            tokio::select! {
                changed = changes.changed() => if changed.is_err() {
                    return Failure::msg("the voter has stopped");
                },
                () = sleep(pause) => {}
            }
        }
    }

    async fn poll_standing(&self) -> Standing {
        let me = self.name();
        let own = self.greeting();
        let mut heard = self.greet(self.list.clone()).await;
        let found = standing(&me, &own, &heard);
        if !matches!(found, Standing::Bootstraps(_)) {
            return found;
        }
        // Before bootstrapping, check that no other node has a store.
        let others = self.node.members().into_iter();
        let others = others.map(|member| member.id.name.to_string());
        let others = others.filter(|name| !self.list.contains(name));
        heard.extend(self.greet(others.collect()).await);
        standing(&me, &own, &heard)
    }

    /// Returns the greetings of those nodes that respond.
    pub(crate) async fn greet(&self, nodes: Vec<String>) -> BTreeMap<String, Greeting> {
        let me = self.name();
        let mut asked = JoinSet::new();
        for name in nodes.into_iter().filter(|name| *name != me) {
            let Ok(id) = locate(&self.node, &name) else {
                continue;
            };
            let there: RemoteRef<Message> = self.node.remote(&id, TARGET);
            asked.spawn(async move {
                let greeting = there
                    .ask(|reply| Message::Greet { reply })
                    .timeout(GREET_MAX);
                (name, greeting.await)
            });
        }
        let mut heard = BTreeMap::new();
        while let Some(answer) = asked.join_next().await {
            if let Ok((name, Ok(greeting))) = answer {
                heard.insert(name, greeting);
            }
        }
        heard
    }

    async fn bootstrap(&self, all: &BTreeMap<u64, String>) {
        let voters = all.iter().map(|(id, name)| (VoterId(*id), name.clone()));
        match self.engine.initialize(voters.collect()).await {
            Ok(()) => {
                let voters: Vec<&str> = all.values().map(String::as_str).collect();
                tracing::info!(voters = voters.join(", "), "bootstrapped the Raft store");
            }
            Err(error) => tracing::warn!(%error, "failed to bootstrap the Raft store; retrying"),
        }
    }

    /// Records the standing, and logs it if it has changed.
    fn set_standing(&self, standing: Standing) {
        let mut before = self.standing.locked();
        if *before == standing {
            return;
        }
        match &standing {
            Standing::Votes => tracing::info!("this node is a voter of the Raft store"),
            Standing::Bootstraps(_) | Standing::Waits(_) => {}
            Standing::Refused(refused) => tracing::error!("{refused}"),
        }
        *before = standing;
    }
}

/// Logs why a voter is waiting, once the reason has lasted.
///
/// While the first voter bootstraps a new store, the others briefly see a store that they are not
/// part of. The message for that reason suggests a recovery, which would be wrong then.
#[derive(Default)]
struct WaitLog {
    reason: String,
    /// When to log the reason. `None` if it has been logged.
    due: Option<Instant>,
}

impl WaitLog {
    const DELAY: Duration = Duration::from_secs(3);

    fn note(&mut self, standing: &Standing) {
        let Standing::Waits(waits) = standing else {
            *self = Self::default();
            return;
        };
        let reason = waits.to_string();
        let now = Instant::now();
        if reason != self.reason {
            self.reason = reason;
            self.due = Some(now + Self::DELAY);
        } else if self.due.take_if(|due| *due <= now).is_some() {
            tracing::info!("the voter is waiting: {reason}");
        }
    }
}

/// Returns the IDs and node names of all voters and learners.
pub(crate) fn members(status: &Status) -> BTreeMap<u64, String> {
    let all = status.voters.iter().chain(&status.learners);
    all.map(|(id, name)| (id.0, name.clone())).collect()
}

/// Returns the sorted node names of the voters.
pub(crate) fn voter_names(status: &Status) -> Vec<&str> {
    let mut names: Vec<&str> = status.voters.values().map(String::as_str).collect();
    names.sort();
    names
}

/// Returns a warning if a node's configuration does not list the current voters.
pub(crate) fn list_mismatch(node: &str, list: &[String], status: &Status) -> Option<String> {
    let mut listed: Vec<&str> = list.iter().map(String::as_str).collect();
    let found = voter_names(status);
    listed.sort();
    (listed != found && !found.is_empty()).then(|| {
        format!(
            "the settings of {node} name the voters {}, but the current voters are {}; correct \
             the settings, or change the voters with `treewarden voters`",
            listed.join(", "),
            found.join(", ")
        )
    })
}

/// The actor that receives messages from other nodes. Its client relays calls to the leader.
struct Ingress {
    voter: Arc<Voter>,
    client: Arc<Client>,
}

impl Ingress {
    /// Replies with the result of `call` from a task of its own, within the limit on calls.
    fn serve(
        &self,
        reply: Reply<Result<Served, NotServed>>,
        call: impl Future<Output = Result<Served, NotServed>> + Send + 'static,
    ) {
        match self.voter.calls.clone().try_acquire_owned() {
            Ok(permit) => {
                tokio::spawn(erased(async move {
                    reply.send(call.await);
                    drop(permit);
                }));
            }
            Err(_) => reply.send(Err(NotServed::NotReady {
                why: format!("it has reached its limit of {CALLS_MAX} concurrent calls"),
            })),
        }
    }
}

impl Actor for Ingress {
    type Msg = Message;
    type Error = Failure;

    async fn handle(&mut self, message: Message, _: &mut Context<Self>) -> Result<(), Failure> {
        let voter = self.voter.clone();
        match message {
            Message::Greet { reply } => reply.send(voter.greeting()),
            Message::Peer {
                from,
                to,
                request,
                reply,
            } => {
                // The request may be for a voter that ran on this node with another data directory.
                if to != voter.id.0 {
                    reply.send(None);
                    return Ok(());
                }

                // The request may wait for the disk, which must not delay other messages.
                // Unlike the calls of clients, it does not count toward `CALLS_MAX`, so busy
                // clients cannot block replication or elections.
                tokio::spawn(erased(async move {
                    let answer = voter.engine.receive(VoterId(from), &request).await;
                    reply.send(Some(answer.into()));
                }));
            }
            Message::Call { call, reply } => {
                self.serve(reply, async move { voter.serve(call).await })
            }
            Message::Relay {
                leader,
                call,
                reply,
            } => {
                let client = self.client.clone();
                self.serve(reply, async move {
                    client.relay(&voter.node, &leader, call).await
                });
            }
        }
        Ok(())
    }
}
