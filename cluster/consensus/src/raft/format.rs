//! The Raft types that are stored on disk and sent between nodes.
//!
//! They are encoded with postcard, so the order of fields and variants is part of the format.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// The ID of a log entry.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Position {
    /// The term of the leader that created the entry.
    pub term: u64,
    /// The ID of that leader.
    pub leader: u64,
    /// The index of the entry in the log.
    pub index: u64,
}

/// The candidate that a member has voted for, or the leader that it follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vote {
    pub term: u64,
    pub candidate: u64,
    /// Whether a majority has cast the same vote.
    pub is_elected: bool,
}

/// A voter or a learner.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// The name of its node.
    pub name: String,
    /// The base of the fencing tokens for the first voters of a Raft store, and otherwise 0.
    pub token_base: u64,
}

/// The members of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// One set of voters, or more in a joint configuration. A commit needs a majority of each.
    pub voters: Vec<BTreeSet<u64>>,
    /// All voters and learners.
    pub members: BTreeMap<u64, Member>,
}

impl Membership {
    /// Rejects a membership that no leader creates.
    pub fn check(&self) -> Result<(), String> {
        let is_member = |voter: &u64| self.members.contains_key(voter);
        let is_valid = |set: &BTreeSet<u64>| !set.is_empty() && set.iter().all(is_member);
        if self.voters.iter().all(is_valid) {
            Ok(())
        } else {
            Err(format!("invalid set of voters: {:?}", self.voters))
        }
    }
}

/// The payload of a log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound(serialize = "C: Serialize", deserialize = "C: Deserialize<'de>"))]
pub enum Content<C: ?Sized> {
    /// The first entry of a new leader.
    Blank,
    Command(#[serde(with = "shared")] Arc<C>),
    Membership(Box<Membership>),
}

/// A log entry whose commands have the type `C`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound(serialize = "C: Serialize", deserialize = "C: Deserialize<'de>"))]
pub struct Entry<C: ?Sized> {
    pub at: Position,
    pub content: Content<C>,
}

impl<C: ?Sized> Entry<C> {
    /// Rejects an entry that no leader creates.
    pub fn check(&self) -> Result<(), String> {
        match &self.content {
            Content::Membership(membership) => membership.check(),
            Content::Blank | Content::Command(_) => Ok(()),
        }
    }
}

/// An AppendEntries request. A heartbeat has no entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound(serialize = "C: Serialize", deserialize = "C: Deserialize<'de>"))]
pub struct Append<C: ?Sized> {
    pub vote: Vote,
    pub previous: Option<Position>,
    pub entries: Vec<Entry<C>>,
    pub committed: Option<Position>,
}

impl<C: ?Sized> Append<C> {
    /// Rejects a request that would corrupt the log or make openraft panic.
    pub(super) fn check(&self) -> Result<(), String> {
        let mut previous = self.previous;
        for entry in &self.entries {
            entry.check()?;
            let index = previous.map_or(Some(0), |at| at.index.checked_add(1));
            if Some(entry.at.index) != index || Some(entry.at) <= previous {
                let index = entry.at.index;
                return Err(format!("entry {index} does not follow the one before it"));
            }
            previous = Some(entry.at);
        }
        Ok(())
    }
}

/// A RequestVote or PreVote request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ballot {
    pub vote: Vote,
    pub last: Option<Position>,
    /// Whether the previous leader has asked the candidate to take over.
    pub is_transfer: bool,
}

/// The response to a [`Ballot`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Voted {
    pub vote: Vote,
    pub is_granted: bool,
    pub last: Option<Position>,
}

/// A leader's announcement that it transfers its leadership to `next`. All voters receive it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    pub vote: Vote,
    pub next: u64,
    pub last: Option<Position>,
}

/// Encodes an `Arc<T>` like a `T`, for `#[serde(with)]`.
pub mod shared {
    use std::sync::Arc;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<T: Serialize + ?Sized, S: Serializer>(
        value: &Arc<T>,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        T::serialize(value, to)
    }

    pub fn deserialize<'d, T: Deserialize<'d>, D: Deserializer<'d>>(
        from: D,
    ) -> Result<Arc<T>, D::Error> {
        T::deserialize(from).map(Arc::new)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(term: u64, index: u64) -> Position {
        let leader = 1;
        Position {
            term,
            leader,
            index,
        }
    }

    fn check(previous: Option<Position>, entries: &[Position], content: Content<u8>) -> bool {
        let entry = |at: &Position| Entry {
            at: *at,
            content: content.clone(),
        };
        let append = Append {
            vote: Vote {
                term: 2,
                candidate: 1,
                is_elected: true,
            },
            previous,
            entries: entries.iter().map(entry).collect(),
            committed: None,
        };
        append.check().is_ok()
    }

    #[test]
    fn entries_with_gaps_falling_terms_or_unknown_voters_are_rejected() {
        assert!(check(None, &[at(1, 0), at(2, 1)], Content::Blank));
        assert!(!check(None, &[at(1, 1)], Content::Blank));
        assert!(!check(
            Some(at(1, 4)),
            &[at(1, 5), at(1, 7)],
            Content::Blank
        ));
        assert!(!check(Some(at(2, 4)), &[at(1, 5)], Content::Blank));
        assert!(!check(Some(at(1, u64::MAX)), &[at(2, 0)], Content::Blank));
        let unknown = Content::Membership(Box::new(Membership {
            voters: vec![BTreeSet::from([7])],
            members: BTreeMap::new(),
        }));
        assert!(!check(None, &[at(1, 0)], unknown));
    }
}
