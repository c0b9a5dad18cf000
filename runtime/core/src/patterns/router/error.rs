//! The errors of tells and asks through a router.

use std::fmt;

use super::send::Unrouted;
use crate::message::error::{AskError, NO_WORKER_FOR_ASK, NO_WORKER_FOR_TELL, TellError};

/// The error of a tell through a router. It contains the message, which was not sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum RouteError<M> {
    /// No worker is eligible: there are none, or all are stopped or ejected. This is
    /// also returned if the message is too heavy for the eligible workers, but a worker with a higher
    /// weight limit is restarting or ejected.
    NobodyEligible(M),
    /// All eligible workers are full. This is returned for [`try_tell`](super::Router::try_tell),
    /// and for [`tell`](super::Router::tell) where the policy of the mailbox is to refuse.
    Full(M),
    /// The message weighs more than the mailbox of any eligible worker may hold, or for a keyed
    /// message, that of its owner.
    TooHeavy(M),
}

impl<M> RouteError<M> {
    /// The message.
    pub fn into_message(self) -> M {
        match self {
            Self::NobodyEligible(message) | Self::Full(message) | Self::TooHeavy(message) => {
                message
            }
        }
    }
}

impl<M> From<Unrouted<M, TellError<M>>> for RouteError<M> {
    fn from(unrouted: Unrouted<M, TellError<M>>) -> Self {
        match unrouted {
            Unrouted::NobodyEligible(message) => Self::NobodyEligible(message),
            Unrouted::Full(message) => Self::Full(message),
            Unrouted::Failed(error) => match error {
                TellError::Full(message) => Self::Full(message),
                TellError::TooHeavy(message) => Self::TooHeavy(message),
                TellError::Stopped(message) | TellError::Gone(message) => {
                    Self::NobodyEligible(message)
                }
            },
        }
    }
}

impl<M> fmt::Display for RouteError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NobodyEligible(_) => NO_WORKER_FOR_TELL,
            Self::Full(_) => "all workers are full; the message was not queued",
            Self::TooHeavy(_) => {
                "the message weighs more than the mailbox of its worker holds; it was not queued"
            }
        })
    }
}

impl<M> fmt::Debug for RouteError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NobodyEligible(_) => "NobodyEligible(..)",
            Self::Full(_) => "Full(..)",
            Self::TooHeavy(_) => "TooHeavy(..)",
        })
    }
}

impl<M> std::error::Error for RouteError<M> {}

/// Why an ask through a router has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RoutedAskError {
    /// No worker is eligible, or in a [`gather`](super::Router::gather), this worker is not. The
    /// message was not created.
    NotEligible,
    /// The ask to the chosen worker failed.
    Failed(AskError),
}

impl RoutedAskError {
    /// Whether the request has surely not been handled, so that it can be sent again without harm.
    pub fn is_safe_to_retry(self) -> bool {
        match self {
            Self::NotEligible => true,
            Self::Failed(error) => error.is_safe_to_retry(),
        }
    }
}

impl fmt::Display for RoutedAskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotEligible => f.write_str(NO_WORKER_FOR_ASK),
            Self::Failed(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for RoutedAskError {}
