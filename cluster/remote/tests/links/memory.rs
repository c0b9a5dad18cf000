//! A network in memory, for tests in paused time.

use std::{
    io,
    net::SocketAddr,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex},
    sync::mpsc,
    task::JoinSet,
    time::sleep,
};
use treewarden_membership::swim::NodeId;
use treewarden_remote::{
    Directory, LinkConfig, LinkIdentity, LinkKeys, Links, Location,
    transport::{Arriving, Boxed, Connection, Transport},
};
use treewarden_runtime::System;

use super::support::{Node, World, id};

/// The most that a connection carries in one step, and the size of its buffers.
const CHUNK_BYTES: usize = 64 * 1024;

/// The least time that a step takes.
const LATENCY: Duration = Duration::from_millis(10);

/// The time that a connection takes for 64 KiB, in each direction.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Delays {
    pub(crate) to_acceptor: Duration,
    pub(crate) to_dialer: Duration,
}

#[derive(Clone)]
pub(crate) struct Network {
    world: World,
    delays: Delays,
    /// The size of a connection's send buffer, which accepts more only when it has drained.
    send_buffer_bytes: usize,
    /// The node that can always be reached, and can connect to all.
    relay: Option<NodeId>,
    /// Whether the other nodes can connect to each other.
    is_direct: Arc<AtomicBool>,
    /// Whether `accept` fails, as it does without file descriptors.
    is_exhausted: bool,
    /// Whether the connections carry nothing to their dialers.
    are_replies_stalled: Arc<AtomicBool>,
    /// The listeners, by port.
    listeners: Arc<Mutex<Vec<mpsc::UnboundedSender<Connection>>>>,
    carriers: Arc<Mutex<JoinSet<()>>>,
}

impl Network {
    /// Returns a network on which each step takes 10 ms.
    pub(crate) fn new() -> Self {
        Self::with(Delays {
            to_acceptor: LATENCY,
            to_dialer: LATENCY,
        })
    }

    pub(crate) fn with(delays: Delays) -> Self {
        Self {
            world: World::default(),
            delays,
            send_buffer_bytes: CHUNK_BYTES,
            relay: None,
            is_direct: Arc::new(true.into()),
            is_exhausted: false,
            are_replies_stalled: Arc::default(),
            listeners: Arc::default(),
            carriers: Arc::default(),
        }
    }

    pub(crate) fn through_relay(mut self, name: &str) -> Self {
        self.relay = Some(id(name, 1));
        self.set_direct(false);
        self
    }

    pub(crate) fn with_send_buffer(mut self, bytes: usize) -> Self {
        self.send_buffer_bytes = bytes;
        self
    }

    pub(crate) fn exhausted(mut self) -> Self {
        self.is_exhausted = true;
        self
    }

    /// Allows or refuses new connections to nodes other than the relay.
    pub(crate) fn set_direct(&self, is_direct: bool) {
        self.is_direct.store(is_direct, Ordering::Relaxed);
    }

    /// Permanently stops the bytes that flow to the dialers.
    pub(crate) fn stall_replies(&self) {
        self.are_replies_stalled.store(true, Ordering::Relaxed);
    }

    pub(crate) fn start(&self, name: &str, config: LinkConfig) -> Node {
        self.start_boot(id(name, 1), config)
    }

    pub(crate) fn start_boot(&self, id: NodeId, config: LinkConfig) -> Node {
        let (listener, incoming) = mpsc::unbounded_channel();
        let mut listeners = self.listeners.lock().unwrap();
        let addr = SocketAddr::from(([127, 0, 0, 1], listeners.len() as u16));
        listeners.push(listener);

        self.world.place(&id, Location::At(addr));
        let port = Port {
            network: self.clone(),
            addr,
            incoming: incoming.into(),
        };
        let identity = LinkIdentity {
            id: id.clone(),
            cluster: "test".into(),
            keys: LinkKeys::derive([[1; 32]]),
        };
        Node {
            links: Links::start(port, identity, config, Arc::new(self.clone())).unwrap(),
            system: System::new(id.name.as_str()),
            world: self.world.clone(),
            id,
        }
    }

