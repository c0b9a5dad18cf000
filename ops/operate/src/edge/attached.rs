//! Connects an edge to the metrics and the readiness of a system.

use std::sync::{Arc, atomic::Ordering::Relaxed};

use treewarden_runtime::{HealthProblem, MetricFamily, System};

use super::{Edge, clients::Meters, limits::Reason, presence::Presence};
use crate::{Operate, Outcome};

impl Operate {
    /// Creates an edge whose [requests](Operate::requests) are counted under the name `service`.
    ///
    /// The node becomes unready when the edge starts to shut down.
    #[must_use]
    pub fn edge(&self, service: &str) -> Edge {
        let requests = self.requests(service);
        let operate = self.clone();
        let mut edge = Edge::new()
            .on_answer(move |status, took| requests.record(Outcome::of_status(status), took));
        edge.presence = Arc::new(Presence::new(move |leaves| operate.edge_leaves(leaves)));
        register(self.system(), service, &edge.shared.clients.meters);
        edge
    }
}

fn register(system: &System, service: &str, meters: &Arc<Meters>) {
    let weak = Arc::downgrade(meters);
    let component = format!("http/{service}");
    system.health().add(move || {
        let problem = weak.upgrade()?.is_full.load(Relaxed).then(|| {
            HealthProblem::degraded(&*component, "the HTTP server is at its connection limit")
                .with_detail("add nodes, or raise the limits on connections and file descriptors")
        });
        Some(problem.into_iter().collect())
    });
    let weak = Arc::downgrade(meters);
    let service = service.to_owned();
    system.metrics().add(move || {
        let meters = weak.upgrade()?;
        let service = || ("service", service.clone().into());
        let open = MetricFamily::gauge("http_connections", "Open HTTP connections.")
            .sample([service()], meters.open.load(Relaxed) as f64);
        let mut closed = MetricFamily::counter(
            "http_connections_closed_total",
            "HTTP connections that the server has closed early.",
        );
        for reason in Reason::ALL {
            let count = meters.closed[reason as usize].load(Relaxed);
            closed.push([service(), ("reason", reason.label().into())], count as f64);
        }
        Some(vec![open, closed])
    });
}
