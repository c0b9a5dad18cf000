//! Tests the resilience policies behind requests: their deadlines, and the tower layers.

use std::convert::Infallible;
use std::error::Error;
use std::future::{pending, poll_fn, ready};
use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use axum_core::response::IntoResponse;
use http::{Method, Request, Response};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tower_layer::Layer;
use tower_service::Service;
use treewarden::classify;
use treewarden::http::RequestLayer;
use treewarden::layers::protocol::ClientError;
use treewarden::layers::{AdmissionLayer, DependencyLayer, Rejection};
use treewarden::prelude::*;
use treewarden::resilience::Dice;
use treewarden::resilience::breaker::{BreakerConfig, BreakerError, State};
use treewarden::resilience::bulkhead::BulkheadConfig;
use treewarden::resilience::dependency::{Dependency, DependencyConfig, Reason};
use treewarden::resilience::keyed::PerKeyConfig;
use treewarden::resilience::limiter::{Algorithm, LimiterConfig};
use treewarden::resilience::rate::RateConfig;
use treewarden::resilience::retry::{Attempt, Class, Idempotency, MayHaveRun, RetryConfig};
use treewarden::runtime::{Criticality, MessageContext};

const SECOND: Duration = Duration::from_secs(1);
const MILLI: Duration = Duration::from_millis(1);

/// A function as a tower service.
#[derive(Clone)]
struct Handler<F>(F);

impl<F, Fut, T, E> Service<Request<()>> for Handler<F>
where
    F: FnMut(Request<()>) -> Fut,
    Fut: Future<Output = Result<T, E>>,
{
    type Response = T;
    type Error = E;
    type Future = Fut;

    fn poll_ready(&mut self, _: &mut std::task::Context<'_>) -> Poll<Result<(), E>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<()>) -> Fut {
        self.0(request)
    }
}

async fn send<S: Service<R>, R>(mut service: S, request: R) -> Result<S::Response, S::Error> {
    poll_fn(|cx| service.poll_ready(cx)).await?;
    service.call(request).await
}

