//! Reads the events of one journal in order, across segments, and reads its snapshots.
//!
//! An *entry* has the events of one append, and a *run* is a journal's consecutive events in one
//! segment. The offsets of a run's entries are in memory until the segment is finished, and then in
//! its *table*, the summary at its end. A *piece* is the bytes of one read.

use super::Shared;
use super::format::ChecksumSeed;
use super::format::entry::Entry;
use super::format::table;
use super::index::{Entries, Journal, Located, Run};
use super::prefetch::{Prefetch, Prefetched, Upcoming, likely_entry, likely_length};
use super::written::{FrameTimes, Origin};
use crate::common::error::{Damage, ReadError};
use crate::common::files::file_of;
use crate::common::record::{HEAD_MAX, Kind, PREFIX, Record};
use crate::storage::StorageErrorKind;

/// Entries whose offsets are at most this many bytes apart are read together.
const GAP_MAX: u32 = 4 << 10;
/// The number of bytes that are read at a time, unless one entry is longer.
const PIECE: u32 = 256 << 10;
/// The minimum size of a read for an entry whose length is an estimate.
const ENTRY_MIN: usize = 512;

/// A read position in a journal.
#[derive(Debug)]
pub(crate) struct Cursor {
    journal: u64,
    /// The sequence number of the next event.
    next: u64,
    /// The segment that had the next event at the last index lookup.
    segment: u32,
    run: Option<OpenRun>,
    buffer: Vec<u8>,
    prefetched: Prefetched,
}

/// The unread part of a run.
#[derive(Debug)]
struct OpenRun {
    first: u64,
    segment: u32,
    /// The number of entries of the run that precede `offsets`.
    passed: usize,
    offsets: Vec<u32>,
    /// The next entry in `offsets`.
    at: usize,
    /// The size of all records of the run when it was looked up.
    bytes: u32,
    /// The estimated length of an entry in `offsets`.
    entry_length: usize,
}

/// The result of looking up a run in the index.
struct FoundRun {
    first: u64,
    end: u64,
    bytes: u32,
    segment: u32,
    is_cut: bool,
    /// How many of its entries were read before.
    passed: usize,
    /// Offsets that are in memory omit those entries.
    entries: Entries,
}

impl FoundRun {
    /// Returns the offset that is read first to get the event `next`: that of its likely entry, or
    /// that of the run's offsets in the table.
    fn first_read(&self, next: u64) -> Option<u32> {
        match &self.entries {
            Entries::Here(offsets) => {
                let likely = likely_entry(self.first..self.end, offsets.len(), next);
                offsets.get(likely).copied()
            }
            Entries::InTable(at) => Some(*at),
            Entries::Group(_) => None,
        }
    }
}

/// A batch of consecutive events.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    bytes: Vec<u8>,
    events: Vec<Span>,
}

/// Where a payload is in the bytes of a batch.
#[derive(Clone, Copy, Debug)]
struct Span {
    sequence: u64,
    kind: u32,
    version: u32,
    origin: Option<Origin>,
    start: usize,
    end: usize,
}

impl Batch {
    pub(crate) fn events(&self) -> impl ExactSizeIterator<Item = (u64, Record<'_>)> {
        self.events.iter().map(|event| {
            let record = Record {
                kind: event.kind,
                version: event.version,
                payload: &self.bytes[event.start..event.end],
            };
            (event.sequence, record)
        })
    }

    pub(crate) fn len(&self) -> usize {
        self.events.len()
    }

    /// Returns the total size of the payloads, in bytes.
    pub(crate) fn size(&self) -> usize {
        self.bytes.len()
    }

    /// Returns where the event at `index` was first written, unless a compaction has moved it.
    pub(crate) fn origin(&self, index: usize) -> Option<Origin> {
        self.events[index].origin
    }

    pub(crate) fn add(&mut self, sequence: u64, record: &Record<'_>) {
        self.add_from(None, sequence, record);
    }

