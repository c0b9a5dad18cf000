//! Writes frames to a file through a large buffer.

use crate::log::format::frame::ALIGNMENT;
use crate::storage::{FileName, Storage, StorageError};

/// The buffer is flushed when it has this many bytes.
const WRITE: usize = 1 << 20;

/// A buffered writer that appends to one file.
pub(super) struct Out<'o> {
    pub(super) storage: &'o mut dyn Storage,
    file: &'o FileName,
    /// The file offset at which the buffer will be written.
    pub(super) at: u64,
    buffer: &'o mut Vec<u8>,
    /// The first error. Nothing more is written after it.
    pub(super) result: Result<(), StorageError>,
}

impl<'o> Out<'o> {
    /// Creates a writer that starts at the offset `at`, and reuses the caller's buffer.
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

    /// Adds bytes at `offset`. Frames must be consecutive, apart from their alignment padding.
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
