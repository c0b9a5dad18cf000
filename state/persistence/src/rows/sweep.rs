//! Deletes the entries that were replaced or deleted, once no reader needs them.
//!
//! A commit first raises the floor. The deletions then run beside the writer, and are harmless if
//! they are repeated or come after another owner has taken over.

use std::sync::atomic::Ordering::Relaxed;

use super::read::{PAGE, heads_in};
use super::{END, EntryKind, Garbage, Query, Request, Select, Span, Table};
use crate::log::format::entry::Kind;
use crate::log::tidy::Submit;
use crate::log::{AppendError, Shared, Transaction, Write};
use crate::shortcuts;
use crate::storage::{StorageError, StorageErrorKind};

/// A follower that may return without a hold is awaited up to this many segments of garbage.
const AWAITED_SEGMENTS: u64 = 64;

/// Retires the segments that no reader holds, except the last finished one.
pub(crate) async fn tidy(
    shared: &Shared,
    table: &Table,
    submit: &mut impl Submit,
) -> Result<(), AppendError> {
    let finished: Vec<_> = shared.index().finished().collect();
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
    shared: &Shared,
    table: &Table,
    oldest: u32,
    submit: &mut impl Submit,
) -> Result<(), AppendError> {
    if shared.index().oldest < oldest.into() {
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

async fn sweep(table: &Table, floor: u64) -> Result<(), StorageError> {
    let mut start = table.swept.load(Relaxed);
    while start < floor {
        let changed = Request::Heads(Select::Changed(start..floor), floor);
        let found = table.backend.read(Query(changed)).await?;
        let end = found.reached;
        let page = heads_in(found, floor);
        let mut spans = Vec::new();
        for (row, head) in page {
            if row.is_erased_before(floor) {
                spans.push(Span {
                    kind: EntryKind::Erased,
                    ..Span::events(row.number, 0, END)
                });
            } else {
                spans.extend(head.garbage(floor));
            }
        }
        while !spans.is_empty() {
            let some = spans.iter().take(shortcuts::sized(PAGE)).copied().collect();
            let done = table
                .backend
                .delete(Garbage {
                    key: table.key,
                    spans: Some(some),
                })
                .await?;
            spans.drain(..done);
        }
        table.swept.store(end, Relaxed);
        start = end;
    }
    Ok(())
}
