//! The state under a peer's lock, and its transitions. Nothing here blocks or runs user code.

use std::{
    collections::VecDeque,
    sync::{Arc, Weak},
    task::Waker,
};

use tokio::time::Instant;
use treewarden_base::env::HashMap;
use treewarden_base::log_limit::LogLimit;
use treewarden_runtime::AskError;

use super::{
    asks::{AskInFlight, Asks},
    leaving::{AtStake, Unconfirmed},
    places::{Place, Places},
    releases::Releases,
    target::{Target, TargetKey},
};
use crate::{
    codec::{self, shared_bytes::UNCOPIED_BYTES},
    config::LinkConfig,
    connection::{
        large::{LargeIn, LargeKey},
        queue::Queue,
    },
    counters::warning_limit,
    credit::SendCredit,
    error::RemoteAskError,
    frame::{FRAGMENT_BYTES, Frame, SHUTDOWN_CHANNEL, WireContext},
    message::{Exported, Outgoing, Sink, context_to_wire, is_of_application},
    outbound::{
        monitor::MonitorInbox,
        ticket::{Unsent, Waiting},
    },
};

/// How many open channels without a reference a peer keeps.
const IDLE_CHANNELS_MAX: usize = 1024;

const CHANNEL_LIVES: &str = "a channel lives as long as its target and as long as it is open";

pub(super) struct State {
    pub(super) phase: Phase,
    /// The send queue of the current link, or of the next one.
    pub(super) queue: Queue,
    /// The number of consecutive failed dials or short-lived links.
    pub(super) failures: u32,
    /// When the last of them failed.
    pub(super) failed_at: Option<Instant>,
    /// Whether the last link or dial has failed, and no link has opened since.
    pub(super) is_broken: bool,
    /// The size limit of a message, which is unknown until the first link has opened.
    pub(super) message_bytes_max: usize,
    /// The channels, in a slab because every message looks one up.
    pub(super) channels: Places<Channel>,
    slot_of_key: HashMap<TargetKey, ChannelId>,
    /// The names and versions of all message types that channels have had.
    message_types: Vec<(&'static str, u32)>,
    /// Open channels without a reference, in the order in which they lost it.
    pub(super) idle: VecDeque<ChannelId>,
    pub(super) slot_of_number: HashMap<u32, ChannelId>,
    /// How many channels in `slot_of_number` are closing. The receiver no longer counts them.
    pub(super) closing: usize,
    pub(super) next_channel_number: u32,
    /// Channels with waiting senders that have credit but need queue capacity.
    pub(super) waiting_for_room: VecDeque<ChannelId>,
    pub(super) asks: Asks,
    pub(super) releases: Releases,
    /// Fragmented replies that are being reassembled.
    pub(super) answers: LargeIn<u64, ()>,
    pub(super) monitors: HashMap<u64, Arc<MonitorInbox>>,
    /// The number of checks since the first ask or dial that no reply has followed.
    pub(super) silence: Option<u8>,
    pub(super) undecodable_warnings: LogLimit<&'static str>,
    /// Set during a flush. It collects the tells of links that are lost in the meantime.
    pub(super) flush: Option<Unconfirmed>,
    /// The number of announced leaves of the other node that are in effect.
    pub(super) leaves: usize,
    /// Set once the other node has shut down: how many `TellWith` frames of the last link it read.
    pub(super) read_at_shutdown: Option<u64>,
    /// The `messages` of that announcement, until the link has ended.
    pub(super) messages_at_shutdown: Option<u32>,
    /// The number of messages that it has read, unless the announced count is impossible.
    pub(super) messages_read_at_shutdown: Option<u64>,
    /// Whether a [hold](super::holding) is in effect.
    pub(super) is_holding: bool,
    /// What the link had not delivered when the peer ended.
    pub(super) at_stake_at_end: AtStake,
}

pub(super) enum Phase {
    Idle,
    Dialing,
    Open {
        since: Instant,
    },
    /// The peer has permanently ended.
    Ended(Unsent),
}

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
    /// Whether a [hold](super::holding) keeps its senders waiting.
    pub(super) is_held: bool,
    pub(super) credit: SendCredit,
    /// The number of messages sent since the channel was opened.
    pub(super) sent: u64,
    /// How many of those were asks.
    pub(super) asked: u64,
    /// How many of the first ones the receiver has refused, because it could not open the channel.
    refused: u64,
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

/// Deferred actions that run after the lock is released.
#[derive(Default)]
pub(super) struct Aftermath {
    pub(super) wakers: Vec<Waker>,
    pub(super) failed: Vec<(Sink, AskError, Option<RemoteAskError>)>,
    pub(super) handed_back: Vec<Outgoing>,
}

impl State {
    pub(super) fn new() -> Self {
        Self {
            phase: Phase::Idle,
            queue: Queue::default(),
            failures: 0,
            failed_at: None,
            is_broken: false,
            message_bytes_max: usize::MAX,
            channels: Places::new(),
            slot_of_key: HashMap::default(),
            message_types: Vec::new(),
            idle: VecDeque::new(),
            slot_of_number: HashMap::default(),
            closing: 0,
            next_channel_number: 0,
            waiting_for_room: VecDeque::new(),
            asks: Asks::default(),
            releases: Releases::default(),
            answers: LargeIn::new(),
            monitors: HashMap::default(),
            silence: None,
            undecodable_warnings: warning_limit(),
            flush: None,
            leaves: 0,
            read_at_shutdown: None,
            messages_at_shutdown: None,
            messages_read_at_shutdown: None,
            is_holding: false,
            at_stake_at_end: AtStake::default(),
        }
    }

