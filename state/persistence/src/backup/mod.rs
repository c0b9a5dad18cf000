//! Incremental online backups, point-in-time restores, restore drills, and read-only inspection of
//! a store.
//!
//! ```no_run
//! use treewarden_persistence::backup::{Backup, Moment};
//! # async fn example(store: treewarden_persistence::Store) -> Result<(), treewarden_persistence::backup::BackupError> {
//! store.backup("/mnt/backup/orders").await?; // each run copies only new data
//!
//! // Later, with the service stopped:
//! Backup::at("/mnt/backup/orders").restore("data-restored", Moment::Newest)?;
//! # Ok(())
//! # }
//! ```
//!
//! The command `treewarden store` offers the same operations. See [Backup and restore](https://github.com/treewarden/treewarden/blob/main/docs/operations/backup.md)
//! for the recovery procedure. The module `service` backs up all stores of an app or a sharding.
//!
//! All functions in this module block, except [`Store::backup`]. In an async program, call them in
//! `spawn_blocking`. New files and directories are [owner-only](Files::mode) by default.
//!
#![doc = include_str!("guide.md")]

mod check;
pub(crate) mod copy;
mod drill;
mod error;
mod files;
mod guard;
mod manifest;
mod moment;
mod out;
mod place;
mod plan;
mod reading;
mod restore;
#[cfg(feature = "service-backup")]
pub mod service;
#[cfg(feature = "actors")]
mod shown;

use std::fmt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

pub use self::drill::{Drill, Live};
pub use self::error::BackupError;
pub use self::files::{JournalInfo, SegmentInfo, StoreFiles, StoreView};
pub use self::manifest::Cut;
pub use self::moment::{Moment, MomentError, Utc};
#[cfg(feature = "actors")]
pub use self::shown::register;
use crate::common::identity::{History, StoreId};
pub use crate::common::results::Checked;
use crate::pool::block_on;
use crate::storage::{FileName, Files, Mode, Storage, StorageError};
use crate::{Hold, Store};

/// This length is small, so that the files of a backup grow as they are written instead of being
/// preallocated.
const FILE_LENGTH: u64 = 64 << 10;

/// The progress of a backup, a restore or a check.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// The file that was finished last.
    pub file: FileName,
    /// The number of bytes that were processed so far.
    pub bytes: u64,
}

/// The location of one store's backup.
pub struct Backup {
    storage: Box<dyn Storage>,
    /// The directory of the backup, if it is stored in one.
    directory: Option<PathBuf>,
    mode: Mode,
    progress: Box<dyn FnMut(Progress) + Send>,
}

/// The result of a backup run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupReport {
    /// The point up to which the backup now has the log.
    pub cut: Cut,
    /// The number of new bytes that were copied.
    pub bytes: u64,
    /// The total size of the backup, in bytes.
    pub bytes_all: u64,
    /// The number of log files in the backup.
    pub files: usize,
    /// The duration of the run.
    pub took: Duration,
}

/// A description of a backup's contents.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupInfo {
    /// The store that was backed up.
    pub store: StoreId,
    /// The store's histories, the oldest first.
    pub histories: Vec<History>,
    /// The last 1000 backup runs, the oldest first. Points between them can be restored too.
    pub cuts: Vec<Cut>,
    /// The number of log files.
    pub files: usize,
    /// The total size of the log files, in bytes.
    pub bytes: u64,
    /// A newer manifest that is unfinished or damaged. The previous manifest is used instead.
    pub broken: Option<FileName>,
}

/// The result of a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Restored {
    /// The identity of the new store.
    pub store: StoreId,
    /// The new store has every entry before this position.
    pub position: u64,
    /// When its last event was written, in Unix milliseconds.
    pub written_ms: u64,
    /// The number of bytes that were written.
    pub bytes: u64,
    /// The duration of the restore.
    pub took: Duration,
    /// A newer manifest that is unfinished or damaged. The previous manifest was restored instead.
    pub broken: Option<FileName>,
}

impl Backup {
    /// Refers to an existing or future backup in `directory`, which should be on another disk than
    /// the store.
    pub fn at(directory: impl Into<PathBuf>) -> Self {
        Files::at(directory).into()
    }

    /// Refers to an existing or future backup in any storage.
    pub fn on(storage: impl Storage) -> Self {
        Self {
            storage: Box::new(storage),
            directory: None,
            mode: Mode::OWNER_ONLY,
            progress: Box::new(|_| {}),
        }
    }

    /// Sets a function that is called after each file that was copied, restored or checked.
    #[must_use]
    pub fn on_progress(mut self, tell: impl FnMut(Progress) + Send + 'static) -> Self {
        self.progress = Box::new(tell);
        self
    }

    /// Returns a description of the backup.
    ///
    /// # Errors
    ///
    /// Fails with [`NoBackup`](BackupError::NoBackup) if no backup was ever finished here.
    pub fn info(&mut self) -> Result<BackupInfo, BackupError> {
        let found = place::find(&mut *self.storage)?;
        let manifest = found.manifest.ok_or(BackupError::NoBackup)?;
        if manifest.cuts.is_empty() {
            return Err(BackupError::NoBackup);
        }
        Ok(BackupInfo {
            store: manifest.store,
            files: manifest.segments.len(),
            bytes: manifest.bytes(),
            histories: crate::common::history::without_openings(&manifest.histories),
            cuts: manifest.cuts,
            broken: found.broken,
        })
    }

