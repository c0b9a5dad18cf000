//! The task of a one-shot future; see [`Tree::spawn_once`](crate::Tree::spawn_once).
//!
//! A server starts one for each connection, so it bypasses the state machine. It only has a slot in
//! its supervisor's [table](crate::driver::core::one_shots), and it enforces its own shutdown
//! timeout, at the end of which the supervisor wakes it.

use std::borrow::Cow;
use std::cell::Cell;
use std::future::Future;
use std::panic::Location;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::{Attendance, Contained, contain, log_drop_panic};
use treewarden_runtime::{ExitReason, Panic};

use super::kind::not_started;
use super::serving::OpenConnection;
use crate::child::TaskFuture;
use crate::driver::SupervisorCell;
use crate::driver::control::Control;
use crate::driver::core::Core;
use crate::driver::turns::Guard;
use crate::events::report::TreeEvent;
use crate::machine::{Report, Shutdown};

tokio::task_local! {
    /// The child that the current task runs.
    static SOURCE: Source;

    /// Is set while a one-shot future that drains is polled.
    static DRAINS: ();
}

/// A child that may spawn one-shot futures.
struct Source {
    path: Arc<str>,
    /// Whether its supervisor knows that it does.
    is_known: Cell<bool>,
}

/// Runs the future of the child at `path`, so that its supervisor learns if it spawns work.
pub(crate) fn as_source<F: Future>(path: Arc<str>, future: F) -> impl Future<Output = F::Output> {
    let is_known = Cell::new(false);
    SOURCE.scope(Source { path, is_known }, future)
}

/// Tells the supervisor if the caller is one of its children.
fn note_source(cell: &SupervisorCell, core: &mut Core) {
    // A task outside the tree has no value.
    let _ = SOURCE.try_with(|source| {
        if !source.is_known.get()
            && let Some(name) = cell.path_below(&source.path)
            && let Some(key) = core.key_of(name)
            && core
                .machine
                .child(key)
                .is_some_and(|child| *child.handle().path() == source.path)
        {
            source.is_known.set(true);
            core.note_source_of_work(cell, key);
        }
    });
}

/// The shutdown setting of a one-shot future.
#[derive(Clone, Debug, Default)]
pub(super) struct Setting {
    pub(super) shutdown: Shutdown,
    /// The server of a connection. Its current setting takes precedence, because its handle or a
    /// change may set that after the connection has started.
    pub(super) server: Option<Arc<Control>>,
    /// Tells a connection when its server alone is stopped.
    pub(super) connection: Option<OpenConnection>,
    /// The token of a connection. A stop cancels it here, because its server may be gone.
    #[cfg(feature = "server")]
    pub(super) token: Option<tokio_util::sync::CancellationToken>,
}

impl Setting {
    fn get(&self) -> Shutdown {
        let of_server = self
            .server
            .as_ref()
            .and_then(|server| server.requests.locked().shutdown);
        of_server.unwrap_or(self.shutdown)
    }
}

/// The state that a one-shot future shares with its handle and its supervisor.
#[derive(Debug)]
pub(crate) struct OneShot {
    name: Cow<'static, str>,
    /// The number at the end of the path.
    number: u64,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    task: Option<Waker>,
    handle: Option<Waker>,
    setting: Setting,
    /// When the supervisor began to wait for the future.
    stopped_at: Option<Instant>,
    /// The deadline at which the supervisor will wake the task.
    alarm: Option<Instant>,
    /// Set if the future must be dropped now, with this exit reason.
    cut: Option<ExitReason>,
    exit: Option<ExitReason>,
}

impl State {
    /// Returns how long the future may run after a stop, or `None` if there is no limit.
    fn timeout(&self) -> Option<Duration> {
        match self.setting.get() {
            Shutdown::BrutalKill => Some(Duration::ZERO),
            Shutdown::Timeout(timeout) => Some(timeout),
            Shutdown::Infinity => None,
        }
    }

    fn deadline(&self) -> Option<Instant> {
        self.stopped_at?.checked_add(self.timeout()?)
    }
}

impl OneShot {
    pub(crate) fn path(&self, supervisor: &str) -> Arc<str> {
        format!("{supervisor}/{}#{}", self.name, self.number).into()
    }

    pub(crate) fn number(&self) -> u64 {
        self.number
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.state.locked().stopped_at.is_some()
    }

