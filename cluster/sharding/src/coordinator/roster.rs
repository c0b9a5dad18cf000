//! Polls the nodes for their status, without letting a slow or lost node delay the coordinator.
//!
//! A round waits only briefly. A request that is still unanswered stays open, and a later round
//! uses its reply, so a slow node still takes part in rebalancing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::time::{Instant, timeout_at};
use treewarden_cluster::membership::{NodeId, NodeName, State};
use treewarden_cluster::remote::RemoteAskError;
use treewarden_runtime::MessageContext;

use crate::allocator::{Availability, Member, Reports};
use crate::control::{Control, Status};
use crate::peers::PROBES_MAX;
use crate::shared::Shared;
use crate::state::NodeState;
use crate::table::Owner;

/// How long a round waits for the nodes.
const ROUND_TIMEOUT: Duration = Duration::from_millis(300);
/// How long it waits for a node that was silent in the previous round.
const SILENT_TIMEOUT: Duration = Duration::from_millis(50);
/// How long a request stays open.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// The longest time between two requests to a node that does not run this sharding. That node
/// counts each request as a misdirected message.
const ABSENT_INTERVAL_MAX: Duration = Duration::from_secs(5);

type Response = (NodeId, Result<Status, RemoteAskError>);

/// What the coordinator knows about the nodes.
#[derive(Default)]
pub(super) struct Roster {
    /// The latest status of each node that had a session.
    pub(super) members: BTreeMap<NodeName, Member>,
    /// The members that have not confirmed their session in the latest round.
    silent: BTreeSet<NodeName>,
    pub(super) reports: Reports,
    requests: FuturesUnordered<BoxFuture<'static, Response>>,
    /// The nodes with an open request.
    asked: BTreeSet<NodeId>,
    /// The nodes whose request has failed in the latest round.
    failed: BTreeSet<NodeId>,
    /// For each node without this sharding: since when, and the time of the next request.
    absent: BTreeMap<NodeId, (Instant, Instant)>,
}

impl Roster {
    /// Runs one round.
    pub(super) async fn poll(&mut self, shared: &Shared) {
        let state = &shared.state;
        // Each member counts as silent until it confirms its session in this round.
        let was_silent =
            std::mem::replace(&mut self.silent, self.members.keys().cloned().collect());
        self.failed.clear();

        // Replies that were too late for an earlier round count in this one.
        while let Some(Some(response)) = self.requests.next().now_or_never() {
            self.record(response);
        }

        let now = Instant::now();
        let mut deadlines = BTreeMap::new();
        for node in self.due(state, now) {
            // No reply is expected from a node whose link has recently closed.
            let wait = if state.has_closed(&node) {
                Duration::ZERO
            } else if was_silent.contains(&node.name) {
                SILENT_TIMEOUT
            } else {
                ROUND_TIMEOUT
            };
            deadlines.insert(node.clone(), now + wait);
            self.request(state, node);
        }

        // The wait ends at the latest deadline among the nodes that have not replied yet.
        while let Some(deadline) = deadlines.values().max()
            && let Ok(Some(response)) = timeout_at(*deadline, self.requests.next()).await
        {
            deadlines.remove(&response.0);
            self.record(response);
        }

        // This node is not among those that are asked, so it does locally what a status request
        // would do.
        let me = state.node.id();
        state.set_coordinator(me.clone());
        self.record((me, Ok(shared.status())));

        for name in &self.silent {
            if let Some(member) = self.members.get_mut(name) {
                // It keeps its ranges as long as its session lasts, and gets no new ones.
                member.availability = Availability::Cordoned;

                // An outdated report that it waits for a handoff would extend the deadline of the
                // move.
                member.awaited.clear();
            }
        }
    }

    /// Returns whether the node of `owner` has just reported that session or a later one.
    pub(super) fn has_confirmed(&self, owner: &Owner) -> bool {
        let member = self.members.get(&owner.node.name);
        member.is_some_and(|member| member.owner.session >= owner.session)
            && !self.silent.contains(&owner.node.name)
    }

    /// Returns whether a member has failed to confirm its session in the latest round.
    pub(super) fn is_silent(&self, name: &NodeName) -> bool {
        self.silent.contains(name)
    }

    /// Returns the reports that can show a broken link. In a large cluster only a few nodes probe a
    /// failed one at first, so a report counts only if that peer responds to the coordinator.
    /// The same holds for an evicted node, which loses its ranges before all peers have probed it.
    pub(super) fn broken_links(&self, can_evict: bool) -> Reports {
        let mut reports = self.reports.clone();
        if can_evict || reports.len() > PROBES_MAX {
            for unreachable in reports.values_mut() {
                unreachable.retain(|peer| self.reports.contains_key(peer));
            }
        }
        reports
    }

    /// Removes the silent members for which `is_needed` is false, unless a reply may still come.
    pub(super) fn forget_silent(&mut self, is_needed: impl Fn(&NodeName) -> bool) {
        self.members.retain(|name, member| {
            let node = &member.owner.node;
            let is_slow = self.asked.contains(node) && !self.failed.contains(node);
            !self.silent.contains(name) || is_needed(name) || is_slow
        });
    }

    /// Returns the nodes to ask now, and drops the records of nodes that have left the cluster.
    fn due(&mut self, state: &NodeState, now: Instant) -> BTreeSet<NodeId> {
        let members = state.node.members().into_iter();
        let members = members.filter(|member| !matches!(member.state, State::Down(_)));
        let mut nodes: BTreeSet<NodeId> = members.map(|member| member.id).collect();
        self.absent.retain(|node, _| nodes.contains(node));
        self.reports
            .retain(|name, _| nodes.iter().any(|node| node.name == *name));
        nodes.retain(|node| {
            !self.asked.contains(node) && self.absent.get(node).is_none_or(|(_, at)| *at <= now)
        });
        nodes
    }

    fn request(&mut self, state: &NodeState, node: NodeId) {
        let control = state.control(&node);
        let coordinator = state.node.id();
        self.asked.insert(node.clone());
        self.requests.push(Box::pin(async move {
            let ask = control.ask(|reply| Control::Status { coordinator, reply });
            let ask = ask.context(MessageContext::new());
            (node, ask.timeout(REQUEST_TIMEOUT).await)
        }));
    }

    fn record(&mut self, (node, status): Response) {
        self.asked.remove(&node);
        self.reports.remove(&node.name);
        let absent = self.absent.remove(&node);
        match status {
            Ok(status) => {
                if let Some(progress) = &status.progress {
                    let unreachable = progress.unreachable.clone();
                    self.reports.insert(node.name.clone(), unreachable);
                }
                if let Some(member) = status.into_member() {
                    self.silent.remove(&node.name);
                    self.members.insert(node.name, member);
                }
            }
            Err(error) => {
                if let RemoteAskError::NotOpened(_) = error {
                    let now = Instant::now();
                    let since = absent.map_or(now, |(since, _)| since);
                    let next = now + ((now - since) / 2).min(ABSENT_INTERVAL_MAX);
                    self.absent.insert(node.clone(), (since, next));
                }
                self.failed.insert(node);
            }
        }
    }
}
