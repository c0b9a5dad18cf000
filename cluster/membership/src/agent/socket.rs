//! Sockets that their owner can close immediately, while tasks still wait on them.
//!
//! A task drops its socket only when it is next polled. A supervisor restarts a killed child sooner
//! than that, and the child would find its own port in use. So the tasks share a [`Closable`]
//! socket with the owner, which closes it in its destructor.

use std::future::poll_fn;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::Notify;
use treewarden_base::drivers::MissingDriver;
use treewarden_base::env::net::{TcpListener, TcpStream, UdpSocket};
use treewarden_base::sync::MutexExt;

use super::{AgentError, DatagramTransport};

/// A socket that any of its clones can close.
///
/// A task that waits on a closed socket is never woken, so the owner must also stop the task.
#[doc(hidden)]
#[derive(Debug)]
pub struct Closable<S>(Arc<Mutex<Option<S>>>);

impl<S> Closable<S> {
    /// Wraps an open socket.
    pub fn new(socket: S) -> Self {
        Self(Arc::new(Mutex::new(Some(socket))))
    }

    /// Closes the socket. Its port is free when this returns.
    pub fn close(&self) {
        let socket = self.0.locked().take();
        drop(socket);
    }

    fn with<T>(&self, call: impl FnOnce(&S) -> io::Result<T>) -> io::Result<T> {
        match &*self.0.locked() {
            Some(socket) => call(socket),
            None => Err(io::ErrorKind::NotConnected.into()),
        }
    }

    fn poll_with<T>(&self, poll: impl FnOnce(&S) -> Poll<T>) -> Poll<T> {
        self.0.locked().as_ref().map_or(Poll::Pending, poll)
    }
}

impl<S> Clone for Closable<S> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl Closable<TcpListener> {
    /// Accepts the next connection. Only one task may wait here at a time. Cancel safe.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_with(|listener| listener.poll_accept(cx))).await
    }

    /// Returns the address of the listener.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.with(TcpListener::local_addr)
    }
}

impl DatagramTransport for Closable<UdpSocket> {
    async fn readable(&self) -> io::Result<()> {
        poll_fn(|cx| self.poll_with(|socket| socket.poll_recv_ready(cx))).await
    }

    fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.with(|socket| match socket {
            UdpSocket::Os(socket) => DatagramTransport::try_recv_from(socket, buffer),
            UdpSocket::Simulated(socket) => socket.try_recv_from(buffer),
        })
    }

    fn try_send_to(&self, datagram: &[u8], to: SocketAddr) -> io::Result<usize> {
        self.with(|socket| match socket {
            UdpSocket::Os(socket) => DatagramTransport::try_send_to(socket, datagram, to),
            UdpSocket::Simulated(socket) => {
                socket.send_to(datagram, to);
                Ok(datagram.len())
            }
        })
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.with(UdpSocket::local_addr)
    }
}

/// The sockets of an agent.
#[derive(Clone, Debug)]
pub(super) struct Sockets {
    /// `None` if the caller supplied its own transport.
    pub(super) datagrams: Option<Closable<UdpSocket>>,
    pub(super) streams: Option<Closable<TcpListener>>,
    /// Stops the agent's task.
    pub(super) closed: Arc<Notify>,
}

impl Sockets {
    pub(super) fn close(&self) {
        self.datagrams.iter().for_each(Closable::close);
        self.streams.iter().for_each(Closable::close);
        self.closed.notify_one();
    }
}

/// Closes the sockets when it is dropped. The task has one, and the handles share another.
#[derive(Debug)]
pub(super) struct SocketsGuard(pub(super) Sockets);

impl Drop for SocketsGuard {
    fn drop(&mut self) {
        self.0.close();
    }
}

/// Checks that the current tokio runtime has timers.
pub(super) fn check_timers() -> Result<(), AgentError> {
    // Outside a runtime this panics, and is not mistaken for a missing driver.
    drop(Handle::current());
    let timer = MissingDriver::Timers.detect(|| tokio::time::sleep(Duration::ZERO));
    timer.map(drop).map_err(|_| AgentError::NoTimers)
}

/// Checks that the current tokio runtime has timers and I/O.
#[doc(hidden)]
pub fn check_runtime() -> Result<(), AgentError> {
    check_timers()?;
    // Binding to an address needs no lookup, so the first poll registers the socket.
    let bind = pin!(UdpSocket::bind((Ipv4Addr::LOCALHOST, 0).into()));
    let socket = MissingDriver::Io.detect(|| bind.poll(&mut Context::from_waker(Waker::noop())));
    socket.map(drop).map_err(|_| AgentError::NoIo)
}