    /// Returns when a stopped future is dropped, or `None` if it has no deadline.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.state.locked().deadline()
    }

    /// Changes the state, and makes the task read it.
    fn order(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.state.locked();
        change(&mut state);
        let task = state.task.take();
        drop(state);
        if let Some(task) = task {
            task.wake();
        }
    }

    /// Makes the task check its supervisor's orders and its deadline.
    pub(crate) fn wake(&self) {
        // The task may run on a runtime with another clock, and then needs a new alarm.
        self.order(|state| state.alarm = None);
    }

    /// Starts the future's shutdown timeout, unless it is running already.
    pub(crate) fn stop(&self, now: Instant) {
        self.order(|state| state.stopped_at = state.stopped_at.or(Some(now)));
    }

    /// Drops the future at its next await.
    pub(crate) fn cut(&self, reason: ExitReason) {
        self.order(|state| state.cut = Some(reason));
    }

    fn cancel_token(&self) {
        #[cfg(feature = "server")]
        {
            // The cancellation runs wakers, so the state is unlocked first.
            let token = self.state.locked().setting.token.take();
            if let Some(token) = token {
                token.cancel();
            }
        }
    }

    pub(super) fn set_shutdown(&self, shutdown: Shutdown) {
        self.order(|state| state.setting.shutdown = shutdown);
    }

    pub(super) fn is_finished(&self) -> bool {
        self.state.locked().exit.is_some()
    }

    pub(super) fn poll_exit(&self, cx: &Context<'_>) -> Poll<ExitReason> {
        let mut state = self.state.locked();
        if let Some(reason) = &state.exit {
            return Poll::Ready(reason.clone());
        }
        state.handle = Some(cx.waker().clone());
        Poll::Pending
    }

    /// Reports that the future has not returned within its shutdown timeout.
    pub(crate) fn report_stall(&self, cell: &SupervisorCell) {
        let waited = self.state.locked().timeout().unwrap_or_default();
        self.report(cell, |id, generation| Report::Stalled {
            id,
            generation,
            waited,
            starting: false,
        });
    }

    /// Records an event, which `report` builds from the child's ID and generation.
    pub(crate) fn report(
        &self,
        cell: &SupervisorCell,
        report: impl FnOnce(Arc<str>, u64) -> Report<ExitReason>,
    ) {
        cell.log.record(TreeEvent {
            path: self.path(&cell.path),
            report: report(Arc::from(&*self.name), 1),
            suspect: None,
        });
    }
}

/// Starts a one-shot future, unless the supervisor rejects it.
pub(super) fn spawn(
    cell: &Arc<SupervisorCell>,
    name: Cow<'static, str>,
    future: TaskFuture,
    spawned_at: &'static Location<'static>,
) -> Arc<OneShot> {
    let mut core = cell.core.locked();
    note_source(cell, &mut core);
    if DRAINS.try_with(|()| ()).is_ok() {
        core.one_shots.note_follow_up();
    }
    let setting = (!core.is_full()).then(Setting::default);
    let runtime = &cell.work_runtime;
    start(cell, core, runtime, name, future, setting, spawned_at)
}

/// Starts a one-shot future, and unlocks the core. Without a `setting`, it rejects the future.
#[inline]
pub(super) fn start(
    cell: &Arc<SupervisorCell>,
    mut core: Guard<'_, Core>,
    runtime: &Handle,
    name: Cow<'static, str>,
    future: TaskFuture,
    setting: Option<Setting>,
    spawned_at: &'static Location<'static>,
) -> Arc<OneShot> {
    // There is no number if the caller has rejected the future, or if the supervisor has exited or
    // takes no more work. A rejected future still needs `shared`, from which its handle reads the
    // reason.
    let number = setting.as_ref().and_then(|_| core.admit_one_shot(cell));
    let shared = Arc::new(OneShot {
        name,
        number: number.unwrap_or_default(),
        state: Mutex::new(State {
            setting: setting.unwrap_or_default(),
            ..State::default()
        }),
    });
    let slot = number.map(|_| core.one_shots.insert(shared.clone()));
    // A runtime that shuts down drops the task at once, and its drop takes the lock.
    drop(core);

    let Some(slot) = slot else {
        // The future's destructor is the user's code, so its panic is contained.
        drop(Contained::new(future, cell.path_of(&shared.name)));
        let reason = not_started(&cell.log, &cell.path, &shared.name);
        shared.state.locked().exit = Some(reason);
        return shared;
    };

    let task = Task {
        future: Some(future),
        shared: shared.clone(),
        cell: cell.clone(),
        slot,
        spawned_at,
        attendance: Attendance::default(),
    };
    cell.system.spawn_named_task(runtime, &shared.name, task);
    shared
}

/// Why the task stops polling its future.
enum End {
    /// The future has returned or panicked.
    Exited(ExitReason),
    /// The future is dropped on request.
    Cut(ExitReason),
    /// The future has exceeded its shutdown timeout.
    Overdue,
}

struct Task {
    /// `None` after the exit.
    future: Option<TaskFuture>,
    shared: Arc<OneShot>,
    cell: Arc<SupervisorCell>,
    slot: usize,
    spawned_at: &'static Location<'static>,
    attendance: Attendance,
}

impl Task {
    /// Polls or drops the future as a possible worker of a work queue.
    #[inline]
    fn attend<R>(&mut self, run: impl FnOnce(&mut Option<TaskFuture>) -> R) -> Result<R, Panic> {
        let (output, has_lost_job) = self.attendance.during(|| contain(|| run(&mut self.future)));
        if has_lost_job {
            self.cell.log.note_loss(&self.shared.path(&self.cell.path));
        }
        output
    }

