//! Frees the space of old segments: writes again what is still needed of them, and retires them.
//!
//! It runs beside the writer and hands its writes over like everybody else. The writer checks each of them against the index: what was deleted or replaced
//! in the meantime is left out. And it refuses to retire a segment that the index still needs.

use std::sync::Arc;

use super::format::entry::{Kind, Record};
use super::index::{Journal, Located};
use super::prefetch::{Prefetch, Prefetched, Upcoming};
use super::read::{Batch, Cursor, read_snapshot_with};
use super::retention::{Census, next_to_go};
use super::{AppendError, Outcome, ReadError, Shared, Target, Transaction, Write};

/// So many bytes are written again at a time.
pub(crate) const PIECE: usize = 256 << 10;

/// Values share a transaction only up to this size. A larger value is copied alone, because it may
/// be just below the size limit of a transaction.
const COMBINED_MAX: usize = super::TRANSACTION_MAX / 4;

/// About how many bytes an entry takes beside its records: its head, and its row in the table.
const ENTRY_OVERHEAD: u64 = 24;

/// The reason why compaction has stopped.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Stopped {
    #[error(transparent)]
    Append(AppendError),
    #[error(transparent)]
    Read(ReadError),
    /// This journal needs something of the segment that was not written again.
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

/// Writes a transaction and waits for its outcome.
pub(crate) trait Submit: Send {
    fn submit(&mut self, transaction: Transaction) -> impl Future<Output = Outcome> + Send;
}

impl<F: FnMut(Transaction) -> Outcome + Send> Submit for F {
    async fn submit(&mut self, transaction: Transaction) -> Outcome {
        self(transaction)
    }
}

/// What a journal needs of a segment.
#[derive(Debug)]
enum Need {
    /// Events from the first to before the second sequence.
    Events(u64, u64, u64),
    Snapshot(u64, Located),
    Name(u64),
}

impl Need {
    fn upcoming(&self) -> Upcoming {
        let mut upcoming = Upcoming::default();
        match *self {
            Self::Events(journal, first, end) => {
                (upcoming.journal, upcoming.events) = (journal, first..end);
            }
            Self::Snapshot(_, located) => upcoming.snapshots[0] = Some(located),
            Self::Name(_) => {}
        }
        upcoming
    }
}

/// Retires segments as long as that is worth it.
pub(crate) async fn tidy(shared: &Shared, submit: &mut impl Submit) -> Result<(), Stopped> {
    tidy_in_pieces(shared, PIECE, submit).await
}

/// The same, with so many bytes in a transaction.
pub(super) async fn tidy_in_pieces(
    shared: &Shared,
    piece: usize,
    submit: &mut impl Submit,
) -> Result<(), Stopped> {
    // What is written again may fill segments in turn; those are for the next time.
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
    Ok(())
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
    for_each_journal(shared, |_, journal| {
        let runs = journal.runs.iter().map(|run| journal.needed_of(run));
        let snapshots = journal
            .snapshots
            .iter()
            .flatten()
            .map(|it| it.length.into());
        let entries = runs.chain(snapshots).chain([journal.name.len() as u64]);
        live += entries.map(|bytes| bytes + ENTRY_OVERHEAD).sum::<u64>();
    });
    bytes.saturating_sub(2 * live)
}

