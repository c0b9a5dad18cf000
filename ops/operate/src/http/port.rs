//! A listening socket that another thread can close, and that still accepts a connection when the
//! process has run out of file descriptors.

use std::{
    io,
    net::SocketAddr,
    sync::Mutex,
    task::{Context, Poll},
};

use tokio::net::{TcpListener, TcpSocket, TcpStream};
use treewarden_base::sync::MutexExt;

/// The kernel drops connection attempts, including those of probes, when a burst exceeds this.
const BACKLOG: u32 = 4096;
/// The number of file descriptors that a port keeps in reserve.
const SPARES: usize = 4;

pub(super) struct Port {
    address: SocketAddr,
    /// `None` once the port is closed.
    open: Mutex<Option<Open>>,
}

struct Open {
    listener: TcpListener,
    /// Unused sockets, which are closed to make room for a connection.
    spares: Vec<TcpSocket>,
}

impl Port {
    /// Binds `address` on the current runtime.
    pub(super) fn bind(address: SocketAddr) -> io::Result<Self> {
        let socket = socket_for(address)?;
        // On Windows, this option would allow binding a port that is in use.
        #[cfg(unix)]
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        let listener = socket.listen(BACKLOG)?;
        let port = Self {
            address: listener.local_addr()?,
            open: Mutex::new(Some(Open {
                listener,
                spares: Vec::new(),
            })),
        };
        port.refill();
        Ok(port)
    }

    pub(super) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Closes the socket. The address can be bound again as soon as this returns.
    pub(super) fn close(&self) {
        self.open.locked().take();
    }

    /// Accepts a connection. A closed port stays pending.
    pub(super) fn poll_accept(
        &self,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let accepted = {
            let mut open = self.open.locked();
            let Some(open) = &mut *open else {
                return Poll::Pending;
            };
            match open.listener.poll_accept(cx) {
                // The usual cause is that the process has no free file descriptor.
                Poll::Ready(Err(_)) if !open.spares.is_empty() => {
                    open.spares.pop();
                    open.listener.poll_accept(cx)
                }
                accepted => accepted,
            }
        };
        self.refill();
        accepted
    }

    /// Takes free file descriptors into the reserve until it is full.
    pub(super) fn refill(&self) {
        if let Some(open) = &mut *self.open.locked() {
            while open.spares.len() < SPARES
                && let Ok(spare) = socket_for(self.address)
            {
                open.spares.push(spare);
            }
        }
    }
}

fn socket_for(address: SocketAddr) -> io::Result<TcpSocket> {
    match address {
        SocketAddr::V4(_) => TcpSocket::new_v4(),
        SocketAddr::V6(_) => TcpSocket::new_v6(),
    }
}
