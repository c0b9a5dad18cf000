//! The transport of a connection: plain TCP, or TLS (feature `tls`).
//!
//! The TLS handshake runs on the first read or write, so a slow client does not delay others.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll, ready},
};

use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpStream,
};

#[cfg(feature = "tls")]
pub(super) use super::acceptor::Acceptor;

/// Without the feature `tls`, no acceptor can exist.
#[cfg(not(feature = "tls"))]
#[derive(Clone, Debug)]
pub(super) enum Acceptor {}

pub(super) enum Wire {
    Plain(TcpStream),
    #[cfg(feature = "tls")]
    Handshaking(Box<tokio_rustls::Accept<TcpStream>>),
    #[cfg(feature = "tls")]
    Tls(Box<tokio_rustls::server::TlsStream<TcpStream>>),
    /// The TLS handshake has failed.
    #[cfg(feature = "tls")]
    Failed,
}

/// A plain or encrypted byte stream.
trait Stream: AsyncRead + AsyncWrite + Unpin {}

impl<S: AsyncRead + AsyncWrite + Unpin> Stream for S {}

impl Wire {
    pub(super) fn new(stream: TcpStream, acceptor: Option<&Acceptor>) -> Self {
        match acceptor {
            None => Self::Plain(stream),
            #[cfg(feature = "tls")]
            Some(acceptor) => Self::Handshaking(Box::new(acceptor.accept(stream))),
            #[cfg(not(feature = "tls"))]
            Some(never) => match *never {},
        }
    }

    /// Returns the stream once the TLS handshake, if any, is complete.
    fn poll_stream(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Pin<&mut dyn Stream>>> {
        #[cfg(feature = "tls")]
        if let Self::Handshaking(handshake) = self {
            *self = match ready!(Pin::new(&mut **handshake).poll(cx)) {
                Ok(stream) => Self::Tls(Box::new(stream)),
                Err(error) => {
                    tracing::debug!(%error, "a TLS handshake with the dashboard failed");
                    Self::Failed
                }
            };
        }
        let _ = &cx;
        Poll::Ready(match self {
            Self::Plain(stream) => Ok(Pin::new(stream)),
            #[cfg(feature = "tls")]
            Self::Tls(stream) => Ok(Pin::new(&mut **stream)),
            #[cfg(feature = "tls")]
            Self::Handshaking(_) | Self::Failed => Err(io::ErrorKind::NotConnected.into()),
        })
    }
}

impl AsyncRead for Wire {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let stream = ready!(self.poll_stream(cx))?;
        stream.poll_read(cx, buf)
    }
}

impl AsyncWrite for Wire {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        let stream = ready!(self.poll_stream(cx))?;
        stream.poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let stream = ready!(self.poll_stream(cx))?;
        stream.poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let stream = ready!(self.poll_stream(cx))?;
        stream.poll_shutdown(cx)
    }
}
