//! Tests actors behind axum and tonic: errors become responses, and the request context reaches the
//! actors.
#![cfg(all(feature = "axum", feature = "tonic"))]

use std::{future::poll_fn, time::Duration};

use axum::{
    Router as Routes,
    body::Body,
    extract::State,
    http::{Request, Response, StatusCode},
    routing::get,
};
use tokio::time::sleep;
use tonic::{Code, Status};
use tonic_health::pb::{
    HealthCheckRequest, HealthCheckResponse,
    health_client::HealthClient,
    health_server::{Health, HealthServer},
};
use tower_layer::Layer;
use tower_service::Service;
use treewarden::{
    http::{Refusal, RequestLayer},
    prelude::*,
    runtime::{Criticality, MessageContext, RoutedAskError},
    supervisor::{PartitionSupervisor, Partitions, Workers},
};

/// An actor that sleeps, fails or reports its message context on request.
struct Clerk;

enum Msg {
    Heard(Reply<String>),
    Sleep(Duration, Reply<String>),
    Fail(Reply<String>),
}

impl Actor for Clerk {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Heard(reply) => {
                let context = cx.message().cloned().unwrap_or_default();
                let left = context
                    .deadline()
                    .map(|at| at.duration_since(tokio::time::Instant::now()));
                let trace = context.trace_parent().unwrap_or("no trace");
                reply.send(format!("{left:?} {:?} {trace}", context.criticality()));
            }
            Msg::Sleep(time, reply) => {
                sleep(time).await;
                reply.send("slept".to_owned());
            }
            Msg::Fail(_reply) => return Err(Failure::msg("as told")),
        }
        Ok(())
    }
}

type Clerks = ActorRef<Msg>;

/// The routes of a service of one actor.
fn routes(clerk: Clerks) -> Routes {
    async fn heard(State(clerk): State<Clerks>) -> Result<String, AskError> {
        clerk.ask(Msg::Heard).await
    }
    async fn slow(State(clerk): State<Clerks>) -> Result<String, AskError> {
        let nap = Duration::from_secs(60);
        clerk.ask(|reply| Msg::Sleep(nap, reply)).await
    }
    async fn fail(State(clerk): State<Clerks>) -> Result<String, AskError> {
        clerk.ask(Msg::Fail).await
    }
    Routes::new()
        .route("/heard", get(heard))
        .route("/slow", get(slow))
        .route("/fail", get(fail))
        .with_state(clerk)
}

fn clerk(mailbox: Mailbox) -> Clerks {
    let options = SpawnOptions::new().mailbox(mailbox);
    let system = System::new("test");
    system
        .spawn_with(options, Clerk)
        .expect("it can be spawned")
}

async fn ask<S, B>(service: &mut S, request: Request<Body>) -> Response<B>
where
    S: Service<Request<Body>, Response = Response<B>>,
    S::Error: std::fmt::Debug,
{
    poll_fn(|cx| service.poll_ready(cx))
        .await
        .expect("it is ready");
    service.call(request).await.expect("it answers")
}

