//! Fetches the scattered entries that a reader is about to need, in up to three batches of reads.
//!
//! 1. The offsets of the entries, from the tables of finished segments.
//! 2. The entries, each with the average length in its run. The log records no other length.
//! 3. The rest of each entry that was longer.
//!
//! The result is only a cache of durable bytes, which never change. A reader still follows the
//! index, verifies each entry, and reads whatever the result lacks.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use super::Shared;
use super::format::entry::Entry;
use super::format::table;
use super::index::{Entries, Journal, Located, Run};
use crate::common::error::ReadError;
use crate::common::files::file_of;
use crate::common::record::{HEAD_MAX, PREFIX};
use crate::storage::{FileRange, StorageErrorKind};

/// The approximate size of the entries of one prefetch.
const BYTES_MAX: usize = 1 << 20;
/// A smaller event counts as this size, which limits the number of ranges.
const EVENT_BYTES_MIN: usize = 64;
/// Reading a gap of this size costs about as much as reading a further range.
const GAP_MAX: usize = 512;
/// A longer list of offsets is left to the reader.
const OFFSETS_BYTES_MAX: usize = 64 << 10;

/// A segment, and an offset in it.
type Place = (u32, u32);

/// What a reader is about to read of one journal.
#[derive(Default)]
pub(crate) struct Upcoming {
    pub(crate) journal: u64,
    pub(crate) events: Range<u64>,
    pub(crate) snapshots: [Option<Located>; 2],
}

/// The result of a prefetch. Clones share its bytes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Prefetched(Option<Arc<Spans>>);

#[derive(Debug, Default)]
struct Spans(BTreeMap<Place, Span>);

#[derive(Debug)]
struct Span {
    /// The last offset that was requested. An entry after it may not have been durable.
    last: u32,
    bytes: Vec<u8>,
}

impl Prefetched {
    /// Returns the bytes from `offset` on, and the last offset at which they may be used.
    pub(super) fn at(&self, segment: u32, offset: u32) -> Option<(&[u8], u32)> {
        self.0.as_ref()?.at((segment, offset))
    }

    /// Returns the bytes of an entry, if it is complete.
    pub(super) fn entry(&self, segment: u32, offset: u32) -> Option<&[u8]> {
        let (bytes, _) = self.at(segment, offset)?;
        bytes.get(..Entry::length(bytes.get(..PREFIX)?))
    }

    /// Returns the offsets of a run, if they are complete.
    pub(super) fn offsets(&self, segment: u32, at: u32) -> Option<Vec<u32>> {
        self.0.as_ref()?.offsets((segment, at))
    }
}

/// The reads of one prefetch.
#[derive(Default)]
pub(crate) struct Prefetch {
    /// Entries with their estimated lengths.
    entries: Vec<(Place, usize)>,
    /// The runs whose offsets are in a table, with the events that are needed of each.
    tabled: Vec<(Place, Run, Range<u64>)>,
    /// The number of upcoming reads after which the next prefetch is due.
    pub(crate) covered: usize,
}

impl Prefetch {
    /// Plans about `bytes` of the upcoming reads, or none if the storage cannot batch reads.
    ///
    /// `covered` in the result is the number of elements of `upcoming` that the caller should read
    /// before it plans again.
    pub(crate) async fn new(
        shared: &Shared,
        upcoming: &[Upcoming],
        bytes: usize,
    ) -> Result<Self, ReadError> {
        let mut plan = Self::default();
        let mut bytes_left = bytes.min(BYTES_MAX);
        if shared.reader.as_ranges().is_none() {
            // The empty plan covers everything, so that the caller does not plan again for each
            // read.
            plan.covered = upcoming.len();
            return Ok(plan);
        }

        for upcoming in upcoming {
            // A read counts even if only a part of it fits, so that the caller always advances.
            plan.covered += 1;

            // The range is limited before the lookup, which would otherwise load groups of runs
            // that cannot fit.
            let Range { start, end } = upcoming.events;
            let events =
                start..end.min(start.saturating_add(bytes_left.div_ceil(EVENT_BYTES_MIN) as u64));
            if !events.is_empty() {
                // A journal that has been deleted adds nothing. Its reader finds that out itself.
                let add = |journal: &Journal| {
                    plan.add_events(&journal.runs, events.clone(), &mut bytes_left)
                };
                shared
                    .with_journal(upcoming.journal, &|run| run.overlaps(&events), add)
                    .await?;
            }

            plan.add_snapshots(&upcoming.snapshots, &mut bytes_left);
            if bytes_left == 0 {
                break;
            }
        }

        Ok(plan)
    }

