//! [`Stores`]: durable state that moves with its entities.
//!
//! Each range has a store of its own, opened by the token of whoever has the range. So an owner whose time is over can't write any more, even if it has slept
//! through the loss; and what moves is the right to open the store, not its contents.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | opens and closes stores, and runs the work of each range |
//! | `guard` | compares the storage with the catalog |
//! | `refusal` | the result of that comparison; sans-I/O |
//! | `keys` | checks the key type across the stores |

mod guard;
mod keys;
mod refusal;

use std::any::TypeId;
use std::fmt;
use std::panic::AssertUnwindSafe;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::sync::{Mutex, OwnedMutexGuard, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;
use treewarden_entities::{Key, ShardId};
use treewarden_persistence::storage::{Storage, StorageError, StorageErrorKind};
use treewarden_persistence::{Journal, OpenError, Store, StoreOptions};
use treewarden_runtime::Failure;

use self::guard::{Guard, OnLoss};
pub(crate) use self::refusal::Refusal;
use crate::table::Range;

/// How long the files of an owner that has just died may still be locked.
const LOCKED_MAX: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(20);
/// With so many stores in one place, each with a little to write, an empty frame behind each event would be half of all work.
const SEAL_AFTER: Duration = Duration::from_secs(1);

/// Bytes a second for each store: all of them together read what one store would.
const SCRUB_RATE: u64 = 16 << 10;
/// Before work that has failed is begun again, at first and at most.
const AGAIN: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(10));

type Work = Arc<dyn Fn(u16, Store) -> BoxFuture<'static, Result<(), Failure>> + Send + Sync>;
type Opening = Pin<Box<dyn Future<Output = Result<Store, OpenError>> + Send>>;

/// A store for each of the 256 ranges, for the entities of one kind. Clones are the same.
///
/// A store is opened when the first entity of its range asks for its journal. It is closed before the range goes to another node, which opens it at once if it was open. One
/// that has failed is opened again.
///
/// A node refuses to open a range that has had a store if it finds no store, an outdated copy or
/// another store. See [`Sharding::accept_store_loss`](crate::Sharding::accept_store_loss).
pub struct Stores(Arc<Inner>);

struct Inner {
    open: Box<dyn Fn(u16, StoreOptions) -> Opening + Send + Sync>,
    /// Creates a storage handle that is only read, and never claimed.
    probe: Box<dyn Fn(u16) -> Box<dyn Storage> + Send + Sync>,
    probes: std::sync::Mutex<Vec<Box<dyn Storage>>>,
    rooms: Vec<Room>,
    guard: std::sync::Mutex<Option<Arc<Guard>>>,
    works: std::sync::Mutex<Vec<(String, Work)>>,
}

/// What this node has of one range.
#[derive(Default)]
struct Room {
    store: Arc<Mutex<Option<(Token, Store)>>>,
    /// The last attempt to open it has failed, and not because it is somebody else's.
    is_shut: AtomicBool,
    /// Whether the store has been opened since the range came here.
    was_opened: AtomicBool,
    /// Whether a previous owner had the store open.
    is_expected: AtomicBool,
    /// Whether the storage has been compared with the catalog.
    is_audited: AtomicBool,
    refusal: std::sync::Mutex<Option<Refusal>>,
    /// The store was closed for another one.
    replaced: watch::Sender<()>,
    working: std::sync::Mutex<JoinSet<()>>,
}

/// What is wrong with the stores of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Health {
    /// Stores that can't be opened, or are full.
    pub(crate) unwritable: u64,
    pub(crate) damaged_files: u64,
}

impl Stores {
    /// `storage` says where the store of a range is: somewhere that all nodes reach, such as a schema of a PostgreSQL server, or a folder that they share.
    ///
    /// It is also called for ranges that are elsewhere, to list and read their files and to ask whether their bytes are [near](Storage::is_near). So it should make a handle and do nothing else.
    ///
    /// ```
    /// use treewarden_persistence::storage::Files;
    /// use treewarden_sharding::Stores;
    ///
    /// let stores = Stores::new(|range| Files::at(format!("data/accounts/{range}")).file_length(1 << 20));
    /// ```
    pub fn new<S: Storage>(storage: impl Fn(u16) -> S + Send + Sync + 'static) -> Self {
        let storage = Arc::new(storage);
        let probed = storage.clone();
        let open = move |range, options: StoreOptions| -> Opening {
            let storage = storage(range);
            Box::pin(async move { options.open(storage).await })
        };
        let rooms = Range::all().map(|_| Room::default()).collect();
        Self(Arc::new(Inner {
            open: Box::new(open),
            probe: Box::new(move |range| Box::new(probed(range))),
            probes: Default::default(),
            rooms,
            guard: Default::default(),
            works: Default::default(),
        }))
    }

