//! Polling the user's code: each poll checks for a kill, enters the scope of the actor, and catches
//! panics.
//!
//! The future is stored in an `Option`, so that it can be dropped *inside* the guard. A panic in
//! its destructor is then also caught, and the replies that it drops are settled.

use std::{
    future::{Future, poll_fn},
    pin::{Pin, pin},
    task::{Context, Poll, ready},
};

use pin_project_lite::pin_project;

use super::{Cell, Core, command};
use crate::{
    failure::{
        exit::{ExitReason, Panic},
        panics,
    },
    message::{error::AskError, scope},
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
        this.cell.queue.prefetch_next();
        // Register before reading `commands`, so that any later command finds this waker.
        this.cell.queue.signal().register(cx.waker());
        let _scope = scope::enter(this.cell.address());
        let mut code = Running {
            future: this.future,
            output: None,
        };
        Poll::Ready(match ready!(poll_code(&this.cell.core, &mut code, cx)) {
            Ended::Returned(()) => match code.output {
                Some(output) => Ended::Returned(output),
                None => unreachable!("code that has returned has an output"),
            },
            Ended::Killed => Ended::Killed,
            Ended::Panicked(panic) => Ended::Panicked(panic),
        })
    }
}

/// The user's future without its type, so that an unoptimized build compiles the guard only once.
/// An optimized build inlines the guard, and then calls these methods directly.
trait Code {
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()>;
    fn drop_future(&mut self);
    fn drop_output(&mut self);
}

struct Running<'a, F: Future> {
    future: Pin<&'a mut Option<F>>,
    output: Option<F::Output>,
}

impl<F: Future> Code for Running<'_, F> {
    #[inline]
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let Some(future) = self.future.as_mut().as_pin_mut() else {
            unreachable!("guarded code is not polled after completion");
        };
        self.output = Some(ready!(future.poll(cx)));
        Poll::Ready(())
    }

    #[inline]
    fn drop_future(&mut self) {
        self.future.set(None);
    }

    fn drop_output(&mut self) {
        self.output = None;
    }
}

/// Polls the user's code once, unless a kill is pending. Replies that the code drops unanswered are
/// held back until the outcome of the poll is known, and are then *settled*: their askers get the
/// error that matches the outcome.
#[cfg_attr(not(debug_assertions), inline(always))]
fn poll_code(core: &Core, code: &mut dyn Code, cx: &mut Context<'_>) -> Poll<Ended<()>> {
    const RARE: u32 = command::KILL | command::PROBE | command::TRACE | command::IN_RESTART_GROUP;
    if core.commands() & RARE != 0 {
        std::hint::cold_path();
        if core.commands() & command::KILL != 0 {
            // The future is dropped first, so that the replies that it owns are settled too.
            let ended = end(code, Ended::Killed);
            settle(core, AskError::CrashedWhileHandling);
            return Poll::Ready(ended);
        }
        prepare_waits(core);
    }

    let (ended, error) = match panics::contain(|| code.poll(cx)) {
        Ok(Poll::Pending) => {
            // The code is still running, so it has dropped these replies without crashing.
            if scope::is_unsettled() {
                settle(core, AskError::NoReply);
            }
            return Poll::Pending;
        }
        Ok(Poll::Ready(())) => (Ended::Returned(()), AskError::NoReply),
        Err(panic) => (Ended::Panicked(panic), AskError::CrashedWhileHandling),
    };
    let ended = end(code, ended);
    if scope::is_unsettled() {
        // A handler that the watchdog has cancelled or abandoned makes the code return normally,
        // but its dropped replies count as a crash.
        let error = if scope::is_interrupted() {
            AskError::CrashedWhileHandling
        } else {
            error
        };
        settle(core, error);
    }
    Poll::Ready(ended)
}

/// Awaits a wait of the run loop that no kill can end. The deadlock detector sees it as it would
/// inside a guard. `wait` must not run the user's code.
pub(super) async fn probed<M>(cell: &Cell<M>, wait: impl Future<Output = ()>) {
    let mut wait = pin!(wait);
    poll_fn(|cx| {
        cell.queue.signal().register(cx.waker());
        let _scope = scope::enter(cell.address());
        prepare_waits(&cell.core);
        let polled = wait.as_mut().poll(cx);
        scope::run_deferred(&cell.core);
        polled
    })
    .await;
}

/// Lets the pending waits of this poll take part in the detection of deadlocks.
#[cold]
fn prepare_waits(core: &Core) {
    if let Some(group) = core.restart_group() {
        scope::begin_restart_group(group);
    }

    if core.take_commands(command::PROBE) != 0 {
        core.system.deadlock_detector().start_checker();
        scope::begin_probe(scope::Probe::Chase);
    } else if core.is_traced() {
        scope::begin_probe(scope::Probe::Register);
    }
}

/// Settles unanswered replies and runs deferred work at the end of a poll.
#[cold]
fn settle(core: &Core, error: AskError) {
    scope::settle_unanswered(error);
    scope::run_deferred(core);
}

/// Drops the future and returns the outcome, which includes a panic in its destructor.
#[cfg_attr(not(debug_assertions), inline(always))]
fn end(code: &mut dyn Code, ended: Ended<()>) -> Ended<()> {
    let Err(panic) = panics::contain(|| code.drop_future()) else {
        return ended;
    };
    // The output may be the user's too. Its panic would not be the first.
    let _ = panics::contain(|| code.drop_output());
    match ended {
        // The first panic is the cause.
        Ended::Panicked(first) => Ended::Panicked(first),
        Ended::Killed | Ended::Returned(()) => Ended::Panicked(panic),
    }
}
