//! Children: their specification, and the kinds of children.
//!
//! A [`Child`] is a specification plus a blueprint that builds the child. Each kind has its own
//! file and implements [`ChildKind`]: `actor.rs`, `task.rs`, `blocking.rs`, `join.rs`,
//! `supervisor.rs`, `process/`, `ractor.rs`. `kept.rs` holds actor state that survives restarts,
//! and `custom.rs` isolates the kinds that users implement.

mod actor;
mod blocking;
mod command;
mod custom;
mod incarnation;
mod join;
mod kept;
mod kind;
#[cfg(all(unix, feature = "process"))]
mod process;
#[cfg(feature = "ractor")]
mod ractor;
mod supervisor;
mod task;

use std::fmt;
use std::future::Future;
use std::panic::Location;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::{Contained, Owner};
use treewarden_runtime::{Actor, Dispatcher, Failure, HandlerBudget, Init, Mailbox, Panic};

pub use self::blocking::BlockingContext;
pub use self::kept::Kept;
pub(crate) use self::kind::ChildOptions;
#[allow(deprecated)]
pub use self::kind::ChildPlace;
pub use self::kind::{ChildContext, ChildKind, Found};
#[cfg(all(unix, feature = "process"))]
pub use self::process::{GroupKilled, Output, Process, ProcessFailed};
pub use self::task::TaskContext;
pub(crate) use self::task::{TaskFactory, TaskFuture, TaskKind};
use crate::machine::{Backoff, ChildSpec, QueueFate, Restart, Shutdown};
use crate::need::Need;
use crate::recycle::Recycle;
use crate::siblings::ChildSite;
use crate::supervisor::Supervisor;
use crate::tree_log::Blame;

