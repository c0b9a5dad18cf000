//! The async driver, which polls the attempts concurrently in the caller's task.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;

use tokio::time::{Instant, sleep_until};
use treewarden_base::attempts::Attempts;

use super::{Hedge, doubt};
use crate::retry::Idempotency;

/// What happened first.
enum Event<R> {
    Ended(usize, R),
    HedgeDue,
}

/// An attempt in flight.
struct Running<F> {
    number: u32,
    future: Pin<Box<F>>,
    /// The attempts of its calls to dependencies that have failed.
    failed: Attempts,
}

impl<F> Running<F> {
    fn new(number: u32, future: F) -> Self {
        Self {
            number,
            future: Box::pin(future),
            failed: Attempts::NONE,
        }
    }
}

impl Hedge {
    /// Starts attempts, numbered from 1, and returns the first success.
    ///
    /// Cancel safety: dropping this future drops all attempts. The first success drops the other
    /// attempts.
    ///
    /// # Errors
    ///
    /// Returns the error of the attempt that failed last, and drops the other errors. Another
    /// attempt may have been handled, even if that one was not. So once `attempt` was invoked with
    /// a number above 1, the error does not show that the operation had no effect.
    ///
    /// The exception is an attempt that awaits a [`Dependency`](crate::dependency::Dependency) and
    /// returns its error at once. That `NoAnswer` also has `maybe_handled` set if a call of an
    /// attempt that failed earlier may have been handled. Calls in spawned tasks are not covered.
    pub async fn run<T, E, F>(
        &self,
        idempotency: Idempotency,
        mut attempt: impl FnMut(u32) -> F,
    ) -> Result<T, E>
    where
        F: Future<Output = Result<T, E>>,
    {
        // The race decides when to start a hedge, which is a further attempt beside those that are
        // still running. An operation that is not idempotent gets only the first attempt.
        let mut race = self.begin(idempotency, Instant::now().into_std());
        let mut running = vec![Running::new(1, attempt(1))];
        let mut ended = Attempts::NONE;

        loop {
            let hedge_at = race.hedge_at().map(Instant::from_std);
            let mut hedge_due = pin!(async move {
                match hedge_at {
                    Some(at) => sleep_until(at).await,
                    None => std::future::pending().await,
                }
            });

            // A busy attempt can use up the task's budget, and whatever is polled after it then stays
            // pending. The timer is therefore polled first, and the attempts take turns.
            let event = poll_fn(|context| {
                let due = hedge_due.as_mut().poll(context);

                // A ready response needs no hedge.
                for (index, attempt) in running.iter_mut().enumerate() {
                    let poll = || attempt.future.as_mut().poll(context);
                    let polled = doubt::scope(ended, &mut attempt.failed, poll);
                    if let Poll::Ready(outcome) = polled {
                        return Poll::Ready(Event::Ended(index, outcome));
                    }
                }
                running.rotate_left(1);
                due.map(|()| Event::HedgeDue)
            });

            match event.await {
                Event::HedgeDue => {
                    // If the budget refuses the hedge, `hedge_at` is `None` from then on.
                    if let Some(number) = race.hedge(Instant::now().into_std()) {
                        running.push(Running::new(number, attempt(number)));
                    }
                }
                Event::Ended(_, Ok(value)) => {
                    race.succeeded(Instant::now().into_std());
                    return Ok(value);
                }
                Event::Ended(index, Err(error)) => {
                    let Running { number, failed, .. } = running.remove(index);
                    ended = ended.and(failed);

                    // `failed` returns `true` if no other attempt is running. A hedge only covers a
                    // slow attempt, so a failure does not start another one.
                    if race.failed(number) {
                        return Err(error);
                    }
                }
            }
        }
    }
}
