//! Converts the errors of policies and asks into HTTP and gRPC responses.

use std::error::Error;
use std::fmt;
use std::time::Duration;

use http::header::RETRY_AFTER;
use http::{HeaderMap, Response, StatusCode};
use treewarden_resilience::bulkhead::Full;
use treewarden_resilience::dependency::{NoAnswer, Reason};
use treewarden_resilience::limiter::Saturated;
use treewarden_resilience::rate::Limited;
use treewarden_resilience::retry::Class;
use treewarden_runtime::http::Refusal;
use treewarden_runtime::{AskError, RoutedAskError};

use crate::classify::{self, GRPC_PUSHBACK};

/// The error of a handler that calls dependencies and actors: a [`Refusal`], and the time after
/// which a retry can succeed.
///
/// Their errors convert into it with `?`. It converts into an axum response and a tonic status.
///
/// | Cause | HTTP | gRPC |
/// |---|---|---|
/// | A rate limit, or a limit for the request's key | 429 | `RESOURCE_EXHAUSTED` |
/// | A shared bulkhead or limiter | 503 | `UNAVAILABLE` |
/// | A dependency's policy or its overload, if the call had no effect | 503 | `UNAVAILABLE` |
/// | A dependency's timeout, or the deadline | 504 | `DEADLINE_EXCEEDED` |
/// | Any other failure of a dependency | 502 | `UNAVAILABLE` |
///
/// The first three have a `Retry-After`, rounded up to seconds, or a `grpc-retry-pushback-ms`. It is
/// the delay that the rate limit, the breaker or the dependency has named, or else one second. It
/// tells the client that nothing was done, so a handler that has already had an effect must return
/// another error. If a dependency has forbidden a retry, a gRPC response forbids it too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rejection {
    /// The status and the text of the response.
    pub refusal: Refusal,
    /// The delay for a retry, if it is known.
    pub retry_after: Option<Duration>,
    /// Whether a dependency has forbidden a retry.
    pub(super) forbids_retry: bool,
}

/// The value of `grpc-retry-pushback-ms` that forbids a retry.
#[cfg(feature = "tonic")]
const NO_RETRY: i32 = -1;

impl Rejection {
    /// Returns the rejection for an upstream's response, unless its status is below 400.
    ///
    /// An upstream that asks for a later retry gives a 503 with its delay, a 504 or 408 gives a
    /// 504, and every other error gives a 502. Handle the statuses that you expect, such as 404, before.
    #[must_use]
    pub fn of_upstream<B>(response: &Response<B>) -> Option<Self> {
        let failed = classify::http(response.status(), response.headers())?;
        let is_timeout = matches!(
            response.status(),
            StatusCode::GATEWAY_TIMEOUT | StatusCode::REQUEST_TIMEOUT
        );
        Some(match (failed.class, failed.retry_after) {
            (Class::NotHandled, delay) => Self::later(Refusal::Busy, delay),
            _ if is_timeout => Refusal::TooLate.into(),
            _ => Refusal::Gone.into(),
        })
    }

    fn later(refusal: Refusal, delay: Option<Duration>) -> Self {
        Self {
            refusal,
            // Zero stands for a receiver that has named no delay.
            retry_after: delay.filter(|delay| !delay.is_zero()),
            forbids_retry: false,
        }
    }

    /// Builds a response without a body, for gRPC or plain HTTP.
    pub(super) fn respond<B: Default>(self, is_grpc: bool) -> Response<B> {
        let mut response = self.refusal.respond(is_grpc);
        self.write_delay(response.headers_mut());
        response
    }

    /// Replaces the default delay in the headers of the refusal, if it has one.
    fn write_delay(self, headers: &mut HeaderMap) {
        for (name, unit) in [
            (RETRY_AFTER.as_str(), Duration::from_secs(1)),
            (GRPC_PUSHBACK, Duration::from_millis(1)),
        ] {
            if let Some(value) = headers.get_mut(name)
                && let Some(delay) = self.delay_in(unit)
            {
                *value = delay.into();
            }
        }
    }

    /// Returns the delay in this unit. It is rounded up, because an earlier retry would be rejected.
    fn delay_in(self, unit: Duration) -> Option<u64> {
        let units = self.retry_after?.as_nanos().div_ceil(unit.as_nanos());
        Some(u64::try_from(units).unwrap_or(u64::MAX))
    }
}

impl From<Refusal> for Rejection {
    fn from(refusal: Refusal) -> Self {
        Self::later(refusal, None)
    }
}

impl From<AskError> for Rejection {
    fn from(error: AskError) -> Self {
        Refusal::from(error).into()
    }
}

impl From<RoutedAskError> for Rejection {
    fn from(error: RoutedAskError) -> Self {
        Refusal::from(error).into()
    }
}

impl<E> From<NoAnswer<E>> for Rejection {
    fn from(failure: NoAnswer<E>) -> Self {
        let is_broken = failure.reason == Reason::Failed && failure.retry_after.is_none();
        match failure.reason {
            Reason::TimedOut | Reason::DeadlineOver => Refusal::TooLate.into(),
            Reason::RetryForbidden => Self {
                forbids_retry: true,
                ..Refusal::Gone.into()
            },
            _ if is_broken || failure.maybe_handled => Refusal::Gone.into(),
            _ => Self::later(Refusal::Busy, failure.retry_after),
        }
    }
}

impl From<Limited> for Rejection {
    fn from(limited: Limited) -> Self {
        match limited {
            Limited::NotYet { retry_after } => Self::later(Refusal::OverLimit, Some(retry_after)),
            Limited::TooHeavy { .. } => Refusal::TooLarge.into(),
            _ => Refusal::OverLimit.into(),
        }
    }
}

impl From<Full> for Rejection {
    fn from(full: Full) -> Self {
        match full {
            Full::TooHeavy { .. } => Refusal::TooLarge.into(),
            _ => Refusal::Busy.into(),
        }
    }
}

impl From<Saturated> for Rejection {
    fn from(_: Saturated) -> Self {
        Refusal::Busy.into()
    }
}

#[cfg(feature = "axum")]
impl axum_core::response::IntoResponse for Rejection {
    fn into_response(self) -> axum_core::response::Response {
        let mut response = self.refusal.into_response();
        self.write_delay(response.headers_mut());
        response
    }
}

#[cfg(feature = "tonic")]
impl From<Rejection> for tonic::Status {
    fn from(rejection: Rejection) -> Self {
        let mut status = Self::from(rejection.refusal);
        if let Some(value) = status.metadata_mut().get_mut(GRPC_PUSHBACK)
            && let Some(delay) = rejection.delay_in(Duration::from_millis(1))
        {
            *value = delay.into();
        }
        if rejection.forbids_retry {
            status.metadata_mut().insert(GRPC_PUSHBACK, NO_RETRY.into());
        }
        status
    }
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.refusal.fmt(f)
    }
}

impl Error for Rejection {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(&self.refusal)
    }
}
