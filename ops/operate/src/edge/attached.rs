//! Connects an edge to the metrics and the readiness of a system.

use std::sync::Arc;

use super::{Edge, presence::Presence};
use crate::{Operate, Outcome};

impl Operate {
    /// Creates an edge whose [requests](Operate::requests) are counted under the name `service`.
    ///
    /// The node becomes unready when the edge starts to shut down.
    #[must_use]
    pub fn edge(&self, service: &str) -> Edge {
        let (requests, operate) = (self.requests(service), self.clone());
        let mut edge = Edge::new()
            .on_answer(move |status, took| requests.record(Outcome::of_status(status), took));
        edge.presence = Arc::new(Presence::new(move |leaves| operate.edge_leaves(leaves)));
        edge
    }
}
