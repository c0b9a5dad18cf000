//! Settings: [`RegionsConfig`].

use std::collections::BTreeSet;
use std::time::Duration;

use treewarden_cluster::NodeError;

/// Which regions there are, and in which one this process is.
#[derive(Clone, Debug)]
#[must_use]
pub struct RegionsConfig {
    pub(crate) region: String,
    all: BTreeSet<String>,
    pub(crate) check_every: Duration,
    pub(crate) keep: u64,
}

impl RegionsConfig {
    /// This process is in `region`, which is one of `all`. A region that is added later gets everything.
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

    /// How often each store looks whether other regions still have what they were sent, and writes down how far they are. Default: 10 s; at least 100 ms.
    pub fn check_every(mut self, time: Duration) -> Self {
        self.check_every = time.clamp(Duration::from_millis(100), Duration::from_secs(86_400));
        self
    }

    /// How many bytes of each store's log are kept for a region that is behind. Beyond that it gets all states when it is back. Default: 1 GiB.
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
                "the name of a region has 1 to 64 letters, digits, dots, dashes and underscores, and this is {name:?}"
            )));
        }
        match self.all.contains(&self.region) {
            true => Ok(()),
            false => Err(JoinError::Setting(format!(
                "this process is in the region {:?}, which is none of {:?}: correct it, or add it everywhere",
                self.region, self.all
            ))),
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
