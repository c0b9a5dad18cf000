//! The lifecycle of an address: a sequence of incarnations.
//!
//! [`run`] waits for a control request. START runs one incarnation to its exit and reports it, and
//! RETIRE ends the address. An incarnation is created by its [`Starter`], and handles messages
//! until a request, a failure, a panic or a kill ends it. Its exit is reported only after it has
//! been cleaned up and dropped, so incarnations never overlap. After [recycling](super::recycling),
//! the next one follows without a report or a START.

use std::{
    future::{Future, poll_fn},
    sync::Arc,
    task::Poll,
};

use super::{
    Cell, Core, TaskResults,
    address::{Address, Phase},
    finish::is_drained,
    guarded::{Ended, Guarded, probed},
    handling::Interrupted,
    lifecycle::{self, Input},
    poll_budget::{POLL_TIME_MAX_US, micros_between, micros_now},
    serve::{Instance, reason_of, serve},
    serve_guard::{Command, ServeGuard},
    starter::Starter,
};
use crate::{
    actor::deadlock::Target,
    actor::{
        Actor,
        context::{Context, Init},
        host::{Life, RecyclingStep},
        reference::ActorRef,
        tasks::Tasks,
        watchdog::Watch,
    },
    failure::{
        Failure,
        exit::ExitReason,
        panics::{Owner, contain},
    },
    message::{error::AskError, scope, suspect::Suspect},
};

/// Serves an address until it ends or [rests](super::address), as its [`Phase`] then shows. After a
/// rest, the next call resumes it.
///
/// The future owns the address, so that the task does not need to be self-referential.
pub(super) async fn run<A, S, W>(mut address: Box<Address<A, S, W>>) -> Box<Address<A, S, W>>
where
    A: Actor,
    S: Starter<A>,
    W: Watch,
{
    let Address {
        cell,
        actor,
        starter,
        watch,
        phase,
    } = &mut *address;
    let cell = &*cell;

    'serving: {
        let mut serving = ServeGuard::begin(cell, watch);
        let mut restarts_since_us = None;

        // If the phase is still `Running`, an earlier call has rested in the middle of an
        // incarnation. That incarnation resumes without a START.
        let mut entry = match phase {
            Phase::Running => Entry::Resume,
            Phase::Between | Phase::Over => Entry::Start,
        };
        'lives: loop {
            if entry == Entry::Resume {
                serving.unpark();
            } else if entry == Entry::Start {
                // This never suspends. `poll_fn` only provides the waker.
                match poll_fn(|cx| Poll::Ready(serving.next_command(cx.waker()))).await {
                    Some(Command::Start) => {}
                    Some(Command::Release) => {
                        release_factory(&cell.core, &mut || starter.release());
                        continue;
                    }
                    Some(Command::Retire) => break 'lives,
                    // The run loop rests. `next_command` has registered the waker for the next
                    // request.
                    None => break 'serving,
                }
            }

            *phase = Phase::Running;
            let life = match incarnation(&mut serving, actor, starter, entry).await {
                Outcome::Ended(life) => life,
                Outcome::Replaced => {
                    serving.discard_stale();
                    entry = Entry::Replace;
                    continue;
                }
                Outcome::Rests => break 'serving,
                // The watchdog has given the address to another run loop, so this one must not end
                // it.
                Outcome::GivenUp => {
                    *phase = Phase::Over;
                    serving.watch.returned();
                    break 'serving;
                }
            };
            *phase = Phase::Between;
            entry = Entry::Start;
            cell.core.note_exit();
            if !cell.queue.is_empty() {
                serving.discard_stale();
            }

            // The exit is reported after the tasks have ended, so that incarnations never overlap.
            if let Some(tasks) = cell.core.running_tasks() {
                // The tasks were cancelled with the incarnation, and end at their next await.
                // Blocking work continues, and may be waiting for capacity in this mailbox.
                Box::pin(probed(cell, tasks.wait_below(1, cell.clone()))).await;
            }
            // An address without an observer has only one incarnation.
            if !cell.core.report_at_rest(life) {
                break 'lives;
            }

            // The next incarnation may start and exit within this same poll. Limit how long that
            // can repeat, and always yield if a task scheduler is installed.
            let now_us = micros_now();
            let since_us = *restarts_since_us.get_or_insert(now_us);
            let is_spent = micros_between(since_us, now_us) >= POLL_TIME_MAX_US;
            if is_spent || cell.core.system.has_task_scheduler() {
                restarts_since_us = None;
                tokio::task::yield_now().await;
            }
        }

        *phase = Phase::Over;
        // Drop an instance that was created in advance and never started.
        drop_actor(&cell.core, actor.take(), ExitReason::Killed);
        let has_unreported_exit = false;
        serving.end(has_unreported_exit);
    }
    address
}

