//! [`Env`]: the test body's handle to its run.

use std::{
    fmt,
    future::Future,
    future::poll_fn,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    pin::pin,
    sync::{Arc, Mutex},
};

use tokio::{sync::Notify, task::JoinHandle};
use treewarden_base::{random::mix, sync::MutexExt};
use treewarden_runtime::System;

use super::scheduler::{ScheduledTasks, Scheduler};
use crate::fault::FaultPlan;

/// A handle to one run of a test body: its system, its tasks and its seed. It is cheap to clone.
#[derive(Clone)]
pub struct Env {
    inner: Arc<Inner>,
}

struct Inner {
    seed: u64,
    system: System,
    scheduler: Arc<Scheduler>,
    notes: Mutex<Vec<String>>,
    /// The message of the first panic in a spawned task.
    panicked: Mutex<Option<String>>,
    has_panicked: Notify,
}

impl Env {
    pub(super) fn new(seed: u64, scheduler: Arc<Scheduler>) -> Self {
        Self {
            inner: Arc::new(Inner {
                seed,
                system: Self::new_system(seed, &scheduler),
                scheduler,
                notes: Mutex::default(),
                panicked: Mutex::default(),
                has_panicked: Notify::new(),
            }),
        }
    }

    fn new_system(seed: u64, scheduler: &Arc<Scheduler>) -> System {
        System::builder("test")
            .seed(mix(seed))
            .task_scheduler(Arc::new(ScheduledTasks(scheduler.clone())))
            .build()
    }

    /// Returns the seed of this run.
    pub fn seed(&self) -> u64 {
        self.inner.seed
    }

    /// Returns a system whose actors, supervisors and children are scheduled by the seed.
    pub fn system(&self) -> &System {
        &self.inner.system
    }

    /// Creates an additional system that is scheduled by the same run.
    pub fn another_system(&self) -> System {
        Self::new_system(mix(self.inner.seed), &self.inner.scheduler)
    }

    /// Spawns a task that is scheduled by the seed. If it panics, the run has failed.
    ///
    /// Tasks from [`tokio::spawn`] are not scheduled by the seed. They run in tokio's order,
    /// between the turns of the scheduled tasks. As in a `#[tokio::test]`, the panic of such a task
    /// is only returned by its `JoinHandle`. Its polls do not count as turns, and the clock stands
    /// still while it can run, so no limit of the run ends an endless loop in it.
    pub fn spawn<F>(&self, future: F) -> JoinHandle<F::Output>
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        let env = self.clone();
        tokio::spawn(self.inner.scheduler.wrap(async move {
            let mut future = pin!(future);
            let polled =
                poll_fn(
                    |cx| match catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(cx))) {
                        Ok(poll) => poll.map(Ok),
                        Err(payload) => std::task::Poll::Ready(Err(payload)),
                    },
                );
            match polled.await {
                Ok(output) => output,
                Err(payload) => {
                    let text = text_of(&*payload);
                    env.inner.panicked.locked().get_or_insert(text);
                    env.inner.has_panicked.notify_one();
                    resume_unwind(payload)
                }
            }
        }))
    }

    /// Creates a fault plan whose seed is derived from this run.
    pub fn faults<M: Send + 'static>(&self) -> FaultPlan<M> {
        FaultPlan::seeded(self.random())
    }

    /// Returns a random number that is determined by the seed and the run so far.
    pub fn random(&self) -> u64 {
        self.inner.scheduler.random()
    }

    /// Yields to the scheduler. The seed decides whether other tasks run.
    pub async fn yield_now(&self) {
        tokio::task::yield_now().await;
    }

    /// Records a note for the [`Run`](super::Run) and for the report of a failure.
    pub fn note(&self, what: impl Into<String>) {
        self.inner.notes.locked().push(what.into());
    }

    /// Returns the notes recorded so far.
    pub fn notes(&self) -> Vec<String> {
        self.inner.notes.locked().clone()
    }

    /// Resolves with the text of the first panic of a spawned task.
    pub(super) async fn panicked(&self) -> String {
        loop {
            if let Some(text) = self.inner.panicked.locked().take() {
                return text;
            }
            self.inner.has_panicked.notified().await;
        }
    }
}

/// Returns the message of a panic payload.
pub(super) fn text_of(payload: &(dyn std::any::Any + Send)) -> String {
    if let Some(text) = payload.downcast_ref::<&str>() {
        (*text).to_owned()
    } else if let Some(text) = payload.downcast_ref::<String>() {
        text.clone()
    } else {
        "a panic whose payload is not a string".to_owned()
    }
}

impl fmt::Debug for Env {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Env")
            .field("seed", &self.inner.seed)
            .field("turns", &self.inner.scheduler.given())
            .finish_non_exhaustive()
    }
}
