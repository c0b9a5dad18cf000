//! The table is the last frame of a finished segment. It lists what the segment adds to the index,
//! so that opening a store reads no events. It is only an optimization: a segment without a table
//! is scanned.
//!
//! An optional last section has the next free journal number, and the journals of earlier segments
//! that this segment deletes.
//!
//! The last 16 bytes of the file are the trailer, which locates the table. It has the offset of the
//! table's frame (u64), a magic number (u32) and a checksum (u32).

use std::ops::Range;

use super::{ChecksumSeed, u32_at, u64_at};
use crate::common::types::Types;
use crate::common::varint::{put, put_bytes, take, take_bytes, take_u32};
use crate::log::index::{Entries, Index, Journal, Located, Run, Touched};

pub(crate) const TRAILER: usize = 16;
const MAGIC: u32 = u32::from_le_bytes(*b"tWe1");

pub(crate) fn trailer(place: ChecksumSeed, table: u64, at: u64) -> [u8; TRAILER] {
    let mut bytes = [0; TRAILER];
    bytes[..8].copy_from_slice(&table.to_le_bytes());
    bytes[8..12].copy_from_slice(&MAGIC.to_le_bytes());
    let checksum = place.checksum(at, &bytes[..12]);
    bytes[12..].copy_from_slice(&checksum.to_le_bytes());
    bytes
}

/// Returns the offset of the table, if `bytes` are the trailer that was written at `at`.
pub(crate) fn find(place: ChecksumSeed, bytes: &[u8], at: u64) -> Option<u64> {
    let is_trailer = bytes.len() == TRAILER
        && u32_at(bytes, 8) == MAGIC
        && place.checksum(at, &bytes[..12]) == u32_at(bytes, 12);
    is_trailer.then(|| u64_at(bytes, 0))
}

/// The location of a run's entry offsets in a table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TabledRun {
    pub(crate) journal: u64,
    /// The index of the run among the journal's runs.
    pub(crate) run: usize,
    /// Offset in the segment.
    pub(crate) at: u32,
}

/// Appends the table of a segment to `into`, whose first byte will be at the offset `start` of the
/// segment. `touched` has the journals that the segment has changed.
///
/// Returns where the table has the entry offsets of each *run*, which is a series of consecutive
/// events of one journal, so that the index can drop them from memory. The result is empty if the
/// table was encoded in advance.
pub(crate) fn encode(
    index: &Index,
    types: &Types,
    segment: u32,
    touched: &Touched,
    start: u64,
    into: &mut Vec<u8>,
) -> Vec<TabledRun> {
    let mut tabled = Vec::new();
    // The journals may have left memory since this table was encoded.
    if let Some(table) = &touched.table {
        into.extend_from_slice(table);
        return tabled;
    }

    put(into, index.oldest);
    let written = types.in_segment(segment);
    put(into, written.len() as u64);
    for (number, name) in written {
        put(into, number.into());
        put_bytes(into, name.as_bytes());
    }

    // A table that is written on opening omits the journals that a later segment has deleted.
    let journals = touched.journals.iter();
    let journals = journals.filter_map(|&number| Some((number, index.journal(number)?)));
    put(into, journals.clone().count() as u64);
    for (number, journal) in journals {
        put(into, number);
        put_journal(into, journal, segment);

        // The index of each run is taken before the filter, because `TabledRun` refers to all runs
        // of the journal.
        let runs = journal.runs.iter().enumerate();
        let runs = runs.filter_map(|(at, run)| match &run.entries {
            Entries::Here(offsets) if run.segment == segment => Some((at, run, offsets)),
            _ => None,
        });
        put(into, runs.clone().count() as u64);
        for (at, run, offsets) in runs {
            put(into, run.first);
            put(into, run.end - run.first);
            put(into, run.bytes.into());
            put(into, run.is_cut.into());
            tabled.push(TabledRun {
                journal: number,
                run: at,
                at: (start + into.len() as u64) as u32,
            });
            put_offsets(into, offsets);
        }
    }

    if index.has_erased() {
        // The remaining journals may not show the highest number that was ever used.
        put(into, index.next_number);
        put_erased(into, &touched.erased);
    }

    tabled
}

