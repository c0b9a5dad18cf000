//! Queries of a replica's names and groups. None of them changes the replica.

use std::collections::BTreeMap;

use super::{Replica, versioned_entries::VersionedEntries};
use crate::groups::entry::{Address, Found, Key};
use crate::groups::snapshot::{DirectorySnapshot, is_internal};
use crate::membership::NodeId;

impl Replica {
    /// Returns the members of a group, sorted by address.
    pub(crate) fn group(&self, group: &str) -> Vec<Found> {
        let mut all = Vec::new();
        for (node, entries) in self.all() {
            all.extend(
                entries
                    .targets(group)
                    .map(|target| self.found(node, target)),
            );
        }
        all.sort_by(|one, other| one.address.cmp(&other.address));
        all
    }

    /// Returns one member of a group.
    pub(in crate::groups) fn member(
        &self,
        group: &str,
        Address { node, target }: &Address,
    ) -> Option<Found> {
        let is_member = self.is_in_group(group, node, target);
        is_member.then(|| self.found(node, target))
    }

    /// Returns the members of a group that are on one node.
    pub(crate) fn members_on(&self, group: &str, node: &NodeId) -> Vec<Address> {
        let entries = self.entries_of(node).into_iter();
        let on_node = |target: &str| Address {
            node: node.clone(),
            target: target.to_owned(),
        };
        entries
            .flat_map(|entries| entries.targets(group))
            .map(on_node)
            .collect()
    }

    /// Returns the note of a membership.
    pub(crate) fn note(&self, group: &str, member: &Address) -> Option<&str> {
        let key = Key::Group {
            group: group.to_owned(),
            target: member.target.clone(),
        };
        Some(&self.entries_of(&member.node)?.entry(&key)?.target)
    }

    /// Returns the holder of each name.
    pub(in crate::groups) fn holders(&self) -> &BTreeMap<String, Address> {
        &self.holders
    }

    pub(in crate::groups) fn snapshot(&self) -> DirectorySnapshot {
        let names = self.holders.iter().filter(|(name, _)| !is_internal(name));
        let names = names.map(|(name, holder)| (name.clone(), holder.clone()));
        let mut snapshot = DirectorySnapshot {
            names: names.collect(),
            ..DirectorySnapshot::default()
        };
        for (node, entries) in self.all() {
            for key in entries.keys() {
                if let Key::Group { group, target } = key {
                    snapshot.add_member(group, node, target);
                }
            }
        }
        snapshot
    }

    /// Returns all groups, each with the node name of each of its actors.
    pub(crate) fn nodes_of_groups(&self) -> BTreeMap<String, Vec<String>> {
        let mut groups: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (node, entries) in self.all() {
            for key in entries.keys() {
                if let Key::Group { group, .. } = key {
                    let nodes = groups.entry(group.clone()).or_default();
                    nodes.push(node.name.to_string());
                }
            }
        }
        groups
    }

    /// Returns whether the actor that `node` exposes as `target` is in a group.
    pub(in crate::groups) fn is_in_group(&self, group: &str, node: &NodeId, target: &str) -> bool {
        let key = Key::Group {
            group: group.to_owned(),
            target: target.to_owned(),
        };
        let entries = self.entries_of(node);
        entries.is_some_and(|entries| entries.entry(&key).is_some())
    }

    /// Returns whether a local actor has a name or is in a group.
    pub(in crate::groups) fn has_entries(&self, target: &str) -> bool {
        self.held.contains_key(target)
    }

    /// Returns the version up to which this replica has the entries of a node.
    pub(in crate::groups) fn version_of(&self, node: &NodeId) -> u64 {
        self.entries_of(node).map_or(0, VersionedEntries::version)
    }

    /// Returns the holder of a name.
    pub(crate) fn name(&self, name: &str) -> Option<Found> {
        let holder = self.holder(name)?;
        Some(self.found(&holder.node, &holder.target))
    }

    /// Returns the oldest known claim to a name. On a tie, the oldest node wins.
    pub(super) fn holder(&self, name: &str) -> Option<Address> {
        let key = Key::Name {
            name: name.to_owned(),
        };
        let claims = self.all().filter_map(|(node, entries)| {
            let claim = entries.entry(&key)?;
            Some((claim.claimed_ms, node.boot, &node.name, node, &claim.target))
        });
        let (.., node, target) = claims.min()?;
        Some(Address {
            node: node.clone(),
            target: target.clone(),
        })
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (&NodeId, &VersionedEntries)> {
        std::iter::once((&self.me, &self.mine)).chain(&self.others)
    }

    pub(super) fn entries_of(&self, owner: &NodeId) -> Option<&VersionedEntries> {
        if *owner == self.me {
            Some(&self.mine)
        } else {
            self.others.get(owner)
        }
    }

    /// Returns the address of a local actor.
    pub(crate) fn at(&self, target: &str) -> Address {
        Address {
            node: self.me.clone(),
            target: target.to_owned(),
        }
    }

    fn found(&self, node: &NodeId, target: &str) -> Found {
        let is_mine = *node == self.me;
        let standing = if is_mine {
            Some(&self.my_standing)
        } else {
            self.members.get(node)
        };
        Found {
            address: Address {
                node: node.clone(),
                target: target.to_owned(),
            },
            is_reachable: is_mine || standing.is_some_and(|standing| standing.is_reachable),
            is_draining: standing.is_some_and(|standing| standing.is_draining),
            is_cordoned: standing.is_some_and(|standing| standing.is_cordoned),
            zone: standing
                .map(|standing| standing.zone.clone())
                .unwrap_or_default(),
        }
    }

    /// Returns the failure domain of this node.
    pub(crate) fn zone(&self) -> &str {
        &self.my_standing.zone
    }
}
