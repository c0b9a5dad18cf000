//! Compaction of a store, as a background task beside its writer.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use tokio::sync::{oneshot, watch};
use treewarden_base::backoff::grown;
use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::Store;
use super::queue::{Queue, Request};
use super::shared::Shared;
use crate::common::error::AppendError;
use crate::common::transaction::Submit;
use crate::common::transaction::{Outcome, Transaction};
use crate::log::tidy::{Stopped, tidy};
use crate::pool::{Alarm, Lane, Task};
use crate::rows::sweep;

/// The first pause before a failed compaction is retried.
const RETRY_MIN: Duration = Duration::from_secs(1);
/// The longest pause before a failed compaction is retried.
const RETRY_MAX: Duration = Duration::from_secs(60);

impl Store {
    /// Returns the error of the last compaction, if it has failed. The store frees no disk space
    /// until a retry succeeds.
    #[must_use]
    pub fn compaction_error(&self) -> Option<String> {
        self.inner.shared.compaction_error.locked().clone()
    }

    /// Returns the health problem for a [compaction error](Self::compaction_error).
    #[cfg(feature = "actors")]
    #[doc(hidden)]
    pub fn compaction_problem(component: &str, error: &str) -> treewarden_runtime::HealthProblem {
        let reason = "compaction fails, so the store frees no space";
        treewarden_runtime::HealthProblem::degraded(component, reason).with_detail(error)
    }
}

/// Starts the task. It compacts now and after each notification, and stops with the sender.
pub(super) fn start(shared: Shared, queue: Arc<Queue>) -> watch::Sender<()> {
    let (notify, mut notified) = watch::channel(());
    notified.mark_changed();
    Task::spawn(Lane::Background, async move {
        let mut queue = Queued(queue);
        let mut failures = 0;
        while until_due(&mut notified, failures).await {
            let _compacting = shared.compacting.lock().await;
            // Boxed, so that the task is small while it waits.
            Box::pin(tidy_up(&shared, &mut queue)).await;
            failures = match *shared.compaction_error.locked() {
                Some(_) => failures + 1,
                None => 0,
            };
        }
    });
    notify
}

/// Waits for a notification or a retry. Returns `false` if the store has closed.
pub(super) async fn until_due(notified: &mut watch::Receiver<()>, failures: u32) -> bool {
    let retry_at = (failures > 0).then(|| env::now() + grown(RETRY_MIN, RETRY_MAX, 2.0, failures));
    let mut changed = pin!(notified.changed());
    let mut alarm = Alarm::default();
    poll_fn(|cx| match changed.as_mut().poll(cx) {
        Poll::Ready(changed) => Poll::Ready(changed.is_ok()),
        Poll::Pending => alarm.poll(cx, retry_at).map(|()| true),
    })
    .await
}

/// Compacts the log, or deletes the obsolete rows of a store that has rows. A failure is recorded
/// and does not stop the store. Only the first of consecutive failures is logged.
pub(super) async fn tidy_up(shared: &Shared, submit: &mut impl Submit) {
    let had_failed = shared.compaction_error.locked().is_some();
    let tidied = match &shared.rows {
        Some(table) => sweep::tidy(shared, table, submit)
            .await
            .map_err(Stopped::Append),
        None => tidy(shared, submit).await,
    };

    let error = match tidied {
        // A *hold* keeps old log files for a reader. A reader's hold and a closed store are normal,
        // and must not degrade the health.
        Ok(()) | Err(Stopped::Held | Stopped::Append(AppendError::Closed)) => None,
        Err(Stopped::Append(error)) => {
            if !had_failed {
                tracing::warn!(%error, "failed to compact the log; it will be retried");
            }
            Some(error.to_string())
        }
        // The journal has live data in the old file that this compaction has not copied.
        Err(Stopped::Needed(journal)) => {
            if !had_failed {
                tracing::warn!(%journal, "compaction is postponed, because a journal still needs the old log files");
            }
            Some(format!(
                "the journal {journal:?} still needs an old log file"
            ))
        }
        Err(Stopped::Read(error)) => {
            if !had_failed {
                tracing::error!(%error, "failed to compact the log, because live data in an old file cannot be read");
            }
            Some(error.to_string())
        }
    };

    // While an error is recorded, the background task retries without a notification.
    *shared.compaction_error.locked() = error;
}

/// Submits through the queue, like any other append.
pub(super) struct Queued(pub(super) Arc<Queue>);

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

#[cfg(all(test, feature = "actors"))]
mod tests {
    use treewarden_runtime::System;
    use treewarden_test_support::until;

    use crate::storage::{FileName, SimulatedDisk};
    use crate::{Expected, NewEvent, Store};

    /// Returns a store whose compaction fails, because the returned file is damaged.
    async fn degraded_store() -> (Store, System, SimulatedDisk, FileName) {
        let disk = SimulatedDisk::seeded(1).file_length(64 << 10);
        let system = System::new("test");
        let store = Store::open(disk.storage()).await.unwrap();
        store.register_metrics(&system, "shop");
        let put = async |journal: &str| {
            let state = NewEvent::new("state", 1, &[7; 30_000]);
            store
                .journal(journal)
                .put(Expected::Any, state)
                .await
                .unwrap();
        };
        put("live").await;
        let mut files = disk.contents().into_iter();
        let (file, _) = files
            .find(|(_, bytes)| bytes.get(20_000) == Some(&7))
            .unwrap();
        disk.flip(&file, 20_000, 1);
        for _ in 0..12 {
            put("replaced").await;
        }
        until("health is degraded", || !system.health().read().is_empty()).await;
        assert_eq!(system.health().read()[0].component, "store/shop");
        (store, system, disk, file)
    }

    #[tokio::test]
    async fn converted_log_reports_no_failed_compaction() {
        let (store, ..) = degraded_store().await;
        store.stop_writing();
        until("the error is gone", || store.compaction_error().is_none()).await;
    }

    #[tokio::test]
    async fn failed_compaction_degrades_health_until_a_retry_succeeds() {
        let (_store, system, disk, file) = degraded_store().await;
        disk.flip(&file, 20_000, 1);
        until("health has recovered", || system.health().read().is_empty()).await;
        assert!(disk.contents().iter().all(|(name, _)| *name != file));
    }
}
