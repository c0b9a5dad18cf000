//! The errors of replication between a source and its replica.

use crate::common::error::OpenError;
use crate::storage::{FileName, StorageError};

/// The reason why a replica cannot continue.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StandbyError {
    /// The storage of the replica or of the source failed. Open it again.
    #[error("{0}")]
    Storage(#[source] StorageError),
    /// The files of the replica are not a log, are damaged, or come from a later release.
    #[error("{0}")]
    Open(#[source] OpenError),
    /// The replica and the source have different events. Either one of them continued without the
    /// other, or they are different stores. Keep the replica's files if it may have accepted
    /// writes, and start a new replica in an empty directory.
    #[error(
        "the replica and the store differ from position {position} on; keep the replica's files, \
         and start a new replica in an empty directory"
    )]
    Diverged {
        /// The first position at which they differ, or 0.
        position: u64,
    },
    /// Data of the source is damaged. The replica has not stored any of it.
    #[error("{file} is damaged at offset {offset}; check the store with `treewarden store check`")]
    Damaged {
        /// The log file.
        file: FileName,
        /// The offset of the damage in the file.
        offset: u64,
    },
    /// The peer uses a later version of the protocol, or another protocol.
    #[error("the peer uses a later version of the standby protocol; run the same version on both")]
    NotUnderstood,
    /// The source's store was closed.
    #[error("the store was closed; its replicas follow the next process that opens it")]
    Closed,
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
