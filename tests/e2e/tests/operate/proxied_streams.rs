//! WebSockets and server-sent events behind a real HAProxy and a real NGINX that use the files in
//! `ops/operate/deploy`.

use std::{convert::Infallible, net::SocketAddr, path::Path, time::Duration};

use axum::{
    Router,
    extract::WebSocketUpgrade,
    response::{Sse, sse::Event},
    routing::{get, post},
};
use futures_util::{Stream, StreamExt, stream};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    sync::broadcast,
    time::sleep,
};
use treewarden_operate::{Listen, Operate};
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::{TempDir, program, soon, temp_dir, until_some};

use super::rolling_restart::{Running, deployed, start_haproxy, start_nginx};

const SOCKET: &str = "GET /socket HTTP/1.1\r\nconnection: Upgrade\r\nupgrade: websocket\r\n\
                      sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==";
const EVENT_SOURCE: &str = "GET /events HTTP/1.1\r\naccept: text/event-stream";

fn messages(sender: &broadcast::Sender<String>) -> impl Stream<Item = String> + use<> {
    stream::unfold(sender.subscribe(), |mut receiver| async {
        Some((receiver.recv().await.ok()?, receiver))
    })
}

/// The streams send no keep-alive messages.
fn routes(sender: broadcast::Sender<String>) -> Router {
    let other = sender.clone();
    let socket = move |upgrade: WebSocketUpgrade| {
        let texts = messages(&other).map(|text| Ok(text.into()));
        std::future::ready(upgrade.on_upgrade(|socket| async {
            let _ = texts.forward(socket).await;
        }))
    };
    let events = move || {
        let events = messages(&sender).map(|text| Ok::<_, Infallible>(Event::default().data(text)));
        std::future::ready(Sse::new(events))
    };
    Router::new()
        .route("/socket", get(socket))
        .route("/events", get(events))
        .route("/hang", post(std::future::pending::<()>))
}

/// Returns what has arrived up to `end`, or `None` if the connection closes first.
async fn read_until(client: &mut TcpStream, end: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    while !bytes.ends_with(end.as_bytes()) {
        bytes.push(soon(client.read_u8()).await.ok()?);
    }
    Some(bytes)
}

/// Repeats a request until the proxy responds with `status`.
async fn open(front: &str, request: &str, status: &str) -> TcpStream {
    until_some(request, async || {
        let mut client = TcpStream::connect(front).await.ok()?;
        let request = format!("{request}\r\nhost: shop\r\n\r\n");
        client.write_all(request.as_bytes()).await.ok()?;
        let head = read_until(&mut client, "\r\n\r\n").await?;
        head[9..].starts_with(status.as_bytes()).then_some(client)
    })
    .await
}

/// `last` is the first digit of the last part of the nodes' addresses. Only one node runs.
async fn check(program: &Path, file: &str, start: fn(&Path, &TempDir, &str) -> Running, last: u8) {
    let id = std::process::id();
    let net = format!("127.{}.{}.{last}", 1 + id / 250 % 250, id % 250);
    let system = System::new("node");
    let sender = broadcast::Sender::new(16);
    let operate = Operate::attach(&system);
    let routes = routes(sender.clone());
    let http = (operate.edge("shop")).child("http", format!("{net}11:8080"), move |_| {
        std::future::ready(Ok(routes.clone()))
    });
    let probes: SocketAddr = format!("{net}11:9464").parse().unwrap();
    let tree = Supervisor::one_for_one("shop")
        .child(treewarden_operate::child(Listen::from(probes).no_page()))
        .child(http);
    let _tree = tree.start(&system).await.unwrap();
    let folder = temp_dir();
    let front = format!("{net}11:8000");
    // The timeouts of ordinary requests are shortened, so that the streams soon outlast them.
    let config = deployed(file, &net, &front).replace(" 60s", " 2s");
    let _proxy = start(program, &folder, &config);

    let mut streams = [
        open(&front, SOCKET, "101").await,
        open(&front, EVENT_SOURCE, "200").await,
    ];
    let mut exchange = async |text: String| {
        sender.send(text.clone()).unwrap();
        for (number, stream) in streams.iter_mut().enumerate() {
            let arrived = read_until(stream, &text).await;
            assert!(
                arrived.is_some(),
                "stream {number} has ended before {text:?}"
            );
        }
    };
    for number in 0..50 {
        exchange(format!("busy {number}")).await;
    }
    open(&front, "POST /hang HTTP/1.1\r\ncontent-length: 0", "504").await;
    sleep(Duration::from_secs(3)).await;
    exchange("after a quiet time".into()).await;
}

#[tokio::test]
async fn busy_and_quiet_streams_pass_through_nginx() {
    if let Some(nginx) = program("nginx", "nginx") {
        check(&nginx, "nginx.conf", start_nginx, 1).await;
    }
}

#[tokio::test]
async fn busy_and_quiet_streams_pass_through_haproxy() {
    if let Some(haproxy) = program("haproxy", "haproxy") {
        check(&haproxy, "haproxy.cfg", start_haproxy, 2).await;
    }
}
