//! The traits that a simulator implements.

use std::fmt::Debug;
use std::io;
use std::net::SocketAddr;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant, SystemTime};

use super::Statics;
use super::fs::FileSystem;

/// A future of any type.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The operating system of one simulated process.
pub trait Process: Send + Sync {
    /// Returns the time of the process's tokio runtime.
    fn now(&self) -> Instant;
    /// Returns the time since the simulation started.
    fn uptime(&self) -> Duration;
    /// Returns the wall-clock time of the machine.
    fn wall_clock(&self) -> SystemTime;
    /// Returns the next number that follows from the seed.
    fn random(&self) -> u64;
    /// Returns the values of the [`PerProcess`](super::PerProcess) statics.
    fn statics(&self) -> &Statics;

    /// Runs a future on a simulated thread, where its polls may block.
    fn spawn_thread(&self, work: BoxFuture<'static, ()>);
    /// Returns a waker that unparks the current simulated thread.
    fn unparker(&self) -> Waker;
    /// Blocks the current simulated thread, at most until `deadline`. It may return early.
    fn park(&self, deadline: Option<Instant>);
    /// Lets the simulated thread that holds a lock continue. The caller then tries the lock again.
    fn wait_for_lock(&self);

    /// Calls `work` once in this process, on behalf of another.
    fn call(self: Arc<Self>, work: &mut dyn FnMut());
    /// Polls `work` in this process on behalf of another, until it completes or the process exits.
    fn run<'a>(self: Arc<Self>, work: BoxFuture<'a, ()>) -> BoxFuture<'a, ()>;

    /// Returns the file system of a path, or `None` if the path is a real one.
    fn file_system(&self, path: &Path) -> Option<Arc<dyn FileSystem>>;

    /// Opens a TCP listener.
    fn listen(&self, address: SocketAddr) -> io::Result<Box<dyn Listener>>;
    /// Opens a TCP connection.
    fn connect(&self, to: SocketAddr) -> BoxFuture<'static, io::Result<Arc<dyn Stream>>>;
    /// Opens a UDP socket.
    fn bind(&self, address: SocketAddr) -> io::Result<Box<dyn Datagrams>>;
}

/// A simulated TCP listener.
pub trait Listener: Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Accepts a connection.
    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Arc<dyn Stream>>;
    /// Returns the bound address.
    fn local_addr(&self) -> SocketAddr;
}

/// One end of a simulated TCP connection. Dropping it closes the connection.
pub trait Stream: Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Passes received bytes to `consume`, which returns how many it has taken. At the end of the
    /// stream, there are none.
    fn poll_read(
        &self,
        cx: &mut Context<'_>,
        consume: &mut dyn FnMut(&[u8]) -> usize,
    ) -> Poll<io::Result<()>>;
    /// Sends bytes, and returns how many were accepted.
    fn poll_write(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>>;
    /// Ends the outgoing direction.
    fn shutdown(&self);
    /// Returns the address of the other end.
    fn peer_addr(&self) -> SocketAddr;
}

/// A simulated UDP socket.
pub trait Datagrams: Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Waits for a datagram.
    fn poll_readable(&self, cx: &mut Context<'_>) -> Poll<()>;
    /// Receives a datagram, or fails with `WouldBlock`.
    fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)>;
    /// Sends a datagram.
    fn send_to(&self, datagram: &[u8], to: SocketAddr);
    /// Returns the bound address.
    fn local_addr(&self) -> SocketAddr;
}
