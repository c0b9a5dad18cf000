//! The state under a peer's lock, and its end with a link. Nothing that changes it blocks or runs user
//! code.

use std::{collections::VecDeque, sync::Arc, task::Waker};

use tokio::time::Instant;
use treewarden_base::env::HashMap;
use treewarden_base::log_limit::LogLimit;
use treewarden_runtime::AskError;

use super::{
    asks::Asks,
    channel::{Channel, ChannelId},
    leaving::{AtStake, Unconfirmed},
    places::Places,
    releases::Releases,
    target::TargetKey,
};
use crate::{
    connection::{large::LargeIn, queue::Queue},
    counters::warning_limit,
    error::RemoteAskError,
    message::{Outgoing, Sink},
    outbound::{monitor::MonitorInbox, ticket::Unsent},
};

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
    pub(super) slot_of_key: HashMap<TargetKey, ChannelId>,
    /// The names and versions of all message types that channels have had.
    pub(super) message_types: Vec<(&'static str, u32)>,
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
    /// Whether a [pause](super::pausing) is in effect.
    pub(super) is_pausing: bool,
    /// What the link had not delivered when the peer ended.
    pub(super) at_stake_at_end: AtStake,
    /// Whether a task [waits](super::Peer::until) for the next change.
    pub(super) has_waiters: bool,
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
            is_pausing: false,
            at_stake_at_end: AtStake::default(),
            has_waiters: false,
        }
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

            // The senders of a paused channel wait for the next link.
            if !(channel.is_paused && cause == Unsent::Disconnected) {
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
