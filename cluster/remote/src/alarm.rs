//! A time limit for each read or write of a link, with one timer for all of them.
//!
//! A timer for each would be entered into the runtime's wheel and taken out again for each message. This one stays where it is while its limit moves on, and is set
//! anew when it rings too early.

use std::{
    future::poll_fn,
    pin::{Pin, pin},
    task::Poll,
};

use tokio::time::{Instant, Sleep, sleep_until};

#[derive(Debug, Default)]
pub(crate) struct Alarm(Option<Pin<Box<Sleep>>>);

impl Alarm {
    /// The outcome, if it comes before the limit. That is asked for once, and only if there is something to wait for.
    pub(crate) async fn before<F: Future>(
        &mut self,
        limit: impl Fn() -> Instant,
        future: F,
    ) -> Option<F::Output> {
        let (mut future, mut known) = (pin!(future), None);
        poll_fn(|cx| {
            if let Poll::Ready(outcome) = future.as_mut().poll(cx) {
                return Poll::Ready(Some(outcome));
            }
            let limit = *known.get_or_insert_with(&limit);
            let timer = self.0.get_or_insert_with(|| Box::pin(sleep_until(limit)));
            if limit < timer.deadline() {
                timer.as_mut().reset(limit);
            }
            while timer.as_mut().poll(cx).is_ready() {
                if timer.deadline() == limit {
                    return Poll::Ready(None);
                }
                timer.as_mut().reset(limit);
            }
            Poll::Pending
        })
        .await
    }
}

/// So long from now. What would lie past the end of time lies some decades ahead.
pub(crate) fn after(time: std::time::Duration) -> Instant {
    const FAR: std::time::Duration = std::time::Duration::from_secs(1 << 30);
    Instant::now() + time.min(FAR)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_wait_ends_at_its_own_limit_whether_that_is_sooner_or_later_than_the_last() {
        let (mut alarm, seconds) = (Alarm::default(), Duration::from_secs);
        for (limit, takes) in [(10, 1), (10, 12), (20, 1), (2, 5), (3, 2), (3, 2), (0, 1)] {
            let begun = Instant::now();
            let outcome = alarm.before(|| after(seconds(limit)), sleep(seconds(takes)));
            assert_eq!(outcome.await.is_some(), takes < limit);
            assert_eq!(begun.elapsed(), seconds(limit.min(takes)));
        }
        let never = alarm.before(|| after(Duration::MAX), sleep(seconds(1)));
        assert!(never.await.is_some());
    }
}
