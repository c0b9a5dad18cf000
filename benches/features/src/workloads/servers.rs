//! HTTP requests and TCP connections. The times include those of the clients.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::routing::get;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use treewarden::http::RequestLayer;
use treewarden::operate::Operate;
use treewarden::runtime::System;
use treewarden::supervisor::Supervisor;

use super::{LONG, unknown};
use crate::actors::channel::Channel;
use crate::actors::{Counter, CounterClient, WORD};
use crate::run::Run;
use crate::worker::job::{callers, spawn};
use crate::worker::security::ANY_PORT;
use crate::worker::timer::Timer;

/// Requests on open connections, each of which makes one ask under a timeout.
pub(super) async fn http(timer: Timer, system: &System, on: &str, connections: u64) -> Run {
    let address = match on {
        "layer" => serve_with_axum(routes_to_actor(system)).await,
        "edge" => serve_with_edge(system, routes_to_actor(system)).await,
        "tokio" => serve_with_axum(routes_to_channel()).await,
        _ => unknown(on),
    };

    let mut sockets = Vec::new();
    for _ in 0..connections {
        sockets.push(TcpStream::connect(address).await.unwrap());
    }
    let idle = Arc::new(Mutex::new(sockets));

    let job = callers!(connections, [idle], |_number| {
        let mut socket = idle.lock().unwrap().pop().unwrap();
        request_length(&mut socket).await;
        idle.lock().unwrap().push(socket);
    });
    timer.measure(job).await
}

fn routes_to_actor(system: &System) -> Router {
    let client = CounterClient::from(system.spawn(Counter(0)));
    let length = async move || {
        let length = client.length(WORD.into()).await;
        length.map(|length| format!("{length} done"))
    };
    Router::new()
        .route("/length", get(length))
        .layer(RequestLayer::new().timeout(LONG))
}

fn routes_to_channel() -> Router {
    let channel = Channel::new(0);
    let length = async move || {
        let length = timeout(LONG, channel.length()).await.unwrap();
        format!("{length} done")
    };
    Router::new().route("/length", get(length))
}

async fn serve_with_axum(routes: Router) -> SocketAddr {
    let listener = TcpListener::bind(ANY_PORT).await.unwrap();
    let address = listener.local_addr().unwrap();
    spawn(Box::pin(async move {
        axum::serve(listener, routes).await.unwrap()
    }));
    address
}

async fn serve_with_edge(system: &System, routes: Router) -> SocketAddr {
    let edge = Operate::attach(system).edge("features");
    let server = edge.child("http", ANY_PORT, move |_| {
        std::future::ready(Ok(routes.clone()))
    });
    let supervisor = Supervisor::one_for_one("features").child(server);
    std::mem::forget(supervisor.start(system).await.unwrap());
    edge.address().unwrap()
}

async fn request_length(socket: &mut TcpStream) {
    let request = b"GET /length HTTP/1.1\r\nhost: localhost\r\n\r\n";
    socket.write_all(request).await.unwrap();

    let mut response = Vec::<u8>::with_capacity(512);
    while !response.ends_with(b" done") {
        assert!(socket.read_buf(&mut response).await.unwrap() > 0);
    }
    assert!(response.starts_with(b"HTTP/1.1 200") && response.ends_with(b"\n18 done"));
}

/// Connections that echo one byte and close, beside `idle` others.
pub(super) async fn connections(timer: Timer, system: &System, on: &str, idle: u64) -> Run {
    let listener = TcpListener::bind(ANY_PORT).await.unwrap();
    let address = listener.local_addr().unwrap();
    let tree = Supervisor::one_for_one("features")
        .start(system)
        .await
        .unwrap();
    match on {
        "serve" => drop(tree.serve("tcp", listener, |socket, _| echo_byte(socket))),
        "tokio" => drop(spawn(Box::pin(accept_all(listener)))),
        _ => unknown(on),
    }

    for _ in 0..idle {
        std::mem::forget(TcpStream::connect(address).await.unwrap());

        // The server must accept the connections before its backlog is full.
        tokio::task::yield_now().await;
    }

    let job = callers!(16, [], |number| {
        let mut socket = TcpStream::connect(address).await.unwrap();
        socket.write_u8(number as u8).await.unwrap();
        let mut reply = Vec::new();
        socket.read_to_end(&mut reply).await.unwrap();
        assert_eq!(reply, [number as u8]);
    });
    timer.measure(job).await
}

async fn accept_all(listener: TcpListener) {
    loop {
        let (socket, _) = listener.accept().await.unwrap();
        tokio::spawn(echo_byte(socket));
    }
}

async fn echo_byte(mut socket: TcpStream) -> io::Result<()> {
    let byte = socket.read_u8().await?;
    socket.write_u8(byte).await
}
