//! Spawning actors, with their dispatcher, mailbox and name.

use std::{fmt, future::Future, sync::Arc};

use tokio::runtime::Handle;
use treewarden_base::env;

use super::{System, coop_budget::SpendsCoopBudget};
use crate::{
    actor::{
        Actor,
        cell::{
            Cell, Core,
            address::host,
            command,
            starter::{Factory, Once},
            thread,
            watched::WatchedAddress,
        },
        context::Init,
        host::{HostHandle, HostSpec, Hosted, Observer},
        reference::ActorRef,
        watchdog::{Unwatched, WatchEntry},
    },
    base::id::ActorId,
    mailbox::{Accessors, Mailbox, Queue, WeighsOtherMessages},
    message::envelope::{Envelope, attach_span},
    system::registry::NameTaken,
};

/// Where an actor runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dispatcher {
    /// As a task on the tokio runtime of the caller.
    #[default]
    Caller,
    /// As a task on a named dispatcher, which is another tokio runtime: see
    /// [`SystemBuilder::dispatcher`](crate::SystemBuilder::dispatcher).
    Dispatcher(Arc<str>),
    /// On its own thread, for handlers that block. References and supervision work as usual. A stop
    /// or kill waits for the current handler, because a thread cannot be interrupted. The actor
    /// ends with the runtime of the caller, like a task.
    OwnThread,
}

/// Options for a single actor: name, mailbox, dispatcher.
#[derive(Clone, Debug, Default)]
pub struct SpawnOptions {
    name: Option<Arc<str>>,
    mailbox: Mailbox,
    dispatcher: Dispatcher,
}

impl SpawnOptions {
    /// No name, the default mailbox, the runtime of the caller.
    pub fn new() -> Self {
        Self::default()
    }

    /// A name in the system. The path is then `/name`.
    pub fn name(mut self, name: impl Into<Arc<str>>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// The mailbox. Default: bounded.
    pub fn mailbox(mut self, mailbox: Mailbox) -> Self {
        self.mailbox = mailbox;
        self
    }

    /// Where it runs. Default: as a task on the runtime of the caller.
    pub fn dispatcher(mut self, dispatcher: Dispatcher) -> Self {
        self.dispatcher = dispatcher;
        self
    }
}

/// Why an actor was not spawned. It has been dropped; nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SpawnError {
    /// Another actor has this name.
    NameTaken(NameTaken),
    /// Its mailbox weighs messages of another type.
    WeighsOtherMessages(WeighsOtherMessages),
    /// The system has no dispatcher of that name.
    NoSuchDispatcher {
        /// The name.
        name: Arc<str>,
    },
    /// The operating system failed to create a thread.
    NoThread {
        /// The operating system's error.
        cause: Arc<str>,
    },
}

impl fmt::Display for SpawnError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NameTaken(error) => error.fmt(f),
            Self::WeighsOtherMessages(error) => error.fmt(f),
            Self::NoSuchDispatcher { name } => write!(
                f,
                "the system has no dispatcher {name:?}; give it one with SystemBuilder::dispatcher"
            ),
            Self::NoThread { cause } => {
                write!(f, "failed to start a thread for the actor: {cause}")
            }
        }
    }
}

impl std::error::Error for SpawnError {}

impl System {
    /// Spawns an actor without a supervisor. It is never restarted: when it ends, its address is
    /// gone.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime, like [`tokio::spawn`].
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let counter = system.spawn(Counter(0));
    /// assert_eq!(counter.ask(Msg::Total).await?, 0);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "actorOf")]
    pub fn spawn<A: Actor>(&self, actor: A) -> ActorRef<A::Msg> {
        let queue = Queue::new(
            Mailbox::default()
                .queue_config(message_of, accessors(self))
                .expect("the default mailbox weighs nothing"),
        );
        let id = self.next_id();
        let cell = self.cell(id, None, queue, command::START);
        let reference = self.attach_cell(&cell);
        let host = host::<A, _, _>(cell, Some(actor), Once, Unwatched);
        self.spawn_task_here(&reference.cell.core, task_of(host));
        reference
    }

    /// [`spawn`](Self::spawn) with a name.
    ///
    /// # Errors
    ///
    /// [`NameTaken`]; the actor has been dropped then.
    pub fn spawn_named<A: Actor>(
        &self,
        name: impl Into<Arc<str>>,
        actor: A,
    ) -> Result<ActorRef<A::Msg>, NameTaken> {
        match self.spawn_with(SpawnOptions::new().name(name), actor) {
            Ok(reference) => Ok(reference),
            Err(SpawnError::NameTaken(error)) => Err(error),
            Err(error) => unreachable!("only a name was chosen: {error}"),
        }
    }

