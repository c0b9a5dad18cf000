//! The child kind of a spawned future: a task that reports whether it was dropped, and reports its
//! final exit to its handle.

use std::borrow::Cow;
use std::panic::Location;
use std::sync::{Arc, Mutex, Weak};

use tokio::sync::oneshot;
use tokio::time::timeout_at;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::host::RestartGroup;
use treewarden_runtime::plumbing::{Owner, QueueStatus, contain, when_unlocked};
use treewarden_runtime::{AddressState, ExitReason, Failure};

use super::Serving;
use crate::child::{TaskContext, TaskFactory, TaskFuture, TaskKind};
use crate::driver::control::{Control, GRACE, Wait};
use crate::driver::{ChildSite, SupervisorCell};
use crate::events::tree_log::{Blame, TreeLog};
use crate::machine::{Restart, Shutdown};
use crate::spec::{ChildContext, ChildKind};

/// How a spawned future learns that it should return.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stops {
    /// The supervisor does not tell it.
    Unaware,
    /// The supervisor cancels its token.
    #[cfg(feature = "cancellation")]
    ByToken,
}

/// What a spawned child runs.
#[derive(Clone)]
pub(super) struct Recipe {
    pub(super) make: Arc<Mutex<TaskFactory>>,
    pub(super) stops: Stops,
    /// Is set for a server.
    pub(super) serving: Option<Arc<Serving>>,
    /// The location of errors that have none.
    pub(super) spawned_at: &'static Location<'static>,
}

/// Reports the final exit to the handle. If it is dropped unused, it reports that the child was
/// never started.
pub(super) struct Ending {
    pub(super) told: Option<oneshot::Sender<ExitReason>>,
    pub(super) log: TreeLog,
    pub(super) supervisor: Arc<str>,
    pub(super) name: Arc<str>,
    /// `None` for a server, which has no work before its start.
    pub(super) job: Option<Arc<Control>>,
}

impl Ending {
    /// `last_exit` is `None` if the child was never started.
    fn tell(&mut self, last_exit: Option<ExitReason>) {
        let Some(told) = self.told.take() else {
            return;
        };
        let reason = last_exit.unwrap_or_else(|| self.report_not_started());
        // The send usually fails, because most handles are dropped immediately.
        let _ = told.send(reason);
    }

    fn report_not_started(&self) -> ExitReason {
        // A child that was abandoned has no exit either, but has been reported as stalled.
        if let Some(job) = self.job.as_ref().filter(|job| job.key.get().is_none()) {
            let path = format!("{}/{}", self.supervisor, self.name);
            job.note_early_drop(&self.log, path.into());
        }
        not_started(&self.log, &self.supervisor, &self.name)
    }
}

impl Drop for Ending {
    fn drop(&mut self) {
        self.tell(None);
    }
}

/// Reports a future that its supervisor has rejected, and returns the reason for its handle.
pub(super) fn not_started(log: &TreeLog, supervisor: &str, name: &str) -> ExitReason {
    let path: Arc<str> = format!("{supervisor}/{name}").into();
    if log.repeats().admit(&path, "was not started") {
        tracing::warn!(
            path = supervisor,
            "{name:?} was spawned and not started: its supervisor has ended, or has as many children as children_max allows"
        );
    }
    log.note_dropped(&path);
    ExitReason::Failed(Failure::passed_on_boxed("it was not started".into()))
}

/// Adds a future to the report of a shutdown if it is dropped before it completes.
struct Unfinished(Option<(TreeLog, Arc<str>)>);

impl Unfinished {
    fn complete(mut self) {
        self.0 = None;
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        // A panic is reported as the child's exit.
        if let Some((log, path)) = &self.0
            && !std::thread::panicking()
        {
            log.note_dropped(path);
        }
    }
}

/// Keeps a server of `Tree::serve` in the tree after its listener has ended, until its connections
/// have too. They could not be stopped by its name otherwise.
async fn outlast_connections(cx: TaskContext, server: &Serving, ending: &Weak<Mutex<Ending>>) {
    let connections = server.connections();
    if connections.is_empty() || cx.is_cancelled() || cx.is_permanent() {
        return;
    }

    // The accept loop is done, so no stop leads to a restart. Its handle must not wait, because the
    // program may begin the shutdown that ends the connections only afterwards.
    cx.note_finished();
    server.release_listener(cx.path());
    if let Some(ending) = ending.upgrade() {
        ending.locked().tell(Some(ExitReason::Normal));
    }

    tokio::select! {
        biased;
        () = cx.cancelled() => {}
        () = connections.drained() => {}
    }
}

