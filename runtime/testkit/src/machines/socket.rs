//! The sockets of a simulated process. Those of a killed process do nothing.

use std::fmt;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::env::{Datagrams, Listener, Stream};
use treewarden_base::sync::MutexExt;

use super::network::{Network, Segment, wake};

/// A writer waits while its peer has not read this many bytes.
const WINDOW: usize = 4 << 20;
/// As on Linux, the pause between attempts starts at one second and doubles.
const CONNECT_ATTEMPTS: u32 = 7;

struct Socket {
    network: Arc<Network>,
    id: u64,
    /// The peer's address for a connection, and otherwise the local one.
    address: SocketAddr,
}

impl Socket {
    fn new(network: &Arc<Network>, (id, address): (u64, SocketAddr)) -> Self {
        let network = network.clone();
        Self {
            network,
            id,
            address,
        }
    }
}

pub fn listen(network: &Arc<Network>, at: SocketAddr) -> io::Result<Box<dyn Listener>> {
    let bound = network.state.locked().bind(at, true)?;
    Ok(Box::new(Socket::new(network, bound)))
}

pub fn bind(network: &Arc<Network>, at: SocketAddr) -> io::Result<Box<dyn Datagrams>> {
    let bound = network.state.locked().bind(at, false)?;
    Ok(Box::new(Socket::new(network, bound)))
}

pub async fn connect(
    network: Arc<Network>,
    from: IpAddr,
    to: SocketAddr,
) -> io::Result<Arc<dyn Stream>> {
    for attempt in 0..CONNECT_ATTEMPTS {
        let (latency, is_lost) = network.state.locked().transmit(from);
        sleep(latency + Duration::from_millis(1)).await;
        if !is_lost && let Some(id) = network.state.locked().connect(from, to) {
            return Ok(Arc::new(Socket::new(&network, (id?, to))));
        }
        sleep(Duration::from_secs(1 << attempt)).await;
    }
    Err(ErrorKind::TimedOut.into())
}

impl Listener for Socket {
    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Arc<dyn Stream>> {
        if let Some(port) = self.network.state.locked().ports.get_mut(&self.id) {
            match port.backlog.pop_front() {
                Some(end) => return Poll::Ready(Arc::new(Self::new(&self.network, end))),
                None => port.waker = Some(cx.waker().clone()),
            }
        }
        Poll::Pending
    }

    fn local_addr(&self) -> SocketAddr {
        self.address
    }
}

impl Datagrams for Socket {
    fn poll_readable(&self, cx: &mut Context<'_>) -> Poll<()> {
        if let Some(port) = self.network.state.locked().ports.get_mut(&self.id) {
            if port.datagrams.is_empty() {
                port.waker = Some(cx.waker().clone());
            } else {
                return Poll::Ready(());
            }
        }
        Poll::Pending
    }

    fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let mut state = self.network.state.locked();
        let port = state.ports.get_mut(&self.id).ok_or(ErrorKind::WouldBlock)?;
        let datagram = port.datagrams.pop_front().ok_or(ErrorKind::WouldBlock)?;
        let len = datagram.bytes.len().min(buffer.len());
        buffer[..len].copy_from_slice(&datagram.bytes[..len]);
        Ok((len, datagram.from))
    }

    fn send_to(&self, datagram: &[u8], to: SocketAddr) {
        let Network { state, trace } = &*self.network;
        let mut state = state.locked();
        if state.ports.contains_key(&self.id) {
            trace("datagram from socket", self.id, datagram.len() as u64);
            state.send_datagram(self.address, to, datagram);
        }
    }

    fn local_addr(&self) -> SocketAddr {
        self.address
    }
}

impl Stream for Socket {
    fn poll_read(
        &self,
        cx: &mut Context<'_>,
        consume: &mut dyn FnMut(&[u8]) -> usize,
    ) -> Poll<io::Result<()>> {
        let mut state = self.network.state.locked();
        let end = state
            .ends
            .get_mut(&self.id)
            .ok_or(ErrorKind::NotConnected)?;
        if end.received.is_empty() && !end.has_ended {
            if end.is_reset {
                return Poll::Ready(Err(ErrorKind::ConnectionReset.into()));
            }
            end.reader = Some(cx.waker().clone());
            return Poll::Pending;
        }
        let taken = consume(end.received.as_slices().0);
        end.received.drain(..taken);
        let sender = state.end(self.id ^ 1);
        sender.unread -= taken;
        wake(&mut sender.writer);
        Poll::Ready(Ok(()))
    }

    fn poll_write(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let Network { state, trace } = &*self.network;
        let mut state = state.locked();
        let end = state
            .ends
            .get_mut(&self.id)
            .filter(|end| !end.is_closed && !end.is_reset);
        let end = end.ok_or(ErrorKind::BrokenPipe)?;
        if end.unread == WINDOW {
            end.writer = Some(cx.waker().clone());
            return Poll::Pending;
        }
        let len = bytes.len().min(WINDOW - end.unread);
        end.unread += len;
        trace("write to socket", self.id, len as u64);
        state.send(self.id, Segment::Bytes(bytes[..len].to_vec()));
        Poll::Ready(Ok(len))
    }

    fn shutdown(&self) {
        let mut state = self.network.state.locked();
        if state.ends.get(&self.id).is_some_and(|end| !end.is_closed) {
            state.send(self.id, Segment::End);
        }
    }

    fn peer_addr(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        let mut state = self.network.state.locked();
        match state.ports.remove(&self.id) {
            Some(port) => port.backlog.into_iter().for_each(|(id, _)| state.close(id)),
            None => state.close(self.id),
        }
    }
}

impl fmt::Debug for Socket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Socket").field(&self.address).finish()
    }
}
