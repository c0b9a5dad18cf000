//! How a [`Reply`] leaves its message for a link, and how it arrives from one.
//!
//! Serde encodes a message by reference, before it is known whether the link accepts it. A reply is
//! therefore only *lent* to the link, and a [`StandIn`] takes its place in the message:
//!
//! * If the message is sent, its sender drops it, and the stand-in does nothing.
//! * If the message is returned, the link drops its share, and the stand-in works like the original.
//!
//! The message of an ask is never returned, so its replies simply move out.

use std::sync::{Arc, Mutex, Weak};

use treewarden_base::sync::MutexExt;

use crate::{
    mailbox::answer::{Callback, Right},
    message::{
        error::AskError,
        reply::{Reply, is_of_ask},
        scope::Carrier,
    },
};

type Outcome<T> = Result<T, AskError>;

/// A lent reply. It is `None` once either side has used it.
type Loan<T> = Arc<Mutex<Option<Reply<T>>>>;

/// The link's hold on a reply. If the last hold is dropped unused, the ask fails as usual.
pub(super) enum Leaving<T: Send + 'static> {
    Moved(Reply<T>),
    Lent {
        loan: Loan<T>,
        is_of_ask: bool,
        carrier: Carrier,
    },
}

impl<T: Send + 'static> Leaving<T> {
    /// Moves the reply out of a message that will not be used again.
    pub(super) fn take(reply: &Reply<T>) -> Self {
        let right = reply.right.take();
        Self::Moved(Reply { right })
    }

    /// Borrows the reply from a message that may be returned to its sender.
    pub(super) fn borrow(reply: &Reply<T>, carrier: Carrier) -> Self {
        // Otherwise each attempt to send a returned message would add a stand-in to a chain.
        let mut right = reply.right.take();
        if let Some(original) = right.with_callback(|callback| callback.reclaim()).flatten() {
            right = original;
        }

        let is_of_ask = is_of_ask(&mut right);
        let loan = Arc::new(Mutex::new(Some(Reply { right })));
        let stand_in = StandIn {
            loan: loan.clone(),
            is_of_ask,
        };
        reply.right.put(Right::calling(Box::new(stand_in)));
        Self::Lent {
            loan,
            is_of_ask,
            carrier,
        }
    }

    /// Completes the ask with what the other node has sent, or with the link's error.
    pub(super) fn settle(self, outcome: Outcome<T>) {
        match self {
            Self::Moved(reply) => settle(Some(reply), outcome),
            // The reply of an ask gets into a tell only through a handler.
            Self::Lent {
                loan,
                is_of_ask: true,
                carrier: Carrier::Other,
            } => {
                settle(take(&loan), outcome.map_err(AskError::after_forwarding));
            }
            Self::Lent { loan, carrier, .. } => carrier.failing(|| settle(take(&loan), outcome)),
        }
    }
}

fn take<T: Send + 'static>(loan: &Loan<T>) -> Option<Reply<T>> {
    loan.locked().take()
}

fn settle<T: Send + 'static>(reply: Option<Reply<T>>, outcome: Outcome<T>) {
    match (reply, outcome) {
        (Some(mut reply), Ok(answer)) => reply.right.answer(Ok(answer)),
        (Some(reply), Err(error)) => reply.refuse(error),
        (None, _) => {}
    }
}

/// What a message holds in place of a lent reply.
struct StandIn<T: Send + 'static> {
    loan: Loan<T>,
    is_of_ask: bool,
}

impl<T: Send + 'static> Callback<Outcome<T>> for StandIn<T> {
    fn call(self: Box<Self>, outcome: Outcome<T>) {
        let reply = match outcome {
            Ok(_) => take(&self.loan),
            // An error also comes from the drop of a message that was sent. The link then still has
            // its share, or has used the reply.
            Err(_) => Arc::into_inner(self.loan).and_then(|loan| loan.locked().take()),
        };
        settle(reply, outcome);
    }

    fn is_of_ask(&self) -> bool {
        self.is_of_ask
    }

    fn is_abandoned(&self) -> bool {
        // Another thread holds the lock only to take the reply, and this must not block.
        let loan = self.loan.try_lock();
        loan.is_ok_and(|loan| loan.as_ref().is_some_and(Reply::is_abandoned))
    }

    fn reclaim(&mut self) -> Option<Right<Outcome<T>>> {
        Some(take(&self.loan)?.right.take_mut())
    }
}

/// Returns a reply that passes its outcome to `send_back`.
///
/// With `is_of_ask`, it counts as forwarded if it is discarded in a message that is not a request.
/// With an `asker`, it is abandoned once that is dropped.
pub(super) fn arrived<T: Send + 'static>(
    is_of_ask: bool,
    asker: Option<Weak<()>>,
    send_back: impl FnOnce(Outcome<T>) + Send + 'static,
) -> Reply<T> {
    let arrived = Arrived {
        send_back,
        is_of_ask,
        asker,
    };
    let right = Right::calling(Box::new(arrived));
    Reply { right }
}

struct Arrived<F> {
    send_back: F,
    is_of_ask: bool,
    asker: Option<Weak<()>>,
}

impl<V, F: FnOnce(V) + Send> Callback<V> for Arrived<F> {
    fn call(self: Box<Self>, outcome: V) {
        (self.send_back)(outcome);
    }

    fn is_abandoned(&self) -> bool {
        let asker = self.asker.as_ref();
        asker.is_some_and(|asker| asker.strong_count() == 0)
    }

    fn is_of_ask(&self) -> bool {
        self.is_of_ask
    }
}
