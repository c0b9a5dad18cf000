//! Packet composition and gossip rounds.

use std::net::SocketAddr;

use super::{Life, Machine};
use crate::swim::broadcasts::Subject;
use crate::swim::claim::State;
use crate::swim::event::Transmit;
use crate::swim::table::{Group, RowIndex};
use crate::swim::timers::Timer;
use crate::swim::wire::{Body, Header, PacketWriter, Phase, Standing, Versions};

/// A packet counts as full after this many updates did not fit.
const MISFITS_MAX: usize = 3;
/// A lower bound on the encoded size of an update.
const UPDATE_BYTES_LEAST: usize = 12;
/// The number of members that a leaving member informs in each gossip round. It cannot rely on
/// them to pass the update on, because they may be leaving too.
const LEAVE_FANOUT: usize = 32;

/// Options for a packet, in addition to its body.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Extras {
    /// Whether the receiver is asked to send its record.
    pub(super) introduce: bool,
    /// Whether this member's record is included.
    pub(super) own_record: bool,
    /// Whether the receiver is down, and must not rejoin because of this packet.
    pub(super) denies_rejoin: bool,
    /// The versions that the receiver reads. Overrides those from its row or its packet.
    pub(super) versions: Option<Versions>,
}

impl Machine {
    /// Returns the protocol version to use for the address `to`.
    ///
    /// The receiver's row is used only while that member is reachable. Otherwise another boot,
    /// which reads other versions, may be at the address. A member that is itself down receives no
    /// updates about other members, so it uses no row.
    pub(super) fn version_for(&self, to: SocketAddr, receiver: Option<RowIndex>) -> u8 {
        let ours = Versions::SUPPORTED;
        let by_row = receiver
            .and_then(|slot| self.table.get(slot))
            .filter(|member| member.state().is_reachable() && member.record.addr == to)
            .filter(|_| self.takes_part())
            .map(|member| member.record.versions);
        let by_packet = || {
            let speaker = self.speaker.filter(|(from, _)| *from == to);
            speaker.map(|(_, versions)| versions)
        };
        let theirs = by_row.or_else(by_packet);
        theirs.map_or(ours.oldest(), |theirs| ours.to_speak_with(theirs))
    }

    pub(super) fn header(&self, version: u8, introduce: bool) -> Header {
        let phase = match self.life {
            Life::Up => Phase::Up,
            Life::Leaving | Life::Left => Phase::Leaving,
            Life::Downed(_) => Phase::Downed,
        };
        let quorate = self.policy.is_advisory() || self.live_count() > self.unreachable_count();
        Header {
            version,
            versions: Versions::SUPPORTED,
            from: self.id.clone(),
            phase,
            introduce,
            quorate,
            digest: self.digest() as u32,
        }
    }

    /// Returns the standing that is appended to `body`.
    fn standing(&self, body: &Body, receiver: Option<RowIndex>) -> Option<Standing> {
        // The bodies of anti-entropy leave no spare room beside the largest record.
        let is_large = matches!(body, Body::SyncRequest { .. } | Body::SyncReply { .. });
        if is_large || !matches!(self.life, Life::Up) {
            return None;
        }

        Some(Standing {
            is_provisional: self.knows_too_few() && !self.policy.is_advisory(),
            has_former_view: self.former_view.size > 0,
            is_ballot: self.ballot.is_some() && matches!(body, Body::Ping { .. }),
            is_established: self.vouches_for_cluster(),
            has_voted_out: receiver.is_some_and(|slot| self.is_bound_by_vote(slot)),
            roster: (self.unreachable_count() > 0).then(|| self.roster()),
        })
    }

    /// Sends a packet with as many updates as fit.
    ///
    /// A suspicion of the receiver goes first (Lifeguard's buddy system), so that a suspected
    /// member learns of it as early as possible.
    pub(super) fn send(
        &mut self,
        to: SocketAddr,
        receiver: Option<RowIndex>,
        body: &Body,
        extras: Extras,
    ) {
        let packet = self.compose(to, receiver, body, extras);
        self.transmit(to, packet);
    }

    /// Builds the packet that `send` would send.
    ///
    /// `receiver` is the row of the member at `to`. With `None`, the packet has no claim about the
    /// receiver in front of the gossip.
    pub(super) fn compose(
        &mut self,
        to: SocketAddr,
        receiver: Option<RowIndex>,
        body: &Body,
        extras: Extras,
    ) -> PacketWriter {
        let version = match extras.versions {
            Some(theirs) => Versions::SUPPORTED.to_speak_with(theirs),
            None => self.version_for(to, receiver),
        };
        let mut header = self.header(version, extras.introduce);
        header.quorate &= !extras.denies_rejoin;
        let mut packet = PacketWriter::with_standing(
            &header,
            body,
            self.standing(body, receiver),
            self.config.packet_bytes_max,
        );

        let receiver = receiver.and_then(|slot| self.table.get(slot));
        // A receiver that is down gets its own verdict and no gossip. A sender that is down sends
        // no updates about other members.
        let is_receiver_down = receiver.is_some_and(|member| member.state().is_down());
        if let Some(member) = receiver.filter(|_| self.takes_part()) {
            // The receiver must learn of a claim against it, to refute it or to go down. It has its
            // own record, so `update(false)` omits that.
            let needs_own_claim = match member.state() {
                State::Alive => false,
                State::Suspect => self.config.lifeguard.buddy,
                State::Unreachable | State::Down(_) => true,
            };
            if needs_own_claim {
                packet.push(&member.update(false));
            }
        }

        // The record goes before the gossip, which takes all the remaining space. A member that is
        // leaving or down announces that in every packet.
        if extras.own_record || !matches!(self.life, Life::Up) {
            packet.push(&self.own_update(extras.own_record));
        }
        if self.takes_part() && !is_receiver_down {
            self.fill(&mut packet);
            self.fill_with_notices(&mut packet);
        }
        packet
    }

