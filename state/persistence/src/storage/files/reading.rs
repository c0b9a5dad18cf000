//! The files of a directory for readers, and reading and writing at an offset.

use std::collections::HashMap;
use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::pool::{self, Lane, Task};
use crate::storage::{FileName, Reader, StorageError};
use treewarden_base::sync::MutexExt;

/// How many files are kept open for readers.
const OPEN_MAX: usize = 16;
/// They are closed after this time, because an idle store must not keep them.
const CLOSE_AFTER: Duration = Duration::from_secs(2);

type OpenFiles = HashMap<FileName, Arc<File>>;

#[derive(Debug)]
pub(super) struct FileReader {
    directory: PathBuf,
    keeps_open: bool,
    /// `Some` while a task waits to close the files.
    open: Arc<Mutex<Option<OpenFiles>>>,
}

impl FileReader {
    pub(super) fn new(directory: PathBuf, keeps_open: bool) -> Self {
        Self {
            directory,
            keeps_open,
            open: Arc::default(),
        }
    }

    /// The file will be removed.
    pub(super) fn forget(&self, name: &FileName) {
        if let Some(open) = &mut *self.open.locked() {
            open.remove(name);
        }
    }

    fn close_later(&self) {
        let open = Arc::downgrade(&self.open);
        Task::spawn(Lane::Background, async move {
            pool::sleep(CLOSE_AFTER).await;
            // A reader that hangs in `open` holds the lock, and must not block this thread.
            while let Some(open) = open.upgrade() {
                if let Some(files) = open.try_locked().map(|mut files| files.take()) {
                    return drop(files);
                }
                drop(open);
                pool::sleep(CLOSE_AFTER).await;
            }
        });
    }

    fn opened(&self, name: &FileName) -> io::Result<Arc<File>> {
        if !self.keeps_open {
            return File::open(self.directory.join(name.as_str())).map(Arc::new);
        }
        let mut open = self.open.locked();
        let open = open.get_or_insert_with(|| {
            self.close_later();
            HashMap::new()
        });
        if let Some(file) = open.get(name) {
            return Ok(file.clone());
        }
        let file = Arc::new(File::open(self.directory.join(name.as_str()))?);
        if open.len() >= OPEN_MAX {
            // Opening one again costs little, so it does not matter which one goes.
            let one = open.keys().next().cloned();
            one.and_then(|one| open.remove(&one));
        }
        open.insert(name.clone(), file.clone());
        Ok(file)
    }
}

impl Reader for FileReader {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        let mut read = || {
            let opened = self.opened(file)?;
            let mut filled = 0;
            while filled < into.len() {
                match read_at(&opened, &mut into[filled..], offset + filled as u64) {
                    Ok(0) => break,
                    Ok(read) => filled += read,
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                    Err(error) => return Err(error),
                }
            }
            Ok(filled)
        };
        read().map_err(|error| {
            let path = self.directory.join(file.as_str());
            StorageError::io(format!("read {} at offset {offset}", path.display()), error)
        })
    }
}

#[cfg(unix)]
fn read_at(file: &File, into: &mut [u8], offset: u64) -> io::Result<usize> {
    std::os::unix::fs::FileExt::read_at(file, into, offset)
}

#[cfg(windows)]
fn read_at(file: &File, into: &mut [u8], offset: u64) -> io::Result<usize> {
    std::os::windows::fs::FileExt::seek_read(file, into, offset)
}

/// Writes all of it, also when the operating system takes less at a time, or is interrupted.
#[cfg(unix)]
pub(super) fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    std::os::unix::fs::FileExt::write_all_at(file, bytes, offset)
}

#[cfg(windows)]
pub(super) fn write_all_at(file: &File, mut bytes: &[u8], mut offset: u64) -> io::Result<()> {
    while !bytes.is_empty() {
        match std::os::windows::fs::FileExt::seek_write(file, bytes, offset) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(written) => {
                bytes = &bytes[written..];
                offset += written as u64;
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
