//! A node that votes: opens the engine, finds its place in the store, and answers others.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteRef;
use treewarden_runtime::{Actor, ActorRef, Context, Failure};

use super::client::locate;
use super::founding::{Greeting, Standing, Store, Waits, standing};
use super::handle::Consensus;
use super::message::{Message, NotServed, TARGET};
use super::peers::NodePeers;
use super::rejoin::{self, Recovery};
use super::status_log::StatusLog;
use crate::engine::{Engine, Role, Status, VoterId};
use crate::host::Stop;

/// Whoever doesn't say within this time what it has is asked again later.
const GREET_MAX: Duration = Duration::from_secs(1);
/// Between two rounds of greetings, while there is a place to be found.
const ROUND: Duration = Duration::from_millis(250);
/// The same while a person has to do something.
const ROUND_REFUSED: Duration = Duration::from_secs(2);
/// Calls that are served at a time; more are refused.
const CALLS_MAX: usize = 8192;
/// After which time a voter that has failed begins again, at first and at most.
const AGAIN_MIN: Duration = Duration::from_secs(1);
const AGAIN_MAX: Duration = Duration::from_secs(60);

/// The part of a node that votes, while its child runs.
pub(crate) struct Voter {
    pub(crate) engine: Engine,
    pub(crate) id: VoterId,
    pub(crate) node: Arc<Node>,
    /// The voters that the settings name.
    pub(crate) list: Vec<String>,
    pub(crate) peers: Arc<NodePeers>,
    standing: Mutex<Standing>,
    /// Set until this voter has replaced a damaged one.
    pub(super) recovery: Mutex<Option<Recovery>>,
    calls: Arc<Semaphore>,
}

/// The child of a node's tree. A voter that can't begin says so to its supervisor; one that fails later begins again by itself, ever more slowly: a disk that
/// is broken is no reason to end the rest of the tree, and the other voters go on.
pub(crate) async fn run(stop: Stop, consensus: Consensus) -> Result<(), Failure> {
    if !consensus.is_voter() {
        return Ok(());
    }
    let mut opened = Ok(open(&consensus).await?);
    let mut pause = AGAIN_MIN;
    loop {
        let failure = match opened {
            Ok(voter) => {
                let begun = Instant::now();
                let Some(failure) = vote(&stop, &consensus, Arc::new(voter)).await else {
                    return Ok(());
                };
                if begun.elapsed() > AGAIN_MAX {
                    pause = AGAIN_MIN;
                }
                failure
            }
            Err(failure) => failure,
        };
        tracing::error!(%failure, "this node does not vote; it tries again in {pause:?}");
        tokio::select! {
            () = sleep(pause) => {}
            () = stop.requested() => return Ok(()),
        }
        pause = (pause * 2).min(AGAIN_MAX);
        opened = open(&consensus).await;
    }
}

