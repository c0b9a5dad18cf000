//! [`Network`]: the packets between simulated machines.
//!
//! Datagrams can be lost, duplicated and reordered. A stream keeps its order: a loss delays it by a
//! retransmission, and a cut link holds its bytes until the link heals. The machine of a killed
//! process closes its connections and refuses new ones, and a machine without power is silent.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::panic::RefUnwindSafe;
use std::sync::Mutex;
use std::task::Waker;
use std::time::Duration;

use treewarden_base::random::Random;
use treewarden_base::sync::MutexExt;

use super::process::now;

/// Simulated addresses never reach a real socket. They are loopback addresses all the same.
const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 77, 0, 1);
const RETRANSMISSION: Duration = Duration::from_millis(200);
const DATAGRAMS_QUEUED_MAX: usize = 256;

/// Receives each packet that is sent: the operation, the socket and the number of bytes.
type Trace = Box<dyn Fn(&str, u64, u64) + Send + Sync + RefUnwindSafe>;

pub struct Network {
    pub(super) state: Mutex<State>,
    pub(super) trace: Trace,
}

pub(super) struct State {
    random: Random,
    machines: u32,
    /// The last number of a socket. The two ends of a connection differ in the lowest bit.
    numbered: u64,
    unpowered: BTreeSet<IpAddr>,
    cuts: BTreeSet<(IpAddr, IpAddr)>,
    /// The routes that carry only datagrams.
    tcp_cuts: BTreeSet<(IpAddr, IpAddr)>,
    /// The routes on which a firewall refuses connections.
    rejected: BTreeSet<(IpAddr, IpAddr)>,
    /// The longest added delay and the share of lost packets, for each sender.
    impairments: BTreeMap<IpAddr, (Duration, f64)>,
    pub(super) ports: BTreeMap<u64, Port>,
    pub(super) ends: BTreeMap<u64, End>,
    /// The ends that have segments in flight.
    sending: BTreeSet<u64>,
    datagrams: Vec<Datagram>,
}

/// A UDP socket or a TCP listener.
pub(super) struct Port {
    address: SocketAddr,
    is_tcp: bool,
    pub(super) datagrams: VecDeque<Datagram>,
    /// The connections that have not been accepted, with their peers.
    pub(super) backlog: VecDeque<(u64, SocketAddr)>,
    pub(super) waker: Option<Waker>,
}

pub(super) struct Datagram {
    due: Duration,
    pub(super) from: SocketAddr,
    to: SocketAddr,
    pub(super) bytes: Vec<u8>,
}

pub(super) enum Segment {
    Bytes(Vec<u8>),
    End,
    Reset,
}

/// One end of a connection. It exists until both ends are closed.
pub(super) struct End {
    /// The local and the remote machine.
    route: (IpAddr, IpAddr),
    in_flight: VecDeque<(Duration, Segment)>,
    /// The bytes that this end has sent, and the other has not read.
    pub(super) unread: usize,
    pub(super) received: VecDeque<u8>,
    pub(super) has_ended: bool,
    pub(super) is_reset: bool,
    pub(super) is_closed: bool,
    pub(super) reader: Option<Waker>,
    pub(super) writer: Option<Waker>,
}

/// The result of a round's deliveries.
#[non_exhaustive]
pub struct Traffic {
    pub has_listeners: bool,
    pub has_delivered: bool,
    /// The time until the next packet is due.
    pub next_in: Duration,
}

pub(super) fn wake(waker: &mut Option<Waker>) {
    if let Some(waker) = waker.take() {
        waker.wake();
    }
}

impl Network {
    pub fn new(
        seed: u64,
        trace: impl Fn(&str, u64, u64) + Send + Sync + RefUnwindSafe + 'static,
    ) -> Self {
        let state = Mutex::new(State {
            random: Random::new(seed),
            machines: 0,
            numbered: 0,
            unpowered: BTreeSet::new(),
            cuts: BTreeSet::new(),
            tcp_cuts: BTreeSet::new(),
            rejected: BTreeSet::new(),
            impairments: BTreeMap::new(),
            ports: BTreeMap::new(),
            ends: BTreeMap::new(),
            sending: BTreeSet::new(),
            datagrams: Vec::new(),
        });
        let trace = Box::new(trace);
        Self { state, trace }
    }

    pub fn add_machine(&self) -> IpAddr {
        let mut state = self.state.locked();
        state.machines += 1;
        Ipv4Addr::from_bits(FIRST_ADDRESS.to_bits() + state.machines).into()
    }

    pub fn set_cut(&self, from: IpAddr, to: IpAddr, is_cut: bool) {
        let cuts = &mut self.state.locked().cuts;
        if is_cut {
            cuts.insert((from, to));
        } else {
            cuts.remove(&(from, to));
        };
    }

