//! Passes the addresses and states of members from membership to the links.
//!
//! - When a member becomes unreachable, the monitors of its actors are notified. Each link detects
//!   for itself whether it still works.
//! - When a member is down or has a newer boot, its links are closed. References to that boot fail
//!   permanently, and its connections are rejected.
//! - When a link breaks, the port of its node is checked, which detects a crash at once.
//! - When this node is down and rejoins, all its links are closed. New links use the new boot.
//!
//! Events notify the links, but the current view is authoritative. After missed events, the links
//! are reconciled with that view, and a late event never overrides newer state.

use std::{
    net::SocketAddr,
    sync::{Arc, Weak},
    time::Duration,
};

use tokio::time::sleep;
use treewarden_base::task;

use super::{Admission, Inner};
use crate::{
    NEIGHBORS,
    agent::{AgentHandle, Events},
    membership::{Event, MemberInfo, Metadata, NodeId, State},
    remote::{Directory, Links, Location},
};

/// The time in which a process that exits closes all its sockets.
const EXIT_TIME: Duration = Duration::from_millis(100);

/// The members as a directory for links.
pub(super) struct Members {
    pub(super) agent: AgentHandle,
    pub(super) local_addr: SocketAddr,
    pub(super) closes_unused_links: bool,
    /// False under an advisory policy. Leases then decide who serves, so an early suspicion speeds
    /// up no failover, and would only move work away from a node whose links are reset.
    pub(super) checks_broken_links: bool,
    pub(super) admission: Option<Arc<dyn Admission>>,
}

impl Directory for Members {
    fn locate(&self, node: &NodeId) -> Location {
        let me = self.agent.id();
        if *node == me {
            return Location::At(self.local_addr);
        }
        if node.name == me.name {
            // Another boot of this node.
            return Location::Down;
        }
        let Some(member) = self.agent.member(node.name.as_str()) else {
            return Location::Unknown;
        };
        match member.id.boot.cmp(&node.boot) {
            // The requested boot is newer than the one that this node knows.
            std::cmp::Ordering::Less => Location::Unknown,
            std::cmp::Ordering::Greater => Location::Down,
            std::cmp::Ordering::Equal if member.state.is_down() => Location::Down,
            std::cmp::Ordering::Equal if !self.admits(node) => Location::Unknown,
            std::cmp::Ordering::Equal => match member.record.metadata.stream_addr {
                Some(addr) => Location::At(addr),
                None => Location::Unknown,
            },
        }
    }

    fn admits(&self, node: &NodeId) -> bool {
        let admission = self.admission.as_ref();
        admission.is_none_or(|admission| *node == self.agent.id() || admission.admits(node))
    }

    fn note_broken_link(&self, node: &NodeId) {
        if !self.checks_broken_links {
            return;
        }

        let agent = self.agent.clone();
        let node = node.clone();
        task::detach(async move {
            // A process that exits closes its sockets one by one, so its port may still be open.
            agent.look_whether_gone(node.clone()).await;
            sleep(EXIT_TIME).await;
            agent.look_whether_gone(node).await;
        });
    }

    fn has_relays(&self) -> bool {
        true
    }

    fn closes_unused_links(&self) -> bool {
        let is_up = |member: &&MemberInfo| !member.state.is_down();
        self.closes_unused_links && self.agent.members().iter().filter(is_up).count() > NEIGHBORS
    }

    fn relays_to(&self, node: &NodeId) -> Vec<NodeId> {
        // SWIM probes through third nodes too, so none of them reaches an unreachable member.
        let target = self.agent.member(node.name.as_str());
        if !target.is_some_and(|member| member.state.is_reachable()) {
            return Vec::new();
        }
        let members = self.agent.members().into_iter();
        let relays =
            members.filter(|member| member.state.is_reachable() && member.id.name != node.name);
        relays.map(|relay| relay.id).collect()
    }
}