/// Writes a journal's sequence numbers, and its name and snapshots if they are in `segment`.
fn put_journal(into: &mut Vec<u8>, journal: &Journal, segment: u32) {
    let is_home = journal.home == segment;
    put(into, is_home.into());
    if is_home {
        put_bytes(into, journal.name.as_bytes());
    }
    put(into, journal.last);
    put(into, journal.deleted);

    let snapshots = journal.snapshots.iter().flatten();
    let snapshots = snapshots.filter(|snapshot| snapshot.segment == segment);
    put(into, snapshots.clone().count() as u64);
    for snapshot in snapshots {
        put(into, snapshot.sequence);
        put(into, snapshot.offset.into());
        put(into, snapshot.length.into());
        put(into, snapshot.is_state.into());
    }
}

/// Writes the sorted numbers of deleted journals, each as a delta from the previous one.
fn put_erased(into: &mut Vec<u8>, erased: &[u64]) {
    put(into, erased.len() as u64);
    let mut before = 0;
    for &number in erased {
        put(into, number - before);
        before = number;
    }
}

/// Applies a table to the index. `start` is the offset of its first byte in the segment. Returns
/// `None` if the table is malformed.
pub(crate) fn decode(
    index: &mut Index,
    types: &mut Types,
    segment: u32,
    start: u64,
    table: &[u8],
) -> Option<()> {
    let bytes = &mut &*table;
    index.oldest = index.oldest.max(take(bytes)?);
    // Each list starts with its length. The event types come first, and then the journals.
    for _ in 0..take(bytes)? {
        let number = take_u32(bytes)?;
        let name = std::str::from_utf8(take_bytes(bytes)?).ok()?;
        types.define(number, name.into(), segment);
    }

    for _ in 0..take(bytes)? {
        let number = take(bytes)?;
        // The flag 1 means that this segment names the journal, and that the name follows.
        if take(bytes)? == 1 {
            let name = std::str::from_utf8(take_bytes(bytes)?).ok()?;
            index.define(number, name.into(), segment);
        }
        let journal = index.mention(number, segment);
        journal.last = journal.last.max(take(bytes)?);
        // `tail` is ahead of `last` only while a frame is being written.
        journal.tail = journal.last;
        let deleted = take(bytes)?;

        for _ in 0..take(bytes)? {
            journal.add_snapshot(take_snapshot(bytes, segment)?);
        }
        for _ in 0..take(bytes)? {
            journal.add_run(take_run(bytes, segment, start + table.len() as u64)?);
        }

        journal.delete(deleted);
    }

    // The last section exists only in a log that may have deleted journals.
    if !bytes.is_empty() {
        index.next_number = index.next_number.max(take(bytes)?);
        let mut number = 0u64;
        for _ in 0..take(bytes)? {
            number = number.checked_add(take(bytes)?)?;
            index.remove(number);
        }
    }

    Some(())
}

fn take_snapshot(bytes: &mut &[u8], segment: u32) -> Option<Located> {
    Some(Located {
        sequence: take(bytes)?,
        segment,
        offset: take_u32(bytes)?,
        length: take_u32(bytes)?,
        is_state: take(bytes)? == 1,
    })
}

/// Decodes a run. `table_end` is the offset in the segment at which `bytes` end.
fn take_run(bytes: &mut &[u8], segment: u32, table_end: u64) -> Option<Run> {
    let first = take(bytes)?;
    let end = first + take(bytes)?;
    let run_bytes = take_u32(bytes)?;
    let is_cut = take(bytes)? == 1;

    // The offsets are skipped to keep the index small. A reader fetches them when it needs them.
    let at = (table_end - bytes.len() as u64) as u32;
    skip_offsets(bytes)?;

    Some(Run {
        first,
        end,
        segment,
        bytes: run_bytes,
        is_cut,
        entries: Entries::InTable(at),
    })
}

