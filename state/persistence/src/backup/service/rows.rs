//! [`FrozenRows`]: reads the journals of a store with rows as they were at one position.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use treewarden_base::sync::MutexExt;

use super::format::Value;
use super::frozen::{BLOCK_BYTES, Contents, Listed, Outline, PAGE, Piece, Want, read_piece};
use super::restoring::MARKER;
use crate::common::error::ReadError;
use crate::rows::head::Head;
use crate::rows::read::{RESPONSE_BYTES, ReadAhead, heads, missing};
use crate::rows::state::StoreState;
use crate::rows::totals::{Slot, Totals};
use crate::rows::{Entry, JournalRow, Select, Span, Table, remedy};
use crate::store::shared::Shared;

/// The assumed size of an event, because a head does not have the sizes.
const EVENT_BYTES: u64 = 1024;

/// Returns what stands for the segment of a position in a backup. It never falls as positions rise.
pub(super) fn age_class(position: u64) -> u32 {
    (position >> 6).try_into().unwrap_or(u32::MAX)
}

pub(super) struct FrozenRows {
    shared: Shared,
    table: Arc<Table>,
    pub(super) position: u64,
    totals: Option<Totals>,
    /// Whether the store has all ranges.
    is_divided: bool,
    listings: Mutex<BTreeMap<u16, Listing>>,
}

#[derive(Default)]
struct Listing {
    /// The start of the page at each offset.
    starts: BTreeMap<usize, PageStart>,
    /// The last page, from which the backup reads.
    page: Arc<HashMap<Arc<str>, Head>>,
}

#[derive(Clone, Copy, Default)]
struct PageStart {
    /// The journal number at which the page starts.
    first: u64,
    /// The weight of the journals before it.
    weight: u64,
}

/// The journals that were read for one page, which can be more than fit into it.
struct Candidates {
    page: Vec<(JournalRow, Head)>,
    /// The number and the weight of each journal, including those that a backup omits.
    weights: Vec<(u64, u64)>,
}

impl FrozenRows {
    pub(super) fn new(shared: &Shared, table: &Arc<Table>, is_divided: bool) -> Self {
        let (position, totals) = table.integrity.current();
        Self {
            shared: shared.clone(),
            table: table.clone(),
            position,
            totals,
            is_divided,
            listings: Mutex::default(),
        }
    }

    /// Returns the page of a range's journals at `offset`. No page may be skipped.
    ///
    /// The *cut* is the position at which the store was frozen. A *head* describes the entries of a
    /// journal at the cut. Its *weight* is a number whose sum the writer records for each range.
    pub(super) async fn list(&self, range: u16, offset: usize) -> Result<Vec<Listed>, String> {
        let start = self
            .page_start(range, offset)
            .ok_or("a page of journals was skipped")?;
        let Candidates {
            mut page,
            mut weights,
        } = self.read_candidates(range, start.first).await?;

        // The floor is the lowest position at which the store can still be read. The sweep of
        // obsolete rows raises it, and can pass the cut while the queries run, so this follows
        // them.
        if self.shared.floor() > self.position {
            return Err("the store has changed too much since the backup began".into());
        }
        // Every journal has an entry, unless rows are missing.
        if let Some((row, _)) = page.iter().find(|(_, head)| !head.has_entries) {
            let integrity = &self.table.integrity;
            let backend = &*self.table.backend;
            // `confirm` records the damage in the store, if the journal still needs the entry.
            drop(
                integrity
                    .confirm(backend, Span::events(row.number, 1, 1))
                    .await,
            );
            return Err(format!("{}; {}", missing(&row.name, 1), remedy(&row.name)));
        }

        // The weight adds up from page to page, so only the last page can reveal lost journals.
        page.truncate(PAGE);
        let next_first = page.get(PAGE - 1).map(|(row, _)| row.number + 1);
        weights.retain(|(number, _)| next_first.is_none_or(|first| *number < first));
        let weight = weights
            .iter()
            .fold(start.weight, |sum, (_, weight)| sum.wrapping_add(*weight));
        if next_first.is_none() {
            self.check_total(range, weight)?;
        }

        let mut listings = self.listings.locked();
        let listing = listings.entry(range).or_default();
        if let Some(first) = next_first {
            listing
                .starts
                .insert(offset + PAGE, PageStart { first, weight });
        }

        // `read` serves only the journals of the page that was listed last, from these heads.
        listing.page = Arc::new(
            page.iter()
                .map(|(row, head)| (row.name.clone(), *head))
                .collect(),
        );
        Ok(page.iter().map(|(row, head)| listed(row, head)).collect())
    }

