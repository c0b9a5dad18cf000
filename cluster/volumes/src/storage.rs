//! [`VolumeStorage`], a folder of a volume as the storage of a store.
//!
//! Writes are buffered until the next sync, which returns once a majority of the replicas has them.

use std::collections::BTreeMap;
use std::fmt;
use std::future::ready;
use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::time::{Instant, timeout};
use treewarden_base::env::thread;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::remote::SharedBytes;
use treewarden_persistence::storage::{
    AsyncReader, AsyncStorage, Epoch, FileInfo, FileName, Reader, Replicas, Storage, StorageError,
    StorageErrorKind, StorageFuture,
};

use crate::client::{CALL_TIMEOUT, CallError};
use crate::files::state::{Change, Command, Outcome};
use crate::handle::volume_of;
use crate::message::{Call, Served};
use crate::shared::Shared;

/// The size at which a store starts a new file.
const FILE_BYTES: u64 = 4 << 20;
/// The size limits of one write and of one read.
const WRITE_BYTES: usize = 512 << 10;
const READ_BYTES: usize = 512 << 10;
/// How long the small files of a store are cached after it was opened. Entities that were active on
/// the previous owner usually recover within this time.
const PREFETCH_KEPT: Duration = Duration::from_secs(10);

/// A replicated folder with one writer, created by [`Volumes::storage`](crate::Volumes::storage).
///
/// A [`Store`](treewarden_persistence::Store) uses its [asynchronous methods](Storage::as_async),
/// and needs no thread while it waits. The methods of [`Storage`] block the calling thread, so do
/// not open a store on it with [`inline`](treewarden_persistence::StoreOptions::inline).
pub struct VolumeStorage {
    shared: Arc<Folder>,
    epoch: Option<u64>,
    /// The number of the last write in this epoch.
    number: u64,
    /// The changes that have not been sent to the replicas yet.
    unsynced: Vec<Change>,
    /// The files to which those changes append.
    appended: Vec<FileName>,
    /// The error that has stopped this writer.
    ended: Option<StorageError>,
}

/// How calls reach the replicas.
enum Route {
    Node(Arc<Shared>),
    #[cfg(test)]
    Simulated(Caller),
}

/// Serves a call in a simulation, and blocks until then.
#[cfg(test)]
pub(crate) type Caller = Box<dyn Fn(Call) -> Result<Served, StorageError> + Send + Sync>;

/// The state that the writer of a folder and its readers share.
struct Folder {
    route: Route,
    /// The name of the set of volumes.
    name: String,
    /// Set once the number of volumes is known.
    volume: OnceLock<u16>,
    folder: String,
    /// A read without a claim must see all entries before this index.
    seen: AtomicU64,
    /// The writer's view of the files, or `None` before a claim.
    files: Mutex<Option<BTreeMap<FileName, View>>>,
}

/// A file: its replicated length, and the bytes that were appended since.
#[derive(Clone, Default)]
struct View {
    synced: u64,
    /// A replica that has applied all entries before this index has the synced bytes. Old files can
    /// thus be read from the local replica even while it lags.
    seen: u64,
    tail: Vec<u8>,
    /// The content at the time of the claim, if the file is small.
    prefetched: Option<SharedBytes>,
}

impl View {
    fn length(&self) -> u64 {
        self.synced + self.tail.len() as u64
    }
}

impl VolumeStorage {
    pub(crate) fn new(shared: Arc<Shared>, folder: String) -> Self {
        let name = shared.config.name.clone();
        Self::on(Route::Node(shared), name, folder)
    }

    /// Creates a storage that sends its calls to a simulation.
    #[cfg(test)]
    pub(crate) fn simulated(caller: Caller, folder: String) -> Self {
        Self::on(Route::Simulated(caller), "test".into(), folder)
    }

    fn on(route: Route, name: String, folder: String) -> Self {
        Self {
            shared: Arc::new(Folder {
                route,
                name,
                volume: OnceLock::new(),
                folder,
                seen: AtomicU64::new(0),
                files: Mutex::default(),
            }),
            epoch: None,
            number: 0,
            unsynced: Vec::new(),
            appended: Vec::new(),
            ended: None,
        }
    }

