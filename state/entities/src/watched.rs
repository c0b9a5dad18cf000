//! [`Watched`]: an actor that lets its [entity](crate::WholeActor) know what it does.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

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
    /// What it holds on the heap, as far as anybody says.
    memory: AtomicUsize,
    /// A handler has ended.
    returned: Notify,
}

impl Activity {
    /// Whether it is in a handler, or has something stashed.
    pub(crate) fn is_busy(&self) -> bool {
        self.is_busy.load(Ordering::Relaxed)
    }

    pub(crate) fn memory(&self) -> usize {
        self.memory.load(Ordering::Relaxed)
    }

    /// Tells the actor something, and returns when it is done with that: its handler has ended, or it will never be handled.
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
        // The receipt of a message that is stashed waits with it, and that of a persistent actor for its events.
        let returned = pin!(self.returned.notified());
        let context = context.unwrap_or_default().with_receipt(receipt);
        actor.tell_with(message, context).await?;
        select(settled, returned).await;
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
    pub(crate) memory_of: Option<fn(&A) -> usize>,
}

impl<A> Watched<A> {
    fn weigh(&self) {
        if let Some(memory_of) = self.memory_of {
            let bytes = memory_of(&self.actor);
            self.activity.memory.store(bytes, Ordering::Relaxed);
        }
    }
}

impl<A: Actor> Actor for Watched<A> {
    type Msg = A::Msg;
    type Error = A::Error;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.actor.started(&mut cx.wrapped()).await?;
        self.weigh();
        Ok(())
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut Context<Self>) -> Result<(), A::Error> {
        self.activity.set_busy(true);
        let handled = self.actor.handle(msg, &mut cx.wrapped()).await;
        self.activity.set_busy(cx.stashed() > 0);
        self.weigh();
        // What the entity waits for has a context; the messages of timers have none.
        if handled.is_ok() && cx.message().is_some() {
            self.activity.returned.notify_waiters();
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
