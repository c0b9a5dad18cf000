//! Compaction, which frees old segments by copying their live data and then retiring them.
//!
//! Compaction runs concurrently with the writer, and submits its writes like any other caller. The
//! writer checks each copy against the index, and omits data that was deleted or replaced in the
//! meantime. The writer also refuses to retire a segment that the index still needs.
//!
//! A segment's *table* is the summary at its end, which lists the journals that it has changed. A
//! reader takes a *hold* on the segments that it still needs.

use std::sync::Arc;

use super::Shared;
use super::index::{Journal, Located, Run, merge};
use super::prefetch::{Prefetch, Prefetched, Upcoming};
use super::read::{Batch, Cursor, read_snapshot_with};
use super::retention::{Census, next_to_go};
use crate::common::error::{AppendError, ReadError};
use crate::common::record::{Kind, Record};
use crate::common::transaction::Submit;
use crate::common::transaction::{Target, Transaction, Write};
use crate::storage::StorageError;

/// The number of bytes that are copied in one transaction.
pub(crate) const PIECE: usize = 256 << 10;

/// Values share a transaction only up to this size. A larger value is copied alone, because it may
/// be just below the size limit of a transaction.
const COMBINED_MAX: usize = crate::common::transaction::TRANSACTION_MAX / 4;

/// The approximate size of an entry apart from its records: its head, and its row in the table.
const ENTRY_OVERHEAD: u64 = 24;

/// The reason why compaction has stopped.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Stopped {
    #[error(transparent)]
    Append(AppendError),
    #[error(transparent)]
    Read(ReadError),
    /// This journal has live data in the segment that was not copied.
    #[error("the journal {0:?} still needs an old log file")]
    Needed(Arc<str>),
    /// A reader has taken a hold on the segment while its live data was copied.
    #[error("a reader still needs an old log file")]
    Held,
}

impl From<AppendError> for Stopped {
    fn from(error: AppendError) -> Self {
        Self::Append(error)
    }
}

impl From<ReadError> for Stopped {
    fn from(error: ReadError) -> Self {
        Self::Read(error)
    }
}

impl From<StorageError> for Stopped {
    fn from(error: StorageError) -> Self {
        Self::Read(error.into())
    }
}

/// A piece of a journal's live data in a segment.
#[derive(Debug)]
enum Need {
    /// The events of a journal from `first` up to, but not including, `end`.
    Events {
        journal: u64,
        first: u64,
        end: u64,
    },
    Snapshot(u64, Located),
    Name(u64),
}

impl Need {
    fn upcoming(&self) -> Upcoming {
        let mut upcoming = Upcoming::default();
        match *self {
            Self::Events {
                journal,
                first,
                end,
            } => {
                upcoming.journal = journal;
                upcoming.events = first..end;
            }
            Self::Snapshot(_, located) => upcoming.snapshots[0] = Some(located),
            Self::Name(_) => {}
        }
        upcoming
    }
}

/// Retires segments as long as that is worth it.
pub(crate) async fn tidy(shared: &Shared, submit: &mut impl Submit) -> Result<(), Stopped> {
    check_not_converted(shared)?;
    tidy_in_pieces(shared, PIECE, submit).await
}

/// A compaction that has waited for a conversion to rows ends as if the store were closed.
fn check_not_converted(shared: &Shared) -> Result<(), AppendError> {
    if shared
        .is_converted
        .load(std::sync::atomic::Ordering::Relaxed)
    {
        Err(AppendError::Closed)
    } else {
        Ok(())
    }
}

/// Like `tidy`, with `piece` bytes in each transaction.
pub(super) async fn tidy_in_pieces(
    shared: &Shared,
    piece: usize,
    submit: &mut impl Submit,
) -> Result<(), Stopped> {
    // If the disk is too full for a merge, compaction is still needed.
    let merged = Box::pin(merge(shared, false, submit)).await;
    // The copies may fill further segments. Those are left for the next run.
    let finished = shared.index().finished().count();
    for _ in 0..finished {
        let census = census(shared);
        let lengths: Vec<_> = census.iter().map(|one| (one.segment, one.bytes)).collect();
        let Some(segment) = next_to_go(&census, shared.first_held(&lengths)) else {
            break;
        };
        match retire(shared, segment, piece, submit).await {
            Err(Stopped::Held) => break,
            retired => retired?,
        }
    }
    merged
}

