//! [`DatabaseStorage`]: one store in the simulated database.

use std::sync::{Arc, OnceLock};

use treewarden_base::env;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::StorageErrorKind::{Fenced, NotFound};
use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, Revocable, Storage, StorageError, StorageFuture,
};

use super::database::{Connection, Stored, Stores, Timeline, failed, latency};
use super::process::machine_name;
use super::thread;
use crate::deployment::schema::Schema;

/// Short files make a small workload reach compaction.
const FILE_LENGTH: u64 = 64 << 10;

type Result<T> = std::result::Result<T, StorageError>;

pub(super) struct DatabaseStorage {
    handle: Arc<Handle>,
    epoch: Option<Epoch>,
    is_copy: bool,
}

/// What the writer and the readers share.
struct Handle {
    connection: Connection,
    name: String,
    claimed_in: OnceLock<Timeline>,
}

/// Blocks the current thread while a request or a response travels.
fn travel() {
    if let Some(process) = env::simulated()
        && thread::delayable().is_some()
        && machine_name().is_some()
    {
        process.park(Some(process.now() + latency()));
    }
}

fn file<'a>(store: &'a mut Stored, name: &FileName) -> Result<&'a mut Vec<u8>> {
    let missing = || StorageError::new(NotFound, format!("open {name}"));
    store.files.get_mut(name).ok_or_else(missing)
}

impl Handle {
    /// An outage can also lose the response to a request that has taken effect.
    fn request<T>(&self, request: impl FnOnce(&mut Stores, &Timeline) -> Result<T>) -> Result<T> {
        travel();
        let response = self
            .connection
            .execute(|stores, timeline| match self.revocation() {
                Some(error) => Err(error.clone()),
                None => request(stores, timeline),
            })?;
        travel();
        match self.connection.world.database.locked().is_down {
            true => Err(failed("the response was lost")),
            false => response,
        }
    }

    fn with_store<T>(&self, request: impl FnOnce(&mut Stored) -> Result<T>) -> Result<T> {
        let missing = || StorageError::new(NotFound, format!("open the store {:?}", self.name));
        self.request(|stores, _| request(stores.get_mut(&self.name).ok_or_else(missing)?))
    }

    fn claim(&self) -> &Timeline {
        self.claimed_in.get().expect("only a claim is revocable")
    }
}

impl DatabaseStorage {
    pub(super) fn new(connection: Connection, name: String) -> Self {
        Self {
            handle: Arc::new(Handle {
                connection,
                name,
                claimed_in: OnceLock::new(),
            }),
            epoch: None,
            is_copy: false,
        }
    }

    fn change<T>(&self, change: impl FnOnce(&mut Stored) -> T) -> Result<T> {
        self.handle
            .with_store(|store| match self.epoch == Some(store.epoch) {
                true => Ok(change(store)),
                false => Err(StorageError::new(
                    Fenced,
                    format!("write {:?}", self.handle.name),
                )),
            })
    }
}

impl Storage for DatabaseStorage {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch> {
        self.handle.request(|stores, timeline| {
            let store = stores.entry(self.handle.name.clone()).or_default();
            store.epoch = Epoch(store.epoch.max(floor).0 + 1);
            store.claimed_in = self
                .handle
                .claimed_in
                .get_or_init(|| timeline.clone())
                .number;
            self.is_copy = store.settled_in.is_some_and(|it| it != timeline.number);
            Ok(*self.epoch.insert(store.epoch))
        })
    }

    fn list(&mut self) -> Result<Vec<FileInfo>> {
        self.handle.with_store(|store| {
            let files = store.files.iter().map(|(name, bytes)| FileInfo {
                name: name.clone(),
                length: bytes.len() as u64,
            });
            Ok(files.collect())
        })
    }

    fn create(&mut self, name: &FileName) -> Result<u64> {
        self.change(|store| store.files.insert(name.clone(), Vec::new()))?;
        Ok(FILE_LENGTH)
    }

    fn append(&mut self, name: &FileName, offset: u64, bytes: &[u8]) -> Result<()> {
        let trace = &self.handle.connection.world.trace;
        trace.record("write to the database at", offset, bytes.len() as u64);
        self.change(|store| {
            let file = file(store, name)?;
            if file.len() as u64 != offset {
                return Err(failed("an append does not start at the end of its file"));
            }
            file.extend_from_slice(bytes);
            Ok(())
        })?
    }

    fn sync(&mut self) -> Result<()> {
        self.change(|_| ())
    }

    fn truncate(&mut self, name: &FileName, length: u64) -> Result<()> {
        self.change(|store| file(store, name).map(|file| file.truncate(length as usize)))?
    }

    fn remove(&mut self, name: &FileName) -> Result<()> {
        self.change(|store| drop(store.files.remove(name)))
    }

    fn is_copy(&self) -> bool {
        self.is_copy
    }

    fn settle(&mut self) -> Result<()> {
        self.change(|store| store.settled_in = Some(store.claimed_in))?;
        self.is_copy = false;
        Ok(())
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.handle.clone()
    }
}

impl Reader for Handle {
    fn read(&self, name: &FileName, offset: u64, into: &mut [u8]) -> Result<usize> {
        self.with_store(|store| {
            let bytes = file(store, name)?
                .get(offset as usize..)
                .unwrap_or_default();
            let len = bytes.len().min(into.len());
            into[..len].copy_from_slice(&bytes[..len]);
            Ok(len)
        })
    }

    fn revocable(&self) -> Option<&dyn Revocable> {
        self.claimed_in.get().map(|_| self as _)
    }
}

impl Revocable for Handle {
    fn timeline(&self) -> u64 {
        self.claim().number
    }

    fn revocation(&self) -> Option<&StorageError> {
        self.claimed_in.get()?.revocation.get()
    }

    fn revoked(&self) -> StorageFuture<'_, ()> {
        Box::pin(async {
            self.claim().revocation.wait().await;
            Ok(())
        })
    }

    fn confirm(&self) -> StorageFuture<'_, ()> {
        Box::pin(async {
            self.connection.check().await?;
            self.revocation().cloned().map_or(Ok(()), Err)
        })
    }
}
