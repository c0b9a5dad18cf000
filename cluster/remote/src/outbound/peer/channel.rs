//! The sending side of a channel, and the peer's table of its channels.

use std::{
    collections::VecDeque,
    sync::{Arc, Weak},
};

use super::{
    places::Place,
    state::{Aftermath, State},
    target::{Target, TargetKey},
};
use crate::{
    config::LinkConfig,
    credit::SendCredit,
    message::is_of_application,
    outbound::ticket::{Unsent, Waiting},
};

/// How many open channels without a reference a peer keeps.
const IDLE_CHANNELS_MAX: usize = 1024;

pub(super) const CHANNEL_LIVES: &str =
    "a channel lives as long as its target and as long as it is open";

/// Identifies a channel of one peer. It stays the same across links.
pub(crate) type ChannelId = Place;

/// The sending side of a channel to one remote actor.
///
/// It stays open for a while after its last reference is dropped, so that a reference for a single
/// message is cheap. After it is closed, no new channel to the same actor is opened until the
/// receiver confirms that all messages have reached the mailbox. Otherwise the new channel could
/// overtake the old one, and would bring additional credit.
pub(super) struct Channel {
    pub(super) key: TargetKey,
    pub(super) target: Weak<Target>,
    /// The number of the channel on the current link, if it is open there.
    pub(super) number: Option<u32>,
    /// Whether `Close` was queued and `Closed` has not arrived yet.
    pub(super) is_closing: bool,
    /// Whether a [pause](super::pausing) keeps its senders waiting.
    pub(super) is_paused: bool,
    pub(super) credit: SendCredit,
    /// The number of messages sent since the channel was opened.
    pub(super) sent: u64,
    /// How many of those were asks.
    pub(super) asked: u64,
    /// How many of the first ones the receiver has refused, because it could not open the channel.
    pub(super) refused: u64,
    /// Whether the last message counts in `asked`. The pending asks do not show that, because a
    /// cancelled ask is removed from them.
    is_last_an_ask: bool,
    pub(super) line: VecDeque<Waiting>,
    pub(super) is_waiting_for_room: bool,
    /// Whether a fragmented message is being written. Later messages wait for it.
    pub(super) is_sending_large: bool,
    /// Whether the channel is closed once that message has been written.
    pub(super) closes_after_large: bool,
}

impl Channel {
    /// Returns the messages of the waiting senders to them.
    pub(super) fn return_waiting(&mut self, cause: Unsent, aftermath: &mut Aftermath) {
        for waiting in self.line.drain(..) {
            aftermath.handed_back.push(waiting.outgoing);
            aftermath.wakers.extend(waiting.ticket.settle(Err(cause)));
        }
    }

    /// Counts a queued message, and charges its credit.
    #[inline]
    pub(super) fn count_message(&mut self, bytes: usize, is_ask: bool) {
        self.credit.spend(bytes);
        self.sent += 1;
        self.asked += u64::from(is_ask);
        self.is_last_an_ask = is_ask;
    }

    /// Undoes the last [`count_message`](Self::count_message).
    pub(super) fn uncount_last_message(&mut self, bytes: usize) {
        self.credit.refund(bytes);
        self.sent -= 1;
        self.asked -= u64::from(self.is_last_an_ask);
    }

    /// Restores the counts and the credit of a new channel.
    pub(super) fn reset_counts(&mut self) {
        self.credit = SendCredit::new();
        self.sent = 0;
        self.asked = 0;
        self.refused = 0;
    }

    pub(super) fn can_take(&self) -> bool {
        !self.is_closing && !self.is_paused && !self.is_sending_large && self.credit.is_left()
    }
}

impl State {
    pub(super) fn add_channel(&mut self, key: TargetKey) -> ChannelId {
        if !self.message_types.contains(&(key.message, key.version)) {
            self.message_types.push((key.message, key.version));
        }

        let channel = Channel {
            key: key.clone(),
            target: Weak::new(),
            number: None,
            is_closing: false,
            is_paused: self.is_pausing && key.has_user_data(),
            credit: SendCredit::new(),
            sent: 0,
            asked: 0,
            refused: 0,
            is_last_an_ask: false,
            line: VecDeque::new(),
            is_waiting_for_room: false,
            is_sending_large: false,
            closes_after_large: false,
        };
        let slot = self.channels.insert(channel);
        self.slot_of_key.insert(key, slot);
        slot
    }

    /// Returns whether all channels so far have belonged to Treewarden's own protocols.
    pub(super) fn has_only_own_protocols(&self) -> bool {
        let mut names = self.message_types.iter().map(|(name, _version)| name);
        !names.any(|name| is_of_application(name))
    }

    pub(super) fn channel(&mut self, slot: ChannelId) -> &mut Channel {
        self.channels.get_mut(slot).expect(CHANNEL_LIVES)
    }

    pub(super) fn slot_of_key(&self, key: &TargetKey) -> Option<ChannelId> {
        self.slot_of_key.get(key).copied()
    }

    pub(super) fn slots(&self) -> Vec<ChannelId> {
        self.slot_of_key.values().copied().collect()
    }

    /// Returns the channels to the actor with this name, which has one for each message type.
    pub(super) fn slots_of_name(&self, name: Arc<str>) -> impl Iterator<Item = ChannelId> {
        self.message_types
            .iter()
            .filter_map(move |&(message, version)| {
                self.slot_of_key(&TargetKey {
                    name: name.clone(),
                    message,
                    version,
                    is_endpoint: false,
                })
            })
    }

    /// Attaches a target to a channel, which is then no longer idle.
    pub(super) fn attach(&mut self, slot: ChannelId, target: &Arc<Target>) {
        let channel = self.channel(slot);
        channel.target = Arc::downgrade(target);
        if channel.number.is_some() {
            self.idle.retain(|&idle| idle != slot);
        }
    }

    /// Marks a channel as unreferenced, unless another target was attached in the meantime.
    pub(super) fn detach(&mut self, slot: ChannelId, target: *const Target) {
        let Some(channel) = self.channels.get(slot) else {
            return;
        };
        if !std::ptr::eq(channel.target.as_ptr(), target) {
            return;
        }
        match channel.number {
            None => self.remove_channel(slot),
            Some(_) if channel.is_closing => {}
            Some(_) => {
                self.idle.push_back(slot);
                if self.idle.len() > IDLE_CHANNELS_MAX {
                    self.close_longest_idle();
                }
            }
        }
    }

    /// Closes the longest-idle channel that is not still writing a fragmented message.
    pub(super) fn close_longest_idle(&mut self) {
        let is_quiet = |slot: &ChannelId| {
            let channel = self.channels.get(*slot);
            channel.is_none_or(|channel| !channel.is_sending_large)
        };
        if let Some(position) = self.idle.iter().position(is_quiet)
            && let Some(slot) = self.idle.remove(position)
        {
            self.close(slot);
        }
    }

    pub(super) fn remove_channel(&mut self, slot: ChannelId) {
        if let Some(channel) = self.channels.remove(slot) {
            self.slot_of_key.remove(&channel.key);
        }
    }

    /// Returns whether the channel is open or may be opened. At the limit, an idle channel is closed
    /// for it.
    pub(super) fn can_open(&mut self, slot: ChannelId, config: &LinkConfig) -> bool {
        let is_below_limit =
            |state: &Self| state.slot_of_number.len() - state.closing < config.channels_max;
        if self.channel(slot).number.is_some() || is_below_limit(self) {
            return true;
        }
        self.close_longest_idle();
        is_below_limit(self)
    }
}
