//! The async driver, which polls the attempts concurrently in the caller's task.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;

use tokio::time::{Instant, sleep_until};

use super::Hedge;
use crate::retry::Idempotency;

/// What happened first.
enum Event<R> {
    Ended(usize, R),
    HedgeDue,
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
        let mut running: Vec<(u32, Pin<Box<F>>)> = vec![(1, Box::pin(attempt(1)))];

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
                for (index, (_, future)) in running.iter_mut().enumerate() {
                    if let Poll::Ready(outcome) = future.as_mut().poll(context) {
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
                        running.push((number, Box::pin(attempt(number))));
                    }
                }
                Event::Ended(_, Ok(value)) => {
                    race.succeeded(Instant::now().into_std());
                    return Ok(value);
                }
                Event::Ended(index, Err(error)) => {
                    let (number, _) = running.remove(index);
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
