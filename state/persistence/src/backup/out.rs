//! Writes frames to a file, in large pieces.

use crate::log::format::frame::ALIGNMENT;
use crate::storage::{FileName, Storage, StorageError};

/// So many bytes are written at a time.
const WRITE: usize = 1 << 20;

/// A file that grows.
pub(super) struct Out<'o> {
    pub(super) storage: &'o mut dyn Storage,
    file: &'o FileName,
    /// Where the buffer goes.
    pub(super) at: u64,
    buffer: &'o mut Vec<u8>,
    /// After an error nothing more is written.
    pub(super) result: Result<(), StorageError>,
}

impl<'o> Out<'o> {
    /// Goes on at `at`, with the memory of others.
    pub(super) fn new(
        storage: &'o mut dyn Storage,
        file: &'o FileName,
        at: u64,
        buffer: &'o mut Vec<u8>,
    ) -> Self {
        buffer.clear();
        Self {
            storage,
            file,
            at,
            buffer,
            result: Ok(()),
        }
    }

    /// Bytes that belong at this offset. Frames follow each other, up to their alignment.
    pub(super) fn put(&mut self, offset: u64, bytes: &[u8]) {
        debug_assert!(offset - (self.at + self.buffer.len() as u64) < ALIGNMENT);
        self.buffer.resize((offset - self.at) as usize, 0);
        self.buffer.extend_from_slice(bytes);
        let padded = self.buffer.len().next_multiple_of(ALIGNMENT as usize);
        self.buffer.resize(padded, 0);
        if self.buffer.len() >= WRITE {
            self.flush();
        }
    }

    pub(super) fn flush(&mut self) {
        if self.result.is_ok() && !self.buffer.is_empty() {
            self.result = self.storage.append(self.file, self.at, self.buffer);
        }
        self.at += self.buffer.len() as u64;
        self.buffer.clear();
    }
}
