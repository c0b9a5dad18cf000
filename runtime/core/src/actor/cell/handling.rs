//! Polls a handler. Around each poll, it updates the watchdog, publishes free capacity, sets the
//! context that asks inherit and settles dropped replies.

use std::{
    future::Future,
    pin::Pin,
    sync::Arc,
    task::{Context as TaskContext, Poll},
};

use pin_project_lite::pin_project;

use super::serve_guard::ServeGuard;
use crate::{
    actor::watchdog::{HandlerControl, HandlerOverran, Watch},
    message::{envelope::MessageContext, error::AskError, scope},
};

/// Why no more messages are handled.
pub(super) enum Interrupted<E> {
    /// A handler returned an error.
    Failed(E),
    /// A handler was cancelled by the watchdog.
    Overran(HandlerOverran),
    /// The watchdog has given the address to another run loop.
    GivenUp,
}

pin_project! {
    /// A running handler. While it is suspended, senders see all free capacity.
    // With this field order, the compiler constructs the handler's future in place, including the
    // message. With the reference first, the message is copied once more, which costs a tenth of
    // the time of a tell.
    #[repr(C)]
    pub(super) struct Handling<'h, 'q, F, M, W>
    where
        M: Send,
        M: 'static,
        W: Watch,
    {
        #[pin]
        pub(super) handler: F,
        pub(super) serving: &'h mut ServeGuard<'q, M, W>,
    }
}

impl<F, M, E, W> Future for Handling<'_, '_, F, M, W>
where
    F: Future<Output = Result<(), E>>,
    M: Send + 'static,
    W: Watch,
{
    type Output = Result<(), Interrupted<E>>;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<Self::Output> {
        let this = self.project();

        // Release the queue first, because after `enter` another run loop may have to claim it.
        if this.serving.watch.lets_go() {
            this.serving.consumer.vacate();
        }
        // `Cancel` means that the handler has exceeded its budget. The interruption makes the
        // replies that the handler drops count as lost in a crash.
        if this.serving.watch.enter() == HandlerControl::Cancel {
            this.serving.take_queue_back();
            scope::begin_interruption();
            return Poll::Ready(Err(Interrupted::Overran(this.serving.watch.overran())));
        }

        if let Some(context) = &this.serving.inherited {
            scope::inherit(context);
        }
        // Both branches only poll. The separate function lets the compiler inline the handler into
        // the unwatched run loop.
        let polled = if W::IS_WATCHED {
            poll_apart(this.handler, cx)
        } else {
            this.handler.poll(cx)
        };
        if this.serving.inherited.is_some() {
            leave_context(&mut this.serving.inherited, polled.is_ready());
        }

        // An abandoned run loop must not touch the queue again, because another one has it now.
        if this.serving.watch.leave(polled.is_ready()) == HandlerControl::GivenUp {
            scope::begin_interruption();
            return Poll::Ready(Err(Interrupted::GivenUp));
        }
        this.serving.take_queue_back();

        // Only the handler's result shows whether a dropped reply was forgotten or lost in a crash.
        match &polled {
            // Waiting senders get the free capacity now, because the handler may take a while.
            Poll::Pending => this.serving.consumer.publish(),
            Poll::Ready(result) if scope::is_unsettled() => {
                scope::settle_unanswered(match result {
                    Ok(()) => AskError::NoReply,
                    Err(_) => AskError::CrashedWhileHandling,
                })
            }
            Poll::Ready(_) => {}
        }
        polled.map_err(Interrupted::Failed)
    }
}

/// Ends a poll of a handler whose message has a context.
#[cold]
#[inline(never)]
fn leave_context(inherited: &mut Option<Arc<MessageContext>>, has_returned: bool) {
    scope::inherit_nothing();
    // The context may hold the sender's span, which must not stay open until the next message.
    if has_returned {
        *inherited = None;
    }
}

/// Polls the handler for the watched run loop. Each supervised actor is compiled with two run
/// loops, and the compiler inlines a large handler only if it has a single nearby caller. This
/// function moves the second call away.
#[inline(never)]
fn poll_apart<F: Future>(handler: Pin<&mut F>, cx: &mut TaskContext<'_>) -> Poll<F::Output> {
    handler.poll(cx)
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    };

    use crate::{
        Actor, Context, Failure, System,
        actor::{
            cell::{Cell, address::host, starter::Once},
            watchdog::{HandlerControl, HandlerOverran, Watch},
        },
    };

    struct Idle;

    impl Actor for Idle {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    /// A watch that always allows abandonment, and checks whether another run loop could claim the
    /// queue.
    struct GivesUp {
        cell: Arc<Cell<()>>,
        was_free: Arc<AtomicBool>,
    }

    impl Watch for GivesUp {
        fn lets_go(&self) -> bool {
            true
        }
        fn begin(&mut self, _: Option<&'static str>) {}
        fn enter(&self) -> HandlerControl {
            let is_free = self.cell.queue.consume().is_some();
            self.was_free.store(is_free, Ordering::Relaxed);
            HandlerControl::Continue
        }
        fn leave(&self, _: bool) -> HandlerControl {
            HandlerControl::Continue
        }
        fn overran(&self) -> HandlerOverran {
            unreachable!("nothing is cut here")
        }
        fn remains(&self) -> bool {
            true
        }
        fn returned(&self) {}
        fn retire(&self) {}
    }

    #[tokio::test]
    async fn queue_is_released_before_handler_can_be_abandoned() {
        let actor = System::new("test").spawn(Idle);
        actor.stop();
        actor.closed().await;
        // Host the same address again, with the test's watch.
        let cell = actor.cell.clone();
        let was_free = Arc::<AtomicBool>::default();
        cell.core.request_start();
        let watch = GivesUp {
            cell: cell.clone(),
            was_free: was_free.clone(),
        };
        tokio::spawn(host(cell, Some(Idle), Once, watch));
        tokio::task::yield_now().await;
        actor.tell(()).await.expect("it runs again");
        actor.drain();
        actor.closed().await;
        assert!(was_free.load(Ordering::Relaxed));
    }
}
