//! Tasks and plain futures as children.
//!
//! Each incarnation is a tokio task that polls the future and checks for a kill command before each
//! poll. Panics in the future, its factory or its destructor are caught and become exit reasons. A
//! future that blocks its thread cannot be killed until it reaches an await point.

use std::borrow::Cow;
use std::fmt;
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::task::Poll;

use tokio::runtime::Handle;
use tokio::sync::Notify;
use treewarden_base::env;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::host::{Life, RestartGroup, thread_of};
use treewarden_runtime::plumbing::{Attendance, QueueStatus, log_drop_panic};
use treewarden_runtime::{AddressState, Dispatcher, ExitReason, Failure, Panic, System};

use super::command::{ChildCommand, CommandReceiver, CommandSender};
use super::incarnation::{Turns, is_killed};
use crate::machine::{Restart, Shutdown};
use crate::spec::kind::never_started;
use crate::spec::{ChildContext, ChildKind};

type FallibleFuture<T> = Pin<Box<dyn Future<Output = Result<T, Failure>> + Send>>;
pub(crate) type TaskFuture = FallibleFuture<()>;
pub(crate) type TaskFactory = dyn FnMut(TaskContext) -> TaskFuture + Send;

/// How a future interacts with its supervisor.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    /// The future reports readiness, and is notified when it should stop.
    Task,
    /// The future is unaware of the supervisor.
    Future,
    /// A task that wraps a plain future, so that a missing dependency fails its start.
    WrappedFuture,
    /// A task that wraps a spawned future. Its factory handles an early kill itself, because it
    /// reports each future that does not complete.
    Spawned,
}

/// Connects a task to its supervisor. The task uses it to report readiness and to learn when to
/// stop.
///
/// Clones belong to the same incarnation. When the last one is dropped, the task counts as started.
#[derive(Clone)]
pub struct TaskContext(Arc<ContextState>);

/// What the contexts of one incarnation share. Several futures hold a context, and each start would
/// otherwise copy this with them.
struct ContextState {
    commands: CommandReceiver,
    readiness: Arc<Readiness>,
    last_exit: Option<ExitReason>,
    /// The parent of all cancellation tokens of this incarnation, created on first use.
    #[cfg(feature = "cancellation")]
    token: std::sync::OnceLock<tokio_util::sync::CancellationToken>,
}

/// This does not report readiness directly, because a failing future also drops its context.
impl Drop for ContextState {
    fn drop(&mut self) {
        self.readiness.contexts_gone.notify_one();
    }
}

impl TaskContext {
    /// Reports that the task has started, so that later siblings can start. Only the first call
    /// counts.
    pub fn ready(&self) {
        self.0.readiness.announce();
    }

    /// Resolves when the task should stop. The task must then return within its
    /// [`Shutdown`](crate::Shutdown) timeout. It is cancel safe, and can be awaited any number of
    /// times.
    ///
    /// For a clone that outlives the task, it also resolves when the task has failed. After the task
    /// has returned `Ok`, it resolves when the child is started again or removed.
    pub async fn cancelled(&self) {
        // A dropped sender counts as a stop command too.
        self.0.commands.stronger_than(ChildCommand::Run).await;
    }

    /// Returns a receiver of the stop command that does not delay readiness, as a context clone
    /// would.
    #[cfg(feature = "cancellation")]
    pub(crate) fn stop_receiver(&self) -> StopReceiver {
        StopReceiver(self.0.commands.clone())
    }

    #[cfg(feature = "cancellation")]
    pub(crate) fn token(&self) -> &std::sync::OnceLock<tokio_util::sync::CancellationToken> {
        &self.0.token
    }

    /// Records that the task has finished its work without having seen a stop command. Its `Ok` is
    /// then a normal exit, even if such a command has arrived in the meantime. That does not
    /// apply to a permanent child, whose normal exit would count as a failure.
    pub(crate) fn note_finished(&self) {
        self.0.readiness.is_finished.store(true, Ordering::Relaxed);
    }

    /// Returns whether the task has been killed, so that its future is not polled again.
    pub(crate) fn is_killed(&self) -> bool {
        is_killed(&self.0.commands)
    }

    /// Returns whether the child is restarted even after it has returned `Ok`.
    pub(crate) fn is_permanent(&self) -> bool {
        self.0.readiness.is_permanent
    }

    /// Returns whether the task should stop, in which case [`cancelled`](Self::cancelled) resolves.
    #[must_use]
    pub fn is_cancelled(&self) -> bool {
        // A dropped sender counts as a stop command too.
        self.0.commands.is_closed() || self.0.commands.latest() != ChildCommand::Run
    }

    /// The system.
    #[must_use]
    pub fn system(&self) -> &System {
        &self.0.readiness.task.child.system
    }

