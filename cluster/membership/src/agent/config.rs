//! The configuration of an agent, and its presets.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::seeds::{Resolver, Seed, SystemResolver};
use crate::datagram::{Key, Keyring};
use crate::partition::{KeepMajority, Lease, PartitionPolicy};
use crate::swim::{Config, Metadata};

/// The type of network that the membership timing is tuned for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Preset {
    /// Processes on one machine.
    Local,
    /// Machines in one data center.
    Lan,
    /// Data centers that are connected over long distances.
    Wan,
}

impl Preset {
    /// Returns the membership configuration of this preset.
    pub fn membership(self) -> Config {
        match self {
            Self::Local => Config::local(),
            Self::Lan => Config::lan(),
            Self::Wan => Config::wan(),
        }
    }

    /// Returns how long the default policy waits for a view of up to ten members to be stable. See
    /// [`StabilityWindow`](crate::partition::StabilityWindow).
    pub fn stable_after(self) -> Duration {
        match self {
            Self::Local => Duration::from_secs(1),
            Self::Lan => Duration::from_secs(5),
            Self::Wan => Duration::from_secs(20),
        }
    }
}

/// The protection of gossip datagrams.
#[derive(Clone, Debug)]
pub enum Security {
    /// Datagrams are encrypted and authenticated with the cluster's keys.
    Keyring(Keyring),
    /// Datagrams are not protected, so any sender can forge them. Use this only on loopback or on a
    /// network that is secured by other means.
    PlaintextForLoopback,
}

/// What a node does after a partition policy has declared it down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rejoin {
    /// Rejoin under a new boot as soon as the surviving part of the cluster is reachable.
    Automatically,
    /// Stay down. The application is expected to exit.
    Never,
}

/// The configuration of an [`Agent`](super::Agent).
#[derive(Debug)]
#[non_exhaustive]
pub struct AgentConfig {
    /// The name of the cluster. Datagrams of other clusters are rejected.
    pub cluster: String,
    /// The name of this node. It must be unique in the cluster, and have 1 to 64 bytes.
    pub node: String,
    /// The address of the UDP socket. Port 0 selects a free port.
    pub bind: SocketAddr,
    /// The address at which other nodes reach this node. The default is the bound address. Port 0
    /// means the bound port.
    pub advertise: Option<SocketAddr>,
    /// The addresses at which to find the cluster.
    pub seeds: Vec<Seed>,
    /// Whether the cluster needs a quorum of these seeds. Not part of the public API.
    #[doc(hidden)]
    pub counts_seeds: bool,
    /// How often seed names are resolved and seed files are read. The minimum is 100 milliseconds.
    pub resolve_interval: Duration,
    /// The resolver for seed names. The default is the operating system's.
    pub resolver: Arc<dyn Resolver>,
    /// The protection of gossip datagrams.
    pub security: Security,
    /// The timing and limits of the protocol. Here, `packet_bytes_max` is the size of an encrypted
    /// datagram.
    pub membership: Config,
    /// The partition policy, which decides about members that stay unreachable.
    pub policy: Box<dyn PartitionPolicy>,
    /// The arbiter for a policy that [needs a lease](PartitionPolicy::needs_lease).
    pub lease: Option<Arc<dyn Lease>>,
    /// The timeout for acquiring the lease. A timeout counts as a refusal.
    pub lease_timeout: Duration,
    /// The metadata that this node publishes.
    pub metadata: Metadata,
    /// What the node does after it is declared down.
    pub rejoin: Rejoin,
    /// How many events, and how many notices, are buffered for a slow subscriber before it misses
    /// some. A value above 262,144 is treated as 262,144.
    pub events_waiting_max: usize,
}

impl AgentConfig {
    /// Creates a configuration without seeds, which encrypts datagrams with `key`.
    pub fn new(cluster: &str, node: &str, bind: SocketAddr, key: Key, preset: Preset) -> Self {
        Self {
            cluster: cluster.to_owned(),
            node: node.to_owned(),
            bind,
            advertise: None,
            seeds: Vec::new(),
            counts_seeds: true,
            resolve_interval: Duration::from_secs(2),
            resolver: Arc::new(SystemResolver),
            security: Security::Keyring(Keyring::new(key)),
            membership: preset.membership(),
            policy: Box::new(KeepMajority::new(preset.stable_after())),
            lease: None,
            lease_timeout: Duration::from_secs(5),
            metadata: Metadata::default(),
            rejoin: Rejoin::Automatically,
            events_waiting_max: 1024,
        }
    }
}