/// Retires segments while the log has an [`excess`], however few it has. If the current segment is
/// most of the log, it is finished first.
pub(crate) async fn shrink(shared: &Shared, submit: &mut impl Submit) -> Result<(), Stopped> {
    let finished = || Vec::from_iter(shared.index().finished().map(|(segment, _)| segment));
    // A reader that is behind must not cause a new segment on each call.
    if finished()
        .first()
        .is_some_and(|&oldest| shared.is_held(oldest))
        || shared.expects_follower()
    {
        return Err(Stopped::Held);
    }
    let is_mostly_current = {
        let index = shared.index();
        2 * index.current_bytes > index.bytes()
    };
    if is_mostly_current {
        submit.submit(Transaction::new_segment()).await?;
    }
    for segment in finished() {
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
    write_again(shared, segment, piece, submit).await?;
    // A backup that has started in the meantime may have pinned an index that refers to the
    // segment. One that starts after this check finds the new locations.
    if shared.is_held(segment) {
        return Err(Stopped::Held);
    }
    let retire = Write::of_log(Kind::Retired, u64::from(segment) + 1);
    match submit.submit(Transaction::One(retire)).await {
        Err(AppendError::Conflict { journal, .. }) => Err(Stopped::Needed(journal)),
        retired => Ok(retired.map(drop)?),
    }
}

/// The finished segments, and how much of them is needed.
fn census(shared: &Shared) -> Vec<Census> {
    let mut finished: Vec<Census> = {
        let index = shared.index();
        let segments = index.finished();
        segments
            .map(|(segment, bytes)| Census {
                segment,
                bytes,
                needed: 0,
            })
            .collect()
    };
    let mut overheads = vec![0; finished.len()];
    for_each_journal(shared, |_, journal| {
        let mut add = |segment, bytes, overhead| {
            if let Ok(at) = finished.binary_search_by_key(&segment, |census| census.segment) {
                finished[at].needed += bytes;
                overheads[at] += ENTRY_OVERHEAD + overhead;
            }
        };
        for run in &journal.runs {
            add(run.segment, journal.needed_of(run), 0);
        }
        for snapshot in journal.snapshots.iter().flatten() {
            add(snapshot.segment, snapshot.length.into(), 0);
        }
        // The name is in its entry and in the table.
        add(journal.home, 0, 2 * journal.name.len() as u64);
    });
    // Without its overhead, a segment of many small journals would look like garbage again after
    // each compaction. A few names alone do not keep a segment.
    for (census, overhead) in finished.iter_mut().zip(overheads) {
        if overhead > census.bytes / 8 {
            census.needed += overhead;
        }
    }
    finished
}

fn for_each_journal(shared: &Shared, mut visit: impl FnMut(u64, &Journal)) {
    shared.for_each_journal(0, |number, journal| {
        visit(number, journal);
        true
    });
}

async fn write_again(
    shared: &Shared,
    segment: u32,
    piece: usize,
    submit: &mut impl Submit,
) -> Result<(), Stopped> {
    let mut needs = Vec::new();
    for_each_journal(shared, |number, journal| {
        let runs = journal.runs.iter().filter(|run| run.segment == segment);
        needs.extend(runs.map(|run| {
            let first = run.first.max(journal.deleted + 1);
            Need::Events(number, first, run.end)
        }));
        let snapshots = journal.snapshots.iter().flatten();
        let snapshots = snapshots.filter(|snapshot| snapshot.segment == segment);
        needs.extend(snapshots.map(|snapshot| Need::Snapshot(number, *snapshot)));
        // 0: its name was to be written again, and was not.
        let is_written = journal.last > 0;
        if journal.home == segment || journal.home == 0 && is_written {
            needs.push(Need::Name(number));
        }
    });
    shared.types_mut().write_again(segment);
    let mut copies = Copies {
        segment,
        piece,
        writes: Vec::new(),
        size: 0,
        prefetched: Prefetched::default(),
        submit,
    };
    let mut covered = 0;
    for (at, need) in needs.iter().enumerate() {
        if at == covered {
            let prefetch = Prefetch::new(shared, needs[at..].iter().map(Need::upcoming), piece);
            covered += prefetch.covered;
            copies.prefetched = prefetch.run(shared).await?;
        }
        match *need {
            Need::Events(journal, first, end) => copies.events(shared, journal, first, end).await?,
            Need::Snapshot(journal, located) => {
                let (kind, version, payload) =
                    read_snapshot_with(shared, &copies.prefetched, located).await?;
                let mut records = Vec::with_capacity(payload.len() + 16);
                let record = Record {
                    kind,
                    version,
                    payload: &payload,
                };
                record.put(&mut records);
                let kind = match located.is_state {
                    true => Kind::State,
                    false => Kind::Snapshot,
                };
                copies
                    .add(journal, kind, located.sequence, 1, records)
                    .await?;
            }
            Need::Name(journal) => copies.add(journal, Kind::Journal, 0, 0, Vec::new()).await?,
        }
    }
    copies.flush().await
}

/// Writes that are handed over together.
struct Copies<'s, S> {
    segment: u32,
    piece: usize,
    writes: Vec<Write>,
    size: usize,
    prefetched: Prefetched,
    submit: &'s mut S,
}

impl<S: Submit> Copies<'_, S> {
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
                // The first ones were deleted in the meantime. The rest is needed all the same.
                Err(ReadError::Gone { first }) => {
                    cursor = Cursor::new(journal, first);
                    continue;
                }
                Err(ReadError::JournalDeleted) => return Ok(()),
                read => read?,
            }
            batch.truncate_at(end);
            let Some((mut first, _)) = batch.events().next() else {
                return Ok(());
            };
            let (mut records, mut count) = (Vec::with_capacity(batch.size().min(PIECE)), 0);
            for (sequence, record) in batch.events() {
                if count > 0 && records.len() + record.payload.len() > COMBINED_MAX {
                    let earlier = std::mem::take(&mut records);
                    self.add(journal, Kind::Events, first, count, earlier)
                        .await?;
                    (first, count) = (sequence, 0);
                }
                record.put(&mut records);
                count += 1;
            }
            self.add(journal, Kind::Events, first, count, records)
                .await?;
        }
        Ok(())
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
        match self.size >= self.piece {
            true => self.flush().await,
            false => Ok(()),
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
