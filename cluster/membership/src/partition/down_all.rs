//! Everybody who sees a partition yields: for work that must rather stop than be done twice, with something outside that starts it again.

use super::{PartitionPolicy, Patience, Verdict, View};

/// A policy in which every member that sees an unreachable member declares itself down, once its
/// view is stable.
#[derive(Clone, Copy, Debug)]
pub struct DownAll {
    patience: Patience,
}

impl DownAll {
    /// Creates the policy with this wait for a stable view.
    #[must_use]
    pub fn new(patience: impl Into<Patience>) -> Self {
        Self {
            patience: patience.into(),
        }
    }
}

impl PartitionPolicy for DownAll {
    fn decide(&self, view: &View) -> Verdict {
        self.patience.instead(view).unwrap_or(Verdict::DownMyself)
    }
}
