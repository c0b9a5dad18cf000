//! [`AsyncStorage`] and [`AsyncReader`], for storages that wait for a network.

use std::future::Future;
use std::pin::Pin;

use super::{DurableEnd, Epoch, FileInfo, FileName, StorageError};

/// The result of a method of [`AsyncStorage`] or [`AsyncReader`].
pub type StorageFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, StorageError>> + Send + 'a>>;

/// The methods of [`Storage`](super::Storage) that may wait, as futures.
///
/// A storage offers them through [`Storage::as_async`](super::Storage::as_async). A store then
/// calls these methods instead of the blocking ones, and uses no thread while it waits. Each method
/// has the contract of its blocking counterpart.
///
/// A future must not block, and must work on any thread, also outside a tokio runtime. A store
/// polls each future to completion unless it is about to drop the storage.
pub trait AsyncStorage: Send {
    /// See [`Storage::claim`](super::Storage::claim).
    fn claim(&mut self, floor: Epoch) -> StorageFuture<'_, Epoch>;

    /// See [`Storage::list`](super::Storage::list).
    fn list(&mut self) -> StorageFuture<'_, Vec<FileInfo>>;

    /// See [`Storage::create`](super::Storage::create).
    fn create<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, u64>;

    /// See [`Storage::append`](super::Storage::append).
    fn append<'a>(
        &'a mut self,
        file: &'a FileName,
        offset: u64,
        bytes: &'a [u8],
    ) -> StorageFuture<'a, ()>;

    /// See [`Storage::sync`](super::Storage::sync).
    fn sync(&mut self) -> StorageFuture<'_, ()>;

    /// See [`Storage::barrier`](super::Storage::barrier).
    fn barrier(&mut self) -> StorageFuture<'_, ()> {
        self.sync()
    }

    /// See [`Storage::truncate`](super::Storage::truncate).
    fn truncate<'a>(&'a mut self, file: &'a FileName, length: u64) -> StorageFuture<'a, ()>;

    /// See [`Storage::remove`](super::Storage::remove).
    fn remove<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, ()>;

    /// See [`Storage::settle`](super::Storage::settle).
    fn settle(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    /// See [`Storage::record_end`](super::Storage::record_end).
    fn record_end<'a>(&'a mut self, end: &'a DurableEnd) -> StorageFuture<'a, ()> {
        let _ = end;
        Box::pin(async { Ok(()) })
    }

    /// See [`Storage::recorded_end`](super::Storage::recorded_end).
    fn recorded_end(&mut self) -> StorageFuture<'_, Option<DurableEnd>> {
        Box::pin(async { Ok(None) })
    }
}

/// [`Reader::read`](super::Reader::read) as a future. The rules of [`AsyncStorage`] apply, except
/// that a read may be dropped at any time.
pub trait AsyncReader: Send + Sync {
    /// See [`Reader::read`](super::Reader::read).
    fn read<'a>(
        &'a self,
        file: &'a FileName,
        offset: u64,
        into: &'a mut [u8],
    ) -> StorageFuture<'a, usize>;
}
