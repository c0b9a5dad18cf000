//! A port that closes without resetting a connection.
//!
//! Closing a listening socket resets the connections that were established but not yet accepted.
//! Their requests may already have been sent, and proxies do not retry a POST. So the listener
//! first drops new SYN packets; those clients retry after a second and are refused, which is safe
//! to retry elsewhere. It then accepts the pending connections and closes the port. Only Linux can
//! drop the packets, so other systems may reset a few connections.

use std::{
    fmt, io,
    net::SocketAddr,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use axum::serve::Listener;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::{TcpListener, TcpStream},
    sync::watch,
    time::{sleep, timeout},
};

use super::{
    clients::Client,
    leave::{Shared, Stage},
    limits::Event,
};
use crate::abort::Half;

/// How long a connection may take to be established, once its first packet was let through.
pub(super) const SETTLE: Duration = Duration::from_millis(200);

/// The delay at the connection limit, and after `accept` has failed.
const PAUSE: Duration = Duration::from_millis(100);

/// A listener for `axum::serve` that accepts connections until its [`Edge`](super::Edge) shuts
/// down.
pub struct EdgeListener {
    /// `None` once the port is closed.
    port: Option<TcpListener>,
    address: SocketAddr,
    is_shut: bool,
    pub(super) connections_max: usize,
    stage: watch::Receiver<Stage>,
    shared: Arc<Shared>,
}

impl EdgeListener {
    pub(super) fn new(port: TcpListener, shared: Arc<Shared>) -> io::Result<Self> {
        let address = port.local_addr()?;
        shared.open.send_modify(|open| open.ports += 1);
        Ok(Self {
            port: Some(port),
            address,
            is_shut: false,
            connections_max: usize::MAX,
            stage: shared.stage.subscribe(),
            shared,
        })
    }

    async fn next(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        loop {
            let Some(port) = &self.port else {
                // The port is closed, so this never resolves. The shutdown signal stops the server.
                return std::future::pending().await;
            };
            if !self.is_shut {
                tokio::select! {
                    accepted = port.accept() => return accepted,
                    // The sender lives as long as this listener.
                    _ = self.stage.wait_for(|stage| *stage >= Stage::Closes) => {}
                }
                self.is_shut = true;
                if let Err(error) = shut_out(port) {
                    tracing::debug!(%error, "failed to block new connections while the port closes");
                }
            }
            // Accepts the pending connections, and closes the port once none arrives within
            // `SETTLE`.
            match timeout(SETTLE, port.accept()).await {
                Ok(accepted) => return accepted,
                Err(_) => self.close(),
            }
        }
    }

    fn close(&mut self) {
        if self.port.take().is_some() {
            self.shared.open.send_modify(|open| open.ports -= 1);
        }
    }
}

impl Drop for EdgeListener {
    fn drop(&mut self) {
        self.close();
    }
}

impl Listener for EdgeListener {
    type Io = Connection;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Connection, SocketAddr) {
        loop {
            match self.next().await {
                Ok((stream, address)) => {
                    while !self.shared.clients.make_room(self.connections_max)
                        && *self.stage.borrow() < Stage::Closes
                    {
                        sleep(PAUSE).await;
                    }
                    // Responses are written in one piece, so Nagle's algorithm would only delay
                    // them.
                    let _ = stream.set_nodelay(true);
                    return (Connection::new(stream, self.shared.clone()), address);
                }
                // The client disconnected before it was accepted.
                Err(error) if is_of_the_client(&error) => {}
                Err(error) => {
                    tracing::warn!(%error, "failed to accept a connection");
                    sleep(PAUSE).await;
                }
            }
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

fn is_of_the_client(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    matches!(
        error.kind(),
        ConnectionAborted | ConnectionRefused | ConnectionReset
    )
}

/// Installs a filter that drops the SYN packets of new connections, and passes all other packets.
#[cfg(target_os = "linux")]
fn shut_out(port: &TcpListener) -> io::Result<()> {
    use socket2::{SockFilter, SockRef};
    // Classic BPF. The filter of a TCP socket starts at the TCP header, with the flags in byte 13.
    const LOAD_BYTE: u16 = 0x30;
    const AND: u16 = 0x54;
    const JUMP_IF_EQUAL: u16 = 0x15;
    const RETURN: u16 = 0x06;
    const SYN: u32 = 0x02;
    const SYN_AND_ACK: u32 = 0x12;
    let filter = [
        SockFilter::new(LOAD_BYTE, 0, 0, 13),
        SockFilter::new(AND, 0, 0, SYN_AND_ACK),
        SockFilter::new(JUMP_IF_EQUAL, 0, 1, SYN),
        SockFilter::new(RETURN, 0, 0, 0),
        SockFilter::new(RETURN, 0, 0, u32::MAX),
    ];
    SockRef::from(port).attach_filter(&filter)
}

#[cfg(not(target_os = "linux"))]
fn shut_out(_: &TcpListener) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Detects a client that vanishes during a quiet stream, which no timeout would close.
#[cfg(target_os = "linux")]
fn keep_alive(stream: &TcpStream) -> io::Result<()> {
    let probes = socket2::TcpKeepalive::new().with_time(Duration::from_secs(60));
    socket2::SockRef::from(stream).set_tcp_keepalive(&probes)
}

#[cfg(not(target_os = "linux"))]
fn keep_alive(_: &TcpStream) -> io::Result<()> {
    Ok(())
}

/// A TCP connection that its edge tracks.
pub struct Connection {
    stream: TcpStream,
    pub(super) client: Arc<Client>,
    shared: Arc<Shared>,
}

impl Connection {
    fn new(stream: TcpStream, shared: Arc<Shared>) -> Self {
        shared.open.send_modify(|open| open.connections += 1);
        if let Err(error) = keep_alive(&stream) {
            tracing::debug!(%error, "failed to enable TCP keepalive");
        }
        Self {
            stream,
            client: shared.clients.add(),
            shared,
        }
    }

    fn poll_io<T>(
        &mut self,
        half: Half,
        cx: &mut Context<'_>,
        operation: impl FnOnce(Pin<&mut TcpStream>, &mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        let stream = Pin::new(&mut self.stream);
        let result = self.client.abort.poll(half, cx, |cx| operation(stream, cx));
        match (half, result.is_ready()) {
            (Half::Read, false) => {}
            (Half::Read, true) => self.client.record(Event::Received),
            (Half::Write, false) => self.client.record(Event::SendBlocked),
            (Half::Write, true) => {}
        }
        result
    }

    fn poll_send(
        &mut self,
        cx: &mut Context<'_>,
        write: impl FnOnce(Pin<&mut TcpStream>, &mut Context<'_>) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        let result = self.poll_io(Half::Write, cx, write);
        if let Poll::Ready(Ok(bytes)) = result {
            self.client.record(Event::Sent(bytes));
        }
        result
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.shared.clients.remove(&self.client);
        self.shared.open.send_modify(|open| open.connections -= 1);
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.poll_io(Half::Read, cx, |stream, cx| stream.poll_read(cx, buffer))
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_send(cx, |stream, cx| stream.poll_write(cx, bytes))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.poll_send(cx, |stream, cx| stream.poll_write_vectored(cx, parts))
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.stream.fmt(f)
    }
}

impl fmt::Debug for EdgeListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EdgeListener")
            .field("address", &self.address)
            .finish_non_exhaustive()
    }
}
