//! The kinds of children, and the constructors of [`Child`] for them.
//!
//! Each kind has its own file and implements [`ChildKind`]: `actor.rs`, `task.rs`, `blocking.rs`,
//! `join.rs`, `supervisor.rs`, `process/`, `ractor.rs`. `kept.rs` holds actor state that survives
//! restarts, and `custom.rs` isolates the kinds that users implement. `cloning.rs` adapts factories.

mod actor;
mod blocking;
mod cloning;
mod command;
mod custom;
mod incarnation;
mod join;
mod kept;
#[cfg(all(unix, feature = "process"))]
mod process;
#[cfg(feature = "ractor")]
mod ractor;
mod supervisor;
mod task;

use std::future::{Future, ready};
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Actor, Failure, Init};

pub use self::blocking::BlockingContext;
pub use self::cloning::{CloneFactory, cloning};
pub use self::kept::Kept;
#[cfg(all(unix, feature = "process"))]
pub use self::process::{GroupKilled, Output, Process, ProcessFailed};
pub use self::task::TaskContext;
pub(crate) use self::task::{Style, TaskFactory, TaskFuture, TaskKind};
use crate::machine::{ChildSpec, Restart};
use crate::spec::{Child, ChildContext, ChildKind, ChildOptions, Supervisor, contained};

impl Child {
    /// Creates an actor child. `factory` builds the instance for each incarnation, so every restart
    /// has fresh state. The child has started when [`Actor::started`] has returned.
    ///
    /// To move a captured handle into the actor, wrap the factory in [`cloning`](fn@cloning). For an
    /// actor that cannot be built again, use [`instance`](Self::instance).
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
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static, // to capture handles, use `cloning`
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
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static, // to capture handles, use `cloning`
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

    /// Creates a [temporary](Restart::Temporary) child from an actor that exists already, such as one
    /// that owns a socket. [`Tree::start_actor`](crate::Tree::start_actor) also starts it.
    ///
    /// The actor runs once. Any later start of this child or of a clone is skipped, as with
    /// [`actor_or_ignore`](Self::actor_or_ignore).
    #[track_caller]
    pub fn instance<A: Actor>(id: impl Into<Arc<str>>, actor: A) -> Self {
        Self::built_once(id, move |_| actor)
    }

