//! [`ExitReason`] describes how an incarnation ended, and [`Panic`] has the details of a panic.

use std::{backtrace::Backtrace, fmt, sync::Arc};

use crate::{base::keys, failure::Failure};

/// Why an incarnation of a child ended.
///
/// After [`Normal`](Self::Normal) and [`Shutdown`](Self::Shutdown), a transient child is not
/// restarted. Everything else is a crash. The names are OTP's where it has one.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ExitReason {
    /// It finished by itself.
    Normal,
    /// It was asked to stop, and stopped. OTP's `shutdown`.
    Shutdown,
    /// It returned an error: from its start, from a handler, or from its future.
    Failed(Failure),
    /// It panicked.
    Panicked(Panic),
    /// It was killed at an await. Its state was dropped, and its cleanup did not run.
    Killed,
    /// A handler blocked its thread for too long, and was abandoned.
    Hung,
    /// It was a supervisor that gave up, because its children failed too often.
    Escalated(Failure),
    /// The node on which it ran was declared down.
    NodeDown,
    /// The node on which it runs cannot be reached; it may still be alive.
    Unreachable,
}

impl ExitReason {
    /// Whether this is an orderly end, after which a transient child stays down.
    pub fn is_orderly(&self) -> bool {
        match self {
            Self::Normal | Self::Shutdown => true,
            Self::Failed(_)
            | Self::Panicked(_)
            | Self::Killed
            | Self::Hung
            | Self::Escalated(_)
            | Self::NodeDown
            | Self::Unreachable => false,
        }
    }

    /// One word for logs and metric labels: `normal`, `shutdown`, `failed`, `panicked`, `killed`,
    /// `hung`, `escalated`, `node_down`, `unreachable`.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Normal => keys::exit_reason::NORMAL,
            Self::Shutdown => keys::exit_reason::SHUTDOWN,
            Self::Failed(_) => "failed",
            Self::Panicked(_) => "panicked",
            Self::Killed => "killed",
            Self::Hung => "hung",
            Self::Escalated(_) => keys::exit_reason::ESCALATED,
            Self::NodeDown => "node_down",
            Self::Unreachable => "unreachable",
        }
    }
}

impl fmt::Display for ExitReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Failed(failure) => write!(f, "failed: {failure:#}"),
            Self::Panicked(panic) => write!(f, "panicked: {panic}"),
            Self::Escalated(failure) => write!(f, "escalated: {failure:#}"),
            Self::NodeDown => f.write_str("node down"),
            other => f.write_str(other.kind()),
        }
    }
}

/// The details of a panic.
///
/// The message is always available. The location and the backtrace need a process-wide panic hook,
/// so they are available only if the application has called
/// [`record_panic_locations`](crate::record_panic_locations).
#[derive(Clone)]
pub struct Panic {
    known: Arc<Known>,
}

struct Known {
    message: String,
    location: Option<String>,
    backtrace: Option<Arc<Backtrace>>,
}

impl Panic {
    pub(crate) fn new(
        message: String,
        location: Option<String>,
        backtrace: Option<Arc<Backtrace>>,
    ) -> Self {
        Self {
            known: Arc::new(Known {
                message,
                location,
                backtrace,
            }),
        }
    }

    /// Creates the details from a `payload` that [`std::panic::catch_unwind`] has just caught on
    /// this thread. Use it to implement a custom kind of child.
    pub fn from_payload(payload: Box<dyn std::any::Any + Send>) -> Self {
        crate::failure::panics::describe(payload)
    }

    /// The text that was given to `panic!`, or a note that the payload was not a string.
    pub fn message(&self) -> &str {
        &self.known.message
    }

    /// `file:line:column`, if locations are recorded.
    pub fn location(&self) -> Option<&str> {
        self.known.location.as_deref()
    }

    /// The backtrace, if locations are recorded and backtraces are enabled in the environment.
    pub fn backtrace(&self) -> Option<&Backtrace> {
        self.known.backtrace.as_deref()
    }
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.location() {
            Some(location) => write!(f, "{} (at {location})", self.message()),
            None => f.write_str(self.message()),
        }
    }
}

impl fmt::Debug for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Panic({self})")
    }
}