    /// The store of a shard's range, by the token of whoever has it.
    ///
    /// # Errors
    ///
    /// As [`journal`](Self::journal).
    pub async fn store(&self, shard: ShardId, token: Token) -> Result<Store, OpenError> {
        self.of_range(Range::of(shard), token).await
    }

    fn room(&self, range: Range) -> &Room {
        &self.0.rooms[range.index()]
    }

    async fn of_range(&self, range: Range, token: Token) -> Result<Store, OpenError> {
        self.get_or_open(range, token, OnLoss::Refuse).await
    }

    /// Opens whatever store this node finds for a range, or a new one, and makes it the range's.
    pub(crate) async fn accept_loss(&self, range: Range, token: Token) -> Result<(), OpenError> {
        self.get_or_open(range, token, OnLoss::Accept)
            .await
            .map(drop)
    }

    async fn get_or_open(
        &self,
        range: Range,
        token: Token,
        on_loss: OnLoss,
    ) -> Result<Store, OpenError> {
        let open = self.0.rooms[range.index()].store.clone().lock_owned().await;
        match &*open {
            Some((seen, _)) if *seen > token => {
                return Err(OpenError::Fenced { token, seen: *seen });
            }
            Some((by, store)) if *by == token && !store.has_failed() => return Ok(store.clone()),
            _ => {}
        }
        // The thread that opens it goes on if this future is dropped. Whoever comes next has to wait for that, or it would fence him.
        let opening = tokio::spawn(self.clone().replace(open, range, token, on_loss));
        opening
            .await
            .unwrap_or_else(|error| Err(failed(range, error)))
    }

    async fn replace(
        self,
        mut open: OwnedMutexGuard<Option<(Token, Store)>>,
        range: Range,
        token: Token,
        on_loss: OnLoss,
    ) -> Result<Store, OpenError> {
        let room = &self.0.rooms[range.index()];
        if let Some((_, old)) = open.take() {
            room.replaced.send_replace(());
            close(range, &old).await;
        }
        let opened = self.open_guarded(range, token, on_loss).await;
        let is_shut = !matches!(opened, Ok(_) | Err(OpenError::Fenced { .. }));
        room.is_shut.store(is_shut, Ordering::Relaxed);
        let store = opened?;
        room.was_opened.store(true, Ordering::Relaxed);
        *open = Some((token, store.clone()));
        Ok(store)
    }

    /// Has `work` done with the store of each range, on the node that has the range: a read model, for example. Say so before the sharding starts.
    ///
    /// It gets the number of the range and its store, which is opened as soon as the range is here. It is dropped before the range goes, and begins anew with the next
    /// owner. After an error or a panic it is begun again, a little later each time; the log calls it `what`.
    pub fn for_each_range<F>(
        &self,
        what: impl Into<String>,
        work: impl Fn(u16, Store) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        let work: Work = Arc::new(move |range, store| Box::pin(work(range, store)));
        self.0.works.locked().push((what.into(), work));
    }

    /// The range is here, and its entities take messages.
    pub(crate) fn opened(&self, range: Range, token: Token) {
        let mut working = self.0.rooms[range.index()].working.locked();
        for (what, work) in self.0.works.locked().clone() {
            working.spawn(self.clone().keep_working(range, token, what, work));
        }
    }

    /// Opens a store before anybody asks for it. That goes on if the future is dropped.
    pub(crate) async fn warm(&self, range: Range, token: Token) {
        if let Err(error) = self.of_range(range, token).await {
            tracing::debug!(%range, %error, "whoever needs the store of a range tries again");
        }
    }

