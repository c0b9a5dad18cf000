//! Ready classifiers for a [`Dependency`](crate::resilience::dependency::Dependency) or a
//! [`Retry`](crate::resilience::retry::Retry). They read the errors of asks, HTTP responses and gRPC
//! statuses.
//!
//! A classifier decides whether a request may have been handled, and whether the receiver is
//! overloaded. A dependency throttles its calls in an overload, and opens its breaker for other
//! failures.
//!
//! ```
//! use treewarden::resilience::dependency::{Dependency, NoAnswer};
//! use treewarden::resilience::retry::Idempotency;
//! use treewarden::{classify, prelude::*};
//!
//! async fn total(policies: &Dependency, counter: &ActorRef<Reply<u64>>) -> Result<u64, NoAnswer<AskError>> {
//!     policies.run(Idempotency::Natural, classify::ask, |_| counter.ask(|reply| reply)).await
//! }
//! ```

use std::error::Error;
use std::io;
use std::sync::Arc;
use std::time::Duration;

#[cfg(feature = "cluster")]
use treewarden_cluster::remote::RemoteAskError;
use treewarden_resilience::dependency::{NoAnswer, Reason};
use treewarden_resilience::doubt;
use treewarden_resilience::retry::{Class, Failed, RetryError};
use treewarden_runtime::{AskError, RoutedAskError};

/// The delay for an overloaded receiver that names none. The backoff still applies.
const UNNAMED_DELAY: Duration = Duration::ZERO;

/// The header with which a gRPC server asks for a later retry.
#[cfg(feature = "http")]
pub(crate) const GRPC_PUSHBACK: &str = "grpc-retry-pushback-ms";

/// The header with which a gRPC server marks `Refusal::TooLarge`.
#[cfg(feature = "tonic")]
const GRPC_TOO_LARGE: &str = "treewarden-too-large";

/// Classifies the error of an ask. A refused or shed request means overload.
///
/// `TooLarge`, `TooMany` and `NotEncoded` are permanent, and count as having had no effect because
/// nothing was stored. The handler may still have run, and may have had an effect elsewhere.
#[must_use]
pub fn ask(error: &AskError) -> Failed {
    match error {
        AskError::Refused | AskError::Shed => Class::NotHandled.after(UNNAMED_DELAY),
        AskError::SelfAsk
        | AskError::TooLarge { .. }
        | AskError::TooMany { .. }
        | AskError::NotEncoded => Class::Permanent.into(),
        error if error.is_safe_to_retry() => Class::NotHandled.into(),
        _ => Class::MaybeHandled.into(),
    }
}

/// Classifies the error of an ask through a router.
#[must_use]
pub fn routed_ask(error: &RoutedAskError) -> Failed {
    match error {
        RoutedAskError::Failed(error) => ask(error),
        RoutedAskError::NotEligible => Class::NotHandled.into(),
    }
}

/// Classifies the error of an ask to another node.
#[cfg(feature = "cluster")]
#[must_use]
pub fn remote_ask(error: &RemoteAskError) -> Failed {
    match error {
        RemoteAskError::Ask(error) => ask(error),
        RemoteAskError::TooManyAsks { .. } => Class::NotHandled.after(UNNAMED_DELAY),
        RemoteAskError::TooLarge { .. } | RemoteAskError::Unencodable { .. } => {
            Class::Permanent.into()
        }
        error if error.is_safe_to_retry() => Class::NotHandled.into(),
        _ => Class::MaybeHandled.into(),
    }
}

