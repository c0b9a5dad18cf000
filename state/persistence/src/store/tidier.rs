//! Compaction of a store, as a background task beside its writer.

use std::sync::Arc;

use tokio::sync::{oneshot, watch};

use super::queue::{Queue, Request};
use crate::log::tidy::{Stopped, Submit, tidy};
use crate::log::{AppendError, Outcome, Shared, Transaction};
use crate::pool::{Lane, Task};

/// Starts the task. It compacts now and after each notification, and stops with the sender.
pub(super) fn start(shared: Arc<Shared>, queue: Arc<Queue>) -> watch::Sender<()> {
    let (notify, mut notified) = watch::channel(());
    notified.mark_changed();
    Task::spawn(Lane::Background, async move {
        let mut queue = Queued(queue);
        while notified.changed().await.is_ok() {
            let _compacting = shared.compacting.lock().await;
            // Boxed, so that the task is small while it waits.
            Box::pin(tidy_up(&shared, &mut queue)).await;
        }
    });
    notify
}

/// Frees what can be freed. What stops it is no reason to stop anything else.
pub(super) async fn tidy_up(shared: &Shared, submit: &mut impl Submit) {
    match tidy(shared, submit).await {
        // A disk that is full may be full of old segments, but freeing them needs some room as well.
        Ok(()) | Err(Stopped::Held | Stopped::Append(AppendError::Closed)) => {}
        Err(Stopped::Append(error)) => {
            tracing::warn!(%error, "failed to compact the log; it will be retried");
        }
        Err(Stopped::Needed(journal)) => {
            tracing::warn!(%journal, "compaction is postponed, because a journal still needs the old log files");
        }
        Err(Stopped::Read(error)) => {
            tracing::error!(%error, "failed to compact the log, because live data in an old file cannot be read");
        }
    }
}

/// Submits through the queue, like any other append.
struct Queued(Arc<Queue>);

impl Submit for Queued {
    async fn submit(&mut self, transaction: Transaction) -> Outcome {
        let weight = self.0.weight(&transaction);
        if !self.0.reserve(weight).await {
            return Err(AppendError::Closed);
        }
        let (answer, outcome) = oneshot::channel();
        self.0.push(Request {
            transaction,
            weight,
            answer,
        });
        outcome.await.unwrap_or(Err(AppendError::Closed))
    }
}
