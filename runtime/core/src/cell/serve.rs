//! The loop over messages: orders first, then the queue, then sleep.
//!
//! How long a poll goes on is the business of its `poll_budget`, so that a busy actor does not starve the others of its worker.

use std::{future::Future, hint::cold_path, sync::Arc};

use super::{
    Cell,
    handling::{Handling, Interrupted},
    injected, order,
    park::{Parked, Suspend},
    poll_budget::{PollBudget, YieldNow},
    serve_guard::ServeGuard,
};
use crate::{
    actor::Actor,
    context::Context,
    dead_letter::DeadLetterReason,
    envelope::{Envelope, MessageContext},
    exit::ExitReason,
    mailbox::MessageHeader,
    watchdog::Watch,
};

/// An instance and its surroundings.
pub(super) struct Instance<'a, A: Actor> {
    pub(super) actor: &'a mut A,
    pub(super) cx: Context<A>,
}

/// Handles messages until something ends it. `None`: it [rests](super::address), and goes on with the next call.
#[expect(
    clippy::manual_async_fn,
    reason = "an async function keeps room for its arguments twice"
)]
pub(super) fn serve<'t, A: Actor, W: Watch>(
    serving: &'t mut ServeGuard<'_, A::Msg, W>,
    instance: &'t mut Instance<'_, A>,
) -> impl Future<Output = Result<Option<ExitReason>, Interrupted<A::Error>>> + Send + 't {
    async move {
        let mut budget = PollBudget::first(serving.messages_per_poll_max());
        loop {
            let parked = match take_next(serving, &mut instance.cx) {
                Next::Handle => {
                    budget.begin_message();
                    handle(serving, instance).await?;
                    instance.cx.settle_message();
                    instance.cx.in_handler = None;
                    // Whoever has one message at a time does not look for a second one first.
                    match budget.expects_no_more() && serving.cell.core.orders() == 0 {
                        true => serving.park(),
                        false => Parked::No,
                    }
                }
                // In a box, because it is rare, and whatever is awaited here is room in every actor at work.
                Next::Replay => {
                    budget.begin_message();
                    Box::pin(replay(serving, instance)).await?;
                    instance.cx.settle_message();
                    instance.cx.in_handler = None;
                    Parked::No
                }
                Next::Inject => {
                    budget.begin_message();
                    Box::pin(injected::handle(serving, instance)).await?;
                    instance.cx.settle_message();
                    instance.cx.in_handler = None;
                    Parked::No
                }
                // Discarding takes time as well, so it counts.
                Next::PassOver => {
                    budget.begin_message();
                    Parked::No
                }
                Next::Park if budget.expects_more() => {
                    serving.consumer.publish();
                    YieldNow::default().await;
                    budget = budget.next();
                    continue;
                }
                Next::Park => match serving.park() {
                    Parked::No => {
                        budget = budget.next();
                        continue;
                    }
                    parked => parked,
                },
                Next::End => return Ok(Some(serving.ordered_exit())),
            };
            match parked {
                Parked::No if budget.is_spent() => {
                    if budget.was_slow() {
                        serving.consumer.publish();
                    }
                    YieldNow::default().await;
                    budget = budget.next_of_many();
                }
                Parked::No => {}
                Parked::WithMemory => {
                    Suspend::default().await;
                    serving.unpark();
                    budget = budget.next();
                }
                Parked::WithoutMemory => {
                    // Here, under guard: a context can hold what is the user's.
                    (instance.cx.message, serving.inherited) = (None, None);
                    return Ok(None);
                }
            }
        }
    }
}

/// What to do next.
enum Next {
    /// The message that lies ready in the queue.
    Handle,
    /// What was unstashed.
    Replay,
    /// The next message, once the injector has said what goes wrong with it.
    Inject,
    /// Nothing: there was a message that is not to be handled.
    PassOver,
    Park,
    End,
}

/// Orders first, then the queue.
///
/// A message is looked at where it lies, and moved once: from its slot into the future of its handler.
#[inline(always)]
fn take_next<A: Actor, W: Watch>(
    serving: &mut ServeGuard<'_, A::Msg, W>,
    cx: &mut Context<A>,
) -> Next {
    let cell = serving.cell;
    let orders = cell.core.orders();
    const RARE: u32 = order::STOP | order::SHUTDOWN | order::REPLAY | order::FAIL | order::INJECT;
    if orders & RARE != 0
        && let Some(next) = next_by_order(cell, orders)
    {
        return next;
    }
    let ServeGuard {
        consumer,
        inherited,
        ..
    } = serving;
    let looked = consumer.look(|envelope| {
        let is_question = envelope.header.is_hint();
        if !envelope.header.is_empty() && !is_question {
            admit(cell, cx, inherited, &mut envelope.header)?;
        } else if cx.message.is_some() {
            cold_path();
            // Most messages have none, and nor had the one before: then nothing is to be stored.
            cx.message = None;
            *inherited = None;
        }
        begin(cell, cx, &envelope.message);
        Ok(is_question)
    });
    match looked {
        Some(Ok(is_question)) => {
            // Questions come in crowds.
            if is_question {
                consumer.look_ahead(|envelope| envelope.header.prefetch());
            }
            Next::Handle
        }
        Some(Err(reason)) => serving.pass_over(reason),
        None if orders & order::REPLAY != 0 => Next::Replay,
        None if orders & order::DRAIN != 0 && is_drained(cell) => Next::End,
        None => Next::Park,
    }
}