    pub(super) fn add_channel(&mut self, key: TargetKey) -> ChannelId {
        if !self.message_types.contains(&(key.message, key.version)) {
            self.message_types.push((key.message, key.version));
        }

        let channel = Channel {
            key: key.clone(),
            target: Weak::new(),
            number: None,
            is_closing: false,
            is_held: self.is_holding && key.has_user_data(),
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

    fn remove_channel(&mut self, slot: ChannelId) {
        if let Some(channel) = self.channels.remove(slot) {
            self.slot_of_key.remove(&channel.key);
        }
    }

    /// Returns whether the channel is open or may be opened. At the limit, an idle channel is closed
    /// for it.
    fn can_open(&mut self, slot: ChannelId, config: &LinkConfig) -> bool {
        let is_below_limit =
            |state: &Self| state.slot_of_number.len() - state.closing < config.channels_max;
        if self.channel(slot).number.is_some() || is_below_limit(self) {
            return true;
        }
        self.close_longest_idle();
        is_below_limit(self)
    }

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
    fn check_limits(&self, outgoing: &Outgoing, config: &LinkConfig) -> Result<(), Unsent> {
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

    /// Fails the asks to endpoints as not handled if the link has never opened, so that their callers
    /// can safely send them to another node.
    pub(super) fn return_unsent_asks(&mut self, aftermath: &mut Aftermath) {
        if !matches!(self.phase, Phase::Dialing) {
            return;
        }
        for ask in std::mem::take(&mut self.asks).into_values() {
            let slot = self.slot_of_number.get(&ask.channel);
            let error = match slot.and_then(|slot| self.channels.get(*slot)) {
                Some(channel) if channel.key.is_endpoint => AskError::CrashedBeforeHandling,
                _ => AskError::Disconnected,
            };
            let note = (error == AskError::Disconnected).then_some(RemoteAskError::NotConnected);
            aftermath.failed.push((ask.sink, error, note));
        }
    }

    /// Clears all state that depended on the link, and returns the monitors to notify.
    pub(super) fn clear(
        &mut self,
        cause: Unsent,
        aftermath: &mut Aftermath,
    ) -> Vec<Arc<MonitorInbox>> {
        // This comes first, because it reads the counts of the channels that are reset below.
        self.note_unconfirmed();

        self.slot_of_number.clear();
        self.closing = 0;
        self.waiting_for_room.clear();
        for channel in self.channels.values_mut() {
            channel.number = None;
            channel.is_closing = false;
            channel.reset_counts();
            channel.is_waiting_for_room = false;
            channel.is_sending_large = false;
            channel.closes_after_large = false;

            // The senders of a held channel wait for the next link.
            if !(channel.is_held && cause == Unsent::Disconnected) {
                channel.return_waiting(cause, aftermath);
            }
        }

        self.idle.clear();
        self.answers.clear();

        // A channel without a reference was kept only because it was open on the link.
        self.channels
            .retain(|channel| channel.target.strong_count() > 0);
        self.slot_of_key
            .retain(|_, slot| self.channels.get(*slot).is_some());

        // These asks may have been handled, so they fail with `Disconnected`. Only the waiting
        // senders above, whose messages were never queued, get `cause`.
        let asks = std::mem::take(&mut self.asks);
        let failed = asks
            .into_values()
            .map(|ask| (ask.sink, AskError::Disconnected, None));
        aftermath.failed.extend(failed);
        std::mem::take(&mut self.monitors).into_values().collect()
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
    fn count_message(&mut self, bytes: usize, is_ask: bool) {
        self.credit.spend(bytes);
        self.sent += 1;
        self.asked += u64::from(is_ask);
        self.is_last_an_ask = is_ask;
    }

    /// Undoes the last [`count_message`](Self::count_message).
    fn uncount_last_message(&mut self, bytes: usize) {
        self.credit.refund(bytes);
        self.sent -= 1;
        self.asked -= u64::from(self.is_last_an_ask);
    }

    /// Restores the counts and the credit of a new channel.
    fn reset_counts(&mut self) {
        self.credit = SendCredit::new();
        self.sent = 0;
        self.asked = 0;
        self.refused = 0;
    }

    fn can_take(&self) -> bool {
        !self.is_closing && !self.is_held && !self.is_sending_large && self.credit.is_left()
    }
}

impl Aftermath {
    pub(super) fn settle(self) {
        for outgoing in self.handed_back {
            outgoing.disarm();
        }
        for (sink, error, note) in self.failed {
            sink.fail(error, note);
        }
        self.wakers.into_iter().for_each(Waker::wake);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
