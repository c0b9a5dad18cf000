//! The part of `std::fs` that stores use. Items behave like the standard ones of the same name.

#![expect(missing_docs, reason = "the standard library documents these items")]

mod file;

use std::ffi::OsString;
use std::fs as os;
pub use std::fs::TryLockError;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub use self::file::{File, OpenFile, OpenOptions};

/// A simulated file system. It has no links and no permissions.
pub trait FileSystem: Send + Sync {
    fn open(&self, path: &Path, options: &OpenOptions) -> io::Result<Box<dyn OpenFile>>;
    fn metadata(&self, path: &Path) -> io::Result<Metadata>;
    fn read_dir(&self, path: &Path) -> io::Result<Vec<PathBuf>>;
    fn create_dir(&self, path: &Path, is_recursive: bool) -> io::Result<()>;
    /// Removes a file or a directory.
    fn remove(&self, path: &Path, is_recursive: bool) -> io::Result<()>;
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Returns the total and the free bytes.
    fn space(&self) -> io::Result<(u64, u64)>;
}

/// Returns the simulated file system of a path, or `None` if the path is a real one.
#[inline]
pub fn simulated(path: &Path) -> Option<Arc<dyn FileSystem>> {
    super::simulated()?.file_system(path)
}

#[derive(Clone, Debug)]
pub enum Metadata {
    Os(os::Metadata),
    Simulated { inode: u64, len: u64, is_dir: bool },
}

impl Metadata {
    #[expect(clippy::len_without_is_empty, reason = "it mirrors the standard type")]
    pub fn len(&self) -> u64 {
        match self {
            Self::Os(metadata) => metadata.len(),
            Self::Simulated { len, .. } => *len,
        }
    }

    pub fn is_dir(&self) -> bool {
        match self {
            Self::Os(metadata) => metadata.is_dir(),
            Self::Simulated { is_dir, .. } => *is_dir,
        }
    }

    pub fn is_file(&self) -> bool {
        match self {
            Self::Os(metadata) => metadata.is_file(),
            Self::Simulated { is_dir, .. } => !is_dir,
        }
    }

    pub fn created(&self) -> io::Result<std::time::SystemTime> {
        match self {
            Self::Os(metadata) => metadata.created(),
            Self::Simulated { .. } => Err(io::ErrorKind::Unsupported.into()),
        }
    }

    /// Returns the numbers of the device and of the inode.
    #[cfg(unix)]
    pub fn id(&self) -> (u64, u64) {
        use std::os::unix::fs::MetadataExt;
        match self {
            Self::Os(metadata) => (metadata.dev(), metadata.ino()),
            Self::Simulated { inode, .. } => (0, *inode),
        }
    }
}

pub fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    let path = path.as_ref();
    match simulated(path) {
        Some(disk) => disk.metadata(path),
        None => os::metadata(path).map(Metadata::Os),
    }
}

/// Like `Path::exists`.
pub fn exists(path: &Path) -> bool {
    metadata(path).is_ok()
}

/// Like `Path::is_dir`.
pub fn is_dir(path: &Path) -> bool {
    metadata(path).is_ok_and(|metadata| metadata.is_dir())
}

pub fn canonicalize(path: &Path) -> io::Result<PathBuf> {
    match simulated(path) {
        Some(disk) => disk.metadata(path).map(|_| path.to_owned()),
        None => os::canonicalize(path),
    }
}

#[derive(Debug)]
pub struct DirEntry(PathBuf);

impl DirEntry {
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }

    pub fn metadata(&self) -> io::Result<Metadata> {
        match simulated(&self.0) {
            Some(disk) => disk.metadata(&self.0),
            None => os::symlink_metadata(&self.0).map(Metadata::Os),
        }
    }
}

pub type ReadDir = Box<dyn Iterator<Item = io::Result<DirEntry>> + Send>;

pub fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    fn read(path: &Path) -> io::Result<ReadDir> {
        Ok(match simulated(path) {
            Some(disk) => Box::new(disk.read_dir(path)?.into_iter().map(DirEntry).map(Ok)),
            None => Box::new(os::read_dir(path)?.map(|entry| Ok(DirEntry(entry?.path())))),
        })
    }
    read(path.as_ref())
}

/// Creates a directory with these Unix permissions, and optionally its missing parents.
#[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has modes"))]
pub fn create_dir_with(path: &Path, mode: u32, is_recursive: bool) -> io::Result<()> {
    if let Some(disk) = simulated(path) {
        return disk.create_dir(path, is_recursive);
    }
    let mut builder = os::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, mode);
    builder.recursive(is_recursive).create(path)
}

pub fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    create_dir_with(path.as_ref(), 0o777, true)
}

pub fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    let path = path.as_ref();
    simulated(path).map_or_else(|| os::remove_file(path), |disk| disk.remove(path, false))
}

pub fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    let path = path.as_ref();
    simulated(path).map_or_else(|| os::remove_dir(path), |disk| disk.remove(path, false))
}

pub fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let path = path.as_ref();
    simulated(path).map_or_else(|| os::remove_dir_all(path), |disk| disk.remove(path, true))
}

pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let from = from.as_ref();
    let to = to.as_ref();
    simulated(from).map_or_else(|| os::rename(from, to), |disk| disk.rename(from, to))
}

pub fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.read_to_end(&mut bytes).map(|_| bytes)
}

pub fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    io::read_to_string(File::open(path)?)
}

pub fn write(path: impl AsRef<Path>, bytes: impl AsRef<[u8]>) -> io::Result<()> {
    File::create(path)?.write_all(bytes.as_ref())
}
