//! [`Search`]: follows the waits of an origin from node to node, in repeated rounds.

use std::{sync::Arc, time::Duration};

use tokio::time::{Instant, sleep};
use treewarden_base::env::{HashMap, HashSet};
use treewarden_runtime::{
    MessageContext,
    plumbing::waits::{IndirectWait, Inspected},
};

use super::{
    Party,
    inspection::{Findings, Goal, Located, Request, TARGET, inspect, locate},
};
use crate::{
    groups::{
        Address, ClusterGroups,
        calls::keyed::{bucket_name, bucket_of},
    },
    membership::NodeId,
    remote::{Lane, Overdraft},
};

/// The pause between two rounds is this fraction of the time since the last cycle, within the limits.
/// A cycle usually closes again with the next message, whereas most searches never find one.
const PAUSE_DIVISOR: u32 = 8;
const PAUSE_MIN: Duration = Duration::from_millis(1);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// How long a round waits for one node.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct Search {
    groups: ClusterGroups,
    origin: Inspected,
    goal: Goal,
    started_at: Instant,
    last_cycle_at: Option<Instant>,
    /// The number of messages that the origin had taken at the last round.
    handled: u64,
    /// The overdraft of each node that has had a sender in a cycle. They end when the origin takes its
    /// next message.
    overdrafts: HashMap<NodeId, Arc<Overdraft>>,
    has_warned_of_overdraft: bool,
    has_warned_of_refusal: bool,
    /// The origin's waits for the local actors that the last round has reached. With these, the
    /// system's detector ends the cycles that have a local wait for capacity.
    indirect_waits: Vec<IndirectWait>,
}

impl Search {
    /// Creates the search from an origin that has held up its tells from `since` on.
    pub(super) fn new(
        groups: ClusterGroups,
        origin: Inspected,
        address: Address,
        since: Instant,
    ) -> Self {
        Self {
            groups,
            handled: origin.handled(),
            origin,
            goal: Goal {
                origin: address,
                refuses_tells: false,
            },
            started_at: since,
            last_cycle_at: None,
            overdrafts: HashMap::default(),
            has_warned_of_overdraft: false,
            has_warned_of_refusal: false,
            indirect_waits: Vec::new(),
        }
    }

    /// Returns whether a round has ended a cycle within the last `period`.
    pub(super) fn has_found_cycle_within(&self, period: Duration) -> bool {
        self.last_cycle_at.is_some_and(|at| at.elapsed() < period)
    }

    /// Waits until the next round is due.
    pub(super) async fn pause(&mut self) {
        self.note_local_cycle();
        let pause = self.last_cycle_at.unwrap_or(self.started_at).elapsed() / PAUSE_DIVISOR;
        sleep(pause.clamp(PAUSE_MIN, PAUSE_MAX)).await;

        // A sender that registers its wait during the pause closes the cycle too.
        self.note_local_cycle();
    }

    /// Counts a cycle that the system's detector has ended, because the next one needs a round too.
    fn note_local_cycle(&mut self) {
        if self
            .indirect_waits
            .iter()
            .any(IndirectWait::was_in_broken_cycle)
        {
            self.last_cycle_at = Some(Instant::now());
        }
    }

    /// Ends the cycles through the origin.
    ///
    /// An actor reports its waits after it was inspected, so each round gets one actor further.
    pub(super) async fn round(&mut self) {
        self.indirect_waits.clear();
        let handled = self.origin.handled();
        if std::mem::replace(&mut self.handled, handled) != handled {
            self.overdrafts.clear();
            self.goal.refuses_tells = false;
        }

        let me = self.goal.origin.node.clone();
        let findings = inspect(&self.origin, &self.goal);
        self.act_on(&findings, &me);
        let mut unvisited = findings.awaited;

        let mut visited = HashSet::default();
        visited.insert(Party::Exposed(self.goal.origin.clone()));
        while let Some(party) = unvisited.pop() {
            if !visited.insert(party.clone()) {
                continue;
            }
            for node in self.nodes_of(&party) {
                let findings = if node == me {
                    self.inspect_here(&party, handled)
                } else {
                    self.inspect_on(&node, &party).await
                };
                self.act_on(&findings, &node);
                unvisited.extend(findings.awaited);
            }
        }
    }

