//! Reads snapshots and metrics of a supervisor and its children.
//!
//! Both read the children in slices, so the supervisor is blocked for only one slice at a time. A
//! slice is a range of slots in the table of children. A child never changes its slot, so a pass
//! over all slices sees each child once. Subtrees are read after their parent's lock is released.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use treewarden_runtime::{
    ExitReason, Inspect, NodeReading, Slice, Totals, TotalsByGroup, TreeSnapshot, group_of,
};

use super::SupervisorCell;
use super::core::ChildEntry;
use crate::machine::{Child, ChildKey, ChildRole, Status};

/// The number of slots that are read per lock acquisition. A slice takes tens of microseconds, or
/// about 0.1 ms for a snapshot.
pub(crate) const SLICE: usize = 256;

/// The position of the first one-shot future in a reading. The other children come before it.
const ONE_SHOTS_FROM: usize = usize::MAX / 2;
const ONE_SHOT_KIND: &str = "one-shot task";

/// The counters of removed children, grouped by the slice that held them. The sum of each slice
/// therefore never decreases, even though slices are read at different times.
#[derive(Default)]
pub(crate) struct RemovedTotals(Vec<Removed>);

/// The counters of removed children and of their descendants.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Removed {
    own: Totals,
    below: TotalsByGroup,
}

impl Removed {
    fn add(&mut self, other: Removed) {
        self.own += other.own;
        self.below.add_all(other.below);
    }
}

impl RemovedTotals {
    pub(crate) fn add(&mut self, child: ChildKey, removed: Removed) {
        if removed == Removed::default() {
            return;
        }
        let slice = child.index() / SLICE;
        if self.0.len() <= slice {
            self.0.resize(slice + 1, Removed::default());
        }
        self.0[slice].add(removed);
    }

    fn of_slice(&self, from: usize) -> Removed {
        self.0.get(from / SLICE).cloned().unwrap_or_default()
    }
}

impl ChildEntry {
    /// Returns the counters of the child and of all its descendants.
    pub(crate) fn totals(&self, restarts: u64, role: ChildRole) -> Removed {
        let mut node = NodeReading::new(self.path().clone(), "", "");
        self.kind.figures(&mut node);
        node.totals.restarts = restarts;
        let below = match role {
            ChildRole::Supervisor => self
                .supervisor()
                .map(|supervisor| TotalsByGroup::below(supervisor)),
            ChildRole::Worker => None,
        };
        Removed {
            own: node.totals,
            below: below.unwrap_or_default(),
        }
    }
}

type Supervised = Child<ChildEntry, ExitReason>;

/// Returns the child's cell if the child is a supervisor.
fn supervisor_of(child: &Supervised) -> Option<Arc<SupervisorCell>> {
    match child.spec().role {
        ChildRole::Supervisor => child.handle().supervisor(),
        ChildRole::Worker => None,
    }
}

fn state_of(child: &Supervised) -> Cow<'static, str> {
    if let Some(need) = child.waits_for() {
        return format!("waiting for {need}").into();
    }
    Cow::Borrowed(match child.status() {
        Status::Stopped => "stopped",
        Status::AwaitingGroup => "awaiting group restart",
        Status::Starting => "starting",
        Status::Running => "running",
        Status::Stopping => "stopping",
        Status::Ended => "ended",
        Status::Restarting => "restarting",
    })
}

/// Returns a snapshot of the child. A supervisor's descendants are not included.
fn inspect(child: &Supervised, now: Duration) -> TreeSnapshot {
    let entry = child.handle();
    let failures = child.failures();
    let mut node = TreeSnapshot::new(entry.path().clone(), entry.kind.kind(), state_of(child));
    node.restarts = child.restarts();
    node.last_exits = failures
        .iter()
        .map(|failed| failed.reason.clone())
        .collect();
    node.since_last_exit = failures.last().map(|failed| now.saturating_sub(failed.at));
    entry.kind.inspect(&mut node);
    node
}

fn figures(child: &Supervised) -> NodeReading {
    let entry = child.handle();
    let mut node = NodeReading::new(entry.path().clone(), entry.kind.kind(), state_of(child));
    entry.kind.figures(&mut node);
    node.totals.restarts = child.restarts();
    node
}

impl SupervisorCell {
    /// Returns the counters of all removed children, by group. After this supervisor has exited,
    /// that covers all children. It queries no child, because a hung child may never respond.
    pub(crate) fn removed_totals(&self) -> TotalsByGroup {
        let core = self.core.locked();
        let mut groups = TotalsByGroup::default();
        let mut here = core.outcomes;
        here.overruns += self.overruns.load(Ordering::Relaxed);
        for removed in &core.removed_totals.0 {
            here += removed.own;
            groups.add_all(removed.below.clone());
        }
        groups.add(&group_of(&self.path), here);
        groups
    }

