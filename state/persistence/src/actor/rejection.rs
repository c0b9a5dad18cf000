//! Distinguishes a caller's mistake from a failure of the actor.
//!
//! A message whose data cannot be stored is rejected. The actor keeps running, because a restart
//! would not help and would let callers use up the restart intensity of its supervisor.

use std::error::Error;

use treewarden_runtime::{AskError, Failure};

use super::stored::CodecError;
use crate::AppendError;
use crate::outbox::OutboxError;
use crate::timers::TimersError;

/// The reason why a message was rejected.
pub(super) struct Rejection {
    /// The error for the caller.
    pub(super) error: AskError,
    /// The error for the log.
    pub(super) cause: Failure,
}

impl Rejection {
    pub(super) fn not_encoded(cause: CodecError) -> Self {
        Self {
            error: AskError::NotEncoded,
            cause: Failure::boxed(cause),
        }
    }

    pub(super) fn too_large(bytes: usize, bytes_max: usize) -> Self {
        Self {
            error: too_large(bytes_max),
            cause: AppendError::TooLarge { bytes, bytes_max }.into(),
        }
    }

    /// Returns the rejection that `failure` stands for, or `failure` if the actor has failed.
    pub(super) fn of(failure: Failure) -> Result<Self, Failure> {
        let found = failure.chain().find_map(caller_error);
        match found {
            Some(error) => Ok(Self {
                error,
                cause: failure,
            }),
            None => Err(failure),
        }
    }
}

fn limit(limit: usize) -> u32 {
    u32::try_from(limit).unwrap_or(u32::MAX)
}

fn too_large(bytes_max: usize) -> AskError {
    let bytes_max = limit(bytes_max);
    AskError::TooLarge { bytes_max }
}

fn caller_error(error: &(dyn Error + 'static)) -> Option<AskError> {
    if let Some(AppendError::TooLarge { bytes_max, .. }) = error.downcast_ref() {
        return Some(too_large(*bytes_max));
    }
    if let Some(error) = error.downcast_ref() {
        return match error {
            OutboxError::NotEncoded(_) => Some(AskError::NotEncoded),
            OutboxError::TooLarge { bytes_max, .. }
            | OutboxError::NotWritten(AppendError::TooLarge { bytes_max, .. }) => {
                Some(too_large(*bytes_max))
            }
            _ => None,
        };
    }
    match error.downcast_ref()? {
        TimersError::TooMany => Some(AskError::TooMany {
            count_max: limit(crate::timers::TIMERS_MAX),
        }),
        _ => None,
    }
}
