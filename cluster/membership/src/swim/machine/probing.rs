//! Failure detection: a direct ping, then indirect pings through relays, then a suspicion. This
//! module also implements the relay's side.
//!
//! Targets are taken in order from a shuffled list (SWIM, section 4.3), so that every member is
//! probed within two passes over the list. One probe is in progress at a time.
//!
//! If a probe fails, each missing nack from a relay worsens the prober's local health (Lifeguard,
//! section IV-A). A relay that is itself suspected by then does not count, because its silence says
//! nothing about the prober. The request carries the deadline for the nack, and reserves a fifth of
//! the window for the round trip. A real failure of the target therefore does not look like
//! unresponsive relays.
//!
//! The target is suspected even if no relay has replied. Otherwise a member that has lost all its
//! peers would never find one unreachable. If the prober itself is at fault, the target refutes.

use std::net::SocketAddr;
use std::time::Duration;

use super::Machine;
use super::gossip::Extras;
use crate::swim::Rng;
use crate::swim::claim::{Claim, State};
use crate::swim::event::Event;
use crate::swim::health::Sign;
use crate::swim::identity::{NodeId, NodeName};
use crate::swim::table::{Group, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::Body;

/// The maximum number of concurrent relayed pings.
const RELAYS_MAX: usize = 256;
/// The maximum time that a relay waits before its nack, regardless of the request.
const NACK_AFTER_MAX: Duration = Duration::from_secs(60);

/// Volunteers per required confirmation. Not every volunteer completes its probe in time.
const VOLUNTEERS_FOR_EACH_CONFIRMATION: usize = 2;
/// The maximum number of suspects that are queued to be probed out of turn.
const URGENT_MAX: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Direct,
    Indirect,
}

/// The probe in progress.
#[derive(Debug)]
pub(super) struct Probe {
    slot: RowIndex,
    target: NodeId,
    seq: u64,
    step: Step,
    asked: Vec<NodeName>,
    nacked: Vec<NodeName>,
    /// The target has answered over a stream.
    streamed_ack: bool,
}

impl Probe {
    pub(super) fn is_for(&self, target: &NodeId, seq: u64) -> bool {
        self.seq == seq && self.target == *target
    }

    pub(super) fn note_streamed_ack(&mut self) {
        self.streamed_ack = true;
    }
}

#[derive(Debug)]
pub(super) struct Probes {
    /// The probe targets, in order, starting at `next`.
    order: Vec<RowIndex>,
    next: usize,
    /// Suspects that this member has volunteered to probe first.
    urgent: Vec<RowIndex>,
    current: Option<Probe>,
    /// When the current period ends and the next probe begins.
    period_ends_at: Duration,
    next_seq: u64,
}

impl Probes {
    pub(super) fn new(rng: &mut Rng) -> Self {
        Self {
            order: Vec::new(),
            next: 0,
            urgent: Vec::new(),
            current: None,
            period_ends_at: Duration::ZERO,
            next_seq: rng.next_u64() >> 48,
        }
    }

    /// Inserts a new member at a random position among the remaining targets of this pass.
    pub(super) fn add(&mut self, slot: RowIndex, rng: &mut Rng) {
        if self.order.contains(&slot) {
            return;
        }
        let remaining = self.order.len() - self.next;
        self.order
            .insert(self.next + rng.below(remaining + 1), slot);
    }

    /// Adds many new members, and shuffles the remaining targets.
    pub(super) fn add_all(&mut self, slots: Vec<RowIndex>, rng: &mut Rng) {
        self.order.reserve_exact(slots.len());
        self.order.extend(slots);
        rng.shuffle(&mut self.order[self.next..]);
    }

    pub(super) fn stop(&mut self) {
        self.current = None;
    }

    pub(super) fn current_mut(&mut self) -> Option<&mut Probe> {
        self.current.as_mut()
    }

    pub(super) fn clear(&mut self) {
        self.current = None;
        self.urgent.clear();
        self.order.clear();
        self.next = 0;
    }

    pub(super) fn remove(&mut self, slot: RowIndex) {
        self.urgent.retain(|other| *other != slot);
        if let Some(position) = self.order.iter().position(|other| *other == slot) {
            self.order.remove(position);
            self.next -= usize::from(position < self.next);
        }
    }
}

