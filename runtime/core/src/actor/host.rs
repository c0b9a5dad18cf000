//! Hosted addresses, whose incarnations a supervisor starts. This is the API for building
//! supervisors.
//!
//! [`System::host`](crate::System::host) creates an address and its task, but starts no
//! incarnation. The owner of the [`HostHandle`] makes requests, and the [`Observer`] receives the
//! results. The sequence for one incarnation is:
//!
//! 1. Call [`start`](HostHandle::start). The result is [`Life::Started`], [`Life::Ignored`] or
//!    [`Life::StartFailed`].
//! 2. Call [`stop`](HostHandle::stop) at most once. [`kill`](HostHandle::kill) is allowed at any
//!    time, even during the start.
//! 3. After `Started`, [`Life::Exited`] is reported once, when the instance has been cleaned up and
//!    dropped.
//! 4. Call [`mark`](HostHandle::mark) to declare whether another incarnation follows. This notifies
//!    the monitors of the exit.
//! 5. Call `start` again, or [`retire`](HostHandle::retire).
//!
//! Queued messages are kept throughout, unless they are explicitly discarded.

use std::{any::Any, fmt, panic::Location, sync::Arc, time::Duration};

pub use crate::actor::{
    cell::{
        finish::{Finishing, TaskWait},
        moving::{Heir, Unhandled},
        thread::thread_of,
    },
    deadlock::RestartGroup,
};

use crate::{
    actor::{
        cell::{
            Cell, Core, command,
            lifecycle::{Input, Want},
        },
        reference::{ActorRef, AddressState},
        watchdog::{HandlerBudget, Overrun},
    },
    base::{dead_letter_reason::DeadLetterReason, queue_status::QueueStatus},
    failure::exit::ExitReason,
    mailbox::{Mailbox, MailboxLoad},
    message::suspect::Suspect,
    monitoring::snapshot::TreeSnapshot,
    system::Dispatcher,
};

/// The specification of a hosted address.
#[derive(Clone, Debug)]
pub struct HostSpec {
    pub(crate) path: Arc<str>,
    pub(crate) mailbox: Mailbox,
    pub(crate) dispatcher: Dispatcher,
    pub(crate) budget: Option<(HandlerBudget, &'static Location<'static>)>,
}

impl HostSpec {
    /// Creates a specification with this path, for example `/app/counter`, and the default mailbox.
    pub fn new(path: impl Into<Arc<str>>) -> Self {
        Self {
            path: path.into(),
            mailbox: Mailbox::default(),
            dispatcher: Dispatcher::Caller,
            budget: None,
        }
    }

    /// Sets the mailbox.
    pub fn mailbox(mut self, mailbox: Mailbox) -> Self {
        self.mailbox = mailbox;
        self
    }

    /// Sets the time limit for handlers. Reports name `specified_at` as the source of the limit.
    pub fn budget(
        mut self,
        budget: HandlerBudget,
        specified_at: &'static Location<'static>,
    ) -> Self {
        self.budget = Some((budget, specified_at));
        self
    }

    /// Sets the runtime or dedicated thread on which the address runs, instead of the caller's
    /// runtime.
    pub fn dispatcher(mut self, dispatcher: Dispatcher) -> Self {
        self.dispatcher = dispatcher;
        self
    }
}

/// A lifecycle event of an incarnation.
#[derive(Clone, Debug)]
pub enum Life {
    /// The incarnation has started and handles messages.
    Started {
        /// The incarnation number.
        incarnation: u64,
    },
    /// The factory returned no instance (OTP's `ignore`).
    Ignored {
        /// The incarnation number.
        incarnation: u64,
    },
    /// Its factory, or [`Actor::started`](crate::Actor::started), failed, panicked or was killed.
    StartFailed {
        /// The incarnation number.
        incarnation: u64,
        /// The reason.
        reason: ExitReason,
    },
    /// The incarnation has ended. Its state has been cleaned up and dropped.
    Exited {
        /// The incarnation number.
        incarnation: u64,
        /// The reason.
        reason: ExitReason,
        /// The message that was being handled, if the incarnation ended in a handler.
        suspect: Option<Suspect>,
    },
    /// A handler has exceeded its budget. If it was abandoned, [`Exited`](Self::Exited) follows.
    Overran {
        /// The incarnation number.
        incarnation: u64,
        /// The handler, its duration and the action that the watchdog took.
        overrun: Overrun,
    },
}

