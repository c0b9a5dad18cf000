//! Rejoining after this member was declared down.
//!
//! The member sends and answers pings. It may rejoin when it is in contact with a quorate part of
//! the cluster. Only acks count, because each one states whether its sender supports the rejoin of
//! this particular member. There are two kinds of support:
//!
//! - A live member *sponsors* the rejoin if a majority of its view has just responded to it. Its
//!   table alone proves nothing, because it may have been cut off without having detected that yet.
//! - Downed members *vote*, and a majority of the last view revives the cluster. As in dynamic
//!   voting, a vote counts only if both members have each other in their last views. A side that
//!   continued with a majority of the old view has removed the losing side from its own. The losing
//!   side therefore stays a minority, even if members of the other side move to it.
//!
//! Under the default policy, a [majority of the seeds](crate::swim::seed_list) also revives the
//! cluster, whether they are down or have restarted. No other side can be serving without them.
//!
//! A member that has voted in a [ballot](super::ballot), but has not received the verdict, cannot
//! tell whether its side has continued with the smaller view. It therefore must prevail in both
//! views, and does not support the members that it has voted out.
//!
//! Some policies let a minority continue. A majority of votes therefore revives the cluster only if
//! the policy does not prefer the missing members. A lease cannot settle that, because the side
//! that has won it does not renew it. Under a lease policy, no member may be missing.
//!
//! A member that has rejoined, and whose view is still provisional, votes with its former view. A
//! process that has restarted alone does not vote, because it has forgotten whether it was on a
//! side that continued. It is not missing either, because it does not continue anywhere.
//!
//! A single response is not enough. A member that hangs for half a minute and responds for a second
//! would cause cluster-wide gossip each time, and do no useful work. Contact must therefore last
//! for two probe intervals. That period doubles with each consecutive short-lived boot, as in route
//! flap damping (RFC 2439).
//!
//! Under an [advisory](crate::partition::Advisory) policy, the member rejoins at once instead. It
//! may be the voter that the others need for a majority.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use super::gossip::Extras;
use super::quorum_contact::FormerView;
use super::verdicts::peer;
use super::{Life, Machine};
use crate::partition::{Peer, Verdict};
use crate::swim::claim::{Claim, DownReason, Update};
use crate::swim::event::Event;
use crate::swim::identity::{BootUid, NodeId, NodeName};
use crate::swim::table::{Member, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::{Body, Header, Phase, Received, Standing};

/// The number of addresses that a downed member tries at once while it gets responses.
const BURST_DOWNED: usize = 8;
/// The number without responses. The member's own output may be stalled, and would then all arrive
/// at once.
const BURST_UNHEARD: usize = 1;
/// The factor by which a downed member shortens the contact interval while it gets responses.
const TRY_MORE_OFTEN: u32 = 5;
/// The factor by which it shortens the contact interval without responses.
const TRY_MORE_OFTEN_UNHEARD: u32 = 2;
/// The minimum number of contact intervals for which a downed member's response counts.
const HEARD_INTERVALS: u32 = 10;
/// The number of probe intervals for which contact must last before a rejoin.
const STEADY_INTERVALS: u32 = 2;
/// A boot that ends within this many probe intervals of its rejoin doubles the required contact.
const SHORT_LIFE_INTERVALS: u32 = 60;
/// The maximum number of doublings.
const SHORT_LIVES_MAX: u32 = 5;
/// Responses from this many members suffice for a sponsor in a cluster of any size.
const SPONSOR_ENOUGH: usize = 32;
/// The number of members that a sponsor pings at once.
const SPONSOR_ASKS_AT_ONCE: usize = 48;

/// The history of this process's rejoins, for flap damping.
#[derive(Debug, Default)]
pub(super) struct Lives {
    rejoined_at: Option<Duration>,
    short: u32,
}

impl Lives {
    pub(super) fn begin(&mut self, now: Duration) {
        self.rejoined_at = Some(now);
    }

    /// Records the end of a boot, and returns how long contact must last before the next rejoin.
    pub(super) fn end(&mut self, now: Duration, probe_interval: Duration) -> Duration {
        let calm = probe_interval * SHORT_LIFE_INTERVALS;
        self.short = match self.rejoined_at {
            Some(at) if at + calm > now => (self.short + 1).min(SHORT_LIVES_MAX),
            _ => 0,
        };
        probe_interval * STEADY_INTERVALS * 2u32.pow(self.short)
    }
}

/// Contact with a quorate part of the cluster.
#[derive(Clone, Copy, Debug)]
struct Touch {
    since: Duration,
    latest: Duration,
    with: SocketAddr,
}

/// The latest response of a member of the last view that is down or has restarted alone.
#[derive(Clone, Copy, Debug)]
struct Heard {
    at: Duration,
    is_vote: bool,
}

/// The state of a member that was declared down.
#[derive(Debug)]
pub(super) struct Downed {
    pub(super) reason: DownReason,
    /// The member that declared it down.
    pub(super) decider: NodeName,
    /// The members whose votes count.
    last_view: FormerView,
    /// The members that a verdict may have removed from that view, with this member's vote.
    voted_out: BTreeSet<NodeName>,
    /// The greatest known boot with this member's name.
    pub(super) boot_seen: BootUid,
    /// When it last learned that a process with its name and a greater boot is running.
    pub(super) other_lived_at: Option<Duration>,
    /// The latest member that has reported a quorate view that is not provisional.
    pub(super) sponsor: Option<NodeId>,
    /// A live member that has denied the rejoin. It may be about to confirm its majority.
    ask_again: Option<SocketAddr>,
    /// The members of the last view that have recently shown that they do not continue elsewhere.
    heard: BTreeMap<NodeName, Heard>,
    /// How long contact must last before it may rejoin.
    steady_for: Duration,
    /// The latest contact.
    touch: Option<Touch>,
    announced_at: Option<Duration>,
    /// Whether any member has responded since the last attempts.
    was_heard: bool,
}

impl Downed {
    pub(super) fn new(
        reason: DownReason,
        decider: NodeName,
        last_view: FormerView,
        voted_out: BTreeSet<NodeName>,
        boot: BootUid,
        steady_for: Duration,
    ) -> Self {
        Self {
            reason,
            decider,
            last_view,
            voted_out,
            boot_seen: boot,
            other_lived_at: None,
            sponsor: None,
            ask_again: None,
            heard: BTreeMap::new(),
            steady_for,
            touch: None,
            announced_at: None,
            was_heard: true,
        }
    }

    /// Returns the address at which the cluster was found.
    pub(super) fn reached_through(&self) -> Option<SocketAddr> {
        self.touch.map(|touch| touch.with)
    }

    /// Returns the current contact, if it was confirmed within `lapse`.
    fn in_touch(&self, now: Duration, lapse: Duration) -> Option<Touch> {
        self.touch.filter(|touch| touch.latest + lapse >= now)
    }
}

impl Machine {
    /// Searches for the cluster, or confirms the contact. Returns the delay until the next attempt.
    pub(super) fn try_to_come_back(&mut self) -> Duration {
        let Life::Downed(downed) = &mut self.life else {
            return self.config.contact_interval;
        };
        let was_heard = std::mem::take(&mut downed.was_heard);
        let found = downed.in_touch(self.now, self.config.contact_interval);
        let through = found.map(|touch| touch.with);
        let again = downed
            .ask_again
            .take()
            .filter(|addr| Some(*addr) != through);
        for addr in through.into_iter().chain(again) {
            self.introduce_to(addr, None);
        }
        self.try_some(if was_heard && found.is_none() {
            BURST_DOWNED
        } else {
            BURST_UNHEARD
        });
        let more_often = if was_heard {
            TRY_MORE_OFTEN
        } else {
            TRY_MORE_OFTEN_UNHEARD
        };
        self.config.contact_interval / more_often
    }

    /// Handles a packet while this member is down: answers pings, and checks for a chance to
    /// rejoin.
    pub(super) fn receive_while_down(&mut self, from: SocketAddr, received: &Received) {
        let Received { packet, standing } = received;
        let sender = &packet.header.from;

        // A rejoin must exceed the boot of any other process with this member's name, so such boots
        // are recorded. Updates about other members are ignored, because a rejoin discards the
        // member table. `true` states that the other process is running, which its packet proves.
        if sender.name == self.id.name {
            if sender.boot > self.id.boot {
                self.be_replaced(sender, true);
            }
            return;
        }
        let is_greater =
            |update: &&Update| update.name == self.id.name && update.boot > self.id.boot;
        if let Some(update) = packet.updates.iter().find(is_greater) {
            self.hear_of_greater_boot(update);
        }
        for update in &packet.updates {
            self.hear_of_operator(update);
        }

        let Life::Downed(downed) = &mut self.life else {
            return;
        };

        // Any packet, even one that offers no chance, makes `try_to_come_back` retry sooner.
        downed.was_heard = true;
        let is_own_majority = downed.last_view.size == 1;

        // To another member that is down, the ack is a vote.
        let may_vote =
            downed.last_view.has(&sender.name) && !downed.voted_out.contains(&sender.name);
        let may_ack = packet.header.phase != Phase::Downed || may_vote;
        match packet.body {
            Body::Ping { seq } if may_ack => {
                self.send(from, None, &Body::Ack { seq }, Extras::default());
            }
            Body::Ack { .. } => self.count_support(from, &packet.header, *standing),
            _ => {}
        }

        // A downed member with another last view sends no ack, so its own ping must do.
        let is_response = match packet.header.phase {
            Phase::Up => matches!(packet.body, Body::Ack { .. }),
            Phase::Downed => true,
            Phase::Leaving => false,
        };
        if is_response {
            self.count_seed(from);
        }

        // A member that had continued alone needs no vote, and would get none. Two such members
        // declare each other down when they meet.
        if is_own_majority && packet.header.phase != Phase::Leaving {
            self.note_chance(from);
        }
    }

    /// Records a response while this member is down, and a chance to rejoin if a majority of the
    /// seeds has responded.
    fn count_seed(&mut self, from: SocketAddr) {
        self.seeds.note_answer(from, self.now);

        // Only a few addresses are tried at a time, so a response counts longer in a larger cluster.
        let intervals = 1 + (self.table.len() / BURST_DOWNED) as u32;
        let since = self
            .now
            .saturating_sub(self.config.contact_interval * intervals);
        if self.prevails_by_seeds(&|seed| seed.answered_at >= Some(since)) {
            self.note_chance(from);
        }
    }

    /// Handles an ack while this member is down, and records a chance to rejoin if there is one.
    fn count_support(&mut self, from: SocketAddr, header: &Header, standing: Option<Standing>) {
        // Only a few addresses are tried at a time, so a vote counts longer in a larger cluster.
        let intervals = HEARD_INTERVALS + self.table.len() as u32 / 4;
        let heard_since = self
            .now
            .saturating_sub(self.config.contact_interval * intervals);
        let Life::Downed(downed) = &mut self.life else {
            return;
        };

        let is_vote = match (header.phase, standing) {
            (Phase::Leaving, _) => return,
            (Phase::Downed, _) => true,

            // The ping has made the sender check its majority, and the result soon expires.
            (Phase::Up, _) if !header.quorate => {
                downed.ask_again = Some(from);
                let soon = self.now + self.config.probe_interval;
                return self.timers.set_at_latest(Timer::Contact, soon);
            }

            // If the only other member has restarted, no member is left that could have continued.
            (Phase::Up, Some(standing)) if standing.is_provisional => {
                standing.has_former_view || downed.last_view.size <= 2
            }
            (Phase::Up, _) => {
                downed.sponsor = Some(header.from.clone());
                return self.note_chance(from);
            }
        };
        if !downed.last_view.has(&header.from.name) {
            return;
        }

        let at = self.now;
        downed
            .heard
            .insert(header.from.name.clone(), Heard { at, is_vote });
        downed.heard.retain(|_, heard| heard.at >= heard_since);
        if is_vote && self.may_revive() {
            self.note_chance(from);
        }
    }

    /// Returns whether the voters are a majority of the last view, and prevail in it both with and
    /// without the members that this one has voted out.
    fn may_revive(&self) -> bool {
        let Life::Downed(downed) = &self.life else {
            return false;
        };
        let Downed {
            heard, last_view, ..
        } = &**downed;

        // The 1 is this member.
        let votes = 1 + heard.values().filter(|heard| heard.is_vote).count();
        if votes * 2 <= last_view.size {
            return false;
        }

        let members = last_view.members.values();
        let is_kept = |peer: &&Peer| !downed.voted_out.contains(&peer.id.name);
        let kept = members.clone().filter(is_kept);
        self.prevails_in(members.collect(), heard) && self.prevails_in(kept.collect(), heard)
    }

    /// Returns whether the missing members of a view cannot have continued with it, in competition
    /// with the voters. `others` is the view without this member.
    fn prevails_in(&self, others: Vec<&Peer>, heard: &BTreeMap<NodeName, Heard>) -> bool {
        let is_complete = others.iter().all(|peer| heard.contains_key(&peer.id.name));
        if is_complete || self.policy.is_advisory() {
            return true;
        }

        // A restarted process belongs to the rest here, because it may have helped the rest to win.
        let has_voted = |peer: &Peer| heard.get(&peer.id.name).is_some_and(|heard| heard.is_vote);
        let (mut voters, rest): (Vec<_>, Vec<_>) = others.into_iter().cloned().partition(has_voted);
        voters.insert(0, self.own_peer());

        // A majority can revive itself, even if the policy has declared it down.
        if rest.len() > voters.len() {
            return false;
        }

        // If the policy keeps neither side, no cluster is left that the voters could compete with.
        self.verdict_for(&voters, &rest) == Verdict::DownUnreachable
            || self.verdict_for(&rest, &voters) == Verdict::DownMyself
    }

    /// Returns the view from before the current loss. Only a side that continues changes the view.
    ///
    /// Members that have joined since the loss began are therefore left out. Members that have
    /// declared themselves down since then stay in, and so does a former view that still applies.
    pub(super) fn last_view(&self) -> FormerView {
        let first_lost_at = self.first_lost_at();
        let is_after_loss = |at| first_lost_at.is_some_and(|lost_at| at > lost_at);
        let belongs = |member: &&Member| match &member.claim {
            _ if is_after_loss(member.known_since) => false,
            Claim::Down { reason, decider } => {
                let has_yielded = *reason == DownReason::Policy && *decider == member.id.name;
                has_yielded && is_after_loss(member.since)
            }
            _ => true,
        };

        let known = self.table.iter().map(|(_, member)| member).filter(belongs);
        let mut members = self.former_view.members.clone();
        members.extend(known.map(|member| (member.id.name.clone(), peer(member))));
        FormerView {
            size: members.len() + 1,
            members,
            sponsor: None,
        }
    }

    /// Returns the names of the members that this one has voted out.
    pub(super) fn voted_out(&self) -> BTreeSet<NodeName> {
        let members = self.table.iter().map(|(_, member)| member);
        let voted_out = members.filter(|member| member.is_voted_out);
        voted_out.map(|member| member.id.name.clone()).collect()
    }

    /// Returns whether this live member supports the rejoin of a downed one, as a sponsor or with
    /// its vote. Schedules the pings that a sponsor needs.
    pub(super) fn supports_rejoin(&mut self, name: &NodeName) -> bool {
        if self.policy.is_advisory() || !matches!(self.life, Life::Up) {
            return true;
        }
        if self.knows_too_few() {
            return self.former_view.size == 0 || self.former_view.has(name);
        }

        // The contact must last at least this long. The responses that allow the rejoin are
        // therefore to pings that were sent after the contact began.
        let within = self.config.probe_interval * STEADY_INTERVALS;
        self.timers.set_at_latest(Timer::Majority, self.now);
        self.has_majority_without(&self.silent_for(within))
    }

    /// Pings members whose responses are missing from a sponsor's majority, or are about to expire.
    pub(super) fn ping_for_majority(&mut self) {
        let mut silent = self.silent_for(self.config.probe_interval);
        if !matches!(self.life, Life::Up) || self.has_majority_without(&silent) {
            return;
        }
        self.rng.shuffle(&mut silent);
        silent.truncate(SPONSOR_ASKS_AT_ONCE);
        for slot in silent {
            self.ping(slot);
        }
    }

    /// Returns the live members that have responded to no ping that was sent within `span`.
    fn silent_for(&self, span: Duration) -> Vec<RowIndex> {
        self.silent_since(self.start_of(span, span))
    }

    /// Returns whether the live members other than `silent` are enough for a sponsor.
    fn has_majority_without(&self, silent: &[RowIndex]) -> bool {
        let present = self.live_count() - silent.len();
        present > SPONSOR_ENOUGH || present * 2 > self.live_count() + self.unreachable_count()
    }

    /// Adopts an operator's verdict on this boot, which its own policy had already declared down.
    /// The driver would otherwise rejoin against that verdict.
    fn hear_of_operator(&mut self, update: &Update) {
        let is_about_me = update.name == self.id.name && update.boot == self.id.boot;
        if is_about_me
            && let Claim::Down { reason, decider } = &update.claim
            && *reason == DownReason::Operator
        {
            self.overrule_policy(*reason, decider);
        }
    }

    /// Replaces the reason why this member is down, if that is the partition policy.
    pub(super) fn overrule_policy(&mut self, reason: DownReason, decider: &NodeName) {
        if let Life::Downed(downed) = &mut self.life
            && downed.reason == DownReason::Policy
        {
            let decider = decider.clone();
            downed.reason = reason;
            downed.decider = decider.clone();
            self.events.push_back(Event::SelfDown { reason, decider });
        }
    }

    /// Records contact with a quorate part of the cluster. Emits `RejoinPossible` once the contact
    /// has lasted long enough, and until then schedules a ping for that time.
    fn note_chance(&mut self, with: SocketAddr) {
        let now = self.now;
        let interval = self.config.contact_interval;
        let Life::Downed(downed) = &mut self.life else {
            return;
        };
        let before = downed.in_touch(now, interval);
        let since = before.map_or(now, |touch| touch.since);
        downed.touch = Some(Touch {
            since,
            latest: now,
            with,
        });
        let steady_at = since + downed.steady_for;
        let announced_lately = downed.announced_at.is_some_and(|at| at + interval > now);
        // Another process has this name. Every response to a ping reports that, so the timestamp
        // stays fresh for as long as that process runs.
        let is_replaced = downed.other_lived_at.is_some_and(|at| at + interval > now);
        if steady_at > now {
            self.timers.set_at_latest(Timer::Contact, steady_at);
        } else if !announced_lately && !is_replaced {
            downed.announced_at = Some(now);
            self.events.push_back(Event::RejoinPossible);
        }
    }
}
