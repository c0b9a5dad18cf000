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
    ) -> Result<T, CallError<E>> {
        self.call_with(Result::is_err, call).await
    }

    /// Like [`call`](Breaker::call), but `is_failure` decides whether the outcome is a failure of
    /// the dependency. A bad request, for example, is not. Every other outcome counts as a success,
    /// so use [`call_classified`](Breaker::call_classified) if `call` can be rejected locally.
    pub async fn call_with<T, E>(
        &self,
        is_failure: impl FnOnce(&Result<T, E>) -> bool,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, CallError<E>> {
        let now = || Instant::now().into_std();
        let permit = self.try_acquire_with(now).map_err(CallError::Rejected)?;
        let outcome = call.await;
        permit.finish(is_failure(&outcome), now);
        outcome.map_err(CallError::Failed)
    }

    /// Like [`call`](Breaker::call), but `classify` decides whether the result is a success, a
    /// failure or not counted.
    pub async fn call_classified<T, E>(
        &self,
        classify: impl FnOnce(&Result<T, E>) -> Outcome,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, CallError<E>> {
        let now = || Instant::now().into_std();
        let permit = self.try_acquire_with(now).map_err(CallError::Rejected)?;
        let result = call.await;
        permit.report(classify(&result), now());
        result.map_err(CallError::Failed)
    }
}

/// The error of a call through a circuit breaker.
///
/// To protect a call to another service, prefer a `Dependency`, which includes a breaker and fails
/// with a `NoAnswer`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallError<E> {
    /// The call was not made.
    Rejected(Rejected),
    /// The call was made, and failed.
    Failed(E),
}

impl<E: fmt::Display> fmt::Display for CallError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CallError::Rejected(rejected) => rejected.fmt(f),
            CallError::Failed(error) => write!(f, "the call was made and failed: {error}"),
        }
    }
}

impl<E: Error + 'static> Error for CallError<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            CallError::Rejected(_) => None,
            CallError::Failed(error) => Some(error),
        }
    }
}
