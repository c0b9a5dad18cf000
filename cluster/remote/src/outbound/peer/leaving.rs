//! What happens to a peer's messages when the node at either end shuts down gracefully.
//!
//! **This node leaves.** A *flush* [closes](super::closing) the channels first.
//!
//! **The other node leaves.** From its announcement on, new messages are returned. Before its
//! goodbye, it reports how much it has read. The asks beyond that point were certainly not handled,
//! so their callers can send them elsewhere, and the tells are counted.
//!
//! Both apply only to the [application's channels](super::TargetKey::is_of_application).

use std::sync::Arc;

use treewarden_runtime::AskError;

use super::{
    Peer,
    channel::{Channel, ChannelId},
    state::{Aftermath, Phase, State},
};
use crate::{
    error::{LinkError, RemoteAskError},
    frame::HAS_COUNT,
    message::is_of_application,
    outbound::ticket::Unsent,
};

/// The most receivers that one warning names.
const RECEIVERS_LOGGED_MAX: usize = 10;

/// Tells that may not have reached their mailboxes.
#[derive(Default)]
pub(super) struct Unconfirmed {
    /// An upper bound, because credit returns in portions.
    tells: u64,
    receivers: Vec<String>,
}

/// The most important messages that a link may not have delivered yet.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AtStake {
    /// At most those of Treewarden's own protocols, which repeat what they still need.
    #[default]
    OwnProtocols,
    /// Asks of the application, whose callers learn of a loss.
    Asks,
    /// Tells of the application, whose senders do not.
    Tells,
}

impl Peer {
    /// Rejects new messages, and requests confirmations for the accepted ones.
    pub(crate) fn start_flush(&self) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        state.flush.get_or_insert_default();

        // A sender that is still waiting gets its message back.
        for channel in state.channels.values_mut() {
            if channel.key.is_of_application() {
                channel.return_waiting(Unsent::ShutDown, &mut aftermath);
            }
        }
        state.close_all(|channel| channel.key.is_of_application());

        drop(state);
        aftermath.settle();
    }

    /// Waits until no further confirmation can arrive.
    pub(crate) async fn flushed(&self) {
        self.until_none(|channel| channel.unconfirmed_tells() > 0)
            .await;
    }

    /// Returns a future that waits until the application's asks that are in flight now have ended.
    pub(crate) fn asks_ended(self: Arc<Self>) -> impl Future<Output = ()> + Send {
        let mut pending = self.locked().asks.numbers_of_application();
        async move {
            self.until(|state| {
                while pending.pop_if(|ask| !state.asks.contains(*ask)).is_some() {}
                pending.is_empty()
            })
            .await;
        }
    }

    /// Logs the tells that the flush has left unconfirmed.
    pub(crate) fn report_flush(&self) {
        let mut state = self.locked();
        state.note_unconfirmed();
        let unconfirmed = state.flush.as_mut().map(std::mem::take).unwrap_or_default();
        drop(state);

        if unconfirmed.tells > 0 {
            tracing::warn!(
                node = %self.id, receivers = ?unconfirmed.receivers, at_most = unconfirmed.tells,
                "this node leaves although tells may not have reached their mailboxes: the \
                 receivers are too busy, or their node does not respond"
            );
        }
    }

    /// Accepts messages again, unless the peer has ended.
    pub(crate) fn end_flush(&self) {
        self.locked().flush = None;
    }

    /// Returns new messages to their senders, because the other node has announced its leave.
    pub(crate) fn start_leave(&self) {
        self.locked().leaves += 1;
    }

    /// Undoes one [`start_leave`](Self::start_leave).
    pub(crate) fn end_leave(&self) {
        self.locked().leaves -= 1;
    }
}

impl State {
    pub(super) fn is_flushing(&mut self, slot: ChannelId) -> bool {
        self.flush.is_some() && self.channel(slot).key.is_of_application()
    }

