//! Traces that run from the edge across two nodes to an OTLP collector, and the behavior when the
//! collector is unavailable.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Router,
    body::{Body, Bytes},
    extract::State,
    http::{HeaderMap, Request, StatusCode},
    routing::{get, post},
};
use opentelemetry_proto::tonic::{
    collector::trace::v1::{ExportTraceServiceRequest, ExportTraceServiceResponse},
    common::v1::{KeyValue, any_value::Value},
    trace::v1::{Span, span::SpanKind, status::StatusCode as SpanStatus},
};
use prost::Message as _;
use serde::{Deserialize, Serialize};
use tokio::{io::AsyncReadExt, io::AsyncWriteExt, net::TcpListener, net::TcpStream, time::timeout};
use tracing_subscriber::layer::SubscriberExt;
use treewarden_cluster::{
    Node,
    remote::{RemoteMessage, RemoteRef},
};
use treewarden_operate::{
    edge::{Edge, trace_headers},
    traces::{Otlp, Traces},
};
use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, MessageContext, Observed, Reply, System,
};
use treewarden_test_node as test_node;
use treewarden_test_support::DEADLINE;

type Received = Arc<Mutex<Vec<ExportTraceServiceRequest>>>;

/// Starts a collector that accepts `POST /v1/traces` with protobuf.
async fn collector() -> (String, Received) {
    async fn take(State(received): State<Received>, headers: HeaderMap, body: Bytes) -> Vec<u8> {
        assert_eq!(headers["content-type"], "application/x-protobuf");
        let request = ExportTraceServiceRequest::decode(body).expect("it speaks the protocol");
        received.lock().unwrap().push(request);
        ExportTraceServiceResponse::default().encode_to_vec()
    }
    let received = Received::default();
    let router = Router::new()
        .route("/v1/traces", post(take))
        .with_state(received.clone());
    let port = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", port.local_addr().unwrap());
    tokio::spawn(axum::serve(port, router).into_future());
    (address, received)
}

#[derive(Debug, Serialize, Deserialize)]
enum Store {
    /// Replies with the header that the handler would send to another service.
    Look(Reply<String>),
    Break(Reply<()>),
}

impl RemoteMessage for Store {
    const NAME: &'static str = "test/store";
    const VERSION: u32 = 1;
}

struct Shelf {
    audit: ActorRef<&'static str>,
}

impl Actor for Shelf {
    type Msg = Store;
    type Error = Failure;

    fn label(msg: &Store) -> &'static str {
        match msg {
            Store::Look(_) => "look",
            Store::Break(_) => "break",
        }
    }

    async fn handle(&mut self, msg: Store, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Store::Look(reply) => {
                let context = MessageContext::inherited().unwrap_or_default();
                self.audit.tell_with("looked", context).await?;
                let mut headers = HeaderMap::new();
                trace_headers(&mut headers);
                reply.send(headers["traceparent"].to_str()?.to_owned());
                Ok(())
            }
            Store::Break(_) => Err(Failure::msg("on purpose")),
        }
    }
}

struct Audit;

impl Actor for Audit {
    type Msg = &'static str;
    type Error = Failure;

