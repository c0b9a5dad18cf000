//! The configuration of a node, and the errors of its start.

use std::{fmt, io, net::SocketAddr, sync::Arc};

use treewarden_base::{duration::capped, lease};

use super::ConsensusSettings;
use super::admission::{Admission, Admitting};
use super::secrets::KeyFile;
use crate::{
    agent::{Agent, AgentConfig, AgentError, Preset, Rejoin, Resolver, Security, Seed},
    datagram::{Key, KeyFileError, Keyring},
    groups::{ENTRIES_CEILING, ENTRIES_MAX},
    membership::{Config, Metadata, NodeName, canonical},
    partition::{Advisory, Dispensable, Lease, LeaseMajority, PartitionPolicy, SideLease},
    remote::{LinkConfig, LinkConfigError},
    transport::{Credentials, Gate, Identity},
};

/// The TTL of the partition lease, as a multiple of the stability window. The other sides may
/// detect the partition later, but always decide within four windows.
const SIDE_LEASE_FACTOR: u32 = 8;

/// The longest cluster name with which the links start. See [`LinkConfigError::ClusterName`].
const CLUSTER_BYTES_MAX: usize = 768;

/// The configuration of a [`Node`](super::Node).
///
/// Every node needs a cluster name, a node name, the gossip [`key`](Self::key), and either TLS
/// [`credentials`](Self::credentials) or [plaintext links](Self::plaintext_links_on_loopback). Most
/// also set an address to [`listen`](Self::listen) on, and [`seeds`](Self::seeds) at which to find
/// the cluster. The timing defaults to the [`Lan`](Preset::Lan) preset.
#[derive(Debug)]
pub struct NodeConfig {
    pub(super) cluster: String,
    pub(super) name: String,
    pub(super) listen: SocketAddr,
    pub(super) advertise: Option<SocketAddr>,
    pub(super) seeds: Vec<Seed>,
    resolver: Option<Arc<dyn Resolver>>,
    pub(super) members_min: Option<usize>,
    pub(super) keyring: Option<Keyring>,
    pub(super) key_file: KeyFile,
    pub(super) preset: Preset,
    pub(super) membership: Option<Config>,
    pub(super) policy: Option<Box<dyn PartitionPolicy>>,
    pub(super) lease: Option<Arc<dyn Lease>>,
    partition_lease: Option<Arc<dyn lease::Lease>>,
    dispensable: Option<Dispensable>,
    pub(super) closes_unused_links: bool,
    pub(super) admission: Option<Arc<dyn Admission>>,
    pub(super) rejoin: Option<Rejoin>,
    pub(super) metadata: Metadata,
    pub(super) links: LinkConfig,
    pub(super) directory_entries_max: usize,
    pub(super) security: Option<LinkSecurity>,
    pub(super) gate: Option<Gate>,
    pub(super) is_secondary: bool,
    pub(super) is_stopped_by_owner: bool,
    pub(super) consensus: Option<ConsensusSettings>,
    /// The file that this configuration was read from.
    pub(super) file: super::file::Origin,
    /// The sections of that file that the program has not replaced.
    pub(super) timing: super::file::Timing,
    /// The file by which the node tells `treewarden dev` that it has joined.
    pub(super) ready_file: Option<std::path::PathBuf>,
}

/// The protection of a node's links.
#[derive(Clone, Debug)]
pub enum LinkSecurity {
    /// Mutual TLS, in which both ends present a certificate from the cluster's CA.
    Tls(Credentials),
    /// No encryption. This is allowed only on loopback.
    PlaintextOnLoopback,
}

