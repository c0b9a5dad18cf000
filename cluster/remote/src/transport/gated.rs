//! [`GatedLinks`]: links behind a [`Gate`], for fault injection.
//!
//! While this node is cut off from an address, its outgoing links to that address stall without an
//! error. A bandwidth limit pauses the writer, and a delay holds the written bytes in a
//! [`DelayLine`]. Unlike in a real partition, the peer notices when a link is closed during the cut.
//!
//! The links that other nodes open do not pass through the gate, because their source address does
//! not identify the node. Their handshake does, but it is the same through a relay, which a cut must
//! not block. A complete partition therefore needs a cut on both nodes.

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
use treewarden_membership::agent::{Direction, Gate};

use super::{Arriving, Boxed, Connection, Transport, Writer, delay_line::DelayLine};

/// On a slow link, no write takes longer than this.
const WRITE_TIME_MAX: Duration = Duration::from_millis(100);

/// A transport whose outgoing links pass through a gate.
#[derive(Debug)]
#[doc(hidden)]
pub struct GatedLinks<T> {
    inner: T,
    gate: Gate,
}

impl<T> GatedLinks<T> {
    /// Wraps a transport so that its outgoing links pass through this gate.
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
                    has_delay_line: false,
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
struct GatedWriter {
    addr: SocketAddr,
    gate: Gate,
    stream: Writer,
    /// Whether `stream` is a [`DelayLine`]. The line stays after its delay is removed, so that no
    /// write overtakes the bytes in it.
    has_delay_line: bool,
    pause: Pause,
}

/// The wait before the next write on a route with a bandwidth limit.
#[derive(Default)]
struct Pause {
    waits: Option<Pin<Box<Sleep>>>,
    /// Whether the wait has ended.
    is_over: bool,
    /// The transmission time of the previous write.
    busy: Duration,
}

impl Pause {
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if self.is_over {
            return Poll::Ready(());
        }
        let waits = self.waits.get_or_insert_with(|| Box::pin(sleep(self.busy)));
        ready!(waits.as_mut().poll(cx));
        self.waits = None;
        self.is_over = true;
        Poll::Ready(())
    }

    fn written(&mut self, bytes: usize, bytes_per_second: u64) {
        let seconds = bytes as f64 / bytes_per_second.max(1) as f64;
        *self = Self {
            busy: Duration::from_secs_f64(seconds),
            ..Self::default()
        };
    }
}

impl AsyncWrite for GatedWriter {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        let found = ready!(this.gate.poll_open(this.addr, Direction::Out, cx));

        // A line costs a task and a copy, so a link gets one only at its first delayed write.
        if !found.delay.is_zero() && !this.has_delay_line {
            let direct = std::mem::replace(&mut this.stream, Box::new(tokio::io::sink()));
            this.stream = Box::new(DelayLine::start(direct, this.gate.clone(), this.addr));
            this.has_delay_line = true;
        }

