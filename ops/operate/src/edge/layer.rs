//! Runs each request in a span, and in a message context that its asks inherit.

use std::{
    fmt,
    io::Write,
    num::NonZeroU64,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Instant,
};

use axum::{
    extract::{MatchedPath, Request},
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Version, header::CONNECTION},
    response::Response,
};
use tower_layer::Layer;
use tower_service::Service;
use tracing::{Instrument, Span, field::Empty};
use treewarden_base::{
    env::PerProcess,
    random::{SharedRandom, fresh_seed},
    sync::MutexExt,
};
use treewarden_runtime::{MessageContext, plumbing::spans::announced};

use super::ShutdownSignal;
use super::leave::{Note, Shared, Stage};
use crate::traces::TraceContext;

const TRACE_PARENT: HeaderName = HeaderName::from_static("traceparent");
const TRACE_STATE: HeaderName = HeaderName::from_static("tracestate");
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

static REQUEST_IDS: PerProcess<SharedRandom> = PerProcess::new(|| SharedRandom::new(fresh_seed()));

/// Sets `traceparent` and `tracestate` for a call to another service.
///
/// The values come from the request or message that is being handled. Outside of one, this does
/// nothing.
pub fn trace_headers(headers: &mut HeaderMap) {
    let Some(context) = MessageContext::inherited() else {
        return;
    };
    let value = |text: Option<&str>| HeaderValue::from_str(text?).ok();
    if let Some(parent) = value(context.trace_parent()) {
        headers.insert(TRACE_PARENT, parent);
        if let Some(state) = value(context.trace_state()) {
            headers.insert(TRACE_STATE, state);
        }
    }
}

/// The tower layer of an [`Edge`](super::Edge).
#[derive(Clone)]
pub struct EdgeLayer(pub(super) Arc<Shared>);

/// A service wrapped by an [`EdgeLayer`].
#[derive(Clone)]
pub struct EdgeService<S> {
    inner: S,
    shared: Arc<Shared>,
}

impl<S> Layer<S> for EdgeLayer {
    type Service = EdgeService<S>;

    fn layer(&self, inner: S) -> EdgeService<S> {
        EdgeService {
            inner,
            shared: self.0.clone(),
        }
    }
}

impl<S> Service<Request> for EdgeService<S>
where
    S: Service<Request, Response = Response>,
    S::Future: Send + 'static,
{
    type Response = Response;
    type Error = S::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Response, S::Error>> + Send>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, mut request: Request) -> Self::Future {
        request
            .extensions_mut()
            .insert(ShutdownSignal(self.shared.clone()));

        let id = NonZeroU64::new(REQUEST_IDS.get().next_u64()).unwrap_or(NonZeroU64::MAX);
        let caller_parent = request.headers().get(TRACE_PARENT);
        let caller_parent = caller_parent.and_then(|parent| parent.to_str().ok());
        let caller_parent = caller_parent.and_then(|parent| parent.parse::<TraceContext>().ok());
        let caller_parent = caller_parent.map(TraceContext::to_shared);
        // `own_parent` is the `traceparent` that the `Traces` layer assigns to the new span.
        let (span, own_parent) = announced(|| span(&request, id, caller_parent.as_deref()));

        let mut context = MessageContext::new().with_request_id(id);
        // W3C Trace Context discards the state if the parent is missing or invalid.
        if caller_parent.is_some() {
            let states = request.headers().get_all(TRACE_STATE).into_iter();
            context = context.with_trace_state(states.filter_map(|state| state.to_str().ok()));
        }
        // Without the `Traces` layer, the caller's trace is propagated unchanged.
        if let Some(parent) = own_parent.or(caller_parent) {
            context = context.with_trace_parent(parent);
        }

        let answer = Answer {
            shared: self.shared.clone(),
            is_http_1: request.version() <= Version::HTTP_11,
            id,
            span: span.clone(),
            measured: Measured {
                began: Instant::now(),
                note: self.shared.notes.locked().clone(),
            },
        };

        // The inner service is also called inside the span, because it may start work immediately.
        let handling = span.in_scope(|| self.inner.call(request));
        let handling = context.scope(handling).instrument(span);
        Box::pin(async move { Ok(answer.with(handling.await?)) })
    }
}

fn span(request: &Request, id: NonZeroU64, parent: Option<&str>) -> Span {
    let method = request.method().as_str();
    let route = request.extensions().get::<MatchedPath>();
    let route = route.map(MatchedPath::as_str);
    let separator = if route.is_some() { " " } else { "" };
    tracing::info_span!(
        target: "treewarden::request",
        parent: None,
        "request",
        otel.name = %format_args!("{method}{separator}{}", route.unwrap_or_default()),
        otel.kind = "server",
        otel.status_code = Empty,
        trace_parent = parent,
        request_id = id.get(),
        http.request.method = method,
        http.route = route,
        http.response.status_code = Empty,
        url.path = request.uri().path(),
        url.scheme = request.uri().scheme_str().unwrap_or("http"),
    )
}

/// The state that is needed to add headers to a response and to record it.
struct Answer {
    shared: Arc<Shared>,
    is_http_1: bool,
    id: NonZeroU64,
    span: Span,
    measured: Measured,
}

impl Answer {
    fn with(self, mut response: Response) -> Response {
        let status = response.status();
        self.span
            .record("http.response.status_code", status.as_u16());
        if status.is_server_error() {
            self.span.record("otel.status_code", "ERROR");
        }
        self.measured.end(status.as_u16());
        let headers = response.headers_mut();
        // The handler may have set its own ID.
        headers
            .entry(REQUEST_ID)
            .or_insert_with(|| decimal(self.id));
        // HTTP/2 has no such header. The server closes those connections after the shutdown.
        // A WebSocket handshake needs its own value.
        let is_upgrade = status == StatusCode::SWITCHING_PROTOCOLS;
        if self.is_http_1 && !is_upgrade && *self.shared.stage.borrow() > Stage::Serves {
            headers.insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

/// Unlike `HeaderValue::from`, this makes one allocation for a number of any length.
fn decimal(id: NonZeroU64) -> HeaderValue {
    let mut digits = [0; 20];
    write!(&mut digits[..], "{id}").expect("the ID has at most 20 digits");
    HeaderValue::from_bytes(&digits[..=id.ilog10() as usize]).expect("digits are valid")
}

/// A request in progress. If it is dropped without a panic, its client has disconnected.
struct Measured {
    began: Instant,
    note: Option<Arc<Note>>,
}

impl Measured {
    fn end(mut self, status: u16) {
        if let Some(note) = self.note.take() {
            note(status, self.began.elapsed());
        }
    }
}

impl Drop for Measured {
    fn drop(&mut self) {
        if let Some(note) = self.note.take()
            && std::thread::panicking()
        {
            note(500, self.began.elapsed());
        }
    }
}

impl fmt::Debug for EdgeLayer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("EdgeLayer")
    }
}

impl<S: fmt::Debug> fmt::Debug for EdgeService<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("EdgeService").field(&self.inner).finish()
    }
}