/// A ping that is sent on behalf of another member.
#[derive(Debug)]
pub(super) struct Relay {
    asker: SocketAddr,
    asker_id: NodeId,
    asker_seq: u64,
    target: NodeId,
    seq: u64,
    nack_at: Option<Duration>,
    ends_at: Duration,
}

impl Relay {
    pub(super) fn due(&self) -> Duration {
        self.nack_at.unwrap_or(self.ends_at)
    }
}

impl Machine {
    pub(super) fn next_seq(&mut self) -> u64 {
        self.probes.next_seq += 1;
        self.probes.next_seq
    }

    /// Handles the probe timer: advances the current probe, or starts the next one.
    pub(super) fn advance_probe(&mut self) {
        match self.probes.current.as_ref().map(|probe| probe.step) {
            Some(Step::Direct) => self.ask_others(),
            Some(Step::Indirect) => {
                self.fail_probe();
                self.start_probe();
            }
            None => self.start_probe(),
        }
    }

    fn start_probe(&mut self) {
        let period = self.health.scale(self.config.probe_interval);
        self.probes.period_ends_at = self.now + period;
        let Some((slot, target, addr)) = self.next_target() else {
            self.timers.set(Timer::Probe, self.probes.period_ends_at);
            return;
        };
        let seq = self.next_seq();
        self.questions.note(seq, self.now, self.table.len());
        self.probes.current = Some(Probe {
            slot,
            target,
            seq,
            step: Step::Direct,
            asked: Vec::new(),
            nacked: Vec::new(),
            streamed_ack: false,
        });
        self.timers.set(
            Timer::Probe,
            self.now + self.health.scale(self.config.probe_timeout),
        );
        self.send(addr, Some(slot), &Body::Ping { seq }, Extras::default());
    }

    /// Decides whether to probe next a member that another member suspects.
    ///
    /// A few members volunteer, so that a real failure is confirmed quickly, and a false suspicion
    /// reaches its subject on several paths. Each decides at random, which needs no coordination.
    pub(super) fn volunteer(&mut self, slot: RowIndex) {
        let volunteers = self
            .config
            .suspicion_confirmations
            .saturating_mul(VOLUNTEERS_FOR_EACH_CONFIRMATION);
        let probability = volunteers as f64 / self.live_count() as f64;
        if self.config.lifeguard.dynamic_suspicion
            && self.probes.urgent.len() < URGENT_MAX
            && self.rng.chance(probability)
        {
            self.probes.urgent.push(slot);
        }
    }

    /// Returns the row, ID and address of the member to probe. After `None`, the caller skips this
    /// probe period.
    pub(super) fn next_target(&mut self) -> Option<(RowIndex, NodeId, SocketAddr)> {
        if self.table.group(Group::Live).is_empty() {
            return None;
        }

        // Suspects that this member has volunteered to check go first.
        while let Some(slot) = self.probes.urgent.pop() {
            if let Some(member) = self
                .table
                .get(slot)
                .filter(|member| member.state() == State::Suspect)
            {
                return Some((slot, member.id.clone(), member.record.addr));
            }
        }

        // Each member is probed once in a shuffled round, which bounds the time to detect a
        // failure. An unreachable member is skipped, because the contact timer pings it instead. It
        // stays in the list, because it may return. The search covers the rest of this round and
        // all of the next one, whose only reachable member may come last.
        for _ in 0..2 * self.probes.order.len() {
            if self.probes.next >= self.probes.order.len() {
                let table = &self.table;
                self.probes.order.retain(|slot| {
                    table
                        .get(*slot)
                        .is_some_and(|member| !member.state().is_down())
                });
                self.rng.shuffle(&mut self.probes.order);
                self.probes.next = 0;
            }
            let slot = *self.probes.order.get(self.probes.next)?;
            self.probes.next += 1;
            if let Some(member) = self
                .table
                .get(slot)
                .filter(|member| member.state().is_reachable())
            {
                return Some((slot, member.id.clone(), member.record.addr));
            }
        }
        None
    }

