//! [`Archive`]: the directory of a service's backups. All file I/O of this module is here.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use treewarden_base::{clock, random, text};

use super::error::{Result, ServiceBackupError};
use super::format::{Extent, Manifest, Unreadable};
use super::names::{self, Id, Kind, Name};
use crate::storage::Mode;

/// The file with the time of the last successful drill, in Unix milliseconds.
const LAST_DRILL: &str = "LAST_DRILL";
/// A manifest of this size describes more than ten TiB.
const MANIFEST_BYTES_MAX: u64 = 512 << 20;

/// The directory that holds the backups of one service. Files that are not part of a backup are
/// ignored and never removed.
#[derive(Clone, Debug)]
pub struct Archive {
    pub(super) dir: Arc<Path>,
}

impl Archive {
    /// Refers to the backups in `dir`.
    pub fn at(dir: impl Into<PathBuf>) -> Self {
        let dir = dir.into().into();
        Self { dir }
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
        let text = blocking(self.dir.join(LAST_DRILL), text::read).await.ok()?;
        UNIX_EPOCH.checked_add(Duration::from_millis(text.trim().parse().ok()?))
    }

    pub(super) async fn note_drill(&self) -> Result<()> {
        let text = format!("{}\n", now_ms());
        blocking(self.dir.join(LAST_DRILL), |path| fs::write(path, text)).await
    }

    pub(super) fn path(&self, name: Name) -> PathBuf {
        self.dir.join(name.path())
    }

    /// Returns the names of the manifests, the oldest first.
    pub(super) async fn manifests(&self) -> Result<Vec<Name>> {
        let mut files = self.files().await?;
        files.retain(|file| file.kind == Kind::Manifest);
        files.sort_unstable();
        Ok(files)
    }

    async fn files(&self) -> Result<Vec<Name>> {
        blocking(self.dir.to_path_buf(), |dir| {
            let mut files = Vec::new();
            for chain in entries(dir)? {
                if let Some(id) = Id::parse(&chain) {
                    let names = entries(&dir.join(chain))?;
                    files.extend(names.iter().filter_map(|file| Name::parse(id, file)));
                }
            }
            Ok(files)
        })
        .await
    }

    pub(super) async fn manifest(&self, name: Name) -> Result<Manifest> {
        let read = |path: &Path| text::read_bytes(path, MANIFEST_BYTES_MAX);
        let file = self.path(name);
        match Manifest::decode(&existing(file.clone(), read).await?) {
            Ok(manifest) if manifest.id == name.id.to_string() => Ok(manifest),
            Ok(_) => Err(ServiceBackupError::damaged(file, "was renamed")),
            Err(Unreadable::Damaged) => Err(ServiceBackupError::damaged(file, "is corrupt")),
            Err(Unreadable::Newer(format)) => Err(ServiceBackupError::Newer { file, format }),
        }
    }

    pub(super) async fn check_length(&self, name: Name, expected: u64) -> Result<()> {
        let length = existing(self.path(name), |path| Ok(fs::metadata(path)?.len())).await?;
        if length == expected {
            return Ok(());
        }
        let problem = format!("has {length} bytes instead of {expected}");
        Err(ServiceBackupError::damaged(self.path(name), problem))
    }

    /// Reads a piece of a pack, and verifies its checksum.
    pub(super) async fn read(&self, pack: Name, extent: Extent) -> Result<Vec<u8>> {
        let read = move |path: &Path| {
            let (mut file, mut bytes) = (File::open(path)?, Vec::new());
            file.seek(SeekFrom::Start(extent.offset))?;
            file.take(extent.length.into()).read_to_end(&mut bytes)?;
            let is_whole = bytes.len() == extent.length as usize;
            Ok((is_whole && crc32c::crc32c(&bytes) == extent.checksum).then_some(bytes))
        };
        let bytes = existing(self.path(pack), read).await?;
        bytes.ok_or_else(|| self.corrupt(pack, extent))
    }