/// Returns by how many bytes the log is longer than twice its live data.
///
/// A log that has just been rewritten has no excess, so [`shrink`] never repeats its own work.
pub(crate) fn excess(shared: &Shared) -> u64 {
    let bytes = shared.index().bytes();
    let mut live: u64 = shared
        .types()
        .names()
        .iter()
        .map(|name| name.len() as u64 + ENTRY_OVERHEAD)
        .sum();
    for needed in shared.usage().0.values() {
        live += needed.bytes + needed.name_bytes + needed.entries * ENTRY_OVERHEAD;
    }
    bytes.saturating_sub(2 * live)
}

/// Retires segments while the log has an [`excess`], however few it has. If the current segment is
/// most of the log, it is finished first.
///
/// Fails with [`Stopped::Held`] if a reader needs the oldest segment, or if a follower without a
/// hold may still return with its cursor.
pub(crate) async fn shrink(shared: &Shared, submit: &mut impl Submit) -> Result<(), Stopped> {
    check_not_converted(shared)?;
    let finished = || {
        shared
            .index()
            .finished()
            .map(|(segment, _)| segment)
            .collect::<Vec<_>>()
    };

    // A reader that is behind must not cause a new segment on each call.
    if finished()
        .first()
        .is_some_and(|&oldest| shared.is_held(oldest))
        || shared.expects_follower()
    {
        return Err(Stopped::Held);
    }

    // Only finished segments can be retired.
    let is_mostly_current = {
        let index = shared.index();
        2 * index.current_bytes > index.bytes()
    };
    if is_mostly_current {
        submit.submit(Transaction::new_segment()).await?;
    }

    // The list is taken once, so the segments that the copies fill are not copied again.
    for segment in finished() {
        // A reader may have appeared while an earlier segment was copied.
        if shared.is_held(segment) || shared.expects_follower() {
            return Err(Stopped::Held);
        }
        if excess(shared) == 0 {
            break;
        }
        retire(shared, segment, PIECE, submit).await?;
    }

    Ok(())
}

/// Copies the live data of the oldest segment to the end of the log, and retires the segment.
pub(crate) async fn retire(
    shared: &Shared,
    segment: u32,
    piece: usize,
    submit: &mut impl Submit,
) -> Result<(), Stopped> {
    tracing::debug!(segment, "retiring a segment");
    copy_live_data(shared, segment, piece, submit).await?;
    // A backup that has started in the meantime may have pinned an index that refers to the
    // segment. One that starts after this check finds the new locations.
    if shared.is_held(segment) {
        return Err(Stopped::Held);
    }
    let retire = Write::of_log(Kind::Retired, u64::from(segment) + 1);
    match submit.submit(Transaction::One(retire)).await {
        Err(AppendError::Conflict { journal, .. }) => return Err(Stopped::Needed(journal)),
        retired => retired?,
    };
    // Index files must not pile up during a long compaction. The next `tidy` reports a failure.
    if let Err(error) = Box::pin(merge(shared, false, submit)).await {
        tracing::debug!(%error, "failed to merge index files");
    }
    Ok(())
}

/// Returns the finished segments, with the size of their live data.
fn census(shared: &Shared) -> Vec<Census> {
    let finished: Vec<_> = shared.index().finished().collect();
    let usage = shared.usage();
    let census = finished.into_iter().map(|(segment, bytes)| {
        let needed = usage.0.get(&segment).copied().unwrap_or_default();
        // Without its overhead, a segment of many small journals would look like garbage again
        // after each compaction. A few names alone do not keep a segment. A name is also in the
        // table.
        let overhead = needed.entries * ENTRY_OVERHEAD + 2 * needed.name_bytes;
        let needed = needed.bytes + if overhead > bytes / 8 { overhead } else { 0 };
        Census {
            segment,
            bytes,
            needed,
        }
    });
    census.collect()
}

