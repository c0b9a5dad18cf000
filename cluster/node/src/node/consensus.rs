//! What a node's settings say of a replicated store: [`ConsensusSettings`]. The store is the crate `treewarden-consensus`; a node only keeps the
//! settings for it, and says so if nobody wants them.

use std::{
    fmt,
    path::{Path, PathBuf},
    sync::{
        Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use super::Inner;
use crate::membership::NodeName;

/// A program that uses consensus has asked for its settings by then.
const HINT_AFTER: Duration = Duration::from_secs(10);

/// Which nodes vote, and where this one keeps what it votes on. The same list on each node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsensusSettings {
    voters: Vec<String>,
    dir: PathBuf,
}

impl ConsensusSettings {
    /// Settings with these voters, names of nodes. Only they write to the directory `dir`.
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

    /// The nodes that vote, in the order of the list.
    pub fn voters(&self) -> &[String] {
        &self.voters
    }

    /// Where a voter keeps its part.
    pub fn dir(&self) -> &Path {
        &self.dir
    }
}

/// A list of voters that is none.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum VotersError {
    /// There are as many as this. With an even number one more has to agree, and no more may be lost.
    Count {
        /// How many.
        count: usize,
    },
    /// It stands there twice.
    Twice {
        /// Who.
        name: String,
    },
    /// No node can have this name.
    Name {
        /// What was said.
        name: String,
    },
}

impl VotersError {
    /// What was said, without what it should be.
    #[cfg(feature = "file")]
    pub(super) fn found(&self) -> String {
        match self {
            Self::Count { count } => format!("a list of {count}"),
            Self::Twice { name } => format!("a list with {name:?} twice"),
            Self::Name { name } => format!("a list with {name:?}"),
        }
    }
}

/// What a list of voters is.
pub(super) const VOTERS_BOUND: &str =
    "a list of 3 or 5 different names of nodes (or of 1, which bears no loss)";

impl fmt::Display for VotersError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Count { count } => write!(f, "there are {count} voters"),
            Self::Twice { name } => write!(f, "the voter {name:?} is there twice"),
            Self::Name { name } => write!(f, "no node can be called {name:?}"),
        }?;
        write!(f, "; voters are {VOTERS_BOUND}")
    }
}

impl std::error::Error for VotersError {}

/// The settings as a node keeps them.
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

/// Says it when a program leaves the settings unused: its operator believes that there is a store.
pub(super) async fn hint(node: Weak<Inner>) {
    tokio::time::sleep(HINT_AFTER).await;
    let Some(node) = node.upgrade() else { return };
    if let Some(kept) = &node.consensus
        && !kept.is_wanted.load(Ordering::Relaxed)
    {
        tracing::warn!(
            voters = kept.settings.voters.join(", "),
            "the settings have a [consensus] section, and this program does not use it: there are no leases and no map. \
             Add the child of treewarden_consensus::Consensus to its tree, or remove the section"
        );
    }
}
