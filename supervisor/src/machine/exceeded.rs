//! Describes an exceeded restart limit and its configured values.

use std::fmt;
use std::time::Duration;

use super::Limit;

/// An exceeded restart limit, with its configured values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Exceeded {
    /// The [intensity](crate::Supervisor::intensity) of the supervisor, which counts the restarts
    /// of all its children together.
    Intensity {
        /// The number of restarts that were allowed.
        restarts: u32,
        /// The period in which restarts are counted.
        period: Duration,
    },
    /// [`Backoff::max_consecutive`](crate::Backoff::max_consecutive) of the child.
    Consecutive {
        /// The number of consecutive failures that were allowed.
        failures: u32,
    },
    /// [`Backoff::give_up_after`](crate::Backoff::give_up_after) of the child.
    Time {
        /// How long the child was allowed to fail without a healthy run.
        unhealthy: Duration,
    },
}

impl Exceeded {
    /// Returns the kind of limit.
    #[must_use]
    pub fn limit(self) -> Limit {
        match self {
            Exceeded::Intensity { .. } => Limit::Intensity,
            Exceeded::Consecutive { .. } => Limit::Consecutive,
            Exceeded::Time { .. } => Limit::Time,
        }
    }
}

impl fmt::Display for Exceeded {
    /// Describes the exceeded limit and its configured values.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ", self.limit())?;
        match self {
            Exceeded::Intensity { restarts, period } => write!(f, "({restarts} within {period:?})"),
            Exceeded::Consecutive { failures } => write!(f, "({failures})"),
            Exceeded::Time { unhealthy } => write!(f, "({unhealthy:?})"),
        }
    }
}