    /// Starts two nodes with the default configuration.
    pub(crate) fn pair(&self) -> (Node, Node) {
        let start = |name| self.start(name, LinkConfig::default());
        (start("a"), start("b"))
    }

    pub(crate) fn connect(&self, addr: SocketAddr) -> io::Result<Connection> {
        let (near_writer, far_reader) = self.carry(self.delays.to_acceptor, Arc::default());
        let (far_writer, near_reader) =
            self.carry(self.delays.to_dialer, self.are_replies_stalled.clone());
        let connection = |reader, writer| Connection {
            reader: Box::new(reader),
            writer: Box::new(writer),
            identity: None,
            binding: [0; 32],
        };

        let listener = &self.listeners.lock().unwrap()[usize::from(addr.port())];
        let arrived = listener.send(connection(far_reader, far_writer));
        arrived.map_err(|_| io::ErrorKind::ConnectionRefused)?;
        Ok(connection(near_reader, near_writer))
    }

    /// Closes all connections, and loses the bytes in transit.
    pub(crate) fn cut(&self) {
        self.carriers.lock().unwrap().abort_all();
    }

    /// Returns the writing and the reading end of one direction.
    fn carry(&self, delay: Duration, is_stalled: Arc<AtomicBool>) -> (DuplexStream, DuplexStream) {
        let (writer, mut from) = duplex(self.send_buffer_bytes);
        let (mut to, reader) = duplex(CHUNK_BYTES);
        let mut buffer = vec![0; self.send_buffer_bytes];
        self.carriers.lock().unwrap().spawn(async move {
            while let Ok(length @ 1..) = from.read(&mut buffer).await {
                if is_stalled.load(Ordering::Relaxed) {
                    return std::future::pending().await;
                }
                for chunk in buffer[..length].chunks(CHUNK_BYTES) {
                    let share = chunk.len() as f64 / CHUNK_BYTES as f64;
                    sleep(delay.mul_f64(share).max(LATENCY)).await;
                    if to.write_all(chunk).await.is_err() {
                        return;
                    }
                }
            }
        });
        (writer, reader)
    }
}

impl Directory for Network {
    fn locate(&self, node: &NodeId) -> Location {
        self.world.locate(node)
    }

    fn has_relays(&self) -> bool {
        self.relay.is_some()
    }

    fn relays_to(&self, _: &NodeId) -> Vec<NodeId> {
        Vec::from_iter(self.relay.clone())
    }
}

struct Port {
    network: Network,
    addr: SocketAddr,
    incoming: tokio::sync::Mutex<mpsc::UnboundedReceiver<Connection>>,
}

impl std::fmt::Debug for Port {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.addr.fmt(f)
    }
}

impl Transport for Port {
    fn dial(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(async move {
            let network = &self.network;
            let is_at = |relay| network.locate(relay) == Location::At(addr);
            if network.is_direct.load(Ordering::Relaxed) || network.relay.iter().any(is_at) {
                network.connect(addr)
            } else {
                Err(io::ErrorKind::HostUnreachable.into())
            }
        })
    }

    fn dial_for_relay(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(async move { self.network.connect(addr) })
    }

    fn accept(&self) -> Boxed<'_, io::Result<Box<dyn Arriving>>> {
        Box::pin(async {
            if self.network.is_exhausted {
                return Err(io::Error::other("too many open files"));
            }
            let connection = self.incoming.lock().await.recv().await.unwrap();
            Ok(Box::new(Incoming(connection)) as Box<dyn Arriving>)
        })
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.addr)
    }
}

struct Incoming(Connection);

impl Arriving for Incoming {
    fn establish(self: Box<Self>) -> Boxed<'static, io::Result<Connection>> {
        Box::pin(async { Ok(self.0) })
    }

    // As under TLS, the dialer receives no reason.
    fn turn_away(self: Box<Self>, _: &[u8]) {}
}

/// Advances the paused time until the frames in transit have arrived.
pub(crate) async fn settle() {
    sleep(Duration::from_secs(1)).await;
}
