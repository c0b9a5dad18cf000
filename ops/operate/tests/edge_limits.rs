//! Silent clients cannot exhaust a server, and open streams cannot keep it from stopping.

use std::{convert::Infallible, time::Duration};

use axum::{
    Router,
    body::Body,
    http::StatusCode,
    response::{Sse, sse::Event},
    routing::{get, post},
};
use futures_util::{Stream, StreamExt, stream};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};
use treewarden_operate::{
    Operate,
    edge::{Edge, ShutdownSignal},
};
use treewarden_runtime::System;
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_support::{DEADLINE, until, until_async};

const HOUR: Duration = Duration::from_secs(3600);
const LAST_CHUNK: &str = "0\r\n\r\n";

/// Returns one item, and then stays quiet.
fn quiet<T>(first: T) -> impl Stream<Item = Result<T, Infallible>> {
    stream::iter([Ok(first)]).chain(stream::pending())
}

struct Server {
    system: System,
    edge: Edge,
    tree: Tree,
}

impl Server {
    async fn start(configure: fn(Edge) -> Edge) -> Self {
        let system = System::new("test");
        let edge = Operate::attach(&system).edge("shop").notice(Duration::ZERO);
        let edge = configure(
            edge.header_timeout(HOUR)
                .idle_timeout(HOUR)
                .drain_timeout(HOUR),
        );
        let http = edge.child("http", "127.0.0.1:0", async |_| {
            let events = || quiet(Event::default().data("ready"));
            let polite =
                async move |signal: ShutdownSignal| Sse::new(events().take_until(signal.wait()));
            Ok(Router::new()
                .route("/", get(async || "ready"))
                .route("/upload", post(async |body: String| body))
                .route("/download", get(async || Body::from_stream(quiet("ready"))))
                .route("/events", get(async move || Sse::new(events())))
                .route(
                    "/upgrade",
                    get(async || (StatusCode::SWITCHING_PROTOCOLS, [("connection", "upgrade")])),
                )
                .route(
                    "/flood",
                    get(async move || {
                        let large = stream::repeat(Ok(Event::default().data("x".repeat(1 << 16))));
                        Sse::new(events().take(1).chain(large))
                    }),
                )
                .route("/polite", get(polite)))
        });
        let tree = Supervisor::one_for_one("shop").child(http);
        let tree = tree.start(&system).await.unwrap();
        Self { system, edge, tree }
    }

    async fn send(&self, text: &str) -> TcpStream {
        let mut client = TcpStream::connect(self.edge.address().unwrap())
            .await
            .unwrap();
        client.write_all(text.as_bytes()).await.unwrap();
        client
    }

    /// Returns the connection once the response has started.
    async fn get(&self, path: &str) -> TcpStream {
        let mut client = self.send(&format!("GET {path} HTTP/1.1\r\n\r\n")).await;
        let mut response = Vec::new();
        while !response.ends_with(b"ready") {
            response.push(timeout(DEADLINE, client.read_u8()).await.unwrap().unwrap());
        }
        client
    }

    fn closed(&self, reason: &str) -> f64 {
        let families = self.system.metrics().read().into_iter();
        let mut samples = families
            .filter(|family| family.name == "http_connections_closed_total")
            .flat_map(|family| family.samples);
        samples
            .find(|sample| sample.labels[1].1 == reason)
            .unwrap()
            .value
    }
}

/// Returns what arrives until the server closes the connection.
async fn rest(mut client: TcpStream) -> String {
    let mut text = String::new();
    timeout(DEADLINE, client.read_to_string(&mut text))
        .await
        .unwrap()
        .unwrap();
    text
}

