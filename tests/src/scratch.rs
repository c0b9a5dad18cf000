//! Folders for tests, gone when they are dropped.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// A folder of one test.
#[derive(Debug)]
pub struct Scratch {
    path: PathBuf,
    is_kept: bool,
}

impl Scratch {
    /// An empty folder. `name` is unique among the tests that run at once.
    pub fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("treewarden-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&path);
        fs::create_dir_all(&path).expect("the folder for temporary files can be written");
        Self {
            path,
            is_kept: false,
        }
    }

    /// Where it is.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Leaves the directory in place when it is dropped, so that a failure can be inspected.
    pub fn keep(&mut self) {
        self.is_kept = true;
    }

    /// Writes a file, and the folders above it.
    pub fn file(&self, name: &str, content: &[u8]) -> PathBuf {
        let path = self.path.join(name);
        let folder = path.parent().expect("a file lies in a folder");
        fs::create_dir_all(folder).expect("a scratch folder can be written");
        fs::write(&path, content).expect("a scratch folder can be written");
        path
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if !self.is_kept {
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}