/// A journal that a table changes, with events that it adds, moves or deletes.
pub(crate) struct Mention {
    pub(crate) journal: u64,
    pub(crate) events: Range<u64>,
    /// For a run: the place of its offsets in the segment.
    pub(crate) offsets_at: Option<u32>,
}

/// Visits everything that [`decode`] would change. Both stop at the same malformed byte.
///
/// `start` is the offset of the table's first byte in the segment. The mentions of one journal are
/// adjacent. Returns `None` if the table is malformed.
pub(crate) fn mentions(start: u64, table: &[u8], visit: &mut dyn FnMut(Mention)) -> Option<()> {
    let bytes = &mut &*table;
    let skip = |bytes: &mut &[u8], count| (0..count).try_for_each(|_| take(bytes).map(drop));
    let mut visit = |journal, events, offsets_at| {
        visit(Mention {
            journal,
            events,
            offsets_at,
        })
    };

    // The oldest segment and the types concern no journal.
    skip(bytes, 1)?;
    for _ in 0..take(bytes)? {
        skip(bytes, 1)?;
        take_bytes(bytes)?;
    }

    for _ in 0..take(bytes)? {
        let number = take(bytes)?;
        // The flag 1 means that the journal's name follows.
        if take(bytes)? == 1 {
            take_bytes(bytes)?;
        }
        let _last = take(bytes)?;
        let deleted = take(bytes)?;
        // Every listed journal is visited, also one without runs. The range has its deleted events.
        visit(number, 0..deleted.saturating_add(1), None);

        // A snapshot has four numbers, and changes no events.
        for _ in 0..take(bytes)? {
            skip(bytes, 4)?;
        }

        for _ in 0..take(bytes)? {
            let first = take(bytes)?;
            let end = first.saturating_add(take(bytes)?);
            skip(bytes, 2)?; // `Run::bytes` and `Run::is_cut`
            let at = start + (table.len() - bytes.len()) as u64;
            visit(number, first..end, Some(at as u32));
            skip_offsets(bytes)?;
        }
    }

    // The deletion of a journal affects all its events.
    if !bytes.is_empty() {
        let _next_number = take(bytes)?;
        let mut number = 0u64;
        for _ in 0..take(bytes)? {
            number = number.checked_add(take(bytes)?)?;
            visit(number, 0..u64::MAX, None);
        }
    }

    Some(())
}

/// Writes the number of offsets, their encoded size, and each offset as a delta from the previous
/// one.
fn put_offsets(into: &mut Vec<u8>, offsets: &[u32]) {
    put(into, offsets.len() as u64);
    let mut before = 0;
    let mut coded = Vec::with_capacity(offsets.len() * 2);
    for &offset in offsets {
        put(&mut coded, u64::from(offset - before));
        before = offset;
    }
    put_bytes(into, &coded);
}

/// Skips the output of [`put_offsets`].
fn skip_offsets(bytes: &mut &[u8]) -> Option<()> {
    take(bytes)?;
    take_bytes(bytes)?;
    Some(())
}

/// Decodes the offsets at the start of `bytes`. If they are incomplete, returns the number of bytes
/// that are needed.
pub(crate) fn take_offsets(mut bytes: &[u8]) -> Option<Result<Vec<u32>, usize>> {
    let whole = bytes.len();
    let count = take(&mut bytes)? as usize;
    let length = take(&mut bytes)? as usize;
    if bytes.len() < length {
        return Some(Err(whole - bytes.len() + length));
    }
    let mut offsets = Vec::with_capacity(count.min(length));
    let mut before = 0u32;
    for _ in 0..count {
        before = before.checked_add(take_u32(&mut bytes)?)?;
        offsets.push(before);
    }
    Some(Ok(offsets))
}
