//! Handling of received packets: the sender, the updates and the request.

use std::net::SocketAddr;
use std::time::Duration;

use super::gossip::Extras;
use super::{Life, Machine};
use crate::swim::claim::{State, Update};
use crate::swim::identity::NodeId;
use crate::swim::table::{Group, RowIndex};
use crate::swim::wire::{Body, Header, Packet, PacketError, Phase, Received};

impl Machine {
    /// Handles a datagram that the caller has authenticated.
    ///
    /// # Errors
    ///
    /// Returns a [`PacketError`] if the packet is invalid or comes from this member itself. It is
    /// counted and has no other effect.
    pub fn handle_packet(
        &mut self,
        now: Duration,
        from: SocketAddr,
        bytes: &[u8],
    ) -> Result<(), PacketError> {
        self.observe(now);
        let received = self.read(from, bytes)?;
        match self.life {
            Life::Up | Life::Leaving => self.receive(from, &received),
            Life::Downed(_) => self.receive_while_down(from, &received),
            Life::Left => {}
        }
        self.speaker = None;
        Ok(())
    }

    /// Decodes a packet. Until the [speaker](Machine::speaker) is cleared, packets to its sender
    /// use a version that the sender reads.
    pub(super) fn read(&mut self, from: SocketAddr, bytes: &[u8]) -> Result<Received, PacketError> {
        let received = Packet::receive(bytes)
            .and_then(|received| {
                let sender = &received.packet.header.from;
                if *sender == self.id {
                    Err(PacketError::FromMyself)
                } else if !self.policy.admits(sender) {
                    Err(PacketError::NotRegistered)
                } else {
                    Ok(received)
                }
            })
            .inspect_err(|error| {
                self.stats.packets_refused += 1;
                let is_version = matches!(error, PacketError::Version { .. });
                self.stats.versions_refused += u64::from(is_version);
            })?;
        self.stats.packets_received += 1;
        self.speaker = Some((from, received.packet.header.versions));
        Ok(received)
    }

    /// Handles a packet while this member is up or leaving: merges its updates and notices,
    /// responds to its body, and compares the two views.
    pub(super) fn receive(&mut self, from: SocketAddr, received: &Received) {
        let Received { packet, standing } = received;
        let boot = self.id.boot;
        for update in &packet.updates {
            // A member that hung or was cut off suspects healthy members, so `is_void` filters out
            // its accusations.
            if !self.is_void(&packet.header.from, update) {
                self.merge(update);
            }
            if !self.takes_part() || self.id.boot != boot {
                return; // The update has ended this boot.
            }
        }
        self.review_former_view(None);
        for notice in &packet.notices {
            self.hear(notice);
        }

        // The updates were merged first, because they may have introduced the sender.
        let sender = self.recognise(from, &packet.header, &packet.body);

        // If the sender is a greater boot with this name, `recognise` may take this member down.
        if !self.takes_part() {
            return;
        }

        if let Some(slot) = sender.filter(|_| packet.header.phase == Phase::Up) {
            self.note_member_at(from, slot);
            if standing.is_some_and(|sender| sender.is_established) {
                self.accept_cluster();
            }
        }

        // Any sender gets an ack, but only a recognized member can make this one work for it.
        match &packet.body {
            Body::Ping { seq } => {
                self.remember_vote(received);
                let is_downed = packet.header.phase == Phase::Downed;
                let extras = Extras {
                    own_record: packet.header.introduce,
                    denies_rejoin: is_downed && !self.supports_rejoin(&packet.header.from.name),
                    ..Extras::default()
                };
                self.send(from, sender, &Body::Ack { seq: *seq }, extras);
            }
            Body::Ack { seq } => {
                self.note_answer(from, sender, *seq, received);
                if sender.is_some() {
                    self.count_vote(*seq, received);
                }

                // A conversation means that the packet came over a TCP stream. Such an ack prevents
                // a suspicion, but the probe still waits for an ack by datagram.
                if self.conversation.is_some() {
                    self.handle_streamed_ack(&packet.header.from, *seq);
                } else {
                    self.handle_ack(&packet.header.from, *seq);
                }
            }

            // These two need no recognized sender, because their handlers accept them only from a
            // relay of the current probe.
            Body::Nack { seq } => self.handle_nack(&packet.header.from, *seq),
            Body::RelayedAck { seq } => self.handle_relayed_ack(&packet.header.from, *seq),
            Body::Gossip => {}
            Body::PingRequest {
                seq,
                target,
                nack_after_ms,
            } => {
                if sender.is_some() {
                    self.handle_ping_request(
                        from,
                        &packet.header.from,
                        *seq,
                        target,
                        Duration::from_millis((*nack_after_ms).into()),
                    );
                }
            }
            Body::SyncRequest { buckets } => {
                if sender.is_some() {
                    self.answer_sync(from, buckets);
                }
            }
            Body::SyncReply {
                differing,
                digests,
                more,
            } => {
                if sender.is_some() {
                    self.finish_sync(from, *differing, digests, *more);
                }
            }
        }

        if let Some(slot) = sender {
            self.compare_digests(slot, packet.header.digest);
            if let Some(roster) = standing.and_then(|standing| standing.roster) {
                self.compare_rosters(slot, roster);
            }
        }
    }