    fn add_from(&mut self, origin: Option<Origin>, sequence: u64, record: &Record<'_>) {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(record.payload);
        self.events.push(Span {
            sequence,
            kind: record.kind,
            version: record.version,
            origin,
            start,
            end: self.bytes.len(),
        });
    }

    /// Drops the events from `end` on.
    pub(crate) fn truncate_at(&mut self, end: u64) {
        let kept = self.events.partition_point(|event| event.sequence < end);
        self.events.truncate(kept);
    }

    pub(crate) fn clear(&mut self) {
        self.bytes.clear();
        self.events.clear();
    }
}

impl Cursor {
    /// Creates a cursor at the event `next`, or at the first event if `next` is 0.
    pub(crate) fn new(journal: u64, next: u64) -> Self {
        Self {
            journal,
            next: next.max(1),
            segment: 0,
            run: None,
            buffer: Vec::new(),
            prefetched: Prefetched::default(),
        }
    }

    /// Uses entries that were fetched together with those of other journals.
    pub(crate) fn with(mut self, prefetched: &Prefetched) -> Self {
        self.prefetched = prefetched.clone();
        self
    }

    pub(crate) fn journal(&self) -> u64 {
        self.journal
    }

    /// Returns the sequence number of the next event.
    pub(crate) fn next(&self) -> u64 {
        self.next
    }

    /// Adds events to `batch` until it has `bytes_max` bytes of payload or `events_max` events, or
    /// the journal ends.
    pub(crate) async fn read(
        &mut self,
        shared: &Shared,
        batch: &mut Batch,
        bytes_max: usize,
        events_max: usize,
    ) -> Result<(), ReadError> {
        let mut missing = None;
        while batch.size() < bytes_max && batch.len() < events_max {
            match self.step(shared, batch, bytes_max, events_max).await {
                Ok(true) => {}
                Ok(false) => break,
                Err(error) if may_have_moved(&error, self.segment, &mut missing) => self.run = None,
                Err(error) => {
                    if let ReadError::Damaged(_) = error
                        && let Some(error) = Box::pin(shared.table_damage(self.segment)).await
                    {
                        return Err(error.into());
                    }
                    return Err(shared.failed_to_read(error).await);
                }
            }
        }
        Ok(())
    }

    /// Returns the Unix time in milliseconds at which the next event was written, or 0 if that event
    /// does not exist or a compaction has copied it.
    pub(crate) async fn written_ms(mut self, shared: &Shared) -> Result<u64, ReadError> {
        self.find_run(shared, 1, 1).await?;
        let Some(run) = &self.run else { return Ok(0) };
        let segment = run.segment;
        let offset = run.offsets[run.at];
        let bytes = entry_bytes(shared, &self.prefetched, segment, offset, ENTRY_MIN).await?;
        let origin = Origin::of(
            &check_entry(shared, segment, offset, &bytes)?,
            segment,
            offset,
        );
        FrameTimes::default().of(shared, origin).await
    }

    /// Reads some entries. Returns `false` if the next event does not exist yet.
    async fn step(
        &mut self,
        shared: &Shared,
        batch: &mut Batch,
        bytes_max: usize,
        events_max: usize,
    ) -> Result<bool, ReadError> {
        let bytes = bytes_max - batch.size();
        let events = events_max - batch.len();
        if !self.has_entries() && !self.find_run(shared, bytes, events).await? {
            self.prefetched = Prefetched::default();
            return Ok(false);
        }
        if let Some(run) = &self.run
            && self.should_prefetch(shared, run.segment, run.offsets[run.at])
        {
            let offsets = &run.offsets[run.at..];
            let offsets = &offsets[..events.min(offsets.len())];
            let prefetch = Prefetch::of_entries(run.segment, offsets, run.entry_length, bytes);
            self.prefetched = prefetch.run(shared).await?;
        }
        self.read_piece(shared, batch, bytes_max, events_max)
            .await?;
        Ok(true)
    }

