//! A proxy in front of the server, which counts, delays and cuts requests, and refuses connections.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

#[derive(Default)]
pub(crate) struct Proxy {
    pub(crate) port: u16,
    cuts: Mutex<Vec<Cut>>,
    pub(crate) broken: AtomicU64,
    pub(crate) connections: AtomicU64,
    /// The number of round trips, including those of connecting.
    pub(crate) requests: AtomicU64,
    /// The number of appends that were sent as text, which the server must parse and plan.
    pub(crate) parsed: AtomicU64,
    /// The number of bytes that the server has sent.
    pub(crate) fetched: AtomicU64,
    pub(crate) latency_ms: AtomicU64,
    /// While this is set, requests wait in the proxy, and no connection is closed.
    pub(crate) is_paused: AtomicBool,
    /// While this is set, new connections get the internal error that cloud proxies send.
    pub(crate) is_refusing: AtomicBool,
    pub(crate) refused: AtomicU64,
    /// While this is set, new connections stay open without a response.
    pub(crate) is_ignoring: AtomicBool,
    /// The number of ignored connections that have sent a request.
    pub(crate) ignored: AtomicU64,
    /// Cuts the connection that carries the next request to terminate a server process.
    pub(crate) cuts_termination: AtomicBool,
}

/// When the proxy cuts a connection.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Cut {
    /// The server never gets the request.
    Before,
    /// The server executes the request, but the client gets no response.
    After,
    /// The server never gets the request, and both ends stay open.
    Silent,
    /// The same, but only the final message `Sync` is lost, so the statement keeps its locks.
    Unfinished,
    /// The server gets the request after this time.
    Delayed(Duration),
}

impl Proxy {
    pub(crate) fn to(server: u16) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let proxy = Arc::new(Self {
            port: listener.local_addr().expect("an address").port(),
            ..Self::default()
        });
        let shared = proxy.clone();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                if shared.is_refusing.load(Ordering::Relaxed) {
                    let _ = refuse(&client);
                    shared.refused.fetch_add(1, Ordering::Relaxed);
                    continue;
                }
                if shared.is_ignoring.load(Ordering::Relaxed) {
                    let proxy = shared.clone();
                    thread::spawn(move || ignore(&client, &proxy));
                    continue;
                }

                let Ok(server) = TcpStream::connect(("127.0.0.1", server)) else {
                    continue;
                };
                for stream in [&client, &server] {
                    stream.set_nodelay(true).expect("a TCP stream");
                }
                let proxy = shared.clone();
                proxy.connections.fetch_add(1, Ordering::Relaxed);
                thread::spawn(move || forward(&client, &server, &proxy));
            }
        });
        proxy
    }

    /// Cuts the connection that carries the next append, renewal or prepared statement.
    pub(crate) fn cut(&self, cut: Cut) {
        self.cuts.lock().expect("no panic").push(cut);
    }

    fn wait_while_paused(&self) {
        while self.is_paused.load(Ordering::Relaxed) {
            thread::sleep(Duration::from_millis(5));
        }
    }
}

fn refuse(mut client: &TcpStream) -> std::io::Result<()> {
    let fields = b"SERROR\0CXX000\0Mno compute node\0\0";
    let _startup = client.read(&mut [0; 1024])?;
    client.write_all(&[&b"E"[..], &(fields.len() as u32 + 4).to_be_bytes(), fields].concat())
}

/// Keeps a connection open until its client closes it.
fn ignore(mut client: &TcpStream, proxy: &Proxy) {
    if let Ok(1..) = client.read(&mut [0; 1024]) {
        proxy.ignored.fetch_add(1, Ordering::Relaxed);
        let _ = std::io::copy(&mut client, &mut std::io::sink());
    }
}

/// Forwards requests on this thread, and responses on a second one.
fn forward(client: &TcpStream, server: &TcpStream, proxy: &Proxy) {
    thread::scope(|scope| {
        scope.spawn(|| {
            let mut bytes = vec![0; 64 << 10];
            while let Ok(read @ 1..) = (&*server).read(&mut bytes) {
                proxy.fetched.fetch_add(read as u64, Ordering::Relaxed);
                if (&*client).write_all(&bytes[..read]).is_err() {
                    break;
                }
            }
            proxy.wait_while_paused();
            let _ = client.shutdown(Shutdown::Both);
        });
        let mut bytes = vec![0; 64 << 10];
        while let Ok(read @ 1..) = (&*client).read(&mut bytes) {
            let request = &bytes[..read];
            proxy.requests.fetch_add(1, Ordering::Relaxed);
            thread::sleep(Duration::from_millis(
                proxy.latency_ms.load(Ordering::Relaxed),
            ));
            proxy.wait_while_paused();
            let appends = [b"log_append(", b"rows_write(", b"INSERT INTO"];
            let is_append = request
                .windows(11)
                .any(|some| appends.iter().any(|append| some == *append));
            proxy.parsed.fetch_add(is_append.into(), Ordering::Relaxed);
            let is_renewal = request.windows(17).any(|some| some == b"cluster_exchange(");
            let is_termination = request
                .windows(18)
                .any(|some| some == b"terminate_backend(");
            // A prepared statement starts with the message Bind.
            let cut = if is_append || is_renewal || request.starts_with(b"B\0") {
                proxy.cuts.lock().expect("no panic").pop()
            } else if is_termination && proxy.cuts_termination.swap(false, Ordering::Relaxed) {
                Some(Cut::Before)
            } else {
                None
            };
            proxy
                .broken
                .fetch_add(cut.is_some().into(), Ordering::Relaxed);
            match cut {
                None => {}
                Some(Cut::Before | Cut::After) => drop(client.shutdown(Shutdown::Both)),
                Some(Cut::Silent) => return,
                Some(Cut::Unfinished) => return drop((&*server).write_all(&request[..read - 5])),
                Some(Cut::Delayed(delay)) => thread::sleep(delay),
            }
            if matches!(cut, Some(Cut::Before)) || (&*server).write_all(request).is_err() {
                break;
            }
        }
        // The server finishes the requests that it has received, and then closes the connection.
        let _ = server.shutdown(Shutdown::Write);
    });
}