impl NodeConfig {
    /// Creates the configuration of the node `name`, which must be unique in `cluster`. By default,
    /// the node listens on a free loopback port.
    pub fn new(cluster: impl Into<String>, name: impl Into<String>) -> Self {
        Self {
            cluster: cluster.into(),
            name: name.into(),
            listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            advertise: None,
            seeds: Vec::new(),
            resolver: None,
            members_min: None,
            keyring: None,
            key_file: KeyFile(None),
            preset: Preset::Lan,
            // `into_agent` fills in the membership timing, the policy and the rejoin behavior, so
            // that their defaults follow a preset that is selected later.
            membership: None,
            policy: None,
            lease: None,
            partition_lease: None,
            dispensable: None,
            closes_unused_links: false,
            admission: None,
            rejoin: None,
            metadata: Metadata::default(),
            links: LinkConfig::default(),
            directory_entries_max: ENTRIES_MAX,
            security: None,
            gate: None,
            is_secondary: false,
            is_stopped_by_owner: false,
            consensus: None,
            file: super::file::Origin::default(),
            timing: super::file::Timing::default(),
            ready_file: None,
        }
    }

    /// Sets the address to listen on, with UDP and TCP on the same port. Port 0 selects a free
    /// port.
    pub fn listen(mut self, addr: SocketAddr) -> Self {
        self.listen = addr;
        self
    }

    /// Sets the address at which other nodes reach this node, if it differs from the listening
    /// address. Port 0 means the listening port.
    pub fn advertise(mut self, addr: SocketAddr) -> Self {
        self.advertise = Some(addr);
        self
    }

    /// Adds addresses at which to find the cluster.
    ///
    /// Give every node the same list, with at least three nodes or else all of them. A node then
    /// [joins](super::Node::joined) and [holds work](crate::singleton) only with a majority of the
    /// seeds, so no two sides of a partition do. One or two addresses serve only to find the cluster.
    /// A name with several addresses should list all running nodes.
    ///
    /// A node without seeds is a cluster of its own until another node contacts it, so after a
    /// restart it can run a second instance of a singleton.
    pub fn seeds(mut self, seeds: impl IntoIterator<Item = impl Into<Seed>>) -> Self {
        self.seeds.extend(seeds.into_iter().map(Into::into));
        self
    }

    /// Replaces the operating system's resolver for the seeds. Not part of the public API.
    #[doc(hidden)]
    pub fn resolver(mut self, resolver: Arc<dyn Resolver>) -> Self {
        self.resolver = Some(resolver);
        self
    }

    /// Sets how many members, including itself, this node must reach before it has
    /// [joined](super::Node::joined). Until then, it is not ready and runs no singleton.
    ///
    /// The default is 2 with seeds, and 1 without. The node also needs a majority of its
    /// [seeds](Self::seeds), unless this is 1. Set 1 only for a service with a single replica. The
    /// node stays joined if the cluster shrinks.
    pub fn members_min(mut self, members: usize) -> Self {
        self.members_min = Some(members);
        self
    }

    /// Sets the cluster key. It encrypts gossip, and nodes prove that they have it when they open a
    /// link.
    pub fn key(self, key: Key) -> Self {
        self.keyring(Keyring::new(key))
    }

    /// Sets several cluster keys, during a key rotation.
    pub fn keyring(mut self, keyring: Keyring) -> Self {
        self.keyring = Some(keyring);
        self.key_file = KeyFile(None);
        self
    }

    /// Reads the cluster keys from a [key file](Keyring::from_file), which the node reloads when it
    /// changes.
    ///
    /// # Errors
    ///
    /// Fails if the file cannot be read or is invalid.
    pub fn key_file(mut self, path: impl AsRef<std::path::Path>) -> Result<Self, KeyFileError> {
        self.keyring = Some(Keyring::from_file(&path)?);
        self.key_file = KeyFile(std::path::absolute(path).ok().filter(|path| path.is_file()));
        Ok(self)
    }

    /// Selects the membership timing for a type of network, and how long a
    /// [topic](crate::topic::ClusterTopic) waits for a full link.
    ///
    /// In a configuration from a TOML file, this replaces the file's `preset`. The values that the
    /// file sets in `[membership]` and `[partition]` stay.
    pub fn preset(mut self, preset: Preset) -> Self {
        self.preset = preset;
        self.reread_timing();
        self
    }

