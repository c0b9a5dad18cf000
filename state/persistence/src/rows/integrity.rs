//! [`Integrity`]: compares the rows of a store with its [`Totals`] and checksums, beside the writer.
//!
//! A pass holds no segment, so it never delays a sweep or a purge. It reads each page of journals
//! at the position that is current then, and subtracts their weights from a copy of the totals. The
//! writer adds to that copy what it writes to the journals that the pass has not reached. Whatever
//! is left at the end has been lost.
//!
//! Release 0.1.3 and conversions write no totals. The first pass computes them, after it has
//! compared the rows with the number of journals and the sizes of the segments in the header.

use std::ops::Range;
use std::sync::Mutex;

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;

use super::findings::{Findings, Unreadable, describe_loss};
use super::head::Head;
use super::header::Header;
use super::read::{RESPONSE_BYTES, ReadAhead, heads};
use super::totals::{Change, Slot, Totals};
use super::{END, Entry, JournalRow, Query, Request, RowBackend, Select, Span};
use crate::common::pacer::Pacer;
use crate::pool;
use crate::shortcuts;
use crate::storage::{StorageError, StorageErrorKind};

/// The number of journals in one step of a pass.
const PAGE: usize = 128;
/// What the lookup of a journal counts against the rate, in bytes.
const JOURNAL_COST: u64 = 8 << 10;
/// What the lookup of an entry counts against the rate, in bytes.
const ENTRY_COST: u64 = 256;

/// Why a pass runs.
pub(crate) enum Purpose<'a> {
    /// It runs at this rate, unless another pass is waiting.
    Scrub(&'a mut Pacer),
    Check,
    /// It runs only if the store has no totals.
    #[cfg_attr(not(feature = "service-backup"), allow(dead_code))]
    Totals,
    /// The totals become those of the rows that exist.
    AcceptLoss,
}

pub(crate) struct Integrity {
    state: Mutex<State>,
    pub(crate) findings: watch::Sender<Findings>,
    /// The key of the rows, and the positions and the least size of each segment at the opening.
    key: u64,
    segments: Vec<(Range<u64>, u64)>,
    running: tokio::sync::Mutex<()>,
    waiting: watch::Sender<usize>,
}

/// The store as of its last commit.
#[derive(Default)]
struct State {
    totals: Totals,
    /// Otherwise, the weights count only the changes since the opening.
    has_totals: bool,
    floor: u64,
    position: u64,
    next_journal: u64,
    /// The numbers of the journals that the running pass has not reached.
    unread: Range<u64>,
    /// What the pass has not found yet.
    rest: Totals,
}

/// Counts a pass that waits for its turn.
struct Waiting<'a>(&'a watch::Sender<usize>);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.send_modify(|count| *count -= 1);
    }
}

impl Integrity {
    pub(super) fn new(header: &Header) -> Self {
        let mut counted = Totals::default();
        counted.add(Slot::Journals, header.journals);
        let ends = header.segments.iter().skip(1).map(|segment| segment.first);
        let segments = header.segments.iter().zip(ends.chain([header.position]));
        let segments = segments.filter(|(segment, _)| segment.bytes > 0);
        let integrity = Self {
            state: Mutex::new(State {
                has_totals: header.totals.is_some(),
                totals: header.totals.clone().unwrap_or(counted),
                ..State::default()
            }),
            findings: watch::Sender::default(),
            key: header.key,
            segments: segments
                .map(|(segment, end)| (segment.first..end, segment.bytes))
                .collect(),
            running: Default::default(),
            waiting: Default::default(),
        };
        integrity.committed(header, &[]);
        integrity
    }

    pub(super) fn journals(&self) -> u64 {
        self.state.locked().totals.journals()
    }

    /// Returns the position after the last commit, and the totals there.
    pub(crate) fn current(&self) -> (u64, Option<Totals>) {
        let state = self.state.locked();
        (
            state.position,
            state.has_totals.then(|| state.totals.clone()),
        )
    }

