//! An edge that tells its system what it sees.

use std::sync::Arc;

use super::{Edge, presence::Presence};
use crate::{Operate, Outcome};

impl Operate {
    /// An edge whose requests are counted as those of `service` ([`Operate::requests`]), and with which the node retires: when the edge begins to
    /// leave, `/readyz` says so.
    #[must_use]
    pub fn edge(&self, service: &str) -> Edge {
        let (requests, operate) = (self.requests(service), self.clone());
        let mut edge = Edge::new()
            .on_answer(move |status, took| requests.note(Outcome::of_status(status), took));
        edge.presence = Arc::new(Presence::new(move |leaves| operate.edge_leaves(leaves)));
        edge
    }
}