/// Drops a factory. Its destructor is the user's code.
#[cold]
fn release_factory(core: &Core, release: &mut dyn FnMut()) {
    if let Err(panic) = contain(release) {
        core.path().blame(panic);
    }
}

/// The reason why `incarnation` is called.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Entry {
    Start,
    /// The last instance has been recycled.
    Replace,
    Resume,
}

/// The reason why `incarnation` returned.
enum Outcome {
    Ended(Life),
    /// The instance has been dropped for recycling.
    Replaced,
    Rests,
    /// The watchdog has given the address to another run loop.
    GivenUp,
}

/// Runs one incarnation, from its start or after a rest. The instance is stored in `slot`, which
/// already holds one after a rest, or if it was created in advance.
#[expect(
    clippy::manual_async_fn,
    reason = "an async function stores its arguments twice"
)]
fn incarnation<'t, A, S, W>(
    serving: &'t mut ServeGuard<'_, A::Msg, W>,
    slot: &'t mut Option<A>,
    starter: &'t mut S,
    entry: Entry,
) -> impl Future<Output = Outcome> + Send + 't
where
    A: Actor,
    S: Starter<A>,
    W: Watch,
{
    async move {
        let cell = serving.cell;
        let shared = serving.shared;
        match entry {
            Entry::Start => {
                cell.core.begin_incarnation();
                cell.open();
            }
            Entry::Replace => begin_successor(&cell.core),
            Entry::Resume => {}
        }

        // The factory is guarded like a handler, because it can panic or be killed too.
        let actor = match slot {
            Some(actor) => actor,
            None => {
                let making = async {
                    let myself = ActorRef {
                        cell: shared.clone(),
                    };
                    starter.start(Init { myself }).await
                };
                match made::<A>(cell, Guarded::new(cell, making).await) {
                    Ok(actor) => slot.insert(actor),
                    Err(life) => return Outcome::Ended(life),
                }
            }
        };

        let cx = Context::new(shared.clone());
        let mut instance = Instance { actor, cx };
        if entry != Entry::Resume {
            let Instance { actor, cx } = &mut instance;
            let started = Guarded::new(cell, async { actor.started(cx).await }).await;
            if let Err(reason) = started.into_result(failed::<A>) {
                let reason = drop_actor(&cell.core, slot.take(), reason);
                return Outcome::Ended(start_failed(cell, reason));
            }
            serving.report_start();
        }

        // An actor that is woken from a rest only to stop skips the message loop.
        let ended = match serving.plain_stop() {
            Some(reason) => Ended::Returned(Ok(Some(reason))),
            None => Guarded::new(cell, serve(serving, &mut instance)).await,
        };

        // An interrupted handler leaves its context behind, and the guard outlives the incarnation.
        serving.inherited = None;

        // After a kill or a panic the state cannot be trusted, so those exits skip `stopped`.
        let mut reason = match ended {
            Ended::Returned(Ok(None)) => return Outcome::Rests,
            // The cleanup is not part of the last message's request.
            Ended::Returned(Ok(Some(reason))) => {
                instance.cx.message = None;
                reason
            }
            Ended::Returned(Err(Interrupted::Failed(error))) => {
                cell.core.explain(failed::<A>(error))
            }
            // `Handling` began the interruption, and the guard has settled the dropped replies as a
            // crash. The interruption ends here, so that it does not apply to `stopped`.
            Ended::Returned(Err(Interrupted::Overran(error))) => {
                scope::end_interruption();
                ExitReason::Failed(Failure::passed_on(error))
            }
            Ended::Returned(Err(Interrupted::GivenUp)) => return given_up(cell, slot),
            Ended::Killed => {
                // The watchdog must not wait for the killed handler.
                // `recover` fails if the watchdog has abandoned this run loop in the meantime.
                return if serving.recover() {
                    exited(instance.cx, slot, ExitReason::Killed)
                } else {
                    given_up(cell, slot)
                };
            }
            Ended::Panicked(panic) => {
                return if serving.recover() {
                    exited(instance.cx, slot, ExitReason::Panicked(panic))
                } else {
                    given_up(cell, slot)
                };
            }
        };

        let has_finished_work = reason.is_orderly();
        if !has_finished_work {
            cell.core.apply(Input::Fail);
        }
        cell.core.report_stopping();

        // An orderly exit waits for the tasks before the cleanup, and then for those that the cleanup
        // has started. Any of them may still turn it into a failure.
        let Instance { actor, cx } = &mut instance;
        let stopping = async {
            if reason.is_orderly()
                && let Some(tasks) = cell.core.running_tasks()
                && let Some(failure) = Box::pin(finish(cx.cell.clone(), tasks)).await
            {
                reason = ExitReason::Failed(failure);
            }

            actor.stopped(&reason, cx).await;

            if reason.is_orderly() {
                let failure = match cell.core.running_tasks() {
                    Some(tasks) => Box::pin(finish(cx.cell.clone(), tasks)).await,
                    None => cell.core.take_failure(),
                };
                if let Some(failure) = failure {
                    reason = ExitReason::Failed(failure);
                }
            }
        };
        match Guarded::new(cell, stopping).await {
            Ended::Returned(()) => {}
            Ended::Killed => reason = ExitReason::Killed,
            Ended::Panicked(panic) => reason = ExitReason::Panicked(panic),
        }

        // A request that has arrived during the cleanup of a recycling makes that an ordinary exit.
        // Only a drain that has work left needs the new instance.
        let lifecycle = cell.core.lifecycle();
        if lifecycle.phase == lifecycle::Phase::Replacing {
            let ends = lifecycle.stops() || (is_drained(cell) && !cell.has_stashed());
            if !reason.is_orderly() {
                return exited(instance.cx, slot, reason);
            } else if !ends {
                return replaced(instance.cx, slot);
            }
            reason = reason_of(cell.core.lifecycle());
        }

        // A cleanup that fails does not repeat the drain, or the restarts would never end.
        if has_finished_work && lifecycle.drains() {
            cell.core.apply(Input::Fulfill);
        }
        exited(instance.cx, slot, reason)
    }
}

