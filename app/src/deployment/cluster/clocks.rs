//! Reports the differences between the wall clocks of a cluster's nodes.
//!
//! No guarantee depends on these clocks, but a timer that moves between two nodes is early or late
//! by their difference, and a node with a wrong date may reject valid certificates.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::clock::wall_clock;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::internal::Server;
use treewarden_cluster::membership::NodeId;
use treewarden_runtime::{Failure, HealthProblem, MetricFamily, System};
use treewarden_supervisor::{Child, TaskContext};

use super::peers::Peers;
use crate::base::{add_check, add_metrics};
use crate::protocol::ReadClock;

const MEASURE_EVERY: Duration = Duration::from_secs(10);
/// A larger difference in seconds degrades health.
const OFFSET_MAX: f64 = 2.0;

/// How many seconds the clock of each other node is ahead of this node's.
type Offsets = BTreeMap<String, f64>;

struct Clocks {
    peers: Arc<Peers>,
    /// The name of the server and of the health component.
    name: String,
    offsets: Mutex<Offsets>,
}

/// Adds the metric and the health check, and returns the child that measures.
pub(super) fn child(system: &System, peers: Arc<Peers>) -> Child {
    let clocks = Arc::new(Clocks {
        name: format!("app/{}/clocks", peers.app),
        peers,
        offsets: Mutex::default(),
    });
    add_check(system, &clocks, |clocks| {
        problem(&clocks.name, &clocks.offsets.locked())
            .into_iter()
            .collect::<Vec<_>>()
    });
    add_metrics(system, &clocks, |clocks| {
        let name = &clocks.peers.app;
        let help = "How far the wall clock of another node is at least ahead of this node's.";
        let mut family = MetricFamily::gauge("app_clock_offset_seconds", help);
        for (peer, offset) in &*clocks.offsets.locked() {
            let labels = [("app", name.clone().into()), ("peer", peer.clone().into())];
            family = family.sample(labels, *offset);
        }
        vec![family]
    });
    Child::task("$clocks", move |cx| clocks.clone().run(cx))
}

impl Clocks {
    async fn run(self: Arc<Self>, cx: TaskContext) -> Result<(), Failure> {
        let server = Server::new(|ReadClock(reply)| reply.send(wall_clock()));
        let _serving = server.expose(&self.peers.node, &self.name, &self.name)?;
        cx.ready();
        tokio::select! {
            () = cx.cancelled() => Ok(()),
            never = self.keep_measuring() => match never {},
        }
    }

    async fn keep_measuring(&self) -> Infallible {
        let mut was_wrong = false;
        loop {
            sleep(MEASURE_EVERY).await;
            let peers = self.peers.neighbors();
            let offsets = join_all(peers.iter().map(|peer| self.measure(&peer.id))).await;
            let offsets: Offsets = offsets.into_iter().flatten().collect();
            let problem = problem(&self.name, &offsets);
            if let Some(problem) = problem.as_ref().filter(|_| !was_wrong) {
                tracing::warn!(
                    target: "treewarden::app",
                    detail = problem.detail, "{}", problem.reason
                );
            }
            was_wrong = problem.is_some();
            *self.offsets.locked() = offsets;
        }
    }

    /// Returns `None` if the peer is unreachable, which sharding reports, or runs no app.
    async fn measure(&self, peer: &NodeId) -> Option<(String, f64)> {
        let started = Instant::now();
        let sent = wall_clock();
        let server = self.peers.node.remote(peer, &self.name);
        let read = server.ask(ReadClock).timeout(MEASURE_EVERY).await.ok()?;
        Some((
            peer.name.to_string(),
            least_offset(sent, started.elapsed(), read),
        ))
    }
}

/// Returns the part of a difference that the round trip cannot explain.
fn least_offset(sent: Duration, round_trip: Duration, read: Duration) -> f64 {
    read.as_secs_f64() - read.clamp(sent, sent + round_trip).as_secs_f64()
}

fn problem(component: &str, offsets: &Offsets) -> Option<HealthProblem> {
    let wrong = offsets
        .iter()
        .filter(|(_, offset)| offset.abs() > OFFSET_MAX);
    let describe = |(peer, offset): (&String, &f64)| {
        let direction = if *offset > 0.0 { "ahead" } else { "behind" };
        format!("{peer} is {:.0}s {direction}", offset.abs())
    };
    let wrong: Vec<String> = wrong.map(describe).collect();
    let suspect = match wrong.len() {
        0 => return None,
        _ if offsets.len() == 1 => "both nodes",
        count if count > offsets.len() / 2 => "this node",
        1 => "that node",
        _ => "those nodes",
    };
    let detail = format!(
        "{}; check the time synchronization of {suspect}",
        wrong.join(", ")
    );
    Some(HealthProblem::degraded(component, "the clocks of the nodes differ").with_detail(detail))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_reply_is_not_a_clock_difference() {
        let seconds = Duration::from_secs;
        let offset = |read| least_offset(seconds(100), seconds(8), seconds(read));
        assert_eq!([97, 100, 108, 111].map(offset), [-3.0, 0.0, 0.0, 3.0]);
    }

    #[test]
    fn problem_names_the_clock_that_differs_from_most() {
        let detail = |b, c| problem("", &[("b".into(), b), ("c".into(), c)].into())?.detail;
        assert_eq!(detail(1.0, -1.0), None);
        let one = "c is 60s ahead; check the time synchronization of that node";
        assert_eq!(detail(0.0, 60.0).unwrap(), one);
        assert!(detail(-60.0, -60.0).unwrap().ends_with("this node"));
    }
}
