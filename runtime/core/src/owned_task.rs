//! A tokio task that belongs to an incarnation and ends with it.

use std::{
    future::Future,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use tokio::task::AbortHandle;

use crate::{
    cell::{Cell, Resource},
    envelope::Reservation,
    scope,
};

/// What is known of such a task, as long as anybody wants to know.
pub(crate) struct OwnedTask {
    incarnation: u64,
    is_over: AtomicBool,
    handle: OnceLock<AbortHandle>,
}

impl OwnedTask {
    /// Spawns `work`, unless the incarnation that this thread polls is over already: it was given up.
    pub(crate) fn spawn<M, F>(cell: &Arc<Cell<M>>, work: impl FnOnce(Arc<Self>) -> F) -> Arc<Self>
    where
        M: Send + 'static,
        F: Future<Output = ()> + Send + 'static,
    {
        let task = Arc::new(Self {
            incarnation: cell.core.incarnation(),
            is_over: AtomicBool::new(scope::is_given_up()),
            handle: OnceLock::new(),
        });
        if task.is_over() {
            return task;
        }
        let owned = Owned {
            key: cell.core.own(task.clone()),
            cell: cell.clone(),
            task: task.clone(),
        };
        let work = work(task.clone());
        let spawned = tokio::spawn(async move {
            let _owned = owned;
            work.await;
        });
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

/// Its messages need no slot of their own; they only have to be of the right incarnation.
impl Reservation for OwnedTask {
    fn incarnation(&self) -> u64 {
        self.incarnation
    }

    fn is_void(&self) -> bool {
        false
    }

    fn release(self: Arc<Self>) {}
}

/// Held by the task: however that ends, it does not belong to the incarnation any more.
struct Owned<M: Send + 'static> {
    cell: Arc<Cell<M>>,
    task: Arc<OwnedTask>,
    /// Its key among what belongs to the incarnation.
    key: usize,
}

impl<M: Send + 'static> Drop for Owned<M> {
    fn drop(&mut self) {
        self.task.is_over.store(true, Ordering::Release);
        drop(self.cell.core.disown(self.key, &*self.task));
    }
}