    fn should_prefetch(&self, shared: &Shared, segment: u32, offset: u32) -> bool {
        shared.reader.as_ranges().is_some() && self.prefetched.at(segment, offset).is_none()
    }

    fn has_entries(&self) -> bool {
        self.run
            .as_ref()
            .is_some_and(|run| run.at < run.offsets.len())
    }

    /// Looks up the run with the next event. Returns `None` if that event does not exist yet.
    async fn look_up(&self, shared: &Shared) -> Result<Option<FoundRun>, ReadError> {
        let has_next = |run: &Run| (run.first..run.end).contains(&self.next);
        let found = shared.with_journal(self.journal, &has_next, |journal| self.run_in(journal));
        found.await?.ok_or(ReadError::JournalDeleted)?
    }

    /// Returns the run of `journal` that has the next event, or `None` if that event does not exist
    /// yet. Fails if the event has been deleted, or if the index lacks it although the journal has
    /// reached it.
    fn run_in(&self, journal: &Journal) -> Result<Option<FoundRun>, ReadError> {
        if self.next <= journal.deleted {
            return Err(ReadError::Gone {
                first: journal.deleted + 1,
            });
        }

        let at = journal.runs.partition_point(|run| run.end <= self.next);
        let Some(run) = journal.runs.get(at).filter(|run| run.first <= self.next) else {
            // A state advances the sequence number without adding events, so its journal is not
            // missing any.
            let is_end =
                self.next > journal.last || journal.snapshots[0].is_some_and(|s| s.is_state);
            return if is_end {
                Ok(None)
            } else {
                Err(ReadError::Missing {
                    journal: journal.name.clone(),
                    sequence: self.next,
                })
            };
        };

        let first = run.first;
        let segment = run.segment;
        // If the run has grown since the last lookup, only its new offsets are copied.
        let passed = match &self.run {
            Some(old) if old.first == first && old.segment == segment => {
                old.passed + old.offsets.len()
            }
            _ => 0,
        };
        let entries = match &run.entries {
            Entries::Here(offsets) => {
                Entries::Here(offsets.get(passed..).unwrap_or_default().to_vec())
            }
            // `find_run` reads these offsets from the table, and drops the passed ones then.
            elsewhere => elsewhere.clone(),
        };

        Ok(Some(FoundRun {
            first,
            segment,
            end: run.end,
            bytes: run.bytes,
            is_cut: run.is_cut,
            passed,
            entries,
        }))
    }

    /// Finds the run with the next event. Returns `false` if that event does not exist yet.
    ///
    /// The caller is about to read up to `bytes_max` bytes or `events_max` events.
    async fn find_run(
        &mut self,
        shared: &Shared,
        bytes_max: usize,
        events_max: usize,
    ) -> Result<bool, ReadError> {
        let Some(found) = self.look_up(shared).await? else {
            return Ok(false);
        };
        let segment = found.segment;
        let passed = found.passed;
        // If entries were passed, the cursor has used up the offsets that it knew, and the same run
        // has grown. The first new entry then has the next event, so no search is needed.
        let is_new = passed == 0;

        // This precedes the reads of the segment, because `read` uses it to handle their errors.
        self.segment = segment;

        let first_read = found.first_read(self.next);
        if is_new && first_read.is_some_and(|at| self.should_prefetch(shared, segment, at)) {
            let upcoming = Upcoming {
                journal: self.journal,
                events: self.next..self.next.saturating_add(events_max as u64),
                ..Upcoming::default()
            };
            let prefetch = Prefetch::new(shared, &[upcoming], bytes_max).await?;
            self.prefetched = prefetch.run(shared).await?;
        }

        let offsets = match found.entries {
            Entries::Here(offsets) => offsets,
            // A group stands for several runs, and `look_up` has replaced it with them.
            Entries::Group(_) => unreachable!("the group of this event is resolved"),
            Entries::InTable(at) => {
                let mut offsets = match self.prefetched.offsets(segment, at) {
                    Some(offsets) => offsets,
                    None => read_offsets(shared, segment, at).await?,
                };
                offsets.drain(..passed.min(offsets.len()));
                offsets
            }
        };
        // The index has the next event in this run, so there must be an entry for it.
        if offsets.is_empty() {
            return Err(damaged(segment, 0, "events are missing in its table"));
        }

        // Only the unread entries count for the estimate of their length.
        let passed_bytes = match &self.run {
            Some(old) if !is_new => old.bytes,
            _ => 0,
        };
        let mut run = OpenRun {
            bytes: found.bytes,
            entry_length: likely_length(found.bytes.saturating_sub(passed_bytes), offsets.len()),
            first: found.first,
            segment,
            passed,
            offsets,
            at: 0,
        };

        // A run is *cut* if a compaction copy has replaced its earlier events. Its entries then
        // start before its first event, so even that event needs a search.
        if is_new && (self.next > found.first || found.is_cut) {
            let likely = likely_entry(found.first..found.end, run.offsets.len(), self.next);
            run.at = self.search(shared, &run, likely).await?;
        }

        self.run = Some(run);
        Ok(true)
    }

