//! Copies of a store while it runs, restoring them, and looking at a store from outside.
//!
//! ```no_run
//! use treewarden_persistence::backup::{Backup, Moment};
//! # async fn example(store: treewarden_persistence::Store) -> Result<(), treewarden_persistence::backup::BackupError> {
//! store.backup("/mnt/backup/orders").await?; // again and again: only what is new is copied
//!
//! // Another day, with the service stopped:
//! Backup::at("/mnt/backup/orders").restore("data-restored", Moment::Newest)?;
//! # Ok(())
//! # }
//! ```
//!
//! The command `treewarden store` does all of this from a shell; `docs/operations/backup.md` says how often, and what to do when.
//!
//! | file | subject |
//! |---|---|
//! | `manifest` | what a backup has (pure) |
//! | `plan` | what is copied, and whether a backup and a store belong together (pure) |
//! | `moment` | up to where a backup is restored |
//! | `place` | the files of a backup |
//! | `guard` | refuses backups that would lose history or could not be restored |
//! | `copy` | copies what is new |
//! | `reading` | finds a moment in a backup, and what it needs |
//! | `restore` | writes a store from a backup |
//! | `check` | compares a backup with its checksums |
//! | `drill` | shows that a backup can be restored |
//! | `files` | a store from outside |
//! | `shown` | what a service says of its backups |
//! | `out` | writes frames in large pieces |
//!
//! Everything here blocks, except [`Store::backup`]: in a program with a runtime, call it in `spawn_blocking`.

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
#[cfg(feature = "actors")]
mod shown;

use std::fmt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

pub use self::drill::{Drill, Live};
pub use self::error::BackupError;
pub use self::files::{Checked, JournalInfo, Look, SegmentInfo, StoreFiles};
pub use self::manifest::Cut;
pub use self::moment::{Moment, MomentError, Utc};
#[cfg(feature = "actors")]
pub use self::shown::show;
use crate::log::{History, StoreId};
use crate::storage::{FileName, Files, Mode, Storage, StorageError};
use crate::{Hold, Store};

/// The files of a backup grow as they are written; nothing is reserved for them.
const FILE_LENGTH: u64 = 64 << 10;

/// How far a backup or a restore has come.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// The file that was finished last.
    pub file: FileName,
    /// Bytes that were copied so far.
    pub bytes: u64,
}

/// A place with the backup of one store.
pub struct Backup {
    storage: Box<dyn Storage>,
    /// Where it is, if it is in a directory.
    directory: Option<PathBuf>,
    mode: Mode,
    progress: Box<dyn FnMut(Progress) + Send>,
}

/// What a backup did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupReport {
    /// What is in it.
    pub cut: Cut,
    /// Bytes that were copied, because they were new.
    pub bytes: u64,
    /// Bytes that the backup has altogether.
    pub bytes_all: u64,
    /// Its files.
    pub files: usize,
    /// How long it took.
    pub took: Duration,
}

/// What a backup has.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupInfo {
    /// The store that it is of.
    pub store: StoreId,
    /// The store's histories, the oldest first.
    pub histories: Vec<History>,
    /// When it was made, the oldest first, up to a thousand times. Moments in between can be restored as well.
    pub cuts: Vec<Cut>,
    /// Its files.
    pub files: usize,
    /// How many bytes they have.
    pub bytes: u64,
    /// The manifest of a backup that was interrupted, or is damaged: the one before it counts.
    pub broken: Option<FileName>,
}

/// What was restored.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Restored {
    /// The identity of the new store.
    pub store: StoreId,
    /// Everything before this position is in it.
    pub position: u64,
    /// When the last event in it was written, in milliseconds since 1970.
    pub written_ms: u64,
    /// How many bytes were written.
    pub bytes: u64,
    /// How long it took.
    pub took: Duration,
    /// The manifest of a backup that was interrupted, or is damaged: the one before it was restored.
    pub broken: Option<FileName>,
}

impl Backup {
    /// The backup in this directory, or the place for one. It should be on another disk than the store.
    pub fn at(directory: impl Into<PathBuf>) -> Self {
        Files::at(directory).into()
    }

    /// The same on another storage.
    pub fn on(storage: impl Storage) -> Self {
        Self {
            storage: Box::new(storage),
            directory: None,
            mode: Mode::OWNER_ONLY,
            progress: Box::new(|_| {}),
        }
    }

    /// Calls `tell` after each file that was copied or restored.
    #[must_use]
    pub fn on_progress(mut self, tell: impl FnMut(Progress) + Send + 'static) -> Self {
        self.progress = Box::new(tell);
        self
    }

    /// What it has.
    ///
    /// # Errors
    ///
    /// [`NoBackup`](BackupError::NoBackup) if there is none, or none was ever finished.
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
            histories: manifest.histories,
            cuts: manifest.cuts,
            broken: found.broken,
        })
    }

    /// Writes a store into this directory, which has to be new or empty. The store has an identity of its own: it cannot be mistaken for the one
    /// that was backed up, and what it sends is not dropped as a repetition.
    ///
    /// If it is interrupted, the directory does not open as a store: remove it, and begin again.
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

    /// The same on another storage.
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

    /// The same, with the first segment of the backup that was needed.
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

    /// Its files, as those of a store.
    #[must_use]
    pub fn into_files(self) -> StoreFiles {
        StoreFiles::on(self.storage)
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
    /// Copies to a [`Backup`], or a directory, what it does not have yet. The store goes on meanwhile; what was answered before the call is in it.
    ///
    /// Dropping the future does not stop it. If it is interrupted otherwise, the backup before it stays whole, and the next one goes on.
    ///
    /// # Errors
    ///
    /// See [`BackupError`].
    pub async fn backup(&self, to: impl Into<Backup>) -> Result<BackupReport, BackupError> {
        let (store, mut backup) = (self.clone(), to.into());
        let run = move || store.back_up(&mut backup);
        crate::store::blocking(self, run).await
    }

    /// The same for threads that may block.
    ///
    /// # Errors
    ///
    /// See [`BackupError`].
    pub fn backup_blocking(&self, to: impl Into<Backup>) -> Result<BackupReport, BackupError> {
        self.back_up(&mut to.into())
    }

    fn back_up(&self, backup: &mut Backup) -> Result<BackupReport, BackupError> {
        let shared = &self.inner.shared;
        // Nothing has to be copied that the store deletes meanwhile, so it may as well wait; not for ever, though.
        let bytes: u64 = shared.index().finished().map(|(_, bytes)| bytes).sum();
        let _hold: Hold = self.hold(bytes.saturating_mul(2).max(1 << 30));
        guard::refuse_internal(shared)?;
        let mut list = || Ok::<_, StorageError>(shared.files());
        backup.take(&mut copy::Source {
            reader: shared.reader.clone(),
            list: &mut list,
            is_replicated: shared.is_replicated,
            end: copy::SourceEnd::AtLeast(self.position()),
        })
    }
}
