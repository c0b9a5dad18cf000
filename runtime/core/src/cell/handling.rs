//! A handler at work, with its surroundings: what the watchdog, senders, asks and askers are to know around each poll.

use std::{
    future::Future,
    pin::Pin,
    task::{Context as TaskContext, Poll},
};

use pin_project_lite::pin_project;

use super::serve_guard::ServeGuard;
use crate::{
    ask::AskError,
    scope,
    watchdog::{HandlerControl, HandlerOverran, Watch},
};

/// Why no more messages are handled.
pub(super) enum Interrupted<E> {
    /// A handler returned an error.
    Failed(E),
    /// A handler was cancelled by the watchdog.
    Overran(HandlerOverran),
    /// The address belongs to another.
    GivenUp,
}

pin_project! {
    /// A handler at work. While it is suspended, senders see all the room that there is.
    // In this order the compiler builds the handler's future where it stays, message included. With the reference in front of it, the
    // message is copied once more: a tenth of the time of a tell.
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
        // First, because from the next line on somebody else may have to take the queue.
        if this.serving.watch.lets_go() {
            this.serving.consumer.vacate();
        }
        if this.serving.watch.enter() == HandlerControl::Cancel {
            this.serving.take_queue_back();
            scope::begin_interruption();
            return Poll::Ready(Err(Interrupted::Overran(this.serving.watch.overran())));
        }
        if let Some(context) = &this.serving.inherited {
            scope::inherit(context);
        }
        let polled = match W::IS_WATCHED {
            true => poll_apart(this.handler, cx),
            false => this.handler.poll(cx),
        };
        if this.serving.inherited.is_some() {
            scope::inherit_nothing();
        }
        if this.serving.watch.leave(polled.is_ready()) == HandlerControl::GivenUp {
            scope::begin_interruption();
            return Poll::Ready(Err(Interrupted::GivenUp));
        }
        this.serving.take_queue_back();
        match &polled {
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

/// Each supervised actor is compiled with two run loops, and the compiler inlines a handler of some size only where nobody else nearby calls it. So the
/// watched one calls it from here.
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
        cell::{Cell, address::host, starter::Once},
        watchdog::{HandlerControl, HandlerOverran, Watch},
    };

    struct Idle;

    impl Actor for Idle {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    /// Gives up whenever it may, and looks whether the next run loop could take the queue.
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
    async fn a_handler_can_be_given_up_only_while_the_queue_is_free() {
        let actor = System::new("test").spawn(Idle);
        actor.stop();
        actor.closed().await;
        // The same address once more, watched by the test.
        let (cell, was_free) = (actor.cell.clone(), Arc::<AtomicBool>::default());
        cell.core.order_start();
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
