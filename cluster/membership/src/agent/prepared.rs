//! Validates the configuration of an agent and builds its initial state, without opening a socket.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::clock::Clock;

use super::solitude::Solitude;
use super::{
    AgentConfig, AgentError, Rejoin, Resolver, Security, Seed, fill_random, fresh_boot, random_u64,
};
use crate::datagram::{OVERHEAD_BYTES_MAX, SecureSessions};
use crate::partition::Lease;
use crate::swim::{
    BootUid, CommandError, ConfigError, Identity, Machine, NodeId, NodeName, Resolved, canonical,
};

/// The number of contact intervals after which a node logs that it has found no other member.
const ALONE_INTERVALS: u32 = 6;

/// The validated initial state of an agent. See the [module](self).
pub(super) struct Prepared {
    pub(super) machine: Machine,
    pub(super) sessions: Option<SecureSessions>,
    pub(super) clock: Clock,
    pub(super) advertised: SocketAddr,
    pub(super) solitude: Solitude,
    pub(super) rest: Rest,
}

/// The parts of the configuration that the driver needs.
pub(super) struct Rest {
    pub(super) cluster: String,
    pub(super) seeds: Vec<Seed>,
    pub(super) resolve_interval: Duration,
    pub(super) resolver: Arc<dyn Resolver>,
    pub(super) lease: Option<Arc<dyn Lease>>,
    pub(super) lease_timeout: Duration,
    pub(super) rejoin: Rejoin,
    pub(super) events_waiting_max: usize,
}

impl Prepared {
    /// Prepares an agent that listens at `local`.
    pub(super) fn new(config: AgentConfig, local: SocketAddr) -> Result<Self, AgentError> {
        let name = NodeName::new(&config.node).map_err(AgentError::Name)?;
        if config.policy.needs_lease() && config.lease.is_none() {
            return Err(AgentError::LeaseNeeded);
        }
        let advertised = advertised(&config, local)?;
        let id = NodeId {
            name,
            // This is the first boot of the process, so there is no earlier one to exceed.
            boot: fresh_boot(BootUid(0))?,
        };
        let identity = Identity {
            id: id.clone(),
            addr: advertised,
            metadata: config.metadata,
        };
        let mut membership = config.membership;

        // Sessions are kept by address, also for addresses without a member, such as seeds.
        let peers_max = membership.members_max.saturating_mul(2);
        let sessions = match config.security {
            Security::Keyring(keyring) => {
                // The configured limit applies to the sealed datagram, so the state machine must
                // leave space for the encryption.
                let bytes = membership.packet_bytes_max;
                membership.packet_bytes_max = bytes.saturating_sub(OVERHEAD_BYTES_MAX);
                if let Err(ConfigError::PacketSize { .. }) = membership.validate() {
                    let error = CommandError::Config(ConfigError::PacketSize { bytes });
                    return Err(AgentError::Settings(error));
                }
                Some(SecureSessions::new(
                    &config.cluster,
                    id.boot,
                    keyring,
                    Box::new(fill_random),
                    peers_max,
                ))
            }
            Security::PlaintextForLoopback => None,
        };
        let clock = Clock::start();
        let mut machine = Machine::new(
            clock.now(),
            membership,
            identity,
            config.policy,
            random_u64()?,
        )
        .map_err(AgentError::Settings)?;

        // The first record that other members receive must already state that this member is a
        // candidate for no singleton, so this precedes the join.
        machine
            .start_without_candidacies()
            .map_err(AgentError::Settings)?;

        if !config.counts_seeds {
            machine.ignore_quorum_of_seeds();
        }

        // Only fixed addresses are known yet. `Agent::spawn` starts a task that resolves the other
        // seeds.
        let fixed_seeds = config.seeds.iter().filter_map(Seed::addr).map(canonical);
        let fixed_seeds: Vec<SocketAddr> = fixed_seeds.collect();

        // `Solitude` only logs a warning if this node finds no other member within this time.
        let warn_after = machine.config().contact_interval * ALONE_INTERVALS;
        let solitude = Solitude::new(warn_after, !config.seeds.is_empty());
        let is_name = |seed: &&Seed| matches!(seed, Seed::Host(_));
        let names = Resolved {
            unresolved: config.seeds.iter().filter(is_name).count(),
            ..Resolved::default()
        };
        machine
            .join_resolved(clock.now(), names)
            .and_then(|()| machine.join(clock.now(), &fixed_seeds))
            .map_err(AgentError::Settings)?;
        Ok(Self {
            machine,
            sessions,
            clock,
            advertised,
            solitude,
            rest: Rest {
                cluster: config.cluster,
                seeds: config.seeds,
                resolve_interval: config.resolve_interval,
                resolver: config.resolver,
                lease: config.lease,
                lease_timeout: config.lease_timeout,
                rejoin: config.rejoin,
                events_waiting_max: config.events_waiting_max,
            },
        })
    }
}

/// Returns the address at which other nodes reach this node.
fn advertised(config: &AgentConfig, local: SocketAddr) -> Result<SocketAddr, AgentError> {
    let addr = match config.advertise {
        Some(addr) if addr.port() == 0 => SocketAddr::new(addr.ip(), local.port()),
        Some(addr) => addr,
        None => local,
    };
    let addr = canonical(addr);
    if addr.ip().is_unspecified() {
        Err(AgentError::AdvertiseNeeded { bind: addr })
    } else {
        Ok(addr)
    }
}
