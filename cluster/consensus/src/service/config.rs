//! [`ConsensusConfig`].

use std::path::PathBuf;
use std::time::Duration;

use treewarden_cluster::Node;
use treewarden_cluster::node::{ConsensusSettings, VotersError};

use crate::engine::Timing;

/// The configuration of the Raft store on one node. The list of voters must be the same on all
/// nodes.
#[derive(Clone, Debug, PartialEq)]
pub struct ConsensusConfig {
    pub(crate) settings: Result<ConsensusSettings, VotersError>,
    pub(crate) call_timeout: Duration,
    pub(crate) timing: Timing,
}

impl ConsensusConfig {
    /// The default timeout of a call, which is longer than an election.
    pub const CALL_TIMEOUT: Duration = Duration::from_secs(10);

    /// Creates a configuration with these node names as voters.
    ///
    /// Use three or five voters. A single voter tolerates no failure. Each voter keeps its files in
    /// `dir` on its own machine. Other nodes do not use `dir`.
    pub fn new(
        voters: impl IntoIterator<Item = impl Into<String>>,
        dir: impl Into<PathBuf>,
    ) -> Self {
        Self::from_settings(ConsensusSettings::new(voters, dir))
    }

    /// Reads the section `[consensus]` of the node's configuration.
    ///
    /// # Errors
    ///
    /// Fails if the configuration has no such section.
    pub fn of(node: &Node) -> Result<Self, NotConfigured> {
        let settings = node.consensus_settings().ok_or(NotConfigured)?;
        Ok(Self::from_settings(Ok(settings.clone())))
    }

    fn from_settings(settings: Result<ConsensusSettings, VotersError>) -> Self {
        Self {
            settings,
            call_timeout: Self::CALL_TIMEOUT,
            timing: Timing::default(),
        }
    }

    /// Sets the timeout of a call, including its retries. The default is 10 seconds.
    ///
    /// A call fails earlier if it is known that no majority is available.
    pub fn call_timeout(mut self, timeout: Duration) -> Self {
        self.call_timeout = timeout;
        self
    }

    /// Sets the Raft heartbeat and election timeouts. They must be the same on all voters.
    pub fn timing(mut self, timing: Timing) -> Self {
        self.timing = timing;
        self
    }
}

/// The error for a node configuration without a `[consensus]` section.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the configuration of this node has no section [consensus]; add it on all nodes, with the \
     same voters = [\"a\", \"b\", \"c\"]"
)]
#[non_exhaustive]
pub struct NotConfigured;
