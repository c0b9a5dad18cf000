//! Detects a tokio runtime that was built without the timers or the I/O that a component needs.
//!
//! Tokio has no query for its drivers: it panics when a missing one is first used, which can be
//! hours after the start. So components use the driver once when they start, and catch that panic.
//! The panic hook still prints tokio's message.

use std::{
    fmt, io,
    panic::{AssertUnwindSafe, catch_unwind},
};

/// A driver that the current tokio runtime lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissingDriver {
    /// The runtime was built without `enable_time`.
    Timers,
    /// The runtime was built without `enable_io`.
    Io,
}

impl MissingDriver {
    /// Runs `first_use`, which creates a tokio timer or socket and does nothing else.
    ///
    /// # Errors
    ///
    /// Returns `self` if tokio panics because the driver is missing.
    pub fn detect<T>(self, first_use: impl FnOnce() -> T) -> Result<T, Self> {
        catch_unwind(AssertUnwindSafe(first_use)).map_err(|_panic| self)
    }
}

impl fmt::Display for MissingDriver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (driver, method) = match self {
            Self::Timers => ("timers", "enable_time"),
            Self::Io => ("I/O", "enable_io"),
        };
        write!(
            f,
            "the tokio runtime has no {driver}; call `enable_all` or `{method}` on its builder"
        )
    }
}

impl std::error::Error for MissingDriver {}

impl From<MissingDriver> for io::Error {
    fn from(missing: MissingDriver) -> Self {
        Self::new(io::ErrorKind::Unsupported, missing)
    }
}
