//! Data directories. All functions block.

use std::io;
use std::path::Path;

use treewarden_base::env::fs::{self, File};

/// Creates a directory that only its owner can use, with any missing parents. An existing
/// directory keeps its permissions.
pub fn create_private_directory(dir: &Path) -> io::Result<()> {
    fs::create_dir_with(dir, 0o700, true)
}

/// Makes a rename durable. Only Unix can open a directory as a file and sync it.
pub fn sync_directory(dir: &Path) -> io::Result<()> {
    if cfg!(unix) {
        File::open(dir)?.sync_all()
    } else {
        Ok(())
    }
}
