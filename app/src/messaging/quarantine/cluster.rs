//! Keeps a suspect from costing a cluster its majority.
//!
//! A suspect runs in a [`Turn`], which needs all voters and replicas, and a lease in the Raft store.
//! An aborting node also sends its suspects to its peers, in case it can no longer write.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::sync::OwnedMutexGuard;
use tokio::time::timeout;
use treewarden_base::lease::{LeaseError, Token};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_consensus::{Consensus, VoterState};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply};
use treewarden_supervisor::Child;
use treewarden_volumes::Volumes;

use super::{Quarantine, Subject, Suspect};
use crate::App;
use crate::messaging::records::Record;
use crate::ranges::Range;

/// The longest time for which one suspect keeps the others waiting.
pub(super) const TURN_MAX: Duration = Duration::from_secs(30);
/// How long a suspect queues for its turn in one attempt.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(2);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const TAKEN: &str = "another suspect has its turn";

pub(super) struct Cluster {
    node: Arc<Node>,
    consensus: Consensus,
    volumes: Option<Volumes>,
    /// The name of the lease, and of the actor that receives notices.
    name: String,
}

/// The right to be the only suspect that starts.
pub(super) struct Turn {
    lease: Option<(Arc<Cluster>, Token)>,
    _target: Arc<String>,
    _local: OwnedMutexGuard<()>,
}

impl Turn {
    /// Returns the turn, or the reason to wait.
    pub(super) async fn take(quarantine: &Quarantine, subject: &Subject) -> Result<Self, String> {
        let local = timeout(QUEUE_TIMEOUT, quarantine.turn.clone().lock_owned()).await;
        let (local, mut lease) = (local.map_err(|_| TAKEN)?, None);
        if let Some(cluster) = quarantine.cluster() {
            let token = timeout(REQUEST_TIMEOUT, cluster.acquire()).await;
            lease = Some((cluster, token.map_err(|_| "some nodes do not respond")??));
        }
        let target = Arc::new(subject.target.clone());
        *quarantine.turn_of.locked() = Arc::downgrade(&target);
        Ok(Self {
            lease,
            _target: target,
            _local: local,
        })
    }

    pub(super) async fn end(turn: Option<Self>) {
        if let Some((cluster, token)) = turn.as_ref().and_then(|turn| turn.lease.as_ref()) {
            let (leases, me) = (cluster.consensus.leases(), cluster.node.id().name);
            // Otherwise the lease expires.
            let _ = timeout(
                REQUEST_TIMEOUT,
                leases.release(&cluster.name, me.as_str(), *token),
            )
            .await;
        }
    }
}

impl Cluster {
    async fn acquire(&self) -> Result<Token, String> {
        if let Some(node) = self.missing_node().await? {
            return Err(format!(
                "the cluster cannot risk another node until {node} is back or removed"
            ));
        }
        let (leases, me) = (self.consensus.leases(), self.node.id().name);
        let acquired = leases.acquire(&self.name, me.as_str(), TURN_MAX).await;
        acquired.map_err(|error| match error {
            LeaseError::Held => TAKEN.into(),
            other => other.to_string(),
        })
    }

    /// Returns a voter or a holder of a replica that does not take part.
    async fn missing_node(&self) -> Result<Option<String>, String> {
        let raft = self.consensus.report().await.map_err(|it| it.to_string())?;
        let is_present =
            |it: &VoterState| matches!(it, VoterState::Leads | VoterState::Follows { .. });
        if let Some(voter) = raft.voters.into_iter().find(|it| !is_present(&it.state)) {
            return Ok(Some(voter.node));
        }
        let Some(volumes) = &self.volumes else {
            return Ok(None);
        };
        let volumes = volumes.report().await.volumes.into_values();
        let mut replicas = volumes.flat_map(|volume| volume.copies);
        Ok(replicas.find_map(|(node, lag)| lag.is_none().then_some(node)))
    }

    /// Sends a suspect to all peers. One that does not get it relies on the store.
    pub(super) async fn announce(&self, range: Range, suspect: &Suspect) {
        let (mut peers, suspect) = (self.node.members(), &Bytes::from(suspect.encode()));
        peers.retain(|peer| peer.state.is_reachable());
        let asks = peers.into_iter().map(|peer| async move {
            let server = self.node.remote(&peer.id, &self.name);
            let ask = server.ask(|reply| Notice(range, suspect.clone(), reply));
            ask.timeout(REQUEST_TIMEOUT).await
        });
        join_all(asks).await;
    }
}

impl Record for Suspect {
    const NAME: &str = "suspect";
}

/// A [`Suspect`] as CBOR, which has aborted or may kill the owner of this range.
#[derive(Serialize, Deserialize)]
struct Notice(Range, Bytes, Reply<()>);

impl RemoteMessage for Notice {
    const NAME: &'static str = "treewarden/app/abort-notice";
    const VERSION: u32 = 1;
}

struct Server(Arc<Quarantine>);

impl Actor for Server {
    type Msg = Notice;
    type Error = Infallible;

    async fn handle(&mut self, notice: Notice, _: &mut Context<Self>) -> Result<(), Infallible> {
        let Notice(range, suspect, reply) = notice;
        if let Ok(suspect) = Suspect::decode(Suspect::NAME, 1, &suspect) {
            let doing = if suspect.has_aborted {
                "aborting"
            } else {
                "allocating much memory"
            };
            tracing::warn!(
                target: "treewarden::app",
                what = %suspect.subject, "another node is {doing} inside this work"
            );
            self.0.keep_notice(range, suspect);
            reply.send(());
        }
        Ok(())
    }
}

/// Withdraws and stops the server when it is dropped.
struct Serving(Arc<Cluster>, ActorRef<Notice>);

impl Drop for Serving {
    fn drop(&mut self) {
        self.0.node.withdraw(&self.0.name);
        self.1.kill();
    }
}

pub(super) fn install(app: &mut App, quarantine: &Arc<Quarantine>) {
    let Some(deployment) = app.deployment.cluster() else {
        return;
    };
    let cluster = Arc::new(Cluster {
        node: deployment.node.clone(),
        consensus: deployment.consensus.clone(),
        volumes: deployment.volumes.clone(),
        name: format!("app/{}/quarantine", app.shared.name),
    });
    quarantine.cluster.get_or_init(|| Arc::downgrade(&cluster));
    let quarantine = quarantine.clone();
    app.supervise(Child::task("$quarantine", move |cx| {
        let (cluster, server) = (cluster.clone(), Server(quarantine.clone()));
        async move {
            let server = treewarden_cluster::internal::spawn(cx.system(), &cluster.name, server);
            let serving = Serving(cluster, server);
            serving.0.node.expose(&serving.0.name, &serving.1)?;
            if super::is_watching() && tokio::runtime::Handle::current().metrics().num_workers() < 2
            {
                tracing::warn!(
                    target: "treewarden::app",
                    "with one worker thread, a stack overflow cannot be recorded and may also kill \
                     the next node; set TOKIO_WORKER_THREADS=2"
                );
            }
            if super::is_watching() {
                super::growth::watch()?;
            }
            cx.ready();
            cx.cancelled().await;
            Ok::<_, Failure>(())
        }
    }));
}
