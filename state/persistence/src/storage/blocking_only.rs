//! [`BlockingOnly`]: a storage without its asynchronous methods.

use std::sync::Arc;

use super::{DurableEnd, Epoch, FileInfo, FileName, Reader, Replicas, Storage, StorageError};

/// Hides the asynchronous methods of a storage or a reader from an
/// [inline](crate::StoreOptions::inline) store. A simulation makes progress inside blocking calls,
/// and has no other thread that could complete a future.
pub(crate) struct BlockingOnly<T>(pub(crate) T);

impl Storage for BlockingOnly<Box<dyn Storage>> {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        self.0.claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.0.list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.0.create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.0.append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        self.0.sync()
    }

    fn barrier(&mut self) -> Result<(), StorageError> {
        self.0.barrier()
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.0.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.0.remove(file)
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        self.0.settle()
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        self.0.record_end(end)
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        self.0.recorded_end()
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

    fn replicas(&self) -> Option<Arc<dyn Replicas>> {
        self.0.replicas()
    }

    fn reader(&self) -> Arc<dyn Reader> {
        Arc::new(BlockingOnly(self.0.reader()))
    }
}

impl Reader for BlockingOnly<Arc<dyn Reader>> {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        self.0.read(file, offset, into)
    }
}
