//! The trait through which the agent sends and receives datagrams.

use std::future::Future;
use std::io;
use std::net::SocketAddr;

use tokio::net::UdpSocket;

use crate::swim::{canonical, for_ipv6_socket};

/// A non-blocking datagram socket.
///
/// The agent passes IPv4 addresses in their IPv4 form, even to a dual-stack IPv6 socket. A
/// transport that wraps a [`UdpSocket`] should call the socket's own implementation of this trait,
/// which converts them.
pub trait DatagramTransport: Send + Sync + 'static {
    /// Waits until a datagram may be available. It must be cancel safe.
    fn readable(&self) -> impl Future<Output = io::Result<()>> + Send;

    /// Receives a datagram. One that exceeds the buffer is truncated, and later rejected as
    /// invalid.
    ///
    /// # Errors
    ///
    /// Returns [`io::ErrorKind::WouldBlock`] if no datagram is available.
    fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)>;

    /// Sends a datagram without waiting.
    ///
    /// # Errors
    ///
    /// Returns the reason why the datagram was dropped.
    fn try_send_to(&self, datagram: &[u8], to: SocketAddr) -> io::Result<usize>;

    /// Returns whether the agent may open a stream to this address. A fault injector returns
    /// `false` while the address is cut off.
    fn is_open(&self, _to: SocketAddr) -> bool {
        true
    }

    /// Returns the address at which the transport receives datagrams.
    ///
    /// # Errors
    ///
    /// Returns an error if the address is unknown.
    fn local_addr(&self) -> io::Result<SocketAddr>;
}

impl DatagramTransport for UdpSocket {
    async fn readable(&self) -> io::Result<()> {
        UdpSocket::readable(self).await
    }

    fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let (length, from) = UdpSocket::try_recv_from(self, buffer)?;
        Ok((length, canonical(from)))
    }

    fn try_send_to(&self, datagram: &[u8], to: SocketAddr) -> io::Result<usize> {
        let sent = UdpSocket::try_send_to(self, datagram, to);
        let is_refused = |error: &io::Error| error.kind() != io::ErrorKind::WouldBlock;
        // Linux accepts an IPv4 destination on an IPv6 socket, but other systems do not.
        let is_form_wrong = to.is_ipv4()
            && sent.as_ref().is_err_and(is_refused)
            && UdpSocket::local_addr(self)?.is_ipv6();
        if is_form_wrong {
            UdpSocket::try_send_to(self, datagram, for_ipv6_socket(to))
        } else {
            sent
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        UdpSocket::local_addr(self)
    }
}
