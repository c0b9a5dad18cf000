//! [`GatedLinks`]: links behind a [`Gate`], for fault injection.
//!
//! While this node is cut off from an address, its outgoing links to that address stall without an
//! error. If the route is slow, each write is delayed. Unlike in a real partition, the peer notices
//! when a link is closed during the cut.

use std::{
    future::poll_fn,
    io,
    net::SocketAddr,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    time::{Sleep, sleep},
};
use treewarden_membership::agent::{Direction, Gate, Impairment};

use super::{Arriving, Boxed, Connection, Transport};

/// On a slow link, no write takes longer than this.
const WRITE_TIME_MAX: Duration = Duration::from_millis(100);

/// A transport whose links pass through a gate.
#[derive(Debug)]
#[doc(hidden)]
pub struct GatedLinks<T> {
    inner: T,
    gate: Gate,
}

impl<T> GatedLinks<T> {
    /// Wraps a transport so that its links pass through this gate.
    pub fn new(inner: T, gate: Gate) -> Self {
        Self { inner, gate }
    }

    /// Delays `dialing` until the gate is open for `addr`, and puts both halves of the connection
    /// behind the gate.
    fn gated<'t>(
        &self,
        addr: SocketAddr,
        dialing: Boxed<'t, io::Result<Connection>>,
    ) -> Boxed<'t, io::Result<Connection>> {
        let gate = self.gate.clone();
        Box::pin(async move {
            // A real TCP handshake needs both directions, so a cut in either one stalls the dial.
            for direction in [Direction::In, Direction::Out] {
                poll_fn(|cx| gate.poll_open(addr, direction, cx)).await;
            }

            let Connection {
                reader,
                writer,
                identity,
                binding,
            } = dialing.await?;
            Ok(Connection {
                reader: Box::new(GatedReader {
                    addr,
                    gate: gate.clone(),
                    stream: reader,
                }),
                writer: Box::new(GatedWriter {
                    addr,
                    gate,
                    stream: writer,
                    pause: Pause::default(),
                }),
                identity,
                binding,
            })
        })
    }
}

impl<T: Transport> Transport for GatedLinks<T> {
    fn dial(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        self.gated(addr, self.inner.dial(addr))
    }

    fn dial_for_relay(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        self.gated(addr, self.inner.dial_for_relay(addr))
    }

    fn dial_through(&self, tunnel: Connection) -> Boxed<'_, io::Result<Connection>> {
        self.inner.dial_through(tunnel)
    }

    fn accept(&self) -> Boxed<'_, io::Result<Box<dyn Arriving>>> {
        self.inner.accept()
    }

    fn close(&self) {
        self.inner.close();
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.inner.local_addr()
    }
}

/// The reading half of a gated link.
struct GatedReader<S> {
    addr: SocketAddr,
    gate: Gate,
    stream: S,
}

impl<S: AsyncRead + Unpin> AsyncRead for GatedReader<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.gate.poll_open(self.addr, Direction::In, cx));
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

/// The writing half of a gated link.
struct GatedWriter<S> {
    addr: SocketAddr,
    gate: Gate,
    stream: S,
    pause: Pause,
}

/// The delay before the next write on a slow route.
#[derive(Default)]
struct Pause {
    waits: Option<Pin<Box<Sleep>>>,
    /// Whether the delay has elapsed.
    is_over: bool,
    /// The transmission time of the previous write.
    busy: Duration,
}

impl Pause {
    fn poll(&mut self, impairment: Impairment, cx: &mut Context<'_>) -> Poll<()> {
        if self.is_over {
            return Poll::Ready(());
        }
        let time = impairment.delay + self.busy;
        let waits = self.waits.get_or_insert_with(|| Box::pin(sleep(time)));
        ready!(waits.as_mut().poll(cx));
        self.waits = None;
        self.is_over = true;
        Poll::Ready(())
    }

    fn written(&mut self, bytes: usize, impairment: Impairment) {
        let time = impairment.bytes_per_second.map(|rate| {
            let seconds = bytes as f64 / rate.max(1) as f64;
            Duration::from_secs_f64(seconds)
        });
        *self = Self {
            busy: time.unwrap_or_default(),
            ..Self::default()
        };
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for GatedWriter<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        let found = ready!(this.gate.poll_open(this.addr, Direction::Out, cx));
        if !found.is_slow() {
            return Pin::new(&mut this.stream).poll_write(cx, bytes);
        }
        ready!(this.pause.poll(found, cx));
        let most = found.bytes_per_second.map_or(usize::MAX, |rate| {
            (rate as f64 * WRITE_TIME_MAX.as_secs_f64()).max(1.0) as usize
        });
        let piece = &bytes[..bytes.len().min(most)];
        let written = ready!(Pin::new(&mut this.stream).poll_write(cx, piece))?;
        this.pause.written(written, found);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.gate.poll_open(self.addr, Direction::Out, cx));
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // The gate does not delay a shutdown.
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        time::Instant,
    };

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn impairment_delays_writes_until_it_is_removed() {
        let addr = SocketAddr::from(([127, 0, 0, 1], 7946));
        let gate = Gate::new();
        let (near, mut far) = tokio::io::duplex(1 << 20);
        let mut link = GatedWriter {
            addr,
            gate: gate.clone(),
            stream: near,
            pause: Pause::default(),
        };
        let begun = Instant::now();
        link.write_all(&[0; 1000]).await.unwrap();
        assert_eq!(begun.elapsed(), Duration::ZERO);
        let slow = Impairment {
            delay: Duration::from_millis(50),
            bytes_per_second: Some(1000),
            ..Impairment::default()
        };
        gate.impair(addr, Direction::Out, slow);
        // Ten writes of 100 bytes, each with 100 ms of transmission time and 50 ms of delay.
        link.write_all(&[0; 1000]).await.unwrap();
        let took = begun.elapsed().as_millis();
        assert!((1350..=1500).contains(&took), "{took} ms");
        let waits = tokio::spawn(async move {
            link.write_all(&[0; 100_000]).await.unwrap();
        });
        tokio::time::sleep(Duration::from_secs(1)).await;
        gate.impair(addr, Direction::Out, Impairment::default());
        waits.await.unwrap();
        assert!(begun.elapsed() < Duration::from_secs(4));
        let mut all = vec![0; 102_000];
        far.read_exact(&mut all).await.unwrap();
    }
}
