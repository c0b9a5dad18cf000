//! The wait for a stable view. After a partition, lost members are detected one at a time, and
//! verdicts on incomplete views could conflict between the sides.

use std::time::Duration;

use super::{Verdict, View};

/// The longest that a flapping view can delay the verdict, as a multiple of the stability window.
const FLAPPING_FACTOR: u32 = 4;

/// The factor by which a member waits longer if an unreachable member was already lost when it
/// became known.
///
/// By then, the members that observed the loss have decided, or have gone down and rejoined. If the
/// process was counted on the other side before it restarted on this one, that side has also
/// detected its absence.
const NEWCOMER_FACTOR: u32 = 4;

/// The divisor of the stability window if the hosts of all lost members refuse connections.
///
/// Those processes are gone, so there is no other side to detect gradually. The remaining time lets
/// the other members reach the same view, which the vote checks anyway.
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
#[non_exhaustive]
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

    /// Returns the verdict that takes precedence while the view is unstable, or `None` if the
    /// policy can decide.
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
