//! The async driver, which throttles a future and uses tokio's clock.

use std::error::Error;
use std::fmt;

use tokio::time::Instant;

use super::{Throttle, Throttled};

impl Throttle {
    /// Sends the request unless it is throttled. `is_overload` returns whether an error is an
    /// overload rejection by the destination. The request is counted when it ends, so a burst of
    /// requests in flight does not start the throttling.
    ///
    /// Cancel safety: a request that is cancelled in flight is not counted. Put a timeout *inside*
    /// `request`, and let `is_overload` accept its error, so that it counts as a rejection.
    pub async fn call<T, E>(
        &self,
        is_overload: impl FnOnce(&E) -> bool,
        request: impl Future<Output = Result<T, E>>,
    ) -> Result<T, ThrottleError<E>> {
        self.check(Instant::now().into_std())
            .map_err(ThrottleError::Throttled)?;
        let outcome = request.await;
        let is_overload = outcome.as_ref().is_err_and(is_overload);
        self.answered(is_overload, Instant::now().into_std());
        outcome.map_err(ThrottleError::Failed)
    }
}

/// The error of a request through a throttle.
#[derive(Clone, Debug, PartialEq)]
pub enum ThrottleError<E> {
    /// It was not sent.
    Throttled(Throttled),
    /// It was sent, and failed.
    Failed(E),
}

impl<E: fmt::Display> fmt::Display for ThrottleError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ThrottleError::Throttled(throttled) => throttled.fmt(f),
            ThrottleError::Failed(error) => write!(f, "the request was sent and failed: {error}"),
        }
    }
}

impl<E: Error + 'static> Error for ThrottleError<E> {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            ThrottleError::Throttled(_) => None,
            ThrottleError::Failed(error) => Some(error),
        }
    }
}
