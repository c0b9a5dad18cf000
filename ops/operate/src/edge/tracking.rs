//! Records the requests of each connection, so that a server can tell idle clients from busy ones.

use std::{
    convert::Infallible,
    future::{Ready, ready},
    net::SocketAddr,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use axum::{
    Router,
    body::{Body, Bytes, HttpBody},
    extract::{ConnectInfo, Request},
    http::{HeaderValue, Method, StatusCode, Version, header},
    response::Response,
    serve::IncomingStream,
};
use futures_util::{FutureExt, future::BoxFuture};
use http_body::{Frame, SizeHint};
use tower_service::Service;

use super::{
    EdgeListener,
    clients::Client,
    http2::Stream,
    leave::{Shared, Stage},
    limits::{Event, Wait},
    server::LAST_ANSWERS,
};

/// An upload makes progress each time that this many bytes have arrived.
const PROGRESS_BYTES: usize = 4096;
/// A response that is always ready checks for a shutdown each time that it has produced this many
/// bytes.
const SHUTDOWN_CHECK_BYTES: usize = 16 * 1024;
/// Streams are cut this long before the supervisor would kill the server by default.
const KILL_MARGIN: Duration = Duration::from_millis(500);

/// Creates the service of each connection.
pub(super) struct Tracking {
    pub(super) routes: Router,
    pub(super) shared: Arc<Shared>,
    pub(super) idle_timeout: Duration,
}

impl Service<IncomingStream<'_, EdgeListener>> for Tracking {
    type Response = Tracked;
    type Error = Infallible;
    type Future = Ready<Result<Tracked, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, stream: IncomingStream<'_, EdgeListener>) -> Self::Future {
        ready(Ok(Tracked {
            routes: self.routes.clone(),
            shared: self.shared.clone(),
            client: stream.io().client.clone(),
            address: *stream.remote_addr(),
            idle_timeout: self.idle_timeout,
        }))
    }
}

#[derive(Clone)]
pub(super) struct Tracked {
    routes: Router,
    shared: Arc<Shared>,
    client: Arc<Client>,
    address: SocketAddr,
    idle_timeout: Duration,
}

impl Service<Request> for Tracked {
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request) -> Self::Future {
        let is_http_1 = request.version() <= Version::HTTP_11;
        let is_tunnel = request.method() == Method::CONNECT;
        self.client.record(Event::RequestStarted { is_http_1 });
        // HTTP/2 multiplexes requests, so each one tracks its own waits. In HTTP/1, the state of
        // the connection is enough.
        let stream = (!is_http_1).then(|| {
            Arc::new(Stream::new(
                self.client.clone(),
                &request,
                self.idle_timeout,
            ))
        });
        // The response body takes this guard over, so the request lasts until that body is dropped.
        let mut in_progress = InProgress {
            is_event_stream: false,
            client: self.client.clone(),
            stream: stream.clone(),
        };

        request.extensions_mut().insert(ConnectInfo(self.address));
        if !request.body().is_end_stream() {
            let client = self.client.clone();
            request = request.map(|body| {
                Body::new(Upload {
                    body,
                    client,
                    stream,
                    received: 0,
                })
            });
        }

        let handling = self.routes.call(request);
        let shared = self.shared.clone();
        Box::pin(async move {
            let mut response = handling.await?;
            // This tells an HTTP/2 stream that its response has started, which ends the timeout of
            // its upload. The request body of a bidirectional stream may be quiet for any time.
            in_progress.awaits(Wait::Handler);

            let status = response.status();
            if status == StatusCode::SWITCHING_PROTOCOLS || (is_tunnel && status.is_success()) {
                in_progress.client.record(Event::Upgraded);
            }

            let headers = response.headers_mut();
            let is_event_stream = (headers.get(header::CONTENT_TYPE))
                .is_some_and(|value| value.as_bytes().starts_with(b"text/event-stream"));
            if is_event_stream {
                // If a shutdown ends the stream, its client must reconnect to another node.
                if is_http_1 {
                    headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
                }
                // Without this header, NGINX holds events back until its buffer is full.
                headers
                    .entry("x-accel-buffering")
                    .or_insert(HeaderValue::from_static("no"));
                // A shutdown closes a connection that has only event streams if its client has
                // stopped reading, because those streams could not end otherwise.
                in_progress.is_event_stream = true;
                in_progress.client.record(Event::Streaming(true));
            }

            // A body of unknown length may never end, so a shutdown has to end it.
            let has_unknown_length = response.body().size_hint().exact().is_none();
            let end = has_unknown_length.then(|| end_of_stream(shared, is_event_stream).boxed());
            Ok(response.map(|body| {
                Body::new(Download {
                    body,
                    end,
                    unchecked_bytes: 0,
                    in_progress,
                })
            }))
        })
    }
}

