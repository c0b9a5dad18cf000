//! The configuration of a region.

use std::collections::BTreeSet;
use std::time::Duration;

use treewarden_cluster::NodeError;

/// Names all regions, and the region of this process.
#[derive(Clone, Debug)]
#[must_use]
pub struct RegionsConfig {
    pub(crate) region: String,
    all: BTreeSet<String>,
    pub(crate) check_every: Duration,
    pub(crate) keep: u64,
}

impl RegionsConfig {
    /// Creates the configuration of a process in `region`, which must be one of `all`.
    ///
    /// A region that is added later receives all states.
    pub fn new(
        region: impl Into<String>,
        all: impl IntoIterator<Item = impl Into<String>>,
    ) -> Self {
        Self {
            region: region.into(),
            all: all.into_iter().map(Into::into).collect(),
            check_every: Duration::from_secs(10),
            keep: 1 << 30,
        }
    }

    /// Sets how often each store verifies that the other regions still have what it sent, and saves
    /// their progress. The default is 10 seconds, and the minimum is 100 ms.
    pub fn check_every(mut self, time: Duration) -> Self {
        self.check_every = time.clamp(Duration::from_millis(100), Duration::from_secs(86_400));
        self
    }

    /// Sets how many bytes of each store's log are retained for a region that lags.
    ///
    /// A region that lags further receives all states again. The default is 1 GiB.
    pub fn keep(mut self, bytes: u64) -> Self {
        self.keep = bytes;
        self
    }

    pub(crate) fn others(&self) -> impl Iterator<Item = &String> {
        self.all.iter().filter(|region| **region != self.region)
    }

    pub(crate) fn check(&self) -> Result<(), JoinError> {
        let is_good = |name: &str| {
            (1..=64).contains(&name.len())
                && name
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        };
        if let Some(name) = self.all.iter().find(|name| !is_good(name)) {
            return Err(JoinError::Setting(format!(
                "invalid region name {name:?}: use 1 to 64 letters, digits, dots, dashes and underscores"
            )));
        }
        if self.all.contains(&self.region) {
            Ok(())
        } else {
            Err(JoinError::Setting(format!(
                "the region {:?} of this process is none of the configured regions {:?}; correct the \
                 name, or add the region on all nodes",
                self.region, self.all
            )))
        }
    }
}

/// The reason why [`Regions::join`](crate::Regions::join) failed. Nothing was started.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum JoinError {
    /// The configuration is invalid.
    #[error("{0}")]
    Setting(String),
    /// The node did not start.
    #[error("failed to start the node that connects to other regions: {0}")]
    Node(NodeError),
}