    async fn handle(&mut self, _: &'static str, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Asks the store of the other node, in a span of its own.
struct Desk(RemoteRef<Store>);

impl Actor for Desk {
    type Msg = Reply<String>;
    type Error = Failure;

    fn label(_: &Reply<String>) -> &'static str {
        "find"
    }

    async fn handle(&mut self, reply: Reply<String>, _: &mut Context<Self>) -> Result<(), Failure> {
        tracing::info!(shelf = 3, "looking");
        reply.send(self.0.ask(Store::Look).await?);
        Ok(())
    }
}

async fn node(name: &str, seeds: &[&Node]) -> Node {
    let node = test_node::start(name, seeds).await;
    for seed in seeds {
        let mut events = seed.events();
        while seed.member(name).is_none() {
            timeout(DEADLINE, events.next()).await.unwrap();
        }
    }
    node
}

/// Sends one GET request on a new connection, and returns the whole response.
async fn fetch(address: std::net::SocketAddr, path: &str, parent: &str) -> String {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let request = format!(
        "GET {path} HTTP/1.1\r\nhost: test\r\nconnection: close\r\ntraceparent: {parent}\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.unwrap();
    answer
}

fn text(attributes: &[KeyValue], key: &str) -> Option<String> {
    let value = attributes.iter().find(|pair| pair.key == key)?;
    match value.value.as_ref()?.value.as_ref()? {
        Value::StringValue(text) => Some(text.clone()),
        Value::IntValue(number) => Some(number.to_string()),
        other => Some(format!("{other:?}")),
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Waits until the collector has at least `count` spans, and returns them.
async fn spans(otlp: &Otlp, received: &Received, count: usize) -> Vec<Span> {
    let all = async {
        loop {
            let flushing = otlp.clone();
            let flushed = tokio::task::spawn_blocking(move || flushing.flush(DEADLINE));
            assert!(flushed.await.unwrap());
            let all = received_spans(received);
            if all.len() >= count {
                return all;
            }
            // The handlers of tells may still be running.
            tokio::task::yield_now().await;
        }
    };
    timeout(DEADLINE, all)
        .await
        .expect("there are as many spans")
}

fn received_spans(received: &Received) -> Vec<Span> {
    let received = received.lock().unwrap();
    let resources = received.iter().flat_map(|request| &request.resource_spans);
    resources
        .flat_map(|resource| {
            let described = resource.resource.as_ref().unwrap();
            let service = text(&described.attributes, "service.name");
            assert_eq!(service.as_deref(), Some("shop"));
            let scopes = resource.scope_spans.iter();
            scopes.flat_map(|scope| scope.spans.clone())
        })
        .collect()
}

const PARENT: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

#[tokio::test]
async fn ask_is_a_child_span_across_nodes_and_tell_is_linked() {
    let (address, received) = collector().await;
    let otlp = Otlp::builder("shop").endpoint(address).start().unwrap();
    let subscriber = tracing_subscriber::registry().with(Traces::new().keep(otlp.keep()));
    let _guard = treewarden_testkit::subscribe(subscriber);

    let (a, b) = {
        let a = node("a", &[]).await;
        let b = node("b", &[&a]).await;
        (a, b)
    };
    let audit = b.system().spawn(Observed::new(Audit));
    let shelf = b.system().spawn(Observed::new(Shelf { audit }));
    b.expose("shelf", &shelf).unwrap();
    let desk = a
        .system()
        .spawn(Observed::new(Desk(a.remote(&b.id(), "shelf"))));

    let edge = Edge::new();
    let find = async move || desk.ask(|reply| reply).await.unwrap();
    let router = Router::new()
        .route("/find/{what}", get(find))
        .layer(edge.layer());
    let port = edge.listen("127.0.0.1:0").await.unwrap();
    let port_address = axum::serve::Listener::local_addr(&port).unwrap();
    tokio::spawn(axum::serve(port, router).into_future());

    let answer = timeout(DEADLINE, fetch(port_address, "/find/tea", PARENT)).await;
    let answer = answer.unwrap();
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    let spans = spans(&otlp, &received, 4).await;
    let named = |name: &str| {
        let span = spans.iter().find(|span| span.name == name);
        span.unwrap_or_else(|| panic!("no {name} among {spans:#?}"))
    };
    let request = named("GET /find/{what}");
    let desk = named("Desk/find");
    let shelf = named("Shelf/look");
    let audit = named("process Audit");

    // The span of an ask is a child of its caller's span.
    assert_eq!(hex(&request.parent_span_id), "00f067aa0ba902b7");
    assert_eq!(desk.parent_span_id, request.span_id);
    assert_eq!(shelf.parent_span_id, desk.span_id);
    for span in [request, desk, shelf] {
        assert_eq!(hex(&span.trace_id), "4bf92f3577b34da6a3ce929d0e0e4736");
    }
    // A tell starts a new trace, which links to the sender.
    assert_ne!(audit.trace_id, shelf.trace_id);
    assert!(audit.parent_span_id.is_empty());
    assert_eq!(audit.links[0].span_id, shelf.span_id);
    assert_eq!(audit.links[0].trace_id, shelf.trace_id);
    // The header that would be propagated to another service.
    let header = format!(
        "00-4bf92f3577b34da6a3ce929d0e0e4736-{}-01",
        hex(&shelf.span_id)
    );
    assert!(answer.ends_with(&header), "{answer}");

    // Kinds and attributes follow the semantic conventions.
    assert_eq!(request.kind(), SpanKind::Server);
    assert_eq!(desk.kind(), SpanKind::Internal);
    assert_eq!(shelf.kind(), SpanKind::Server);
    assert_eq!(audit.kind(), SpanKind::Consumer);
    let of = |span: &Span, key| text(&span.attributes, key).unwrap_or_default();
    assert_eq!(of(request, "http.route"), "/find/{what}");
    assert_eq!(of(request, "http.response.status_code"), "200");
    assert_eq!(of(shelf, "rpc.method"), "Shelf/look");
    assert_eq!(of(audit, "messaging.operation.type"), "process");
    assert_eq!(desk.events[0].name, "looking");
    a.shutdown().await;
    b.shutdown().await;
}

#[tokio::test]
async fn a_handler_that_fails_is_a_span_with_an_error() {
    let (address, received) = collector().await;
    let otlp = Otlp::builder("shop").endpoint(address).start().unwrap();
    let subscriber = tracing_subscriber::registry().with(Traces::new().keep(otlp.keep()));
    let _guard = treewarden_testkit::subscribe(subscriber);
    let system = System::new("test");
    let audit = system.spawn(Audit);
    let shelf = system.spawn(Observed::new(Shelf { audit }));
    let context = MessageContext::new().with_trace_parent(PARENT);
    assert!(shelf.ask(Store::Break).context(context).await.is_err());
    let spans = spans(&otlp, &received, 1).await;
    assert_eq!(spans.len(), 1, "{spans:#?}");
    assert_eq!(spans[0].status.as_ref().unwrap().code(), SpanStatus::Error);
}

#[tokio::test]
async fn spans_for_an_unavailable_collector_are_dropped_without_blocking() {
    // The port is bound but does not listen, so no collector of another test can take it.
    let port = tokio::net::TcpSocket::new_v4().unwrap();
    port.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let address = port.local_addr().unwrap();
    let otlp = Otlp::builder("shop")
        .endpoint(format!("http://{address}"))
        .timeout(Duration::from_millis(200))
        .queue_max(100)
        .start()
        .unwrap();
    let subscriber = tracing_subscriber::registry().with(Traces::new().keep(otlp.keep()));
    let _guard = treewarden_testkit::subscribe(subscriber);
    for _ in 0..1000 {
        tracing::info_span!("work", otel.kind = "server").in_scope(|| ());
    }
    let flushing = otlp.clone();
    let flushed = tokio::task::spawn_blocking(move || flushing.flush(DEADLINE));
    assert!(flushed.await.unwrap());
    let counts = otlp.counts();
    assert_eq!((counts.sent, counts.dropped + counts.failed), (0, 1000));
    assert!(counts.dropped > 0, "{counts:?}");
}

#[tokio::test]
async fn invalid_traceparent_is_ignored_and_unsampled_trace_is_dropped() {
    let (address, received) = collector().await;
    let otlp = Otlp::builder("shop").endpoint(address).start().unwrap();
    let subscriber = tracing_subscriber::registry().with(Traces::new().keep(otlp.keep()));
    let _guard = treewarden_testkit::subscribe(subscriber);
    let edge = Edge::new();
    let mut service = Router::new()
        .route("/", get(async || StatusCode::NO_CONTENT))
        .layer(edge.layer());
    for parent in ["nonsense", &PARENT.replace("-01", "-00")] {
        let request = Request::get("/").header("traceparent", parent);
        let request = request.body(Body::empty()).unwrap();
        let answer = tower_service::Service::call(&mut service, request)
            .await
            .unwrap();
        assert_eq!(answer.status(), StatusCode::NO_CONTENT);
        assert!(answer.headers().contains_key("x-request-id"));
    }
    let spans = spans(&otlp, &received, 1).await;
    assert_eq!(spans.len(), 1, "{spans:#?}");
    assert!(spans[0].parent_span_id.is_empty());
    assert_ne!(hex(&spans[0].trace_id), "4bf92f3577b34da6a3ce929d0e0e4736");
}