    /// Returns where the page at `offset` starts, or `None` if the previous one was not listed.
    fn page_start(&self, range: u16, offset: usize) -> Option<PageStart> {
        let mut listings = self.listings.locked();
        let listing = listings.entry(range).or_default();
        let recorded = listing.starts.get(&offset).copied();
        recorded.or((offset == 0).then(PageStart::default))
    }

    /// Reads journals from the number `first` on, until they fill a page or the cut has no more.
    async fn read_candidates(&self, range: u16, mut first: u64) -> Result<Candidates, String> {
        let mut page = Vec::new();
        let mut weights = Vec::new();
        while page.len() < PAGE {
            // The minimum avoids many small queries when the page is nearly full and rows are
            // omitted. The caller truncates the page.
            let limit = (PAGE - page.len()).max(PAGE / 4);
            // A store that has only this range lists all its journals, with the empty prefix.
            let select = if self.is_divided {
                Select::Part {
                    first,
                    limit,
                    part: range,
                }
            } else {
                Select::Page {
                    first,
                    limit,
                    prefix: "".into(),
                }
            };
            let rows = heads(&*self.table.backend, select, self.position).await;
            let rows = rows.map_err(|error| format!("failed to list the journals: {error}"))?;

            // Journals are numbered in the order of their creation, so one that is newer than the
            // cut ends the search, as a short response does.
            let last = rows
                .get(limit - 1)
                .filter(|(row, _)| row.created < self.position);
            let next = last.map(|(row, _)| row.number + 1);

            // A journal that has lost its entries stays on the page, so that the caller reports it.
            let counted = rows.iter().filter(|(row, _)| self.has(row));
            weights.extend(counted.map(|(row, head)| (row.number, head.weight())));
            page.extend(
                rows.into_iter().filter(|(row, head)| {
                    (head.last > 0 || !head.has_entries) && self.includes(row)
                }),
            );

            let Some(next) = next else { break };
            first = next;
        }
        Ok(Candidates { page, weights })
    }

    /// Fails if the journals of a part weigh less than the writer has recorded. If the cut has no
    /// totals, the store has been verified since.
    fn check_total(&self, range: u16, weight: u64) -> Result<(), String> {
        let integrity = &self.table.integrity;
        if integrity
            .current()
            .1
            .is_some_and(|totals| totals.get(Slot::EarlierLoss) > 0)
        {
            return Err(integrity.found_loss(Slot::EarlierLoss));
        }
        let is_of_part =
            |slot| matches!(slot, Slot::Range(Some(it)) if it == range || !self.is_divided);
        let expected = self.totals.as_ref().map(|totals| {
            let sums = totals.iter().filter(|total| is_of_part(total.0));
            sums.fold(0_u64, |sum, total| sum.wrapping_add(total.1))
        });
        if expected.is_none_or(|expected| expected == weight) {
            Ok(())
        } else {
            Err(integrity.found_loss(Slot::Range(Some(range))))
        }
    }

    fn includes(&self, row: &JournalRow) -> bool {
        *row.name != *MARKER && !row.name.starts_with("$follower/") && self.has(row)
    }