    /// Returns snapshots of the children and their descendants, in start order.
    fn inspect_children(&self) -> Vec<TreeSnapshot> {
        let mut ranked = Vec::new();
        let mut from = 0;
        loop {
            // Collect into a per-slice buffer, so that `ranked` is reallocated only outside the
            // lock.
            let mut slice = Vec::with_capacity(SLICE);
            let mut supervisors = Vec::new();
            let is_last = {
                let core = self.core.locked_fairly();
                let now = core.now();
                for (rank, child) in core.machine.children_in_slots(from..from + SLICE) {
                    let supervisor = supervisor_of(child).map(|cell| (slice.len(), cell));
                    supervisors.extend(supervisor);
                    slice.push((rank, inspect(child, now)));
                }
                core.machine.slot_count() <= from + SLICE
            };

            // Subtrees are read after the lock is released, so that they do not block this
            // supervisor.
            for (index, supervisor) in supervisors {
                slice[index].1.children = supervisor.inspect_children();
            }
            ranked.append(&mut slice);
            if is_last {
                break;
            }
            from += SLICE;
        }

        // Slots are reused, so their order is not the start order.
        ranked.sort_by_key(|(rank, _)| *rank);
        let mut children: Vec<_> = ranked.into_iter().map(|(_, node)| node).collect();

        // One-shot futures have a separate table and no start order, so they are listed last.
        let mut next = Some(0);
        while let Some(from) = next {
            let (nodes, next_slice) = self.read_one_shots(from);
            next = next_slice;
            let snapshot = |node: NodeReading| TreeSnapshot::new(node.path, node.kind, node.state);
            children.extend(nodes.into_iter().map(snapshot));
        }
        children
    }

    /// Returns one slice of the one-shot futures, and the first slot of the next slice.
    fn read_one_shots(&self, from: usize) -> (Vec<NodeReading>, Option<usize>) {
        let core = self.core.locked_fairly();
        let until = from + SLICE;
        let nodes = core.one_shots.in_slots(from..until).map(|future| {
            let state = if future.is_stopping() {
                "stopping"
            } else {
                "running"
            };
            NodeReading::new(future.path(&self.path), ONE_SHOT_KIND, state)
        });
        (
            nodes.collect(),
            (core.one_shots.slot_count() > until).then_some(until),
        )
    }
}

impl Inspect for SupervisorCell {
    fn inspect(&self) -> TreeSnapshot {
        let mut node = TreeSnapshot::new(self.path.clone(), self.kind(), self.state());
        node.children = self.inspect_children();
        node
    }

    fn figures(&self) -> NodeReading {
        NodeReading::new(self.path.clone(), self.kind(), self.state())
    }

    fn read(&self, from: usize) -> Slice {
        // `from` is a slot in the table of children. From `ONE_SHOTS_FROM` on, it is that offset
        // plus a slot in the table of one-shot futures.
        let mut slice = Slice::of(self.path.clone());
        if let Some(from) = from.checked_sub(ONE_SHOTS_FROM) {
            let (nodes, next) = self.read_one_shots(from);
            slice.nodes = nodes;
            if let Some(next) = next {
                slice.set_next(ONE_SHOTS_FROM + next);
            }
            return slice;
        }

        let core = self.core.locked_fairly();
        for (_, child) in core.machine.children_in_slots(from..from + SLICE) {
            slice.nodes.push(figures(child));
            if let Some(supervisor) = supervisor_of(child) {
                slice.add_parent(supervisor);
            }
        }

        // Removed children still count, so that no total ever decreases. Between two slices of
        // commands, some have left the table and are not in `removed_totals` yet.
        let mut removed = core.removed_totals.of_slice(from);
        for child in core.machine.removed_from_slots(from..from + SLICE) {
            removed.add(child.handle().totals(child.restarts(), child.spec().role));
        }
        slice.left = removed.own;
        slice.left_below = removed.below;

        // The supervisor's own counters belong to no slot. Only the first slice has them, so that
        // they count once.
        if from == 0 {
            slice.left += core.outcomes;
            slice.left.overruns += self.overruns.load(Ordering::Relaxed);
        }

        if core.machine.slot_count() > from + SLICE {
            slice.set_next(from + SLICE);
        } else if !core.one_shots.is_empty() {
            slice.set_next(ONE_SHOTS_FROM);
        }
        slice
    }
}
