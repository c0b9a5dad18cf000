//! Facts about a singleton or a bucket that a node states to all others, as its membership in a
//! reserved group.
//!
//! | Group | Fact | Lasts |
//! |---|---|---|
//! | `~held/HASH` | The singleton or keyed set has had a state | While any node runs, because each node repeats it |
//! | `~closing/HASH` | The name's last holder finishes its calls, and has no heir | Until that has ended |
//! | `~failed/HASH` | The singleton has failed on this node | Until it has started there |

use std::future::pending;

use treewarden_runtime::plumbing::routing::hash_of;

use super::{
    change::Change, directory::ClusterGroups, drain::WHOLE_NODE, replica::Replica, watch::Subject,
};
use crate::membership::NodeId;

const HELD_PREFIX: &str = "~held/";
const CLOSING_PREFIX: &str = "~closing/";
const FAILED_PREFIX: &str = "~failed/";

fn group_of(prefix: &str, name: &str) -> String {
    format!("{prefix}{:x}", hash_of(name))
}

pub(super) fn is_mark(group: &str) -> bool {
    let prefixes = [HELD_PREFIX, CLOSING_PREFIX, FAILED_PREFIX];
    prefixes.iter().any(|prefix| group.starts_with(prefix))
}

/// Repeats a mark that must outlive the node that has set it.
pub(super) fn adopt(replica: &mut Replica, change: &Change) {
    if let Change::Joined { group, .. } = change
        && group.starts_with(HELD_PREFIX)
    {
        // If this node's directory is full, the other nodes still have the mark.
        let _ = replica.join(group, WHOLE_NODE);
    }
}

/// Withdraws a mark of this node when it is dropped.
#[derive(Debug)]
pub struct Mark(ClusterGroups, String);

impl Drop for Mark {
    fn drop(&mut self) {
        let Self(ClusterGroups { directory }, group) = self;
        directory.change(|state| state.replica.leave(group, WHOLE_NODE));
    }
}

impl ClusterGroups {
    fn mark(&self, group: &str) {
        let directory = &self.directory;
        if let Err(error) = directory.change(|state| state.replica.join(group, WHOLE_NODE)) {
            tracing::warn!(%error, group, "failed to announce the state of a singleton or of keys");
        }
    }

    /// Records in the whole cluster that the singleton or keyed set `name` has had a state.
    #[doc(hidden)]
    pub fn mark_held(&self, name: &str) {
        self.mark(&group_of(HELD_PREFIX, name));
    }

    /// Returns whether any node has [marked](Self::mark_held) `name` since the cluster has started.
    #[doc(hidden)]
    #[must_use]
    pub fn was_held(&self, name: &str) -> bool {
        let group = group_of(HELD_PREFIX, name);
        let has_mark = |replica: &Replica| replica.is_in_group(&group, replica.id(), WHOLE_NODE);
        self.directory.with(|state| has_mark(&state.replica))
    }

    /// Makes the calls of actors to `name` fail instead of waiting for a holder, until the result is
    /// dropped. The last holder may be waiting for one of those actors.
    #[doc(hidden)]
    #[must_use]
    pub fn mark_closing(&self, name: &str) -> Mark {
        let group = group_of(CLOSING_PREFIX, name);
        self.mark(&group);
        Mark(self.clone(), group)
    }

    /// States that the singleton `name` has failed on this node, until the result is dropped.
    #[doc(hidden)]
    #[must_use]
    pub fn mark_failed(&self, name: &str) -> Mark {
        let group = group_of(FAILED_PREFIX, name);
        self.mark(&group);
        Mark(self.clone(), group)
    }

    /// Returns the reachable nodes that have [marked](Self::mark_failed) `name` as failed.
    #[doc(hidden)]
    #[must_use]
    pub fn failed_on(&self, name: &str) -> Vec<NodeId> {
        let marks = self.addresses(&group_of(FAILED_PREFIX, name)).into_iter();
        let reachable = marks.filter(|found| found.is_reachable);
        reachable.map(|found| found.address.node).collect()
    }

    /// Resolves when `node` is not one of the nodes that `name` has [failed on](Self::failed_on).
    #[doc(hidden)]
    pub async fn until_not_failed_on(&self, name: &str, node: &NodeId) {
        let group = group_of(FAILED_PREFIX, name);
        let mut watch = self.directory.watches.watch(Subject::Group(group));
        while self.failed_on(name).contains(node) && watch.changed().await.is_some() {}
    }

    /// Resolves when `name` has no holder, and is [marked](Self::mark_closing) as closing.
    pub(super) async fn until_closing(&self, name: &str) {
        let group = group_of(CLOSING_PREFIX, name);
        let mut watch = self.directory.watches.watch(Subject::Group(group.clone()));
        loop {
            let is_marked = self.addresses(&group).iter().any(|it| it.is_reachable);
            if is_marked && self.whereis(name).is_none() {
                return;
            }
            if watch.changed().await.is_none() {
                return pending().await;
            }
        }
    }
}
