//! Detects wait cycles that span several nodes.
//!
//! Each node reports the edges that have existed for [`TIMEOUT`]. If the reports are collected in
//! less time than that, all their edges existed at once, so a cycle in their union is real. Of a
//! cycle's edges that lead to another node, the greatest one fails. All nodes choose the same edge,
//! and only the node that has it acts.

use std::num::NonZeroUsize;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::env::{HashMap, HashSet};
use treewarden_base::sync::MutexExt;

use super::{GRAPH, TIMEOUT, has_path, table_of};

/// A waiting entity and the entity that it has asked. The numbers are the same on all nodes.
pub type LongWait = (u64, u64);

/// One node's part of the wait-for graph of a cluster.
///
/// The guest number of a sharded entity is its cluster-wide number XOR the scope. This keeps
/// several nodes in one process apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitScope(NonZeroUsize);

impl WaitScope {
    /// The time within which the reports of other nodes must be collected.
    pub const COLLECT_WITHIN: Duration = Duration::from_secs(TIMEOUT.as_secs() / 2);

    /// Creates the scope of the node with this unique name.
    #[must_use]
    pub fn new(node: &str) -> Self {
        // It is even, so that guest numbers stay odd.
        let even = crate::key::hash_text(node) as usize & !1;
        Self(NonZeroUsize::new(even | 2).expect("a bit is set"))
    }

    /// Converts between a guest number and a cluster-wide number.
    pub(crate) fn convert(self, entity: u64) -> u64 {
        entity ^ self.0.get() as u64
    }

    /// Returns the asks of handlers on this node that have waited for ten seconds or more.
    #[must_use]
    pub fn long_waits(self) -> Vec<LongWait> {
        let now = Instant::now();
        let mut waits = Vec::new();
        for table in &*GRAPH.get() {
            for (waiter, edges) in &table.locked().edges {
                for edge in edges {
                    let is_own = edge.sharded.as_ref().is_none_or(|(of, _)| *of == self);
                    if is_own && now.duration_since(edge.since) >= TIMEOUT {
                        let target = self.convert(edge.target as u64);
                        waits.push((self.convert(*waiter as u64), target));
                    }
                }
            }
        }
        waits
    }

    /// Fails the asks of this node that are chosen to break a cycle.
    ///
    /// `own` and `others` are the [`long_waits`](Self::long_waits) of this and of the other nodes.
    pub fn break_cycles(self, own: &[LongWait], others: &[Vec<LongWait>]) {
        let now = Instant::now();
        for (waiter, target) in victims(own, others) {
            let [waiter, target] = [waiter, target].map(|entity| self.convert(entity) as usize);
            let graph = GRAPH.get();
            let mut table = graph[table_of(waiter)].locked();
            let edges = table.edges.get_mut(&waiter).into_iter().flatten();
            let signals: Vec<_> = edges
                .filter(|edge| edge.target == target && now.duration_since(edge.since) >= TIMEOUT)
                .filter_map(|edge| edge.sharded.take())
                .collect();
            // Dropping a signal wakes the ask, which must not happen under the lock.
            drop(table);
            drop(signals);
        }
    }
}

/// Returns the edges of `own` that must fail.
fn victims(own: &[LongWait], others: &[Vec<LongWait>]) -> Vec<LongWait> {
    // The target of each edge, and whether the edge leaves its node.
    let mut graph: HashMap<u64, Vec<(u64, bool)>> = HashMap::default();
    for report in others.iter().map(Vec::as_slice).chain([own]) {
        let local: HashSet<u64> = report.iter().map(|wait| wait.0).collect();
        for &(waiter, target) in report {
            let edge = (target, !local.contains(&target));
            graph.entry(waiter).or_default().push(edge);
        }
    }
    let is_victim = |&(waiter, target): &LongWait| {
        let lesser_targets = |from: u64| {
            let edges = graph.get(&from).into_iter().flatten();
            let edges = edges.filter(|(to, leaves)| !leaves || (from, *to) < (waiter, target));
            edges.map(|(to, _)| *to).collect()
        };
        graph[&waiter].contains(&(target, true)) && has_path(target, waiter, lesser_targets)
    };
    own.iter().copied().filter(is_victim).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the edges that the nodes choose together.
    fn chosen(reports: &[&[LongWait]]) -> Vec<LongWait> {
        let on_node = |node: usize| {
            let mut others: Vec<_> = reports.iter().map(|report| report.to_vec()).collect();
            victims(&others.remove(node), &others)
        };
        (0..reports.len()).flat_map(on_node).collect()
    }

    #[test]
    fn exactly_one_edge_of_a_cycle_across_nodes_is_chosen() {
        assert_eq!(chosen(&[&[(1, 3)], &[(3, 1)]]), [(3, 1)]);
        assert_eq!(chosen(&[&[(9, 1), (1, 3)], &[(3, 5)], &[(5, 9)]]), [(5, 9)]);
        let two_cycles = chosen(&[&[(1, 3), (7, 5)], &[(3, 1), (5, 7), (9, 1)]]);
        assert_eq!(two_cycles, [(7, 5), (3, 1)]);
    }

    #[test]
    fn chains_and_local_cycles_are_left_alone() {
        assert_eq!(chosen(&[&[(1, 3), (5, 7)], &[(3, 5)]]), []);
        assert_eq!(chosen(&[&[(1, 3), (3, 1)], &[(5, 1)]]), []);
    }
}
