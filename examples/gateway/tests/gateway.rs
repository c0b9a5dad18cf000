//! Tests the gateway and its upstreams over real sockets.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use gateway::{Config, upstreams};
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use tokio::net::{TcpListener, TcpSocket};
use tonic::{Code, Status, transport::Channel};
use tonic_health::pb::{HealthCheckRequest, health_client::HealthClient};
use tower::Layer;
use treewarden::layers::{AdmissionLayer, DependencyLayer};
use treewarden::resilience::breaker::BreakerConfig;
use treewarden::resilience::dependency::{Dependency, DependencyConfig};
use treewarden::resilience::rate::RateConfig;
use treewarden::resilience::retry::Class;
use treewarden::{classify, prelude::*};

/// A timeout that no healthy call reaches, even on a busy machine.
const LONG: Duration = Duration::from_secs(30);

/// A running gateway.
struct Running {
    system: System,
    _tree: Tree,
    address: SocketAddr,
    prices: SocketAddr,
}

struct Answer {
    status: u16,
    retry_after: Option<u64>,
    text: String,
}

async fn send(request: axum::http::request::Builder) -> Answer {
    let client = Client::builder(TokioExecutor::new()).build_http();
    let response = client.request(request.body(String::new()).unwrap()).await;
    let (head, body) = response.unwrap().into_parts();
    let retry_after = head.headers.get("retry-after");
    let body = to_bytes(Body::new(body), 1024).await.unwrap();
    Answer {
        status: head.status.as_u16(),
        retry_after: retry_after.map(|value| value.to_str().unwrap().parse().unwrap()),
        text: String::from_utf8(body.into()).unwrap(),
    }
}

impl Running {
    async fn start() -> Self {
        let config = Config {
            prices: upstreams::prices().await.unwrap(),
            stock: upstreams::stock(AdmissionLayer::new()).await.unwrap(),
            attempt_timeout: LONG,
            request_timeout: 2 * LONG,
        };
        let system = System::new("gateway");
        let (tree, routes) = gateway::start(&system, config).await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(axum::serve(listener, routes).into_future());
        Self {
            system,
            _tree: tree,
            address,
            prices: config.prices,
        }
    }

    fn request(&self, item: u32) -> axum::http::request::Builder {
        Request::get(format!("http://{}/quote/{item}", self.address))
    }

    async fn quote(&self, item: u32) -> Answer {
        send(self.request(item)).await
    }

    async fn make_prices(&self, mode: &str) {
        let request = Request::put(format!("http://{}/mode/{mode}", self.prices));
        assert_eq!(send(request).await.status, 204);
    }
}

#[tokio::test]
async fn last_price_covers_a_broken_upstream_whose_breaker_opens() {
    let gateway = Running::start().await;
    assert_eq!(gateway.quote(7).await.text, "700 cents (fresh), in stock\n");

    gateway.make_prices("broken").await;
    assert_eq!(gateway.quote(8).await.status, 502);
    for _ in 0..20 {
        let answer = gateway.quote(7).await;
        assert_eq!(answer.text, "700 cents (cached), in stock\n");
    }
    let snapshot = gateway.system.snapshot().to_string();
    // A snapshot lists a breaker only while it is open or half-open.
    assert!(snapshot.contains("prices [breaker]"), "{snapshot}");
}

#[tokio::test]
async fn hung_upstream_ends_at_the_deadline_of_the_request() {
    let gateway = Running::start().await;
    gateway.make_prices("hung").await;
    let answer = send(gateway.request(7).header("grpc-timeout", "200m")).await;
    assert_eq!(answer.status, 504);
    // The layer's own 504 has no text. This one is the handler's, which could have had a fallback.
    assert_eq!(answer.text, "the request timed out\n");
}

#[tokio::test]
async fn delay_of_a_shedding_upstream_reaches_the_client() {
    let gateway = Running::start().await;
    gateway.make_prices("shedding").await;
    let answer = gateway.quote(200).await;
    assert_eq!((answer.status, answer.retry_after), (503, Some(90)));

    gateway.make_prices("healthy").await;
    let answer = gateway.quote(200).await;
    assert_eq!(answer.text, "20000 cents (fresh), out of stock\n");
}

