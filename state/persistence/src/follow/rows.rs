//! Follows a store that has rows: first its journals as they were when the reader began, and then
//! its changes by position.
//!
//! The *sweep* deletes the rows that were replaced or deleted before the oldest retained position.
//! The *head* of a journal summarizes its rows below a position, and a *span* is a range of its
//! sequence numbers.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use super::batch::Batch;
use super::selection::Filter;
use super::tail::{gone, segment_at};
use super::{BATCH_BYTES, BATCH_EVENTS, FollowError};
use crate::ReadError;
use crate::rows::read::{PAGE, ReadAhead, heads, missing};
use crate::rows::{END, EntryKind, Query, Request, Select, Span, Table};
use crate::shortcuts;
use crate::store::shared::Shared;

/// Returns the segment of a position, unless the sweep may have deleted entries that a reader at
/// that position needs.
pub(super) fn retained(shared: &Shared, position: u64) -> Result<u32, FollowError> {
    Ok(segment_at(shared, position)
        .ok_or_else(|| gone(shared, position))?
        .0)
}

/// Adds whole transactions from `position` on to a batch, and returns the position after them.
pub(super) async fn read_changes(
    shared: &Shared,
    table: &Table,
    filter: &mut Filter,
    position: u64,
    batch: &mut Batch,
) -> Result<u64, FollowError> {
    let end = shared.index().position;
    if position >= end {
        return Ok(position);
    }

    let changes = Request::Changes {
        positions: position..end,
        prefix: filter.follow.prefix(),
        bytes: BATCH_BYTES,
    };
    let mut found = table
        .backend
        .read(Query(changes))
        .await
        .map_err(ReadError::from)?;
    // This fails if a sweep may have deleted entries that the query should have returned.
    retained(shared, position)?;
    // The ordinal orders the entries of one transaction, which share a position.
    found
        .entries
        .sort_by_key(|entry| (entry.position, entry.ordinal));
    // The query selects only by prefix, which can match more journals than are followed.
    found
        .journals
        .retain(|journal| filter.follow.has_journal(&journal.name));
    let names: HashMap<_, _> = found
        .journals
        .iter()
        .map(|journal| (journal.number, &journal.name))
        .collect();

    for entry in &found.entries {
        let Some(&name) = names.get(&entry.journal) else {
            continue;
        };
        entry.verify(shared)?;
        if entry.kind == EntryKind::Erased {
            if filter.follow.with_deletions {
                // The deletion is reported as the event after the journal's last one.
                let place = (entry.position, entry.sequence + 1);
                batch.add_deletion((entry.journal, name), place, entry.written_ms);
            }
        } else if entry.kind == EntryKind::Event || filter.has_states(shared).await? {
            // The query returns only events, states and erasures, so this is an event or a followed
            // state.
            let place = (entry.position, entry.sequence);
            batch.add(
                shared,
                filter,
                (entry.journal, name),
                place,
                entry.written_ms,
                &entry.record(shared),
            );
        }
        // A batch has the time of its first event, from which the lag is computed.
        if batch.written_ms == 0 && !batch.is_empty() {
            batch.written_ms = entry.written_ms;
        }
    }
    // This is below `end` if the query has stopped at its limit on the size or on the visited
    // entries.
    Ok(found.reached)
}

/// The events and states that existed at the position `begun`, and are still to be read.
#[derive(Debug)]
pub(super) struct ExistingRows {
    begun: u64,
    listed: VecDeque<(Arc<str>, Span)>,
    /// The journal and the sequence number at which the next page starts.
    unlisted: Option<(u64, u64)>,
    /// The estimated number of events in the unlisted journals.
    estimate: u64,
    ahead: ReadAhead,
}

impl ExistingRows {
    pub(super) fn new(begun: u64, next: (u64, u64)) -> Self {
        Self {
            begun,
            listed: VecDeque::new(),
            unlisted: Some(next),
            estimate: 0,
            ahead: ReadAhead::default(),
        }
    }

    pub(super) fn next(&self) -> Option<(u64, u64)> {
        self.listed
            .front()
            .map(|(_, span)| (span.journal, span.first))
            .or(self.unlisted)
    }

    pub(super) fn left(&self) -> u64 {
        self.estimate
            + self
                .listed
                .iter()
                .map(|(_, span)| span.last + 1 - span.first)
                .sum::<u64>()
    }

