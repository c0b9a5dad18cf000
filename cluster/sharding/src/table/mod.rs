//! The assignment of ranges to nodes, which the coordinator writes and every node reads. Sans-I/O.
//!
//! Invariants:
//!
//! - Each new owner of a range gets a higher fencing token.
//! - During a planned move, `from` lists the previous owners until the new owner has opened the
//!   range.
//! - An owner is one *session* of a node. A node that has lost its session owns nothing.

mod format;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden_cluster::membership::NodeId;
use treewarden_entities::{Key, SHARDS, ShardId};

/// The number of ranges. A range is a group of adjacent shards that move together.
pub const RANGES: usize = 256;
/// The number of shards in a range.
pub(crate) const SHARDS_EACH: usize = SHARDS / RANGES;

/// Returns [`RANGES`], unless a simulation uses fewer.
#[doc(hidden)]
#[inline]
#[must_use]
pub fn range_count() -> usize {
    ShardId::all().len() / SHARDS_EACH
}

/// Returns the range of a key, which is below [`RANGES`]. It is the same for all entity types, and
/// in all releases.
#[must_use]
pub fn range_of(key: &impl Key) -> u16 {
    range_of_shard(ShardId::of(key))
}

/// Returns the range of a shard, which is below [`RANGES`].
#[must_use]
fn range_of_shard(shard: ShardId) -> u16 {
    Range::of(shard).0
}

/// A range of shards, from 0 to [`RANGES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Range(pub(crate) u16);

impl Range {
    /// Returns the range of a shard.
    #[must_use]
    pub(crate) fn of(shard: ShardId) -> Self {
        Self(shard.get() / SHARDS_EACH as u16)
    }

    /// Returns its index in a list of all ranges.
    pub(crate) fn index(self) -> usize {
        usize::from(self.0)
    }

    /// Returns its shards in order.
    pub(crate) fn shards(self) -> impl Iterator<Item = ShardId> {
        let first = self.0 * SHARDS_EACH as u16;
        (first..first + SHARDS_EACH as u16).filter_map(ShardId::new)
    }

    /// Returns all ranges in order.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        (0..range_count() as u16).map(Self)
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// One session of one node: an uninterrupted period in which the node can own ranges.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Owner {
    /// The node and its boot.
    pub(crate) node: NodeId,
    /// The token of the session's lease.
    pub(crate) session: u64,
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.node.name.fmt(f)
    }
}

/// The assignment of one range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Ownership {
    /// The owner, which may not have opened the range yet. `None` if no node could be assigned.
    pub(crate) owner: Option<Owner>,
    /// The fencing token, which increases with each owner.
    pub(crate) token: u64,
    /// During a move, the previous owners that may still have the range open, oldest first.
    pub(crate) from: Vec<Owner>,
    /// The reason for the latest change of the owner.
    pub(crate) why: Why,
}

impl Ownership {
    /// Returns whether the previous owner was lost, and so made no handoff.
    pub(crate) fn was_lost(&self) -> bool {
        self.why == Why::Lost
    }

    /// Returns whether an unfinished move was redirected. The previous owners may then forward
    /// messages before the new owner has requested the range.
    pub(crate) fn is_rerouted(&self) -> bool {
        matches!(self.why, Why::Overdue | Why::Lost) && !self.from.is_empty()
    }
}

/// One version of the assignment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Table {
    version: u64,
    places: Vec<Ownership>,
}

/// A change to the assignment of one range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Change {
    pub(crate) range: Range,
    pub(crate) to: To,
    /// The previous owners that may still have the range open.
    pub(crate) from: Vec<Owner>,
    pub(crate) why: Why,
}

/// The owner of a range after a [`Change`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum To {
    /// The owner stays, and only `from` changes.
    Same,
    /// A new owner, with a new fencing token.
    New(Owner),
}

/// The reason why a range was assigned to its owner.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Why {
    /// The range had no owner.
    #[default]
    Free,
    /// The previous owner lost its session.
    Lost,
    /// The previous owner was drained, or had a broken link to another node.
    Drain,
    /// The previous owner had more load than other nodes.
    Balance,
    /// Another node did not open the range in time, or refused its store.
    Overdue,
    /// The move has finished.
    Done,
}

impl Why {
    /// Returns the reason as one word, for metrics and logs.
    #[must_use]
    pub fn kind(self) -> &'static str {
        match self {
            Self::Free => "free",
            Self::Lost => "lost",
            Self::Drain => "drain",
            Self::Balance => "balance",
            Self::Overdue => "overdue",
            Self::Done => "done",
        }
    }
}

impl Default for Table {
    /// Returns the initial assignment, in which no range has an owner.
    fn default() -> Self {
        Self {
            version: 0,
            places: vec![Ownership::default(); range_count()],
        }
    }
}

impl Table {
    /// Returns the version, which is the fencing token of the latest change.
    #[must_use]
    pub(crate) fn version(&self) -> u64 {
        self.version
    }

    /// Returns the assignment of one range.
    #[must_use]
    pub(crate) fn place(&self, range: Range) -> &Ownership {
        &self.places[range.index()]
    }

    /// Returns the assignments of all ranges in order.
    pub(crate) fn places(&self) -> impl ExactSizeIterator<Item = (Range, &Ownership)> {
        let ranges = self.places.iter().enumerate();
        ranges.map(|(index, place)| (Range(index as u16), place))
    }

    /// Returns whether `owner` is the owner or a previous owner of any range.
    pub(crate) fn names(&self, owner: &Owner) -> bool {
        self.places
            .iter()
            .any(|place| place.owner.as_ref() == Some(owner) || place.from.contains(owner))
    }

    /// Returns all owners and previous owners.
    pub(crate) fn owners(&self) -> BTreeSet<&Owner> {
        let places = self.places.iter();
        let owners = places.flat_map(|place| place.owner.iter().chain(&place.from));
        owners.collect()
    }

    /// Returns the nodes of all owners and previous owners.
    pub(crate) fn nodes(&self) -> BTreeSet<NodeId> {
        let owners = self.owners().into_iter();
        owners.map(|owner| owner.node.clone()).collect()
    }

    /// Returns the owners in `older` whose ranges were reassigned because their session had ended.
    pub(crate) fn lost_since<'t>(&self, older: &'t Self) -> BTreeSet<&'t Owner> {
        let places = older.places.iter().zip(&self.places);
        let reassigned = places.filter(|(old, new)| new.was_lost() && new.token != old.token);
        let mut lost: BTreeSet<_> = reassigned
            .filter_map(|(old, _)| old.owner.as_ref())
            .collect();
        // Versions in between may have moved the range to the node that was lost.
        lost.retain(|owner| !self.names(owner));
        lost
    }

    /// Returns the next version. New owners get `token`, which must exceed the current
    /// [version](Self::version).
    pub(crate) fn changed(&self, changes: &[Change], token: u64) -> Self {
        debug_assert!(token > self.version);
        let mut next = self.clone();
        next.version = token;
        for change in changes {
            let place = &mut next.places[change.range.index()];
            place.from.clone_from(&change.from);
            if let To::New(owner) = &change.to {
                place.owner = Some(owner.clone());
                place.token = token;
                place.why = change.why;
            }
        }
        next
    }
}
