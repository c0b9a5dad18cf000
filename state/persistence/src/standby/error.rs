//! What can go wrong between a copy and its source.

use std::fmt;

use crate::log::OpenError;
use crate::storage::{FileName, StorageError};

/// Why a copy does not go on.
#[derive(Debug)]
#[non_exhaustive]
pub enum StandbyError {
    /// The storage of the copy, or of the source, failed. Open it again.
    Storage(StorageError),
    /// The files of the copy are no log, damaged, or of a later version.
    Open(OpenError),
    /// The copy and the source have different events from this position on: either one went on without the other, or they are different stores.
    /// Keep the copy's files if it may have been written to, and begin anew in an empty directory.
    Diverged {
        /// The first position that they do not share, or 0.
        position: u64,
    },
    /// What the source has there is not what was written. Nothing of it was taken.
    Damaged {
        /// The file of the log.
        file: FileName,
        /// Where in it.
        offset: u64,
    },
    /// The other side speaks a later version, or is something else.
    NotUnderstood,
    /// The source was closed.
    Closed,
}

impl fmt::Display for StandbyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Storage(error) => error.fmt(f),
            Self::Open(error) => error.fmt(f),
            Self::Diverged { position } => write!(
                f,
                "the copy and the store differ from position {position} on; keep the copy's files, and begin anew in an empty directory"
            ),
            Self::Damaged { file, offset } => write!(
                f,
                "{file} does not have what was written at offset {offset}; look at the store with `treewarden store check`"
            ),
            Self::NotUnderstood => {
                f.write_str("the other side speaks a later version; bring both to the same one")
            }
            Self::Closed => {
                f.write_str("the store was closed; its copies follow whoever opens it next")
            }
        }
    }
}

impl std::error::Error for StandbyError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Storage(error) => Some(error),
            Self::Open(error) => Some(error),
            _ => None,
        }
    }
}

impl From<StorageError> for StandbyError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

impl From<OpenError> for StandbyError {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Storage(error) => Self::Storage(error),
            error => Self::Open(error),
        }
    }
}
