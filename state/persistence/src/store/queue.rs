//! What waits to be written: bounded in bytes, and taken as a whole by the writer.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{Semaphore, oneshot};

use crate::log::{AppendError, Outcome, Transaction};
use treewarden_base::sync::MutexExt;

/// A transaction, and whom to tell what became of it.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) transaction: Transaction,
    /// How many bytes of the queue it takes.
    pub(crate) weight: u32,
    pub(crate) answer: oneshot::Sender<Outcome>,
}

#[derive(Debug)]
pub(crate) struct Queue {
    waiting: Mutex<Waiting>,
    /// How many wait, for a writer that looks again and again.
    length: AtomicUsize,
    wake: Condvar,
    /// Free bytes. Whoever finds none waits here, in order.
    room: Semaphore,
    bytes_max: u32,
}

#[derive(Debug, Default)]
struct Waiting {
    requests: Vec<Request>,
    is_closed: bool,
    is_writer_asleep: bool,
}

/// What the writer finds.
pub(crate) enum Taken {
    Requests(Vec<Request>),
    /// Nothing came for so long.
    Nothing,
    /// Nothing will come any more.
    Closed,
}

impl Queue {
    pub(crate) fn new(bytes_max: u32) -> Self {
        Self {
            waiting: Mutex::default(),
            length: AtomicUsize::new(0),
            wake: Condvar::new(),
            room: Semaphore::new(bytes_max as usize),
            bytes_max,
        }
    }

    /// How much of the queue a transaction takes. One that is larger than the queue takes all of it.
    pub(crate) fn weight(&self, transaction: &Transaction) -> u32 {
        u32::try_from(transaction.size()).map_or(self.bytes_max, |size| size.min(self.bytes_max))
    }

    /// Takes room for `weight` bytes, if there is room now.
    pub(crate) fn try_reserve(&self, weight: u32) -> bool {
        match self.room.try_acquire_many(weight) {
            Ok(permit) => {
                permit.forget();
                true
            }
            Err(_) => false,
        }
    }

    /// Takes room for `weight` bytes as soon as there is room. `false` if the queue was closed.
    pub(crate) async fn reserve(&self, weight: u32) -> bool {
        match self.room.acquire_many(weight).await {
            Ok(permit) => {
                permit.forget();
                true
            }
            Err(_) => false,
        }
    }

    /// Gives room back.
    pub(crate) fn release(&self, weight: usize) {
        self.room.add_permits(weight);
    }

    /// Adds a request for which room was reserved.
    pub(crate) fn push(&self, request: Request) {
        let mut waiting = self.waiting();
        if waiting.is_closed {
            drop(waiting);
            let _ = request.answer.send(Err(AppendError::Closed));
            return;
        }
        waiting.requests.push(request);
        self.length.store(waiting.requests.len(), Ordering::Relaxed);
        if waiting.is_writer_asleep {
            waiting.is_writer_asleep = false;
            drop(waiting);
            self.wake.notify_one();
        }
    }

    /// All that waits. If that is nothing: waits for it, at most for `patience`.
    pub(crate) fn take(&self, patience: Option<Duration>) -> Taken {
        let mut waiting = self.waiting();
        if waiting.requests.is_empty() && !waiting.is_closed {
            waiting.is_writer_asleep = true;
            let is_idle = |waiting: &mut Waiting| waiting.requests.is_empty() && !waiting.is_closed;
            waiting = match patience {
                Some(patience) => {
                    let woken = self.wake.wait_timeout_while(waiting, patience, is_idle);
                    woken.unwrap_or_else(PoisonError::into_inner).0
                }
                None => {
                    let woken = self.wake.wait_while(waiting, is_idle);
                    woken.unwrap_or_else(PoisonError::into_inner)
                }
            };
            waiting.is_writer_asleep = false;
        }
        match (waiting.requests.is_empty(), waiting.is_closed) {
            (false, _) => {
                self.length.store(0, Ordering::Relaxed);
                // So that it need not grow under the lock.
                let next = Vec::with_capacity(waiting.requests.len().min(1024));
                Taken::Requests(std::mem::replace(&mut waiting.requests, next))
            }
            (true, true) => Taken::Closed,
            (true, false) => Taken::Nothing,
        }
    }

    /// Refuses new requests. What waits is still written.
    pub(crate) fn close(&self) {
        self.waiting().is_closed = true;
        self.room.close();
        self.wake.notify_one();
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.waiting().is_closed
    }

    pub(crate) fn len(&self) -> usize {
        self.length.load(Ordering::Relaxed)
    }

    pub(crate) fn used(&self) -> usize {
        (self.bytes_max as usize).saturating_sub(self.room.available_permits())
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.locked()
    }
}
