//! The async driver, which guards a future with a breaker and uses tokio's clock.

use std::error::Error;
use std::fmt;

use tokio::time::Instant;

use super::{Breaker, Outcome, Rejected};

impl Breaker {
    /// Makes the call if the breaker admits it; an error counts as a failure.
    ///
    /// Cancel safety: dropping this future drops the call, which is then not counted. Put a timeout
    /// *inside* `call`, so that it counts as a failure.
    pub async fn call<T, E>(
        &self,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, BreakerError<E>> {
        self.call_with(Result::is_err, call).await
    }

    /// Like [`call`](Breaker::call), but `is_failure` decides whether the outcome is a failure of
    /// the dependency. A bad request, for example, is not. Every other outcome counts as a success,
    /// so use [`call_classified`](Breaker::call_classified) if `call` can be rejected locally.
    pub async fn call_with<T, E>(
        &self,
        is_failure: impl FnOnce(&Result<T, E>) -> bool,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, BreakerError<E>> {
        let now = || Instant::now().into_std();
        let permit = self.try_acquire_with(now).map_err(BreakerError::Rejected)?;
        let outcome = call.await;
        permit.finish(is_failure(&outcome), now);
        outcome.map_err(BreakerError::Failed)
    }

    /// Like [`call`](Breaker::call), but `classify` decides whether the result is a success, a
    /// failure or not counted.
    pub async fn call_classified<T, E>(
        &self,
        classify: impl FnOnce(&Result<T, E>) -> Outcome,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, BreakerError<E>> {
        let now = || Instant::now().into_std();
        let permit = self.try_acquire_with(now).map_err(BreakerError::Rejected)?;
        let result = call.await;
        permit.report(classify(&result), now());
        result.map_err(BreakerError::Failed)
    }
}

/// The error of a call through a circuit breaker.
///
/// To protect a call to another service, prefer a `Dependency`, which includes a breaker and fails
/// with a `NoAnswer`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BreakerError<E> {
    /// The call was not made.
    Rejected(Rejected),
    /// The call was made, and failed.
    Failed(E),
}

impl<E: fmt::Display> fmt::Display for BreakerError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BreakerError::Rejected(rejected) => rejected.fmt(f),
            BreakerError::Failed(error) => write!(f, "the call was made and failed: {error}"),
        }
    }
}

impl<E: Error + 'static> Error for BreakerError<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            BreakerError::Rejected(_) => None,
            BreakerError::Failed(error) => Some(error),
        }
    }
}