/// Resolves when a shutdown ends a response of unknown length. Clients expect an event stream to
/// end at any time. Any other body gets an error, because it must not look complete.
async fn end_of_stream(shared: Arc<Shared>, is_event_stream: bool) -> Option<axum::Error> {
    shared.reached(Stage::Left).await;
    if !is_event_stream {
        tokio::time::sleep(LAST_ANSWERS - KILL_MARGIN).await;
        tracing::warn!(
            "cutting a streaming response; end it at the ShutdownSignal, or raise the drain timeout"
        );
    }
    (!is_event_stream).then(|| axum::Error::new("the server is shutting down"))
}

/// A request whose response has not been produced completely.
struct InProgress {
    is_event_stream: bool,
    client: Arc<Client>,
    /// `None` in HTTP/1.
    stream: Option<Arc<Stream>>,
}

impl InProgress {
    fn awaits(&self, wait: Wait) {
        if let Some(stream) = &self.stream {
            stream.response_awaits(wait);
        }
    }
}

impl Drop for InProgress {
    fn drop(&mut self) {
        self.awaits(Wait::Handler);
        if self.is_event_stream {
            self.client.record(Event::Streaming(false));
        }
        self.client.record(Event::ResponseEnded);
    }
}

type NextFrame = Poll<Option<Result<Frame<Bytes>, axum::Error>>>;

struct Upload {
    received: usize,
    body: Body,
    client: Arc<Client>,
    stream: Option<Arc<Stream>>,
}

impl HttpBody for Upload {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> NextFrame {
        let frame = Pin::new(&mut self.body).poll_frame(cx);
        match &self.stream {
            None => self.client.record(Event::AwaitsBody(frame.is_pending())),
            Some(stream) if frame.is_ready() => stream.upload_continues(),
            Some(stream) if stream.awaits_upload(cx) => {
                let error = axum::Error::new("the client has stopped sending the request body");
                return Poll::Ready(Some(Err(error)));
            }
            Some(_) => {}
        }
        if let Poll::Ready(Some(Ok(frame))) = &frame {
            self.received += frame.data_ref().map_or(0, Bytes::len);
            if self.received >= PROGRESS_BYTES {
                self.received = 0;
                self.client.record(Event::BodyAdvanced);
            }
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        match &self.stream {
            None => self.client.record(Event::AwaitsBody(false)),
            Some(stream) => stream.upload_continues(),
        }
    }
}

struct Download {
    body: Body,
    end: Option<BoxFuture<'static, Option<axum::Error>>>,
    /// The bytes that `body` has produced since `end` was last polled.
    unchecked_bytes: usize,
    in_progress: InProgress,
}

impl Download {
    /// Returns the last item of the body once a shutdown ends it.
    fn poll_end(&mut self, cx: &mut Context<'_>) -> NextFrame {
        self.unchecked_bytes = 0;
        let Some(end) = &mut self.end else {
            return Poll::Pending;
        };
        let error = std::task::ready!(end.poll_unpin(cx));
        self.body = Body::empty();
        self.end = None;
        Poll::Ready(error.map(Err))
    }
}

impl HttpBody for Download {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> NextFrame {
        // A body that is faster than its client is never pending. The check does not precede every
        // frame, so that a short event stream that starts late in a shutdown is still sent.
        if self.unchecked_bytes >= SHUTDOWN_CHECK_BYTES {
            let last = self.poll_end(cx);
            if last.is_ready() {
                return last;
            }
        }

        let frame = Pin::new(&mut self.body).poll_frame(cx);
        // The server polls again as soon as the client's window allows it to send this frame.
        self.in_progress.awaits(match frame {
            Poll::Ready(_) => Wait::Download,
            Poll::Pending => Wait::Handler,
        });
        if frame.is_pending() {
            return self.poll_end(cx);
        }
        if let Poll::Ready(Some(Ok(frame))) = &frame {
            self.unchecked_bytes += frame.data_ref().map_or(0, Bytes::len);
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
