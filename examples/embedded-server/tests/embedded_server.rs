//! The server survives a panic in each of its parts, and loses no request at a `SIGTERM`.
#![cfg(unix)]

use std::io;
use std::net::SocketAddr;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use embedded_server::after;
use embedded_server::service::Store;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{pause, resume, sleep};
use treewarden::supervisor::terminated;
use treewarden_test_support::{in_own_process, soon, until};

/// What the server has done, and the faults that are still to be injected.
#[derive(Default)]
struct Seen {
    accepted: AtomicUsize,
    written: Mutex<Vec<String>>,
    breaks_writer: AtomicBool,
    has_panicked_in_drop: AtomicBool,
}

impl Seen {
    fn written(&self) -> Vec<String> {
        self.written.lock().unwrap().clone()
    }
}

struct Faulty(Arc<Seen>);

impl Store for Faulty {
    fn count_connection(&self) {
        self.0.accepted.fetch_add(1, SeqCst);
    }

    fn parse(&self, request: &str) -> String {
        assert_ne!(request, "poison\n", "injected");
        request.trim().to_owned()
    }

    fn write(&self, record: &str) {
        assert!(!self.0.breaks_writer.swap(false, SeqCst), "injected");
        self.0.written.lock().unwrap().push(record.to_owned());
    }
}

/// The writer's closure owns the last reference, so this runs during the shutdown.
impl Drop for Faulty {
    fn drop(&mut self) {
        self.0.has_panicked_in_drop.store(true, SeqCst);
        panic!("injected");
    }
}

struct Running {
    address: SocketAddr,
    seen: Arc<Seen>,
    server: JoinHandle<()>,
}

impl Running {
    /// Starts the server, and makes a connection and the writer panic.
    async fn after_panics() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let seen = Arc::<Seen>::default();
        let store = Arc::new(Faulty(seen.clone()));
        let server = tokio::spawn(async {
            let signal = async { terminated().await.map(drop) };
            after::run(listener, store, signal).await.unwrap();
        });
        assert_eq!(request(address, "poison").await.unwrap(), "");
        seen.breaks_writer.store(true, SeqCst);
        for record in ["first", "second"] {
            assert_eq!(request(address, record).await.unwrap(), "ok\n");
        }
        until("the restart of the writer", || seen.written().len() == 2).await;
        assert!(!seen.breaks_writer.load(SeqCst));
        Running {
            address,
            seen,
            server,
        }
    }

    /// Waits for the exit, and checks that each accepted request was acknowledged and written once.
    async fn assert_nothing_lost(self, mut acknowledged: Vec<String>) {
        soon(self.server).await.unwrap();
        acknowledged.extend(["first".into(), "second".into()]);
        acknowledged.sort();
        let mut written = self.seen.written();
        written.sort();
        assert_eq!(written, acknowledged);
        let poisoned = 1;
        assert_eq!(self.seen.accepted.load(SeqCst), written.len() + poisoned);
        assert!(self.seen.has_panicked_in_drop.load(SeqCst));
    }
}

async fn request(address: SocketAddr, record: &str) -> io::Result<String> {
    send(TcpStream::connect(address).await?, record).await
}

async fn send(mut socket: TcpStream, record: &str) -> io::Result<String> {
    socket.write_all(format!("{record}\n").as_bytes()).await?;
    let mut reply = String::new();
    socket.read_to_string(&mut reply).await?;
    Ok(reply)
}

fn send_sigterm() {
    let command = format!("kill -TERM {}", std::process::id());
    let status = Command::new("sh").args(["-c", &command]).status();
    assert!(status.unwrap().success());
}

/// Sends slow requests until the server is gone, and returns those that it has acknowledged.
async fn client(address: SocketAddr, name: usize) -> Vec<String> {
    let mut acknowledged = Vec::new();
    while let Ok(socket) = TcpStream::connect(address).await {
        sleep(Duration::from_millis(5 + name as u64)).await;
        let record = format!("{name}-{}", acknowledged.len());
        match send(socket, &record).await {
            Ok(reply) if reply == "ok\n" => acknowledged.push(record),
            // The connection was still in the kernel's backlog.
            _ => break,
        }
    }
    acknowledged
}

#[tokio::test]
async fn sigterm_under_load_loses_no_accepted_request() {
    if !in_own_process() {
        return;
    }
    let running = Running::after_panics().await;
    let clients: JoinSet<_> = (0..16).map(|name| client(running.address, name)).collect();
    until("the load", || running.seen.written().len() > 100).await;
    send_sigterm();
    let acknowledged = soon(clients.join_all()).await.concat();
    running.assert_nothing_lost(acknowledged).await;
}

#[tokio::test]
async fn sigterm_after_a_quiet_minute_loses_no_accepted_request() {
    if !in_own_process() {
        return;
    }
    let running = Running::after_panics().await;
    pause();
    sleep(Duration::from_secs(60)).await;
    resume();
    let socket = TcpStream::connect(running.address).await.unwrap();
    until("the accept", || running.seen.accepted.load(SeqCst) == 4).await;
    send_sigterm();
    // The port is free once the shutdown has stopped the listener.
    let is_free = || std::net::TcpListener::bind(running.address).is_ok();
    until("the shutdown", is_free).await;
    assert_eq!(send(socket, "last").await.unwrap(), "ok\n");
    running.assert_nothing_lost(vec!["last".into()]).await;
}

#[test]
fn embedding_takes_at_most_10_new_lines_and_shortens_the_program() {
    let code = |source: &'static str| -> Vec<_> {
        let lines = source.lines();
        lines.filter(|line| !line.starts_with("//!")).collect()
    };
    let before = code(include_str!("../src/before.rs"));
    let after = code(include_str!("../src/after.rs"));
    let added = after.iter().filter(|line| !before.contains(line)).count();
    let removed = before.iter().filter(|line| !after.contains(line)).count();
    assert!(added <= 10 && added <= removed, "+{added} -{removed}");
}
