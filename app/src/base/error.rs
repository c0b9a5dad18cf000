//! [`AppError`], and the error of a damaged journal.

use std::io;
use std::path::PathBuf;

#[cfg(feature = "cluster")]
use treewarden_cluster::node::{NodeError, NodeFileError};
use treewarden_persistence::rows::remedy;
use treewarden_persistence::storage::StorageError;
use treewarden_persistence::{Journal, ReadError};
use treewarden_runtime::Failure;
use treewarden_supervisor::config::ConfigError;

/// The reason why an [`App`](crate::App) cannot be set up. No stored data was changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AppError {
    /// The configuration file or an environment variable is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The node file is invalid.
    #[cfg(feature = "cluster")]
    #[error(transparent)]
    NodeFile(#[from] NodeFileError),
    /// The node has failed to start.
    #[cfg(feature = "cluster")]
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
    #[cfg(not(feature = "replicas"))]
    pub(crate) fn missing_feature(setting: &str, feature: &str) -> Self {
        Self::Invalid(format!(
            "the setting {setting} needs treewarden's Cargo feature {feature}; rebuild the program \
             with it, or remove the setting"
        ))
    }

    pub(crate) fn invalid(text: impl ToString) -> Self {
        Self::Invalid(text.to_string())
    }
}

/// Returns the error of a read, with the remedy if the data is damaged.
pub(crate) fn read_failure(journal: &Journal, error: ReadError) -> Failure {
    let name = journal.name();
    if error.is_damage() {
        Failure::msg(format!(
            "failed to read {name:?}: {error}; {}",
            remedy(name)
        ))
    } else {
        error.into()
    }
}