        let Some(rate) = found.bytes_per_second else {
            return Pin::new(&mut this.stream).poll_write(cx, bytes);
        };
        ready!(this.pause.poll(cx));
        let most = (rate as f64 * WRITE_TIME_MAX.as_secs_f64()).max(1.0) as usize;
        let piece = &bytes[..bytes.len().min(most)];
        let written = ready!(Pin::new(&mut this.stream).poll_write(cx, piece))?;
        this.pause.written(written, rate);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.gate.poll_open(self.addr, Direction::Out, cx));
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // A shutdown waits only for the bytes in a delay line.
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::net::{IpAddr, Ipv4Addr};

    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt, DuplexStream},
        time::{Instant, timeout},
    };

    use super::*;
    use crate::transport::{BINDING_BYTES, Impairment};

    const ADDR: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 7946);
    const DELAY: Duration = Duration::from_millis(50);

    /// Returns the writing half of a link behind the gate, and the other end.
    async fn link(gate: &Gate) -> (Writer, DuplexStream) {
        let (near, far) = tokio::io::duplex(1 << 20);
        let connection = Connection {
            reader: Box::new(tokio::io::empty()),
            writer: Box::new(near),
            identity: None,
            binding: [0; BINDING_BYTES],
        };
        let links = GatedLinks::new((), gate.clone());
        let gated = links.gated(ADDR, Box::pin(async { Ok(connection) }));
        (gated.await.unwrap().writer, far)
    }

    fn delay_by(gate: &Gate, delay: Duration) {
        let impairment = Impairment {
            delay,
            ..Impairment::default()
        };
        gate.impair(ADDR, Direction::Out, impairment);
    }

    #[tokio::test(start_paused = true)]
    async fn impairment_delays_writes_until_it_is_removed() {
        let gate = Gate::new();
        let (mut link, mut far) = link(&gate).await;
        let begun = Instant::now();
        link.write_all(&[0; 1000]).await.unwrap();
        assert_eq!(begun.elapsed(), Duration::ZERO);
        let slow = Impairment {
            delay: DELAY,
            bytes_per_second: Some(1000),
            ..Impairment::default()
        };
        gate.impair(ADDR, Direction::Out, slow);

        // The last of ten writes of 100 bytes follows nine transmission times of 100 ms.
        link.write_all(&[0; 1000]).await.unwrap();
        far.read_exact(&mut [0; 2000]).await.unwrap();
        assert_eq!(begun.elapsed(), Duration::from_millis(900) + DELAY);

        let waits = tokio::spawn(async move {
            link.write_all(&[0; 100_000]).await.unwrap();
            link.shutdown().await.unwrap();
        });
        sleep(Duration::from_secs(1)).await;
        gate.impair(ADDR, Direction::Out, Impairment::default());
        waits.await.unwrap();
        assert!(begun.elapsed() < Duration::from_secs(4));
        far.read_exact(&mut vec![0; 100_000]).await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn consecutive_writes_are_delayed_only_once() {
        let gate = Gate::new();
        let (mut link, mut far) = link(&gate).await;
        delay_by(&gate, DELAY);

        let begun = Instant::now();
        let sent: Vec<u8> = (0..50).flat_map(|byte| [byte; 9000]).collect();
        for message in sent.chunks(9000) {
            link.write_all(message).await.unwrap();
            link.flush().await.unwrap();
        }
        link.shutdown().await.unwrap();
        drop(link);

        let mut received = Vec::new();
        far.read_to_end(&mut received).await.unwrap();
        assert_eq!(begun.elapsed(), DELAY);
        assert!(received == sent);
    }

    #[tokio::test(start_paused = true)]
    async fn delayed_bytes_wait_for_a_cut_but_not_for_a_removed_delay() {
        let gate = Gate::new();
        let (mut link, mut far) = link(&gate).await;
        delay_by(&gate, Duration::MAX);
        let written = timeout(DELAY, link.write_all(&[1])).await;
        written.unwrap().unwrap();
        assert!(timeout(DELAY, far.read_u8()).await.is_err());

        gate.cut(ADDR);
        delay_by(&gate, Duration::ZERO);
        assert!(timeout(DELAY, far.read_u8()).await.is_err());

        gate.heal(ADDR);
        link.write_all(&[2]).await.unwrap();
        let received = timeout(DELAY, far.read_u16()).await;
        assert_eq!(received.unwrap().unwrap(), 0x0102);
    }

    #[tokio::test(start_paused = true)]
    async fn dropped_link_is_closed_although_it_has_delayed_bytes() {
        let gate = Gate::new();
        let (mut link, mut far) = link(&gate).await;
        delay_by(&gate, Duration::MAX);
        let written = timeout(DELAY, link.write_all(&[1])).await;
        written.unwrap().unwrap();

        drop(link);
        let received = timeout(DELAY, far.read(&mut [0])).await;
        assert_eq!(received.unwrap().unwrap(), 0);
    }
}
