//! The layer that admits the requests of a server.

use std::fmt;
use std::hash::Hash;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use http::request::Parts;
use http::{Extensions, HeaderMap, Request, Response, StatusCode};
use tokio::time::Instant;
use tower_layer::Layer;
use tower_service::Service;
use treewarden_base::sync::MutexExt;
use treewarden_resilience::bulkhead::{self, Bulkhead};
use treewarden_resilience::keyed::{PerKey, Policy};
use treewarden_resilience::limiter::{InFlight, Limiter};
use treewarden_resilience::rate::Rate;
use treewarden_runtime::http::{CallersDeadline, Refusal, is_grpc};
use treewarden_runtime::{Criticality, MessageContext};

use super::slowest::Slowest;
use super::{BoxFuture, Rejection};

/// A tower layer that admits the requests of an HTTP or gRPC server through rate limits, bulkheads
/// and limiters. A rejected request is not started, and gets the response of a [`Rejection`].
///
/// A request passes the policies in the order in which they were added. It keeps its permits until
/// its response starts, or until it is cancelled.
///
/// Put this layer inside a [`RequestLayer`](crate::http::RequestLayer). A request then waits for a
/// bulkhead for at most half of its remaining time. A limiter admits sheddable requests up to 60% of
/// its limit, ordinary ones up to 90%, and critical ones up to all of it. For a limiter, a
/// request that ends without a response after its deadline counts as overload. The exception is a
/// request whose client has allowed less time than a recent success has needed.
///
/// ```
/// use std::time::Duration;
/// use treewarden::layers::AdmissionLayer;
/// use treewarden::resilience::{keyed::PerKeyConfig, limiter::LimiterConfig, rate::RateConfig};
///
/// let rates = PerKeyConfig::default().build(RateConfig::new(50, Duration::from_secs(1)))?;
/// let admission = AdmissionLayer::new()
///     .per_key(rates, |request| request.headers.get("tenant").cloned())
///     .shared(LimiterConfig::default().build()?);
/// # Ok::<(), treewarden::resilience::ConfigError>(())
/// ```
#[derive(Clone, Default)]
pub struct AdmissionLayer {
    steps: Arc<[Step]>,
    slowest: Arc<Mutex<Slowest>>,
}

/// A policy that admits requests: a [`Limiter`], a [`Bulkhead`], or a [`Rate`] in an `Arc`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Gate {
    /// Rejects a request above the rate at once.
    Rate(Arc<Rate>),
    /// Queues a request above the limit, as far as its configuration allows.
    Bulkhead(Bulkhead),
    /// Rejects a request above the limit at once, and adapts the limit to the responses.
    Limiter(Limiter),
}

type GateOf = dyn Fn(&Parts, Instant) -> Gate + Send + Sync;

#[derive(Clone)]
enum Step {
    Shared(Gate),
    PerKey(Arc<GateOf>),
}

/// The permits of an admitted request.
struct Permits<'a> {
    /// The first reading of the clock. A request that finds its bulkheads free needs none.
    began: Option<Instant>,
    /// The latest reading, unless the request has waited since.
    now: Option<Instant>,
    deadline: Option<Instant>,
    /// Whether the client has chosen the deadline.
    is_callers_deadline: bool,
    slowest: &'a Mutex<Slowest>,
    criticality: Criticality,
    bulkheads: Held<bulkhead::Permit>,
    limiters: Held<InFlight>,
}

/// The permits of one type. Most requests have at most one, which needs no allocation.
struct Held<T> {
    first: Option<T>,
    others: Vec<T>,
}

impl<T> Held<T> {
    const NONE: Self = Self {
        first: None,
        others: Vec::new(),
    };

    fn push(&mut self, permit: T) {
        match self.first {
            None => self.first = Some(permit),
            Some(_) => self.others.push(permit),
        }
    }

    fn is_empty(&self) -> bool {
        self.first.is_none()
    }

    fn drain(&mut self) -> impl Iterator<Item = T> {
        self.first.take().into_iter().chain(self.others.drain(..))
    }
}

