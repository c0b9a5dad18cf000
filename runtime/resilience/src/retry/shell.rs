//! Runs the attempts, and sleeps between them.
//!
//! Attempts come from a plain closure that returns a future. An `AsyncFnMut` could lend its state
//! to its futures, but the compiler could then not prove that they are `Send` in a spawned task.

use tokio::time::{Instant, sleep_until, timeout};

use super::{Attempt, Class, Decision, Failed, Idempotency, Operation, Retry, RetryError};

impl Retry {
    /// Calls `attempt` until it succeeds or the policy gives up. `classify` decides whether an
    /// error can be retried.
    ///
    /// An attempt that runs out of [`Attempt::time_left`] is dropped, and counts as
    /// [`Class::MaybeHandled`].
    ///
    /// Cancel safety: dropping this future drops the attempt under way, and nothing is tried again.
    /// Dropped between two attempts, it gives the retry that it was waiting for back to the budget.
    pub async fn run<T, E, F>(
        &self,
        idempotency: Idempotency,
        classify: impl Fn(&E) -> Failed,
        attempt: impl FnMut(Attempt) -> F,
    ) -> Result<T, RetryError<E>>
    where
        F: Future<Output = Result<T, E>>,
    {
        let operation = self.begin(idempotency, Instant::now().into_std());
        self.run_operation(operation, classify, attempt).await
    }

    /// Like [`run`](Retry::run), for an operation that the caller has started, for example with an
    /// earlier deadline.
    pub async fn run_operation<T, E, F>(
        &self,
        mut operation: Operation,
        classify: impl Fn(&E) -> Failed,
        mut attempt: impl FnMut(Attempt) -> F,
    ) -> Result<T, RetryError<E>>
    where
        F: Future<Output = Result<T, E>>,
    {
        let mut last_error = None;
        loop {
            // `next_attempt` fails after the deadline, which can pass before the first attempt or
            // because the sleep below ended late.
            let now = Instant::now().into_std();
            let this_attempt = match operation.next_attempt(now) {
                Ok(this_attempt) => this_attempt,
                Err(reason) => return Err(RetryError::new(operation.record(), reason, last_error)),
            };

            // The error can hold a resource, such as the connection of a response.
            drop(last_error);
            let failed = match timeout(this_attempt.time_left, attempt(this_attempt)).await {
                // A success needs no report: `next_attempt` has already made the budget's deposit.
                Ok(Ok(value)) => return Ok(value),
                Ok(Err(error)) => {
                    let failed = classify(&error);
                    last_error = Some(error);
                    failed
                }
                Err(_elapsed) => {
                    // The attempt was dropped midway, so its effect is unknown.
                    last_error = None;
                    Class::MaybeHandled.into()
                }
            };

            match operation.fail(failed, Instant::now().into_std(), self.roll()) {
                Decision::Retry { at } => sleep_until(Instant::from_std(at)).await,
                Decision::GiveUp(reason) => {
                    return Err(RetryError::new(operation.record(), reason, last_error));
                }
            }
        }
    }
}
