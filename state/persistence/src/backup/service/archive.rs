//! [`Archive`]: the backups of one service, in a directory or in object storage.

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use treewarden_base::clock;

use super::error::{Result, ServiceBackupError};
use super::format::{Extent, Manifest, Unreadable};
use super::location::{self, Location, Pending};
use super::names::{Id, Kind, Name};

/// The file with the time of the last successful drill, in Unix milliseconds.
const LAST_DRILL: &str = "LAST_DRILL";
/// The file with the [ages](super::ages) of the backups.
const AGES: &str = "AGES";
const AGES_BYTES_MAX: u64 = 64 << 20;
/// A manifest of this size describes more than ten TiB.
const MANIFEST_BYTES_MAX: u64 = 512 << 20;

/// The directory that holds the backups of one service. Files that are not part of a backup are
/// ignored and never removed.
///
/// With the feature `s3`, the directory can be a URL of the form `s3://BUCKET/PREFIX`. The
/// endpoint and the credentials then come from the `AWS_*` environment variables.
#[derive(Clone, Debug)]
pub struct Archive {
    pub(super) dir: Arc<Path>,
    /// The error says why `dir` cannot be used.
    pub(super) location: Result<Arc<dyn Location>, String>,
}

impl Archive {
    /// Refers to the backups in `dir`. If that is an invalid URL, every operation fails.
    pub fn at(dir: impl Into<PathBuf>) -> Self {
        let dir: Arc<Path> = dir.into().into();
        let location = location::parse(&dir);
        Self { dir, location }
    }

    /// Like [`at`](Self::at), but makes a relative directory absolute.
    ///
    /// # Errors
    ///
    /// Fails if `dir` is empty, or if the working directory is unknown.
    pub fn at_absolute(dir: &Path) -> io::Result<Self> {
        match location::as_url(dir) {
            Some(_) => Ok(Self::at(dir)),
            None => std::path::absolute(dir).map(Self::at),
        }
    }

    /// Checks the URL and its settings without contacting the server.
    ///
    /// # Errors
    ///
    /// Fails with [`Invalid`](ServiceBackupError::Invalid), which names the remedy.
    pub fn check(&self) -> Result<()> {
        self.location().map(drop)
    }

    fn location(&self) -> Result<&dyn Location> {
        let location = self.location.as_deref();
        location.map_err(|why| ServiceBackupError::Invalid(why.clone()))
    }

    /// Runs an operation on a file, and adds the file's path to its error.
    async fn with<T>(
        &self,
        file: impl Into<PathBuf>,
        operation: impl for<'l> FnOnce(&'l dyn Location, &'l Path) -> Pending<'l, T>,
    ) -> Result<T> {
        let file = file.into();
        let done = operation(self.location()?, &file).await;
        let path = self.dir.join(file);
        done.map_err(|error| ServiceBackupError::Io { path, error })
    }

    /// Returns the IDs of the finished backups, the oldest first.
    ///
    /// # Errors
    ///
    /// Fails if the directory exists but cannot be read.
    pub async fn list(&self) -> Result<Vec<String>> {
        let manifests = self.manifests().await?;
        Ok(manifests.iter().map(|name| name.id.to_string()).collect())
    }

    /// Returns the time of the last successful [drill](super::ServiceBackup::drill).
    pub async fn drilled_at(&self) -> Option<SystemTime> {
        let read = self.with(LAST_DRILL, |at, file| at.read(file, 0..64));
        let text = String::from_utf8(read.await.ok()?).ok()?;
        UNIX_EPOCH.checked_add(Duration::from_millis(text.trim().parse().ok()?))
    }

    pub(super) async fn note_drill(&self) -> Result<()> {
        let text = format!("{}\n", now_ms());
        self.with(LAST_DRILL, |at, file| at.write_note(file, text.into()))
            .await
    }

    pub(super) fn path(&self, name: Name) -> PathBuf {
        self.dir.join(name.path())
    }

