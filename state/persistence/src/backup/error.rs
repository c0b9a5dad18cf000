//! Why something was not backed up or not restored, and what to do.

use std::fmt;

use super::Moment;
use crate::log::{Damage, OpenError, StoreId};
use crate::storage::{FileName, StorageError, StorageErrorKind};

/// Why a backup was not made, or not restored. The last whole backup stays as it is, and so does everything that was there before.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum BackupError {
    /// The storage of the backup failed, is full, or in use by another backup.
    Backup(StorageError),
    /// The storage of the store, or of what is restored, failed.
    Store(StorageError),
    /// The store cannot be read.
    Open(OpenError),
    /// There is no store to back up.
    NoStore,
    /// There is no backup, or none was ever finished.
    NoBackup,
    /// The place of the backup has other files.
    NotEmpty {
        /// One of them.
        file: FileName,
    },
    /// The place has the backup of another store.
    OtherStore {
        /// Whose backup it is.
        backup: StoreId,
        /// The store that was to be backed up.
        store: StoreId,
    },
    /// The store went back, or on without what the backup has: it was restored, copied, or given up in part.
    OtherHistory {
        /// From this position on they differ.
        position: u64,
    },
    /// A file of the backup is not what was written.
    Damaged(Damage),
    /// A later version has made the backup.
    Newer {
        /// The manifest.
        file: FileName,
        /// The format that has to be understood.
        needs: u32,
        /// The newest format that this version understands.
        understands: u32,
    },
    /// The backup does not reach this moment.
    OutOfReach {
        /// What was asked for.
        moment: Moment,
        /// What it has.
        what: String,
    },
    /// What was restored differs from what was backed up.
    Different {
        /// Where, and how.
        what: String,
    },
    /// The store has lost data that it had before, so a backup of it would be incomplete. The
    /// backup was not changed.
    SourceLostData {
        /// What is missing.
        what: String,
    },
    /// The store, or the store in the backup, is an [internal](crate::StoreOptions::internal) part
    /// of one cluster node. It cannot restore the data of the cluster.
    Internal,
}

impl BackupError {
    /// Whether it lies in what was asked for, and not in what happened on the way.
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

impl fmt::Display for BackupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Backup(error) => write!(f, "the backup: {error}"),
            Self::Store(error) => write!(f, "the store: {error}"),
            Self::Open(error) => error.fmt(f),
            Self::NoStore => f.write_str(
                "there is no store here: no file of a log was found. The directories of voters and of volume replicas are not stores",
            ),
            Self::NoBackup => f.write_str("there is no backup here that was ever finished"),
            Self::NotEmpty { file } => write!(
                f,
                "there is {file} already, and nothing is ever overwritten: choose a place that is new or empty"
            ),
            Self::OtherStore { backup, store } => write!(
                f,
                "this is the backup of the store {backup}, not of {store}: choose another directory"
            ),
            Self::OtherHistory { position } => write!(
                f,
                "from position {position} on, the store has other events than this backup: one of them was restored, copied, or given up in \
                 part. Keep this backup, and begin another one in a new directory"
            ),
            Self::Damaged(damage) => write!(f, "the backup: {damage}"),
            Self::Newer {
                file,
                needs,
                understands,
            } => write!(
                f,
                "the backup: {file} needs a version that reads format {needs}; this one reads up to {understands}"
            ),
            Self::OutOfReach { moment, what } => {
                write!(f, "the backup does not reach {moment}: {what}")
            }
            Self::Different { what } => {
                write!(f, "what was restored differs from the backup: {what}")
            }
            Self::SourceLostData { what } => write!(
                f,
                "the backup was refused and not changed, because the store has lost data: {what}. Restore the backup into a new \
                 directory, or accept the loss and start another backup in a new directory"
            ),
            Self::Internal => f.write_str(
                "this is the internal Raft log of one cluster node, and it cannot restore the data of the cluster. Back up each store on \
                 the volumes from inside the service, with Store::backup",
            ),
        }
    }
}

impl std::error::Error for BackupError {}

impl From<OpenError> for BackupError {
    fn from(error: OpenError) -> Self {
        Self::Open(error)
    }
}
