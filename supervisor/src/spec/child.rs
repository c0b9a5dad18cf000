//! The specification of a child: its settings, and a blueprint that builds its kind.

use std::fmt;
use std::panic::Location;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_runtime::plumbing::{Contained, Owner};
use treewarden_runtime::{Dispatcher, Failure, HandlerBudget, Mailbox, Panic};

use super::kind::{ChildContext, ChildKind, ChildOptions};
use crate::driver::ChildSite;
use crate::events::repeats::is_numbered;
use crate::events::tree_log::{Blame, TreeLog};
use crate::machine::{Backoff, ChildRole, ChildSpec, QueueFate, Restart, Shutdown};
use crate::policy::{Memory, Need, Recycle};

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
pub(crate) fn contained<F>(spec: &ChildSpec, build: F) -> Blueprint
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
/// seconds to stop (a supervisor has no limit). Unlike in OTP, queued messages survive a restart,
/// and an actor handles them before a final stop.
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
    /// Returns the number of a worker or a partition, which is its ID.
    pub(crate) fn number(&self) -> Option<usize> {
        self.spec.id.parse().ok()
    }

    /// Returns whether both are clones of one child.
    pub(crate) fn has_factory_of(&self, other: &Child) -> bool {
        Arc::ptr_eq(&self.blueprint, &other.blueprint)
    }

    /// Returns a setting that differs in `other`, among those that are fixed once a child is built.
    pub(crate) fn other_fixed_setting(&self, other: &Child) -> Option<&'static str> {
        let (one, another) = (&self.options, &other.options);
        let settings = [
            ("mailbox", one.mailbox != another.mailbox),
            ("dispatcher", one.dispatcher != another.dispatcher),
            ("drain", one.drain != another.drain),
            ("handler_budget", one.budget != another.budget),
        ];
        let (setting, _) = settings.into_iter().find(|(_, differs)| *differs)?;
        Some(setting)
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

    /// Returns the policies of the child.
    #[doc(hidden)]
    pub fn spec(&self) -> &ChildSpec {
        &self.spec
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
    /// its [one-shot futures](crate::Tree::spawn_once), and only then stops the other children. Give
    /// an accept loop the tree's token or [`Shutdown::BrutalKill`]. Intake that is restarting is
    /// stopped when it has started, or else at the end of the drain.
    ///
    /// A task that calls `spawn_once` on its supervisor counts as intake without this call, where that
    /// cannot cost any work. It must have `BrutalKill`, or be the first child with a cleanup that the
    /// supervisor would stop anyway. Under a dynamic supervisor, it need not be the first, because the
    /// children stop together. A loop with a shutdown time but without the tree's token keeps its turn,
    /// because a stop does not reach it. The jobs that any other task leaves still drain.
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
    /// While the child waits, it uses up neither the [intensity](crate::Supervisor::intensity) nor
    /// its [backoff](Self::backoff), and its messages stay queued. The dependency is checked again
    /// within a second. Events and snapshots name the missing dependency.
    ///
    /// Only restarts wait: the first start fails if a dependency is missing, and a running child is
    /// not stopped when one becomes unavailable. A restart for a sibling's failure does not wait
    /// either. If that start fails, the child's next attempt waits.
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
    /// - **No message is lost.** An actor finishes its current message, and waits for its
    ///   [tasks](treewarden_runtime::Context::pipe). A new instance then takes over the queued and
    ///   stashed messages. A ractor actor refuses new messages and handles its queue.
    /// - **Timers and [streams](treewarden_runtime::Context::attach) end with the incarnation.**
    ///   The queued messages of timers become dead letters. The actor stops reading its streams,
    ///   and is replaced when it has handled their queued items and the messages ahead of those.
    /// - **A slow task defers the recycling of its actor.** After three seconds, the actor logs a
    ///   warning and handles messages again. It is replaced as soon as none of its tasks runs.
    /// - **A future starts again from its beginning.** A task is
    ///   [notified](crate::TaskContext::cancelled) and has no deadline. A plain or spawned future
    ///   is dropped, so a job that takes longer than its age restarts forever and never finishes.
    /// - **A process has its [`shutdown`](Self::shutdown) time**, and is then killed.
    /// - **A subtree is stopped and started again.** Its children have only their shutdown time,
    ///   and those added at run time are removed. Its spawned futures without a token are dropped.
    ///   To lose no message, recycle its actors instead.
    /// - **A supervisor recycles one child at a time**, apart from deferred ones, and the ages vary
    ///   by up to 10%. A pool recycles no further worker while one fails to start again.
    /// - **The child counts as running throughout.** Routers treat a recycled actor like one in a long
    ///   handler, and a stop or a drain takes precedence.
    /// - Recycling does not count as a restart, or toward any limit. If the next start fails, the child
    ///   has failed like a running one.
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
    ///
    /// The timeout also applies to a child that is told to stop before it has started. During a
    /// shutdown, a start continues until it is the turn of the child to stop. Without a timeout, it
    /// continues for at most five seconds while the later children stop.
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
    /// By default, they are kept.
    pub fn queue_on_group_restart(mut self, fate: QueueFate) -> Self {
        self.spec.queue_on_group_restart = fate;
        self
    }

    /// Sets the mailbox of an actor. Other kinds have no mailbox. The default is bounded.
    pub fn mailbox(mut self, mailbox: Mailbox) -> Self {
        self.options.mailbox = mailbox;
        self.options.is_mailbox_set = true;
        self
    }

    /// Sets where the child runs. The default is the dispatcher of its supervisor, and for a root
    /// the tokio runtime that started the tree. An unknown name fails the start.
    ///
    /// The dispatcher of a subtree or a pool applies to all descendants that have none of their
    /// own. With [`Dispatcher::OwnThread`], each actor and task then has a thread, but the one-shot
    /// futures stay on the runtime. The supervisor itself stays where its parent runs. A
    /// descendant that cannot have a thread, such as a [`join_handle`](Self::join_handle), logs a
    /// warning.
    pub fn dispatcher(mut self, dispatcher: Dispatcher) -> Self {
        self.options.dispatcher = dispatcher;
        self
    }

    /// Sets whether an actor handles its queued messages before a final stop, while it rejects new
    /// ones. The deadline of [`shutdown`](Self::shutdown) still applies. The default is `true`,
    /// except in singletons and kept items, where a drain could overlap with a successor.
    ///
    /// An actor that is stopped for a restart does not drain. Its mailbox stays open, and the next
    /// incarnation handles it. Unless this is `false`, the actor first handles the results of its
    /// [tasks](treewarden_runtime::Context::pipe).
    pub fn drain(mut self, drain: bool) -> Self {
        self.options.drain = Some(drain);
        self
    }

    /// Makes an actor drain in every stop, even before a restart. It is for the host of guests that
    /// would otherwise wait for each other's replies during its cleanup.
    #[doc(hidden)]
    pub fn always_drain(mut self) -> Self {
        self.options.always_drains = true;
        self.drain(true)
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

impl Child {
    /// Logs each setting that this kind of child cannot honor. `dispatcher` is the child's own or
    /// the inherited one.
    pub(crate) fn warn_of_ignored_settings(
        &self,
        dispatcher: &Dispatcher,
        path: &str,
        log: &TreeLog,
    ) {
        let warn = |setting, reason| warn_of_ignored(log, path, setting, reason);
        let options = &self.options;
        let recycle = self.spec.recycle();

        let memory = recycle.and_then(|recycle| recycle.memory.as_ref());
        let has_own_memory = options.is_process || options.is_custom;
        if matches!(memory, Some((_, Memory::Own))) && !has_own_memory {
            let reason = "it applies only to a process; use `Recycle::memory`";
            warn("Recycle::process_memory", reason);
        }
        if options.has_mailbox {
            return;
        }

        if options.is_mailbox_set {
            warn("mailbox", FOR_ACTORS);
        }
        if options.budget.is_some() {
            warn("handler_budget", FOR_ACTORS);
        }
        if options.drains() && !options.has_foreign_mailbox {
            warn("drain", FOR_ACTORS);
        }
        if recycle.is_some_and(|recycle| recycle.messages.is_some()) && !options.is_custom {
            warn("Recycle::messages", FOR_ACTORS);
        }

        // A subtree applies these to all its queues. Only a value other than the default was set.
        if self.spec.role == ChildRole::Worker && !options.is_custom {
            let reason = "it has no queue that outlives a restart";
            if self.spec.queue_on_own_restart != QueueFate::Keep {
                warn("queue_on_own_restart", reason);
            }
            if self.spec.queue_on_group_restart != QueueFate::Keep {
                warn("queue_on_group_restart", reason);
            }
        }

        // A server that inherits `OwnThread` honors it: a subtree's setting excludes one-shot
        // futures, such as connections.
        if options.has_foreign_tasks && *dispatcher == Dispatcher::OwnThread {
            let reason = "other code spawns its tasks; use a named dispatcher";
            warn("Dispatcher::OwnThread", reason);
        } else if options.is_server && options.dispatcher == Dispatcher::OwnThread {
            let reason = "its connections outlive that thread; use a named dispatcher";
            warn("Dispatcher::OwnThread", reason);
        }
    }
}

const FOR_ACTORS: &str =
    "it applies only to an actor; in a subtree or a pool, set it on each actor";

#[cold]
pub(crate) fn warn_of_ignored(log: &TreeLog, path: &str, setting: &str, reason: &str) {
    // A dynamic supervisor may start thousands of children from one specification.
    if !is_numbered(path) || log.repeats().admit(path, "ignored a setting") {
        tracing::warn!(path, "{path} ignores its setting `{setting}`: {reason}");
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
