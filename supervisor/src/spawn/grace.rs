//! How long a future without a token keeps running after its supervisor has stopped it.
//!
//! With a shutdown setting, the future runs until it returns or the supervisor kills it.
//!
//! Without one, it may still be doing a cleanup that the program's own token has started. The
//! supervisor cannot see that token, but its cancellation usually wakes the future. At the shutdown
//! of the tree, the futures that were woken recently therefore share one grace period.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use futures_util::task::AtomicWaker;
use tokio::time::{Instant, timeout_at};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::Failure;

use crate::child::{TaskContext, TaskFuture};
use crate::driver::SupervisorCell;
use crate::driver::control::{Control, Wait};

pub(super) const GRACE: Duration = Duration::from_secs(5);

/// The grace period of one shutdown, which all subtrees share.
pub(crate) struct GracePeriod {
    shutdown_began: Instant,
    /// Set by the first future that uses the period.
    ends: OnceLock<Instant>,
}

impl GracePeriod {
    pub(crate) fn new() -> Self {
        GracePeriod {
            shutdown_began: Instant::now(),
            ends: OnceLock::new(),
        }
    }

    /// Returns an unused period for the same shutdown.
    pub(crate) fn renewed(&self) -> Self {
        GracePeriod {
            shutdown_began: self.shutdown_began,
            ends: OnceLock::new(),
        }
    }

    /// Returns the deadline of a future that was last woken at `woken`, or `None` if it is idle.
    fn deadline(&self, woken: Option<Instant>) -> Option<Instant> {
        let is_recent = woken? + GRACE > self.shutdown_began;
        is_recent.then(|| *self.ends.get_or_init(|| Instant::now() + GRACE))
    }
}

#[derive(Default)]
struct Wakeups {
    task: AtomicWaker,
    latest: Mutex<Option<Instant>>,
}

impl Wake for Wakeups {
    fn wake(self: Arc<Self>) {
        *self.latest.locked() = Some(Instant::now());
        self.task.wake();
    }
}

/// Runs `future` until the child is stopped, and then for as long as `control` allows. Returns
/// `None` if the future has not completed.
pub(super) async fn run(
    cx: TaskContext,
    mut future: TaskFuture,
    control: Arc<Control>,
    supervisor: Weak<SupervisorCell>,
) -> Option<Result<(), Failure>> {
    // The future gets a separate waker, which records the time of its latest wakeup. The stop wakes
    // only the task, so it does not make an idle future appear busy.
    let wakeups = Arc::<Wakeups>::default();
    let waker = Waker::from(wakeups.clone());
    let mut watched = pin!(poll_fn(|task| {
        wakeups.task.register(task.waker());
        future.as_mut().poll(&mut Context::from_waker(&waker))
    }));
    tokio::select! {
        biased;
        () = cx.cancelled() => {}
        result = &mut watched => {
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
        result = run_after_stop(&cx, watched, &wakeups, &control, &supervisor) => result?,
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
    watched: Pin<&mut (dyn Future<Output = Result<(), Failure>> + Send)>,
    wakeups: &Wakeups,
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
        Wait::UntilKilled => return Some(watched.await),
        Wait::IfRecentlyWoken => {}
    }

    // There is no grace period if, for example, only this child is stopped. The future is then
    // dropped without a warning.
    let period = supervisor.grace_period()?;
    let woken = *wakeups.latest.locked();
    if let Some(deadline) = period.deadline(woken)
        && let Ok(result) = timeout_at(deadline, watched).await
    {
        return Some(result);
    }

    // The future was idle, or has not returned within the grace period. Its handle may have set a
    // time since the stop, or may still do so.
    if control.has_handle {
        control.note_early_drop(&supervisor.log, cx.path().clone());
    }
    if supervisor.log.repeats().admit(cx.path(), "was dropped") {
        tracing::warn!(
            path = %cx.path(),
            "dropped a spawned future that has no shutdown setting; set `shutdown` to wait for it or to drop it at once"
        );
    }
    None
}
