//! [`Latest`]: the entries of the last commits, which subscribers are about to read. Sans-I/O.

use std::collections::VecDeque;

use super::{Entry, EntryKind, Span};

#[derive(Default)]
pub(super) struct Latest {
    entries: VecDeque<Entry>,
    bytes: usize,
}

impl Latest {
    /// Returns the states and events of a commit that fit into half a segment.
    pub(super) fn select(entries: &[Entry], segment_bytes: u64) -> Vec<Entry> {
        let mut left = segment_bytes as usize / 2;
        let mut selected = Vec::with_capacity(entries.len());
        for entry in entries {
            if matches!(entry.kind, EntryKind::State | EntryKind::Event) && entry.size() <= left {
                left -= entry.size();
                selected.push(entry.clone());
            }
        }
        selected
    }

    /// Adds the entries of a durable commit. Older ones stay up to a sixteenth of a segment in all.
    pub(super) fn add(&mut self, selected: Vec<Entry>, segment_bytes: u64) {
        self.bytes += selected.iter().map(Entry::size).sum::<usize>();
        while self.bytes > segment_bytes as usize / 16
            && let Some(oldest) = self.entries.pop_front()
        {
            self.bytes -= oldest.size();
        }
        self.entries.extend(selected);
    }

    /// Returns all entries of a span, or none if one is missing.
    pub(super) fn get(&self, mut span: Span) -> Vec<Entry> {
        let mut found = Vec::new();
        for entry in self.entries.iter().rev() {
            if span.includes(entry) && entry.sequence == span.last {
                found.push(entry.clone());
                if span.last == span.first {
                    found.reverse();
                    return found;
                }
                span.last -= 1;
            }
        }
        Vec::new()
    }
}
