//! Checks a message against the limits, and queues it for the link.

use tokio::time::Instant;
use treewarden_base::env::HashMap;

use super::{
    asks::AskInFlight,
    channel::{CHANNEL_LIVES, ChannelId},
    state::{Aftermath, Phase, State},
};
use crate::{
    codec::{self, shared_bytes::UNCOPIED_BYTES},
    config::LinkConfig,
    connection::large::LargeKey,
    error::RemoteAskError,
    frame::{FRAGMENT_BYTES, Frame, SHUTDOWN_CHANNEL, WireContext},
    message::{Exported, Outgoing, context_to_wire},
    outbound::ticket::Unsent,
};

impl State {
    /// Returns whether the queue has capacity for a message of this size. Fragmented and
    /// unfragmented messages have separate limits.
    pub(super) fn has_room(&self, bytes: usize, config: &LinkConfig) -> bool {
        if bytes > FRAGMENT_BYTES {
            self.queue.large_bytes() < config.queue_bytes_max
        } else {
            self.queue.bytes() < config.queue_bytes_max
        }
    }

    /// Checks the limits for which a message does not wait: its size, and the pending asks.
    pub(super) fn check_limits(
        &self,
        outgoing: &Outgoing,
        config: &LinkConfig,
    ) -> Result<(), Unsent> {
        let bytes_max = self.message_bytes_max;
        if outgoing.payload.len() > bytes_max {
            return Err(Unsent::TooLarge { bytes_max });
        }
        let asks = outgoing.replies().len();
        if asks > 0 && self.asks.len() + asks > config.asks_max {
            return Err(Unsent::TooManyAsks);
        }
        Ok(())
    }

    pub(super) fn can_send(
        &mut self,
        slot: ChannelId,
        outgoing: &Outgoing,
        config: &LinkConfig,
    ) -> Result<(), Unsent> {
        if let Phase::Ended(cause) = self.phase {
            return Err(cause);
        }
        if self.is_flushing(slot) {
            return Err(Unsent::ShutDown);
        }
        if self.leaves > 0 && self.channel(slot).key.is_of_application() {
            return Err(Unsent::NodeDown);
        }

        self.check_limits(outgoing, config)?;
        if !self.can_open(slot, config) {
            return Err(Unsent::TooManyChannels);
        }
        let has_room = self.has_room(outgoing.payload.len(), config);
        let channel = self.channel(slot);
        if has_room && channel.line.is_empty() && channel.can_take() {
            Ok(())
        } else {
            Err(Unsent::Full)
        }
    }

    /// Sends a small message without replies or context if it need not wait. This is a fast path
    /// for [`can_send`](Self::can_send) and [`send`](Self::send), which the caller must use if it
    /// returns `false`.
    #[inline]
    pub(super) fn send_short(
        &mut self,
        slot: ChannelId,
        message: &[u8],
        config: &LinkConfig,
    ) -> bool {
        let Some(channel) = self.channels.get_mut(slot) else {
            return false;
        };
        // If a channel has a number, a link is open or being dialed.
        let Some(number) = channel.number else {
            return false;
        };
        if self.leaves > 0
            || !channel.line.is_empty()
            || !channel.can_take()
            || self.queue.bytes() >= config.queue_bytes_max
        {
            return false;
        }
        if channel.key.is_endpoint && self.queue.can_share {
            self.queue.push_shared(number, message);
        } else {
            self.queue.push_short(number, message);
        };
        channel.count_message(message.len(), false);
        true
    }