    /// Finds the entry with the next event, by a binary search that starts at the `likely` one.
    async fn search(
        &self,
        shared: &Shared,
        run: &OpenRun,
        likely: usize,
    ) -> Result<usize, ReadError> {
        let mut low = 0;
        let mut middle = likely;
        let mut high = run.offsets.len();
        while high - low > 1 {
            let segment = run.segment;
            let offset = run.offsets[middle];
            let length = run.entry_length.max(ENTRY_MIN);
            let bytes = entry_bytes(shared, &self.prefetched, segment, offset, length).await?;
            let entry = check_entry(shared, segment, offset, &bytes)?;
            match self.next.checked_sub(entry.sequence) {
                Some(within) if within < entry.count.into() => return Ok(middle),
                Some(_) => low = middle,
                None => high = middle,
            }
            middle = low + (high - low) / 2;
        }
        Ok(low)
    }

    /// Reads the next entries that are close together in the file.
    ///
    /// It adds their events to `batch`, and advances the cursor. The limits are checked only
    /// between entries, so the batch can exceed them. The run must have an unread entry.
    async fn read_piece(
        &mut self,
        shared: &Shared,
        batch: &mut Batch,
        bytes_max: usize,
        events_max: usize,
    ) -> Result<(), ReadError> {
        let run = self.run.as_mut().expect("a run was found");
        let segment = run.segment;
        let place = ChecksumSeed::new(shared.store, segment.into());
        let start = run.offsets[run.at];
        // The piece must not be used beyond the entry at `last_offset`. Later bytes may have been
        // read before they were durable.
        let (piece, last_offset) = match self.prefetched.at(segment, start) {
            Some(prefetched) => prefetched,
            None => run.read_nearby(shared, &mut self.buffer).await?,
        };

        while let Some(&offset) = run.offsets.get(run.at) {
            if offset > last_offset || batch.size() >= bytes_max || batch.len() >= events_max {
                return Ok(());
            }

            // The size of the piece was an estimate, so it can end within an entry.
            let rest = piece.get((offset - start) as usize..).unwrap_or_default();
            let length = claimed_length(rest);
            let damaged = || damaged(segment, offset, "an event of a journal is corrupt");
            let completed;
            let bytes = match rest.get(..length) {
                Some(bytes) => bytes,
                None if offset > start => return Ok(()), // The next read starts with this entry.
                None => {
                    // Even the first entry is longer than the piece, so another piece would not
                    // help.
                    completed = complete_entry(shared, segment, offset, rest.to_vec()).await?;
                    &completed[..]
                }
            };

            // A valid checksum does not prove that the offset has led to the requested event.
            let entry = Entry::check(place, offset.into(), bytes).ok_or_else(damaged)?;
            let end = entry.sequence + u64::from(entry.count);
            // An append without events has the sequence number of the event that follows it.
            let fits = entry.kind == Kind::Events
                && entry.subject == self.journal
                && (entry.sequence == self.next || (entry.sequence..end).contains(&self.next));
            if !fits {
                return Err(damaged());
            }

            let mut records = entry.records;
            for sequence in entry.sequence..end {
                let record = Record::take(&mut records).ok_or_else(damaged)?;
                // The cursor may have started in the middle of this entry.
                if sequence >= self.next {
                    batch.add_from(Origin::of(&entry, segment, offset), sequence, &record);
                }
            }
            self.next = end;
            run.at += 1;
        }

        Ok(())
    }
}