    /// How the stores of this node are. One that has failed counts only if it can't be opened again.
    pub(crate) fn health(&self) -> Health {
        let mut health = Health::default();
        for room in &self.0.rooms {
            health.unwritable += u64::from(room.is_shut.load(Ordering::Relaxed));
            if let Ok(open) = room.store.try_lock()
                && let Some((_, store)) = &*open
            {
                let stats = store.stats();
                health.unwritable += u64::from(stats.is_full);
                health.damaged_files += stats.damaged_files;
            }
        }
        health
    }

    /// The ranges whose bytes are on this node.
    pub(crate) fn near(&self) -> Vec<Range> {
        let mut probes = self.0.probes.locked();
        if probes.is_empty() {
            probes.extend(Range::all().map(|range| (self.0.probe)(range.0)));
        }
        let near = Range::all().filter(|range| probes[range.index()].is_near());
        near.collect()
    }

    async fn keep_working(self, range: Range, token: Token, what: String, work: Work) {
        let mut failures = 0;
        loop {
            let begun = Instant::now();
            let attempt = async {
                let store = self.of_range(range, token).await?;
                let mut replaced = self.0.rooms[range.index()].replaced.subscribe();
                tokio::select! {
                    done = work(range.0, store) => done,
                    _ = replaced.changed() => Err(Failure::msg("its store has failed")),
                }
            };
            let error = match AssertUnwindSafe(attempt).catch_unwind().await {
                Ok(Ok(())) => return,
                Ok(Err(error)) => error,
                Err(_) => Failure::msg("it has panicked"),
            };
            failures = if begun.elapsed() > AGAIN.1 {
                1
            } else {
                failures + 1
            };
            tracing::warn!(%range, what, %error, "work with the store of a range is begun again");
            sleep(grown(AGAIN.0, AGAIN.1, 2.0, failures)).await;
        }
    }

    /// The same as a function, for [persistent](treewarden_entities::Kind) kinds that open a store for each shard: `Kind::persistent_in`.
    pub fn by_shard(
        &self,
    ) -> impl Fn(ShardId, Token) -> Pin<Box<dyn Future<Output = Result<Store, Failure>> + Send>>
    + Send
    + Sync
    + 'static {
        let stores = self.clone();
        move |shard, token| {
            let stores = stores.clone();
            Box::pin(async move { Ok(stores.store(shard, token).await?) })
        }
    }

    /// The journal of an entity, by the [token](treewarden_entities::EntityContext::token) that it has. Ask for it when the entity starts.
    ///
    /// # Errors
    ///
    /// [`OpenError::Fenced`]: the entity has another owner by now, and this one ends soon. And whatever else keeps a store from being opened.
    pub async fn journal(&self, key: &impl Key, token: Token) -> Result<Journal, OpenError> {
        let store = self.store(ShardId::of(key), token).await?;
        self.check_key(&store, key).await?;
        Ok(store.journal(&*key.text()))
    }

    /// Checks and records the key type, as the persistent entity types do themselves.
    async fn check_key<K: Key>(&self, store: &Store, key: &K) -> Result<(), OpenError> {
        let Some((guard, _)) = self.guard() else {
            return Ok(());
        };
        let Some(own) = guard.types.iter().find(|own| own.id == TypeId::of::<K>()) else {
            return Ok(());
        };
        let checked = own.check.run::<K, ()>(store, key).await;
        checked.map_err(|error| failed(Range::of(ShardId::of(key)), error))
    }

    async fn open(&self, range: Range, token: Token) -> Result<Store, OpenError> {
        let until = Instant::now() + LOCKED_MAX;
        loop {
            let options = StoreOptions::new()
                .token(token)
                .seal_after(SEAL_AFTER)
                .scrub_rate(SCRUB_RATE);
            match (self.0.open)(range.0, options).await {
                // An owner whose time is over may have come in between. If his token is the higher one, the next attempt says so.
                Err(OpenError::Storage(error))
                    if matches!(
                        error.kind,
                        StorageErrorKind::InUse | StorageErrorKind::Fenced
                    ) && Instant::now() < until =>
                {
                    sleep(PAUSE).await;
                }
                opened => return opened,
            }
        }
    }

    /// The range goes elsewhere, and nothing of it runs here any more. Returns whether its store was open.
    ///
    /// A storage that doesn't answer within `limit` keeps nobody waiting: the next owner fences what is left.
    pub(crate) async fn close(&self, range: Range, limit: Duration) -> bool {
        let mut working = std::mem::take(&mut *self.0.rooms[range.index()].working.locked());
        working.shutdown().await;
        let was_opened = self.room(range).was_opened.load(Ordering::Relaxed);
        let stores = self.clone();
        let mut closing = Box::pin(async move {
            let room = &stores.0.rooms[range.index()];
            let mut open = room.store.lock().await;
            room.is_shut.store(false, Ordering::Relaxed);
            room.was_opened.store(false, Ordering::Relaxed);
            let Some((_, store)) = open.take() else {
                return false;
            };
            close(range, &store).await;
            true
        });
        timeout(limit, &mut closing).await.unwrap_or_else(|_| {
            // It has its place before whoever opens the store here again.
            tokio::spawn(closing);
            // The next owner takes `true` as proof that the store exists.
            was_opened
        })
    }
}

