//! The outputs of the machine. The driver executes the commands in the order in which it polls
//! them.

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use super::{CallId, ChildKey, ChildRole, Exceeded, Restart, SpecError, Status};
use crate::policy::Due;

/// A timer that the machine set. The driver passes it back unchanged when it is due. A stale timer
/// has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Timer {
    /// A number that is unique within one machine.
    pub sequence: u64,
    /// When it is due, on the clock of `now`.
    pub at: Duration,
    pub(crate) subject: TimerSubject,
}

/// What a timer is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum TimerSubject {
    /// The deadline that the children of a concurrent stop share.
    Together,
    /// The deadline of a child's start or stop.
    Deadline(ChildKey),
    /// The end of a child's backoff.
    Backoff(ChildKey),
}

/// The visible state of a child's address while no incarnation is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mark {
    /// Another incarnation follows, so messages can be queued for it.
    Restarting,
    /// No incarnation follows until one is requested. New messages are refused, and queued ones
    /// become dead letters.
    Stopped,
}

/// An action for the driver to execute.
#[derive(Clone, Debug)]
pub enum Command<H, R> {
    /// Start an incarnation. The response is `Started`, `Ignored` or `StartFailed` with the same
    /// generation.
    Start {
        /// The child.
        child: ChildKey,
        /// The incarnation, counted from 1.
        generation: u64,
    },
    /// Ask a child to stop, even while it is starting. The response is `Exited` or `StartFailed`.
    Stop {
        /// The child.
        child: ChildKey,
        /// The incarnation.
        generation: u64,
    },
    /// Kill a child, even while it is starting. The response is `Exited` or `StartFailed`.
    Kill {
        /// The child.
        child: ChildKey,
        /// The incarnation.
        generation: u64,
    },
    /// Send `TimerFired` when the timer is due.
    SetTimer {
        /// The timer.
        timer: Timer,
    },
    /// Cancel a timer. Firing it anyway is harmless.
    CancelTimer {
        /// The timer.
        timer: Timer,
    },
    /// Call [`Machine::set_own_restart`](super::Machine::set_own_restart) on this child, which is a
    /// supervisor. This command precedes the start or stop command that it applies to.
    SetOwnRestart {
        /// The child.
        child: ChildKey,
        /// The restart type that applies to the child's next exit.
        restart: Restart,
    },
    /// Run the probes for a child's [dependencies](super::Extras::needs), other than siblings. The
    /// response is `Looked` with the same generation. For a stopped child whose dependency has been
    /// deleted, respond when that dependency runs again.
    Look {
        /// The child.
        child: ChildKey,
        /// The incarnation that ended last.
        generation: u64,
    },
    /// Set the state of the child's address.
    Mark {
        /// The child.
        child: ChildKey,
        /// The new state.
        mark: Mark,
    },
    /// Turn the child's queued messages into dead letters.
    DiscardQueue {
        /// The child.
        child: ChildKey,
    },
    /// Permanently close the address of a child that was removed. Its key is no longer valid.
    Remove {
        /// The child.
        child: ChildKey,
        /// The handle that the driver supplied with the child's specification.
        handle: H,
        /// How often it was restarted.
        restarts: u64,
        /// Worker or supervisor.
        role: ChildRole,
    },
    /// Reply to a call.
    Reply {
        /// The call.
        call: CallId,
        /// The result of the call.
        result: Result<Answer, AdminError<R>>,
    },
    /// All children have started, so the supervisor itself counts as started.
    Ready,
    /// Report an event of a child.
    Report {
        /// The child. Its key is still valid.
        child: ChildKey,
        /// What happened.
        report: Report<R>,
    },
    /// The supervisor has exited, and no command follows. No child is running, except those that
    /// were reported as hung and abandoned.
    Exit(ExitCause<R>),
}

