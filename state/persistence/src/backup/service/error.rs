//! [`ServiceBackupError`]: the errors of taking, reading and restoring the backups of a service.

use std::fmt::Display;
use std::io;
use std::path::PathBuf;

/// The reason why a backup of a service could not be taken, read or restored. Finished backups and
/// existing data are unchanged.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ServiceBackupError {
    /// The URL of the backups, or a setting that it needs, is invalid.
    #[error("{0}")]
    Invalid(String),
    /// The directory has no finished backup, or none with the requested ID.
    #[error("{0}")]
    NotFound(String),
    /// The directory or the backup belongs to another service.
    #[error("{0}")]
    OtherService(String),
    /// The target of a restore has data.
    #[error("{0}")]
    NotEmpty(String),
    /// A file of the backup is missing or corrupt.
    #[error("the backup is damaged: {} {problem}", file.display())]
    Damaged {
        /// The file.
        file: PathBuf,
        /// What is wrong with it.
        problem: String,
    },
    /// A later release has written the backup.
    #[error("{} has format {format}; use a newer release", file.display())]
    Newer {
        /// The manifest.
        file: PathBuf,
        /// Its format version.
        format: u32,
    },
    /// A file cannot be read or written.
    #[error("failed to use {}: {error}", path.display())]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// A node or a store is unavailable, or the service is not set up for backups.
    #[error("{0}")]
    Unavailable(String),
}

pub(super) type Result<T, E = ServiceBackupError> = std::result::Result<T, E>;

impl ServiceBackupError {
    /// Returns whether the request was wrong, such as a wrong path, rather than the operation
    /// failing.
    #[must_use]
    pub fn is_of_input(&self) -> bool {
        matches!(
            self,
            Self::Invalid(_)
                | Self::NotFound(_)
                | Self::OtherService(_)
                | Self::NotEmpty(_)
                | Self::Newer { .. }
        )
    }

    pub(super) fn unavailable(cause: impl Display) -> Self {
        Self::Unavailable(cause.to_string())
    }

    pub(super) fn damaged(file: PathBuf, problem: impl Display) -> Self {
        let problem = problem.to_string();
        Self::Damaged { file, problem }
    }
}
