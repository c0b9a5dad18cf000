//! Has another voter lead before this one ends, so that nobody has to miss it first.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::storage::RaftStateMachine;
use openraft::{AsyncRuntime, Raft, RaftTypeConfig};

/// If this voter leads, has the one take over that knows most, and waits for that, but not longer than `limit`.
pub async fn hand_over<C, M>(raft: &Raft<C, M>, limit: Duration)
where
    C: RaftTypeConfig<NodeId = u64>,
    M: RaftStateMachine<C>,
{
    let metrics = raft.metrics().borrow_watched().clone();
    let me = metrics.id;
    if metrics.current_leader != Some(me) {
        return;
    }
    let membership = metrics.membership_config.membership();
    let voters: BTreeSet<u64> = membership.voter_ids().collect();
    let others = metrics.replication.iter().flatten();
    let others = others.filter(|(id, _)| **id != me && voters.contains(id));
    let Some((next, _)) = others.max_by(|(_, one), (_, other)| one.cmp(other)) else {
        return;
    };
    // If it has ended, nobody waits for it.
    let _ = raft.trigger().transfer_leader(*next).await;
    let mut server = raft.server_metrics();
    let other_leads = async {
        // Until one was elected: that may need the vote of this one.
        while server
            .borrow_watched()
            .current_leader
            .is_none_or(|leader| leader == me)
        {
            if server.changed().await.is_err() {
                return;
            }
        }
    };
    let _ = C::AsyncRuntime::timeout(limit, other_leads).await;
}
