//! [`Relay`], which lets one request make several attempts without a copy of its message.
//!
//! The message has a reply of the relay for its whole life, and each attempt is an ordinary ask
//! whose reply waits in the relay. If a stopped actor would discard the message, the message
//! returns to the relay instead, and only the attempt fails.

use std::{
    any::Any,
    marker::PhantomData,
    sync::{Arc, Mutex},
};

use treewarden_base::sync::MutexExt;

use crate::{
    mailbox::answer::{Callback, Right},
    message::{
        error::AskError,
        reply::Reply,
        scope::{self, Carrier},
    },
};

/// An answer or a message of any type. All requests can therefore share their compiled code.
pub type Erased = Box<dyn Any + Send>;

/// A value that lives as long as an attempt waits for its answer.
pub type AttemptGuard = Arc<dyn Any + Send + Sync>;

/// Connects the reply inside a request with the current attempt to deliver that request.
#[derive(Default)]
pub struct Relay(Mutex<State>);

#[derive(Default)]
struct State {
    attempt: Option<Reply<Erased>>,
    guard: Option<AttemptGuard>,
    returned: Option<Erased>,
    /// Whether the reply of the message has been sent or dropped.
    is_settled: bool,
    /// Whether the asker has stopped waiting.
    is_closed: bool,
}

impl Relay {
    /// Creates the reply for the message. Its answer completes the current attempt.
    pub fn reply<T: Send + 'static>(self: &Arc<Self>) -> Reply<T> {
        let relayed = Relayed(self.clone(), PhantomData::<fn(T)>);
        let right = Right::calling(Box::new(relayed));
        Reply { right }
    }

    /// Returns whether the reply of the message has been sent or dropped.
    pub fn is_settled(&self) -> bool {
        self.0.locked().is_settled
    }

    /// Starts an attempt, which waits with `reply`.
    pub fn begin(&self, reply: Reply<Erased>, guard: Option<AttemptGuard>) {
        // An attempt that was never queued has ended without a result.
        self.end_attempt(Err(AskError::NoReply));

        let mut state = self.0.locked();
        if state.is_settled {
            drop(state);
            return reply.refuse(AskError::NoReply);
        }
        state.attempt = Some(reply);
        state.guard = guard;
    }

    /// Completes the current attempt, if there is one.
    pub fn end_attempt(&self, result: Result<Erased, AskError>) {
        let mut state = self.0.locked();
        let (attempt, guard) = (state.attempt.take(), state.guard.take());
        drop(state);

        drop(guard);
        match (attempt, result) {
            (Some(attempt), Ok(answer)) => attempt.send(answer),
            (Some(attempt), Err(error)) => attempt.refuse(error),
            (None, _) => {}
        }
    }

    /// Takes the message that the last attempt has returned.
    pub fn take_returned(&self) -> Option<Erased> {
        self.0.locked().returned.take()
    }

    /// Records that the asker has stopped waiting.
    ///
    /// The reply of the attempt stays, so that a late answer is counted as discarded.
    pub fn close(&self) {
        let mut state = self.0.locked();
        state.is_closed = true;
        let (returned, guard) = (state.returned.take(), state.guard.take());
        drop(state);

        // The message has a reply of this relay, whose drop takes the lock.
        drop((returned, guard));
    }

    /// Takes a message that a stopped actor has not handled, and fails the attempt.
    pub(crate) fn give_back(&self, message: Erased) {
        let mut state = self.0.locked();
        if state.is_closed {
            drop(state);
            return scope::discarding_message(AskError::Dead, Carrier::Request, || drop(message));
        }
        state.returned = Some(message);
        drop(state);

        self.end_attempt(Err(AskError::Dead));
    }
}

/// The recipient of the reply inside the message.
struct Relayed<T>(Arc<Relay>, PhantomData<fn(T)>);

impl<T: Send + 'static> Callback<Result<T, AskError>> for Relayed<T> {
    fn call(self: Box<Self>, result: Result<T, AskError>) {
        let relay = self.0;
        relay.0.locked().is_settled = true;
        relay.end_attempt(match result {
            Ok(answer) => Ok(Box::new(answer)),
            Err(error) => Err(error),
        });
    }

    fn is_of_ask(&self) -> bool {
        true
    }

    fn is_abandoned(&self) -> bool {
        // Other threads hold the lock only briefly, and this must not block.
        self.0.0.try_lock().is_ok_and(|state| state.is_closed)
    }
}