#[tokio::test]
async fn silent_clients_time_out_and_a_quiet_stream_does_not() {
    const TIMEOUT: Duration = Duration::from_secs(2);
    let server = Server::start(|edge| edge.header_timeout(TIMEOUT).idle_timeout(TIMEOUT)).await;
    let stream = server.get("/polite").await;
    for client in [
        server.send("").await,
        server.send("GET / HTTP/1.1\r\n").await,
        server
            .send("POST /upload HTTP/1.1\r\ncontent-length: 2\r\n\r\na")
            .await,
        server.get("/").await,
    ] {
        assert_eq!(rest(client).await, "");
    }
    assert_eq!(
        (
            server.closed("header_timeout"),
            server.closed("idle_timeout")
        ),
        (1.0, 3.0)
    );
    assert!(
        timeout(DEADLINE, server.tree.shutdown())
            .await
            .unwrap()
            .is_clean()
    );
    assert!(rest(stream).await.ends_with(LAST_CHUNK));
}

#[tokio::test]
async fn at_the_limit_idle_connections_make_room_and_streams_stay() {
    let server = Server::start(|edge| edge.connections_max(2)).await;
    let first = server.get("/events").await;
    let silent = server.send("").await;
    let _second = server.get("/events").await;
    assert_eq!(rest(silent).await, "");
    let waiting = server.send("GET / HTTP/1.0\r\n\r\n").await;
    until("the report", || {
        format!("{:?}", server.system.health().read()).contains("connection limit")
    })
    .await;
    assert_eq!(server.closed("limit"), 1.0);
    drop(first);
    assert!(rest(waiting).await.ends_with("ready"));
}

#[tokio::test]
async fn streams_that_ignore_the_signal_end_without_a_kill() {
    let server = Server::start(|edge| edge.drain_timeout(Duration::from_secs(1))).await;
    let events = server.get("/events").await;
    let download = server.get("/download").await;
    tokio::time::pause();
    let report = server.tree.shutdown().await;
    tokio::time::resume();
    assert!(report.is_clean(), "{report}");
    assert!(rest(events).await.ends_with(LAST_CHUNK));
    // The client can tell that the download is incomplete.
    assert!(!rest(download).await.ends_with(LAST_CHUNK));
}

#[tokio::test]
async fn handshake_during_the_notice_period_keeps_its_upgrade_header() {
    let server = Server::start(|edge| edge.notice(HOUR)).await;
    let tree = server.tree.clone();
    tokio::spawn(async move { tree.shutdown().await });
    let head = async |path: &str| {
        let mut client = server.send(&format!("GET {path} HTTP/1.1\r\n\r\n")).await;
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            head.push(client.read_u8().await.unwrap().into());
        }
        head
    };
    until_async("the notice", async || {
        head("/").await.contains("connection: close")
    })
    .await;
    assert!(head("/upgrade").await.contains("connection: upgrade"));
}

#[tokio::test]
async fn event_stream_whose_client_does_not_read_does_not_delay_a_shutdown() {
    let server = Server::start(|edge| edge).await;
    let _stalled = server.get("/flood").await;
    assert!(
        timeout(DEADLINE, server.tree.shutdown())
            .await
            .unwrap()
            .is_clean()
    );
}

#[tokio::test]
async fn shutdown_cleanly_ends_an_event_stream_that_is_always_ready() {
    let server = Server::start(|edge| edge.drain_timeout(Duration::ZERO)).await;
    let mut client = server.get("/flood").await;
    // Only the end is kept, because the stream has no limit.
    let reading = async {
        let mut tail = Vec::new();
        let mut buffer = vec![0; 1 << 16];
        while let Ok(read @ 1..) = client.read(&mut buffer).await {
            tail.extend_from_slice(&buffer[..read]);
            tail.drain(..tail.len().saturating_sub(LAST_CHUNK.len()));
        }
        tail
    };
    let both = async { tokio::join!(server.tree.shutdown(), reading) };
    let (report, tail) = timeout(DEADLINE, both).await.unwrap();
    assert!(report.is_clean(), "{report:?}");
    assert_eq!(tail, LAST_CHUNK.as_bytes());
}
