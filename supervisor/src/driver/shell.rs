//! The driver of one supervisor. It passes events to the state machine and executes its commands.
//!
//! Rules:
//!
//! - A running supervisor is one tokio task ([`spawn`]). The task starts and ends the incarnation,
//!   and waits for the [inbox](crate::driver::inbox) and for timers.
//! - Any holder of the [core](crate::driver::core)'s lock may pass events to the machine. Besides
//!   the task, two callers do. An actor's run loop reports inline while it is idle, and a task
//!   child at its exit ([`handle_inline`]), so a crash and the restart need no task switch. A caller
//!   that starts or spawns a child avoids a task switch in the same way. Both do so only if the lock
//!   is free and the inbox is empty, so all messages are handled in a single order.
//! - A stop of many children takes many turns, between which the task yields. No message is handled
//!   until all commands of the previous one have been executed.
//! - The inbox is unbounded. It needs no bound, because a child has at most two events in flight
//!   and a caller has one call.
//! - Commands are sent to children with the core locked. They only wake tasks, so any response goes
//!   to the inbox and does not re-enter the core. Locks are always taken from parent to child.
//! - The values of users are dropped after the core is unlocked, and their panics are reported
//!   against their child. If the supervisor itself panics, it kills its children and exits.
//! - The children of a subtree outlive its incarnations. A restarted supervisor's children keep
//!   their addresses, so references into the subtree stay valid.
//!
//! Without inline handling, a crash would wake the supervisor's task, which would then wake the
//! actor's task again. With two worker threads that also wakes the other thread, which takes longer
//! than the panic itself. As a side effect of inline handling, an actor on another dispatcher is
//! restarted even while its supervisor's runtime is blocked.

use std::sync::{Arc, Weak};

use tokio::runtime::Handle;
use tokio::task::coop::consume_budget;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::ExitReason;
use treewarden_runtime::plumbing::{YieldNow, contain, merge_freed_blocks};

use super::core::{End, Message};
use super::{StopCause, SupervisorCell};

/// Spawns the task for the next incarnation of a supervisor, unless it is already running.
/// `number` is the incarnation number that the parent has assigned.
pub(crate) fn spawn(cell: Arc<SupervisorCell>, number: u64) {
    if cell.core.locked().is_beyond_restart() {
        cell.set_incarnation(number);
        return cell.announce_end(End::of(ExitReason::Killed));
    }
    if !cell.core.locked().begin(&cell) {
        return cell.set_incarnation(number);
    }
    *cell.grace.locked() = None;
    cell.set_parents_cause(StopCause::Request);
    cell.set_starting();

    // This comes last, because the steps above would discard a request to shut down.
    cell.set_incarnation(number);

    // No resize can change the children until the task below runs.
    let handles = cell.pool_handles.locked().clone();
    for handle in handles.iter().filter_map(Weak::upgrade) {
        handle.follow_restart();
    }

    let mut incarnation = Incarnation {
        cell: Some(cell.clone()),
    };
    cell.system
        .spawn_named_task(&cell.runtime, &cell.path, async move {
            let end = incarnation.run().await;
            incarnation.remove_finished_children().await;
            incarnation.finish(end);
        });
}

/// Handles a message in the caller's task if the supervisor is free, and otherwise queues it.
pub(crate) fn handle_inline(cell: &SupervisorCell, message: Message) {
    if let Some(message) = try_handle_inline(cell, message) {
        cell.inbox.send(message);
    }
}

/// Like `handle_inline`, but returns the message if the supervisor is not free.
pub(crate) fn try_handle_inline(cell: &SupervisorCell, message: Message) -> Option<Message> {
    let Some(mut core) = cell.core.try_locked().filter(|core| core.is_free(cell)) else {
        return Some(message);
    };

    // A rejection drops the closure of a spawn, whose caller may hold a lock that its values take.
    if matches!(message, Message::Spawn(_)) && core.may_reject_child() {
        return Some(message);
    }

    // The caller may be on another runtime or on a plain thread, but not on one that is exiting.
    if Handle::try_current().is_err_and(|error| error.is_thread_local_destroyed()) {
        return Some(message);
    }
    let _runtime = cell.runtime.enter();
    core.guarded(cell, |core| core.handle(cell, message));
    if core.needs_its_task() {
        cell.inbox.wake();
    }
    // Unlocking drops values of users, which may need the runtime.
    drop(core);
    None
}

/// A running supervisor. If its runtime drops it before it exits, it counts as killed.
struct Incarnation {
    /// `None` after the exit.
    cell: Option<Arc<SupervisorCell>>,
}

impl Incarnation {
    async fn run(&self) -> End {
        let Some(cell) = &self.cell else {
            return End::of(ExitReason::Killed);
        };
        let mut next_timer = None;
        let mut pauses = Pauses::default();
        loop {
            tokio::select! {
                biased;
                () = cell.inbox.woken() => {}
                () = sleep_until(next_timer) => {}
            }
            // Yield to the scheduler eventually, even if the task is woken continuously.
            consume_budget().await;

            let mut has_work_left = false;
            {
                let mut core = cell.core.locked();
                let mut end = None;
                core.guarded(cell, |core| {
                    has_work_left = core.take_turn(cell);
                    end = core.end(cell);
                    has_work_left |= core.has_one_shot_slices_left();
                });
                match (&core.crash, end) {
                    (Some(panic), end) if end.is_some() || core.is_broken => {
                        cell.fail_health();
                        return End::of(ExitReason::Panicked(panic.clone()));
                    }
                    (_, Some(end)) => return end,
                    (_, None) => next_timer = core.sleep(),
                }
            }
            if has_work_left {
                cell.inbox.wake();
                pauses.pause().await;
            }
        }
    }

    /// Removes the children that will not start again, in batches. Otherwise the parent would have
    /// to remove all of them at once, under its lock.
    async fn remove_finished_children(&self) {
        let Some(cell) = &self.cell else { return };
        let mut next = cell.core.locked().first_to_remove();
        let mut pauses = Pauses::default();
        while let Some(first) = next {
            // After a crash this may panic too, and the exit must still be announced.
            next = contain(|| cell.core.locked().remove_finished(cell, first)).unwrap_or(None);
            if next.is_some() {
                pauses.pause().await;
            }
        }
    }

    fn finish(&mut self, end: End) {
        let Some(cell) = self.cell.take() else {
            return;
        };
        {
            let mut core = cell.core.locked();
            // After a crash these may panic too, and the exit must still be announced.
            let _ = contain(|| core.close(&cell));
            if cell.is_root() {
                let _ = contain(|| core.retire());
            }
        }
        cell.announce_end(end);
    }
}

impl Drop for Incarnation {
    fn drop(&mut self) {
        self.finish(End::of(ExitReason::Killed));
    }
}

/// The number of slices after which the runtime serves its timers and I/O.
const SLICES_MAX: u32 = 8;

/// Counts the pauses between the slices of a long operation.
#[derive(Default)]
struct Pauses(u32);

impl Pauses {
    async fn pause(&mut self) {
        merge_freed_blocks();

        // This lets the tasks that a slice has woken run. Tokio's `yield_now` would resume before
        // they have, so they would pile up and delay the tasks behind them.
        YieldNow::default().await;

        // If the slices wake no task, tokio would poll 61 of them before it serves timers and I/O.
        self.0 = (self.0 + 1) % SLICES_MAX;
        if self.0 == 0 {
            tokio::task::yield_now().await;
        }
    }
}

async fn sleep_until(at: Option<Instant>) {
    match at {
        Some(at) => tokio::time::sleep_until(at).await,
        None => std::future::pending().await,
    }
}
