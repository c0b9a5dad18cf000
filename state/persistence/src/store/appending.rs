//! [`Appending`]: the future of an append.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::sync::oneshot;

use super::Store;
use super::queue::Request;
use crate::common::error::AppendError;
use crate::common::polled::keep_polled;
use crate::common::transaction::{Outcome, Transaction};
use crate::pool::{Task, block_on};

/// The result of a successful append, which is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Appended {
    /// The position of the append in the store's log.
    pub position: u64,
    /// The journal's last sequence number after the append. For a transaction, this refers to the
    /// journal that was written last.
    pub sequence: u64,
}

/// The future of an append. It resolves when the append is durable or has failed.
///
/// # Cancel safety
///
/// If the store's queue had capacity, the append was queued before this future was returned, and
/// **dropping the future does not cancel it**. Otherwise the future waits for capacity, and
/// dropping it during that wait discards the append.
#[must_use = "whether an append is durable is known only when it has been awaited"]
pub struct Appending {
    stage: Stage,
    /// The writer, if it may be running on a tokio runtime.
    writer: Option<Arc<Task>>,
}

enum Stage {
    Queued(oneshot::Receiver<Outcome>),
    Waiting(Waiting),
    Refused(Option<AppendError>),
}

/// An append that waits for capacity in the queue.
struct Waiting {
    queueing: Pin<Box<dyn Future<Output = ()> + Send>>,
    outcome: Option<oneshot::Receiver<Outcome>>,
}

impl Appending {
    /// Queues a transaction at once if the store's queue has capacity, and otherwise when the
    /// future is polled and capacity is free.
    pub(crate) fn new(store: &Store, transaction: Transaction) -> Self {
        let queue = &store.inner.queue;
        // `wait` blocks its thread, so it must first move the writer off the runtime.
        let writer = store.writer_on_runtime();
        // The queue's capacity is measured in bytes, and not in requests.
        let weight = queue.weight(&transaction);
        let (answer, outcome) = oneshot::channel();
        let request = Request {
            transaction,
            weight,
            answer,
        };

        // With capacity, the append is queued now, whether or not the future is ever polled.
        if queue.try_reserve(weight) {
            store.push(request);
            return Self {
                stage: Stage::Queued(outcome),
                writer,
            };
        }

        // Otherwise the future owns the request, so dropping it discards the append. While it
        // waits, it collects capacity that the later appends need.
        let store = store.clone();
        let queueing = async move {
            if store.inner.queue.reserve(weight).await {
                store.push(request);
            } else {
                let _ = request.answer.send(Err(AppendError::Closed));
            }
        };
        Self {
            stage: Stage::Waiting(Waiting {
                queueing: Box::pin(keep_polled(queueing)),
                outcome: Some(outcome),
            }),
            writer,
        }
    }

    pub(super) fn refused(error: AppendError) -> Self {
        Self {
            stage: Stage::Refused(Some(error)),
            writer: None,
        }
    }

    /// Waits until the append is in the queue, so that later appends are written after it.
    ///
    /// Call this between appends to pipeline them in order without waiting for each sync.
    pub async fn queued(&mut self) {
        std::future::poll_fn(|cx| self.poll_queued(cx)).await;
    }

    fn poll_queued(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if let Stage::Waiting(waiting) = &mut self.stage {
            ready!(waiting.queueing.as_mut().poll(cx));
            let outcome = waiting.outcome.take().expect("it was queued once");
            self.stage = Stage::Queued(outcome);
        }
        Poll::Ready(())
    }

    /// Blocks the current thread until the append is durable. This needs no runtime.
    ///
    /// # Errors
    ///
    /// See [`AppendError`].
    pub fn wait(self) -> Result<Appended, AppendError> {
        self.writer.iter().for_each(Task::leave_runtime);
        block_on(self)
    }
}

impl Future for Appending {
    type Output = Result<Appended, AppendError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        ready!(self.poll_queued(cx));
        let outcome = match &mut self.stage {
            Stage::Queued(outcome) => match ready!(Pin::new(outcome).poll(cx)) {
                Ok(outcome) => outcome,
                Err(_) => Err(AppendError::Unknown(super::writer_panicked())),
            },
            Stage::Refused(error) => Err(error.take().unwrap_or(AppendError::Closed)),
            Stage::Waiting(_) => unreachable!("it is queued"),
        };
        Poll::Ready(outcome.map(|committed| Appended {
            position: committed.position,
            sequence: committed.sequence,
        }))
    }
}

impl fmt::Debug for Appending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.stage {
            Stage::Queued(_) => "Appending(queued)",
            Stage::Waiting(_) => "Appending(waiting for capacity)",
            Stage::Refused(_) => "Appending(refused)",
        })
    }
}
