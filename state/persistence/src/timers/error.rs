//! Why timers were not read, or not set.

use std::fmt;

use super::schedule::TIMERS_MAX;
use crate::actor::CodecError;
use crate::{AppendError, ReadError};

/// Why timers were not read, or not set. The others are as they were.
#[derive(Debug)]
#[non_exhaustive]
pub enum TimersError {
    /// They cannot be read, for this reason.
    Unreadable(CodecError),
    /// The actor has 1000 timers.
    TooMany,
    /// The timers were loaded from another store than the one of the actor. The value is an
    /// [`AppendError::OtherStore`].
    OtherStore(AppendError),
}

impl fmt::Display for TimersError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable(error) => write!(f, "the timers of an actor cannot be read: {error}"),
            Self::OtherStore(error) => write!(f, "the timer was not set: {error}"),
            Self::TooMany => write!(
                f,
                "the timer was not set: an actor has at most {TIMERS_MAX} of them"
            ),
        }
    }
}

impl std::error::Error for TimersError {}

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
