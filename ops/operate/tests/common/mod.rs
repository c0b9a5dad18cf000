//! Shared test helpers: a service to observe, and a minimal HTTP client.
//!
//! `tests/e2e/tests/operate` includes this file too.
#![allow(dead_code, reason = "each tier of tests uses only some of them")]

pub(crate) mod histories;
pub(crate) mod manifest;

use std::{
    collections::BTreeMap, env, fs, net::SocketAddr, path::PathBuf, process::Command,
    time::Duration,
};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use treewarden_operate::{Listen, Operate, Server, token_file};
use treewarden_runtime::{Actor, Context, Failure, System};
use treewarden_supervisor::{Child, Supervisor, Tree};
use treewarden_test_support::{TempDir, free_port, repository, soon, this_test};

/// An HTTP response.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) head: String,
    pub(crate) body: String,
}

/// Returns the header line with the token that a dashboard at this address has generated.
pub(crate) fn authorization(addr: SocketAddr) -> String {
    let token = token_file::read(addr.port());
    token.map_or_default(|token| format!("Authorization: Bearer {token}\r\n"))
}

/// Sends a GET request with the server's address as its `Host`, and with its generated token.
pub(crate) async fn get(addr: SocketAddr, path: &str) -> Answer {
    let head = format!(
        "Host: {addr}\r\nConnection: close\r\n{}",
        authorization(addr)
    );
    ask(addr, &format!("GET {path} HTTP/1.1\r\n{head}\r\n")).await
}

/// Sends a raw request, and reads until the server closes the connection.
pub(crate) async fn ask(addr: SocketAddr, request: &str) -> Answer {
    let mut stream = TcpStream::connect(addr).await.expect("somebody listens");
    stream
        .write_all(request.as_bytes())
        .await
        .expect("it is read");
    let mut text = String::new();
    soon(stream.read_to_string(&mut text))
        .await
        .expect("it is text");
    let (head, body) = text.split_once("\r\n\r\n").expect("it has a head");
    let status = head
        .split(' ')
        .nth(1)
        .and_then(|status| status.parse().ok());
    let body = if head
        .to_ascii_lowercase()
        .contains("transfer-encoding: chunked")
    {
        joined(body)
    } else {
        body.into()
    };
    Answer {
        status: status.expect("it has a status"),
        head: head.into(),
        body,
    }
}

/// Decodes a chunked body.
fn joined(mut body: &str) -> String {
    let mut all = String::new();
    while let Some((length, rest)) = body.split_once("\r\n") {
        let length = usize::from_str_radix(length, 16).expect("it is a length");
        all += &rest[..length];
        body = rest[length..].trim_start_matches("\r\n");
        if length == 0 {
            break;
        }
    }
    all
}

/// Returns a configuration that listens on free loopback ports.
pub(crate) fn anywhere() -> Listen {
    SocketAddr::from(([127, 0, 0, 1], 0)).into()
}

/// Returns an address that no other test gets, even while no server listens on it.
pub(crate) fn reserved() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], free_port()))
}

pub(crate) fn serve(operate: &Operate) -> (Server, SocketAddr, SocketAddr) {
    let server = operate.serve(anywhere()).expect("there are free ports");
    let page = server.page_addr().expect("there is a page");
    (server.clone(), server.probes_addr(), page)
}

/// The samples of `/metrics`, by name and labels.
pub(crate) async fn scrape(addr: SocketAddr) -> BTreeMap<String, f64> {
    let answer = get(addr, "/metrics").await;
    assert_eq!(answer.status, 200);
    samples(&answer.body)
}

pub(crate) fn samples(text: &str) -> BTreeMap<String, f64> {
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let sample = |line: &str| {
        let (name, value) = line.rsplit_once(' ').expect("it has a value");
        (name.to_owned(), value.parse().expect("it is a number"))
    };
    lines.map(sample).collect()
}

/// An actor that works, fails or blocks on command.
pub(crate) struct Worker;

#[derive(Debug)]
pub(crate) enum Order {
    Work,
    /// Exits with this error.
    Fail(String),
    Panic,
    /// Blocks its thread.
    Block(Duration),
}

impl Actor for Worker {
    type Msg = Order;
    type Error = Failure;

    async fn handle(&mut self, order: Order, _: &mut Context<Self>) -> Result<(), Failure> {
        match order {
            Order::Work => Ok(()),
            Order::Fail(text) => Err(Failure::msg(text)),
            Order::Panic => panic!("as ordered"),
            Order::Block(time) => {
                std::thread::sleep(time);
                Ok(())
            }
        }
    }
}

pub(crate) fn worker(id: &str) -> Child {
    Child::actor(id, |_| async { Ok(Worker) })
}

/// Starts a tree `app` with a few workers and a high restart intensity.
pub(crate) async fn shop(system: &System) -> Tree {
    let carts = Supervisor::one_for_one("carts")
        .intensity(1000, Duration::from_secs(1))
        .child(worker("a"))
        .child(worker("b"));
    let app = Supervisor::one_for_one("app")
        .intensity(1000, Duration::from_secs(1))
        .child(worker("mail"))
        .child(carts)
        .child(Supervisor::dynamic("sessions").intensity(1000, Duration::from_secs(1)));
    app.start(system).await.expect("it starts")
}

pub(crate) async fn tell(tree: &Tree, path: &str, order: Order) {
    let actor = tree.actor::<Order>(path).expect("it is there");
    actor.tell(order).await.expect("it takes it");
}

/// Reads a file of the repository.
pub(crate) fn read(path: &str) -> String {
    let path = repository().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Writes a file in `dir`, and returns its path.
pub(crate) fn write(dir: &TempDir, name: &str, text: &str) -> PathBuf {
    let path = dir.path().join(name);
    fs::write(&path, text).expect("it can be written");
    path
}

const IS_CHILD: &str = "TREEWARDEN_OPERATE_TEST_CHILD";

/// Returns whether this process was started by [`run_child`].
pub(crate) fn is_child() -> bool {
    env::var_os(IS_CHILD).is_some()
}

/// Runs the current test in a process that `prepare` configures, and asserts that it passes.
///
/// The test cannot change its own environment or limits, because other tests share its process.
pub(crate) fn run_child(prepare: impl FnOnce(&mut Command) -> &mut Command) {
    let mut command = this_test();
    let output = prepare(&mut command)
        .env(IS_CHILD, "1")
        .output()
        .expect("it starts");
    let text = [output.stdout, output.stderr].concat();
    let text = String::from_utf8_lossy(&text);
    assert!(
        output.status.success() && text.contains("1 passed"),
        "{text}"
    );
}
