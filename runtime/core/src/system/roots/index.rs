//! An index from a path to the entries of a shard that may contain that actor. It is built on the
//! first lookup by path. Until then, starting or ending an actor costs only a check for the index.

use std::collections::{BTreeMap, HashMap, hash_map::Entry};
use std::ops::RangeInclusive;
use std::sync::Arc;

use crate::base::hash::hash_of;

/// See the [module](self).
#[derive(Default)]
pub(super) struct Index {
    /// Unnamed actors, by the number in their path.
    numbered: HashMap<u64, u32>,
    /// Named roots, by the hash of their path. A collision only causes an unnecessary query of a
    /// root.
    named: HashMap<u64, u32>,
    /// Further roots whose hash is already in `named`, by hash and root number.
    same: BTreeMap<(u64, u64), u32>,
    /// The hash of each entry in `named` and `same`.
    hashes: HashMap<u32, u64>,
    /// Roots that report no path. Every lookup queries them.
    elsewhere: BTreeMap<u64, u32>,
}

/// The keys for looking up one path.
pub(super) struct Wanted {
    number: Option<u64>,
    /// The hashes of the path and of its ancestors.
    hashes: Vec<u64>,
}

impl Wanted {
    pub(super) fn new(path: &str) -> Self {
        let ends = path.match_indices('/').map(|(at, _)| at).skip(1);
        Self {
            number: number_in(path),
            hashes: ends
                .chain([path.len()])
                .map(|end| hash_of(&path[..end]))
                .collect(),
        }
    }
}

/// The number in the path of an actor without a name.
fn number_in(path: &str) -> Option<u64> {
    path.strip_prefix("/#")?.parse().ok()
}

fn of_hash(hash: u64) -> RangeInclusive<(u64, u64)> {
    (hash, 0)..=(hash, u64::MAX)
}

impl Index {
    /// Adds an entry. `path` is the prefix of all paths in the root, if the root reports one.
    pub(super) fn add(&mut self, number: u64, entry: u32, path: Option<Arc<str>>) {
        match path {
            None => drop(self.elsewhere.insert(number, entry)),
            Some(path) if number_in(&path) == Some(number) => {
                self.numbered.insert(number, entry);
            }
            Some(path) => {
                let hash = hash_of(&*path);
                self.hashes.insert(entry, hash);
                match self.named.entry(hash) {
                    Entry::Vacant(vacant) => drop(vacant.insert(entry)),
                    Entry::Occupied(_) => drop(self.same.insert((hash, number), entry)),
                }
            }
        }
    }

    pub(super) fn remove(&mut self, number: u64, entry: u32) {
        if self.numbered.remove(&number).is_some() {
            return;
        }
        let Some(hash) = self.hashes.remove(&entry) else {
            self.elsewhere.remove(&number);
            return;
        };
        if self.same.remove(&(hash, number)).is_some() {
            return;
        }
        self.named.remove(&hash);
        let next = self.same.range(of_hash(hash)).next();
        if let Some((&key, &entry)) = next {
            self.same.remove(&key);
            self.named.insert(hash, entry);
        }
    }

    /// Returns the entries of the roots that may contain the path.
    pub(super) fn find(&self, wanted: &Wanted) -> impl Iterator<Item = u32> {
        let numbered = wanted.number.and_then(|number| self.numbered.get(&number));
        let named = wanted.hashes.iter().flat_map(|hash| {
            let same = self.same.range(of_hash(*hash)).map(|(_, entry)| entry);
            self.named.get(hash).into_iter().chain(same)
        });
        numbered
            .into_iter()
            .chain(named)
            .chain(self.elsewhere.values())
            .copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roots_with_same_path_are_found_until_removed_in_any_order() {
        let wanted = Wanted::new("/same");
        for ends in [[1, 2, 3], [3, 2, 1], [2, 1, 3]] {
            let mut index = Index::default();
            for number in 1..=3 {
                index.add(number.into(), number, Some("/same".into()));
            }
            let mut left = vec![1, 2, 3];
            for number in ends {
                index.remove(number.into(), number);
                left.retain(|other| *other != number);
                let mut found: Vec<_> = index.find(&wanted).collect();
                found.sort_unstable();
                assert_eq!(found, left);
            }
            assert!(index.named.is_empty() && index.same.is_empty() && index.hashes.is_empty());
        }
    }
}
