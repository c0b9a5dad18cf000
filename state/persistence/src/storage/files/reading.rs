//! Reads the files of a directory, and keeps a few of them open.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::pool::{self, Lane, Task};
use crate::storage::{FileName, Reader, StorageError};
use treewarden_base::env::HashMap;
use treewarden_base::env::fs::File;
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

    /// Closes a file that is about to be removed.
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
            HashMap::default()
        });
        if let Some(file) = open.get(name) {
            return Ok(file.clone());
        }
        let file = Arc::new(File::open(self.directory.join(name.as_str()))?);
        if open.len() >= OPEN_MAX {
            // Reopening a file is cheap, so it does not matter which one is closed.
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
                match opened.read_at(&mut into[filled..], offset + filled as u64) {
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
