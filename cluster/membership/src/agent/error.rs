//! Errors of an agent's start and of its commands.

use std::io;
use std::net::SocketAddr;

use treewarden_base::drivers::MissingDriver;

use crate::datagram::KeyError;
use crate::swim::{CommandError, NameError};

/// The reason why an agent did not start. Nothing is left running.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AgentError {
    /// The node's name is invalid.
    #[error("{0}")]
    Name(#[source] NameError),
    /// A configuration value or the metadata is out of bounds.
    #[error("{0}")]
    Settings(#[source] CommandError),
    /// The address is in use, probably by another node.
    #[error(
        "the address {addr} is in use, for UDP or TCP; choose another port or stop the other program"
    )]
    AddressInUse {
        /// The address that could not be bound.
        addr: SocketAddr,
    },
    /// The socket could not be opened for another reason.
    #[error("failed to bind {addr} for UDP and TCP: {source}")]
    Bind {
        /// The address that could not be bound.
        addr: SocketAddr,
        /// The operating system's error.
        source: io::Error,
    },
    /// The node would advertise a wildcard address, which other nodes cannot connect to.
    #[error(
        "{bind} is a wildcard address; set `advertise` to an address that other nodes can reach"
    )]
    AdvertiseNeeded {
        /// The wildcard address that the node binds or advertises.
        bind: SocketAddr,
    },
    /// The partition policy needs a lease, and none is configured.
    #[error(
        "the partition policy needs a lease; set one with NodeConfig::partition_by_lease, or choose another policy"
    )]
    LeaseNeeded,
    /// The operating system's random number generator failed.
    #[error("the operating system's random number generator failed")]
    Randomness,
    /// The tokio runtime was built without timers.
    #[error("{}", MissingDriver::Timers)]
    NoTimers,
    /// The tokio runtime was built without I/O.
    #[error("{}", MissingDriver::Io)]
    NoIo,
}

impl AgentError {
    pub(super) fn from_bind(addr: SocketAddr, source: io::Error) -> Self {
        match source.kind() {
            io::ErrorKind::AddrInUse => Self::AddressInUse { addr },
            _ => Self::Bind { addr, source },
        }
    }
}

/// The reason why a command to a running membership agent, such as a leave, had no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AgentCallError {
    /// The membership state machine rejected the command.
    #[error("{0}")]
    Refused(#[source] CommandError),
    /// The keyring rejected the change.
    #[error("{0}")]
    Key(#[source] KeyError),
    /// The agent has no keyring, because it sends plaintext.
    #[error("the agent sends plaintext, so it has no keys")]
    NoKeyring,
    /// The agent has stopped.
    #[error("the membership agent has stopped; start a new one")]
    Stopped,
}