fn failed(range: Range, cause: impl fmt::Display) -> OpenError {
    let attempt = format!("open the store of range {range}: {cause}");
    StorageError::new(StorageErrorKind::Failed, attempt).into()
}

async fn close(range: Range, store: &Store) {
    if let Err(error) = store.close().await {
        tracing::warn!(%range, %error, "the store of a range was not closed in order");
    }
}

impl Clone for Stores {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl fmt::Debug for Stores {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Stores").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;
    use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
    use treewarden_persistence::{Expected, NewEvent};

    use super::*;

    fn on(disk: &SimulatedDisk) -> Stores {
        let disk = disk.clone();
        Stores::new(move |_| disk.storage())
    }

    async fn writes(stores: &Stores, token: u64) -> bool {
        let journal = stores.journal(&7_u64, Token(token)).await.unwrap();
        let events = [NewEvent::new("paid", 1, b"")];
        journal.append(Expected::Any, &events).await.is_ok()
    }

    #[tokio::test]
    async fn a_store_that_has_failed_is_opened_again() {
        let disk = SimulatedDisk::seeded(1);
        let stores = on(&disk);
        assert!(writes(&stores, 5).await);
        disk.inject(Operation::Sync, 0, Fault::Fails);
        assert!(!writes(&stores, 5).await);
        assert!(writes(&stores, 5).await);
    }

    #[tokio::test]
    async fn a_store_that_can_not_be_opened_is_trouble_until_it_can() {
        let disk = SimulatedDisk::seeded(1);
        let stores = on(&disk);
        disk.inject(Operation::Sync, 0, Fault::Fails);
        stores.journal(&7_u64, Token(5)).await.unwrap_err();
        assert_eq!(stores.health().unwritable, 1);
        assert!(writes(&stores, 5).await);
        assert_eq!(stores.health(), Health::default());
    }

    #[tokio::test]
    async fn a_range_goes_only_when_an_opening_that_nobody_waits_for_has_ended() {
        let stores = on(&SimulatedDisk::seeded(1));
        assert!(stores.warm(Range(3), Token(5)).now_or_never().is_none());
        assert!(stores.close(Range(3), Duration::from_secs(60)).await);
    }

    #[tokio::test]
    async fn whoever_comes_with_an_old_token_closes_nothing() {
        let stores = on(&SimulatedDisk::seeded(1));
        let journal = stores.journal(&7_u64, Token(5)).await.unwrap();
        let late = stores.journal(&7_u64, Token(4)).await;
        assert!(matches!(late, Err(OpenError::Fenced { .. })), "{late:?}");
        let events = [NewEvent::new("paid", 1, b"")];
        journal.append(Expected::Any, &events).await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn work_is_begun_again_after_a_failure_and_ends_before_its_range_goes() {
        let stores = on(&SimulatedDisk::seeded(1));
        let (begins, mut begun) = mpsc::unbounded_channel();
        stores.for_each_range("waiting", move |_, _| {
            let (end, ended) = tokio::sync::oneshot::channel::<()>();
            begins.send(end).unwrap();
            async move { Ok(ended.await?) }
        });
        stores.opened(Range(3), Token(5));
        drop(begun.recv().await);
        let second = begun.recv().await.unwrap();
        assert!(!second.is_closed());
        stores.close(Range(3), LOCKED_MAX).await;
        assert!(second.is_closed());
    }
}
