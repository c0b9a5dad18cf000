//! The handle through which references send to one remote actor, on a channel of its peer.

use std::{fmt, sync::Arc};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{MessageContext, wire::codec::trial};

use super::{Peer, channel::ChannelId};
use crate::{
    codec::CodecError,
    lane::Lane,
    links::Shared,
    message::{self, Note, Outgoing, RemoteMessage},
    outbound::ticket::{Ticket, Unsent, Waiting},
    outbound::trial::tried,
};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct TargetKey {
    pub(crate) name: Arc<str>,
    pub(crate) message: &'static str,
    pub(crate) version: u32,
    /// Whether the target is an [endpoint](crate::inbound::endpoint).
    pub(crate) is_endpoint: bool,
}

impl TargetKey {
    /// Returns whether the messages are the application's. Treewarden's own protocols, whose names
    /// have a reserved prefix, and its endpoints have their own ways to recover from a lost link.
    pub(super) fn is_of_application(&self) -> bool {
        !self.is_endpoint && message::is_of_application(self.message)
    }

    /// Returns whether the channel can carry tells of the application, also through sharding.
    pub(super) fn has_user_data(&self) -> bool {
        self.is_endpoint || self.is_of_application()
    }
}

/// What all references to one remote actor share.
pub(crate) struct Target {
    pub(crate) peer: Arc<Peer>,
    pub(crate) key: TargetKey,
    pub(super) slot: ChannelId,
}

impl Target {
    /// Returns whether the target is on this node, and the calling code runs inside it.
    pub(crate) fn is_current(&self) -> bool {
        // The flag spares the asks of other nodes the locks below.
        let peer = &self.peer;
        let is_current = |links: Arc<Shared>| links.id() == peer.id && links.is_current(&self.key);
        peer.has_own_name && peer.links().is_some_and(is_current)
    }

    /// Encodes a message for this target. See [`message::encode`].
    pub(crate) fn encode<M: RemoteMessage>(
        &self,
        message: &M,
        context: Option<MessageContext>,
        note: Option<Note>,
    ) -> Result<Outgoing, CodecError> {
        let site = self.peer.site;
        let bytes_max = self.peer.payload_bytes_max();
        let outgoing = message::encode(message, context, note, bytes_max, site)?;
        tried::<M>(outgoing, site)
    }

    /// Encodes a message without a context. A small message is sent at once if it need not wait,
    /// and `sent` gets its size. All other cases go to `otherwise`.
    #[inline(always)]
    pub(crate) fn encode_plain<M: RemoteMessage, R>(
        &self,
        message: M,
        sent: impl FnOnce(usize) -> R,
        otherwise: impl FnOnce(M, Result<Outgoing, CodecError>) -> R,
    ) -> R {
        let send = |short: &[u8]| {
            if !trial::is_needed() && self.send_short(short) {
                Some(sent(short.len()))
            } else {
                None
            }
        };
        let otherwise = |message, outgoing| match outgoing {
            Ok(outgoing) => otherwise(message, tried::<M>(outgoing, self.peer.site)),
            Err(error) => otherwise(message, Err(error)),
        };
        let bytes_max = self.peer.payload_bytes_max();
        message::encode_plain(message, bytes_max, self.peer.site, send, otherwise)
    }

    /// The same actor on another lane.
    pub(crate) fn on(self: &Arc<Self>, lane: Lane) -> Arc<Self> {
        if lane == self.peer.lane {
            return self.clone();
        }
        self.peer.on(lane).target(self.key.clone())
    }

    /// Sends a small message without replies or context if it need not wait. Returns whether it
    /// did.
    pub(crate) fn send_short(&self, message: &[u8]) -> bool {
        let peer = &*self.peer;
        // Lock directly, because the drop of `Locked` would be a large share of this fast path.
        let mut state = peer.state.locked();
        let is_sent = state.send_short(self.slot, message, &peer.config);
        let has_news = state.queue.take_news();
        drop(state);
        if has_news {
            peer.signals.work.notify_one();
        }
        is_sent
    }

    /// Sends a message if it need not wait.
    pub(crate) fn try_send(&self, outgoing: Outgoing) -> Result<(), (Unsent, Outgoing)> {
        let peer = &self.peer;
        let mut state = peer.locked();
        if let Err(unsent) = state.can_send(self.slot, &outgoing, &peer.config) {
            return Err((unsent, outgoing));
        }
        state.send(self.slot, outgoing);
        peer.want_link(&mut state);
        Ok(())
    }

    /// Sends a message and returns `None`, or adds it to the wait queue and returns its ticket.
    pub(crate) fn send(
        &self,
        outgoing: Outgoing,
    ) -> Result<Option<Arc<Ticket>>, (Unsent, Outgoing)> {
        let peer = &self.peer;
        let mut state = peer.locked();
        let ticket = match state.can_send(self.slot, &outgoing, &peer.config) {
            Ok(()) => {
                state.send(self.slot, outgoing);
                None
            }
            Err(Unsent::Full) => {
                let line = &mut state.channel(self.slot).line;
                let ticket = Ticket::behind(line.back());
                let waiting = Waiting {
                    ticket: ticket.clone(),
                    outgoing,
                };
                line.push_back(waiting);
                state.note_waiting(self.slot);
                Some(ticket)
            }
            Err(unsent) => return Err((unsent, outgoing)),
        };
        peer.want_link(&mut state);
        Ok(ticket)
    }

    /// Removes a message from the wait queue. Returns `false` if it has already left the queue.
    pub(crate) fn cancel(&self, ticket: &Arc<Ticket>) -> bool {
        // Most tickets have left the queue by now, and need no lock.
        if ticket.is_settled() {
            return false;
        }

        let mut state = self.peer.locked();
        let line = &mut state.channel(self.slot).line;

        // If the ticket has just left the queue, another may have its number.
        let position = line
            .binary_search_by_key(&ticket.number, |waiting| waiting.ticket.number)
            .ok()
            .filter(|&position| Arc::ptr_eq(&line[position].ticket, ticket));
        let taken = position.and_then(|position| line.remove(position));
        drop(state);
        let is_taken = taken.is_some();
        if let Some(waiting) = taken {
            waiting.outgoing.disarm();
        }
        is_taken
    }
}

impl Drop for Target {
    fn drop(&mut self) {
        let me = std::ptr::from_ref(self);
        self.peer.locked().detach(self.slot, me);
    }
}

impl fmt::Debug for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Target({} on {})", self.key.name, self.peer.id)
    }
}