/// Nothing is queued, and nothing is under way that would have to be handled.
#[cold]
fn is_drained<M>(cell: &Cell<M>) -> bool {
    cell.queue.is_empty() && cell.core.running_tasks().is_none()
}

/// What the orders say; `None`: to go on.
#[cold]
fn next_by_order<M: Send + 'static>(cell: &Cell<M>, orders: u32) -> Option<Next> {
    let core = &cell.core;
    if orders & order::FAIL != 0 {
        if core.is_to_fail() {
            return Some(Next::End);
        }
        core.take_orders(order::FAIL); // it came too late for the incarnation that was meant
    }
    if orders & (order::STOP | order::SHUTDOWN) != 0 && orders & order::DRAIN == 0 {
        Some(Next::End)
    } else if orders & order::REPLAY != 0 && !cell.is_turn_of_mailbox() {
        Some(Next::Replay)
    } else if orders & order::INJECT != 0 {
        // Not by way of the queue: a message that comes just now is not to slip through.
        Some(match cell.queue.is_empty() {
            false => Next::Inject,
            true if orders & order::REPLAY != 0 => Next::Replay,
            true if orders & order::DRAIN != 0 && is_drained(cell) => Next::End,
            true => Next::Park,
        })
    } else {
        None
    }
}

/// Takes the context of a message that is still to be handled, and puts it where the handler finds it. Else: why it is not.
#[cold]
pub(super) fn admit<A: Actor>(
    cell: &Cell<A::Msg>,
    cx: &mut Context<A>,
    inherited: &mut Option<Arc<MessageContext>>,
    header: &mut MessageHeader<MessageContext>,
) -> Result<(), DeadLetterReason> {
    let incarnation = cell.core.incarnation();
    if let Some(reason) = header
        .get()
        .and_then(|context| not_to_be_handled(context, incarnation))
    {
        return Err(reason);
    }
    // If it has a slot, that is free for the next one from here on. Nothing else travels with most of those.
    let context = header.take().and_then(MessageContext::without_reservation);
    *inherited = context.as_ref().map(MessageContext::inherited_context);
    cx.message = context;
    Ok(())
}

/// The handler of this message is next.
#[inline(always)]
pub(super) fn begin<A: Actor>(cell: &Cell<A::Msg>, cx: &mut Context<A>, message: &A::Msg) {
    cell.core.begin_handling();
    cx.in_handler = Some(A::label(message));
}

/// The future of the handler of the message that was looked at, with its surroundings.
#[inline(always)]
fn handle<'t, A: Actor, W: Watch>(
    serving: &'t mut ServeGuard<'_, A::Msg, W>,
    instance: &'t mut Instance<'_, A>,
) -> impl Future<Output = Result<(), Interrupted<A::Error>>> + Send + 't {
    serving.watch.begin(instance.cx.in_handler);
    let Envelope { message, header } = serving.consumer.take();
    debug_assert!(
        header.get().is_none(),
        "a handler's context is in its `Context`"
    );
    // Spares the run loop a destructor.
    std::mem::forget(header);
    Handling {
        handler: instance.actor.handle(message, &mut instance.cx),
        serving,
    }
}

/// Handles the next of the messages that were unstashed.
async fn replay<A: Actor, W: Watch>(
    serving: &mut ServeGuard<'_, A::Msg, W>,
    instance: &mut Instance<'_, A>,
) -> Result<(), Interrupted<A::Error>> {
    let cell = serving.cell;
    let Instance { actor, cx } = instance;
    cx.message = None;
    serving.inherited = None;
    let Some(mut envelope) = cell.next_replayed() else {
        return Ok(());
    };
    if let Err(reason) = admit(cell, cx, &mut serving.inherited, &mut envelope.header) {
        cell.discard(envelope, reason);
        return Ok(());
    }
    begin(cell, cx, &envelope.message);
    serving.watch.begin(cx.in_handler);
    let handler = actor.handle(envelope.message, cx);
    Handling { handler, serving }.await
}

impl<M: Send + 'static, W: Watch> ServeGuard<'_, M, W> {
    /// Discards the message that was looked at.
    #[cold]
    fn pass_over(&mut self, reason: DeadLetterReason) -> Next {
        if let Some(envelope) = self.consumer.pop() {
            self.cell.discard(envelope, reason);
        }
        Next::PassOver
    }

    /// Why it ends, if a stop is ordered and nothing that would come before it.
    #[inline]
    pub(super) fn plain_stop(&self) -> Option<ExitReason> {
        match self.cell.core.orders() {
            order::STOP => Some(ExitReason::Normal),
            order::SHUTDOWN => Some(ExitReason::Shutdown),
            _ => None,
        }
    }

    fn ordered_exit(&self) -> ExitReason {
        if let Some(failure) = self.cell.core.take_failure() {
            ExitReason::Failed(failure)
        } else if self.cell.core.orders() & order::SHUTDOWN != 0 {
            ExitReason::Shutdown
        } else {
            ExitReason::Normal
        }
    }
}

/// Why a message is passed over when its turn comes, if it is.
fn not_to_be_handled(context: &MessageContext, incarnation: u64) -> Option<DeadLetterReason> {
    if let Some(reservation) = &context.reservation
        && (reservation.0.incarnation() != incarnation || reservation.0.is_void())
    {
        return Some(DeadLetterReason::Stale);
    }
    if context.discard_reason.is_some() {
        return context.discard_reason;
    }
    match context.deadline() {
        Some(deadline) if deadline <= tokio::time::Instant::now() => {
            Some(DeadLetterReason::Expired)
        }
        _ => None,
    }
}
