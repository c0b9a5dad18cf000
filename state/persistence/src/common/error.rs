//! The errors of appending to, opening and reading a store.

use std::fmt;
use std::sync::Arc;

use treewarden_base::lease::Token;

use super::files::file_of;
use super::identity::StoreId;
use super::names::NAME_MAX;
use crate::abbreviated::Abbreviated;
use crate::storage::{FileName, StorageError};

/// The reason why an append was not acknowledged.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AppendError {
    /// The journal does not end at the expected sequence number, because another writer has
    /// appended to it or deleted it. Nothing was written. Read the journal again before you retry.
    #[error(
        "journal {:?} ends at sequence {found}, not {expected}: another writer has appended to it \
         or deleted it; nothing was written",
        Abbreviated(.journal)
    )]
    Conflict {
        /// The name of the journal.
        journal: Arc<str>,
        /// The last sequence number that the caller expected.
        expected: u64,
        /// The actual last sequence number, or 0 if the journal that the handle knew was deleted.
        found: u64,
    },
    /// The append exceeds 16 MiB, or the name of a journal or an event exceeds 1024 bytes. Nothing
    /// was written.
    #[error(
        "{} of {bytes} bytes is over the limit of {bytes_max}; nothing was written",
        if *.bytes_max == NAME_MAX { "a journal or event name" } else { "an append" }
    )]
    TooLarge {
        /// The size of the append or the name.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
    /// The disk is full. Nothing was written, all acknowledged data is safe, and reads still work.
    /// Appends succeed again once there is free space.
    #[error(
        "the disk is full; nothing was written, and appends succeed again once there is free \
         space: {0}"
    )]
    Full(StorageError),
    /// Another writer has opened the store, so this `Store` accepts no more writes. It is unknown
    /// whether the new writer has this append.
    #[error("another process has opened this store for writing, so this one is fenced: {0}")]
    Fenced(StorageError),
    /// The storage failed during this append, and the store accepts no more writes. After the store
    /// is reopened, the append is either complete or absent.
    #[error(
        "the storage failed during this append, which may or may not have been written; open the \
         store again: {0}"
    )]
    Unknown(StorageError),
    /// The storage had already failed. Nothing was written. Open the store again.
    #[error("the storage has failed before; nothing was written; open the store again: {0}")]
    Failed(StorageError),
    /// The store was already closed. Nothing was written.
    #[error("the store is closed; nothing was written")]
    Closed,
    /// A transaction was given a journal of another store, or of an earlier opening of the same
    /// store. Nothing was written. A retry fails in the same way.
    #[error(
        "journal {:?} belongs to {}; nothing was written; create the journal, outbox or timers \
         from the same Store as the actor or transaction",
        Abbreviated(.journal),
        other_owner(*.journal_store, *.store)
    )]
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
    /// Returns whether it is certain that nothing was written, so that a retry is safe.
    #[must_use]
    pub fn is_certain(&self) -> bool {
        !matches!(self, Self::Fenced(_) | Self::Unknown(_))
    }
}

fn other_owner(journal_store: StoreId, store: StoreId) -> String {
    if journal_store == store {
        format!("another opening of store {store}")
    } else {
        format!("store {journal_store}, but the transaction writes to store {store}")
    }
}

/// The reason why a store was not opened. Its data is unchanged.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OpenError {
    /// The storage failed, is full, or is in use by another process.
    #[error("the store was not opened: {0}")]
    Storage(StorageError),
    /// Data that had been durable is corrupt, truncated or missing. [`Damage::kind`] says which.
    #[error(
        "the store was not opened, and not changed: {0}. {remedy}",
        remedy = fmt::from_fn(|f| .0.write_remedy(f))
    )]
    Damaged(Damage),
    /// A later release wrote a file in a format that this release would misread.
    #[error(
        "the store was not opened, and not changed: {file} needs a version that reads format \
         {needs}; this one reads up to {understands}"
    )]
    Newer {
        /// The name of the file.
        file: FileName,
        /// The format version that the file requires.
        needs: u32,
        /// The newest format version that this release reads.
        understands: u32,
    },
    /// The store has already been opened with a higher fencing token. The lease of this token has
    /// ended, so its holder must not write.
    #[error(
        "the store was not opened with the token {token}: it has been opened with {seen} since, so \
         another owner has the lease now"
    )]
    Fenced {
        /// The token that the caller presented.
        token: Token,
        /// The highest token that the store was opened with.
        seen: Token,
    },
    /// The files belong to a backup. Restore the backup, and open the result.
    #[error(
        "the store was not opened: {file} belongs to a backup. Restore it into a new directory, \
         with treewarden store restore or Backup::restore, and open that"
    )]
    Backup {
        /// One of the backup's files.
        file: FileName,
    },
    /// A restore into this storage was started but did not finish.
    #[error(
        "the store was not opened: a restore into this directory was interrupted, as the file \
         {file} shows. Move any files of your own out of it. Remove this directory, and restore again"
    )]
    Unfinished {
        /// The marker file of the restore.
        file: FileName,
    },
    /// The files belong to a [standby replica](crate::standby) that has never had a complete state
    /// of its source.
    #[error(
        "the store was not opened: this replica has not fetched enough of its source to take over, \
         as the file {file} shows. Let it catch up, open another replica, or restore a backup"
    )]
    Incomplete {
        /// The marker file of the missing data.
        file: FileName,
    },
}

/// The location and the kind of damage in a store's files.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Damage {
    /// The damaged file.
    pub file: FileName,
    /// The offset of the first byte that cannot be trusted.
    pub offset: u64,
    /// The position of the first entry that cannot be trusted, if it is known. All earlier entries
    /// are intact.
    pub position: Option<u64>,
    /// A description of the damage.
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
pub(crate) const REPLICA_REMEDY: &str = "The replica that served these bytes is damaged, and the other replicas may be intact. Do not \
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

impl From<StorageError> for OpenError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// The reason why a read failed. Nothing was changed.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReadError {
    /// The storage failed.
    #[error(transparent)]
    Storage(StorageError),
    /// The stored bytes differ from those that were written.
    #[error("{0}")]
    Damaged(Damage),
    /// An event is missing, although it was not deleted and later events exist.
    #[error("event {sequence} of journal {:?} is missing; restore a backup", Abbreviated(.journal))]
    Missing {
        /// The name of the journal.
        journal: Arc<str>,
        /// The sequence number of the event.
        sequence: u64,
    },
    /// The requested events were deleted. Start from a snapshot, or from `first`.
    #[error("the requested events were deleted; the first remaining sequence number is {first}")]
    Gone {
        /// The sequence number of the first remaining event.
        first: u64,
    },
    /// The journal was [deleted](crate::Journal::delete) during the replay. Its name may already
    /// belong to a new journal, which a new replay reads.
    #[error("the journal was deleted while it was being read")]
    JournalDeleted,
}

impl From<StorageError> for ReadError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// Returns the damage for a file that belongs to another store than the other files.
pub(crate) fn other_store(file: &FileName, expected: StoreId, found: StoreId) -> Damage {
    let what = format!("it belongs to the store {found}, and the others to {expected}");
    Damage::in_file(file.clone(), 0, &what)
}
