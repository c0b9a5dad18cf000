//! Breaks deadlocks of entities on different nodes that ask each other in their handlers.
//!
//! A node sends nothing unless one of its handlers has waited for ten seconds. It then collects
//! the long waits of all members, and [`WaitScope`] decides whether one of its own asks must fail.
//! Nodes of earlier releases do not reply, so a cycle through such a node is not found.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use tokio::time::Instant;
use treewarden_cluster::Node;
use treewarden_cluster::remote::{Lane, RemoteMessage};
use treewarden_entities::internal::{LongWait, WaitScope};
use treewarden_runtime::{Actor, Context, Failure, Reply};
use treewarden_supervisor::Child;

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
    Child::actor("$cycles", move |init| {
        let (node, target) = (node.clone(), target.clone());
        let exposed = node.expose(&target, &init.myself());
        let detector = exposed.map(|()| Detector {
            node,
            target,
            checks: JoinSet::new(),
        });
        async move { Ok(detector?) }
    })
}

struct Detector {
    node: Arc<Node>,
    target: String,
    /// The endless check. It is not a task of the actor, because a graceful stop waits for those.
    checks: JoinSet<()>,
}

impl Actor for Detector {
    type Msg = ListWaits;
    type Error = Failure;

    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        let (node, target) = (self.node.clone(), self.target.clone());
        let checking = async move {
            loop {
                tokio::time::sleep(CHECK_EVERY).await;
                check(&node, &target).await;
            }
        };
        self.checks.spawn(checking);
        Ok(())
    }

    async fn handle(&mut self, request: ListWaits, _: &mut Context<Self>) -> Result<(), Failure> {
        request.0.send(long_waits(&self.node));
        Ok(())
    }
}

impl Drop for Detector {
    fn drop(&mut self) {
        self.node.withdraw(&self.target);
    }
}

fn long_waits(node: &Node) -> Vec<LongWait> {
    let mut waits = scope(node).long_waits();
    waits.truncate(WAITS_MAX);
    waits
}

async fn check(node: &Node, target: &str) {
    let (began, own) = (Instant::now(), long_waits(node));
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