    /// Adds the tells of the open channels to the report of the flush, if there is one.
    pub(super) fn note_unconfirmed(&mut self) {
        let Some(report) = &mut self.flush else {
            return;
        };
        for channel in self.channels.values_mut() {
            let tells = channel.unconfirmed_tells();
            report.tells += tells;
            if tells > 0 && report.receivers.len() < RECEIVERS_LOGGED_MAX {
                let key = &channel.key;
                report
                    .receivers
                    .push(format!("{} ({})", key.name, key.message));
            }
        }
    }

    /// Records the announcement that the other node has shut down, and how much it has read.
    pub(super) fn note_shutdown(&mut self, messages: u32, tells_with_context: u64) {
        self.read_at_shutdown = Some(tells_with_context);
        self.messages_at_shutdown = Some(messages);

        // The count has 31 bits, and cannot exceed the number of queued messages.
        let queued = self.queue.messages_ahead();
        let unread = (queued as u32).wrapping_sub(messages) & !HAS_COUNT;
        self.messages_read_at_shutdown = queued.checked_sub(unread.into());
    }

    /// If the other node has shut down or refused the link, returns how many written messages it
    /// has not read.
    pub(super) fn take_unread(&mut self, why: &LinkError) -> u64 {
        // The dialer writes its first messages before the acceptor has accepted the handshake.
        if let LinkError::WasRefused(_) = why {
            return std::mem::take(&mut self.queue.messages_written);
        }

        let Some(read) = self.messages_at_shutdown.take() else {
            return 0;
        };

        // The difference of the two 31-bit counts is negative if it has read from an unfinished batch.
        let difference = (self.queue.messages_written as u32).wrapping_sub(read) & !HAS_COUNT;
        if difference < HAS_COUNT / 2 {
            difference.into()
        } else {
            0
        }
    }

    /// Returns whether the other node has announced its end.
    pub(super) fn is_peer_ending(&self) -> bool {
        self.read_at_shutdown.is_some() || self.leaves > 0
    }

    /// Returns what the end of the link may lose.
    pub(super) fn at_stake(&self) -> AtStake {
        let slots = self.slot_of_number.values();
        let open = slots.filter_map(|slot| self.channels.get(*slot));
        open.map(Channel::at_stake).max().unwrap_or_default()
    }

    /// If the other node has shut down, fails the messages that it has not read as never sent.
    pub(super) fn return_unread(&mut self, aftermath: &mut Aftermath) {
        let Some(read) = self.read_at_shutdown else {
            return;
        };

        let has_opened = !matches!(self.phase, Phase::Dialing);
        let messages_read = self.messages_read_at_shutdown;
        let unread = self.asks.remove_if(|ask| {
            let is_unread = !has_opened
                || ask.position.is_some_and(|position| position > read)
                || messages_read.is_some_and(|read| ask.messages_ahead >= read);
            is_unread && ask.is_of_application
        });
        for ask in unread {
            let note = Some(RemoteAskError::NodeDown);
            aftermath
                .failed
                .push((ask.sink, AskError::Disconnected, note));
        }

        for channel in self.channels.values_mut() {
            if channel.key.is_of_application() {
                channel.return_waiting(Unsent::NodeDown, aftermath);
            }
        }
    }
}

impl Channel {
    /// Returns an upper bound of the tells that have not reached the mailbox. Asks do not count,
    /// because their callers learn of a loss.
    fn unconfirmed_tells(&self) -> u64 {
        if self.number.is_none() || !self.key.is_of_application() {
            return 0;
        }
        self.uncredited_tells()
    }

    fn at_stake(&self) -> AtStake {
        if self.key.has_user_data() && self.uncredited_tells() > 0 {
            AtStake::Tells
        } else if is_of_application(self.key.message) && self.uncredited() > 0 {
            AtStake::Asks
        } else {
            AtStake::OwnProtocols
        }
    }

    fn uncredited_tells(&self) -> u64 {
        let tells = self.sent - self.asked;
        tells.min(self.uncredited())
    }

    fn uncredited(&self) -> u64 {
        self.sent.saturating_sub(self.credit.returned())
    }
}
