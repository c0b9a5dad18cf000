//! [`Archive`]: the counts that a node's workers have produced, cached for the next coordinator.
//!
//! This module does no I/O. When a coordinator dies, its tally is lost but the counts are not. Each
//! worker stores them in its node's archive before it replies, and the next coordinator requests
//! them. Every entry can be recomputed from the input, so a lost, incomplete or full archive costs
//! time but does not change the result. The archive also records the newest coordinator that the
//! node has seen, and rejects older ones.
//!
//! As a result, no write waits for replicas, and no number of node failures loses a count.
//! Replicating the ledger before accepting a chunk would send every count several more times, to
//! save work that takes milliseconds. The trade-off is that every node that may coordinate must be
//! able to read the input.

use std::{
    collections::BTreeMap,
    fmt,
    hash::{DefaultHasher, Hasher},
    sync::{Arc, Mutex, PoisonError},
};

use serde::{Deserialize, Serialize};

use super::blob::Blob;

/// Maximum bytes of counts in one archive. Further counts are not stored, so the next coordinator
/// has to count those chunks again.
pub const ARCHIVE_BYTES_MAX: usize = 32 << 20;

/// No more entries are added to a page once it reaches this size.
const PAGE_BYTES: usize = 256 << 10;

/// Larger entries are not stored, because they would be too large to send.
const ENTRY_BYTES_MAX: usize = 512 << 10;

/// Identifies a chunk to count and the coordinator that requested it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ticket {
    /// The epoch of the coordinator.
    pub epoch: u64,
    /// The number of the chunk, from 0 in the order of the input.
    pub chunk: u64,
    /// The hash of the chunk's text, from [`print()`].
    pub print: u64,
}

/// Returns a hash that identifies a text, using the standard library's SipHash 1-3 with a zero key.
/// All nodes run the same binary, so their hashes agree.
pub fn print(text: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(text);
    hasher.finish()
}

/// The counts of one chunk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The number of the chunk.
    pub chunk: u64,
    /// The hash of the chunk's text, from [`print()`]. The counts are valid only for that text.
    pub print: u64,
    /// The output of [`count_chunk`](super::tally::count_chunk) for the text.
    pub counts: Blob,
}

/// A page of archive entries, ordered by chunk number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page {
    /// The entries.
    pub entries: Vec<Entry>,
    /// The first chunk of the next page, if there is one.
    pub next: Option<u64>,
}

/// The request was rejected because a newer coordinator has taken over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Superseded {
    /// The epoch of the newer coordinator.
    pub by: u64,
}

impl fmt::Display for Superseded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "superseded by the coordinator of epoch {}; its answers are not waited for",
            self.by
        )
    }
}

impl std::error::Error for Superseded {}

/// One node's cache of counts for the next coordinator.
#[derive(Clone, Debug, Default)]
pub struct Archive {
    epoch: u64,
    former: u64,
    entries: BTreeMap<u64, Entry>,
    bytes: usize,
}

impl Archive {
    /// Switches to the coordinator of `epoch`. Returns the previous coordinator's epoch, or 0 if
    /// there was none.
    ///
    /// # Errors
    ///
    /// Fails if a newer coordinator has taken over.
    pub fn enlist(&mut self, epoch: u64) -> Result<u64, Superseded> {
        self.admit(epoch)?;
        if epoch > self.epoch {
            self.former = self.epoch;
            self.epoch = epoch;
        }
        Ok(self.former)
    }

    /// Checks that work for `epoch` is still accepted.
    ///
    /// # Errors
    ///
    /// Fails if a newer coordinator has taken over.
    pub fn admit(&self, epoch: u64) -> Result<(), Superseded> {
        if epoch < self.epoch {
            Err(Superseded { by: self.epoch })
        } else {
            Ok(())
        }
    }

    /// Stores the counts of a chunk, replacing any earlier entry with the same chunk number.
    pub fn keep(&mut self, ticket: Ticket, counts: &Blob) {
        let old = self.entries.get(&ticket.chunk);
        let bytes = self.bytes - old.map_or(0, |entry| entry.counts.len()) + counts.len();
        if bytes > ARCHIVE_BYTES_MAX || counts.len() > ENTRY_BYTES_MAX {
            return;
        }
        self.bytes = bytes;
        let Ticket { chunk, print, .. } = ticket;
        let counts = counts.clone();
        self.entries.insert(
            chunk,
            Entry {
                chunk,
                print,
                counts,
            },
        );
    }

    /// Returns a page of entries starting at chunk `from`. It is empty only if there are none.
    pub fn page(&self, from: u64) -> Page {
        let mut entries: Vec<Entry> = Vec::new();
        let mut bytes = 0;
        for entry in self.entries.range(from..).map(|(_, entry)| entry) {
            if bytes >= PAGE_BYTES {
                let next = Some(entry.chunk);
                return Page { entries, next };
            }
            bytes += entry.counts.len();
            entries.push(entry.clone());
        }
        Page {
            entries,
            next: None,
        }
    }
}

/// The archive of a node, shared by its workers and its foreman. It survives their restarts.
#[derive(Clone, Debug, Default)]
pub struct SharedArchive(Arc<Mutex<Archive>>);

impl SharedArchive {
    /// Calls `f` with the archive locked. No archive method can panic partway through an update.
    pub fn with<T>(&self, f: impl FnOnce(&mut Archive) -> T) -> T {
        f(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ticket(chunk: u64) -> Ticket {
        Ticket {
            epoch: 1,
            chunk,
            print: chunk + 100,
        }
    }

    #[test]
    fn an_older_coordinator_is_refused_and_the_same_one_is_not() {
        let mut archive = Archive::default();
        assert_eq!(archive.enlist(5), Ok(0));
        assert_eq!(archive.enlist(5), Ok(0), "asked again");
        assert_eq!(archive.enlist(7), Ok(5));
        assert_eq!(archive.enlist(7), Ok(5));
        assert_eq!(archive.enlist(6), Err(Superseded { by: 7 }));
        assert_eq!(archive.admit(5), Err(Superseded { by: 7 }));
        assert_eq!(archive.admit(7), Ok(()));
    }

    #[test]
    fn all_entries_come_in_order_page_by_page() {
        let mut archive = Archive::default();
        for chunk in (0..20).rev() {
            archive.keep(ticket(chunk), &vec![0; PAGE_BYTES / 3].into());
        }
        let mut chunks = Vec::new();
        let mut pages = 0;
        let mut from = Some(0);
        while let Some(at) = from {
            let page = archive.page(at);
            chunks.extend(page.entries.iter().map(|entry| entry.chunk));
            from = page.next;
            pages += 1;
        }
        assert_eq!(chunks, (0..20).collect::<Vec<_>>());
        assert_eq!(pages, 5, "four entries each");
    }

    #[test]
    fn archive_rejects_entries_beyond_its_size_limits() {
        let mut archive = Archive::default();
        archive.keep(ticket(0), &vec![0; ENTRY_BYTES_MAX + 1].into());
        assert_eq!(archive.page(0).entries, [], "it would not travel");
        let each: Blob = vec![0; ENTRY_BYTES_MAX].into();
        let room = (ARCHIVE_BYTES_MAX / ENTRY_BYTES_MAX) as u64;
        (0..room + 5).for_each(|chunk| archive.keep(ticket(chunk), &each));
        assert_eq!(archive.bytes, ARCHIVE_BYTES_MAX);
        assert_eq!(archive.entries.len() as u64, room);
        archive.keep(ticket(0), &each);
        assert_eq!(archive.bytes, ARCHIVE_BYTES_MAX, "it takes its own place");
    }
}
