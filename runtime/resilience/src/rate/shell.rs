//! The async driver, which waits for permits and uses tokio's clock.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};
use treewarden_base::duration::capped;

use super::queue::{Progress, Ticket};
use super::{Limited, Rate};

impl Rate {
    /// Waits for permits of this weight, at most `wait_max`; fails immediately if they will not be
    /// available by then. First come, first served. If the rate is
    /// [lowered](Rate::set_per_second) during the wait, the call can also fail after `wait_max`.
    ///
    /// Cancel safety: the place in the queue is taken when this is first polled. Dropping the
    /// future gives up that place, and later callers move up.
    pub async fn acquire(&self, weight: u32, wait_max: Duration) -> Result<(), Limited> {
        let arrived = Instant::now();
        let Some(ticket) = self.enter(weight, wait_max, arrived.into_std())? else {
            return Ok(());
        };
        let mut caller = QueuedCaller {
            rate: self,
            ticket: Some(ticket),
        };

        let deadline = arrived + capped(wait_max);
        let mut timer = pin!(sleep_until(arrived));
        let is_served = poll_fn(|context| {
            loop {
                // This is read first, so that a turn that is due at the deadline is still served.
                let is_overdue = Instant::now() >= deadline;
                // A waker runs foreign code, so clone and drop it outside the lock.
                let Some(due) = caller.poll(&mut Some(context.waker().clone())) else {
                    return Poll::Ready(true);
                };
                if is_overdue {
                    return Poll::Ready(false);
                }

                let until = due.min(deadline);
                if timer.deadline() != until {
                    timer.as_mut().reset(until);
                }
                if timer.as_mut().poll(context).is_pending() {
                    return Poll::Pending;
                }
            }
        })
        .await;
        if is_served {
            return Ok(());
        }

        // Without its turn, the caller is refused and counted like any other.
        drop(caller);
        self.try_acquire(weight, Instant::now().into_std())
    }
}

/// A caller's turn in the queue. Dropping it gives up the turn.
struct QueuedCaller<'a> {
    rate: &'a Rate,
    /// `None` once served.
    ticket: Option<Ticket>,
}

impl QueuedCaller<'_> {
    /// Returns when to poll again, or `None` once the permits are taken.
    fn poll(&mut self, waker: &mut Option<std::task::Waker>) -> Option<Instant> {
        let ticket = self.ticket?;
        let now_ns = self.rate.ns(Instant::now().into_std());
        let progress = self
            .rate
            .change(now_ns, |queue| queue.poll(ticket, now_ns, waker));
        match progress {
            Progress::Served => {
                self.ticket = None;
                None
            }
            Progress::Waits { until_ns } => Some(self.rate.instant(until_ns).into()),
        }
    }
}

impl Drop for QueuedCaller<'_> {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket {
            self.rate.leave(ticket, Instant::now().into_std());
        }
    }
}