type Blueprint =
    Arc<dyn Fn(ChildContext, &ChildSite<'_>) -> Result<Box<dyn ChildKind>, Failure> + Send + Sync>;

/// The owner of the values in a blueprint: the first child that was built from it, or else its ID.
struct BlueprintOwner {
    id: Arc<str>,
    child: OnceLock<Blame>,
}

impl Owner for BlueprintOwner {
    fn blame(&self, panic: Panic) {
        match self.child.get() {
            Some(child) => child.blame(panic),
            None => self.id.blame(panic),
        }
    }
}

/// Wraps a blueprint, so that the user's values in it can be dropped anywhere.
fn contained<F>(spec: &ChildSpec, build: F) -> Blueprint
where
    F: Fn(ChildContext, &ChildSite<'_>) -> Result<Box<dyn ChildKind>, Failure>
        + Send
        + Sync
        + 'static,
{
    let owner = BlueprintOwner {
        id: spec.id.clone(),
        child: OnceLock::new(),
    };
    let build = Contained::new(build, owner);
    Arc::new(move |context, place| {
        let child = &build.owner().child;
        child.get_or_init(|| context.log.blame(&context.path));
        (*build)(context, place)
    })
}

/// The specification of a child: what to run, and how to supervise it.
///
/// The defaults are those of OTP: the child is always restarted, without delay, and has five
/// seconds to stop (a supervisor has no limit). Queued messages survive the child's own restart,
/// and become dead letters if it is restarted because a sibling failed.
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Failure> {
/// # let system = System::new("demo");
/// use std::time::Duration;
/// use treewarden_supervisor::{Backoff, Child, Restart, Shutdown, Supervisor};
///
/// let child = Child::actor("counter", |_| async { Ok(Counter(0)) })
///     .restart(Restart::Transient)
///     .shutdown(Shutdown::Timeout(Duration::from_secs(1)))
///     .backoff(Backoff::exponential(Duration::from_millis(100), Duration::from_secs(10)));
/// let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
///
/// let counter = tree.actor::<Msg>("counter")?;
/// counter.tell(Msg::Add(5)).await?;
/// assert_eq!(counter.ask(Msg::Total).await?, 5);
///
/// // The supervisor restarts the child with fresh state, and the reference stays valid.
/// counter.kill();
/// assert_eq!(counter.ask(Msg::Total).await?, 0);
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../docs/children.md")]
#[doc(alias = "child_spec", alias = "Props")]
#[derive(Clone)]
#[must_use = "a child does nothing until a supervisor starts it"]
pub struct Child {
    pub(crate) spec: ChildSpec,
    pub(crate) options: ChildOptions,
    pub(crate) blueprint: Blueprint,
}

impl Child {
    /// Creates an actor child. `factory` builds the instance for each incarnation, so every restart
    /// has fresh state. The child has started when [`Actor::started`] has returned.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// let child = Child::actor("counter", |_| async { Ok(Counter(0)) });
    /// let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
    /// let counter = tree.actor::<Msg>("counter")?;
    /// counter.tell(Msg::Add(2)).await?;
    /// assert_eq!(counter.ask(Msg::Total).await?, 2);
    ///
    /// // The reference survives the restart, and the state does not.
    /// counter.kill();
    /// assert_eq!(counter.ask(Msg::Total).await?, 0);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "spawn_linked", alias = "start_link")]
    #[track_caller]
    pub fn actor<A, F, Fut>(id: impl Into<Arc<str>>, mut factory: F) -> Self
    where
        A: Actor,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        Self::actor_or_ignore(id, move |init| {
            let instance = factory(init);
            async move { instance.await.map(Some) }
        })
    }

    /// Creates an actor child whose factory can return `None` to skip the start (OTP: `ignore`).
    /// This is not a failure: the child stays in the tree without an instance.
    #[track_caller]
    pub fn actor_or_ignore<A, F, Fut>(id: impl Into<Arc<str>>, factory: F) -> Self
    where
        A: Actor,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
    {
        // A restarted subtree reuses its address, but a blueprint may also be used twice, so the
        // factory must be shared.
        let factory = Arc::new(Mutex::new(factory));
        let mut child = Self::placed(id, move |context, _| {
            let factory = factory.clone();
            Self::host_actor::<A, _, _>(context, move |init| (factory.locked())(init))
        });
        child.options.has_mailbox = true;
        child
    }

    /// Creates an actor whose state survives restarts. `make` builds each incarnation from the
    /// state that the previous one left.
    ///
    /// Changes that a handler made before it failed remain visible to the next message. Therefore
    /// make related changes together at the end of a handler, and keep no data that can cause a
    /// crash. The state is lost when the process exits, so use a store for durable data.
    ///
    /// If this specification is started twice, the second actor starts when the first has ended.
    ///
    /// ```
    /// use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    /// use treewarden_supervisor::{Child, Kept, Supervisor};
    ///
    /// struct Counter(Kept<u64>);
    ///
    /// impl Actor for Counter {
    ///     type Msg = (u64, Reply<u64>); // the amount to add, and the reply for the sum
    ///     type Error = Failure;
    ///     async fn handle(&mut self, (n, reply): Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
    ///         *self.0 = self.0.checked_add(n).ok_or(Failure::msg("overflow"))?;
    ///         reply.send(*self.0);
    ///         Ok(())
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let counter = Child::keeping("counter", 0, Counter);
    /// let tree = Supervisor::one_for_one("app").child(counter).start(&System::new("demo")).await?;
    /// let counter = tree.actor::<(u64, Reply<u64>)>("counter")?;
    /// counter.ask(|reply| (2, reply)).await?;
    /// assert!(counter.ask(|reply| (u64::MAX, reply)).await.is_err()); // crashes it
    /// assert_eq!(counter.ask(|reply| (3, reply)).await?, 5);
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    #[track_caller]
    pub fn keeping<S, A, F>(id: impl Into<Arc<str>>, state: S, make: F) -> Self
    where
        S: Send + 'static,
        A: Actor,
        F: Fn(Kept<S>) -> A + Send + Sync + 'static,
    {
        let state = Arc::new(tokio::sync::Mutex::new(state));
        let make = Arc::new(make);
        Self::actor(id, move |_| {
            let state = Kept::take(state.clone());
            let make = make.clone();
            async move { Ok(make(state.await)) }
        })
    }

    /// Builds an actor kind whose factory is not shared with other supervisors.
    pub(crate) fn host_actor<A, F, Fut>(
        context: ChildContext,
        factory: F,
    ) -> Result<Box<dyn ChildKind>, Failure>
    where
        A: Actor,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
    {
        actor::ActorKind::host::<A, _, _>(context, factory)
    }

    /// Creates a long-running task that is notified when it should stop. `factory` creates the
    /// future for each incarnation.
    ///
    /// Later siblings wait until the task has started, which is when it calls
    /// [`TaskContext::ready`], drops its context, or returns `Ok`. [`TaskContext::cancelled`]
    /// resolves when the task should stop. If the task then returns `Ok`, its exit reason is
    /// `Shutdown`. If it returns `Ok` before that, the reason is `Normal`.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// let child = Child::task("relay", |cx| async move {
    ///     cx.ready();
    ///     cx.cancelled().await;
    ///     Ok::<(), Failure>(())
    /// });
    /// let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
    /// assert!(tree.shutdown().await.is_clean());
    /// # Ok(())
    /// # }
    /// ```
    pub fn task<F, Fut, E>(id: impl Into<Arc<str>>, mut factory: F) -> Self
    where
        F: FnMut(TaskContext) -> Fut + Send + 'static,
        Fut: Future<Output = Result<(), E>> + Send + 'static,
        E: Into<Failure>,
    {
        let factory = Arc::new(Mutex::new(move |context| -> task::TaskFuture {
            let future = factory(context);
            Box::pin(async move { future.await.map_err(Failure::passed_on) })
        }));
        Self::placed(id, move |context, _| {
            Ok(Box::new(task::TaskKind::new(
                context,
                factory.clone(),
                task::Style::Task,
            )))
        })
    }

    /// Builds a task kind whose factory is not shared with other supervisors.
    pub(crate) fn host_task(
        context: ChildContext,
        start: impl FnMut(TaskContext) -> TaskFuture + Send + 'static,
    ) -> Box<dyn ChildKind> {
        let start = Arc::new(Mutex::new(start));
        Box::new(task::TaskKind::new(context, start, task::Style::Task))
    }

    /// Creates a child that runs a new plain future for each incarnation. It counts as started
    /// immediately. To stop it, the supervisor drops the future at an await, and the exit reason is
    /// `Shutdown`.
    pub fn future<F, Fut>(id: impl Into<Arc<str>>, mut factory: F) -> Self
    where
        F: FnMut() -> Fut + Send + 'static,
        Fut: Future<Output = ()> + Send + 'static,
    {
        let factory = Arc::new(Mutex::new(move |_context| -> task::TaskFuture {
            let future = factory();
            Box::pin(async move {
                future.await;
                Ok(())
            })
        }));
        Self::placed(id, move |context, _| {
            Ok(Box::new(task::TaskKind::new(
                context,
                factory.clone(),
                task::Style::Future,
            )))
        })
    }

    /// Creates a child that runs a blocking function, on a new thread for each incarnation.
    ///
    /// The child counts as started when the function calls [`ready`](BlockingContext::ready),
    /// begins to take work from a channel, or returns `Ok`. To await a future in it, use
    /// `Handle::current().block_on(..)`.
    ///
    /// A thread cannot be interrupted, so the function must check whether it should stop. If it
    /// then returns `Ok`, its exit reason is `Shutdown`, or `Killed` if the shutdown timeout has
    /// expired. To send it work, give it the receiver of a channel. The channel outlives the
    /// incarnations:
    ///
    /// ```
    /// use crossbeam_channel::bounded;
    /// use tokio::sync::mpsc;
    /// use treewarden_runtime::{Failure, System};
    /// use treewarden_supervisor::{Child, Supervisor};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let (jobs, waiting) = bounded::<String>(64); // when full, senders wait or fail
    /// let (done, mut lengths) = mpsc::channel(64);
    /// let child = Child::blocking("measure", move |cx| {
    ///     cx.each(&waiting, |job| done.blocking_send(job.len()))
    /// });
    /// let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
    ///
    /// jobs.try_send("hello".into())?;
    /// assert_eq!(lengths.recv().await, Some(5));
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    #[track_caller]
    pub fn blocking<F, E>(id: impl Into<Arc<str>>, function: F) -> Self
    where
        F: Fn(&BlockingContext) -> Result<(), E> + Send + Sync + 'static,
        E: Into<Failure>,
    {
        let function = Arc::new(move |context: &BlockingContext| {
            function(context).map_err(Failure::passed_on)
        });
        Self::placed(id, move |context, _| {
            Ok(Box::new(blocking::BlockingKind::new(
                context,
                function.clone(),
            )))
        })
    }

    /// Builds a blocking kind whose function is not shared with other supervisors.
    pub(crate) fn host_blocking(
        context: ChildContext,
        function: impl Fn(&BlockingContext) -> Result<(), Failure> + Send + Sync + 'static,
    ) -> Box<dyn ChildKind> {
        Box::new(blocking::BlockingKind::new(context, Arc::new(function)))
    }

    /// Creates a child that runs an actor of the ractor crate (feature `ractor`). For each
    /// incarnation, the factory spawns the actor linked to the given cell, and returns the actor's
    /// cell.
    ///
    /// The actor stops in ractor's usual way: after the current message or, with
    /// [`drain`](Self::drain), after the queued messages. A kill takes effect at its next await. An
    /// error or panic becomes a failure with ractor's message. As usual in ractor, the mailbox is
    /// unbounded and a restart invalidates the actor's reference, so the factory must distribute
    /// each new reference.
    ///
    /// ```
    /// # use treewarden_supervisor::Child;
    /// use ractor::{Actor, ActorProcessingErr, ActorRef, SpawnErr};
    ///
    /// struct Echo;
    ///
    /// impl Actor for Echo {
    ///     type Msg = String;
    ///     type State = ();
    ///     type Arguments = ();
    ///     async fn pre_start(&self, _: ActorRef<String>, _: ()) -> Result<(), ActorProcessingErr> {
    ///         Ok(())
    ///     }
    /// }
    ///
    /// let child = Child::ractor("echo", |parent| async move {
    ///     let (echo, _) = Echo::spawn_linked(None, Echo, (), parent).await?;
    ///     Ok::<_, SpawnErr>(echo.get_cell())
    /// });
    /// ```
    #[cfg(feature = "ractor")]
    pub fn ractor<F, Fut, E>(id: impl Into<Arc<str>>, mut factory: F) -> Self
    where
        F: FnMut(::ractor::ActorCell) -> Fut + Send + 'static,
        Fut: Future<Output = Result<::ractor::ActorCell, E>> + Send + 'static,
        E: Into<Failure>,
    {
        let factory = Arc::new(Mutex::new(move |parent| -> ractor::RactorFuture {
            let future = factory(parent);
            Box::pin(async move { future.await.map_err(Failure::passed_on) })
        }));
        Self::placed(id, move |context, _| {
            Ok(Box::new(ractor::RactorKind::new(context, factory.clone())))
        })
    }

    /// Creates a child from code that spawns a task and returns its `JoinHandle`. `spawn` is called
    /// for each incarnation.
    ///
    /// The child counts as started immediately, and as exited when the handle resolves. To stop it,
    /// the supervisor aborts the task, which takes effect at its next await. If other code aborts
    /// the task, the exit reason is `Killed`.
    ///
    /// ```
    /// use treewarden_supervisor::Child;
    ///
    /// let child = Child::join_handle("poller", || tokio::spawn(async { /* ... */ Ok::<(), std::io::Error>(()) }));
    /// ```
    pub fn join_handle<F, E>(id: impl Into<Arc<str>>, spawn: F) -> Self
    where
        F: FnMut() -> tokio::task::JoinHandle<Result<(), E>> + Send + 'static,
        E: Into<Failure> + Send + 'static,
    {
        let spawner = Arc::new(Mutex::new(spawn));
        Self::placed(id, move |context, _| {
            Ok(Box::new(join::JoinKind::new(context, spawner.clone())))
        })
    }

    /// Creates a child that runs an OS process (feature `process`, Unix only).
    ///
    /// Exit code 0 gives the reason `Normal`, or `Shutdown` if the process was asked to stop. Any
    /// other code or a signal is a failure with [`ProcessFailed`]. The supervisor stops the whole
    /// process group with `SIGTERM` and kills it with `SIGKILL`. No process is left behind, however
    /// the current process exits: see [`Process::reaper`].
    ///
    /// The child has exited when its process group is empty. Processes that outlive the group's
    /// leader, even after a crash, have the [`shutdown`](Self::shutdown) timeout to exit and are
    /// then killed: see [`GroupKilled`].
    #[cfg(all(unix, feature = "process"))]
    pub fn process(id: impl Into<Arc<str>>, process: Process) -> Self {
        Self::placed(id, move |context, _| {
            Ok(Box::new(process::ProcessKind::new(
                context,
                process.clone(),
            )))
        })
    }

    /// Creates a child of a custom kind. The blueprint is called when the child is added to a
    /// supervisor, and must not start anything. If the blueprint fails, the child is rejected.
    #[track_caller]
    pub fn custom<F>(id: impl Into<Arc<str>>, blueprint: F) -> Self
    where
        F: Fn(ChildContext) -> Result<Box<dyn ChildKind>, Failure> + Send + Sync + 'static,
    {
        Self::placed(id, move |context, _| {
            custom::CustomKind::build(context, &blueprint)
        })
    }

    /// Like `custom`, but the blueprint also receives the child's position among its siblings.
    #[track_caller]
    pub(crate) fn placed<F>(id: impl Into<Arc<str>>, blueprint: F) -> Self
    where
        F: Fn(ChildContext, &ChildSite<'_>) -> Result<Box<dyn ChildKind>, Failure>
            + Send
            + Sync
            + 'static,
    {
        let spec = ChildSpec::worker(id);
        Child {
            blueprint: contained(&spec, blueprint),
            spec,
            options: ChildOptions {
                specified_at: Some(Location::caller()),
                ..ChildOptions::default()
            },
        }
    }

    pub(crate) fn supervisor(supervisor: Supervisor) -> Self {
        let spec = ChildSpec::supervisor(supervisor.id.clone());
        Child {
            blueprint: contained(&spec, move |context, place| {
                supervisor::SupervisorKind::build(&supervisor, context, place)
            }),
            spec,
            options: ChildOptions::default(),
        }
    }

    /// Sets when the child is restarted. By default, it is always restarted.
    pub fn restart(mut self, restart: Restart) -> Self {
        self.spec.restart = restart;
        self
    }

    /// Sets how the child is stopped. By default, it is asked to stop and is killed after five
    /// seconds. A supervisor has no time limit by default. For a [spawned](Self::spawned) child,
    /// see [`Spawned::shutdown`](crate::Spawned::shutdown).
    pub fn shutdown(mut self, shutdown: Shutdown) -> Self {
        self.spec.set_shutdown(shutdown);
        self
    }

    /// Declares that this child brings in new work, like a listener or the consumer of a queue.
    ///
    /// Such a child is stopped first, wherever it is in the start order. The supervisor then drains
    /// its [one-shot futures](crate::Tree::spawn_once), and only then stops the other children.
    pub fn intake(mut self) -> Self {
        self.spec.extras_mut().is_intake = true;
        self
    }

    /// Sets the delay before a restart. By default, there is no delay.
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.spec.backoff = Some(Arc::new(backoff));
        self
    }

    /// Delays restarts of this child while a dependency is unavailable. The dependency is a
    /// sibling's ID or a [probe](Need::probe). Call it once for each dependency. By default there
    /// are none.
    ///
    /// While the child waits, it uses up neither the [intensity](Supervisor::intensity) nor its
    /// [backoff](Self::backoff), and its messages stay queued. The dependency is checked again
    /// within a second. Events and snapshots name the missing dependency.
    ///
    /// Only restarts wait: the first start fails if a dependency is missing, and a running child is
    /// not stopped when one becomes unavailable.
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use std::time::Duration;
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # let connect = std::future::pending::<()>;
    /// let tree = Supervisor::one_for_one("app")
    ///     .child(Child::future("database", connect))
    ///     .child(Child::actor("counter", |_| async { Ok(Counter(0)) }).waits_for("database"))
    ///     .start(&system)
    ///     .await?;
    /// let counter = tree.actor::<Msg>("counter")?;
    ///
    /// // The counter is not restarted while the database is stopped.
    /// tree.terminate_child("database").await?;
    /// counter.kill();
    /// assert!(counter.ask(Msg::Total).timeout(Duration::from_secs(60)).await.is_err());
    ///
    /// tree.restart_child("database").await?;
    /// assert_eq!(counter.ask(Msg::Total).await?, 0);
    /// # Ok(())
    /// # }
    /// ```
    pub fn waits_for(mut self, need: impl Into<Need>) -> Self {
        self.spec.extras_mut().needs.push(need.into());
        self
    }

    /// Restarts a healthy child periodically: at a given age, after a number of messages, or when
    /// it uses too much memory. By default, a child is never recycled.
    ///
    /// - **Nothing is lost.** An actor finishes its current message, waits for its
    ///   [tasks](treewarden_runtime::Context::pipe), and exits. Queued and stashed messages are
    ///   kept for the next incarnation. A task is [notified](TaskContext::cancelled) and has no
    ///   deadline. A plain future is dropped at its next await, so do not recycle one that must
    ///   finish its work.
    /// - **A supervisor recycles one child at a time**, and the ages vary by up to 10%. All but one
    ///   of a pool's workers therefore stay available.
    /// - Recycling does not count as a restart, or toward any limit.
    pub fn recycle(mut self, recycle: Recycle) -> Self {
        self.spec.extras_mut().recycle = Some(recycle);
        self
    }

    /// Sets whether this child's exit can shut down the supervisor; see
    /// [`AutoShutdown`](crate::AutoShutdown). The default is `false`.
    pub fn significant(mut self, significant: bool) -> Self {
        self.spec.significant = significant;
        self
    }

    /// Sets how long a start may take. After this timeout the child is killed and its start fails.
    /// By default there is no limit, as in OTP.
    pub fn start_timeout(mut self, timeout: Duration) -> Self {
        self.spec.start_timeout = Some(timeout);
        self
    }

    /// Sets what happens to queued messages after this child fails. By default, they are kept.
    pub fn queue_on_own_restart(mut self, fate: QueueFate) -> Self {
        self.spec.queue_on_own_restart = fate;
        self
    }

    /// Sets what happens to queued messages when this child is restarted because a sibling failed.
    /// By default, they become dead letters.
    pub fn queue_on_group_restart(mut self, fate: QueueFate) -> Self {
        self.spec.queue_on_group_restart = fate;
        self
    }

    /// Sets the mailbox of an actor. Other kinds have no mailbox. The default is bounded.
    pub fn mailbox(mut self, mailbox: Mailbox) -> Self {
        self.options.mailbox = mailbox;
        self
    }

    /// Sets where an actor or task runs. The default is the tokio runtime that started the tree.
    pub fn dispatcher(mut self, dispatcher: Dispatcher) -> Self {
        self.options.dispatcher = dispatcher;
        self
    }

    /// Where an actor or task runs.
    #[deprecated(since = "0.1.0", note = "renamed to `dispatcher`")]
    pub fn placement(self, dispatcher: Dispatcher) -> Self {
        self.dispatcher(dispatcher)
    }

    /// Sets whether an actor that is asked to stop first handles its queued messages, while
    /// rejecting new ones. The deadline of [`shutdown`](Self::shutdown) still applies. The default
    /// is `false`.
    pub fn drain(mut self, drain: bool) -> Self {
        self.options.drain = drain;
        self
    }

    /// Sets how long an actor's handler may take, and what happens if it takes longer. Other kinds
    /// have no handlers. By default there is no limit, and handlers are not monitored.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use treewarden_runtime::{Actor, Context, Failure};
    /// # struct Mill;
    /// # impl Actor for Mill {
    /// #     type Msg = ();
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, _: (), _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
    /// # }
    /// use treewarden_runtime::HandlerBudget;
    /// use treewarden_supervisor::Child;
    ///
    /// let child = Child::actor("mill", |_| async { Ok(Mill) })
    ///     .handler_budget(HandlerBudget::cancel(Duration::from_secs(2)));
    /// ```
    pub fn handler_budget(mut self, budget: HandlerBudget) -> Self {
        self.options.budget = Some(budget);
        self
    }

    /// Replaces the whole state machine specification, for tests that read it from a script.
    #[cfg(feature = "unstable-machines")]
    pub fn with_spec(mut self, spec: ChildSpec) -> Self {
        self.spec = spec;
        self
    }

    /// Returns the child's ID.
    #[must_use]
    pub fn id(&self) -> &Arc<str> {
        &self.spec.id
    }
}

impl From<Supervisor> for Child {
    /// Converts a supervisor into a permanent child with no shutdown timeout.
    fn from(supervisor: Supervisor) -> Self {
        Child::supervisor(supervisor)
    }
}

impl fmt::Debug for Child {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Child")
            .field("spec", &self.spec)
            .field("options", &self.options)
            .finish_non_exhaustive()
    }
}