    /// Sets the timing and limits of membership in detail, instead of those of the preset.
    pub fn membership(mut self, config: Config) -> Self {
        self.membership = Some(config);
        self.timing.membership.take();
        self
    }

    /// Sets the partition policy, which decides about members that stay unreachable.
    ///
    /// By default, the majority side survives. In a cluster of two, neither side has a majority,
    /// and an operator is [asked](crate::membership::Event::PartitionUndecided) to decide.
    pub fn policy(mut self, policy: impl PartitionPolicy + 'static) -> Self {
        self.policy = Some(Box::new(policy));
        self.timing.partition.take();
        self
    }

    /// Resolves partitions with a lease: the side that acquires it survives, and all other sides go
    /// down. This also works in a cluster of two.
    ///
    /// The policy becomes [`LeaseMajority`] with the timing of the preset. If
    /// [`policy`](Self::policy) or a configuration file has already selected a policy that needs a
    /// lease, that policy gets the lease instead. So a program also calls this method for a file
    /// with `policy = "lease_majority"`.
    ///
    /// All nodes must use the same lease provider, and its server must expire leases itself, which
    /// rules out Kubernetes and ZooKeeper. The lease is named `partition/CLUSTER`. Its TTL is eight
    /// times the period for which the view must be stable, at least four times
    /// [`minority_waits`](LeaseMajority::minority_waits), and at least 40 seconds on a LAN. With the
    /// preset's failure detection, that is long enough for all sides to request the lease. If the
    /// side with the lease dies within that time, no side survives. For another name or TTL, also
    /// pass a [`SideLease`] to [`lease`](Self::lease), which takes precedence over this lease.
    pub fn partition_by_lease(mut self, lease: Arc<dyn lease::Lease>) -> Self {
        self.partition_lease = Some(lease);
        self
    }

    /// Sets the arbiter of a partition policy that needs one, such as [`LeaseMajority`]. To use an
    /// ordinary [lease](treewarden_base::lease), call
    /// [`partition_by_lease`](Self::partition_by_lease).
    ///
    /// This does not select a policy, and the default policy never requests a lease. Also call
    /// [`policy`](Self::policy) or `partition_by_lease`, in any order.
    pub fn lease(mut self, lease: impl Lease + 'static) -> Self {
        self.lease = Some(Arc::new(lease));
        self
    }

    /// Makes the partition policy [`Advisory`]. Not part of the public API.
    #[doc(hidden)]
    pub fn advisory_policy(
        mut self,
        is_dispensable: impl Fn(&NodeName) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.dispensable = Some(Dispensable(Box::new(is_dispensable)));
        self
    }

    /// Limits gossip and links to the boots that an authority knows. Not part of the public API.
    #[doc(hidden)]
    pub fn admission(mut self, admission: Arc<dyn Admission>) -> Self {
        self.admission = Some(admission);
        self
    }

    /// Closes unused links in a cluster of more than seven nodes, which saves their sockets and
    /// pings. An `App` always does this. Every node routes its links through a third node while the
    /// direct connection is broken, with or without this setting.
    ///
    /// A link is closed after 20 to 30 ping intervals without use, and dialed again on demand. No
    /// message is lost or reordered, but `try_tell` can return `Full` until the other node has
    /// confirmed the earlier messages.
    pub fn relay_links(mut self) -> Self {
        self.closes_unused_links = true;
        self
    }

    /// Sets what the node does after it is declared down. By default, it rejoins under a new boot.
    pub fn rejoin(mut self, rejoin: Rejoin) -> Self {
        self.rejoin = Some(rejoin);
        self
    }

    /// Sets the metadata that the node publishes. The node fills in its TCP address.
    pub fn metadata(mut self, metadata: Metadata) -> Self {
        self.metadata = metadata;
        self
    }

