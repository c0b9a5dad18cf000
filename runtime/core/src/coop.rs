//! Cooperative scheduling of tasks that tell: when such a task has to yield to others.
//!
//! A loop that tells, and always finds room or is always refused, never waits. tokio would leave it its worker for ever, so now and then a
//! tell is pending once though its message is queued. Messages are counted for the thread and not for the task, which would cost as much as
//! telling. So it may hit a task that told one message after many others; that one is polled again soon. The poll of an actor begins with a
//! full budget.

use std::cell::Cell;

use tokio::runtime::{Handle, RuntimeFlavor};
use treewarden_base::local::LocalExt;

/// How many messages may be told in a row on a thread that is alone: any more would only pile up, and leave the caches.
const BUDGET: usize = 128;
/// How many budgets may be spent in a row where others have other workers.
const BUDGETS: usize = 8;

thread_local! {
    /// How many messages of the budget were told.
    static SPENT: Cell<usize> = const { Cell::new(0) };
    /// How many budgets were spent before it.
    static BUDGETS_SPENT: Cell<usize> = const { Cell::new(0) };
}

/// Nothing has been told yet.
#[inline]
pub(crate) fn reset_budget() {
    SPENT.store(0);
}

/// `count` messages were told, or handed back at once. True: the budget is spent, and [`must_yield`] is to be asked.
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

/// After a budget was spent: whether it is time to yield, once.
#[cold]
pub(crate) fn must_yield() -> bool {
    let is_alone = Handle::try_current()
        .is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::CurrentThread);
    let budgets = BUDGETS_SPENT.load() + 1;
    let must_yield = is_alone || budgets >= BUDGETS;
    BUDGETS_SPENT.set(if must_yield { 0 } else { budgets });
    must_yield
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{System, Task, TaskScheduler};

    #[tokio::test]
    async fn on_one_thread_it_is_due_after_each_row() {
        assert!((0..3).all(|_| must_yield()));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn with_workers_it_is_due_after_eight_rows() {
        let due: Vec<_> = (1..=16).filter(|_| must_yield()).collect();
        assert_eq!(due, [8, 16]);
    }

    #[test]
    fn what_was_told_before_does_not_matter_to_a_schedule_that_is_replayed() {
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
