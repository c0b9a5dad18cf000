//! Why a job cannot be completed: [`JobError`].

use std::{fmt, time::Duration};

use super::tally::MalformedCounts;

/// The job cannot be completed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum JobError {
    /// A node reported a fatal error.
    NodeFailed {
        /// The node's name.
        name: String,
        /// The reported error.
        cause: String,
    },
    /// A node that the job needs exited unexpectedly.
    NodeEnded {
        /// The node's name.
        name: String,
        /// The exit status, as described by the operating system.
        how: String,
    },
    /// An expected event did not happen in time.
    Overdue {
        /// A description of what did not happen.
        what: &'static str,
        /// The timeout that expired.
        waited: Duration,
    },
    /// The coordinator's result cannot be decoded.
    Malformed(MalformedCounts),
}

impl fmt::Display for JobError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NodeFailed { name, cause } => write!(f, "{name} failed: {cause}"),
            Self::NodeEnded { name, how } => {
                write!(
                    f,
                    "{name} ended ({how}), and the job cannot be completed without it"
                )
            }
            Self::Overdue { what, waited } => {
                write!(f, "{what} within {} s", waited.as_secs())
            }
            Self::Malformed(error) => write!(f, "the coordinator's result: {error}"),
        }
    }
}

impl std::error::Error for JobError {}
