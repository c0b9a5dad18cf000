//! A tower layer that gives a request and all its asks a shared deadline, criticality and trace. It
//! also converts errors into responses.

use std::{
    convert::Infallible,
    error::Error,
    fmt,
    future::Future,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use ::http::{HeaderMap, Request, Response};
use pin_project_lite::pin_project;
use tokio::time::{Instant, Sleep, sleep_until};
use tower_layer::Layer;
use tower_service::Service;
use treewarden_resilience::retry::MayHaveRun;

use super::{
    Refusal,
    headers::{self, Incoming},
};
use crate::{Criticality, MessageContext, message::with_context::Scoped};

type BoxError = Box<dyn Error + Send + Sync>;

/// A tower layer that gives each request a context, which its asks inherit, and converts errors of
/// the service into responses. It works with axum routers, tonic services and any other tower HTTP
/// service. [The module](crate::http) lists the headers that it reads.
///
/// **A caller can only tighten the layer's limits**, with a shorter deadline or a lower
/// criticality. A critical route stays critical, because browsers choose priorities by themselves.
#[derive(Clone, Copy, Debug)]
pub struct RequestLayer {
    timeout: Option<Duration>,
    grace: Duration,
    criticality: Criticality,
    trusts_priority: bool,
}

/// The extension of a request with the deadline that its headers ask for.
#[derive(Clone, Copy, Debug)]
#[allow(clippy::exhaustive_structs, reason = "it is internal")]
pub struct CallersDeadline(pub Instant);

impl Default for RequestLayer {
    fn default() -> Self {
        Self::new()
    }
}

impl RequestLayer {
    /// Creates a layer with the default criticality, which applies only the caller's deadline.
    #[must_use]
    pub fn new() -> Self {
        Self {
            timeout: None,
            grace: Duration::from_secs(1),
            criticality: Criticality::Default,
            trusts_priority: false,
        }
    }

    /// Sets how long a request may take until its response starts. At that deadline its asks fail,
    /// and those that are still queued are not handled.
    #[must_use]
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Sets how long the handler may continue after the deadline, to report the outcome of the
    /// request. The default is 1 second.
    ///
    /// The handler is then dropped, as if the client had disconnected, and the response is 504.
    #[must_use]
    pub fn grace(mut self, time_max: Duration) -> Self {
        self.grace = time_max;
        self
    }

    /// Sets the criticality of the requests. To set it for a single route, write
    /// `post(pay).layer(requests.criticality(Criticality::Critical))`.
    #[must_use]
    pub fn criticality(mut self, criticality: Criticality) -> Self {
        self.criticality = criticality;
        self
    }

    /// Lets the `priority` header of a request decide its criticality, instead of the layer.
    ///
    /// Use it only for internal services. An untrusted client could mark every request as critical,
    /// and would be served before all others.
    #[must_use]
    pub fn trust_priority(mut self) -> Self {
        self.trusts_priority = true;
        self
    }

    /// Builds the context for a request's asks from outer layers, this layer and the headers.
    fn context(
        &self,
        headers: &HeaderMap,
        incoming: &Incoming<'_>,
        callers_deadline: Option<Instant>,
        now: Instant,
    ) -> MessageContext {
        let mut context = MessageContext::inherited().unwrap_or_default();
        // A timeout that overflows means no deadline.
        let own_deadline = self.timeout.and_then(|time| now.checked_add(time));
        let deadlines = [own_deadline, callers_deadline, context.deadline()];
        if let Some(deadline) = deadlines.into_iter().flatten().min() {
            context = context.with_deadline(deadline);
        }
        let criticality = if self.trusts_priority {
            incoming.criticality().unwrap_or(self.criticality)
        } else if self.criticality != Criticality::Critical && incoming.is_background() {
            Criticality::Sheddable
        } else {
            self.criticality
        };
        context = context.with_criticality(criticality);
        match incoming.trace_parent() {
            Some(parent) if context.trace_parent().is_none() => context
                .with_trace_parent(parent)
                .with_trace_state(headers::trace_state(headers)),
            _ => context,
        }
    }
}

impl<S> Layer<S> for RequestLayer {
    type Service = RequestService<S>;

    fn layer(&self, inner: S) -> RequestService<S> {
        RequestService {
            inner,
            settings: *self,
            unready: None,
        }
    }
}

/// A service in a [`RequestLayer`].
#[derive(Debug)]
pub struct RequestService<S> {
    inner: S,
    settings: RequestLayer,
    /// The error from `poll_ready`, which becomes the response to the next request.
    unready: Option<Refusal>,
}

impl<S: Clone> Clone for RequestService<S> {
    fn clone(&self) -> Self {
        Self {
            inner: self.inner.clone(),
            settings: self.settings,
            unready: None,
        }
    }
}

impl<S, B, R> Service<Request<B>> for RequestService<S>
where
    S: Service<Request<B>, Response = Response<R>>,
    S::Error: Into<BoxError>,
    R: Default,
{
    type Response = Response<R>;
    type Error = Infallible;
    type Future = Answering<S::Future>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        if let Err(error) = ready!(self.inner.poll_ready(cx)) {
            self.unready = Some(refusal_of(error));
        }
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<B>) -> Self::Future {
        let now = Instant::now();
        let incoming = Incoming::read(request.headers());
        let callers_deadline = incoming.time_left().and_then(|time| now.checked_add(time));
        let context = self
            .settings
            .context(request.headers(), &incoming, callers_deadline, now);

        // An outer layer of this type has seen the request earlier, so its value stays.
        if let Some(deadline) = callers_deadline {
            let extensions = request.extensions_mut();
            extensions.get_or_insert(CallersDeadline(deadline));
        }

        let deadline = context.deadline();
        let is_late = deadline.is_some_and(|deadline| deadline <= now);
        let unready = self.unready.take();
        let is_grpc = headers::is_grpc(request.headers());
        let handled = (unready.is_none() && !is_late)
            .then(|| Scoped::made_by(context.into(), || self.inner.call(request)));
        Answering {
            handled,
            cut_off: deadline.and_then(|at| at.checked_add(self.settings.grace)),
            timer: None,
            otherwise: unready.unwrap_or(Refusal::TooLate),
            is_grpc,
        }
    }
}

