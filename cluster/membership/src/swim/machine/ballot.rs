//! The ballot that confirms a verdict against unreachable members.
//!
//! The votes that a policy counts can be as old as its stability window. In the meantime, a lost
//! member may have recovered without this member's knowledge, and a voter may have moved to the
//! other side. A verdict is final, so this member first pings the others, and applies the verdict
//! only if it also follows from their responses. That takes one round trip.
//!
//! A voter can be cut off before it learns the result. These pings are therefore flagged, and the
//! voter remembers which members it has voted out, for its [rejoin](super::rejoin). For a while,
//! its responses also give those members no [contact](super::quorum_contact).

use std::collections::BTreeSet;
use std::time::Duration;

use super::Machine;
use super::verdicts::{ASKED_AT_ONCE, WAIT_LEAST};
use crate::partition::{Verdict, View};
use crate::swim::identity::NodeId;
use crate::swim::table::{Group, Member, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::Received;

/// A ballot in progress. It ends when the policy's verdict or the unreachable set changes.
#[derive(Debug, Default)]
pub(super) struct Ballot {
    /// The members that have confirmed the view in response to a flagged ping.
    votes: BTreeSet<NodeId>,
    question: Option<Question>,
    /// The members that have not been pinged in this round yet, in random order.
    waiting: Vec<RowIndex>,
    /// When the next round pings the members that have not voted.
    repeat_at: Duration,
}

/// The roster of the latest pings. A voter remembers its vote only if the ping had its own roster,
/// so the response to a ping with an earlier roster does not count.
#[derive(Clone, Copy, Debug)]
struct Question {
    roster: u32,
    /// The pings with this roster have greater sequence numbers.
    after_seq: u64,
}

impl Machine {
    /// Returns whether the policy also reaches `verdict` if only the votes of the ballot count.
    ///
    /// That needs no ballot if the verdict does not depend on any other member's vote.
    pub(super) fn is_carried(&self, verdict: Verdict, view: &View) -> bool {
        let votes = self.ballot.as_ref().map(|ballot| &ballot.votes);
        let has_voted =
            |id: &NodeId| *id == self.id || votes.is_some_and(|votes| votes.contains(id));

        let mut recount = view.clone();
        let (voters, others): (Vec<_>, Vec<_>) = recount
            .reachable
            .drain(..)
            .partition(|peer| has_voted(&peer.id));
        recount.reachable = voters;
        recount.silent.extend(others);
        self.correct_by_seeds(self.policy.decide(&recount), &has_voted) == verdict
    }

    /// Starts a ballot unless one is in progress, and pings the next batch of members.
    pub(super) fn continue_ballot(&mut self) {
        let mut ballot = self.ballot.take().unwrap_or_default();
        let roster = self.roster();
        if ballot.question.is_none_or(|asked| asked.roster != roster) {
            let after_seq = self.next_seq();
            ballot.question = Some(Question { roster, after_seq });
        }

        // The unreachable members are pinged too. One that has recovered then sends its refutation.
        if ballot.waiting.is_empty() && ballot.repeat_at <= self.now {
            let is_due =
                |member: &&Member| !member.state().is_down() && !ballot.votes.contains(&member.id);
            let due = self.table.iter().filter(|(_, member)| is_due(member));
            ballot.waiting = due.map(|(slot, _)| slot).collect();
            self.rng.shuffle(&mut ballot.waiting);
        }

        // The first response to a batch triggers the next batch, and so does a timeout.
        let size = ballot.waiting.len().min(ASKED_AT_ONCE);
        let batch: Vec<RowIndex> = ballot.waiting.drain(..size).collect();
        if !batch.is_empty() {
            ballot.repeat_at = self.now + self.health.scale(self.config.probe_timeout);
        }
        self.timers.set(Timer::Policy, ballot.repeat_at);

        // A ping is flagged only while the ballot is in place.
        self.ballot = Some(ballot);
        for slot in batch {
            self.ping(slot);
        }
    }

    /// Counts the response of a member to this member's ballot, if it confirms the view.
    pub(super) fn count_vote(&mut self, seq: u64, received: &Received) {
        let Some(asked) = self.ballot.as_ref().and_then(|ballot| ballot.question) else {
            return;
        };

        let header = &received.packet.header;
        let roster = received.standing.and_then(|standing| standing.roster);
        let agrees = roster == Some(asked.roster);
        let is_current = seq > asked.after_seq && asked.roster == self.roster();
        if agrees
            && is_current
            && let Some(ballot) = &mut self.ballot
        {
            ballot.votes.insert(header.from.clone());
        }

        // The delay lets one count cover many responses.
        self.timers
            .set_at_latest(Timer::Policy, self.now + WAIT_LEAST);
    }

    /// Marks the unreachable members as voted out, if the response to this ping is a vote in its
    /// sender's ballot.
    pub(super) fn remember_vote(&mut self, ping: &Received) {
        let ballot = ping.standing.filter(|standing| standing.is_ballot);
        if ballot.is_none_or(|ballot| ballot.roster != Some(self.roster())) {
            return;
        }
        for slot in self.table.group(Group::Unreachable).to_vec() {
            if let Some(member) = self.table.get_mut(slot) {
                member.is_voted_out = true;
                member.voted_out_at = Some(self.now.into());
            }
        }
    }

    /// Returns whether this member has voted against another so recently that a verdict may be on its
    /// way. The other member's refutation does not change that.
    pub(super) fn is_bound_by_vote(&self, slot: RowIndex) -> bool {
        let voted_at = self.table.get(slot).and_then(|member| member.voted_out_at);
        voted_at.is_some_and(|at| Duration::from(at) + self.config.contact_interval > self.now)
    }
}