/// Drops an instance that is recycled. Its successor inherits the results of its tasks.
#[cold]
fn replaced<A: Actor>(cx: Context<A>, kept: &mut Option<A>) -> Outcome {
    let core = &cx.cell.core;
    let reason = drop_actor(core, kept.take(), ExitReason::Shutdown);
    if !reason.is_orderly() {
        return exited(cx, kept, reason);
    }

    core.set_last_exit(core.incarnation(), reason);
    cx.cell.settle_stash(TaskResults::Keep);
    Outcome::Replaced
}

#[cold]
fn begin_successor(core: &Core) {
    let restart_follows = true;
    core.tell_down(restart_follows);
    core.begin_incarnation();
    core.apply(Input::Replaced);
    core.report_recycling(RecyclingStep::Replaced);
}

/// Returns the instance that a starter created, or the event to report if there is none.
fn made<A: Actor>(
    cell: &Cell<A::Msg>,
    ended: Ended<Result<Option<A>, A::Error>>,
) -> Result<A, Life> {
    match ended.into_result(failed::<A>) {
        Ok(Some(actor)) => Ok(actor),
        Ok(None) => Err(ignored(cell)),
        Err(reason) => Err(start_failed(cell, reason)),
    }
}

/// Waits for the tasks of an incarnation that is stopping normally. One of them may still fail it.
async fn finish(actor: Arc<dyn Target>, tasks: Arc<Tasks>) -> Option<Failure> {
    let core = actor.core();
    let ended = tasks.wait_below(1, actor.clone());
    match core.time_for_tasks() {
        None => ended.await,
        Some(time) => {
            if tokio::time::timeout(time, ended).await.is_err() {
                tracing::warn!(
                    path = %core.path(),
                    "cancelled the tasks of a stopping actor after {time:?}; cancel them before the stop, or raise its shutdown time"
                );
                core.end_resources();
            }
        }
    }
    core.take_failure()
}

