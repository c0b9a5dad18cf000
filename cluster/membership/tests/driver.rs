//! Tests of the agent's driver on transports in memory, in virtual time.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::{Mutex, mpsc};
use tokio::time::sleep;
use tracing::Level;
use treewarden_membership::agent::{Agent, AgentConfig, DatagramTransport, Preset, Security, Seed};
use treewarden_membership::datagram::Key;
use treewarden_membership::swim::{DownReason, State};
use treewarden_testkit::LogCapture;

const SECOND: Duration = Duration::from_secs(1);

fn addr(port: u16) -> SocketAddr {
    ([127, 0, 0, 1], port).into()
}

fn config(node: &str, port: u16, seeds: &[u16]) -> AgentConfig {
    let key = Key::from_bytes([1; 32]);
    let mut config = AgentConfig::new("test", node, addr(port), key, Preset::Lan);
    config.security = Security::PlaintextForLoopback;
    config.seeds = seeds.iter().map(|port| Seed::Addr(addr(*port))).collect();
    config
}

/// A transport that delivers all its datagrams to one receiver, whatever their address.
struct Pipe {
    addr: SocketAddr,
    outgoing: mpsc::UnboundedSender<(SocketAddr, Vec<u8>)>,
    incoming: Mutex<mpsc::UnboundedReceiver<(SocketAddr, Vec<u8>)>>,
    arrived: std::sync::Mutex<Option<(SocketAddr, Vec<u8>)>>,
}

impl Pipe {
    /// Creates a transport that delivers to itself.
    fn new(port: u16) -> Self {
        let (outgoing, incoming) = mpsc::unbounded_channel();
        Self {
            addr: addr(port),
            outgoing,
            incoming: Mutex::new(incoming),
            arrived: std::sync::Mutex::default(),
        }
    }
}

impl DatagramTransport for Pipe {
    async fn readable(&self) -> io::Result<()> {
        let Some(datagram) = self.incoming.lock().await.recv().await else {
            return std::future::pending().await;
        };
        *self.arrived.lock().unwrap() = Some(datagram);
        Ok(())
    }

    fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let arrived = self.arrived.lock().unwrap().take();
        let (from, bytes) = arrived.ok_or(io::ErrorKind::WouldBlock)?;
        buffer[..bytes.len()].copy_from_slice(&bytes);
        Ok((bytes.len(), from))
    }

    fn try_send_to(&self, datagram: &[u8], _to: SocketAddr) -> io::Result<usize> {
        let _ = self.outgoing.send((self.addr, datagram.to_vec()));
        Ok(datagram.len())
    }

    fn is_open(&self, _to: SocketAddr) -> bool {
        false
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.addr)
    }
}

/// A transport on which receiving always fails.
struct Broken {
    is_readable: bool,
    attempts: Arc<AtomicUsize>,
}

impl Broken {
    /// The transport stalls after this many attempts, so that a busy loop cannot hang the test.
    const ATTEMPTS_MAX: usize = 1000;
}

impl DatagramTransport for Broken {
    async fn readable(&self) -> io::Result<()> {
        if self.attempts.fetch_add(1, Ordering::Relaxed) >= Self::ATTEMPTS_MAX {
            std::future::pending::<()>().await;
        }
        let outcome = self.is_readable.then_some(());
        outcome.ok_or(io::ErrorKind::BrokenPipe.into())
    }

    fn try_recv_from(&self, _buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        Err(io::ErrorKind::BrokenPipe.into())
    }

    fn try_send_to(&self, datagram: &[u8], _to: SocketAddr) -> io::Result<usize> {
        Ok(datagram.len())
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(addr(1))
    }
}

#[tokio::test(start_paused = true)]
async fn failing_transport_is_retried_with_pauses() {
    for is_readable in [false, true] {
        let attempts = Arc::new(AtomicUsize::new(0));
        let transport = Broken {
            is_readable,
            attempts: attempts.clone(),
        };
        let agent = Agent::start_on(transport, config("a", 1, &[])).unwrap();
        sleep(SECOND).await;
        agent.shutdown().await;
        let attempts = attempts.load(Ordering::Relaxed);
        assert!((2..Broken::ATTEMPTS_MAX).contains(&attempts), "{attempts}");
    }
}

#[tokio::test(start_paused = true)]
async fn own_datagrams_are_not_reported_as_foreign() {
    let warnings = LogCapture::start(Level::WARN);
    let _agent = Agent::start_on(Pipe::new(1), config("echo", 1, &[2, 3])).unwrap();
    sleep(120 * SECOND).await;
    let mut lines = warnings.lines().into_iter().map(|line| line.to_string());
    let line = lines.find(|line| line.contains("echo#")).unwrap();
    assert!(line.contains("the seeds do not respond"), "{line}");
}

#[tokio::test(start_paused = true)]
async fn state_is_down_while_the_leave_lingers() {
    let mut one = Pipe::new(1);
    let mut other = Pipe::new(2);
    std::mem::swap(&mut one.outgoing, &mut other.outgoing);
    let _seed = Agent::start_on(one, config("a", 1, &[])).unwrap();
    let agent = Agent::start_on(other, config("b", 2, &[1])).unwrap();
    sleep(5 * SECOND).await;

    let leave = tokio::time::timeout(SECOND / 2, agent.leave()).await;
    assert!(leave.is_err(), "the leave lingers");
    assert_eq!(agent.state(), State::Down(DownReason::Left));
}
