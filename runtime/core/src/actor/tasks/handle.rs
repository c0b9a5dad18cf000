//! [`TaskHandle`]: cancels a task of an actor.

use std::{fmt, sync::Arc};

use super::owned::OwnedTask;

/// A handle to a task that an actor has started with [`pipe`](crate::Context::pipe) or
/// [`spawn`](crate::Context::spawn). Dropping the handle has no effect.
#[derive(Clone)]
pub struct TaskHandle {
    pub(super) task: Arc<OwnedTask>,
}

impl TaskHandle {
    /// Drops the task at its next await point. Its result reaches no handler from now on, even if
    /// it is already queued. Such a result becomes a dead letter with the reason `Stale`.
    pub fn cancel(&self) {
        self.task.cancel();
    }
}

impl fmt::Debug for TaskHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TaskHandle")
            .field("is_running", &self.task.is_running())
            .finish()
    }
}