pin_project! {
    /// The response future of a request in a [`RequestLayer`].
    pub struct Answering<F> {
        // `None` if the handler was never called, or has been cancelled.
        #[pin]
        handled: Option<Scoped<F>>,
        cut_off: Option<Instant>,
        // Created if the response is not immediately ready.
        timer: Option<Pin<Box<Sleep>>>,
        otherwise: Refusal,
        is_grpc: bool,
    }
}

impl<F, R, E> Future for Answering<F>
where
    F: Future<Output = Result<Response<R>, E>>,
    E: Into<BoxError>,
    R: Default,
{
    type Output = Result<Response<R>, Infallible>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let mut this = self.project();
        let refusal = match this.handled.as_mut().as_pin_mut() {
            None => *this.otherwise,
            Some(handled) => match handled.poll(cx) {
                Poll::Ready(Ok(response)) => return Poll::Ready(Ok(response)),
                Poll::Ready(Err(error)) => refusal_of(error),
                Poll::Pending => {
                    let Some(cut_off) = *this.cut_off else {
                        return Poll::Pending;
                    };
                    let timer = this
                        .timer
                        .get_or_insert_with(|| Box::pin(sleep_until(cut_off)));
                    ready!(timer.as_mut().poll(cx));
                    tracing::debug!("a request was cancelled, because it exceeded its deadline");
                    this.handled.set(None);
                    Refusal::TooLate
                }
            },
        };
        Poll::Ready(Ok(refusal.respond(*this.is_grpc)))
    }
}

fn refusal_of(error: impl Into<BoxError>) -> Refusal {
    let error = error.into();
    let refusal = Refusal::of(&*error);

    // The text of a failed call has its cause, which the response does not name.
    let mut chain = std::iter::successors(error.source(), |&error| error.source());
    let is_of_call = refusal == Refusal::Gone && chain.any(|link| link.is::<MayHaveRun>());
    if refusal == Refusal::Failed || is_of_call {
        tracing::error!(%error, "a request failed");
    }
    refusal
}

impl<F> fmt::Debug for Answering<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Answering")
            .field("cut_off", &self.cut_off)
            .finish_non_exhaustive()
    }
}
