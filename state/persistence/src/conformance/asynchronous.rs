//! Runs the cases through the asynchronous methods of a storage.

use std::sync::Arc;

use crate::pool::block_on;
use crate::storage::{DurableEnd, Epoch, FileInfo, FileName, Reader, Storage, StorageError};

/// A storage or reader whose blocking methods wait for the asynchronous ones, outside a runtime.
pub(super) struct ThroughAsync<T>(pub(super) T);

impl Storage for ThroughAsync<Box<dyn Storage>> {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        block_on(self.0.io().claim(floor))
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        block_on(self.0.io().list())
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        block_on(self.0.io().create(file))
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        block_on(self.0.io().append(file, offset, bytes))
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        block_on(self.0.io().sync())
    }

    fn barrier(&mut self) -> Result<(), StorageError> {
        block_on(self.0.io().barrier())
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        block_on(self.0.io().truncate(file, length))
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        block_on(self.0.io().remove(file))
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        block_on(self.0.io().settle())
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        block_on(self.0.io().record_end(end))
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        block_on(self.0.io().recorded_end())
    }

    fn is_copy(&self) -> bool {
        self.0.is_copy()
    }

    fn is_near(&self) -> bool {
        self.0.is_near()
    }

    fn is_primary(&self) -> bool {
        self.0.is_primary()
    }

    fn was_settled(&self) -> bool {
        self.0.was_settled()
    }

    fn is_replicated(&self) -> bool {
        self.0.is_replicated()
    }

    fn release_idle(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.0.release_idle(file, length)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        Arc::new(ThroughAsync(self.0.reader()))
    }
}

impl Reader for ThroughAsync<Arc<dyn Reader>> {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        block_on(self.0.read_at(file, offset, into))
    }
}
