//! [`Gate`], which injects network partitions and delays for failure drills.
//!
//! A node with a gate drops every datagram to and from an address that is cut. Its links
//! (`treewarden_remote`) to that address stall. To simulate a partition between two nodes, cut each
//! from the other. An [`Impairment`] cuts or slows a single direction.

use std::{
    collections::{BTreeMap, BTreeSet},
    future::Future,
    io,
    net::SocketAddr,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    task::{Context, Poll, Waker},
    time::Duration,
};

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::DatagramTransport;

/// The maximum number of delayed datagrams in flight. Further ones are dropped, as on a network.
const DELAYED_MAX: usize = 4096;

/// A fault injector that cuts or slows a node's traffic with selected addresses.
///
/// Clones share their state. An open gate costs one atomic load for each datagram and each read.
#[derive(Clone, Debug, Default)]
pub struct Gate(Arc<Shared>);

/// A direction of traffic, from the perspective of the node that has the gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Direction {
    /// Incoming traffic.
    In,
    /// Outgoing traffic.
    Out,
}

/// A network fault in one direction. The default has no effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Impairment {
    /// Whether the traffic is blocked, as by [`Gate::cut`].
    pub is_cut: bool,
    /// The delay that is added to outgoing traffic.
    pub delay: Duration,
    /// The bandwidth limit for outgoing traffic on links.
    pub bytes_per_second: Option<u64>,
}

impl Impairment {
    /// Returns whether traffic is delayed or its bandwidth is limited.
    #[doc(hidden)]
    #[must_use]
    pub fn is_slow(&self) -> bool {
        !self.delay.is_zero() || self.bytes_per_second.is_some()
    }
}

#[derive(Debug, Default)]
struct Shared {
    /// Whether any cut or impairment is set.
    is_in_use: AtomicBool,
    state: Mutex<State>,
    /// The number of delayed datagrams in flight.
    delayed: AtomicUsize,
}

#[derive(Debug, Default)]
struct State {
    cut: BTreeSet<SocketAddr>,
    impaired: BTreeMap<(SocketAddr, Direction), Impairment>,
    /// The tasks to wake when the state changes.
    waiting: Vec<Waker>,
}

impl State {
    fn impairment(&self, addr: SocketAddr, direction: Direction) -> Impairment {
        let mut found = self
            .impaired
            .get(&(addr, direction))
            .copied()
            .unwrap_or_default();
        found.is_cut |= self.cut.contains(&addr);
        found
    }

    fn wait(&mut self, waker: &Waker) {
        if !self.waiting.iter().any(|other| other.will_wake(waker)) {
            self.waiting.push(waker.clone());
        }
    }
}

impl Gate {
    /// Creates a gate that lets all traffic pass.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Drops the datagrams to and from the node that listens at `addr`, and stalls the links that
    /// this node opens to it. To separate two nodes completely, cut on both.
    pub fn cut(&self, addr: SocketAddr) {
        self.change(|state| {
            state.cut.insert(addr);
        });
    }

    /// Lets traffic with `addr` pass again. Link data that was held back is delivered.
    pub fn heal(&self, addr: SocketAddr) {
        self.change(|state| {
            state.cut.remove(&addr);
        });
    }

    /// Heals all cuts. [Impairments](Self::impair) stay in effect.
    pub fn heal_all(&self) {
        self.change(|state| state.cut.clear());
    }

    /// Returns whether traffic with `addr` is blocked in at least one direction.
    #[must_use]
    pub fn is_cut(&self, addr: SocketAddr) -> bool {
        [Direction::In, Direction::Out]
            .iter()
            .any(|direction| self.impairment(addr, *direction).is_cut)
    }

    /// Sets the impairment of one direction of traffic with the node that listens at `addr`,
    /// replacing the previous one. The default impairment removes it. A [cut](Self::cut) is
    /// independent, and lasts until it is healed.
    #[doc(hidden)]
    pub fn impair(&self, addr: SocketAddr, direction: Direction, impairment: Impairment) {
        self.change(|state| {
            state.impaired.remove(&(addr, direction));
            if impairment != Impairment::default() {
                state.impaired.insert((addr, direction), impairment);
            }
        });
    }

    /// Returns the current impairment of traffic with `addr`.
    #[must_use]
    #[doc(hidden)]
    pub fn impairment(&self, addr: SocketAddr, direction: Direction) -> Impairment {
        if self.0.is_in_use.load(Ordering::Acquire) {
            self.0.state.locked().impairment(addr, direction)
        } else {
            Impairment::default()
        }
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.0.state.locked();
        change(&mut state);
        let is_in_use = !state.cut.is_empty() || !state.impaired.is_empty();
        self.0.is_in_use.store(is_in_use, Ordering::Release);
        let waiting = std::mem::take(&mut state.waiting);
        drop(state);
        waiting.into_iter().for_each(Waker::wake);
    }

