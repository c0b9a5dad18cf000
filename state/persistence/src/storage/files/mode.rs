//! The permissions of new files and directories.

use std::io;
use std::path::Path;

use treewarden_base::env::fs::{self, OpenOptions};

/// The Unix mode of new files. On other systems, files inherit the rules of their directory.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mode(u32);

impl Mode {
    pub(crate) const OWNER_ONLY: Self = Self(0o600);

    /// The owner can always read and write.
    pub(super) fn new(mode: u32) -> Self {
        Self((mode & 0o666) | 0o600)
    }

    /// Returns options that open a file for writing, and apply this mode if they create it.
    pub(crate) fn writing(self) -> OpenOptions {
        let mut options = OpenOptions::new();
        options.write(true);
        options.mode(self.0);
        options
    }

    /// Creates a directory that the readers of its files can enter.
    pub(crate) fn create_directory(self, path: &Path) -> io::Result<()> {
        fs::create_dir_with(path, self.0 | ((self.0 & 0o444) >> 2), false)
    }
}