fn has_name_in(journal: &Journal, segment: u32) -> bool {
    journal.needs_name() && [segment, 0].contains(&journal.home)
}

/// Copies the live data of the oldest segment: events, snapshots, and the names of journals and
/// event types. It finds the journals that have such data, and `copy` does the rest.
async fn copy_live_data(
    shared: &Shared,
    segment: u32,
    piece: usize,
    submit: &mut impl Submit,
) -> Result<(), Stopped> {
    let mut journals = Vec::new();
    let next_segment = u64::from(segment) + 1;

    // If the index has files, visiting every journal would read all of them. The segment's table is
    // a shortcut, but it can be missing.
    if shared.index().has_files() {
        // The usage counts what all journals need of each segment, including their names.
        if shared.index().usage().needs_before(next_segment) {
            shared
                .mentions(segment, &mut |mention| journals.push(mention.journal))
                .await?;
            // The mentions of one journal are adjacent, so no sort is needed.
            journals.dedup();
        }
        // This runs even without journals, because `copy` also schedules the segment's type names
        // to be written again.
        copy(
            shared,
            std::mem::take(&mut journals),
            segment,
            piece,
            submit,
        )
        .await?;
        if !shared.index().usage().needs_before(next_segment) {
            return Ok(());
        }
    }

    // Without index files, or if the table did not lead to all live data, every journal is checked.
    let mut add = |number, journal: &Journal| {
        // `needs_before` omits the name of an empty journal. `has_name_in` covers it, and also a
        // name whose last write has failed, and whose segment is therefore unknown.
        if journal.needs_before(next_segment) || has_name_in(journal, segment) {
            journals.push(number);
        }
        // The visit continues through all journals.
        true
    };
    shared.for_each_journal(0, &mut add).await?;
    copy(shared, journals, segment, piece, submit).await
}

/// Returns what these journals need of the oldest segment.
async fn needs_of(shared: &Shared, journals: &[u64], segment: u32) -> Result<Vec<Need>, Stopped> {
    let mut needs = Vec::new();
    let is_wanted = |run: &Run| run.segment <= segment;
    for &number in journals {
        let add = |journal: &Journal| {
            let runs = journal.runs.iter().filter(|run| run.segment == segment);
            needs.extend(runs.map(|run| {
                let first = run.first.max(journal.deleted + 1);
                Need::Events {
                    journal: number,
                    first,
                    end: run.end,
                }
            }));
            let snapshots = journal.snapshots.iter().flatten();
            let snapshots = snapshots.filter(|snapshot| snapshot.segment == segment);
            needs.extend(snapshots.map(|snapshot| Need::Snapshot(number, *snapshot)));
            if has_name_in(journal, segment) {
                needs.push(Need::Name(number));
            }
        };
        shared.with_journal(number, &is_wanted, add).await?;
    }
    Ok(needs)
}

async fn copy(
    shared: &Shared,
    journals: Vec<u64>,
    segment: u32,
    piece: usize,
    submit: &mut impl Submit,
) -> Result<(), Stopped> {
    shared.types_mut().write_again(segment);
    let mut copies = Copies {
        segment,
        piece,
        writes: Vec::new(),
        size: 0,
        prefetched: Prefetched::default(),
        submit,
    };
    for journals in journals.chunks(shared.page_size()) {
        let needs = needs_of(shared, journals, segment).await?;
        copy_needs(shared, &needs, &mut copies).await?;
    }
    copies.flush().await
}

