//! Checks whether this member is in contact with a quorum, and handles processes that are known to
//! be gone.
//!
//! Suspicions detect the failure of other members. They are slow without confirmations, as on the
//! minority side of a partition. A component that must not run in isolation needs the reverse
//! check: have enough other members responded recently? A response is dated from when its ping was
//! sent, so neither a one-way link nor a packet that waited in a buffer counts as contact.
//!
//! The check needs a majority at every cluster size. A minority with many members also detects the
//! partition through its suspicions, but that can take longer than the failover on the other side.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::gossip::Extras;
use super::roll_call::BATCH_LEAST;
use super::{Life, Machine};
use crate::partition::Peer;
use crate::swim::claim::{Claim, State};
use crate::swim::identity::{NodeId, NodeName};
use crate::swim::table::{Group, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::Body;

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

    /// Returns whether this member has recently reached a majority of the members that are not
    /// down, counting itself.
    ///
    /// A member counts if it has responded to a ping that was sent within `within`, or has become
    /// known within that period. A member that has gone down since its response counts as part of
    /// the cluster for that time. In a cluster of two, where neither member has a majority, the
    /// result is always `true`. After a rejoin, the size of the previous view also applies, until
    /// more than half that many members are known again, or a member that has kept its boot since
    /// then has the same view as this one. The member of a working cluster through which this one
    /// rejoined is such a member.
    ///
    /// A pause of this process that is longer than `within` voids all earlier responses. A shorter
    /// pause does not count toward their age.
    ///
    /// This method sends pings when the responses are about to become too old. Call it several
    /// times in each period of `within`. In a healthy cluster, it pings about half of the members
    /// twice in each period.
    pub fn is_in_touch(&mut self, now: Duration, within: Duration) -> bool {
        self.observe(now);
        if !matches!(self.life, Life::Up) {
            return false;
        }

        let cluster_size = self.cluster_size();
        if cluster_size <= 2 {
            return true;
        }
        self.start_roll_call(within);

        // A member that has just become known has had no time to respond.
        let period_start = self.start_of(within, within);
        let is_overdue = |slot: &RowIndex| {
            let member = self.table.get(*slot);
            member.is_some_and(|member| member.known_since < period_start.into())
        };
        let silent = self.silent_since(period_start);
        let overdue = silent.into_iter().filter(is_overdue).count();

        // A response stays valid for its period when its member fails or leaves. The pings above have
        // only just gone to the members that take its place.
        let responses_of = |group| {
            let slots = self.table.group(group).iter();
            let members = slots.filter_map(|slot| self.table.get(*slot));
            let has_answered = |at: Option<_>| at >= Some(period_start.into());
            members
                .filter(|member| has_answered(member.answered_at))
                .count()
        };
        let present = self.live_count() - overdue + responses_of(Group::Unreachable);
        let departed = responses_of(Group::Down);
        (present + departed) * 2 > cluster_size + departed
    }

    /// Returns whether a majority and `witness` have all responded to pings that were sent within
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

        self.rng.shuffle(&mut silent);
        silent.truncate(if missing > 0 { batch_size } else { 0 });
        silent.extend(witness.flatten().filter(|_| lacks_witness));
        for slot in silent {
            self.ping(slot);
        }
        missing == 0 && !lacks_witness
    }

    /// Returns whether a boot that counts as working has responded to no ping that was sent within
    /// `within`.
    ///
    /// This method sends a ping when the last response is about to become too old, so call it
    /// repeatedly. The result is meaningful only after it has been called for a period of `within`.
    pub fn is_silent(&mut self, now: Duration, id: &NodeId, within: Duration) -> bool {
        self.observe(now);
        let Some(slot) = self.table.find_boot(id) else {
            return false;
        };
        let Some(member) = self.table.get(slot) else {
            return false;
        };
        if !matches!(self.life, Life::Up)
            || !matches!(member.state(), State::Alive | State::Suspect)
        {
            return false;
        }
        let answered_at = member.answered_at;
        if answered_at < Some(self.now.saturating_sub(within / 2).into()) {
            self.ping(slot);
        }
        answered_at < Some(self.now.saturating_sub(within).into())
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

    /// Records a member's response to a ping from this member.
    pub(super) fn note_answer(&mut self, slot: RowIndex, seq: u64) {
        if let Some(at) = self.questions.asked_at(seq)
            && let Some(member) = self.table.get_mut(slot)
        {
            member.answered_at = member.answered_at.max(Some(at.into()));
        }
    }
}
