//! What can be asked of the store, and what it answers. All of it can be sent to other nodes: new variants go to the end.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::Token;

use super::VoterId;
use crate::state::{
    Command, Expected, KEY_MAX, Limit, NAME_MAX, Outcome, TTL_MAX, TTL_MIN, VALUE_MAX,
};

/// A change of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request {
    /// Takes a lease, or keeps it for another `ttl`: whoever has it gets the token that it has.
    Acquire {
        /// Which lease.
        name: String,
        /// For whom. Two that use the same text are one.
        owner: String,
        /// For how long, from when the request arrives.
        ttl: Duration,
    },
    /// Gives a lease back. Nothing happens if it has gone to somebody else.
    Release {
        /// Which lease.
        name: String,
        /// Who had it.
        owner: String,
        /// With which token.
        #[serde(with = "crate::state::token")]
        token: Token,
    },
    /// Gives a key a value.
    Put {
        /// The key.
        key: String,
        /// Its value.
        value: Vec<u8>,
        /// What must be there now.
        expected: Expected,
    },
    /// Removes a key, if it is there.
    Delete {
        /// The key.
        key: String,
        /// What must be there now.
        expected: Expected,
    },
}

/// What became of a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Answer {
    /// The lease is the owner's.
    Granted {
        /// What it shows to resources.
        #[serde(with = "crate::state::token")]
        token: Token,
    },
    /// The lease is not the owner's, or not with this token.
    Released,
    /// The map is as it was asked for.
    Written {
        /// Of the last change.
        revision: u64,
    },
}

/// Why a request was not carried out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Refusal {
    /// Another voter leads. Nothing was done.
    NotLeader {
        /// Ask this one. `None` while one is being elected: ask again soon.
        leader: Option<VoterId>,
    },
    /// Not enough voters can be reached. Nothing was done.
    NoMajority {
        /// For how long it has been so.
        since: Duration,
        /// Who does not answer.
        waiting_for: Vec<VoterId>,
    },
    /// It may have been done, or may still be. Ask again: a lease keeps its token, and the map can be read.
    Unknown {
        /// What happened.
        why: String,
    },
    /// This voter has ended. Nothing was done.
    Stopped {
        /// What happened.
        why: String,
    },
    /// Somebody else has the lease.
    Held {
        /// Who.
        owner: String,
        /// Its token.
        #[serde(with = "crate::state::token")]
        token: Token,
    },
    /// The map is not as [expected](Expected).
    Changed {
        /// Which change wrote the value that is there; `None` if there is none.
        revision: Option<u64>,
    },
    /// It would not fit.
    Limit(Limit),
    /// The voters are being changed already, or can't be changed like this.
    Voters {
        /// Why not.
        why: String,
    },
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeader {
                leader: Some(leader),
            } => write!(f, "voter {leader} leads: ask there"),
            Self::NotLeader { leader: None } => {
                f.write_str("no leader is known yet: ask again soon")
            }
            Self::NoMajority { since, waiting_for } => {
                write!(f, "no majority for {since:.0?}; waiting for")?;
                for (place, voter) in waiting_for.iter().enumerate() {
                    write!(f, "{} voter {voter}", if place > 0 { "," } else { "" })?;
                }
                Ok(())
            }
            Self::Unknown { why } => write!(f, "it is not known whether it was done: {why}"),
            Self::Stopped { why } => write!(f, "this voter has ended: {why}"),
            Self::Held { owner, token } => write!(f, "{owner} has the lease, with token {token}"),
            Self::Changed {
                revision: Some(revision),
            } => write!(f, "the key was changed by revision {revision}"),
            Self::Changed { revision: None } => f.write_str("the key has no value"),
            Self::Limit(limit) => limit.fmt(f),
            Self::Voters { why } => write!(f, "the voters were not changed: {why}"),
        }
    }
}

impl std::error::Error for Refusal {}

impl Request {
    /// Refuses what can never fit, before it is in the log.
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
