//! The stream fallback, for when datagrams are lost.
//!
//! An unacknowledged probe is repeated over a stream while relays try with datagrams, as in
//! HashiCorp's memberlist. An ack that arrives only over the stream prevents a suspicion. It is
//! reported as [`Event::AnsweredByStreamAlone`], because the network between the two members drops
//! datagrams and should be fixed. Stream packets carry updates like all others, and if the two
//! views differ, anti-entropy runs on the same stream. A member that no datagram reaches therefore
//! stays in the cluster, with a current view.
//!
//! The state machine decides which streams to open ([`Machine::poll_call`]) and what to respond
//! ([`Machine::handle_stream`]). The driver is responsible for connections, encryption and limits.
//!
//! [`Event::AnsweredByStreamAlone`]: crate::swim::Event::AnsweredByStreamAlone

use std::net::SocketAddr;
use std::time::Duration;

use super::gossip::Extras;
use super::{Life, Machine};
use crate::swim::claim::{State, Update};
use crate::swim::event::StreamCall;
use crate::swim::identity::NodeId;
use crate::swim::table::RowIndex;
use crate::swim::wire::{Body, PacketError};

/// Collects the responses while a stream packet is handled, so that they use the same stream.
#[derive(Debug)]
pub(super) struct Conversation {
    pub(super) with: SocketAddr,
    pub(super) said: Vec<Vec<u8>>,
}

impl Machine {
    /// Returns the next stream to open.
    pub fn poll_call(&mut self) -> Option<StreamCall> {
        self.calls.pop_front()
    }

    /// Handles a packet from either end of a stream, and returns the packets to send in response.
    /// An empty result ends the stream. `from` is any address that identifies the other end.
    ///
    /// Indirect probes do not use streams, and a member that is down does not respond.
    ///
    /// # Errors
    ///
    /// Returns a [`PacketError`] if the packet is invalid or comes from this member itself. It is
    /// counted and has no other effect.
    pub fn handle_stream(
        &mut self,
        now: Duration,
        from: SocketAddr,
        bytes: &[u8],
    ) -> Result<Vec<Vec<u8>>, PacketError> {
        self.observe(now);
        let received = self.read(from, bytes)?;
        let by_datagram_alone = matches!(
            received.packet.body,
            Body::PingRequest { .. } | Body::Nack { .. } | Body::RelayedAck { .. }
        );
        if by_datagram_alone || !matches!(self.life, Life::Up | Life::Leaving) {
            self.speaker = None;
            return Ok(Vec::new());
        }
        self.conversation = Some(Conversation {
            with: from,
            said: Vec::new(),
        });
        self.receive(from, &received);

        // The refutation returns on the stream that brought the accusation, because gossip uses
        // datagrams, which may all be lost. An old accusation shows that its sender has missed it.
        let accuses_me = |update: &Update| {
            let is_about_me = update.name == self.id.name && update.boot == self.id.boot;
            is_about_me && matches!(update.claim.state(), State::Suspect | State::Unreachable)
        };
        if self.takes_part() && received.packet.updates.iter().any(accuses_me) {
            let extras = Extras {
                own_record: true,
                ..Extras::default()
            };
            self.send(from, None, &Body::Gossip, extras);
        }

        self.speaker = None;
        let conversation = self.conversation.take();
        Ok(conversation.map_or_else(Vec::new, |conversation| conversation.said))
    }

    /// Repeats a ping over a stream.
    pub(super) fn call(&mut self, slot: RowIndex, seq: u64, within: Duration) {
        let Some(record) = self.table.get(slot).map(|member| member.record.clone()) else {
            return;
        };
        let packet = self.compose(
            record.addr,
            Some(slot),
            &Body::Ping { seq },
            Extras::default(),
        );
        self.stats.stream_calls += 1;
        self.calls.push_back(StreamCall {
            to: record.metadata.stream_addr.unwrap_or(record.addr),
            packet: packet.finish(),
            within,
        });
    }

    /// Handles an ack from a stream. It prevents a suspicion, but the probe still waits for an ack
    /// by datagram.
    pub(super) fn handle_streamed_ack(&mut self, sender: &NodeId, seq: u64) {
        if let Some(probe) = self.probes.current_mut()
            && probe.is_for(sender, seq)
        {
            probe.note_streamed_ack();
        }
    }
}
