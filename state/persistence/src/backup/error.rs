//! The errors of backups and restores.

use super::Moment;
use crate::common::error::{Damage, OpenError};
use crate::common::identity::StoreId;
use crate::storage::{FileName, StorageError, StorageErrorKind};

/// The reason why a backup or a restore failed.
///
/// The last complete backup and all existing files are unchanged.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BackupError {
    /// The storage of the backup failed, is full, or is in use by another backup.
    #[error("the backup: {0}")]
    Backup(StorageError),
    /// The storage of the store, or of the restore target, failed.
    #[error("the store: {0}")]
    Store(StorageError),
    /// The store cannot be read.
    #[error(transparent)]
    Open(OpenError),
    /// There is no store to back up.
    #[error(
        "there is no store here: no log file was found. The directories of voters and of volume \
         replicas are not stores"
    )]
    NoStore,
    /// There is no backup, or none was ever finished.
    #[error("there is no backup here that was ever finished")]
    NoBackup,
    /// The target already has files of a store, a standby or a backup. Unrelated files are ignored.
    #[error(
        "the target already has the file {file}, and nothing is ever overwritten: choose a \
         directory that is new or empty"
    )]
    NotEmpty {
        /// One of those files.
        file: FileName,
    },
    /// The target holds the backup of another store.
    #[error("this is the backup of the store {backup}, not of {store}: choose another directory")]
    OtherStore {
        /// The store that the backup belongs to.
        backup: StoreId,
        /// The store that was to be backed up.
        store: StoreId,
    },
    /// The store and the backup have diverged, because the store was restored, copied or truncated.
    #[error(
        "from position {position} on, the store has other events than this backup, because it was \
         restored, copied or truncated. Keep this backup, and start another one in a new directory"
    )]
    OtherHistory {
        /// The first position at which they differ.
        position: u64,
    },
    /// A file of the backup is damaged.
    #[error("the backup: {0}")]
    Damaged(Damage),
    /// A later release made the backup in a format that this release cannot read.
    #[error(
        "the backup: {file} needs a version that reads format {needs}; this one reads up to \
         {understands}"
    )]
    Newer {
        /// The manifest.
        file: FileName,
        /// The format version that the backup requires.
        needs: u32,
        /// The newest format version that this release reads.
        understands: u32,
    },
    /// The backup does not cover the requested restore point.
    #[error("the backup does not reach {moment}: {what}")]
    OutOfReach {
        /// The requested restore point.
        moment: Moment,
        /// A description of what the backup covers.
        what: String,
    },
    /// The restored data differs from the data that was backed up.
    #[error("the restored data differs from the backup: {what}")]
    Different {
        /// A description of the difference.
        what: String,
    },
    /// The store has lost data that it had before, so a backup of it would be incomplete. The
    /// backup was not changed.
    #[error(
        "the backup was refused and not changed, because the store has lost data: {what}. Restore \
         the backup into a new directory, or accept the loss and start another backup in a new \
         directory"
    )]
    SourceLostData {
        /// A description of the missing data.
        what: String,
    },
    /// The store, or the store in the backup, is an [internal](crate::StoreOptions::internal) part
    /// of one cluster node. It cannot restore the data of the cluster.
    #[error(
        "this is the internal Raft log of one cluster node, and it cannot restore the data of the \
         cluster. Back up each store on the volumes from inside the service, with Store::backup"
    )]
    Internal,
}

impl BackupError {
    /// Returns whether the request was wrong, such as a wrong path, rather than the operation
    /// failing.
    #[must_use]
    pub fn is_of_input(&self) -> bool {
        let is_unreadable = |error: &StorageError| {
            let denied = std::io::ErrorKind::PermissionDenied;
            let cause = error.cause.as_ref();
            error.kind == StorageErrorKind::NotFound
                || cause.is_some_and(|cause| cause.kind() == denied)
        };
        match self {
            Self::Backup(error) | Self::Store(error) | Self::Open(OpenError::Storage(error)) => {
                is_unreadable(error)
            }
            Self::Open(OpenError::Damaged(_))
            | Self::Damaged(_)
            | Self::Different { .. }
            | Self::SourceLostData { .. } => false,
            _ => true,
        }
    }
}

impl From<OpenError> for BackupError {
    fn from(error: OpenError) -> Self {
        Self::Open(error)
    }
}
