//! Timeouts for the reads or writes of a link, implemented with one reusable timer.
//!
//! A timer per operation would be inserted into and removed from the runtime's timer wheel for each
//! message. This timer is left unchanged when the deadline moves later, and is reset if it fires
//! too early.

use std::{
    future::poll_fn,
    pin::{Pin, pin},
    task::Poll,
};

use tokio::time::{Instant, Sleep, sleep_until};

#[derive(Debug, Default)]
pub(crate) struct Alarm(Option<Pin<Box<Sleep>>>);

impl Alarm {
    /// Returns the output of `future`, or `None` if the deadline passes first. `limit` returns the
    /// deadline. It is called at most once, and only if `future` is pending.
    pub(crate) async fn before<F: Future>(
        &mut self,
        limit: impl Fn() -> Instant,
        future: F,
    ) -> Option<F::Output> {
        let mut future = pin!(future);
        let mut known = None;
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

/// Returns the instant `time` from now, capped at a century to avoid overflow.
pub(crate) fn after(time: std::time::Duration) -> Instant {
    Instant::now() + treewarden_base::duration::capped(time)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_wait_times_out_at_its_own_deadline() {
        let mut alarm = Alarm::default();
        let seconds = Duration::from_secs;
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
