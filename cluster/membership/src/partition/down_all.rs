//! The policy in which every member that sees a partition goes down. It suits work that should stop
//! rather than run twice, and that an external system restarts.

use super::{PartitionPolicy, StabilityWindow, Verdict, View};

/// A policy in which every member that sees an unreachable member declares itself down, once its
/// view is stable.
#[derive(Clone, Copy, Debug)]
pub struct DownAll {
    stability: StabilityWindow,
}

impl DownAll {
    /// Creates the policy with this wait for a stable view.
    #[must_use]
    pub fn new(stability: impl Into<StabilityWindow>) -> Self {
        Self {
            stability: stability.into(),
        }
    }
}

impl PartitionPolicy for DownAll {
    fn decide(&self, view: &View) -> Verdict {
        self.stability.instead(view).unwrap_or(Verdict::DownMyself)
    }
}
