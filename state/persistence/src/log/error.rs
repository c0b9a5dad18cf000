//! Why something was not written, not opened or not read, and what the caller can do.

use std::fmt;
use std::sync::Arc;

use treewarden_base::lease::Token;

use super::file_of;
use super::format::StoreId;
use crate::storage::{FileName, StorageError};

/// Why an append was not answered with success.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum AppendError {
    /// The journal does not end where the caller thought. Nothing was written. Somebody else has written to it: read it again.
    Conflict {
        /// The name of the journal.
        journal: Arc<str>,
        /// The last sequence that the caller knew of.
        expected: u64,
        /// The last sequence that there is.
        found: u64,
    },
    /// More bytes than an append may have. Nothing was written.
    TooLarge {
        /// The size of the append.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
    /// There is no room on the disk. Nothing was written, everything that was answered is safe, and reading goes on. Appends succeed again
    /// once there is room.
    Full(StorageError),
    /// Somebody else has opened the store for writing. This store writes no more. Whether the other one has this append is unknown.
    Fenced(StorageError),
    /// The storage failed while this was written. The store writes no more; once it has been opened again, the append is there as a whole
    /// or not at all.
    Unknown(StorageError),
    /// The storage had failed before. Nothing was written. Open the store again.
    Failed(StorageError),
    /// The store was closed before. Nothing was written.
    Closed,
    /// A transaction was given a journal of another store, or of an earlier opening of the same
    /// store. Nothing was written. A retry fails in the same way.
    OtherStore {
        /// The name of the journal.
        journal: Arc<str>,
        /// The store of the journal.
        journal_store: StoreId,
        /// The store of the transaction.
        store: StoreId,
    },
}

impl AppendError {
    /// Whether it is certain that nothing was written, so that the same append can be repeated without harm.
    #[must_use]
    pub fn is_certain(&self) -> bool {
        !matches!(self, Self::Fenced(_) | Self::Unknown(_))
    }
}

impl fmt::Display for AppendError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Conflict {
                journal,
                expected,
                found,
            } => write!(
                f,
                "journal {journal:?} ends at sequence {found}, not {expected}: somebody else has written to it; nothing was written"
            ),
            Self::TooLarge { bytes, bytes_max } => write!(
                f,
                "an append of {bytes} bytes is over the limit of {bytes_max}; nothing was written"
            ),
            Self::Full(error) => write!(
                f,
                "the disk is full; nothing was written, and appends succeed again once there is room: {error}"
            ),
            Self::Fenced(error) => write!(
                f,
                "another process has opened this store for writing; this one writes no more: {error}"
            ),
            Self::Unknown(error) => write!(
                f,
                "the storage failed during this append, which may have been written or not; open the store again: {error}"
            ),
            Self::Failed(error) => write!(
                f,
                "the storage has failed before; nothing was written; open the store again: {error}"
            ),
            Self::Closed => f.write_str("the store is closed; nothing was written"),
            Self::OtherStore {
                journal,
                journal_store,
                store,
            } => {
                match journal_store == store {
                    true => write!(
                        f,
                        "journal {journal:?} belongs to another opening of store {store}"
                    ),
                    false => write!(
                        f,
                        "journal {journal:?} belongs to store {journal_store}, but the transaction writes to store {store}"
                    ),
                }?;
                f.write_str(
                    "; nothing was written; create the journal, outbox or timers from the same Store as the actor or transaction",
                )
            }
        }
    }
}

impl std::error::Error for AppendError {}

/// Why a store was not opened. Its files are as they were.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum OpenError {
    /// The storage failed, is full, or in use by another process.
    Storage(StorageError),
    /// Data that had been durable is corrupt, truncated or missing. [`Damage::kind`] says which.
    Damaged(Damage),
    /// A later version has written this file, and earlier ones would misread it.
    Newer {
        /// The file.
        file: FileName,
        /// The format that has to be understood.
        needs: u32,
        /// The newest format that this version understands.
        understands: u32,
    },
    /// Somebody with a higher token has opened the store before. Whoever has this one may no longer write: its lease is over.
    Fenced {
        /// The token with which it was to be opened.
        token: Token,
        /// The highest that was here.
        seen: Token,
    },
    /// These are the files of a backup, which nothing but backups may change.
    Backup {
        /// One of them.
        file: FileName,
    },
    /// Somebody began to restore a backup here, and did not finish.
    Unfinished {
        /// The file that says so.
        file: FileName,
    },
    /// This is the beginning of a [copy](crate::standby), which has never had a whole state of its source.
    Incomplete {
        /// The file that says so.
        file: FileName,
    },
}

/// What is damaged, where, and how much is certain.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Damage {
    /// The file.
    pub file: FileName,
    /// The first byte that is not certain.
    pub offset: u64,
    /// The position of the first entry that is not certain, if that is known: everything before it is whole.
    pub position: Option<u64>,
    /// What is wrong.
    pub what: String,
    /// Whether the file is corrupt, truncated or missing.
    pub kind: DamageKind,
    /// Whether a replica served the bytes. The remedy depends on it.
    is_replicated: bool,
}

