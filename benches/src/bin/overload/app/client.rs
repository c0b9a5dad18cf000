//! A minimal HTTP client that uses the nodes in turn, and never waits for a free connection.

use std::io;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use treewarden_base::sync::MutexExt;

/// It is longer than the service's own timeout.
const TIMEOUT: Duration = Duration::from_secs(35);
/// The server may have closed a connection that was idle for longer.
const IDLE_MAX: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Ok,
    /// 503 with `Retry-After`.
    Refused,
    Failed,
}

pub(super) struct Client {
    nodes: Vec<Node>,
    requests: AtomicUsize,
}

struct Node {
    port: u16,
    idle: Mutex<Vec<(TcpStream, Instant)>>,
}

impl Client {
    pub(super) fn new(ports: Range<u16>) -> Self {
        let nodes = ports.map(|port| Node {
            port,
            idle: Mutex::default(),
        });
        Self {
            nodes: nodes.collect(),
            requests: AtomicUsize::new(0),
        }
    }

    pub(super) async fn post(&self, path: &str, has_key: bool) -> Status {
        let number = self.requests.fetch_add(1, Ordering::Relaxed);
        let key = if has_key {
            format!("idempotency-key: {number}\r\n")
        } else {
            String::new()
        };
        let request = format!("POST {path} HTTP/1.1\r\nhost: bench\r\n{key}\r\n");
        let sending = self.nodes[number % self.nodes.len()].send(&request);
        match tokio::time::timeout(TIMEOUT, sending).await {
            Ok(Ok(head)) if head.starts_with("HTTP/1.1 200") => Status::Ok,
            Ok(Ok(head)) if head.starts_with("HTTP/1.1 503") && head.contains("retry-after") => {
                Status::Refused
            }
            _ => Status::Failed,
        }
    }
}

impl Node {
    /// Returns the head of the response.
    async fn send(&self, request: &str) -> io::Result<String> {
        let idle = self.idle.locked().pop();
        let mut stream = match idle.filter(|(_, since)| since.elapsed() < IDLE_MAX) {
            Some((stream, _)) => stream,
            None => TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).await?,
        };
        stream.write_all(request.as_bytes()).await?;
        let mut response = Vec::with_capacity(512);
        while stream.read_buf(&mut response).await? > 0 {
            if let Some(head) = head_if_complete(&response) {
                if !head.contains("connection: close") {
                    self.idle.locked().push((stream, Instant::now()));
                }
                return Ok(head.into());
            }
        }
        Err(io::ErrorKind::UnexpectedEof.into())
    }
}

fn head_if_complete(response: &[u8]) -> Option<&str> {
    let (head, body) = str::from_utf8(response).ok()?.split_once("\r\n\r\n")?;
    let length = head.split_once("content-length: ")?.1.lines().next()?;
    (body.len() >= length.parse().ok()?).then_some(head)
}
