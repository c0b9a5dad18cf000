//! An item that a worker holds.
//!
//! Its destructor reports the outcome. That covers a panic, a kill, an error and a message that
//! never reached its handler, without monitoring the worker.

use std::{
    fmt,
    ops::{Deref, DerefMut},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use super::{Inner, Item, pull::WorkerId};

/// An item that a worker holds. It dereferences to the item.
///
/// Call [`done`](Self::done) when the work is finished. If you drop it before, the worker counts as
/// crashed. If the worker ends before the item was accessed, it returns to the head of the queue,
/// and nothing is counted.
#[must_use = "dropping it counts as a crash: call `done` when the work is finished"]
pub struct Work<T: Send + 'static> {
    /// `None` once the item is settled.
    item: Option<Item<T>>,
    queue: Arc<Inner<T>>,
    worker: Option<WorkerId>,
    was_begun: AtomicBool,
}

impl<T: Send + 'static> Work<T> {
    pub(super) fn new(item: Item<T>, queue: Arc<Inner<T>>, worker: Option<WorkerId>) -> Self {
        Self {
            item: Some(item),
            queue,
            worker,
            was_begun: AtomicBool::new(false),
        }
    }

    /// Marks the item as done.
    pub fn done(self) {
        drop(self.take());
    }

    /// Takes the item out and marks it as done.
    #[must_use]
    pub fn take(mut self) -> T {
        let item = self.item.take().expect(SETTLED);
        self.queue.settle(|state| state.done += 1);
        item.value
    }

    /// Returns the item to the head of the queue, for another worker. This does not count as an
    /// attempt.
    pub fn give_back(mut self) {
        let item = self.item.take().expect(SETTLED);
        self.queue.settle(|state| state.items.push_front(item));
    }

    /// Returns the attempt number, starting at 1. Above 1, a worker has crashed with the item
    /// before, and may have partly processed it.
    pub fn attempt(&self) -> u32 {
        self.item.as_ref().expect(SETTLED).attempt
    }
}

/// The item is always present, because every method that settles it consumes the `Work`.
const SETTLED: &str = "work is settled once";

impl<T: Send + 'static> Deref for Work<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.was_begun.store(true, Ordering::Relaxed);
        &self.item.as_ref().expect(SETTLED).value
    }
}

impl<T: Send + 'static> DerefMut for Work<T> {
    fn deref_mut(&mut self) -> &mut T {
        *self.was_begun.get_mut() = true;
        &mut self.item.as_mut().expect(SETTLED).value
    }
}

impl<T: Send + 'static> Drop for Work<T> {
    fn drop(&mut self) {
        if let Some(item) = self.item.take() {
            let was_begun = *self.was_begun.get_mut();
            self.queue.dropped(item, self.worker, was_begun);
        }
    }
}

impl<T: Send + 'static> fmt::Debug for Work<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let attempt = self.item.as_ref().map(|item| item.attempt);
        f.debug_struct("Work")
            .field("attempt", &attempt)
            .finish_non_exhaustive()
    }
}