    /// Returns the impairment of traffic with `addr` in this direction, or `Pending` while it is
    /// cut. If the traffic is cut or slowed, the caller is woken at the next change.
    #[doc(hidden)]
    pub fn poll_open(
        &self,
        addr: SocketAddr,
        direction: Direction,
        cx: &mut Context<'_>,
    ) -> Poll<Impairment> {
        if !self.0.is_in_use.load(Ordering::Acquire) {
            return Poll::Ready(Impairment::default());
        }
        let mut state = self.0.state.locked();
        let found = state.impairment(addr, direction);
        if found.is_cut || found.is_slow() {
            state.wait(cx.waker());
        }
        if found.is_cut {
            Poll::Pending
        } else {
            Poll::Ready(found)
        }
    }
}

/// A datagram transport whose traffic passes through a gate.
#[doc(hidden)]
#[derive(Debug)]
pub struct GatedDatagrams<T> {
    inner: Arc<T>,
    gate: Gate,
}

impl<T> GatedDatagrams<T> {
    /// Wraps a transport so that its datagrams pass through `gate`.
    pub fn new(inner: T, gate: Gate) -> Self {
        let inner = Arc::new(inner);
        Self { inner, gate }
    }
}

impl<T: DatagramTransport> GatedDatagrams<T> {
    /// Sends the datagram after `delay`, or drops it if too many are already delayed.
    fn send_later(&self, datagram: &[u8], to: SocketAddr, delay: Duration) {
        let inner = self.inner.clone();
        let shared = self.gate.0.clone();
        let Ok(runtime) = Handle::try_current() else {
            return;
        };
        if shared.delayed.fetch_add(1, Ordering::Relaxed) >= DELAYED_MAX {
            shared.delayed.fetch_sub(1, Ordering::Relaxed);
            return;
        }
        let datagram = datagram.to_vec();
        task::detach_on(&runtime, async move {
            tokio::time::sleep(delay).await;
            shared.delayed.fetch_sub(1, Ordering::Relaxed);
            // Losses are not reported, as on a real network.
            let _ = inner.try_send_to(&datagram, to);
        });
    }
}

impl<T: DatagramTransport> DatagramTransport for GatedDatagrams<T> {
    fn readable(&self) -> impl Future<Output = io::Result<()>> + Send {
        self.inner.readable()
    }

    fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        loop {
            let (length, from) = self.inner.try_recv_from(buffer)?;
            if !self.gate.impairment(from, Direction::In).is_cut {
                return Ok((length, from));
            }
        }
    }

    fn try_send_to(&self, datagram: &[u8], to: SocketAddr) -> io::Result<usize> {
        let found = self.gate.impairment(to, Direction::Out);
        if !found.is_cut && found.delay.is_zero() {
            return self.inner.try_send_to(datagram, to);
        }
        if !found.is_cut {
            self.send_later(datagram, to, found.delay);
        }
        // Losses are not reported, as on a real network.
        Ok(datagram.len())
    }

    fn is_open(&self, to: SocketAddr) -> bool {
        !self.gate.is_cut(to)
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.inner.local_addr()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDR: SocketAddr = SocketAddr::V4(std::net::SocketAddrV4::new(
        std::net::Ipv4Addr::LOCALHOST,
        7946,
    ));

    /// A transport that records the datagrams that are sent.
    #[derive(Debug, Default)]
    struct Sent(Mutex<Vec<Vec<u8>>>);

    impl DatagramTransport for Sent {
        async fn readable(&self) -> io::Result<()> {
            Ok(())
        }

        fn try_recv_from(&self, _: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
            match self.0.locked().pop() {
                Some(datagram) => Ok((datagram.len(), ADDR)),
                None => Err(io::ErrorKind::WouldBlock.into()),
            }
        }

        fn try_send_to(&self, datagram: &[u8], _: SocketAddr) -> io::Result<usize> {
            self.0.locked().push(datagram.to_vec());
            Ok(datagram.len())
        }

        fn local_addr(&self) -> io::Result<SocketAddr> {
            Ok(ADDR)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn impairment_affects_one_direction_until_it_is_removed() {
        let gate = Gate::new();
        let datagrams = GatedDatagrams::new(Sent::default(), gate.clone());
        let sent = || datagrams.inner.0.locked().len();
        let cut = Impairment {
            is_cut: true,
            ..Impairment::default()
        };
        gate.impair(ADDR, Direction::Out, cut);
        datagrams.try_send_to(b"x", ADDR).unwrap();
        assert_eq!((sent(), gate.is_cut(ADDR)), (0, true));
        datagrams.inner.0.locked().push(b"y".to_vec());
        assert_eq!(datagrams.try_recv_from(&mut []).unwrap().0, 1, "it hears");

        let slow = Impairment {
            delay: Duration::from_secs(2),
            ..Impairment::default()
        };
        gate.impair(ADDR, Direction::Out, slow);
        datagrams.try_send_to(b"x", ADDR).unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(sent(), 0);
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(sent(), 1);
        gate.impair(ADDR, Direction::Out, Impairment::default());
        datagrams.try_send_to(b"x", ADDR).unwrap();
        assert_eq!(sent(), 2);
        assert!(!gate.0.is_in_use.load(Ordering::Relaxed));
    }
}
