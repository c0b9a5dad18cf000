//! An item that a worker holds.
//!
//! Its destructor reports the outcome. That covers a panic, a kill, an error and a message that
//! never reached its handler, without monitoring the worker. Only a handler that
//! the watchdog abandons may never run the destructor, so its exit reports its actor's items as
//! abandoned.

use std::{
    fmt,
    ops::{Deref, DerefMut},
    sync::{
        Arc, Mutex, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use treewarden_base::sync::MutexExt;

use super::{
    Inner, Item,
    unread::{UNREAD_DROPS_MAX, Worker},
};

/// The state that a [`Work`] shares with its worker's pull while it is in the mailbox.
pub(super) struct Handover<T> {
    /// The item, until its first access. The pull takes it back if the incarnation ends first.
    pub(super) unopened: Mutex<Option<Item<T>>>,
    /// Whether the item is in a message that no handler has received. Only the function that made
    /// the message can have accessed it then. Relaxed: the mailbox orders all accesses.
    is_in_transit: AtomicBool,
    /// Whether the worker has released the item, or its handler was abandoned.
    is_claimed: AtomicBool,
}

/// How the queue counts an item that its worker is about to release.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Custody {
    Held,
    /// The item is held, and its crash has been counted.
    Abandoned,
    /// The queue has finished without the item, and has counted it as lost.
    WrittenOff,
}

impl<T> Handover<T> {
    pub(super) fn set_in_transit(&self, is_in_transit: bool) {
        self.is_in_transit.store(is_in_transit, Ordering::Relaxed);
    }

    /// Returns whether the caller is the first to report the item: its worker, or the exit of an
    /// abandoned handler.
    pub(super) fn claim(&self) -> bool {
        !self.is_claimed.swap(true, Ordering::AcqRel)
    }
}

/// An item that a worker holds. It dereferences to the item.
///
/// Call [`done`](Self::done) when the work is finished. If you access the item and drop it before,
/// the worker counts as crashed.
///
/// If the worker ends before the item was accessed, the item returns to the head of the queue, and
/// nothing is counted, however often that happens.
///
/// A worker that keeps running can return an item in the same way, by dropping it without an access.
/// If one incarnation or task has done that 10 times with the same item, each of its further drops
/// counts as a crash. To discard an item, call `done`.
#[must_use = "dropping it counts as a crash: call `done` when the work is finished"]
pub struct Work<T: Send + 'static> {
    handover: Arc<Handover<T>>,
    /// The item, from its first access until it is settled.
    opened: OnceLock<Item<T>>,
    attempt: u32,
    queue: Arc<Inner<T>>,
    worker: Option<Worker>,
}

impl<T: Send + 'static> Work<T> {
    pub(super) fn new(item: Item<T>, queue: Arc<Inner<T>>, worker: Option<Worker>) -> Self {
        Self {
            attempt: item.attempt,
            handover: Arc::new(Handover {
                unopened: Mutex::new(Some(item)),
                is_in_transit: AtomicBool::new(false),
                is_claimed: AtomicBool::new(false),
            }),
            opened: OnceLock::new(),
            queue,
            worker,
        }
    }

    pub(super) fn handover(&self) -> Arc<Handover<T>> {
        self.handover.clone()
    }

    fn open(&self) -> &Item<T> {
        self.opened
            .get_or_init(|| self.handover.unopened.locked().take().expect(TAKEN_BACK))
    }

    /// Removes the item, so that the destructor reports nothing.
    pub(super) fn take_item(&mut self) -> Item<T> {
        self.try_take_item().expect(TAKEN_BACK)
    }

    fn try_take_item(&mut self) -> Option<Item<T>> {
        let unopened = || self.handover.unopened.locked().take();
        self.opened.take().or_else(unopened)
    }

    /// Marks the item as done.
    pub fn done(self) {
        drop(self.take());
    }

    /// Takes the item out and marks it as done.
    #[must_use]
    pub fn take(mut self) -> T {
        let item = self.take_item();
        if self.queue.reclaim(&self.handover) != Custody::WrittenOff {
            self.queue.settle(|state| state.done += 1);
        }
        item.value
    }

    /// Returns the item to the head of the queue, for another worker. This does not count as an
    /// attempt.
    pub fn give_back(mut self) {
        let item = self.take_item();
        match self.queue.reclaim(&self.handover) {
            Custody::WrittenOff => self.queue.report_lost(item),
            _ => self.queue.settle(|state| state.items.push_front(item)),
        }
    }

    /// Returns the attempt number, starting at 1. Above 1, a worker has crashed with the item
    /// before, and may have partly processed it.
    pub fn attempt(&self) -> u32 {
        self.attempt
    }
}

/// No handler gets a message whose item was taken back, because its incarnation has ended.
const TAKEN_BACK: &str = "the work has returned to its queue, because its worker has exited";

impl<T: Send + 'static> Deref for Work<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.open().value
    }
}

impl<T: Send + 'static> DerefMut for Work<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.open();
        &mut self.opened.get_mut().expect("it was just opened").value
    }
}

impl<T: Send + 'static> Drop for Work<T> {
    fn drop(&mut self) {
        let is_accessed = self.opened.get().is_some();
        let Some(mut item) = self.try_take_item() else {
            return;
        };

        let is_crash = if self.handover.is_in_transit.load(Ordering::Relaxed) {
            false
        } else if is_accessed {
            true
        } else {
            self.worker
                .is_some_and(|worker| item.unread_drops.record(worker) > UNREAD_DROPS_MAX)
        };

        match self.queue.reclaim(&self.handover) {
            Custody::WrittenOff => self.queue.report_lost(item),
            custody if is_crash => self.queue.crashed(item, self.worker, custody),
            _ => self.queue.settle(|state| state.items.push_front(item)),
        }
    }
}

impl<T: Send + 'static> fmt::Debug for Work<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Work")
            .field("attempt", &self.attempt)
            .finish_non_exhaustive()
    }
}
