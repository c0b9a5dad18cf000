//! [`Watched`]: wraps the actor of a [`WholeActor`](crate::WholeActor) and reports its activity.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use futures_util::future::select;
use tokio::sync::{Notify, oneshot};
use treewarden_runtime::plumbing::guest::{self, Travelling};
use treewarden_runtime::{
    Actor, ActorId, ActorRef, Context, DeadLetterReason, ExitReason, MessageContext, Receipt,
    TellError,
};

use crate::cycle::as_entity;
use crate::light::Driver;
use crate::ticket::Ticket;

/// The state that an entity shares with the incarnations of its actor.
#[derive(Default)]
pub(crate) struct Activity {
    /// The guest number of the entity.
    entity: usize,
    is_busy: AtomicBool,
    /// Whether the actor waits for a durable timer. It outlasts a crash, because the next
    /// incarnation loads the same timers.
    has_durable_timers: AtomicBool,
    /// Whether the current incarnation has received a message.
    has_received: AtomicBool,
    /// Whether the current incarnation asked to stop while it started.
    stopped_at_start: AtomicBool,
    /// Whether the handler of a reminder is running or has failed.
    is_in_reminder: AtomicBool,
    /// The heap memory that the actor reports, in bytes.
    memory: AtomicUsize,
    /// Notified when a handler has returned.
    returned: Notify,
}

impl Activity {
    pub(crate) fn new(entity: usize) -> Self {
        Self {
            entity,
            ..Self::default()
        }
    }

    /// Records the state of an incarnation that has run in its host so far.
    pub(crate) fn resume(&self, has_received: bool, has_stash: bool, heap_bytes: usize) {
        self.has_received.store(has_received, Ordering::Relaxed);
        self.set_busy(has_stash);
        self.memory.store(heap_bytes, Ordering::Relaxed);
    }

    pub(crate) fn entity(&self) -> usize {
        self.entity
    }

    /// Returns whether the actor is in a handler, has stashed messages, or waits for a durable timer.
    pub(crate) fn is_busy(&self) -> bool {
        // A handler records its timers before it clears `is_busy`.
        self.is_busy.load(Ordering::Acquire) || self.has_durable_timers.load(Ordering::Relaxed)
    }

    pub(crate) fn has_received(&self) -> bool {
        self.has_received.load(Ordering::Relaxed)
    }

    pub(crate) fn stopped_at_start(&self) -> bool {
        self.stopped_at_start.load(Ordering::Relaxed)
    }

    /// Returns whether the last incarnation ended in the handler of a reminder, and forgets that.
    pub(crate) fn take_is_in_reminder(&self) -> bool {
        self.is_in_reminder.swap(false, Ordering::Relaxed)
    }

    pub(crate) fn memory(&self) -> usize {
        self.memory.load(Ordering::Relaxed)
    }

    /// Sends a message to the actor, and waits until its handler has returned or will never run.
    /// `queued` is called when the message is in the mailbox.
    pub(crate) async fn tell_and_wait<M: Send + 'static>(
        &self,
        actor: &ActorRef<M>,
        message: M,
        travelling: Travelling,
        queued: impl FnOnce(),
    ) -> Result<(), TellError<M>> {
        // The actor gets a copy of the context with a new receipt. That receipt owns the original
        // context, and reports the outcome to it.
        let context = travelling.get().map(MessageContext::once_more);
        let is_request = travelling.is_request;
        let ticket = Ticket::of(travelling.get());
        // Nothing is sent on this channel. Dropping the sender completes `settled`.
        let (on_settled, settled) = oneshot::channel::<()>();
        let mut receipt = Receipt::new(move |is_handled| {
            if is_handled {
                travelling.handled();
            } else {
                // Dropping a context reports to its receipt that the message was not handled.
                drop(travelling);
            }
            drop(on_settled);
        });
        // A reminder's ticket is the tag of its receipt, where `Watched::handle` looks for it.
        if let Some(ticket) = ticket {
            receipt = receipt.tagged(ticket);
        }

        // The receipt alone may come too late: that of a stashed message waits with the message,
        // and that of a persistent actor waits for its events. This future is created before the
        // message is sent, because `notify_waiters` reaches only the futures that exist.
        let returned = pin!(self.returned.notified());
        let context = context.unwrap_or_default().with_receipt(receipt);
        guest::pass_on(actor, message, Some(context), is_request).await?;
        queued();

        select(settled, returned).await;
        Ok(())
    }

    fn set_busy(&self, is_busy: bool) {
        self.is_busy.store(is_busy, Ordering::Release);
    }
}

/// One incarnation of the actor.
pub(crate) struct Watched<A: Actor> {
    pub(crate) actor: A,
    pub(crate) activity: Arc<Activity>,
    pub(crate) memory_of: Option<fn(&A) -> usize>,
    /// It is set for a persistent actor.
    pub(crate) driver: Option<&'static dyn Driver<A>>,
}

impl<A: Actor> Watched<A> {
    /// Records whether the actor, which has this ID, waits for a durable timer.
    pub(crate) fn note_timers(&self, id: ActorId) {
        if let Some(driver) = self.driver {
            let has_timers = driver.has_durable_timers(&self.actor, id);
            let flag = &self.activity.has_durable_timers;
            flag.store(has_timers, Ordering::Relaxed);
        }
    }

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
        let activity = &self.activity;
        activity.has_received.store(false, Ordering::Relaxed);
        as_entity(activity.entity, pin!(self.actor.started(&mut cx.wrapped()))).await?;
        let is_stopping = cx.is_stopping();
        activity
            .stopped_at_start
            .store(is_stopping, Ordering::Relaxed);
        self.note_timers(cx.id());
        self.weigh();
        Ok(())
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut Context<Self>) -> Result<(), A::Error> {
        let activity = &self.activity;
        activity.has_received.store(true, Ordering::Relaxed);
        if let Some(ticket) = Ticket::of(cx.message()) {
            if !ticket.start() {
                let travelling = Travelling::take(cx);
                let reason = DeadLetterReason::Stale;
                guest::discard(cx.system(), || cx.path(), msg, travelling, reason);
                return Ok(());
            }
            activity.is_in_reminder.store(true, Ordering::Relaxed);
        }
        activity.set_busy(true);
        let entity = activity.entity;
        let handled = as_entity(entity, pin!(self.actor.handle(msg, &mut cx.wrapped()))).await;
        // The changes of a failed handler are not stored, so its timers may still be pending.
        if handled.is_ok() {
            self.note_timers(cx.id());
        }
        activity.set_busy(cx.stashed() > 0);
        self.weigh();
        if handled.is_ok() {
            activity.is_in_reminder.store(false, Ordering::Relaxed);
            // The entity waits only for messages with a context. Those of timers have none.
            if cx.message().is_some() {
                activity.returned.notify_waiters();
            }
        }
        handled
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        let entity = self.activity.entity;
        as_entity(entity, pin!(self.actor.stopped(reason, &mut cx.wrapped()))).await;
    }

    fn label(msg: &A::Msg) -> &'static str {
        A::label(msg)
    }
}

impl<A: Actor> Drop for Watched<A> {
    fn drop(&mut self) {
        self.activity.set_busy(false);
    }
}
