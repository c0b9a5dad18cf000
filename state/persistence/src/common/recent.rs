//! [`Recent`]: the latest events that one journal handle has committed, kept in memory.
//!
//! The writer adds events after their sync, and while it holds the lock of the index that publishes
//! them. So they are durable, and a replay would return the same events. Any of them can be
//! missing.
//!
//! Lock order: the index, and then the recent events.

use super::transaction::Write;

/// Older events are dropped beyond this size. One read from the storage then returns many events.
const BYTES_MAX: usize = 128 << 10;

/// Consecutive events.
#[derive(Debug, Default)]
pub(crate) struct Recent {
    /// The sequence number of the first event, and the number after the last one.
    pub(crate) first: u64,
    end: u64,
    pub(crate) records: Vec<u8>,
}

impl Recent {
    /// Adds the events of a write, the last of which has the sequence number `last`.
    pub(crate) fn add(&mut self, write: &Write, last: u64) {
        if write.records.len() > BYTES_MAX {
            return;
        }
        let first = last + 1 - u64::from(write.count);
        if first != self.end || self.records.len() + write.records.len() > BYTES_MAX {
            self.records.clear();
            self.first = first;
        }
        self.records.extend_from_slice(&write.records);
        self.end = last + 1;
    }
}