async fn copy_needs(
    shared: &Shared,
    needs: &[Need],
    copies: &mut Copies<'_, impl Submit>,
) -> Result<(), Stopped> {
    let upcoming: Vec<_> = needs.iter().map(Need::upcoming).collect();
    let mut covered = 0;
    for (at, need) in needs.iter().enumerate() {
        // A prefetch has a size limit, so it may cover only some of the needs.
        if at == covered {
            let prefetch = Prefetch::new(shared, &upcoming[at..], copies.piece).await?;
            covered += prefetch.covered;
            copies.prefetched = prefetch.run(shared).await?;
        }

        match *need {
            Need::Events {
                journal,
                first,
                end,
            } => copies.events(shared, journal, first, end).await?,
            Need::Snapshot(journal, located) => copies.snapshot(shared, journal, located).await?,
            Need::Name(journal) => copies.add(journal, Kind::Journal, 0, 0, Vec::new()).await?,
        }
    }

    Ok(())
}

/// Collects copies, and submits them together as one transaction.
struct Copies<'s, S> {
    segment: u32,
    piece: usize,
    writes: Vec<Write>,
    size: usize,
    prefetched: Prefetched,
    submit: &'s mut S,
}

impl<S: Submit> Copies<'_, S> {
    /// Copies the events of a journal from `first` up to, but not including, `end`. It skips those
    /// that are deleted in the meantime.
    async fn events(
        &mut self,
        shared: &Shared,
        journal: u64,
        first: u64,
        end: u64,
    ) -> Result<(), Stopped> {
        let mut cursor = Cursor::new(journal, first).with(&self.prefetched);
        let mut batch = Batch::default();
        while cursor.next() < end {
            batch.clear();
            let left = usize::try_from(end - cursor.next()).unwrap_or(usize::MAX);
            match cursor.read(shared, &mut batch, self.piece, left).await {
                // The first events were deleted in the meantime, but the rest are still live.
                Err(ReadError::Gone { first }) => {
                    cursor = Cursor::new(journal, first);
                    continue;
                }
                Err(ReadError::JournalDeleted) => return Ok(()),
                read => read?,
            }

            // The cursor reads whole entries, so it can return events from `end` on.
            batch.truncate_at(end);
            let Some((mut entry_first, _)) = batch.events().next() else {
                return Ok(());
            };

            // The events are split into several entries if one could become too large for a
            // transaction.
            let mut records = Vec::with_capacity(batch.size().min(PIECE));
            let mut count = 0;
            for (sequence, record) in batch.events() {
                if count > 0 && records.len() + record.payload.len() > COMBINED_MAX {
                    let earlier = std::mem::take(&mut records);
                    self.add(journal, Kind::Events, entry_first, count, earlier)
                        .await?;
                    entry_first = sequence;
                    count = 0;
                }
                record.put(&mut records);
                count += 1;
            }
            self.add(journal, Kind::Events, entry_first, count, records)
                .await?;
        }

        Ok(())
    }

    /// Copies a snapshot or a state.
    async fn snapshot(
        &mut self,
        shared: &Shared,
        journal: u64,
        located: Located,
    ) -> Result<(), Stopped> {
        let (kind, version, payload) =
            read_snapshot_with(shared, &self.prefetched, located).await?;
        let mut records = Vec::with_capacity(payload.len() + 16);
        let record = Record {
            kind,
            version,
            payload: &payload,
        };
        record.put(&mut records);

        let kind = if located.is_state {
            Kind::State
        } else {
            Kind::Snapshot
        };
        self.add(journal, kind, located.sequence, 1, records).await
    }

    async fn add(
        &mut self,
        journal: u64,
        kind: Kind,
        sequence: u64,
        count: u32,
        records: Vec<u8>,
    ) -> Result<(), Stopped> {
        if self.size + records.len() > COMBINED_MAX {
            self.flush().await?;
        }
        self.size += records.len() + 64;
        self.writes.push(Write {
            target: Target::Copy {
                journal,
                segment: self.segment,
            },
            kind,
            expected: None,
            sequence,
            count,
            records,
        });
        if self.size >= self.piece {
            self.flush().await
        } else {
            Ok(())
        }
    }

    async fn flush(&mut self) -> Result<(), Stopped> {
        self.size = 0;
        if !self.writes.is_empty() {
            let writes = std::mem::take(&mut self.writes);
            self.submit.submit(Transaction::Several(writes)).await?;
        }
        Ok(())
    }
}