    /// Queues a message for the link, charges its credit and registers its asks. The caller must
    /// have checked the credit and the queue's capacity.
    pub(super) fn send(&mut self, slot: ChannelId, outgoing: Outgoing) {
        let Outgoing { payload, cold } = outgoing;
        let channel = self.channels.get_mut(slot).expect(CHANNEL_LIVES);

        // The first message opens the channel. It follows `Open` without waiting for a reply, on
        // the initial credit.
        let number = *channel.number.get_or_insert_with(|| {
            let number = free_number(&mut self.next_channel_number, &self.slot_of_number);
            self.slot_of_number.insert(number, slot);
            self.queue.push(&Frame::Open {
                channel: number,
                target: &channel.key.name,
                message: channel.key.message,
                version: channel.key.version,
            });
            number
        });

        let bytes = payload.len();

        // The deadline becomes the remaining time only here, so that time in the wait queue is
        // subtracted.
        let context = cold.as_ref().and_then(|cold| {
            let context = cold.context.as_ref()?;
            Some(WireContext {
                delivery: cold.delivery,
                ..context_to_wire(context, Instant::now())
            })
        });

        // Whether the queue accepts the frame is ignored. It refuses frames only when the link is
        // closing or has ended.
        let messages_ahead = self.queue.messages_ahead();
        let mut position = None;
        match context {
            context if bytes > FRAGMENT_BYTES => {
                channel.is_sending_large = true;
                let begin = Frame::TellBegin {
                    channel: number,
                    bytes: u32::try_from(bytes).expect("messages are bounded to less than 4 GiB"),
                    context,
                };
                self.queue
                    .push_large(&begin, LargeKey::Message(number), payload.into_vec())
            }
            // Small messages to different endpoints share one frame, once the receiver has
            // announced that it reads such frames.
            None if channel.key.is_endpoint && self.queue.can_share && bytes < UNCOPIED_BYTES => {
                let message = payload.into_vec();
                let is_queued = self.queue.push_shared(number, &message);
                codec::recycle(message);
                is_queued
            }
            None => self.queue.push_tell(number, payload),
            Some(context) => {
                // A receiver that shuts down reports how many of these frames it has read. An ask
                // with a later position was certainly not handled.
                self.queue.tells_with_context += 1;
                position = Some(self.queue.tells_with_context);
                self.queue.push(&Frame::TellWith {
                    channel: number,
                    context,
                    payload: &payload.into_vec(),
                })
            }
        };

        // The receiver counts messages in the same way, and names this number in a nack.
        let sequence = channel.sent;
        let replies = cold.map_or_else(Vec::new, |cold| cold.replies);
        channel.count_message(bytes, !replies.is_empty());

        for Exported { number: ask, sink } in replies {
            let in_flight = AskInFlight {
                sink,
                channel: number,
                sequence,
                position,
                messages_ahead,
                is_of_application: channel.key.is_of_application(),
            };
            self.asks.insert(ask, in_flight);

            // A reply is now outstanding, so the route starts to count the checks without one.
            self.silence.get_or_insert(0);
        }
    }

    /// Withdraws the fragmented messages that exceed the size limit, for which the receiver would
    /// close the link, and returns their number. Call it before the link's first write.
    pub(super) fn withdraw_oversized(
        &mut self,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) -> u64 {
        let bytes_max = self.message_bytes_max;
        let large = self.queue.large_messages();
        let oversized: Vec<_> = large.filter(|&(_, bytes)| bytes > bytes_max).collect();

        for &(number, bytes) in &oversized {
            self.queue.cancel_large(number);
            let Some(&slot) = self.slot_of_number.get(&number) else {
                continue;
            };

            // A fragmented message is the last one of its channel, so the next takes its position.
            let channel = self.channels.get_mut(slot).expect(CHANNEL_LIVES);
            channel.uncount_last_message(bytes);

            let asks = self.asks.remove_in(number, channel.sent..=channel.sent);
            for ask in asks {
                let note = RemoteAskError::TooLarge { bytes_max };
                let error = note.clone().into();
                aftermath.failed.push((ask.sink, error, Some(note)));
            }

            self.resume_after_large(number, config, aftermath);
        }
        oversized.len() as u64
    }
}

/// Returns the number for a new channel. A peer that lives long can use up all numbers, so they
/// wrap around below the reserved ones.
fn free_number(next: &mut u32, open: &HashMap<u32, ChannelId>) -> u32 {
    loop {
        let number = *next;
        *next = (number + 1) % SHUTDOWN_CHANNEL;
        if !open.contains_key(&number) {
            return number;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outbound::peer::TargetKey;

    /// Opens a channel to the actor with this name, and returns its number.
    fn open(state: &mut State, name: &str) -> Option<u32> {
        let slot = state.add_channel(TargetKey {
            name: name.into(),
            message: "test",
            version: 1,
            is_endpoint: false,
        });
        let outgoing = Outgoing {
            payload: Vec::new().into(),
            cold: None,
        };
        state.send(slot, outgoing);
        state.channel(slot).number
    }

    #[test]
    fn channel_numbers_wrap_around_and_skip_reserved_and_open_ones() {
        let mut state = State::new();
        assert_eq!(open(&mut state, "old"), Some(0));

        let last = SHUTDOWN_CHANNEL - 1;
        state.next_channel_number = last;
        assert_eq!(open(&mut state, "last"), Some(last));
        assert_eq!(open(&mut state, "wrapped"), Some(1));
    }
}