/// The progress of [`HostHandle::recycle`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecyclingStep {
    /// The actor handles messages again, because its tasks are slow.
    Deferred,
    /// The old instance has been dropped, and the next incarnation starts as after
    /// [`HostHandle::start`].
    Replaced,
}

/// Receives the lifecycle events of a hosted address.
pub trait Observer: Send + Sync + 'static {
    /// Receives an event on the task of the address, or on the watchdog's thread. It must not
    /// block, and may make requests to the same address.
    fn on_life(&self, event: Life);

    /// Receives an event from a run loop that is outside user code and checks for requests as soon
    /// as this returns. Deciding the next step here saves a task switch for both the address and
    /// the observer. The default calls [`on_life`](Self::on_life).
    fn on_life_at_rest(&self, event: Life) {
        self.on_life(event);
    }

    /// Is called when an incarnation has handled its last message, before it waits for its tasks
    /// and runs [`Actor::stopped`](crate::Actor::stopped). It must not block.
    fn on_stopping(&self) {}

    /// Is called before an exit that the host has requested, if it discards results of the actor's
    /// tasks. It must not block.
    fn on_lost_results(&self) {}

    /// Is called by a run loop that is outside user code. It must not block.
    fn on_recycling(&self, step: RecyclingStep) {
        let _ = step;
    }

    /// Returns how long an incarnation that the program has stopped waits for its tasks before it
    /// cancels them. The default is `None`, which means no limit.
    fn time_for_tasks(&self) -> Option<Duration> {
        None
    }

    /// Is called for each dead letter of the address, on any thread. It must not block.
    fn on_dead_letter(&self, reason: DeadLetterReason) {
        let _ = reason;
    }

    /// Returns whether a shutdown may leave the address behind if it hangs. Its blocking work must
    /// then not keep the process from exiting. The default is `false`.
    fn may_abandon(&self) -> bool {
        false
    }
}

/// A type-erased handle that controls a hosted address. Dropping it has no effect.
#[derive(Clone)]
pub struct HostHandle {
    target: Arc<dyn Hosted>,
}

impl HostHandle {
    pub(crate) fn new(target: Arc<dyn Hosted>) -> Self {
        Self { target }
    }

    /// Starts the next incarnation, in the same task and with the same mailbox. The mailbox accepts
    /// messages again, unless an [`ActorRef::drain`] is unfinished.
    pub fn start(&self) {
        self.core().request_start();
        // The drain has outlasted a crash, whose restart has opened the mailbox.
        if self.core().is_draining() && !self.core().is_drain_delayed() {
            self.target.close();
        }
        self.have_commands_read();
    }

    /// Requests an orderly stop with [`ExitReason::Shutdown`] after the current message. With
    /// `drains`, new messages are refused from now on, and queued messages are handled first.
    pub fn stop(&self, drains: bool) {
        let input = Input::ShutDown { drains };
        if drains {
            self.target.drain(input);
        } else {
            self.core().apply(input);
        }
        self.have_commands_read();
    }

    /// Like [`stop`](Self::stop) without a drain, but the instance first handles the results of its
    /// tasks. The next incarnation takes over the mailbox, and could not interpret those.
    pub fn stop_after_tasks(&self) {
        self.core().send_command(command::FINISH_TASKS);
        self.stop(false);
    }

    /// Replaces the instance without an exit. The next incarnation receives all unhandled messages,
    /// starting with the task results and then the stashed messages.
    ///
    /// The instance ends when none of its tasks runs, and it has handled the items that it has read
    /// from its streams. Any stop or drain takes precedence.
    pub fn recycle(&self) {
        self.core().apply(Input::Ask(Want::Recycle));
        self.have_commands_read();
    }

