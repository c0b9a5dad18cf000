//! A rolling restart of three nodes under load, behind a real HAProxy and a real NGINX that use the
//! files in `ops/operate/deploy`.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, BufRead, BufReader, Read, Write},
    net::{SocketAddr, TcpStream},
    path::Path,
    process::{Child, Command, Stdio, id},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use axum::{Router, routing::any};
use tokio::time::sleep;
use treewarden_operate::{Listen, Operate};
use treewarden_runtime::System;
use treewarden_supervisor::{Supervisor, terminated};
use treewarden_test_support::{DEADLINE, TempDir, temp_dir, until_blocking};

use crate::operate::common::{program, read, write};

/// Not a test: this is the node process that the test below starts and stops.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "it is started by another test"]
async fn a_node() {
    let address = std::env::var("NODE").expect("another test gives it");
    let system = System::new("node");
    let operate = Operate::attach(&system);
    let tree = Supervisor::one_for_one("app").start(&system).await;
    let tree = tree.expect("it starts");
    let edge = operate.edge("work").notice(Duration::from_secs(3));
    let work = async move || {
        sleep(Duration::from_millis(5)).await;
        format!("{}\n", id())
    };
    let router = Router::new().route("/work", any(work)).layer(edge.layer());
    let port = edge.listen(format!("{address}:8080")).await;
    let server =
        axum::serve(port.expect("the port is free"), router).with_graceful_shutdown(edge.left());
    let server = tokio::spawn(server.into_future());
    let probes: SocketAddr = format!("{address}:9464").parse().expect("an address");
    let probes = operate.serve(Listen::from(probes).no_page());
    probes.expect("the port is free");
    println!("it serves");
    terminated().await.expect("signals can be waited for");
    let left = edge.leave().await;
    let served = server.await.expect("it does not panic");
    served.expect("it ends in order");
    assert_eq!(left.connections_left, 0);
    assert!(tree.shutdown().await.is_clean());
}

/// A child process that is killed on drop.
pub(crate) struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn start_node(address: &str) -> Running {
    let mut node = Command::new(std::env::current_exe().expect("it runs"))
        .args([
            "--exact",
            "operate::rolling_restart::a_node",
            "--ignored",
            "--nocapture",
        ])
        .env("NODE", address)
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts");
    let mut lines = BufReader::new(node.stdout.take().expect("it is piped")).lines();
    let serves = lines
        .by_ref()
        .map_while(Result::ok)
        .any(|line| line.contains("it serves"));
    let node = Running(node);
    assert!(serves, "a node does not start");
    // Keeps reading the node's output, so that it cannot fill the pipe.
    thread::spawn(move || {
        lines
            .map_while(Result::ok)
            .for_each(|line| println!("node: {line}"))
    });
    node
}

fn terminate(node: &mut Running) {
    let id = node.0.id().to_string();
    let kill = Command::new("kill").args(["-s", "TERM", &id]).status();
    assert!(kill.expect("there is a kill").success());
    assert!(
        node.0.wait().expect("it is ours").success(),
        "a node did not end in order"
    );
}

/// Returns a file from `ops/operate/deploy` in which only the addresses are replaced.
pub(super) fn deployed(name: &str, net: &str, front: &str) -> String {
    let file = read(&format!("ops/operate/deploy/{name}"));
    assert_eq!(
        (
            file.matches("10.0.0.").count(),
            file.matches("0.0.0.0:80").count()
        ),
        (3, 1)
    );
    file.replace("0.0.0.0:80", front).replace("10.0.0.", net)
}

pub(super) fn start_haproxy(program: &Path, folder: &TempDir, config: &str) -> Running {
    let file = write(folder, "haproxy.cfg", config);
    let started = Command::new(program)
        .arg("-db")
        .arg("-f")
        .arg(file)
        .stdin(Stdio::null())
        .spawn();
    Running(started.expect("it starts"))
}

pub(crate) fn start_nginx(program: &Path, folder: &TempDir, config: &str) -> Running {
    write(folder, "service.conf", config);
    let path = folder.path().display();
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let temporary = temporary
        .map(|kind| format!("{kind}_temp_path {path}/{kind};\n"))
        .concat();
    // One process, because workers would survive when the test kills their master.
    let main = format!(
        "daemon off; pid {path}/pid; master_process off; error_log stderr crit;\nevents {{ worker_connections 1024; }}\n\
         http {{ access_log off;\n{temporary}include {path}/service.conf; }}\n"
    );
    let file = write(folder, "nginx.conf", &main);
    let mut command = Command::new(program);
    command
        .args(["-e", "stderr", "-p"])
        .arg(folder.path())
        .arg("-c")
        .arg(file);
    Running(command.stdin(Stdio::null()).spawn().expect("it starts"))
}

