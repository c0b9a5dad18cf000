//! Rejoining after this member was declared down.
//!
//! The member sends and answers pings. It may rejoin when it is in contact with a quorate part of
//! the cluster. That is either a live member that sees more reachable than unreachable members, or
//! enough downed members to form a majority of its last view. A live member whose view is
//! provisional, such as a process that has just started alone, counts like a downed one. It would
//! otherwise revive the losing side of a partition.
//!
//! A single response is not enough. A member that hangs for half a minute and responds for a second
//! would cause cluster-wide gossip each time, and do no useful work. Contact must therefore last
//! for two probe intervals. That period doubles with each consecutive short-lived boot, as in route
//! flap damping (RFC 2439).
//!
//! Under an [advisory](crate::partition::Advisory) policy, the member rejoins at once instead. It
//! may be the voter that the others need for a majority.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use super::gossip::Extras;
use super::{Life, Machine};
use crate::swim::claim::{Claim, DownReason, Update};
use crate::swim::event::Event;
use crate::swim::identity::{BootUid, NodeId, NodeName};
use crate::swim::timers::Timer;
use crate::swim::wire::{Body, Phase, Received};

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

/// The state of a member that was declared down.
#[derive(Debug)]
pub(super) struct Downed {
    pub(super) reason: DownReason,
    /// The member that declared it down.
    pub(super) decider: NodeName,
    /// The number of members in its last view.
    pub(super) electorate: usize,
    /// The greatest known boot with this member's name.
    pub(super) boot_seen: BootUid,
    /// When it last learned that a process with its name and a greater boot is running.
    pub(super) other_lived_at: Option<Duration>,
    /// The latest member that has reported a quorate view that is not provisional.
    pub(super) sponsor: Option<NodeId>,
    /// Other downed or provisional members that answered, and when.
    heard: BTreeMap<NodeName, Duration>,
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
        electorate: usize,
        boot: BootUid,
        steady_for: Duration,
    ) -> Self {
        Self {
            reason,
            decider,
            electorate,
            boot_seen: boot,
            other_lived_at: None,
            sponsor: None,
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
        if let Some(touch) = found {
            self.introduce_to(touch.with, None);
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

        // A rejoin needs a majority: either a side that is still up, or enough members that are
        // down too and have been heard recently. Only a few addresses are tried at a time, so a
        // response counts for longer in a larger cluster.
        let intervals = HEARD_INTERVALS + self.table.len() as u32 / 4;
        let heard_since = self
            .now
            .saturating_sub(self.config.contact_interval * intervals);
        let Life::Downed(downed) = &mut self.life else {
            return;
        };
        let is_provisional = standing.map(|standing| standing.is_provisional);
        let is_quorate = match packet.header.phase {
            Phase::Leaving => false,
            Phase::Up if !packet.header.quorate => false,
            Phase::Up if is_provisional != Some(true) => {
                // An older release does not state whether its view is provisional.
                if is_provisional.is_some() {
                    downed.sponsor = Some(sender.clone());
                }
                true
            }
            Phase::Up | Phase::Downed => {
                downed.heard.insert(sender.name.clone(), self.now);
                downed.heard.retain(|_, at| *at >= heard_since);

                // The 1 is this member.
                (downed.heard.len() + 1) * 2 > downed.electorate
            }
        };

        // Any packet, even one that offers no chance, makes `try_to_come_back` retry sooner.
        downed.was_heard = true;
        if is_quorate {
            self.note_chance(from);
        }

        // Other members that are down count this response toward their majority.
        if let Body::Ping { seq } = packet.body {
            self.send(from, None, &Body::Ack { seq }, Extras::default());
        }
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
            let next = self.timers.get(Timer::Contact);
            self.timers.set(
                Timer::Contact,
                next.map_or(steady_at, |at| at.min(steady_at)),
            );
        } else if !announced_lately && !is_replaced {
            downed.announced_at = Some(now);
            self.events.push_back(Event::RejoinPossible);
        }
    }
}
