//! A tokio task that belongs to an incarnation and ends with it.

use std::{
    future::Future,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use tokio::task::AbortHandle;

use super::with_guard::WithGuard;
use crate::{
    actor::cell::{Cell, Resource},
    message::{envelope::Reservation, scope},
};

/// The shared state of an owned task.
pub(crate) struct OwnedTask {
    incarnation: u64,
    is_over: AtomicBool,
    is_cancelled: AtomicBool,
    handle: OnceLock<AbortHandle>,
}

impl OwnedTask {
    /// Spawns `work`, unless the incarnation that this thread is polling has been abandoned.
    ///
    /// The watchdog abandons an incarnation whose handler blocks its thread. That handler may still
    /// run, but another run loop has its address, so the returned task is already over.
    pub(crate) fn spawn<M, F>(cell: &Arc<Cell<M>>, work: impl FnOnce(Arc<Self>) -> F) -> Arc<Self>
    where
        M: Send + 'static,
        F: Future<Output = ()> + Send + 'static,
    {
        let task = Arc::new(Self {
            incarnation: cell.core.incarnation(),
            is_over: AtomicBool::new(scope::is_given_up()),
            is_cancelled: AtomicBool::new(false),
            handle: OnceLock::new(),
        });
        if task.is_over() {
            return task;
        }

        // The future owns the registration, so that it is removed however the task ends.
        let owned = Owned {
            key: cell.core.own(task.clone()),
            cell: cell.clone(),
            task: task.clone(),
        };
        let work = WithGuard::new(work(task.clone()), owned);

        // Each type of task takes hundreds of functions to compile, so a debug build boxes it.
        #[cfg(debug_assertions)]
        let work = crate::base::erased(work);
        #[allow(clippy::disallowed_methods, reason = "a panic fails the task's actor")]
        let spawned = tokio::spawn(work);
        let _ = task.handle.set(spawned.abort_handle());
        // The incarnation may have ended before there was a handle.
        if task.is_over() {
            spawned.abort();
        }
        task
    }

    pub(crate) fn incarnation(&self) -> u64 {
        self.incarnation
    }

    pub(crate) fn is_over(&self) -> bool {
        self.is_over.load(Ordering::Acquire)
    }

    pub(crate) fn is_running(&self) -> bool {
        let handle = self.handle.get();
        handle.is_some_and(|handle| !handle.is_finished()) && !self.is_over()
    }

    /// Aborts the task, and makes its queued messages stale.
    pub(super) fn cancel(&self) {
        self.is_cancelled.store(true, Ordering::Release);
        self.abort();
    }

    pub(crate) fn abort(&self) {
        if let Some(handle) = self.handle.get() {
            handle.abort();
        }
    }
}

impl Resource for OwnedTask {
    fn end(&self) {
        self.is_over.store(true, Ordering::Release);
        self.abort();
    }
}

/// The task's messages need no reserved slot. The reservation only ties them to their incarnation.
impl Reservation for OwnedTask {
    fn incarnation(&self) -> u64 {
        self.incarnation
    }

    fn is_void(&self, _handled: u64) -> bool {
        self.is_cancelled.load(Ordering::Acquire)
    }

    fn outlasts_recycling(&self) -> bool {
        !self.is_cancelled.load(Ordering::Acquire)
    }

    fn release(self: Arc<Self>) {}
}

/// A guard that unregisters the task from its incarnation, however the task ends.
struct Owned<M: Send + 'static> {
    cell: Arc<Cell<M>>,
    task: Arc<OwnedTask>,
    /// The task's key among the incarnation's resources.
    key: usize,
}

impl<M: Send + 'static> Drop for Owned<M> {
    fn drop(&mut self) {
        self.task.is_over.store(true, Ordering::Release);
        drop(self.cell.core.disown(self.key, &*self.task));
    }
}