    /// Sends indirect probes, after the direct ping has timed out.
    fn ask_others(&mut self) {
        let Some(slot) = self.probes.current.as_ref().map(|probe| probe.slot) else {
            return;
        };

        // The helpers are the relays of this probe. The window is the rest of the probe period.
        let helpers = self.choose_live(self.config.indirect_probes, Some(slot));
        let window = self.probes.period_ends_at.saturating_sub(self.now);
        let helpers: Vec<(RowIndex, NodeName, SocketAddr)> = helpers
            .into_iter()
            .filter_map(|helper| {
                self.table
                    .get(helper)
                    .map(|member| (helper, member.id.name.clone(), member.record.addr))
            })
            .collect();

        let Some(probe) = self.probes.current.as_mut() else {
            return;
        };
        let seq = probe.seq;
        probe.step = Step::Indirect;
        probe.asked = helpers.iter().map(|(_, name, _)| name.clone()).collect();

        // A helper's nack must arrive before the period ends, or the helper counts as silent. The
        // last fifth of the window is left for the round trip.
        let nack_after_ms = (window.as_millis() * 4 / 5) as u32;
        let request = Body::PingRequest {
            seq: probe.seq,
            target: probe.target.clone(),
            nack_after_ms,
        };
        self.timers.set(Timer::Probe, self.probes.period_ends_at);
        for (helper, _, addr) in helpers {
            self.send(addr, Some(helper), &request, Extras::default());
        }

        // Confirming a suspicion needs no stream, because the first accuser has tried one. But a
        // suspect that no datagram reaches learns of the suspicion only over a stream.
        let needs_stream = self
            .table
            .get(slot)
            .is_some_and(|member| match member.state() {
                State::Alive => true,
                State::Suspect => member.answers_by_stream_alone,
                State::Unreachable | State::Down(_) => false,
            });
        if self.config.stream_fallback && needs_stream {
            self.call(slot, seq, window);
        }
    }

    /// Ends a probe that got no ack by datagram within its period. Unless the target has responded
    /// over a stream, this updates the local health, and suspects the target or confirms its
    /// suspicion.
    fn fail_probe(&mut self) {
        let Some(probe) = self.probes.current.take() else {
            return;
        };

        self.note_transport(&probe.target, probe.streamed_ack);

        // A member that responds over TCP is alive, although its datagrams are lost.
        if probe.streamed_ack {
            self.stats.stream_answers += 1;
            self.events
                .push_back(Event::AnsweredByStreamAlone { id: probe.target });
            return;
        }

        // Helpers that did not even send a nack suggest that the fault is on this side (Lifeguard).
        // Without helpers, the failed probe itself counts as one such sign.
        self.stats.probes_failed += 1;
        let missing = if probe.asked.is_empty() {
            1
        } else {
            let silent = probe
                .asked
                .iter()
                .filter(|name| !probe.nacked.contains(name));
            silent.filter(|name| self.is_alive(name)).count()
        };
        self.health.note(Sign::ProbeFailed { missing });

        // Another boot may have taken the row during the probe, and must not be accused.
        let accuser = self.id.name.clone();
        let Some(member) = self
            .table
            .get(probe.slot)
            .filter(|member| member.id == probe.target)
        else {
            return;
        };
        let incarnation = member.incarnation;
        match member.state() {
            State::Alive => self.apply_claim(probe.slot, incarnation, Claim::Suspect { accuser }),
            State::Suspect => {
                self.confirm_suspicion(probe.slot, &accuser);
            }

            // A verdict was reached during the probe, and a suspicion would weaken it.
            State::Unreachable | State::Down(_) => {}
        }
    }

    /// Returns whether the named member is alive and not suspected.
    fn is_alive(&self, name: &NodeName) -> bool {
        let row = self.table.find(name).and_then(|slot| self.table.get(slot));
        row.is_some_and(|member| member.state() == State::Alive)
    }

    /// Handles a direct ack from `sender`, for the current probe or for a relayed ping.
    pub(super) fn handle_ack(&mut self, sender: &NodeId, seq: u64) {
        if self
            .probes
            .current
            .as_ref()
            .is_some_and(|probe| probe.seq == seq && probe.target == *sender)
        {
            self.answer_probe();
        }
        if let Some(index) = self
            .relays
            .iter()
            .position(|relay| relay.seq == seq && relay.target == *sender)
        {
            let relay = self.relays.swap_remove(index);
            let body = Body::RelayedAck {
                seq: relay.asker_seq,
            };
            self.answer_asker(relay.asker, &relay.asker_id, &body);
        }
    }

