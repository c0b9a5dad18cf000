//! Determines whether a routed tell was queued, after its caller has stopped waiting for it.
//!
//! A receiver can take a waiting message between the last poll and the drop. The future of a route
//! hides the tell to that receiver, and a drop returns nothing, so the result passes through a
//! thread-local variable.

use std::{
    cell::Cell,
    pin::Pin,
    task::{Context, Poll, ready},
};

thread_local! {
    /// The result of the last [`DirectTell`] that this thread has dropped before its completion.
    static WITHDRAWAL: Cell<Withdrawal> = const { Cell::new(Withdrawal::Done) };
}

/// The result of withdrawing a tell that has not completed.
#[derive(Clone, Copy, Debug)]
pub enum Withdrawal {
    /// The message was not queued.
    Done,
    /// The message was queued after the last poll.
    TooLate,
}

impl Withdrawal {
    /// Returns the result for what the `cancel` of a tell has returned.
    pub fn of<M>(returned: Option<M>) -> Self {
        returned.map_or(Self::TooLate, |_| Self::Done)
    }

    /// Drops the future of a route, which awaits its tell as a [`DirectTell`].
    pub fn by_dropping(routed: impl Future) -> Self {
        WITHDRAWAL.set(Self::Done);
        drop(routed);
        WITHDRAWAL.get()
    }
}

/// Awaits the tell to the actor that a route has chosen, and records the result of its withdrawal.
#[derive(Debug)]
pub struct DirectTell<T, M> {
    /// `None` after the completion.
    tell: Option<T>,
    cancel: fn(T) -> Option<M>,
}

impl<T, M> DirectTell<T, M> {
    /// Wraps a tell. `cancel` returns its message unless that has been queued.
    pub fn new(tell: T, cancel: fn(T) -> Option<M>) -> Self {
        let tell = Some(tell);
        Self { tell, cancel }
    }

    /// Withdraws the tell, and returns its message unless that has been queued.
    pub(crate) fn cancel(mut self) -> Option<M> {
        self.tell.take().and_then(self.cancel)
    }
}

impl<T: Future + Unpin, M> Future for DirectTell<T, M> {
    type Output = T::Output;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T::Output> {
        let tell = self.tell.as_mut().expect("the tell has not completed");
        let told = ready!(Pin::new(tell).poll(cx));
        self.tell = None;
        Poll::Ready(told)
    }
}

impl<T, M> Drop for DirectTell<T, M> {
    #[inline]
    fn drop(&mut self) {
        if let Some(tell) = self.tell.take() {
            WITHDRAWAL.set(Withdrawal::of((self.cancel)(tell)));
        }
    }
}