    /// Makes the address a member of `group` until its next start. A member does not wait for
    /// another member that has exited.
    pub fn join_restart_group(&self, group: RestartGroup) {
        let core = self.core();
        if !core.join_restart_group(group) {
            return;
        }

        // The pending waits of this actor, and those for it, must be checked again.
        self.have_commands_read();
        if let Some(tasks) = core.running_tasks() {
            tasks.probe();
        }
        core.wake_restart_group();
    }

    /// Kills the incarnation at its next await point, even during its start or cleanup.
    pub fn kill(&self) {
        self.command(command::KILL);
    }

    /// Sets whether the system's [injector](crate::actor::injection::Injector) is consulted about each
    /// message.
    #[doc(hidden)]
    pub fn inject(&self, is_on: bool) {
        if is_on {
            self.command(command::INJECT);
        } else {
            self.core().take_commands(command::INJECT);
        }
    }

    /// Sets the state after an exit: [`AddressState::Restarting`] (messages wait) or
    /// [`AddressState::Stopped`] (the mailbox refuses messages, and queued ones become dead
    /// letters). The task of the address then notifies the monitors of the exit.
    ///
    /// If `Restarting` follows `Stopped`, the mailbox refuses messages until that task has discarded
    /// the earlier ones. [`AddressState::Running`] and [`AddressState::Gone`] are ignored.
    pub fn mark(&self, state: AddressState) {
        let core = self.core();
        if core.state() == AddressState::Gone {
            return;
        }
        let commands = match state {
            // A drain may have closed the mailbox.
            AddressState::Restarting => {
                core.apply(Input::Reopen);
                if core.is_discarding_closed() {
                    command::TELL_RESTARTING | command::REOPEN
                } else {
                    self.target.reopen();
                    command::TELL_RESTARTING
                }
            }
            AddressState::Stopped => {
                core.apply(Input::Fulfill);
                core.take_commands(command::REOPEN);
                self.target.close();
                command::TELL_STOPPED | command::DISCARD_CLOSED
            }
            AddressState::Running | AddressState::Gone => return,
        };
        if !core.mark(state) {
            return self.target.close();
        }

        // The state can change without an exit or a start, for example during a backoff.
        core.notify_drain_guards();

        // The task of the address notifies the watchers, because they run user code and this caller
        // may hold locks.
        self.command(commands);
    }

    /// Refuses new messages until the next start, or until the address is marked as restarting.
    pub fn close(&self) {
        self.target.close();
    }

    /// Returns whether messages are queued or stashed.
    pub fn has_messages(&self) -> bool {
        self.queue_depth() > 0 || self.target.has_stashed()
    }

    /// Returns the work queues from which any incarnation has taken items.
    pub fn work_queues(&self) -> Vec<Arc<QueueStatus>> {
        self.core().work_queues()
    }

    /// Returns whether the run loop has found its mailbox empty after its last handler, and no message
    /// has been sent since. Unlike an empty queue, that rules out a handler that is about to start.
    pub fn is_parked(&self) -> bool {
        self.target.is_parked()
    }

    /// Turns the queued messages into dead letters before the next start. Any `reason` other than
    /// [`DeadLetterReason::GroupRestart`] is recorded as [`DeadLetterReason::Stopped`].
    pub fn discard_queue(&self, reason: DeadLetterReason) {
        self.command(match reason {
            DeadLetterReason::GroupRestart => command::DISCARD_GROUP,
            _ => command::DISCARD_STOPPED,
        });
    }

    /// Drops the factory between incarnations, and keeps the address. A pending start takes effect
    /// first, and any start after the drop fails.
    pub fn release(&self) {
        self.command(command::RELEASE);
    }

    /// Ends the address between incarnations. Queued messages become dead letters, monitors are
    /// notified that the address is gone, and its task exits. A start that is still pending fails.
    pub fn retire(&self) {
        self.command(command::RETIRE);
    }

    /// Returns the state of the address, as senders see it.
    pub fn state(&self) -> AddressState {
        self.core().state()
    }

    /// How many messages are queued.
    pub fn queue_depth(&self) -> usize {
        self.target.queue_depth()
    }

