//! The input of a policy: one member's view, with the members grouped by their role in the vote.

use std::sync::Arc;
use std::time::Duration;

use super::LeaseAnswer;
use crate::swim::{NodeId, Record};

/// A member in the view of a policy.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Peer {
    /// The name and boot of the member.
    pub id: NodeId,
    /// The member's address and metadata, such as its roles and zone.
    pub record: Arc<Record>,
}

/// An unreachable member.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Unreachable {
    /// The member.
    pub peer: Peer,
    /// Whether the member's host has refused a connection from the deciding process. If so, the
    /// member's process is gone, and is not hidden by a partition.
    pub refused: bool,
    /// How long the member has been unreachable, excluding pauses of the deciding process.
    pub for_duration: Duration,
}

/// One member's view of the cluster, without the members that are down.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct View {
    /// The deciding member, and the members that have responded since the last change and have the
    /// same view.
    pub reachable: Vec<Peer>,
    /// Members that are not suspected, but have not confirmed this view since the last change, or
    /// for the pending verdict. They may be lost but not yet detected.
    pub silent: Vec<Peer>,
    /// Members that joined after the first unreachable member was lost. They do not vote, so that a
    /// process cannot be counted on both sides by restarting. Losses from before the start of the
    /// deciding process are not considered here.
    pub newcomers: Vec<Peer>,
    /// The unreachable members. This is never empty when a policy is called.
    pub unreachable: Vec<Unreachable>,
    /// Whether the deciding process knew all unreachable members before they were lost. If not, it
    /// is a newcomer itself, and lets other members decide first.
    pub witnessed: bool,
    /// The time since a member last became unreachable or reachable.
    pub stable_for: Duration,
    /// The result of the last lease request, if it was made after the last change.
    pub lease: Option<LeaseAnswer>,
}

impl View {
    /// Returns the number of members in any state.
    #[must_use]
    pub fn len(&self) -> usize {
        self.reachable.len() + self.silent.len() + self.newcomers.len() + self.unreachable.len()
    }

    /// Returns whether the view has no members, which is never the case when a policy is called.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the longest time for which any member has been unreachable.
    pub(super) fn longest_unreachable(&self) -> Duration {
        let durations = self.unreachable.iter().map(|lost| lost.for_duration);
        durations.max().unwrap_or_default()
    }
}
