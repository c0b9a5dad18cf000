//! Where the nodes run: all on loopback, or each in its own network namespace, which simulates a
//! separate machine.
//!
//! In both cases the launcher controls the nodes over pipes, so it can still stop a node that is
//! cut off.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    str::FromStr,
};

use super::{
    processes::{Fleet, NodeCommand},
    protocol::{Control, ProtocolError},
};
use crate::netns::Lab;

/// The listen port of nodes in namespaces.
const PORT: u16 = 7946;

/// The value of `--hosts`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HostKind {
    /// All on loopback.
    #[default]
    Loopback,
    /// Each in a network namespace.
    Netns,
}

/// The host kind is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownHosts;

impl FromStr for HostKind {
    type Err = UnknownHosts;

    fn from_str(text: &str) -> Result<Self, UnknownHosts> {
        match text {
            "loopback" => Ok(Self::Loopback),
            "netns" => Ok(Self::Netns),
            _ => Err(UnknownHosts),
        }
    }
}

impl HostKind {
    /// Returns the prerequisite that this machine lacks for this kind, if any.
    pub fn missing(self) -> Option<String> {
        match self {
            Self::Loopback => None,
            Self::Netns => Lab::missing(),
        }
    }
}

/// The hosts of a run. Dropping this value removes their namespaces.
#[derive(Debug)]
pub struct Hosts(Option<Bench>);

/// Hosts in namespaces.
#[derive(Debug)]
struct Bench {
    lab: Lab,
    /// The node whose cable is unplugged.
    unplugged: Option<usize>,
}

impl Hosts {
    /// Creates hosts for `nodes` nodes.
    ///
    /// # Errors
    ///
    /// Fails if an `ip` command fails. No namespaces are left behind.
    pub fn new(kind: HostKind, nodes: u32) -> io::Result<Self> {
        match kind {
            HostKind::Loopback => Ok(Self(None)),
            HostKind::Netns => {
                let lab = Lab::new(nodes as usize)?;
                let unplugged = None;
                Ok(Self(Some(Bench { lab, unplugged })))
            }
        }
    }

    /// Returns the command that starts a node on its host.
    pub fn command(&self, node: usize, command: &NodeCommand) -> NodeCommand {
        let Some(Bench { lab, .. }) = &self.0 else {
            return command.clone();
        };
        let [ip, arguments @ ..] = lab.enter(node);
        let mut arguments: Vec<_> = arguments.into_iter().map(Into::into).collect();
        arguments.push(command.program.clone().into());
        arguments.extend(command.arguments.iter().cloned());
        NodeCommand {
            program: ip.into(),
            arguments,
        }
    }

    /// Returns a node's listen address.
    pub fn listen(&self, node: usize) -> SocketAddr {
        match &self.0 {
            Some(Bench { lab, .. }) => (lab.addr(node), PORT).into(),
            None => (Ipv4Addr::LOCALHOST, 0).into(),
        }
    }

    /// Cuts a node off from the others. In namespaces it unplugs the node's cable, and on loopback
    /// it sends `controls` to the nodes. Does nothing if `controls` is empty.
    ///
    /// # Errors
    ///
    /// Fails if an `ip` command fails, or if a control message is too long for a frame.
    pub async fn cut(
        &mut self,
        node: usize,
        controls: Vec<(usize, Control)>,
        fleet: &mut Fleet,
    ) -> Result<(), HostsError> {
        match &mut self.0 {
            Some(bench) if !controls.is_empty() => {
                bench.lab.set_cable(node, false)?;
                bench.unplugged = Some(node);
            }
            _ => {
                for (node, control) in controls {
                    fleet.tell(node, &control).await?;
                }
            }
        }
        Ok(())
    }

    /// Heals the cut. `nodes` lists all nodes that are still running.
    ///
    /// # Errors
    ///
    /// Fails for the same reasons as [`cut`](Self::cut).
    pub async fn heal(&mut self, nodes: Vec<usize>, fleet: &mut Fleet) -> Result<(), HostsError> {
        match &mut self.0 {
            Some(bench) => {
                if let Some(node) = bench.unplugged.take() {
                    bench.lab.set_cable(node, true)?;
                }
            }
            None => {
                for node in nodes {
                    fleet.tell(node, &Control::Heal).await?;
                }
            }
        }
        Ok(())
    }
}

/// A cut could not be made or healed.
#[derive(Debug)]
pub enum HostsError {
    /// A cable could not be pulled or plugged in.
    Cable(io::Error),
    /// A control message could not be sent to a node.
    Tell(ProtocolError),
}

impl From<io::Error> for HostsError {
    fn from(error: io::Error) -> Self {
        Self::Cable(error)
    }
}

impl From<ProtocolError> for HostsError {
    fn from(error: ProtocolError) -> Self {
        Self::Tell(error)
    }
}

impl std::fmt::Display for HostsError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Cable(error) => error.fmt(f),
            Self::Tell(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for HostsError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Cable(error) => Some(error),
            Self::Tell(error) => Some(error),
        }
    }
}
