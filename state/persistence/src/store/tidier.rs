//! The thread that frees the space of old segments, beside the writer.

use std::io;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use tokio::sync::oneshot;

use super::appending::block_on;
use super::queue::{Queue, Request};
use crate::log::tidy::{Stopped, tidy};
use crate::log::{AppendError, Outcome, Shared, Transaction};

/// Starts the thread. It looks for something to do whenever it is told, and ends with its sender.
pub(super) fn start(shared: Arc<Shared>, queue: Arc<Queue>) -> io::Result<SyncSender<()>> {
    let (tell, told) = sync_channel(1);
    let thread = thread::Builder::new().name("store-tidier".into());
    thread.spawn(move || {
        while told.recv().is_ok() {
            tidy_up(&shared, &mut |transaction| submit(&queue, transaction));
        }
    })?;
    Ok(tell)
}

/// Frees what can be freed. What stops it is no reason to stop anything else.
pub(super) fn tidy_up(shared: &Shared, submit: &mut dyn FnMut(Transaction) -> Outcome) {
    match tidy(shared, submit) {
        // A disk that is full may be full of old segments, but freeing them needs some room as well.
        Ok(()) | Err(Stopped::Append(AppendError::Closed)) => {}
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

fn submit(queue: &Queue, transaction: Transaction) -> Outcome {
    let weight = queue.weight(&transaction);
    if !block_on(queue.reserve(weight)) {
        return Err(AppendError::Closed);
    }
    let (answer, outcome) = oneshot::channel();
    queue.push(Request {
        transaction,
        weight,
        answer,
    });
    block_on(outcome).unwrap_or(Err(AppendError::Closed))
}
