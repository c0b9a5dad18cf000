//! The layer that sends the requests of a client through a dependency.

use std::error::Error;
use std::future::poll_fn;
use std::task::{Context, Poll};

use tokio::time::Instant;
use tower_layer::Layer;
use tower_service::Service;
use treewarden_resilience::dependency::Dependency;
use treewarden_resilience::retry::{Attempt, Class, Failed, Idempotency};
use treewarden_runtime::MessageContext;

use super::BoxFuture;
use super::protocol::{self, ClientError, Protocol};
use crate::classify;

/// A tower layer that sends each request of a client through the policies of a [`Dependency`].
///
/// The client must be `Clone`. The layer is always ready, and the wait for the client's readiness
/// is a part of each attempt. An attempt ends when the response starts, so neither the timeout nor
/// the bulkhead covers a response's body.
///
/// If the last attempt has a response, the layer returns it, even with an error status. Otherwise
/// it returns an error, which tells whether the request may have been handled. The errors of the
/// client are classified by [`classify::error`].
///
/// A response that says that nothing was done, such as a 429, is replaced by an error if an earlier
/// attempt may have had an effect. So is a permanent rejection, such as a 404, 409 or 412, unless the
/// request is [read-only](Protocol::is_read_only): the earlier attempt may have caused it.
#[derive(Clone, Debug)]
pub struct DependencyLayer<P> {
    dependency: Dependency,
    protocol: P,
}

impl<P> DependencyLayer<P> {
    /// Creates a layer for a [`Protocol`] of your own.
    #[must_use]
    pub fn with_protocol(dependency: Dependency, protocol: P) -> Self {
        Self {
            dependency,
            protocol,
        }
    }
}

impl DependencyLayer<protocol::Plain> {
    /// Creates a layer for requests that can be cloned, such as those of
    /// [`ActorRef::service`](crate::runtime::ActorRef::service). They all have this idempotency.
    #[must_use]
    pub fn new(dependency: Dependency, idempotency: Idempotency) -> Self {
        Self::with_protocol(dependency, protocol::Plain(idempotency))
    }
}

#[cfg(feature = "http")]
impl DependencyLayer<protocol::Http> {
    /// Creates a layer for an HTTP client whose request bodies can be cloned.
    ///
    /// Each attempt gets the [outgoing headers](crate::http::outgoing_headers), and
    /// [`classify::http`] reads its response. A request is idempotent if its method is, or if it
    /// has an `Idempotency-Key` header.
    #[must_use]
    pub fn http(dependency: Dependency) -> Self {
        Self::with_protocol(dependency, protocol::Http)
    }
}

#[cfg(feature = "http")]
impl DependencyLayer<protocol::StreamingHttp> {
    /// Like [`http`](DependencyLayer::http), for any request body. It does not retry.
    #[must_use]
    pub fn streaming_http(dependency: Dependency) -> Self {
        Self::with_protocol(dependency, protocol::StreamingHttp)
    }
}

#[cfg(feature = "tonic")]
impl DependencyLayer<protocol::Grpc> {
    /// Creates a layer for the channel of a tonic client.
    ///
    /// The layer does not retry, because tonic streams every request body, and it does not see a
    /// status that follows a response's messages. To get both, call the client in
    /// [`Dependency::run`] with [`classify::grpc`].
    ///
    /// A `grpc-timeout` also ends a server stream. The layer therefore sends only the caller's
    /// deadline in it, and cancels a call whose response has not started by the attempt's timeout.
    #[must_use]
    pub fn grpc(dependency: Dependency) -> Self {
        Self::with_protocol(dependency, protocol::Grpc)
    }
}

impl<S, P: Clone> Layer<S> for DependencyLayer<P> {
    type Service = DependencyService<S, P>;

    fn layer(&self, client: S) -> Self::Service {
        DependencyService {
            client,
            layer: self.clone(),
        }
    }
}