    /// The path of the task, for example `/app/http`.
    #[must_use]
    pub fn path(&self) -> &Arc<str> {
        &self.0.readiness.task.child.path
    }

    /// Returns the incarnation number, starting at 1.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.0.readiness.incarnation
    }

    /// Returns the exit reason of the previous incarnation.
    #[must_use]
    pub fn last_exit(&self) -> Option<&ExitReason> {
        self.0.last_exit.as_ref()
    }

    /// Returns a flag that is set while the child has no incarnation and no restart is due. Unlike
    /// [`cancelled`](Self::cancelled), it also shows a stop during the backoff after a failure.
    #[doc(hidden)]
    #[must_use]
    pub fn stopped_flag(&self) -> Arc<AtomicBool> {
        self.0.readiness.task.is_stopped.clone()
    }
}

/// A receiver of a task's stop command. See [`TaskContext::stop_receiver`].
#[cfg(feature = "cancellation")]
pub(crate) struct StopReceiver(CommandReceiver);

#[cfg(feature = "cancellation")]
impl StopReceiver {
    pub(crate) async fn cancelled(self) {
        // A dropped sender counts as a stop command too.
        self.0.stronger_than(ChildCommand::Run).await;
    }
}

impl fmt::Debug for TaskContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "TaskContext({}, incarnation {})",
            self.path(),
            self.incarnation()
        )
    }
}

/// Ensures that `Started` is reported at most once, and never after the exit.
struct Readiness {
    task: Arc<Task>,
    incarnation: u64,
    is_settled: AtomicBool,
    /// See [`TaskContext::note_finished`].
    is_finished: AtomicBool,
    is_permanent: bool,
    /// Notified when the last `TaskContext` is dropped.
    contexts_gone: Notify,
    restart_group: Mutex<Option<RestartGroup>>,
}

impl Readiness {
    fn announce(&self) {
        if self.settle() {
            self.task.child.observer.on_life(Life::Started {
                incarnation: self.incarnation,
            });
        }
    }

    /// Returns `true` to the first caller only.
    fn settle(&self) -> bool {
        !self.is_settled.swap(true, Ordering::AcqRel)
    }
}

/// What the incarnations of a task leave behind.
#[derive(Default)]
struct Past {
    last_exit: Option<ExitReason>,
    work_queues: Vec<Arc<QueueStatus>>,
}

/// What a task's kind shares with all its incarnations.
struct Task {
    child: ChildContext,
    style: Style,
    past: Mutex<Past>,
    /// See [`TaskContext::stopped_flag`].
    is_stopped: Arc<AtomicBool>,
}

pub(crate) struct TaskKind {
    task: Arc<Task>,
    factory: Arc<Mutex<TaskFactory>>,
    restart: Restart,
    /// Whether the supervisor counts each incarnation as started without a report.
    is_start_implied: bool,
    commands: CommandSender,
    /// The state of the latest incarnation.
    latest: Weak<Readiness>,
    turns: Turns,
}

impl TaskKind {
    pub(super) fn new(child: ChildContext, factory: Arc<Mutex<TaskFactory>>, style: Style) -> Self {
        TaskKind {
            task: Arc::new(Task {
                child,
                style,
                past: Mutex::default(),
                is_stopped: Arc::default(),
            }),
            factory,
            restart: Restart::Permanent,
            is_start_implied: false,
            commands: CommandSender::default(),
            latest: Weak::new(),
            turns: Turns::default(),
        }
    }

    /// Creates the task of a spawned future.
    pub(crate) fn spawned(
        child: ChildContext,
        factory: Arc<Mutex<TaskFactory>>,
        is_start_implied: bool,
    ) -> Self {
        TaskKind {
            is_start_implied,
            ..Self::new(child, factory, Style::Spawned)
        }
    }

    /// How the latest incarnation ended.
    pub(crate) fn last_exit(&self) -> Option<ExitReason> {
        self.task.past.locked().last_exit.clone()
    }
}

