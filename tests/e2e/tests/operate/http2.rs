//! The connection limits in HTTP/2. The server speaks it here because the feature `s3` enables it
//! in hyper.

use std::time::Duration;

use axum::{Router, routing::post};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::sleep,
};
use treewarden_operate::{Operate, edge::Edge};
use treewarden_runtime::System;
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_support::soon;

const TIMEOUT: Duration = Duration::from_secs(3);
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

/// Starts a server that returns the body of each request.
async fn serve(configure: fn(Edge) -> Edge) -> (Tree, Edge) {
    let system = System::new("test");
    let edge = configure(Operate::attach(&system).edge("shop"));
    let http = edge.child("http", "127.0.0.1:0", async |_| {
        Ok(Router::new().route("/", post(async |body: String| body)))
    });
    let tree = Supervisor::one_for_one("shop").child(http);
    (tree.start(&system).await.unwrap(), edge)
}

struct Client(TcpStream);

impl Client {
    /// `window` is the number of bytes that the server may send on each stream.
    async fn connect(edge: &Edge, window: u8) -> Self {
        let mut stream = TcpStream::connect(edge.address().unwrap()).await.unwrap();
        let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
        stream.write_all(preface).await.unwrap();
        let mut client = Self(stream);
        client.send(SETTINGS, 0, 0, &[0, 4, 0, 0, 0, window]).await;
        client
    }

    /// A closed connection is noticed by the next read.
    async fn send(&mut self, kind: u8, flags: u8, stream: u8, payload: &[u8]) {
        let head = [0, 0, payload.len() as u8, kind, flags, 0, 0, 0, stream];
        let _ = self.0.write_all(&[&head, payload].concat()).await;
    }

    /// Sends the headers of `POST /`, in HPACK.
    async fn start_upload(&mut self, stream: u8, content_type: &str) {
        let start = b"\x83\x86\x84\x01\x04shop\x0f\x10";
        let length = content_type.len() as u8;
        let headers = [&start[..], &[length], content_type.as_bytes()].concat();
        self.send(HEADERS, END_HEADERS, stream, &headers).await;
    }

    /// Returns the payload of the next such frame, or `None` once the connection is closed.
    async fn receive(&mut self, kind: u8, stream: u8) -> Option<String> {
        loop {
            let mut head = [0; 9];
            soon(self.0.read_exact(&mut head)).await.ok()?;
            let mut payload = vec![0; u16::from_be_bytes([head[1], head[2]]).into()];
            soon(self.0.read_exact(&mut payload)).await.ok()?;
            if (head[3], head[8]) == (kind, stream) {
                return Some(String::from_utf8_lossy(&payload).into_owned());
            }
        }
    }

    async fn ping_until_closed(mut self) {
        loop {
            self.send(PING, 0, 0, &[0; 8]).await;
            if self.receive(PING, 0).await.is_none() {
                return;
            }
            sleep(TIMEOUT / 10).await;
        }
    }
}

#[tokio::test]
async fn stalled_upload_fails_alone_and_a_quiet_grpc_stream_stays() {
    let (_tree, edge) = serve(|edge| edge.idle_timeout(TIMEOUT)).await;
    let mut client = Client::connect(&edge, 255).await;
    client.start_upload(1, "application/grpc").await;
    client.start_upload(3, "text/plain").await;
    let error = client.receive(DATA, 3).await.unwrap();
    assert!(error.contains("has stopped sending"), "{error}");
    sleep(2 * TIMEOUT).await;
    client.send(DATA, END_STREAM, 1, b"late").await;
    assert_eq!(client.receive(DATA, 1).await.unwrap(), "late");
}

#[tokio::test]
async fn pings_keep_neither_an_idle_connection_nor_a_stalled_download() {
    let (_tree, edge) = serve(|edge| edge.idle_timeout(TIMEOUT)).await;
    let idle = Client::connect(&edge, 255).await;
    let mut stalled = Client::connect(&edge, 0).await;
    stalled.start_upload(1, "text/plain").await;
    stalled.send(DATA, END_STREAM, 1, b"never read").await;
    stalled.receive(HEADERS, 1).await.unwrap();
    soon(async { tokio::join!(idle.ping_until_closed(), stalled.ping_until_closed()) }).await;
}

#[tokio::test]
async fn at_the_limit_a_stalled_upload_makes_room() {
    let (_tree, edge) = serve(|edge| edge.connections_max(1)).await;
    let mut stalled = Client::connect(&edge, 255).await;
    for stream in [1, 3] {
        stalled.start_upload(stream, "application/grpc").await;
    }
    stalled.send(DATA, END_STREAM, 3, b"first").await;
    stalled.receive(DATA, 3).await.unwrap();
    let mut next = Client::connect(&edge, 255).await;
    next.start_upload(1, "text/plain").await;
    next.send(DATA, END_STREAM, 1, b"served").await;
    assert_eq!(next.receive(DATA, 1).await.unwrap(), "served");
    assert_eq!(stalled.receive(DATA, 1).await, None);
}
