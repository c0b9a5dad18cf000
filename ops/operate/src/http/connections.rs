//! The bounded set of connections of one listener.
//!
//! A new connection is always accepted. If the set is full, the connection that has gone longest
//! without a response is closed, so idle and slow clients cannot block a probe. Received bytes do
//! not count as progress, because a slow client can send them forever.

use std::{
    convert::Infallible,
    future::poll_fn,
    io,
    net::SocketAddr,
    pin::Pin,
    sync::{Arc, Mutex, Weak},
    task::{Context, Poll, ready},
    time::Duration,
};

use axum::{
    extract::{ConnectInfo, FromRequestParts, Request, connect_info::Connected},
    http::request::Parts,
    serve::{IncomingStream, Listener},
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    time::{Instant, Sleep, sleep},
};
use treewarden_base::sync::MutexExt;

use super::{
    port::Port,
    wire::{Acceptor, Wire},
};
use crate::abort::{Abort, Half};

/// The maximum number of connections per listener.
const CONNECTIONS_MAX: usize = 128;
/// A connection without traffic is closed after this time. Prometheus then reconnects.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// For this long, a connection whose request is being handled is evicted after idle ones.
const REQUEST_GRACE: Duration = Duration::from_secs(5);
/// The delay after `accept` has failed. Connections older than this then make room.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Connections {
    port: Arc<Port>,
    acceptor: Option<Acceptor>,
    slots: Vec<Weak<SlotState>>,
}

/// The state that a connection shares with its listener and its requests.
#[derive(Clone)]
pub(super) struct Slot(Arc<SlotState>);

struct SlotState {
    /// The connection with the earliest time is evicted first.
    used_at: Mutex<Instant>,
    abort: Abort,
    /// Each running action has a clone.
    holds: Arc<()>,
}

impl SlotState {
    fn is_held(&self) -> bool {
        Arc::strong_count(&self.holds) > 1
    }
}

/// An extractor for the connection of a request, unless another server has accepted it.
pub(crate) struct KeepOpen(Option<Slot>);

impl KeepOpen {
    /// Until the result is dropped, the connection does not time out, and is evicted last.
    pub(crate) fn hold(self) -> Option<Arc<()>> {
        self.0.map(|slot| slot.0.holds.clone())
    }
}

impl<S: Sync> FromRequestParts<S> for KeepOpen {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let slot = parts.extensions.get::<ConnectInfo<Slot>>();
        Ok(Self(slot.map(|slot| slot.0.clone())))
    }
}

impl Connections {
    pub(super) fn new(port: Arc<Port>, acceptor: Option<Acceptor>) -> Self {
        Self {
            port,
            acceptor,
            slots: Vec::new(),
        }
    }

    fn live_slots(&mut self) -> Vec<Arc<SlotState>> {
        self.slots.retain(|slot| slot.strong_count() > 0);
        self.slots.iter().filter_map(Weak::upgrade).collect()
    }

    /// Closes the least recently used connections until at most `keep` remain.
    fn evict_down_to(&mut self, keep: usize) {
        let mut slots = self.live_slots();
        slots.sort_by_cached_key(|slot| (slot.is_held(), *slot.used_at.locked()));
        let excess = slots.len().saturating_sub(keep);
        slots.drain(..excess).for_each(|slot| slot.abort.abort());
        self.slots = slots.iter().map(Arc::downgrade).collect();
    }

    /// Closes the connections that have not been used since `since`.
    fn evict_unused(&mut self, since: Instant) {
        for slot in self.live_slots() {
            if *slot.used_at.locked() <= since && !slot.is_held() {
                slot.abort.abort();
            }
        }
    }
}

impl Listener for Connections {
    type Io = Connection;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Connection, SocketAddr) {
        // Lets the previous connection read its request, and an evicted one close its socket.
        tokio::task::yield_now().await;

        let (stream, addr) = loop {
            match poll_fn(|cx| self.port.poll_accept(cx)).await {
                Ok(accepted) => break accepted,
                Err(error) => {
                    tracing::debug!(%error, "failed to accept a connection; closing idle ones");
                    // The usual cause is a lack of file descriptors. The pause gives the open
                    // connections time to show that they are in use, and the others are closed.
                    let failed_at = Instant::now();
                    sleep(ACCEPT_PAUSE).await;
                    self.evict_unused(failed_at);
                    tokio::task::yield_now().await;
                }
            }
        };

        // The eviction comes first, so that it cannot choose the new connection.
        self.evict_down_to(CONNECTIONS_MAX - 1);
        let slot = Arc::new(SlotState {
            used_at: Mutex::new(Instant::now()),
            abort: Abort::default(),
            holds: Arc::default(),
        });
        self.slots.push(Arc::downgrade(&slot));

        let connection = Connection {
            stream: Wire::new(stream, self.acceptor.as_ref()),
            idle: Box::pin(sleep(IDLE_TIMEOUT)),
            slot: Slot(slot),
            // Closing the socket frees a file descriptor, so the port can then refill its spare
            // ones.
            _refill: RefillOnDrop(Arc::downgrade(&self.port)),
        };
        (connection, addr)
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.port.address())
    }
}

impl Connected<IncomingStream<'_, Connections>> for Slot {
    fn connect_info(stream: IncomingStream<'_, Connections>) -> Self {
        stream.io().slot.clone()
    }
}

/// Middleware that protects a connection from eviction while its request is handled.
pub(super) async fn protect(ConnectInfo(slot): ConnectInfo<Slot>, request: Request) -> Request {
    *slot.0.used_at.locked() = Instant::now() + REQUEST_GRACE;
    request
}

pub(super) struct Connection {
    stream: Wire,
    idle: Pin<Box<Sleep>>,
    slot: Slot,
    /// Declared after `stream`, so that the reserve gets the stream's file descriptor.
    _refill: RefillOnDrop,
}

struct RefillOnDrop(Weak<Port>);

impl Drop for RefillOnDrop {
    fn drop(&mut self) {
        if let Some(port) = self.0.upgrade() {
            port.refill();
        }
    }
}

impl Connection {
    fn poll_io<T>(
        &mut self,
        half: Half,
        cx: &mut Context<'_>,
        operation: impl FnOnce(Pin<&mut Wire>, &mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        let stream = Pin::new(&mut self.stream);
        let done = self.slot.0.abort.poll(half, cx, |cx| operation(stream, cx));
        if done.is_ready() {
            self.idle.as_mut().reset(Instant::now() + IDLE_TIMEOUT);
            return done;
        }
        loop {
            ready!(self.idle.as_mut().poll(cx));
            if !self.slot.0.is_held() {
                return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
            }
            self.idle.as_mut().reset(Instant::now() + IDLE_TIMEOUT);
        }
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.poll_io(Half::Read, cx, |stream, cx| stream.poll_read(cx, buf))
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = self.poll_io(Half::Write, cx, |stream, cx| stream.poll_write(cx, buf));
        if written.is_ready() {
            *self.slot.0.used_at.locked() = Instant::now();
        }
        written
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { stream, slot, .. } = &mut *self;
        slot.0
            .abort
            .poll(Half::Write, cx, |cx| Pin::new(stream).poll_flush(cx))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_io(Half::Write, cx, |stream, cx| stream.poll_shutdown(cx))
    }
}
