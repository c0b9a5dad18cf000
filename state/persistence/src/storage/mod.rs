//! Storage backends. The [`Storage`] trait is a small set of operations on named, append-only
//! files.
//!
//! - [`Files`] is a local directory, and the usual choice.
//! - `Postgres` uses an existing PostgreSQL server (feature `postgres`).
//! - [`SimulatedDisk`] is for tests with power failures, torn writes, full disks and failing syncs,
//!   driven by a seed.
//!
//! A store does all its I/O through this trait, and is tested on the simulated disk. To add a
//! backend, implement [`Storage`] and [`Reader`], and run the suite in the module `conformance`
//! (feature `conformance`).

mod asynchronous;
mod blocking_only;
pub(crate) mod closing;
#[doc(hidden)]
pub mod cluster_table;
mod end;
mod error;
mod files;
mod io;
mod name;
mod ranges;
mod revocable;
pub(crate) mod row_backend;
pub(crate) mod scan;
mod service_status;
mod simulated;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

pub use self::asynchronous::{AsyncReader, AsyncStorage, StorageFuture};
pub(crate) use self::blocking_only::BlockingOnly;
pub use self::end::DurableEnd;
pub use self::error::{StorageError, StorageErrorKind};
pub use self::files::Files;
pub(crate) use self::files::Mode;
pub use self::name::FileName;
#[doc(hidden)]
pub use self::ranges::{FileRange, RangeReader};
#[doc(hidden)]
pub use self::revocable::Revocable;
use self::row_backend::RowBackend;
#[doc(hidden)]
pub use self::service_status::ServiceStatus;
pub use self::simulated::{Fault, Operation, SimulatedDisk, SimulatedStorage};
#[cfg(feature = "postgres")]
pub use crate::postgres::Postgres;
#[cfg(feature = "postgres")]
#[doc(hidden)]
pub use crate::postgres::PostgresService;

/// Limits a configured file length to what a store supports. The index has 32-bit offsets, and the
/// last batch of a file may extend beyond its length.
pub(crate) fn supported_file_length(bytes: u64) -> u64 {
    bytes.clamp(64 << 10, 2 << 30)
}

/// A fencing number for the writer of a storage. Each [`claim`](Storage::claim) gets a higher
/// epoch, and fences all lower ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Epoch(pub u64);

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// An entry in the result of [`Storage::list`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileInfo {
    /// The name of the file.
    pub name: FileName,
    /// The length in bytes. It includes preallocated space, which reads as zeros.
    pub length: u64,
}

