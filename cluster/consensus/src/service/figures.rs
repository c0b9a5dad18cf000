//! Metrics of a voter: read when somebody asks.

use std::sync::Arc;

use treewarden_runtime::MetricFamily;

use super::handle::Consensus;
use crate::engine::Role;

/// Shows them for as long as the part exists.
pub(super) fn show(consensus: &Consensus) {
    let (inner, timeout) = (Arc::downgrade(&consensus.inner), consensus.timeout);
    consensus.inner.node.system().metrics().add(move || {
        let voter = Consensus {
            inner: inner.upgrade()?,
            timeout,
        }
        .voter();
        let status = voter.map(|voter| voter.engine.status());
        let working = status.filter(|status| {
            status.leader.is_some() && status.no_majority.is_none() && status.disk.is_none()
        });
        let role = working.map(|status| status.role);
        let gauge = |name: &'static str, help, is_so: bool| {
            MetricFamily::gauge(name, help).sample([], is_so.into())
        };
        Some(vec![
            gauge(
                "consensus_voting",
                "1 while this voter is part of a majority that has a leader.",
                matches!(role, Some(Role::Leader | Role::Follower)),
            ),
            gauge(
                "consensus_leading",
                "1 while this voter leads.",
                role == Some(Role::Leader),
            ),
        ])
    });
}
