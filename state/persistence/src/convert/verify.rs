//! Compares the journals of a log with their rows, byte for byte. It reads the log through its
//! index, so it shares no code with the copy.

use std::ops::Range;

use crate::abbreviated::Abbreviated;
use crate::common::error::ReadError;
use crate::convert::{ConvertError, Progress};
use crate::log::index::Journal;
use crate::log::index::pinned::Pinned;
use crate::log::prefetch::{Prefetch, Prefetched, Upcoming};
use crate::log::read::{Batch, Cursor, read_snapshot_with};
use crate::rows::head::Head;
use crate::rows::read::{PAGE, RESPONSE_BYTES, ReadAhead, heads};
use crate::rows::{END, EntryKind, JournalRow, RowBackend, Select, Span};
use crate::shortcuts;
use crate::storage::StorageError;
use crate::store::shared::Shared;

/// Compares all journals of the log, as they were when `pinned` was taken, with their rows. The
/// rows must have been copied exactly up to that position. `live` is used only to report progress.
///
/// A difference is a [`ConvertError::Rejected`].
pub(super) async fn verify(
    live: &Shared,
    pinned: &Pinned,
    backend: &dyn RowBackend,
    progress: &mut Progress,
) -> Result<(), ConvertError> {
    let total = live.index().len() as u64;
    let mut done = 0;
    // The number of the first journal of the next page, or `None` after the last page.
    let mut next = Some(0);

    while let Some(first) = next {
        let mut journals = Vec::new();
        next = pinned
            .page(first, &mut |number, journal| {
                journals.push((number, journal.clone()))
            })
            .await?;

        // Both sides leave out journals without data. The lists must then be equal, because they
        // are compared by index below.
        journals.retain(|(_, journal)| journal.last > 0);
        let rows = written(backend, first..next.unwrap_or(END)).await?;
        if !have_same_journals(&journals, &rows) {
            return Err(ConvertError::Rejected(
                "the rows have other journals than the log".into(),
            ));
        }

        let upcoming = upcoming_reads(&journals);
        let mut sides = Sides::new(pinned, &journals, backend, &rows);

        let mut covered = 0;
        for (at, (_, head)) in rows.iter().enumerate() {
            // A prefetch has a size limit, so it may cover only some journals of the page.
            if at == covered {
                let prefetch = Prefetch::new(&sides.log, &upcoming[at..], RESPONSE_BYTES).await?;
                covered += prefetch.covered;
                sides.prefetched = prefetch.run(&sides.log).await?;
            }

            let journal = &journals[at].1;
            if !sides.have_same_events(journal, head).await?
                || !sides.have_same_values(journal, head).await?
            {
                let name = Abbreviated(&journal.name);
                return Err(ConvertError::Rejected(format!(
                    "the rows of the journal {name:?} differ from the log"
                )));
            }

            done += 1;
            progress.report(live, "verifying", done, total);
        }
    }

    Ok(())
}

fn have_same_journals(journals: &[(u64, Journal)], rows: &[(JournalRow, Head)]) -> bool {
    let in_rows = rows.iter().map(|(row, _)| (row.number, &row.name));
    let in_log = journals
        .iter()
        .map(|(number, journal)| (*number, &journal.name));
    in_rows.eq(in_log)
}

/// Returns the reads for all live data of these journals.
fn upcoming_reads(journals: &[(u64, Journal)]) -> Vec<Upcoming> {
    journals
        .iter()
        .map(|(number, journal)| Upcoming {
            journal: *number,
            events: journal.deleted + 1..u64::MAX,
            snapshots: journal.snapshots,
        })
        .collect()
}

/// Returns the journals with these numbers that have data.
async fn written(
    backend: &dyn RowBackend,
    mut numbers: Range<u64>,
) -> Result<Vec<(JournalRow, Head)>, StorageError> {
    let mut journals = Vec::new();
    while !numbers.is_empty() {
        let limit = (numbers.end - numbers.start).min(shortcuts::sized(PAGE) as u64) as usize;
        let select = Select::Page {
            first: numbers.start,
            limit,
            prefix: "".into(),
        };
        // Below `END`, a journal without entries is a difference and not an error.
        let page = heads(backend, select, END - 1).await?;
        numbers.start = page.get(limit - 1).map_or(END, |(row, _)| row.number + 1);
        journals.extend(page.into_iter().filter(|(row, head)| {
            row.number < numbers.end && row.erased.is_none() && head.last > 0
        }));
    }
    Ok(journals)
}

/// Reads one page of journals from both the log and the rows.
struct Sides<'a> {
    log: Shared,
    prefetched: Prefetched,
    backend: &'a dyn RowBackend,
    rows: ReadAhead,
}

impl<'a> Sides<'a> {
    fn new(
        pinned: &Pinned,
        journals: &[(u64, Journal)],
        backend: &'a dyn RowBackend,
        rows: &[(JournalRow, Head)],
    ) -> Self {
        Self {
            log: Shared::of_log(pinned.excerpt(journals.iter().cloned()).into()),
            prefetched: Prefetched::default(),
            backend,
            rows: ReadAhead::new(rows.iter().flat_map(|(_, head)| {
                let events = Span::events(head.number, head.deleted() + 1, head.last_event);
                [events].into_iter().chain(head.values())
            })),
        }
    }

    /// Returns whether the rows have the journal's remaining events, and the same last and deleted
    /// sequence numbers. `head` is the summary of the journal's rows.
    async fn have_same_events(
        &mut self,
        journal: &Journal,
        head: &Head,
    ) -> Result<bool, ReadError> {
        // A run is a series of consecutive events in one segment. Its first events may be deleted.
        // Its `end` is exclusive, whereas a span includes its `last`.
        for run in &journal.runs {
            let mut span =
                Span::events(head.number, run.first.max(journal.deleted + 1), run.end - 1);
            while span.first <= span.last {
                let rows = self
                    .rows
                    .read(&self.log, self.backend, span, RESPONSE_BYTES)
                    .await?;

                // A cursor reads whole entries, so it can return more events than there are rows.
                let mut cursor = Cursor::new(head.number, span.first).with(&self.prefetched);
                let mut events = Batch::default();
                cursor
                    .read(&self.log, &mut events, usize::MAX, rows.len())
                    .await?;
                span.first += rows.len() as u64;
                events.truncate_at(span.first);

                // An empty response means that rows are missing, and the loop would not advance.
                if rows.is_empty()
                    || !events
                        .events()
                        .eq(rows.iter().map(|row| (row.sequence, row.record(&self.log))))
                {
                    return Ok(false);
                }
            }
        }

        Ok((journal.last, journal.deleted) == (head.last, head.deleted()))
    }

    async fn have_same_values(
        &mut self,
        journal: &Journal,
        head: &Head,
    ) -> Result<bool, ReadError> {
        let located: Vec<_> = journal.snapshots.into_iter().flatten().collect();
        let spans: Vec<_> = head.values().collect();
        for (located, span) in located.iter().zip(&spans) {
            let (kind, version, payload) =
                read_snapshot_with(&self.log, &self.prefetched, *located).await?;
            let row = self
                .rows
                .read(&self.log, self.backend, *span, RESPONSE_BYTES)
                .await?
                .pop();
            let record = row.as_ref().map(|row| row.record(&self.log));
            if (located.sequence, located.is_state) != (span.first, span.kind == EntryKind::State)
                || record.is_none_or(|record| {
                    (record.kind, record.version, record.payload) != (kind, version, &payload)
                })
            {
                return Ok(false);
            }
        }
        Ok(located.len() == spans.len())
    }
}
