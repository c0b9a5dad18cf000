//! Finds the event that makes a projection fail. It has no clock and does no I/O.
//!
//! The events of a failed batch become suspects. Later attempts deliver each suspect separately,
//! together with the rest of its transaction only. Suspects are identified by journal and sequence
//! number, because an in-memory read model receives other batches each time it is rebuilt.

use std::collections::HashSet;

use super::EventId;
use super::status::Part;
use crate::follow::{Batch, Cursor};

/// Returns the end of the longest part from `start` that has at most `events_max` events or one
/// transaction, and the cursor after it. Returns `None` if that is not shorter than `start..end`.
pub(super) fn shorten(
    batch: &Batch,
    (start, end): (usize, usize),
    events_max: usize,
) -> Option<(usize, Cursor)> {
    let limit = Some(start.saturating_add(events_max)).filter(|limit| *limit < end)?;
    let mut ends = (start + 1..=limit).rev().chain(limit + 1..end);
    ends.find_map(|index| Some((index, batch.cursor_before(index)?)))
}

/// The events of the last failure that have not been processed since.
#[derive(Default)]
pub(super) struct Suspects(HashSet<EventId>);

impl Suspects {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Records a failure. A failure without events does not clear the earlier suspects.
    pub(super) fn failed(&mut self, events: &[EventId]) {
        if !events.is_empty() {
            self.0 = events.iter().cloned().collect();
        }
    }

    pub(super) fn passed(&mut self, part: &Part) {
        if !self.is_empty() {
            for index in part.range.clone() {
                self.0.remove(&EventId::at(&part.batch, index));
            }
        }
    }

    pub(super) fn clear(&mut self) {
        self.0 = HashSet::new();
    }

    /// Returns the end of the part of `batch` that begins at `start`, and the cursor after it.
    pub(super) fn split(&self, batch: &Batch, start: usize) -> (usize, Cursor) {
        let whole = || (batch.len(), batch.cursor().clone());
        if self.is_empty() {
            return whole();
        }
        let is_suspect = |index: &usize| self.0.contains(&EventId::at(batch, *index));
        let Some(suspect) = (start..batch.len()).find(is_suspect) else {
            return whole();
        };
        let boundary = |index| Some((index, batch.cursor_before(index)?));
        // The part ends before the suspect's transaction, unless that transaction comes first.
        let before = (start + 1..=suspect).rev().find_map(boundary);
        let after = || (suspect + 1..batch.len()).find_map(boundary);
        before.or_else(after).unwrap_or_else(whole)
    }
}