    /// Marks a node that joins another cluster than the main cluster of its process.
    ///
    /// Metrics, alerts, the audit and actions such as `retire` keep referring to the main cluster.
    /// A secondary node adds only the expiry of its certificate, with the label `cluster`, and the
    /// actions that declare its members down. It emits no system events.
    pub fn secondary(mut self) -> Self {
        self.is_secondary = true;
        self
    }

    /// Keeps `supervisor::run` from holding the node, because its owner decides when it leaves.
    #[doc(hidden)]
    pub fn stopped_by_owner(mut self) -> Self {
        self.is_stopped_by_owner = true;
        self
    }

    /// Adds a pair to the [values](Metadata::values) that the node publishes, replacing any with
    /// the same key.
    pub fn value(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.metadata.values.insert(key.into(), value.into());
        self
    }

    /// Sets the TLS credentials with which the node authenticates itself and verifies other nodes.
    /// The certificate must be issued for this node and cluster.
    pub fn credentials(mut self, credentials: Credentials) -> Self {
        self.security = Some(LinkSecurity::Tls(credentials));
        self
    }

    /// Disables encryption for links. The node may then listen and connect only on loopback.
    pub fn plaintext_links_on_loopback(mut self) -> Self {
        self.security = Some(LinkSecurity::PlaintextOnLoopback);
        self
    }

    /// Sets the configuration of the links to other nodes.
    pub fn links(mut self, links: LinkConfig) -> Self {
        self.links = links;
        self
    }

    /// Sets how many names and group memberships this node can own in total, from 1 to 1,000,000.
    /// The default is 250,000. Every member keeps a replica of them in memory.
    pub fn directory_entries_max(mut self, entries: usize) -> Self {
        self.directory_entries_max = entries;
        self
    }

    /// Routes the datagrams and the outgoing links of the node through a gate, which a test can
    /// [cut](Gate::cut).
    pub fn gate(mut self, gate: Gate) -> Self {
        self.gate = Some(gate);
        self
    }

    /// Sets the voters of the cluster's Raft store, for `treewarden-consensus`.
    pub fn consensus(mut self, settings: ConsensusSettings) -> Self {
        self.consensus = Some(settings);
        self
    }

    /// Returns the name of the node.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the name of the cluster and its gossip keys. Not part of the public API.
    #[doc(hidden)]
    pub fn cluster_identity(&self) -> (&str, impl Iterator<Item = &Key>) {
        (
            &self.cluster,
            self.keyring.iter().flat_map(Keyring::sealing_first),
        )
    }

    /// Returns the configuration of the cluster's Raft store, if there is one.
    pub fn consensus_settings(&self) -> Option<&ConsensusSettings> {
        self.consensus.as_ref()
    }

    /// Returns the link security, after checking it against this node's identity and addresses.
    pub(super) fn checked_security(&self) -> Result<LinkSecurity, NodeError> {
        match &self.security {
            None => Err(NodeError::LinkSecurityNeeded),
            Some(LinkSecurity::PlaintextOnLoopback) => {
                let beyond = [Some(self.listen), self.advertise]
                    .into_iter()
                    .flatten()
                    .find(|addr| !addr.ip().to_canonical().is_loopback());
                match beyond {
                    Some(addr) => Err(NodeError::PlaintextBeyondLoopback { addr }),
                    None => Ok(LinkSecurity::PlaintextOnLoopback),
                }
            }
            Some(LinkSecurity::Tls(credentials)) => {
                let found = credentials.identity();
                if found.cluster == self.cluster && found.node == self.name {
                    Ok(LinkSecurity::Tls(credentials.clone()))
                } else {
                    Err(NodeError::WrongCredentials {
                        found: found.clone(),
                        wanted: format!("{} of cluster {}", self.name, self.cluster),
                    })
                }
            }
        }
    }