/// A client in a [`DependencyLayer`]. Clones share the policies.
#[derive(Clone, Debug)]
pub struct DependencyService<S, P> {
    client: S,
    layer: DependencyLayer<P>,
}

/// How an attempt has failed.
enum Fault<Response> {
    Response(Response, Failed),
    Error(ClientError),
}

impl<Response> Fault<Response> {
    fn of(error: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self::Error(error.into().into())
    }

    fn classify(&self) -> Failed {
        match self {
            Self::Response(_, failed) => *failed,
            Self::Error(error) => classify::error(&**error),
        }
    }
}

impl<S, P, Request> Service<Request> for DependencyService<S, P>
where
    S: Service<Request> + Clone + Send + 'static,
    S::Response: Send,
    S::Error: Into<Box<dyn Error + Send + Sync>>,
    S::Future: Send,
    P: Protocol<Request, S::Response>,
    Request: Send + 'static,
{
    type Response = S::Response;
    type Error = P::Error;
    type Future = BoxFuture<Result<S::Response, P::Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), P::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> Self::Future {
        let client = self.client.clone();
        let layer = self.layer.clone();
        let timeout = layer.protocol.timeout(&request);
        let callers_deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout));

        let call = async move {
            let dependency = &layer.dependency;
            let protocol = &layer.protocol;
            let is_read_only = protocol.is_read_only(&request);
            let outcome = match P::COPY {
                Some(copy) => {
                    let idempotency = protocol.idempotency(&request);
                    let each =
                        move |attempt| send(client.clone(), protocol, copy(&request), attempt);
                    dependency.run(idempotency, Fault::classify, each).await
                }
                None => {
                    let once = move |attempt| send(client, protocol, request, attempt);
                    dependency.run_once(Fault::classify, once).await
                }
            };

            let mut failure = match outcome {
                Ok(response) => return Ok(response),
                Err(failure) => failure,
            };
            match failure.error.take() {
                Some(Fault::Response(_, last))
                    if failure.maybe_handled && denies_effect(last.class, is_read_only) =>
                {
                    Err(protocol.error(failure.with_error(None)))
                }
                Some(Fault::Response(response, _)) => Ok(response),
                Some(Fault::Error(error)) => Err(protocol.error(failure.with_error(Some(error)))),
                None => Err(protocol.error(failure.with_error(None))),
            }
        };

        // As a deadline, the caller's own timeout does not count against the dependency.
        Box::pin(async move {
            let context = MessageContext::inherited().unwrap_or_default();
            match callers_deadline.into_iter().chain(context.deadline()).min() {
                Some(deadline) => context.with_deadline(deadline).scope(call).await,
                None => call.await,
            }
        })
    }
}

/// Returns whether a caller would conclude from a response of this class that its request has not
/// taken effect. That is known only of the last attempt.
fn denies_effect(class: Class, is_read_only: bool) -> bool {
    match class {
        Class::NotHandled => true,
        Class::Permanent => !is_read_only,
        Class::MaybeHandled => false,
    }
}

/// Makes one attempt.
async fn send<S, P, Request>(
    mut client: S,
    protocol: &P,
    mut request: Request,
    attempt: Attempt,
) -> Result<S::Response, Fault<S::Response>>
where
    S: Service<Request>,
    S::Error: Into<Box<dyn Error + Send + Sync>>,
    P: Protocol<Request, S::Response>,
{
    // The receiver learns the deadline of the attempt, so it can skip a request that was given up.
    let mut context = MessageContext::inherited().unwrap_or_default();
    if !protocol.deadline_covers_body(&request) {
        context = context.with_deadline(Instant::now() + attempt.time_left);
    }

    let sending = async move {
        poll_fn(|cx| client.poll_ready(cx))
            .await
            .map_err(Fault::of)?;
        protocol.prepare(&mut request);
        client.call(request).await.map_err(Fault::of)
    };
    let response = context.scope(sending).await?;

    match protocol.classify(&response) {
        Some(failed) => Err(Fault::Response(response, failed)),
        None => Ok(response),
    }
}