    /// Adds the next existing events and states to a batch, until it is full or the listed journals
    /// are used up.
    pub(super) async fn read(
        &mut self,
        shared: &Shared,
        table: &Table,
        filter: &mut Filter,
        batch: &mut Batch,
    ) -> Result<(), FollowError> {
        self.list(shared, table, filter).await?;
        let mut seen = 0;
        while seen < BATCH_EVENTS
            && batch.size() < BATCH_BYTES
            && let Some((name, span)) = self.listed.front_mut()
        {
            let entries = self
                .ahead
                .read(shared, &*table.backend, *span, BATCH_BYTES)
                .await?;
            for entry in &entries {
                let place = (entry.journal, entry.sequence);
                batch.add(
                    shared,
                    filter,
                    (entry.journal, name),
                    place,
                    entry.written_ms,
                    &entry.record(shared),
                );
            }
            seen += entries.len();
            span.first += entries.len() as u64;

            // The next entry is missing. That is an error if the store no longer retains the
            // position at which this reader began. Otherwise `after_gap` returns where to continue,
            // which is `END` if the rest of the span is to be skipped.
            if entries.is_empty() {
                retained(shared, self.begun)?;
                span.first = after_gap(table, filter, name, *span).await?;
            }
            if span.first > span.last {
                self.listed.pop_front();
            }
        }
        // If nothing is left, this lets `next` return `None` without a further batch.
        self.list(shared, table, filter).await
    }

    /// Lists the next journals with something to read, unless some are listed.
    async fn list(
        &mut self,
        shared: &Shared,
        table: &Table,
        filter: &mut Filter,
    ) -> Result<(), FollowError> {
        while self.listed.is_empty()
            && let Some((first, sequence)) = self.unlisted
        {
            let select = Select::Page {
                first,
                limit: shortcuts::sized(PAGE),
                prefix: filter.follow.prefix(),
            };
            let page = heads(&*table.backend, select, self.begun)
                .await
                .map_err(ReadError::from)?;

            // Journals are numbered in the order of their creation. No further page is needed after
            // a journal that was created since the reader began, or after the newest journal.
            let next_number = shared.index().next_number;
            let last = page
                .last()
                .filter(|(row, _)| row.created < self.begun && row.number + 1 < next_number);
            self.unlisted = last.map(|(row, _)| (row.number + 1, 0));
            self.estimate = 0;

            for (row, head) in page {
                if row.is_erased_before(self.begun) || !filter.follow.has_journal(&row.name) {
                    continue;
                }

                // A journal that was created before the reader began must have an entry by then.
                // Either a sweep has deleted it, which `retained` reports, or rows are lost. A
                // converted journal has `created == 0`, so its age is unknown.
                if !head.has_entries && (1..self.begun).contains(&row.created) {
                    retained(shared, self.begun)?;
                    return Err(missing(&row.name, 1).into());
                }
                // A journal with a state contributes only that state.
                let mut span = head
                    .state()
                    .unwrap_or(Span::events(row.number, 1, head.last));
                // The reader's cursor can be within the first journal.
                if row.number == first {
                    span.first = span.first.max(sequence);
                }
                let is_followed =
                    span.kind == EntryKind::Event || filter.has_states(shared).await?;
                if span.kind == EntryKind::Event {
                    span.first = after_deleted(filter, &row.name, span.first, head.deleted())?;
                }
                if is_followed && span.first <= span.last {
                    self.listed.push_back((row.name, span));
                }
            }

            // The estimate assumes that the unlisted journals have as many events on average as
            // those of this page.
            if let Some((next, _)) = self.unlisted {
                self.estimate = self.left().saturating_mul(next_number - next) / (next - first);
            }
            self.ahead = ReadAhead::new(self.listed.iter().map(|(_, span)| *span));
        }
        Ok(())
    }
}

/// Returns the event at which a reader continues that needs the event `next`.
fn after_deleted(
    filter: &Filter,
    journal: &Arc<str>,
    next: u64,
    deleted: u64,
) -> Result<u64, FollowError> {
    if next > deleted || filter.follow.without_deleted {
        Ok(next.max(deleted + 1))
    } else {
        Err(FollowError::Deleted {
            journal: journal.clone(),
            first: deleted + 1,
        })
    }
}

/// Explains a missing entry. A converted log may have dropped what was deleted or replaced after
/// the reader began.
async fn after_gap(
    table: &Table,
    filter: &Filter,
    name: &Arc<str>,
    span: Span,
) -> Result<u64, FollowError> {
    let current = heads(&*table.backend, Select::Named(vec![name.clone()]), END).await;
    match current
        .map_err(ReadError::from)?
        .pop()
        .filter(|(row, _)| row.number == span.journal)
    {
        None => Ok(END),
        Some((_, head)) if head.state().is_some_and(|state| state.first > span.last) => Ok(END),
        Some((_, head)) if head.deleted() >= span.first => {
            after_deleted(filter, name, span.first, head.deleted())
        }
        Some(_) => Err(missing(name, span.first).into()),
    }
}