/// Votes until the child is to stop (`None`), or until the voter has failed.
async fn vote(stop: &Stop, consensus: &Consensus, voter: Arc<Voter>) -> Option<Failure> {
    let actor = stop.cx.system().spawn(Answerer(voter.clone()));
    let exposed = voter.node.expose(TARGET, &actor);
    let registration = Registration {
        actor,
        consensus: consensus.clone(),
        is_exposed: exposed.is_ok(),
    };
    #[cfg(unix)]
    let _door = open_door(consensus);
    *consensus.voter_place() = Some(voter.clone());
    // Not before: whoever has started the tree may give an order at once.
    stop.cx.ready();
    let ended = match exposed {
        Ok(()) => tokio::select! {
            failure = voter.find_place(consensus) => Some(failure),
            () = stop.requested() => {
                if !stop.is_killed() {
                    voter.engine.hand_over().await;
                }
                None
            }
        },
        Err(error) => Some(Failure::from(error)),
    };
    drop(registration);
    voter.engine.clone().close().await;
    ended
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

/// The socket of the operator; without one the voter works all the same.
#[cfg(unix)]
fn open_door(consensus: &Consensus) -> Option<JoinSet<()>> {
    match super::control::listen(&consensus.inner.dir) {
        Ok(listener) => {
            let mut door = JoinSet::new();
            door.spawn(super::control::serve(listener, consensus.clone()));
            Some(door)
        }
        Err(error) => {
            tracing::warn!(%error, "the commands `treewarden voters` can't reach this voter");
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
        *self.consensus.voter_place() = None;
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
                version: (self.engine.look(|state| state.token_base()), status.applied),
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

    /// What there is to say of a node that doesn't vote yet.
    pub(crate) fn why_not_ready(&self) -> Option<String> {
        if let Some(recovery) = &*self.recovery.locked() {
            return Some(recovery.describe());
        }
        match &*self.standing.locked() {
            Standing::Votes => None,
            Standing::Begins(_) => Some("it begins the store at the moment".into()),
            Standing::Waits(waits) => Some(waits.to_string()),
            Standing::Refused(refused) => Some(refused.to_string()),
        }
    }

    /// Looks after this voter's place in the store. Returns only when the engine has ended.
    async fn find_place(&self, consensus: &Consensus) -> Failure {
        if let Err(failure) = self.rejoin(consensus).await {
            return failure;
        }
        let mut changes = self.engine.status_changes();
        let (mut warned, mut log) = (None, StatusLog::default());
        loop {
            let status = changes.borrow_and_update().clone();
            if status.role == Role::Stopped {
                let why = self.engine.stop_cause();
                return Failure::msg(format!("the voter has ended: {why}"));
            }
            log.record(&status);
            let is_member = members(&status).contains_key(&self.id.0);
            // A voter that was removed while it was away still remembers its last leader.
            if is_member && status.leader.is_some() && status.no_majority.is_none() {
                self.stands(Standing::Votes);
                if !status.is_changing {
                    let problem = other_list(&self.name(), &self.list, &status);
                    if problem != warned
                        && let Some(problem) = &problem
                    {
                        tracing::warn!("{problem}");
                    }
                    warned = problem;
                }
                if changes.changed().await.is_err() {
                    return Failure::msg("the voter has ended");
                }
                continue;
            }
            let standing = self.ask_around().await;
            let pause = match &standing {
                Standing::Refused(_) => ROUND_REFUSED,
                _ => ROUND,
            };
            if let Standing::Begins(all) = &standing {
                self.begin(all).await;
            }
            self.stands(standing);
            tokio::select! {
                changed = changes.changed() => if changed.is_err() {
                    return Failure::msg("the voter has ended");
                },
                () = sleep(pause) => {}
            }
        }
    }

    async fn ask_around(&self) -> Standing {
        let me = self.name();
        let own = self.greeting();
        let mut heard = self.greet(self.list.clone()).await;
        let found = standing(&me, &own, &heard);
        if !matches!(found, Standing::Begins(_)) {
            return found;
        }
        // Before something is begun: is there anybody else who has a store?
        let others = self.node.members().into_iter();
        let others = others.map(|member| member.id.name.to_string());
        let others = others.filter(|name| !self.list.contains(name));
        heard.extend(self.greet(others.collect()).await);
        standing(&me, &own, &heard)
    }

    /// What these say of themselves, as far as they answer.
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

    async fn begin(&self, all: &BTreeMap<u64, String>) {
        let voters = all.iter().map(|(id, name)| (VoterId(*id), name.clone()));
        match self.engine.initialize(voters.collect()).await {
            Ok(()) => {
                let voters: Vec<&str> = all.values().map(String::as_str).collect();
                tracing::info!(voters = voters.join(", "), "a replicated store begins");
            }
            Err(error) => tracing::warn!(%error, "the replicated store could not be begun yet"),
        }
    }

    /// Says what is new.
    fn stands(&self, standing: Standing) {
        let mut before = self.standing.locked();
        if *before == standing {
            return;
        }
        match &standing {
            Standing::Votes => tracing::info!("this node votes on the replicated store"),
            Standing::Begins(_) => {}
            Standing::Waits(waits) => {
                tracing::info!("the replicated store waits: {waits}");
            }
            Standing::Refused(refused) => tracing::error!("{refused}"),
        }
        *before = standing;
    }
}

/// Ids and nodes of those that vote or are about to.
pub(crate) fn members(status: &Status) -> BTreeMap<u64, String> {
    let all = status.voters.iter().chain(&status.learners);
    all.map(|(id, name)| (id.0, name.clone())).collect()
}

/// The nodes that vote, in the order of their names.
pub(crate) fn voter_names(status: &Status) -> Vec<&str> {
    let mut names: Vec<&str> = status.voters.values().map(String::as_str).collect();
    names.sort_unstable();
    names
}

/// What to say when the settings of a node name other voters than those in force.
pub(crate) fn other_list(node: &str, list: &[String], status: &Status) -> Option<String> {
    let mut said: Vec<&str> = list.iter().map(String::as_str).collect();
    let found = voter_names(status);
    said.sort_unstable();
    (said != found && !found.is_empty()).then(|| {
        format!(
            "the settings of {node} name the voters {}, and in force are {}: correct the settings, or change the voters with `treewarden voters`",
            said.join(", "),
            found.join(", ")
        )
    })
}

/// Answers other nodes.
struct Answerer(Arc<Voter>);

impl Actor for Answerer {
    type Msg = Message;
    type Error = Failure;

    async fn handle(&mut self, message: Message, _: &mut Context<Self>) -> Result<(), Failure> {
        let voter = self.0.clone();
        match message {
            Message::Greet { reply } => reply.send(voter.greeting()),
            Message::Peer {
                from,
                to,
                request,
                reply,
            } => {
                if to != voter.id.0 {
                    reply.send(None);
                    return Ok(());
                }
                tokio::spawn(async move {
                    let answer = voter.engine.receive(VoterId(from), &request).await;
                    reply.send(Some(answer.into()));
                });
            }
            Message::Call { call, reply } => match voter.calls.clone().try_acquire_owned() {
                Ok(permit) => {
                    tokio::spawn(async move {
                        reply.send(voter.serve(call).await);
                        drop(permit);
                    });
                }
                Err(_) => reply.send(Err(NotServed::NotReady {
                    why: format!("it serves {CALLS_MAX} calls already"),
                })),
            },
        }
        Ok(())
    }
}
