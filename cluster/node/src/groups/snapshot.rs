//! Lists of all names and groups, and [`DirectoryWatch`], which keeps such a list current.

use std::{
    collections::{BTreeMap, BTreeSet},
    future::poll_fn,
    pin::Pin,
    task::{Context, Poll, ready},
};

use futures_core::Stream;

use super::{Address, Change, Changes, ClusterGroups, Directory, directory::State};
use crate::membership::NodeId;

/// The names and groups of the cluster at one moment, as one node sees them.
///
/// Names and groups that start with `~` belong to Treewarden, and are omitted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DirectorySnapshot {
    /// The holder of each name.
    pub names: BTreeMap<String, Address>,
    /// The members of each group that has any.
    pub groups: BTreeMap<String, BTreeSet<Address>>,
}

impl DirectorySnapshot {
    /// Applies a change that has followed this snapshot.
    pub fn apply(&mut self, change: &Change) {
        match change {
            Change::Joined { group, member } => {
                let members = self.groups.entry(group.clone()).or_default();
                members.insert(member.clone());
            }
            Change::Left { group, member } => {
                let Some(members) = self.groups.get_mut(group) else {
                    return;
                };
                members.remove(member);
                if members.is_empty() {
                    self.groups.remove(group);
                }
            }
            Change::Name { name, holder } => match holder {
                Some(holder) => drop(self.names.insert(name.clone(), holder.clone())),
                None => drop(self.names.remove(name)),
            },
            // A `Name` with the winner follows a lost claim. An unreachable node keeps its entries.
            Change::NameLost { .. } | Change::Unreachable { .. } | Change::Reachable { .. } => {}
        }
    }

    pub(super) fn add_member(&mut self, group: &str, node: &NodeId, target: &str) {
        if !is_internal(group) {
            let member = Address {
                node: node.clone(),
                target: target.to_owned(),
            };
            self.groups.entry(group.into()).or_default().insert(member);
        }
    }
}

pub(super) fn is_internal(name: &str) -> bool {
    name.starts_with('~')
}

/// An item of a [`DirectoryWatch`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::exhaustive_enums, reason = "a reader must handle both")]
pub enum DirectoryUpdate {
    /// The whole directory, which replaces all earlier items.
    Snapshot(DirectorySnapshot),
    /// The next change after the earlier items.
    Change(Change),
}

/// A snapshot of the directory followed by its changes, created by [`ClusterGroups::watch`].
///
/// It is a [`Stream`], so an actor can receive it with `cx.attach`.
#[derive(Debug)]
pub struct DirectoryWatch {
    groups: ClusterGroups,
    /// `None` before the first snapshot.
    changes: Option<Changes>,
}

impl DirectoryWatch {
    /// Returns the next item, or `None` when the node has stopped. Cancel safe.
    ///
    /// The first item is a snapshot. No change is missing after it, and none is repeated. A reader
    /// that has [fallen behind](Changes::next) gets a new snapshot in place of the missed changes.
    pub async fn next(&mut self) -> Option<DirectoryUpdate> {
        poll_fn(|cx| Pin::new(&mut *self).poll_next(cx)).await
    }
}

impl Stream for DirectoryWatch {
    type Item = DirectoryUpdate;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        while let Some(changes) = &mut self.changes {
            let Some(change) = ready!(changes.poll_next(cx)) else {
                return Poll::Ready(None);
            };
            if changes.missed() > 0 {
                break;
            }
            let is_omitted = match &change {
                Change::Joined { group, .. } | Change::Left { group, .. } => is_internal(group),
                Change::Name { name, .. } | Change::NameLost { name, .. } => is_internal(name),
                Change::Unreachable { .. } | Change::Reachable { .. } => false,
            };
            if !is_omitted {
                return Poll::Ready(Some(DirectoryUpdate::Change(change)));
            }
        }

        // One lock covers both, so no change falls between them.
        let subscribe =
            |state: &mut State| (state.replica.snapshot(), state.subscribers.subscribe());
        let (snapshot, changes) = self.groups.directory.with(subscribe);
        self.changes = Some(changes);
        Poll::Ready(Some(DirectoryUpdate::Snapshot(snapshot)))
    }
}

/// Bounded lists for operators, which do not copy the whole directory.
impl Directory {
    /// Returns the names that start with `prefix`, each with the node of its holder.
    pub(crate) fn holders_with_prefix(&self, prefix: &str) -> Vec<(String, NodeId)> {
        self.with(|state| with_prefix(state, prefix).map(with_node).collect())
    }

    /// Returns the first names that are neither internal nor `excluded`, and the number of further
    /// ones. The excluded names must be distinct, and not internal.
    pub(crate) fn first_names(
        &self,
        count: usize,
        excluded: &[&str],
    ) -> (Vec<(String, NodeId)>, usize) {
        self.with(|state| {
            let holders = state.replica.holders();
            let is_listed = |name: &str| !is_internal(name) && !excluded.contains(&name);
            let names = holders.iter().filter(|(name, _)| is_listed(name));
            let first: Vec<_> = names.take(count).map(with_node).collect();

            let registered = excluded.iter().filter(|name| holders.contains_key(**name));
            let unlisted = with_prefix(state, "~").count() + registered.count();
            let omitted = holders.len() - unlisted - first.len();
            (first, omitted)
        })
    }
}

fn with_prefix<'s>(
    state: &'s State,
    prefix: &'s str,
) -> impl Iterator<Item = (&'s String, &'s Address)> {
    let from_prefix = state.replica.holders().range(prefix.to_owned()..);
    from_prefix.take_while(move |(name, _)| name.starts_with(prefix))
}

fn with_node((name, holder): (&String, &Address)) -> (String, NodeId) {
    (name.clone(), holder.node.clone())
}

impl ClusterGroups {
    /// Returns all names and groups, including the entries of unreachable nodes. It copies the whole
    /// directory, so use [`watch`](Self::watch) instead of calling it often.
    #[doc(alias = "registered_names", alias = "which_groups", alias = "list")]
    #[must_use]
    pub fn snapshot(&self) -> DirectorySnapshot {
        self.directory.with(|state| state.replica.snapshot())
    }

    /// Returns a [snapshot](Self::snapshot) followed by its changes.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_cluster::groups::{DirectorySnapshot, DirectoryUpdate};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let (a, b) = two_nodes().await?;
    /// # b.groups().register("counter", &b.system().spawn(Counter(0)))?;
    /// let mut watch = a.groups().watch();
    /// let mut directory = DirectorySnapshot::default();
    /// while let Some(update) = watch.next().await {
    ///     match update {
    ///         DirectoryUpdate::Snapshot(snapshot) => directory = snapshot,
    ///         DirectoryUpdate::Change(change) => directory.apply(&change),
    ///     }
    ///     println!("{:?}", directory.names.keys());
    /// #   if directory.names.contains_key("counter") { break; }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn watch(&self) -> DirectoryWatch {
        DirectoryWatch {
            groups: self.clone(),
            changes: None,
        }
    }
}