    /// Changes a file locally. The next sync sends the change to the replicas.
    fn change(
        &mut self,
        file: &FileName,
        what: &str,
        change: impl FnOnce(&mut BTreeMap<FileName, View>) -> Result<Change, StorageErrorKind>,
    ) -> Result<(), StorageError> {
        if let Some(ended) = &self.ended {
            return Err(ended.clone());
        }
        let changed = match &mut *self.shared.files.locked() {
            None => Err(StorageErrorKind::Fenced),
            Some(files) => change(files),
        };
        match changed {
            Ok(change) => {
                self.unsynced.push(change);
                Ok(())
            }
            Err(kind) => Err(self.shared.error(kind, &format_args!("{what} {file}"))),
        }
    }

    /// Commits changes, and returns the index before which a replica must have applied all entries
    /// to see them.
    async fn write(&mut self, changes: Vec<Change>) -> Result<u64, StorageError> {
        let fenced = || self.shared.error(StorageErrorKind::Fenced, &"write");
        let epoch = self.epoch.ok_or_else(fenced)?;
        self.number += 1;
        let command = Command::Write {
            folder: self.shared.folder.as_str().into(),
            epoch,
            number: self.number,
            changes,
        };
        match self.shared.call(Call::Write(command), &"write").await? {
            Served::Written {
                outcome: Outcome::Written,
                seen,
            } => Ok(seen),
            Served::Written {
                outcome: Outcome::Fenced { .. },
                ..
            } => Err(fenced()),
            other => Err(self.shared.unexpected(&"write", &other)),
        }
    }

    async fn claim_folder(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        let what = &"claim the files";
        let claim = Call::Claim {
            folder: self.shared.folder.clone(),
            floor: floor.0,
        };
        let claimed = match self.shared.call(claim, what).await? {
            Served::Claimed(claimed) => claimed,
            other => return Err(self.shared.unexpected(what, &other)),
        };
        let epoch = claimed.epoch;
        let mut files = views(claimed.files, claimed.seen);
        for (name, bytes) in claimed.small {
            if let Some(view) = FileName::new(&name).and_then(|name| files.get_mut(&name)) {
                view.prefetched = Some(bytes);
            }
        }
        *self.shared.files.locked() = Some(files);
        self.epoch = Some(epoch);
        self.number = 0;
        self.ended = None;
        self.unsynced.clear();
        self.appended.clear();
        Ok(Epoch(epoch))
    }

    async fn list_files(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        let claimed = self.shared.files.locked().clone();
        let files = match claimed {
            Some(files) => files,
            None => self.shared.list().await?,
        };
        let files = files.into_iter().map(|(name, view)| FileInfo {
            name,
            length: view.length(),
        });
        Ok(files.collect())
    }

    /// Sends the unsynced changes, in as few writes as their size allows.
    ///
    /// After an error, the writer rejects all changes until it claims the folder again.
    async fn commit(&mut self) -> Result<(), StorageError> {
        if let Some(ended) = &self.ended {
            return Err(ended.clone());
        }

        let mut changes = std::mem::take(&mut self.unsynced).into_iter().peekable();
        // The initial value is never stored: a file with an unsynced tail also has a change to
        // send.
        let mut seen = 0;
        while changes.peek().is_some() {
            // The replicas keep this vector in memory with their log, so it has no spare capacity.
            let mut group = Vec::with_capacity(1);
            let mut bytes = 0;
            while let Some(change) = changes.next_if(|change| {
                bytes += change.size();
                // The first change is always taken, because a full piece of an append exceeds the
                // limit once its overhead is added.
                group.is_empty() || bytes <= WRITE_BYTES
            }) {
                group.push(change);
            }

            // After an error, some of the changes may still be committed. The local view of the
            // files is then unreliable, so the writer ends.
            let written = self.write(group).await;
            seen = written.inspect_err(|error| self.ended = Some(error.clone()))?;
        }

        // The replicas have the appended bytes now, so reads no longer need the local copy.
        if let Some(files) = &mut *self.shared.files.locked() {
            for file in self.appended.drain(..) {
                if let Some(view) = files.get_mut(&file).filter(|view| !view.tail.is_empty()) {
                    view.synced = view.length();
                    view.seen = seen;
                    view.tail = Vec::new();
                }
            }
        }
        Ok(())
    }
}

/// Describes an operation in errors. It is formatted only if the operation fails.
type What<'w> = &'w (dyn fmt::Display + Sync);

impl Folder {
    fn node(&self) -> Option<&Arc<Shared>> {
        match &self.route {
            Route::Node(node) => Some(node),
            #[cfg(test)]
            Route::Simulated(_) => None,
        }
    }