    pub(super) fn transmit(&mut self, to: SocketAddr, packet: PacketWriter) {
        let bytes = packet.finish();
        if let Some(conversation) = &mut self.conversation
            && conversation.with == to
        {
            conversation.said.push(bytes);
            return;
        }
        self.stats.packets_sent += 1;
        self.stats.bytes_sent += bytes.len() as u64;
        self.transmits.push_back(Transmit { to, bytes });
    }

    fn fill(&mut self, packet: &mut PacketWriter) {
        if self.broadcasts.is_empty() {
            return;
        }
        let allowed = self.config.retransmits(self.live_count());
        let mut misfits = 0;
        for (subject, with_record) in self.broadcasts.first(packet.room() / UPDATE_BYTES_LEAST) {
            let update = match subject {
                Subject::Myself => Some(self.own_update(with_record)),
                Subject::Member(slot) => self
                    .table
                    .get(slot)
                    .map(|member| member.update(with_record)),
            };
            match update {
                None => drop(self.broadcasts.remove(subject)),
                Some(update) if packet.push(&update) => self.broadcasts.sent(subject, allowed),
                Some(_) => misfits += 1,
            }
            if misfits == MISFITS_MAX {
                break;
            }
        }
    }

    /// Queues an update and schedules gossip. An update without a record is sent less often,
    /// because all members have the record and anti-entropy can repair a loss immediately.
    pub(super) fn broadcast(&mut self, subject: Subject, with_record: bool) {
        if with_record {
            self.broadcasts.add(subject, true);
        } else {
            let allowed = self.config.retransmits(self.live_count());
            self.broadcasts.add_briefly(subject, allowed / 4);
        }
        self.arm_gossip();
    }

    /// Schedules a gossip round. After an idle period it runs immediately, and otherwise after the
    /// gossip interval.
    pub(super) fn arm_gossip(&mut self) {
        if self.broadcasts.is_empty() && !self.has_notices_to_send() {
            return;
        }
        let earliest = self
            .gossiped_at
            .map_or(self.now, |at| at + self.gossip_pause());
        let due = earliest.max(self.now);
        if self.timers.get(Timer::Gossip).is_none_or(|set| due < set) {
            self.timers.set(Timer::Gossip, due);
        }
    }

    /// Runs one gossip round, which sends the queued updates to a few random members.
    pub(super) fn gossip(&mut self) {
        if matches!(self.life, Life::Leaving) {
            return self.announce_leave();
        }
        if self.table.group(Group::Live).is_empty() {
            return; // The first member to join queues an update, which sets the timer again.
        }
        self.gossiped_at = Some(self.now);
        for slot in self.choose_live(self.config.gossip_fanout, None) {
            if self.broadcasts.is_empty() && self.notices.is_empty() {
                break;
            }
            if let Some(addr) = self.table.get(slot).map(|member| member.record.addr) {
                self.send(addr, Some(slot), &Body::Gossip, Extras::default());
            }
        }
        self.arm_gossip();
    }

    /// Runs the gossip round of a leaving member, which repeats until the leave is complete.
    fn announce_leave(&mut self) {
        self.gossiped_at = Some(self.now);
        self.timers
            .set(Timer::Gossip, self.now + self.config.gossip_interval);

        // A seed or an unreachable member may still count this member as alive.
        if self.table.group(Group::Live).is_empty() {
            let mut contacts = self.candidates(&[Group::Unreachable]).recent;
            self.rng.shuffle(&mut contacts);
            for contact in contacts.into_iter().take(LEAVE_FANOUT) {
                self.send_gossip(contact.addr, contact.slot);
            }
            return;
        }

        for slot in self.choose_live(self.config.gossip_fanout.max(LEAVE_FANOUT), None) {
            if let Some(addr) = self.table.get(slot).map(|member| member.record.addr) {
                self.send_gossip(addr, Some(slot));
            }
        }
    }

    /// Sends a gossip packet to one receiver.
    pub(super) fn send_gossip(&mut self, to: SocketAddr, receiver: Option<RowIndex>) {
        self.send(to, receiver, &Body::Gossip, Extras::default());
    }

    /// Chooses up to `count` distinct live members at random, other than `except`.
    pub(super) fn choose_live(&mut self, count: usize, except: Option<RowIndex>) -> Vec<RowIndex> {
        let live = self.table.group(Group::Live);
        let count = count.min(live.len());
        let mut chosen: Vec<RowIndex> = Vec::with_capacity(count);
        if live.len() <= count * 2 {
            chosen.extend(live.iter().filter(|slot| Some(**slot) != except));
            self.rng.shuffle(&mut chosen);
            chosen.truncate(count);
            return chosen;
        }
        while chosen.len() < count {
            let slot = live[self.rng.below(live.len())];
            if Some(slot) != except && !chosen.contains(&slot) {
                chosen.push(slot);
            }
        }
        chosen
    }
}