    fn add_snapshots(&mut self, snapshots: &[Option<Located>], left: &mut usize) {
        for located in snapshots.iter().flatten() {
            if *left > 0 {
                let length = located.length as usize + HEAD_MAX;
                self.entries
                    .push(((located.segment, located.offset), length));
                *left = left.saturating_sub(length.max(EVENT_BYTES_MIN));
            }
        }
    }

    /// Plans about `bytes` of these entries, each of which has about `length` bytes.
    pub(super) fn of_entries(segment: u32, offsets: &[u32], length: usize, bytes: usize) -> Self {
        let count = 1 + bytes.min(BYTES_MAX) / length.max(EVENT_BYTES_MIN);
        let entries = offsets.iter().map(|&offset| ((segment, offset), length));
        Self {
            entries: entries.take(count).collect(),
            ..Self::default()
        }
    }

    fn add_events(&mut self, runs: &[Run], events: Range<u64>, left: &mut usize) {
        for run in &runs[runs.partition_point(|run| run.end <= events.start)..] {
            let each = (u64::from(run.bytes) / (run.end - run.first).max(1)) as usize;
            let each = each.max(EVENT_BYTES_MIN);
            let first = events.start.max(run.first);
            let end = events
                .end
                .min(run.end)
                .min(first + left.div_ceil(each) as u64);
            if first >= end {
                return;
            }
            *left = left.saturating_sub((end - first) as usize * each);
            match &run.entries {
                Entries::Here(offsets) => self.add_entries(run, offsets, first..end),
                Entries::Group(_) => unreachable!("the groups of these events are resolved"),
                Entries::InTable(at) => {
                    self.tabled
                        .push(((run.segment, *at), run.clone(), first..end))
                }
            }
        }
    }

    fn add_entries(&mut self, run: &Run, offsets: &[u32], events: Range<u64>) {
        let entry_of = |sequence| likely_entry(run.first..run.end, offsets.len(), sequence);
        let length = likely_length(run.bytes, offsets.len());
        let offsets = offsets.get(entry_of(events.start)..=entry_of(events.end - 1));
        let places = offsets.into_iter().flatten().map(|&at| (run.segment, at));
        self.entries.extend(places.map(|place| (place, length)));
    }

    pub(crate) async fn run(self, shared: &Shared) -> Result<Prefetched, ReadError> {
        if self.entries.is_empty() && self.tabled.is_empty() {
            return Ok(Prefetched::default());
        }
        // Boxed, so that it does not add to the size of every read.
        match Box::pin(self.fetch(shared)).await {
            // Compaction has moved some entries. The reader finds them through the index.
            Err(ReadError::Storage(error)) if error.kind == StorageErrorKind::NotFound => {
                Ok(Prefetched::default())
            }
            spans => Ok(Prefetched(Some(Arc::new(spans?)))),
        }
    }

