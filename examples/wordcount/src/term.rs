//! [`Term`]: the state of the job during one coordinator's term.
//!
//! This module does no I/O. It combines the [`Ledger`] with the tally and with the counts of
//! earlier coordinators. When the term is [finished](Term::is_finished), its tally is exact,
//! regardless of what earlier or concurrent coordinators do. Every chunk that was read is added
//! once, either from a reply to this term's delivery or from an [`Entry`] with the chunk's number
//! and hash. Two concurrent coordinators therefore only waste work.

use std::collections::BTreeMap;

use super::{
    archive::Entry,
    blob::Blob,
    ledger::{Answer, ChunkId, Delivery, Ledger, Limits, Reach},
    tally::{MalformedCounts, Tally},
};

/// The state of a chunk that has just been read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Read {
    /// The chunk has to be counted.
    Open(ChunkId),
    /// The chunk's counts were reused from an earlier coordinator and added to the tally.
    Found,
}

/// The state of one coordinator term.
#[derive(Clone, Debug)]
pub struct Term {
    /// The delivery state of every chunk.
    pub ledger: Ledger,
    /// Counts from earlier coordinators for chunks that are not read yet, by chunk number and hash.
    found: BTreeMap<(u64, u64), Blob>,
    /// The hash and the input size of each open chunk.
    open: BTreeMap<ChunkId, (u64, u64)>,
    tally: Tally,
    counted_bytes: u64,
    taken_over: u64,
}

impl Term {
    /// Creates an empty term.
    pub fn new(limits: Limits) -> Self {
        Self {
            ledger: Ledger::new(limits),
            found: BTreeMap::new(),
            open: BTreeMap::new(),
            tally: Tally::default(),
            counted_bytes: 0,
            taken_over: 0,
        }
    }

    /// Returns the counts so far.
    pub fn tally(&self) -> &Tally {
        &self.tally
    }

    /// How much of the input is counted.
    pub fn counted_bytes(&self) -> u64 {
        self.counted_bytes
    }

    /// Returns the number of chunks whose counts were reused from earlier coordinators.
    pub fn taken_over(&self) -> u64 {
        self.taken_over
    }

    /// Returns the number of archive entries whose chunks are not read yet.
    pub fn found(&self) -> usize {
        self.found.len()
    }

    /// Whether every chunk of the input is in the tally.
    pub fn is_finished(&self) -> bool {
        self.ledger.is_finished()
    }

    /// Returns the hash of an open chunk.
    pub fn print(&self, chunk: ChunkId) -> Option<u64> {
        self.open.get(&chunk).map(|&(print, _)| print)
    }

    /// Records an entry from a node's archive. Returns `true` if the entry completes an open chunk,
    /// whose text is then no longer needed.
    ///
    /// # Errors
    ///
    /// Fails without adding anything if the counts are malformed.
    pub fn find(&mut self, entry: Entry) -> Result<bool, MalformedCounts> {
        let chunk = ChunkId(entry.chunk);
        if entry.chunk >= self.ledger.chunks() {
            self.found.insert((entry.chunk, entry.print), entry.counts);
            return Ok(false);
        }
        match self.open.get(&chunk) {
            Some(&(print, bytes)) if print == entry.print => {
                self.tally.absorb(&entry.counts)?;
                self.ledger.count(chunk);
                self.open.remove(&chunk);
                self.counted_bytes += bytes;
                self.taken_over += 1;
                Ok(true)
            }
            // The chunk is already counted, or the entry is for a different text.
            _ => Ok(false),
        }
    }

    /// Records that the next chunk of the input has been read.
    ///
    /// # Errors
    ///
    /// Fails without adding anything if the chunk's archived counts are malformed.
    pub fn read(
        &mut self,
        reach: Reach,
        print: u64,
        input_bytes: u64,
    ) -> Result<Read, MalformedCounts> {
        let number = self.ledger.chunks();
        if let Some(counts) = self.found.remove(&(number, print)) {
            self.tally.absorb(&counts)?;
            let chunk = self.ledger.offer(reach);
            self.ledger.count(chunk);
            self.counted_bytes += input_bytes;
            self.taken_over += 1;
            return Ok(Read::Found);
        }
        let chunk = self.ledger.offer(reach);
        self.open.insert(chunk, (print, input_bytes));
        Ok(Read::Open(chunk))
    }

    /// Marks the end of the input.
    pub fn complete(&mut self) {
        self.ledger.complete();
        self.found.clear();
    }

    /// Records a reply. Returns the chunk's input size, or `None` if it was already counted.
    ///
    /// # Errors
    ///
    /// Fails if the counts are malformed. Nothing is added, and the chunk stays open.
    pub fn answered(
        &mut self,
        delivery: Delivery,
        counts: &[u8],
    ) -> Result<Option<u64>, MalformedCounts> {
        if self.open.contains_key(&delivery.chunk) {
            self.tally.absorb(counts)?;
        }
        match self.ledger.answered(delivery) {
            Answer::AlreadyCounted => Ok(None),
            Answer::Counts => {
                let (_, bytes) = self.open.remove(&delivery.chunk).unwrap_or_default();
                self.counted_bytes += bytes;
                Ok(Some(bytes))
            }
        }
    }
}

#[cfg(test)]
#[path = "term_tests.rs"]
mod tests;