    /// Completes the header of a commit with these changes.
    pub(super) fn describe(&self, header: &mut Header, changes: &[Change]) {
        let state = self.state.locked();
        let mut totals = header.totals.take().unwrap_or_default();
        totals.reset_to(&state.totals);
        changes.iter().for_each(|change| totals.apply(change));
        header.journals = totals.journals();
        header.totals = state.has_totals.then_some(totals);
    }

    /// Records a durable commit. It must precede the sweep that the commit allows.
    pub(super) fn committed(&self, header: &Header, changes: &[Change]) {
        let state = &mut *self.state.locked();
        for change in changes {
            state.totals.apply(change);
            if state.unread.contains(&change.journal) {
                state.rest.apply(change);
            }
        }
        state.floor = header.segments.first().map_or(0, |segment| segment.first);
        state.position = header.position;
        state.next_journal = header.next_journal;
    }

    pub(super) fn found(&self, found: Unreadable) {
        let text = found.describe();
        let mut is_new = false;
        self.findings
            .send_modify(|findings| is_new = findings.add(found));
        if is_new {
            tracing::error!("a row of the store is unreadable: {text}");
        }
    }

    /// Records that a range differs from its total, and returns the description.
    #[cfg(feature = "service-backup")]
    pub(crate) fn found_loss(&self, slot: Slot) -> String {
        let text = describe_loss([slot].into_iter());
        if self
            .findings
            .send_if_modified(|findings| findings.lost.insert(slot))
        {
            tracing::error!("{text}");
        }
        text
    }

    /// Reads all rows that the store needs, and returns their size. `visit` gets each journal.
    ///
    /// Lost and unreadable rows are recorded in `findings`, and are not errors. A pass that is
    /// skipped returns 0.
    pub(crate) async fn pass(
        &self,
        backend: &dyn RowBackend,
        mut purpose: Purpose<'_>,
        visit: &(dyn Fn(&str) + Sync),
    ) -> Result<u64, StorageError> {
        // Only one pass runs at a time. A running scrub ignores its rate limit while `waiting`
        // counts another pass.
        self.waiting.send_modify(|count| *count += 1);
        let waiting = Waiting(&self.waiting);
        let _running = self.running.lock().await;
        drop(waiting);

        let has_totals = self.state.locked().has_totals;
        if has_totals && matches!(purpose, Purpose::Totals) {
            return Ok(0);
        }
        // Without totals, this pass adopts those of the rows. It must first look for a loss in
        // another way, or the loss would go unnoticed.
        let lacks_entries = !has_totals && self.lacks_recent_entries(backend).await?;
        // The query for the sizes does not check the claim. This read does, so it fails if another
        // owner has taken over and may have swept those entries.
        Header::read(backend).await?;
        {
            // Journals that are created from here on are in neither `unread` nor `rest`.
            let state = &mut *self.state.locked();
            state.unread = 0..state.next_journal;
            state.rest = state.totals.clone();
        }

        // Each page is subtracted from `rest`, so the remainder shows what the rows lack.
        let mut bytes = 0;
        while let Some(page) = self.next_page(backend).await? {
            page.iter().for_each(|(row, _)| visit(&row.name));
            self.pace(&mut purpose, JOURNAL_COST * page.len() as u64)
                .await;
            bytes += self.read_entries(backend, &page, &mut purpose).await?;
        }

        let lost = self.finish(matches!(purpose, Purpose::AcceptLoss), lacks_entries);
        if !lost.is_empty() {
            tracing::error!("{}", describe_loss(lost.iter().copied()));
        }
        self.findings.send_modify(|findings| {
            findings.lost = lost.into_iter().collect();
            findings.error = None;
        });
        // Earlier findings may have been repaired or deleted since.
        for journal in self.recheck(backend).await? {
            // The pass may have stopped at that finding, without reading the entries after it.
            if let Some(current) = current_head(backend, journal).await? {
                bytes += self.read_entries(backend, &[current], &mut purpose).await?;
            }
        }
        Ok(bytes)
    }