/// Forwards membership events to the links, until the node or the agent stops.
pub(super) async fn tell_links(node: Weak<Inner>, mut events: Events) {
    let mut missed = 0;
    while let Some(event) = events.next().await {
        let Some(node) = node.upgrade() else {
            return;
        };
        let has_missed_some = events.missed() > missed;
        missed = events.missed();
        tell(&node.links, &node.agent, event, has_missed_some);
    }
}

/// Forwards one event to the links. If events were missed, the links are reconciled first.
fn tell(links: &Links, agent: &AgentHandle, event: Event, has_missed_some: bool) {
    if has_missed_some {
        compare(links, agent);
    }
    match event {
        Event::MemberJoined(info) => links.node_superseded(&info.id),
        Event::MemberUnreachable { id, .. } => links.node_unreachable(&id),
        Event::MemberReachable { id } => links.node_reachable(&id),
        Event::MemberDown { id, .. } => links.node_down(&id),
        Event::SelfDown { .. } => links.break_all(),
        // The node may have rejoined again since this event, so use its current boot.
        Event::Rejoined { .. } => links.begin_boot(agent.id()),
        _ => {}
    }
}

/// Publishes this node's TCP address again whenever the program replaces the metadata without one.
/// Other nodes could open no further link to this one.
pub(super) fn keep_address(node: &Arc<Inner>) {
    let address = node.agent.metadata().stream_addr;
    let mut changes = node.agent.metadata_changes();
    let node = Arc::downgrade(node);
    task::detach(async move {
        while changes.changed().await.is_ok() {
            let Some(agent) = node.upgrade().map(|node| node.agent.clone()) else {
                return;
            };
            if agent.metadata().stream_addr.is_some() {
                continue;
            }

            let restore = |metadata: &mut Metadata| {
                metadata.stream_addr = metadata.stream_addr.or(address);
            };
            if let Err(error) = agent.change_metadata(restore).await {
                tracing::warn!(%error, "failed to publish this node's address with its new metadata");
                // The agent signals a refused change too.
                changes.mark_unchanged();
            }
        }
    });
}

/// Checks whether the hosts of suspected members refuse connections, which detects an exited
/// process early. Runs until the node or the agent stops.
pub(super) async fn look_at_suspects(node: Weak<Inner>, mut events: Events) {
    while let Some(event) = events.next().await {
        let Some(node) = node.upgrade() else {
            return;
        };
        if let Event::MemberSuspected { id, .. } = event {
            let agent = node.agent.clone();
            task::detach(async move { agent.look_whether_gone(id).await });
        }
    }
}

/// Reconciles the links with the current view, after events were missed.
fn compare(links: &Links, agent: &AgentHandle) {
    links.begin_boot(agent.id());
    if agent.state().is_down() {
        links.break_all();
    }
    for member in agent.members() {
        links.node_superseded(&member.id);
        match member.state {
            State::Alive | State::Suspect => links.node_reachable(&member.id),
            State::Unreachable => links.node_unreachable(&member.id),
            State::Down(_) => links.node_down(&member.id),
        }
    }
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::System;

    use super::*;
    use crate::{Node, NodeConfig, membership::BootUid, node::Key};

    #[tokio::test]
    async fn links_use_the_current_boot_after_missed_events() {
        let config = NodeConfig::new("test", "a")
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback();
        let node = Node::start(&System::new("a"), config).await.unwrap();
        let links = node.inner.links.weak().upgrade().unwrap();
        let earlier = |boot| NodeId {
            name: node.id().name,
            boot: BootUid(boot),
        };
        let late = Event::Rejoined { id: earlier(2) };
        for left in [Event::RejoinPossible, late] {
            // Simulate links that have missed the event of the last rejoin.
            node.inner.links.begin_boot(earlier(1));
            tell(&node.inner.links, &node.inner.agent, left, true);
            assert_eq!(links.id(), node.id());
        }
        node.shutdown().await;
    }
}
