//! Snapshots of a running tree, as data and as text, and an incremental reader of [its
//! metrics](reading).

mod group;
mod reading;

use std::{borrow::Cow, fmt, sync::Arc, time::Duration};

pub use group::{TotalsByGroup, group_of};
pub use reading::{Exits, NodeReading, Reader, Slice, Totals};

use crate::{failure::exit::ExitReason, mailbox::ByClass};

/// All trees and single actors of a [`System`](crate::System) at about one moment.
///
/// It is taken slice by slice while the system keeps running, so nodes may be seen at slightly
/// different times. A node that exists throughout is included, and one that starts or stops in the
/// meantime is included at most once. `Display` draws it as text.
///
/// It holds all details of every node. For sums, a part of a tree or the busiest nodes, [`Reader`]
/// is cheaper.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Snapshot {
    /// The name of the system.
    pub system: Arc<str>,
    /// The trees and the actors outside any tree, in the order in which they were made.
    pub roots: Vec<TreeSnapshot>,
    /// How many dead letters there were since the system began.
    pub dead_letters: u64,
}

/// One node of the tree.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TreeSnapshot {
    /// Its path, for example `/app/counter`.
    pub path: Arc<str>,
    /// The kind of the node: `actor`, `task`, `supervisor (one_for_one)`, ...
    pub kind: Cow<'static, str>,
    /// `running`, `restarting`, `stopped`, ...
    pub state: Cow<'static, str>,
    /// The number of queued messages, if the node has a mailbox.
    pub queue_depth: Option<usize>,
    /// The number of messages passed to a handler, if the node has a mailbox.
    pub handled: Option<u64>,
    /// How many messages its mailbox refused on arrival or shed later, by class; none unless it
    /// sheds or is fair.
    pub shed: ByClass,
    /// How often it was restarted.
    pub restarts: u64,
    /// How its last incarnations ended, the newest last. A supervised child lists only the exits that
    /// were failures or caused a restart.
    pub last_exits: Vec<ExitReason>,
    /// The time since the latest exit, if the node is supervised.
    pub since_last_exit: Option<Duration>,
    /// The node's children, in start order.
    pub children: Vec<TreeSnapshot>,
}

/// A node that can appear in a snapshot. Supervisors and actors implement it.
pub trait Inspect: Send + Sync {
    /// Returns the current state of the node and its descendants. It must not block.
    fn inspect(&self) -> TreeSnapshot;

    /// Returns the metrics of this node alone. The default derives them from
    /// [`inspect`](Self::inspect).
    fn figures(&self) -> NodeReading {
        NodeReading::of(&self.inspect())
    }

    /// Returns the metrics of as many direct children, starting at the position `from`, as can be
    /// read without delaying other work. The default returns all children from `inspect`.
    fn read(&self, from: usize) -> Slice {
        let _ = from;
        Slice::below(&self.inspect())
    }

    /// Returns whether the node can have children.
    fn is_parent(&self) -> bool {
        true
    }
}

impl Snapshot {
    /// The node with this path, wherever it is.
    pub fn find(&self, path: &str) -> Option<&TreeSnapshot> {
        fn search<'a>(nodes: &'a [TreeSnapshot], path: &str) -> Option<&'a TreeSnapshot> {
            nodes.iter().find_map(|node| {
                if &*node.path == path {
                    Some(node)
                } else {
                    search(&node.children, path)
                }
            })
        }
        search(&self.roots, path)
    }
}

impl TreeSnapshot {
    /// Creates a node without a mailbox, exits or children.
    pub fn new(
        path: impl Into<Arc<str>>,
        kind: impl Into<Cow<'static, str>>,
        state: impl Into<Cow<'static, str>>,
    ) -> Self {
        Self {
            path: path.into(),
            kind: kind.into(),
            state: state.into(),
            queue_depth: None,
            handled: None,
            shed: ByClass::default(),
            restarts: 0,
            last_exits: Vec::new(),
            since_last_exit: None,
            children: Vec::new(),
        }
    }