/// Returns the event for a starter that returned no instance: a failed start if a failure was
/// requested, and otherwise an ignored one.
fn ignored<M>(cell: &Cell<M>) -> Life {
    match cell.core.take_failure() {
        Some(failure) => start_failed(cell, ExitReason::Failed(failure)),
        None => Life::Ignored {
            incarnation: cell.core.incarnation(),
        },
    }
}

fn start_failed<M>(cell: &Cell<M>, reason: ExitReason) -> Life {
    let incarnation = cell.core.incarnation();
    cell.core.set_last_exit(incarnation, reason.clone());
    Life::StartFailed {
        incarnation,
        reason,
    }
}

/// Drops the instance of an abandoned incarnation whose handler has finally returned.
fn given_up<A: Actor>(cell: &Cell<A::Msg>, kept: &mut Option<A>) -> Outcome {
    scope::end_interruption();
    drop_actor(&cell.core, kept.take(), ExitReason::Hung);
    tracing::info!(path = %cell.core.path(), "an abandoned handler has returned; its state has been dropped");
    Outcome::GivenUp
}

/// Drops the instance and returns its exit.
fn exited<A: Actor>(mut cx: Context<A>, kept: &mut Option<A>, reason: ExitReason) -> Outcome {
    let core = &cx.cell.core;
    core.no_longer_runs();

    // If the handler has returned, the receipt is already settled and this has no effect.
    if let Some(context) = &cx.message {
        context.settle(false);
    }
    let suspect = cx.in_handler.map(|label| Suspect {
        sequence: core.handled(),
        label,
        context: cx.message.take(),
    });
    let reason = match drop_actor(core, kept.take(), reason) {
        // The exit is kept for long, so a reply in the error of a handler would keep its asker waiting.
        ExitReason::Failed(failure) if suspect.is_some() => {
            ExitReason::Failed(without_reply(failure))
        }
        reason => reason,
    };
    let incarnation = core.incarnation();
    core.set_last_exit(incarnation, reason.clone());

    // After any other exit, the program has asked for the stop, or the failure is reported.
    cx.cell.settle_stash(match reason {
        ExitReason::Shutdown => TaskResults::Report,
        _ => TaskResults::Discard,
    });
    Outcome::Ended(Life::Exited {
        incarnation,
        reason,
        suspect,
    })
}

/// Drops the user's state; its destructor may panic.
pub(super) fn drop_actor<A>(core: &Core, actor: A, reason: ExitReason) -> ExitReason {
    match contain(|| drop(actor)) {
        Ok(()) => reason,
        Err(panic) if reason.is_orderly() => ExitReason::Panicked(panic),
        // The original exit reason takes precedence over a panic in the destructor.
        Err(panic) => {
            core.path().blame(panic);
            reason
        }
    }
}

#[cold]
fn without_reply(failure: Failure) -> Failure {
    scope::discarding(AskError::CrashedWhileHandling, || failure.without_reply())
}

fn failed<A: Actor>(error: A::Error) -> ExitReason {
    // The conversion may be the user's code.
    contain(|| Failure::passed_on(error)).map_or_else(ExitReason::Panicked, ExitReason::Failed)
}
