//! Tells and asks through a router from synchronous code.

use std::{
    future::{Future, poll_fn},
    hash::Hash,
    pin::pin,
    task::Poll,
    time::{Duration, Instant},
};

use super::{
    Router,
    balancer::{Routes, note},
    hash_of,
    send::{Tried, Unrouted, queue},
    target::{AskTerms, InFlight, Outcome, Refusal, Target},
    wait::Wait,
};
use crate::{
    actor::blocking::{BlockingAskError, BlockingTellError, block_on, is_async_context},
    message::{
        error::{AskError, TellError},
        reply::Reply,
    },
};

impl<M: Send + 'static> Router<M> {
    /// Like [`tell`](Self::tell), for synchronous code. If all workers are full, it blocks the
    /// thread for up to `timeout`.
    ///
    /// # Errors
    ///
    /// Fails if no worker is eligible, or like [`ActorRef::blocking_tell`](crate::ActorRef::blocking_tell).
    pub fn blocking_tell(&self, message: M, timeout: Duration) -> Result<(), BlockingTellError<M>> {
        self.route_blocking_tell(None, message, timeout)
    }

    /// Like [`tell_by`](Self::tell_by), for synchronous code.
    ///
    /// # Errors
    ///
    /// Fails like [`blocking_tell`](Self::blocking_tell).
    pub fn blocking_tell_by<K: Hash + ?Sized>(
        &self,
        key: &K,
        message: M,
        timeout: Duration,
    ) -> Result<(), BlockingTellError<M>> {
        self.route_blocking_tell(Some(hash_of(key)), message, timeout)
    }

    /// Like [`ask`](Self::ask), for synchronous code. It blocks the thread until the reply arrives
    /// or `timeout` expires.
    ///
    /// # Errors
    ///
    /// Fails if no worker is eligible, or like [`ActorRef::blocking_ask`](crate::ActorRef::blocking_ask).
    pub fn blocking_ask<T, F>(&self, question: F, timeout: Duration) -> Result<T, BlockingAskError>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        self.route_blocking_ask(None, question, timeout)
    }

    /// Like [`ask_by`](Self::ask_by), for synchronous code.
    ///
    /// # Errors
    ///
    /// Fails like [`blocking_ask`](Self::blocking_ask).
    pub fn blocking_ask_by<K, T, F>(
        &self,
        key: &K,
        question: F,
        timeout: Duration,
    ) -> Result<T, BlockingAskError>
    where
        K: Hash + ?Sized,
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        self.route_blocking_ask(Some(hash_of(key)), question, timeout)
    }

    /// Queues the message at a worker with capacity, or blocks at the first choice if the workers
    /// are full. `key` is the hash of the routing key. `timeout` covers all attempts together.
    fn route_blocking_tell(
        &self,
        key: Option<u64>,
        mut message: M,
        timeout: Duration,
    ) -> Result<(), BlockingTellError<M>> {
        if is_async_context() {
            return Err(BlockingTellError::InAsyncContext(message));
        }

        let began = Instant::now();
        let time_left = || timeout.saturating_sub(began.elapsed());
        let mut wait = Wait::new(self, key);
        loop {
            let workers = self.targets();
            let (worker, unsent) = match queue(self, key, &workers, &mut wait.unreachable, message)
            {
                Tried::Queued => return Ok(()),
                Tried::Failed(unrouted) => return Err(tell_error(unrouted)),
                Tried::Full(first_choice, unsent) if workers[first_choice].sheds_load() => {
                    return Err(BlockingTellError::Rejected(TellError::Full(unsent)));
                }
                Tried::Full(first_choice, unsent) => (&workers[first_choice], unsent),
            };

            // The timeout also makes the message leave, so that the tell returns it.
            let mut replaced = pin!(wait.until_replaced(worker));
            let leave = poll_fn(|cx| {
                if time_left().is_zero() {
                    return Poll::Ready(());
                }
                replaced.as_mut().poll(cx)
            });
            let mut tell = pin!(worker.tell_until(unsent, leave));
            let told = loop {
                if let Some(told) = block_on(&mut |cx| tell.as_mut().poll(cx), time_left()) {
                    break told;
                }
            };

            match told {
                Ok(()) => return Ok(()),
                Err(Refusal::Ended(unsent) | Refusal::Unreachable(unsent)) => message = unsent,
                Err(Refusal::Full(unsent)) => return Err(tell_error(Unrouted::Full(unsent))),
                Err(Refusal::Final(error)) => return Err(BlockingTellError::Rejected(error)),
            }
            if time_left().is_zero() {
                return Err(BlockingTellError::Timeout(message));
            }
        }
    }

    fn route_blocking_ask<T: Send + 'static>(
        &self,
        key: Option<u64>,
        question: impl FnOnce(Reply<T>) -> M,
        timeout: Duration,
    ) -> Result<T, BlockingAskError> {
        if is_async_context() {
            return Err(BlockingAskError::InAsyncContext);
        }

        let workers = self.targets();
        let balancer = self.balancer();
        let chosen = balancer.choose_for_ask(key, &workers);
        let worker = &workers[chosen.ok_or(BlockingAskError::NotEligible)?];

        // The call counts toward the worker's load and its ejection, like any other ask.
        let mut in_flight = InFlight::new(worker.measured(), balancer.decay());
        let mut terms = AskTerms::default();
        terms.timeout(timeout);
        let is_impatient = balancer.impatient_deadline(&terms).is_some();
        let answer = worker.reference.blocking_ask(question, timeout);
        in_flight.outcome = match &answer {
            Err(BlockingAskError::Failed(AskError::Timeout)) if is_impatient => Outcome::Dropped,
            Err(BlockingAskError::Failed(error)) => Outcome::of(error),
            _ => Outcome::Answered,
        };
        note(self, worker, in_flight.outcome);
        answer
    }
}

fn tell_error<M>(unrouted: Unrouted<M, TellError<M>>) -> BlockingTellError<M> {
    match unrouted {
        Unrouted::NobodyEligible(message) => BlockingTellError::NobodyEligible(message),
        Unrouted::Full(message) => BlockingTellError::Rejected(TellError::Full(message)),
        Unrouted::Failed(error) => BlockingTellError::Rejected(error),
    }
}
