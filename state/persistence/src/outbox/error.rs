//! The errors of an outbox.

use std::sync::Arc;

use crate::actor::CodecError;
use crate::{AppendError, ReadError, StoreId};

/// An error from an operation on an [`Outbox`](super::Outbox).
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OutboxError {
    /// The message failed to encode. Nothing was written.
    #[error("the message cannot be encoded, and was not queued: {0}")]
    NotEncoded(CodecError),
    /// The write failed, or its outcome is unknown; see [`AppendError`]. To retry a send with an
    /// unknown outcome, use the same [key](super::Outgoing::key).
    #[error(transparent)]
    NotWritten(AppendError),
    /// The outbox cannot be read. Nothing was changed.
    #[error("the outbox cannot be read: {0}")]
    Unreadable(CodecError),
    /// The dead letter came from another outbox, or from an outbox of another store. Nothing was
    /// changed.
    #[error(
        "the dead letter belongs to outbox {outbox:?} of store {store}; nothing was changed; pass \
         it to that outbox"
    )]
    OtherOutbox {
        /// The name of the outbox that has the dead letter.
        outbox: Arc<str>,
        /// The store of that outbox.
        store: StoreId,
    },
    /// The encoded message is too large. Nothing was written.
    #[error("the message was not queued: it has {bytes} bytes, and the limit is {bytes_max}")]
    TooLarge {
        /// The size of the message, including its ordering key and a small header.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
}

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
