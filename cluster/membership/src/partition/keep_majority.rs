//! The default policy: the side with more members survives, and the other side goes down.
//!
//! The majority refers to the *current view*. Members that are already down do not count, so a
//! cluster can shrink step by step. A member counts for this side only if it has responded since
//! the last change, because lost members are detected one at a time, and an undetected one must not
//! vote. The count relies on gossip, and is best effort. If two sides disagree about who is a
//! member, both may conclude that they are the majority. A quorum of the seeds therefore has the
//! last word, if there are at least three.
//!
//! In an even split, the side with the smallest boot (the oldest process) survives. Pekko uses the
//! lowest address instead. With two nodes, neither has a majority, so `OfTwo` selects the behavior.

use std::cmp::Ordering;

use super::tally::{Location, Tally};
use super::{PartitionPolicy, StabilityWindow, Undecided, Verdict, View};

/// What [`KeepMajority`] does when there are two voting members and they lose contact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OfTwo {
    /// Wait until the other member returns or an operator declares it down.
    #[default]
    AskOperator,
    /// The older process survives, and the younger goes down. If the older one crashes, the service
    /// stops.
    KeepOldest,
    /// Each member declares the other down and continues. In a partition, both continue.
    BothGoOn,
    /// Each member goes down. Two members never act at once, but one crash stops the service.
    BothYield,
}

/// A policy that keeps the side with the majority of the current view.
#[derive(Clone, Debug)]
pub struct KeepMajority {
    stability: StabilityWindow,
    role: Option<String>,
    of_two: OfTwo,
}

impl KeepMajority {
    /// Creates the policy with this wait for a stable view. A plain duration is how long a view of
    /// up to ten members must be stable.
    #[must_use]
    pub fn new(stability: impl Into<StabilityWindow>) -> Self {
        Self {
            stability: stability.into(),
            role: None,
            of_two: OfTwo::AskOperator,
        }
    }

    /// Counts only members with this role. Other members survive or go down with their side.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.role = Some(role.into());
        self
    }

    /// Sets the behavior for a cluster with only two voting members.
    #[must_use]
    pub fn of_two(mut self, of_two: OfTwo) -> Self {
        self.of_two = of_two;
        self
    }
}

impl PartitionPolicy for KeepMajority {
    fn decide(&self, view: &View) -> Verdict {
        if let Some(verdict) = self.stability.instead(view) {
            return verdict;
        }
        let votes = Tally::of(view, self.role.as_deref());
        match (votes.all(), votes.lost()) {
            (2, 1) => match self.of_two {
                OfTwo::AskOperator => Verdict::Undecided(Undecided::TwoNodes),
                OfTwo::KeepOldest => majority(&votes),
                OfTwo::BothGoOn => Verdict::DownUnreachable,
                OfTwo::BothYield => Verdict::DownMyself,
            },
            _ => majority(&votes),
        }
    }

    // A role or a rule for two nodes is the program's own choice of who continues.
    fn follows_seeds(&self) -> bool {
        self.role.is_none() && self.of_two == OfTwo::AskOperator
    }
}

/// Applies the majority rule. It decides as soon as no silent member could change the result.
pub(super) fn majority(votes: &Tally<'_>) -> Verdict {
    let if_all_silent_are_lost = votes.proven().cmp(&(votes.silent() + votes.lost()));
    let if_none_is = (votes.proven() + votes.silent()).cmp(&votes.lost());
    match (if_all_silent_are_lost, if_none_is, votes.eldest()) {
        (Ordering::Greater, _, _) => Verdict::DownUnreachable,
        (Ordering::Equal, _, Some(Location::Here)) => Verdict::DownUnreachable,
        (_, Ordering::Less, _) => Verdict::DownMyself,
        (_, Ordering::Equal, Some(Location::Lost)) => Verdict::DownMyself,
        // This side and the lost side both have no voting members.
        (_, Ordering::Equal, None) => Verdict::DownUnreachable,
        (Ordering::Less | Ordering::Equal, _, _) if votes.silent() > 0 => Verdict::Ask,
        _ => Verdict::DownMyself,
    }
}