/// A set of named, append-only files with a single writer.
///
/// A store calls these methods in sequence, though not always from the same thread, and they may
/// block. The log relies on these rules:
///
/// - Creations, appends, truncations and removals are durable once [`sync`](Self::sync) has
///   returned `Ok`. A crash before that may keep any subset of them, but does not affect data that
///   was synced earlier.
/// - After an error from `sync`, the state of all changes since the last successful sync is
///   unknown. The sync must not be retried for the same bytes, because an operating system may have
///   discarded them and report success.
/// - After an error of the kind [`Full`](StorageErrorKind::Full), the file may have grown by some
///   of the bytes. The caller removes them with [`truncate`](Self::truncate), and continues when
///   there is space.
/// - Only the last claimant can write. A handle with an older epoch gets
///   [`Fenced`](StorageErrorKind::Fenced), at the latest from the `sync` that would have made its
///   changes durable.
pub trait Storage: Send + 'static {
    /// Durably raises the epoch above its current value and above `floor`, and makes this handle
    /// the writer. It must be called before any other change.
    ///
    /// # Errors
    ///
    /// Fails with [`InUse`](StorageErrorKind::InUse) if another process is known to be writing.
    /// That process is not disturbed.
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError>;

    /// Returns all files, sorted by name.
    ///
    /// # Errors
    ///
    /// Fails if the storage cannot be read.
    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError>;

    /// Creates an empty file, and preallocates space if the storage can. Returns the length up to
    /// which appends are fastest; the caller should start a new file at that length.
    ///
    /// # Errors
    ///
    /// Fails with [`Full`](StorageErrorKind::Full) if there is no space. The file does not exist
    /// then.
    fn create(&mut self, file: &FileName) -> Result<u64, StorageError>;

    /// Writes `bytes` at `offset`, which is where the last append or truncation of this file ended.
    ///
    /// # Errors
    ///
    /// An unknown part of the bytes may have been written.
    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError>;

    /// Makes all changes so far durable.
    ///
    /// # Errors
    ///
    /// Fails with [`Fenced`](StorageErrorKind::Fenced) if another handle has claimed the storage.
    /// After any error, none of the changes may be reported as durable.
    fn sync(&mut self) -> Result<(), StorageError>;

    /// Ensures that no later change becomes durable before the changes so far. The default calls
    /// [`sync`](Self::sync); a storage that preserves the order anyway can do less.
    ///
    /// # Errors
    ///
    /// See [`sync`](Self::sync).
    fn barrier(&mut self) -> Result<(), StorageError> {
        self.sync()
    }

    /// Truncates a file to `length`, and releases its preallocated space.
    ///
    /// # Errors
    ///
    /// After an error, the file may or may not have been truncated.
    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError>;

    /// Removes a file. Reads in progress may finish, or fail with
    /// [`NotFound`](StorageErrorKind::NotFound).
    ///
    /// # Errors
    ///
    /// After an error, the file may or may not exist.
    fn remove(&mut self, file: &FileName) -> Result<(), StorageError>;

    /// Returns whether the files were copied from elsewhere since they were last
    /// [settled](Self::settle). The store then starts a new history, so that the copy is not
    /// mistaken for the original. The default is `false`.
    fn is_copy(&self) -> bool {
        false
    }

    /// Returns whether this machine has the data on its own disk, for a storage that several
    /// machines can open. Such a machine may be preferred as the next writer.
    ///
    /// It needs no claim and must not block. The default is `false`.
    fn is_near(&self) -> bool {
        false
    }

    /// Returns whether all writes pass through this machine, for a storage that several machines
    /// can open. A writer on this machine saves a round trip.
    ///
    /// At most one machine should return `true`, and the result should change rarely, because
    /// sharding moves ranges to that machine. It needs no claim and must not block. The default is
    /// `false`.
    fn is_primary(&self) -> bool {
        false
    }

    /// Records the current location as the original location of the files. The default does
    /// nothing.
    ///
    /// # Errors
    ///
    /// After an error, the next claimant may consider the files a copy.
    fn settle(&mut self) -> Result<(), StorageError> {
        Ok(())
    }

    /// Returns whether any handle has ever [settled](Self::settle) these files. A store settles its
    /// files once its log exists, so settled files without a log have lost it. Call this after
    /// [`claim`](Self::claim). The default is `false`.
    fn was_settled(&self) -> bool {
        false
    }

    /// Records a high-water mark outside the files of the log. The default does nothing.
    ///
    /// A log calls this after a successful [`sync`](Self::sync) and before it acknowledges the
    /// write, so the call must be cheap. The mark does not have to be durable: after a crash,
    /// [`recorded_end`](Self::recorded_end) may return an earlier mark, or none. A mark that names
    /// another file than the previous one is durable when the call returns.
    ///
    /// # Errors
    ///
    /// Fails if the mark could not be written. The files of the log are not affected.
    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        let _ = end;
        Ok(())
    }

    /// Returns the mark that was recorded last, or `None` if there is none or it is torn or
    /// damaged. It needs no claim. The default is `None`.
    ///
    /// # Errors
    ///
    /// Fails if the storage cannot be read.
    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        Ok(None)
    }

    /// Returns whether the files are replicated, and a read is served by one of the replicas. The
    /// default is `false`.
    ///
    /// Such a storage never tears a write: an interrupted append leaves a prefix of its bytes, and
    /// files have no preallocated space. A store therefore drops only a frame that is cut short by
    /// the end of its file. It reports any other invalid frame as damage, because truncating the
    /// file would also delete the intact bytes of the other replicas.
    fn is_replicated(&self) -> bool {
        false
    }

    /// Returns the system that replicates the files, if it keeps copies of removed ones. A storage
    /// that wraps another one must forward this call. The default is `None`.
    fn replicas(&self) -> Option<Arc<dyn Replicas>> {
        None
    }

    /// Releases the resources that an idle writer does not need, such as open files and the
    /// preallocated space after the first `length` bytes of `file`. The default does nothing.
    ///
    /// A store calls this once it has had no writes for two seconds. Its next append goes to `file`
    /// at `length`. The claim must stay valid, and all other methods must keep working.
    ///
    /// # Errors
    ///
    /// The store only logs the error. If changes may have been lost, the next
    /// [`sync`](Self::sync) must fail.
    fn release_idle(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        let _ = (file, length);
        Ok(())
    }

    /// Returns a reader of the same files, which any thread can use concurrently with the writer.
    fn reader(&self) -> Arc<dyn Reader>;

    /// Returns the asynchronous methods of a storage that waits for a network. Its other methods,
    /// such as [`is_copy`](Self::is_copy), must not block then. The default is `None`.
    fn as_async(&mut self) -> Option<&mut dyn AsyncStorage> {
        None
    }

    /// Returns the rows of a storage that can hold them. Not part of the public API.
    #[doc(hidden)]
    fn row_backend(&self) -> Option<Arc<dyn RowBackend>> {
        None
    }
}

