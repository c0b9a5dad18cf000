//! Deletes the finished records of messaging at once, because they name entities and contain their
//! commands. Pending records are copied to the end of their journals.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_persistence::outbox::plumbing::is_same_opening;
use treewarden_persistence::{AppendError, Store};
use treewarden_runtime::Failure;

use super::{Messaging, RangeState, maintenance};
use crate::base::Ranges;

const CHECK_EVERY: Duration = Duration::from_millis(20);

impl Messaging {
    /// Deletes all records of a store's ranges that are finished now.
    ///
    /// Each queue is compacted by its dispatcher, the task that delivers its records. This function
    /// fails if the workers of `ranges` do not start and finish their compactions within `limit`.
    pub(crate) async fn purge(
        &self,
        store: &Store,
        ranges: Ranges,
        limit: Duration,
    ) -> Result<(), Failure> {
        let deadline = Instant::now() + limit;

        // The workers of a store start one after another, a moment after it was opened.
        let states = loop {
            // A range can still have the workers of an earlier opening of the same store.
            let is_own = |state: &Arc<RangeState>| is_same_opening(&state.store, store);
            let states: Vec<_> = self.served().filter(is_own).collect();
            if states.len() == ranges.iter().count() {
                break states;
            }
            pause(store, deadline, "the messaging of the range is not running").await?;
        };

        let mut requested = Vec::new();
        for state in states {
            // Idempotency keys stay until they expire. This deletes what an interrupted expiry left.
            state.key_index.purge().await?;
            // The records of recent calls contain replies. An early expiry can make a repeated call
            // fail, but never take effect twice.
            state.calls.expire_all().await?;
            // Old receipts name their receivers. The merge keeps only the names that are needed.
            let receipts = &state.receipts;
            if receipts.journal.first_sequence() <= receipts.journal.last_sequence() {
                receipts.catch_up().await?;
                maintenance::merge(receipts).await?;
            }

            // A running move could still write the command of a timer that was just cancelled.
            let _moves = state.disk_timers.moves.lock().await;
            for queue in state.queues() {
                // Otherwise the dispatcher could copy a record whose cancellation it has not read
                // yet.
                queue.catch_up().await?;
                let last = queue.journal.last_sequence();
                if queue.journal.first_sequence() <= last {
                    queue.with(|queue, _| queue.purge_to = queue.purge_to.max(last));
                    queue.wake();
                    requested.push((queue.journal.clone(), last));
                }
            }
        }

        // All compactions were requested before this wait, so they run concurrently.
        for (journal, last) in requested {
            while journal.first_sequence() <= last {
                let problem = format!("{journal:?} was not compacted in time");
                pause(store, deadline, &problem).await?;
            }
        }
        Ok(())
    }
}

/// Waits a moment, or fails with `problem` after the deadline.
async fn pause(store: &Store, deadline: Instant, problem: &str) -> Result<(), Failure> {
    if store.is_closed() {
        return Err(AppendError::Closed.into());
    }
    if Instant::now() >= deadline {
        return Err(Failure::msg(problem.to_owned()));
    }
    sleep(CHECK_EVERY).await;
    Ok(())
}
