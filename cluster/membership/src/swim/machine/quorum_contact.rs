//! Checks whether this member is in contact with a quorum, and handles processes that are known to
//! be gone.
//!
//! Suspicions detect the failure of other members. They are slow without confirmations, as on the
//! minority side of a partition. A component that must not run in isolation needs the reverse
//! check: have enough other members responded recently? A response is dated from when its ping was
//! sent, so neither a one-way link nor a packet that waited in a buffer counts as contact.
//!
//! The check needs a majority of the members at every cluster size, and a
//! [quorum of the seeds](crate::swim::seed_list). A minority with many members also detects the
//! partition through its suspicions, but that can take longer than the failover on the other side.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use treewarden_base::duration::capped;

use super::gossip::Extras;
use super::roll_call::BATCH_LEAST;
use super::{Life, Machine};
use crate::partition::Peer;
use crate::swim::claim::{Claim, State};
use crate::swim::identity::{NodeId, NodeName};
use crate::swim::table::{Group, Member, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::{Body, Phase, Received};

/// The number of sent pings that are remembered in a cluster of any size.
const QUESTIONS_LEAST: usize = 256;
/// The number of further pings that are remembered for each known member. Roll calls send at most
/// that many in half of a contact period.
const QUESTIONS_FOR_EACH_MEMBER: usize = 4;
/// The number of calls in which a confirmation can ping all members.
const CONFIRMATION_BATCHES: usize = 8;

/// The pings that may still be answered, and when they were sent. Their sequence numbers increase.
#[derive(Debug, Default)]
pub(super) struct Questions(VecDeque<(u64, Duration)>);

impl Questions {
    /// Records a ping. `members` is the number of known members.
    pub(super) fn note(&mut self, seq: u64, now: Duration, members: usize) {
        while self.0.len() >= QUESTIONS_LEAST + QUESTIONS_FOR_EACH_MEMBER * members {
            self.0.pop_front();
        }
        self.0.push_back((seq, now));
    }

    fn asked_at(&self, seq: u64) -> Option<Duration> {
        let found = self.0.binary_search_by_key(&seq, |(other, _)| *other);
        found.ok().map(|index| self.0[index].1)
    }
}

/// The view before a rejoin, for as long as it applies.
///
/// After a rejoin, a member may know few others, such as only those that rejoined too. They must
/// not pass for the whole cluster.
#[derive(Debug, Default)]
pub(super) struct FormerView {
    /// The number of its members, or 0 once it no longer applies.
    pub(super) size: usize,
    /// The other members.
    pub(super) members: BTreeMap<NodeName, Peer>,
    /// The quorate member that allowed the rejoin.
    pub(super) sponsor: Option<NodeId>,
}

impl FormerView {
    pub(super) fn has(&self, name: &NodeName) -> bool {
        self.members.contains_key(name) || self.sponsor.as_ref().is_some_and(|id| id.name == *name)
    }

    fn has_boot(&self, id: &NodeId) -> bool {
        let member = self.members.get(&id.name);
        member.is_some_and(|member| member.id == *id) || self.sponsor.as_ref() == Some(id)
    }
}

/// A pause of this process.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pause {
    /// The running time at which the process resumed.
    pub(super) at: Duration,
    pub(super) length: Duration,
}

impl Machine {
    /// Returns the running time `span` ago. Running time excludes pauses, so the result is moved to
    /// the end of a pause that was longer than `within`.
    pub(super) fn start_of(&self, span: Duration, within: Duration) -> Duration {
        let pause = self.last_pause.filter(|pause| pause.length > within);
        let resumed = pause.map_or(Duration::ZERO, |pause| pause.at + Duration::from_nanos(1));
        self.now.saturating_sub(span).max(resumed)
    }

    /// Returns the number of members of which a majority must respond, including this one.
    pub(super) fn cluster_size(&self) -> usize {
        (self.live_count() + self.unreachable_count()).max(self.former_view.size)
    }

    /// Returns the live members that have responded to no ping that was sent at `since` or later.
    pub(super) fn silent_since(&self, since: Duration) -> Vec<RowIndex> {
        let is_silent = |slot: &RowIndex| {
            let member = self.table.get(*slot);
            member.is_some_and(|member| member.answered_at < Some(since.into()))
        };
        let live = self.table.group(Group::Live).iter().copied();
        live.filter(is_silent).collect()
    }

