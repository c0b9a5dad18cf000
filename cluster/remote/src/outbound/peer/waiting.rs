//! Serves the senders that wait for credit, or for capacity in the link's queue.

use super::{
    channel::ChannelId,
    state::{Aftermath, State},
};
use crate::{config::LinkConfig, outbound::ticket::Unsent};

impl State {
    /// Records that a channel has waiting senders. If it lacks only queue capacity, it is added to
    /// `waiting_for_room`.
    pub(super) fn note_waiting(&mut self, slot: ChannelId) {
        let channel = self.channel(slot);
        if channel.can_take() && !channel.is_waiting_for_room {
            channel.is_waiting_for_room = true;
            self.waiting_for_room.push_back(slot);
        }
    }

    /// Sends the first waiting message of a channel, if there is one and the channel has credit. A
    /// message that exceeds a limit by now is returned instead.
    fn serve_one(
        &mut self,
        slot: ChannelId,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) -> bool {
        let Some(channel) = self.channels.get_mut(slot) else {
            return false;
        };
        if !channel.can_take() || channel.line.is_empty() {
            return false;
        }

        // Other channels may have been opened while these senders waited.
        if !self.can_open(slot, config) {
            let channel = self.channel(slot);
            channel.return_waiting(Unsent::TooManyChannels, aftermath);
            return false;
        }

        let Some(waiting) = self.channel(slot).line.pop_front() else {
            return false;
        };
        let outcome = self.check_limits(&waiting.outgoing, config);
        match outcome {
            Ok(()) => self.send(slot, waiting.outgoing),
            Err(_) => aftermath.handed_back.push(waiting.outgoing),
        }
        aftermath.wakers.extend(waiting.ticket.settle(outcome));
        true
    }

    /// Sends a channel's waiting messages while there is credit and queue capacity.
    pub(super) fn serve_channel(
        &mut self,
        slot: ChannelId,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) {
        while self.has_room_for_first(slot, config) {
            if !self.serve_one(slot, config, aftermath) {
                return;
            }
        }
        if self
            .channels
            .get(slot)
            .is_some_and(|channel| !channel.line.is_empty())
        {
            self.note_waiting(slot);
        }
    }

    /// Sends waiting messages round-robin across channels while the queue has capacity.
    pub(super) fn serve_those_who_wait_for_room(
        &mut self,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) {
        // The number of channels that were skipped since a message was last sent.
        let mut in_vain = 0;
        while in_vain < self.waiting_for_room.len() {
            let Some(slot) = self.waiting_for_room.pop_front() else {
                return;
            };
            if let Some(channel) = self.channels.get_mut(slot) {
                channel.is_waiting_for_room = false;
            }
            if !self.has_room_for_first(slot, config) {
                self.note_waiting(slot);
                in_vain += 1;
            } else if self.serve_one(slot, config, aftermath) {
                in_vain = 0;
                if !self.channel(slot).line.is_empty() {
                    self.note_waiting(slot);
                }
            }
        }
    }

    /// Returns whether the queue has capacity for a channel's first waiting message, or `true` if
    /// no message is waiting.
    fn has_room_for_first(&self, slot: ChannelId, config: &LinkConfig) -> bool {
        let channel = self.channels.get(slot);
        let first = channel.and_then(|channel| channel.line.front());
        first.is_none_or(|waiting| self.has_room(waiting.outgoing.payload.len(), config))
    }

    /// Resumes a channel after the writer has taken the last fragment of its large message.
    pub(super) fn resume_after_large(
        &mut self,
        number: u32,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) {
        // A refused channel has already been removed.
        let Some(&slot) = self.slot_of_number.get(&number) else {
            return;
        };
        let channel = self.channel(slot);
        channel.is_sending_large = false;
        if std::mem::take(&mut channel.closes_after_large) {
            self.close_after_queued(slot);
        }
        self.serve_channel(slot, config, aftermath);
    }
}
