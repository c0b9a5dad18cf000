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
use treewarden_resilience::retry::{Class, Failed, MayHaveRun, RetryError};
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
/// With any error type, the request may have been handled if the chain has a `NoAnswer` or a
/// [`RetryError`] with `maybe_handled`.
#[must_use]
pub fn error(error: &(dyn Error + 'static)) -> Failed {
    let chain = || std::iter::successors(Some(error), |error| (*error).source());
    let known = chain().find_map(known_error);
    let mut failed = known.unwrap_or(Class::MaybeHandled.into());

    // An outer call that was told not to retry knows nothing of the attempts of an inner one.
    if chain().any(|link| link.is::<MayHaveRun>()) {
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

/// Classifies a call by how it ended, and by whether any of its attempts may have run.
fn call<E: Error + 'static>(failure: &(dyn Error + 'static)) -> Option<Failed> {
    let classify = |last: &Option<E>| last.as_ref().map(|last| error(last));
    let (last, maybe_handled) = if let Some(gave_up) = failure.downcast_ref::<RetryError<E>>() {
        let last = classify(&gave_up.last).unwrap_or(Class::NotHandled.into());
        (last, gave_up.maybe_handled)
    } else {
        let failure = failure.downcast_ref::<NoAnswer<E>>()?;
        let last = no_answer(failure.with_error(None), classify(&failure.error));
        (last, failure.maybe_handled)
    };

    let class = if maybe_handled {
        Class::MaybeHandled
    } else {
        last.class
    };
    Some(Failed { class, ..last })
}

fn no_answer(failure: NoAnswer<()>, last: Option<Failed>) -> Failed {
    let class = match last.map(|last| last.class) {
        Some(Class::Permanent) => Class::Permanent,
        _ => Class::NotHandled,
    };
    if failure.reason == Reason::RetryForbidden {
        return class.without_retry();
    }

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
/// | 408, which many servers also send if their handler is slow | maybe handled | no |
/// | 501, 505 and every other standard 4xx | permanent | no |
/// | every other status, such as 500 or 499 | maybe handled | no |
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
        408 => Class::MaybeHandled.into(),
        // A status that no standard defines does not declare a refusal.
        400..=499 | 501 | 505 if status.canonical_reason().is_some() => Class::Permanent.into(),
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
/// | `RESOURCE_EXHAUSTED` with `treewarden-too-large`, from [`Refusal::TooLarge`](crate::http::Refusal::TooLarge) | permanent | no |
/// | Any other `RESOURCE_EXHAUSTED` without a delay, which can mean a quota or a size limit | maybe handled | yes |
/// | Any code after a refused connection | not handled | no |
/// | `UNIMPLEMENTED` for a response in a compression that the client lacks | maybe handled | no |
/// | `INVALID_ARGUMENT`, `NOT_FOUND`, `ALREADY_EXISTS`, `PERMISSION_DENIED`, `FAILED_PRECONDITION`, `ABORTED`, `UNIMPLEMENTED`, `UNAUTHENTICATED` | permanent | no |
/// | Every other code | maybe handled | only with a delay |
///
/// A negative or invalid delay [forbids a retry](Class::without_retry), as gRFC A6 defines. The
/// request may then have been handled, unless the code is permanent.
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

    let metadata = status.metadata();
    let code = status.code();
    let is_permanent = match code {
        Code::InvalidArgument
        | Code::NotFound
        | Code::AlreadyExists
        | Code::PermissionDenied
        | Code::FailedPrecondition
        | Code::Aborted
        | Code::Unauthenticated => true,
        Code::Unimplemented => !is_unknown_compression(status),
        Code::ResourceExhausted => metadata.contains_key(GRPC_TOO_LARGE),
        _ => false,
    };
    if is_permanent {
        return Class::Permanent.into();
    }

    let Some(pushback) = metadata.get(GRPC_PUSHBACK) else {
        return match code {
            Code::ResourceExhausted => Class::MaybeHandled.after(UNNAMED_DELAY),
            _ => Class::MaybeHandled.into(),
        };
    };
    let Some(delay_ms) = pushback.to_str().ok().and_then(|ms| ms.parse::<u32>().ok()) else {
        return Class::MaybeHandled.without_retry();
    };
    let delay = Duration::from_millis(delay_ms.into());
    match code {
        Code::Unavailable | Code::ResourceExhausted => Class::NotHandled.after(delay),
        _ => Class::MaybeHandled.after(delay),
    }
}

/// Returns whether the client has created this status for a response that it cannot decompress. The
/// status then lists the client's encodings, and lacks the headers of a server's rejection.
#[cfg(feature = "tonic")]
fn is_unknown_compression(status: &tonic::Status) -> bool {
    let metadata = status.metadata();
    metadata.contains_key("grpc-accept-encoding") && !metadata.contains_key("content-type")
}
