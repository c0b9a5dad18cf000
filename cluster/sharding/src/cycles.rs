//! Breaks deadlocks of entities on different nodes that ask each other in their handlers.
//!
//! A node sends nothing unless one of its handlers has waited for ten seconds. It then collects
//! the long waits of all members, and [`WaitScope`] decides whether one of its own asks must fail.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use treewarden_base::join::join_all;
use treewarden_cluster::Node;
use treewarden_cluster::internal::Server;
use treewarden_cluster::remote::{Lane, RemoteMessage};
use treewarden_entities::internal::{LongWait, WaitScope};
use treewarden_runtime::{Failure, Reply};
use treewarden_supervisor::{Child, TaskContext};

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The most waits in one reply, which keeps the reply at about 40 KiB.
const WAITS_MAX: usize = 2048;

/// Asks a node for its long waits.
#[derive(Serialize, Deserialize)]
struct ListWaits(Reply<Vec<LongWait>>);

impl RemoteMessage for ListWaits {
    const NAME: &'static str = "treewarden/waits";
    const VERSION: u32 = 1;
}

/// Returns the part of the cluster's wait-for graph that is on this node.
pub(crate) fn scope(node: &Node) -> WaitScope {
    WaitScope::new(&node.id().to_string())
}

/// Returns the child that reports and checks the waits of the sharding with this name.
pub(crate) fn child(node: Arc<Node>, name: &str) -> Child {
    let target = format!("sharding/{name}/$waits");
    let name = format!("sharding/{name}/cycles");
    Child::task("$cycles", move |cx| {
        run(cx, node.clone(), name.clone(), target.clone())
    })
}

async fn run(
    cx: TaskContext,
    node: Arc<Node>,
    name: String,
    target: String,
) -> Result<(), Failure> {
    let served = node.clone();
    let server = Server::new(move |ListWaits(reply)| reply.send(long_waits(&served)));
    let _serving = server.expose(&node, &name, &target)?;
    cx.ready();
    let checking = async {
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            check(&node, &target).await;
        }
    };
    tokio::select! {
        biased;
        () = cx.cancelled() => Ok(()),
        never = checking => never,
    }
}

fn long_waits(node: &Node) -> Vec<LongWait> {
    let mut waits = scope(node).long_waits();
    waits.truncate(WAITS_MAX);
    waits
}

async fn check(node: &Node, target: &str) {
    let began = Instant::now();
    let own = long_waits(node);
    if own.is_empty() {
        return;
    }
    let mut members = node.members();
    members.retain(|member| member.id != node.id() && member.state.is_reachable());
    let reports = members.iter().map(async |member| {
        let remote = node.remote(&member.id, target).on(Lane::Control);
        let report = remote.ask(ListWaits).timeout(WaitScope::COLLECT_WITHIN / 2);
        report.await.unwrap_or_default()
    });
    let others = join_all(reports).await;
    // After a pause of this process, the reports may not describe the same moment.
    if began.elapsed() < WaitScope::COLLECT_WITHIN {
        scope(node).break_cycles(&own, &others);
    }
}
