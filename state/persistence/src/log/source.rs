//! Bytes of one segment, as a scan asks for them.

use std::sync::Arc;

use crate::storage::{FileName, Reader, StorageError};

/// Where a scan gets its bytes from.
pub(crate) trait Source: Send {
    /// The bytes from `offset` on: `length` of them, or fewer if the file ends before.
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

/// A file, read in large pieces.
pub(crate) struct Buffered {
    reader: Arc<dyn Reader>,
    file: FileName,
    piece: usize,
    memory: Vec<u8>,
    /// Where the first byte of `memory` is in the file.
    start: u64,
    /// How many bytes of `memory` are the file's.
    filled: usize,
    /// Whether the file ends there.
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
        (self.memory, self.filled, self.is_end) = (Vec::new(), 0, false);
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