    /// Returns whether the view is provisional, because it may be only a small part of the cluster.
    pub(super) fn knows_too_few(&self) -> bool {
        self.table.len() == 0 || self.live_count() * 2 <= self.former_view.size
    }

    /// Discards the former view once the current one can be trusted. `agreeing` is a member that has
    /// just reported the same view. If its boot has outlasted the rejoin, that view is complete.
    pub(super) fn review_former_view(&mut self, agreeing: Option<RowIndex>) {
        let agreeing = agreeing.and_then(|slot| self.table.get(slot));
        let is_complete = agreeing.is_some_and(|member| self.former_view.has_boot(&member.id));
        if is_complete || self.live_count() * 2 > self.former_view.size {
            self.former_view = FormerView::default();
        }
    }

    /// Returns how much longer this member is in contact without further responses, or `None` if it
    /// is not in contact. That needs responses to pings that were sent within `within`, from a
    /// majority of the members that are not down and from a quorum of the seeds. This member counts
    /// for both.
    ///
    /// A member that has become known within that period counts as if it had responded. A member
    /// that has gone down since its response counts as part of the cluster for that time. After a
    /// rejoin, the size of the previous view also applies, until more than half that many members
    /// are known again, or a member that has kept its boot since then has the same view as this one.
    /// The member of a working cluster through which this one rejoined is such a member.
    ///
    /// A pause of this process that is longer than `within` voids all earlier responses. A shorter
    /// pause does not count toward their age.
    ///
    /// This method renews the responses for the next period, so call it several times in each.
    pub fn contact_left(&mut self, now: Duration, within: Duration) -> Option<Duration> {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return None;
        }

