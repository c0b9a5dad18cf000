//! Applies the [quorum of the seeds](crate::swim::seed_list) to the join, to the contact check and
//! to the verdicts of the partition policy, and watches the seeds that are absent.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use super::quorum_contact::FormerView;
use super::{Life, Machine};
use crate::partition::Verdict;
use crate::swim::identity::NodeId;
use crate::swim::seed_list::{Quorum, Seed};
use crate::swim::table::{Group, RowIndex};
use crate::swim::timers::Timer;

#[derive(Debug, Default)]
pub(super) struct SeedWatch {
    /// Whether the program has another rule for who serves, or is a cluster by itself.
    is_off: bool,
    /// Since when the live members have been no quorum of the seeds.
    missing_since: Option<Duration>,
    port_checks: VecDeque<SocketAddr>,
}

impl Machine {
    /// Makes the seeds serve only to find the cluster.
    pub fn ignore_quorum_of_seeds(&mut self) {
        self.seed_watch.is_off = true;
    }

    /// Returns whether this member belongs to a cluster that has a quorum of its seeds, or needs none.
    ///
    /// This follows the member table, so it is slower than the [contact check](Self::contact_left).
    pub fn has_quorum_of_seeds(&self) -> bool {
        self.seed_watch.is_off || !self.seeds.is_deciding() || self.seeds.is_established
    }

    /// Returns the next seed address to connect to. Report a refusal to
    /// [`handle_vacant`](Self::handle_vacant).
    pub fn poll_port_check(&mut self) -> Option<SocketAddr> {
        self.seed_watch.port_checks.pop_front()
    }

    /// Reports that the host of a seed has refused a connection, which was attempted `age` ago.
    pub fn handle_vacant(&mut self, now: Duration, addr: SocketAddr, age: Duration) {
        self.observe(now);
        self.seeds
            .note_vacant(addr, self.now.saturating_sub(age), &self.table);
        if self.seed_watch.missing_since.is_some() {
            self.review_seeds();
        }
    }

    pub(super) fn follows_seeds(&self) -> bool {
        !self.seed_watch.is_off && self.policy.follows_seeds()
    }

    /// Returns whether holding work and declaring members down need a quorum of the seeds.
    fn needs_seeds(&self) -> bool {
        self.follows_seeds() && self.seeds.is_deciding()
    }

    /// Returns whether this side has a majority of the seeds, so that no other side can hold work.
    pub(super) fn prevails_by_seeds(&self, is_here: &dyn Fn(&Seed) -> bool) -> bool {
        self.follows_seeds()
            && self.seeds.is_conclusive()
            && self.recent_quorum(is_here) == Quorum::Majority
    }

    fn recent_quorum(&self, is_here: &dyn Fn(&Seed) -> bool) -> Quorum {
        let since = self.now.saturating_sub(self.config.contact_interval);
        self.seeds.quorum(&self.table, self.now, since, is_here)
    }

    fn is_enough(&self, quorum: Quorum) -> bool {
        quorum == Quorum::Majority || (quorum == Quorum::Explained && self.seeds.is_established)
    }

    /// Returns whether the responses and refusals since this time allow this member to hold work.
    pub(super) fn has_seeds_since(&self, since: Duration) -> bool {
        let has_answered = |seed: &Seed| seed.answered_at >= Some(since);
        let quorum = || {
            self.seeds
                .quorum(&self.table, self.now, since, &has_answered)
        };
        !self.needs_seeds() || self.is_enough(quorum())
    }

    /// Makes a verdict agree with the seeds. `is_here` selects the members that count for this side.
    pub(super) fn correct_by_seeds(
        &self,
        verdict: Verdict,
        is_here: &dyn Fn(&NodeId) -> bool,
    ) -> Verdict {
        let is_here =
            |seed: &Seed| seed.is_live(&self.table) && seed.member.as_ref().is_some_and(is_here);
        match verdict {
            // The lost members hold nothing, however many they are.
            Verdict::DownMyself | Verdict::Undecided(_) if self.prevails_by_seeds(&is_here) => {
                Verdict::DownUnreachable
            }

            // The lost members may be serving. The seeds can change without an event.
            Verdict::DownUnreachable
                if self.needs_seeds() && !self.is_enough(self.recent_quorum(&is_here)) =>
            {
                Verdict::WaitFor(self.config.probe_interval)
            }
            _ => verdict,
        }
    }

    /// Rebuilds the list of seeds after its addresses have changed.
    pub(super) fn list_seeds(&mut self) {
        let (fixed, resolved) = self.contacts.seed_sources();
        self.seeds
            .replace(self.now, self.record.addr, fixed, resolved);
        for (_, member) in self.table.iter() {
            self.seeds
                .note_member(member.record.addr, member, &self.table);
        }
        self.review_seeds();
    }

    /// Records that a member is at this address, which may differ from the one that it publishes.
    pub(super) fn note_member_at(&mut self, addr: SocketAddr, slot: RowIndex) {
        if let Some(member) = self.table.get(slot) {
            self.seeds.note_member(addr, member, &self.table);
        }
    }

    /// Follows a change of a member's state.
    pub(super) fn review_seed_of(&mut self, slot: RowIndex) {
        let member = self.table.get(slot);
        if member.is_some_and(|member| self.seeds.has_member(member)) {
            self.review_seeds();
        }
    }

    /// Decides whether this member's cluster is established, from the live members.
    pub(super) fn review_seeds(&mut self) {
        if !matches!(self.life, Life::Up) {
            return;
        }

        let quorum = self.recent_quorum(&|seed| seed.is_live(&self.table));
        self.seeds.is_established |= quorum == Quorum::Majority;

        // No member of an earlier view can be serving without these seeds.
        if self.prevails_by_seeds(&|seed| seed.is_live(&self.table)) {
            self.former_view = FormerView::default();
        }

        // The first refusals take a moment to arrive. After a longer gap, the missing seeds may have
        // founded another cluster, which can outlive them.
        if quorum == Quorum::Missing && self.follows_seeds() {
            let since = *self.seed_watch.missing_since.get_or_insert(self.now);
            self.seeds.is_established &= since + self.config.contact_interval > self.now;
        } else {
            self.seed_watch.missing_since = None;
        }

        if self.seeds.lacks_live_majority(&self.table) {
            let soon = self.now + self.config.probe_interval;
            self.timers.set_at_latest(Timer::Contact, soon);
        }
    }

    /// Returns whether a member that meets this one belongs to an established cluster too.
    pub(super) fn vouches_for_cluster(&self) -> bool {
        self.seeds.is_established && self.seed_watch.missing_since.is_none()
    }

    /// Handles a packet of a member that vouches for its cluster.
    pub(super) fn accept_cluster(&mut self) {
        self.seeds.is_established |= self.seed_watch.missing_since.is_none();
    }

    /// Pings the seeds without a live member, and checks the ports of those where none is expected.
    pub(super) fn look_for_seeds(&mut self) {
        // A process that has met no member has no use for refusals.
        let is_in_cluster = self.seeds.is_established || !self.table.group(Group::Live).is_empty();
        if !self.needs_seeds() || !is_in_cluster {
            return;
        }

        for (addr, is_unexpected) in self.seeds.absent(&self.table) {
            self.introduce_to(addr, None);
            if is_unexpected && !self.seed_watch.port_checks.contains(&addr) {
                self.seed_watch.port_checks.push_back(addr);
            }
        }
    }
}
