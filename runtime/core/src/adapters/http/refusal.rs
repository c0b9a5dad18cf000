//! Maps failed requests to HTTP and gRPC error responses.

use std::{error::Error, fmt};

use ::http::{
    HeaderValue, Response, StatusCode,
    header::{CONTENT_TYPE, RETRY_AFTER},
};
use treewarden_resilience::{
    dependency::NoAnswer,
    retry::{MayHaveRun, RetryError},
};

use crate::{AskError, PushError, RouteError, RoutedAskError, TellError};

/// The number of seconds after which a refused client may retry.
pub(super) const RETRY_AFTER_SECS: HeaderValue = HeaderValue::from_static("1");
/// The same retry delay for gRPC, in milliseconds.
pub(super) const PUSHBACK_MS: &str = "1000";
pub(super) const PUSHBACK: &str = "grpc-retry-pushback-ms";
/// The gRPC header that distinguishes [`Refusal::TooLarge`] from an overload with the same code.
pub(super) const TOO_LARGE: &str = "treewarden-too-large";

/// The reason why a request failed, in the terms of HTTP and gRPC.
///
/// The errors of asks, tells, routers and work queues convert into it. The axum response for such
/// an error carries it in its [extensions](::http::Extensions), so that a layer can replace the
/// text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Refusal {
    /// The mailbox was full, the deadline passed, or the actor crashed first. The request was not
    /// handled, and can be retried. 503 with `Retry-After`; `UNAVAILABLE` with
    /// `grpc-retry-pushback-ms`.
    Busy,
    /// Its deadline has passed. 504; `DEADLINE_EXCEEDED`.
    TooLate,
    /// The actor is stopped, its node can't be reached, or a call with retries has failed and
    /// may have been handled. 502; `UNAVAILABLE`.
    Gone,
    /// The message is larger than the mailbox may hold. 413; `RESOURCE_EXHAUSTED` with
    /// `treewarden-too-large`.
    TooLarge,
    /// The actor failed while it handled the request, or never answered. 500; `INTERNAL`.
    Failed,
    /// The client has exceeded its own limit. The request was not handled, and can be retried. 429
    /// with `Retry-After`; `RESOURCE_EXHAUSTED` with `grpc-retry-pushback-ms`.
    OverLimit,
}

impl Refusal {
    /// Returns the HTTP status code of the response.
    #[must_use]
    pub fn status(self) -> StatusCode {
        match self {
            Self::Busy => StatusCode::SERVICE_UNAVAILABLE,
            Self::TooLate => StatusCode::GATEWAY_TIMEOUT,
            Self::Gone => StatusCode::BAD_GATEWAY,
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Failed => StatusCode::INTERNAL_SERVER_ERROR,
            Self::OverLimit => StatusCode::TOO_MANY_REQUESTS,
        }
    }

    /// Returns the numeric gRPC status code of the response.
    #[must_use]
    pub fn grpc_code(self) -> u8 {
        match self {
            Self::Busy | Self::Gone => 14,
            Self::TooLate => 4,
            Self::TooLarge | Self::OverLimit => 8,
            Self::Failed => 13,
        }
    }

