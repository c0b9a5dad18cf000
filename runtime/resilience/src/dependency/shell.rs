//! The async driver that makes the calls. The retry policy and the breaker make all decisions.

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::timeout;

use crate::breaker::{Breaker, CallError};
use crate::retry::{Class, Failed, Idempotency, Retry};

/// A dependency with the policies that protect its calls; see [the module](crate::dependency).
/// Clones share their state.
#[derive(Clone, Debug)]
pub struct Dependency {
    pub(super) answer_time_max: Duration,
    pub(super) breaker: Arc<Breaker>,
    pub(super) retry: Arc<Retry>,
}

/// The error of a call to a dependency that failed or was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NoAnswer<E> {
    /// Whether the request may have taken effect. If false, it certainly had no effect.
    pub maybe_handled: bool,
    /// The error of the last attempt, or `None` if that attempt timed out or the breaker rejected
    /// it.
    pub error: Option<E>,
}

/// The failure of one attempt.
enum Fault<E> {
    TimedOut,
    Returned(E, Class),
}

impl<E> Fault<E> {
    fn class(&self) -> Class {
        match self {
            Self::TimedOut => Class::MaybeHandled,
            Self::Returned(_, class) => *class,
        }
    }
}

impl Dependency {
    /// Calls the dependency, and retries as the policy allows. `classify` decides whether an error
    /// can be retried.
    ///
    /// Cancel safety: dropping this future drops the call under way, and nothing is tried again.
    ///
    /// # Errors
    ///
    /// Fails if no attempt has succeeded and no retry is allowed.
    pub async fn call<T, E, F>(
        &self,
        idempotency: Idempotency,
        classify: impl Fn(&E) -> Class,
        mut call: impl FnMut() -> F,
    ) -> Result<T, NoAnswer<E>>
    where
        F: Future<Output = Result<T, E>>,
    {
        // This covers all attempts, because an earlier one may have been handled even if the last
        // one was rejected. It is atomic only so that the future is `Send`.
        let maybe_handled = AtomicBool::new(false);
        let classify = &classify;
        let maybe_handled = &maybe_handled;

        let attempt = |_| {
            // This only creates the future. If the breaker rejects the attempt, it is never polled.
            let call = call();
            let answer = async move {
                // The flag is set in advance, so that it stays set if the retry policy drops this
                // attempt at its timeout or deadline.
                let before = maybe_handled.swap(true, Ordering::Relaxed);
                // The timeout is inside the breaker's call, so that it counts as a failure.
                let fault = match timeout(self.answer_time_max, call).await {
                    Ok(Ok(answer)) => return Ok(answer),
                    Ok(Err(error)) => {
                        let class = classify(&error);
                        Fault::Returned(error, class)
                    }
                    Err(_elapsed) => Fault::TimedOut,
                };
                let after = before || fault.class() == Class::MaybeHandled;
                maybe_handled.store(after, Ordering::Relaxed);
                Err(fault)
            };

            // A permanent error, such as invalid input, does not show that the dependency is
            // unhealthy, so it must not open the breaker.
            let counts_as_failure = |outcome: &Result<T, Fault<E>>| match outcome {
                Ok(_) => false,
                Err(fault) => fault.class() != Class::Permanent,
            };
            self.breaker.call_with(counts_as_failure, answer)
        };

        let classify_for_retry = |error: &CallError<Fault<E>>| -> Failed {
            match error {
                CallError::Rejected(rejected) => (*rejected).into(),
                CallError::Failed(fault) => fault.class().into(),
            }
        };
        let called = self
            .retry
            .run(idempotency, classify_for_retry, attempt)
            .await;

        called.map_err(|failed| NoAnswer {
            maybe_handled: maybe_handled.load(Ordering::Relaxed),
            error: match failed.last {
                Some(CallError::Failed(Fault::Returned(error, _))) => Some(error),
                _ => None,
            },
        })
    }

    /// Returns the circuit breaker, to register it or force it open.
    #[must_use]
    pub fn breaker(&self) -> &Arc<Breaker> {
        &self.breaker
    }
}

impl<E: fmt::Display> fmt::Display for NoAnswer<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.error, self.maybe_handled) {
            (Some(error), true) => write!(f, "{error}; it may have been handled nevertheless"),
            (Some(error), false) => write!(f, "{error}; nothing was done"),
            (None, true) => f.write_str("no answer in time; it may have been handled nevertheless"),
            (None, false) => f.write_str("not called, because it keeps failing"),
        }
    }
}

impl<E: Error + 'static> Error for NoAnswer<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.error.as_ref().map(|error| error as _)
    }
}
