//! The interface between a supervisor and each kind of child.
//!
//! A kind executes the supervisor's commands and reports their outcome. It makes no decisions. To
//! supervise a new kind of child, implement [`ChildKind`] and pass it to
//! [`Child::custom`](super::Child::custom).

use std::any::{Any, type_name};
use std::borrow::Cow;
use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use treewarden_runtime::host::{HostHandle, Observer, RestartGroup};
use treewarden_runtime::plumbing::{Contained, QueueStatus};
use treewarden_runtime::{
    ActorRef, AddressState, Dispatcher, HandlerBudget, LookupError, Mailbox, NodeReading, System,
    TreeSnapshot,
};

use crate::driver::control::Control;
use crate::events::tree_log::TreeLog;
use crate::machine::{Restart, Shutdown};

/// The location of a child in its tree, and the observer that it reports to.
#[derive(Clone)]
pub struct ChildContext {
    pub(crate) system: System,
    pub(crate) path: Arc<str>,
    pub(crate) observer: Arc<dyn Observer>,
    pub(crate) options: ChildOptions,
    pub(crate) log: TreeLog,
}

/// Options that apply only to some kinds of children.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChildOptions {
    /// Whether this kind of child has a mailbox.
    pub(crate) has_mailbox: bool,
    /// Whether it can drain although it has no mailbox of ours.
    pub(crate) has_foreign_mailbox: bool,
    /// Whether other code spawns its tasks, which therefore cannot have a thread of their own.
    pub(crate) has_foreign_tasks: bool,
    /// Whether the program implements the kind, which may then count its messages.
    pub(crate) is_custom: bool,
    pub(crate) is_process: bool,
    pub(crate) is_server: bool,
    pub(crate) is_mailbox_set: bool,
    pub(crate) mailbox: Mailbox,
    pub(crate) dispatcher: Dispatcher,
    /// `None` until the program sets it, or the child is built with the default of its supervisor.
    pub(crate) drain: Option<bool>,
    /// Whether it also drains when it is stopped for a restart.
    pub(crate) always_drains: bool,
    pub(crate) budget: Option<HandlerBudget>,
    /// The line at which the child was specified.
    pub(crate) specified_at: Option<&'static Location<'static>>,
}

impl ChildOptions {
    /// Returns whether a final stop lets the child handle its queued messages first.
    pub(crate) fn drains(&self) -> bool {
        self.drain == Some(true)
    }
}

impl ChildContext {
    /// The system.
    #[must_use]
    pub fn system(&self) -> &System {
        &self.system
    }

    /// The path of the child, for example `/app/counter`.
    #[must_use]
    pub fn path(&self) -> &Arc<str> {
        &self.path
    }

    /// Returns the observer for the lifecycle events of an incarnation. It can be called from any
    /// thread, and never blocks.
    #[must_use]
    pub fn observer(&self) -> &Arc<dyn Observer> {
        &self.observer
    }
}

impl ChildContext {
    /// Replaces a closure of the user. It is dropped once the supervisor is unlocked, and a panic
    /// is reported against this child.
    pub(crate) fn release<T: Send + 'static>(&self, closure: &mut T, placeholder: T) {
        let released = std::mem::replace(closure, placeholder);
        drop(Contained::new(released, self.log.blame(&self.path)));
    }
}

/// The body of the placeholder for a released closure.
pub(crate) fn never_started() -> ! {
    panic!("the child has stopped permanently, because its supervisor is shutting down")
}

impl fmt::Debug for ChildContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ChildContext({})", self.path)
    }
}

