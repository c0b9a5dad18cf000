//! Tests the classifiers of asks, HTTP responses and gRPC statuses.

use std::future::{Ready, ready};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use http::{HeaderMap, StatusCode};
use tonic::{Code, Status};
use treewarden::classify;
use treewarden::cluster::remote::RemoteAskError;
use treewarden::prelude::*;
use treewarden::resilience::dependency::DependencyConfig;
use treewarden::resilience::retry::Class::{MaybeHandled, NotHandled, Permanent};
use treewarden::resilience::retry::{Attempt, Idempotency, RetryConfig};
use treewarden::runtime::RoutedAskError;

const ZERO: Duration = Duration::ZERO;
const SECOND: Duration = Duration::from_secs(1);

#[test]
fn ask_errors_have_one_class_on_every_path() {
    for (error, expected) in [
        (AskError::Refused, NotHandled.after(ZERO)),
        (AskError::Shed, NotHandled.after(ZERO)),
        (AskError::Dead, NotHandled.into()),
        (AskError::Expired, NotHandled.into()),
        (AskError::Timeout, MaybeHandled.into()),
        (AskError::CrashedWhileHandling, MaybeHandled.into()),
        (AskError::SelfAsk, Permanent.into()),
        (AskError::TooLarge { bytes_max: 1 }, Permanent.into()),
    ] {
        assert_eq!(classify::ask(&error), expected, "{error}");
        assert_eq!(classify::error(&error), expected, "{error}");
        assert_eq!(classify::error(&RoutedAskError::Failed(error)), expected);
        assert_eq!(classify::error(&RemoteAskError::Ask(error)), expected);
    }
    let no_worker = classify::routed_ask(&RoutedAskError::NotEligible);
    assert_eq!(no_worker, NotHandled.into());
    let too_large = classify::remote_ask(&RemoteAskError::TooLarge { bytes_max: 1 });
    assert_eq!(too_large, Permanent.into());
}

#[test]
fn http_status_and_retry_after_decide_the_class() {
    let classify = |status, retry_after: Option<&str>| {
        let mut headers = HeaderMap::new();
        headers.insert("date", "Mon, 04 Jan 2027 10:00:00 GMT".parse().unwrap());
        if let Some(retry_after) = retry_after {
            headers.insert("retry-after", retry_after.parse().unwrap());
        }
        classify::http(StatusCode::from_u16(status).unwrap(), &headers)
    };
    assert_eq!(classify(200, None), None);
    assert_eq!(classify(301, Some("1")), None);

    let soon = "Mon, 04 Jan 2027 10:01:30 GMT";
    let past = "Mon, 04 Jan 2027 09:00:00 GMT";
    for (status, retry_after, expected) in [
        (404, None, Permanent.into()),
        (408, None, MaybeHandled.into()),
        (499, None, MaybeHandled.into()),
        (429, None, NotHandled.after(ZERO)),
        (429, Some("7"), NotHandled.after(7 * SECOND)),
        (500, Some("7"), MaybeHandled.into()),
        (501, None, Permanent.into()),
        (503, None, MaybeHandled.after(ZERO)),
        (503, Some("-1"), MaybeHandled.after(ZERO)),
        (503, Some(soon), NotHandled.after(90 * SECOND)),
        (503, Some(past), NotHandled.after(ZERO)),
        (504, None, MaybeHandled.into()),
    ] {
        let classified = classify(status, retry_after);
        assert_eq!(classified, Some(expected), "{status} {retry_after:?}");
    }
}

#[test]
fn grpc_code_and_pushback_decide_the_class() {
    for (code, pushback, expected) in [
        (
            Code::Unavailable,
            Some("2000"),
            NotHandled.after(2 * SECOND),
        ),
        (Code::Unavailable, Some("-1"), MaybeHandled.without_retry()),
        (Code::Unavailable, None, MaybeHandled.into()),
        (Code::ResourceExhausted, Some("0"), NotHandled.after(ZERO)),
        (
            Code::ResourceExhausted,
            Some("-1"),
            MaybeHandled.without_retry(),
        ),
        (Code::ResourceExhausted, None, MaybeHandled.after(ZERO)),
        (Code::Internal, Some("-1"), MaybeHandled.without_retry()),
        (Code::Internal, Some("1000"), MaybeHandled.after(SECOND)),
        (Code::OutOfRange, None, MaybeHandled.into()),
        (Code::Unimplemented, None, Permanent.into()),
        (Code::DeadlineExceeded, None, MaybeHandled.into()),
        (Code::NotFound, None, Permanent.into()),
    ] {
        let mut status = Status::new(code, "");
        if let Some(pushback) = pushback {
            let metadata = status.metadata_mut();
            metadata.insert("grpc-retry-pushback-ms", pushback.parse().unwrap());
        }
        assert_eq!(classify::grpc(&status), expected, "{status}");
    }
}

