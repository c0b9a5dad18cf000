//! Lets the reminder scheduler withdraw a message that is already in an entity's queue.
//!
//! The ticket travels as the tag of the message's receipt. The scheduler and the entity race for
//! it, and the first one wins: either the handler starts, or the message is withdrawn.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use treewarden_runtime::MessageContext;

const QUEUED: u8 = 0;
const STARTED: u8 = 1;
const WITHDRAWN: u8 = 2;

#[derive(Debug, Default)]
pub(crate) struct Ticket(AtomicU8);

impl Ticket {
    /// Returns the ticket of a message, if the message is a reminder.
    #[inline]
    pub(crate) fn of(context: Option<&MessageContext>) -> Option<Arc<Self>> {
        context?.receipt_tag()
    }

    /// Claims the message for its handler. Returns `false` if it was withdrawn.
    pub(crate) fn start(&self) -> bool {
        self.decide(STARTED)
    }

    /// Withdraws the message. Returns `false` if its handler has started.
    pub(crate) fn withdraw(&self) -> bool {
        self.decide(WITHDRAWN)
    }

    pub(crate) fn is_withdrawn(&self) -> bool {
        self.0.load(Ordering::SeqCst) == WITHDRAWN
    }

    fn decide(&self, state: u8) -> bool {
        let order = Ordering::SeqCst;
        let decided = self.0.compare_exchange(QUEUED, state, order, order);
        decided.is_ok() || decided == Err(state)
    }
}