impl<H, R> Command<H, R> {
    /// Converts the command's handle, if it has one. Returns `None` if the conversion does.
    #[inline(always)]
    pub(super) fn try_map_handle<G>(
        self,
        convert: impl FnOnce(ChildKey, H) -> Option<G>,
    ) -> Option<Command<G, R>> {
        Some(match self {
            Command::Remove {
                child,
                handle,
                restarts,
                role,
            } => Command::Remove {
                child,
                handle: convert(child, handle)?,
                restarts,
                role,
            },

            // The others have no handle, but must be rebuilt because the type parameter changes.
            Command::Start { child, generation } => Command::Start { child, generation },
            Command::Stop { child, generation } => Command::Stop { child, generation },
            Command::Kill { child, generation } => Command::Kill { child, generation },
            Command::SetTimer { timer } => Command::SetTimer { timer },
            Command::CancelTimer { timer } => Command::CancelTimer { timer },
            Command::SetOwnRestart { child, restart } => Command::SetOwnRestart { child, restart },
            Command::Look { child, generation } => Command::Look { child, generation },
            Command::Mark { child, mark } => Command::Mark { child, mark },
            Command::DiscardQueue { child } => Command::DiscardQueue { child },
            Command::Reply { call, result } => Command::Reply { call, result },
            Command::Ready => Command::Ready,
            Command::Report { child, report } => Command::Report { child, report },
            Command::Exit(cause) => Command::Exit(cause),
        })
    }
}

/// Why a supervisor ended.
#[derive(Clone, Debug, PartialEq)]
pub enum ExitCause<R> {
    /// It was asked to shut down.
    Shutdown,
    /// It was killed.
    Killed,
    /// A child failed during the initial start, and the earlier children have been stopped again.
    /// This supervisor does not retry.
    StartFailed {
        /// The id of the child.
        id: Arc<str>,
        /// Why it failed.
        reason: R,
    },
    /// It exceeded a restart limit.
    Escalated {
        /// The id of the child that failed last.
        id: Arc<str>,
        /// The limit that was exceeded.
        limit: Limit,
        /// Why the child failed.
        reason: R,
    },
    /// Its significant children ended.
    AutoShutdown {
        /// The id of the child that ended last.
        id: Arc<str>,
    },
}

/// A limit on restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Limit {
    /// Too many restarts in the period.
    Intensity,
    /// Too many failures of one child in a row.
    Consecutive,
    /// One child kept failing for too long without a healthy run.
    Time,
}

impl fmt::Display for Limit {
    /// Describes how the limit was exceeded.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Limit::Intensity => "more restarts than the intensity allows",
            Limit::Consecutive => "more failures in a row than the backoff allows",
            Limit::Time => "failures for longer than the backoff allows",
        })
    }
}

/// The result of a successful call.
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// The child has started.
    Started(ChildKey),
    /// The child declined to start (OTP: `{ok, undefined}`).
    Ignored,
    /// The call has completed, and has no result.
    Done,
    /// The children in start order.
    Children(Vec<ChildInfo>),
    /// The numbers of children by category.
    Counts(ChildCounts),
}

/// One entry in the result of `which_children`.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ChildInfo {
    /// The id.
    pub id: Arc<str>,
    /// The key.
    pub key: ChildKey,
    /// The current state of the child.
    pub status: Status,
    /// Worker or supervisor.
    pub role: ChildRole,
}

/// The result of `count_children`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ChildCounts {
    /// Child specifications; 1 for a dynamic supervisor, as in OTP.
    pub specs: usize,
    /// Children that run.
    pub active: usize,
    /// Children that are supervisors, running or not.
    pub supervisors: usize,
    /// Children that are workers, running or not.
    pub workers: usize,
}

/// Why an administration call failed.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum AdminError<R> {
    /// A child with this ID is already running.
    AlreadyStarted(ChildKey),
    /// A child with this ID exists but is not running. Restart or delete it.
    AlreadyPresent,
    /// The child is running. Terminate it first.
    Running,
    /// The child is about to be restarted: terminate it first.
    Restarting,
    /// There is no such child.
    NotFound,
    /// Children of a dynamic supervisor are identified by key, and cannot be restarted or deleted
    /// manually (OTP: `simple_one_for_one`).
    Dynamic,
    /// There are as many children as `children_max` allows.
    MaxChildren,
    /// The child failed to start. A new child was not added, and an existing child remains stopped.
    StartFailed(R),
    /// The child declined to start, so it has no instance. Its specification is kept, unless the
    /// child is temporary or dynamic.
    Declined,
    /// The specification is invalid.
    Invalid(SpecError),
    /// The supervisor is shutting down.
    ShuttingDown,
}