impl OpenRun {
    /// Reads the next entries that are close together. Also returns the offset of the last one.
    async fn read_nearby<'b>(
        &self,
        shared: &Shared,
        buffer: &'b mut Vec<u8>,
    ) -> Result<(&'b [u8], u32), ReadError> {
        let start = self.offsets[self.at];
        let mut end = start;
        for &offset in &self.offsets[self.at..] {
            if offset - end > GAP_MAX || offset - start > PIECE {
                break;
            }
            end = offset;
        }
        // The last entry may be longer than the average.
        let last = self.entry_length.min(PIECE as usize) + ENTRY_MIN;
        let wanted = (end - start) as usize + last;
        if buffer.len() < wanted {
            *buffer = vec![0; wanted];
        }
        let file = file_of(self.segment.into());
        let into = &mut buffer[..wanted];
        let read = shared.reader.read_at(&file, start.into(), into).await?;
        Ok((&buffer[..read], end))
    }
}

/// Returns whether to look the data up in the index again. A segment can be retired between the
/// lookup and the read, and its live data is then in another segment. The data is lost only if the
/// index names the `missing` segment a second time.
pub(crate) fn may_have_moved(error: &ReadError, segment: u32, missing: &mut Option<u32>) -> bool {
    matches!(error, ReadError::Storage(error) if error.kind == StorageErrorKind::NotFound)
        && missing.replace(segment) != Some(segment)
}

/// Reads a snapshot or a state, and returns its type, version and payload.
pub(crate) async fn read_snapshot(
    shared: &Shared,
    located: Located,
) -> Result<(u32, u32, Vec<u8>), ReadError> {
    read_snapshot_with(shared, &Prefetched::default(), located).await
}

/// Like [`read_snapshot`], for a snapshot that may have been prefetched.
pub(crate) async fn read_snapshot_with(
    shared: &Shared,
    prefetched: &Prefetched,
    located: Located,
) -> Result<(u32, u32, Vec<u8>), ReadError> {
    match read_whole(shared, prefetched, located).await {
        Ok(snapshot) => Ok(snapshot),
        Err(error) => Err(shared.failed_to_read(error).await),
    }
}

/// Returns where a state was first written, unless a compaction has moved it.
pub(crate) async fn origin_of(
    shared: &Shared,
    prefetched: &Prefetched,
    located: Located,
) -> Result<Option<Origin>, ReadError> {
    let segment = located.segment;
    let offset = located.offset;
    let length = likely_length(located.length, 1);
    let bytes = match entry_bytes(shared, prefetched, segment, offset, length).await {
        Err(error) if may_have_moved(&error, segment, &mut None) => return Ok(None),
        bytes => bytes?,
    };
    let entry = check_entry(shared, segment, offset, &bytes)?;
    Ok(Origin::of(&entry, segment, offset))
}

