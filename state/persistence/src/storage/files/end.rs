//! The file `END`, which holds the [`DurableEnd`] of the log in a directory.
//!
//! The mark is overwritten in place and is not synced with each commit. The page cache preserves
//! it when the process is killed. After a power cut, the disk holds an earlier mark or a torn one,
//! and neither claims more than was synced.

use std::io;
use std::path::Path;

use treewarden_base::env::fs::{self, File};

use super::{Mode, sync_directory};
use crate::storage::{DurableEnd, FileName, StorageError};

/// Not a valid [`FileName`], so no release lists it as a file of the storage.
const END: &str = "END";

/// The open file. It is synced when it is dropped.
#[derive(Debug)]
pub(super) struct EndFile {
    /// `None` while the store is idle.
    file: Option<File>,
    /// The log file that the last synced mark names.
    synced: Option<FileName>,
    is_dirty: bool,
}

impl EndFile {
    pub(super) fn open(directory: &Path, mode: Mode) -> Result<Self, StorageError> {
        let file = open(directory, mode)?;
        sync_directory(directory)?;
        Ok(Self {
            file: Some(file),
            synced: None,
            is_dirty: false,
        })
    }

    pub(super) fn write(
        &mut self,
        directory: &Path,
        mode: Mode,
        end: &DurableEnd,
    ) -> Result<(), StorageError> {
        let file = match &mut self.file {
            Some(file) => file,
            closed => closed.insert(open(directory, mode)?),
        };
        let written = file.write_all_at(&end.encode(), 0);
        written.map_err(|error| failed("write", directory, error))?;
        self.is_dirty = true;
        if self.synced.as_ref() != Some(&end.file) {
            let synced = file.sync_data();
            synced.map_err(|error| failed("fdatasync of", directory, error))?;
            self.synced = Some(end.file.clone());
            self.is_dirty = false;
        }
        Ok(())
    }

    /// Syncs and closes the file. The next write opens it again.
    pub(super) fn close(&mut self) {
        if let Some(file) = self.file.take()
            && std::mem::take(&mut self.is_dirty)
            && let Err(error) = file.sync_data()
        {
            tracing::warn!(%error, "failed to sync the end mark of a log");
        }
    }
}

impl Drop for EndFile {
    fn drop(&mut self) {
        self.close();
    }
}

fn open(directory: &Path, mode: Mode) -> Result<File, StorageError> {
    let mut options = mode.writing();
    options.create(true).truncate(false);
    let file = options.open(directory.join(END));
    file.map_err(|error| failed("open", directory, error))
}

pub(super) fn read(directory: &Path) -> Result<Option<DurableEnd>, StorageError> {
    match fs::read(directory.join(END)) {
        Ok(bytes) => Ok(DurableEnd::decode(&bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(failed("read", directory, error)),
    }
}

fn failed(operation: &str, directory: &Path, error: io::Error) -> StorageError {
    let attempt = format!("{operation} {}", directory.join(END).display());
    StorageError::io(attempt, error)
}
