//! The inputs of the machine: lifecycle events of children, timers, and administration calls.

use std::sync::Arc;

use super::{ChildKey, ChildSpec, Timer};

/// The ID that the driver assigns to an administration call, to match the call with its
/// [`Reply`](super::Command::Reply).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[allow(
    clippy::exhaustive_structs,
    reason = "public under `unstable-machines` alone"
)]
pub struct CallId(pub u64);

/// An input of the machine. Events of an earlier generation than the child's current one are
/// ignored.
#[derive(Clone, Debug)]
pub enum Event<H, R> {
    /// Start the supervisor's children.
    Begin,
    /// A child that was told to start has started.
    Started {
        /// The child.
        child: ChildKey,
        /// The incarnation, as in the command.
        generation: u64,
    },
    /// A child that was told to start declined (OTP: `ignore`).
    Ignored {
        /// The child.
        child: ChildKey,
        /// The incarnation, as in the command.
        generation: u64,
    },
    /// A child failed to start, and has exited.
    StartFailed {
        /// The child.
        child: ChildKey,
        /// The incarnation, as in the command.
        generation: u64,
        /// The reason.
        reason: R,
    },
    /// A child has ended, including its cleanup.
    Exited {
        /// The child.
        child: ChildKey,
        /// The incarnation that ended.
        generation: u64,
        /// The reason.
        reason: R,
    },
    /// A timer that the machine had set is due.
    TimerFired {
        /// The timer, as in the command.
        timer: Timer,
    },
    /// The response to [`Command::Look`](super::Command::Look).
    Looked {
        /// The child.
        child: ChildKey,
        /// The incarnation, as in the command.
        generation: u64,
        /// The first unavailable dependency, or `None` if all are available.
        missing: Option<Arc<str>>,
    },
    /// An administration call. The response is a `Reply` with the same ID. While the supervisor
    /// starts or stops a child, calls are queued, as in OTP.
    Call {
        /// The ID of the call.
        call: CallId,
        /// The request.
        request: Request<H>,
    },
    /// The work in flight, for which the machine is waiting, has ended or has had its time.
    WorkAwaited,
    /// Stop the children gracefully and exit. This overtakes queued calls. A start in progress is
    /// interrupted in the child's turn to stop.
    Shutdown,
    /// Kill all children together and exit.
    Kill,
}

/// Which child an administration call is about.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Target {
    /// The child with this id.
    Id(Arc<str>),
    /// The child with this key. This is the only way to identify a child of a dynamic supervisor.
    Key(ChildKey),
}

/// The administration calls.
#[derive(Clone, Debug)]
pub enum Request<H> {
    /// Adds a child after all others and starts it.
    StartChild {
        /// What to start.
        spec: Box<ChildSpec>,
        /// The handle that the driver needs to start the child.
        handle: H,
    },
    /// Stops a child, and cancels its pending restart. The specification is kept unless the child
    /// is temporary or dynamic. It is not an error if the child is not running. Siblings that wait
    /// for the child's restart stay stopped, and the others are not affected.
    TerminateChild(Target),
    /// Like `TerminateChild`, but fails with `Restarting` if that would cancel the restart of the
    /// child's group.
    TerminateAlone(ChildKey),
    /// Stops a child if it runs, and starts it again with its queue. A child that awaits its group
    /// keeps its place there. It fails with `Restarting` for a child that waits for its own restart.
    ReplaceChild(ChildKey),
    /// Starts a child that does not run.
    RestartChild(Target),
    /// Removes the spec of a child that does not run.
    DeleteChild(Target),
    /// Lists the children.
    WhichChildren,
    /// Counts the children.
    CountChildren,
}