    /// Creates a temporary actor child whose first start calls `build`.
    #[track_caller]
    pub(crate) fn built_once<A: Actor>(
        id: impl Into<Arc<str>>,
        build: impl FnOnce(Init<A::Msg>) -> A + Send + 'static,
    ) -> Self {
        let mut build = Some(build);
        let factory = move |init| ready(Ok(build.take().map(|build| build(init))));
        Self::actor_or_ignore(id, factory).restart(Restart::Temporary)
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
    /// Use it if later siblings must not start before the task is ready. For any other loop, use
    /// [`Tree::spawn`](crate::Tree::spawn), or [`spawned`](Self::spawned) in a list of children.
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
        F: FnMut(TaskContext) -> Fut + Send + 'static, // to capture handles, use `cloning`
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
                Style::Task,
            )))
        })
    }

    /// Builds a task kind whose factory is not shared with other supervisors.
    pub(crate) fn host_task(
        context: ChildContext,
        style: Style,
        start: impl FnMut(TaskContext) -> TaskFuture + Send + 'static,
    ) -> Box<dyn ChildKind> {
        let start = Arc::new(Mutex::new(start));
        Box::new(task::TaskKind::new(context, start, style))
    }

    /// Creates a child that runs a new plain future for each incarnation. It counts as started
    /// immediately. To stop it, the supervisor drops the future at an await, and the exit reason is
    /// `Shutdown`.
    ///
    /// Prefer [`Tree::spawn`](crate::Tree::spawn), or [`spawned`](Self::spawned) in a list of
    /// children. Those also accept a future that returns a `Result` or needs time to clean up.
    pub fn future<F, Fut>(id: impl Into<Arc<str>>, mut factory: F) -> Self
    where
        F: FnMut() -> Fut + Send + 'static, // to capture handles, use `cloning`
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
                Style::Future,
            )))
        })
    }

    /// Creates a child that runs a blocking function, on a new thread for each incarnation.
    ///
    /// Use it for a loop that blocks its thread. For an async loop, use
    /// [`Tree::spawn`](crate::Tree::spawn).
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
    /// The actor stops in ractor's usual way: after the queued messages or, without
    /// [`drain`](Self::drain), after the current one. A kill takes effect at its next await. An
    /// error or panic becomes a failure with ractor's message. As usual in ractor, the mailbox is
    /// unbounded and a restart invalidates the actor's reference, so the factory must distribute
    /// each new reference.
    ///
    /// If the factory does not link its actor, the supervisor does. The actors that the child has
    /// linked below itself during its start get the child's [`shutdown`](Self::shutdown) time to
    /// end after it, so that their names are free for the next incarnation. One that still drains
    /// then is killed. If another actor that is linked to the given cell fails, the child's actor
    /// is stopped, and is killed after the same time. Both times are five seconds if the child has
    /// no shutdown timeout.
    ///
    /// **A drain does not empty the queue of a ractor `Factory`.** It moves the jobs from the
    /// mailbox into that queue. The factory's workers then finish their current jobs, and the
    /// queued ones go to its discard handler. To finish them all, make the child transient, send
    /// `DrainRequests` before the shutdown, and wait until the factory has stopped. The example
    /// `ractor` does that.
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
        let mut child = Self::placed(id, move |context, _| {
            Ok(Box::new(ractor::RactorKind::new(context, factory.clone())))
        });
        child.options.has_foreign_mailbox = true;
        child.options.has_foreign_tasks = true;
        child
    }

    /// Creates a child from code that spawns a task and returns its `JoinHandle`. `spawn` is called
    /// for each incarnation.
    ///
    /// Use it if a library spawns the task. If you have the future itself, use
    /// [`Tree::spawn`](crate::Tree::spawn), or [`spawned`](Self::spawned) in a list of children.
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
        let mut child = Self::placed(id, move |context, _| {
            Ok(Box::new(join::JoinKind::new(context, spawner.clone())))
        });
        child.options.has_foreign_tasks = true;
        child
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
        let mut child = Self::placed(id, move |context, _| {
            Ok(Box::new(process::ProcessKind::new(
                context,
                process.clone(),
            )))
        });
        child.options.is_process = true;
        child
    }

    /// Creates a child of a custom kind. The blueprint is called when the child is added to a
    /// supervisor, and must not start anything. That supervisor may be locked, so the blueprint must
    /// not look up or inspect children either. If the blueprint fails, the child is rejected.
    #[track_caller]
    pub fn custom<F>(id: impl Into<Arc<str>>, blueprint: F) -> Self
    where
        F: Fn(ChildContext) -> Result<Box<dyn ChildKind>, Failure> + Send + Sync + 'static,
    {
        let mut child = Self::placed(id, move |context, _| {
            custom::CustomKind::build(context, &blueprint)
        });
        child.options.has_foreign_tasks = true;
        child.options.is_custom = true;
        child
    }

    pub(crate) fn supervisor(supervisor: Supervisor) -> Self {
        let mut spec = ChildSpec::supervisor(supervisor.id.clone());
        spec.inherit_uses(supervisor.children.iter().map(|child| &child.spec));
        Child {
            blueprint: contained(&spec, move |context, place| {
                supervisor::SupervisorKind::build(&supervisor, context, place)
            }),
            spec,
            options: ChildOptions::default(),
        }
    }
}

impl From<Supervisor> for Child {
    /// Converts a supervisor into a permanent child with no shutdown timeout.
    fn from(supervisor: Supervisor) -> Self {
        Child::supervisor(supervisor)
    }
}
