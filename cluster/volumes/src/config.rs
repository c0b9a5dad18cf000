//! [`VolumesConfig`].

use std::path::PathBuf;
use std::time::Duration;

use treewarden_consensus::{Consensus, Timing};

/// The configuration of [`Volumes`](crate::Volumes). Except for the directory, it must be the same
/// on all nodes.
#[derive(Clone, Debug)]
pub struct VolumesConfig {
    pub(crate) name: String,
    pub(crate) consensus: Consensus,
    pub(crate) dir: PathBuf,
    pub(crate) volumes: Option<u16>,
    pub(crate) replicas: usize,
    pub(crate) replace_after: Duration,
    pub(crate) rate: u64,
    pub(crate) scrub_rate: u64,
    pub(crate) timing: Timing,
    pub(crate) log_file_length: u64,
}

impl VolumesConfig {
    /// Creates a configuration with three replicas of each volume.
    ///
    /// `name` identifies this set of volumes in the cluster. `dir` is this node's own data
    /// directory. The Raft store `consensus` records which node has which replica.
    pub fn new(name: impl Into<String>, consensus: &Consensus, dir: impl Into<PathBuf>) -> Self {
        Self {
            name: name.into(),
            consensus: consensus.clone(),
            dir: dir.into(),
            volumes: None,
            replicas: 3,
            replace_after: Duration::from_secs(60),
            rate: 32 << 20,
            scrub_rate: 4 << 20,
            timing: Timing::default(),
            log_file_length: 64 << 20,
        }
    }

    /// Sets the number of replicas of each volume. The default is 3, and the minimum is 1.
    ///
    /// Three replicas tolerate the loss of one node, and five the loss of two. No volume starts
    /// until this many nodes are present.
    #[must_use]
    pub fn replicas(mut self, replicas: usize) -> Self {
        self.replicas = replicas.max(1);
        self
    }

    /// Sets the number of volumes over which the folders are spread. The minimum is 1. It cannot be
    /// changed later.
    ///
    /// By default, a new set has three volumes, and a set that release 0.1.1 has created keeps
    /// its 16. Each volume has one leader, so use one volume for each node that the cluster will
    /// have. More volumes make the batches of writes smaller, and take about 2 MiB for each
    /// replica.
    #[must_use]
    pub fn volumes(mut self, volumes: u16) -> Self {
        self.volumes = Some(volumes.max(1));
        self
    }

    /// Sets how long a node may be silent before its replicas are rebuilt on other nodes. The
    /// default is one minute.
    #[must_use]
    pub fn replace_after(mut self, time: Duration) -> Self {
        self.replace_after = time;
        self
    }

    /// Sets how many bytes per second a leader sends to a replica that is being rebuilt. The
    /// default is 32 MiB per second.
    ///
    /// The limit applies to each such replica separately, and covers the files as of the last
    /// checkpoint. The log since then is sent at full speed.
    #[must_use]
    pub fn transfer_rate(mut self, bytes_per_second: u64) -> Self {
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

    /// Sets the length of the files of this node's Raft log. The default is 64 MiB. The log takes
    /// several files, so use shorter ones on a disk of less than 2 GiB. Nodes can differ in this.
    #[must_use]
    pub fn log_file_length(mut self, bytes: u64) -> Self {
        self.log_file_length = bytes;
        self
    }

    /// Sets the Raft heartbeat and election timeouts of the volumes.
    #[must_use]
    pub fn timing(mut self, timing: Timing) -> Self {
        self.timing = timing;
        self
    }
}
