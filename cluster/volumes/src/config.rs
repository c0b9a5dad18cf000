//! Settings: [`VolumesConfig`].

use std::path::PathBuf;
use std::time::Duration;

use treewarden_consensus::{Consensus, Timing};

/// How many copies there are, and where. The same on all nodes, but for the folder.
#[derive(Clone, Debug)]
pub struct VolumesConfig {
    pub(crate) name: String,
    pub(crate) consensus: Consensus,
    pub(crate) dir: PathBuf,
    pub(crate) volumes: u16,
    pub(crate) copies: usize,
    pub(crate) replace_after: Duration,
    pub(crate) rate: u64,
    pub(crate) scrub_rate: u64,
    pub(crate) timing: Timing,
}

impl VolumesConfig {
    /// Three copies of everything. `dir` is a folder that belongs to this node alone; the cluster's replicated store says which node has what.
    pub fn new(name: impl Into<String>, consensus: &Consensus, dir: impl Into<PathBuf>) -> Self {
        Self {
            name: name.into(),
            consensus: consensus.clone(),
            dir: dir.into(),
            volumes: 16,
            copies: 3,
            replace_after: Duration::from_secs(60),
            rate: 32 << 20,
            scrub_rate: 4 << 20,
            timing: Timing::default(),
        }
    }

    /// How many nodes have each file. With 3, one can be lost without anybody noticing; with 5, two. At least 1. Nothing begins before so many nodes are there.
    #[must_use]
    pub fn copies(mut self, copies: usize) -> Self {
        self.copies = copies.max(1);
        self
    }

    /// Into how many parts everything is divided: 16 if nothing else is said, and at least 1. Each has its copies on other nodes. It can't be changed later.
    #[must_use]
    pub fn volumes(mut self, volumes: u16) -> Self {
        self.volumes = volumes.max(1);
        self
    }

    /// After which time the copies of a node that doesn't answer are made again elsewhere. A minute if nothing else is said.
    #[must_use]
    pub fn replace_after(mut self, time: Duration) -> Self {
        self.replace_after = time;
        self
    }

    /// How many bytes a second a node sends to a copy that is made anew, so that others don't suffer. 32 MiB if nothing else is said.
    ///
    /// It holds for each such copy by itself, and for the files as of the last checkpoint. The log since then is sent as fast as it goes.
    #[must_use]
    pub fn rate(mut self, bytes_per_second: u64) -> Self {
        self.rate = bytes_per_second.max(1);
        self
    }

    /// Sets how many bytes per second the background scrub reads on each node.
    ///
    /// The scrub verifies all replicas of a node when the node starts and then once a day, or
    /// continuously if one pass takes longer than a day. The default is 4 MiB per second. A rate of
    /// 0 turns the scrub off; reads are still verified.
    #[must_use]
    pub fn scrub_rate(mut self, bytes_per_second: u64) -> Self {
        self.scrub_rate = bytes_per_second;
        self
    }

    /// How soon a copy that leads is missed.
    #[must_use]
    pub fn timing(mut self, timing: Timing) -> Self {
        self.timing = timing;
        self
    }
}
