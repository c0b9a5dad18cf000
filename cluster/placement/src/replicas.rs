//! [`Replicas`], a controller's copy of the groups of its items.

use std::collections::{BTreeMap, BTreeSet};

use treewarden_cluster::{
    groups::{Change, Changes, ClusterGroups},
    membership::NodeId,
};

use super::{host::HOSTS, plan::Assignment};

/// Where the replicas run. Only the groups that have changed are read again.
pub(super) struct Replicas {
    groups: ClusterGroups,
    changes: Changes,
    missed: u64,
    /// The nodes of each item.
    nodes: BTreeMap<String, Vec<NodeId>>,
    /// The content of `nodes`, as the planner takes it.
    placed: BTreeSet<Assignment>,
    /// The number of entries of `placed` on each node that has any.
    counts: BTreeMap<NodeId, usize>,
    outdated: BTreeSet<String>,
}

impl Replicas {
    pub(super) fn new(groups: ClusterGroups, items: BTreeSet<String>) -> Self {
        let without_nodes = items.iter().map(|item| (item.clone(), Vec::new()));
        Self {
            changes: groups.changes(),
            groups,
            missed: 0,
            nodes: without_nodes.collect(),
            placed: BTreeSet::new(),
            counts: BTreeMap::new(),
            outdated: items,
        }
    }

    /// Returns the placements as of the last [`refresh`](Self::refresh).
    pub(super) fn placed(&self) -> &BTreeSet<Assignment> {
        &self.placed
    }

    /// Returns the number of an item's replicas as of the last [`refresh`](Self::refresh).
    pub(super) fn count(&self, item: &str) -> usize {
        self.nodes.get(item).map_or(0, Vec::len)
    }

    /// Iterates over the nodes that had a replica at the last [`refresh`](Self::refresh).
    pub(super) fn nodes(&self) -> impl Iterator<Item = &NodeId> {
        self.counts.keys()
    }

    /// Waits for a change of an item or a host. Returns `None` when the node has stopped. Cancel safe.
    pub(super) async fn changed(&mut self) -> Option<()> {
        loop {
            let change = self.changes.next().await?;
            if self.note(change) {
                return Some(());
            }
        }
    }

    /// Records a change, and returns whether it can affect the plan.
    fn note(&mut self, change: Change) -> bool {
        match change {
            Change::Joined { group, .. } | Change::Left { group, .. } => {
                if !self.nodes.contains_key(&group) {
                    return group == HOSTS;
                }
                self.outdated.insert(group);
                true
            }
            Change::Name { .. } | Change::NameLost { .. } => false,
            _ => true,
        }
    }

    /// Reads the groups that have changed since the last call, and returns their names.
    pub(super) fn refresh(&mut self) -> BTreeSet<String> {
        while let Some(change) = self.changes.try_next() {
            self.note(change);
        }
        if self.changes.missed() > self.missed {
            self.missed = self.changes.missed();
            self.outdated.extend(self.nodes.keys().cloned());
        }

        for item in &self.outdated {
            let members = self.groups.addresses(item).into_iter();
            let nodes: Vec<_> = members.map(|member| member.address.node).collect();
            let before = self.nodes.insert(item.clone(), nodes.clone());
            for node in before.into_iter().flatten() {
                if self.placed.remove(&(item.clone(), node.clone())) {
                    *self.counts.entry(node).or_default() -= 1;
                }
            }
            for node in nodes {
                if self.placed.insert((item.clone(), node.clone())) {
                    *self.counts.entry(node).or_default() += 1;
                }
            }
        }
        self.counts.retain(|_, count| *count > 0);
        std::mem::take(&mut self.outdated)
    }
}
