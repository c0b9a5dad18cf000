//! Ensures that a directory has a single writer.
//!
//! There are two mechanisms, because each covers a case in which the other fails:
//!
//! - A file lock immediately refuses a second process on the same machine, and is released when its
//!   process exits.
//! - The epoch is the *name* of an empty file, `EPOCH.<number>`. A claim creates the next such
//!   file, which only one process can do, and removes the others. A writer whose file is missing
//!   has been fenced. This needs no lock, so it also works where locks are unreliable.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use treewarden_base::env::fs::{self, File};
use treewarden_base::env::thread;

use super::{Mode, sync_directory};
use crate::storage::{Epoch, StorageError, StorageErrorKind};

pub(super) const LOCK: &str = "LOCK";
const EPOCH: &str = "EPOCH.";

/// The right to write. Dropping it releases the lock.
#[derive(Debug)]
pub(super) struct Claim {
    lock: Lock,
    epoch: Epoch,
    epoch_file: PathBuf,
}

/// Unlocks explicitly, because a child process shares the open file between `fork` and `exec`.
#[derive(Debug)]
struct Lock(File);

impl Drop for Lock {
    fn drop(&mut self) {
        // Closing the file releases the lock too, at the latest.
        let _ = self.0.unlock();
    }
}

impl Claim {
    pub(super) fn new(directory: &Path, floor: Epoch, mode: Mode) -> Result<Self, StorageError> {
        let path = directory.join(LOCK);
        let lock = mode
            .writing()
            .create(true)
            .truncate(false)
            .open(&path)
            .map_err(|error| StorageError::io(format!("open {}", path.display()), error))?;
        match try_lock(&lock) {
            Ok(()) => {}
            Err(fs::TryLockError::WouldBlock) => {
                let attempt = format!(
                    "write to {}; its owner holds the lock on {}",
                    directory.display(),
                    path.display()
                );
                return Err(StorageError::new(StorageErrorKind::InUse, attempt));
            }
            // Some file systems have no locks; the epoch is enough.
            Err(fs::TryLockError::Error(error)) if error.kind() == io::ErrorKind::Unsupported => {}
            Err(fs::TryLockError::Error(error)) => {
                return Err(StorageError::io(format!("lock {}", path.display()), error));
            }
        }
        Self::with_lock(Lock(lock), directory, floor, mode)
    }

    /// Claims again with a higher epoch, and keeps the lock.
    pub(super) fn again(
        self,
        directory: &Path,
        floor: Epoch,
        mode: Mode,
    ) -> Result<Self, StorageError> {
        Self::with_lock(self.lock, directory, floor, mode)
    }

    fn with_lock(
        lock: Lock,
        directory: &Path,
        floor: Epoch,
        mode: Mode,
    ) -> Result<Self, StorageError> {
        let found = epochs(directory)?;
        let highest = found.iter().map(|(epoch, _)| *epoch).max();
        let first = Epoch(highest.unwrap_or_default().max(floor).0 + 1);
        let (epoch, epoch_file) = create_epoch_file(directory, first, mode)?;

        // Make the new file durable before removing the older ones, so that one always exists.
        sync_directory(directory)?;

        // Removing the file of an earlier writer fences that writer.
        for (_, older) in found {
            match fs::remove_file(&older) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    let attempt = format!("remove {}", older.display());
                    return Err(StorageError::io(attempt, error));
                }
                _ => {}
            }
        }
        sync_directory(directory)?;

        Ok(Self {
            lock,
            epoch,
            epoch_file,
        })
    }

    pub(super) fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Returns whether another process has claimed the directory since. It opens the file instead
    /// of reading its attributes, because an open makes a network file system query its server.
    pub(super) fn is_lost(&self) -> bool {
        File::open(&self.epoch_file).is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
    }
}

/// Creates the file of the first free epoch from `epoch` on. Returns that epoch and the path.
fn create_epoch_file(
    directory: &Path,
    mut epoch: Epoch,
    mode: Mode,
) -> Result<(Epoch, PathBuf), StorageError> {
    loop {
        let epoch_file = directory.join(format!("{EPOCH}{epoch}"));
        match mode.writing().create_new(true).open(&epoch_file) {
            Ok(_) => return Ok((epoch, epoch_file)),
            // A concurrent claim has taken this epoch first.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => epoch.0 += 1,
            Err(error) => {
                let attempt = format!("create {}", epoch_file.display());
                return Err(StorageError::io(attempt, error));
            }
        }
    }
}

/// Retries briefly, because a process that is exiting, or that checks a copy, holds the lock for a
/// moment.
fn try_lock(lock: &File) -> Result<(), fs::TryLockError> {
    for _ in 0..20 {
        match lock.try_lock() {
            Err(fs::TryLockError::WouldBlock) => thread::sleep(Duration::from_millis(5)),
            tried => return tried,
        }
    }
    lock.try_lock()
}

fn epochs(directory: &Path) -> Result<Vec<(Epoch, PathBuf)>, StorageError> {
    let failed = |error| {
        let attempt = format!("list the directory {}", directory.display());
        StorageError::io(attempt, error)
    };
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let name = entry.file_name();
        let number = name.to_str().and_then(|name| name.strip_prefix(EPOCH));
        // A file such as `EPOCH.01` is not ours.
        if let Some(epoch) = number.and_then(|number| number.parse::<u64>().ok())
            && number == Some(&epoch.to_string())
        {
            found.push((Epoch(epoch), entry.path()));
        }
    }
    Ok(found)
}