    pub(super) fn corrupt(&self, pack: Name, extent: Extent) -> ServiceBackupError {
        let problem = format!("is corrupt in the block at offset {}", extent.offset);
        ServiceBackupError::damaged(self.path(pack), problem)
    }

    /// Creates the directory of a chain, and that of the archive. The archive's parent must exist,
    /// because a missing parent usually means that a file system is not mounted.
    pub(super) async fn create(&self, chain: Id) -> Result<()> {
        for dir in [self.dir.to_path_buf(), self.dir.join(chain.to_string())] {
            let create = |dir: &Path| match Mode::OWNER_ONLY.create_directory(dir) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
                created => created.and_then(|()| sync_parent(dir)),
            };
            blocking(dir, create).await?;
        }
        Ok(())
    }

    /// Writes a file durably. It has its name only once it is complete.
    pub(super) async fn write(&self, name: Name, bytes: Bytes) -> Result<()> {
        let temporary = self.path(name.with(Kind::Temporary(random::fresh_seed())));
        blocking(self.path(name), move |path| {
            let written = write_atomically(path, &temporary, &bytes, Mode::OWNER_ONLY.writing());
            // If this fails too, the file expires like any other of an unfinished backup.
            written.inspect_err(|_| drop(fs::remove_file(&temporary)))
        })
        .await
    }

    /// Removes the chains that have expired, and what interrupted backups have left.
    pub(super) async fn prune(&self, keep: Duration) -> Result<()> {
        let keep_ms = keep.as_millis().try_into().unwrap_or(u64::MAX);
        let expired = names::expired(&self.files().await?, now_ms(), keep_ms);
        self.remove(expired).await
    }

    /// Removes the files of a backup that has failed, so that they do not fill the disk.
    pub(super) async fn discard(&self, name: Name) -> Result<()> {
        let mut files = self.files().await?;
        files.retain(|file| file.id == name.id && file.kind != Kind::Manifest);
        files.insert(0, name);
        self.remove(files).await
    }

    async fn remove(&self, files: Vec<Name>) -> Result<()> {
        for file in files {
            blocking(self.path(file), move |path| {
                match fs::remove_file(path) {
                    Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                    Ok(()) if file.kind == Kind::Manifest => sync_parent(path)?,
                    removed => removed?,
                }
                // This succeeds with the last file of the chain.
                drop(path.parent().map(fs::remove_dir));
                Ok(())
            })
            .await?;
        }
        Ok(())
    }
}

pub(super) fn now_ms() -> u64 {
    clock::wall_clock().as_millis() as u64
}

pub(super) fn write_atomically(
    path: &Path,
    temporary: &Path,
    bytes: &[u8],
    mut options: fs::OpenOptions,
) -> io::Result<()> {
    let mut file = options.create(true).truncate(true).open(temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(temporary, path)?;
    sync_parent(path)
}

fn sync_parent(path: &Path) -> io::Result<()> {
    match cfg!(unix) {
        true => File::open(path.with_file_name("."))?.sync_all(),
        false => Ok(()),
    }
}

/// Returns the names in a directory, or none if it does not exist.
pub(super) fn entries(dir: &Path) -> io::Result<Vec<String>> {
    let name = |entry: io::Result<fs::DirEntry>| Ok(entry?.file_name().to_string_lossy().into());
    match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(name).collect(),
    }
}

/// Runs I/O outside the pool of the stores, which a hanging network file system must not stall.
pub(super) async fn blocking<T: Send + 'static>(
    path: PathBuf,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> Result<T> {
    let used = path.clone();
    let done = tokio::task::spawn_blocking(move || work(&used)).await;
    let done = done.unwrap_or_else(|error| Err(io::Error::other(error)));
    done.map_err(|error| ServiceBackupError::Io { path, error })
}

/// Like [`blocking`], for a file whose absence is damage.
async fn existing<T: Send + 'static>(
    path: PathBuf,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> Result<T> {
    blocking(path, work).await.map_err(|error| match error {
        ServiceBackupError::Io { path, error } if error.kind() == io::ErrorKind::NotFound => {
            ServiceBackupError::damaged(path, "is missing")
        }
        other => other,
    })
}
