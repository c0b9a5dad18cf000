//! [`DetachedAddress`]: an address without a task, for an actor that runs as a guest.
//!
//! A [guest](crate::actor::guest) needs an address only to provide an [`Init`] or a [`Context`]. If the
//! user's code leaves no trace in the address, the host drops it. Otherwise the host gives it a
//! task, in which the same incarnation continues as an ordinary actor.

use std::{
    fmt,
    future::Future,
    sync::{Arc, atomic::Ordering},
    task::Waker,
};

use super::{
    Cell, TaskResults,
    address::{Phase, host_in},
    command,
    serve_guard::ServeGuard,
    starter::Factory,
};
use crate::{
    actor::{
        Actor,
        context::{Context, Init},
        guest::Travelling,
        host::{HostHandle, Observer},
        reference::{ActorRef, AddressState},
        watchdog::Unwatched,
    },
    base::id::ActorId,
    failure::exit::ExitReason,
    message::scope,
    system::{System, task_of},
};

/// An address that has no task yet. Messages wait in its mailbox, and dropping it ends the address.
pub struct DetachedAddress<M: Send + 'static> {
    cell: Arc<Cell<M>>,
    has_task: bool,
}

impl<M: Send + 'static> DetachedAddress<M> {
    /// Returns a new ID. Consecutive addresses of one guest can share it.
    pub fn new_id(system: &System) -> ActorId {
        system.next_id()
    }

    /// Creates an address with the default mailbox, before its first incarnation.
    pub fn new(system: &System, id: ActorId, path: Arc<str>) -> Self {
        Self {
            cell: system.default_cell(id, path),
            has_task: false,
        }
    }

    /// Begins the incarnation with this number. `last_exit` is how the previous one ended.
    pub fn begin(&self, incarnation: u32, last_exit: Option<ExitReason>) {
        let core = &self.cell.core;
        if let Some(reason) = last_exit {
            core.set_last_exit(u64::from(incarnation).saturating_sub(1), reason);
        }
        core.incarnation.store(incarnation, Ordering::Relaxed);
    }

    /// Records that the incarnation has started.
    pub fn started(&self) {
        self.cell.core.set_state(AddressState::Running);
    }

    /// Records that the incarnation has ended, which also ends its timers, streams and tasks.
    pub fn exited(&self, reason: ExitReason) {
        let core = &self.cell.core;
        core.no_longer_runs();
        core.set_last_exit(core.incarnation(), reason);
        self.cell.settle_stash(TaskResults::Discard);
    }

    /// Returns a reference to the address.
    pub fn reference(&self) -> ActorRef<M> {
        ActorRef {
            cell: self.cell.clone(),
        }
    }

    /// Returns the handle that controls the address once it has a task.
    pub fn handle(&self) -> HostHandle {
        HostHandle::new(self.cell.clone())
    }

    /// Returns the argument for a factory.
    pub fn init(&self) -> Init<M> {
        Init {
            myself: self.reference(),
        }
    }

    /// Returns the context for a handler.
    pub fn context<A: Actor<Msg = M>>(&self, message: Travelling) -> Context<A> {
        let mut context = Context::new(self.cell.clone());
        context.message = message.context;
        context.is_request = message.is_request;
        context
    }

    /// Makes this address the current actor until the current poll of the guest ends, so that an
    /// ask to itself is detected. Does nothing outside a guest.
    pub fn enter(&self) {
        scope::rename_guest(self.cell.address());
    }

    /// Wakes `waker` at the next stop or kill request.
    pub fn register(&self, waker: &Waker) {
        self.cell.queue.signal().register(waker);
    }

    /// Returns whether the incarnation was killed.
    pub fn is_killed(&self) -> bool {
        self.cell.core.commands() & command::KILL != 0
    }

    /// Returns whether the incarnation was told to stop.
    pub fn is_stopping(&self) -> bool {
        self.cell.core.is_stopping()
    }

    /// Returns whether anything refers to the address or has changed it. If not, dropping the
    /// address is not observable.
    pub fn is_used(&mut self) -> bool {
        Arc::get_mut(&mut self.cell).is_none_or(|Cell { queue, core }| {
            !queue.is_empty() || core.commands() != 0 || core.is_registered() || core.has_extras()
        })
    }

    /// Gives the address a task, as [`System::host`] does.
    ///
    /// `running` is the instance of the current incarnation, which continues with its next message.
    /// Without one, the address waits for [`HostHandle::start`].
    pub fn spawn<A, F, Fut>(mut self, running: Option<A>, factory: F, observer: Arc<dyn Observer>)
    where
        A: Actor<Msg = M>,
        F: FnMut(Init<M>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
    {
        self.has_task = true;
        self.cell.core.set_observer(observer);
        let phase = match running {
            Some(_) => Phase::Running,
            None => Phase::Between,
        };
        let cell = self.cell.clone();
        let task = host_in(phase, cell, running, Factory::new(factory), Unwatched);
        self.cell
            .core
            .system
            .spawn_task_here(&self.cell.core, task_of(task));
    }
}

impl<M: Send + 'static> Drop for DetachedAddress<M> {
    fn drop(&mut self) {
        if self.has_task || !self.is_used() {
            return;
        }
        if !self.cell.core.has_exited() {
            self.exited(ExitReason::Killed);
        }
        self.cell.core.tell_down(false);
        ServeGuard::begin(&self.cell, &mut Unwatched).end(false);
    }
}

impl<M: Send + 'static> fmt::Debug for DetachedAddress<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "DetachedAddress({})", self.cell.core.path())
    }
}
