//! The errors of durable timers.

use super::schedule::TIMERS_MAX;
use crate::actor::CodecError;
use crate::{AppendError, ReadError};

/// An error from loading or setting durable timers. The existing timers are unchanged.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TimersError {
    /// The stored timers cannot be read.
    #[error("the timers of an actor cannot be read: {0}")]
    Unreadable(CodecError),
    /// The actor already has 1000 timers.
    #[error("the timer was not set: an actor can have at most {TIMERS_MAX} timers")]
    TooMany,
    /// The timers were loaded from a different store than the actor's. The value is an
    /// [`AppendError::OtherStore`].
    #[error("the timer was not set: {0}")]
    OtherStore(AppendError),
}

impl From<AppendError> for TimersError {
    fn from(error: AppendError) -> Self {
        Self::Unreadable(error.into())
    }
}

impl From<ReadError> for TimersError {
    fn from(error: ReadError) -> Self {
        Self::Unreadable(error.into())
    }
}
