//! [`DelayLine`]: the latency that a [`Gate`] adds to a link.
//!
//! As on a long route, a write returns at once and its bytes arrive later. A writer that waited
//! instead would pay the delay for each write, which would also limit its bandwidth.

use std::{
    future::poll_fn,
    io,
    net::SocketAddr,
    pin::{Pin, pin},
    task::{Context, Poll, ready},
};

use tokio::{
    io::{AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, copy, duplex},
    sync::mpsc,
    time::{Instant, sleep_until},
};
use treewarden_base::{
    duration::capped,
    task::{self, Task},
};
use treewarden_membership::agent::{Direction, Gate};

use super::Writer;

/// The most bytes in transit, like the send buffer of a socket. Further writes wait.
const IN_TRANSIT_BYTES_MAX: usize = 4 * 1024 * 1024;

/// A writer whose bytes reach a stream after the gate's current delay.
///
/// A shutdown waits for the bytes in transit, and a drop discards them.
pub(super) struct DelayLine {
    in_transit: DuplexStream,
    /// It is `None` after a shutdown.
    writes: Option<mpsc::UnboundedSender<Written>>,
    /// It is `None` once its result was returned.
    carrier: Option<Task<io::Result<()>>>,
}

/// One write, whose bytes are in transit.
struct Written {
    at: Instant,
    bytes: u64,
}

impl DelayLine {
    /// Starts the task that writes to `stream`, which leads to `addr`.
    pub(super) fn start(mut stream: Writer, gate: Gate, addr: SocketAddr) -> Self {
        let (in_transit, mut arriving) = duplex(IN_TRANSIT_BYTES_MAX);
        let (writes, mut pending) = mpsc::unbounded_channel::<Written>();

        // After an error, `arriving` is dropped, so the next write fails.
        let carrier = task::spawn(async move {
            while let Some(written) = pending.recv().await {
                until_due(&gate, addr, written.at).await;
                copy(&mut (&mut arriving).take(written.bytes), &mut stream).await?;
            }
            stream.shutdown().await
        });
        Self {
            in_transit,
            writes: Some(writes),
            carrier: Some(carrier),
        }
    }
}

/// Waits until the delay of a write has passed and the route is not cut. A change of the delay also
/// applies to the bytes in transit, so that they do not outlast a removed impairment.
async fn until_due(gate: &Gate, addr: SocketAddr, written_at: Instant) {
    let mut timer = pin!(sleep_until(written_at));
    poll_fn(|cx| {
        let delay = ready!(gate.poll_open(addr, Direction::Out, cx)).delay;
        if written_at.elapsed() >= delay {
            return Poll::Ready(());
        }
        timer.as_mut().reset(written_at + capped(delay));
        timer.as_mut().poll(cx)
    })
    .await;
}

impl AsyncWrite for DelayLine {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        let writes = this.writes.as_ref().ok_or(io::ErrorKind::BrokenPipe)?;
        let accepted = ready!(Pin::new(&mut this.in_transit).poll_write(cx, bytes))?;
        let written = Written {
            at: Instant::now(),
            bytes: accepted as u64,
        };
        let sent = writes.send(written);
        sent.map_err(|_| io::ErrorKind::BrokenPipe)?;
        Poll::Ready(Ok(accepted))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        // The carrier flushes each write when it is due.
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.writes = None;
        let Some(carrier) = &mut self.carrier else {
            return Poll::Ready(Ok(()));
        };
        let ended = ready!(Pin::new(carrier).poll(cx));
        self.carrier = None;
        Poll::Ready(ended?)
    }
}

impl Drop for DelayLine {
    fn drop(&mut self) {
        if let Some(carrier) = &self.carrier {
            carrier.abort();
        }
    }
}
