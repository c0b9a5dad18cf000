//! [`Links`]: finds out which peers respond over a link. Gossip cannot tell, because it needs no TCP.
//!
//! A peer is probed until it has responded once. The sharding then probes a few neighbors.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Mutex;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::sleep;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::NodeId;
use treewarden_sharding::Sharding;

/// The time between a failed probe and the next round.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct Links {
    /// The reachable members whose latest probe has succeeded.
    reached: Mutex<BTreeSet<NodeId>>,
    doubt: Notify,
}

impl Links {
    pub(super) fn has_reached(&self, peer: &NodeId) -> bool {
        self.reached.locked().contains(peer)
    }

    /// Makes the next round include all peers.
    pub(super) fn probe_all(&self) {
        self.doubt.notify_one();
    }

    /// Notifies `news` of each change.
    pub(super) async fn run(&self, node: &Node, sharding: &Sharding, news: &Notify) -> Infallible {
        let mut events = node.events();
        let mut probes_all = false;
        loop {
            events.skip_waiting();
            let mut members = node.members();
            members.retain(|member| member.state.is_reachable());
            let probes = members.into_iter().map(|member| async move {
                let is_known = !probes_all && self.has_reached(&member.id);
                (is_known || sharding.reaches(&member.id).await).then_some(member.id)
            });
            let replies = join_all(probes).await;
            let has_failed = replies.contains(&None);
            let reached: BTreeSet<_> = replies.into_iter().flatten().collect();
            if std::mem::replace(&mut *self.reached.locked(), reached.clone()) != reached {
                news.notify_one();
            }
            probes_all = tokio::select! {
                biased;
                () = self.doubt.notified() => true,
                Some(_) = events.next() => false,
                () = sleep(RETRY_PAUSE), if has_failed => false,
            };
        }
    }
}
