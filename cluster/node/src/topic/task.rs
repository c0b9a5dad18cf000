//! The tasks of a [`Hub`]: one that follows the members and reports gaps, and one for each session.

use std::{collections::BTreeMap, pin::pin, sync::Arc, time::Duration};

use tokio::{
    task::coop::consume_budget,
    time::{sleep, timeout},
};
use treewarden_base::sync::MutexExt;

use super::{
    audience::Reach,
    hub::Hub,
    sessions::Round,
    wire::{ANNOUNCEMENTS, Announcement, Applied, WireDemand},
};
use crate::{
    agent::Events,
    membership::{MemberInfo, NodeId},
    remote::{Lane, OpenRefusal, RemoteAskError},
};

/// The interval at which the members are checked without an event.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The least time between two notices to all subscribers, each of which may then fetch a state.
const NOTICE_INTERVAL: Duration = Duration::from_secs(1);

const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// The number of stall timeouts for which the first notice of a subscriber waits for a response.
const RESPONSE_STALLS: u32 = 4;

/// The most topics in an announcement, and a number that fits into the smallest message limit.
const BATCH: usize = 1024;
const BATCH_MIN: usize = 16;

impl Hub {
    /// Begins the sessions with all members, unless that has been done.
    pub(super) fn begin_sessions(self: &Arc<Self>) {
        self.first_use.call_once(|| {
            self.begin_following();
            self.observe_sessions();
        });
    }

    pub(super) fn begin_following(self: &Arc<Self>) {
        self.first_task.call_once(|| {
            let (hub, events) = (self.clone(), self.agent.subscribe());
            self.detach(async move {
                tokio::select! {
                    biased;
                    () = hub.follow_members(events) => {}
                    () = hub.report_gaps() => {}
                }

                // Subscribers can outlive the node, and get no message of other nodes from now on.
                hub.resync_all().await;
            });
        });
    }

    /// Runs until the node stops.
    async fn follow_members(self: &Arc<Self>, mut events: Events) {
        while !self.agent.has_stopped() {
            self.observe_audiences();
            if self.first_use.is_completed() {
                self.observe_sessions();
            }
            if let Ok(None) = timeout(CHECK_INTERVAL, events.next()).await {
                break;
            }
            events.skip_waiting();
        }

        // The audiences stay, so that a publisher learns which nodes miss its message.
        for audience in self.audiences.locked().by_node.values() {
            audience.reach.send_replace(Reach::Gone);
        }
        self.with_sessions(|sessions| sessions.observe(self.agent.id(), BTreeMap::new()));
        self.changed.send_replace(());
    }

    /// Returns whether a node can get messages.
    pub(super) fn reach_of(&self, node: &NodeId) -> Reach {
        let member = self.agent.member(node.name.as_str());
        match member.filter(|member| member.id == *node && !member.state.is_down()) {
            Some(member) if member.state.is_reachable() && !is_cut_off(&member) => Reach::Reachable,
            Some(_) => Reach::Unreachable,
            None => Reach::Gone,
        }
    }

    fn observe_audiences(&self) {
        self.audiences.locked().by_node.retain(|node, audience| {
            let reach = self.reach_of(node);
            audience.reach.send_replace(reach);
            reach != Reach::Gone
        });
    }

    fn observe_sessions(self: &Arc<Self>) {
        let Some(links) = self.links.upgrade().filter(|_| !self.agent.has_stopped()) else {
            return;
        };

        // The work of a node that is cut off moves away, as if that node were down.
        let members = self.agent.members().into_iter().filter(|member| {
            !member.state.is_down() && !is_cut_off(member) && links.has_links(&member.id)
        });
        let members = members.map(|member| (member.id, member.state.is_reachable()));
        let (me, members) = (self.agent.id(), members.collect());

        for (number, node) in self.with_sessions(|sessions| sessions.observe(me.clone(), members)) {
            self.detach(self.clone().run_session(number, me.clone(), node));
        }
        self.changed.send_replace(());
    }

    async fn report_gaps(self: &Arc<Self>) {
        loop {
            self.gap_found.notified().await;
            let has_gap = std::mem::take(&mut self.subscribed.locked().sessions.has_gap);
            if has_gap {
                self.resync_all().await;
                sleep(NOTICE_INTERVAL).await;
            }
        }
    }

    async fn resync_all(self: &Arc<Self>) {
        let topics = Vec::from_iter(self.subscribed.locked().topics.keys().cloned());
        for topic in topics {
            self.resync(&topic);
            consume_budget().await;
        }
    }

    /// Announces the changes of the topics to a node, until the session ends.
    async fn run_session(self: Arc<Self>, number: u64, me: NodeId, node: NodeId) {
        let mut changed = self.changed.subscribe();
        let mut batch = BATCH;
        let mut has_warned = false;
        while self.subscribed.locked().sessions.has(number) {
            let round = self.subscribed.locked().sessions.take_round(number);
            let Some(mut round) = round else {
                let _ = changed.changed().await;
                continue;
            };

            match self.announce(number, (&me, &node), &round, batch).await {
                Ok(Applied::Yes { has_published }) => {
                    batch = BATCH;
                    self.with_sessions(|sessions| sessions.confirm(number, &round, has_published));
                    continue;
                }
                Ok(Applied::UnknownSender) => round.topics = None,
                Err(RemoteAskError::NotOpened(OpenRefusal::UnknownTarget)) if !has_warned => {
                    has_warned = true;
                    tracing::warn!(
                        %node,
                        "another node refuses this node's topics, so no message passes between the \
                         two; all nodes must be upgraded"
                    );
                }
                // The error does not always reveal that the message was too large.
                Err(_) => batch = BATCH_MIN,
            }
            self.with_sessions(|sessions| sessions.retry(number, round));
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Sends a round in batches, each with the demands at the time when it is sent.
    async fn announce(
        &self,
        session: u64,
        (me, node): (&NodeId, &NodeId),
        round: &Round,
        batch: usize,
    ) -> Result<Applied, RemoteAskError> {
        let links = self.links.upgrade().ok_or(RemoteAskError::ShutDown)?;
        let there = links.remote(node, ANNOUNCEMENTS).on(Lane::Control);
        drop(links);

        let mut starts_over = round.topics.is_none();
        let mut names = match &round.topics {
            Some(topics) => Vec::from_iter(topics.iter().cloned()),
            None => Vec::from_iter(self.subscribed.locked().topics.keys().cloned()),
        };
        loop {
            let topics = {
                let subscribed = self.subscribed.locked();
                let names = names.drain(names.len().saturating_sub(batch)..);
                Vec::from_iter(
                    names.map(|name| (name.to_string(), subscribed.demand(&name).map(WireDemand))),
                )
            };
            let asking = there.ask(move |reply| Announcement {
                from: me.clone(),
                session,
                starts_over,
                topics,
                reply,
            });

            let mut asking = pin!(asking.run());
            let limit = RESPONSE_STALLS * self.limits.stall_timeout;
            let applied = match timeout(limit, &mut asking).await {
                Ok(applied) => applied?,
                Err(_) => {
                    self.with_sessions(|sessions| sessions.note_overdue(session));
                    asking.await?
                }
            };
            if names.is_empty() || matches!(applied, Applied::UnknownSender) {
                return Ok(applied);
            }
            starts_over = false;
        }
    }
}

fn is_cut_off(member: &MemberInfo) -> bool {
    member.record.metadata.is_cut_off()
}
