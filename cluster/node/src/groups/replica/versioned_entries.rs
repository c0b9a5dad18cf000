//! The versioned set of entries that one boot of a node owns. This module does no I/O.
//!
//! Only the owner changes the set, and each change increases the version by one. The replica with
//! the greater version is therefore the newer one, and replicas never have to be merged.
//!
//! Each entry records the version at which it was set, and recent removals are remembered. Any
//! replica can therefore compute the changes since a version, as a [`Delta`]. For a version before
//! its horizon, it can only send the whole set.
//!
//! A whole set ends at the horizon, so it also lacks the entries that were set again since then. Its
//! receiver keeps the entries that it lacks as *unconfirmed* until the later deltas have arrived.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;

use serde::{Deserialize, Serialize};

use crate::groups::entry::{ENTRIES_CEILING, Entry, Key, NOTE_BYTES_MAX, TOPIC_BYTES_MAX};
use crate::membership::NodeId;
use crate::remote::TARGET_BYTES_MAX;

/// The fewest removals that are remembered. A larger set remembers as many as it has entries, so
/// sending the whole set never costs more than sending the missed removals would.
const REMOVED_MIN: usize = 1024;

/// The maximum number of changes in one delta.
pub(super) const CHANGES_PER_DELTA: usize = 256;

/// The maximum number of changes that are sent to a node at once, apart from a whole set.
pub(super) const CHANGES_PER_BATCH: usize = 32 * CHANGES_PER_DELTA;

/// The changes of a node's entries between two versions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Delta {
    /// The node that owns the entries.
    pub(crate) node: NodeId,
    /// The version that the receiver must already have, or `None` if the delta has the whole set up
    /// to `version`.
    pub(crate) since: Option<u64>,
    /// The receiver's version after applying the delta.
    pub(crate) version: u64,
    pub(crate) set: Vec<(Key, Entry)>,
    pub(crate) removed: Vec<(u64, Key)>,
}

impl Delta {
    /// Creates a delta without changes, which follows a whole set in the same message. It announces
    /// the version at which the receiver has all entries again.
    pub(super) fn announcement(node: NodeId, version: u64) -> Self {
        Self {
            node,
            since: Some(version),
            version,
            set: Vec::new(),
            removed: Vec::new(),
        }
    }

    pub(super) fn is_announcement(&self) -> bool {
        self.since == Some(self.version) && self.changes() == 0
    }

    pub(super) fn changes(&self) -> usize {
        self.set.len() + self.removed.len()
    }

    /// Splits the delta into two that have the same effect when applied in order.
    ///
    /// Returns `None` for a single change, and for a whole set. A receiver would take a part of a
    /// whole set for a complete history, and keep the entries whose removals it has missed.
    pub(super) fn halves(&self) -> Option<[Self; 2]> {
        let since = self.since?;
        let set = self.set.iter().map(|(_, entry)| entry.sequence);
        let removed = self.removed.iter().map(|(sequence, _)| *sequence);
        let sequences = Vec::from_iter(BTreeSet::from_iter(set.chain(removed)));
        let middle = *sequences[..sequences.len() / 2].last()?;

        let part = |since: u64, version: u64| {
            let mut part = Self {
                since: Some(since),
                version,
                ..self.clone()
            };
            let is_inside = |sequence: u64| since < sequence && sequence <= version;
            part.set.retain(|(_, entry)| is_inside(entry.sequence));
            part.removed.retain(|(sequence, _)| is_inside(*sequence));
            part
        };
        Some([part(since, middle), part(middle, self.version)])
    }

    fn is_within_limits(&self) -> bool {
        let changes_max = match self.since {
            None => ENTRIES_CEILING,
            Some(_) => CHANGES_PER_DELTA,
        };
        let is_valid = |key, holder, sequence| is_bounded(key, holder) && sequence <= self.version;

        self.changes() <= changes_max
            && self
                .set
                .iter()
                .all(|(key, entry)| is_valid(key, &entry.target, entry.sequence))
            && self
                .removed
                .iter()
                .all(|(sequence, key)| is_valid(key, "", *sequence))
    }
}

/// One step in the history of a set.
struct Edit<'e> {
    sequence: u64,
    key: &'e Key,
    /// `None` for a removal.
    entry: Option<&'e Entry>,
}

/// The result of applying a delta.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Applied {
    /// These keys may have changed.
    Changed(Vec<Key>),
    /// The delta has nothing new.
    Known,
    /// An earlier delta is missing.
    Gap,
    /// The delta exceeds a limit, and was not applied.
    Refused,
}