    /// [`spawn`](Self::spawn) with options.
    ///
    /// # Errors
    ///
    /// See [`SpawnError`].
    pub fn spawn_with<A: Actor>(
        &self,
        options: SpawnOptions,
        actor: A,
    ) -> Result<ActorRef<A::Msg>, SpawnError> {
        let dispatcher = self.resolve(&options.dispatcher)?;
        let queue = options
            .mailbox
            .queue_config(message_of, accessors(self))
            .map_err(SpawnError::WeighsOtherMessages)?;
        let id = self.next_id();
        let path = options.name.as_deref().map(path_of);
        let cell = self.cell(id, path, Queue::new(queue), command::START);
        if let Some(name) = options.name {
            let reference = ActorRef { cell: cell.clone() };
            self.registry()
                .register(name, &reference)
                .map_err(SpawnError::NameTaken)?;
        }
        let reference = self.attach_cell(&cell);
        let host = host::<A, _, _>(cell, Some(actor), Once, Unwatched);
        self.run_at(dispatcher, &reference.cell, task_of(host))?;
        Ok(reference)
    }

    /// Creates an address whose incarnations the owner of the handle starts. See [`crate::actor::host`].
    ///
    /// # Errors
    ///
    /// See [`SpawnError`]. A hosted address is not registered by name, so it cannot have a name
    /// conflict.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime, if the spec names no dispatcher.
    #[doc(hidden)]
    pub fn host<A, F, Fut>(
        &self,
        spec: HostSpec,
        factory: F,
        observer: Arc<dyn Observer>,
    ) -> Result<(ActorRef<A::Msg>, HostHandle), SpawnError>
    where
        A: Actor,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
    {
        let dispatcher = self.resolve(&spec.dispatcher)?;
        let queue = spec
            .mailbox
            .queue_config(message_of, accessors(self))
            .map_err(SpawnError::WeighsOtherMessages)?;
        // The cell has no initial commands (the `0`), so nothing starts yet. The factory creates an
        // actor each time the owner of the handle requests a start.
        let cell = self.cell(self.next_id(), Some(spec.path), Queue::new(queue), 0);
        cell.core.set_observer(observer);

        // The budget is the time limit for a handler, which the watchdog enforces. An actor without
        // a budget is faster in a separate run loop. A debug build does not compile that second
        // loop, and uses the watched one without a watchdog entry.
        if !cfg!(debug_assertions) && spec.budget.is_none() {
            let host = host::<A, _, _>(cell.clone(), None, Factory::new(factory), Unwatched);
            self.run_at(dispatcher, &cell, host)?;
        } else {
            let watchdog = &self.inner.watchdog;
            let entry = spec.budget.map(|(budget, specified_at)| {
                Arc::new(WatchEntry::new(watchdog.clone(), budget, specified_at))
            });
            let runtime = dispatcher.runtime();
            let watched =
                WatchedAddress::<A, F>::new(cell.clone(), factory, entry.clone(), runtime);
            if let Some(entry) = entry {
                // This may have to start the watchdog's thread. It comes before the task is
                // spawned, so that a failure leaves nothing running.
                let target = Arc::downgrade(&watched);
                watchdog
                    .watch(entry, target)
                    .map_err(|error| SpawnError::NoThread {
                        cause: error.to_string().into(),
                    })?;
            }
            self.run_at(dispatcher, &cell, task_of(watched.host()))?;
        }

        let hosted: Arc<dyn Hosted> = cell.clone();
        Ok((ActorRef { cell }, HostHandle::new(hosted)))
    }

    /// The runtime that a dispatcher stands for: the caller's, unless a dispatcher is named.
    ///
    /// # Errors
    ///
    /// [`SpawnError::NoSuchDispatcher`].
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime, unless a dispatcher is named.
    #[doc(hidden)]
    pub fn runtime(&self, dispatcher: &Dispatcher) -> Result<Handle, SpawnError> {
        match dispatcher {
            Dispatcher::Caller | Dispatcher::OwnThread => Ok(Handle::current()),
            Dispatcher::Dispatcher(name) => self
                .inner
                .dispatchers
                .get(name)
                .cloned()
                .ok_or_else(|| SpawnError::NoSuchDispatcher { name: name.clone() }),
        }
    }

    fn resolve(&self, dispatcher: &Dispatcher) -> Result<ResolvedDispatcher, SpawnError> {
        Ok(match dispatcher {
            Dispatcher::Caller => ResolvedDispatcher::Here,
            Dispatcher::Dispatcher(_) => ResolvedDispatcher::Task(self.runtime(dispatcher)?),
            Dispatcher::OwnThread if env::is_simulated() => ResolvedDispatcher::Here,
            Dispatcher::OwnThread => ResolvedDispatcher::Thread(Handle::current()),
        })
    }

    /// Spawns a task that belongs to this system on `runtime`, through the task scheduler if there
    /// is one.
    ///
    /// This is for implementing supervisors.
    #[doc(hidden)]
    #[allow(clippy::disallowed_methods, reason = "the task reports its own exit")]
    pub fn spawn_task(&self, runtime: &Handle, task: impl Future<Output = ()> + Send + 'static) {
        let task = task_of(task);
        match &self.inner.task_scheduler {
            None => drop(runtime.spawn(SpendsCoopBudget { task })),
            Some(scheduler) => drop(runtime.spawn(scheduler.pass(Box::pin(task)))),
        }
    }

