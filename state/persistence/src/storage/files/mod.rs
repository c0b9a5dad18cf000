//! [`Files`]: a storage in a local directory.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the storage operations |
//! | `claim` | ensures a single writer, with a file lock and an epoch file |
//! | `home` | whether the directory is a copy of another one |
//! | `end` | the high-water mark of the log |
//! | `mode` | the permissions of new files |
//! | `ahead` | preallocates the next file in the background |
//! | `resumed` | preallocation after an idle period |
//! | `writing` | the files that are open for writing |
//! | `reading` | the files that are open for reading |
//!
//! Every result is checked. `fdatasync` makes bytes durable, and an `fsync` of the directory makes
//! names durable. After a failed sync, nothing is synced again.

mod ahead;
mod claim;
mod end;
mod home;
mod mode;
mod reading;
mod resumed;
mod writing;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use treewarden_base::env::fs::{self, File};

use self::ahead::Ahead;
use self::claim::Claim;
use self::end::EndFile;
use self::home::Home;
pub(crate) use self::mode::Mode;
use self::reading::FileReader;
use self::resumed::Resumed;
use self::writing::{OpenFile, OpenFiles};
use super::{
    DurableEnd, Epoch, FileInfo, FileName, Reader, Storage, StorageError, StorageErrorKind,
    supported_file_length,
};

/// The default maximum length of a file. Each file is twice as long as the previous one, up to this
/// limit, so that a small store takes little space.
const LENGTH: u64 = 64 << 20;
/// The length of the first file.
const FIRST_LENGTH: u64 = 4 << 20;

/// A storage in a local directory.
///
/// The directory is created if it is missing. Unrelated files and directories in it are ignored,
/// unless they have exactly the name of a store's file. New files are accessible to their owner
/// only; see [`mode`](Self::mode).
///
/// A store that has been idle for two seconds gives back its preallocated space and closes its
/// files. Only the file `LOCK` stays open, because its lock refuses a second writer.
///
/// Use a local file system. On a network file system, locks may not work. A second writer is then
/// not refused, but fences the first. The first writer notices that before it acknowledges another
/// write, provided that the file system shows it the change.
#[derive(Debug)]
pub struct Files {
    directory: PathBuf,
    length: u64,
    pub(crate) mode: Mode,
    /// Declared before `claim`, so that it is dropped while the claim is still held.
    ahead: Option<Ahead>,
    end: Option<EndFile>,
    claim: Option<Claim>,
    home: Option<Home>,
    open: OpenFiles,
    resumed: Option<Resumed>,
    reserves: bool,
    keeps_open: bool,
    is_directory_dirty: bool,
    has_failed: bool,
    reader: Arc<FileReader>,
}

impl Files {
    /// Creates a storage in `directory`. It does no I/O until it is used.
    pub fn at(directory: impl Into<PathBuf>) -> Self {
        let directory = directory.into();
        Self {
            reader: Arc::new(FileReader::new(directory.clone(), true)),
            directory,
            length: LENGTH,
            mode: Mode::OWNER_ONLY,
            ahead: None,
            end: None,
            claim: None,
            home: None,
            open: OpenFiles::default(),
            resumed: None,
            reserves: true,
            keeps_open: true,
            is_directory_dirty: false,
            has_failed: false,
        }
    }

    /// Sets the length to which files are preallocated. The default is 64 MiB, and the first files
    /// are shorter. The minimum is 64 KiB, and the maximum is 2 GiB.
    #[must_use]
    pub fn file_length(mut self, bytes: u64) -> Self {
        self.length = supported_file_length(bytes);
        self
    }

    /// Disables preallocation. Files are created empty, and only a sync waits for the disk, but
    /// each sync takes longer. Use this for many files that are rarely synced.
    #[must_use]
    pub fn unreserved(mut self) -> Self {
        self.reserves = false;
        self
    }

    /// Opens a file for each read and each change, instead of keeping recently used files open.
    /// Use this for many directories whose files are written rarely and in large pieces.
    ///
    /// This also disables preallocation, as [`unreserved`](Self::unreserved) does. Under memory
    /// pressure, Linux may forget a write error on a closed file, so the data needs checksums.
    #[must_use]
    pub fn uncached(mut self) -> Self {
        self.keeps_open = false;
        self.reader = Arc::new(FileReader::new(self.directory.clone(), false));
        self.unreserved()
    }

    /// Sets the Unix permissions of new files. The default is `0o600`, for the owner only.
    ///
    /// Use `0o640` if a backup job runs as another user of the same group. New directories also get
    /// search permission for each class of users that may read. The process's umask still applies,
    /// and existing files and directories are not changed. This has no effect on other systems.
    #[must_use]
    pub fn mode(mut self, mode: u32) -> Self {
        self.mode = Mode::new(mode);
        self
    }

    /// Returns the directory.
    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    fn path(&self, file: &FileName) -> PathBuf {
        self.directory.join(file.as_str())
    }

