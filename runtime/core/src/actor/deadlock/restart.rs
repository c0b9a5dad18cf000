//! Ends the waits that would deadlock with a supervisor.
//!
//! A supervisor often restarts a child only after it has stopped other children. If one of those
//! waits for the exited child, neither can continue. The supervisor therefore puts all these children
//! into one [`RestartGroup`], which each of them leaves at its next start.
//!
//! **A member of a group does not wait for another member that has exited.** Its ask fails, and its
//! tell overdraws a full mailbox. Queued messages and all other callers are not affected.

use std::{sync::Arc, task::Waker};

use super::Target;
use crate::{
    actor::cell::{Core, Resource},
    message::scope,
};

/// Identifies the children that a supervisor stops before it starts any of them again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestartGroup {
    /// The memory address of the supervisor's path. The text is unique only within a system.
    supervisor: usize,
    path_length: usize,
}

impl RestartGroup {
    /// Returns the group of the supervisor that owns this path.
    pub fn of(supervisor_path: &Arc<str>) -> Self {
        Self {
            supervisor: Arc::as_ptr(supervisor_path).addr(),
            path_length: supervisor_path.len(),
        }
    }

    /// Returns the group of a child that joins this group, and may be in another one. The group of
    /// the higher supervisor takes precedence, because it includes the whole subtree.
    #[must_use]
    pub fn or_outer(self, current: Option<Self>) -> Self {
        current
            .filter(|current| current.path_length < self.path_length)
            .unwrap_or(self)
    }

    /// Calls `run`, whose waits count as those of a member of `group`, if there is one.
    pub fn enter<R>(group: Option<Self>, run: impl FnOnce() -> R) -> R {
        struct Restore(Option<RestartGroup>);
        impl Drop for Restore {
            fn drop(&mut self) {
                scope::replace_restart_group(self.0);
            }
        }
        let _restore = Restore(scope::replace_restart_group(group));
        run()
    }
}

/// Returns whether `target` has exited, and its restart waits for the code on this thread.
#[inline]
pub(crate) fn blocks_restart_of(target: &Core) -> bool {
    scope::restart_group().is_some_and(|group| target.awaits_restart_of(group))
}

/// Wakes a waiting member of a group when the actor that it waits for exits.
pub(crate) struct ExitWatch {
    target: Arc<dyn Target>,
    waiter: Arc<WakeAtExit>,
    /// The key of `waiter` among the resources of the target.
    key: usize,
}

struct WakeAtExit(Waker);

impl Resource for WakeAtExit {
    fn end(&self) {
        self.0.wake_by_ref();
    }
}

impl ExitWatch {
    /// Returns whether a pending wait [blocks the restart](blocks_restart_of) of `target`. The watch
    /// in `slot` wakes `waker` when that may have changed.
    #[cold]
    pub(crate) fn poll(
        slot: &mut Option<Box<Self>>,
        target: Arc<dyn Target>,
        waker: &Waker,
    ) -> bool {
        if !target.core().is_supervised() {
            return false;
        }

        // The watch comes first, so that no exit after the check is missed.
        let waiter = Arc::new(WakeAtExit(waker.clone()));
        let key = target.core().own(waiter.clone());
        let watch = slot.insert(Box::new(Self {
            target,
            waiter,
            key,
        }));
        blocks_restart_of(watch.target.core())
    }
}

impl Drop for ExitWatch {
    fn drop(&mut self) {
        drop(self.target.core().disown(self.key, &*self.waiter));
    }
}
