//! Why an outbox did not do what it was asked to.

use std::fmt;
use std::sync::Arc;

use crate::actor::CodecError;
use crate::{AppendError, ReadError, StoreId};

/// Why an outbox did not do what it was asked to.
#[derive(Debug)]
#[non_exhaustive]
pub enum OutboxError {
    /// The message cannot be encoded. Nothing was written.
    NotEncoded(CodecError),
    /// It was not written, or nobody knows: see [`AppendError`]. To repeat a send whose fate is unknown, use the same
    /// [key](super::Outgoing::key).
    NotWritten(AppendError),
    /// The outbox cannot be read. Nothing was changed.
    Unreadable(CodecError),
    /// A dead letter was listed by another outbox, or by an outbox of another store. Nothing was
    /// changed.
    OtherOutbox {
        /// The name of the outbox that has the dead letter.
        outbox: Arc<str>,
        /// The store of that outbox.
        store: StoreId,
    },
}

impl fmt::Display for OutboxError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotEncoded(error) => {
                write!(
                    f,
                    "the message cannot be encoded, and was not queued: {error}"
                )
            }
            Self::NotWritten(error) => error.fmt(f),
            Self::Unreadable(error) => write!(f, "the outbox cannot be read: {error}"),
            Self::OtherOutbox { outbox, store } => write!(
                f,
                "the dead letter belongs to outbox {outbox:?} of store {store}; nothing was changed; pass it to that outbox"
            ),
        }
    }
}

impl std::error::Error for OutboxError {}

impl From<AppendError> for OutboxError {
    fn from(error: AppendError) -> Self {
        Self::NotWritten(error)
    }
}

impl From<ReadError> for OutboxError {
    fn from(error: ReadError) -> Self {
        Self::Unreadable(error.into())
    }
}