impl<R: fmt::Display> fmt::Display for AdminError<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AdminError::AlreadyStarted(_) => f.write_str("a child with this id runs already"),
            AdminError::AlreadyPresent => {
                f.write_str("a child with this id is known but does not run; restart or delete it")
            }
            AdminError::Running => f.write_str("the child runs; terminate it first"),
            AdminError::Restarting => {
                f.write_str("the child is about to be restarted; terminate it first")
            }
            AdminError::NotFound => f.write_str("there is no such child"),
            AdminError::Dynamic => {
                f.write_str("children of a dynamic supervisor are named by key, and cannot be restarted or deleted")
            }
            AdminError::MaxChildren => {
                f.write_str("the supervisor has as many children as children_max allows")
            }
            AdminError::StartFailed(reason) => write!(f, "the child failed to start: {reason}"),
            AdminError::Declined => f.write_str("the child declined to start"),
            AdminError::Invalid(error) => error.fmt(f),
            AdminError::ShuttingDown => {
                f.write_str("the supervisor has been told to end; nothing was changed")
            }
        }
    }
}

impl<R: fmt::Debug + fmt::Display> Error for AdminError<R> {}

/// A supervision event, for logs, metrics and tests.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Report<R> {
    /// A child has started.
    Started {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
    },
    /// A child declined to start.
    Ignored {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
    },
    /// A child failed to start.
    StartFailed {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
        /// The reason.
        reason: R,
    },
    /// A child exited without being asked to.
    Exited {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
        /// The reason.
        reason: R,
    },
    /// A child will be restarted after a delay, together with the siblings that the strategy
    /// selects.
    Restarting {
        /// Its id.
        id: Arc<str>,
        /// The backoff.
        after: Duration,
        /// How often it has failed in a row.
        failures_in_a_row: u32,
    },
    /// The restart of a child is waiting for a [dependency](crate::Child::waits_for).
    Waiting {
        /// Its id.
        id: Arc<str>,
        /// The unavailable dependency.
        need: Arc<str>,
    },
    /// A child's dependencies are available again. It is restarted, which counts toward no limit.
    WaitOver {
        /// Its id.
        id: Arc<str>,
        /// The dependency that it waited for last.
        need: Arc<str>,
    },
    /// A child is exiting gracefully, to be replaced by a new incarnation
    /// ([`Child::recycle`](crate::Child::recycle)).
    Renewing {
        /// Its id.
        id: Arc<str>,
        /// The incarnation that ends.
        generation: u64,
        /// The reason.
        due: Due,
    },
    /// A child was stopped by the supervisor.
    Stopped {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
    },
    /// A child was asked to stop, but exited for another reason (OTP: `shutdown_error`).
    StoppedBadly {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
        /// Why it ended.
        reason: R,
    },
    /// A child has stopped outside a shutdown, and has left messages, results of its tasks or jobs
    /// of a work queue unhandled. In a shutdown, the report names such a child instead.
    Unfinished {
        /// Its id.
        id: Arc<str>,
    },
    /// A child did not start or stop in time and is killed.
    Stalled {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
        /// How long the supervisor waited.
        waited: Duration,
        /// Whether it was starting; otherwise it was stopping.
        starting: bool,
    },
    /// A child has not exited after a kill, because it blocks its thread.
    Hung {
        /// Its id.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
        /// Whether the supervisor abandons the child instead of waiting for it.
        abandoned: bool,
    },
    /// A handler of an actor takes longer than its budget. The watchdog reports this, and decides
    /// how to respond.
    Overran {
        /// The id of the actor.
        id: Arc<str>,
        /// The incarnation.
        generation: u64,
        /// The handler, its duration, and the watchdog's response.
        overrun: treewarden_runtime::Overrun,
    },
    /// A child failed once more than a limit allows. [`Escalated`](Self::Escalated) follows.
    LimitExceeded {
        /// Its id.
        id: Arc<str>,
        /// The limit and its configured value.
        exceeded: Exceeded,
    },
    /// The supervisor gives up.
    Escalated {
        /// The child that failed last.
        id: Arc<str>,
        /// The limit that was exceeded.
        limit: Limit,
        /// Why the child failed.
        reason: R,
    },
    /// The supervisor shuts down because its significant children have exited.
    AutoShutdown {
        /// The child that ended last.
        id: Arc<str>,
    },
}
