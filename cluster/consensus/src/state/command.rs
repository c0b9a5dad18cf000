//! Commands and their outcomes. Commands are stored and sent between nodes, so new variants go at
//! the end.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::Token;

use super::Limit;
use crate::raft;

/// The precondition of a change to the map. If it does not hold, nothing is changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expected {
    /// No precondition.
    #[default]
    Any,
    /// The key has no value.
    Absent,
    /// The key has this revision.
    Revision(u64),
}

impl Expected {
    pub(super) fn allows(self, found: Option<u64>) -> bool {
        match self {
            Self::Any => true,
            Self::Absent => found.is_none(),
            Self::Revision(revision) => found == Some(revision),
        }
    }
}

/// A command in the Raft log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Command {
    /// Grants a lease, unless another owner holds it.
    Grant {
        name: String,
        owner: String,
        ttl: Duration,
    },
    Release {
        name: String,
        owner: String,
        #[serde(with = "super::token")]
        token: Token,
    },
    /// Ends a lease that the leader found overdue, unless it was granted again after the index
    /// `touched`.
    Expire {
        name: String,
        touched: u64,
    },
    Put {
        key: String,
        #[serde(with = "serde_bytes")]
        value: Vec<u8>,
        expected: Expected,
    },
    Delete {
        key: String,
        expected: Expected,
    },
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Values are left out, because they may be long or secret.
        match self {
            Self::Grant { name, owner, .. } => write!(f, "grant {name} to {owner}"),
            Self::Release { name, owner, .. } => write!(f, "release {name} by {owner}"),
            Self::Expire { name, .. } => write!(f, "expire {name}"),
            Self::Put { key, .. } => write!(f, "put {key}"),
            Self::Delete { key, .. } => write!(f, "delete {key}"),
        }
    }
}

impl raft::Command for Command {
    fn size(&self) -> usize {
        match self {
            Self::Put { key, value, .. } => key.len() + value.len(),
            Self::Grant { name, owner, .. } | Self::Release { name, owner, .. } => {
                name.len() + owner.len()
            }
            Self::Expire { name, .. } => name.len(),
            Self::Delete { key, .. } => key.len(),
        }
    }
}

/// The result of applying an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// The entry was blank or a membership change.
    Nothing,
    Granted {
        token: Token,
    },
    Held {
        owner: String,
        token: Token,
    },
    Released,
    Written {
        revision: u64,
    },
    /// The precondition did not hold.
    Changed {
        revision: Option<u64>,
    },
    Full(Limit),
}
