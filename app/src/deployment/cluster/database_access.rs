//! Makes a node stand aside if it cannot use the database while other nodes can.
//!
//! A session does not prove that the stores work: it is kept in the Raft store, or on a dedicated
//! connection. A node whose checks of the database fail or are slow therefore asks its peers to make
//! the same check. If one succeeds, the node gives up its session and becomes unready. If none does,
//! the outage affects all nodes, and nothing moves. A healthy node sends no messages.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tokio::time::{sleep, timeout};
use treewarden_base::env;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::internal::Server;
use treewarden_cluster::membership::NodeId;
use treewarden_runtime::{Failure, HealthProblem};
use treewarden_supervisor::{Child, TaskContext};

use super::peers::Peers;
use super::probation::Probation;
use crate::base::add_check;
use crate::deployment::database_monitor::DatabaseMonitor;
use crate::protocol::CheckDatabase;

const POLL: Duration = Duration::from_millis(250);
/// How long a peer may take for its check. It is well below the time of a slow check.
const PEER_TIMEOUT: Duration = Duration::from_millis(500);
/// How long the successful check of a peer counts, so that one late reply changes nothing.
const PEER_VALID_FOR: Duration = Duration::from_millis(1500);
/// How long a peer must be better off. This node repeats its own check in that time.
const CONFIRM_AFTER: Duration = Duration::from_millis(750);
/// The same after an outage of all nodes, which reconnect at different times.
const CONFIRM_AFTER_OUTAGE: Duration = Duration::from_secs(5);
/// How long an isolation counts. A node that rejoins with a new boot must probe its links again.
const ISOLATED_FOR: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Standing {
    #[default]
    Serving,
    /// It cannot use the database, and a peer can.
    WorseOff,
    /// It can use the database again, but has not done so for long enough.
    OnProbation,
}

/// Compares this node with its peers (sans-I/O).
#[derive(Default)]
struct Comparison {
    standing: Standing,
    /// When a peer has last passed its check.
    peer_passed_at: Option<Instant>,
    worse_since: Option<Instant>,
    /// Whether no peer has passed at some time during this node's current fault.
    was_outage: bool,
    probation: Probation,
}

impl Comparison {
    fn update(&mut self, now: Instant, is_impaired: bool, has_peer_passed: bool) -> Standing {
        if has_peer_passed {
            self.peer_passed_at = Some(now);
        }
        let has_substitute = self
            .peer_passed_at
            .is_some_and(|at| now - at < PEER_VALID_FOR);
        self.was_outage = is_impaired && (self.was_outage || !has_substitute);
        self.worse_since = (is_impaired && has_substitute).then(|| self.worse_since.unwrap_or(now));
        let delay = match self.standing {
            Standing::Serving if self.was_outage => CONFIRM_AFTER_OUTAGE,
            Standing::Serving => CONFIRM_AFTER,
            Standing::WorseOff | Standing::OnProbation => Duration::ZERO,
        };
        let is_worse_off = self.worse_since.is_some_and(|since| now - since >= delay);
        let is_on_probation = self.probation.update(now, is_worse_off);
        self.standing = if is_worse_off {
            Standing::WorseOff
        } else if is_on_probation && has_substitute {
            Standing::OnProbation
        } else {
            Standing::Serving
        };
        self.standing
    }
}

struct DatabaseAccess {
    peers: Arc<Peers>,
    monitor: Arc<DatabaseMonitor>,
    /// The name of the server and of the health component.
    name: String,
    comparison: Mutex<Comparison>,
    /// When this node was last isolated, unless it has reached the database since.
    isolated_at: Mutex<Option<Instant>>,
}

/// Adds the health check, and returns the child that compares this node with its peers.
pub(super) fn child(peers: Arc<Peers>, monitor: Arc<DatabaseMonitor>) -> Child {
    let access = Arc::new(DatabaseAccess {
        name: format!("app/{}/database", peers.app),
        peers,
        monitor,
        comparison: Mutex::default(),
        isolated_at: Mutex::default(),
    });
    add_check(access.peers.node.system(), &access, |access| {
        access
            .problem()
            .into_iter()
            .chain(access.isolation())
            .collect()
    });
    Child::task("$database-access", move |cx| access.clone().run(cx))
}

