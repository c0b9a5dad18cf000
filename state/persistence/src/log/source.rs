//! Provides the bytes of one segment to a scan.

use std::sync::Arc;

use crate::storage::{FileName, Reader, StorageError};

/// The input of a scan.
pub(crate) trait Source: Send {
    /// Returns `length` bytes from `offset` on, or fewer if the file ends earlier.
    fn at(
        &mut self,
        offset: u64,
        length: usize,
    ) -> impl Future<Output = Result<&[u8], StorageError>> + Send;
}

impl Source for &[u8] {
    async fn at(&mut self, offset: u64, length: usize) -> Result<&[u8], StorageError> {
        let rest = self.get(offset as usize..).unwrap_or_default();
        Ok(&rest[..length.min(rest.len())])
    }
}

/// A buffered reader of one file.
pub(crate) struct Buffered {
    reader: Arc<dyn Reader>,
    file: FileName,
    piece: usize,
    memory: Vec<u8>,
    /// The file offset of the first byte of `memory`.
    start: u64,
    /// The number of valid bytes in `memory`.
    filled: usize,
    /// Whether the file ends after those bytes.
    is_end: bool,
}

impl Buffered {
    /// Reads at least `piece` bytes at a time.
    pub(crate) fn new(reader: Arc<dyn Reader>, file: FileName, piece: usize) -> Self {
        Self {
            reader,
            file,
            piece,
            memory: Vec::new(),
            start: 0,
            filled: 0,
            is_end: false,
        }
    }

    /// Frees the buffer.
    pub(super) fn release(&mut self) {
        self.memory = Vec::new();
        self.filled = 0;
        self.is_end = false;
    }

    /// Returns whether these bytes are in the buffer.
    pub(super) fn has(&self, offset: u64, length: usize) -> bool {
        let end = self.start + self.filled as u64;
        let is_whole = offset + length as u64 <= end || self.is_end && offset <= end;
        offset >= self.start && is_whole
    }
}

impl Source for Buffered {
    async fn at(&mut self, offset: u64, length: usize) -> Result<&[u8], StorageError> {
        if !self.has(offset, length) {
            let wanted = length.max(self.piece);
            if self.memory.len() < wanted {
                self.memory = vec![0; wanted];
            }
            self.filled = 0;
            self.filled = self
                .reader
                .read_at(&self.file, offset, &mut self.memory)
                .await?;
            self.start = offset;
            self.is_end = self.filled < self.memory.len();
        }
        let from = (offset - self.start) as usize;
        let to = (from + length).min(self.filled);
        Ok(&self.memory[from..to])
    }
}