#[derive(Clone, Debug, Default)]
pub(super) struct VersionedEntries {
    version: u64,
    entries: BTreeMap<Key, Entry>,
    /// An index of the confirmed `entries`, so that computing a delta does not visit the unchanged
    /// ones.
    by_sequence: BTreeSet<(u64, Key)>,
    removed: VecDeque<(u64, Key)>,
    /// Removals up to this version are forgotten.
    horizon: u64,
    /// The keys of `entries` that neither the last whole set nor a later delta has had. Lookups find
    /// them, but they are not passed on.
    unconfirmed: BTreeSet<Key>,
    /// The version by which each entry that still exists is confirmed.
    confirmed_by: u64,
}

impl VersionedEntries {
    pub(super) fn version(&self) -> u64 {
        self.version
    }

    /// Returns the version that the receiver of a whole set from this replica needs to have all
    /// entries again.
    pub(super) fn complete_version(&self) -> u64 {
        self.version.max(self.confirmed_by)
    }

    /// Keeps the unconfirmed entries until this replica has reached `version`.
    pub(super) fn confirm_by(&mut self, version: u64) {
        self.confirmed_by = self.confirmed_by.max(version);
    }

    /// Removes the unconfirmed entries if no delta can confirm them any more, and returns their keys.
    ///
    /// They are also removed above the limit of entries, because they accumulate in a replica that
    /// falls behind the horizon repeatedly.
    pub(super) fn remove_outdated(&mut self) -> BTreeSet<Key> {
        if self.version < self.confirmed_by && self.entries.len() <= ENTRIES_CEILING {
            return BTreeSet::new();
        }
        let outdated = std::mem::take(&mut self.unconfirmed);
        for key in &outdated {
            self.entries.remove(key);
        }
        outdated
    }

