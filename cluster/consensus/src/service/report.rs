//! [`Report`], the state of the store for operators.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::plural::counted;

/// The state of the store as one voter sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// The voter that created the report.
    pub node: String,
    /// The leader, or `None` if there is none or this voter does not know it.
    pub leader: Option<String>,
    /// The current Raft term.
    pub term: u64,
    /// How long a majority has been unreachable, if it is. Nothing is granted or written in that
    /// time.
    pub no_majority_for: Option<Duration>,
    /// The current voters.
    pub voters: Vec<VoterReport>,
    /// The number of leases that are held.
    pub leases: u64,
    /// The number of entries in the map.
    pub entries: u64,
    /// Problems that need an operator.
    pub problems: Vec<String>,
}

/// One voter in a [`Report`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct VoterReport {
    /// The name of its node.
    pub node: String,
    /// The ID of its data directory.
    pub id: u64,
    /// Its state.
    pub state: VoterState,
}

/// The state of a voter, as the reporting voter sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum VoterState {
    /// The voter is the leader.
    Leads,
    /// The voter is a follower.
    Follows {
        /// The number of log entries that it has not applied yet.
        behind: u64,
    },
    /// The voter does not take part.
    Missing {
        /// The reason.
        why: String,
    },
}

impl Report {
    /// Returns whether the store has a leader and a majority, no voter is missing, and there are no
    /// problems.
    #[must_use]
    pub fn is_healthy(&self) -> bool {
        let is_missing = |voter: &VoterReport| matches!(voter.state, VoterState::Missing { .. });
        self.leader.is_some()
            && self.no_majority_for.is_none()
            && self.problems.is_empty()
            && !self.voters.iter().any(is_missing)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A lost majority takes precedence, because a voter may still name a leader that cannot
        // commit anything.
        match (&self.leader, self.no_majority_for) {
            (_, Some(since)) => writeln!(
                f,
                "NO MAJORITY for {}s: leases cannot be granted and entries cannot be written",
                since.as_secs()
            )?,
            (Some(leader), None) => writeln!(f, "{leader} leads, in term {}", self.term)?,
            (None, None) => writeln!(f, "no leader: an election is in progress")?,
        }

        let width = self.voters.iter().map(|voter| voter.node.len()).max();
        for voter in &self.voters {
            let width = width.unwrap_or_default();
            write!(f, "  {:width$}  ", voter.node)?;
            match &voter.state {
                VoterState::Leads => writeln!(f, "leads"),
                VoterState::Follows { behind: 0 } => writeln!(f, "follows, up to date"),
                VoterState::Follows { behind } => {
                    writeln!(
                        f,
                        "follows, {} behind",
                        counted(*behind, "entry", "entries")
                    )
                }
                VoterState::Missing { why } => writeln!(f, "MISSING: {why}"),
            }?;
        }

        let leases = counted(self.leases, "lease", "leases");
        let entries = counted(self.entries, "entry", "entries");
        writeln!(f, "{leases}, {entries}")?;
        for problem in &self.problems {
            writeln!(f, "! {problem}")?;
        }
        Ok(())
    }
}
