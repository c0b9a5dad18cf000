//! The error of a call to a dependency.

use std::error::Error;
use std::fmt;
use std::time::Duration;

use treewarden_base::attempts::{self, Attempts};

/// The error of a call to a dependency that failed or was rejected.
///
/// It describes the last attempt that was made. If a policy rejects a retry, the error is still
/// that of the attempt before.
///
/// Its [source](Error::source) is [`MayHaveRun`](crate::retry::MayHaveRun) if the request may have
/// taken effect, and otherwise [`error`](Self::error).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NoAnswer<E> {
    /// Whether the request may have taken effect. If false, each attempt was either not handled or
    /// rejected as [`Permanent`](crate::retry::Class::Permanent). The receiver may have run code
    /// before such a rejection, so it must check a request before it causes an effect.
    ///
    /// Inside a [hedge](crate::hedge::Hedge::run), it also covers the hedge's failed attempts.
    pub maybe_handled: bool,
    /// The error of the last attempt, or `None` if that attempt did not return or none was made.
    pub error: Option<E>,
    /// How the last attempt ended, or why none was made.
    pub reason: Reason,
    /// The time after which another call can succeed, if the dependency, the breaker or the rate
    /// limit has named one.
    pub retry_after: Option<Duration>,
}

/// Why a call to a dependency has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Reason {
    /// The last attempt returned an error.
    Failed,
    /// The last attempt returned an error, with which the dependency has forbidden a retry.
    RetryForbidden,
    /// The last attempt took longer than the dependency's timeout.
    TimedOut,
    /// The deadline of the request or of the retry policy passed, during the last attempt or before
    /// the first one.
    DeadlineOver,
    /// No attempt was made, because the breaker is open or waits for its probes.
    BreakerOpen,
    /// No attempt was made, because the dependency has asked too many callers to retry later.
    Throttled,
    /// No attempt was made, because too many were in flight.
    BulkheadFull,
    /// No attempt was made, because the rate limit was reached.
    RateLimited,
}

impl NoAnswer<()> {
    pub(super) fn new(attempts: Attempts, reason: Reason, retry_after: Option<Duration>) -> Self {
        Self {
            maybe_handled: attempts.may_have_run(),
            error: None,
            reason,
            retry_after,
        }
    }
}

impl<E> NoAnswer<E> {
    /// Returns the same failure with another error in the place of [`error`](Self::error).
    #[must_use]
    pub fn with_error<F>(&self, error: Option<F>) -> NoAnswer<F> {
        NoAnswer {
            maybe_handled: self.maybe_handled,
            error,
            reason: self.reason,
            retry_after: self.retry_after,
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Failed => "the call failed",
            Self::RetryForbidden => "the call failed, and must not be retried",
            Self::TimedOut => "no answer in time",
            Self::DeadlineOver => "the deadline passed",
            Self::BreakerOpen => "not called, because the circuit breaker is open",
            Self::Throttled => "not called, because it is overloaded",
            Self::BulkheadFull => "not called, because too many calls are in flight",
            Self::RateLimited => "not called, because the rate limit is reached",
        })
    }
}

impl<E: fmt::Display> fmt::Display for NoAnswer<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.error {
            Some(error) => write!(f, "{error}")?,
            None => write!(f, "{}", self.reason)?,
        }
        f.write_str(if self.maybe_handled {
            "; it may have been handled nevertheless"
        } else if matches!(self.reason, Reason::Failed | Reason::RetryForbidden) {
            // The error may be a permanent one, which the receiver's handler has returned.
            "; the request was rejected or not delivered"
        } else {
            "; nothing was done"
        })
    }
}

impl<E: Error + 'static> Error for NoAnswer<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        attempts::source(self.maybe_handled, self.error.as_ref())
    }
}
