//! A network in memory, for tests in paused time.

use std::{
    io,
    net::SocketAddr,
    sync::{Arc, Mutex},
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
    /// If it is set, nodes can connect only to this node, which can connect to all.
    relay: Option<NodeId>,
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
            relay: None,
            listeners: Arc::default(),
            carriers: Arc::default(),
        }
    }

    pub(crate) fn through_relay(mut self, name: &str) -> Self {
        self.relay = Some(id(name, 1));
        self
    }

    pub(crate) fn start(&self, name: &str, config: LinkConfig) -> Node {
        let (listener, incoming) = mpsc::unbounded_channel();
        let mut listeners = self.listeners.lock().unwrap();
        let addr = SocketAddr::from(([127, 0, 0, 1], listeners.len() as u16));
        listeners.push(listener);

        let id = id(name, 1);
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
            system: System::new(name),
            world: self.world.clone(),
            id,
        }
    }

    pub(crate) fn connect(&self, addr: SocketAddr) -> io::Result<Connection> {
        let (near_writer, far_reader) = self.carry(self.delays.to_acceptor);
        let (far_writer, near_reader) = self.carry(self.delays.to_dialer);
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
    fn carry(&self, delay: Duration) -> (DuplexStream, DuplexStream) {
        let (writer, mut from) = duplex(CHUNK_BYTES);
        let (mut to, reader) = duplex(CHUNK_BYTES);
        self.carriers.lock().unwrap().spawn(async move {
            let mut chunk = vec![0; CHUNK_BYTES];
            while let Ok(length @ 1..) = from.read(&mut chunk).await {
                let share = length as f64 / CHUNK_BYTES as f64;
                sleep(delay.mul_f64(share).max(LATENCY)).await;
                if to.write_all(&chunk[..length]).await.is_err() {
                    break;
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
            match &self.network.relay {
                Some(relay) if self.network.locate(relay) != Location::At(addr) => {
                    Err(io::ErrorKind::HostUnreachable.into())
                }
                _ => self.network.connect(addr),
            }
        })
    }

    fn dial_for_relay(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(async move { self.network.connect(addr) })
    }

    fn accept(&self) -> Boxed<'_, io::Result<Box<dyn Arriving>>> {
        Box::pin(async {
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
