//! The voters and the leader, for the dashboard.

use std::future::ready;
use std::sync::Arc;

use treewarden_runtime::Action;

use super::handle::Consensus;

/// Registers the action `overview` for as long as `consensus` exists. It returns one line for each
/// voter, with its name and its role separated by a tab.
pub(super) fn register(consensus: &Consensus) {
    let inner = Arc::downgrade(&consensus.inner);
    let timeout = consensus.timeout;
    consensus.inner.node.system().actions().add(move || {
        inner.upgrade()?;
        let inner = inner.clone();
        let overview = Action::new("consensus", "overview", "", move |_| {
            let consensus = inner.upgrade().map(|inner| Consensus { inner, timeout });
            ready(Ok(consensus
                .and_then(|consensus| lines(&consensus))
                .unwrap_or_default()))
        });
        Some(vec![overview.for_programs()])
    });
}

fn lines(consensus: &Consensus) -> Option<String> {
    let status = consensus.voter()?.engine.status();
    let leader = status.leader.filter(|_| status.no_majority.is_none());
    let lines = status.voters.iter().map(|(id, name)| {
        let is_leader = Some(*id) == leader;
        format!("{name}\t{}\n", if is_leader { "leader" } else { "voter" })
    });
    Some(lines.collect())
}