impl AdmissionLayer {
    /// Creates a layer that admits every request.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a policy that all requests share.
    #[must_use]
    pub fn shared(self, policy: impl Into<Gate>) -> Self {
        self.with(Step::Shared(policy.into()))
    }

    /// Adds a policy for each key, such as a tenant. Its rejections have the status 429.
    ///
    /// Take the key from what an outer layer has authenticated. A client that can choose its key
    /// can also evade its limit.
    #[must_use]
    pub fn per_key<K, P>(
        self,
        policies: PerKey<K, P>,
        key_of: impl Fn(&Parts) -> K + Send + Sync + 'static,
    ) -> Self
    where
        K: Clone + Eq + Hash + Send + 'static,
        P: Policy,
        Arc<P>: Into<Gate>,
    {
        let gate_of = move |request: &Parts, now: Instant| {
            policies.get(&key_of(request), now.into_std()).into()
        };
        self.with(Step::PerKey(Arc::new(gate_of)))
    }

    fn with(self, step: Step) -> Self {
        let steps = self.steps.iter().cloned().chain([step]).collect();
        Self { steps, ..self }
    }
}

impl<'a> Permits<'a> {
    fn new(layer: &'a AdmissionLayer, extensions: &Extensions) -> Self {
        let context = MessageContext::inherited().unwrap_or_default();
        let callers_deadline = extensions.get::<CallersDeadline>();
        Self {
            began: None,
            now: None,
            deadline: context.deadline(),
            is_callers_deadline: callers_deadline
                .is_some_and(|at| context.deadline() == Some(at.0)),
            slowest: &layer.slowest,
            criticality: context.criticality(),
            bulkheads: Held::NONE,
            limiters: Held::NONE,
        }
    }

    fn now(&mut self) -> Instant {
        let now = *self.now.get_or_insert_with(Instant::now);
        self.began.get_or_insert(now);
        now
    }

    /// Returns the time from the start of the admission to `end`.
    fn time_until(&self, end: Instant) -> Duration {
        end.saturating_duration_since(self.began.unwrap_or(end))
    }

    async fn acquire(&mut self, gate: &Gate) -> Result<(), Rejection> {
        match gate {
            Gate::Rate(rate) => rate.try_acquire(1, self.now().into_std())?,
            Gate::Bulkhead(bulkhead) => {
                if let Some(permit) = bulkhead.take_if_free(0) {
                    self.bulkheads.push(permit);
                    return Ok(());
                }

                // In an overload the queue is always full. If requests could wait until their
                // deadline, every one of them would start too late.
                let now = self.now();
                let permit = match self.deadline {
                    Some(deadline) => {
                        let until = now + deadline.saturating_duration_since(now) / 2;
                        bulkhead.acquire_before(0, until).await
                    }
                    None => bulkhead.acquire(0).await,
                };
                self.bulkheads.push(permit?);
                self.now = None;
            }
            Gate::Limiter(limiter) => {
                let share = match self.criticality {
                    Criticality::Sheddable => 0.6,
                    Criticality::Default => 0.9,
                    Criticality::Critical => 1.0,
                };
                let permit = limiter.try_acquire_within(share, self.now().into_std())?;
                self.limiters.push(permit);
            }
        }
        Ok(())
    }

    /// Shows the response to the limiters, and releases their permits.
    fn release(&mut self, status: StatusCode, headers: &HeaderMap) {
        if self.limiters.is_empty() {
            return;
        }

        let now = Instant::now();
        let grpc_code = headers.get("grpc-status").map(|code| code.as_bytes());
        match (status.as_u16(), grpc_code) {
            // The gRPC codes are `DEADLINE_EXCEEDED` and `UNAVAILABLE`.
            (504, _) | (_, Some(b"4")) => self.time_out(now),
            (503, _) | (_, Some(b"14")) => self.report(InFlight::overloaded, now),
            (..400, None | Some(b"0")) => {
                // In an overload, late successes would make every client look impatient.
                if !self.is_late(now) {
                    self.slowest.locked().record(self.time_until(now), now);
                }
                self.report(InFlight::success, now);
            }
            // A quick error says nothing about the latency.
            _ => self.limiters = Held::NONE,
        }
    }

