//! Incremental reading of a running tree's metrics, for exporters, dashboards and lists that poll
//! repeatedly.
//!
//! A [`Snapshot`](super::Snapshot) holds every detail of every node. For sums, the top levels of a
//! tree or the busiest nodes, use a [`Reader`] instead. It delays a supervisor only for one slice,
//! and each slice can be dropped before the next is read.
//!
//! Counters must not decrease when a child is removed, because a monitoring system would interpret
//! that as a process restart. Each slice therefore includes the [`Totals`] of its removed children,
//! read together with the current ones.

use std::{borrow::Cow, cmp::Reverse, fmt, ops::AddAssign, sync::Arc, time::Duration};

use super::{Inspect, TotalsByGroup, TreeSnapshot};
use crate::{
    failure::exit::ExitReason,
    mailbox::{ByClass, MailboxLoad},
};

/// The number of abnormal exits by reason, whether they occurred during the start, at run time or
/// during the stop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Exits {
    /// Exits caused by a returned error.
    pub failed: u64,
    /// Exits caused by a panic.
    pub panicked: u64,
    /// Exits caused by a kill.
    pub killed: u64,
    /// Exits caused by a handler that blocked its thread and was abandoned.
    pub hung: u64,
    /// Exits of supervisors that exceeded their restart intensity.
    pub escalated: u64,
    /// Exits of children on another node that is down or unreachable.
    pub lost: u64,
}

impl Exits {
    /// Counts an exit, unless it was orderly.
    pub fn note(&mut self, reason: &ExitReason) {
        match reason {
            ExitReason::Normal | ExitReason::Shutdown => {}
            ExitReason::Failed(_) => self.failed += 1,
            ExitReason::Panicked(_) => self.panicked += 1,
            ExitReason::Killed => self.killed += 1,
            ExitReason::Hung => self.hung += 1,
            ExitReason::Escalated(_) => self.escalated += 1,
            ExitReason::NodeDown | ExitReason::Unreachable => self.lost += 1,
        }
    }

    /// Returns each count with its label.
    pub fn by_reason(&self) -> [(&'static str, u64); 6] {
        [
            ("failed", self.failed),
            ("panicked", self.panicked),
            ("killed", self.killed),
            ("hung", self.hung),
            ("escalated", self.escalated),
            ("lost", self.lost),
        ]
    }
}

/// Cumulative counters, which can be summed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Totals {
    /// Messages that were taken into a handler.
    pub handled: u64,
    /// Restarts.
    pub restarts: u64,
    /// Messages that a mailbox refused on arrival or shed later, by class; none unless it sheds or
    /// is fair.
    pub shed: ByClass,
    /// Exits of children. Their supervisor counts them, so they are in [`Slice::left`] and not in
    /// the children's totals.
    pub exits: Exits,
    /// How often a supervisor escalated because its children failed too often. Counted by the
    /// supervisor, like exits.
    pub escalations: u64,
    /// How often a handler exceeded its budget. Counted by the supervisor, like exits.
    pub overruns: u64,
}

impl AddAssign for Totals {
    fn add_assign(&mut self, other: Self) {
        self.exits.failed += other.exits.failed;
        self.exits.panicked += other.exits.panicked;
        self.exits.killed += other.exits.killed;
        self.exits.hung += other.exits.hung;
        self.exits.escalated += other.exits.escalated;
        self.exits.lost += other.exits.lost;
        self.escalations += other.escalations;
        self.overruns += other.overruns;
        self.handled += other.handled;
        self.restarts += other.restarts;
        self.shed += other.shed;
    }
}

/// The metrics of one node of a tree.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct NodeReading {
    /// Its path, for example `/app/counter`.
    pub path: Arc<str>,
    /// What it is: `actor`, `task`, `supervisor (one_for_one)`, ...
    pub kind: Cow<'static, str>,
    /// `running`, `restarting`, `stopped`, ...
    pub state: Cow<'static, str>,
    /// The number of queued messages, if the node has a mailbox.
    pub queued: Option<usize>,
    /// The capacity of the node's mailbox, if it has a bounded one.
    pub capacity: Option<usize>,
    /// How long the oldest message has waited, in a mailbox that sheds and is not empty.
    pub oldest_waited: Option<Duration>,
    /// The node's counters, over all its incarnations.
    pub totals: Totals,
}

impl NodeReading {
    /// Creates a reading without a mailbox, whose counters are zero.
    pub fn new(
        path: impl Into<Arc<str>>,
        kind: impl Into<Cow<'static, str>>,
        state: impl Into<Cow<'static, str>>,
    ) -> Self {
        Self {
            path: path.into(),
            kind: kind.into(),
            state: state.into(),
            queued: None,
            capacity: None,
            oldest_waited: None,
            totals: Totals::default(),
        }
    }

    /// Derives the metrics from a snapshot of the node.
    pub fn of(node: &TreeSnapshot) -> Self {
        Self {
            queued: node.queue_depth,
            totals: Totals {
                handled: node.handled.unwrap_or(0),
                restarts: node.restarts,
                shed: node.shed,
                ..Totals::default()
            },
            ..Self::new(node.path.clone(), node.kind.clone(), node.state.clone())
        }
    }