impl ChildKind for TaskKind {
    fn kind(&self) -> Cow<'static, str> {
        match self.task.style {
            Style::Task | Style::WrappedFuture | Style::Spawned => "task".into(),
            Style::Future => "future".into(),
        }
    }

    fn configure(&mut self, restart: Restart, _: Shutdown) {
        self.restart = restart;
    }

    fn start(&mut self, incarnation: u64) {
        let child = &self.task.child;
        self.task.is_stopped.store(false, Ordering::Relaxed);
        let runtime = match child.system.runtime(&child.options.dispatcher) {
            Ok(runtime) => runtime,
            Err(error) => {
                let reason = ExitReason::Failed(Failure::passed_on(error));
                return child.observer.on_life(Life::StartFailed {
                    incarnation,
                    reason,
                });
            }
        };

        // Each incarnation has its own channel, so that an earlier stop does not affect it.
        let commands = self.commands.reopen();
        let readiness = Arc::new(Readiness {
            task: self.task.clone(),
            incarnation,
            is_settled: AtomicBool::new(self.is_start_implied),
            // A plain future never sees a stop command.
            is_finished: AtomicBool::new(self.task.style == Style::Future),
            is_permanent: self.restart == Restart::Permanent,
            contexts_gone: Notify::new(),
            restart_group: Mutex::new(None),
        });
        self.latest = Arc::downgrade(&readiness);

        // The reporter is created outside the task, so that a task that never runs is reported too.
        let mut reporter = ExitReporter(Some(readiness.clone()));
        let factory = self.factory.clone();
        let mut turn = self.turns.take_next();
        let is_spawned = self.is_start_implied;

        let task = async move {
            turn.begin().await;
            let Task { child, past, .. } = &*readiness.task;
            let mut attendance = Attendance::default();
            let reason = {
                // Pinned in place, because moving this large future into the scope would copy it.
                let mut running = std::pin::pin!(run(&factory, &commands, &readiness));
                let running = poll_fn(|cx| {
                    let (polled, has_lost_job) = attendance.during(|| running.as_mut().poll(cx));
                    if has_lost_job {
                        child.log.note_loss(&child.path);
                    }
                    polled
                });

                // The scope tells the supervisor if this child spawns one-shot futures, which can
                // make it stop earlier in a shutdown.
                crate::spawn::as_source(child.path.clone(), running).await
            };
            for queue in attendance.end() {
                queue.add_to(&mut past.locked().work_queues);
            }

            // The tasks that a failed incarnation has left behind must not run during its backoff.
            if !reason.is_orderly() {
                commands.stop_all();
            }

            // After the exit, the supervisor has the last reference, and contains its drop.
            drop(factory);

            // A spawned future that has finished its work can be removed in this task. Any other exit
            // may stop or start a child, which must not overtake the tasks that this one has woken.
            let is_done =
                is_spawned && reason.is_orderly() && commands.latest() == ChildCommand::Run;
            match reporter.finish(reason) {
                Some(exit) if is_done => child.observer.on_life_at_rest(exit),
                Some(exit) => child.observer.on_life(exit),
                None => {}
            }
        };
        if child.options.dispatcher == Dispatcher::OwnThread && !env::is_simulated() {
            run_on_thread(runtime, &child.path, Box::pin(task));
        } else {
            child.system.spawn_named_task(&runtime, &child.path, task);
        }
    }

    fn stop(&mut self) {
        self.commands.send(ChildCommand::Stop);
    }

    fn mark(&mut self, state: AddressState) {
        let is_stopped = state == AddressState::Stopped;
        self.task.is_stopped.store(is_stopped, Ordering::Relaxed);
    }

    fn retire(&mut self) {
        self.task.is_stopped.store(true, Ordering::Relaxed);
    }

    fn release(&mut self) {
        self.task
            .child
            .release(&mut self.factory, Arc::new(Mutex::new(|_| never_started())));
    }

    fn join_restart_group(&mut self, group: RestartGroup) {
        let Some(latest) = self.latest.upgrade() else {
            return;
        };
        {
            let mut current = latest.restart_group.locked();
            *current = Some(group.or_outer(*current));
        }
        self.commands.wake();
    }

    fn work_queues(&self) -> Vec<Arc<QueueStatus>> {
        self.task.past.locked().work_queues.clone()
    }

    fn may_have_work(&self) -> bool {
        self.task.style == Style::Task
    }

    fn kill(&mut self) {
        self.commands.send(ChildCommand::Kill);
    }
}

/// Polls an incarnation on a new thread. If the runtime ends, the supervisor kills the incarnation.
fn run_on_thread(runtime: Handle, path: &str, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
    // Without a thread the task is dropped, which reports its exit.
    if let Err(error) = thread_of(path).spawn(move || runtime.block_on(task)) {
        tracing::error!(path, %error, "failed to start a thread for {path}");
    }
}

/// Reports the exit of an incarnation, even if the runtime is dropped while it runs.
struct ExitReporter(Option<Arc<Readiness>>);

impl ExitReporter {
    /// Records the exit, and returns the event that the caller must report. Only the first call does.
    fn finish(&mut self, reason: ExitReason) -> Option<Life> {
        let readiness = self.0.take()?;
        readiness.task.past.locked().last_exit = Some(reason.clone());

        // An orderly exit implies a successful start, even without a call to `ready`.
        if readiness.task.style == Style::Future || reason.is_orderly() {
            readiness.announce();
        }

        let incarnation = readiness.incarnation;
        Some(if readiness.settle() {
            Life::StartFailed {
                incarnation,
                reason,
            }
        } else {
            Life::Exited {
                incarnation,
                reason,
                suspect: None,
            }
        })
    }
}