        let within = capped(within);
        self.keep_responses_fresh(within);
        let age = self.now - self.contact_at(within)?;
        Some(within.saturating_sub(age))
    }

    /// Returns whether this member is [in contact](Self::contact_left).
    pub fn is_in_touch(&mut self, now: Duration, within: Duration) -> bool {
        self.contact_left(now, within).is_some()
    }

    /// Returns the latest time since which a quorum has responded, if that is within `within`.
    pub(super) fn contact_at(&self, within: Duration) -> Option<Duration> {
        let members = self.table.iter().map(|(_, member)| member);
        let of_members =
            members.flat_map(|row| row.answered_at.into_iter().chain([row.known_since]));
        let evidence = of_members.map(Duration::from).chain(self.seeds.evidence());

        let period_start = self.start_of(within, within);
        let mut times: Vec<_> = evidence.filter(|at| *at >= period_start).collect();
        times.push(self.now);
        times.sort_unstable();
        times.dedup();

        // An earlier time includes all responses that a later one does.
        let has_quorum = |at: &Duration| self.has_members_since(*at) && self.has_seeds_since(*at);
        times[..times.partition_point(has_quorum)].last().copied()
    }

    /// Returns whether a majority of the members has responded since this time.
    fn has_members_since(&self, since: Duration) -> bool {
        // Neither of two members can declare the other down. That no longer holds if a third one has
        // left, because it can return on the other side.
        let cluster_size = self.cluster_size();
        let expects_third = self.has_known_three && self.follows_seeds();
        if cluster_size == 2 && !expects_third {
            return true;
        }

        // A member that has just become known has had no time to respond. A response stays valid for
        // its period when its member fails or leaves.
        let since = Some(since.into());
        let count = |group| {
            let slots = self.table.group(group).iter();
            let members = slots.filter_map(|slot| self.table.get(*slot));
            let is_new =
                |member: &Member| group == Group::Live && Some(member.known_since) >= since;
            let present = members.filter(|member| member.answered_at >= since || is_new(member));
            present.count()
        };
        let present = 1 + count(Group::Live) + count(Group::Unreachable);
        let departed = count(Group::Down);
        (present + departed) * 2 > cluster_size + departed
    }

    /// Returns whether a quorum and `witness` have all responded to pings that were sent within
    /// `within`, and pings those that are missing. Call it repeatedly.
    ///
    /// A member that has declared this one down states that in its response. So `true` proves that
    /// none of them had done so when the period began. Unlike [`is_in_touch`](Self::is_in_touch),
    /// this counts only responses, and needs one in a cluster of two.
    pub(crate) fn is_confirmed(
        &mut self,
        now: Duration,
        within: Duration,
        witness: Option<&NodeId>,
    ) -> bool {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return false;
        }

        let since = self.now.saturating_sub(within);
        let has_answered = |slot: &RowIndex| {
            let member = self.table.get(*slot);
            member.is_some_and(|member| member.answered_at > Some(since.into()))
        };
        let live = self.table.group(Group::Live);
        let mut silent: Vec<_> = live
            .iter()
            .copied()
            .filter(|slot| !has_answered(slot))
            .collect();

        // With this member itself, half of the cluster size is a majority.
        let needed = self.cluster_size() / 2;
        let batch_size = live.len().div_ceil(CONFIRMATION_BATCHES).max(BATCH_LEAST);
        let missing = needed.saturating_sub(live.len() - silent.len());
        let witness = witness.map(|id| self.table.find_boot(id));
        let lacks_witness =
            witness.is_some_and(|slot| !slot.is_some_and(|slot| has_answered(&slot)));

        let lacks_seeds = !self.has_seeds_since(since);
        if lacks_seeds {
            self.look_for_seeds();
        }

        let is_quorate = missing == 0 && !lacks_seeds;
        self.rng.shuffle(&mut silent);
        silent.truncate(if is_quorate { 0 } else { batch_size });
        silent.extend(witness.flatten().filter(|_| lacks_witness));
        for slot in silent {
            self.ping(slot);
        }
        is_quorate && !lacks_witness
    }

    /// Reports that the host of a boot refuses connections at its address, which means that the
    /// process is gone.
    ///
    /// A working member becomes unreachable immediately, and the partition policy does not have to
    /// wait long for a stable view. Nothing else changes, so the member can refute a false report
    /// as usual.
    pub fn handle_refused(&mut self, now: Duration, id: &NodeId) {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return;
        }
        let Some(slot) = self.table.find_boot(id) else {
            return;
        };
        let Some(member) = self.table.get_mut(slot) else {
            return;
        };
        let incarnation = member.incarnation;
        match member.state() {
            State::Down(_) => return,
            State::Unreachable => {}
            State::Alive | State::Suspect => {
                let accuser = self.id.name.clone();
                self.apply_claim(slot, incarnation, Claim::Unreachable { accuser });
            }
        }
        if let Some(member) = self.table.get_mut(slot) {
            member.refused = true;
        }
        self.timers.set(Timer::Policy, self.now);
    }

    /// Pings a member outside of a probe, also over a stream if datagrams do not reach it.
    pub(super) fn ping(&mut self, slot: RowIndex) {
        let Some(member) = self.table.get(slot) else {
            return;
        };
        let addr = member.record.addr;
        let needs_stream = member.answers_by_stream_alone;

        let seq = self.next_seq();
        self.questions.note(seq, self.now, self.table.len());
        self.send(addr, Some(slot), &Body::Ping { seq }, Extras::default());
        if needs_stream {
            self.call(slot, seq, self.config.probe_timeout);
        }
    }

    /// Records the response to a ping from this member. `sender` is the row of its sender.
    pub(super) fn note_answer(
        &mut self,
        from: SocketAddr,
        sender: Option<RowIndex>,
        seq: u64,
        received: &Received,
    ) {
        let Some(asked_at) = self.questions.asked_at(seq) else {
            return;
        };

        // A process that is leaving founds no cluster, and keeps any other from its address.
        if received.packet.header.phase == Phase::Leaving {
            self.seeds.note_vacant(from, asked_at, &self.table);
        }

        // The ballot may have been carried without the voter's knowledge.
        if received.standing.is_some_and(|sender| sender.has_voted_out) {
            return;
        }
        if let Some(member) = sender.and_then(|slot| self.table.get_mut(slot)) {
            member.answered_at = member.answered_at.max(Some(asked_at.into()));
            self.seeds.note_answer(member.record.addr, asked_at);
            self.seeds.note_answer(from, asked_at);
        }
    }
}