fn request(headers: &[(&'static str, &str)]) -> Request<()> {
    let mut request = Request::new(());
    for (name, value) in headers {
        request.headers_mut().insert(*name, value.parse().unwrap());
    }
    request
}

fn response(status: u16) -> Result<Response<()>, Infallible> {
    Ok(Response::builder().status(status).body(()).unwrap())
}

/// Returns the status and the `Retry-After` of a response.
fn summary<B>(response: &Response<B>) -> String {
    let status = response.status().as_u16();
    match response.headers().get("retry-after") {
        Some(delay) => format!("{status} after {}", delay.to_str().unwrap()),
        None => status.to_string(),
    }
}

fn dependency() -> Dependency {
    DependencyConfig::new(2 * SECOND).build().unwrap()
}

/// Calls a hung service, and returns why and when the call ended.
async fn call_hung_service() -> (Reason, Duration) {
    let began = Instant::now();
    let hang = pending::<Result<(), ()>>;
    let dependency = dependency();
    let call = dependency.call(Idempotency::Natural, |()| Class::MaybeHandled, hang);
    (call.await.unwrap_err().reason, began.elapsed())
}

struct Caller;

impl Actor for Caller {
    type Msg = Reply<(Reason, Duration)>;
    type Error = Failure;

    async fn handle(&mut self, reply: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        reply.send(call_hung_service().await);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn dependency_ends_at_the_deadline_of_a_request_and_of_no_other() {
    let handler = Handler(|_| async {
        assert_eq!(call_hung_service().await, (Reason::DeadlineOver, SECOND));
        response(203)
    });
    let server = RequestLayer::new().timeout(SECOND).layer(handler);
    assert_eq!(send(server, request(&[])).await.unwrap().status(), 203);
    assert_eq!(call_hung_service().await.0, Reason::TimedOut);

    // An actor's handler outlasts the deadline of its message, so the second ask waits for it.
    let caller = System::new("test").spawn(Caller);
    let began = Instant::now();
    let _ = caller.ask(|reply| reply).timeout(SECOND).await;
    let (reason, took) = caller.ask(|reply| reply).await.unwrap();
    assert_eq!(reason, Reason::TimedOut);
    assert!(began.elapsed() - took > 2 * SECOND);
}

#[tokio::test]
async fn priority_of_a_browser_does_not_make_a_request_sheddable() {
    use Criticality::{Critical, Default, Sheddable};

    let ordinary = RequestLayer::new();
    let critical = ordinary.criticality(Critical);
    for (layer, priority, expected) in [
        (ordinary, "u=0", Default),
        (ordinary, "u=4", Default),
        (ordinary, "u=5", Sheddable),
        (critical, "u=4", Critical),
        (critical, "u=6, i", Critical),
        (critical.trust_priority(), "u=4", Sheddable),
    ] {
        let server = layer.layer(Handler(|_| async {
            let criticality = MessageContext::inherited().map(|context| context.criticality());
            Ok::<_, Infallible>(Response::new(criticality))
        }));
        let seen = send(server, request(&[("priority", priority)])).await;
        assert_eq!(
            *seen.unwrap().body(),
            Some(expected),
            "{layer:?} {priority}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn http_client_retries_only_what_is_safe() {
    let key = &[("idempotency-key", "7")][..];
    for (method, headers, status, expected_attempts) in [
        (Method::GET, &[][..], 500, 3),
        (Method::POST, &[], 500, 1),
        (Method::POST, key, 500, 3),
        (Method::POST, &[], 429, 3),
        (Method::GET, &[], 404, 1),
        (Method::GET, &[], 200, 1),
    ] {
        let timeouts = Arc::new(Mutex::new(Vec::new()));
        let seen = timeouts.clone();
        let upstream = Handler(move |request: Request<()>| {
            let timeout = request.headers()["grpc-timeout"].clone();
            seen.lock().unwrap().push(timeout);
            async move { response(status) }
        });
        let mut request = request(headers);
        *request.method_mut() = method.clone();

        let client = DependencyLayer::http(dependency()).layer(upstream);
        assert_eq!(send(client, request).await.unwrap().status(), status);
        let expected = vec!["2000m"; expected_attempts];
        assert_eq!(*timeouts.lock().unwrap(), expected, "{method} {status}");
    }
}

#[tokio::test(start_paused = true)]
async fn failures_of_a_client_become_true_responses() {
    let breaker = BreakerConfig::default().min_calls(2).open_for(30 * SECOND);
    let dependency = DependencyConfig::new(SECOND).breaker(breaker);
    let dependency = dependency.build().unwrap();
    let upstream = Handler(|request: Request<()>| async move {
        if request.headers().contains_key("hang") {
            pending::<()>().await;
        }
        Err::<Response<()>, _>(io::Error::from(io::ErrorKind::ConnectionRefused))
    });
    let client = DependencyLayer::streaming_http(dependency.clone()).layer(upstream);
    let outcome = async |headers| {
        let failure = send(client.clone(), request(headers)).await.unwrap_err();
        let maybe_handled = failure.maybe_handled;
        let response = Rejection::from(failure).into_response();
        (summary(&response), maybe_handled)
    };

    assert_eq!(outcome(&[]).await, ("502".into(), false));
    assert_eq!(outcome(&[("hang", "")]).await, ("504".into(), true));
    sleep(10_500 * MILLI).await;
    assert_eq!(outcome(&[]).await, ("503 after 20".into(), false));
    assert_eq!(dependency.counts().retries, 0);
}

struct Doubler;

impl Actor for Doubler {
    type Msg = (u32, Reply<u32>);
    type Error = Failure;

    async fn handle(
        &mut self,
        (n, reply): Self::Msg,
        _: &mut Context<Self>,
    ) -> Result<(), Failure> {
        sleep(10 * MILLI).await;
        reply.send(2 * n);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn refused_ask_is_retried_although_it_is_not_idempotent() {
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1).overflow(Overflow::Refuse));
    let doubler = System::new("test").spawn_with(options, Doubler).unwrap();
    let dependency = dependency();
    let layer = DependencyLayer::new(dependency.clone(), Idempotency::No);
    let client = layer.layer(doubler.service(|n: u32, reply| (n, reply)));

    let (first, second) = tokio::join!(send(client.clone(), 1), send(client, 2));
    assert_eq!((first.unwrap(), second.unwrap()), (2, 4));
    assert!(dependency.counts().retries > 0);
}

/// Offers `load` times its capacity of 100 requests a second to a server that sheds the excess with
/// this response. Returns the number of requests that succeeded.
async fn goodput(load: f64, shed: Response<()>, dependency: Option<Dependency>) -> u32 {
    let threads = Arc::new(Semaphore::new(4));
    let upstream = Handler(move |_| {
        let thread = threads.clone().try_acquire_owned();
        let shed = shed.clone();
        async move {
            let Ok(_thread) = thread else { return Ok(shed) };
            sleep(40 * MILLI).await;
            response(200)
        }
    });

    let served = Arc::new(AtomicU32::new(0));
    let dice = Dice::seeded(1);
    let began = Instant::now();
    let mut at = began;
    let mut calls = JoinSet::new();
    while at < began + 20 * SECOND {
        let share = ((dice.roll() >> 11) + 1) as f64 / (1_u64 << 53) as f64;
        at += Duration::from_secs_f64(-share.ln() / (100.0 * load));
        tokio::time::sleep_until(at).await;

        let upstream = upstream.clone();
        let layer = dependency.clone().map(DependencyLayer::http);
        let served = served.clone();
        calls.spawn(async move {
            let response = match layer {
                Some(layer) => send(layer.layer(upstream), request(&[])).await.ok(),
                None => send(upstream, request(&[])).await.ok(),
            };
            let is_served = response.is_some_and(|response| response.status() == 200);
            served.fetch_add(is_served.into(), Ordering::Relaxed);
        });
    }
    served.load(Ordering::Relaxed)
}

#[tokio::test(start_paused = true)]
async fn shedding_http_upstream_keeps_nine_tenths_of_its_goodput() {
    let mut later = response(503).unwrap();
    later.headers_mut().insert("retry-after", 1.into());
    for load in [2.0, 10.0] {
        let direct = goodput(load, later.clone(), None).await;
        for shed in [later.clone(), response(503).unwrap()] {
            let name = summary(&shed);
            let dependency = DependencyConfig::new(400 * MILLI).build().unwrap();
            let guarded = goodput(load, shed, Some(dependency.clone())).await;
            println!("{name} at {load}x: {guarded} of {direct}");
            assert!(10 * guarded >= 9 * direct, "{name} at {load}x");
            assert_eq!(dependency.breaker().state(), State::Closed);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn tenant_above_its_rate_gets_429_with_the_true_delay() {
    let rates = PerKeyConfig::default().build(RateConfig::new(1, 10 * SECOND));
    let tenant = |request: &http::request::Parts| request.headers.get("tenant").cloned();
    let admission = AdmissionLayer::new().per_key(rates.unwrap(), tenant);
    let server = admission.layer(Handler(|_| async { response(200) }));
    let get = async |headers| send(server.clone(), request(headers)).await.unwrap();

    assert_eq!(summary(&get(&[("tenant", "ann")]).await), "200");
    sleep(2500 * MILLI).await;
    assert_eq!(summary(&get(&[("tenant", "ann")]).await), "429 after 8");
    assert_eq!(summary(&get(&[("tenant", "bob")]).await), "200");

    let grpc = get(&[("tenant", "ann"), ("content-type", "application/grpc")]).await;
    let status = tonic::Status::from_header_map(grpc.headers()).unwrap();
    assert_eq!(status.code(), tonic::Code::ResourceExhausted);
    let failed = classify::grpc(&status);
    assert_eq!(failed, Class::NotHandled.after(7500 * MILLI));

    sleep(7500 * MILLI).await;
    assert_eq!(summary(&get(&[("tenant", "ann")]).await), "200");
}

#[tokio::test(start_paused = true)]
async fn bulkheads_reject_their_excess_and_get_their_permits_back() {
    let per_tenant = PerKeyConfig::default().build(BulkheadConfig::new(1).waiting_max(0));
    let tenant = |request: &http::request::Parts| request.headers.get("tenant").cloned();
    let shared = BulkheadConfig::new(2).waiting_max(1).build().unwrap();
    let admission = AdmissionLayer::new()
        .per_key(per_tenant.unwrap(), tenant)
        .shared(shared.clone());
    let hang = admission.layer(Handler(|_| pending::<Result<Response<()>, Infallible>>()));
    let server = RequestLayer::new().timeout(4 * SECOND).layer(hang);

    let began = Instant::now();
    let get = async |tenant| {
        let response = send(server.clone(), request(&[("tenant", tenant)])).await;
        let seconds = began.elapsed().as_secs();
        format!("{} at {seconds} s", summary(&response.unwrap()))
    };
    let seen = tokio::join!(biased; get("a"), get("a"), get("b"), get("c"), get("d"));
    let expected = [
        "504 at 5 s",
        "429 after 1 at 0 s",
        "504 at 5 s",
        "503 after 1 at 2 s",
        "503 after 1 at 0 s",
    ];
    assert_eq!(<[String; 5]>::from(seen), expected);
    assert_eq!((shared.permits_left(), shared.waiting()), (2, 0));
}

#[tokio::test(start_paused = true)]
async fn limiter_keeps_room_for_critical_requests_and_learns_of_overload() {
    let limiter = LimiterConfig::default().algorithm(Algorithm::aimd());
    let limiter = limiter.limits(1, 10).begin(10).build().unwrap();
    let admission = AdmissionLayer::new().shared(limiter.clone());
    let overloaded = admission.layer(Handler(|_| async {
        sleep(SECOND).await;
        response(504)
    }));
    let server = RequestLayer::new().trust_priority().layer(overloaded);

    let mut requests = JoinSet::new();
    for (priority, expected) in [("u=7", 6), ("u=3", 9), ("u=0", 10)] {
        for _ in 0..10 {
            requests.spawn(send(server.clone(), request(&[("priority", priority)])));
        }
        sleep(MILLI).await;
        assert_eq!(limiter.in_flight(), expected, "{priority}");
    }
    let responses = requests.join_all().await.into_iter().flatten();
    let rejected = responses.filter(|response| summary(response) == "503 after 1");
    assert_eq!(rejected.count(), 20);
    assert!(limiter.in_flight() == 0 && limiter.limit() < 10);
}

#[tokio::test(start_paused = true)]
async fn deadline_that_the_upstream_reports_does_not_open_the_breaker() {
    let dependency = dependency();
    let upstream = Handler(|request: Request<()>| async move {
        let timeout = request.headers()["grpc-timeout"].to_str().unwrap();
        sleep(timeout.trim_end_matches('m').parse::<u32>().unwrap() * MILLI).await;
        response(504)
    });
    let client = DependencyLayer::streaming_http(dependency.clone()).layer(upstream);
    for _ in 0..40 {
        let deadline = Instant::now() + Duration::from_micros(10_900);
        let impatient = MessageContext::new().with_deadline(deadline);
        let _ = impatient.scope(send(client.clone(), request(&[]))).await;
    }
    assert_eq!(dependency.breaker().state(), State::Closed);
}

#[tokio::test(start_paused = true)]
async fn ask_that_expires_at_a_short_deadline_does_not_open_the_breaker() {
    let dependency = dependency();
    for _ in 0..40 {
        let deadline = Instant::now() + 10 * MILLI;
        let expire = |_| async move {
            tokio::time::sleep_until(deadline).await;
            Err::<(), _>(AskError::Expired)
        };
        let call = dependency.run(Idempotency::No, classify::ask, expire);
        let impatient = MessageContext::new().with_deadline(deadline);
        assert!(!impatient.scope(call).await.unwrap_err().maybe_handled);
    }
    assert_eq!(dependency.breaker().state(), State::Closed);
}

#[tokio::test(start_paused = true)]
async fn refused_retry_does_not_hide_an_attempt_that_may_have_had_an_effect() {
    let attempts = Arc::new(AtomicU32::new(0));
    let upstream = Handler(move |_| {
        let is_first = attempts.fetch_add(1, Ordering::Relaxed) == 0;
        async move {
            if is_first {
                pending::<()>().await;
            }
            response(429)
        }
    });
    let client = DependencyLayer::http(dependency()).layer(upstream);
    let rejection = match send(client, request(&[])).await {
        Ok(response) => Rejection::of_upstream(&response).unwrap(),
        Err(failure) => failure.into(),
    };
    assert_eq!(summary(&rejection.into_response()), "502");
}

#[tokio::test(start_paused = true)]
async fn error_of_a_nested_dependency_keeps_its_class() {
    use treewarden::classify;

    let dependency = dependency();
    let errors = |attempt: treewarden::resilience::retry::Attempt| async move {
        Err::<(), _>(match attempt.number {
            1 => AskError::Timeout,
            _ => AskError::Dead,
        })
    };
    let doubtful = dependency.run(Idempotency::Natural, classify::ask, errors);
    let doubtful = doubtful.await.unwrap_err();
    assert_eq!(classify::error(&doubtful).class, Class::MaybeHandled);

    dependency.breaker().force_open(Instant::now().into_std());
    let rejected = dependency.run(Idempotency::Natural, classify::ask, errors);
    let rejected = rejected.await.unwrap_err();
    assert_eq!(classify::error(&rejected).class, Class::NotHandled);
    let of_client = rejected.with_error(None::<treewarden::layers::protocol::ClientError>);
    assert_eq!(classify::error(&of_client).class, Class::NotHandled);
}

#[tokio::test(start_paused = true)]
async fn permanent_error_of_a_client_stays_permanent_outside_its_layer() {
    let too_large = AskError::TooLarge { bytes_max: 1 };
    let upstream = Handler(move |_| async move { Err::<Response<()>, _>(too_large) });
    let client = DependencyLayer::http(dependency()).layer(upstream);
    let failure = send(client, request(&[])).await.unwrap_err();
    assert_eq!(classify::error(&failure).class, Class::Permanent);
}

#[tokio::test(start_paused = true)]
async fn grpc_requests_above_the_size_limit_do_not_open_the_breaker() {
    // A tonic server sends this status instead of a response if it refuses to decode the request.
    let upstream = Handler(|_| async {
        let status = tonic::Status::out_of_range("Error, decoded message length too large");
        Ok::<Response<()>, Infallible>(status.into_http())
    });
    let dependency = dependency();
    let client = DependencyLayer::grpc(dependency.clone()).layer(upstream);
    for _ in 0..40 {
        let _ = send(client.clone(), request(&[])).await;
    }
    assert_eq!(dependency.breaker().state(), State::Closed);
}

#[tokio::test(start_paused = true)]
async fn limiter_learns_of_a_timeout_but_not_of_a_client_that_leaves() {
    let limiter = LimiterConfig::default().algorithm(Algorithm::aimd());
    let limiter = limiter.window_calls_min(1).build().unwrap();
    let admission = AdmissionLayer::new().shared(limiter.clone());
    let hang = admission.layer(Handler(|_| pending::<Result<Response<()>, Infallible>>()));
    let server = RequestLayer::new().timeout(2 * SECOND).layer(hang);

    let impatient = tokio::time::timeout(SECOND, send(server.clone(), request(&[])));
    assert!(impatient.await.is_err());
    assert_eq!(limiter.limit(), 20);

    assert_eq!(send(server, request(&[])).await.unwrap().status(), 504);
    assert_eq!((limiter.limit(), limiter.in_flight()), (18, 0));
}

#[tokio::test(start_paused = true)]
async fn refused_retry_after_a_timeout_does_not_invite_another_one() {
    type BoxError = Box<dyn std::error::Error + Send + Sync>;
    let respond = async |error: BoxError| {
        let mut error = Some(error);
        let handler = Handler(|_| ready(Err::<Response<()>, _>(error.take().unwrap())));
        let service = RequestLayer::new().layer(handler);
        summary(&send(service, request(&[])).await.unwrap())
    };

    for (first, attempts, expected) in [
        (AskError::Refused, 1, "503 after 1"),
        (AskError::Timeout, 2, "502"),
    ] {
        let attempt = |attempt: Attempt| match attempt.number {
            1 => ready(Err::<(), _>(first)),
            _ => ready(Err(AskError::Refused)),
        };

        let dependency = dependency();
        let call = dependency.run(Idempotency::Natural, classify::ask, attempt);
        let no_answer = call.await.unwrap_err();
        assert_eq!(no_answer.error, Some(AskError::Refused));
        assert_eq!(respond(no_answer.clone().into()).await, expected);
        // The chain of an `Arc` skips the error that it contains.
        let shared: Arc<dyn std::error::Error + Send + Sync> = Arc::new(no_answer);
        assert_eq!(respond(shared.into()).await, expected);

        let retry = RetryConfig::default().attempts_max(attempts);
        let retry = retry.build().unwrap();
        let call = retry.run(Idempotency::Natural, classify::ask, attempt);
        assert_eq!(respond(call.await.unwrap_err().into()).await, expected);
    }
}

/// Returns the class of an error, and the response to a handler that fails with it.
async fn class_and_response(error: Box<dyn Error + Send + Sync>) -> (Class, String) {
    let class = classify::error(&*error).class;
    let mut error = Some(error);
    let handler = Handler(move |_| ready(Err::<Response<()>, _>(error.take().unwrap())));
    let response = send(RequestLayer::new().layer(handler), request(&[])).await;
    (class, summary(&response.unwrap()))
}

#[tokio::test(start_paused = true)]
async fn possible_effect_of_a_call_is_found_with_any_error_type() {
    let refused = |_| ready(Err::<(), _>(BreakerError::Failed(AskError::Refused)));

    // A caller's classifier can know of an effect that the error itself denies.
    for (class, response) in [
        (Class::MaybeHandled, "502"),
        (Class::NotHandled, "503 after 1"),
    ] {
        let (dependency, retry) = (dependency(), RetryConfig::default().build().unwrap());
        let call = dependency.run(Idempotency::Natural, |_| class.into(), refused);
        let no_answer = call.await.unwrap_err();
        let call = retry.run(Idempotency::Natural, |_| class.into(), refused);
        let gave_up = call.await.unwrap_err();

        for source in [no_answer.source(), gave_up.source()] {
            let is_marker = source.unwrap().is::<MayHaveRun>();
            assert_eq!(is_marker, class == Class::MaybeHandled);
        }

        // The chains of the last two skip the error that they contain.
        let errors: [Box<dyn Error + Send + Sync>; 5] = [
            gave_up.clone().into(),
            no_answer.clone().into(),
            BreakerError::Failed(no_answer.clone()).into(),
            Arc::new(gave_up).into(),
            io::Error::other(no_answer).into(),
        ];
        for error in errors {
            let name = format!("{error:?}");
            let found = class_and_response(error).await;
            assert_eq!(found, (class, response.into()), "{name}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn possible_effect_survives_an_outer_call_and_keeps_its_status() {
    for (error, response) in [
        (AskError::Timeout, "504"),
        (AskError::CrashedWhileHandling, "500"),
    ] {
        let dependency = dependency();
        let inner = || dependency.run_once(classify::ask, |_| ready(Err::<(), _>(error)));
        let found = class_and_response(inner().await.unwrap_err().into()).await;
        assert_eq!(found, (Class::MaybeHandled, response.into()));

        let shared = async |_| Err::<(), ClientError>(Arc::new(inner().await.unwrap_err()));
        let outer = dependency.run_once(|_| Class::Permanent.into(), shared);
        let class = classify::error(&outer.await.unwrap_err()).class;
        assert_eq!(class, Class::MaybeHandled);
    }
}

#[tokio::test(start_paused = true)]
async fn rejected_retry_of_a_write_does_not_hide_its_possible_effect() {
    // An error is represented by its `maybe_handled`.
    for (method, statuses, expected) in [
        (Method::POST, [504, 409], Err(true)),
        (Method::PUT, [504, 412], Err(true)),
        (Method::DELETE, [504, 404], Err(true)),
        (Method::POST, [429, 409], Ok(409)),
        (Method::POST, [504, 500], Ok(500)),
        (Method::GET, [504, 404], Ok(404)),
    ] {
        let attempts = Arc::new(AtomicU32::new(0));
        let upstream = Handler(move |_| {
            let is_retry = attempts.fetch_add(1, Ordering::Relaxed) > 0;
            ready(response(statuses[usize::from(is_retry)]))
        });
        let mut request = request(&[("idempotency-key", "7")]);
        *request.method_mut() = method.clone();

        let client = DependencyLayer::http(dependency()).layer(upstream);
        let outcome = match send(client, request).await {
            Ok(response) => Ok(response.status().as_u16()),
            Err(failure) => Err(failure.maybe_handled),
        };
        assert_eq!(outcome, expected, "{method} {statuses:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn clients_timeout_is_overload_only_if_it_allows_the_usual_latency() {
    for (latency, timeout, is_overload) in [(200, "100m", false), (2000, "300m", true)] {
        let limiter = LimiterConfig::default().algorithm(Algorithm::aimd());
        let limiter = limiter.window_calls_min(1).build().unwrap();
        let admission = AdmissionLayer::new().shared(limiter.clone());
        let server = |latency: u32| {
            let handler = Handler(move |_| async move {
                sleep(latency * MILLI).await;
                response(200)
            });
            // A route can have a further layer.
            let route = RequestLayer::new().layer(admission.layer(handler));
            RequestLayer::new().grace(Duration::ZERO).layer(route)
        };

        send(server(200), request(&[])).await.unwrap();
        let hurried = send(server(latency), request(&[("grpc-timeout", timeout)]));
        assert_eq!(hurried.await.unwrap().status(), 504);
        assert_eq!(limiter.limit() < 20, is_overload, "{timeout}");
    }
}

#[tokio::test(start_paused = true)]
async fn grpc_request_carries_the_callers_deadline_but_not_that_of_its_attempt() {
    let upstream = Handler(|request: Request<()>| {
        let mut response = Response::new(());
        *response.headers_mut() = request.headers().clone();
        ready(Ok::<_, Infallible>(response))
    });
    let sent = |response: Response<()>| response.headers().get("grpc-timeout").cloned();
    let grpc = DependencyLayer::grpc(dependency()).layer(upstream.clone());
    let proxy = DependencyLayer::streaming_http(dependency()).layer(upstream);
    let call = || request(&[("content-type", "application/grpc")]);

    assert_eq!(sent(send(grpc.clone(), call()).await.unwrap()), None);
    assert_eq!(sent(send(proxy, call()).await.unwrap()), None);

    let context = MessageContext::new().with_deadline(Instant::now() + 60 * SECOND);
    let response = context.scope(send(grpc, call())).await.unwrap();
    assert_eq!(sent(response).unwrap(), "60000m");
}
