//! The handle through which references send to one remote actor, on a channel of its peer.

use std::{fmt, sync::Arc};

use treewarden_base::sync::MutexExt;

use super::{Peer, state::ChannelId};
use crate::{
    lane::Lane,
    message::Outgoing,
    ticket::{Ticket, Unsent, Waiting},
};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct TargetKey {
    pub(crate) name: Arc<str>,
    pub(crate) message: &'static str,
    pub(crate) version: u32,
    /// Whether the target is an [endpoint](crate::endpoint).
    pub(crate) is_endpoint: bool,
}

/// What all references to one remote actor share.
pub(crate) struct Target {
    pub(crate) peer: Arc<Peer>,
    pub(crate) key: TargetKey,
    pub(super) slot: ChannelId,
}

impl Target {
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
                let ticket = Ticket::new();
                let waiting = Waiting {
                    ticket: ticket.clone(),
                    outgoing,
                };
                state.channel(self.slot).line.push_back(waiting);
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
        let mut state = self.peer.locked();
        let line = &mut state.channel(self.slot).line;
        let position = line
            .iter()
            .position(|waiting| Arc::ptr_eq(&waiting.ticket, ticket));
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
