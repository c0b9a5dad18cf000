//! When a view counts as settled: after a split the lost members are found one after another, and a verdict on half the news would be a
//! different one on each side.

use std::time::Duration;

use super::{Verdict, View};

/// How many times as long as a view has to be stable can a flapping one put off the verdict.
const FLAPPING_FACTOR: u32 = 4;

/// How many times as long as others a member waits that met one of the unreachable as lost already. Those who witnessed the loss have decided by
/// then, or have yielded and come back; and a process that was counted on the other side before it started again on this one is missed there.
const NEWCOMER_FACTOR: u32 = 4;

/// Where the hosts of all lost members say that the processes are gone, the view has to be stable for this part of the time. There is no other
/// side then that is found out about bit by bit; what is left is time for the others to see the same, whose votes are asked for anyway.
const REFUSED_DIVISOR: u32 = 20;

/// What a policy does with a view that never becomes stable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OnFlapping {
    /// Decide with the view as it is.
    #[default]
    Decide,
    /// Every member with such a view goes down. Two sides then cannot act on different views, but a
    /// few members with bad connections can stop the whole cluster. This is therefore not the
    /// default.
    DownAll,
}

/// How long a partition policy waits for a stable view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StabilityWindow {
    /// How long a view of up to ten members must be stable.
    ///
    /// A view of `n` members must be stable `max(1, log10 n)` times as long, because detecting all
    /// members of a lost side takes longer in the same proportion. A twentieth of that time is
    /// enough if the host of every lost member [refuses connections](super::Unreachable::refused).
    pub stable_after: Duration,
    /// What to do if the view has not been stable within four times that period after the first
    /// loss.
    pub restless: OnFlapping,
}

impl StabilityWindow {
    /// Waits until the view has been stable for `stable_after` times `max(1, log10 n)`. A flapping
    /// view is decided as it is.
    #[must_use]
    pub const fn new(stable_after: Duration) -> Self {
        Self {
            stable_after,
            restless: OnFlapping::Decide,
        }
    }

    /// Returns how long a view with this number of members must be stable.
    #[must_use]
    pub fn stable_after(&self, members: usize) -> Duration {
        let factor = (members as f64).log10().max(1.0);
        // `Duration::MAX` means never, also when it is multiplied.
        Duration::try_from_secs_f64(self.stable_after.as_secs_f64() * factor)
            .unwrap_or(Duration::MAX)
    }

    /// What to do instead of deciding, if it is not yet time to decide.
    pub(super) fn instead(&self, view: &View) -> Option<Verdict> {
        let mut stable_after = self.stable_after(view.len());
        if view.unreachable.iter().all(|lost| lost.refused) {
            stable_after /= REFUSED_DIVISOR;
        }
        if !view.witnessed {
            stable_after = stable_after.saturating_mul(NEWCOMER_FACTOR);
        }
        let until_stable = stable_after.saturating_sub(view.stable_for);
        if until_stable.is_zero() {
            return None;
        }
        let overdue_after = stable_after.saturating_mul(FLAPPING_FACTOR);
        let until_overdue = overdue_after.saturating_sub(view.longest_unreachable());
        match (until_overdue.is_zero(), self.restless) {
            (true, OnFlapping::Decide) => None,
            (true, OnFlapping::DownAll) => Some(Verdict::DownMyself),
            (false, _) => Some(Verdict::WaitFor(until_stable.min(until_overdue))),
        }
    }
}

impl From<Duration> for StabilityWindow {
    fn from(stable_after: Duration) -> Self {
        Self::new(stable_after)
    }
}