    /// Returns whether a suspect or unreachable claim is ignored because of its sender.
    ///
    /// A member that hung or was cut off suspects every member whose responses it missed. While the
    /// sender is unreachable in the local view, only the suspected member accepts such a claim,
    /// because the sender would not withdraw it unless it is refuted. All such claims from a boot
    /// that has ended are ignored, because that process must rebuild its view.
    fn is_void(&self, teller: &NodeId, update: &Update) -> bool {
        if !matches!(update.claim.state(), State::Suspect | State::Unreachable) {
            return false;
        }
        let row = self.table.find(&teller.name);
        let Some(row) = row.and_then(|slot| self.table.get(slot)) else {
            return false;
        };
        let is_over = teller.boot < row.id.boot || row.state().is_down();
        let is_lost = row.state() == State::Unreachable && update.name != self.id.name;
        teller.boot <= row.id.boot && (is_over || is_lost)
    }

    /// Returns the row of the sender's exact boot, if the packet is to be handled.
    ///
    /// Important gaps are closed immediately. An unknown sender is asked for its record. A sender
    /// that is down, replaced or unreachable in the local view is informed of that.
    fn recognise(&mut self, from: SocketAddr, header: &Header, body: &Body) -> Option<RowIndex> {
        let sender = &header.from;

        // The sender is another process with this member's name. The greater boot wins, and `true`
        // states that it is running, which its packet proves.
        if sender.name == self.id.name {
            if sender.boot > self.id.boot {
                self.be_replaced(sender, true);
            }
            return None;
        }

        // The header has no record, so an unknown name or a newer boot is asked to send one. A
        // sender that is leaving or down is not about to join, and is not asked.
        let Some(slot) = self.table.find(&sender.name) else {
            // A full table would refuse the record. Two full members that do not know each other
            // would then answer each other's introductions forever.
            let members = self.table.len() - self.table.group(Group::Down).len();
            if header.phase == Phase::Up && members < self.config.members_max {
                self.introduce_to(from, None);
            }
            return None;
        };
        let member = self.table.get(slot)?;
        match sender.boot.cmp(&member.id.boot) {
            std::cmp::Ordering::Less => {
                self.tell_replaced(from, slot);
                return None;
            }
            std::cmp::Ordering::Greater => {
                if header.phase == Phase::Up {
                    self.introduce_to(from, None);
                }
                return None;
            }
            std::cmp::Ordering::Equal => {}
        }

        // A sender that counts as lost must learn of that, so that it can refute it or go down. A
        // ping needs no extra packet, because its ack carries the claim against the sender.
        match member.state() {
            State::Down(_) => {
                // In any other phase, the sender already knows that its boot has ended.
                if header.phase == Phase::Up && !answers_by_itself(body) {
                    self.send_gossip(from, Some(slot));
                }
                // Its pings are answered, so that it can find a cluster to rejoin. Its other
                // requests are ignored.
                matches!(body, Body::Ping { .. }).then_some(slot)
            }
            State::Unreachable => {
                if !answers_by_itself(body) {
                    self.introduce_to(from, Some(slot));
                }
                self.note_contact(sender);
                Some(slot)
            }
            State::Alive | State::Suspect => {
                self.note_contact(sender);
                Some(slot)
            }
        }
    }

    /// Informs a replaced process of its successor.
    fn tell_replaced(&mut self, from: SocketAddr, slot: RowIndex) {
        if let Some(member) = self.table.get(slot) {
            let update = member.update(true);
            let header = self.header(self.version_for(from, None), false);
            let mut packet = crate::swim::wire::PacketWriter::new(
                &header,
                &Body::Gossip,
                self.config.packet_bytes_max,
            );
            packet.push(&update);
            self.transmit(from, packet);
        }
    }

    fn note_contact(&mut self, sender: &NodeId) {
        if self.contacts.note_first() {
            self.events.push_back(crate::swim::Event::Joined {
                via: sender.clone(),
            });
        }
    }
}

/// Returns whether the body gets a response anyway, which carries any claim against the sender.
fn answers_by_itself(body: &Body) -> bool {
    matches!(body, Body::Ping { .. })
}