/// The system that replicates the files of one or more [storages](Storage::replicas).
pub trait Replicas: Send + Sync + 'static {
    /// Erases the files that were removed before this call from the disks of all nodes.
    ///
    /// # Errors
    ///
    /// Fails if a node cannot be reached, or takes longer than `timeout`. Copies of the files may
    /// then remain, and a retry is safe.
    fn purge(&self, timeout: Duration) -> StorageFuture<'_, ()>;
}

/// Reads the files of a [`Storage`].
pub trait Reader: Send + Sync + 'static {
    /// Fills `into` from `offset` on, and returns the number of bytes read. It reads fewer only at
    /// the end of the file, and sees every append that has returned.
    ///
    /// # Errors
    ///
    /// Fails with [`NotFound`](StorageErrorKind::NotFound) if the file does not exist.
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError>;

    /// Returns the asynchronous reader of a storage that waits for a network. The default is
    /// `None`.
    fn as_async(&self) -> Option<&dyn AsyncReader> {
        None
    }

    /// Returns the reader of a storage that can batch its reads. Not part of the public API.
    #[doc(hidden)]
    fn as_ranges(&self) -> Option<&dyn RangeReader> {
        None
    }

    /// Returns the claim of this reader's storage, if it can be revoked. Not part of the public
    /// API.
    #[doc(hidden)]
    fn revocable(&self) -> Option<&dyn Revocable> {
        None
    }
}

impl Storage for Box<dyn Storage> {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        (**self).claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        (**self).list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        (**self).create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        (**self).append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        (**self).sync()
    }

    fn barrier(&mut self) -> Result<(), StorageError> {
        (**self).barrier()
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        (**self).truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        (**self).remove(file)
    }

    fn is_copy(&self) -> bool {
        (**self).is_copy()
    }

    fn is_near(&self) -> bool {
        (**self).is_near()
    }

    fn is_primary(&self) -> bool {
        (**self).is_primary()
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        (**self).settle()
    }

    fn was_settled(&self) -> bool {
        (**self).was_settled()
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        (**self).record_end(end)
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        (**self).recorded_end()
    }

    fn is_replicated(&self) -> bool {
        (**self).is_replicated()
    }

    fn replicas(&self) -> Option<Arc<dyn Replicas>> {
        (**self).replicas()
    }

    fn release_idle(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        (**self).release_idle(file, length)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        (**self).reader()
    }

    fn as_async(&mut self) -> Option<&mut dyn AsyncStorage> {
        (**self).as_async()
    }

    fn row_backend(&self) -> Option<Arc<dyn RowBackend>> {
        (**self).row_backend()
    }
}
