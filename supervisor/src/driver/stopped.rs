//! The health check that reports permanent children which stay stopped.
//!
//! A health check runs for each probe, so it cannot walk a tree of a million children. It reads only
//! the supervisors in which a child has exited. The lock of a core precedes the lock of that list.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Once, Weak};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{HealthProblem, group_of};

use super::SupervisorCell;

/// The most stopped children that one tree reports.
const REPORTED_MAX: usize = 100;

/// The supervisors of one tree that may have a stopped child.
pub(crate) struct Incomplete {
    by_path: Mutex<BTreeMap<Arc<str>, Weak<SupervisorCell>>>,
    check: Once,
}

impl Incomplete {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self {
            by_path: Mutex::default(),
            check: Once::new(),
        })
    }

    /// Adds a supervisor, whose core the caller has locked.
    pub(super) fn add(self: &Arc<Self>, cell: &SupervisorCell) {
        let mut by_path = self.by_path.locked();
        by_path.insert(cell.path.clone(), cell.myself.clone());
        drop(by_path);

        self.check.call_once(|| {
            let weak = Arc::downgrade(self);
            let check = move || Some(weak.upgrade()?.problems());
            cell.system.health().add(check);
        });
    }

    pub(super) fn remove(&self, cell: &SupervisorCell) {
        self.by_path.locked().remove(&cell.path);
    }

    fn problems(&self) -> Vec<HealthProblem> {
        let listed: Vec<_> = self.by_path.locked().values().cloned().collect();
        let mut problems = Vec::new();
        for cell in listed.iter().filter_map(Weak::upgrade) {
            let core = cell.core.locked();
            if core.machine.all_run() {
                self.remove(&cell);
                continue;
            }

            let stopped = core.machine.stopped_permanent_children();
            for child in stopped.take(REPORTED_MAX - problems.len()) {
                problems.push(problem(&cell, child.handle().path(), child.is_specified));
            }
        }
        problems
    }
}

/// Describes a stopped child. The node stays ready, because it keeps the rest of its work.
fn problem(supervisor: &SupervisorCell, path: &str, is_specified: bool) -> HealthProblem {
    // Probes are not authenticated, and the name of an added child can be that of a user.
    let component = if is_specified {
        group_of(path).to_string()
    } else {
        format!("{}/*", group_of(&supervisor.path))
    };

    HealthProblem::degraded(component, "a permanent child is stopped")
        .with_detail(format_args!(
            "{path} does not restart automatically, so its work waits or fails until it is started"
        ))
        .with_action(path, "start")
}
