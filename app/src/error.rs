//! [`AppError`].

use std::io;
use std::path::PathBuf;

use treewarden_cluster::node::{NodeError, NodeFileError};
use treewarden_persistence::storage::StorageError;
use treewarden_supervisor::config::ConfigError;

/// The reason why an [`App`](super::App) cannot be set up. No stored data was changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AppError {
    /// The configuration file or an environment variable is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The node file is invalid.
    #[error(transparent)]
    NodeFile(#[from] NodeFileError),
    /// The node has failed to start.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// The PostgreSQL server cannot be used.
    #[error(transparent)]
    Database(#[from] StorageError),
    /// A setting or a name is invalid, or the settings contradict each other.
    #[error("{0}")]
    Invalid(String),
    /// The stored data belongs to another app, node or deployment, or a part of it is missing.
    #[error("{0}")]
    OtherData(String),
    /// The data directory cannot be read or written.
    #[error("failed to use {}: {error}", path.display())]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
}

impl AppError {
    pub(super) fn invalid(text: impl ToString) -> Self {
        Self::Invalid(text.to_string())
    }
}