impl DatabaseAccess {
    async fn run(self: Arc<Self>, cx: TaskContext) -> Result<(), Failure> {
        let served = self.clone();
        let server = Server::waiting(move |CheckDatabase(reply)| {
            let access = served.clone();
            Box::pin(async move {
                reply.send(access.can_take_over().await);
            })
        });
        let _serving = server.expose(&self.peers.node, &self.name, &self.name)?;
        cx.ready();
        tokio::select! {
            () = cx.cancelled() => Ok(()),
            never = self.keep_comparing() => match never {},
        }
    }

    async fn can_take_over(&self) -> bool {
        if self.monitor.is_impaired() || !self.peers.sharding.report().has_session {
            return false;
        }
        let checked = timeout(PEER_TIMEOUT, self.monitor.service.check()).await;
        matches!(checked, Ok(Ok(())))
    }

    async fn keep_comparing(&self) -> Infallible {
        loop {
            sleep(POLL).await;
            if !self.monitor.is_unavailable() {
                *self.isolated_at.locked() = None;
            } else if self.is_isolated() {
                *self.isolated_at.locked() = Some(env::now());
            }

            let before = self.comparison.locked().standing;
            let needs_peer = self.monitor.is_impaired() || before != Standing::Serving;
            let has_peer_passed = needs_peer && self.ask_peers(before).await;
            let is_impaired = needs_peer && self.monitor.is_impaired();
            let mut comparison = self.comparison.locked();
            let standing = comparison.update(env::now(), is_impaired, has_peer_passed);
            drop(comparison);
            if standing == before {
                continue;
            }
            self.peers
                .sharding
                .stand_aside(standing != Standing::Serving);
            match self.problem() {
                Some(problem) => tracing::warn!(target: "treewarden::app", "{problem}"),
                None => tracing::info!(target: "treewarden::app", "this node takes ranges again"),
            }
        }
    }

    async fn ask_peers(&self, standing: Standing) -> bool {
        let neighbors = self.peers.neighbors();
        let replies = join_all(neighbors.iter().map(|peer| self.ask(&peer.id))).await;
        // Replicas stop replying to one whose row has long expired, which does not make it better off.
        let is_shut_out = standing == Standing::WorseOff
            && self.monitor.is_unavailable()
            && replies.iter().all(Option::is_none);
        is_shut_out || replies.contains(&Some(true))
    }

    /// Returns `None` if the peer is unreachable, or runs no app.
    async fn ask(&self, peer: &NodeId) -> Option<bool> {
        let server = self.peers.node.remote(peer, &self.name);
        let reply = server.ask(CheckDatabase).timeout(PEER_TIMEOUT).await;
        reply.ok()
    }

    /// Returns whether this node has lost its links to most peers. The sharding reports that
    /// only if gossip has lost the peers too, but gossip needs no TCP.
    fn is_isolated(&self) -> bool {
        let mut peers = self.peers.node.members();
        peers.retain(|member| member.state.is_reachable());
        2 * self.peers.sharding.unreachable_peers().len() > peers.len()
    }

    fn isolation(&self) -> Option<HealthProblem> {
        let isolated_at = (*self.isolated_at.locked())?;
        (env::since(isolated_at) < ISOLATED_FOR).then(|| {
            let reason = "this node reaches neither the database nor most other nodes";
            HealthProblem::not_ready(&*self.name, reason).with_detail("check its network")
        })
    }

    fn problem(&self) -> Option<HealthProblem> {
        match self.comparison.locked().standing {
            Standing::Serving => None,
            Standing::WorseOff => {
                let reason = "this node cannot use the database, but other nodes can";
                let detail = "it has given up its ranges; check its route to PostgreSQL and its \
                              MTU, its credentials and the limits on connections";
                Some(HealthProblem::not_ready(&*self.name, reason).with_detail(detail))
            }
            Standing::OnProbation => Some(HealthProblem::degraded(
                &*self.name,
                "this node takes no ranges until its access to the database has been stable",
            )),
        }
    }
}
