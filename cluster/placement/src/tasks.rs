//! [`TaskWait`], which decides how long the handover of a singleton or a key waits for the tasks of
//! its actor.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_runtime::host::HostHandle;

/// How long a handover waits for tasks once the actor has finished its calls. An actor that polls
/// always has a task. It must not use up the time of the actors that wait for its successor.
const TASK_TIME: Duration = Duration::from_secs(2);

/// The state of one actor in its handover.
#[derive(Clone, Copy, Default)]
pub(crate) struct TaskWait {
    /// When the actor first had no work but its tasks.
    began_at: Option<Instant>,
}

impl TaskWait {
    /// Returns whether the actor may stop. `has_work` covers its calls and the results that wait.
    pub(crate) fn is_over(
        &mut self,
        has_work: impl Fn() -> bool,
        has_tasks: impl FnOnce() -> bool,
    ) -> bool {
        if has_work() {
            return false;
        }
        let began_at = self.began_at.get_or_insert_with(Instant::now);

        // The work is read again, because a task delivers its result just before it stops counting.
        (began_at.elapsed() >= TASK_TIME || !has_tasks()) && !has_work()
    }

    /// Keeps a wait for something else from using up the time of the tasks.
    pub(crate) fn extend(&mut self, time: Duration) {
        if let Some(began_at) = &mut self.began_at {
            *began_at += time;
        }
    }

    pub(crate) fn has_begun(&self) -> bool {
        self.began_at.is_some()
    }
}

pub(crate) fn has_tasks(host: &HostHandle) -> bool {
    let details = host.inspect().children;
    details.iter().any(|detail| &*detail.kind == "tasks")
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn another_wait_does_not_use_up_the_time_of_the_tasks() {
        let mut wait = TaskWait::default();
        assert!(wait.is_over(|| false, || false));

        advance(2 * TASK_TIME).await;
        wait.extend(2 * TASK_TIME);
        assert!(!wait.is_over(|| false, || true));

        advance(TASK_TIME).await;
        assert!(wait.is_over(|| false, || true));
    }
}
