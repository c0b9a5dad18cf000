//! Cooperative scheduling of tasks that tell: when such a task has to yield to others.
//!
//! A loop of tells that always find capacity, or are always refused, never waits and would occupy
//! its tokio worker forever, and so would a loop of asks that fail at once. A tell therefore occasionally returns `Pending` once, even though its
//! message is queued. Messages are counted per thread, because counting per task would cost as much
//! as the tell. The yield may thus affect a task that sent only one message, but that task is
//! polled again soon. Each poll of an actor starts with a full budget.

use std::cell::Cell;

use tokio::runtime::{Handle, RuntimeFlavor};
use treewarden_base::local::LocalExt;

/// The number of consecutive tells allowed on a current-thread runtime. More messages would only
/// accumulate and be evicted from the caches.
const BUDGET: usize = 128;
/// The number of consecutive budgets allowed on a multi-threaded runtime.
const BUDGETS: usize = 8;

thread_local! {
    /// The number of messages sent in the current budget.
    static SPENT: Cell<usize> = const { Cell::new(0) };
    /// The number of budgets spent since the last yield.
    static BUDGETS_SPENT: Cell<usize> = const { Cell::new(0) };
}

/// Starts a new budget.
#[inline]
pub(crate) fn reset_budget() {
    SPENT.store(0);
}

/// Counts `count` messages that were sent or immediately rejected. Returns `true` if the budget is
/// spent, in which case the caller must check [`must_yield`].
#[inline(always)]
pub(crate) fn spend(count: usize) -> bool {
    let spent = SPENT.load() + count;
    let is_spent = spent >= BUDGET;
    SPENT.store(spent);
    if is_spent {
        std::hint::cold_path();
        reset_budget();
    }
    is_spent
}

/// Returns whether the caller must yield once. Called after a budget was spent.
#[cold]
pub(crate) fn must_yield() -> bool {
    let is_alone = Handle::try_current()
        .is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::CurrentThread);
    let budgets = BUDGETS_SPENT.load() + 1;
    let must_yield = is_alone || budgets >= BUDGETS;
    BUDGETS_SPENT.set(if must_yield { 0 } else { budgets });
    must_yield
}

/// Counts `count` messages, and yields if they have spent the budget.
pub(crate) async fn cooperate(count: usize) {
    if spend(count) && must_yield() {
        tokio::task::yield_now().await;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::System;
    use crate::plumbing::{Task, TaskScheduler};

    #[tokio::test]
    async fn current_thread_runtime_yields_after_each_budget() {
        assert!((0..3).all(|_| must_yield()));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn multi_thread_runtime_yields_after_eight_budgets() {
        let due: Vec<_> = (1..=16).filter(|_| must_yield()).collect();
        assert_eq!(due, [8, 16]);
    }

    #[test]
    fn installing_a_task_scheduler_resets_the_budget() {
        #[derive(Debug)]
        struct AsItIs;
        impl TaskScheduler for AsItIs {
            fn pass(&self, task: Task) -> Task {
                task
            }
        }
        assert!(!spend(BUDGET - 1));
        let _system = System::builder("test").task_scheduler(Arc::new(AsItIs));
        assert!(!spend(BUDGET - 1));
        assert!(spend(1));
    }
}