    /// Returns the volume of the folder, or `None` until the number of volumes is known.
    fn volume(&self) -> Option<u16> {
        self.volume.get().copied().or_else(|| {
            let volume = volume_of(&self.folder, self.node()?.volumes()?);
            Some(*self.volume.get_or_init(|| volume))
        })
    }

    /// Sends a call. It runs on the node's runtime, so this future can be polled on any thread.
    async fn send(&self, node: &Arc<Shared>, call: Call) -> Result<Served, CallError> {
        if self.volume().is_none() {
            let waiter = node.clone();
            let known = async move { timeout(CALL_TIMEOUT, waiter.known_volumes()).await };
            let _ = task::spawn_on(&node.handle, known).await;
        }
        let not_started = || CallError::Failed("the volumes have no replicas yet".into());
        let volume = self.volume().ok_or_else(not_started)?;
        if let Call::Write(command) = call {
            let (outcome, seen) = node.commit(volume, command).await?;
            return Ok(Served::Written { outcome, seen });
        }
        let caller = node.clone();
        let served = task::spawn_on(&node.handle, async move {
            let until = Instant::now() + CALL_TIMEOUT;
            caller.call(volume, call, until).await
        });
        served.await.unwrap_or_else(|_| Err(CallError::shut_down()))
    }

    fn error(&self, kind: StorageErrorKind, what: &dyn fmt::Display) -> StorageError {
        StorageError::new(kind, format!("{what} in {} of {}", self.folder, self.name))
    }

    fn failed(&self, what: What<'_>, cause: &dyn fmt::Display) -> StorageError {
        let folder = &self.folder;
        let name = &self.name;
        let attempt = match self.volume() {
            Some(volume) => format!("{what} in {folder} of {name} (volume {volume}): {cause}"),
            None => format!("{what} in {folder} of {name}: {cause}"),
        };
        StorageError::new(StorageErrorKind::Failed, attempt)
    }

    fn unexpected(&self, what: What<'_>, served: &Served) -> StorageError {
        self.failed(what, &format_args!("unexpected response: {served:?}"))
    }

    async fn call(&self, call: Call, what: What<'_>) -> Result<Served, StorageError> {
        if let Err(limit) = call.check() {
            // The folder name is left out, because it may be huge.
            let attempt = format!("use a directory of the volumes {}: {limit}", self.name);
            return Err(StorageError::new(StorageErrorKind::Failed, attempt));
        }
        let served = match &self.route {
            Route::Node(node) => self.send(node, call).await,
            #[cfg(test)]
            Route::Simulated(caller) => return caller(call),
        };
        served.map_err(|error| match error {
            CallError::NotFound => self.error(StorageErrorKind::NotFound, what),
            CallError::Failed(cause) => self.failed(what, &cause),
        })
    }

    /// Lists the files linearizably. Later reads see at least this state, so a lagging or empty
    /// replica cannot serve them.
    async fn list(&self) -> Result<BTreeMap<FileName, View>, StorageError> {
        let folder = self.folder.clone();
        let what = &"list the files";
        match self.call(Call::List { folder }, what).await? {
            Served::Files { files, seen } => {
                self.seen.fetch_max(seen, Ordering::AcqRel);
                Ok(views(files, seen))
            }
            other => Err(self.unexpected(what, &other)),
        }
    }

    /// Returns the view for a reader without a claim. The replica that serves the read determines
    /// the length.
    async fn unclaimed(&self) -> Result<View, StorageError> {
        if self.seen.load(Ordering::Acquire) == 0 {
            self.list().await?;
        }
        Ok(View {
            synced: u64::MAX,
            seen: self.seen.load(Ordering::Acquire),
            ..View::default()
        })
    }

    fn drop_prefetched(&self) {
        if let Some(files) = &mut *self.files.locked() {
            files.values_mut().for_each(|view| view.prefetched = None);
        }
    }
}

fn views(files: Vec<(String, u64)>, seen: u64) -> BTreeMap<FileName, View> {
    let files = files.into_iter().filter_map(|(name, synced)| {
        let view = View {
            synced,
            seen,
            ..View::default()
        };
        Some((FileName::new(&name)?, view))
    });
    files.collect()
}