#[tokio::test]
async fn tenant_above_its_rate_gets_429_and_others_are_served() {
    let gateway = Running::start().await;
    let quote = |tenant| send(gateway.request(7).header("tenant", tenant));
    let mut served = 0;
    let rejected = loop {
        match quote("ann").await {
            answer if answer.status == 200 && served < 110 => served += 1,
            answer => break answer,
        }
    };
    assert!(served >= 100 && rejected.status == 429, "{served}");
    assert!((1..=36).contains(&rejected.retry_after.unwrap()));
    assert_eq!(quote("bob").await.status, 200);
}

/// Calls the gRPC upstream through a channel in a `DependencyLayer`.
async fn check(address: SocketAddr, dependency: &Dependency, item: &str) -> Result<(), Status> {
    let channel = Channel::from_shared(format!("http://{address}")).unwrap();
    let channel = DependencyLayer::grpc(dependency.clone()).layer(channel.connect_lazy());
    let service = item.to_owned();
    let mut client = HealthClient::new(channel);
    client.check(HealthCheckRequest { service }).await.map(drop)
}

#[tokio::test]
async fn grpc_server_in_both_layers_serves_and_rejects_over_a_socket() {
    let rate = RateConfig::new(2, Duration::from_secs(3600))
        .build()
        .unwrap();
    let admission = AdmissionLayer::new().shared(Arc::new(rate));
    let address = upstreams::stock(admission).await.unwrap();
    let dependency = DependencyConfig::new(LONG).build().unwrap();

    check(address, &dependency, "7").await.unwrap();
    let invalid = check(address, &dependency, "seven").await.unwrap_err();
    assert_eq!(invalid.code(), Code::InvalidArgument);

    let rejected = check(address, &dependency, "7").await.unwrap_err();
    assert_eq!(rejected.code(), Code::ResourceExhausted);
    let delay = classify::grpc(&rejected).retry_after.unwrap();
    assert!((1700..=1800).contains(&delay.as_secs()), "{delay:?}");
    assert_eq!(dependency.counts().failures, 2);
}

#[tokio::test]
async fn dead_grpc_upstream_has_handled_nothing_and_opens_the_breaker() {
    // The port is bound, so it stays free, and it refuses connections.
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let address = socket.local_addr().unwrap();
    let breaker = BreakerConfig::default().min_calls(1).open_for(2 * LONG);
    let dependency = DependencyConfig::new(LONG).breaker(breaker);
    let dependency = dependency.build().unwrap();

    let refused = check(address, &dependency, "7").await.unwrap_err();
    assert_eq!(refused.code(), Code::Unavailable);
    assert_eq!(classify::grpc(&refused), Class::NotHandled.into());
    let rejected = check(address, &dependency, "7").await.unwrap_err();
    assert!(classify::grpc(&rejected).retry_after > Some(LONG));
}

/// Counts all of `policies.rs`, and the other statements that apply a policy or convert its error.
#[test]
fn policies_and_their_errors_take_at_most_25_lines() {
    let code = |source: &'static str| {
        let lines = source.lines().map(str::trim);
        lines
            .filter(|line| !line.is_empty() && !line.starts_with("//") && !line.starts_with("use "))
    };
    let words = [
        "policies::",
        "DependencyLayer",
        "last_price.",
        "last_prices.",
        "classify::",
        "Rejection::",
        "Refusal::",
        "outgoing_headers",
    ];
    let uses = code(include_str!("../src/lib.rs"));
    let uses = uses.filter(|line| words.iter().any(|word| line.contains(word)));
    let lines: Vec<_> = code(include_str!("../src/policies.rs"))
        .chain(uses)
        .collect();
    assert!(lines.len() <= 25, "{} lines: {lines:#?}", lines.len());
}