    /// Returns whether a journal is in a range at the cut.
    fn has(&self, row: &JournalRow) -> bool {
        let placement = self.table.backend.options().placement;
        row.created < self.position
            && !row.is_erased_before(self.position)
            && placement(&row.name).is_some()
    }

    /// Reads what the backup lacks of the wanted journals, which must be on the page of `range`
    /// that was listed last.
    pub(super) async fn read(&self, range: u16, wants: &[Want]) -> Result<Piece, String> {
        let page = self
            .listings
            .locked()
            .entry(range)
            .or_default()
            .page
            .clone();

        // The spans are listed in the order of their reads, so one query serves many journals.
        let mut upcoming = Vec::new();
        for want in wants {
            let head = page
                .get(&*want.journal)
                .ok_or("a journal is not on the current page")?;
            let Outline { deleted, last, .. } = outline(head);
            upcoming.push(Span::events(
                head.number,
                want.skipped().max(deleted) + 1,
                last,
            ));
            // These are the spans of the state or of the snapshots.
            upcoming.extend(head.values());
        }

        let mut excerpt = Excerpt {
            frozen: self,
            page,
            ahead: ReadAhead::new(upcoming),
        };
        read_piece(&mut excerpt, wants).await
    }
}

fn outline(head: &Head) -> Outline {
    let (deleted, last) = match head.state() {
        None => (head.deleted(), head.last),
        // A journal that was migrated to a state still has its events.
        Some(state) => {
            let deleted = head.deleted().min(state.first - 1);
            (deleted, head.last_event.max(deleted))
        }
    };
    let bytes = (last - deleted).saturating_mul(EVENT_BYTES);
    Outline {
        number: head.number,
        deleted,
        last,
        is_state: head.state().is_some(),
        bytes,
    }
}

fn listed(row: &JournalRow, head: &Head) -> Listed {
    let Outline { deleted, last, .. } = outline(head);
    Listed {
        journal: row.name.to_string(),
        deleted,
        last,
        snapshots: head
            .values()
            .map(|span| (span.first, span.position.map_or(u32::MAX, age_class)))
            .collect(),
        oldest_segment: Some(age_class(row.created)),
    }
}

/// The journals of one request.
struct Excerpt<'a> {
    frozen: &'a FrozenRows,
    page: Arc<HashMap<Arc<str>, Head>>,
    ahead: ReadAhead,
}

impl Excerpt<'_> {
    async fn values(&mut self, span: Span, spent: usize) -> Result<Vec<Value>, ReadError> {
        let FrozenRows { shared, table, .. } = self.frozen;
        let bytes = BLOCK_BYTES
            .saturating_sub(spent)
            .clamp(RESPONSE_BYTES / 16, RESPONSE_BYTES);
        let entries = self
            .ahead
            .read(shared, &*table.backend, span, bytes)
            .await?;
        if entries.is_empty() {
            table.integrity.confirm(&*table.backend, span).await?;
        }
        let value = |entry: Entry| Value {
            name: entry.name.to_string(),
            version: entry.version,
            payload: Bytes::copy_from_slice(&entry.payload),
        };
        Ok(entries.into_iter().map(value).collect())
    }
}

impl Contents for Excerpt<'_> {
    async fn open(&mut self, journal: &str, _: usize) -> Result<Option<Outline>, ReadError> {
        Ok(self.page.get(journal).map(outline))
    }

    async fn events(&mut self, span: Span, spent: usize) -> Result<Vec<Value>, ReadError> {
        self.values(span, spent).await
    }

    async fn snapshots(
        &mut self,
        journal: &str,
        spent: usize,
    ) -> Result<Vec<(u64, Value)>, ReadError> {
        let mut values = Vec::new();
        for span in self.page[journal].values().collect::<Vec<_>>() {
            let value = self.values(span, spent).await?.pop();
            values.push((
                span.first,
                value.ok_or_else(|| missing(&journal.into(), span.first))?,
            ));
        }
        Ok(values)
    }
}
