//! Collects the reports of the other nodes for this node's dashboard, and serves its own.
//!
//! Nothing is sent unless a dashboard or `treewarden top` is open.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::internal::Server;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::RemoteAskError;
use treewarden_operate::Operate;
use treewarden_operate::internal::{PEER_TIMEOUT, PEERS, PeerReply, node_report};
use treewarden_runtime::{Action, Failure, System};
use treewarden_supervisor::Child;

use super::peers::Peers;
use crate::protocol::ReadReport;

/// A node without a server counts each request as misdirected, and 120 of them a minute degrade its
/// health. It is asked again after this time for each peer, because all of them may be asking.
const UNSERVED_FOR: Duration = Duration::from_secs(3);

fn server(system: System) -> Server<ReadReport> {
    // It attaches at the first request, in case the program serves no dashboard on this node.
    let mut attached = None;
    Server::waiting(move |ReadReport(reply)| {
        let operate = attached
            .get_or_insert_with(|| Operate::attach(&system))
            .clone();
        Box::pin(async move {
            // A panic in the program's metrics fails only this request.
            if let Ok(report) = task::spawn(node_report(operate)).await {
                reply.send(report);
            }
        })
    })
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
        let path = offered.upgrade()?.name.clone();
        let reports = offered.clone();
        let action = Action::new(path, PEERS, "", move |_| collect(reports.clone()));
        Some(vec![action.for_programs()])
    });
    Child::task("$reports", move |cx| {
        let reports = reports.clone();
        async move {
            let name = &reports.name;
            let _serving = server(cx.system().clone()).expose(&reports.peers.node, name, name)?;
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
