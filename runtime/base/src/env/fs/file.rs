//! Open files.

use std::fmt::Debug;
use std::fs::{self as os, TryLockError};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::Path;

use super::{Metadata, simulated};

/// An open file or directory of a simulated file system.
pub trait OpenFile: Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    fn read_at(&self, into: &mut [u8], offset: u64) -> io::Result<usize>;
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
    fn set_len(&self, len: u64) -> io::Result<()>;
    fn sync(&self) -> io::Result<()>;
    fn metadata(&self) -> io::Result<Metadata>;
    fn try_lock(&self) -> Result<(), TryLockError>;
    fn unlock(&self) -> io::Result<()>;
}

/// A file is opened for reading unless `write` is set.
#[derive(Clone, Debug, Default)]
pub struct OpenOptions {
    pub write: bool,
    pub create: bool,
    pub create_new: bool,
    pub truncate: bool,
    pub mode: Option<u32>,
}

impl OpenOptions {
    pub fn new() -> Self {
        Self::default()
    }

    pub fn write(&mut self, write: bool) -> &mut Self {
        self.write = write;
        self
    }

    pub fn create(&mut self, create: bool) -> &mut Self {
        self.create = create;
        self
    }

    pub fn create_new(&mut self, create_new: bool) -> &mut Self {
        self.create_new = create_new;
        self
    }

    pub fn truncate(&mut self, truncate: bool) -> &mut Self {
        self.truncate = truncate;
        self
    }

    /// Sets the permissions of a new file. It has an effect only on Unix.
    pub fn mode(&mut self, mode: u32) -> &mut Self {
        self.mode = Some(mode);
        self
    }

    pub fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        self.open_path(path.as_ref())
    }

    fn open_path(&self, path: &Path) -> io::Result<File> {
        if let Some(disk) = simulated(path) {
            return Ok(File::Simulated(disk.open(path, self)?, 0));
        }
        let mut options = os::OpenOptions::new();
        options.read(!self.write).write(self.write);
        options.create(self.create).truncate(self.truncate);
        #[cfg(unix)]
        if let Some(mode) = self.mode {
            std::os::unix::fs::OpenOptionsExt::mode(&mut options, mode);
        }
        options.create_new(self.create_new).open(path).map(File::Os)
    }
}

#[derive(Debug)]
pub enum File {
    Os(os::File),
    /// A simulated file, and the position of its cursor.
    Simulated(Box<dyn OpenFile>, u64),
}

impl File {
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        OpenOptions::new().open(path)
    }

    pub fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        options.write(true).create(true).truncate(true).open(path)
    }

    pub fn read_at(&self, into: &mut [u8], offset: u64) -> io::Result<usize> {
        match self {
            #[cfg(unix)]
            Self::Os(file) => std::os::unix::fs::FileExt::read_at(file, into, offset),
            #[cfg(windows)]
            Self::Os(file) => std::os::windows::fs::FileExt::seek_read(file, into, offset),
            #[cfg(not(any(unix, windows)))]
            Self::Os(_) => Err(io::ErrorKind::Unsupported.into()),
            Self::Simulated(file, _) => file.read_at(into, offset),
        }
    }

    pub fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        match self {
            #[cfg(unix)]
            Self::Os(file) => std::os::unix::fs::FileExt::write_all_at(file, bytes, offset),
            #[cfg(windows)]
            Self::Os(file) => seek_write_all(file, bytes, offset),
            #[cfg(not(any(unix, windows)))]
            Self::Os(_) => Err(io::ErrorKind::Unsupported.into()),
            Self::Simulated(file, _) => file.write_all_at(bytes, offset),
        }
    }

    /// Moves the cursor to this offset from the start.
    pub fn seek_to(&mut self, offset: u64) -> io::Result<()> {
        match self {
            Self::Os(file) => _ = file.seek(SeekFrom::Start(offset))?,
            Self::Simulated(_, cursor) => *cursor = offset,
        }
        Ok(())
    }

    pub fn set_len(&self, len: u64) -> io::Result<()> {
        match self {
            Self::Os(file) => file.set_len(len),
            Self::Simulated(file, _) => file.set_len(len),
        }
    }

    pub fn sync_all(&self) -> io::Result<()> {
        match self {
            Self::Os(file) => file.sync_all(),
            Self::Simulated(file, _) => file.sync(),
        }
    }

    pub fn sync_data(&self) -> io::Result<()> {
        match self {
            Self::Os(file) => file.sync_data(),
            Self::Simulated(file, _) => file.sync(),
        }
    }

    pub fn metadata(&self) -> io::Result<Metadata> {
        match self {
            Self::Os(file) => file.metadata().map(Metadata::Os),
            Self::Simulated(file, _) => file.metadata(),
        }
    }

    pub fn try_lock(&self) -> Result<(), TryLockError> {
        match self {
            Self::Os(file) => file.try_lock(),
            Self::Simulated(file, _) => file.try_lock(),
        }
    }

    pub fn unlock(&self) -> io::Result<()> {
        match self {
            Self::Os(file) => file.unlock(),
            Self::Simulated(file, _) => file.unlock(),
        }
    }
}

#[cfg(windows)]
fn seek_write_all(file: &os::File, mut bytes: &[u8], mut offset: u64) -> io::Result<()> {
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

impl Read for File {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Os(file) => file.read(into),
            Self::Simulated(file, cursor) => {
                let read = file.read_at(into, *cursor)?;
                *cursor += read as u64;
                Ok(read)
            }
        }
    }
}

impl Write for File {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Os(file) => file.write(bytes),
            Self::Simulated(file, cursor) => {
                file.write_all_at(bytes, *cursor)?;
                *cursor += bytes.len() as u64;
                Ok(bytes.len())
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
