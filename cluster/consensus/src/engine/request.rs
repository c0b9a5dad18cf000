//! The requests to the store and their results. They are sent between nodes, so new variants go at
//! the end.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::Token;

use super::VoterId;
use crate::state::{
    Command, Expected, KEY_MAX, Limit, NAME_MAX, Outcome, TTL_MAX, TTL_MIN, VALUE_MAX,
};

/// A request to change the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request {
    /// Acquires a lease, or renews it for another `ttl`. A renewal returns the same fencing token.
    Acquire {
        /// The name of the lease.
        name: String,
        /// The owner. Callers that use the same string count as one owner.
        owner: String,
        /// The time to live, from when the request arrives.
        ttl: Duration,
    },
    /// Releases a lease. This has no effect if another owner holds the lease by now.
    Release {
        /// The name of the lease.
        name: String,
        /// The owner that held the lease.
        owner: String,
        /// The fencing token with which it held the lease.
        #[serde(with = "crate::state::token")]
        token: Token,
    },
    /// Sets the value of a key.
    Put {
        /// The key.
        key: String,
        /// The new value.
        #[serde(with = "serde_bytes")]
        value: Vec<u8>,
        /// The precondition of the change.
        expected: Expected,
    },
    /// Removes a key, if it exists.
    Delete {
        /// The key.
        key: String,
        /// The precondition of the change.
        expected: Expected,
    },
}

/// The result of a successful [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Answer {
    /// The owner holds the lease.
    Granted {
        /// The fencing token to present to resources.
        #[serde(with = "crate::state::token")]
        token: Token,
    },
    /// The owner no longer holds the lease with that token.
    Released,
    /// The map was changed as requested.
    Written {
        /// The revision of the last change.
        revision: u64,
    },
}

/// The reason why a request failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// This voter is not the leader. The request had no effect.
    #[error("{}", not_leader(leader.as_ref()))]
    NotLeader {
        /// The leader to ask instead. It is `None` during an election; retry soon.
        leader: Option<VoterId>,
    },
    /// A majority of the voters is unreachable. The request had no effect.
    #[error("no majority for {since:.0?}; waiting for {}", voters(waiting_for))]
    NoMajority {
        /// How long the majority has been unreachable.
        since: Duration,
        /// The voters that do not respond.
        waiting_for: Vec<VoterId>,
    },
    /// The request may have taken effect, or may still do so. Retry a lease request, which returns
    /// the same token, or read the map.
    #[error("the outcome of the request is unknown: {why}")]
    Unknown {
        /// The cause.
        why: String,
    },
    /// This voter has stopped. The request had no effect.
    #[error("this voter has stopped: {why}")]
    Stopped {
        /// The cause.
        why: String,
    },
    /// Another owner holds the lease.
    #[error("the lease is held by {owner}, with token {token}")]
    Held {
        /// That owner.
        owner: String,
        /// The fencing token of that owner.
        #[serde(with = "crate::state::token")]
        token: Token,
    },
    /// The [precondition](Expected) does not hold.
    #[error("{}", changed(revision.as_ref()))]
    Changed {
        /// The current revision of the key, or `None` if it has no value.
        revision: Option<u64>,
    },
    /// The request exceeds a limit.
    #[error("{0}")]
    Limit(Limit),
    /// The change of voters is invalid, or another one is in progress.
    #[error("the voters were not changed: {why}")]
    Voters {
        /// The reason.
        why: String,
    },
}

fn not_leader(leader: Option<&VoterId>) -> String {
    match leader {
        Some(leader) => format!("this voter is not the leader; send the request to voter {leader}"),
        None => "no leader is known yet; retry soon".into(),
    }
}

fn voters(ids: &[VoterId]) -> String {
    let voters: Vec<String> = ids.iter().map(|id| format!("voter {id}")).collect();
    voters.join(", ")
}

fn changed(revision: Option<&u64>) -> String {
    match revision {
        Some(revision) => format!("the key was changed by revision {revision}"),
        None => "the key has no value".into(),
    }
}

impl Request {
    /// Rejects a request that exceeds a limit, before it reaches the log.
    pub(crate) fn check(&self) -> Result<(), Limit> {
        let (names, limit): (&[&String], _) = match self {
            Self::Acquire { name, owner, .. } | Self::Release { name, owner, .. } => {
                (&[name, owner], Limit::Name)
            }
            Self::Put { key, .. } | Self::Delete { key, .. } => (&[key], Limit::Key),
        };
        const { assert!(NAME_MAX == KEY_MAX) };
        if names.iter().any(|n| n.is_empty() || n.len() > KEY_MAX) {
            return Err(limit);
        }
        match self {
            Self::Acquire { ttl, .. } if !(TTL_MIN..=TTL_MAX).contains(ttl) => Err(Limit::Ttl),
            Self::Put { value, .. } if value.len() > VALUE_MAX => Err(Limit::Value),
            _ => Ok(()),
        }
    }

    pub(super) fn into_command(self) -> Command {
        match self {
            Self::Acquire { name, owner, ttl } => Command::Grant { name, owner, ttl },
            Self::Release { name, owner, token } => Command::Release { name, owner, token },
            Self::Put {
                key,
                value,
                expected,
            } => Command::Put {
                key,
                value,
                expected,
            },
            Self::Delete { key, expected } => Command::Delete { key, expected },
        }
    }
}

impl Outcome {
    pub(super) fn into_answer(self) -> Result<Answer, Refusal> {
        match self {
            Self::Nothing | Self::Released => Ok(Answer::Released),
            Self::Granted { token } => Ok(Answer::Granted { token }),
            Self::Written { revision } => Ok(Answer::Written { revision }),
            Self::Held { owner, token } => Err(Refusal::Held { owner, token }),
            Self::Changed { revision } => Err(Refusal::Changed { revision }),
            Self::Full(limit) => Err(Refusal::Limit(limit)),
        }
    }
}
