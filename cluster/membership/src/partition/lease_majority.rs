//! The policy in which the side that acquires an external lease survives. The majority requests the
//! lease first and a minority later, so that the majority gets it if it is alive.

use std::time::Duration;

use super::keep_majority::majority;
use super::tally::{Location, Tally};
use super::{LeaseAnswer, PartitionPolicy, StabilityWindow, Verdict, View};

/// The default additional delay before a minority requests the lease.
const MINORITY_WAITS_DEFAULT: Duration = Duration::from_secs(2);

/// A policy that keeps the side that acquires a lease.
#[derive(Clone, Debug)]
pub struct LeaseMajority {
    stability: StabilityWindow,
    role: Option<String>,
    minority_waits: Duration,
}

impl LeaseMajority {
    /// Creates the policy with this wait for a stable view. A minority waits 2 seconds longer.
    #[must_use]
    pub fn new(stability: impl Into<StabilityWindow>) -> Self {
        Self {
            stability: stability.into(),
            role: None,
            minority_waits: MINORITY_WAITS_DEFAULT,
        }
    }

    /// Counts only members with this role.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.role = Some(role.into());
        self
    }

    /// Sets how much later than the majority the other sides request the lease.
    #[must_use]
    pub fn minority_waits(mut self, minority_waits: Duration) -> Self {
        self.minority_waits = minority_waits;
        self
    }
}

impl PartitionPolicy for LeaseMajority {
    fn decide(&self, view: &View) -> Verdict {
        match view.lease {
            Some(LeaseAnswer::Granted) => return Verdict::DownUnreachable,
            Some(LeaseAnswer::Refused) => return Verdict::DownMyself,
            None => {}
        }
        if let Some(verdict) = self.stability.instead(view) {
            return verdict;
        }
        // A side that is a minority, or cannot tell, requests the lease after a delay.
        let stable_after = self.stability.stable_after(view.len());
        let asks_after = stable_after.saturating_add(self.minority_waits);
        let wait = asks_after.saturating_sub(view.stable_for);
        if wait.is_zero() {
            return Verdict::AskLease;
        }

        // The lease is requested for the oldest member that has confirmed the view, in any role. If
        // an older one is silent, the members of this side would refuse each other the lease.
        let is_owner_unknown = Tally::of(view, None).eldest_not_lost() == Some(Location::Silent);
        match majority(&Tally::of(view, self.role.as_deref())) {
            _ if is_owner_unknown => Verdict::Ask,
            Verdict::Ask => Verdict::Ask,
            Verdict::DownUnreachable => Verdict::AskLease,
            _ => Verdict::WaitFor(wait),
        }
    }

    fn needs_lease(&self) -> bool {
        true
    }

    fn requests_lease_after(&self) -> Option<Duration> {
        // The TTL of the lease is eight times this, and must also outlast the wait of a minority.
        Some(self.stability.stable_after.max(self.minority_waits / 2))
    }
}
