//! Keeps a suspect from costing a cluster its majority.
//!
//! A suspect runs in a turn, which needs all voters and replicas, and a lease in the Raft store.
//! An aborting node also sends its suspects to its peers, in case it can no longer write.

use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::{BoxFuture, join_all};
use serde::{Deserialize, Serialize};
use treewarden_base::lease::{LeaseError, Token};
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_consensus::{Consensus, VoterState};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply};
use treewarden_supervisor::Child;
use treewarden_volumes::Volumes;

use super::turn::{Peers, REQUEST_TIMEOUT, TAKEN, TURN_MAX};
use super::{Quarantine, Suspect};
use crate::App;
use crate::messaging::records::Record;
use crate::ranges::Range;

struct Cluster {
    node: Arc<Node>,
    consensus: Consensus,
    volumes: Option<Volumes>,
    /// The name of the lease, and of the actor that receives notices.
    name: String,
}

impl Peers for Cluster {
    fn acquire(&self) -> BoxFuture<'_, Result<Token, String>> {
        Box::pin(self.acquire_lease())
    }

    fn release(&self, token: Token) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let (leases, me) = (self.consensus.leases(), self.node.id().name);
            let _ = leases.release(&self.name, me.as_str(), token).await;
        })
    }

    fn announce<'a>(&'a self, range: Range, suspect: &'a Suspect) -> BoxFuture<'a, ()> {
        Box::pin(self.send_notice(range, suspect))
    }
}

impl Cluster {
    async fn acquire_lease(&self) -> Result<Token, String> {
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

    async fn send_notice(&self, range: Range, suspect: &Suspect) {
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
    quarantine
        .cluster
        .get_or_init(|| Arc::<Cluster>::downgrade(&cluster));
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
