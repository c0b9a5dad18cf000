//! [`Watched`]: an actor that lets its [entity](crate::WholeActor) know what it does.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::future::select;
use tokio::sync::{Notify, oneshot};
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{
    Actor, ActorRef, Context, ExitReason, MessageContext, Receipt, TellError,
};

/// What an entity knows of its actor.
#[derive(Default)]
pub(crate) struct Activity {
    is_busy: AtomicBool,
    /// A handler has ended, and its message may be in the stash.
    stashed: Notify,
}

impl Activity {
    /// Whether it is in a handler, or has something stashed.
    pub(crate) fn is_busy(&self) -> bool {
        self.is_busy.load(Ordering::Relaxed)
    }

    /// Tells the actor something, and returns when it is done with that: it is handled, stashed, or will never be handled.
    pub(crate) async fn tell_and_wait<M: Send + 'static>(
        &self,
        actor: &ActorRef<M>,
        message: M,
        travelling: Travelling,
    ) -> Result<(), TellError<M>> {
        let context = travelling.get().map(MessageContext::once_more);
        let (settles, settled) = oneshot::channel::<()>();
        let receipt = Receipt::new(move |is_handled| {
            match is_handled {
                true => travelling.handled(),
                false => drop(travelling),
            }
            drop(settles);
        });
        // The receipt of a message that is stashed waits with it.
        let stashed = pin!(self.stashed.notified());
        let context = context.unwrap_or_default().with_receipt(receipt);
        actor.tell_with(message, context).await?;
        select(settled, stashed).await;
        Ok(())
    }

    fn set_busy(&self, is_busy: bool) {
        self.is_busy.store(is_busy, Ordering::Relaxed);
    }
}

/// One incarnation.
pub(crate) struct Watched<A> {
    pub(crate) actor: A,
    pub(crate) activity: Arc<Activity>,
}

impl<A: Actor> Actor for Watched<A> {
    type Msg = A::Msg;
    type Error = A::Error;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.actor.started(&mut cx.wrapped()).await
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.activity.set_busy(true);
        let handled = self.actor.handle(msg, &mut cx.wrapped()).await;
        let has_stashed = cx.stashed() > 0;
        self.activity.set_busy(has_stashed);
        // What the entity waits for has a context; the messages of timers have none.
        if has_stashed && cx.message().is_some() {
            self.activity.stashed.notify_waiters();
        }
        handled
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        self.actor.stopped(reason, &mut cx.wrapped()).await;
    }

    fn label(msg: &A::Msg) -> &'static str {
        A::label(msg)
    }
}

impl<A> Drop for Watched<A> {
    fn drop(&mut self) {
        self.activity.set_busy(false);
    }
}