    pub fn set_tcp_cut(&self, from: IpAddr, to: IpAddr, is_cut: bool) {
        let cuts = &mut self.state.locked().tcp_cuts;
        if is_cut {
            cuts.insert((from, to));
        } else {
            cuts.remove(&(from, to));
        };
    }

    pub fn set_rejected(&self, from: IpAddr, to: IpAddr, is_rejected: bool) {
        let mut state = self.state.locked();
        if !is_rejected {
            state.rejected.remove(&(from, to));
            return;
        }

        state.rejected.insert((from, to));
        for end in state
            .ends
            .values_mut()
            .filter(|end| end.route == (from, to))
        {
            end.in_flight.clear();
            end.is_reset = true;
            wake(&mut end.reader);
            wake(&mut end.writer);
        }
    }

    pub fn impair(&self, sender: IpAddr, delay: Duration, loss: f64) {
        self.state
            .locked()
            .impairments
            .insert(sender, (delay, loss));
    }

    /// Call this after the machine's process has been killed, or before one starts.
    pub fn set_powered(&self, machine: IpAddr, is_powered: bool) {
        let mut state = self.state.locked();
        if is_powered {
            state.unpowered.remove(&machine);
            return;
        }
        state.unpowered.insert(machine);
        let ends = state.ends.values_mut().filter(|end| end.route.0 == machine);
        ends.for_each(|end| end.in_flight.clear());
    }

    /// Returns the sockets of all current TCP connections.
    pub fn sockets(&self) -> Vec<u64> {
        self.state.locked().ends.keys().copied().collect()
    }

    /// Resets the connections of these sockets.
    pub fn reset(&self, sockets: &[u64]) {
        let mut state = self.state.locked();
        let ends = state.ends.iter_mut();
        for (_, end) in ends.filter(|(socket, _)| sockets.contains(socket)) {
            end.is_reset = true;
            wake(&mut end.reader);
            wake(&mut end.writer);
        }
    }

    /// Closes the sockets of a machine's process.
    pub fn close_all(&self, machine: IpAddr) {
        let mut state = self.state.locked();
        state.ports.retain(|_, port| port.address.ip() != machine);
        let ends = state.ends.iter().filter(|(_, end)| end.route.0 == machine);
        for id in ends.map(|(id, _)| *id).collect::<Vec<_>>() {
            state.close(id);
        }
    }

    /// Delivers the packets that are due. The result determines the length of the next round.
    pub fn deliver(&self, now: Duration) -> Traffic {
        let mut state = self.state.locked();
        let mut traffic = Traffic {
            has_listeners: !state.ports.is_empty(),
            has_delivered: false,
            next_in: Duration::MAX,
        };
        // Each check also records its result in `traffic`.
        let mut is_due = |due: Duration| {
            if due <= now {
                traffic.has_delivered = true;
            } else {
                traffic.next_in = traffic.next_in.min(due - now);
            }
            due <= now
        };

        // As with UDP, a datagram is dropped if its port is closed or full. Its route was checked
        // when it was sent.
        let is_tcp = false;
        for datagram in std::mem::take(&mut state.datagrams) {
            if !is_due(datagram.due) {
                state.datagrams.push(datagram);
            } else if let Some(port) = state.port_at(datagram.to, is_tcp)
                && port.datagrams.len() < DATAGRAMS_QUEUED_MAX
            {
                port.datagrams.push_back(datagram);
                wake(&mut port.waker);
            }
        }

        // TCP keeps its order and loses nothing: a blocked segment holds up those behind it.
        for id in std::mem::take(&mut state.sending) {
            let is_open = state
                .ends
                .get(&id)
                .is_some_and(|end| state.carries_tcp(end.route));
            while let Some(end) = state
                .ends
                .get_mut(&id)
                .filter(|end| !end.in_flight.is_empty())
            {
                // `is_open` comes first, so that a segment on a cut link does not count as traffic.
                let Some((_, segment)) = end
                    .in_flight
                    .pop_front_if(|(due, _)| is_open && is_due(*due))
                else {
                    state.sending.insert(id);
                    break;
                };
                let other_end = id ^ 1;
                state.receive(other_end, segment);
            }
        }

        traffic
    }
}

impl State {
    fn is_open(&self, route: (IpAddr, IpAddr)) -> bool {
        !self.cuts.contains(&route) && !self.unpowered.contains(&route.1)
    }

    fn carries_tcp(&self, route: (IpAddr, IpAddr)) -> bool {
        self.is_open(route) && !self.tcp_cuts.contains(&route)
    }

