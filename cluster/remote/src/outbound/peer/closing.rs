//! Closes channels, to learn when their messages have arrived.
//!
//! The acceptor may discard the backlog of an ended link. It confirms a closed channel when its messages
//! have reached the mailbox, so everything that must lose no tell closes channels first:
//!
//! | Module | Closes | Later senders |
//! |---|---|---|
//! | `draining` | The channels to actors that are about to stop | Open them again |
//! | `unused` | All channels of an unused link | Open them again |
//! | `pausing` | The channels with user data, before their link is replaced | Wait |
//! | `leaving` | The application's channels, before this node leaves | Get their messages back |

use super::{
    Peer,
    channel::{CHANNEL_LIVES, Channel, ChannelId},
    state::{Aftermath, State},
};
use crate::{config::LinkConfig, frame::Frame};

impl Peer {
    /// Waits until `is_done`, which is checked again after each other use of the state's lock. Without a
    /// waiter, such a use wakes no task.
    pub(super) async fn until(&self, mut is_done: impl FnMut(&mut State) -> bool) {
        loop {
            let changed = self.changed.notified();
            {
                // The checks of two waiters must not wake each other.
                let mut state = self.locked();
                state.wakes_waiters = false;
                if is_done(&mut state) {
                    return;
                }
                state.has_waiters = true;
            }
            changed.await;
        }
    }

    /// Waits until no channel is one that `is_pending`.
    pub(super) async fn until_none(&self, is_pending: impl Fn(&Channel) -> bool) {
        self.until(|state| {
            !state
                .channels
                .values_mut()
                .any(|channel| is_pending(channel))
        })
        .await;
    }
}

impl State {
    /// Closes the open channels that `is_meant` selects, and returns whether there are any.
    pub(super) fn close_all(&mut self, is_meant: impl Fn(&Channel) -> bool) -> bool {
        let mut slots = Vec::from_iter(self.slot_of_number.values().copied());
        slots.retain(|slot| is_meant(self.channel(*slot)));
        slots.iter().for_each(|slot| self.close_after_queued(*slot));
        !slots.is_empty()
    }

    pub(super) fn close(&mut self, slot: ChannelId) {
        if let Some(channel) = self.channels.get_mut(slot)
            && let Some(number) = channel.number
        {
            self.closing += usize::from(!channel.is_closing);
            channel.is_closing = true;
            self.queue.push(&Frame::Close { channel: number });
        }
    }

    /// Closes an open channel after the messages that it has queued. A fragmented message must be
    /// written completely before that.
    pub(super) fn close_after_queued(&mut self, slot: ChannelId) {
        let channel = self.channel(slot);
        if channel.is_sending_large {
            channel.closes_after_large = true;
        } else if !channel.is_closing {
            self.idle.retain(|&idle| idle != slot);
            self.close(slot);
        }
    }

    /// Handles the receiver's confirmation that a channel is closed.
    pub(super) fn closed(&mut self, number: u32, config: &LinkConfig, aftermath: &mut Aftermath) {
        self.silence = None;
        // A refused channel has already been removed.
        if let Some(slot) = self.slot_of_number.remove(&number) {
            self.reset_channel(slot, config, aftermath);
        }
    }

    /// Resets a channel that is no longer open. Waiting senders reopen it, and it is removed if it
    /// has no references.
    fn reset_channel(&mut self, slot: ChannelId, config: &LinkConfig, aftermath: &mut Aftermath) {
        let channel = self.channels.get_mut(slot).expect(CHANNEL_LIVES);
        if let Some(number) = channel.number.take()
            && channel.asked > 0
        {
            self.asks.note_closed(number, &channel.key);
        }

        let was_closing = std::mem::take(&mut channel.is_closing);
        channel.is_sending_large = false;
        channel.closes_after_large = false;
        channel.reset_counts();
        let is_unreferenced = channel.target.strong_count() == 0;
        self.closing -= usize::from(was_closing);

        if is_unreferenced {
            // A closing channel has already left the idle ones.
            if !was_closing {
                self.idle.retain(|&idle| idle != slot);
            }
            self.remove_channel(slot);
        } else {
            self.serve_channel(slot, config, aftermath);
        }
    }

    /// Records that the receiver could not open a channel, and returns the position of the message
    /// that it has refused with this frame. Returns `None` if the channel is already gone.
    pub(super) fn note_not_opened(
        &mut self,
        number: u32,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) -> Option<u64> {
        let slot = *self.slot_of_number.get(&number)?;
        let channel = self.channel(slot);
        let position = channel.refused;
        channel.refused += 1;

        // While further messages are on their way, the receiver may still open the channel for them.
        if channel.refused >= channel.sent && !channel.is_closing {
            self.abandon(slot, number, config, aftermath);
        }
        Some(position)
    }

    /// Closes a channel whose actor is gone, so that the next message opens a new one. Returns the
    /// position of a fragmented message whose rest was discarded, so that it never arrives.
    pub(super) fn close_gone(
        &mut self,
        number: u32,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) -> Option<u64> {
        let slot = *self.slot_of_number.get(&number)?;
        let channel = self.channel(slot);
        if channel.is_closing {
            return None;
        }

        // The later messages of an open channel go to the next actor of the name, so a fragmented
        // one is completed. A new channel would overtake those that wait for the mailbox, so it
        // needs the confirmation first.
        if channel.key.is_of_application() {
            self.close_after_queued(slot);
            return None;
        }
        self.abandon(slot, number, config, aftermath)
    }

    /// Closes a channel without waiting for the confirmation. Returns the position of a fragmented
    /// message whose rest was discarded.
    fn abandon(
        &mut self,
        slot: ChannelId,
        number: u32,
        config: &LinkConfig,
        aftermath: &mut Aftermath,
    ) -> Option<u64> {
        let sent = self.channel(slot).sent;
        let unfinished = self.queue.cancel_large(number).then(|| sent - 1);
        self.slot_of_number.remove(&number);
        self.queue.push(&Frame::Close { channel: number });
        self.reset_channel(slot, config, aftermath);
        unfinished
    }
}
