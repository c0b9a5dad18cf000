//! The message loop. It checks for control requests, then for messages, and then parks.
//!
//! The `poll_budget` limits the duration of each poll, so that a busy actor does not starve the
//! other tasks of its worker.

use std::{future::Future, sync::Arc};

use super::{
    Cell, Core, command, finish,
    handling::{Handling, Interrupted},
    injected,
    lifecycle::{self, Lifecycle, Phase},
    park::{Parked, Suspend},
    poll_budget::{PollBudget, YieldNow},
    recycling,
    serve_guard::ServeGuard,
};
use crate::{
    actor::{Actor, context::Context, watchdog::Watch},
    base::dead_letter_reason::DeadLetterReason,
    failure::exit::ExitReason,
    mailbox::MessageHeader,
    message::envelope::{Envelope, MessageContext},
};

/// The longest chain of tasks that an actor completes before a restart. An actor that polls, or that
/// retries an ask to the failed sibling, would otherwise hold up its group until it is killed.
const TASK_ROUNDS_MAX: usize = 16;

/// An actor instance and its context.
pub(super) struct Instance<'a, A: Actor> {
    pub(super) actor: &'a mut A,
    pub(super) cx: Context<A>,
}

/// Handles messages until the incarnation ends. Returns `None` if the run loop
/// [rests](super::address), in which case the next call resumes it.
#[expect(
    clippy::manual_async_fn,
    reason = "an async function stores its arguments twice"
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
                    // An actor that receives one message at a time parks without first checking for
                    // a second one, and so does an actor that has handled the message of a timer.
                    let expects_no_more = budget.expects_no_more() || instance.cx.has_ticked;
                    if expects_no_more && serving.cell.core.commands() == 0 {
                        serving.park(std::mem::take(&mut instance.cx.has_ticked))
                    } else {
                        Parked::No
                    }
                }

                // Boxed because it is rare, and every future awaited here enlarges the run loop of
                // every active actor.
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
                Next::Pause => {
                    serving.cell.core.end_handling();
                    serving.consumer.publish();
                    Box::pin(recycling::pause(&serving.cell.core)).await;
                    budget = budget.next();
                    continue;
                }

                Next::AwaitKill => {
                    YieldNow::default().await;
                    continue;
                }

                // Discarding takes time as well, so it counts.
                Next::PassOver => {
                    budget.begin_message();
                    Parked::No
                }

                // Senders on this worker run during the yield, so their messages arrive as one
                // batch.
                Next::Park if budget.expects_more() => {
                    serving.cell.core.end_handling();
                    serving.consumer.publish();
                    YieldNow::default().await;
                    budget = budget.next();
                    continue;
                }
                Next::Park => match serving.park(std::mem::take(&mut instance.cx.has_ticked)) {
                    Parked::No => {
                        budget = budget.next();
                        continue;
                    }
                    parked => parked,
                },
                Next::End => {
                    if serving.cell.core.commands() & command::FINISH_TASKS != 0 {
                        Box::pin(finish_tasks(serving, instance)).await?;
                    }
                    return Ok(Some(serving.requested_exit()));
                }
            };

            // A busy actor yields when its budget is spent, and a parked one waits for its wake-up.
            match parked {
                Parked::No if budget.spend() => {
                    // Free capacity is published to senders in batches. A slow actor would take
                    // long to complete one, so it publishes before each yield. Messages in reserved
                    // slots could keep a batch from ever being complete.
                    if std::mem::take(&mut instance.cx.has_taken_reserved) || budget.was_slow() {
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
                    // The mailbox holds no memory, so the run loop rests and frees its own too. The
                    // contexts are dropped here, inside the guard, because they can hold user
                    // values.
                    instance.cx.message = None;
                    serving.inherited = None;
                    return Ok(None);
                }
            }
        }
    }
}

/// What to do next.
enum Next {
    /// Handle the message that is ready in the queue.
    Handle,
    /// Handle an unstashed message.
    Replay,
    /// Pass the next message through the fault injector.
    Inject,
    /// Do nothing, because a message was discarded instead of handled.
    PassOver,
    /// Wait for the tasks before the instance is replaced.
    Pause,
    /// Yield without taking another message. The guard executes the kill at the next poll.
    AwaitKill,
    Park,
    End,
}

