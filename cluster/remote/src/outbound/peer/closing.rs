//! Closes channels, to learn when their messages have arrived.
//!
//! The acceptor may discard the backlog of an ended link. It confirms a closed channel when its messages
//! have reached the mailbox, so everything that must lose no tell closes channels first:
//!
//! | Module | Closes | Later senders |
//! |---|---|---|
//! | `draining` | The channels to actors that are about to stop | Open them again |
//! | `unused` | All channels of an unused link | Open them again |
//! | `holding` | The channels with user data, before their link is replaced | Wait |
//! | `leaving` | The application's channels, before this node leaves | Get their messages back |

use std::time::Duration;

use tokio::time::sleep;

use super::{
    Peer,
    state::{Channel, ChannelId, State},
};
use crate::frame::Frame;

const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(1);
const CHECK_INTERVAL_MAX: Duration = Duration::from_millis(32);

impl Peer {
    /// Waits for confirmations. It polls, so that sending a message never has to wake a waiter.
    pub(super) async fn until(&self, mut is_done: impl FnMut(&mut State) -> bool) {
        let mut interval = CHECK_INTERVAL_MIN;
        while !is_done(&mut self.locked()) {
            sleep(interval).await;
            interval = CHECK_INTERVAL_MAX.min(interval * 2);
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
}