/// Waits for a future on the calling thread.
fn block_on<F: Future>(future: F) -> F::Output {
    let waker = thread::unparker();
    // A blocked task never gets a new budget from tokio.
    let mut future = pin!(tokio::task::coop::unconstrained(future));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => return output,
            Poll::Pending => thread::park(),
        }
    }
}

/// Only `claim`, `list` and `sync` wait. The other methods change the local view.
impl AsyncStorage for VolumeStorage {
    fn claim(&mut self, floor: Epoch) -> StorageFuture<'_, Epoch> {
        Box::pin(self.claim_folder(floor))
    }

    fn list(&mut self) -> StorageFuture<'_, Vec<FileInfo>> {
        Box::pin(self.list_files())
    }

    fn create<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, u64> {
        Box::pin(ready(Storage::create(self, file)))
    }

    fn append<'a>(
        &'a mut self,
        file: &'a FileName,
        offset: u64,
        bytes: &'a [u8],
    ) -> StorageFuture<'a, ()> {
        Box::pin(ready(Storage::append(self, file, offset, bytes)))
    }

    fn sync(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(self.commit())
    }

    fn barrier(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(ready(Storage::barrier(self)))
    }

    fn truncate<'a>(&'a mut self, file: &'a FileName, length: u64) -> StorageFuture<'a, ()> {
        Box::pin(ready(Storage::truncate(self, file, length)))
    }

    fn remove<'a>(&'a mut self, file: &'a FileName) -> StorageFuture<'a, ()> {
        Box::pin(ready(Storage::remove(self, file)))
    }

    fn settle(&mut self) -> StorageFuture<'_, ()> {
        Box::pin(ready(Storage::settle(self)))
    }
}

impl Storage for VolumeStorage {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        block_on(self.claim_folder(floor))
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        block_on(self.list_files())
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.change(file, "create", |files| {
            // An existing file is never replaced, because a writer that reuses a name has a bug.
            if files.contains_key(file) {
                return Err(StorageErrorKind::Failed);
            }
            files.insert(file.clone(), View::default());
            let file = file.to_string();
            Ok(Change::Create { file })
        })?;
        Ok(FILE_BYTES)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        // Each piece must fit into one Raft entry.
        for (piece, bytes) in bytes.chunks(WRITE_BYTES).enumerate() {
            let offset = offset.saturating_add((piece * WRITE_BYTES) as u64);
            self.change(file, "append to", |files| {
                let view = files.get_mut(file).ok_or(StorageErrorKind::NotFound)?;
                if view.length() != offset {
                    return Err(StorageErrorKind::Failed);
                }
                view.tail.extend_from_slice(bytes);
                Ok(Change::Append {
                    file: file.as_str().into(),
                    offset,
                    bytes: bytes.to_vec().into(),
                })
            })?;
            if self.appended.last() != Some(file) {
                self.appended.push(file.clone());
            }
        }
        Ok(())
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        block_on(self.commit())
    }

    /// The replicas apply changes in order, so no sync is needed.
    fn barrier(&mut self) -> Result<(), StorageError> {
        self.ended.clone().map_or(Ok(()), Err)
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.change(file, "cut", |files| {
            let view = files.get_mut(file).ok_or(StorageErrorKind::NotFound)?;
            view.prefetched = None;
            match length.checked_sub(view.synced) {
                Some(tail) => view.tail.truncate(tail as usize),
                None => {
                    view.synced = length;
                    view.tail = Vec::new();
                }
            }
            let file = file.to_string();
            Ok(Change::Cut { file, length })
        })
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.change(file, "remove", |files| {
            files.remove(file).ok_or(StorageErrorKind::NotFound)?;
            let file = file.to_string();
            Ok(Change::Remove { file })
        })
    }

    fn is_replicated(&self) -> bool {
        true
    }

    fn replicas(&self) -> Option<Arc<dyn Replicas>> {
        Some(self.shared.node()?.clone())
    }

    fn is_near(&self) -> bool {
        let place = self.shared.node().zip(self.shared.volume());
        place.is_some_and(|(node, volume)| node.local_replica(volume).is_some())
    }

    /// The preferred leader counts, and not the current one, because it changes less often.
    fn is_primary(&self) -> bool {
        let local = self.shared.node().and_then(|node| node.local());
        let place = local.zip(self.shared.volume());
        place.is_some_and(|(local, volume)| local.preferred.locked().contains(&volume))
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        if let Some(node) = self.shared.node() {
            let shared = Arc::downgrade(&self.shared);
            task::spawn_on(&node.handle, async move {
                tokio::time::sleep(PREFETCH_KEPT).await;
                shared.upgrade().inspect(|shared| shared.drop_prefetched());
            });
        } else {
            self.shared.drop_prefetched();
        }
        Ok(())
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.shared.clone()
    }

    fn as_async(&mut self) -> Option<&mut dyn AsyncStorage> {
        Some(self)
    }
}

