//! The errors of an operation that is not retried any more.

use std::error::Error;
use std::fmt;

use treewarden_base::attempts::{self, Attempts};

/// Why an operation is not tried again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum GiveUp {
    /// A retry would fail in the same way.
    Permanent,
    /// The receiver has forbidden a retry.
    Forbidden,
    /// The operation may have been handled and is not idempotent. The caller must determine its
    /// outcome before repeating it.
    NotIdempotent,
    /// As many attempts were made as the policy allows.
    AttemptsExhausted,
    /// No further attempt could begin before the deadline.
    Deadline,
    /// The wait before the next attempt would be longer than the policy allows.
    WaitTooLong,
    /// Too large a share of the recent requests were retried already.
    BudgetExhausted,
}

impl fmt::Display for GiveUp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            GiveUp::Permanent => "the failure is permanent",
            GiveUp::Forbidden => "the receiver has forbidden a retry",
            GiveUp::NotIdempotent => "it may have been handled and must not be repeated",
            GiveUp::AttemptsExhausted => "no attempts are left",
            GiveUp::Deadline => "no further attempt could begin before the deadline",
            GiveUp::WaitTooLong => "the wait before the next attempt would be too long",
            GiveUp::BudgetExhausted => "the retry budget is exhausted",
        })
    }
}

/// The error of an operation that has failed and is not retried any more.
///
/// Its [source](Error::source) is [`MayHaveRun`](super::MayHaveRun) if the operation may have taken
/// effect, and otherwise the last error.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RetryError<E> {
    /// Why it was not tried again.
    pub reason: GiveUp,
    /// The attempts made; 0 if the deadline had passed before the first.
    pub attempts: u32,
    /// The error of the last attempt; `None` if that ran out of time, or if there was none. An
    /// earlier attempt of an idempotent operation may have been handled, even if this one was not.
    pub last: Option<E>,
    /// Whether any attempt may have taken effect.
    pub maybe_handled: bool,
}

impl<E> RetryError<E> {
    #[cfg_attr(not(feature = "tokio"), allow(dead_code))]
    pub(super) fn new(attempts: Attempts, reason: GiveUp, last: Option<E>) -> Self {
        Self {
            reason,
            attempts: attempts.count(),
            last,
            maybe_handled: attempts.may_have_run(),
        }
    }

    /// Converts the error of the last attempt.
    #[must_use]
    pub fn map<F>(self, convert: impl FnOnce(E) -> F) -> RetryError<F> {
        RetryError {
            reason: self.reason,
            attempts: self.attempts,
            last: self.last.map(convert),
            maybe_handled: self.maybe_handled,
        }
    }
}

impl<E: fmt::Display> fmt::Display for RetryError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            reason,
            attempts,
            last,
            ..
        } = self;
        let noun = if *attempts == 1 {
            "attempt"
        } else {
            "attempts"
        };
        write!(f, "gave up after {attempts} {noun}, because {reason}; ")?;
        match last {
            Some(error) => write!(f, "the last failed: {error}"),
            None if *attempts == 0 => f.write_str("nothing was sent"),
            None => f.write_str("the last ran out of time, and may have been handled"),
        }
    }
}

impl<E: Error + 'static> Error for RetryError<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        attempts::source(self.maybe_handled, self.last.as_ref())
    }
}
