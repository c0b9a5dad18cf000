//! A web server in a tree, under load, when its process gets `SIGTERM`.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use axum::{Router, routing::get};
use order_service::web::{Farewell, serve};
use treewarden::prelude::*;
use treewarden::supervisor::terminated;
use treewarden_test_support::{DEADLINE, this_test, until_blocking};

/// Set in the process that runs the service.
const SERVE: &str = "TREEWARDEN_TEST_SERVE";

/// Runs the service until its process receives `SIGTERM`.
#[tokio::main(worker_threads = 2)]
async fn a_web_service() -> Result<(), Failure> {
    let work = async || {
        tokio::time::sleep(Duration::from_millis(20)).await;
        "done"
    };
    let router = Router::new().route("/", get(work));
    let farewell = Farewell {
        // Longer than any scheduling delay of the clients or this process on a busy machine.
        quiet: Duration::from_secs(5),
        at_most: DEADLINE / 2,
    };
    let address = SocketAddr::from(([127, 0, 0, 1], 0));
    let server = Child::task("http", move |cx| {
        serve(cx, address, router.clone(), farewell)
    });
    let system = System::new("web");
    let app = Supervisor::one_for_one("app").child(server.shutdown(Shutdown::Timeout(DEADLINE)));
    // The signal may arrive as soon as the server responds, so its handler is installed first.
    let signal = async { terminated().await.map_err(Failure::from) };
    let started = async { app.start(&system).await.map_err(Failure::from) };
    let (_, tree) = tokio::try_join!(biased; signal, started)?;
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    Ok(())
}

/// Sends a request, and returns the response in lower case.
fn ask(stream: &mut TcpStream, path: &str) -> io::Result<String> {
    write!(stream, "GET {path} HTTP/1.1\r\nhost: test\r\n\r\n")?;
    let mut answer = Vec::new();
    let mut buffer = [0; 1024];
    while !(answer.ends_with(b"done") || answer.ends_with(b"\r\n\r\n") && path == "/ready") {
        match stream.read(&mut buffer)? {
            0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            read => answer.extend_from_slice(&buffer[..read]),
        }
    }
    Ok(String::from_utf8_lossy(&answer).to_lowercase())
}

/// Sends requests while the load balancer routes to this server. `keeps` reuses the connection.
fn client(address: SocketAddr, is_sent_here: &AtomicBool, keeps: bool) -> io::Result<usize> {
    let mut answers = 0;
    while is_sent_here.load(Ordering::SeqCst) {
        let mut stream = TcpStream::connect(address)?;
        loop {
            let answer = ask(&mut stream, "/")?;
            answers += 1;
            if !keeps || answer.contains("connection: close") {
                break;
            }
        }
    }
    Ok(answers)
}

#[test]
fn sigterm_under_load_breaks_no_http_connection() {
    if std::env::var_os(SERVE).is_some() {
        return a_web_service().expect("the service shuts down cleanly");
    }
    let mut service = this_test()
        .env(SERVE, "1")
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts");
    let mut lines = BufReader::new(service.stdout.take().expect("it is piped")).lines();
    let address: SocketAddr = lines
        .by_ref()
        .map_while(Result::ok)
        .find_map(|line| line.split_once("http://")?.1.parse().ok())
        .expect("it says where it serves");

    let is_sent_here = Arc::new(AtomicBool::new(true));
    let warm = Arc::new(AtomicUsize::new(0));
    let clients: Vec<_> = (0..30)
        .map(|number| {
            let is_sent_here = is_sent_here.clone();
            let warm = warm.clone();
            thread::spawn(move || {
                let mut first = TcpStream::connect(address)?;
                ask(&mut first, "/")?;
                warm.fetch_add(1, Ordering::SeqCst);
                client(address, &is_sent_here, number % 2 == 0)
            })
        })
        .collect();
    until_blocking("every client has had a response", || {
        assert!(clients.iter().all(|client| !client.is_finished()));
        warm.load(Ordering::SeqCst) == clients.len()
    });
    let id = service.id().to_string();
    let kill = Command::new("kill").args(["-s", "TERM", &id]).status();
    assert!(kill.expect("there is a kill").success());

    // The load balancer.
    let is_ready = || {
        let answer = TcpStream::connect(address).and_then(|mut stream| ask(&mut stream, "/ready"));
        answer.is_ok_and(|answer| answer.starts_with("http/1.1 200"))
    };
    until_blocking("the service is not ready", || !is_ready());
    is_sent_here.store(false, Ordering::SeqCst);
    for client in clients {
        let answers = client.join().expect("no client panics");
        assert!(answers.expect("no connection breaks") > 0);
    }
    let rest: Vec<_> = lines.map_while(Result::ok).collect();
    let status = service.wait().expect("it ends");
    assert!(status.success(), "{}", rest.join("\n"));
}
