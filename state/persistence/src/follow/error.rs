//! The errors of a reader.

use std::sync::Arc;

use crate::ReadError;
use crate::abbreviated::Abbreviated;

/// The reason why a reader cannot continue. No event was skipped.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FollowError {
    /// The next events are no longer in the log, because the reader was stopped for too long or is
    /// too slow. Rebuild the read model from [`Cursor::start`](super::Cursor::start). To prevent
    /// this, retain more of the log with [`Follow::keep`](super::Follow::keep).
    #[error(
        "the events after position {position} are no longer in the log, which starts at {first}: \
         the reader fell too far behind; rebuild its read model from Cursor::start()"
    )]
    Gone {
        /// The position that the reader needed next.
        position: u64,
        /// The first position in the log.
        first: u64,
    },
    /// Events of a journal were deleted before the reader saw them. If the reader does not need
    /// them, use [`Follow::without_deleted`](super::Follow::without_deleted).
    #[error(
        "events of journal {:?} were deleted before this reader saw them; the first remaining \
         sequence number is {first}; if the reader does not need them, use \
         Follow::without_deleted()",
        Abbreviated(.journal)
    )]
    Deleted {
        /// The name of the journal.
        journal: Arc<str>,
        /// The sequence number of the first remaining event.
        first: u64,
    },
    /// The reader has seen events that this store does not have. The cursor belongs to another
    /// store, or the store was restored from a backup that is older than the cursor. Rebuild the
    /// read model from [`Cursor::start`](super::Cursor::start).
    #[error(
        "the cursor {cursor} has seen events that this store does not have: it belongs to another \
         store, or is newer than the backup that was restored; rebuild the read model from \
         Cursor::start()"
    )]
    OtherHistory {
        /// The cursor as text.
        cursor: String,
    },
    /// This version of the program cannot decode an event. Deploy a version that can.
    #[error(
        "event {sequence} of journal {:?}, {name:?} version {version}, cannot be read by this \
         program: {cause}",
        Abbreviated(.journal)
    )]
    Unreadable {
        /// The name of the journal.
        journal: Arc<str>,
        /// The sequence number of the event.
        sequence: u64,
        /// The name of the event's format.
        name: String,
        /// The version of the event's format.
        version: u32,
        /// The error from decoding.
        cause: Box<dyn std::error::Error + Send + Sync>,
    },
    /// The log cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// An operator has requested a rebuild. This is only passed to `Projection::reset`.
    #[error("a rebuild of the read model was requested")]
    RebuildRequested,
    /// The read model must be rebuilt for the given reason, such as a new version of its code.
    /// `Projection::resume` can return this error, which is then passed to `Projection::reset`.
    #[error("the read model must be rebuilt, because {0}")]
    Outdated(String),
    /// Another process has changed the saved cursor. If a method of a `Projection` returns this
    /// error, a new instance resumes from the saved cursor, and no failure is reported.
    #[error("another process has changed the cursor of the read model")]
    CursorChanged,
}

impl FollowError {
    /// Returns whether a retry from the same cursor would fail in the same way.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        !matches!(self, Self::Read(ReadError::Storage(_)))
    }
}
