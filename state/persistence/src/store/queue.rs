//! The queue of pending writes. It is bounded in bytes, and the writer takes all its requests at
//! once.

use std::borrow::Borrow;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};

use tokio::sync::{Semaphore, oneshot};

use crate::common::error::AppendError;
use crate::common::transaction::{Outcome, Transaction};
use treewarden_base::sync::MutexExt;

/// A transaction, and the channel for its outcome.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) transaction: Transaction,
    /// The capacity that it occupies in the queue, in bytes.
    pub(crate) weight: u32,
    pub(crate) answer: oneshot::Sender<Outcome>,
}

impl Borrow<Transaction> for Request {
    fn borrow(&self) -> &Transaction {
        &self.transaction
    }
}

#[derive(Debug)]
pub(crate) struct Queue {
    waiting: Mutex<Waiting>,
    /// The number of pending requests, which a spinning writer can read without the lock.
    length: AtomicUsize,
    /// The free capacity in bytes. Callers wait for it in order.
    room: Semaphore,
    bytes_max: u32,
    /// The writer holds this during a commit. A backup holds it to pause the writer.
    pub(crate) committing: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Debug, Default)]
struct Waiting {
    requests: Vec<Request>,
    is_closed: bool,
    /// Set while the writer waits for requests.
    writer: Option<Waker>,
}

/// The result of the writer's wait for requests.
pub(crate) enum Taken {
    Requests,
    /// No request arrived before the deadline.
    Nothing,
    /// The queue is closed and empty.
    Closed,
}

impl Queue {
    pub(crate) fn new(bytes_max: u32) -> Self {
        Self {
            waiting: Mutex::default(),
            length: AtomicUsize::new(0),
            room: Semaphore::new(bytes_max as usize),
            bytes_max,
            committing: Arc::default(),
        }
    }

    /// Returns the capacity that a transaction occupies. A transaction that is larger than the
    /// queue occupies all of it.
    pub(crate) fn weight(&self, transaction: &Transaction) -> u32 {
        u32::try_from(transaction.size()).map_or(self.bytes_max, |size| size.min(self.bytes_max))
    }

    /// Reserves `weight` bytes if they are available now.
    pub(crate) fn try_reserve(&self, weight: u32) -> bool {
        match self.room.try_acquire_many(weight) {
            Ok(permit) => {
                permit.forget();
                true
            }
            Err(_) => false,
        }
    }

    /// Waits for `weight` bytes and reserves them. Returns `false` if the queue was closed.
    pub(crate) async fn reserve(&self, weight: u32) -> bool {
        match self.room.acquire_many(weight).await {
            Ok(permit) => {
                permit.forget();
                true
            }
            Err(_) => false,
        }
    }

    /// Releases reserved capacity.
    pub(crate) fn release(&self, weight: usize) {
        self.room.add_permits(weight);
    }

    /// Adds a request whose capacity was reserved.
    pub(crate) fn push(&self, request: Request) {
        let mut waiting = self.waiting();
        if waiting.is_closed {
            drop(waiting);
            let _ = request.answer.send(Err(AppendError::Closed));
            return;
        }
        waiting.requests.push(request);
        self.length.store(waiting.requests.len(), Ordering::Relaxed);
        Self::wake_writer(waiting);
    }

    fn wake_writer(mut waiting: MutexGuard<'_, Waiting>) {
        let writer = waiting.writer.take();
        drop(waiting);
        writer.into_iter().for_each(Waker::wake);
    }

    /// Swaps all pending requests with `into`, which must be empty. The two buffers take turns, so
    /// a commit allocates neither.
    pub(crate) fn poll_take(&self, cx: &Context<'_>, into: &mut Vec<Request>) -> Poll<Taken> {
        let mut waiting = self.waiting();
        if !waiting.requests.is_empty() {
            self.length.store(0, Ordering::Relaxed);
            std::mem::swap(&mut waiting.requests, into);
            return Poll::Ready(Taken::Requests);
        }
        if waiting.is_closed {
            return Poll::Ready(Taken::Closed);
        }
        waiting.writer = Some(cx.waker().clone());
        Poll::Pending
    }

    /// Frees the unused part of the buffer.
    pub(crate) fn shrink(&self) {
        self.waiting().requests.shrink_to_fit();
    }

    /// Refuses new requests. Pending requests are still written.
    pub(crate) fn close(&self) {
        self.room.close();
        let mut waiting = self.waiting();
        waiting.is_closed = true;
        Self::wake_writer(waiting);
    }

    /// Closes the queue and drops its requests, because the writer has stopped.
    pub(crate) fn abandon(&self) {
        self.close();
        let requests = std::mem::take(&mut self.waiting().requests);
        drop(requests);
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