impl Reader for Folder {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        block_on(self.read_file(file, offset, into))
    }

    fn as_async(&self) -> Option<&dyn AsyncReader> {
        Some(self)
    }
}

impl AsyncReader for Folder {
    fn read<'a>(
        &'a self,
        file: &'a FileName,
        offset: u64,
        into: &'a mut [u8],
    ) -> StorageFuture<'a, usize> {
        Box::pin(self.read_file(file, offset, into))
    }
}

impl Folder {
    /// Fills `into` from `offset`, and returns the number of bytes, which is smaller only at the
    /// end of the file. The writer's unsynced bytes are included.
    async fn read_file(
        &self,
        file: &FileName,
        offset: u64,
        into: &mut [u8],
    ) -> Result<usize, StorageError> {
        let what = &format!("read {file}");
        // The view is copied, so that the lock is not held during the calls below.
        let view = match &*self.files.locked() {
            // This storage has not claimed the folder, so it has no views of the files.
            None => None,
            Some(files) => match files.get(file) {
                Some(view) => Some(view.clone()),
                // After a claim, this is the only writer, so no replica needs to be asked.
                None => return Err(self.error(StorageErrorKind::NotFound, what)),
            },
        };
        let View {
            synced,
            seen,
            tail,
            prefetched,
        } = match view {
            Some(view) => view,
            None => self.unclaimed().await?,
        };

        // The start of the range needs no call if it came with the claim.
        let prefetched = prefetched
            .as_ref()
            .and_then(|prefetched| prefetched.get(offset as usize..))
            .unwrap_or_default();
        let mut filled = prefetched.len().min(into.len());
        into[..filled].copy_from_slice(&prefetched[..filled]);

        // The other synced bytes come from a replica.
        while filled < into.len() && offset + (filled as u64) < synced {
            let from = offset + filled as u64;
            let length = (into.len() - filled).min(READ_BYTES);
            let length = (length as u64).min(synced - from) as u32;
            let call = Call::Read {
                folder: self.folder.clone(),
                file: file.to_string(),
                offset: from,
                length,
                seen,
            };
            let bytes = match self.call(call, what).await? {
                Served::Bytes(bytes) if bytes.len() <= length as usize => bytes,
                other => return Err(self.unexpected(what, &other)),
            };

            into[filled..filled + bytes.len()].copy_from_slice(&bytes);
            filled += bytes.len();
            // A short response is the end of the file, whose length is unknown without a claim.
            if bytes.len() < length as usize {
                return Ok(filled);
            }
        }

        // Bytes that were appended since the last sync exist only in this process.
        let from = (offset + filled as u64).saturating_sub(synced) as usize;
        let rest = tail.get(from..).unwrap_or_default();
        let length = rest.len().min(into.len() - filled);
        into[filled..filled + length].copy_from_slice(&rest[..length]);
        Ok(filled + length)
    }
}

