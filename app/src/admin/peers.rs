//! Collects the reports of the other nodes for this node's dashboard, and serves its own.
//!
//! Nothing is sent unless a dashboard or `treewarden top` is open.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage};
use treewarden_operate::Operate;
use treewarden_operate::internal::{PEER_TIMEOUT, PEERS, PeerReply, node_report};
use treewarden_runtime::{Action, Actor, ActorRef, Context, Failure, Reply, System};
use treewarden_sharding::Sharding;
use treewarden_supervisor::Child;

use super::entity::OwnerOf;
use crate::App;

/// A node without a server counts each request as misdirected, and 120 of them a minute degrade its
/// health. It is asked again after this time for each peer, because all of them may be asking.
const UNSERVED_FOR: Duration = Duration::from_secs(3);

/// Requests the receiver's report, as JSON.
#[derive(Serialize, Deserialize)]
struct ReadReport(Reply<String>);

impl RemoteMessage for ReadReport {
    const NAME: &'static str = "treewarden/app/report";
    const VERSION: u32 = 1;
}

/// It attaches at the first request, in case the program serves no dashboard on this node.
struct Server(System, Option<Operate>);

impl Actor for Server {
    type Msg = ReadReport;
    type Error = Infallible;

    async fn handle(&mut self, read: ReadReport, _: &mut Context<Self>) -> Result<(), Infallible> {
        let operate = self
            .1
            .get_or_insert_with(|| Operate::attach(&self.0))
            .clone();
        // A panic in the program's metrics fails only this request.
        if let Ok(report) = tokio::spawn(node_report(operate)).await {
            read.0.send(report);
        }
        Ok(())
    }
}

struct Peers {
    node: Arc<Node>,
    sharding: Sharding,
    /// The name of the server, and the path of the action.
    name: String,
    /// The nodes that had no server, and when.
    unserved: Mutex<Vec<(NodeId, Instant)>>,
}

/// Withdraws and stops the server when it is dropped.
struct Serving(Arc<Peers>, ActorRef<ReadReport>);

impl Drop for Serving {
    fn drop(&mut self) {
        self.0.node.withdraw(&self.0.name);
        self.1.kill();
    }
}

/// Returns `None` in a single process.
pub(super) fn install(app: &mut App) -> Option<OwnerOf> {
    let cluster = app.deployment.cluster()?;
    let peers = Arc::new(Peers {
        node: cluster.node.clone(),
        sharding: cluster.sharding.clone(),
        name: format!("app/{}/reports", app.shared.name),
        unserved: Mutex::default(),
    });
    let [offered, weak] = [(); 2].map(|()| Arc::downgrade(&peers));
    app.system().actions().add(move || {
        let (path, peers) = (offered.upgrade()?.name.clone(), offered.clone());
        let action = Action::new(path, PEERS, "", move |_| collect(peers.clone()));
        Some(vec![action.for_programs()])
    });
    app.supervise(Child::task("$reports", move |cx| {
        let peers = peers.clone();
        async move {
            let server = Server(cx.system().clone(), None);
            let server = treewarden_cluster::internal::spawn(cx.system(), &peers.name, server);
            let serving = Serving(peers, server);
            serving.0.node.expose(&serving.0.name, &serving.1)?;
            cx.ready();
            cx.cancelled().await;
            Ok::<_, Failure>(())
        }
    }));
    Some(Arc::new(move |range| {
        let owner = weak.upgrade()?.sharding.locate(&range.key()).owner?;
        Some(owner.to_string())
    }))
}

async fn collect(peers: Weak<Peers>) -> Result<String, Failure> {
    let peers = peers
        .upgrade()
        .ok_or_else(|| Failure::msg("the service has stopped"))?;
    let mut members = peers.node.members();
    members.retain(|member| member.state.is_reachable());
    let pause = UNSERVED_FOR * members.len() as u32;
    peers
        .unserved
        .locked()
        .retain(|(_, at)| at.elapsed() < pause);
    let replies = join_all(members.iter().map(|member| peers.ask(&member.id))).await;
    let names = members.iter().map(|member| member.id.name.to_string());
    Ok(serde_json::to_string(&BTreeMap::from_iter(
        names.zip(replies),
    ))?)
}

impl Peers {
    async fn ask(&self, peer: &NodeId) -> PeerReply {
        if self.unserved.locked().iter().any(|(id, _)| id == peer) {
            return PeerReply::Unserved;
        }
        let server = self.node.remote(peer, &self.name);
        match server.ask(ReadReport).timeout(PEER_TIMEOUT).await {
            Ok(report) => PeerReply::Report(report),
            Err(RemoteAskError::NotOpened(_)) => {
                self.unserved.locked().push((peer.clone(), Instant::now()));
                PeerReply::Unserved
            }
            Err(error) => PeerReply::Failed(error.to_string()),
        }
    }
}