    /// Returns the mailbox's fill level, and its counts of refused and shed messages.
    pub fn mailbox_load(&self) -> MailboxLoad {
        self.target.mailbox_load()
    }

    /// How many messages were taken into a handler, over all incarnations.
    pub fn handled(&self) -> u64 {
        self.core().handled()
    }

    /// Returns how often a message was stashed, over all incarnations. [`handled`](Self::handled)
    /// counts such a message again when it leaves the stash.
    #[doc(hidden)]
    pub fn times_stashed(&self) -> u64 {
        self.target.times_stashed()
    }

    /// Whether its incarnation has a timer that is still to fire.
    pub fn has_timers(&self) -> bool {
        self.core().has_timers()
    }

    /// Returns a boxed [`ActorRef`] with the message type of the address.
    pub fn reference(&self) -> Box<dyn Any + Send> {
        self.target.clone().reference()
    }

    /// The path of the address.
    pub fn path(&self) -> Arc<str> {
        self.core().path()
    }

    /// The address as a leaf of the tree. Restarts are counted as incarnations after the first.
    pub fn inspect(&self) -> TreeSnapshot {
        inspect(&*self.target)
    }

    fn core(&self) -> &Core {
        self.target.core()
    }

    fn command(&self, commands: u32) {
        self.core().send_command(commands);
        self.have_commands_read();
    }

    fn have_commands_read(&self) {
        if !self.core().attends() {
            self.target.wake();
        }
    }
}

impl fmt::Debug for HostHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "HostHandle({}, {})", self.path(), self.state().kind())
    }
}

/// A cell with its message type erased.
pub(crate) trait Hosted: Send + Sync {
    fn core(&self) -> &Core;
    fn address(&self) -> usize;
    /// Wakes the run loop.
    fn wake(&self);
    fn close(&self);
    fn reopen(&self);
    fn drain(&self, request: Input);
    fn queue_depth(&self) -> usize;
    fn is_parked(&self) -> bool;
    fn mailbox_load(&self) -> MailboxLoad;
    fn has_stashed(&self) -> bool;
    fn times_stashed(&self) -> u64;
    fn reference(self: Arc<Self>) -> Box<dyn Any + Send>;
}

impl<M: Send + 'static> Hosted for Cell<M> {
    fn core(&self) -> &Core {
        &self.core
    }

    fn address(&self) -> usize {
        Cell::address(self)
    }

    fn wake(&self) {
        self.queue.signal().wake();
    }

    fn close(&self) {
        self.queue.close();
    }

    fn reopen(&self) {
        self.queue.reopen();
    }

    fn drain(&self, request: Input) {
        Cell::drain(self, request);
    }

    fn queue_depth(&self) -> usize {
        self.queue.len()
    }

    fn is_parked(&self) -> bool {
        self.queue.is_parked()
    }

    fn mailbox_load(&self) -> MailboxLoad {
        self.queue.load()
    }

    fn has_stashed(&self) -> bool {
        Cell::has_stashed(self)
    }

    fn times_stashed(&self) -> u64 {
        Cell::times_stashed(self)
    }

    fn reference(self: Arc<Self>) -> Box<dyn Any + Send> {
        Box::new(ActorRef { cell: self })
    }
}

/// Returns an address as a leaf of a snapshot, with its tasks and its deadlock below it.
pub(crate) fn inspect(address: &dyn Hosted) -> TreeSnapshot {
    let core = address.core();
    let mut details = Vec::new();
    if let Some(tasks) = core.running_tasks() {
        let path = format!("{}/tasks", core.path());
        let state = format!("{} of {} running", tasks.running(), tasks.max());
        details.push(TreeSnapshot::new(path, "tasks", state));
    }
    details.extend(core.system.deadlock_detector().inspect(address.address()));

    TreeSnapshot {
        path: core.path(),
        kind: "actor".into(),
        state: core.state().kind().into(),
        queue_depth: Some(address.queue_depth()),
        handled: Some(core.handled()),
        shed: address.mailbox_load().given_up(),
        restarts: core.incarnation().saturating_sub(1),
        last_exits: core.last_exit().into_iter().collect(),
        since_last_exit: None,
        children: details,
    }
}
