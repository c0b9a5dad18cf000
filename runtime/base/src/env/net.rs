//! The part of `tokio::net` that a node uses. Methods behave like tokio's of the same name.

#![expect(missing_docs, reason = "tokio documents these items")]

use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net as os;

use super::{Datagrams, Listener, Stream, simulated};

#[derive(Debug)]
pub enum UdpSocket {
    Os(os::UdpSocket),
    Simulated(Box<dyn Datagrams>),
}

impl UdpSocket {
    pub async fn bind(address: SocketAddr) -> io::Result<Self> {
        match simulated() {
            Some(process) => process.bind(address).map(Self::Simulated),
            None => os::UdpSocket::bind(address).await.map(Self::Os),
        }
    }

    pub fn poll_recv_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self {
            Self::Os(socket) => socket.poll_recv_ready(cx),
            Self::Simulated(socket) => socket.poll_readable(cx).map(Ok),
        }
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Os(socket) => socket.local_addr(),
            Self::Simulated(socket) => Ok(socket.local_addr()),
        }
    }
}

#[derive(Debug)]
pub enum TcpListener {
    Os(os::TcpListener),
    Simulated(Box<dyn Listener>),
}

impl TcpListener {
    pub async fn bind(address: SocketAddr) -> io::Result<Self> {
        match simulated() {
            Some(process) => process.listen(address).map(Self::Simulated),
            None => os::TcpListener::bind(address).await.map(Self::Os),
        }
    }

    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        match self {
            Self::Os(listener) => listener
                .poll_accept(cx)
                .map_ok(|(stream, from)| (TcpStream::Os(stream), from)),
            Self::Simulated(listener) => listener.poll_accept(cx).map(|stream| {
                let from = stream.peer_addr();
                Ok((TcpStream::Simulated(stream), from))
            }),
        }
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Os(listener) => listener.local_addr(),
            Self::Simulated(listener) => Ok(listener.local_addr()),
        }
    }
}

#[derive(Debug)]
pub enum TcpStream {
    Os(os::TcpStream),
    Simulated(Arc<dyn Stream>),
}

pub type ReadHalf = Box<dyn AsyncRead + Send + Unpin>;
pub type WriteHalf = Box<dyn AsyncWrite + Send + Unpin>;

impl TcpStream {
    pub async fn connect(to: SocketAddr) -> io::Result<Self> {
        match simulated() {
            Some(process) => process.connect(to).await.map(Self::Simulated),
            None => os::TcpStream::connect(to).await.map(Self::Os),
        }
    }

    pub fn set_nodelay(&self, is_set: bool) -> io::Result<()> {
        match self {
            Self::Os(stream) => stream.set_nodelay(is_set),
            Self::Simulated(_) => Ok(()),
        }
    }

    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Os(stream) => stream.peer_addr(),
            Self::Simulated(stream) => Ok(stream.peer_addr()),
        }
    }

    pub async fn peek(&self, into: &mut [u8]) -> io::Result<usize> {
        let stream = match self {
            Self::Os(stream) => return stream.peek(into).await,
            Self::Simulated(stream) => stream,
        };
        let mut into = ReadBuf::new(into);
        let mut peek = |bytes: &[u8]| {
            fill(&mut into, bytes);
            0
        };
        poll_fn(|cx| stream.poll_read(cx, &mut peek)).await?;
        Ok(into.filled().len())
    }

    pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        let cx = &mut Context::from_waker(Waker::noop());
        match self {
            Self::Os(stream) => stream.try_write(bytes),
            Self::Simulated(stream) => match stream.poll_write(cx, bytes) {
                Poll::Ready(written) => written,
                Poll::Pending => Err(io::ErrorKind::WouldBlock.into()),
            },
        }
    }

    /// Unlike a real stream, a simulated one stays open until both halves are dropped.
    pub fn into_split(self) -> (ReadHalf, WriteHalf) {
        match self {
            Self::Os(stream) => {
                let (reader, writer) = stream.into_split();
                (Box::new(reader), Box::new(writer))
            }
            Self::Simulated(ref stream) => {
                (Box::new(Self::Simulated(stream.clone())), Box::new(self))
            }
        }
    }
}

/// Copies as many bytes as fit, and returns their number.
fn fill(into: &mut ReadBuf<'_>, bytes: &[u8]) -> usize {
    let length = bytes.len().min(into.remaining());
    into.put_slice(&bytes[..length]);
    length
}

impl AsyncRead for TcpStream {
    #[inline]
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Os(stream) => Pin::new(stream).poll_read(cx, into),
            Self::Simulated(stream) => stream.poll_read(cx, &mut |bytes| fill(into, bytes)),
        }
    }
}

impl AsyncWrite for TcpStream {
    #[inline]
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Os(stream) => Pin::new(stream).poll_write(cx, bytes),
            Self::Simulated(stream) => stream.poll_write(cx, bytes),
        }
    }

    #[inline]
    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Os(stream) => Pin::new(stream).poll_write_vectored(cx, slices),
            Self::Simulated(stream) => {
                let first = slices.iter().find(|slice| !slice.is_empty());
                stream.poll_write(cx, first.map_or(&[], |slice| slice))
            }
        }
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    /// TCP has no buffer to flush.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Os(stream) => Pin::new(stream).poll_shutdown(cx),
            Self::Simulated(stream) => {
                stream.shutdown();
                Poll::Ready(Ok(()))
            }
        }
    }
}