    /// Restores the backup into `directory`, which must not hold a store or a backup. Unrelated
    /// files are left alone.
    ///
    /// The new store has its own identity. It cannot be mistaken for the original, and receivers do
    /// not discard its messages as duplicates.
    ///
    /// If the restore is interrupted, the directory does not open as a store. Delete the restored
    /// files and start again.
    ///
    /// # Errors
    ///
    /// See [`BackupError`].
    pub fn restore(
        &mut self,
        directory: impl Into<PathBuf>,
        moment: Moment,
    ) -> Result<Restored, BackupError> {
        self.restore_to(Files::at(directory).file_length(FILE_LENGTH), moment)
    }

    /// Restores the backup like [`restore`](Self::restore), into any storage.
    ///
    /// # Errors
    ///
    /// See [`BackupError`].
    pub fn restore_to(
        &mut self,
        storage: impl Storage,
        moment: Moment,
    ) -> Result<Restored, BackupError> {
        let restored = self.restore_from(storage, moment);
        restored.map(|(restored, _)| restored)
    }

    /// Restores the backup, and also returns the first segment that the restore needed.
    fn restore_from(
        &mut self,
        storage: impl Storage,
        moment: Moment,
    ) -> Result<(Restored, u64), BackupError> {
        let begun = Instant::now();
        let backup = &mut *self.storage;
        let written = restore::run(backup, Box::new(storage), moment, &mut self.progress)?;
        let restored = Restored {
            store: written.store,
            position: written.position,
            written_ms: written.written_ms,
            bytes: written.bytes,
            took: begun.elapsed(),
            broken: written.skipped,
        };
        Ok((restored, written.first))
    }

    pub(crate) fn take(
        &mut self,
        source: &mut copy::Source<'_>,
    ) -> Result<BackupReport, BackupError> {
        let begun = Instant::now();
        let copied = copy::run(source, &mut *self.storage, &mut self.progress)?;
        Ok(BackupReport {
            cut: copied.cut,
            bytes: copied.bytes,
            bytes_all: copied.bytes_all,
            files: copied.files,
            took: begun.elapsed(),
        })
    }
}

/// A backup in a directory, with the [permissions](Files::mode) that are set for it.
impl From<Files> for Backup {
    fn from(files: Files) -> Self {
        Self {
            directory: Some(files.directory().to_owned()),
            mode: files.mode,
            ..Self::on(files.file_length(FILE_LENGTH))
        }
    }
}

impl From<&str> for Backup {
    fn from(directory: &str) -> Self {
        Self::at(directory)
    }
}

impl From<&Path> for Backup {
    fn from(directory: &Path) -> Self {
        Self::at(directory)
    }
}

impl From<PathBuf> for Backup {
    fn from(directory: PathBuf) -> Self {
        Self::at(directory)
    }
}

impl fmt::Debug for Backup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Backup").finish_non_exhaustive()
    }
}

impl Store {
    /// Copies all new data to a [`Backup`] or a directory, while the store keeps running. The
    /// backup has every append that was acknowledged before the call.
    ///
    /// # Errors
    ///
    /// See [`BackupError`].
    ///
    /// # Cancel safety
    ///
    /// Dropping the future does not stop the backup. If the backup is interrupted in another way,
    /// the previous one stays intact, and the next run continues from it.
    pub async fn backup(&self, to: impl Into<Backup>) -> Result<BackupReport, BackupError> {
        let store = self.clone();
        let mut backup = to.into();
        let run = move || store.back_up(&mut backup);
        crate::store::blocking_long(self, run).await
    }

    /// Makes a backup like [`backup`](Self::backup), blocking the current thread.
    ///
    /// # Errors
    ///
    /// See [`BackupError`].
    pub fn backup_blocking(&self, to: impl Into<Backup>) -> Result<BackupReport, BackupError> {
        self.back_up(&mut to.into())
    }

    fn back_up(&self, backup: &mut Backup) -> Result<BackupReport, BackupError> {
        let shared = &self.inner.shared;
        // The hold delays the removal of files, so that the backup need not copy the data that
        // compaction moves. The limit keeps it from retaining files indefinitely.
        let bytes: u64 = shared.index().finished().map(|(_, bytes)| bytes).sum();
        let _hold: Hold = self.hold(bytes.saturating_mul(2).max(1 << 30));
        guard::refuse_internal(shared)?;
        let mut list = || Ok::<_, StorageError>(shared.files());
        let taken = backup.take(&mut copy::Source {
            reader: shared.reader.clone(),
            list: &mut list,
            is_replicated: shared.is_replicated,
            end: copy::SourceEnd::AtLeast(self.position()),
        });
        // After a takeover, the store appears to have lost its last events.
        taken.map_err(|error| block_on(shared.takeover()).map_or(error, BackupError::Store))
    }
}
