//! An archive in a directory.

use std::io::{self, Read, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use treewarden_base::env::fs::{self, File};
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::random;

use super::{Location, Pending};
use crate::backup::service::names::{Id, Kind, Name};
use crate::storage::Mode;

#[derive(Debug)]
pub(super) struct Directory(pub(super) Arc<Path>);

impl Location for Directory {
    fn list(&self) -> Pending<'_, Vec<Name>> {
        blocking(self.0.to_path_buf(), |dir| {
            let mut files = Vec::new();
            for chain in entries(dir)? {
                if let Some(id) = Id::parse(&chain) {
                    let names = entries(&dir.join(chain))?;
                    files.extend(names.iter().filter_map(|file| Name::parse(id, file)));
                }
            }
            Ok(files)
        })
    }

    fn length<'a>(&'a self, file: &'a Path) -> Pending<'a, u64> {
        blocking(self.0.join(file), |path| Ok(fs::metadata(path)?.len()))
    }

    fn read<'a>(&'a self, file: &'a Path, range: Range<u64>) -> Pending<'a, Vec<u8>> {
        blocking(self.0.join(file), move |path| {
            let mut file = File::open(path)?;
            let mut bytes = Vec::new();
            file.seek_to(range.start)?;
            file.take(range.end - range.start).read_to_end(&mut bytes)?;
            Ok(bytes)
        })
    }

    /// The archive's parent must exist, because a missing parent usually means that a file system
    /// is not mounted.
    fn create(&self, chain: Id) -> Pending<'_, ()> {
        let create = |dir: &Path| match Mode::OWNER_ONLY.create_directory(dir) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            created => created.and_then(|()| sync_parent(dir)),
        };
        blocking(self.0.to_path_buf(), move |dir| {
            create(dir).and_then(|()| create(&dir.join(chain.to_string())))
        })
    }

    fn write(&self, name: Name, bytes: Bytes) -> Pending<'_, ()> {
        let temporary = name.with(Kind::Temporary(random::fresh_seed()));
        let temporary = self.0.join(temporary.path());
        blocking(self.0.join(name.path()), move |path| {
            let written = write_atomically(path, &temporary, &bytes, Mode::OWNER_ONLY.writing());
            // If this fails too, the file expires like any other of an unfinished backup.
            written.inspect_err(|_| drop(fs::remove_file(&temporary)))
        })
    }

    fn write_note<'a>(&'a self, file: &'a Path, bytes: Bytes) -> Pending<'a, ()> {
        blocking(self.0.join(file), |path| fs::write(path, bytes))
    }

    fn remove(&self, name: Name) -> Pending<'_, ()> {
        blocking(self.0.join(name.path()), move |path| {
            match fs::remove_file(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Ok(()) if name.kind == Kind::Manifest => sync_parent(path)?,
                removed => removed?,
            }
            // This succeeds with the last file of the chain.
            drop(path.parent().map(fs::remove_dir));
            Ok(())
        })
    }
}

pub(crate) fn write_atomically(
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
    if cfg!(unix) {
        File::open(path.with_file_name("."))?.sync_all()
    } else {
        Ok(())
    }
}

/// Returns the names in a directory, or none if it does not exist.
pub(crate) fn entries(dir: &Path) -> io::Result<Vec<String>> {
    let name = |entry: io::Result<fs::DirEntry>| Ok(entry?.file_name().to_string_lossy().into());
    match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(name).collect(),
    }
}

/// Runs I/O outside the pool of the stores, which a hanging network file system must not stall.
pub(crate) fn blocking<T: Send + 'static>(
    path: PathBuf,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> Pending<'static, T> {
    Box::pin(async { spawn_blocking(move || work(&path)).await? })
}
