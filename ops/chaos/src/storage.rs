//! [`FaultyStorage`]: a wrapper that makes a `treewarden-persistence` storage slow, full or broken.

use std::sync::Arc;

use treewarden_persistence::storage::{
    DurableEnd, Epoch, FileInfo, FileName, Reader, Replicas, Storage, StorageError,
    StorageErrorKind,
};

use crate::{
    Chaos,
    effect::disk::{Disk, DiskRefusal},
};

impl Chaos {
    /// Wraps a storage so that faults can make it slow, full or broken under `name`:
    /// `Store::open(chaos.storage("orders", Files::at("data")))`.
    ///
    /// If faults are disabled, the storage is only boxed.
    #[cfg(feature = "persistence")]
    pub fn storage(&self, name: &str, storage: impl Storage) -> Box<dyn Storage> {
        match self.shared() {
            None => Box::new(storage),
            Some(shared) => Box::new(FaultyStorage {
                inner: storage,
                disk: shared.disks.of(name),
            }),
        }
    }
}

/// A storage that applies the disk's active fault before it writes or syncs.
struct FaultyStorage<S> {
    inner: S,
    disk: Arc<Disk>,
}

impl<S: Storage> FaultyStorage<S> {
    fn write(&self, what: impl FnOnce() -> String) -> Result<(), StorageError> {
        self.disk.write().map_err(|refused| {
            let kind = match refused {
                DiskRefusal::Full => StorageErrorKind::Full,
                DiskRefusal::Failed => StorageErrorKind::Failed,
            };
            StorageError::new(kind, format!("{} (injected fault)", what()))
        })
    }
}

impl<S: Storage> Storage for FaultyStorage<S> {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        self.inner.claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.inner.list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.write(|| format!("create {file}"))?;
        self.inner.create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.write(|| format!("append to {file}"))?;
        self.inner.append(file, offset, bytes)
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        // A full disk can still sync the data that it already has.
        match self.write(|| "sync".into()) {
            Err(error) if error.kind != StorageErrorKind::Full => Err(error),
            _ => self.inner.sync(),
        }
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.inner.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.inner.remove(file)
    }

    fn is_copy(&self) -> bool {
        self.inner.is_copy()
    }

    fn is_near(&self) -> bool {
        self.inner.is_near()
    }

    fn is_primary(&self) -> bool {
        self.inner.is_primary()
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        self.inner.settle()
    }

    fn was_settled(&self) -> bool {
        self.inner.was_settled()
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        self.inner.record_end(end)
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        self.inner.recorded_end()
    }

    fn is_replicated(&self) -> bool {
        self.inner.is_replicated()
    }

    fn replicas(&self) -> Option<Arc<dyn Replicas>> {
        self.inner.replicas()
    }

    fn release_idle(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.inner.release_idle(file, length)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.inner.reader()
    }
}
