//! Calls the asynchronous methods of a storage if it has them, and the blocking ones otherwise.
//!
//! The log is written once against these futures. For a blocking storage they are ready at their
//! first poll, which blocks.

use super::{DurableEnd, Epoch, FileInfo, FileName, Reader, Storage, StorageError};

/// The methods of a [`Storage`] that may wait.
pub(crate) struct Io<'s>(&'s mut dyn Storage);

impl dyn Storage {
    pub(crate) fn io(&mut self) -> Io<'_> {
        Io(self)
    }
}

impl Io<'_> {
    pub(crate) async fn claim(self, floor: Epoch) -> Result<Epoch, StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.claim(floor).await,
            None => self.0.claim(floor),
        }
    }

    pub(crate) async fn list(self) -> Result<Vec<FileInfo>, StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.list().await,
            None => self.0.list(),
        }
    }

    pub(crate) async fn create(self, file: &FileName) -> Result<u64, StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.create(file).await,
            None => self.0.create(file),
        }
    }

    pub(crate) async fn append(
        self,
        file: &FileName,
        offset: u64,
        bytes: &[u8],
    ) -> Result<(), StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.append(file, offset, bytes).await,
            None => self.0.append(file, offset, bytes),
        }
    }

    pub(crate) async fn sync(self) -> Result<(), StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.sync().await,
            None => self.0.sync(),
        }
    }

    pub(crate) async fn barrier(self) -> Result<(), StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.barrier().await,
            None => self.0.barrier(),
        }
    }

    pub(crate) async fn truncate(self, file: &FileName, length: u64) -> Result<(), StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.truncate(file, length).await,
            None => self.0.truncate(file, length),
        }
    }

    pub(crate) async fn remove(self, file: &FileName) -> Result<(), StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.remove(file).await,
            None => self.0.remove(file),
        }
    }

    pub(crate) async fn settle(self) -> Result<(), StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.settle().await,
            None => self.0.settle(),
        }
    }

    pub(crate) async fn record_end(self, end: &DurableEnd) -> Result<(), StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.record_end(end).await,
            None => self.0.record_end(end),
        }
    }

    pub(crate) async fn recorded_end(self) -> Result<Option<DurableEnd>, StorageError> {
        match self.0.as_async() {
            Some(storage) => storage.recorded_end().await,
            None => self.0.recorded_end(),
        }
    }
}

impl dyn Reader {
    /// See [`Reader::read`].
    pub(crate) async fn read_at(
        &self,
        file: &FileName,
        offset: u64,
        into: &mut [u8],
    ) -> Result<usize, StorageError> {
        match self.as_async() {
            Some(reader) => reader.read(file, offset, into).await,
            None => self.read(file, offset, into),
        }
    }
}
