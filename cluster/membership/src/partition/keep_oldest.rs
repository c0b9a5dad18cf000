//! The policy that keeps the side with the oldest process. Singletons that run on that process do
//! not have to move during a partition.
//!
//! If the oldest process is alone on its side, the other side survives. Otherwise its crash, which
//! is indistinguishable from a partition, would stop the whole cluster. As in Pekko
//! (`down-if-alone`), this rule can be disabled.

use super::tally::{Location, Tally};
use super::{PartitionPolicy, StabilityWindow, Verdict, View};

/// A policy that keeps the side with the oldest process.
#[derive(Clone, Debug)]
pub struct KeepOldest {
    stability: StabilityWindow,
    role: Option<String>,
    yields_if_alone: bool,
}

impl KeepOldest {
    /// Creates the policy with this wait for a stable view. By default, the oldest member goes down
    /// if it is alone.
    #[must_use]
    pub fn new(stability: impl Into<StabilityWindow>) -> Self {
        Self {
            stability: stability.into(),
            role: None,
            yields_if_alone: true,
        }
    }

    /// Considers only members with this role. Other members survive or go down with their side.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.role = Some(role.into());
        self
    }

    /// Keeps the oldest member even if it is alone. Its crash then stops the whole cluster.
    #[must_use]
    pub fn even_if_alone(mut self) -> Self {
        self.yields_if_alone = false;
        self
    }
}

impl PartitionPolicy for KeepOldest {
    fn decide(&self, view: &View) -> Verdict {
        if let Some(verdict) = self.stability.instead(view) {
            return verdict;
        }
        let votes = Tally::of(view, self.role.as_deref());
        let proven = votes.proven();
        let silent = votes.silent();
        let lost = votes.lost();
        match votes.eldest() {
            None => Verdict::DownUnreachable,
            Some(Location::Silent) => Verdict::Ask,
            Some(Location::Here) if !self.yields_if_alone => Verdict::DownUnreachable,
            Some(Location::Lost) if !self.yields_if_alone => Verdict::DownMyself,
            Some(Location::Here) => match (proven, silent, lost) {
                // With two nodes, both are alone, so the older one survives.
                (1, 0, 0 | 1) => Verdict::DownUnreachable,
                (1, 0, _) => Verdict::DownMyself,
                (1, _, _) => Verdict::Ask,
                _ => Verdict::DownUnreachable,
            },
            Some(Location::Lost) => match (proven, silent, lost) {
                (2.., 0, 1) => Verdict::DownUnreachable,
                (_, 1.., 1) => Verdict::Ask,
                _ => Verdict::DownMyself,
            },
        }
    }
}
