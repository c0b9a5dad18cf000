//! [`DatabaseStorage`]: one store in the simulated database.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::SetOnce;
use tokio::time::sleep;
use treewarden_base::env;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::rows::{Commit, Found, Garbage, MARKER, Query, RowBackend, RowOptions};
use treewarden_persistence::storage::StorageErrorKind::{self, Fenced, NotFound};
use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, Revocable, Storage, StorageError, StorageFuture,
};

use super::database::{Connection, Stored, Stores, Timeline, Via, failed, outage};
use super::process::machine_name;
use super::thread;
use crate::deployment::schema::Schema;

/// Short files make a small workload reach compaction.
const FILE_LENGTH: u64 = 64 << 10;
/// The same for the sweep of rows.
const SEGMENT_BYTES: u64 = 4 << 10;
/// How long a read or a commit of rows waits for the end of an outage, as on PostgreSQL.
const RETRY_TIMEOUT: Duration = Duration::from_secs(120);
const RETRY_PAUSE_FIRST: Duration = Duration::from_millis(5);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(1);

type Result<T> = std::result::Result<T, StorageError>;

pub(super) struct DatabaseStorage {
    handle: Arc<Handle>,

    is_copy: bool,
}

/// What the writer and the readers share.
struct Handle {
    connection: Connection,
    name: String,
    claimed_in: OnceLock<Timeline>,
    epoch: Mutex<Option<Epoch>>,
    /// Set if the store has revoked its own claim.
    revocation: SetOnce<StorageError>,
    rows: RowOptions,
}

/// Blocks the current thread while a request or a response travels.
fn travel(connection: &Connection) {
    if let Some(process) = env::simulated()
        && thread::delayable().is_some()
        && machine_name().is_some()
    {
        process.park(Some(process.now() + connection.latency()));
    }
}

fn file<'a>(store: &'a mut Stored, name: &FileName) -> Result<&'a mut Vec<u8>> {
    let missing = || StorageError::new(NotFound, format!("open {name}"));
    store.files.get_mut(name).ok_or_else(missing)
}

impl Handle {
    fn execute<T>(&self, request: impl FnOnce(&mut Stores, &Timeline) -> Result<T>) -> Result<T> {
        self.connection
            .execute(Via::Pool, |stores, timeline| match self.revocation() {
                Some(error) => Err(error.clone()),
                None => request(stores, timeline),
            })?
    }

    /// An outage can also lose the response to a request that has taken effect.
    fn receive<T>(&self, response: Result<T>) -> Result<T> {
        let server = self.connection.world.database.locked();
        if server.is_reachable(Via::Pool) {
            response
        } else {
            response.and(Err(outage("the response was lost")))
        }
    }

    fn request<T>(&self, request: impl FnOnce(&mut Stores, &Timeline) -> Result<T>) -> Result<T> {
        travel(&self.connection);
        let response = self.execute(request);
        travel(&self.connection);
        self.receive(response)
    }

    fn find<'s>(&self, stores: &'s mut Stores) -> Result<&'s mut Stored> {
        let missing = || StorageError::new(NotFound, format!("open the store {:?}", self.name));
        stores.get_mut(&self.name).ok_or_else(missing)
    }

    fn with_store<T>(&self, request: impl FnOnce(&mut Stored) -> Result<T>) -> Result<T> {
        self.request(|stores, _| request(self.find(stores)?))
    }

    /// Waits for the end of an outage, with the pauses of the real backend's retries. A commit can
    /// thus take effect long after its caller has given up.
    async fn until_reachable(&self) {
        let database = &self.connection.world.database;
        let mut waited = Duration::ZERO;
        let mut pause = RETRY_PAUSE_FIRST;
        while waited + pause <= RETRY_TIMEOUT && !database.locked().is_reachable(Via::Pool) {
            sleep(pause).await;
            waited += pause;
            pause = (2 * pause).min(RETRY_PAUSE_MAX);
        }
    }

    /// Like [`with_store`](Self::with_store), without blocking. It outlasts a short outage.
    fn with_rows<'a, T: Send>(
        &'a self,
        request: impl FnOnce(&mut Stored) -> Result<T> + Send + 'a,
    ) -> StorageFuture<'a, T> {
        Box::pin(async move {
            sleep(self.connection.latency()).await;
            self.until_reachable().await;
            let response = self.execute(|stores, _| request(self.find(stores)?));
            sleep(self.connection.latency()).await;
            if response.is_ok() {
                self.until_reachable().await;
            }
            self.receive(response)
        })
    }

    fn claimed<'s>(&self, store: &'s mut Stored) -> Result<&'s mut Stored> {
        if *self.epoch.locked() == Some(store.epoch) {
            Ok(store)
        } else {
            Err(StorageError::new(Fenced, format!("use {:?}", self.name)))
        }
    }

    fn claim(&self) -> &Timeline {
        self.claimed_in.get().expect("only a claim is revocable")
    }
}

