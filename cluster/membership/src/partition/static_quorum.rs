//! The policy in which a side with at least `size` members survives, and all other sides go down.
//!
//! With at most `2 * size - 1` members, two sides cannot both have a quorum. With more members they
//! could, so then no side survives (as in Pekko). Increase the quorum before the cluster grows
//! beyond that size.
//!
//! At most one side survives, as long as each member is in contact with one side at a time. If a
//! member is in contact with two sides that cannot reach each other, indirect probes keep them all
//! together. A verdict is final and is gossiped, so a side that continues anyway is stopped by the
//! first member that has received the verdict.

use std::cmp::Ordering;

use super::tally::Tally;
use super::{PartitionPolicy, StabilityWindow, Verdict, View};

/// A policy that keeps a side with at least a fixed number of members.
#[derive(Clone, Debug)]
pub struct StaticQuorum {
    stability: StabilityWindow,
    size: usize,
    role: Option<String>,
}

impl StaticQuorum {
    /// Creates the policy with a quorum of `size` members. Choose a majority of the largest size
    /// that the cluster will ever have: 2 of 3, 3 of 5, or 4 of 7. A quorum of 0 counts as 1.
    #[must_use]
    pub fn new(size: usize, stability: impl Into<StabilityWindow>) -> Self {
        Self {
            stability: stability.into(),
            size: size.max(1),
            role: None,
        }
    }

    /// Counts only members with this role. Other members survive or go down with their side.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.role = Some(role.into());
        self
    }
}

impl PartitionPolicy for StaticQuorum {
    fn decide(&self, view: &View) -> Verdict {
        if let Some(verdict) = self.stability.instead(view) {
            return verdict;
        }
        let votes = Tally::of(view, self.role.as_deref());
        let two_quorums_fit = votes.all() / 2 >= self.size;
        let could_be = votes.proven() + votes.silent();
        match (votes.proven().cmp(&self.size), could_be.cmp(&self.size)) {
            _ if two_quorums_fit => Verdict::DownMyself,
            (Ordering::Greater | Ordering::Equal, _) => Verdict::DownUnreachable,
            (Ordering::Less, Ordering::Less) => Verdict::DownMyself,
            (Ordering::Less, Ordering::Greater | Ordering::Equal) => Verdict::Ask,
        }
    }
}