    /// Like `spawn_task`, with a name for tokio-console.
    #[doc(hidden)]
    #[cfg_attr(not(all(tokio_unstable, feature = "console")), allow(unused_variables))]
    pub fn spawn_named_task(
        &self,
        runtime: &Handle,
        name: &str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        #[cfg(all(tokio_unstable, feature = "console"))]
        if self.inner.task_scheduler.is_none() {
            let builder = tokio::task::Builder::new().name(name);
            return drop(builder.spawn_on(SpendsCoopBudget { task }, runtime));
        }
        self.spawn_task(runtime, task);
    }

    /// Spawns the task of an address on the caller's runtime. It avoids a `Handle`, whose reference
    /// count all workers share.
    #[allow(clippy::disallowed_methods, reason = "the task reports its own exit")]
    pub(crate) fn spawn_task_here(
        &self,
        core: &Core,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        if cfg!(all(tokio_unstable, feature = "console")) {
            return self.spawn_named_task(&Handle::current(), &core.path(), task);
        }
        match &self.inner.task_scheduler {
            None => drop(tokio::spawn(SpendsCoopBudget { task })),
            Some(scheduler) => drop(tokio::spawn(scheduler.pass(Box::pin(task)))),
        }
    }

    fn run_at<M: Send + 'static>(
        &self,
        dispatcher: ResolvedDispatcher,
        cell: &Arc<Cell<M>>,
        host: impl Future<Output = ()> + Send + 'static,
    ) -> Result<(), SpawnError> {
        match dispatcher {
            ResolvedDispatcher::Here => self.spawn_task_here(&cell.core, host),
            #[cfg(feature = "console")]
            ResolvedDispatcher::Task(runtime) => {
                self.spawn_named_task(&runtime, &cell.core.path(), host)
            }
            #[cfg(not(feature = "console"))]
            ResolvedDispatcher::Task(runtime) => self.spawn_task(&runtime, host),
            ResolvedDispatcher::Thread(runtime) => {
                let serve = thread::serve(runtime, cell.clone(), host);
                thread::start(&cell.core.path(), serve).map_err(|error| SpawnError::NoThread {
                    cause: error.to_string().into(),
                })?;
            }
        }
        Ok(())
    }

    pub(crate) fn next_id(&self) -> ActorId {
        ActorId(self.inner.ids.next())
    }

    /// Creates a cell with the default mailbox and no pending control requests.
    pub(crate) fn default_cell<M: Send + 'static>(
        &self,
        id: ActorId,
        path: Arc<str>,
    ) -> Arc<Cell<M>> {
        let config = Mailbox::default().queue_config(message_of, accessors(self));
        Arc::new(Cell {
            queue: Queue::new(config.expect("the default mailbox weighs nothing")),
            core: Core::new(id, Some(path), self.clone(), 0),
        })
    }

    fn cell<M>(
        &self,
        id: ActorId,
        path: Option<Arc<str>>,
        queue: Queue<Envelope<M>>,
        commands: u32,
    ) -> Arc<Cell<M>> {
        super::heap::grow_ahead(id.0);
        Arc::new(Cell {
            queue,
            core: Core::new(id, path, self.clone(), commands),
        })
    }
}

/// A dispatcher that was looked up.
enum ResolvedDispatcher {
    Here,
    Task(Handle),
    Thread(Handle),
}

impl ResolvedDispatcher {
    fn runtime(&self) -> Handle {
        match self {
            Self::Here => Handle::current(),
            Self::Task(runtime) | Self::Thread(runtime) => runtime.clone(),
        }
    }
}

/// Prepares a future for a spawn. Each type of task takes hundreds of functions to compile, so a
/// debug build boxes the future.
#[inline]
pub(crate) fn task_of(
    future: impl Future<Output = ()> + Send + 'static,
) -> impl Future<Output = ()> + Send + 'static {
    #[cfg(debug_assertions)]
    let future = crate::base::erased(future);
    future
}

fn message_of<M>(envelope: &Envelope<M>) -> &M {
    &envelope.message
}

/// Returns the functions with which a shedding or fair mailbox reads and marks envelopes.
fn accessors<M>(system: &System) -> Accessors<Envelope<M>> {
    Accessors {
        on_send: system
            .inner
            .propagates_spans
            .then_some(|envelope| attach_span(&mut envelope.header)),
        now: || tokio::time::Instant::now().into_std(),
        criticality_of: |envelope| envelope.criticality(),
        mark_discarded: |envelope, reason| envelope.mark_discarded(reason),
    }
}

/// Returns the path of a named actor. A name such as `#7` gets another `#`, because `/#7` is the path
/// of an unnamed actor.
fn path_of(name: &str) -> Arc<str> {
    let number = name.trim_start_matches('#');
    if name.starts_with('#') && number.parse::<u64>().is_ok() {
        format!("/#{name}").into()
    } else {
        format!("/{name}").into()
    }
}
