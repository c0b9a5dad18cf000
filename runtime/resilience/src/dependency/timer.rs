//! The one timer of a call, which limits its wait for the bulkhead and then its attempt.
//!
//! Registering a timer with tokio takes a lock, and so does its removal. Postponing it takes none.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Instant;

use tokio::time::Sleep;

/// Returns the output of `work`, or `None` if that is still pending at `until`.
pub(super) fn before<F: Future>(
    mut timer: Pin<&mut Sleep>,
    until: Instant,
    mut work: Pin<&mut F>,
) -> impl Future<Output = Option<F::Output>> {
    let mut is_set = false;
    poll_fn(move |context| {
        if let Poll::Ready(output) = work.as_mut().poll(context) {
            return Poll::Ready(Some(output));
        }
        if !std::mem::replace(&mut is_set, true) {
            timer.as_mut().reset(until.into());
        }

        // A poll of the timer stays pending if `work` has used up the task's budget.
        if timer.as_mut().poll(context).is_ready() || timer.is_elapsed() {
            Poll::Ready(None)
        } else {
            Poll::Pending
        }
    })
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::time::Duration;

    use tokio::task::coop::consume_budget;
    use tokio::time::{advance, sleep_until};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn work_that_uses_up_each_budget_still_times_out() {
        let now = tokio::time::Instant::now();
        tokio::spawn(advance(Duration::from_secs(2)));
        let work = pin!(async {
            for _ in 0..100_000 {
                consume_budget().await;
            }
        });

        let until = now.into_std() + Duration::from_secs(1);
        assert_eq!(before(pin!(sleep_until(now)), until, work).await, None);
    }
}