    /// Returns the names of the manifests, the oldest first.
    pub(super) async fn manifests(&self) -> Result<Vec<Name>> {
        let mut files = self.files().await?;
        files.retain(|file| file.kind == Kind::Manifest);
        files.sort();
        Ok(files)
    }

    pub(super) async fn files(&self) -> Result<Vec<Name>> {
        self.with("", |at, _| at.list()).await
    }

    pub(super) async fn manifest(&self, name: Name) -> Result<Manifest> {
        let read = self.with(name.path(), |at, file| at.read(file, 0..MANIFEST_BYTES_MAX));
        let file = self.path(name);
        match Manifest::decode(&read.await.map_err(missing_is_damage)?) {
            Ok(manifest) if manifest.id == name.id.to_string() => Ok(manifest),
            Ok(_) => Err(ServiceBackupError::damaged(file, "was renamed")),
            Err(Unreadable::Damaged) => Err(ServiceBackupError::damaged(file, "is corrupt")),
            Err(Unreadable::Newer(format)) => Err(ServiceBackupError::Newer { file, format }),
        }
    }

    pub(super) async fn check_length(&self, name: Name, expected: u64) -> Result<()> {
        let length = self.with(name.path(), |at, file| at.length(file));
        let length = length.await.map_err(missing_is_damage)?;
        if length == expected {
            return Ok(());
        }
        let problem = format!("has {length} bytes instead of {expected}");
        Err(ServiceBackupError::damaged(self.path(name), problem))
    }

    /// Reads a range of a pack, or less if the pack ends. The caller verifies the bytes.
    pub(super) async fn read(&self, pack: Name, range: Range<u64>) -> Result<Vec<u8>> {
        let read = self.with(pack.path(), |at, file| at.read(file, range));
        read.await.map_err(missing_is_damage)
    }

    pub(super) fn is_remote(&self) -> bool {
        self.location().is_ok_and(Location::is_remote)
    }

    pub(super) fn corrupt(&self, pack: Name, extent: Extent) -> ServiceBackupError {
        let problem = format!("is corrupt in the block at offset {}", extent.offset);
        ServiceBackupError::damaged(self.path(pack), problem)
    }

    pub(super) async fn create(&self, chain: Id) -> Result<()> {
        self.with("", |at, _| at.create(chain)).await
    }

    pub(super) async fn write(&self, name: Name, bytes: Bytes) -> Result<()> {
        self.with(name.path(), |at, _| at.write(name, bytes)).await
    }

    /// Returns `None` if no process has saved ages yet.
    pub(super) async fn read_ages(&self) -> Result<Option<Vec<u8>>> {
        match self
            .with(AGES, |at, file| at.read(file, 0..AGES_BYTES_MAX))
            .await
        {
            Err(ServiceBackupError::Io { error, .. })
                if error.kind() == io::ErrorKind::NotFound =>
            {
                Ok(None)
            }
            read => read.map(Some),
        }
    }

    pub(super) async fn write_ages(&self, text: String) -> Result<()> {
        self.with(AGES, |at, file| at.write_note(file, text.into()))
            .await
    }

    /// Removes the files of a backup that has failed, so that they do not fill the disk.
    pub(super) async fn discard(&self, name: Name) -> Result<()> {
        let mut files = self.files().await?;
        files.retain(|file| file.id == name.id && file.kind != Kind::Manifest);
        files.insert(0, name);
        self.remove(files).await
    }

    pub(super) async fn remove(&self, files: Vec<Name>) -> Result<()> {
        for file in files {
            self.with(file.path(), |at, _| at.remove(file)).await?;
        }
        Ok(())
    }
}

pub(super) fn now_ms() -> u64 {
    clock::wall_clock().as_millis() as u64
}

/// Converts the error for a file whose absence is damage.
fn missing_is_damage(error: ServiceBackupError) -> ServiceBackupError {
    match error {
        ServiceBackupError::Io { path, error } if error.kind() == io::ErrorKind::NotFound => {
            ServiceBackupError::damaged(path, "is missing")
        }
        other => other,
    }
}