    async fn fetch(mut self, shared: &Shared) -> Result<Spans, ReadError> {
        let mut lists = Vec::with_capacity(self.tabled.len());
        for (place, run, _) in &self.tabled {
            // Two numbers, and an offset of about four bytes for each entry.
            let length = (10 + 4 * (run.end - run.first)).min(OFFSETS_BYTES_MAX as u64);
            lists.push((*place, length as usize));
        }
        let mut tables = Spans::read(shared, lists).await?;
        for (place, run, events) in std::mem::take(&mut self.tabled) {
            if let Some(offsets) = tables.offsets(place) {
                self.add_entries(&run, &offsets, events);
            }
        }
        let mut spans = Spans::read(shared, self.entries).await?;
        spans.complete_entries(shared).await?;
        spans.0.append(&mut tables.0);
        Ok(spans)
    }
}

impl Spans {
    fn at(&self, (segment, offset): Place) -> Option<(&[u8], u32)> {
        let (&(_, start), span) = self.0.range((segment, 0)..=(segment, offset)).next_back()?;
        let bytes = span.bytes.get((offset - start) as usize..)?;
        (offset <= span.last).then_some((bytes, span.last))
    }

    fn offsets(&self, place: Place) -> Option<Vec<u32>> {
        table::take_offsets(self.at(place)?.0)?.ok()
    }

    /// Reads these places, and merges those that are close together.
    async fn read(shared: &Shared, mut places: Vec<(Place, usize)>) -> Result<Self, ReadError> {
        places.sort_unstable();
        let mut ranges = Vec::new();
        let mut bounds = Vec::new();
        let is_close = |(a, length): &(Place, usize), (b, _): &(Place, usize)| {
            a.0 == b.0 && (b.1 - a.1) as usize <= length + GAP_MAX
        };
        for close in places.chunk_by(is_close) {
            let (first, _) = close[0];
            let ((_, last), length) = close[close.len() - 1];
            ranges.push(range(first, 0..(last - first.1) as usize + length));
            bounds.push((first, last));
        }
        let read = read_ranges(shared, &ranges).await?.into_iter().zip(bounds);
        let spans = read.map(|(bytes, (first, last))| (first, Span { last, bytes }));
        Ok(Self(spans.collect()))
    }

    /// Reads the rest of the last entry of each span. All other entries are complete.
    async fn complete_entries(&mut self, shared: &Shared) -> Result<(), ReadError> {
        // The lengths have not been verified yet, so their sum needs a limit.
        let mut ranges = Vec::new();
        let mut incomplete = Vec::new();
        let mut left = BYTES_MAX;
        for (&place, Span { last, bytes }) in &mut self.0 {
            let start = (*last - place.1) as usize;
            let length = bytes.get(start..start + PREFIX).map_or(0, Entry::length);
            let rest = bytes.len()..start.saturating_add(length);
            if (1..=left).contains(&rest.len()) {
                left -= rest.len();
                ranges.push(range(place, rest));
                incomplete.push(bytes);
            }
        }
        for (rest, bytes) in read_ranges(shared, &ranges).await?.iter().zip(incomplete) {
            bytes.extend_from_slice(rest);
        }
        Ok(())
    }
}

fn range((segment, offset): Place, relative: Range<usize>) -> FileRange {
    FileRange {
        file: file_of(segment.into()),
        offset: u64::from(offset) + relative.start as u64,
        length: relative.len(),
    }
}

async fn read_ranges(shared: &Shared, ranges: &[FileRange]) -> Result<Vec<Vec<u8>>, ReadError> {
    match shared.reader.as_ranges() {
        Some(reader) => Ok(reader.read_ranges(ranges).await?),
        None => Ok(Vec::new()),
    }
}

/// Returns which of a run's entries has `sequence`, if all have the same number of events.
pub(super) fn likely_entry(run: Range<u64>, entries: usize, sequence: u64) -> usize {
    ((sequence - run.start) * entries as u64 / (run.end - run.start)) as usize
}

/// Returns enough bytes for an average one of these entries, whose records have `bytes` in all.
pub(super) fn likely_length(bytes: u32, entries: usize) -> usize {
    bytes as usize / entries.max(1) + HEAD_MAX
}
