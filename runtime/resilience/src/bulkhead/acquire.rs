//! The future that waits for a permit. It needs no runtime.

use std::pin::Pin;
use std::task::{Context, Poll};

use super::machine::{Entry, Full, Ticket};
use super::pool::{Bulkhead, Permit};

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
        // A waker runs foreign code, so it is cloned before the lock, and dropped after it.
        match this.stage {
            Stage::NotYetQueued => {
                let mut waker = Some(context.waker().clone());
                let entry = this.bulkhead.queue().enter(this.weight, &mut waker);
                match entry {
                    Ok(Entry::Granted) => this.done(Ok(())),
                    Ok(Entry::Waiting(ticket)) => {
                        this.stage = Stage::Queued(ticket);
                        Poll::Pending
                    }
                    Err(full) => this.done(Err(full)),
                }
            }
            Stage::Queued(ticket) => {
                let mut waker = context.waker().clone();
                if let Some(stored) = this.bulkhead.queue().waker_of(ticket) {
                    std::mem::swap(stored, &mut waker);
                    return Poll::Pending;
                }
                this.done(Ok(()))
            }
            Stage::Done => panic!("an Acquire was polled again after it had returned its permit"),
        }
    }
}

impl Drop for Acquire {
    fn drop(&mut self) {
        let Stage::Queued(ticket) = self.stage else {
            return;
        };
        let mut waker = None;
        self.bulkhead.change(|queue| {
            waker = queue.leave(ticket);
            if waker.is_none() {
                // The permit was granted but never collected, so pass it on.
                queue.give_back(self.weight);
            }
        });
        drop(waker);
    }
}
