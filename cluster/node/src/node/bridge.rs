//! What the links are told by membership: where others are, and what becomes of them.
//!
//! | membership | links |
//! |---|---|
//! | a member is unreachable | monitors of its actors are told; links decide for themselves whether they still work |
//! | a member is down, or has a newer boot | its links end, references to that boot err for ever, it is refused if it calls |
//! | this node is down, and comes back under a new boot | all its links end; new ones are of the new boot |
//!
//! Links hear of events and believe the present view. Whoever missed events compares with it, and an event that comes late changes nothing
//! that is newer.

use std::{net::SocketAddr, sync::Weak};

use super::Inner;
use crate::{
    agent::{AgentHandle, Events},
    membership::{Event, NodeId, State},
    remote::{Directory, Links, Location},
};

/// The members as a directory for links.
pub(super) struct Members {
    pub(super) agent: AgentHandle,
    pub(super) local_addr: SocketAddr,
}

impl Directory for Members {
    fn locate(&self, node: &NodeId) -> Location {
        let me = self.agent.id();
        if *node == me {
            return Location::At(self.local_addr);
        }
        if node.name == me.name {
            // Another boot of this very node.
            return Location::Down;
        }
        let Some(member) = self.agent.member(node.name.as_str()) else {
            return Location::Unknown;
        };
        match member.id.boot.cmp(&node.boot) {
            // What is asked about is news here.
            std::cmp::Ordering::Less => Location::Unknown,
            std::cmp::Ordering::Greater => Location::Down,
            std::cmp::Ordering::Equal if member.state.is_down() => Location::Down,
            std::cmp::Ordering::Equal => match member.record.metadata.stream_addr {
                Some(addr) => Location::At(addr),
                None => Location::Unknown,
            },
        }
    }
}

/// Tells the links what membership finds out, until either ends.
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

/// Tells the links of one event, and before it what those would have told that were missed.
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
        // By now it may go on under a later one.
        Event::Rejoined { .. } => links.begin_boot(agent.id()),
        _ => {}
    }
}

/// Looks at the hosts of members that come under suspicion, so that nobody waits for a process that has ended. Until either ends.
pub(super) async fn look_at_suspects(node: Weak<Inner>, mut events: Events) {
    while let Some(event) = events.next().await {
        let Some(node) = node.upgrade() else {
            return;
        };
        if let Event::MemberSuspected { id, .. } = event {
            let agent = node.agent.clone();
            tokio::spawn(async move { agent.look_whether_gone(id).await });
        }
    }
}

/// Tells the links what events would have told that were missed.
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
    async fn after_missed_events_the_links_are_of_the_present_boot() {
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
            // As they are when the event of the last rejoin is among those that were missed.
            node.inner.links.begin_boot(earlier(1));
            tell(&node.inner.links, &node.inner.agent, left, true);
            assert_eq!(links.id(), node.id());
        }
        node.shutdown().await;
    }
}
