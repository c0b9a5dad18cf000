//! The scrubber of a store with rows, and what it reports.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::env;

use super::Store;
use super::queue::Queue;
use super::shared::Shared;
use super::tidier::Queued;
use crate::common::error::AppendError;
use crate::common::files::MARKER;
use crate::common::pacer::Pacer;
use crate::common::transaction::Submit;
use crate::common::transaction::Transaction;
use crate::log::scrub::EVERY;
use crate::pool::{self, AbortOnDrop, Lane, Task};
use crate::rows::Table;
use crate::rows::integrity::Purpose;
use crate::storage::StorageErrorKind::{Failed, Fenced, InUse, NotFound};
use crate::storage::{FileName, StorageError};

/// The first pass is delayed by the time that scrubbing this many bytes takes, up to a limit.
const HEAD_START_BYTES: u64 = 32 << 20;
const HEAD_START_MAX: Duration = Duration::from_secs(30);
/// The pause before a failed pass is retried, and between two checks of the known damage.
const RETRY: Duration = Duration::from_secs(10);
/// The pause between two passes after damage was found.
const EVERY_WITH_DAMAGE: Duration = Duration::from_secs(600);
/// A failure is reported after this many passes, because an outage has its own report.
const FAILURES_MIN: u32 = 3;

/// Scrubs the rows in the background until the result is dropped.
pub(super) fn start(shared: Shared, queue: Arc<Queue>, mut pacer: Pacer) -> AbortOnDrop {
    AbortOnDrop(Task::spawn(Lane::Background, async move {
        let Some(table) = &shared.rows else { return };
        pool::sleep(pacer.time_for(HEAD_START_BYTES).min(HEAD_START_MAX)).await;
        let mut failures = 0;
        loop {
            pacer.stagger().await;
            // Boxed, so that the task is small between passes.
            match Box::pin(pass(&shared, &queue, Purpose::Scrub(&mut pacer))).await {
                Ok(()) => {
                    failures = 0;
                    until_next_pass(table).await;
                }
                Err(error) if error.kind == Fenced => return,
                Err(error) => {
                    failures += u32::from(error.kind != InUse);
                    if failures >= FAILURES_MIN {
                        crate::log_limited!(error, %error, "failed to verify the rows of a store");
                        let findings = &table.integrity.findings;
                        findings.send_modify(|findings| findings.error = Some(error.to_string()));
                    }
                    pool::sleep((RETRY * failures.max(1)).min(EVERY_WITH_DAMAGE)).await;
                }
            }
        }
    }))
}

async fn until_next_pass(table: &Table) {
    let mut findings = table.integrity.findings.subscribe();
    let ended = env::now();
    pool::race(
        findings.wait_for(|findings| findings.has_damage()),
        pool::sleep(EVERY),
    )
    .await;
    let due = (env::now() + EVERY_WITH_DAMAGE).min(ended + EVERY);
    while env::now() < due {
        // The next pass reports a lasting error.
        let _ = Box::pin(table.integrity.recheck(&*table.backend)).await;
        pool::sleep(RETRY).await;
    }
}

/// Verifies all rows of the store, and saves its totals if the pass has changed them.
async fn pass(
    shared: &Shared,
    queue: &Arc<Queue>,
    purpose: Purpose<'_>,
) -> Result<(), StorageError> {
    let Some(table) = &shared.rows else {
        return Ok(());
    };
    let is_accepted = matches!(purpose, Purpose::AcceptLoss);
    let is_for_totals = matches!(purpose, Purpose::Totals);
    let had_totals = table.integrity.current().1.is_some();
    if had_totals && is_for_totals {
        return Ok(());
    }

    table.pass(purpose).await?;
    if is_accepted || !had_totals {
        // An empty transaction makes the writer commit a header with the new totals.
        let saved = Queued(queue.clone())
            .submit(Transaction::Several(Vec::new()))
            .await;
        let failed =
            |error: AppendError| StorageError::new(Failed, format!("save the totals: {error}"));
        saved.map_err(failed)?;
    }

    check_marker(shared).await
}

/// Fails if the store's marker is missing. It is a file, so the totals do not cover it.
async fn check_marker(shared: &Shared) -> Result<(), StorageError> {
    let marker = FileName::new(MARKER).expect("a valid name");
    match shared.reader.read_at(&marker, 0, &mut [0]).await {
        Err(error) if error.kind == NotFound => {
            let attempt = "find the store's row in the table file, which is missing; take a backup \
                           before the app stops, and restore it";
            Err(StorageError::new(Failed, attempt))
        }
        read => read.map(drop),
    }
}

/// Not part of the public API. The methods have no effect on a store with a log.
#[doc(hidden)]
impl Store {
    pub(crate) async fn scrub_rows(&self, purpose: Purpose<'_>) -> Result<(), StorageError> {
        Box::pin(pass(&self.inner.shared, &self.inner.queue, purpose)).await
    }

    /// Verifies all rows now, and returns the description of their damage.
    pub async fn check_rows(&self) -> Result<Option<String>, StorageError> {
        self.scrub_rows(Purpose::Check).await?;
        Ok(self.row_damage())
    }

    /// If a loss has been reported, continues without all rows that are missing from the totals, so
    /// that backups succeed again. Returns the description of the damage that remains.
    pub async fn accept_loss(&self) -> Result<Option<String>, StorageError> {
        if self
            .rows()
            .is_some_and(|rows| rows.integrity.findings.borrow().has_loss())
        {
            self.scrub_rows(Purpose::AcceptLoss).await?;
        }
        Ok(self.row_damage())
    }

    /// Describes the known damage in the rows, or why they cannot be verified.
    #[must_use]
    pub fn row_damage(&self) -> Option<String> {
        let findings = self.rows()?.integrity.findings.borrow();
        findings.summary().or_else(|| findings.error.clone())
    }

    /// Waits until journals are known to have unreadable rows, and returns their names.
    pub async fn damaged_journals(&self) -> Vec<Arc<str>> {
        let Some(table) = self.rows() else {
            return std::future::pending().await;
        };
        let mut findings = table.integrity.findings.subscribe();
        let found = findings
            .wait_for(|findings| findings.journals().next().is_some())
            .await;
        found
            .map(|findings| findings.journals().collect())
            .unwrap_or_default()
    }

    /// Returns the health problem for the [damage in the rows](Self::row_damage) of some stores.
    #[cfg(feature = "actors")]
    pub fn row_problem(
        component: &str,
        stores: &[Self],
    ) -> Option<treewarden_runtime::HealthProblem> {
        let detail = stores.iter().find_map(Self::row_damage)?;
        let mut ranges = std::collections::BTreeSet::new();
        for table in stores.iter().filter_map(Self::rows) {
            ranges.extend(table.integrity.findings.borrow().ranges());
        }
        let place = crate::rows::findings::of_ranges(ranges.into_iter());
        let reason = format!("rows{place} are missing or unreadable in the database");
        Some(treewarden_runtime::HealthProblem::degraded(component, reason).with_detail(detail))
    }
}
