//! Counts the tasks of an actor, and lets the actor wait for them.

use std::{
    future::poll_fn,
    pin::{Pin, pin},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    task::Context,
};

use tokio::sync::{Notify, futures::Notified};
use treewarden_base::sync::MutexExt;

use crate::{
    actor::{
        cell::Core,
        deadlock::{Registration, Target, Wait},
    },
    message::scope::{self, Probe, Waiter},
};

/// The default limit on an actor's concurrent tasks.
const TASKS_MAX: usize = 64;

/// The tasks of an address.
pub(crate) struct Tasks {
    /// It changes only under the lock of `mark`.
    running: AtomicUsize,
    mark: Mutex<Mark>,
    max: AtomicUsize,
    started: AtomicU64,
    ended: Notify,
    probed: Notify,
    after_last: Mutex<Vec<Callback>>,
}

/// The last call of [`Tasks::mark`].
#[derive(Default)]
struct Mark {
    /// The number of calls so far.
    number: u64,
    /// How many of the tasks that ran at the last call still run.
    running: usize,
}

type Callback = Box<dyn FnOnce() + Send>;

impl Default for Tasks {
    fn default() -> Self {
        Self {
            running: AtomicUsize::new(0),
            mark: Mutex::default(),
            max: AtomicUsize::new(TASKS_MAX),
            started: AtomicU64::new(0),
            ended: Notify::new(),
            probed: Notify::new(),
            after_last: Mutex::default(),
        }
    }
}

impl Tasks {
    pub(crate) fn running(&self) -> usize {
        self.running.load(Ordering::SeqCst)
    }

    /// Marks the tasks that run now.
    pub(crate) fn mark(&self) {
        let mut mark = self.mark.locked();
        mark.number += 1;
        mark.running = self.running();
    }

    pub(crate) fn has_marked(&self) -> bool {
        self.mark.locked().running > 0
    }

    /// Returns the maximum number of concurrent tasks.
    pub(crate) fn max(&self) -> usize {
        self.max.load(Ordering::Relaxed)
    }

    pub(crate) fn set_max(&self, max: usize) {
        self.max.store(max, Ordering::Relaxed);
    }

    /// Returns the number that the next task gets.
    pub(crate) fn next_number(&self) -> u64 {
        self.started.load(Ordering::Relaxed)
    }

    /// Waits until fewer than `limit` tasks run. `actor` owns the tasks.
    pub(crate) async fn wait_below(self: Arc<Self>, limit: usize, actor: Arc<dyn Target>) {
        let running = || self.running();
        self.wait_for_newest(0, running, limit, actor).await;
    }

    /// Like [`wait_below`](Self::wait_below), but only for the tasks from the number `first` on.
    /// `running` returns how many of those run.
    pub(crate) async fn wait_for_newest(
        self: &Arc<Self>,
        first: u64,
        running: impl Fn() -> usize,
        limit: usize,
        actor: Arc<dyn Target>,
    ) {
        loop {
            let mut ended = pin!(self.ended.notified());
            ended.as_mut().enable();
            let count = running();
            if count < limit {
                return;
            }

            // The tasks may be waiting for this actor. Each round registers again, because the
            // detector needs their current number.
            actor.clone().expect_probe();
            let mut registration = None;
            poll_fn(|cx| {
                let polled = ended.as_mut().poll(cx);
                if polled.is_pending() && scope::is_probed() {
                    let tasks = self.clone();
                    let wait = Wait::Tasks {
                        tasks,
                        first,
                        count,
                    };
                    Registration::report(
                        &mut registration,
                        wait,
                        Arc::new([actor.clone()]),
                        cx.waker(),
                    );
                }
                polled
            })
            .await;
        }
    }

    /// Calls `callback` as soon as no task runs, which may be at once. It must not run user code.
    pub(crate) fn after_last(self: &Arc<Self>, callback: Callback) {
        // The guard makes the call if the last task ends in the meantime, or has already ended.
        let _entered = self.enter();
        self.after_last.locked().push(callback);
    }

    pub(crate) fn enter(self: &Arc<Self>) -> Entered {
        let mark = self.mark.locked();
        self.running.fetch_add(1, Ordering::SeqCst);
        Entered {
            tasks: self.clone(),
            earlier_marks: mark.number,
        }
    }

    /// Returns the identity of a new task for the deadlock detector.
    pub(super) fn next_waiter(&self, actor: usize) -> Waiter {
        let number = self.started.fetch_add(1, Ordering::Relaxed);
        Waiter::Task { actor, number }
    }

    /// Polls each task once, so that its pending waits register with the deadlock detector.
    pub(crate) fn probe(&self) {
        self.probed.notify_waiters();
    }

    /// Returns the future that a task passes to [`poll_probe`](Self::poll_probe).
    pub(super) fn probed(&self) -> Notified<'_> {
        self.probed.notified()
    }

    /// Returns what the waits of a task's next poll must do, and wakes the task at the next probe.
    pub(super) fn poll_probe<'a>(
        &'a self,
        actor: &Core,
        mut probed: Pin<&mut Notified<'a>>,
        cx: &mut Context<'_>,
    ) -> Probe {
        let mut probe = if actor.is_traced() {
            Probe::Register
        } else {
            Probe::No
        };
        while probed.as_mut().poll(cx).is_ready() {
            probe = Probe::Chase;
            probed.set(self.probed());
        }
        probe
    }
}

/// A guard that counts as one running task.
pub(crate) struct Entered {
    tasks: Arc<Tasks>,
    earlier_marks: u64,
}

impl Entered {
    pub(super) fn tasks(&self) -> &Arc<Tasks> {
        &self.tasks
    }
}

impl Drop for Entered {
    fn drop(&mut self) {
        let mut mark = self.tasks.mark.locked();
        let was_last = self.tasks.running.fetch_sub(1, Ordering::SeqCst) == 1;
        if mark.number > self.earlier_marks {
            mark.running -= 1;
        }

        // No task can enter under this lock, so none of these callbacks waits for a later one.
        let callbacks = was_last.then(|| std::mem::take(&mut *self.tasks.after_last.locked()));
        drop(mark);

        self.tasks.ended.notify_waiters();
        for callback in callbacks.into_iter().flatten() {
            callback();
        }
    }
}
