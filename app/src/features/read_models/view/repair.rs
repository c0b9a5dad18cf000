//! Compares each index with all rows of its view, and repairs the differences.
//!
//! A function has no identity that could be stored, and the [sample](super::checks) misses a change
//! that affects few rows. Any earlier owner of a store may have run another release. So a pass
//! follows each opening of a store that already has the indexes.
//!
//! The pass reads without a lock, so that it does not delay the projection. A difference can then
//! be a write in progress, and is checked again under the lock before it is repaired.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::{StreamExt, TryStreamExt};
use tokio::time::sleep;
use treewarden_runtime::Failure;

use super::table::Table;
use crate::base::Range;
use crate::protocol::{Definition, RowData, Span, entries, is_outage};

/// The pass leaves the first seconds of an owner to the callers that have waited for it.
const START_AFTER: Duration = Duration::from_secs(5);
/// The pause for each row or entry, which limits a view to 2,000 per second in each process.
const PAUSE_PER_ITEM: Duration = Duration::from_micros(500);
const RETRY_AFTER: Duration = Duration::from_secs(10);
/// The number of rows or entries in one step.
const PAGE: usize = 128;

/// A part of the view that the pass reads in pages.
#[derive(Clone, Copy)]
enum Part<'a> {
    /// Its rows may lack entries.
    Rows(Range),
    /// Its entries may be outdated.
    Index(&'a Definition),
}

/// The result of checking one page.
#[derive(Default)]
struct Checked {
    items: usize,
    /// The last item of a full page.
    next: Option<String>,
    missing: Vec<(RowData, BTreeSet<String>)>,
    outdated: Vec<String>,
}

impl Checked {
    fn differences(&self) -> usize {
        self.missing.len() + self.outdated.len()
    }
}

impl Table {
    /// Runs one pass, once the projection has found stored indexes.
    pub(super) fn repair_indexes(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.has_inherited_indexes.notified().await;
            sleep(START_AFTER).await;

            let rows = self.journals.ranges.iter().map(Part::Rows);
            let parts: Vec<_> = rows.chain(self.indexes.iter().map(Part::Index)).collect();
            let mut repaired = 0;
            for part in parts {
                repaired += self.repair_part(part).await;
            }
            if repaired > 0 {
                tracing::info!(
                    target: "treewarden::app",
                    view = self.name(), repaired, "repaired an index, because its function has changed"
                );
            }
        })
    }

    /// Returns the number of differences that it has repaired.
    async fn repair_part(&self, part: Part<'_>) -> usize {
        let mut after = None;
        let mut repaired = 0;
        loop {
            let page = match self.repair_page(part, after.as_deref()).await {
                Ok(page) => page,
                // The projection and the store report their own problems.
                Err(error) => {
                    tracing::debug!(target: "treewarden::app", view = self.name(), %error, "failed to check an index; retrying");
                    sleep(RETRY_AFTER).await;
                    continue;
                }
            };
            repaired += page.differences();
            after = page.next;
            if after.is_none() {
                return repaired;
            }
        }
    }

    async fn repair_page(&self, part: Part<'_>, after: Option<&str>) -> Result<Checked, Failure> {
        let page = self.check(part, after).await?;
        if page.differences() == 0 {
            // The stores of a process take turns to pause, so they share one rate.
            let _turn = self.pacing.lock().await;
            sleep(PAUSE_PER_ITEM * (page.items as u32 + 1)).await;
            return Ok(page);
        }

        // Queries are missing rows, so there is no pause. The empty commit waits for a write that a
        // cancelled batch has left in the store's queue.
        let _writing = self.writing.lock().await;
        self.transaction().commit().await?;
        let page = self.check(part, after).await?;
        self.journals.repair(&page.missing, &page.outdated).await?;
        self.find_aside().await;
        Ok(page)
    }

    async fn check(&self, part: Part<'_>, after: Option<&str>) -> Result<Checked, Failure> {
        let generation = self.indexed_generation();
        let generation = generation.ok_or_else(|| Failure::msg("an index is being built"))?;
        match part {
            Part::Rows(range) => self.check_rows(generation, range, after).await,
            Part::Index(index) => self.check_entries(generation, index, after).await,
        }
    }

    async fn check_rows(
        &self,
        generation: u64,
        range: Range,
        after: Option<&str>,
    ) -> Result<Checked, Failure> {
        let ids = self
            .journals
            .ids_in(range, after.map(Into::into), PAGE)
            .await?;
        let mut page = Checked {
            items: ids.len(),
            next: ids.get(PAGE - 1).map(|id| id.slot.clone()),
            ..Checked::default()
        };

        // An unreadable row fails the queries and events that need it, and not this pass.
        let mut expected = BTreeMap::new();
        let mut rows = Vec::new();
        let mut reads = pin!(self.journals.read_rows(generation, ids));
        while let Some(read) = reads.next().await {
            let row = match read {
                Ok(Some(row)) => row,
                Err(error) if is_outage(&error) => return Err(error),
                Ok(None) | Err(_) => continue,
            };
            for entry in entries(&self.indexes, Some(&row)).unwrap_or_default() {
                expected.insert(entry, rows.len());
            }
            rows.push((row, BTreeSet::new()));
        }

        let names: Vec<_> = expected.keys().cloned().collect();
        for entry in self.journals.missing_entries(&names).await? {
            rows[expected[&entry]].1.insert(entry);
        }
        rows.retain(|(_, missing)| !missing.is_empty());
        page.missing = rows;
        Ok(page)
    }

    async fn check_entries(
        &self,
        generation: u64,
        index: &Definition,
        after: Option<&str>,
    ) -> Result<Checked, Failure> {
        let span = Span::starting_at(&index.name, after.unwrap_or_default(), PAGE);
        let (places, ids): (Vec<_>, Vec<_>) =
            self.journals.entries(&span).await?.into_iter().unzip();
        let mut page = Checked {
            items: places.len(),
            next: places.get(PAGE - 1).cloned(),
            ..Checked::default()
        };

        // A query filters the outdated entries that stay beside an unreadable row.
        let rows: Vec<_> = match self.journals.read_rows(generation, ids).try_collect().await {
            Ok(rows) => rows,
            Err(error) if is_outage(&error) => return Err(error),
            Err(_) => return Ok(page),
        };
        for (place, row) in places.into_iter().zip(rows) {
            let is_outdated = match row {
                Some(row) => {
                    let current = index.places(&row, |_| true);
                    current.is_ok_and(|current| !current.contains(&place))
                }
                None => true,
            };
            if is_outdated {
                page.outdated.push(format!("{}/{place}", index.name));
            }
        }
        Ok(page)
    }
}
