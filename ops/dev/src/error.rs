//! The errors of a local cluster.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;

use crate::NODES_MAX;

/// The reason why a [`LocalCluster`](crate::LocalCluster) did not start, or has ended.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DevError {
    /// The cluster's directory, or a file in it, cannot be written.
    #[error("failed to use {}: {error}", path.display())]
    Dir {
        /// The directory or the file.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// Another local cluster is using this directory.
    #[error("another `treewarden dev` is using {}; stop it, or pass another --dir", .0.display())]
    InUse(PathBuf),
    /// This port and all higher ones are in use.
    #[error("there is no free port from {0} upward; pass another --port")]
    NoPort(u16),
    /// The program cannot be started.
    #[error("failed to start {program:?}: {error}")]
    Spawn {
        /// The program.
        program: OsString,
        /// The cause.
        error: io::Error,
    },
    /// The number of nodes is out of range.
    #[error("a local cluster has 1 to {NODES_MAX} nodes, not {0}")]
    NodeCount(usize),
    /// There are fewer nodes than voters.
    #[error(
        "a cluster with voters needs at least 3 nodes; raise --nodes, or pass --database-url, or \
         --no-voters for plain actors"
    )]
    TooFewNodes,
    /// The configuration file that the nodes would inherit names a database.
    #[error("{} sets database_url; pass --database-url, or unset TREEWARDEN_CONFIG", .0.display())]
    DatabaseInFile(PathBuf),
    /// A variable that the nodes would inherit names a database.
    #[error(
        "TREEWARDEN__DATABASE_URL is set, or its file is, so this shell may have the settings of a \
         deployment; unset them, or pass that URL as --database-url"
    )]
    DatabaseInShell,
    /// All nodes have exited although the user has not stopped them.
    #[error("all nodes have exited; their last lines are above")]
    AllExited,
    /// The terminal or the signal handlers failed.
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl DevError {
    /// Returns whether the cause is an invalid argument or variable.
    #[must_use]
    pub fn is_invalid_input(&self) -> bool {
        matches!(
            self,
            Self::Spawn { .. }
                | Self::NodeCount(_)
                | Self::TooFewNodes
                | Self::DatabaseInFile(_)
                | Self::DatabaseInShell
        )
    }
}
