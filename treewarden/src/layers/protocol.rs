//! What a [`DependencyLayer`](super::DependencyLayer) must know about the requests of its client.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use treewarden_resilience::dependency::NoAnswer;
use treewarden_resilience::retry::{Failed, Idempotency};

/// An error of the client. Unlike a `Box`, an `Arc` of an error is an error itself.
pub type ClientError = Arc<dyn Error + Send + Sync>;

/// The rules for one type of request and response. Implement it for a protocol of your own.
pub trait Protocol<Request, Response>: Clone + Send + Sync + 'static {
    /// The error of a call that has no response.
    type Error;

    /// The function that copies a request for each attempt, or `None` if a request can be sent only
    /// once.
    const COPY: Option<fn(&Request) -> Request>;

    /// Returns whether the request may be repeated after it may have been handled.
    fn idempotency(&self, _request: &Request) -> Idempotency {
        Idempotency::No
    }

    /// Returns whether the request changes nothing. The rejection of its retry is then returned as a
    /// response, even if an earlier attempt may have been handled.
    fn is_read_only(&self, _request: &Request) -> bool {
        false
    }

    /// Returns the timeout that the caller has written into the request. It limits the call as an
    /// inherited deadline does.
    fn timeout(&self, _request: &Request) -> Option<Duration> {
        None
    }

    /// Returns whether the receiver applies a deadline to the body of its response too. It is then
    /// not given the deadline of the attempt, which ends when the response starts.
    fn deadline_covers_body(&self, _request: &Request) -> bool {
        false
    }

    /// Changes the request of an attempt. The current message context has the deadline to send.
    fn prepare(&self, _request: &mut Request) {}

    /// Classifies a response, or returns `None` if it is a success.
    fn classify(&self, _response: &Response) -> Option<Failed> {
        None
    }

    /// Converts the failure of a call that has no response.
    fn error(&self, failure: NoAnswer<ClientError>) -> Self::Error;
}

/// Requests that can be cloned, with responses that are all successes.
#[derive(Clone, Copy, Debug)]
pub struct Plain(pub(super) Idempotency);

impl<Request: Clone, Response> Protocol<Request, Response> for Plain {
    type Error = NoAnswer<ClientError>;

    const COPY: Option<fn(&Request) -> Request> = Some(Request::clone);

    fn idempotency(&self, _: &Request) -> Idempotency {
        self.0
    }

    fn error(&self, failure: NoAnswer<ClientError>) -> Self::Error {
        failure
    }
}

/// HTTP requests with a body that can be cloned.
#[cfg(feature = "http")]
#[derive(Clone, Copy, Debug)]
pub struct Http;

#[cfg(feature = "http")]
impl<B: Clone, R> Protocol<http::Request<B>, http::Response<R>> for Http {
    type Error = NoAnswer<ClientError>;

    const COPY: Option<fn(&http::Request<B>) -> http::Request<B>> = Some(http::Request::clone);

    fn idempotency(&self, request: &http::Request<B>) -> Idempotency {
        // A key is in the request's headers, so every copy has it.
        let has_key = request.headers().contains_key("idempotency-key");
        if request.method().is_idempotent() || has_key {
            Idempotency::Natural
        } else {
            Idempotency::No
        }
    }

    fn is_read_only(&self, request: &http::Request<B>) -> bool {
        request.method().is_safe()
    }

    fn timeout(&self, request: &http::Request<B>) -> Option<Duration> {
        treewarden_runtime::http::time_left(request.headers())
    }

    fn deadline_covers_body(&self, request: &http::Request<B>) -> bool {
        treewarden_runtime::http::is_grpc(request.headers())
    }

    fn prepare(&self, request: &mut http::Request<B>) {
        crate::http::outgoing_headers(request.headers_mut());
    }

    fn classify(&self, response: &http::Response<R>) -> Option<Failed> {
        crate::classify::http(response.status(), response.headers())
    }

    fn error(&self, failure: NoAnswer<ClientError>) -> Self::Error {
        failure
    }
}

/// HTTP requests with a body that can be sent only once.
#[cfg(feature = "http")]
#[derive(Clone, Copy, Debug)]
pub struct StreamingHttp;

#[cfg(feature = "http")]
impl<B, R> Protocol<http::Request<B>, http::Response<R>> for StreamingHttp {
    type Error = NoAnswer<ClientError>;

    const COPY: Option<fn(&http::Request<B>) -> http::Request<B>> = None;

    fn timeout(&self, request: &http::Request<B>) -> Option<Duration> {
        treewarden_runtime::http::time_left(request.headers())
    }

    fn deadline_covers_body(&self, request: &http::Request<B>) -> bool {
        treewarden_runtime::http::is_grpc(request.headers())
    }

    fn prepare(&self, request: &mut http::Request<B>) {
        crate::http::outgoing_headers(request.headers_mut());
    }

    fn classify(&self, response: &http::Response<R>) -> Option<Failed> {
        crate::classify::http(response.status(), response.headers())
    }

    fn error(&self, failure: NoAnswer<ClientError>) -> Self::Error {
        failure
    }
}

/// The requests of a tonic client.
#[cfg(feature = "tonic")]
#[derive(Clone, Copy, Debug)]
pub struct Grpc;

#[cfg(feature = "tonic")]
impl<B, R> Protocol<http::Request<B>, http::Response<R>> for Grpc {
    type Error = tonic::Status;

    const COPY: Option<fn(&http::Request<B>) -> http::Request<B>> = None;

    fn timeout(&self, request: &http::Request<B>) -> Option<Duration> {
        treewarden_runtime::http::time_left(request.headers())
    }

    fn deadline_covers_body(&self, _: &http::Request<B>) -> bool {
        true
    }

    fn prepare(&self, request: &mut http::Request<B>) {
        crate::http::outgoing_headers(request.headers_mut());
    }

    fn classify(&self, response: &http::Response<R>) -> Option<Failed> {
        match tonic::Status::from_header_map(response.headers()) {
            Some(status) if status.code() == tonic::Code::Ok => None,
            // A status in the headers replaces the response, so this one is about the request.
            Some(status) if status.code() == tonic::Code::OutOfRange => {
                Some(treewarden_resilience::retry::Class::Permanent.into())
            }
            Some(status) => Some(crate::classify::grpc(&status)),
            // The status follows the body, or a proxy has responded.
            None => crate::classify::http(response.status(), response.headers()),
        }
    }

    fn error(&self, failure: NoAnswer<ClientError>) -> tonic::Status {
        let mut status = tonic::Status::from(super::Rejection::from(failure.clone()));
        // The cause alone could deny the effect of another attempt.
        if failure.maybe_handled && failure.error.is_some() {
            status.set_source(Arc::new(failure));
        } else if let Some(cause) = failure.error {
            status.set_source(cause);
        }
        status
    }
}
