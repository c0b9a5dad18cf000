//! Computes and publishes the status of a voter.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{AsyncRuntime, ServerState};
use treewarden_base::sync::MutexExt;

use super::contacts::Situation;
use super::core::Parts;
use super::{NoMajority, Role, Status, VoterId};
use crate::raft::{Position, Vote};

impl<R: AsyncRuntime> Parts<R> {
    /// Returns how long the majority has been lost, according to the last check.
    pub(super) fn lost_since(&self) -> Option<NoMajority> {
        let now = (self.links.clock)();
        let contacts = self.links.contacts.locked();
        contacts.lost().map(|(since, silent)| NoMajority {
            since: now.saturating_sub(since),
            waiting_for: silent.to_vec(),
        })
    }

    /// Records how far this voter must get to count as caught up. A leader's commit index is only
    /// known to be current once it points at an entry of the leader's own term.
    pub(super) fn note_commit(&self, leader: Vote, committed: Option<Position>) {
        let is_own = |at: &Position| (at.term, at.leader) == (leader.term, leader.candidate);
        if let Some(committed) = committed.filter(is_own) {
            self.catch_up_to.get_or_init(|| committed.index);
        }
    }

    /// Recomputes the status, and notifies subscribers if it has changed.
    ///
    /// It also detects the loss of the majority, which ends pending proposals, and discards the
    /// lease timers of an earlier term.
    pub(super) fn update_status(&self) {
        let metrics = self.group.raft.server_metrics().borrow_watched().clone();
        let membership = metrics.membership_config.membership().clone();
        let voters: Vec<BTreeSet<u64>> = membership.get_joint_config().clone();
        let is_voter = voters.iter().any(|set| set.contains(&self.me.0));

        let disk = self.disk.state();
        let failed = disk.failed().map(ToString::to_string);
        let is_stopped = self.is_stopped();

        // A stalled disk or a resignation as the leader can take a voter out of service.
        let serves = !is_stopped && !self.group.is_out_of_service();
        // The metrics of a voter that is out of service may name a leader that was replaced.
        let leader = metrics.current_leader.filter(|_| serves);
        let stall = if disk.is_full() {
            Some("the disk is full")
        } else {
            self.group
                .has_stalled()
                .then_some("the disk is slow or hangs")
        };

        if !is_stopped {
            let now = (self.links.clock)();
            let situation = Situation {
                me: self.me.0,
                // With no sets of voters, `Contacts` never reports a lost majority.
                voters: if is_voter { &voters } else { &[] },
                leader,
                // After its leader fails, a follower may hear from no voter until an election
                // starts. The timeout outlasts that, so a failover is not a lost majority.
                timeout: self.timing().election.1 * 2,
            };
            self.links.contacts.locked().update(now, &situation);
        }

        // Pending proposals check the flag when they wake, so it is set first.
        let no_majority = self.lost_since().filter(|_| !is_stopped);
        let was_lost = self.is_lost.swap(no_majority.is_some(), Ordering::AcqRel);
        if no_majority.is_some() && !was_lost {
            self.lost.notify_waiters();
        }

        let applied = self.applied.lock().last;
        // `note_commit` sets the index that this voter must reach to count as caught up. A follower
        // learns it from an append request, which a leader does not receive.
        if metrics.state == ServerState::Leader {
            self.note_commit(metrics.vote.into(), applied);
        }

        let named = |ids: BTreeSet<u64>| -> BTreeMap<VoterId, String> {
            let name = |id: u64| membership.get_node(&id).map(|member| member.name.clone());
            ids.into_iter()
                .map(|id| (VoterId(id), name(id).unwrap_or_default()))
                .collect()
        };
        let status = Status {
            me: self.me,
            role: match metrics.state {
                _ if is_stopped => Role::Stopped,
                ServerState::Leader if serves => Role::Leader,
                ServerState::Candidate => Role::Candidate,
                _ if membership.nodes().next().is_none() => Role::Empty,
                _ if !is_voter => Role::Learner,
                // A voter that knows no leader is reported as a candidate even before it campaigns,
                // and so is a voter that is out of service.
                _ if leader.is_none() => Role::Candidate,
                _ => Role::Follower,
            },
            leader: leader.map(VoterId),
            term: metrics.vote.leader_id.term,
            is_changing: voters.len() > 1,
            voters: named(voters.into_iter().flatten().collect()),
            learners: named(membership.non_write_voter_ids().collect()),
            // The status has the number of applied entries, and indexes start at 0.
            applied: applied.map_or(0, |last| last.index + 1),
            no_majority,
            disk: failed.or_else(|| stall.map(String::from)),
        };
        self.publish(status);

        // A newer term discards the lease timers of the previous one.
        let leader_term = metrics.vote.leader_id;
        self.applied
            .lock()
            .timers
            .observe_term((leader_term.term, leader_term.node_id));
    }

    /// Stores the status, and notifies subscribers if it has changed.
    fn publish(&self, status: Status) {
        self.status.send_if_modified(|last| {
            // The time without a majority and the applied index do not count as changes.
            let comparable = Status {
                applied: last.applied,
                no_majority: match (&last.no_majority, &status.no_majority) {
                    (Some(last), Some(now)) if last.waiting_for == now.waiting_for => {
                        Some(last.clone())
                    }
                    (_, now) => now.clone(),
                },
                ..status.clone()
            };
            let has_changed = comparable != *last;

            *last = status;
            has_changed
        });
    }
}