    /// The last part of the path.
    pub fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or(&self.path)
    }

    /// Writes one line for this node, followed by its descendants. `before` is the indentation,
    /// with the vertical lines of the ancestors. `branch` connects the node to its parent, and is
    /// empty for the top of the drawing.
    fn draw(&self, f: &mut fmt::Formatter<'_>, before: &str, branch: &str) -> fmt::Result {
        write!(
            f,
            "{before}{branch}{} [{}] {}",
            self.name(),
            self.kind,
            self.state
        )?;

        if let Some(depth) = self.queue_depth {
            write!(f, ", {depth} queued")?;
        }
        if let Some(handled) = self.handled {
            write!(f, ", {handled} handled")?;
        }
        if self.shed.total() > 0 {
            let ByClass { critical, .. } = self.shed;
            write!(f, ", {} shed ({critical} critical)", self.shed.total())?;
        }

        if self.restarts > 0 {
            let s = if self.restarts == 1 { "" } else { "s" };
            write!(f, ", {} restart{s}", self.restarts)?;
        }
        if let Some(last) = self.last_exits.last() {
            // A line break, as in the panic of `assert_eq!`, would break the drawing.
            let last = last.to_string().replace(['\r', '\n'], " ");
            match self.since_last_exit {
                Some(ago) => write!(f, ", last exit {} s ago: {last}", ago.as_secs())?,
                None => write!(f, ", last exit: {last}")?,
            }
        }
        writeln!(f)?;

        // The vertical line continues only beside a node that has later siblings.
        let below = match branch {
            "" => String::new(),
            "└─ " => format!("{before}   "),
            _ => format!("{before}│  "),
        };
        for (index, child) in self.children.iter().enumerate() {
            let is_last = index + 1 == self.children.len();
            child.draw(f, &below, if is_last { "└─ " } else { "├─ " })?;
        }
        Ok(())
    }
}

impl fmt::Display for TreeSnapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.draw(f, "", "")
    }
}

impl fmt::Display for Snapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} ({} dead letters)", self.system, self.dead_letters)?;
        for (index, root) in self.roots.iter().enumerate() {
            let is_last = index + 1 == self.roots.len();
            root.draw(f, "", if is_last { "└─ " } else { "├─ " })?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(path: &str, children: Vec<TreeSnapshot>) -> TreeSnapshot {
        TreeSnapshot {
            children,
            ..TreeSnapshot::new(path, "actor", "running")
        }
    }

    #[test]
    fn exit_reason_with_several_lines_is_drawn_on_one() {
        let mut failed = node("/a", vec![]);
        failed.last_exits = vec![ExitReason::Failed(crate::Failure::msg("one\ntwo"))];
        assert_eq!(failed.to_string().lines().count(), 1);
    }

    #[test]
    fn is_drawn_as_a_tree_and_searched_by_path() {
        let mut b = node("/app/b", vec![node("/app/b/c", vec![])]);
        b.restarts = 2;
        b.last_exits = vec![ExitReason::Killed];
        b.since_last_exit = Some(Duration::from_millis(7_900));
        let snapshot = Snapshot {
            system: "demo".into(),
            roots: vec![
                node("/app", vec![node("/app/a", vec![]), b]),
                node("/x", vec![]),
            ],
            dead_letters: 3,
        };
        assert_eq!(
            snapshot.to_string(),
            "demo (3 dead letters)\n\
             ├─ app [actor] running\n\
             │  ├─ a [actor] running\n\
             │  └─ b [actor] running, 2 restarts, last exit 7 s ago: killed\n\
             │     └─ c [actor] running\n\
             └─ x [actor] running\n"
        );
        assert_eq!(snapshot.find("/app/b/c").unwrap().name(), "c");
        assert!(snapshot.find("/app/d").is_none());
    }
}