impl Drop for ExitReporter {
    fn drop(&mut self) {
        if let Some(readiness) = self.0.clone()
            && let Some(exit) = self.finish(ExitReason::Killed)
        {
            readiness.task.child.observer.on_life(exit);
        }
    }
}

/// Runs one incarnation until it exits, and returns the reason.
async fn run(
    factory: &Mutex<TaskFactory>,
    commands: &CommandReceiver,
    readiness: &Arc<Readiness>,
) -> ExitReason {
    let style = readiness.task.style;
    if style != Style::Spawned && is_killed(commands) {
        return ExitReason::Killed;
    }

    let context = TaskContext(Arc::new(ContextState {
        commands: commands.clone(),
        readiness: readiness.clone(),
        last_exit: readiness.task.past.locked().last_exit.clone(),
        #[cfg(feature = "cancellation")]
        token: std::sync::OnceLock::new(),
    }));

    // The lock is released before the future is polled, so incarnations of one blueprint do not
    // wait for each other.
    let made = catch_unwind(AssertUnwindSafe(|| (factory.locked())(context)));
    let mut future = match made {
        Ok(future) => Some(future),
        Err(payload) => return ExitReason::Panicked(Panic::from_payload(payload)),
    };

    // A plain future has no context with which it could report readiness.
    if style == Style::Future {
        readiness.announce();
    }

    // A task is notified of a stop and keeps running. A plain future can only be dropped.
    let runs_through = match style {
        Style::Task | Style::WrappedFuture | Style::Spawned => ChildCommand::Stop,
        Style::Future => ChildCommand::Run,
    };
    let mut contexts_live = true;

    // The group applies only to the start, and from the stop on. In between, the supervisor does not
    // wait for the task, and a loop would keep retrying its failed asks.
    let restart_group = || {
        let group = *readiness.restart_group.locked();
        let is_starting = || !readiness.is_settled.load(Ordering::Acquire);
        group.filter(|_| is_starting() || commands.latest() != ChildCommand::Run)
    };

    // The result is `None` if a command ends the future before it completes.
    let result = loop {
        let mut running = std::pin::pin!(poll_caught(&mut future));
        let running =
            poll_fn(|cx| RestartGroup::enter(restart_group(), || running.as_mut().poll(cx)));
        tokio::select! {
            biased;
            _ = commands.stronger_than(runs_through) => break None,
            result = running => break Some(result),
            // A task that has dropped all its contexts cannot call `ready`, so it counts as ready.
            // This branch runs only after a poll that left the future pending, so a future that
            // drops its context by failing is not reported as ready.
            () = readiness.contexts_gone.notified(), if contexts_live => {
                contexts_live = false;
                readiness.announce();
            }
        }
    };

    // The incarnation has ended when everything it held has been dropped.
    let dropped = catch_unwind(AssertUnwindSafe(|| drop(future.take())));

    let command = commands.latest();
    let is_finished = readiness.is_finished.load(Ordering::Relaxed) && !readiness.is_permanent;
    match (result, dropped) {
        (Some(Err(reason)), Ok(())) => reason,
        // The original failure takes precedence.
        (Some(Err(reason)), Err(payload)) => {
            log_drop_panic(&readiness.task.child.path, &Panic::from_payload(payload));
            reason
        }
        (_, Err(payload)) => ExitReason::Panicked(Panic::from_payload(payload)),
        (Some(Ok(())), _) if command == ChildCommand::Run || is_finished => ExitReason::Normal,
        // The program's future has returned, and the task has only waited for its connections.
        (None, _) if style == Style::Spawned && is_finished => ExitReason::Normal,
        _ if command == ChildCommand::Kill => ExitReason::Killed,
        _ => ExitReason::Shutdown,
    }
}

/// Resolves with the result of the future, or with its panic.
pub(super) async fn poll_caught<T>(
    future: &mut Option<FallibleFuture<T>>,
) -> Result<T, ExitReason> {
    poll_fn(|cx| {
        let Some(future) = future.as_mut() else {
            return Poll::Pending;
        };
        match catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(cx))) {
            Ok(Poll::Pending) => Poll::Pending,
            Ok(Poll::Ready(result)) => Poll::Ready(result.map_err(ExitReason::Failed)),
            Err(payload) => Poll::Ready(Err(ExitReason::Panicked(Panic::from_payload(payload)))),
        }
    })
    .await
}
