//! The future that waits for a permit. It needs no runtime.

use std::pin::Pin;
use std::task::{Context, Poll};

use super::machine::{Entry, Full, Ticket};
use super::pool::{Bulkhead, Permit, Waiter};

/// The future of [`Bulkhead::acquire`].
#[must_use = "a future does nothing unless it is polled"]
#[derive(Debug)]
pub struct Acquire {
    bulkhead: Bulkhead,
    weight: u64,
    stage: Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    NotYetQueued,
    Queued(Ticket),
    Done,
}

impl Acquire {
    pub(super) fn new(bulkhead: Bulkhead, weight: u64) -> Self {
        Self {
            bulkhead,
            weight,
            stage: Stage::NotYetQueued,
        }
    }

    fn done(&mut self, outcome: Result<(), Full>) -> Poll<Result<Permit, Full>> {
        self.stage = Stage::Done;
        Poll::Ready(outcome.map(|()| self.bulkhead.permit(self.weight)))
    }
}

impl Future for Acquire {
    type Output = Result<Permit, Full>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let this = &mut *self;
        // Clone the waker before locking, because a waker runs foreign code.
        let waker = context.waker().clone();
        let bulkhead = this.bulkhead.clone();
        let mut pool = bulkhead.pool();
        match this.stage {
            Stage::NotYetQueued => match pool.queue.enter(this.weight, true) {
                Ok(Entry::Granted) => this.done(Ok(())),
                Ok(Entry::Waiting(ticket)) => {
                    pool.waiters.insert(ticket, Waiter::Queued(waker));
                    this.stage = Stage::Queued(ticket);
                    Poll::Pending
                }
                Err(full) => this.done(Err(full)),
            },
            Stage::Queued(ticket) => match pool.waiters.remove(&ticket) {
                Some(Waiter::Granted) => this.done(Ok(())),
                old @ (Some(Waiter::Queued(_)) | None) => {
                    pool.waiters.insert(ticket, Waiter::Queued(waker));
                    drop(pool);
                    // Dropped after the lock, for the same reason.
                    drop(old);
                    Poll::Pending
                }
            },
            Stage::Done => panic!("an Acquire was polled again after it had returned its permit"),
        }
    }
}

impl Drop for Acquire {
    fn drop(&mut self) {
        let Stage::Queued(ticket) = self.stage else {
            return;
        };
        let mut waiter = None;
        self.bulkhead.change(|pool| {
            waiter = pool.waiters.remove(&ticket);
            if !pool.queue.leave(ticket) {
                // The permit was granted but never collected, so pass it on.
                pool.queue.give_back(self.weight);
            }
        });
        drop(waiter);
    }
}
