//! [`Socket`]: what the client of a connection does not offer.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::AbortHandle;

/// The other end of a connection.
#[derive(Clone)]
pub(crate) enum Peer {
    Tcp(SocketAddr),
    /// The path of a Unix socket.
    Unix(String),
}

pub(crate) struct Socket {
    pub(crate) peer: Peer,
    /// The task that reads and writes.
    pub(crate) task: AbortHandle,
    /// How often that task has run. It rises with each request, and whenever bytes move.
    pub(crate) activity: Arc<AtomicU64>,
    /// The number of [tracked](Self::track) futures that are running or were dropped.
    pub(crate) unfinished: AtomicUsize,
}

impl Socket {
    /// Runs statements, and remembers if they are dropped before their end.
    pub(crate) async fn track<T>(&self, work: impl Future<Output = T>) -> T {
        self.unfinished.fetch_add(1, Relaxed);
        let output = work.await;
        self.unfinished.fetch_sub(1, Relaxed);
        output
    }

    /// Closes the connection. It counts as busy from now on, because its client notices only later.
    pub(crate) fn close(&self) {
        self.unfinished.fetch_add(1, Relaxed);
        self.task.abort();
    }

    /// Returns whether the server may be running a statement.
    pub(crate) fn is_busy(&self) -> bool {
        self.unfinished.load(Relaxed) > 0
    }
}

impl Peer {
    /// Sends a `CancelRequest` like libpq's `PQcancel`: without TLS, and on a connection that stays
    /// open until the peer has handled it. `tokio_postgres` closes it at once, and a pooler can then
    /// drop the request.
    pub(crate) async fn cancel(self, request: [u8; 16]) -> io::Result<()> {
        match self {
            Peer::Tcp(address) => send(TcpStream::connect(address).await?, request).await,
            #[cfg(unix)]
            Peer::Unix(path) => send(tokio::net::UnixStream::connect(path).await?, request).await,
            #[cfg(not(unix))]
            Peer::Unix(path) => Err(io::Error::new(io::ErrorKind::Unsupported, path)),
        }
    }
}

async fn send(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    request: [u8; 16],
) -> io::Result<()> {
    stream.write_all(&request).await?;
    stream.read(&mut [0]).await.map(drop)
}

impl Drop for Socket {
    fn drop(&mut self) {
        // The task outlives its client for as long as a response is missing.
        if self.is_busy() {
            self.task.abort();
        }
    }
}