async fn read_whole(
    shared: &Shared,
    prefetched: &Prefetched,
    located: Located,
) -> Result<(u32, u32, Vec<u8>), ReadError> {
    let segment = located.segment;
    let offset = located.offset;
    let length = likely_length(located.length, 1);
    let bytes = entry_bytes(shared, prefetched, segment, offset, length).await?;
    let entry = check_entry(shared, segment, offset, &bytes)?;
    let mut records = entry.records;
    let record = Record::take(&mut records).filter(|_| entry.sequence == located.sequence);
    let record = record
        .ok_or_else(|| damaged(located.segment, located.offset, "a snapshot is malformed"))?;
    Ok((record.kind, record.version, record.payload.to_vec()))
}

fn check_entry<'b>(
    shared: &Shared,
    segment: u32,
    offset: u32,
    bytes: &'b [u8],
) -> Result<Entry<'b>, ReadError> {
    let place = ChecksumSeed::new(shared.store, segment.into());
    let entry = Entry::check(place, offset.into(), bytes);
    entry.ok_or_else(|| damaged(segment, offset, "an entry is corrupt"))
}

/// Returns the bytes of one entry. That takes one read if it has at most `length` bytes.
async fn entry_bytes(
    shared: &Shared,
    prefetched: &Prefetched,
    segment: u32,
    offset: u32,
    length: usize,
) -> Result<Vec<u8>, ReadError> {
    if let Some(bytes) = prefetched.entry(segment, offset) {
        return Ok(bytes.to_vec());
    }
    let file = file_of(segment.into());
    let mut bytes = vec![0; length];
    let read = shared
        .reader
        .read_at(&file, offset.into(), &mut bytes)
        .await?;
    bytes.truncate(read);
    complete_entry(shared, segment, offset, bytes).await
}

/// Returns the unverified length of the entry that starts with `bytes`, or `usize::MAX` if they are
/// too few to contain the length.
fn claimed_length(bytes: &[u8]) -> usize {
    if bytes.len() >= PREFIX {
        Entry::length(bytes)
    } else {
        usize::MAX
    }
}

/// Returns all bytes of the entry that starts with `bytes`.
///
/// It reads the rest from the file, or drops the bytes after the entry. The result is not verified,
/// and is too short if the file ends early.
async fn complete_entry(
    shared: &Shared,
    segment: u32,
    offset: u32,
    mut bytes: Vec<u8>,
) -> Result<Vec<u8>, ReadError> {
    let file = file_of(segment.into());
    let read = bytes.len();

    // The checksum has not been verified yet, and a damaged length must not cause a huge
    // allocation.
    let length_max = crate::common::transaction::TRANSACTION_MAX + HEAD_MAX;
    let length = claimed_length(&bytes);
    // This also rejects bytes that are too few to contain a length.
    if length > length_max {
        return Err(damaged(
            segment,
            offset,
            "the length of an entry is invalid",
        ));
    }

    if length > bytes.len() {
        bytes.resize(length, 0);
        let rest = &mut bytes[read..];
        let more = shared
            .reader
            .read_at(&file, u64::from(offset) + read as u64, rest)
            .await?;
        bytes.truncate(read + more);
    }

    bytes.truncate(length);
    Ok(bytes)
}

async fn read_offsets(shared: &Shared, segment: u32, at: u32) -> Result<Vec<u32>, ReadError> {
    let file = file_of(segment.into());
    let mut bytes = vec![0; 64];
    loop {
        let wanted = bytes.len();
        let read = shared.reader.read_at(&file, at.into(), &mut bytes).await?;
        bytes.truncate(read);
        match table::take_offsets(&bytes) {
            Some(Ok(offsets)) => return Ok(offsets),
            Some(Err(needed)) if needed > wanted && read == wanted => bytes.resize(needed, 0),
            _ => {
                return Err(damaged(segment, at, "its index table is malformed"));
            }
        }
    }
}

fn damaged(segment: u32, offset: u32, what: &str) -> ReadError {
    ReadError::Damaged(Damage::new(segment.into(), offset.into(), what))
}
