//! Errors of starting and administering a tree, and of escalation.

mod siblings;

use std::error::Error;
use std::fmt;
use std::sync::Arc;

use treewarden_runtime::{ExitReason, Failure};

pub use self::siblings::SiblingError;
use crate::machine::{AdminError, Limit, SpecError};

/// The error of a request to a supervisor, such as [`Tree::start_child`](crate::Tree::start_child).
pub type SupervisorError = AdminError<ExitReason>;

/// The error of a supervisor that did not start. None of its children is left running.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum StartError {
    /// A child specification is invalid.
    Invalid {
        /// The path of the supervisor.
        path: Arc<str>,
        /// The problem with the specification.
        error: SpecError,
    },
    /// A child cannot be built as specified. For example, its dispatcher does not exist, or the
    /// tokio runtime has no timers.
    Impossible {
        /// The path of the child.
        path: Arc<str>,
        /// The cause.
        failure: Failure,
    },
    /// A child failed to start.
    Child {
        /// The path of the child.
        path: Arc<str>,
        /// The reason.
        reason: ExitReason,
    },
    /// The supervisor was shut down or killed before all children had started.
    Interrupted {
        /// The path of the supervisor.
        path: Arc<str>,
        /// How it ended.
        reason: ExitReason,
    },
}

impl fmt::Display for StartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StartError::Invalid { path, error } => {
                write!(f, "the specification of {path} is refused: {error}")
            }
            StartError::Impossible { path, failure } => {
                write!(f, "{path} cannot be made: {failure:#}")
            }
            StartError::Child { path, reason } => {
                write!(
                    f,
                    "{path} failed to start ({reason}); what had been started before it was stopped again"
                )
            }
            StartError::Interrupted { path, reason } => {
                write!(f, "{path} ended while it started: {reason}")
            }
        }
    }
}

impl Error for StartError {}

/// The failure in [`ExitReason::Escalated`]: a supervisor restarted its children too often.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct GaveUp {
    /// The path of the child that failed last.
    pub child: Arc<str>,
    /// The limit that was exceeded.
    pub limit: Limit,
    /// How the child failed.
    pub reason: ExitReason,
}

impl GaveUp {
    /// Formats the error with the given description of the exceeded limit.
    pub(crate) fn text(&self, limit: &dyn fmt::Display) -> String {
        let GaveUp { child, reason, .. } = self;
        format!("{limit}; the last to fail was {child} ({reason})")
    }
}

impl fmt::Display for GaveUp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(&self.limit))
    }
}

impl Error for GaveUp {}

/// The error of [`Tree::run_until`](crate::Tree::run_until): the tree gave up, crashed or was
/// killed.
#[derive(Clone)]
#[non_exhaustive]
pub struct TreeFailed {
    /// The path of the tree.
    pub path: Arc<str>,
    /// Why the tree ended, and what became of its children.
    pub report: Box<crate::ShutdownReport>,
}

impl fmt::Display for TreeFailed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.path, self.report)
    }
}

/// Writes the same text as `Display`, because a `main` that returns an error prints this form.
impl fmt::Debug for TreeFailed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for TreeFailed {}