    fn act_on(&mut self, findings: &Findings, node: &NodeId) {
        if findings.needs_credit {
            self.last_cycle_at = Some(Instant::now());
            self.make_room_for(node.clone());
        }
    }

    /// Lets the messages of `node` overdraw the origin's mailbox, as a cycle on one node does. Once
    /// the overdraft is used up, later rounds return the tells of the cycle.
    fn make_room_for(&mut self, node: NodeId) {
        let target = &self.goal.origin.target;
        let Some(links) = self.groups.directory.links() else {
            return;
        };

        // Without a backlog, the mailbox is not full, and the credit is on its way.
        let has_backlog = links
            .names_with_backlog()
            .iter()
            .any(|name| **name == *target);
        if !has_backlog {
            return;
        }

        let Some(overdraft) = self.overdrafts.get(&node) else {
            if !std::mem::replace(&mut self.has_warned_of_overdraft, true) {
                tracing::warn!(
                    path = %self.origin.path(), sender = %node,
                    "deadlock across nodes: this actor waits for an actor that waits for capacity in \
                     its mailbox. The mailbox now accepts that node's messages beyond the capacity, up \
                     to a limit. To remove the cycle, return results as replies and ask in `Context::pipe`"
                );
            }
            let overdraft = links.grant_overdraft(target, &node);
            self.overdrafts.insert(node, overdraft);
            return;
        };

        if overdraft.is_used_up() {
            self.goal.refuses_tells = true;
            if !std::mem::replace(&mut self.has_warned_of_refusal, true) {
                tracing::warn!(
                    path = %self.origin.path(), sender = %node,
                    "deadlock across nodes: this actor's mailbox has used up its overdraft, so the tells \
                     of the cycle are returned to their senders (`RemoteTellError::Full`). Send less \
                     from that node while this actor waits, or give this actor an unbounded mailbox"
                );
            }
        }
    }

    /// Returns the nodes on which a party may run.
    fn nodes_of(&self, party: &Party) -> Vec<NodeId> {
        let host = match party {
            Party::Exposed(address) => Some(address.node.clone()),
            Party::Key {
                set,
                key,
                predecessor,
            } => predecessor.clone().or_else(|| {
                let ingress = self.groups.whereis(&bucket_name(set, bucket_of(key)))?;
                Some(ingress.address.node)
            }),
        };

        // The directory does not show a bucket that has withdrawn its name.
        match host {
            Some(host) => vec![host],
            None => self.groups.directory.with(|state| {
                let others = state.replica.reachable();
                others.chain([state.replica.id()]).cloned().collect()
            }),
        }
    }

    /// Inspects a party of this node. The origin had taken `handled` messages at the start of the round.
    fn inspect_here(&mut self, party: &Party, handled: u64) -> Findings {
        let Located { actor, elsewhere } = locate(&self.groups, party);
        let mut findings = Findings::default();
        if let Some(actor) = actor.filter(|actor| actor.identity() != self.origin.identity()) {
            let wait = self.origin.wait_indirectly_for(&actor, handled);
            self.indirect_waits.push(wait);
            findings = inspect(&actor, &self.goal);
        }
        findings.awaited.extend(elsewhere);
        findings
    }

    /// Finds nothing on a node that does not respond. The next round tries it again.
    async fn inspect_on(&self, node: &NodeId, party: &Party) -> Findings {
        let directory = &self.groups.directory;
        let can_respond = directory.with(|state| state.replica.is_reachable(node));
        let links = directory.links();
        let Some(links) = links.filter(|links| can_respond && links.has_links(node)) else {
            return Findings::default();
        };
        let there = links.remote::<Request>(node, TARGET).on(Lane::Control);
        drop(links);

        let asking = there.ask(|reply| Request {
            party: party.clone(),
            goal: self.goal.clone(),
            reply,
        });
        let asking = asking.context(MessageContext::new());
        let answer = asking.timeout(REQUEST_TIMEOUT).run().await;
        answer.unwrap_or_default()
    }
}