    fn opened(&mut self, name: &FileName) -> Result<&mut OpenFile, StorageError> {
        self.check_writable(name)?;
        self.open.change(&self.directory, name)
    }

    fn close_unless_cached(&mut self) {
        if !self.keeps_open {
            self.open.close();
        }
    }

    fn check_writable(&self, name: &FileName) -> Result<(), StorageError> {
        let kind = match (&self.claim, self.has_failed) {
            (Some(_), false) => return Ok(()),
            (Some(_), true) => StorageErrorKind::Failed,
            (None, _) => StorageErrorKind::Fenced,
        };
        let attempt = format!("change {}", self.path(name).display());
        Err(StorageError::new(kind, attempt))
    }

    fn cut_reserved(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        if !self.reserves {
            return Ok(());
        }
        let path = self.path(file);
        let failed = |error| {
            let attempt = format!("release the preallocated space of {}", path.display());
            StorageError::io(attempt, error)
        };
        let opened = &self.opened(file)?.file;
        let reserved = opened.metadata().map_err(failed)?.len();
        if reserved > length {
            opened.set_len(length).map_err(failed)?;
        }
        let earlier = self.resumed.take().filter(|earlier| earlier.file == *file);
        let limit = earlier.map_or(reserved, |earlier| earlier.limit);
        self.resumed = Some(Resumed::new(file.clone(), length, limit));
        Ok(())
    }

    /// Creates a file without preallocation. The next sync makes it durable.
    fn create_empty(&mut self, file: &FileName, path: &Path) -> Result<(), StorageError> {
        let created = self
            .mode
            .writing()
            .create_new(true)
            .open(path)
            .map_err(|error| StorageError::io(format!("create {}", path.display()), error))?;
        self.is_directory_dirty = true;
        self.open.add(file, created, 0);

        // A file that stays empty must be synced too.
        self.opened(file)?;
        self.close_unless_cached();
        Ok(())
    }

    fn sync_all(&mut self) -> Result<(), StorageError> {
        self.open.sync(&self.directory)?;
        if self.is_directory_dirty {
            sync_directory(&self.directory)?;
            self.is_directory_dirty = false;
        }
        Ok(())
    }
}

impl Storage for Files {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        let claim = match self.claim.take() {
            Some(claim) => claim.again(&self.directory, floor, self.mode)?,
            None => {
                create_directory(&self.directory, self.mode)?;
                Claim::new(&self.directory, floor, self.mode)?
            }
        };
        let epoch = claim.epoch();
        if self.home.is_none() {
            self.home = Some(Home::find(&self.directory)?);
        }
        self.claim = Some(claim);
        if self.reserves && self.ahead.is_none() {
            self.ahead = Some(Ahead::start(&self.directory, epoch, self.mode)?);
        }
        Ok(epoch)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        let failed = |error| {
            StorageError::io(
                format!("list the directory {}", self.directory.display()),
                error,
            )
        };

