//! Data directories. All functions block.

use std::fs::{DirBuilder, File};
use std::io;
use std::path::Path;

/// Creates a directory that only its owner can use, with any missing parents. An existing
/// directory keeps its permissions.
pub fn create_private_directory(dir: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(dir)
}

/// Makes a rename durable. Only Unix can open a directory as a file and sync it.
pub fn sync_directory(dir: &Path) -> io::Result<()> {
    match cfg!(unix) {
        true => File::open(dir)?.sync_all(),
        false => Ok(()),
    }
}