#[test]
fn grpc_response_in_an_unknown_compression_was_maybe_handled() {
    // tonic's client creates this status when it cannot decompress a response.
    let mut status = Status::unimplemented("");
    let metadata = status.metadata_mut();
    metadata.insert("grpc-accept-encoding", "identity".parse().unwrap());
    assert_eq!(classify::grpc(&status), MaybeHandled.into());

    // A server's own rejection arrives with the headers of its response.
    let metadata = status.metadata_mut();
    metadata.insert("content-type", "application/grpc".parse().unwrap());
    assert_eq!(classify::grpc(&status), Permanent.into());
}

#[test]
fn only_a_refused_connection_is_certainly_not_handled() {
    for (kind, expected) in [
        (io::ErrorKind::ConnectionRefused, NotHandled),
        (io::ErrorKind::ConnectionReset, MaybeHandled),
    ] {
        let mut status = Status::unavailable("");
        status.set_source(Arc::new(io::Error::from(kind)));
        assert_eq!(classify::error(&status), expected.into());
    }
}

#[test]
fn too_large_request_is_permanent_over_grpc_too() {
    let too_large = AskError::TooLarge { bytes_max: 1 };
    assert_eq!(classify::grpc(&too_large.into()), classify::ask(&too_large));
}

#[test]
fn text_of_a_grpc_status_does_not_decide_its_class() {
    use treewarden::http::Refusal;

    let foreign = Status::resource_exhausted(Refusal::TooLarge.text());
    assert_eq!(classify::grpc(&foreign), MaybeHandled.after(ZERO));

    let of_handler = Status::from(Refusal::TooLarge);
    let of_layer = Refusal::TooLarge.respond::<()>(true);
    for status in [
        of_handler,
        Status::from_header_map(of_layer.headers()).unwrap(),
    ] {
        let reworded = Status::with_metadata(status.code(), "", status.metadata().clone());
        assert_eq!(classify::grpc(&reworded), Permanent.into());
    }
}

/// Returns the error of each attempt, and then the last one again.
fn failing(errors: &[AskError]) -> impl FnMut(Attempt) -> Ready<Result<(), AskError>> {
    |attempt| ready(Err(errors[errors.len().min(attempt.number as usize) - 1]))
}

#[tokio::test(start_paused = true)]
async fn last_attempt_does_not_hide_an_earlier_one_that_may_have_had_an_effect() {
    let too_large = AskError::TooLarge { bytes_max: 1 };
    for (errors, expected) in [
        (&[too_large][..], Permanent),
        (&[AskError::Timeout, too_large], MaybeHandled),
        (&[AskError::Timeout, AskError::Dead], MaybeHandled),
    ] {
        let dependency = DependencyConfig::new(SECOND).build().unwrap();
        let call = dependency.run(Idempotency::Natural, classify::ask, failing(errors));
        let no_answer = call.await.unwrap_err();
        assert_eq!(classify::error(&no_answer).class, expected, "{errors:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn error_of_a_retry_is_classified_by_all_its_attempts() {
    for (attempts, errors, expected) in [
        (1, &[AskError::Shed][..], NotHandled.after(ZERO)),
        (3, &[AskError::Shed], NotHandled.after(ZERO)),
        (
            2,
            &[AskError::Timeout, AskError::Shed],
            MaybeHandled.after(ZERO),
        ),
    ] {
        let retry = RetryConfig::default().attempts_max(attempts);
        let retry = retry.build().unwrap();
        let call = retry.run(Idempotency::Natural, classify::ask, failing(errors));
        let gave_up = call.await.unwrap_err();
        assert_eq!(classify::error(&gave_up), expected, "{errors:?}");
    }
}
