//! The errors of a group router.

use std::fmt;

use super::reference::ClusterTellError;
use crate::remote::RemoteAskError;

/// The error of a tell through a router. It contains the message, which was not sent.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GroupRouteError<M> {
    /// No member is eligible: the group is empty, or all members are unreachable, draining, stopped
    /// or ejected.
    #[error("{NO_MEMBER}")]
    NobodyEligible(M),
    /// All eligible members are full.
    #[error("all members of the group are full; the message was not sent")]
    Full(M),
    /// The message cannot be sent to any member, for example because it is too large.
    #[error("{0}")]
    Failed(ClusterTellError<M>),
}

impl<M> GroupRouteError<M> {
    /// Returns the message.
    pub fn into_message(self) -> M {
        match self {
            Self::NobodyEligible(message) | Self::Full(message) => message,
            Self::Failed(error) => error.into_message(),
        }
    }
}

const NO_MEMBER: &str = "the group has no eligible member: it is empty, or all are unreachable, draining, stopped or ejected; the message was not sent";

impl<M> fmt::Debug for GroupRouteError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "GroupRouteError({self})")
    }
}

/// The reason why an ask through a router has no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GroupAskError {
    /// No member is eligible, or in a [gather](super::GroupRouter::ask_all), this member is
    /// not. The message was not created.
    #[error("{}", NO_MEMBER)]
    NobodyEligible,
    /// The ask to the chosen member failed.
    #[error("{0}")]
    Failed(RemoteAskError),
}

impl GroupAskError {
    /// Returns `true` if the request was certainly not handled, so that it is safe to send it
    /// again.
    pub fn is_safe_to_retry(&self) -> bool {
        match self {
            Self::NobodyEligible => true,
            Self::Failed(error) => error.is_safe_to_retry(),
        }
    }
}