    /// Validates the configuration as far as is possible without binding a port. Nothing is started
    /// or sent.
    ///
    /// # Errors
    ///
    /// Returns the error that [`Node::start`](super::Node::start) would return.
    pub fn check(self) -> Result<(), NodeError> {
        let (keyring, _) = self.checked()?;
        let bytes = self.cluster.len();
        if bytes > CLUSTER_BYTES_MAX {
            return Err(NodeError::Links(LinkConfigError::ClusterName { bytes }));
        }

        let local = canonical(self.listen);
        let key = keyring.sealing().clone();
        let metadata = self.metadata_at(local);
        Agent::check(self.into_agent(key, keyring, metadata), local).map_err(NodeError::Agent)
    }

    pub(super) fn without_file(mut self) -> (Option<super::file::Kept>, Self) {
        (self.file.0.take(), self)
    }

    /// Validates the parts of the configuration that must be correct before the node listens.
    pub(super) fn checked(&self) -> Result<(Keyring, LinkSecurity), NodeError> {
        let keyring = self.keyring.clone().ok_or(NodeError::KeyNeeded)?;
        self.links.validate().map_err(NodeError::Links)?;
        let entries = self.directory_entries_max;
        if !(1..=ENTRIES_CEILING).contains(&entries) {
            return Err(NodeError::DirectoryEntries { entries });
        }
        let membership = self.membership.clone();
        let others_max = membership.unwrap_or(self.preset.membership()).members_max;
        let most = others_max.saturating_add(1);
        if let Some(members) = self.members_min.filter(|least| !(1..=most).contains(least)) {
            return Err(NodeError::MembersMin { members, most });
        }
        Ok((keyring, self.checked_security()?))
    }

    /// Returns the metadata to publish for a node that listens at `local`.
    pub(super) fn metadata_at(&self, local: SocketAddr) -> Metadata {
        let stream_addr = canonical(match self.advertise {
            Some(addr) if addr.port() == 0 => SocketAddr::new(addr.ip(), local.port()),
            Some(addr) => addr,
            None => local,
        });
        Metadata {
            stream_addr: Some(stream_addr),
            ..self.metadata.clone()
        }
    }

    /// Converts this into the configuration of a member that only gossips and has no links or
    /// actors, like `treewarden member`.
    ///
    /// # Errors
    ///
    /// Returns [`NodeError::KeyNeeded`] if there is no key. The link configuration is not checked.
    pub fn into_membership_alone(self) -> Result<AgentConfig, NodeError> {
        let keyring = self.keyring.clone().ok_or(NodeError::KeyNeeded)?;
        let metadata = self.metadata.clone();
        Ok(self.into_agent(keyring.sealing().clone(), keyring, metadata))
    }

    /// Converts this into the configuration of the membership agent.
    ///
    /// `key` is the sealing key of `keyring`. `AgentConfig::new` requires it, but the result uses
    /// the whole keyring.
    pub(super) fn into_agent(
        mut self,
        key: Key,
        keyring: Keyring,
        metadata: Metadata,
    ) -> AgentConfig {
        if let Some(lease) = self.partition_lease.take() {
            let stable_after = self.preset.stable_after();

            // A selected policy that needs a lease is kept. Any other would never request the
            // lease, and is replaced.
            if !self
                .policy
                .as_ref()
                .is_some_and(|policy| policy.needs_lease())
            {
                self.policy = Some(Box::new(LeaseMajority::new(stable_after)));
            }
            let name = format!("partition/{}", self.cluster);

            // The lease must outlast the decisions of the other sides, which may detect the
            // partition later.
            let policy = self.policy.as_ref();
            let of_policy = policy.and_then(|policy| policy.requests_lease_after());
            let window = stable_after.max(of_policy.unwrap_or_default());
            let ttl = capped(window.saturating_mul(SIDE_LEASE_FACTOR));
            let lease = SideLease::new(lease, name, ttl);
            self.lease.get_or_insert(Arc::new(lease));
        }

        let mut config = AgentConfig::new(&self.cluster, &self.name, self.listen, key, self.preset);
        let mut policy = self.policy.unwrap_or(config.policy);

        // The owner of a node has another authority for who serves.
        let has_owner = self.is_stopped_by_owner || self.is_secondary || self.dispensable.is_some();
        config.counts_seeds = self.members_min != Some(1) && !has_owner;

        // `Admitting` must be the outer wrapper, because `Advisory` does not forward `admits`.
        if let Some(dispensable) = self.dispensable {
            let inner = policy;
            policy = Box::new(Advisory { inner, dispensable });
        }
        if let Some(admission) = self.admission {
            policy = Box::new(Admitting { policy, admission });
        }

        config.policy = policy;
        config.advertise = self.advertise;
        config.seeds = self.seeds;
        config.resolver = self.resolver.unwrap_or(config.resolver);
        config.security = Security::Keyring(keyring);
        config.membership = self.membership.unwrap_or(config.membership);
        config.lease = self.lease;
        config.rejoin = self.rejoin.unwrap_or(config.rejoin);
        config.metadata = metadata;
        config
    }
}

