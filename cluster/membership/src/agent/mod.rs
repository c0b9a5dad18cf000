//! The membership agent, which runs the [`swim`](crate::swim) state machine on tokio.
//!
//! [`Agent::start`] opens a UDP socket and spawns a task that owns the state machine. The
//! application gets an [`AgentHandle`], with which it reads the members, subscribes to events and
//! sends commands. Reading the members does not wait for the task, and a slow subscriber never
//! delays it.
//!
//! The agent also listens with TCP on the same port, as a fallback when datagrams are lost.
//!
//! The task stops when the member has left, on [`AgentHandle::shutdown`], or when the last handle
//! is dropped. In the last two cases, the other members find this node unreachable, as after a
//! crash.
//!
#![doc = include_str!("../../docs/guide.md")]

mod config;
mod error;
mod gate;
mod handle;
mod lease;
mod log;
mod prepared;
mod refusals;
mod run;
mod seeds;
mod shared_port;
mod socket;
mod solitude;
mod streams;
#[cfg(test)]
mod tests;
mod transport;
mod view;

use std::net::SocketAddr;

use tokio::sync::{broadcast, mpsc};
use treewarden_base::env::net::{TcpListener, UdpSocket};
use treewarden_base::task;

use lease::LeaseDesk;
use prepared::Prepared;
#[doc(hidden)]
pub use socket::{Closable, check_runtime};
use socket::{Sockets, SocketsGuard};
#[doc(hidden)]
pub use streams::Incoming;
use streams::Streams;
#[cfg(any(test, feature = "skewed-clocks"))]
#[doc(hidden)]
pub use treewarden_base::clock::skew;
#[doc(hidden)]
pub use treewarden_base::clock::{Moment, wall_clock};

use crate::swim::{BootUid, canonical};

pub use config::{AgentConfig, Preset, Rejoin, Security};
pub use error::{AgentCallError, AgentError};
pub use gate::Gate;
#[doc(hidden)]
pub use gate::{Direction, GatedDatagrams, Impairment};
pub use handle::{AgentHandle, AgentStats, Events, Notices};
pub use seeds::{ResolveFuture, Resolver, Seed, SeedError, SystemResolver, seeds_from_env};
#[doc(hidden)]
pub use shared_port::SharedPort;
#[doc(hidden)]
pub use transport::DatagramTransport;

/// The capacity of the command queue. Callers wait while it is full.
const COMMANDS_WAITING_MAX: usize = 64;

/// The greatest effective [`AgentConfig::events_waiting_max`].
const EVENTS_WAITING_MAX: usize = 1 << 18;

/// The maximum number of attempts to find a port that is free for both UDP and TCP.
const PORT_ATTEMPTS_MAX: usize = 16;

/// Starts membership agents.
#[derive(Debug)]
pub struct Agent;

impl Agent {
    /// Opens the sockets, and starts joining the cluster in the background. [`Event::Joined`]
    /// reports the first contact with another member.
    ///
    /// # Errors
    ///
    /// See [`AgentError`]. Nothing is left running after an error.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime.
    ///
    /// [`Event::Joined`]: crate::swim::Event::Joined
    pub async fn start(config: AgentConfig) -> Result<AgentHandle, AgentError> {
        check_runtime()?;
        let (socket, listener) = bind(config.bind).await?;
        Self::start_on_socket(socket, None, Incoming::Listener(listener), config)
    }

    /// Starts an agent on an open transport, for example one that injects faults in a test. The
    /// agent does not accept TCP streams.
    ///
    /// # Errors
    ///
    /// See [`AgentError`]. Nothing is left running after an error.
    #[doc(hidden)]
    pub fn start_on<T: DatagramTransport>(
        transport: T,
        config: AgentConfig,
    ) -> Result<AgentHandle, AgentError> {
        Self::start_with(transport, Incoming::None, config)
    }

    /// Like [`start_on`](Self::start_on), but also accepts TCP streams. `listener` must have the
    /// same address as the transport.
    ///
    /// # Errors
    ///
    /// See [`AgentError`]. Nothing is left running after an error.
    #[doc(hidden)]
    pub fn start_on_both<T: DatagramTransport>(
        transport: T,
        listener: tokio::net::TcpListener,
        config: AgentConfig,
    ) -> Result<AgentHandle, AgentError> {
        let listener = TcpListener::Os(listener);
        Self::start_with(transport, Incoming::Listener(listener), config)
    }

    /// Validates the configuration of an agent that would listen at `local`. Nothing is started or
    /// sent.
    ///
    /// # Errors
    ///
    /// Returns the error that the start would return.
    pub fn check(config: AgentConfig, local: SocketAddr) -> Result<(), AgentError> {
        Prepared::new(config, local).map(drop)
    }

    /// Starts an agent on an open transport, with any source of incoming gossip streams.
    #[doc(hidden)]
    pub fn start_with<T: DatagramTransport>(
        transport: T,
        incoming: Incoming,
        config: AgentConfig,
    ) -> Result<AgentHandle, AgentError> {
        Self::spawn(transport, None, incoming, config)
    }

