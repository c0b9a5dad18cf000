//! Merging of received updates. The lattice of [`claim`](crate::swim::Claim) decides which claim
//! wins, and this module applies the result.

use std::sync::Arc;

use super::rejoin::Downed;
use super::{Life, Machine};
use crate::swim::broadcasts::Subject;
use crate::swim::claim::{Claim, DownReason, INCARNATION_MAX, State, Update};
use crate::swim::event::Event;
use crate::swim::health::Sign;
use crate::swim::identity::NodeName;
use crate::swim::metadata::Record;
use crate::swim::suspicion::Suspicion;
use crate::swim::table::{Group, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::epoch_of;

impl Machine {
    /// Merges one update, and gossips it if it is new.
    pub(super) fn merge(&mut self, update: &Update) {
        if let Some(record) = &update.record {
            self.epoch_seen = self.epoch_seen.max(epoch_of(record));
        }
        if update.name == self.id.name {
            return self.hear_about_myself(update);
        }
        let Some(slot) = self.table.find(&update.name) else {
            return self.meet(update);
        };
        let Some(held) = self.table.get(slot).map(|member| member.id.boot) else {
            return;
        };
        match update.boot.cmp(&held) {
            std::cmp::Ordering::Less => {} // The update is about a replaced boot.
            std::cmp::Ordering::Greater => self.succeed(slot, update),
            std::cmp::Ordering::Equal => self.hear_about(slot, update),
        }
    }

    /// Adds a member with an unknown name. An update without a record has no address, so it is
    /// ignored and anti-entropy adds the member later.
    fn meet(&mut self, update: &Update) {
        let Some(record) = update.record.clone() else {
            return;
        };
        if self.table.len() >= self.config.members_max {
            // One tombstone is not worth more than another.
            if update.claim.state().is_down() {
                return;
            }
            if !self.forget_oldest_tombstone() {
                self.stats.members_refused += 1;
                return;
            }
        }
        let slot = self.table.insert(update, record, self.now);
        self.greet(slot, update);
    }

    /// Replaces the boot of a known name with a greater one. The smaller boot is dead.
    fn succeed(&mut self, slot: RowIndex, update: &Update) {
        let Some(member) = self.table.get(slot) else {
            return;
        };
        let record = match (&update.record, &update.claim) {
            (Some(record), _) => record.clone(),
            (None, Claim::Down { .. }) => member.record.clone(),
            (None, _) => return,
        };
        let was = member.state();
        if !was.is_down() {
            let decider = update.name.clone();
            self.events.push_back(Event::MemberDown {
                id: member.id.clone(),
                reason: DownReason::Replaced,
                decider,
            });
        }
        self.disarm_suspicion(slot);
        self.note_return(slot, update.claim.state());
        self.table.replace(slot, update, record, self.now);
        if was == State::Unreachable {
            self.unreachable_changed();
        }
        self.greet(slot, update);
        self.inherit_epoch();
    }

    /// Emits the events, and schedules the probes and gossip, for a newly known boot.
    fn greet(&mut self, slot: RowIndex, update: &Update) {
        self.sync.view_changed(self.now);
        self.has_known_three |= self.cluster_size() >= 3;
        if let Some(addr) = self.table.get(slot).map(|member| member.record.addr) {
            self.note_member_at(addr, slot);
        }
        if !update.claim.state().is_down() {
            if let Some(member) = self.table.get(slot) {
                let info = crate::swim::MemberInfo {
                    state: State::Alive,
                    ..member.info()
                };
                self.events.push_back(Event::MemberJoined(info));
            }
            self.probes.add(slot, &mut self.rng);
            self.follow_claim(slot, State::Alive);
            self.side_changed();
        }
        // During its initial sync, a member does not gossip rows that the others already have.
        if !self.sync.is_fresh() {
            self.broadcast(Subject::Member(slot), true);
        }
        if !self.notices.is_empty() {
            self.arm_gossip(); // This may be the first member that can receive the notices.
        }
    }

    /// Merges an update about the boot that the row `slot` already has.
    ///
    /// A newer record and a winning claim are stored and gossiped. Any other claim can at most
    /// confirm a suspicion, or reduce the remaining gossip about the member.
    fn hear_about(&mut self, slot: RowIndex, update: &Update) {
        let Some(member) = self.table.get_mut(slot) else {
            return;
        };

        // Down is final for a boot.
        if member.state().is_down() {
            if update.claim.state().is_down() {
                // If members reach the verdict independently, they need less gossip about it.
                let allowed = self.config.retransmits(self.live_count());
                self.broadcasts.heard(Subject::Member(slot), allowed);
            }
            return;
        }

        // The record has its own version, so it can be new even if the claim is not.
        if let Some(record) = &update.record
            && record.version > member.record.version
        {
            let has_other_roles = record.metadata.roles != member.record.metadata.roles;
            member.unknown = update.unknown.clone();
            self.table.set_record(slot, record.clone());
            self.record_changed(slot);
            if has_other_roles {
                self.side_changed();
            }
        }

        let Some(member) = self.table.get_mut(slot) else {
            return;
        };
        if update
            .claim
            .beats(update.incarnation, &member.claim, member.incarnation)
        {
            // One member's verdict does not bind the others. Until the minimum suspicion timeout
            // has passed locally, `doubt` treats the verdict as a suspicion with that timeout.
            if let Claim::Unreachable { accuser } = &update.claim {
                // A local suspicion of an older incarnation does not count, because the member has
                // refuted it since.
                let suspicion = member
                    .suspicion
                    .as_ref()
                    .filter(|_| member.incarnation == update.incarnation);
                if !suspicion.is_some_and(|suspicion| suspicion.is_ripe(self.now)) {
                    return self.doubt(slot, update.incarnation, accuser);
                }
            }
            member.unknown = update.unknown.clone();
            self.apply_claim(slot, update.incarnation, update.claim.clone());
        } else if update.incarnation == member.incarnation {
            // An update that repeats the local claim counts as one of its transmissions (`heard`),
            // because another member is gossiping it too.
            let is_repeat = update.claim.state() == member.state();
            let is_new_confirmation = match &update.claim {
                Claim::Suspect { accuser } => self.confirm_suspicion(slot, accuser),
                _ => false,
            };

            // A suspicion gets all its transmissions. A member that misses it would start its
            // suspicion timeout only when the verdict arrives.
            let needs_all_transmissions =
                matches!(update.claim, Claim::Suspect { .. }) && !self.is_flapping(slot);
            if is_repeat && !is_new_confirmation && !needs_all_transmissions {
                let allowed = self.config.retransmits(self.live_count());
                self.broadcasts.heard(Subject::Member(slot), allowed);
            }
        }
    }

    /// Handles an *unreachable* verdict that arrives before the minimum timeout has passed locally.
    ///
    /// One member's verdict does not bind the others. This member suspects the subject instead,
    /// with the minimum timeout.
    fn doubt(&mut self, slot: RowIndex, incarnation: u64, accuser: &NodeName) {
        let claim = Claim::Suspect {
            accuser: accuser.clone(),
        };
        let Some(member) = self.table.get(slot) else {
            return;
        };
        if claim.beats(incarnation, &member.claim, member.incarnation) {
            self.apply_claim(slot, incarnation, claim);
        } else {
            let _known = self.confirm_suspicion(slot, accuser);
        }
        let now = self.now;
        let Some(suspicion) = self
            .table
            .get_mut(slot)
            .and_then(|member| member.suspicion.as_mut())
        else {
            return;
        };
        let before = suspicion.ends_at();
        suspicion.hasten(now);
        let after = suspicion.ends_at();
        self.timers.remove_suspicion(before, slot);
        self.timers.add_suspicion(after, slot);
    }

    fn record_changed(&mut self, slot: RowIndex) {
        if let Some(member) = self.table.get(slot) {
            self.events.push_back(Event::MemberUpdated(member.info()));
        }
        self.sync.view_changed(self.now);
        self.broadcast(Subject::Member(slot), true);
    }

    /// Stores a winning claim in the table, emits its events, and gossips it.
    pub(super) fn apply_claim(&mut self, slot: RowIndex, incarnation: u64, claim: Claim) {
        let Some(before) = self.table.get(slot).map(|member| member.state()) else {
            return;
        };
        self.disarm_suspicion(slot);
        self.note_return(slot, claim.state());
        self.table.set_claim(slot, incarnation, claim, self.now);
        self.sync.view_changed(self.now);
        self.follow_claim(slot, before);
        let after = self.table.get(slot).map(|member| member.state());
        match after {
            Some(state) if !state.is_down() && self.is_flapping(slot) => {
                self.tell_of_flapping(slot)
            }
            Some(State::Suspect) => {
                self.broadcasts.add(Subject::Member(slot), false);
                self.arm_gossip();
            }
            _ => self.broadcast(Subject::Member(slot), false),
        }
    }

    /// Emits the events and sets the timers for the claim that is now in the table.
    ///
    /// `before` is the member's previous state, or `Alive` for a boot that has just become known.
    fn follow_claim(&mut self, slot: RowIndex, before: State) {
        let Some(member) = self.table.get(slot) else {
            return;
        };

        let id = member.id.clone();
        match member.claim.clone() {
            Claim::Alive => match before {
                State::Suspect => self.events.push_back(Event::SuspicionRefuted { id }),
                State::Unreachable => self.events.push_back(Event::MemberReachable { id }),
                State::Alive | State::Down(_) => {}
            },
            Claim::Suspect { accuser } => {
                // A suspicion beats *unreachable* only with a greater incarnation, so the member
                // has refuted the verdict in between.
                if before == State::Unreachable {
                    self.events
                        .push_back(Event::MemberReachable { id: id.clone() });
                }
                self.begin_suspicion(slot, &accuser);
                // A few members, chosen at random, probe the suspect next, so that a real failure
                // is confirmed quickly.
                if accuser != self.id.name {
                    self.volunteer(slot);
                }
                self.events
                    .push_back(Event::MemberSuspected { id, accuser });
            }
            Claim::Unreachable { accuser } => self
                .events
                .push_back(Event::MemberUnreachable { id, accuser }),
            Claim::Down { reason, decider } => self.events.push_back(Event::MemberDown {
                id,
                reason,
                decider,
            }),
        }

        // The partition policy waits until the set of unreachable members is stable.
        let after = self.table.get(slot).map(|member| member.state());
        if (before == State::Unreachable) != (after == Some(State::Unreachable)) {
            self.unreachable_changed();
        } else if after.is_some_and(State::is_down) {
            self.side_changed();
        }

        if after.is_some_and(State::is_down) {
            self.inherit_epoch();
        }
        self.review_seed_of(slot);
    }

    /// Consults a waiting policy again, because a member has joined or left this side, or has
    /// changed its roles. The delay lets one call cover many such changes.
    pub(super) fn side_changed(&mut self) {
        if self.table.group(Group::Unreachable).is_empty() {
            return;
        }
        let soon = self.now + self.config.gossip_interval;
        self.timers.set_at_latest(Timer::Policy, soon);
    }

    fn unreachable_changed(&mut self) {
        self.unreachable_changed_at = self.now;
        self.ballot = None;
        self.lease.forget();
        self.timers.set(Timer::Policy, self.now);
    }

    fn begin_suspicion(&mut self, slot: RowIndex, accuser: &NodeName) {
        let members = self.live_count();
        let bounds = self.config.suspicion_bounds(members);
        let confirmations = if self.config.lifeguard.dynamic_suspicion {
            self.config.confirmations(members)
        } else {
            0
        };
        let suspicion = Suspicion::new(self.now, bounds, confirmations, accuser.clone());
        self.timers.add_suspicion(suspicion.ends_at(), slot);
        if let Some(member) = self.table.get_mut(slot) {
            member.suspicion = Some(Box::new(suspicion));
        }
    }

    pub(super) fn disarm_suspicion(&mut self, slot: RowIndex) {
        if let Some(suspicion) = self
            .table
            .get_mut(slot)
            .and_then(|member| member.suspicion.take())
        {
            self.timers.remove_suspicion(suspicion.ends_at(), slot);
        }
    }

    /// Counts an accuser of a suspect member, and returns whether that is a new confirmation.
    ///
    /// A new confirmation is gossiped. Otherwise nothing changes.
    pub(super) fn confirm_suspicion(&mut self, slot: RowIndex, accuser: &NodeName) -> bool {
        let Some(member) = self.table.get_mut(slot) else {
            return false;
        };
        let Some(suspicion) = member.suspicion.as_mut() else {
            return false;
        };

        // A confirmation shortens the suspicion, so its timer must move.
        let before = suspicion.ends_at();
        if !suspicion.confirm(self.now, accuser) {
            return false;
        }
        let after = suspicion.ends_at();

        // Gossip reads its updates from the table, so the row must name the new accuser for other
        // members to count the confirmation.
        member.claim = Claim::Suspect {
            accuser: accuser.clone(),
        };
        self.timers.remove_suspicion(before, slot);
        self.timers.add_suspicion(after, slot);

        // Send the confirmation in one gossip round, or in one packet if the member is flapping. It
        // needs to reach only some members, because the first whose suspicion times out gossips the
        // verdict to all.
        let allowed = self.config.retransmits(self.live_count());
        let flapping = self.is_flapping(slot);
        let times = if flapping {
            1
        } else {
            u32::try_from(self.config.gossip_fanout).unwrap_or(u32::MAX)
        };

        // `add_to` takes the number of transmissions that count as already made, which leaves
        // `times` of them. Its last argument gives the update low priority.
        self.broadcasts.add_to(
            Subject::Member(slot),
            allowed.saturating_sub(times),
            flapping,
        );
        self.arm_gossip();
        true
    }

    /// Handles an update about this member. A suspicion is refuted, and a down verdict is final.
    fn hear_about_myself(&mut self, update: &Update) {
        // An update about a smaller boot concerns a predecessor with this member's name.
        match update.boot.cmp(&self.id.boot) {
            std::cmp::Ordering::Less => return,
            std::cmp::Ordering::Greater => return self.hear_of_greater_boot(update),
            std::cmp::Ordering::Equal => {}
        }
        if !matches!(self.life, Life::Up) {
            return; // A member that is leaving or down has nothing to refute.
        }

        // Other members keep the greatest version, so the true record must overtake this one.
        if let Some(record) = &update.record
            && record.version > self.record.version
        {
            self.record = Arc::new(Record {
                version: record.version + 1,
                ..Record::clone(&self.record)
            });
            self.broadcast(Subject::Myself, true);
        }

        // If this member was unreachable, the same outage explains the suspicions that only it has.
        if matches!(update.claim, Claim::Unreachable { .. }) {
            self.take_back_suspicions();
        }
        match &update.claim {
            Claim::Down { reason, decider } => self.go_down(*reason, decider.clone()),
            // An accusation of an older incarnation has already been refuted.
            Claim::Suspect { accuser } | Claim::Unreachable { accuser }
                if update.incarnation >= self.incarnation =>
            {
                self.refute(update.incarnation, accuser.clone());
            }

            // Other members keep the greatest incarnation, so this member must overtake the claim.
            Claim::Alive if update.incarnation > self.incarnation => {
                self.raise_incarnation(update.incarnation)
            }
            _ => {}
        }
    }

    /// Withdraws the suspicions that only this member has, after it was itself unreachable. They
    /// were caused by the same outage, so they need not be gossiped.
    fn take_back_suspicions(&mut self) {
        let is_mine = |slot: &RowIndex| {
            let suspicion = self.table.get(*slot).and_then(|row| row.suspicion.as_ref());
            suspicion.is_some_and(|suspicion| suspicion.is_only_by(&self.id.name))
        };
        let mine: Vec<RowIndex> = self.timers.suspects().filter(is_mine).collect();
        for slot in mine {
            let Some(member) = self.table.get(slot) else {
                continue;
            };
            let id = member.id.clone();
            let incarnation = member.incarnation;
            self.disarm_suspicion(slot);
            self.table
                .set_claim(slot, incarnation, Claim::Alive, self.now);
            if self.broadcasts.remove(Subject::Member(slot)) {
                self.broadcast(Subject::Member(slot), true);
            }
            self.events.push_back(Event::SuspicionRefuted { id });
        }
    }

    fn refute(&mut self, accused_incarnation: u64, accuser: NodeName) {
        self.raise_incarnation(accused_incarnation);
        self.health.note(Sign::Accused);
        self.stats.refutations += 1;
        self.events.push_back(Event::Refuted {
            incarnation: self.incarnation,
            accuser,
        });
    }

    fn raise_incarnation(&mut self, above: u64) {
        self.incarnation = (above + 1).min(INCARNATION_MAX);
        self.sync.view_changed(self.now);
        self.broadcast(Subject::Myself, false);
    }

    /// Ends this boot. The member stays in contact only to learn when it can rejoin.
    ///
    /// This has no effect on a leaving member. Its boot has already ended, and the driver waits for
    /// [`Event::LeaveComplete`].
    pub(super) fn go_down(&mut self, reason: DownReason, decider: NodeName) {
        if !matches!(self.life, Life::Up) {
            return;
        }
        let steady_for = self.lives.end(self.now, self.config.probe_interval);
        let downed = Downed::new(
            reason,
            decider.clone(),
            self.last_view(),
            self.voted_out(),
            self.id.boot,
            steady_for,
        );
        self.life = Life::Downed(Box::new(downed));
        self.seeds.end_boot();
        self.timers.clear_all();
        self.broadcasts.clear();
        self.drop_notices();
        self.relays.clear();
        self.probes.stop();
        self.timers.set(
            Timer::Contact,
            self.now + self.rng.duration_below(self.config.contact_interval),
        );
        self.events.push_back(Event::SelfDown { reason, decider });
        if reason == DownReason::Policy && self.policy.is_advisory() {
            self.events.push_back(Event::RejoinPossible);
        }
    }
}