/// One of the two protocols that share a node's port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// The protocol of links.
    Tcp,
    /// The protocol of gossip.
    Udp,
}

impl fmt::Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Tcp => "TCP",
            Self::Udp => "UDP",
        })
    }
}

/// The reason why a node did not start. Nothing is left running.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NodeError {
    /// The address is in use, probably by another node.
    #[error(
        "the {protocol} address {addr} is in use; choose another port or stop the other program"
    )]
    AddressInUse {
        /// The address that could not be bound.
        addr: SocketAddr,
        /// The protocol for which the port is in use.
        protocol: Protocol,
    },
    /// The address could not be bound for another reason.
    #[error("cannot listen on the {protocol} address {addr}: {source}")]
    Bind {
        /// The address that could not be bound.
        addr: SocketAddr,
        /// The protocol of the socket.
        protocol: Protocol,
        /// The operating system's error.
        source: io::Error,
    },
    /// No [`key`](NodeConfig::key) is configured. Without one, any peer could talk to the node.
    #[error("the node has no cluster key; set the same key on all nodes with NodeConfig::key")]
    KeyNeeded,
    /// Neither TLS credentials nor plaintext links are configured.
    #[error(
        "the node has no credentials for its links; use NodeConfig::credentials (`treewarden certs` creates them) or NodeConfig::plaintext_links_on_loopback"
    )]
    LinkSecurityNeeded,
    /// Plaintext links are configured with an address that is not on loopback.
    #[error(
        "plaintext links are allowed only on loopback, and {addr} is not there; use NodeConfig::credentials"
    )]
    PlaintextBeyondLoopback {
        /// The listening or advertised address.
        addr: SocketAddr,
    },
    /// The certificate was issued for another node or another cluster.
    #[error("the certificate was issued for {found}, but this node is {wanted}")]
    WrongCredentials {
        /// The identity in the certificate.
        found: Identity,
        /// The identity of this node.
        wanted: String,
    },
    /// The link configuration is invalid.
    #[error("{0}")]
    Links(#[source] LinkConfigError),
    /// The membership agent could not be started.
    #[error("{0}")]
    Agent(#[source] AgentError),
    /// The limit of [directory entries](NodeConfig::directory_entries_max) is out of range.
    #[error("directory_entries_max must be from 1 to {ENTRIES_CEILING}, not {entries}")]
    DirectoryEntries {
        /// The configured limit.
        entries: usize,
    },
    /// The [least number of members](NodeConfig::members_min) is out of range.
    #[error("members_min counts this node too, and must be from 1 to {most}, not {members}")]
    MembersMin {
        /// The configured number.
        members: usize,
        /// The greatest number of members that this node can know, including itself.
        most: usize,
    },
}

impl NodeError {
    pub(super) fn from_bind(addr: SocketAddr, protocol: Protocol, source: io::Error) -> Self {
        match source.kind() {
            io::ErrorKind::AddrInUse => Self::AddressInUse { addr, protocol },
            _ => Self::Bind {
                addr,
                protocol,
                source,
            },
        }
    }
}