/// A kind of child that a supervisor can run.
///
/// The supervisor calls these methods one at a time from its own task, and none of them may block.
/// The supervisor is locked in the meantime, so they must not look up or inspect its tree.
/// For each [`start`](Self::start), the kind reports `Started`, `Ignored` or `StartFailed` to the
/// [observer](ChildContext::observer), with the same incarnation number. After `Started`, it
/// reports `Exited` exactly once. `Exited` and `StartFailed` mean that the incarnation is fully
/// cleaned up, so the next one may start immediately.
///
/// A panic in `start` fails the start, and a panic in `stop`, `renew` or `kill` counts as the
/// incarnation's exit. A panic in any other method is logged.
pub trait ChildKind: Send + 'static {
    /// Returns a human-readable name of the kind: `actor`, `task`, ...
    fn kind(&self) -> Cow<'static, str>;

    /// Receives the restart and shutdown policies of the next incarnation, before each start. It is
    /// called again if a [change](crate::Tree::change) replaces those of a running incarnation.
    ///
    /// Implement it if an incarnation that exits on its own can leave something behind that must be
    /// stopped.
    fn configure(&mut self, restart: Restart, shutdown: Shutdown) {
        let _ = (restart, shutdown);
    }

    /// Starts the next incarnation.
    fn start(&mut self, incarnation: u64);

    /// Asks the incarnation to exit with
    /// [`ExitReason::Shutdown`](treewarden_runtime::ExitReason::Shutdown). It may be called while
    /// the incarnation is starting.
    fn stop(&mut self);

    /// Like [`stop`](Self::stop), if another incarnation follows that can take over queued work.
    #[doc(hidden)]
    fn stop_before_restart(&mut self) {
        self.stop();
    }

    /// Asks the incarnation to exit without a deadline, so that the next one can replace it.
    ///
    /// It should finish its current work, leave queued work to the next incarnation, and report
    /// `Exited`. The default implementation performs a [`stop`](Self::stop).
    fn renew(&mut self) {
        self.stop();
    }

    /// Returns the child's memory usage in bytes, if it is known.
    fn memory(&self) -> Option<u64> {
        None
    }

    /// Terminates the incarnation as soon as possible, even while it is starting or stopping.
    fn kill(&mut self);

    /// Sets the state of the address after the incarnation exits: [`AddressState::Restarting`] or
    /// [`AddressState::Stopped`]. Only kinds with an address need to implement it.
    fn mark(&mut self, state: AddressState) {
        let _ = state;
    }

    /// Refuses further messages, and returns whether accepted ones are left unhandled.
    #[doc(hidden)]
    fn close_mailbox(&mut self) -> bool {
        false
    }

    /// Returns the work queues from which the child's incarnations have taken jobs.
    #[doc(hidden)]
    fn work_queues(&self) -> Vec<Arc<QueueStatus>> {
        Vec::new()
    }

    /// Turns the queued messages into dead letters. Only kinds with a mailbox need to implement it.
    fn discard_queue(&mut self) {}

    /// Drops what is needed only for another start, such as a factory. The supervisor calls it
    /// during a shutdown, possibly more than once, if the child will never start again. A sibling
    /// may be waiting for a channel in those values to close.
    fn release(&mut self) {}

    /// Returns whether a child that is not running may have work that a stop would have completed.
    #[doc(hidden)]
    fn may_have_work(&self) -> bool {
        true
    }

    /// Reports that the child was removed or its supervisor has exited permanently. No further call
    /// follows. No incarnation is running, unless one was killed and did not exit.
    fn retire(&mut self) {}

    /// Adds kind-specific details to the child's node of a snapshot. The path, kind, state,
    /// restarts and exits are already filled in.
    fn inspect(&self, node: &mut TreeSnapshot) {
        let _ = node;
    }

    /// Adds this child's metrics to its node of a [reading](treewarden_runtime::Reader), as
    /// [`inspect`](Self::inspect) does for a snapshot. The default derives them from `inspect`.
    /// Override it for a kind that has thousands of children.
    fn figures(&self, node: &mut NodeReading) {
        let mut snapshot = TreeSnapshot::new(node.path.clone(), "", "");
        self.inspect(&mut snapshot);
        let NodeReading { queued, totals, .. } = NodeReading::of(&snapshot);
        node.queued = queued;
        node.totals = totals;
    }

    /// Returns whether the child's address is gone without having been retired, in which case the
    /// outcome of a [`start`](Self::start) is never reported. An address can disappear with the
    /// runtime of its dispatcher.
    #[doc(hidden)]
    fn is_gone(&self) -> bool {
        false
    }

    /// Returns the control handle of the child's address, if it has one, for fault injection.
    #[doc(hidden)]
    fn host(&self) -> Option<HostHandle> {
        None
    }

    /// Makes the child a member of `group` until its next start.
    #[doc(hidden)]
    fn join_restart_group(&mut self, group: RestartGroup) {
        if let Some(host) = self.host() {
            host.join_restart_group(group);
        }
    }

    /// Returns the shared state of a spawned future.
    #[doc(hidden)]
    fn spawned(&self) -> Option<&Arc<Control>> {
        None
    }

    /// Looks up a path below the child. An empty path means the child itself. For kinds with an
    /// address, or with children.
    fn find(&self, path_below: &str) -> Option<Found> {
        let _ = path_below;
        None
    }
}

/// The result of looking up a path in a tree.
pub struct Found {
    what: Box<dyn Any + Send>,
    message_type: &'static str,
}

impl Found {
    /// The address of an actor.
    #[must_use]
    pub fn actor<M: Send + 'static>(reference: ActorRef<M>) -> Self {
        Found {
            what: Box::new(reference),
            message_type: type_name::<M>(),
        }
    }

    pub(crate) fn other(what: Box<dyn Any + Send>, description: &'static str) -> Self {
        Found {
            what,
            message_type: description,
        }
    }

    /// Returns the found value and a description of its type.
    pub(crate) fn into_parts(self) -> (Box<dyn Any + Send>, &'static str) {
        (self.what, self.message_type)
    }

    pub(crate) fn downcast<T: 'static>(self) -> Result<T, &'static str> {
        let message_type = self.message_type;
        self.what
            .downcast()
            .map(|what| *what)
            .map_err(|_| message_type)
    }

    /// Returns the actor reference, if the actor accepts messages of this type.
    pub(crate) fn into_actor<M: Send + 'static>(
        self,
        path: &str,
    ) -> Result<ActorRef<M>, LookupError> {
        self.downcast().map_err(|found| LookupError::OtherType {
            name: path.into(),
            expected: type_name::<M>(),
            found,
        })
    }
}

impl fmt::Debug for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Found({})", self.message_type)
    }
}