    fn poll_end(&mut self, cx: &mut Context<'_>) -> Poll<End> {
        let is_stopped;
        let deadline = {
            let mut state = self.shared.state.locked();
            if let Some(reason) = state.cut.take() {
                return Poll::Ready(End::Cut(reason));
            }

            // The orders are read under the lock, so that the supervisor's wake-up is not missed.
            let orders = &self.cell.one_shot_orders;
            if orders.is_killed(self.shared.number) {
                return Poll::Ready(End::Cut(ExitReason::Killed));
            }
            let connection = state.setting.connection.as_ref();
            if orders.is_stopping() || connection.is_some_and(OpenConnection::is_stopped) {
                state.stopped_at.get_or_insert_with(Instant::now);
            }

            if state.stopped_at.is_some() && state.setting.get() == Shutdown::BrutalKill {
                return Poll::Ready(End::Cut(ExitReason::Killed));
            }
            let known = state.task.as_ref();
            if !known.is_some_and(|task| task.will_wake(cx.waker())) {
                state.task = Some(cx.waker().clone());
            }
            is_stopped = state.stopped_at.is_some();
            state.deadline()
        };

        if is_stopped {
            self.shared.cancel_token();
        }

        let mut poll = || {
            self.attend(|future| {
                let future = future.as_mut().expect("a task is not polled after its end");
                future.as_mut().poll(cx)
            })
        };
        let polled = if is_stopped {
            DRAINS.sync_scope((), poll)
        } else {
            poll()
        };
        let reason = match polled {
            Ok(Poll::Pending) => return self.poll_deadline(deadline),
            Ok(Poll::Ready(Ok(()))) => ExitReason::Normal,
            Ok(Poll::Ready(Err(failure))) => ExitReason::Failed(failure.or_at(self.spawned_at)),
            Err(panic) => ExitReason::Panicked(panic),
        };
        Poll::Ready(End::Exited(reason))
    }

    fn poll_deadline(&self, deadline: Option<Instant>) -> Poll<End> {
        let Some(deadline) = deadline else {
            return Poll::Pending;
        };
        if Instant::now() >= deadline {
            return Poll::Ready(End::Overdue);
        }
        let earlier_alarm = self.shared.state.locked().alarm.replace(deadline);
        if earlier_alarm != Some(deadline) {
            let mut core = self.cell.core.locked();
            core.set_alarm(&self.cell, self.slot, deadline);
        }
        Poll::Pending
    }

    /// Drops the future, reports an abnormal exit, and leaves the supervisor.
    fn finish(&mut self, end: End) {
        // `Drop` calls this again after a regular exit.
        if self.future.is_none() {
            return;
        }
        let dropped = self.attend(|future| drop(future.take()));
        let work_queues = self.attendance.end();

        let path = || self.shared.path(&self.cell.path);
        if !work_queues.is_empty() {
            self.cell.log.note_work_queues(&path(), &work_queues);
        }
        if !matches!(end, End::Exited(_)) {
            self.cell.log.note_dropped(&path());
        }
        // The shutdown report also lists a future that was denied its shutdown time. With
        // `BrutalKill`, a future has no such time.
        if matches!(end, End::Cut(ExitReason::Killed))
            && self.shared.state.locked().setting.get() != Shutdown::BrutalKill
        {
            self.cell.log.note_unfinished(&path());
        }

        // Only an abnormal exit is reported as an event and counted. A cut was requested, so it is
        // not abnormal, whatever its reason is.
        let (mut reason, mut is_abnormal) = match end {
            End::Exited(ExitReason::Normal) => (ExitReason::Normal, false),
            End::Exited(reason) => (reason, true),
            End::Cut(reason) => (reason, false),
            End::Overdue => {
                self.shared.report_stall(&self.cell);
                (ExitReason::Killed, true)
            }
        };
        match dropped {
            Ok(()) => {}
            // The original failure takes precedence.
            Err(panic) if is_abnormal => log_drop_panic(&path(), &panic),
            Err(panic) => {
                reason = ExitReason::Panicked(panic);
                is_abnormal = true;
            }
        }
        if is_abnormal {
            self.report_exit(reason.clone());
        }
        let mut core = self.cell.core.locked();
        if is_abnormal {
            core.outcomes.exits.note(&reason);
        }
        core.remove_one_shot(&self.cell, self.slot, &self.shared);

        // Set this under the core's lock, so that the handle and the supervisor always agree.
        let mut state = self.shared.state.locked();
        state.exit = Some(reason);
        state.task = None;
        let handle = state.handle.take();
        drop(state);
        drop(core);
        if let Some(handle) = handle {
            handle.wake();
        }
    }

    #[cold]
    fn report_exit(&self, reason: ExitReason) {
        let is_stopping = self.shared.is_stopping() || self.cell.one_shot_orders.is_stopping();
        self.shared.report(&self.cell, |id, generation| {
            if is_stopping {
                Report::StoppedBadly {
                    id,
                    generation,
                    reason,
                }
            } else {
                Report::Exited {
                    id,
                    generation,
                    reason,
                }
            }
        });
    }
}

impl Future for Task {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let end = ready!(self.poll_end(cx));
        self.finish(end);
        Poll::Ready(())
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        // If the future is still there, the runtime is shutting down.
        self.finish(End::Cut(ExitReason::Killed));
    }
}
