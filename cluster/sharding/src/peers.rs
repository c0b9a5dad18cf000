//! Probes the owners of ranges, to find those that this node cannot reach.
//!
//! Membership does not detect a broken link between two nodes, because SWIM also probes through
//! third nodes. Each node therefore reports its unreachable peers to the coordinator, which
//! [moves ranges away](crate::allocator::BrokenLinks) from both ends of a broken link.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use treewarden_base::join::join_all;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, NodeName, State};
use treewarden_cluster::remote::RemoteAskError;
use treewarden_runtime::MessageContext;

use crate::Sharding;
use crate::control::Control;
use crate::shared::Shared;

/// The most healthy owners in one round. Those of a larger cluster take turns.
pub(crate) const PROBES_MAX: usize = treewarden_cluster::NEIGHBORS;
/// The time between two rounds, and the timeout of each probe.
const INTERVAL: Duration = Duration::from_secs(1);
/// The number of consecutive failed probes after which a node is reported as unreachable.
const UNREACHABLE_AFTER: u32 = 3;
/// The number after which the messages in flight to that node count as lost.
const DISCONNECTED_AFTER: u32 = 8;

/// The number of consecutive failed probes of each node whose latest probe has failed.
#[derive(Default)]
pub(crate) struct Peers(watch::Sender<BTreeMap<NodeId, u32>>);

impl Peers {
    /// Returns the nodes that do not respond to this node, although membership has not lost them.
    pub(crate) fn unreachable(&self, node: &Node) -> BTreeSet<NodeName> {
        let failures = self.0.borrow().clone();
        let is_unreachable = |(peer, count): &(NodeId, u32)| {
            *count >= UNREACHABLE_AFTER
                && node.member(peer.name.as_str()).is_some_and(|member| {
                    member.id == *peer && matches!(member.state, State::Alive | State::Suspect)
                })
        };
        let unreachable = failures.into_iter().filter(is_unreachable);
        unreachable.map(|(peer, _)| peer.name).collect()
    }

    /// Waits until `peer` has failed so many probes that no task should wait for it any longer.
    pub(crate) async fn until_disconnected(&self, peer: &NodeId) {
        let is_disconnected =
            |failures: &BTreeMap<NodeId, u32>| failures.get(peer) >= Some(&DISCONNECTED_AFTER);
        // The sender outlives this call.
        let _ = self.0.subscribe().wait_for(is_disconnected).await;
    }

    pub(crate) fn clear(&self) {
        self.0.send_replace(BTreeMap::new());
    }
}

impl Sharding {
    /// Returns the owners that do not respond to this node, although membership has not lost them.
    /// Not part of the public API.
    #[doc(hidden)]
    pub fn unreachable_peers(&self) -> BTreeSet<NodeName> {
        let state = &self.shared.state;
        state.peers.unreachable(&state.node)
    }

    /// Returns whether a node responds to one probe over a link. Not part of the public API.
    #[doc(hidden)]
    pub fn reaches(&self, peer: &NodeId) -> Pin<Box<dyn Future<Output = bool> + Send>> {
        let control = self.shared.state.control(peer);
        Box::pin(async move {
            let than = u64::MAX;
            let ask = control.ask(|reply| Control::Newer { than, reply });
            let replied = ask.context(MessageContext::new()).timeout(INTERVAL).await;
            matches!(replied, Ok(_) | Err(RemoteAskError::NotOpened(_)))
        })
    }
}

/// Probes the owners of ranges in turn, and in each round all nodes that have failed their latest
/// probe.
pub(crate) async fn probe(shared: &Shared) {
    let state = &shared.state;
    let mut last_probed = state.name.clone();

    loop {
        let next_round = Instant::now() + INTERVAL;
        let owners = state.table().nodes();
        let previous_failures = state.peers.0.borrow().clone();
        let mut members = state.node.members();
        // A node that has failed a probe is still probed after it has lost its ranges. Otherwise it
        // would count as reachable again while its link is still broken.
        members.retain(|member| {
            !matches!(member.state, State::Down(_))
                && (owners.contains(&member.id) || previous_failures.contains_key(&member.id))
        });

        // The order starts after the last node of the previous round, and wraps around.
        members.sort_by_key(|member| (member.id.name <= last_probed, member.id.name.clone()));
        let (failed, mut members): (Vec<_>, Vec<_>) = members
            .into_iter()
            .partition(|member| previous_failures.contains_key(&member.id));
        members.truncate(PROBES_MAX);

        // Taking turns would keep every link open. A node that closes links also relays around a
        // broken one, so it only needs to learn whether it has lost all owners.
        last_probed = match members.last() {
            Some(member) if !state.node.links().closes_unused() => member.id.name.clone(),
            _ => state.name.clone(),
        };
        members.extend(failed);

        let previous_failures = &previous_failures;
        let probes = members.into_iter().map(|member| async move {
            // The probe also fetches the assignment, if that node has a newer one.
            match shared.fetch_table(&member.id, INTERVAL).await {
                // A refusal is also a response, so the link works.
                Ok(()) | Err(RemoteAskError::NotOpened(_)) => None,
                Err(_) => {
                    let count = previous_failures.get(&member.id).copied().unwrap_or(0);
                    Some((member.id, count.saturating_add(1)))
                }
            }
        });

        // The map is replaced as a whole, so one response resets the count of a node.
        let failures = join_all(probes).await.into_iter().flatten().collect();
        state.peers.0.send_replace(failures);
        sleep_until(next_round).await;
    }
}
