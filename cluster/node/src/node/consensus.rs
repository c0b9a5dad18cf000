//! [`ConsensusSettings`], the configuration of the cluster's Raft store.
//!
//! The crate `treewarden-consensus` implements the store. A node only holds its configuration, and
//! logs a warning if the program never uses it.

use std::{
    path::{Path, PathBuf},
    sync::{
        Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use super::Inner;
use crate::membership::NodeName;

/// The time within which a program that uses consensus is expected to request its configuration.
const HINT_AFTER: Duration = Duration::from_secs(10);

/// The voters of the Raft store, and the directory for this node's Raft data. All nodes must list
/// the same voters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsensusSettings {
    voters: Vec<String>,
    dir: PathBuf,
}

impl ConsensusSettings {
    /// Creates a configuration with these node names as voters. Only voters write to `dir`.
    ///
    /// # Errors
    ///
    /// See [`VotersError`].
    pub fn new(
        voters: impl IntoIterator<Item = impl Into<String>>,
        dir: impl Into<PathBuf>,
    ) -> Result<Self, VotersError> {
        let voters: Vec<String> = voters.into_iter().map(Into::into).collect();
        for (place, voter) in voters.iter().enumerate() {
            if NodeName::new(voter).is_err() {
                let name = voter.clone();
                return Err(VotersError::Name { name });
            }
            if voters[..place].contains(voter) {
                let name = voter.clone();
                return Err(VotersError::Twice { name });
            }
        }
        match voters.len() {
            1 | 3 | 5 => Ok(Self {
                voters,
                dir: dir.into(),
            }),
            count => Err(VotersError::Count { count }),
        }
    }

    /// Returns the names of the voters, in the configured order.
    pub fn voters(&self) -> &[String] {
        &self.voters
    }

    /// Returns the directory in which a voter stores its Raft data.
    pub fn dir(&self) -> &Path {
        &self.dir
    }
}

/// An invalid list of voters.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum VotersError {
    /// The list does not have 1, 3 or 5 voters. An even number needs a larger quorum without
    /// tolerating more failures.
    #[error("there are {count} voters; voters are {VOTERS_BOUND}")]
    Count {
        /// The number of voters in the list.
        count: usize,
    },
    /// A name occurs twice.
    #[error("the voter {name:?} is listed twice; voters are {VOTERS_BOUND}")]
    Twice {
        /// The duplicate name.
        name: String,
    },
    /// A name is not a valid node name.
    #[error("{name:?} is not a valid node name; voters are {VOTERS_BOUND}")]
    Name {
        /// The invalid name.
        name: String,
    },
}

impl VotersError {
    /// Describes the invalid list, without the expected form.
    pub(super) fn found(&self) -> String {
        match self {
            Self::Count { count } => format!("a list of {count}"),
            Self::Twice { name } => format!("a list with {name:?} twice"),
            Self::Name { name } => format!("a list with {name:?}"),
        }
    }
}

/// The description of a valid list of voters in error messages.
pub(super) const VOTERS_BOUND: &str =
    "a list of 3 or 5 different names of nodes (or of 1, which tolerates no failure)";

/// The configuration, and whether the program has requested it.
#[derive(Debug)]
pub(super) struct Kept {
    pub(super) settings: ConsensusSettings,
    pub(super) is_wanted: AtomicBool,
}

impl Kept {
    pub(super) fn new(settings: ConsensusSettings) -> Self {
        Self {
            settings,
            is_wanted: AtomicBool::new(false),
        }
    }
}

/// Logs a warning if the program does not use the configuration, because its operator expects a
/// Raft store to run.
pub(super) async fn hint(node: Weak<Inner>) {
    tokio::time::sleep(HINT_AFTER).await;
    let Some(node) = node.upgrade() else { return };
    if let Some(kept) = &node.consensus
        && !kept.is_wanted.load(Ordering::Relaxed)
    {
        tracing::warn!(
            voters = kept.settings.voters.join(", "),
            "the settings have a [consensus] section, and this program does not use it: there is no Raft store. \
             Add the child of treewarden_consensus::Consensus to its tree, or remove the section"
        );
    }
}
