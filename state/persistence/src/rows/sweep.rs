//! Deletes the entries that were replaced or deleted, once no reader needs them.
//!
//! A commit first raises the floor. The deletions then run beside the writer, and are harmless if
//! they are repeated or come after another owner has taken over.

use std::sync::atomic::Ordering::Relaxed;

use treewarden_base::sync::MutexExt;

use super::read::{PAGE, heads_in};
use super::state::StoreState;
use super::{END, EntryKind, Garbage, Query, Request, Select, Span, Table};
use crate::common::error::AppendError;
use crate::common::record::Kind;
use crate::common::transaction::Submit;
use crate::common::transaction::{Transaction, Write};
use crate::shortcuts;
use crate::storage::{StorageError, StorageErrorKind};

/// A follower that may return without a hold is awaited up to this many segments of garbage.
const AWAITED_SEGMENTS: u64 = 64;

/// A shorter journal has too few dead rows to be worth remembering.
const LONG_JOURNAL: usize = 64;
const DELETED_SPANS_MAX: usize = 256;

/// The last spans that the sweep has deleted from long journals, the oldest first.
///
/// An open snapshot of the database keeps deleted rows in the index. If each deletion started at
/// the first sequence number, it would visit all of them again.
#[derive(Default)]
pub(super) struct Deleted(Vec<Span>);

impl Deleted {
    fn find(&self, span: &Span) -> Option<usize> {
        let is_same = |known: &Span| known.journal == span.journal && known.kind == span.kind;
        self.0.iter().position(is_same)
    }

    /// Returns the part of a span that can still have rows. That includes the last sequence number
    /// of the previous deletion, which has spared the entries from some position on.
    fn rest_of(&self, mut span: Span) -> Span {
        if let Some(index) = self.find(&span) {
            span.first = self.0[index].last.min(span.last);
        }
        span
    }

    fn add(&mut self, span: Span) {
        // A snapshot can be written for any earlier sequence number.
        let only_rises = matches!(
            span.kind,
            EntryKind::Event | EntryKind::State | EntryKind::Trimmed
        );
        if !only_rises || span.last < shortcuts::sized(LONG_JOURNAL) as u64 {
            return;
        }
        let oldest = (self.0.len() >= shortcuts::sized(DELETED_SPANS_MAX)).then_some(0);
        if let Some(replaced) = self.find(&span).or(oldest) {
            self.0.remove(replaced);
        }
        self.0.push(span);
    }
}

/// Retires the segments that no reader holds, except the last finished one.
pub(crate) async fn tidy(
    shared: &dyn StoreState,
    table: &Table,
    submit: &mut impl Submit,
) -> Result<(), AppendError> {
    let finished = shared.finished_segments();
    let bytes: u64 = finished.iter().map(|(_, bytes)| bytes).sum();
    let is_awaited = shared.expects_follower()
        && bytes < AWAITED_SEGMENTS * table.backend.options().segment_bytes;
    let oldest = finished
        .last()
        .filter(|_| !is_awaited)
        .map_or(0, |(last, _)| *last);
    let oldest = shared
        .first_held(&finished)
        .map_or(oldest, |held| held.min(oldest));
    retire(shared, table, oldest, submit).await
}

/// Retires the segments before `oldest`, and deletes their garbage.
pub(crate) async fn retire(
    shared: &dyn StoreState,
    table: &Table,
    oldest: u32,
    submit: &mut impl Submit,
) -> Result<(), AppendError> {
    if shared.oldest_segment() < oldest.into() {
        submit
            .submit(Transaction::One(Write::of_log(
                Kind::Retired,
                oldest.into(),
            )))
            .await?;
    }
    sweep(table, shared.floor())
        .await
        .map_err(|error| match error.kind {
            // The next owner continues.
            StorageErrorKind::Fenced => AppendError::Closed,
            _ => AppendError::Failed(error),
        })
}

/// Deletes the rows that no reader needs from the position `floor` on. The *floor* is the first
/// position of the oldest retained segment.
async fn sweep(table: &Table, floor: u64) -> Result<(), StorageError> {
    let mut start = table.swept.load(Relaxed);
    while start < floor {
        // Only a journal that has changed since the last sweep can have new garbage. Its head is
        // read as of the floor, because a reader may still need what later entries have replaced.
        let changed = Request::Heads(Select::Changed(start..floor), floor);
        let found = table.backend.read(Query(changed)).await?;
        // The backend visits a limited number of entries, so it may stop before the floor.
        let end = found.reached;
        let page = heads_in(found, floor);

        let mut spans = Vec::new();
        for (row, head) in page {
            if row.is_erased_before(floor) {
                // A span of this kind stands for the whole journal.
                spans.push(Span {
                    kind: EntryKind::Erased,
                    ..Span::events(row.number, 0, END)
                });
            } else {
                let deleted = table.deleted.locked();
                spans.extend(
                    head.garbage(floor)
                        .into_iter()
                        .map(|span| deleted.rest_of(span)),
                );
            }
        }

        // One call deletes a limited number of rows, and returns how many spans are completely
        // gone. That can be 0 for a long span, which is then sent again.
        while !spans.is_empty() {
            let batch = spans.iter().take(shortcuts::sized(PAGE)).copied().collect();
            let done = table
                .backend
                .delete(Garbage {
                    key: table.key,
                    spans: Some(batch),
                })
                .await?;
            let mut deleted = table.deleted.locked();
            spans.drain(..done).for_each(|span| deleted.add(span));
        }

        // The next commit saves this progress. If it is lost, the deletions are only repeated.
        table.swept.store(end, Relaxed);
        start = end;
    }
    Ok(())
}
