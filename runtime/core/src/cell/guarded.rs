//! Polling the user's code: each poll checks for a kill, enters the scope of the actor, and catches
//! panics.
//!
//! The future is stored in an `Option`, so that it can be dropped *inside* the guard. A panic in
//! its destructor is then also caught, and the replies that it drops are settled.

use std::{
    any::Any,
    future::Future,
    hint::cold_path,
    panic::{AssertUnwindSafe, catch_unwind},
    pin::Pin,
    task::{Context, Poll},
};

use pin_project_lite::pin_project;

use super::{Cell, order};
use crate::{
    ask::AskError,
    exit::{ExitReason, Panic},
    panics, scope,
};

/// How guarded code ended.
pub(super) enum Ended<T> {
    Returned(T),
    Killed,
    Panicked(Panic),
}

impl<T, E> Ended<Result<T, E>> {
    /// Returns the successful result, or the exit reason of the incarnation.
    pub(super) fn into_result(self, failed: fn(E) -> ExitReason) -> Result<T, ExitReason> {
        match self {
            Self::Returned(returned) => returned.map_err(failed),
            Self::Killed => Err(ExitReason::Killed),
            Self::Panicked(panic) => Err(ExitReason::Panicked(panic)),
        }
    }
}

pin_project! {
    /// Wraps the user's future with the checks that the module documentation describes.
    pub(super) struct Guarded<'a, M, F> {
        cell: &'a Cell<M>,
        #[pin]
        future: Option<F>,
    }
}

impl<'a, M, F: Future> Guarded<'a, M, F> {
    pub(super) fn new(cell: &'a Cell<M>, future: F) -> Self {
        Self {
            cell,
            future: Some(future),
        }
    }
}

impl<M, F: Future> Future for Guarded<'_, M, F> {
    type Output = Ended<F::Output>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        let mut future = this.future;
        this.cell.queue.prefetch_next();
        // Register before reading `orders`, so that any later request finds this waker.
        this.cell.queue.signal().register(cx.waker());
        let _scope = scope::enter(this.cell.address());

        if this.cell.core.orders() & order::KILL != 0 {
            cold_path();
            let ended = end(future, Ended::Killed);
            settle(this.cell, AskError::CrashedWhileHandling);
            return Poll::Ready(ended);
        }
        let polled: Result<_, Box<dyn Any + Send>> = catch_unwind(AssertUnwindSafe(|| {
            future
                .as_mut()
                .as_pin_mut()
                .expect("guarded code is not polled after completion")
                .poll(cx)
        }));
        let (ended, error) = match polled {
            Ok(Poll::Pending) => {
                if scope::is_unsettled() {
                    settle(this.cell, AskError::NoReply);
                }
                return Poll::Pending;
            }
            Ok(Poll::Ready(output)) => (Ended::Returned(output), AskError::NoReply),
            Err(payload) => {
                let panic = panics::describe(payload);
                (Ended::Panicked(panic), AskError::CrashedWhileHandling)
            }
        };
        let ended = end(future, ended);
        if scope::is_unsettled() {
            let error = if scope::is_interrupted() {
                AskError::CrashedWhileHandling
            } else {
                error
            };
            settle(this.cell, error);
        }
        Poll::Ready(ended)
    }
}

/// Settles unanswered replies and runs deferred work at the end of a poll.
#[cold]
fn settle<M>(cell: &Cell<M>, error: AskError) {
    scope::settle_unanswered(error);
    scope::run_deferred(&cell.core);
}

/// Drops the future and returns the outcome, which includes a panic in its destructor.
fn end<F, T>(mut future: Pin<&mut Option<F>>, ended: Ended<T>) -> Ended<T> {
    match catch_unwind(AssertUnwindSafe(|| future.set(None))) {
        Ok(()) => ended,
        Err(payload) => {
            let panic = panics::describe(payload);
            match ended {
                // The first panic is the cause.
                Ended::Panicked(first) => Ended::Panicked(first),
                Ended::Killed => Ended::Panicked(panic),
                Ended::Returned(output) => {
                    // The output may be the user's too. Its panic would not be the first.
                    let _ = panics::contain(|| drop(output));
                    Ended::Panicked(panic)
                }
            }
        }
    }
}
