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
        let highest = epochs(directory)?.iter().map(|(epoch, _)| *epoch).max();
        let first = Epoch(highest.unwrap_or_default().max(floor).0 + 1);
        Self::from_epoch(lock, directory, first, mode)
    }

    /// Takes the first free epoch from `first` on, and fences every writer but the newest. Fails
    /// with `InUse` if a concurrent claim has taken a higher epoch. This claim has then removed its
    /// own file too.
    fn from_epoch(
        lock: Lock,
        directory: &Path,
        first: Epoch,
        mode: Mode,
    ) -> Result<Self, StorageError> {
        let (epoch, epoch_file) = create_epoch_file(directory, first, mode)?;

        // Without a lock, other claims may have run since `first` was chosen. Each claim lists the
        // files after it has created its own, so of any two, at least one sees both.
        let mut fenced = epochs(directory)?;
        let newest = fenced.iter().map(|(epoch, _)| *epoch).max();
        fenced.retain(|(epoch, _)| Some(*epoch) != newest);

        // Make the newest file durable before removing the older ones, so that one always exists.
        sync_directory(directory)?;

        // Removing the file of an earlier writer fences that writer.
        for (_, older) in fenced {
            match fs::remove_file(&older) {
                // A concurrent claim may have removed the file already.
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    let attempt = format!("remove {}", older.display());
                    return Err(StorageError::io(attempt, error));
                }
                _ => {}
            }
        }
        // A fenced writer's file must not return after a power cut.
        sync_directory(directory)?;

        if newest != Some(epoch) {
            let attempt = format!(
                "write to {}; another process has claimed it at the same time",
                directory.display()
            );
            return Err(StorageError::new(StorageErrorKind::InUse, attempt));
        }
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

#[cfg(test)]
mod tests {
    use treewarden_test_support::temp_dir;

    use super::*;

    /// Finishes a claim that has already chosen its epoch, on a file system without locks.
    fn claim_from(directory: &Path, first: u64) -> Result<Claim, StorageError> {
        let mode = Mode::OWNER_ONLY;
        let file = mode.writing().create(true).open(directory.join(LOCK));
        Claim::from_epoch(Lock(file.unwrap()), directory, Epoch(first), mode)
    }

    #[test]
    fn second_of_two_concurrent_claims_fences_the_first() {
        let dir = temp_dir();
        let first = claim_from(dir.path(), 1).unwrap();
        let second = claim_from(dir.path(), 1).unwrap();

        assert!(first.is_lost());
        assert!(!second.is_lost());
    }

    #[test]
    fn overtaken_claim_fails_and_revives_no_earlier_writer() {
        let dir = temp_dir();
        let fenced = claim_from(dir.path(), 1).unwrap();
        let newest = claim_from(dir.path(), 2).unwrap();

        let error = claim_from(dir.path(), 1).unwrap_err();

        assert_eq!(error.kind, StorageErrorKind::InUse);
        assert!(fenced.is_lost());
        assert!(!newest.is_lost());
    }
}
