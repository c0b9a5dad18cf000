//! How long a future without a token keeps running after its supervisor has stopped it.
//!
//! With a shutdown setting, the future runs until it returns or the supervisor kills it.
//!
//! Without one, it may be in the middle of its work, which the supervisor cannot see. At the
//! shutdown of the tree, all such futures therefore share one grace period.

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use treewarden_runtime::Failure;

use crate::child::{TaskContext, TaskFuture};
use crate::driver::SupervisorCell;
use crate::driver::control::{Control, Wait};

pub(super) const GRACE: Duration = Duration::from_secs(5);

/// The grace period of one shutdown, which all subtrees share.
#[derive(Default)]
pub(crate) struct GracePeriod {
    /// Set by the first future that uses the period.
    ends: OnceLock<Instant>,
}

/// Runs `future` until the child is stopped, and then for as long as `control` allows. Returns
/// `None` if the future has not completed.
pub(super) async fn run(
    cx: TaskContext,
    mut future: TaskFuture,
    control: Arc<Control>,
    supervisor: Weak<SupervisorCell>,
) -> Option<Result<(), Failure>> {
    tokio::select! {
        biased;
        () = cx.cancelled() => {}
        result = &mut future => {
            // A stop that has arrived during the last poll must not make a group restart or
            // recycling repeat the job.
            cx.note_finished();
            return Some(result);
        }
    }

    let supervisor = supervisor.upgrade()?;
    let result = tokio::select! {
        biased;
        // A supervisor that waits for this future handles no abort in the meantime.
        () = control.aborted.notified() => return None,
        result = run_after_stop(&cx, &mut future, &control, &supervisor) => result?,
    };

    // During a shutdown of the program, even a group restart waits for the job.
    if control.has_handle && supervisor.core.locked().machine.is_stopping_group() {
        cx.note_finished();
    }
    Some(result)
}

/// Runs a stopped future for as long as `control` allows. Returns `None` if it has not completed.
async fn run_after_stop(
    cx: &TaskContext,
    future: &mut TaskFuture,
    control: &Control,
    supervisor: &SupervisorCell,
) -> Option<Result<(), Failure>> {
    // The supervisor has set this value just before it sent the stop.
    match control.wait() {
        Wait::No => return None,
        Wait::Interrupted { had_time } => {
            // A failure has denied the future the time that a shutdown would have given it, which
            // makes the shutdown report unclean.
            if had_time {
                supervisor.log.note_unfinished(cx.path());
            }
            return None;
        }
        Wait::UntilKilled => return Some(future.await),
        Wait::ForGracePeriod => {}
    }

    // There is no grace period if, for example, only this child is stopped. The future is then
    // dropped without a warning.
    let period = supervisor.grace_period()?;
    let deadline = *period.ends.get_or_init(|| Instant::now() + GRACE);
    if let Ok(result) = timeout_at(deadline, future).await {
        return Some(result);
    }

    // The future's handle may have set a time since the stop, or may still do so.
    if control.has_handle {
        control.note_early_drop(&supervisor.log, cx.path().clone());
    }
    if supervisor.log.repeats().admit(cx.path(), "was dropped") {
        tracing::warn!(
            path = %cx.path(),
            "dropped a spawned future that has no shutdown setting after the shared {GRACE:?}; set `shutdown` to wait for it or to drop it at once"
        );
    }
    None
}