    /// Returns the totals that a pass has not found in the rows, unless it adopts those of the rows.
    fn finish(&self, is_accepted: bool, lacks_entries: bool) -> Vec<Slot> {
        let mut state = self.state.locked();
        let rest = std::mem::take(&mut state.rest);
        let mut lost: Vec<_> = rest
            .iter()
            .map(|total| total.0)
            .filter(|slot| *slot != Slot::Journals)
            .collect();
        if is_accepted || !state.has_totals {
            rest.iter()
                .for_each(|(slot, sum)| state.totals.add(slot, sum.wrapping_neg()));
            state.has_totals = true;
            lost = Vec::new();
            if !is_accepted && (lacks_entries || rest.journals() > 0) {
                state.totals.add(Slot::EarlierLoss, 1);
                lost.push(Slot::EarlierLoss);
            }
        }
        lost
    }

    async fn pace(&self, purpose: &mut Purpose<'_>, cost: u64) {
        if let Purpose::Scrub(pacer) = purpose
            && *self.waiting.borrow() == 0
        {
            pacer.count(cost);
            let mut waiting = self.waiting.subscribe();
            pool::race(pacer.pause(), waiting.wait_for(|count| *count > 0)).await;
        }
    }

    /// No sweep deletes an entry of a retained segment.
    async fn lacks_recent_entries(&self, backend: &dyn RowBackend) -> Result<bool, StorageError> {
        for (positions, bytes) in &self.segments {
            let found = backend
                .read(Query(Request::Size(self.key, positions.clone())))
                .await?;
            if found.size < *bytes && self.state.locked().floor <= positions.start {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the next journals that are not erased, and subtracts them from the rest. Returns
    /// `None` after the last page. A page can be empty before that.
    async fn next_page(
        &self,
        backend: &dyn RowBackend,
    ) -> Result<Option<Vec<(JournalRow, Head)>>, StorageError> {
        let Range { start, end } = self.state.locked().unread.clone();
        if start >= end {
            return Ok(None);
        }

        let select = |prefix: &str| Select::Page {
            first: start,
            limit: shortcuts::sized(PAGE),
            prefix: prefix.into(),
        };
        // The writer must know where the page ends before its heads are read. A page always has its
        // last journal, whatever the prefix. The prefix "\0" serves to filter out the other
        // journals, and the position 0 selects no entries.
        let last = heads(backend, select("\0"), 0).await?.pop();
        let end = last.map_or(end, |(row, _)| end.min(row.number + 1));

        // One lock covers both steps, so `rest` gets the page's changes exactly up to `position`.
        let position = {
            let mut state = self.state.locked();
            state.unread.start = end;
            state.position
        };
        let mut page = heads(backend, select(""), position).await?;
        page.retain(|(row, _)| row.number < end && !row.is_erased_before(position));

        let mut state = self.state.locked();
        let placement = backend.options().placement;
        // A sweep may delete what was replaced below the floor. The heads at an earlier position
        // may thus be incomplete, which would look like a loss.
        if state.floor > position {
            let attempt = "verify the rows, because a sweep has overtaken the query; retry";
            return Err(StorageError::new(StorageErrorKind::InUse, attempt));
        }

        // A change from a head to `None` subtracts the journal's weight.
        let removal =
            |(row, head): &(JournalRow, Head)| Change::new(placement(&row.name), Some(*head), None);
        page.iter()
            .filter_map(removal)
            .for_each(|change| state.rest.apply(&change));
        Ok(Some(page))
    }

    /// Reads the entries that the journals of a page need, and returns their size in bytes. The
    /// first missing or corrupt entry of each span is recorded as a finding, and is not an error.
    async fn read_entries(
        &self,
        backend: &dyn RowBackend,
        page: &[(JournalRow, Head)],
        purpose: &mut Purpose<'_>,
    ) -> Result<u64, StorageError> {
        let spans = || page.iter().flat_map(|(_, head)| needed(head));
        let mut ahead = ReadAhead::new(spans());
        let mut bytes = 0;
        let mut unpaced_cost = 0;
        for mut span in spans() {
            while span.first <= span.last {
                // `ReadAhead::read` would fail at a wrong checksum, but the pass must continue.
                let entries = ahead.read_unverified(backend, span, RESPONSE_BYTES).await?;
                let intact = entries.iter().take_while(|entry| entry.is_intact()).count();
                let size = entries.iter().map(Entry::size).sum::<usize>() as u64;
                bytes += size;
                unpaced_cost += size + ENTRY_COST * entries.len() as u64;
                span.first += intact as u64;
                // A page can have many small spans, so their cost is collected before a pause.
                if unpaced_cost >= RESPONSE_BYTES as u64 {
                    self.pace(purpose, std::mem::take(&mut unpaced_cost)).await;
                }

                // The next entry is corrupt, or it is missing if the response is empty. A sweep may
                // have deleted it since the head was read, so it needs a confirmation.
                if intact < entries.len().max(1) {
                    if self.confirm(backend, span).await? {
                        break;
                    }
                    let Some(rest) = needed_rest(backend, span).await? else {
                        break;
                    };
                    span = rest;
                }
            }
        }
        self.pace(purpose, unpaced_cost).await;
        Ok(bytes)
    }

    /// Records the first entry of a span, which could not be read, if its journal still needs it. A
    /// sweep deletes only entries that are never needed again. Returns whether it is needed.
    pub(crate) async fn confirm(
        &self,
        backend: &dyn RowBackend,
        span: Span,
    ) -> Result<bool, StorageError> {
        let entry = Span {
            last: span.first,
            ..span
        };
        let includes = |needed: Span| {
            needed.kind == entry.kind
                && needed.position.is_none_or(|at| Some(at) == entry.position)
                && (needed.first..=needed.last).contains(&entry.first)
        };

        // The head is read again, because the caller's may be older than a deletion.
        let current = current_head(backend, entry.journal).await?;
        let Some((row, _)) = current.filter(|(_, head)| needed(head).any(includes)) else {
            return Ok(false);
        };

        let range = (backend.options().placement)(&row.name);
        self.found(Unreadable {
            entry,
            journal: Some((row.name, range)),
        });
        Ok(true)
    }

    /// Forgets the unreadable entries that have been restored, replaced or deleted. Returns the
    /// numbers of their journals.
    pub(crate) async fn recheck(&self, backend: &dyn RowBackend) -> Result<Vec<u64>, StorageError> {
        let known: Vec<_> = self
            .findings
            .borrow()
            .unreadable
            .values()
            .map(|unreadable| unreadable.entry)
            .collect();
        let mut forgotten = Vec::new();
        for entry in known {
            let read = ReadAhead::default()
                .read_unverified(backend, entry, 1)
                .await?;
            if read.iter().any(Entry::is_intact) || !self.confirm(backend, entry).await? {
                self.findings
                    .send_modify(|findings| drop(findings.unreadable.remove(&entry.journal)));
                forgotten.push(entry.journal);
            }
        }
        Ok(forgotten)
    }
}

/// Returns a journal with its current head, unless it is erased or gone.
async fn current_head(
    backend: &dyn RowBackend,
    journal: u64,
) -> Result<Option<(JournalRow, Head)>, StorageError> {
    // A page is the way to select a journal by its number. If that journal is gone, the page has
    // the next one.
    let select = Select::Page {
        first: journal,
        limit: 1,
        prefix: "".into(),
    };
    let found = heads(backend, select, END - 1).await?.pop();
    Ok(found.filter(|(row, _)| row.number == journal && row.erased.is_none()))
}

/// Returns the part of a span after its first entry that the journal still needs. It can be empty.
async fn needed_rest(backend: &dyn RowBackend, span: Span) -> Result<Option<Span>, StorageError> {
    // Only a span of events has more than one entry.
    if span.first == span.last {
        return Ok(None);
    }
    let current = current_head(backend, span.journal).await?;
    Ok(current.map(|(_, head)| Span {
        first: span.first.max(head.deleted()) + 1,
        last: span.last.min(head.last_event),
        ..span
    }))
}

/// Returns the entries that a journal must have. A journal without any lacks its first event.
fn needed(head: &Head) -> impl Iterator<Item = Span> + use<> {
    let last = head.last_event.max((!head.has_entries).into());
    [Span::events(head.number, head.deleted() + 1, last)]
        .into_iter()
        .chain(head.values())
}