/// Runs `future` until the child is stopped, and then for as long as `control` allows. Returns
/// `None` if the future has not completed.
async fn run_without_token(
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

    // This is boxed, because its timer would enlarge each spawned future for its whole life.
    let stopping = Box::pin(run_after_stop(&cx, &mut future, &control, &supervisor));
    let result = tokio::select! {
        biased;
        // A supervisor that waits for this future handles no abort in the meantime.
        () = control.aborted.notified() => return None,
        result = stopping => result?,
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
    let deadline = period.deadline();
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

pub(super) struct SpawnedKind {
    /// `None` once the child is retired.
    task: Option<TaskKind>,
    control: Arc<Control>,
    ending: Option<Arc<Mutex<Ending>>>,
    blame: Blame,
    /// The work queues of a retired task.
    work_queues: Vec<Arc<QueueStatus>>,
}

impl SpawnedKind {
    /// Creates the kind, without starting it. `ending` reports the final exit to the handle, and is
    /// `None` for a child that is listed in a specification and so has no handle.
    pub(super) fn build(
        context: ChildContext,
        site: &ChildSite<'_>,
        recipe: Recipe,
        control: Arc<Control>,
        ending: Option<Ending>,
    ) -> Box<dyn ChildKind> {
        let blame = context.log.blame(&context.path);
        let log = context.log.clone();
        let supervisor = site.supervisor();
        let shared = control.clone();
        if let Some(serving) = &recipe.serving {
            control.serving.get_or_init(|| serving.clone());
        }
        let ending = ending.map(|ending| Arc::new(Mutex::new(ending)));
        let served = recipe
            .serving
            .clone()
            .zip(ending.as_ref().map(Arc::downgrade));

        let start = move |cx: TaskContext| -> TaskFuture {
            // Otherwise a panic in `make` would be a failed start, which is not retried.
            cx.ready();

            // The supervisor handles an abort only after this start, or after a group restart.
            if shared.requests.locked().is_aborted {
                return Box::pin(async move {
                    cx.cancelled().await;
                    Ok(())
                });
            }

            // The supervisor may have abandoned this incarnation, so no code of the program runs.
            if cx.is_killed() {
                log.note_dropped(cx.path());
                return Box::pin(std::future::pending());
            }

            let future = (recipe.make.locked())(cx.clone());
            let future = match served.clone() {
                Some((server, ending)) => {
                    let cx = cx.clone();
                    Box::pin(async move {
                        future.await?;
                        outlast_connections(cx, &server, &ending).await;
                        Ok(())
                    })
                }
                None => future,
            };

            // The guard reports the future as dropped, unless the future completes.
            let unfinished = Unfinished(Some((log.clone(), cx.path().clone())));

            let spawned_at = recipe.spawned_at;
            let unaware =
                (recipe.stops == Stops::Unaware).then(|| (cx, shared.clone(), supervisor.clone()));
            Box::pin(async move {
                // A future with a token learns of the stop, and runs until it returns or is killed.
                let result = match unaware {
                    Some((cx, control, supervisor)) => {
                        run_without_token(cx, future, control, supervisor).await
                    }
                    None => Some(future.await),
                };

                // The future was dropped after a stop, which is an orderly exit.
                let Some(result) = result else {
                    return Ok(());
                };
                unfinished.complete();
                result.map_err(|failure| failure.or_at(spawned_at))
            })
        };

        // The supervisor does not wait for the start of a child of `Tree::spawn`.
        let task = TaskKind::spawned(context, Arc::new(Mutex::new(start)), control.has_handle);
        Box::new(SpawnedKind {
            task: Some(task),
            control,
            ending,
            blame,
            work_queues: Vec::new(),
        })
    }
}

impl ChildKind for SpawnedKind {
    fn kind(&self) -> Cow<'static, str> {
        if self.control.has_handle {
            "spawned task".into()
        } else {
            "task".into()
        }
    }

    /// Passes the setting of a listed server on to its open connections.
    fn configure(&mut self, restart: Restart, shutdown: Shutdown) {
        if let Some(task) = &mut self.task {
            task.configure(restart, shutdown);
        }
        if !self.control.has_handle {
            self.control.requests.locked().shutdown = Some(shutdown);
        }
    }

    fn start(&mut self, incarnation: u64) {
        self.control.set_wait(Wait::No);
        if let Some(serving) = self.control.serving.get() {
            serving.begin_incarnation();
        }
        if let Some(task) = &mut self.task {
            task.start(incarnation);
        }
    }

    fn stop(&mut self) {
        if let Some(task) = &mut self.task {
            task.stop();
        }
    }

    fn kill(&mut self) {
        if let Some(task) = &mut self.task {
            task.kill();
        }
    }

    fn join_restart_group(&mut self, group: RestartGroup) {
        if let Some(task) = &mut self.task {
            task.join_restart_group(group);
        }
    }

    fn mark(&mut self, state: AddressState) {
        // The supervisor has exited, and its next incarnation will not have this child.
        if state == AddressState::Stopped
            && let (Some(ending), Some(task)) = (&self.ending, &self.task)
        {
            ending.locked().tell(task.last_exit());
        }
    }

    /// Drops the closure, and then resolves the handle, which thus reports a panic of that drop.
    fn retire(&mut self) {
        let Some(task) = self.task.take() else {
            return;
        };
        self.work_queues = task.work_queues();
        let ending = self.ending.take();
        let blame = self.blame.clone();
        when_unlocked(move || {
            let mut last_exit = task.last_exit();
            if let Err(panic) = contain(|| drop(task)) {
                last_exit = Some(ExitReason::Panicked(panic.clone()));
                blame.blame(panic);
            }
            if let Some(ending) = ending {
                ending.locked().tell(last_exit);
            }
        });
    }

    fn release(&mut self) {
        self.retire();
    }

    fn work_queues(&self) -> Vec<Arc<QueueStatus>> {
        match &self.task {
            Some(task) => task.work_queues(),
            None => self.work_queues.clone(),
        }
    }

    fn is_gone(&self) -> bool {
        self.task.is_none()
    }

    fn spawned(&self) -> Option<&Arc<Control>> {
        Some(&self.control)
    }
}
