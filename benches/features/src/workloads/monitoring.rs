//! The monitoring that a workload can run under, and the cost of reading it.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tracing_subscriber::layer::SubscriberExt;
use treewarden::operate::logs::Logs;
use treewarden::operate::traces::Traces;
use treewarden::operate::{self, Listen, Server};
use treewarden::runtime::System;
use treewarden::supervisor::Supervisor;

use crate::actors::counter_child;
use crate::run::Run;
use crate::worker::job::callers;
use crate::worker::security::ANY_PORT;
use crate::worker::timer::Timer;

/// Without a token, the dashboard would write one to a file.
const TOKEN: &str = "the-token-of-a-benchmark";

/// Creates a system with these options, which `+` separates. All logs are discarded after they are
/// formatted.
///
/// - `fmt`: the subscriber of `tracing-subscriber`
/// - `logs`: Treewarden's `Logs` and `Traces`
/// - `spans`: messages carry the span of their sender
/// - `operate`: the dashboard
pub(super) fn system_with(options: &str) -> System {
    let has = |option: &str| options.split('+').any(|given| given == option);
    if has("fmt") {
        tracing_subscriber::fmt().with_writer(io::sink).init();
    }
    if has("logs") {
        let logs = Logs::builder("features").to(io::sink()).start().unwrap();
        let subscriber = tracing_subscriber::registry()
            .with(Traces::new())
            .with(logs.layer());
        tracing::subscriber::set_global_default(subscriber).unwrap();
        std::mem::forget(logs);
    }

    let system = if has("spans") {
        System::builder("features").propagate_spans().build()
    } else {
        System::new("features")
    };
    if has("operate") {
        std::mem::forget(serve_dashboard(&system));
    }
    system
}

/// Measures the first request for `path`, beside idle children.
pub(super) async fn scrape(timer: Timer, system: &System, path: &str, children: u64) -> Run {
    let server = serve_dashboard(system);
    let tree = Supervisor::dynamic("sessions").start(system).await.unwrap();
    for _ in 0..children {
        tree.start_child(counter_child("session", 0)).await.unwrap();
    }

    let address = server.page_addr().unwrap();
    let headers = format!("host: localhost\r\nauthorization: Bearer {TOKEN}\r\nconnection: close");
    let request = format!("GET {path} HTTP/1.1\r\n{headers}\r\n\r\n");
    let job = callers!(1, [request], |_number| {
        let mut socket = TcpStream::connect(address).await.unwrap();
        socket.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        socket.read_to_string(&mut response).await.unwrap();
        assert!(response.starts_with("HTTP/1.1 200") && response.contains("/sessions"));
    });
    timer.measure_once(job, 1).await
}

fn serve_dashboard(system: &System) -> Server {
    operate::serve(system, Listen::from(ANY_PORT).page(ANY_PORT).token(TOKEN)).unwrap()
}