    /// Sends the result of a relayed ping to the requester, unless its boot has been replaced.
    fn answer_asker(&mut self, addr: SocketAddr, id: &NodeId, body: &Body) {
        let row = self
            .table
            .find_boot(id)
            .and_then(|slot| self.table.get(slot));
        let Some(versions) = row.map(|member| member.record.versions) else {
            return;
        };
        let extras = Extras {
            versions: Some(versions),
            ..Extras::default()
        };
        self.send(addr, None, body, extras);
    }

    pub(super) fn handle_relayed_ack(&mut self, helper: &NodeId, seq: u64) {
        if self
            .probes
            .current
            .as_ref()
            .is_some_and(|probe| probe.seq == seq && probe.asked.contains(&helper.name))
        {
            self.answer_probe();
        }
    }

    pub(super) fn handle_nack(&mut self, helper: &NodeId, seq: u64) {
        if let Some(probe) = self.probes.current.as_mut()
            && probe.seq == seq
            && probe.asked.contains(&helper.name)
            && !probe.nacked.contains(&helper.name)
        {
            probe.nacked.push(helper.name.clone());
        }
    }

    /// Records whether a member has answered its probe over a stream alone.
    fn note_transport(&mut self, target: &NodeId, by_stream_alone: bool) {
        let slot = self.table.find_boot(target);
        if let Some(member) = slot.and_then(|slot| self.table.get_mut(slot)) {
            member.answers_by_stream_alone = by_stream_alone;
        }
    }

    fn answer_probe(&mut self) {
        if let Some(probe) = self.probes.current.take() {
            self.note_transport(&probe.target, false);
        }
        self.health.note(Sign::ProbeAnswered);
        self.timers.set(Timer::Probe, self.probes.period_ends_at);
    }

    /// Handles a request for an indirect probe. Only known members are pinged, at the address in
    /// the local table.
    ///
    /// The asker gets a relayed ack if the target responds, and a nack if it has not responded
    /// after `nack_after`. Both echo `asker_seq`, while the ping has this member's own number.
    pub(super) fn handle_ping_request(
        &mut self,
        asker: SocketAddr,
        asker_id: &NodeId,
        asker_seq: u64,
        target: &NodeId,
        nack_after: Duration,
    ) {
        let target_row = self
            .table
            .find_boot(target)
            .and_then(|slot| Some((slot, self.table.get(slot)?.record.addr)));

        let is_duplicate = self
            .relays
            .iter()
            .any(|relay| relay.asker == asker && relay.asker_seq == asker_seq);
        if is_duplicate || self.relays.len() >= RELAYS_MAX {
            return;
        }

        // An unknown target cannot be pinged. The immediate nack shows the asker that its own
        // network works.
        let Some((slot, addr)) = target_row else {
            self.send(
                asker,
                None,
                &Body::Nack { seq: asker_seq },
                Extras::default(),
            );
            return;
        };

        // The relay outlasts its nack, so that a late ack is still forwarded.
        let seq = self.next_seq();
        let nack_after = nack_after.min(NACK_AFTER_MAX);
        self.relays.push(Relay {
            asker,
            asker_id: asker_id.clone(),
            asker_seq,
            target: target.clone(),
            seq,
            nack_at: Some(self.now + nack_after),
            ends_at: self.now + nack_after * 2,
        });
        self.send(addr, Some(slot), &Body::Ping { seq }, Extras::default());
    }

    /// Sends the nacks that are due, and removes expired relays.
    pub(super) fn run_relays(&mut self) {
        let now = self.now;
        let mut nacks = Vec::new();
        for relay in self.relays.iter_mut() {
            if relay.nack_at.is_some_and(|at| at <= now) {
                relay.nack_at = None;
                nacks.push((relay.asker, relay.asker_id.clone(), relay.asker_seq));
            }
        }
        self.relays
            .retain(|relay| relay.nack_at.is_some() || relay.ends_at > now);
        for (asker, id, seq) in nacks {
            self.answer_asker(asker, &id, &Body::Nack { seq });
        }
    }
}