    fn is_late(&self, now: Instant) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= now)
    }

    /// Reports a timeout as overload, unless the client has allowed too little time.
    fn time_out(&mut self, now: Instant) {
        let is_impatient = self.is_callers_deadline
            && self
                .deadline
                .is_some_and(|deadline| self.time_until(deadline) < self.slowest.locked().get(now));
        if is_impatient {
            self.limiters = Held::NONE;
        } else {
            self.report(InFlight::overloaded, now);
        }
    }

    fn report(&mut self, outcome: fn(InFlight, std::time::Instant), now: Instant) {
        for permit in self.limiters.drain() {
            outcome(permit, now.into_std());
        }
    }
}

impl Drop for Permits<'_> {
    fn drop(&mut self) {
        if self.limiters.is_empty() {
            return;
        }

        // An outer layer cancels a late request, or converts its error, so its 504 never passes
        // through this layer.
        let now = Instant::now();
        if self.is_late(now) {
            self.time_out(now);
        }
    }
}

impl From<Arc<Rate>> for Gate {
    fn from(rate: Arc<Rate>) -> Self {
        Self::Rate(rate)
    }
}

impl From<Bulkhead> for Gate {
    fn from(bulkhead: Bulkhead) -> Self {
        Self::Bulkhead(bulkhead)
    }
}

impl From<Arc<Bulkhead>> for Gate {
    fn from(bulkhead: Arc<Bulkhead>) -> Self {
        Self::Bulkhead(Arc::unwrap_or_clone(bulkhead))
    }
}

impl From<Limiter> for Gate {
    fn from(limiter: Limiter) -> Self {
        Self::Limiter(limiter)
    }
}

impl From<Arc<Limiter>> for Gate {
    fn from(limiter: Arc<Limiter>) -> Self {
        Self::Limiter(Arc::unwrap_or_clone(limiter))
    }
}

impl<S> Layer<S> for AdmissionLayer {
    type Service = AdmissionService<S>;

    fn layer(&self, inner: S) -> AdmissionService<S> {
        AdmissionService {
            inner,
            layer: Arc::new(self.clone()),
        }
    }
}

/// A service in an [`AdmissionLayer`]. Clones share the policies.
#[derive(Clone, Debug)]
pub struct AdmissionService<S> {
    inner: S,
    layer: Arc<AdmissionLayer>,
}

impl<S, B, R> Service<Request<B>> for AdmissionService<S>
where
    S: Service<Request<B>, Response = Response<R>> + Clone + Send + 'static,
    S::Future: Send,
    B: Send + 'static,
    R: Default,
{
    type Response = Response<R>;
    type Error = S::Error;
    type Future = BoxFuture<Result<Response<R>, S::Error>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, mut request: Request<B>) -> Self::Future {
        // The request takes the instance that is ready, because a clone need not be.
        let clone = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, clone);
        let layer = self.layer.clone();

        Box::pin(async move {
            let mut permits = Permits::new(&layer, request.extensions());
            for step in layer.steps.iter() {
                let acquired = match step {
                    Step::Shared(gate) => permits.acquire(gate).await,
                    Step::PerKey(gate_of) => {
                        let (head, body) = request.into_parts();
                        let gate = gate_of(&head, permits.now());
                        request = Request::from_parts(head, body);

                        // The client has used up its own share, and the server may well be idle.
                        permits.acquire(&gate).await.map_err(|rejection| Rejection {
                            refusal: Refusal::OverLimit,
                            ..rejection
                        })
                    }
                };
                if let Err(rejection) = acquired {
                    return Ok(rejection.respond(is_grpc(request.headers())));
                }
            }

            let response = inner.call(request).await?;
            permits.release(response.status(), response.headers());
            Ok(response)
        })
    }
}

#[cfg(feature = "tonic")]
impl<S: tonic::server::NamedService> tonic::server::NamedService for AdmissionService<S> {
    const NAME: &'static str = S::NAME;
}

impl fmt::Debug for AdmissionLayer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AdmissionLayer")
            .field("policies", &self.steps.len())
            .finish()
    }
}