/// Classifies any error, such as that of an HTTP client, by the first known error in its chain.
///
/// It knows the errors of asks, gRPC statuses and a refused connection, and the [`NoAnswer`] of a
/// `DependencyLayer` or of a call with one of those errors. After any other error, the request may
/// have been handled.
///
/// The source of a retried call describes only its last attempt. So with any error type, the request
/// may have been handled if the chain has a `NoAnswer` with `maybe_handled`, or a [`RetryError`]
/// after several attempts or with the reason `NotIdempotent`.
#[must_use]
pub fn error(error: &(dyn Error + 'static)) -> Failed {
    let mut failed = std::iter::successors(Some(error), |error| (*error).source())
        .find_map(known_error)
        .unwrap_or(Class::MaybeHandled.into());
    if doubt::is_in_chain(error) {
        failed.class = Class::MaybeHandled;
    }
    failed
}

fn known_error(error: &(dyn Error + 'static)) -> Option<Failed> {
    // The chain of an `Arc` skips the error that it contains.
    if let Some(shared) = error.downcast_ref::<Arc<dyn Error + Send + Sync>>() {
        return known_error(&**shared);
    }
    if let Some(failed) = known_call(error) {
        return Some(failed);
    }
    #[cfg(feature = "tonic")]
    if let Some(status) = error.downcast_ref() {
        return Some(grpc(status));
    }
    #[cfg(feature = "cluster")]
    if let Some(error) = error.downcast_ref() {
        return Some(remote_ask(error));
    }
    if let Some(error) = error.downcast_ref() {
        return Some(ask(error));
    }
    if let Some(error) = error.downcast_ref() {
        return Some(routed_ask(error));
    }
    let kind = error.downcast_ref::<io::Error>()?.kind();
    (kind == io::ErrorKind::ConnectionRefused).then_some(Class::NotHandled.into())
}

/// A downcast needs the exact type, so this tries each error type that has a classifier.
fn known_call(error: &(dyn Error + 'static)) -> Option<Failed> {
    let failed = call::<Arc<dyn Error + Send + Sync>>(error)
        .or_else(|| call::<AskError>(error))
        .or_else(|| call::<RoutedAskError>(error))
        .or_else(|| call::<io::Error>(error));
    #[cfg(feature = "tonic")]
    let failed = failed.or_else(|| call::<tonic::Status>(error));
    #[cfg(feature = "cluster")]
    let failed = failed.or_else(|| call::<RemoteAskError>(error));
    failed
}

/// Classifies a call by how it ended. [`error`] adds the doubt about its attempts.
fn call<E: Error + 'static>(failure: &(dyn Error + 'static)) -> Option<Failed> {
    if let Some(gave_up) = failure.downcast_ref::<RetryError<E>>() {
        return Some(retry_error(gave_up.attempts, failure.source()));
    }
    let summary = failure.downcast_ref::<NoAnswer<E>>()?.with_error(None);
    Some(no_answer(summary, failure.source()))
}

fn retry_error(attempts: u32, last: Option<&(dyn Error + 'static)>) -> Failed {
    match attempts {
        0 => Class::NotHandled.into(),
        _ => last.map_or(Class::MaybeHandled.into(), error),
    }
}

fn no_answer(failure: NoAnswer<()>, last: Option<&(dyn Error + 'static)>) -> Failed {
    let class = match last.map(|last| error(last).class) {
        Some(Class::Permanent) => Class::Permanent,
        _ => Class::NotHandled,
    };
    let is_overload = matches!(failure.reason, Reason::Throttled | Reason::BulkheadFull);
    let retry_after = failure.retry_after.or(is_overload.then_some(UNNAMED_DELAY));
    Failed { class, retry_after }
}

/// Classifies an HTTP response, or returns `None` if its status is not an error.
///
/// | Status | Class | Overload |
/// |---|---|---|
/// | 429, and 503 with `Retry-After` | not handled | yes |
/// | 503 without `Retry-After`, which a proxy also sends after it has lost a connection | maybe handled | yes |
/// | 408 | not handled | no |
/// | 501, 505 and every other 4xx | permanent | no |
/// | every other 5xx | maybe handled | no |
///
/// `Retry-After` can be a number of seconds or a date.
#[cfg(feature = "http")]
#[must_use]
pub fn http(status: http::StatusCode, headers: &http::HeaderMap) -> Option<Failed> {
    Some(match status.as_u16() {
        ..400 => return None,
        429 => Class::NotHandled.after(retry_after(headers).unwrap_or(UNNAMED_DELAY)),
        503 => match retry_after(headers) {
            Some(delay) => Class::NotHandled.after(delay),
            None => Class::MaybeHandled.after(UNNAMED_DELAY),
        },
        408 => Class::NotHandled.into(),
        400..=499 | 501 | 505 => Class::Permanent.into(),
        _ => Class::MaybeHandled.into(),
    })
}

#[cfg(feature = "http")]
fn retry_after(headers: &http::HeaderMap) -> Option<Duration> {
    use http::header::{DATE, RETRY_AFTER};

    let text = |name| Some(headers.get(name)?.to_str().ok()?.trim());
    let date = |name| httpdate::parse_http_date(text(name)?).ok();
    if let Ok(seconds) = text(RETRY_AFTER)?.parse::<u32>() {
        return Some(Duration::from_secs(seconds.into()));
    }

    // The server's own date is preferred, because its clock can differ from ours.
    let now = date(DATE).unwrap_or_else(std::time::SystemTime::now);
    Some(date(RETRY_AFTER)?.duration_since(now).unwrap_or_default())
}

/// Classifies a gRPC status.
///
/// | Code | Class | Overload |
/// |---|---|---|
/// | `UNAVAILABLE` and `RESOURCE_EXHAUSTED` with a delay in `grpc-retry-pushback-ms` | not handled | yes |
/// | The same with a negative delay, which forbids a retry | permanent | yes |
/// | `RESOURCE_EXHAUSTED` with `treewarden-too-large`, from [`Refusal::TooLarge`](crate::http::Refusal::TooLarge) | permanent | no |
/// | Any other `RESOURCE_EXHAUSTED` without a delay, which can mean a quota or a size limit | maybe handled | yes |
/// | Any code after a refused connection | not handled | no |
/// | `UNAVAILABLE`, `DEADLINE_EXCEEDED`, `CANCELLED`, `INTERNAL`, `UNKNOWN`, `DATA_LOSS`, `OUT_OF_RANGE` | maybe handled | no |
/// | `UNIMPLEMENTED` for a response in a compression that the client lacks | maybe handled | no |
/// | Every other code | permanent | no |
///
/// tonic reports a response above its size limit as `OUT_OF_RANGE` or `RESOURCE_EXHAUSTED`, after
/// the server has handled the request. It reports a request above the limit in the same way. If
/// your service uses `OUT_OF_RANGE` for invalid input, classify that yourself, so that it does not
/// count toward the breaker. A `DependencyLayer` sees only a status that replaces the response, so
/// it classifies `OUT_OF_RANGE` as permanent.
#[cfg(feature = "tonic")]
#[must_use]
pub fn grpc(status: &tonic::Status) -> Failed {
    use tonic::Code;

    // A status with a source was created in this process, from an error of the transport.
    if let Some(source) = status.source() {
        return error(source);
    }

    let pushback = status.metadata().get(GRPC_PUSHBACK);
    let delay_ms = pushback.map(|value| value.to_str().ok()?.parse::<u32>().ok());
    match (status.code(), delay_ms) {
        (Code::Unavailable | Code::ResourceExhausted, Some(Some(ms))) => {
            Class::NotHandled.after(Duration::from_millis(ms.into()))
        }
        (Code::Unavailable | Code::ResourceExhausted, Some(None)) => {
            Class::Permanent.after(UNNAMED_DELAY)
        }
        (Code::ResourceExhausted, None) if status.metadata().contains_key(GRPC_TOO_LARGE) => {
            Class::Permanent.into()
        }
        (Code::ResourceExhausted, None) => Class::MaybeHandled.after(UNNAMED_DELAY),
        (Code::Unimplemented, _) if is_unknown_compression(status) => Class::MaybeHandled.into(),
        (
            Code::Unavailable
            | Code::DeadlineExceeded
            | Code::Cancelled
            | Code::Internal
            | Code::Unknown
            | Code::DataLoss
            | Code::OutOfRange,
            _,
        ) => Class::MaybeHandled.into(),
        _ => Class::Permanent.into(),
    }
}

/// Returns whether the client has created this status for a response that it cannot decompress. The
/// status then lists the client's encodings, and lacks the headers of a server's rejection.
#[cfg(feature = "tonic")]
fn is_unknown_compression(status: &tonic::Status) -> bool {
    let metadata = status.metadata();
    metadata.contains_key("grpc-accept-encoding") && !metadata.contains_key("content-type")
}
