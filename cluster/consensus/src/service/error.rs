//! The errors of the Raft store, and their conversion to lease errors.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::LeaseError;

/// The reason why no voter served a call. The call had no effect and is safe to retry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Unserved {
    /// A majority of the voters is unreachable.
    NoMajority {
        /// How long the majority has been unreachable.
        since: Duration,
        /// The voters that do not respond.
        waiting_for: Vec<String>,
    },
    /// This node cannot reach any voter.
    Unreachable {
        /// Each voter, and the reason why it is unreachable.
        tried: Vec<(String, String)>,
    },
    /// The voters did not elect a leader before the call timed out.
    NoLeader,
    /// A reachable voter is not ready to vote.
    NotReady {
        /// The name of the voter.
        voter: String,
        /// The reason.
        why: String,
    },
    /// The call failed for another reason.
    Failed {
        /// The cause.
        why: String,
    },
}

impl fmt::Display for Unserved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoMajority { since, waiting_for } => write!(
                f,
                "no majority of the voters for {}s, waiting for {}",
                since.as_secs(),
                waiting_for.join(", ")
            ),
            Self::Unreachable { tried } => {
                f.write_str("no voter can be reached")?;
                for (number, (voter, why)) in tried.iter().enumerate() {
                    let before = if number == 0 { ": " } else { "; " };
                    write!(f, "{before}{voter}: {why}")?;
                }
                Ok(())
            }
            Self::NoLeader => f.write_str("the voters elected no leader before the call timed out"),
            Self::NotReady { voter, why } => write!(f, "{voter} does not vote: {why}"),
            Self::Failed { why } => f.write_str(why),
        }
    }
}

/// The error of a call to the Raft store.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ConsensusError {
    /// No voter served the call. Nothing was changed.
    #[error("{0}; nothing was changed")]
    Unserved(Unserved),
    /// There was no response. The change may have been made, or may still be made, so read the
    /// entry before retrying.
    #[error("the change may or may not have been made: {why}")]
    Unknown {
        /// The cause.
        why: String,
    },
    /// Another owner holds the lease.
    #[error("the lease is held by another owner")]
    Held,
    /// The entry does not have the expected revision. Nothing was changed.
    #[error("{}; nothing was changed", conflict(found.as_ref()))]
    Conflict {
        /// The current revision, or `None` if the entry does not exist.
        found: Option<u64>,
    },
    /// The request is invalid or exceeds a limit. Nothing was changed.
    #[error("{why}; nothing was changed")]
    Invalid {
        /// The problem, including the limit.
        why: String,
    },
}

impl ConsensusError {
    /// Returns whether the call certainly had no effect, so that it can be retried unchanged.
    pub fn is_safe_to_retry(&self) -> bool {
        !matches!(self, Self::Unknown { .. })
    }
}

fn conflict(revision: Option<&u64>) -> String {
    match revision {
        Some(revision) => format!("the entry now has revision {revision}"),
        None => "the entry does not exist".into(),
    }
}

impl From<Unserved> for ConsensusError {
    fn from(why: Unserved) -> Self {
        Self::Unserved(why)
    }
}

impl From<ConsensusError> for LeaseError {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::Held => Self::Held,
            ConsensusError::Unknown { why } => Self::Unknown { why },
            ConsensusError::Unserved(why) => Self::Unavailable {
                why: why.to_string(),
            },
            other => Self::Unavailable {
                why: other.to_string(),
            },
        }
    }
}
