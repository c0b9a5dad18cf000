//! [`FollowError`]: why a reader can't go on, and what to do.

use std::fmt;
use std::sync::Arc;

use crate::ReadError;

/// Why a reader can't go on. No event was passed over.
#[derive(Debug)]
#[non_exhaustive]
pub enum FollowError {
    /// What comes next is no longer in the log: the reader was away for too long, or is too slow. Build the read model anew, from
    /// [`Cursor::start`](super::Cursor::start); or keep more for it, with [`Follow::keep`](super::Follow::keep).
    Gone {
        /// The next position that the reader wanted.
        position: u64,
        /// The first that is there.
        first: u64,
    },
    /// Events of a journal were deleted before the reader saw them. If it can do without, use
    /// [`Follow::without_deleted`](super::Follow::without_deleted).
    Deleted {
        /// The name of the journal.
        journal: Arc<str>,
        /// The first event that is there.
        first: u64,
    },
    /// The reader has seen events that this store doesn't have: the cursor is of another store, or the store was restored from a backup that is
    /// older than the cursor. Build the read model anew, from [`Cursor::start`](super::Cursor::start).
    OtherHistory {
        /// The text of the cursor.
        cursor: String,
    },
    /// An event could not be read by this version of the program. Start a version that reads it.
    Unreadable {
        /// The name of the journal.
        journal: Arc<str>,
        /// The place of the event in it.
        sequence: u64,
        /// The name of its format.
        name: String,
        /// The version of its format.
        version: u32,
        /// What the program said.
        cause: Box<dyn std::error::Error + Send + Sync>,
    },
    /// The log can't be read.
    Read(ReadError),
}

impl FollowError {
    /// Whether another attempt from the same cursor would meet it again.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        !matches!(self, Self::Read(ReadError::Storage(_)))
    }
}

impl fmt::Display for FollowError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Gone { position, first } => write!(
                f,
                "what follows position {position} is no longer in the log, which begins at {first}: the reader was away for too long; build its \
                 read model anew, from Cursor::start()"
            ),
            Self::Deleted { journal, first } => write!(
                f,
                "events of journal {journal:?} were deleted before this reader saw them; the first that is left has the sequence {first}. If it \
                 can do without them, use Follow::without_deleted()"
            ),
            Self::OtherHistory { cursor } => write!(
                f,
                "the cursor {cursor} has seen events that this store does not have: it is of another store, or newer than the backup that was \
                 restored; build the read model anew, from Cursor::start()"
            ),
            Self::Unreadable {
                journal,
                sequence,
                name,
                version,
                cause,
            } => write!(
                f,
                "event {sequence} of journal {journal:?}, {name:?} version {version}, cannot be read by this program, and is not passed over: \
                 {cause}"
            ),
            Self::Read(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for FollowError {}

impl From<ReadError> for FollowError {
    fn from(error: ReadError) -> Self {
        Self::Read(error)
    }
}