    fn port_at(&mut self, address: SocketAddr, is_tcp: bool) -> Option<&mut Port> {
        let mut ports = self.ports.values_mut();
        ports.find(|port| port.is_tcp == is_tcp && port.address == address)
    }

    /// Returns the latency of a packet, and whether it is lost.
    pub(super) fn transmit(&mut self, sender: IpAddr) -> (Duration, bool) {
        let (delay, loss) = self.impairments.get(&sender).copied().unwrap_or_default();
        let millis = self.random.up_to(2 + delay.as_millis() as u64);
        (Duration::from_millis(millis), self.random.chance(loss))
    }

    /// Returns a new even number for a socket, and an address for it on this machine.
    fn next_socket(&mut self, machine: IpAddr) -> (u64, SocketAddr) {
        self.numbered += 2;
        (
            self.numbered,
            (machine, 0x8000 | self.numbered as u16).into(),
        )
    }

    pub(super) fn bind(
        &mut self,
        wanted: SocketAddr,
        is_tcp: bool,
    ) -> io::Result<(u64, SocketAddr)> {
        let (id, any) = self.next_socket(wanted.ip());
        let address = if wanted.port() == 0 { any } else { wanted };
        if self.port_at(address, is_tcp).is_some() {
            return Err(ErrorKind::AddrInUse.into());
        }
        let port = Port {
            address,
            is_tcp,
            datagrams: VecDeque::new(),
            backlog: VecDeque::new(),
            waker: None,
        };
        self.ports.insert(id, port);
        Ok((id, address))
    }

    pub(super) fn send_datagram(&mut self, from: SocketAddr, to: SocketAddr, bytes: &[u8]) {
        // A network that loses datagrams duplicates them as often.
        let (_, is_duplicated) = self.transmit(from.ip());
        for _ in 0..=u8::from(is_duplicated) {
            let (latency, is_lost) = self.transmit(from.ip());
            if !is_lost && self.is_open((from.ip(), to.ip())) {
                let due = now() + latency;
                let bytes = bytes.to_vec();
                self.datagrams.push(Datagram {
                    due,
                    from,
                    to,
                    bytes,
                });
            }
        }
    }

    /// Returns the caller's end of a new connection, or `None` if the machine does not respond.
    pub(super) fn connect(&mut self, from: IpAddr, to: SocketAddr) -> Option<io::Result<u64>> {
        let routes = [(from, to.ip()), (to.ip(), from)];
        if self.rejected.contains(&routes[0]) {
            return Some(Err(ErrorKind::ConnectionRefused.into()));
        }
        if !routes.iter().all(|route| self.carries_tcp(*route)) {
            return None;
        }
        let (id, address) = self.next_socket(from);
        let Some(listener) = self.port_at(to, true) else {
            return Some(Err(ErrorKind::ConnectionRefused.into()));
        };
        listener.backlog.push_back((id ^ 1, address));
        wake(&mut listener.waker);
        let ends = routes.map(|route| End {
            route,
            in_flight: VecDeque::new(),
            unread: 0,
            received: VecDeque::new(),
            has_ended: false,
            is_reset: false,
            is_closed: false,
            reader: None,
            writer: None,
        });
        self.ends.extend([id, id ^ 1].into_iter().zip(ends));
        Some(Ok(id))
    }

    pub(super) fn end(&mut self, id: u64) -> &mut End {
        self.ends
            .get_mut(&id)
            .expect("both ends exist while one is open")
    }

    pub(super) fn send(&mut self, id: u64, segment: Segment) {
        let sender = self.end(id).route.0;
        let (latency, is_lost) = self.transmit(sender);
        let due = now() + latency + RETRANSMISSION * u32::from(is_lost);
        self.end(id).in_flight.push_back((due, segment));
        self.sending.insert(id);
    }

    fn receive(&mut self, id: u64, segment: Segment) {
        let end = self.end(id);
        match segment {
            _ if end.is_closed => return self.send(id, Segment::Reset),
            Segment::Bytes(bytes) => end.received.extend(bytes),
            Segment::End => end.has_ended = true,
            Segment::Reset => end.is_reset = true,
        }
        wake(&mut end.reader);
        wake(&mut end.writer);
    }

    pub(super) fn close(&mut self, id: u64) {
        let Some(end) = self.ends.get_mut(&id).filter(|end| !end.is_closed) else {
            return;
        };
        end.is_closed = true;
        let last = if end.received.is_empty() {
            Segment::End
        } else {
            Segment::Reset
        };
        if self.end(id ^ 1).is_closed {
            self.ends.retain(|other, _| other | 1 != id | 1);
        } else {
            self.send(id, last);
        }
    }
}
