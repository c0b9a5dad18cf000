//! [`Round`]: one tokio task that polls all writers that one thread has woken.
//!
//! A process has a store for each range, and nearly every call changes another range. Their writers
//! compose their commits in one round, which then wakes the committer once. The committer likewise
//! wakes one round for all commits of a statement.
//!
//! A round takes writers only from the thread that has started it. Tokio cannot move the task that a
//! worker has woken last, so a worker that blocks would otherwise stop the writers of all others.

use std::cell::RefCell;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll, Wake, Waker};

use tokio::runtime::Handle;
use tokio::task::coop::has_budget_remaining;
use treewarden_base::sync::MutexExt;

use super::Task;

thread_local! {
    /// The last round that this thread has started.
    static LAST: RefCell<Weak<Round>> = const { RefCell::new(Weak::new()) };
    /// The wakers that wait for the end of [`together`].
    static DEFERRED: RefCell<Option<Vec<Waker>>> = const { RefCell::new(None) };
}

/// Whether the last round had several writers. The next one then lets the other ready tasks of its
/// worker run first, so that their writes join it. A lone write does not pay for that.
static IS_BUSY: AtomicBool = AtomicBool::new(false);

struct Round {
    runtime: Handle,
    /// `None` once the round has begun.
    tasks: Mutex<Option<Vec<Arc<Task>>>>,
}

/// Has a scheduled task polled on `runtime`.
pub(super) fn join(runtime: &Handle, task: &Arc<Task>) {
    let last = LAST.try_with(|last| last.borrow().upgrade());
    if let Ok(Some(round)) = last
        && round.runtime.id() == runtime.id()
        && let Some(tasks) = &mut *round.tasks.locked()
    {
        tasks.push(task.clone());
        return;
    }
    let round = Arc::new(Round {
        runtime: runtime.clone(),
        tasks: Mutex::new(Some(vec![task.clone()])),
    });
    // A thread that is exiting has no later task to add.
    let _ = LAST.try_with(|last| last.replace(Arc::downgrade(&round)));
    wake_afterwards(round.into());
}

/// Runs `work`, which must not block, and then starts the rounds and the commits that it has caused.
pub(crate) fn together(work: impl FnOnce()) {
    struct Scope(Option<Vec<Waker>>);

    impl Drop for Scope {
        fn drop(&mut self) {
            let wakers = DEFERRED.replace(self.0.take());
            wakers.into_iter().flatten().for_each(Waker::wake);
        }
    }

    let _scope = Scope(DEFERRED.replace(Some(Vec::new())));
    work();
}

/// Wakes a task at the end of the enclosing [`together`], or at once if there is none.
pub(crate) fn wake_afterwards(waker: Waker) {
    let mut waker = Some(waker);
    let _ = DEFERRED.try_with(|deferred| {
        if let Some(wakers) = &mut *deferred.borrow_mut() {
            wakers.extend(waker.take());
        }
    });
    waker.into_iter().for_each(Waker::wake);
}

impl Wake for Round {
    fn wake(self: Arc<Self>) {
        self.runtime.spawn(Driver {
            round: self.clone(),
            rest: Vec::new().into_iter(),
            gathers: IS_BUSY.load(Relaxed),
        });
    }
}

struct Driver {
    round: Arc<Round>,
    rest: std::vec::IntoIter<Arc<Task>>,
    gathers: bool,
}

impl Future for Driver {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if !std::mem::take(&mut self.gathers) {
            let tasks = self.round.tasks.locked().take();
            if let Some(tasks) = tasks {
                IS_BUSY.store(tasks.len() > 1, Relaxed);
                self.rest = tasks.into_iter();
            }
            together(|| {
                while has_budget_remaining()
                    && let Some(task) = self.rest.next()
                {
                    task.run_on_runtime();
                }
            });
            if self.rest.len() == 0 {
                return Poll::Ready(());
            }
        }
        // Unlike `yield_now`, this lets another worker take the round.
        cx.waker().wake_by_ref();
        Poll::Pending
    }
}

impl Drop for Driver {
    /// Moves the remaining tasks to their lanes, because the runtime has shut down.
    fn drop(&mut self) {
        let waiting = self.round.tasks.locked().take();
        let tasks = waiting.into_iter().flatten().chain(&mut self.rest);
        tasks.for_each(|task| task.leave_runtime());
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use tokio::runtime::{Builder, Runtime};
    use tokio::sync::oneshot;
    use treewarden_test_support::DEADLINE;

    use super::*;
    use crate::pool::Lane;

    /// Starts a task that reports its tokio task at its start, and again when it is woken.
    fn start(
        runtime: &Runtime,
        reports: &mpsc::Sender<Option<tokio::task::Id>>,
    ) -> (Arc<Task>, oneshot::Sender<()>) {
        let (wake, woken) = oneshot::channel();
        let reports = reports.clone();
        let task = Task::spawn_in_rounds(runtime.handle(), Lane::Commit, async move {
            reports.send(tokio::task::try_id()).unwrap();
            woken.await.unwrap();
            reports.send(tokio::task::try_id()).unwrap();
        });
        (task, wake)
    }

    fn runtime(workers: usize) -> Runtime {
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(workers).build().unwrap()
    }

    #[test]
    fn tasks_that_are_woken_together_share_one_tokio_task() {
        let runtime = runtime(2);
        let (reports, reported) = mpsc::channel();
        let mut tasks = Vec::new();
        together(|| tasks.extend((0..200).map(|_| start(&runtime, &reports))));
        let next = || reported.recv_timeout(DEADLINE).unwrap().unwrap();
        let first = next();
        assert!((1..200).all(|_| next() == first));
        for (_, wake) in tasks {
            wake.send(()).unwrap();
        }
        assert_eq!(reported.iter().take(200).count(), 200);
    }

    #[test]
    fn task_continues_after_its_runtime_has_shut_down() {
        let runtime = runtime(1);
        let (reports, reported) = mpsc::channel();
        let (_task, wake) = start(&runtime, &reports);
        assert!(reported.recv_timeout(DEADLINE).unwrap().is_some());
        drop(runtime);
        wake.send(()).unwrap();
        assert_eq!(reported.recv_timeout(DEADLINE), Ok(None));
    }

    #[test]
    fn blocked_worker_delays_only_the_tasks_that_it_has_woken() {
        let runtime = Arc::new(runtime(2));
        let (reports, reported) = mpsc::channel();
        let (started, has_started) = mpsc::channel();
        let (unblock, is_unblocked) = mpsc::channel::<()>();
        let own = runtime.clone();
        let blocking = runtime.spawn(async move {
            let (reports, reported) = mpsc::channel();
            started.send((start(&own, &reports), reported)).unwrap();
            let _ = is_unblocked.recv();
        });
        let ((delayed, wake_delayed), delayed_reports) = has_started.recv().unwrap();
        let (_other, wake_other) = start(&runtime, &reports);
        assert!(reported.recv_timeout(DEADLINE).unwrap().is_some());
        // A caller that blocks on a task takes it off the runtime first.
        delayed.leave_runtime();
        delayed_reports.recv_timeout(DEADLINE).unwrap();
        for (wake, reports) in [(wake_delayed, delayed_reports), (wake_other, reported)] {
            wake.send(()).unwrap();
            reports.recv_timeout(DEADLINE).unwrap();
        }
        drop(unblock);
        runtime.block_on(blocking).unwrap();
    }
}
