//! The pending writes and the compaction of the journal (sans-I/O).
//!
//! A snapshot of all reminders would not fit in one append. Compaction therefore notes the current
//! sequence, and appends the live reminders again in small steps between the other events. When
//! the copies are durable, the events after that sequence describe the whole state. It then saves
//! an empty snapshot at that sequence, and deletes the events up to it. A crash at any point leaves
//! a journal that leads to the same state.

use std::collections::BTreeSet;
use std::ops::Bound;

use super::record::Encoded;
use super::table::Table;

/// The approximate cost of an event in the store, beyond its payload.
const EVENT_OVERHEAD: usize = 16;

/// Returns the approximate size in the store of an event with a payload of this length.
pub(super) fn weight(payload: usize) -> u64 {
    (payload + EVENT_OVERHEAD) as u64
}

#[derive(Debug)]
pub(super) struct Log {
    /// The size of an append and of a compaction step, and the garbage that is always tolerated.
    step_bytes: u64,
    /// The sequence of the last durable event.
    sequence: u64,
    unwritten: Vec<Encoded>,
    unwritten_bytes: u64,
    /// The size of what a recovery reads, once the current compaction is complete.
    bytes: u64,
    compaction: Option<Compaction>,
    /// Whether a purge waits for a compaction to start.
    is_purge_due: bool,
}

#[derive(Debug)]
struct Compaction {
    /// The sequence of the last event before the copies.
    sequence: u64,
    /// The slots that remain to be copied.
    slots: std::ops::Range<usize>,
    /// The start of the remembered keys that remain to be copied, or `None` when all are copied.
    keys: Option<Bound<Box<str>>>,
    is_purge: bool,
}

impl Log {
    pub(super) fn new(step_bytes: u64) -> Self {
        Self {
            step_bytes,
            sequence: 0,
            unwritten: Vec::new(),
            unwritten_bytes: 0,
            bytes: 0,
            compaction: None,
            is_purge_due: false,
        }
    }

    /// Notes that recovery has read an event or snapshot with a payload of this length.
    pub(super) fn recovered(&mut self, sequence: u64, payload: usize) {
        self.sequence = sequence;
        self.bytes += weight(payload);
    }

    pub(super) fn push(&mut self, event: Encoded) {
        self.bytes += weight(event.payload.len());
        self.unwritten_bytes += weight(event.payload.len());
        self.unwritten.push(event);
    }

    pub(super) fn is_durable(&self) -> bool {
        self.unwritten.is_empty()
    }

    /// Returns whether the pending events fill an append.
    pub(super) fn is_full(&self) -> bool {
        self.unwritten_bytes >= self.step_bytes
    }

    /// Returns the last sequence of the journal and the events to append after it.
    pub(super) fn next_append(&self) -> Option<(u64, &[Encoded])> {
        let mut bytes = 0;
        let fitting = self.unwritten.iter().take_while(|event| {
            bytes += weight(event.payload.len());
            bytes <= 4 * self.step_bytes
        });
        let events = self.unwritten.get(..fitting.count().max(1))?;
        Some((self.sequence, events))
    }

    /// Notes that the first `count` pending events are durable.
    pub(super) fn appended(&mut self, count: usize) {
        self.sequence += count as u64;
        for event in self.unwritten.drain(..count) {
            self.unwritten_bytes -= weight(event.payload.len());
        }
        if self.unwritten.is_empty() {
            self.unwritten = Vec::new();
        }
    }

    pub(super) fn is_compacting(&self) -> bool {
        self.compaction.is_some() || self.is_purge_due
    }

    /// Requests a compaction, however little garbage there is.
    pub(super) fn purge(&mut self) {
        self.is_purge_due = self.sequence > 0 || !self.is_durable();
    }

    /// Returns whether the compaction that [`purge`](Self::purge) has requested is unfinished.
    pub(super) fn is_purging(&self) -> bool {
        self.is_purge_due
            || self
                .compaction
                .as_ref()
                .is_some_and(|compaction| compaction.is_purge)
    }

    /// Copies one step of the live state, if a third of the journal is garbage.
    ///
    /// A compaction that has started always continues, and a purge starts one regardless of the
    /// garbage. `table` holds the reminders, `keys` the entities that are activated after each
    /// start, and `live_bytes` is the size of the events that describe both.
    pub(super) fn compact(&mut self, table: &Table, keys: &BTreeSet<Box<str>>, live_bytes: u64) {
        let has_garbage = self.bytes > live_bytes + live_bytes / 2 + self.step_bytes;
        let mut compaction = match self.compaction.take() {
            Some(compaction) => compaction,
            None if !has_garbage && !self.is_purge_due => return,
            None => {
                // Only the events from here on remain after the compaction.
                self.bytes = 0;
                Compaction {
                    // The pending events are written before the copies, so they are replaced too.
                    sequence: self.sequence + self.unwritten.len() as u64,
                    // A reminder that is set later writes its own event, and needs no copy.
                    slots: 0..table.slots(),
                    keys: Some(Bound::Unbounded),
                    is_purge: std::mem::take(&mut self.is_purge_due),
                }
            }
        };

        // The reminders are copied first and the remembered keys last, so `next_truncation` can
        // take `keys == None` as the end of the copying.
        let limit = self.bytes + self.step_bytes;
        while self.bytes < limit {
            if let Some(slot) = compaction.slots.next() {
                if let Some(record) = table.in_slot(slot) {
                    self.push(Encoded::set(record));
                }
            } else if let Some(start) = compaction.keys.take()
                && let Some(key) = keys.range((start, Bound::Unbounded)).next()
            {
                self.push(Encoded::remembered(key, true));
                compaction.keys = Some(Bound::Excluded(key.clone()));
            } else {
                break;
            }
        }
        self.compaction = Some(compaction);
    }

    /// Returns the sequence up to which an empty snapshot may now replace the events.
    pub(super) fn next_truncation(&self) -> Option<u64> {
        let compaction = self.compaction.as_ref()?;
        (compaction.keys.is_none() && self.is_durable()).then_some(compaction.sequence)
    }

    /// Notes that the snapshot is durable and the events are deleted.
    pub(super) fn truncated(&mut self) {
        self.compaction = None;
    }
}