    /// Returns the text of the response, which names no component of the service.
    #[must_use]
    pub fn text(self) -> &'static str {
        match self {
            Self::Busy => "too busy: nothing was done, try again later",
            Self::TooLate => "the request timed out",
            Self::Gone => "a part of the service is unavailable",
            Self::TooLarge => "the request is too large",
            Self::Failed => "the service failed while handling the request",
            Self::OverLimit => "too many requests: nothing was done, try again later",
        }
    }

    /// Returns whether the response names a delay for a retry.
    pub(super) fn asks_for_retry(self) -> bool {
        matches!(self, Self::Busy | Self::OverLimit)
    }

    /// Classifies a service error by the first known error in its chain. Unknown errors are
    /// `Failed`.
    pub(super) fn of(error: &(dyn Error + 'static)) -> Self {
        if let Some(refusal) = error.downcast_ref::<Self>() {
            return *refusal;
        }
        if let Some(error) = error.downcast_ref::<AskError>() {
            return (*error).into();
        }
        if let Some(error) = error.downcast_ref::<RoutedAskError>() {
            return (*error).into();
        }

        let Some(source) = error.source() else {
            return Self::Failed;
        };
        if !source.is::<MayHaveRun>() {
            return Self::of(source);
        }

        // The last attempt can tell a timeout from a crash, but it cannot deny an effect.
        let last = Self::of_last::<AskError>(error);
        let last = last.or_else(|| Self::of_last::<RoutedAskError>(error));
        last.filter(|last| !last.asks_for_retry())
            .unwrap_or(Self::Gone)
    }

    /// Classifies the last attempt of a call whose attempts fail with an `E`.
    fn of_last<E: Error + 'static>(call: &(dyn Error + 'static)) -> Option<Self> {
        let last = match call.downcast_ref::<NoAnswer<E>>() {
            Some(no_answer) => &no_answer.error,
            None => &call.downcast_ref::<RetryError<E>>()?.last,
        };
        last.as_ref().map(|last| Self::of(last))
    }

    /// Builds a response without a body, for gRPC or plain HTTP.
    #[doc(hidden)]
    pub fn respond<B: Default>(self, is_grpc: bool) -> Response<B> {
        let mut response = Response::new(B::default());
        response.extensions_mut().insert(self);
        if !is_grpc {
            *response.status_mut() = self.status();
            if self.asks_for_retry() {
                response.headers_mut().insert(RETRY_AFTER, RETRY_AFTER_SECS);
            }
            return response;
        }
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
        headers.insert("grpc-status", u16::from(self.grpc_code()).into());
        // The text contains no characters that need escaping.
        headers.insert("grpc-message", HeaderValue::from_static(self.text()));
        if self.asks_for_retry() {
            headers.insert(PUSHBACK, HeaderValue::from_static(PUSHBACK_MS));
        }
        if self == Self::TooLarge {
            headers.insert(TOO_LARGE, HeaderValue::from_static("true"));
        }
        response
    }
}

impl From<AskError> for Refusal {
    fn from(error: AskError) -> Self {
        match error {
            AskError::Refused | AskError::Shed | AskError::CrashedBeforeHandling => Self::Busy,
            AskError::Expired | AskError::Timeout => Self::TooLate,
            AskError::Dead | AskError::Disconnected | AskError::Incompatible => Self::Gone,
            AskError::CrashedWhileHandling | AskError::NoReply | AskError::SelfAsk => Self::Failed,
            AskError::TooLarge { .. } | AskError::TooMany { .. } => Self::TooLarge,
            AskError::NotEncoded => Self::Failed,
        }
    }
}

impl From<RoutedAskError> for Refusal {
    fn from(error: RoutedAskError) -> Self {
        match error {
            RoutedAskError::NotEligible => Self::Busy,
            RoutedAskError::Failed(error) => error.into(),
        }
    }
}

impl<M> From<TellError<M>> for Refusal {
    fn from(error: TellError<M>) -> Self {
        match error {
            TellError::Full(_) => Self::Busy,
            TellError::TooHeavy(_) => Self::TooLarge,
            TellError::Stopped(_) | TellError::Gone(_) => Self::Gone,
        }
    }
}

impl<M> From<RouteError<M>> for Refusal {
    fn from(error: RouteError<M>) -> Self {
        match error {
            RouteError::NobodyEligible(_) | RouteError::Full(_) => Self::Busy,
            RouteError::TooHeavy(_) => Self::TooLarge,
        }
    }
}

impl<T> From<PushError<T>> for Refusal {
    fn from(error: PushError<T>) -> Self {
        match error {
            PushError::Full(_) => Self::Busy,
            PushError::Closed(_) => Self::Gone,
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

impl Error for Refusal {}