        let mut files = Vec::new();
        for entry in fs::read_dir(&self.directory).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let name = entry.file_name();
            // The storage's own files have names that are not a valid `FileName`, so they are
            // skipped.
            let Some(name) = name.to_str().and_then(FileName::new) else {
                continue;
            };
            // Symbolic links are followed.
            let length = match fs::metadata(entry.path()) {
                Ok(metadata) if metadata.is_file() => metadata.len(),
                Ok(_) => continue,
                // A broken link is listed, so that reading it fails with its name.
                Err(_) if entry.path().is_symlink() => 0,
                // The writer has removed the file since the directory was read.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(failed(error)),
            };
            files.push(FileInfo { name, length });
        }

        // `Storage::list` promises this order, which a directory does not have.
        files.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(files)
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.check_writable(file)?;
        let path = self.path(file);
        // Never replace an existing file. A caller that reuses a file number must get an error.
        if fs::exists(&path) {
            let attempt = format!("create {}, which exists already", path.display());
            return Err(StorageError::new(StorageErrorKind::Failed, attempt));
        }

        // The preallocated file is for the log, which is synced far more often.
        let Some(ahead) = self.ahead.as_mut().filter(|_| !file.is_index()) else {
            self.create_empty(file, &path)?;
            // Nothing is preallocated, so the configured length tells the caller when the file is
            // full.
            return Ok(self.length);
        };

        let made = match ahead.take() {
            // The disk was full during the preallocation. There may be space now, so try again.
            Err(error) if error.kind == StorageErrorKind::Full => None,
            made => made?,
        };
        // If the background task has not finished a file, a short one avoids a long wait for zeros.
        let made = match made {
            Some(made) => made,
            None => ahead.make_now(self.length, FIRST_LENGTH)?,
        };

        // The next file is requested after the rename, because it may use the same temporary name.
        let length = made.length;
        let renamed = fs::rename(&made.path, &path);
        ahead.order((2 * length).min(self.length));
        renamed.map_err(|error| StorageError::io(format!("create {}", path.display()), error))?;

        // Sync the rename before any write. Otherwise a power cut could leave data in the file
        // under its temporary name.
        if let Err(error) = sync_directory(&self.directory) {
            // A later sync could report success without making the rename durable.
            self.has_failed = true;
            return Err(error);
        }

        self.open.add(file, made.file, length);
        Ok(length)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.check_writable(file)?;
        let opened = self.open.change(&self.directory, file)?;
        let written = opened.file.write_all_at(bytes, offset);
        let filled = &mut opened.filled;
        filled.bytes = offset + bytes.len() as u64;
        filled.appends += 1;
        let mut filled = *filled;
        if let Some(resumed) = &mut self.resumed
            && resumed.file == *file
            && written.is_ok()
        {
            filled = resumed.appended(&opened.file, filled.bytes, bytes.len() as u64);
        }
        self.close_unless_cached();
        written.map_err(|error| {
            let path = self.path(file);
            let attempt = format!(
                "write {} bytes at offset {offset} of {}",
                bytes.len(),
                path.display()
            );
            StorageError::io(attempt, error)
        })?;
        if let Some(ahead) = self.ahead.as_mut().filter(|_| !file.is_index()) {
            ahead.filled(filled);
        }
        Ok(())
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        let attempt = || format!("sync {}", self.directory.display());
        if self.has_failed {
            return Err(StorageError::new(StorageErrorKind::Failed, attempt()));
        }
        if self.claim.is_none() {
            return Err(StorageError::new(StorageErrorKind::Fenced, attempt()));
        }
        if let Err(error) = self.sync_all() {
            // The next sync could treat the unwritten pages as clean, and report success.
            self.has_failed = true;
            return Err(StorageError {
                kind: StorageErrorKind::Failed,
                ..error
            });
        }
        // Check the claim after the sync. A process that claims later will see the synced data.
        let claim = self.claim.as_ref().expect("checked above");
        if claim.is_lost() {
            self.claim = None;
            let attempt = format!("sync {}", self.directory.display());
            return Err(StorageError::new(StorageErrorKind::Fenced, attempt));
        }
        Ok(())
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        // Do not resume preallocation. The next append may be the table, which must end the file.
        self.resumed.take_if(|resumed| resumed.file == *file);
        let cut = self.opened(file)?.file.set_len(length);
        self.close_unless_cached();
        cut.map_err(|error| {
            let path = self.path(file);
            StorageError::io(format!("cut {} to {length} bytes", path.display()), error)
        })
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.check_writable(file)?;
        let path = self.path(file);
        self.resumed.take_if(|resumed| resumed.file == *file);
        self.open.forget(file);
        self.reader.forget(file);
        fs::remove_file(&path)
            .map_err(|error| StorageError::io(format!("remove {}", path.display()), error))?;
        self.is_directory_dirty = true;
        Ok(())
    }

    fn is_copy(&self) -> bool {
        self.home.as_ref().is_some_and(|home| home.is_copy)
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        let home = self.home.as_mut();
        home.map_or(Ok(()), |home| home.settle(&self.directory, self.mode))
    }

    fn was_settled(&self) -> bool {
        home::exists(&self.directory)
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        self.check_writable(&end.file)?;
        let file = match &mut self.end {
            Some(file) => file,
            None => self.end.insert(EndFile::open(&self.directory, self.mode)?),
        };
        file.write(&self.directory, self.mode, end)
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        end::read(&self.directory)
    }

    fn release_idle(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        if let Some(ahead) = &mut self.ahead {
            ahead.release();
        }
        if let Some(end) = &mut self.end {
            end.close();
        }
        // Sync first, so that no file is closed with unsynced changes, and a fenced writer
        // truncates nothing.
        self.sync()?;
        let cut = self.cut_reserved(file, length);
        // A crash may undo the truncation, which only brings back zeros.
        self.open = OpenFiles::default();
        cut
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.reader.clone()
    }
}

/// Durably creates the directory and its missing ancestors.
fn create_directory(directory: &Path, mode: Mode) -> Result<(), StorageError> {
    if fs::is_dir(directory) {
        return Ok(());
    }
    let above = match directory.parent() {
        Some(above) if !above.as_os_str().is_empty() => {
            create_directory(above, mode)?;
            above
        }
        _ => Path::new("."),
    };
    match mode.create_directory(directory) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => {
            let attempt = format!("create the directory {}", directory.display());
            Err(StorageError::io(attempt, error))
        }
        _ => sync_directory(above),
    }
}

/// Makes the names in a directory durable.
fn sync_directory(directory: &Path) -> Result<(), StorageError> {
    // Windows cannot open a directory to sync it, but its file systems write names in order.
    if cfg!(not(unix)) {
        return Ok(());
    }
    File::open(directory)
        .and_then(|opened| opened.sync_all())
        .map_err(|error| {
            let attempt = format!("fsync of the directory {}", directory.display());
            StorageError::io(attempt, error)
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_in_the_longest_file_fit_into_the_index() {
        let files = Files::at("unused").file_length(u64::MAX);
        assert!(u32::try_from(files.length).is_ok());
    }
}