fn request(path: &str, headers: &[(&str, &str)]) -> Request<Body> {
    let mut request = Request::builder().uri(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    request.body(Body::empty()).expect("a request")
}

async fn text(response: Response<Body>) -> String {
    let bytes = axum::body::to_bytes(response.into_body(), 4096).await;
    String::from_utf8(bytes.expect("a body").to_vec()).expect("text")
}

#[tokio::test(start_paused = true)]
async fn failed_ask_maps_to_503_504_502_or_500() {
    let clerk = clerk(Mailbox::bounded(1).overflow(Overflow::Refuse));
    let layer = RequestLayer::new().timeout(Duration::from_secs(5));
    let mut service = routes(clerk.clone()).layer(layer);

    // One is in the handler, one in the mailbox.
    let slow = |mut service: Routes| {
        tokio::spawn(async move { ask(&mut service, request("/slow", &[])).await.status() })
    };
    let in_handler = slow(service.clone());
    sleep(Duration::from_secs(1)).await;
    let in_mailbox = slow(service.clone());
    sleep(Duration::from_secs(1)).await;
    let refused = ask(&mut service, request("/heard", &[])).await;
    assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(refused.headers()["retry-after"], "1");
    assert_eq!(refused.extensions().get(), Some(&Refusal::Busy));
    assert_eq!(
        text(refused).await,
        "too busy: nothing was done, try again later\n"
    );
    assert_eq!(in_handler.await.unwrap(), StatusCode::GATEWAY_TIMEOUT);
    assert_eq!(in_mailbox.await.unwrap(), StatusCode::GATEWAY_TIMEOUT);

    sleep(Duration::from_secs(60)).await;
    let failed = ask(&mut service, request("/fail", &[])).await;
    assert_eq!(failed.status(), StatusCode::INTERNAL_SERVER_ERROR);
    clerk.closed().await;
    let gone = ask(&mut service, request("/heard", &[])).await;
    assert_eq!(gone.status(), StatusCode::BAD_GATEWAY);
}

#[tokio::test(start_paused = true)]
async fn a_request_brings_its_deadline_criticality_and_trace_to_the_actor() {
    const TRACE: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    let routes = routes(clerk(Mailbox::default()));
    let heard = async |layer: RequestLayer, headers: &[(&str, &str)]| {
        let mut service = routes.clone().layer(layer);
        text(ask(&mut service, request("/heard", headers)).await).await
    };
    let layer = RequestLayer::new();
    assert_eq!(heard(layer, &[]).await, "None Default no trace");
    let all = [
        ("grpc-timeout", "700m"),
        ("priority", "u=6, i"),
        ("traceparent", TRACE),
    ];
    assert_eq!(
        heard(layer, &all).await,
        format!("Some(700ms) Sheddable {TRACE}")
    );

    // A caller can lower the timeout and the priority, but cannot raise them.
    let strict = layer.timeout(Duration::from_millis(500));
    let more = [("grpc-timeout", "9S"), ("priority", "u=0")];
    assert_eq!(heard(strict, &more).await, "Some(500ms) Default no trace");
    let critical = strict.criticality(Criticality::Critical);
    assert_eq!(heard(critical, &[]).await, "Some(500ms) Critical no trace");
    assert_eq!(
        heard(critical, &all).await,
        format!("Some(500ms) Critical {TRACE}")
    );
    assert_eq!(
        heard(strict.trust_priority(), &more).await,
        "Some(500ms) Critical no trace"
    );
}

#[tokio::test(start_paused = true)]
async fn expired_request_is_rejected_and_overdue_one_is_cancelled() {
    let layer = RequestLayer::new().timeout(Duration::from_secs(2));
    let forever = get(async || std::future::pending::<&str>().await);
    let mut service = Routes::new().route("/", forever).layer(layer);
    let began = tokio::time::Instant::now();
    let late = ask(&mut service, request("/", &[("grpc-timeout", "0m")])).await;
    assert_eq!(late.status(), StatusCode::GATEWAY_TIMEOUT);
    assert_eq!(began.elapsed(), Duration::ZERO);
    let given_up = ask(&mut service, request("/", &[])).await;
    assert_eq!(given_up.status(), StatusCode::GATEWAY_TIMEOUT);
    assert_eq!(began.elapsed().as_secs(), 3, "a second after its deadline");
}

#[tokio::test(start_paused = true)]
async fn an_actor_that_is_a_tower_service_answers_as_well() {
    let clerk = clerk(Mailbox::default());
    let actor = clerk.service(|request: Request<Body>, reply| match request.uri().path() {
        "/fail" => Msg::Fail(reply),
        _ => Msg::Heard(reply),
    });
    // Adapts the actor to a tower stack: replies become responses, and ask errors pass through.
    #[derive(Clone)]
    struct Responses<S>(S);
    impl<S> Service<Request<Body>> for Responses<S>
    where
        S: Service<Request<Body>, Response = String, Error = AskError>,
        S::Future: Send + 'static,
    {
        type Response = Response<Body>;
        type Error = AskError;
        type Future =
            std::pin::Pin<Box<dyn Future<Output = Result<Response<Body>, AskError>> + Send>>;
        fn poll_ready(
            &mut self,
            cx: &mut std::task::Context<'_>,
        ) -> std::task::Poll<Result<(), AskError>> {
            self.0.poll_ready(cx)
        }
        fn call(&mut self, request: Request<Body>) -> Self::Future {
            let answer = self.0.call(request);
            Box::pin(async move { Ok(Response::new(answer.await?.into())) })
        }
    }
    let mut service = RequestLayer::new().layer(Responses(actor));
    let answer = ask(&mut service, request("/", &[("priority", "u=7")])).await;
    assert_eq!(text(answer).await, "None Sheddable no trace");
    let failed = ask(&mut service, request("/fail", &[])).await;
    assert_eq!(failed.status(), StatusCode::INTERNAL_SERVER_ERROR);
    clerk.closed().await;
    let gone = ask(&mut service, request("/", &[])).await;
    assert_eq!(gone.status(), StatusCode::BAD_GATEWAY);
}

#[tokio::test]
async fn pools_routers_and_partitions_work_as_axum_state() {
    #[derive(Clone)]
    struct Shop {
        pool: Workers<Msg>,
        router: Router<Msg>,
        partitions: Partitions<Msg>,
    }
    async fn all(State(shop): State<Shop>) -> Result<String, RoutedAskError> {
        let from_pool = shop.pool.router().ask(Msg::Heard).await?;
        let from_router = shop.router.ask(Msg::Heard).await?;
        let of_key = shop.partitions.of("key");
        let from_partition = of_key
            .ask(Msg::Heard)
            .await
            .map_err(RoutedAskError::Failed)?;
        Ok([from_pool, from_router, from_partition].join(", "))
    }
    let make = |number: usize| Child::actor(number.to_string(), |_| async { Ok(Clerk) });
    let pool = Pool::new("pool", 2, make);
    let partitions = PartitionSupervisor::new("partitions", 2, make);
    let tree = Supervisor::one_for_one("app")
        .child(pool.child())
        .child(partitions.child());
    let tree = tree.start(&System::new("test")).await.unwrap();
    let router = Router::new(Routing::RoundRobin);
    let shop = Shop {
        pool: pool.find(&tree).unwrap(),
        router: router.clone(),
        partitions: partitions.find(&tree).unwrap(),
    };
    let mut service = Routes::new().route("/", get(all)).with_state(shop.clone());
    let nobody = ask(&mut service, request("/", &[])).await;
    assert_eq!(
        nobody.status(),
        StatusCode::SERVICE_UNAVAILABLE,
        "the router has no worker"
    );
    router.add(shop.partitions.of("other"));
    let answer = ask(&mut service, request("/", &[])).await;
    assert_eq!(text(answer).await, ["None Default no trace"; 3].join(", "));
    tree.shutdown().await;
}

/// A gRPC health service that forwards each check to the actor.
struct Grpc(Clerks);

#[tonic::async_trait]
impl Health for Grpc {
    type WatchStream = tonic::codegen::tokio_stream::Empty<Result<HealthCheckResponse, Status>>;

    async fn check(
        &self,
        request: tonic::Request<HealthCheckRequest>,
    ) -> Result<tonic::Response<HealthCheckResponse>, Status> {
        let heard = match &*request.into_inner().service {
            "slow" => {
                self.0
                    .ask(|reply| Msg::Sleep(Duration::from_secs(60), reply))
                    .await?
            }
            "fail" => self.0.ask(Msg::Fail).await?,
            _ => self.0.ask(Msg::Heard).await?,
        };
        Err(Status::not_found(heard))
    }

    async fn watch(
        &self,
        _: tonic::Request<HealthCheckRequest>,
    ) -> Result<tonic::Response<Self::WatchStream>, Status> {
        Err(Status::unimplemented("nobody watches"))
    }
}

#[tokio::test(start_paused = true)]
async fn layer_passes_context_and_maps_errors_for_grpc() {
    let clerk = clerk(Mailbox::bounded(1).overflow(Overflow::Refuse));
    let layer = RequestLayer::new().timeout(Duration::from_secs(5));
    let client = HealthClient::new(layer.layer(HealthServer::new(Grpc(clerk.clone()))));
    let check = async |service: &str, timeout: Option<Duration>| {
        let mut request = tonic::Request::new(HealthCheckRequest {
            service: service.to_owned(),
        });
        if let Some(timeout) = timeout {
            request.set_timeout(timeout);
        }
        request
            .metadata_mut()
            .insert("priority", "u=5".parse().unwrap());
        client.clone().check(request).await.unwrap_err()
    };
    let heard = check("", Some(Duration::from_millis(800))).await;
    assert_eq!(heard.message(), "Some(800ms) Sheddable no trace");
    assert_eq!(
        check("", None).await.message(),
        "Some(5s) Sheddable no trace"
    );
    // The deadline has expired before the request starts.
    assert_eq!(
        check("", Some(Duration::ZERO)).await.code(),
        Code::DeadlineExceeded
    );

    let in_handler = check("slow", None);
    let others = async {
        sleep(Duration::from_secs(1)).await;
        clerk.try_tell(Msg::Heard(Reply::from_fn(|_| {}))).unwrap();
        check("", None).await
    };
    let (late, refused) = tokio::join!(in_handler, others);
    assert_eq!(late.code(), Code::DeadlineExceeded);
    assert_eq!(refused.code(), Code::Unavailable);
    assert_eq!(
        refused.metadata().get("grpc-retry-pushback-ms").unwrap(),
        "1000"
    );

    sleep(Duration::from_secs(60)).await;
    assert_eq!(check("fail", None).await.code(), Code::Internal);
    clerk.closed().await;
    let gone = check("", None).await;
    assert_eq!(gone.code(), Code::Unavailable);
    assert!(gone.metadata().get("grpc-retry-pushback-ms").is_none());
}

#[tokio::test]
async fn request_context_is_available_outside_actors() {
    let route = get(async || match MessageContext::inherited() {
        Some(context) => format!("{:?}", context.criticality()),
        None => "nothing".to_owned(),
    });
    let mut service = Routes::new().route("/", route);
    assert_eq!(
        text(ask(&mut service, request("/", &[])).await).await,
        "nothing"
    );
    let mut service = service.layer(RequestLayer::new());
    let answer = ask(&mut service, request("/", &[("priority", "u=7")])).await;
    assert_eq!(text(answer).await, "Sheddable");
}
