//! Commands and outcomes. Both are written to disks and sent to other versions: new variants go to the end.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::Token;

use super::Limit;
use crate::raft;

/// What a change of the map builds on. If it doesn't hold, nothing is changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expected {
    /// Whatever is there.
    #[default]
    Any,
    /// The key has no value.
    Absent,
    /// The value that this revision wrote.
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

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Command {
    /// To whoever asks, unless somebody else has it.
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
    /// A leader found that the time is over, and knew of no grant after `touched`.
    Expire {
        name: String,
        touched: u64,
    },
    Put {
        key: String,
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

/// What became of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// It was none: a new leader, or other voters.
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
    /// The expectation did not hold.
    Changed {
        revision: Option<u64>,
    },
    Full(Limit),
}
