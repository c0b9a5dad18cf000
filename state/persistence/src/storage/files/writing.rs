//! Keeps a bounded number of files open for writing.

use std::collections::{BTreeSet, VecDeque};
use std::path::Path;

use treewarden_base::env::fs::{File, OpenOptions};

use super::ahead::Filled;
use crate::storage::{FileName, StorageError};

/// A process can typically have 1024 open files, and may use hundreds of these directories.
const OPEN_MAX: usize = 16;

#[derive(Debug, Default)]
pub(super) struct OpenFiles {
    /// The most recently used file is last.
    open: VecDeque<OpenFile>,
    /// The files that were closed with unsynced changes. A sync reopens them, which works because
    /// it covers the whole file, whichever handle has written to it.
    ///
    /// Linux keeps a background write error only while the inode is cached, so such an error can be
    /// missed here. The alternative is a sync before each close, which would slow down many of the
    /// writes of volumes.
    unsynced: BTreeSet<FileName>,
}

#[derive(Debug)]
pub(super) struct OpenFile {
    name: FileName,
    pub(super) file: File,
    is_dirty: bool,
    /// Known only for the files that this owner has created.
    pub(super) filled: Filled,
}

impl OpenFiles {
    pub(super) fn add(&mut self, name: &FileName, file: File, reserved: u64) {
        if self.open.len() == OPEN_MAX {
            let dirty = self.open.pop_front().filter(|oldest| oldest.is_dirty);
            self.unsynced.extend(dirty.map(|dirty| dirty.name));
        }
        self.open.push_back(OpenFile {
            name: name.clone(),
            file,
            is_dirty: self.unsynced.remove(name),
            filled: Filled {
                length: reserved,
                ..Filled::default()
            },
        });
    }

    /// Returns a file that is about to be changed, opening it if necessary, and marks it as dirty.
    pub(super) fn change(
        &mut self,
        directory: &Path,
        name: &FileName,
    ) -> Result<&mut OpenFile, StorageError> {
        match self.take(name) {
            Some(opened) => self.open.push_back(opened),
            None => self.add(name, open(directory, name)?, 0),
        }
        let opened = self.open.back_mut().expect("it was inserted");
        opened.is_dirty = true;
        Ok(opened)
    }

    fn take(&mut self, name: &FileName) -> Option<OpenFile> {
        let place = self.open.iter().rposition(|opened| opened.name == *name)?;
        self.open.remove(place)
    }

    /// Closes all files. The next sync still covers their changes.
    pub(super) fn close(&mut self) {
        let dirty = self.open.drain(..).filter(|opened| opened.is_dirty);
        self.unsynced.extend(dirty.map(|dirty| dirty.name));
    }

    /// Forgets a file that is about to be removed.
    pub(super) fn forget(&mut self, name: &FileName) {
        self.take(name);
        self.unsynced.remove(name);
    }

    pub(super) fn sync(&mut self, directory: &Path) -> Result<(), StorageError> {
        let sync = |file: &File, name: &FileName| {
            file.sync_data().map_err(|error| {
                let path = directory.join(name.as_str());
                StorageError::io(format!("fdatasync of {}", path.display()), error)
            })
        };
        while let Some(name) = self.unsynced.pop_first() {
            sync(&open(directory, &name)?, &name)?;
        }
        for opened in self.open.iter_mut().filter(|opened| opened.is_dirty) {
            sync(&opened.file, &opened.name)?;
            opened.is_dirty = false;
        }
        Ok(())
    }
}

fn open(directory: &Path, name: &FileName) -> Result<File, StorageError> {
    let path = directory.join(name.as_str());
    let opened = OpenOptions::new().write(true).open(&path);
    opened.map_err(|error| StorageError::io(format!("open {}", path.display()), error))
}
