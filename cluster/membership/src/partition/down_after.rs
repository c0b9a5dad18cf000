//! The policy that declares members down if they stay unreachable. Both sides of a partition do
//! that to each other, so use it only where a split brain is harmless.

use super::{PartitionPolicy, StabilityWindow, Verdict, View};

/// A policy that declares unreachable members down once the view is stable. Every side of a
/// partition survives.
#[derive(Clone, Copy, Debug)]
pub struct DownAfter {
    stability: StabilityWindow,
}

impl DownAfter {
    /// Creates the policy with this wait for a stable view.
    #[must_use]
    pub fn new(stability: impl Into<StabilityWindow>) -> Self {
        Self {
            stability: stability.into(),
        }
    }
}

impl PartitionPolicy for DownAfter {
    fn decide(&self, view: &View) -> Verdict {
        self.stability
            .instead(view)
            .unwrap_or(Verdict::DownUnreachable)
    }
}
