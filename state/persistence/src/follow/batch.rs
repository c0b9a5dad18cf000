//! [`Batch`]: a sequence of events, and the cursor after them.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::cursor::Cursor;
#[cfg(feature = "actors")]
use super::cursor::Stage;
use super::selection::Filter;
use crate::Event;
use crate::common::record::Record;
use crate::store::shared::Shared;

/// A sequence of events, and the cursor after them.
///
/// The events of one append or transaction are in one batch, unless they existed when the reader
/// began.
#[derive(Debug, Default)]
pub struct Batch {
    bytes: Vec<u8>,
    events: Vec<Span>,
    /// The position of the reader before this batch.
    #[cfg(feature = "actors")]
    pub(super) origin: Stage,
    pub(super) cursor: Cursor,
    /// When the first event was written, in Unix milliseconds, or 0 if that is unknown.
    pub(super) written_ms: u64,
    /// Whether the reader must save the cursor even if the batch has no events.
    pub(super) is_milestone: bool,
    pub(super) is_last: bool,
}

#[derive(Debug)]
struct Span {
    journal: Arc<str>,
    /// The number of the journal. A name that is used again after a deletion has another one.
    #[cfg_attr(
        not(feature = "actors"),
        expect(dead_code, reason = "only projections skip events")
    )]
    number: u64,
    name: Arc<str>,
    sequence: u64,
    version: u32,
    /// The log position of its transaction, or the number of its journal if it already existed
    /// when the reader began.
    #[cfg_attr(
        not(feature = "actors"),
        expect(dead_code, reason = "only projections split batches")
    )]
    place: u64,
    /// When it was written, in Unix milliseconds, or 0 if that is unknown.
    #[cfg_attr(
        not(feature = "actors"),
        expect(dead_code, reason = "only decoded events have a time")
    )]
    written_ms: u64,
    /// The range of its payload in `Batch::bytes`.
    start: usize,
    end: usize,
}

impl Batch {
    /// Returns each event with the name of its journal.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&Arc<str>, Event<'_>)> {
        (0..self.events.len()).map(|index| self.get(index))
    }

    pub(super) fn get(&self, index: usize) -> (&Arc<str>, Event<'_>) {
        let span = &self.events[index];
        let event = Event {
            sequence: span.sequence,
            name: &span.name,
            version: span.version,
            payload: &self.bytes[span.start..span.end],
        };
        (&span.journal, event)
    }

    /// Returns the number of the journal of the event at `index`.
    #[cfg(feature = "actors")]
    pub(super) fn journal_number(&self, index: usize) -> u64 {
        self.events[index].number
    }

    /// Returns when the event at `index` was written.
    #[cfg(feature = "actors")]
    pub(super) fn written_at(&self, index: usize) -> Option<SystemTime> {
        known_time(self.events[index].written_ms)
    }

    /// Returns the cursor between the event at `index` and the one before it, or the cursor of the
    /// batch if `index` is its length. There is no cursor inside a transaction.
    #[cfg(feature = "actors")]
    pub(super) fn cursor_before(&self, index: usize) -> Option<Cursor> {
        let Some(next) = self.events.get(index) else {
            return Some(self.cursor.clone());
        };
        let stage = match self.origin {
            Stage::Existing { history, begun, .. } => Stage::Existing {
                history,
                begun,
                journal: next.place,
                sequence: next.sequence,
            },
            _ if index > 0 && self.events[index - 1].place == next.place => return None,
            Stage::Log { history, .. } => Stage::Log {
                history,
                position: next.place,
            },
            Stage::Start => return None,
        };
        Some(Cursor { stage })
    }

    /// Returns the number of events. A batch without events only advances the cursor.
    #[must_use]
    pub fn len(&self) -> usize {
        self.events.len()
    }

    /// Returns whether the batch has no events.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    /// Returns the position after these events. Save it together with their results.
    #[must_use]
    pub fn cursor(&self) -> &Cursor {
        &self.cursor
    }

    /// Returns whether the batch reached the end of the log when it was read.
    #[must_use]
    pub fn is_last(&self) -> bool {
        self.is_last
    }

    /// Returns when the first event was written. This is unknown for events that existed when the
    /// reader began.
    #[must_use]
    pub fn written(&self) -> Option<SystemTime> {
        known_time(self.written_ms)
    }

    /// Returns the total size of the payloads, in bytes.
    pub(super) fn size(&self) -> usize {
        self.bytes.len()
    }

    /// Adds the event that stands for the deletion of a journal.
    pub(super) fn add_deletion(
        &mut self,
        (number, journal): (u64, &str),
        (place, sequence): (u64, u64),
        written_ms: u64,
    ) {
        self.events.push(Span {
            journal: journal.into(),
            number,
            name: super::DELETED.into(),
            sequence,
            version: 0,
            place,
            written_ms,
            start: 0,
            end: 0,
        });
    }

    /// Adds an event if the filter selects it.
    pub(super) fn add(
        &mut self,
        shared: &Shared,
        filter: &mut Filter,
        (number, journal): (u64, &Arc<str>),
        (place, sequence): (u64, u64),
        written_ms: u64,
        record: &Record<'_>,
    ) {
        let Some(name) = filter.event(shared, record.kind) else {
            return;
        };
        let start = self.bytes.len();
        self.bytes.extend_from_slice(record.payload);
        self.events.push(Span {
            journal: journal.clone(),
            number,
            name,
            sequence,
            version: record.version,
            place,
            written_ms,
            start,
            end: self.bytes.len(),
        });
    }
}

fn known_time(unix_ms: u64) -> Option<SystemTime> {
    (unix_ms > 0).then(|| SystemTime::UNIX_EPOCH + Duration::from_millis(unix_ms))
}