/// Sends a request, and returns the response's head in lower case, and its body.
fn ask(stream: &mut TcpStream, method: &str, keeps: bool) -> io::Result<(String, String)> {
    let connection = if keeps { "keep-alive" } else { "close" };
    let body = if method == "POST" {
        "content-length: 3\r\n\r\ntea"
    } else {
        "\r\n"
    };
    write!(
        stream,
        "{method} /work HTTP/1.1\r\nhost: test\r\nconnection: {connection}\r\n{body}"
    )?;
    let mut answer = Vec::new();
    let mut buffer = [0; 1024];
    loop {
        let text = String::from_utf8_lossy(&answer).to_lowercase();
        if let Some((head, body)) = text.split_once("\r\n\r\n") {
            let length = head
                .split("content-length: ")
                .nth(1)
                .and_then(|rest| rest.lines().next()?.parse().ok());
            if length.is_some_and(|length: usize| body.len() >= length) {
                return Ok((head.to_owned(), body.to_owned()));
            }
        }
        match stream.read(&mut buffer)? {
            0 => return Err(io::Error::new(io::ErrorKind::UnexpectedEof, text)),
            read => answer.extend_from_slice(&buffer[..read]),
        }
    }
}

#[derive(Default)]
struct Load {
    is_over: AtomicBool,
    answers: AtomicUsize,
    /// Each failed request, with its time.
    failures: Mutex<Vec<String>>,
    /// The processes that answered, by proxy.
    seen: Mutex<BTreeMap<&'static str, BTreeSet<u32>>>,
}

impl Load {
    fn client(
        &self,
        proxy: &'static str,
        address: SocketAddr,
        method: &str,
        keeps: bool,
        began: Instant,
    ) {
        let mut kept: Option<TcpStream> = None;
        while !self.is_over.load(Ordering::Relaxed) {
            let asked = kept
                .take()
                .map_or_else(|| TcpStream::connect(address), Ok)
                .and_then(|mut stream| {
                    stream.set_read_timeout(Some(DEADLINE))?;
                    Ok((ask(&mut stream, method, keeps)?, stream))
                });
            match asked {
                Ok(((head, body), stream)) if head.starts_with("http/1.1 200") => {
                    self.answers.fetch_add(1, Ordering::Relaxed);
                    let process = body.trim().parse().expect("a node answers with its number");
                    self.seen
                        .lock()
                        .unwrap()
                        .entry(proxy)
                        .or_default()
                        .insert(process);
                    kept = (keeps && !head.contains("connection: close")).then_some(stream);
                }
                wrong => {
                    let wrong = wrong.map(|((head, _), _)| head);
                    let at = began.elapsed().as_millis();
                    self.failures.lock().unwrap().push(format!(
                        "{at} ms, {proxy}, {method}, keeps {keeps}: {wrong:?}"
                    ));
                }
            }
            thread::sleep(Duration::from_millis(5));
        }
    }

    /// Waits until each proxy has returned a response from this process.
    fn wait_for(&self, process: u32, proxies: &[(&'static str, SocketAddr)]) {
        until_blocking("each proxy has reached the node", || {
            let seen = self.seen.lock().unwrap();
            let has_seen = |proxy| seen.get(proxy).is_some_and(|seen| seen.contains(&process));
            proxies.iter().all(|(proxy, _)| has_seen(proxy))
        });
    }
}

#[test]
fn a_rolling_restart_behind_haproxy_and_nginx_loses_no_request() {
    let haproxy = program("haproxy", "haproxy");
    let nginx = program("nginx", "nginx");
    if haproxy.is_none() && nginx.is_none() {
        return;
    }
    // The loopback addresses depend on the process ID, so that concurrent runs do not collide.
    let number = id();
    let net = format!("127.{}.{}.", 1 + number / 250 % 250, number % 250);
    let mut running = Vec::new();
    let mut proxies = Vec::new();
    let folders = [temp_dir(), temp_dir()];
    let addresses = ["11", "12", "13"].map(|last| format!("{net}{last}"));
    let mut nodes: Vec<_> = addresses
        .iter()
        .map(|address| start_node(address))
        .collect();
    if let Some(program) = haproxy {
        let front = format!("{net}1:8000");
        let config = deployed("haproxy.cfg", &net, &front);
        running.push(start_haproxy(&program, &folders[0], &config));
        proxies.push(("HAProxy", front.parse().unwrap()));
    }
    if let Some(program) = nginx {
        let front = format!("{net}2:8000");
        let config = deployed("nginx.conf", &net, &front);
        running.push(start_nginx(&program, &folders[1], &config));
        proxies.push(("NGINX", front.parse().unwrap()));
    }
    for (_, address) in &proxies {
        until_blocking("the proxy listens", || TcpStream::connect(address).is_ok());
    }
    let load = Arc::new(Load::default());
    let began = Instant::now();
    let mut clients = Vec::new();
    for (proxy, address) in proxies.clone() {
        for number in 0..12 {
            let load = load.clone();
            let method = ["POST", "GET", "POST"][number % 3];
            clients.push(thread::spawn(move || {
                load.client(proxy, address, method, number % 2 == 0, began)
            }));
        }
    }
    for node in &nodes {
        load.wait_for(node.0.id(), &proxies);
    }
    for (node, address) in nodes.iter_mut().zip(&addresses) {
        terminate(node);
        *node = start_node(address);
        load.wait_for(node.0.id(), &proxies);
    }
    load.is_over.store(true, Ordering::Relaxed);
    for client in clients {
        client.join().expect("no client panics");
    }
    let failures = load.failures.lock().unwrap();
    let answers = load.answers.load(Ordering::Relaxed);
    println!(
        "{answers} requests in {:.1} s, {} failed",
        began.elapsed().as_secs_f64(),
        failures.len()
    );
    assert!(
        failures.is_empty(),
        "{} of {answers} requests failed: {failures:#?}",
        failures.len()
    );
}