/// Selects the next action. Control requests take precedence over messages.
///
/// A message is inspected in place and moved only once, from its slot into its handler's future.
#[inline(always)]
fn take_next<A: Actor, W: Watch>(
    serving: &mut ServeGuard<'_, A::Msg, W>,
    cx: &mut Context<A>,
) -> Next {
    let cell = serving.cell;
    let commands = cell.core.commands();
    const RARE: u32 = lifecycle::WANT_BITS
        | command::KILL
        | command::REPLAY
        | command::FAIL
        | command::INJECT
        | command::BEQUEATH;
    if commands & RARE != 0 {
        if let Some(next) = next_by_command(serving.shared, commands) {
            return next;
        }
        if commands & command::BEQUEATH != 0 {
            return serving.bequeath_next(commands);
        }
    }

    let ServeGuard {
        consumer,
        inherited,
        ..
    } = serving;
    let inspected = consumer.look(|envelope| {
        // Only an ask without a context has a hint, which holds addresses to prefetch.
        let is_plain_ask = envelope.header.is_hint();
        cx.is_request = is_plain_ask;
        if !envelope.header.is_empty() && !is_plain_ask {
            admit(cell, cx, inherited, &mut envelope.header)?;
        } else if cx.message.is_some() {
            std::hint::cold_path();
            // Usually neither this message nor the previous one has a context, and these stores are
            // skipped.
            cx.message = None;
            *inherited = None;
        }
        begin(cell, cx, &envelope.message);
        Ok(is_plain_ask)
    });

    match inspected {
        Some(Ok(is_plain_ask)) => {
            // Asks tend to arrive in batches.
            if is_plain_ask {
                consumer.look_ahead(|envelope| envelope.header.prefetch());
            }
            Next::Handle
        }
        Some(Err(reason)) => serving.pass_over(reason),
        None if commands == 0 => Next::Park,
        None => next_without_message(serving.shared, commands),
    }
}

/// Returns the action of an actor whose queue has no message ready.
#[cold]
fn next_without_message<M: Send + 'static>(cell: &Arc<Cell<M>>, commands: u32) -> Next {
    // `next_by_command` may have given the mailbox a turn before the replayed messages.
    if commands & command::REPLAY != 0 {
        return Next::Replay;
    }
    let may_finish = commands & (lifecycle::WANT_BITS | command::FINISH) != 0;
    if may_finish && finish::ends_loop(cell.clone()) {
        Next::End
    } else {
        Next::Park
    }
}

/// Returns the action that the control requests demand, or `None` to continue with the queue.
#[cold]
fn next_by_command<M: Send + 'static>(cell: &Arc<Cell<M>>, commands: u32) -> Option<Next> {
    let core = &cell.core;
    if commands & command::KILL != 0 {
        return Some(Next::AwaitKill);
    }
    if commands & command::FAIL != 0 {
        if core.is_to_fail() {
            return Some(Next::End);
        }
        core.take_commands(command::FAIL); // meant for an earlier incarnation
    }
    let lifecycle = Lifecycle::from_bits(commands);
    if lifecycle.stops() {
        return Some(Next::End);
    }
    if lifecycle.recycles() {
        match recycling::next_step(core) {
            recycling::Step::End => return Some(Next::End),
            recycling::Step::Pause => return Some(Next::Pause),
            recycling::Step::Serve => {}
        }
    }

    if commands & command::REPLAY != 0 && !cell.is_turn_of_mailbox() {
        Some(Next::Replay)
    } else if commands & command::INJECT != 0 {
        // Decide here, so that a message that arrives now cannot bypass the injector.
        Some(if cell.queue.is_empty() {
            next_without_message(cell, commands)
        } else {
            Next::Inject
        })
    } else {
        None
    }
}