impl fmt::Debug for VolumeStorage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let folder = &self.shared.folder;
        match self.shared.volume() {
            Some(volume) => write!(f, "VolumeStorage({folder} in volume {volume})"),
            None => write!(f, "VolumeStorage({folder})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use treewarden_base::sync::MutexExt;
    use treewarden_persistence::storage::{Epoch, FileName, Storage};

    use super::VolumeStorage;
    use crate::files::state::{Change, Command, Outcome, State};
    use crate::message::{Call, Claimed, Served};

    /// Returns a storage whose leader has these commands in its log.
    fn storage(steps: &Arc<Mutex<Vec<Command>>>) -> VolumeStorage {
        let steps = steps.clone();
        let caller = move |call| {
            let mut steps = steps.locked();
            let after = |steps: &[Command]| {
                let mut state = State::default();
                let outcome = steps.iter().map(|step| state.apply(step).0).last();
                (state, outcome.unwrap_or(Outcome::Nothing))
            };
            Ok(match call {
                Call::Write(command) => {
                    steps.push(command);
                    let outcome = after(&steps).1;
                    let seen = steps.len() as u64;
                    Served::Written { outcome, seen }
                }
                Call::Claim { folder, floor } => {
                    let files = after(&steps).0.list(&folder);
                    steps.push(Command::Claim { folder, floor });
                    let Outcome::Claimed { epoch } = after(&steps).1 else {
                        unreachable!("a claim never fails");
                    };
                    Served::Claimed(Claimed {
                        epoch,
                        files,
                        small: Vec::new(),
                        seen: steps.len() as u64,
                    })
                }
                Call::List { folder } => Served::Files {
                    files: after(&steps).0.list(&folder),
                    seen: steps.len() as u64,
                },
                Call::Writes(_) => unreachable!("a storage sends single writes"),
                // Each byte is the index that the replica had to reach.
                Call::Read { length, seen, .. } => {
                    Served::Bytes(vec![seen as u8; length as usize].into())
                }
            })
        };
        VolumeStorage::simulated(Box::new(caller), "orders".into())
    }

    #[test]
    fn input_beyond_a_limit_is_an_error_that_names_the_limit() {
        let unreachable = |_| unreachable!("the call was sent");
        let folder = "f".repeat(20 << 20);
        let mut long = VolumeStorage::simulated(Box::new(unreachable), folder);
        for error in [long.claim(Epoch(0)).unwrap_err(), long.list().unwrap_err()] {
            let error = error.to_string();
            assert!(error.len() < 200 && error.contains("the limit is 65536"));
        }

        let mut writer = storage(&Arc::default());
        let error = writer.claim(Epoch(u64::MAX)).unwrap_err().to_string();
        assert!(error.contains("the limit is"), "{error}");
        writer.claim(Epoch(0)).unwrap();
        let file = FileName::new("1.log").unwrap();
        writer.create(&file).unwrap();
        writer.append(&file, u64::MAX, b"a").unwrap_err();
        writer.sync().unwrap();
    }

    #[test]
    fn reader_sees_all_synced_data_and_does_not_fence_the_writer() {
        let steps = Arc::default();
        let mut writer = storage(&steps);
        let mut looker = storage(&steps);
        assert!(looker.list().unwrap().is_empty());
        writer.claim(Epoch(0)).unwrap();
        let file = FileName::new("1.log").unwrap();
        writer.create(&file).unwrap();
        for offset in [0, 3] {
            writer.append(&file, offset, b"abc").unwrap();
            writer.sync().unwrap();
            let lengths = looker.list().unwrap().into_iter().map(|file| file.length);
            assert_eq!(lengths.collect::<Vec<_>>(), [offset + 3]);
        }
    }

    #[test]
    fn file_is_read_from_any_replica_that_has_its_last_write() {
        let mut writer = storage(&Arc::default());
        writer.claim(Epoch(0)).unwrap();
        let [old, new] = ["1.log", "2.log"].map(|name| FileName::new(name).unwrap());
        for file in [&old, &new] {
            writer.create(file).unwrap();
            writer.append(file, 0, b"a").unwrap();
            writer.sync().unwrap();
        }
        writer.append(&new, 1, b"b").unwrap();
        writer.sync().unwrap();
        let steps_needed = |file| {
            let mut byte = [0];
            writer.reader().read(file, 0, &mut byte).unwrap();
            byte[0]
        };
        assert_eq!([&old, &new].map(steps_needed), [2, 4]);
    }

    #[test]
    fn next_file_of_a_store_is_replicated_before_its_first_write() {
        use treewarden_persistence::{Expected, NewEvent, StoreOptions};

        let steps = Arc::default();
        let store = StoreOptions::new().inline().open_blocking(storage(&steps));
        let journal = store.unwrap().journal("a");
        let payload = vec![7; 1 << 20];
        let opened = steps.locked().len();
        for _ in 0..5 {
            let event = [NewEvent::new("scanned", 1, &payload)];
            journal.append(Expected::Any, &event).wait().unwrap();
        }
        let creating = steps
            .locked()
            .split_off(opened)
            .into_iter()
            .filter_map(|step| match step {
                Command::Write { changes, .. } if matches!(changes[0], Change::Create { .. }) => {
                    Some(changes.len())
                }
                _ => None,
            });
        assert_eq!(creating.collect::<Vec<_>>(), [2], "the file and its header");
    }
}
