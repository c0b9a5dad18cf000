//! The metrics of a voter, which are computed when they are read.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::MetricFamily;
use treewarden_supervisor::keys;

use super::handle::Consensus;
use crate::engine::Role;

/// How long damage is still reported after the recovery, which usually ends before the first
/// scrape.
const DAMAGE_REPORTED_FOR: Duration = Duration::from_secs(60 * 60);

/// Registers the metrics for as long as `consensus` exists.
pub(super) fn register(consensus: &Consensus) {
    let inner = Arc::downgrade(&consensus.inner);
    let timeout = consensus.timeout;
    consensus.inner.node.system().metrics().add(move || {
        // Returning `None` unregisters the metrics permanently.
        let inner = inner.upgrade()?;
        let recovered_at = *inner.recovered_at.locked();
        let voter = Consensus { inner, timeout }.voter();
        let is_recovering = voter.as_ref().is_some_and(|voter| voter.is_recovering());
        let was_damaged = recovered_at.is_some_and(|at| at.elapsed() < DAMAGE_REPORTED_FOR);

        // A voter keeps its role for a while after it has lost its majority or its disk has
        // stalled. The role counts only while the voter works, so that the gauges show such an
        // outage.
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
                keys::consensus::VOTING,
                "1 while this voter is part of a majority that has a leader.",
                matches!(role, Some(Role::Leader | Role::Follower)),
            ),
            gauge(
                "consensus_leading",
                "1 while this voter is the leader.",
                role == Some(Role::Leader),
            ),
            gauge(
                "consensus_recovering",
                "1 while this node is replacing its damaged voter.",
                is_recovering,
            ),
            gauge(
                keys::consensus::DAMAGED,
                "1 while this node is replacing its damaged voter, and for an hour afterwards.",
                is_recovering || was_damaged,
            ),
        ])
    });
}