/// Moves a message's context to where the handler reads it. Returns the dead letter reason if the
/// message must not be handled.
#[cold]
pub(super) fn admit<A: Actor>(
    cell: &Cell<A::Msg>,
    cx: &mut Context<A>,
    inherited: &mut Option<Arc<MessageContext>>,
    header: &mut MessageHeader<MessageContext>,
) -> Result<(), DeadLetterReason> {
    if let Some(reason) = header
        .get()
        .and_then(|context| not_to_be_handled(context, &cell.core))
    {
        return Err(reason);
    }
    cx.is_request = header.is_request();
    let reservation = header
        .get()
        .and_then(|context| context.reservation.as_ref());
    if reservation.is_some() {
        cx.has_taken_reserved = true;
        cell.core.note_extra_handler();
    }
    cx.has_ticked |= reservation.is_some_and(|reservation| reservation.0.is_of_timer());
    // Release any reserved slot for the next message. Most messages with a reservation have no
    // other metadata.
    let context = header.take().and_then(MessageContext::without_reservation);
    *inherited = context.as_ref().and_then(MessageContext::inherited_context);
    cx.message = context;
    Ok(())
}

/// Records that this message is about to be handled.
#[inline(always)]
pub(super) fn begin<A: Actor>(cell: &Cell<A::Msg>, cx: &mut Context<A>, message: &A::Msg) {
    cell.core.begin_handling();
    cx.in_handler = Some(A::label(message));
}

/// Dequeues the inspected message and returns the future of its handler.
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
    // Avoids a destructor call in the run loop.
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

/// Handles the results of the actor's tasks, and leaves all other messages to the next incarnation.
async fn finish_tasks<A: Actor, W: Watch>(
    serving: &mut ServeGuard<'_, A::Msg, W>,
    instance: &mut Instance<'_, A>,
) -> Result<(), Interrupted<A::Error>> {
    let cell = serving.shared;

    // The first round does not wait, so that a slow task does not hold up the present results.
    for round in 0..=TASK_ROUNDS_MAX {
        if round > 0
            && let Some(tasks) = cell.core.running_tasks()
        {
            serving.consumer.publish();
            tasks.wait_below(1, cell.clone()).await;
        }

        for _ in 0..cell.put_task_results_first() {
            if cell.core.is_to_fail() {
                return Ok(());
            }
            replay(serving, instance).await?;
            instance.cx.settle_message();
            instance.cx.in_handler = None;
        }
    }
    Ok(())
}

impl<M: Send + 'static, W: Watch> ServeGuard<'_, M, W> {
    /// Discards the inspected message.
    #[cold]
    fn pass_over(&mut self, reason: DeadLetterReason) -> Next {
        if let Some(envelope) = self.consumer.pop() {
            self.cell.discard(envelope, reason);
        }
        Next::PassOver
    }

    /// Offers the next message of the queue to the heir. The actor handles it if that declines.
    #[cold]
    fn bequeath_next(&mut self, commands: u32) -> Next {
        let Some(envelope) = self.consumer.pop() else {
            return next_without_message(self.shared, commands);
        };
        if let Some(declined) = self.cell.offer_to_heir(envelope, false) {
            self.cell.replay(declined);
        }
        Next::PassOver
    }

    /// Returns the exit reason if a stop is the only pending request.
    #[inline]
    pub(super) fn plain_stop(&self) -> Option<ExitReason> {
        let commands = self.cell.core.commands();
        let lifecycle = Lifecycle::from_bits(commands);
        (commands & !lifecycle::BITS == 0 && lifecycle.stops()).then(|| reason_of(lifecycle))
    }

    fn requested_exit(&self) -> ExitReason {
        let lifecycle = self.cell.core.lifecycle();
        match self.cell.core.take_failure() {
            Some(failure) => ExitReason::Failed(failure),
            None if lifecycle.phase == Phase::Replacing => ExitReason::Shutdown,
            None => reason_of(lifecycle),
        }
    }
}

/// Returns the reason of a requested exit.
#[inline]
pub(super) fn reason_of(lifecycle: Lifecycle) -> ExitReason {
    if lifecycle.is_shutdown {
        ExitReason::Shutdown
    } else {
        ExitReason::Normal
    }
}

/// Returns the reason to discard a dequeued message, or `None` if it should be handled.
fn not_to_be_handled(context: &MessageContext, core: &Core) -> Option<DeadLetterReason> {
    if let Some(reservation) = &context.reservation
        && (reservation.0.incarnation() != core.incarnation()
            || reservation.0.is_void(core.handled()))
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
