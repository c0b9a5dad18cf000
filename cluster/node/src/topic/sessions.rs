//! The subscriber's side as a sans-I/O state machine: what each other node knows about this node's
//! topics, and whether its messages have had a gap.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

use super::wire::Position;
use crate::membership::NodeId;

/// The number of unsent changes that a session may keep beyond twice the number of topics.
const SPARE_CHANGES: usize = 1024;

pub(super) type Notice = Box<dyn FnOnce() + Send>;

#[derive(Default)]
pub(super) struct Sessions {
    /// The ID of this node, once it has seen the members.
    pub(super) me: Option<NodeId>,
    by_number: BTreeMap<u64, Session>,
    last_number: u64,
    /// The number of changes of this node's topics.
    pub(super) version: u64,
    /// The first notices of subscribers, each with the version that the other nodes must have.
    notices: VecDeque<(u64, Notice)>,
    /// Whether the subscribers of all topics need a notice.
    pub(super) has_gap: bool,
}

/// The exchange with one boot of another node.
struct Session {
    node: NodeId,
    is_reachable: bool,
    response: Response,
    /// The topics whose changes were not sent, or `None` if the node needs all topics.
    unsent: Option<BTreeSet<Arc<str>>>,
    /// The version that the node has applied.
    applied: Option<u64>,
    /// Subscribers have had their first notice without this node. They need another one when it has
    /// applied this version.
    owes_notice_at: Option<u64>,
    /// The sequence number of its next publication.
    expected: u64,
}

/// How a node has responded to the last announcement.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Response {
    InTime,
    Overdue,
    Failed,
}

/// The changes that bring a node to a version.
pub(super) struct Round {
    pub(super) version: u64,
    /// `None` stands for all topics.
    pub(super) topics: Option<BTreeSet<Arc<str>>>,
}

impl Sessions {
    /// Applies the members, each with whether it is reachable. Returns the new sessions.
    pub(super) fn observe(
        &mut self,
        me: NodeId,
        mut members: BTreeMap<NodeId, bool>,
    ) -> Vec<(u64, NodeId)> {
        let earlier_id = self.me.replace(me);
        let is_same_boot = earlier_id == self.me;

        // The last messages of a node may be lost with it.
        let count = self.by_number.len();
        self.by_number.retain(|_, session| {
            let member = is_same_boot
                .then(|| members.remove(&session.node))
                .flatten();
            session.is_reachable = member == Some(true);
            member.is_some()
        });
        self.has_gap |= self.by_number.len() < count;

        let begin = |(node, is_reachable): (NodeId, bool)| {
            let session = Session {
                node: node.clone(),
                is_reachable,
                response: Response::InTime,
                unsent: None,
                applied: None,
                owes_notice_at: (self.version > 0).then_some(self.version),
                expected: 0,
            };
            self.last_number += 1;
            self.by_number.insert(self.last_number, session);
            (self.last_number, node)
        };
        members.into_iter().map(begin).collect()
    }

    pub(super) fn count(&self) -> usize {
        self.by_number.len()
    }

    pub(super) fn has(&self, number: u64) -> bool {
        self.by_number.contains_key(&number)
    }

    /// Records the change of a topic, after which the node has subscribers of `topics`.
    pub(super) fn note_change(&mut self, topic: &Arc<str>, topics: usize) {
        self.version += 1;
        for session in self.by_number.values_mut() {
            if let Some(unsent) = &mut session.unsent {
                unsent.insert(topic.clone());
            }

            // Short-lived topics must not pile up for a node that does not respond.
            let is_late = session.response != Response::InTime;
            let unsent_max = 2 * topics + SPARE_CHANGES;
            (session.unsent).take_if(|unsent| is_late && unsent.len() > unsent_max);
        }
    }

    /// Takes the changes that a node lacks. Exactly one of `confirm` and `retry` must follow.
    pub(super) fn take_round(&mut self, number: u64) -> Option<Round> {
        let session = self.by_number.get_mut(&number)?;
        let is_due = session.applied != Some(self.version) || session.owes_notice_at.is_some();
        is_due.then(|| Round {
            version: self.version,
            topics: session.unsent.replace(BTreeSet::new()),
        })
    }

    /// Stops waiting for a node with the first notices.
    pub(super) fn note_overdue(&mut self, number: u64) {
        if let Some(session) = self.by_number.get_mut(&number)
            && session.response == Response::InTime
        {
            session.response = Response::Overdue;
        }
    }

    /// Returns the changes of a round that has failed.
    pub(super) fn retry(&mut self, number: u64, round: Round) {
        let Some(session) = self.by_number.get_mut(&number) else {
            return;
        };
        session.response = Response::Failed;
        match (&mut session.unsent, round.topics) {
            (Some(unsent), Some(mut topics)) => unsent.append(&mut topics),
            (unsent, _) => *unsent = None,
        }
    }

    /// Records that a node has applied a round. If it has never published, it has caused no gap.
    pub(super) fn confirm(&mut self, number: u64, round: &Round, has_published: bool) {
        let Some(session) = self.by_number.get_mut(&number) else {
            return;
        };

        // A node that starts over sends nothing until it has the topics again.
        let has_started_over = round.topics.is_none() && session.applied.is_some();
        let was_late = session.response != Response::InTime;
        if was_late || has_started_over {
            session.owes_notice_at = Some(self.version);
        }
        session.response = Response::InTime;
        session.applied = Some(round.version);

        let owed = (session.owes_notice_at).take_if(|version| *version <= round.version);
        self.has_gap |= owed.is_some() && has_published;
    }

    /// Returns whether each node has this version, unless it is unreachable or has failed to take it.
    pub(super) fn is_known_to_reachable(&self, version: u64) -> bool {
        let is_excused = |it: &Session| !it.is_reachable || it.response == Response::Failed;
        let mut sessions = self.by_number.values();
        sessions.all(|session| is_excused(session) || session.applied >= Some(version))
    }

    pub(super) fn add_notice(&mut self, notice: Notice) {
        self.notices.push_back((self.version, notice));
    }

    /// Takes the notices whose subscriptions are known to all nodes that respond in time.
    pub(super) fn take_notices(&mut self) -> Vec<Notice> {
        let sessions = self.by_number.values();
        let in_time = sessions.filter(|session| session.response == Response::InTime);
        let known = in_time.map(|session| session.applied).min();
        let known = known.unwrap_or(Some(self.version));

        let count = (self.notices).partition_point(|(version, _)| Some(*version) <= known);
        let due = Vec::from_iter(self.notices.drain(..count).map(|(_, notice)| notice));
        if self.notices.is_empty() {
            self.notices.shrink_to_fit();
        }
        due
    }

    /// Records the arrival of `count` publications from `at` on, and returns whether that reveals a gap.
    pub(super) fn receive(&mut self, at: Position, count: u64) -> bool {
        // A straggler of an ended session may follow the notice of that end.
        let Some(session) = self.by_number.get_mut(&at.session) else {
            self.has_gap = true;
            return true;
        };

        // Later publications can overtake a checkpoint.
        let is_gap = at.sequence > session.expected;
        session.expected = session.expected.max(at.sequence.saturating_add(count));
        self.has_gap |= is_gap;
        is_gap
    }
}