    /// Starts an agent on a UDP socket that it closes as soon as it is dropped or aborted.
    #[doc(hidden)]
    pub fn start_on_socket(
        socket: UdpSocket,
        gate: Option<Gate>,
        incoming: Incoming,
        config: AgentConfig,
    ) -> Result<AgentHandle, AgentError> {
        let socket = Closable::new(socket);
        let owned = Some(socket.clone());
        match gate {
            Some(gate) => Self::spawn(GatedDatagrams::new(socket, gate), owned, incoming, config),
            None => Self::spawn(socket, owned, incoming, config),
        }
    }

    /// Starts the driver task and its helper tasks, and returns the handle.
    ///
    /// `socket` is the UDP socket behind `transport`, which the agent closes when it stops. It is
    /// `None` if the caller has supplied its own transport.
    fn spawn<T: DatagramTransport>(
        transport: T,
        socket: Option<Closable<UdpSocket>>,
        incoming: Incoming,
        config: AgentConfig,
    ) -> Result<AgentHandle, AgentError> {
        socket::check_timers()?;
        let local = transport.local_addr().map_err(|source| AgentError::Bind {
            addr: config.bind,
            source,
        })?;
        let Prepared {
            machine,
            sessions,
            clock,
            advertised,
            solitude,
            rest: config,
        } = Prepared::new(config, local)?;

        // Only the handle gets a strong sender. The helper tasks get weak ones, so that the channel
        // closes when the last handle is dropped.
        let (commands, inbox) = mpsc::channel(COMMANDS_WAITING_MAX);

        // A broadcast channel panics if its capacity is 0, and allocates all of it at once.
        let capacity = config.events_waiting_max.clamp(1, EVENTS_WAITING_MAX);
        let (events, _) = broadcast::channel(capacity);
        let (notices, _) = broadcast::channel(capacity);

        // The state machine already has the fixed addresses. Host names and files can yield other
        // addresses over time, so a task resolves them repeatedly.
        let seeds_to_resolve: Vec<Seed> = config
            .seeds
            .into_iter()
            .filter(|seed| seed.addr().is_none())
            .collect();
        if !seeds_to_resolve.is_empty() {
            task::detach(seeds::look_again_and_again(
                seeds_to_resolve,
                config.resolver,
                config.resolve_interval,
                commands.downgrade(),
            ));
        }
        let streams = Streams::start(incoming, &config.cluster, commands.downgrade());

        // The task and the handles each get a guard that closes the sockets. Dropping the last
        // handle thus frees the port at once, before the task is polled again.
        let sockets = Sockets {
            datagrams: socket,
            streams: streams.listener(),
            closed: Default::default(),
        };
        let conduct = run::Conduct {
            sockets: SocketsGuard(sockets.clone()),
            streams,
            port_checks: refusals::PortChecks::new(commands.downgrade()),
            rejoin: config.rejoin,
            solitude,
            lease: LeaseDesk {
                lease: config.lease,
                timeout: config.lease_timeout,
                commands: commands.downgrade(),
            },
        };

        // The driver holds the only strong senders of events and notices, so that subscriptions end
        // when it stops, even if handles remain.
        let handle = AgentHandle::new(
            commands,
            events.downgrade(),
            notices.downgrade(),
            &machine,
            advertised,
            SocketsGuard(sockets),
        );
        let driver = run::Driver::new(
            transport,
            machine,
            sessions,
            clock,
            (events, notices),
            handle.view(),
            conduct,
        );
        task::detach(driver.run(inbox));
        Ok(handle)
    }
}

/// Binds a UDP socket and a TCP listener to the same port.
async fn bind(addr: SocketAddr) -> Result<(UdpSocket, TcpListener), AgentError> {
    let addr = canonical(addr);
    let attempts_max = if addr.port() == 0 {
        PORT_ATTEMPTS_MAX
    } else {
        1
    };
    let mut attempt = 1;
    loop {
        let from_bind = |source| AgentError::from_bind(addr, source);
        let socket = UdpSocket::bind(addr).await.map_err(from_bind)?;
        let both = socket.local_addr().map_err(from_bind)?;
        match TcpListener::bind(both).await {
            Ok(listener) => return Ok((socket, listener)),
            Err(error)
                if error.kind() == std::io::ErrorKind::AddrInUse && attempt < attempts_max =>
            {
                attempt += 1;
            }
            Err(source) => return Err(from_bind(source)),
        }
    }
}

/// Returns a boot that is greater than `before` and, by the wall clock, than all earlier boots.
///
/// The upper bits are microseconds, which suffice until the year 2112, and order even processes
/// that start in quick succession. The lower twelve bits are random. If the clock of an earlier
/// process was ahead, this process learns that from other members, and switches to a greater boot.
fn fresh_boot(before: BootUid) -> Result<BootUid, AgentError> {
    let by_clock = (wall_clock().as_micros() as u64) << 12 | random_u64()? >> 52;
    Ok(BootUid(by_clock.max(before.0.saturating_add(1))))
}

fn random_u64() -> Result<u64, AgentError> {
    let random = treewarden_base::env::seeded().map_or_else(getrandom::u64, Ok);
    random.map_err(|_| AgentError::Randomness)
}

/// Fills a nonce with random bytes.
///
/// The operating system's generator worked at startup, and does not fail later on any supported
/// system. If it does fail, continuing would put the key at risk, so the task panics.
fn fill_random(bytes: &mut [u8]) {
    getrandom::fill(bytes).expect("the system's random number generator worked at startup");
}
