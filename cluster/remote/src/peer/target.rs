//! One remote actor, as its references see it: a channel of its peer.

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

    /// Sends a short message without replies or context, if nothing at all stands in its way.
    pub(crate) fn send_short(&self, message: &[u8]) -> bool {
        let peer = &*self.peer;
        // Not by way of `Locked`, whose drop is a good part of this.
        let mut state = peer.state.locked();
        let is_sent = state.send_short(self.slot, message, &peer.config);
        let has_news = state.queue.take_news();
        drop(state);
        if has_news {
            peer.signals.work.notify_one();
        }
        is_sent
    }

    /// Sends if that is possible at once.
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

    /// Sends, or waits in the channel's line. `None`: it was sent.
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

    /// Gives up a place in the line. False: it is not there any more.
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
