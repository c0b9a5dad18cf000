//! Ranges, and how they map to stores.
//!
//! Every deployment divides the keys into the same ranges. A cluster has a store for each range,
//! and a single process has one store for all of them. Data of the app that is not an entity is kept
//! in [journals of a range](Range::journal), so a backup can be restored into any deployment.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden_base::env::PerProcess;
use treewarden_entities::{SHARDS, ShardId};

pub(crate) const RANGES: u16 = 256;
#[cfg(feature = "cluster")]
const _: () = assert!(RANGES as usize == treewarden_sharding::RANGES);
/// The number of adjacent shards in a range.
const SHARDS_EACH: u16 = SHARDS as u16 / RANGES;

/// Returns [`RANGES`], unless a simulation uses fewer.
pub(crate) fn range_count() -> u16 {
    ShardId::all().len() as u16 / SHARDS_EACH
}

/// One of the [`RANGES`] groups of keys that are stored and moved together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Range(pub(crate) u16);

impl Range {
    pub(crate) const JOURNAL_PREFIX: &str = "$range/";

    pub(crate) fn all() -> impl Iterator<Item = Self> + Clone {
        (0..range_count()).map(Self)
    }

    /// Returns the range of the entities with this key, whatever their type.
    pub(crate) fn of(key: &String) -> Self {
        Self(ShardId::of(key).get() / SHARDS_EACH)
    }

    /// Returns the name of one of this range's own journals.
    pub(crate) fn journal(self, name: &str) -> String {
        format!("{}{}/{name}", Self::JOURNAL_PREFIX, self.0)
    }

    /// Splits the name of a [range's journal](Self::journal) into the range and the rest.
    pub(crate) fn of_journal(journal: &str) -> Option<(Self, &str)> {
        let (range, name) = journal
            .strip_prefix(Self::JOURNAL_PREFIX)?
            .split_once('/')?;
        Some((Self(range.parse().ok()?), name))
    }

    /// Returns a key that belongs to this range.
    pub(crate) fn key(self) -> String {
        static KEYS: PerProcess<Vec<String>> = PerProcess::new(|| {
            let mut keys = BTreeMap::new();
            let mut candidates = (0_u32..).map(|number| number.to_string());
            while keys.len() < range_count().into() {
                let key = candidates.next().expect("the candidates do not end");
                keys.entry(Range::of(&key)).or_insert(key);
            }
            keys.into_values().collect()
        });
        KEYS.get()[usize::from(self.0)].clone()
    }
}

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The ranges that one store holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ranges {
    One(Range),
    All,
}

impl Ranges {
    /// Returns the range that identifies the store.
    pub(crate) fn home(self) -> Range {
        match self {
            Self::One(range) => range,
            Self::All => Range(0),
        }
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = Range> + Clone {
        match self {
            Self::One(Range(range)) => range..range + 1,
            Self::All => 0..range_count(),
        }
        .map(Range)
    }
}

/// How ranges map to stores. The first range of a store is its *home*, and identifies it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Layout {
    OneStore,
    StorePerRange,
}

impl Layout {
    pub(crate) fn homes(self) -> impl Iterator<Item = Range> + Clone {
        Range::all().filter(move |range| self.home(*range) == *range)
    }

    /// Returns the ranges that share a store with `range`.
    pub(crate) fn ranges(self, range: Range) -> Ranges {
        match self {
            Self::OneStore => Ranges::All,
            Self::StorePerRange => Ranges::One(range),
        }
    }

    pub(crate) fn home(self, range: Range) -> Range {
        self.ranges(range).home()
    }
}

#[cfg(all(test, feature = "cluster"))]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_those_of_a_sharding() {
        for range in Range::all() {
            assert_eq!(treewarden_sharding::range_of(&range.key()), range.0);
        }
    }
}
