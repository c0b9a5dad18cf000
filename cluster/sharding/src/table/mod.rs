//! Who has which range: what the planner writes, and every node reads. Pure.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Table`], and how it changes |
//! | `format` | its bytes |
//! | `tests` | both |
//!
//! Rules:
//!
//! - Whoever has a range has it by its *token*. A range goes to another owner only with a higher one.
//! - A range that was handed over in order names those who may still have it (`from`) until the new owner has it.
//! - An owner is one *session* of a node. A node that lost its session owns nothing, whatever its name is.

mod format;
#[cfg(test)]
pub(crate) mod tests;

use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden_cluster::membership::NodeId;
use treewarden_entities::{SHARDS, ShardId};

/// How many ranges there are. A range is what moves: the same number of neighbouring shards.
pub(crate) const RANGES: usize = 256;
/// How many shards a range has.
pub(crate) const SHARDS_EACH: usize = SHARDS / RANGES;

/// A range of shards, from 0 to [`RANGES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Range(pub(crate) u16);

impl Range {
    /// The range of a shard.
    #[must_use]
    pub(crate) fn of(shard: ShardId) -> Self {
        Self(shard.get() / SHARDS_EACH as u16)
    }

    /// Its place in a list of all.
    pub(crate) fn index(self) -> usize {
        usize::from(self.0)
    }

    /// Its shards, in order.
    pub(crate) fn shards(self) -> impl Iterator<Item = ShardId> {
        let first = self.0 * SHARDS_EACH as u16;
        (first..first + SHARDS_EACH as u16).filter_map(ShardId::new)
    }

    /// All of them.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        (0..RANGES as u16).map(Self)
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// One session of one node: the time in which it could own something without a break.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Owner {
    /// Which process of which node.
    pub(crate) node: NodeId,
    /// The token of the lease that the session is.
    pub(crate) session: u64,
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.node.name.fmt(f)
    }
}

/// Who has one range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Ownership {
    /// Who has it, or is about to. `None`: nobody could be given it yet.
    pub(crate) owner: Option<Owner>,
    /// By which right. It rises with each owner.
    pub(crate) token: u64,
    /// While it moves: those who may have it until they have handed it over, the first one first.
    pub(crate) from: Vec<Owner>,
    /// Why it went to this owner.
    pub(crate) why: Why,
}

impl Ownership {
    /// The owner before was lost, and handed nothing over.
    pub(crate) fn was_lost(&self) -> bool {
        self.why == Why::Lost
    }

    /// It moves on before it had arrived. Those who had it pass messages on already, while its owner has yet to ask them for it.
    pub(crate) fn is_rerouted(&self) -> bool {
        matches!(self.why, Why::Overdue | Why::Lost) && !self.from.is_empty()
    }
}

/// Who has which range, as of one version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Table {
    version: u64,
    places: Vec<Ownership>,
}

/// What is to be different in a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Change {
    pub(crate) range: Range,
    pub(crate) to: To,
    /// Who may still have it.
    pub(crate) from: Vec<Owner>,
    pub(crate) why: Why,
}

/// Who is to have a range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum To {
    /// Whoever has it: only `from` changes.
    Same,
    /// Somebody else, with a new token.
    New(Owner),
}

/// Why a range changes hands, for people.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Why {
    /// Nobody had it.
    #[default]
    Free,
    /// Its owner was lost.
    Lost,
    /// Its owner is to be emptied.
    Drain,
    /// Its owner had more to do than others.
    Balance,
    /// Its next owner did not take it in time.
    Overdue,
    /// The move is done.
    Done,
}

impl Why {
    /// One word, for metrics and logs.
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
    /// The one before the first: nobody has anything.
    fn default() -> Self {
        Self {
            version: 0,
            places: vec![Ownership::default(); RANGES],
        }
    }
}

impl Table {
    /// Rises with each change: the token by which the last one was made, whoever planned it.
    #[must_use]
    pub(crate) fn version(&self) -> u64 {
        self.version
    }

    /// Who has a range.
    #[must_use]
    pub(crate) fn place(&self, range: Range) -> &Ownership {
        &self.places[range.index()]
    }

    /// All ranges, in order.
    pub(crate) fn places(&self) -> impl ExactSizeIterator<Item = (Range, &Ownership)> {
        let ranges = self.places.iter().enumerate();
        ranges.map(|(index, place)| (Range(index as u16), place))
    }

    /// Whether somebody has a range, or may have one until it is handed over.
    pub(crate) fn names(&self, owner: &Owner) -> bool {
        self.places
            .iter()
            .any(|place| place.owner.as_ref() == Some(owner) || place.from.contains(owner))
    }

    /// The next version. New owners get `token`, which has to be higher than the [version](Self::version) of this one.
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
