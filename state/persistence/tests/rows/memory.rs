//! A database in memory, whose changes can fail.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use treewarden_persistence::rows::{
    Commit, Found, Garbage, MARKER, MemoryRows, Query, RowBackend, RowOptions,
};
use treewarden_persistence::storage::StorageErrorKind::{self, Failed, Fenced, Full, NotFound};
use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, Storage, StorageError, StorageFuture,
};

type Result<T> = std::result::Result<T, StorageError>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    /// The process dies before or after the change.
    KilledBefore,
    KilledAfter,
    Full,
    /// Another process claims the store before the change.
    TakenOver,
}

#[derive(Clone, Default)]
pub(super) struct Contents {
    epoch: u64,
    pub(super) files: BTreeMap<FileName, Vec<u8>>,
    pub(super) rows: MemoryRows,
    /// A fault, and the number of changes that precede it.
    pub(super) fault: Option<(usize, Fault)>,
    pub(super) revoked: Option<StorageErrorKind>,
}

#[derive(Clone, Default)]
pub(super) struct Database(Arc<Mutex<Contents>>);

impl Database {
    pub(super) fn contents(&self) -> MutexGuard<'_, Contents> {
        self.0.lock().unwrap()
    }

    pub(super) fn copy(&self) -> Self {
        Self(Arc::new(self.contents().clone().into()))
    }

    pub(super) fn storage(&self, starts_with_rows: bool) -> Box<dyn Storage> {
        Box::new(Connection {
            database: self.clone(),
            options: super::options(starts_with_rows),
            epoch: Arc::default(),
        })
    }
}

#[derive(Clone)]
struct Connection {
    database: Database,
    options: RowOptions,
    epoch: Arc<OnceLock<u64>>,
}

impl Connection {
    fn claimed(&self) -> Result<MutexGuard<'_, Contents>> {
        let contents =
            Some(self.database.contents()).filter(|it| self.epoch.get() == Some(&it.epoch));
        contents.ok_or_else(|| StorageError::new(Fenced, "use the store"))
    }

    fn change<T>(&self, change: impl FnOnce(&mut Contents) -> T) -> Result<T> {
        let mut contents = self.claimed()?;
        match contents.fault.take() {
            Some((0, Fault::Full)) => return Err(StorageError::new(Full, "write")),
            Some((0, fault)) => {
                if fault == Fault::KilledAfter {
                    change(&mut contents);
                }
                contents.epoch += 1;
                let kind = if fault == Fault::TakenOver {
                    Fenced
                } else {
                    Failed
                };
                return Err(StorageError::new(kind, "write"));
            }
            later => contents.fault = later.map(|(count, fault)| (count - 1, fault)),
        }
        Ok(change(&mut contents))
    }
}

impl Storage for Connection {
    fn claim(&mut self, _: Epoch) -> Result<Epoch> {
        let mut contents = self.database.contents();
        contents.epoch += 1;
        Ok(Epoch(*self.epoch.get_or_init(|| contents.epoch)))
    }

    fn list(&mut self) -> Result<Vec<FileInfo>> {
        let files = &self.database.contents().files;
        Ok(files
            .iter()
            .map(|(name, bytes)| FileInfo {
                name: name.clone(),
                length: bytes.len() as u64,
            })
            .collect())
    }

    fn create(&mut self, file: &FileName) -> Result<u64> {
        self.change(|it| it.files.insert(file.clone(), Vec::new()))
            .map(|_| 16 << 10)
    }

    fn append(&mut self, file: &FileName, _: u64, bytes: &[u8]) -> Result<()> {
        self.change(|it| it.files.get_mut(file).unwrap().extend_from_slice(bytes))
    }

    fn sync(&mut self) -> Result<()> {
        self.claimed().map(drop)
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<()> {
        self.change(|it| it.files.get_mut(file).unwrap().truncate(length as usize))
    }

    fn remove(&mut self, file: &FileName) -> Result<()> {
        self.change(|it| drop(it.files.remove(file)))
    }

    fn reader(&self) -> Arc<dyn Reader> {
        Arc::new(self.clone())
    }

    fn row_backend(&self) -> Option<Arc<dyn RowBackend>> {
        Some(Arc::new(self.clone()))
    }
}

impl Reader for Connection {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize> {
        let files = &self.database.contents().files;
        let bytes = files
            .get(file)
            .ok_or_else(|| StorageError::new(NotFound, "read"))?;
        let mut rest = bytes.get(offset as usize..).unwrap_or_default();
        Ok(std::io::Read::read(&mut rest, into).unwrap())
    }
}

impl RowBackend for Connection {
    fn options(&self) -> RowOptions {
        self.options
    }

    fn has_tables(&self) -> StorageFuture<'_, bool> {
        Box::pin(ready(Ok(true)))
    }

    fn create_tables(&self) -> StorageFuture<'_, std::result::Result<(), String>> {
        Box::pin(ready(Ok(Ok(()))))
    }

    fn read(&self, query: Query) -> StorageFuture<'_, Found> {
        Box::pin(ready(self.claimed().map(|it| it.rows.read(query))))
    }

    fn write(&self, commit: Commit) -> StorageFuture<'_, ()> {
        Box::pin(ready(self.change(|it| {
            if commit.creates_marker {
                it.files.insert(FileName::new(MARKER).unwrap(), Vec::new());
            }
            it.rows.write(commit, self.options).unwrap();
        })))
    }

    fn delete(&self, garbage: Garbage) -> StorageFuture<'_, usize> {
        Box::pin(ready(Ok(self.database.contents().rows.delete(garbage))))
    }

    fn revoke(&self, kind: StorageErrorKind, _: &str) {
        self.database.contents().revoked = Some(kind);
    }
}
