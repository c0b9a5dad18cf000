//! Temporary directories and the files in them.

use std::path::{Path, PathBuf};

use tempfile::TempDir;

/// Creates an empty directory that is removed when the value is dropped.
pub fn temp_dir() -> TempDir {
    tempfile::Builder::new()
        .prefix("treewarden-")
        .tempdir()
        .expect("failed to create a temporary directory")
}

/// Writes the file `name` below `dir`, creating its parent directories, and returns its path.
pub fn write_file(dir: impl AsRef<Path>, name: &str, content: &[u8]) -> PathBuf {
    let path = dir.as_ref().join(name);
    let parent = path.parent().expect("the file is in a directory");
    std::fs::create_dir_all(parent).expect("failed to create a directory");
    std::fs::write(&path, content).expect("failed to write a file");
    path
}

/// Returns the root directory of the repository.
pub fn repository() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}