    pub(super) fn count(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn entry(&self, key: &Key) -> Option<&Entry> {
        self.entries.get(key)
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &Key> {
        self.entries.keys()
    }

    /// Iterates over the members of a group.
    pub(super) fn targets<'a>(&'a self, group: &'a str) -> impl Iterator<Item = &'a str> {
        let first = Key::Group {
            group: group.to_owned(),
            target: String::new(),
        };
        let from_first = self
            .entries
            .range((Bound::Included(first), Bound::Unbounded));
        from_first.map_while(move |(key, _)| match key {
            Key::Group {
                group: other,
                target,
            } if other == group => Some(target.as_str()),
            _ => None,
        })
    }

    /// Sets an entry. Only the owner calls this.
    pub(super) fn set(&mut self, key: Key, target: String, claimed_ms: u64) {
        self.version += 1;
        let entry = Entry {
            sequence: self.version,
            target,
            claimed_ms,
        };
        self.insert(key, entry);
    }

    /// Removes an entry, and returns whether it existed. Only the owner calls this.
    pub(super) fn remove(&mut self, key: &Key) -> bool {
        if !self.take(key) {
            return false;
        }
        self.version += 1;
        self.remember_removed(self.version, key.clone());
        true
    }

    /// Sets each entry from before the horizon again. The whole set up to the horizon is then empty,
    /// and all entries travel in ordinary deltas. Only the owner calls this.
    pub(super) fn renew_old_entries(&mut self) {
        let is_old = |(sequence, _): &&(u64, Key)| *sequence <= self.horizon;
        let old = Vec::from_iter(self.by_sequence.iter().take_while(is_old).cloned());
        for (_, key) in old {
            let entry = self.entries[&key].clone();
            self.set(key, entry.target, entry.claimed_ms);
        }
    }

    fn insert(&mut self, key: Key, entry: Entry) {
        self.take(&key);
        self.by_sequence.insert((entry.sequence, key.clone()));
        self.entries.insert(key, entry);
    }

    fn take(&mut self, key: &Key) -> bool {
        self.unconfirmed.remove(key);
        let removed = self.entries.remove_entry(key);
        removed.is_some_and(|(key, entry)| self.by_sequence.remove(&(entry.sequence, key)))
    }

    fn remember_removed(&mut self, sequence: u64, key: Key) {
        self.removed.push_back((sequence, key));
        while self.removed.len() > self.entries.len().max(REMOVED_MIN) {
            if let Some((sequence, _)) = self.removed.pop_front() {
                self.horizon = sequence;
            }
        }
    }

    /// Returns the next batch of deltas for a replica at version `since`. They must be applied in
    /// order.
    ///
    /// `node` is the owner of this set. If the last delta ends below this set's version, the
    /// receiver must request another batch.
    pub(super) fn deltas(&self, node: &NodeId, since: u64) -> Vec<Delta> {
        if since >= self.version {
            return Vec::new();
        }
        let delta = |since, version| Delta {
            node: node.clone(),
            since,
            version,
            set: Vec::new(),
            removed: Vec::new(),
        };

        let mut deltas = Vec::new();
        let mut from = since;
        if since < self.horizon {
            // Removals up to the horizon are forgotten, so send all remaining entries from before
            // it. `None` makes the receiver replace its whole set, which drops the removed ones.
            let mut whole = delta(None, self.horizon);
            let entries = self.entries.iter();
            let remaining = entries.filter(|(key, entry)| {
                entry.sequence <= self.horizon && !self.unconfirmed.contains(key)
            });
            whole.set = remaining
                .map(|(key, entry)| (key.clone(), entry.clone()))
                .collect();
            deltas.push(whole);
            from = self.horizon;
        }

        // One more edit than fits shows whether this batch is the last.
        let mut edits = self.edits_after(from, CHANGES_PER_BATCH + 1);
        let is_complete = edits.len() <= CHANGES_PER_BATCH;
        edits.truncate(CHANGES_PER_BATCH);

        let mut portions = edits.chunks(CHANGES_PER_DELTA).peekable();
        while let Some(portion) = portions.next() {
            // Only the very last delta brings the receiver to the current version. Any other ends
            // at its last edit, so that the next delta or request continues from there.
            let version = if is_complete && portions.peek().is_none() {
                self.version
            } else {
                portion.last().map_or(from, |edit| edit.sequence)
            };
            let mut part = delta(Some(from), version);
            for edit in portion {
                match edit.entry {
                    Some(entry) => part.set.push((edit.key.clone(), entry.clone())),
                    None => part.removed.push((edit.sequence, edit.key.clone())),
                }
            }
            deltas.push(part);
            from = version;
        }
        deltas
    }

    /// Returns the first `limit` edits after a version, in order.
    fn edits_after(&self, version: u64, limit: usize) -> Vec<Edit<'_>> {
        // This key sorts before all others, so the range starts with the first entry of a version.
        // Only the latest change of each remaining entry is indexed.
        let least_key = Key::Group {
            group: String::new(),
            target: String::new(),
        };
        let set = self
            .by_sequence
            .range((version.saturating_add(1), least_key)..);
        let set = set.take(limit).map(|(sequence, key)| Edit {
            sequence: *sequence,
            key,
            entry: self.entries.get(key),
        });

        let first_removal = self
            .removed
            .partition_point(|(sequence, _)| *sequence <= version);
        let removed = self
            .removed
            .range(first_removal..)
            .take(limit)
            .map(|(sequence, key)| Edit {
                sequence: *sequence,
                key,
                entry: None,
            });

        // Either list could supply all of the first `limit` edits, so they are cut again after the
        // merge. The filter is needed because a faulty node may have sent its removals out of
        // order.
        let mut edits = Vec::from_iter(set.chain(removed).filter(|edit| edit.sequence > version));
        edits.sort_by_key(|edit| edit.sequence);
        edits.truncate(limit);
        edits
    }

    /// Applies a delta from another replica. The caller then calls
    /// [`remove_outdated`](Self::remove_outdated).
    pub(super) fn apply(&mut self, delta: Delta) -> Applied {
        if delta.version <= self.version {
            return Applied::Known;
        }
        if delta.since.is_some_and(|since| since > self.version) {
            return Applied::Gap;
        }
        if !delta.is_within_limits() {
            return Applied::Refused;
        }

        let mut changed = Vec::new();

        // A whole set replaces everything. It has no history of removals, so this replica cannot
        // compute deltas from an earlier version either, and the horizon moves up.
        if delta.since.is_none() {
            self.unconfirmed = self.entries.keys().cloned().collect();
            self.by_sequence.clear();
            self.removed.clear();
            self.horizon = delta.version;
        }

        // A delta may overlap with what this replica already has. In a whole set, everything is
        // new, because no entry is confirmed.
        let version_before = self.version;
        let is_new = |sequence: u64| sequence > version_before || delta.since.is_none();

        // Removals come first: a key that is in both lists was set again after its removal. A
        // removal is remembered even without an entry, because this replica may pass it on.
        for (sequence, key) in delta.removed {
            if !is_new(sequence) {
                continue;
            }
            if self
                .entries
                .get(&key)
                .is_some_and(|entry| entry.sequence < sequence)
            {
                self.take(&key);
            }
            self.remember_removed(sequence, key.clone());
            changed.push(key);
        }
        for (key, entry) in delta.set {
            // The limit is the greatest one that can be configured, and not this node's own, so
            // that nodes with different limits have the same view.
            if is_new(entry.sequence) && self.by_sequence.len() < ENTRIES_CEILING {
                changed.push(key.clone());
                self.insert(key, entry);
            }
        }

        self.version = delta.version;
        changed.sort();
        changed.dedup();
        Applied::Changed(changed)
    }
}

/// Returns whether the key and the text of its entry are within the length limits.
fn is_bounded(key: &Key, text: &str) -> bool {
    let (topic, target, note) = match key {
        Key::Group { group, target } => (group, target.as_str(), text),
        Key::Name { name } => (name, text, ""),
    };
    topic.len() <= TOPIC_BYTES_MAX
        && target.len() <= TARGET_BYTES_MAX
        && note.len() <= NOTE_BYTES_MAX
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::{BootUid, NodeName, Rng};

    fn owner() -> NodeId {
        NodeId {
            name: NodeName::new("owner").unwrap(),
            boot: BootUid(1),
        }
    }

    fn key(number: usize) -> Key {
        Key::Group {
            group: format!("g{}", number % 3),
            target: format!("t{number}"),
        }
    }

    #[test]
    fn any_copy_brings_any_older_copy_up_to_date() {
        for seed in 0..60 {
            let mut rng = Rng::new(seed);
            let mut original = VersionedEntries::default();
            let mut copies = vec![VersionedEntries::default(); 4];
            // Many removals, so that some copies fall behind the horizon.
            for _ in 0..6000 {
                let key = key(rng.below(if seed % 2 == 0 { 12 } else { 700 }));
                if rng.chance(0.5) {
                    original.set(key, String::new(), 0);
                } else {
                    original.remove(&key);
                }
                if rng.chance(0.0003) {
                    original.renew_old_entries();
                }
                if rng.chance(0.01) {
                    let to = rng.below(copies.len());
                    let from = if rng.chance(0.5) {
                        original.clone()
                    } else {
                        copies[rng.below(copies.len())].clone()
                    };
                    for delta in from.deltas(&owner(), copies[to].version()) {
                        let halves = rng.chance(0.3).then(|| delta.halves()).flatten();
                        for part in halves.map_or(vec![delta], Vec::from) {
                            let applied = copies[to].apply(part);
                            copies[to].confirm_by(from.complete_version());
                            copies[to].remove_outdated();
                            assert!(
                                matches!(applied, Applied::Changed(_)),
                                "seed {seed}: {applied:?}"
                            );
                        }
                    }
                    assert!(copies[to].version() >= from.version(), "seed {seed}");
                }
            }
            for copy in &mut copies {
                for delta in original.deltas(&owner(), copy.version()) {
                    copy.apply(delta);
                }
                copy.remove_outdated();
                assert_eq!(copy.entries, original.entries, "seed {seed}");
            }
        }
    }

    #[test]
    fn duplicate_late_or_out_of_order_delta_changes_nothing() {
        let mut original = VersionedEntries::default();
        original.set(key(1), String::new(), 0);
        let first = original.deltas(&owner(), 0).remove(0);
        original.remove(&key(1));
        let second = original.deltas(&owner(), 1).remove(0);
        original.set(key(2), String::new(), 0);
        let third = original.deltas(&owner(), 2).remove(0);

        let mut copy = VersionedEntries::default();
        copy.apply(first.clone());
        assert_eq!(copy.apply(third.clone()), Applied::Gap);
        assert_eq!(copy.count(), 1);
        assert_eq!(copy.apply(second), Applied::Changed(vec![key(1)]));
        assert_eq!(copy.apply(third), Applied::Changed(vec![key(2)]));
        assert_eq!(copy.apply(first), Applied::Known);
        assert_eq!(copy.entries, original.entries);
    }

    #[test]
    fn delta_that_exceeds_a_limit_is_refused() {
        let mut original = VersionedEntries::default();
        original.set(key(1), String::new(), 0);
        let delta = original.deltas(&owner(), 0).remove(0);
        let too_long = Key::Name {
            name: "n".repeat(TOPIC_BYTES_MAX + 1),
        };
        let refused = |change: &dyn Fn(&mut Delta)| {
            let mut delta = delta.clone();
            change(&mut delta);
            let mut copy = VersionedEntries::default();
            assert_eq!(copy.apply(delta), Applied::Refused);
            assert_eq!(copy.version(), 0);
        };
        refused(&|delta| delta.set[0].0 = too_long.clone());
        refused(&|delta| delta.removed.push((1, too_long.clone())));
        refused(&|delta| delta.set[0].1.target = "n".repeat(NOTE_BYTES_MAX + 1));
        // These sequence numbers exceed the delta's version.
        refused(&|delta| delta.set[0].1.sequence = 2);
        refused(&|delta| delta.removed.push((2, key(2))));
    }
}
