//! Records which children are not running, so that the verdict can check old events against it.

use std::{collections::HashSet, sync::Arc};

use treewarden_runtime::Slice;

/// The number of paths that are kept. Beyond it, any child counts as possibly down.
const PATHS_MAX: usize = 10_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct Census {
    not_running: HashSet<Arc<str>>,
    running_trees: HashSet<Arc<str>>,
}

impl Census {
    pub(crate) fn add(&mut self, slice: &Slice) {
        let are_roots = slice.path.trim_matches('/').is_empty();
        for node in &slice.nodes {
            if node.state != "running" {
                if self.not_running.len() < PATHS_MAX {
                    self.not_running.insert(node.path.clone());
                }
            } else if are_roots && node.kind.starts_with("supervisor") {
                self.running_trees.insert(node.path.clone());
            }
        }
    }

    pub(crate) fn is_tree_running(&self, path: &str) -> bool {
        self.running_trees.contains(path)
    }

    /// Returns `false` if the child is running or no longer exists. A trailing `*` matches any
    /// name.
    pub(crate) fn may_be_down(&self, path: &str) -> bool {
        self.not_running.len() >= PATHS_MAX
            || match path.strip_suffix('*') {
                Some(parent) => self.not_running.iter().any(|path| path.starts_with(parent)),
                None => self.not_running.contains(path),
            }
    }
}
