//! [`Ticket`]: a position in the queue of senders that wait for credit or capacity on a link.

use std::{
    sync::{Arc, Mutex},
    task::{Poll, Waker},
};

use treewarden_base::sync::MutexExt;

use crate::message::Outgoing;

/// Why a message cannot be sent now, or ever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unsent {
    /// The channel has no credit, or the link's queue is full.
    Full,
    /// The limit of pending asks is reached.
    TooManyAsks,
    /// The message needs a new channel, and all that the link may have are in use.
    TooManyChannels,
    /// The message was encoded before the link revealed this lower size limit.
    TooLarge {
        bytes_max: usize,
    },
    /// The link was lost or failed to connect.
    Disconnected,
    NodeDown,
    ShutDown,
}

/// A waiting sender and its encoded message.
pub(crate) struct Waiting {
    pub(crate) ticket: Arc<Ticket>,
    pub(crate) outgoing: Outgoing,
}

/// The state that a waiting sender polls for its outcome.
#[derive(Debug)]
pub(crate) struct Ticket {
    /// The numbers in a wait queue ascend, so that a ticket is quick to find.
    pub(crate) number: u64,
    state: Mutex<State>,
}

#[derive(Debug)]
enum State {
    Waiting(Option<Waker>),
    Settled(Result<(), Unsent>),
}

impl Ticket {
    /// Returns the ticket for the place behind the `last` sender of a wait queue.
    pub(crate) fn behind(last: Option<&Waiting>) -> Arc<Self> {
        Arc::new(Self {
            number: last.map_or(0, |last| last.ticket.number + 1),
            state: Mutex::new(State::Waiting(None)),
        })
    }

    /// Stores the outcome. The caller must wake the returned waker after releasing its locks.
    #[must_use]
    pub(crate) fn settle(&self, outcome: Result<(), Unsent>) -> Option<Waker> {
        match std::mem::replace(&mut *self.state.locked(), State::Settled(outcome)) {
            State::Waiting(waker) => waker,
            State::Settled(_) => None,
        }
    }

    pub(crate) fn is_settled(&self) -> bool {
        matches!(*self.state.locked(), State::Settled(_))
    }

    pub(crate) fn poll(&self, waker: &Waker) -> Poll<Result<(), Unsent>> {
        match &mut *self.state.locked() {
            State::Settled(outcome) => Poll::Ready(*outcome),
            State::Waiting(Some(known)) if known.will_wake(waker) => Poll::Pending,
            State::Waiting(known) => {
                *known = Some(waker.clone());
                Poll::Pending
            }
        }
    }
}
