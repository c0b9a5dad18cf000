//! Collects the reports of the other nodes for this node's dashboard, and serves its own.
//!
//! Nothing is sent unless a dashboard or `treewarden top` is open.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::RemoteAskError;
use treewarden_operate::Operate;
use treewarden_operate::internal::{PEER_TIMEOUT, PEERS, PeerReply, node_report};
use treewarden_runtime::{Action, Actor, Context, Failure, System};
use treewarden_supervisor::Child;

use super::peers::Peers;
use crate::protocol::ReadReport;

/// A node without a server counts each request as misdirected, and 120 of them a minute degrade its
/// health. It is asked again after this time for each peer, because all of them may be asking.
const UNSERVED_FOR: Duration = Duration::from_secs(3);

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

struct Reports {
    peers: Arc<Peers>,
    /// The name of the server, and the path of the action.
    name: String,
    /// The nodes that had no server, and when.
    unserved: Mutex<Vec<(NodeId, Instant)>>,
}

/// Adds the action that collects the reports, and returns the child that serves this node's.
pub(super) fn child(system: &System, peers: Arc<Peers>) -> Child {
    let reports = Arc::new(Reports {
        name: format!("app/{}/reports", peers.app),
        peers,
        unserved: Mutex::default(),
    });
    let offered = Arc::downgrade(&reports);
    system.actions().add(move || {
        let (path, reports) = (offered.upgrade()?.name.clone(), offered.clone());
        let action = Action::new(path, PEERS, "", move |_| collect(reports.clone()));
        Some(vec![action.for_programs()])
    });
    Child::task("$reports", move |cx| {
        let reports = reports.clone();
        async move {
            let server = Server(cx.system().clone(), None);
            let _exposed = reports.peers.expose(&reports.name, server)?;
            cx.ready();
            cx.cancelled().await;
            Ok::<_, Failure>(())
        }
    })
}

async fn collect(reports: Weak<Reports>) -> Result<String, Failure> {
    let reports = reports
        .upgrade()
        .ok_or_else(|| Failure::msg("the service has stopped"))?;
    let mut members = reports.peers.node.members();
    members.retain(|member| member.state.is_reachable());
    let pause = UNSERVED_FOR * members.len() as u32;
    reports
        .unserved
        .locked()
        .retain(|(_, at)| at.elapsed() < pause);
    let replies = join_all(members.iter().map(|member| reports.ask(&member.id))).await;
    let names = members.iter().map(|member| member.id.name.to_string());
    Ok(serde_json::to_string(&BTreeMap::from_iter(
        names.zip(replies),
    ))?)
}

impl Reports {
    async fn ask(&self, peer: &NodeId) -> PeerReply {
        if self.unserved.locked().iter().any(|(id, _)| id == peer) {
            return PeerReply::Unserved;
        }
        let server = self.peers.node.remote(peer, &self.name);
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
