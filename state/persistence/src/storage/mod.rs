//! The seam to disks: [`Storage`], a handful of verbs on named files that only grow.
//!
//! | storage | for |
//! |---|---|
//! | [`Files`] | a directory of this machine; the default |
//! | `Postgres` | a PostgreSQL server that is there already, with the feature `postgres` |
//! | [`SimulatedDisk`] | tests: power cuts, torn writes, full disks, failing syncs, all from a seed |
//!
//! Whatever is durable goes through this seam and is tested on the simulated disk. To add a storage, implement the two traits and
//! run the suite in `conformance` (a feature) on it.

pub(crate) mod closing;
mod end;
mod error;
mod files;
mod name;
#[cfg(feature = "postgres")]
mod postgres;
mod simulated;

use std::fmt;
use std::sync::Arc;

pub use self::end::DurableEnd;
pub use self::error::{StorageError, StorageErrorKind};
pub use self::files::Files;
pub(crate) use self::files::Mode;
pub use self::name::FileName;
#[cfg(feature = "postgres")]
pub use self::postgres::Postgres;
pub use self::simulated::{Fault, Operation, SimulatedDisk, SimulatedStorage};

/// Who may write: a number that only rises. Each [`claim`](Storage::claim) gets a higher one, and ends the right of all lower ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Epoch(pub u64);

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A file, as [`Storage::list`] finds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileInfo {
    /// Its name.
    pub name: FileName,
    /// Its length in bytes. What was reserved in advance counts, and reads as zeros.
    pub length: u64,
}

/// Named files that only grow, for one writer.
///
/// One thread calls these methods, one after the other; they may block. The rules that a log builds on:
///
/// - What was created, appended, truncated and removed is durable once [`sync`](Self::sync) has returned `Ok`. A crash before that
///   leaves any part of it, in any order; what was synced earlier is not touched.
/// - After an error from `sync` nothing is known of what was written since the last one that succeeded. It must not be called again
///   for the same bytes: an operating system may have forgotten them, and report success.
/// - After an error of the kind [`Full`](StorageErrorKind::Full), the file may have grown by a part of the bytes. Cut it with
///   [`truncate`](Self::truncate), and go on when there is room.
/// - Only the last claimant writes: whoever holds an older epoch gets [`Fenced`](StorageErrorKind::Fenced), at the latest from the
///   `sync` that would have made its bytes durable.
pub trait Storage: Send + 'static {
    /// Raises the epoch above the current one and above `floor`, durably, and makes this handle its owner. Comes before all other
    /// changes.
    ///
    /// # Errors
    ///
    /// [`InUse`](StorageErrorKind::InUse) if another process is known to write; it was not disturbed.
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError>;

    /// All files, in the order of their names.
    ///
    /// # Errors
    ///
    /// Whatever the storage reports; nothing was changed.
    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError>;

    /// Creates an empty file, with room reserved where the storage can do that, and returns the length up to which appends are at
    /// their fastest: begin another file then.
    ///
    /// # Errors
    ///
    /// [`Full`](StorageErrorKind::Full) if there is no room for it; the file does not exist then.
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
    /// [`Fenced`](StorageErrorKind::Fenced) if somebody else has claimed the storage. After any error, none of the changes may be
    /// reported as durable.
    fn sync(&mut self) -> Result<(), StorageError>;

    /// Sees to it that no later change becomes durable without the changes so far. That is a [`sync`](Self::sync), unless the storage keeps the order anyway.
    ///
    /// # Errors
    ///
    /// As for a sync.
    fn barrier(&mut self) -> Result<(), StorageError> {
        self.sync()
    }

    /// Cuts a file. What was reserved behind `length` is given back.
    ///
    /// # Errors
    ///
    /// The file may or may not have been cut.
    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError>;

    /// Removes a file. Readers that are at it may still finish, or get [`NotFound`](StorageErrorKind::NotFound).
    ///
    /// # Errors
    ///
    /// The file may or may not be gone.
    fn remove(&mut self, file: &FileName) -> Result<(), StorageError>;

    /// Whether these files were copied from somewhere else since they were last [settled](Self::settle). Whoever writes to a copy must not be
    /// taken for the one who goes on with the original.
    fn is_copy(&self) -> bool {
        false
    }

    /// Of files that several machines can open: whether this one has their bytes on its own disk. Whoever chooses the next writer may prefer it then. Needs no
    /// claim, and answers at once.
    fn is_near(&self) -> bool {
        false
    }

    /// This is where the files belong from now on.
    ///
    /// # Errors
    ///
    /// The next claimant may take them for a copy.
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

    /// Reads the same files, from any thread and beside the writer.
    fn reader(&self) -> Arc<dyn Reader>;
}

/// Reads the files of a [`Storage`].
pub trait Reader: Send + Sync + 'static {
    /// Fills `into` from `offset` on, and returns how many bytes there were: fewer only at the end of the file. Sees every append that
    /// has returned.
    ///
    /// # Errors
    ///
    /// [`NotFound`](StorageErrorKind::NotFound) if there is no such file.
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError>;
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

    fn reader(&self) -> Arc<dyn Reader> {
        (**self).reader()
    }
}
