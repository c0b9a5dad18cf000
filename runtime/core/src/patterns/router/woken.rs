//! A waker for each of many futures of one task, so that the task polls only those that were woken.
//!
//! `FuturesUnordered` does the same, but cannot poll futures that were not woken, which the deadlock
//! detector needs.

use std::{
    collections::VecDeque,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    task::{Wake, Waker},
};

use treewarden_base::sync::MutexExt;

/// The numbers of the futures that were woken, in the order of their wake-ups.
#[derive(Default)]
pub(super) struct Woken {
    queue: Arc<Mutex<Queue>>,
    /// `None` for a future that has completed.
    futures: Vec<Option<Arc<Alarm>>>,
}

#[derive(Default)]
struct Queue {
    numbers: VecDeque<usize>,
    /// The task, if it has found the queue empty.
    task: Option<Waker>,
}

struct Alarm {
    number: usize,
    /// It is accessed only while the queue is locked.
    is_queued: AtomicBool,
    queue: Arc<Mutex<Queue>>,
}

impl Wake for Alarm {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        let mut queue = self.queue.locked();
        if !self.is_queued.swap(true, Ordering::Relaxed) {
            queue.numbers.push_back(self.number);
        }
        let task = queue.task.take();
        drop(queue);
        if let Some(task) = task {
            task.wake();
        }
    }
}

impl Woken {
    /// Adds a future, and returns its number. The numbers count from 0.
    pub(super) fn add(&mut self) -> usize {
        let number = self.futures.len();
        self.futures.push(Some(Arc::new(Alarm {
            number,
            is_queued: AtomicBool::new(false),
            queue: self.queue.clone(),
        })));
        number
    }

    pub(super) fn remove(&mut self, number: usize) {
        self.futures[number] = None;
    }

    /// Returns the waker for the next poll of a future, unless it was removed.
    pub(super) fn waker(&self, number: usize) -> Option<Waker> {
        self.futures[number].clone().map(Waker::from)
    }

    /// Keeps only the first `count` futures. [`next`](Self::next) must not be called again.
    pub(super) fn truncate(&mut self, count: usize) {
        self.futures.truncate(count);
    }

    /// Returns the number of futures that were woken. If there are none, the next one wakes `task`.
    pub(super) fn count_or_register(&self, task: &Waker) -> usize {
        // The previous waker is dropped after the lock.
        let mut task = Some(task.clone());
        let mut queue = self.queue.locked();
        if queue.numbers.is_empty() {
            std::mem::swap(&mut queue.task, &mut task);
        }
        queue.numbers.len()
    }

    /// Takes the future that was woken first.
    pub(super) fn next(&self) -> Option<usize> {
        let mut queue = self.queue.locked();
        let number = queue.numbers.pop_front()?;
        if let Some(alarm) = &self.futures[number] {
            alarm.is_queued.store(false, Ordering::Relaxed);
        }
        Some(number)
    }
}
