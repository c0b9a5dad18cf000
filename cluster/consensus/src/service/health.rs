//! The health check of a voter.
//!
//! A node is ready once its voter is a member of the store and has caught up. A rolling
//! update therefore halts at the first voter that does not come back with its data. Losing contact
//! with the leader only degrades a node, because that can happen to all nodes at once.

use std::sync::Arc;

use treewarden_runtime::HealthProblem;

use super::handle::Consensus;
use super::voter::Voter;
use crate::engine::Role;

const COMPONENT: &str = "consensus";

/// Registers the check for as long as `consensus` exists.
pub(super) fn register(consensus: &Consensus) {
    let inner = Arc::downgrade(&consensus.inner);
    let timeout = consensus.timeout;
    consensus.inner.node.system().health().add(move || {
        let inner = inner.upgrade()?;
        let voter = Consensus { inner, timeout }.voter();
        Some(problem(voter.as_deref()).into_iter().collect::<Vec<_>>())
    });
}

fn problem(voter: Option<&Voter>) -> Option<HealthProblem> {
    let not_ready = |reason| HealthProblem::not_ready(COMPONENT, reason);
    let degraded = |reason| HealthProblem::degraded(COMPONENT, reason);
    let running = voter.map(|voter| (voter, voter.engine.status()));
    let Some((voter, status)) = running.filter(|(_, status)| status.role != Role::Stopped) else {
        return Some(not_ready("the voter is not running"));
    };
    if let Some(why) = voter.why_not_ready() {
        let reason = if voter.is_recovering() {
            "the voter is recovering from damaged files"
        } else {
            "the voter is not a member of the Raft store"
        };
        return Some(not_ready(reason).with_detail(why));
    }
    if !voter.engine.has_caught_up() {
        return Some(not_ready("the voter has not caught up with a leader"));
    }
    if !status.voters.contains_key(&voter.id) {
        return Some(not_ready("the voter is being added or has been removed"));
    }
    if let Some(disk) = status.disk {
        return Some(degraded("the voter cannot write its log to disk").with_detail(disk));
    }
    status.no_majority?;
    let detail = "without a majority of the voters, the Raft store accepts no write, and no work \
                  moves off a lost node; start the lost voters, or restore their network";
    Some(degraded("the voter cannot reach a majority").with_detail(detail))
}