    /// Adds the metrics of the node's mailbox.
    pub fn set_mailbox(&mut self, load: &MailboxLoad) {
        self.queued = Some(load.len);
        self.capacity = Some(load.capacity).filter(|most| *most != usize::MAX);
        self.oldest_waited = load.oldest_waited;
        self.totals.shed = load.given_up();
    }
}

/// Some of the nodes below one supervisor, read together.
#[non_exhaustive]
pub struct Slice {
    /// The path of the supervisor; `/` for trees, and for actors outside any tree.
    pub path: Arc<str>,
    /// The depth of these nodes below the reader's starting node, which is 0 for its direct
    /// children.
    pub depth: usize,
    /// The nodes, in no particular order.
    pub nodes: Vec<NodeReading>,
    /// The counters of the children that were in this slice and have been removed. The first slice
    /// also has the supervisor's own counters for all its children.
    pub left: Totals,
    /// The counters of the descendants of removed children.
    pub left_below: TotalsByGroup,
    /// The nodes of this slice that have children.
    parents: Vec<Arc<dyn Inspect>>,
    next: Option<usize>,
}

impl Slice {
    /// Creates an empty slice, for implementations of [`Inspect::read`].
    pub fn of(path: Arc<str>) -> Self {
        Self {
            path,
            depth: 0,
            nodes: Vec::new(),
            left: Totals::default(),
            left_below: TotalsByGroup::default(),
            parents: Vec::new(),
            next: None,
        }
    }

    /// Records that a node has children, which are read later.
    pub fn add_parent(&mut self, parent: Arc<dyn Inspect>) {
        self.parents.push(parent);
    }

    /// Records the position at which the next slice starts.
    pub fn set_next(&mut self, from: usize) {
        self.next = Some(from);
    }

    /// Returns the totals of the current and removed nodes of this slice. They never decrease
    /// between readings.
    pub fn totals(&self) -> Totals {
        let mut totals = self.totals_here();
        totals += self.left_below.sum();
        totals
    }

    /// Returns the totals of this supervisor's [group](super::group_of), which exclude the
    /// descendants of removed children.
    pub(crate) fn totals_here(&self) -> Totals {
        let mut totals = self.left;
        for node in &self.nodes {
            totals += node.totals;
        }
        totals
    }

    /// Returns a slice with all descendants of a snapshot node.
    pub(super) fn below(node: &TreeSnapshot) -> Self {
        fn collect(children: &[TreeSnapshot], nodes: &mut Vec<NodeReading>) {
            for child in children {
                nodes.push(NodeReading::of(child));
                collect(&child.children, nodes);
            }
        }
        let mut slice = Self::of(node.path.clone());
        collect(&node.children, &mut slice.nodes);
        slice
    }
}

impl fmt::Debug for Slice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Slice")
            .field("path", &self.path)
            .field("depth", &self.depth)
            .field("nodes", &self.nodes)
            .field("left", &self.left)
            .finish_non_exhaustive()
    }
}

/// An incremental reader of a tree's metrics, which returns them in slices.
///
/// A node that exists the whole time is read once. A node that starts or stops in the meantime is
/// read at most once. Slices are taken at different times, so their values are not exactly
/// comparable.
///
/// A slice takes some tens of microseconds. In a task, call [`yield_now`](tokio::task::yield_now)
/// between slices if there may be many.
#[must_use = "nothing is read before a slice is asked for"]
pub struct Reader {
    /// A stack of the nodes whose children have yet to be read.
    parents: Vec<Parent>,
    depth_max: usize,
}

struct Parent {
    node: Arc<dyn Inspect>,
    depth: usize,
    from: usize,
}

impl Reader {
    /// Creates a reader for the descendants of this node.
    pub fn below(node: Arc<dyn Inspect>) -> Self {
        let from = 0;
        Self {
            parents: vec![Parent {
                node,
                depth: 0,
                from,
            }],
            depth_max: usize::MAX,
        }
    }

    /// Limits the depth, where 0 reads only the direct children. Deeper nodes are also omitted from
    /// sums.
    pub fn depth_max(mut self, most: usize) -> Self {
        self.depth_max = most;
        self
    }

    /// Returns the totals of all current and removed nodes. They never decrease.
    pub fn totals(self) -> Totals {
        let mut totals = Totals::default();
        for slice in self {
            totals += slice.totals();
        }
        totals
    }

    /// Returns up to `most` nodes with the greatest value of `by`, in descending order.
    pub fn top<K: Ord>(self, most: usize, by: impl Fn(&NodeReading) -> K) -> Vec<NodeReading> {
        let mut top = Vec::new();
        for slice in self {
            top.extend(slice.nodes);
            top.sort_by_cached_key(|node| Reverse(by(node)));
            top.truncate(most);
        }
        top
    }
}

impl Iterator for Reader {
    type Item = Slice;

    fn next(&mut self) -> Option<Slice> {
        let Parent { node, depth, from } = self.parents.pop()?;
        let mut slice = node.read(from);
        slice.depth = depth;
        if let Some(from) = slice.next {
            self.parents.push(Parent { node, depth, from });
        }
        if depth < self.depth_max {
            let parent = |node| Parent {
                node,
                depth: depth + 1,
                from: 0,
            };
            self.parents.extend(slice.parents.drain(..).map(parent));
        }
        Some(slice)
    }
}

impl fmt::Debug for Reader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reader")
            .field("depth_max", &self.depth_max)
            .finish_non_exhaustive()
    }
}