/// How a file differs from what was written to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DamageKind {
    /// Bytes of the file are invalid or unreadable.
    Corrupt,
    /// The valid data of the newest file ends before the point up to which it was synced.
    Truncated,
    /// The file does not exist.
    Missing,
}

/// The remedy for damage on a [replicated](crate::storage::Storage::is_replicated) storage.
pub(super) const REPLICA_REMEDY: &str = "The replica that served these bytes is damaged, and the other replicas may be intact. Do not \
     truncate the store; see the Volumes guide on how to replace a replica";

impl Damage {
    pub(crate) fn new(segment: u64, offset: u64, what: &str) -> Self {
        Self::in_file(file_of(segment), offset, what)
    }

    pub(crate) fn in_file(file: FileName, offset: u64, what: &str) -> Self {
        Self {
            file,
            offset,
            position: None,
            what: what.into(),
            kind: DamageKind::Corrupt,
            is_replicated: false,
        }
    }

    pub(crate) fn of_kind(self, kind: DamageKind) -> Self {
        Self { kind, ..self }
    }

    pub(crate) fn at_position(self, position: Option<u64>) -> Self {
        Self { position, ..self }
    }

    pub(crate) fn served_by_replica(self, is_replicated: bool) -> Self {
        Self {
            is_replicated,
            ..self
        }
    }

    /// Writes what an operator can do about a store with this damage.
    fn write_remedy(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_replicated {
            return f.write_str(REPLICA_REMEDY);
        }
        f.write_str("Restore a backup")?;
        if self.kind == DamageKind::Missing {
            f.write_str(", or put the file back")?;
        }
        match self.position {
            None => Ok(()),
            Some(0) => f.write_str(
                ". Nothing before the damage can be kept: StoreOptions::give_up_from(0) deletes everything and starts an empty store, \
                 so copy the files first",
            ),
            Some(position) => write!(
                f,
                ". To accept the loss, copy the files and open the store with StoreOptions::give_up_from({position}), which keeps what \
                 is before that position and deletes the rest"
            ),
        }
    }
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            file, offset, what, ..
        } = self;
        match self.kind {
            DamageKind::Missing => write!(f, "{file} is missing: {what}"),
            _ => write!(f, "{file} is damaged at offset {offset}: {what}"),
        }
    }
}

impl fmt::Display for OpenError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Storage(error) => write!(f, "the store was not opened: {error}"),
            Self::Damaged(damage) => {
                write!(f, "the store was not opened, and not changed: {damage}. ")?;
                damage.write_remedy(f)
            }
            Self::Newer {
                file,
                needs,
                understands,
            } => write!(
                f,
                "the store was not opened, and not changed: {file} needs a version that reads format {needs}; this one reads up to \
                 {understands}"
            ),
            Self::Fenced { token, seen } => write!(
                f,
                "the store was not opened with the token {token}: {seen} was here since, so somebody else has the lease now"
            ),
            Self::Backup { file } => write!(
                f,
                "the store was not opened: {file} belongs to a backup. Restore it into a new directory, with treewarden store restore or \
                 Backup::restore, and open that"
            ),
            Self::Unfinished { file } => write!(
                f,
                "the store was not opened: a backup was being restored here, which was interrupted ({file} says so). Remove this directory, and \
                 restore again"
            ),
            Self::Incomplete { file } => write!(
                f,
                "the store was not opened: this copy has not fetched enough of its source to take its place ({file} says so). Let it follow \
                 until it has, open another copy, or restore a backup"
            ),
        }
    }
}

impl std::error::Error for OpenError {}

impl From<StorageError> for OpenError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// Why something could not be read. Nothing was changed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ReadError {
    /// The storage failed.
    Storage(StorageError),
    /// What lies there is not what was written.
    Damaged(Damage),
    /// An event is neither there nor deleted, although later ones are.
    Missing {
        /// The name of the journal.
        journal: Arc<str>,
        /// The sequence of the event.
        sequence: u64,
    },
    /// The events from there on were deleted. Begin with a snapshot, or with `first`.
    Gone {
        /// The first sequence that is left.
        first: u64,
    },
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Storage(error) => error.fmt(f),
            Self::Damaged(damage) => damage.fmt(f),
            Self::Missing { journal, sequence } => write!(
                f,
                "event {sequence} of journal {journal:?} is missing; restore a backup"
            ),
            Self::Gone { first } => write!(
                f,
                "these events were deleted; the first that is left has the sequence {first}"
            ),
        }
    }
}

impl std::error::Error for ReadError {}

impl From<StorageError> for ReadError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// Two files that belong to different stores.
pub(crate) fn other_store(file: &FileName, expected: StoreId, found: StoreId) -> Damage {
    let what = format!("it belongs to the store {found}, and the others to {expected}");
    Damage::in_file(file.clone(), 0, &what)
}