impl DatabaseStorage {
    pub(super) fn new(connection: Connection, name: String, rows: RowOptions) -> Self {
        Self {
            handle: Arc::new(Handle {
                connection,
                name,
                claimed_in: OnceLock::new(),
                epoch: Mutex::default(),
                revocation: SetOnce::new(),
                rows: RowOptions {
                    segment_bytes: SEGMENT_BYTES,
                    ..rows
                },
            }),
            is_copy: false,
        }
    }

    fn change<T>(&self, change: impl FnOnce(&mut Stored) -> T) -> Result<T> {
        self.handle
            .with_store(|store| self.handle.claimed(store).map(change))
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
            self.is_copy = store
                .settled_in
                .is_some_and(|settled_in| settled_in != timeline.number);
            if self.handle.name.is_empty() {
                *self.handle.connection.single_epoch.locked() = Some(store.epoch);
            }
            Ok(*self.handle.epoch.locked().insert(store.epoch))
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

    fn row_backend(&self) -> Option<Arc<dyn RowBackend>> {
        Some(self.handle.clone())
    }
}

impl RowBackend for Handle {
    fn options(&self) -> RowOptions {
        self.rows
    }

    fn has_tables(&self) -> StorageFuture<'_, bool> {
        Box::pin(async { Ok(true) })
    }

    fn create_tables(&self) -> StorageFuture<'_, std::result::Result<(), String>> {
        Box::pin(async { Ok(Ok(())) })
    }

    fn read(&self, query: Query) -> StorageFuture<'_, Found> {
        self.with_rows(|store| Ok(self.claimed(store)?.rows.read(query)))
    }

    fn peek(&self, query: Query) -> Option<Found> {
        let read = |store: &mut Stored| Some(self.claimed(store).ok()?.rows.peek(query));
        self.connection.peek(&self.name, self.claim(), read)
    }

    fn write(&self, commit: Commit) -> StorageFuture<'_, ()> {
        self.with_rows(|store| {
            let marker = FileName::new(MARKER).filter(|_| commit.creates_marker);
            self.claimed(store)?.rows.write(commit, self.rows)?;
            store.files.extend(marker.map(|name| (name, Vec::new())));
            self.connection.world.trace.record(
                "commit to the database in epoch",
                store.epoch.0,
                store.rows.count() as u64,
            );
            Ok(())
        })
    }

    fn delete(&self, garbage: Garbage) -> StorageFuture<'_, usize> {
        self.with_rows(|store| Ok(store.rows.delete(garbage)))
    }

    fn revoke(&self, kind: StorageErrorKind, cause: &str) {
        // The first cause stays.
        let _ = self.revocation.set(StorageError::new(
            kind,
            format!("use the simulated database: {cause}"),
        ));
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
        self.claimed_in
            .get()?
            .revocation
            .get()
            .or(self.revocation.get())
    }

    fn revoked(&self) -> StorageFuture<'_, ()> {
        Box::pin(async {
            tokio::select! {
                biased;
                _ = self.claim().revocation.wait() => Ok(()),
                _ = self.revocation.wait() => Ok(()),
            }
        })
    }

    fn confirm(&self) -> StorageFuture<'_, ()> {
        Box::pin(async {
            self.connection.check().await?;
            self.revocation().cloned().map_or(Ok(()), Err)
        })
    }
}
