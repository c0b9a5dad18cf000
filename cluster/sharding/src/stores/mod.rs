//! [`Stores`]: durable state that follows its entities from node to node.
//!
//! Each range has its own store, which the owner opens with its fencing token. A previous owner can
//! therefore no longer write, even if it was paused when it lost the range. A move transfers the
//! right to open the store, not its contents.

mod guard;
mod journals;
mod keys;
mod layout;
mod probes;
mod refusal;
mod registry;
mod stats;
mod users;
mod work;

use std::fmt;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::sync::{Mutex, OwnedMutexGuard, watch};
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_entities::ShardId;
use treewarden_persistence::storage::{
    FileInfo, Replicas, Storage, StorageError, StorageErrorKind,
};
use treewarden_persistence::{CompactionBudget, IndexCache, OpenError, Store, StoreOptions};
use treewarden_runtime::Failure;

use self::guard::{Guard, OnLoss};
pub(crate) use self::layout::Layout;
pub(crate) use self::refusal::Refusal;
pub(crate) use self::registry::{Registry, Unverified};
use self::users::Users;
pub use self::work::Leaving;
use self::work::{Work, Working};
use crate::table::Range;

/// How long the files of an owner that has just died may still be locked.
const LOCKED_MAX: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(20);
/// How long a store waits before it seals its log. With many lightly used stores, sealing after
/// each event would double the writes.
const SEAL_AFTER: Duration = Duration::from_secs(1);

/// The scrub rate of each store in bytes per second. All stores together read as much as one
/// usually does.
const SCRUB_RATE: u64 = 16 << 10;
/// By this many bytes, the stores of an app on one node may together exceed twice their live data.
const COMPACTION_BUDGET: u64 = 8 << 20;
/// The first pause before a store that failed to open is tried again.
const REOPEN_BACKOFF_MIN: Duration = Duration::from_millis(500);
/// The longest pause before a store that failed to open is tried again.
const REOPEN_BACKOFF_MAX: Duration = Duration::from_secs(2);

type Opening = Pin<Box<dyn Future<Output = Result<Store, OpenError>> + Send>>;

/// One store for each of the 256 ranges. Clones share the same stores.
///
/// Pass the same `Stores` to all entity types and reminders of a sharding. They then share the
/// store of each range, so a further type adds no files, connections or commits of its own. The
/// sharding records which types share their stores, and refuses a change that would hide data.
///
/// A store is opened when the first entity of its range needs its journal. It is closed when all
/// its entity types have stopped in a range that moves, and the next owner then opens it as part of
/// the move. A store that has failed, or has failed to open, is opened again automatically.
///
/// A node refuses to open a range that has had a store if it finds no store, an outdated copy or
/// another store. See [`Sharding::accept_store_loss`](crate::Sharding::accept_store_loss).
///
#[doc = include_str!("../../docs/stores.md")]
pub struct Stores(Arc<Inner>);

struct Inner {
    open: Box<dyn Fn(u16, StoreOptions) -> Opening + Send + Sync>,
    /// Creates a storage handle that is only read, and never claimed.
    probe: Box<dyn Fn(u16) -> Box<dyn Storage> + Send + Sync>,
    probes: std::sync::Mutex<Vec<Box<dyn Storage>>>,
    ranges: Vec<RangeStore>,
    guard: std::sync::Mutex<Option<Arc<Guard>>>,
    works: std::sync::Mutex<Vec<Arc<Work>>>,
    is_of_app: AtomicBool,
    budget: CompactionBudget,
    index_cache: OnceLock<IndexCache>,
    /// The counters of the stores that this node has closed.
    closed: std::sync::Mutex<treewarden_persistence::Stats>,
}

/// The state of one range's store on this node.
#[derive(Default)]
struct RangeStore {
    store: Arc<Mutex<Option<(Token, Store)>>>,
    /// The error of the latest attempt to open the store.
    open_error: watch::Sender<Option<OpenError>>,
    /// The latest opening. After a failure, active entities read from it until it has a successor.
    latest: watch::Sender<Option<Store>>,
    /// Whether the store has been opened since the range came here.
    was_opened: AtomicBool,
    /// Whether the range has left without waiting for the current attempt to open its store.
    is_abandoned: AtomicBool,
    /// Whether a previous owner had the store open.
    is_expected: AtomicBool,
    /// Whether the storage has been compared with the catalog.
    is_audited: AtomicBool,
    refusal: std::sync::Mutex<Option<Refusal>>,
    /// When the session of an evicted owner would have expired.
    exclusive_at: std::sync::Mutex<Option<Instant>>,
    /// Signals that the store was closed in order to be reopened.
    replaced: watch::Sender<()>,
    working: std::sync::Mutex<Working>,
    users: watch::Sender<Users>,
}

/// The problems of a node's stores, summed over all ranges.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Health {
    /// The number of stores that fail to open or are full.
    pub(crate) unwritable: u64,
    pub(crate) damaged_files: u64,
    /// The error of one store whose compaction fails.
    pub(crate) compaction_error: Option<String>,
}

impl Stores {
    /// Creates the stores. `storage` returns the storage of a range, which all nodes must be able
    /// to reach: for example a volume, a PostgreSQL schema or a shared directory.
    ///
    /// `storage` is also called for the ranges of other nodes, to read their files and to check
    /// whether their data is [near](Storage::is_near). It should only create a handle.
    ///
    /// # Examples
    ///
    /// ```
    /// use treewarden_persistence::storage::Files;
    /// use treewarden_sharding::Stores;
    ///
    /// let stores = Stores::new(|range| Files::at(format!("data/{range}")).file_length(1 << 20));
    /// ```
    pub fn new<S: Storage>(storage: impl Fn(u16) -> S + Send + Sync + 'static) -> Self {
        let storage = Arc::new(storage);
        let probed = storage.clone();
        let open = move |range, options: StoreOptions| -> Opening {
            let storage = storage(range);
            Box::pin(async move { options.open(storage).await })
        };
        let ranges = Range::all().map(|_| RangeStore::default()).collect();
        Self(Arc::new(Inner {
            open: Box::new(open),
            probe: Box::new(move |range| Box::new(probed(range))),
            probes: Default::default(),
            ranges,
            guard: Default::default(),
            works: Default::default(),
            closed: Default::default(),
            is_of_app: Default::default(),
            budget: CompactionBudget::new(COMPACTION_BUDGET),
            index_cache: OnceLock::new(),
        }))
    }

    /// Declares that an app manages these stores. Their key types cannot change, so a starting node
    /// need not search all stores for a previous one. The app lists and deletes their entities.
    #[doc(hidden)]
    #[must_use]
    pub fn of_app(self) -> Self {
        self.0.is_of_app.store(true, Ordering::Relaxed);
        self
    }

    /// Keeps the indexes of the stores on disk. Not part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn index_cache(self, cache: IndexCache) -> Self {
        self.0.index_cache.get_or_init(|| cache);
        self
    }

    pub(crate) fn is_of_app(&self) -> bool {
        self.0.is_of_app.load(Ordering::Relaxed)
    }

    /// Returns the system that keeps copies of a range's files, or an error if it cannot be purged.
    pub(crate) fn replicas(&self, range: Range) -> Result<Option<Arc<dyn Replicas>>, String> {
        let storage = (self.0.probe)(range.0);
        match storage.replicas() {
            None if storage.is_replicated() => Err(format!(
                "the storage of range {range} is replicated, but does not implement \
                 Storage::replicas; forward that method in your storage"
            )),
            replicas => Ok(replicas),
        }
    }

    /// Returns whether the stores of all these ranges are open on this node.
    #[doc(hidden)]
    pub fn are_open(&self, mut ranges: impl Iterator<Item = u16>) -> bool {
        ranges.all(|range| self.was_opened(Range(range)))
    }

    pub(crate) fn exclusive_at(&self, range: Range) -> Option<Instant> {
        *self.local(range).exclusive_at.locked()
    }

    pub(crate) fn is_replicated(&self) -> bool {
        !self.ranges_where(Storage::is_replicated).is_empty()
    }

    /// Returns the store of a shard's range, and opens it with the owner's fencing token if
    /// necessary.
    ///
    /// # Errors
    ///
    /// Returns [`OpenError::Fenced`] if the range has a newer owner, and another [`OpenError`] if
    /// the store cannot be opened.
    pub async fn store(&self, shard: ShardId, token: Token) -> Result<Store, OpenError> {
        self.of_range(Range::of(shard), token).await
    }

    fn local(&self, range: Range) -> &RangeStore {
        &self.0.ranges[range.index()]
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
        let open = self.0.ranges[range.index()]
            .store
            .clone()
            .lock_owned()
            .await;
        match &*open {
            Some((seen, _)) if *seen > token => {
                return Err(OpenError::Fenced { token, seen: *seen });
            }
            Some((by, store)) if *by == token && !store.has_failed() => return Ok(store.clone()),
            _ => {}
        }
        self.local(range)
            .is_abandoned
            .store(false, Ordering::Relaxed);
        // A task keeps the lock if this future is dropped. Otherwise an abandoned attempt could
        // fence the next one.
        let opening = task::spawn(self.clone().replace(open, range, token, on_loss));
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
        let local = &self.0.ranges[range.index()];
        if let Some((_, old)) = open.take() {
            local.replaced.send_replace(());
            close(range, &old).await;
        }
        let opened = self.open_guarded(range, token, on_loss).await;
        local
            .open_error
            .send_replace(opened.as_ref().err().cloned());
        let store = opened?;
        if let Some(previous) = self.set_latest(range, Some(store.clone())) {
            previous.supersede();
        }
        local.was_opened.store(true, Ordering::Relaxed);
        *open = Some((token, store.clone()));
        Ok(store)
    }

    /// Records that `kind` has stopped on the previous owners of a range, and waits until all
    /// other entity types of these stores have. Only then may the store be opened.
    pub(crate) async fn arrive(&self, kind: &Arc<str>, range: Range, token: Token) {
        let users = &self.local(range).users;
        let types = self.type_count();
        users.send_modify(|users| users.arrive(kind, token.0));
        let is_complete = |users: &Users| users.have_arrived(token.0, types);
        // The sender outlives this call.
        let _ = users.subscribe().wait_for(is_complete).await;
    }

    /// Records that an entity type has opened a range. The last one starts the background work.
    pub(crate) fn opened(&self, range: Range, token: Token) {
        let types = self.type_count();
        self.local(range).users.send_if_modified(|users| {
            if users.open(token.0, types) {
                self.start_work(range, token);
            }
            false
        });
    }

    /// Signals the background work of a range that its entities are about to stop.
    pub(crate) fn announce_leaving(&self, range: Range) {
        self.local(range).working.locked().announce_leaving();
    }

    /// Records that `kind` has stopped in a range. The last entity type stops the background work
    /// by `deadline`, and [closes](Self::close) the store. Returns whether the store was open.
    pub(crate) async fn leave(
        &self,
        kind: &str,
        range: Range,
        deadline: Instant,
        limit: Duration,
    ) -> bool {
        let local = self.local(range);
        let mut working = None;
        local.users.send_if_modified(|users| {
            let is_last = users.leave(kind);
            working = is_last.then(|| std::mem::take(&mut *local.working.locked()));
            false
        });
        let Some(working) = working else {
            return self.was_opened(range);
        };
        working.stop(range, deadline).await;
        self.close(range, limit).await
    }

    /// Retries without waiting for a message, because an unready node may receive none.
    async fn retry_failed_opens(self, range: Range, token: Token) {
        let mut errors = self.local(range).open_error.subscribe();
        while errors.wait_for(Option::is_some).await.is_ok() {
            let mut failures = 0;
            while errors.borrow().is_some() {
                failures += 1;
                sleep(grown(REOPEN_BACKOFF_MIN, REOPEN_BACKOFF_MAX, 2.0, failures)).await;
                // The audit checks a refused store without opening it.
                if self.open_error(range).is_some() {
                    self.warm(range, token).await;
                } else {
                    failures = 0;
                }
            }
        }
    }

    /// Reopens a store as soon as its storage revokes it, even if the range is idle.
    async fn reopen_when_revoked(self, range: Range, token: Token) {
        let mut latest = self.local(range).latest.subscribe();
        loop {
            let store = latest.borrow_and_update().clone();
            let reopening = async {
                if let Some(store) = store {
                    store.revoked().await;
                    Box::pin(self.warm(range, token)).await;
                }
                std::future::pending().await
            };
            tokio::select! {
                _ = latest.changed() => {}
                () = reopening => {}
            }
        }
    }

    /// Returns whether a writer with a higher fencing token keeps this node from opening a store.
    pub(crate) fn is_fenced(&self, range: Range) -> bool {
        matches!(
            *self.local(range).open_error.borrow(),
            Some(OpenError::Fenced { .. })
        )
    }

    /// Returns whether a store has failed to open because the server of its storage is unavailable.
    pub(crate) fn awaits_server(&self, range: Range) -> bool {
        let error = self.local(range).open_error.borrow();
        matches!(&*error, Some(OpenError::Storage(error)) if error.is_outage())
    }

    /// Returns why the latest attempt to open a store has failed, unless the store is refused.
    pub(crate) fn open_error(&self, range: Range) -> Option<String> {
        let local = self.local(range);
        let error = local.open_error.borrow().as_ref().map(OpenError::to_string);
        error.filter(|_| local.refusal.locked().is_none())
    }

    /// Returns whether the store has been opened since the range came to this node.
    pub(crate) fn was_opened(&self, range: Range) -> bool {
        self.local(range).was_opened.load(Ordering::Relaxed)
    }

    /// Opens a store in advance. The attempt continues if the future is dropped.
    pub(crate) async fn warm(&self, range: Range, token: Token) {
        if let Err(error) = self.of_range(range, token).await {
            tracing::debug!(%range, %error, "failed to open the store of a range");
        }
    }

    /// Returns the open stores that have damaged rows.
    pub(crate) fn with_damaged_rows(&self) -> Vec<Store> {
        let stores = self
            .0
            .ranges
            .iter()
            .filter_map(|range| range.latest.borrow().clone());
        stores
            .filter(|store| store.row_damage().is_some())
            .collect()
    }

    /// Returns the problems of all stores. A failed store counts only if it cannot be reopened.
    pub(crate) fn health(&self) -> Health {
        let mut health = Health::default();
        for (range, local) in self.0.ranges.iter().enumerate() {
            health.unwritable += u64::from(local.open_error.borrow().is_some());
            if let Ok(open) = local.store.try_lock()
                && let Some((_, store)) = &*open
            {
                let stats = store.stats();
                health.unwritable += u64::from(stats.is_full);
                health.damaged_files += stats.damaged_files;
                if let Some(error) = store.compaction_error() {
                    health.compaction_error = Some(format!("range {range}: {error}"));
                }
            }
        }
        health
    }

    /// Returns the ranges whose storage passes a test that needs no claim and does not block.
    pub(crate) fn ranges_where(&self, test: fn(&dyn Storage) -> bool) -> Vec<Range> {
        let mut probes = self.0.probes.locked();
        if probes.is_empty() {
            probes.extend(Range::all().map(|range| (self.0.probe)(range.0)));
        }
        let passing = Range::all().filter(|range| test(&*probes[range.index()]));
        passing.collect()
    }

    /// Returns [`store`](Self::store) as a function, for `Kind::persistent_in` and
    /// `Kind::state_stored_in`.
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

    /// Opens the store of a range without comparing it with the catalog. It retries for up to
    /// [`LOCKED_MAX`] while a previous owner still holds the storage.
    ///
    /// `listed` has the files of the store if the caller has just listed them, and is otherwise
    /// empty.
    async fn open(
        &self,
        range: Range,
        token: Token,
        mut listed: Vec<FileInfo>,
    ) -> Result<Store, OpenError> {
        let until = Instant::now() + LOCKED_MAX;
        loop {
            // Claiming the storage now would fence the next owner.
            if self.local(range).is_abandoned.load(Ordering::Relaxed) {
                return Err(failed(range, "the range has left this node"));
            }

            // Only the first attempt uses the listing, because it may be outdated after a pause.
            let mut options = StoreOptions::new()
                .token(token)
                .listed(std::mem::take(&mut listed))
                .seal_after(SEAL_AFTER)
                .scrub_rate(SCRUB_RATE);
            // Other programs may have unnamed followers, which rely on the current file to resume.
            if self.is_of_app() {
                options = options.compaction_budget(self.0.budget.clone());
            }
            if let Some(cache) = self.0.index_cache.get() {
                options = options.index_cache(cache.clone());
            }

            match (self.0.open)(range.0, options).await {
                // A stale owner may have interfered. If its token is the higher one, the next
                // attempt fails with that error.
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

    /// Closes the store of a range whose entities have stopped. Returns whether it was open.
    ///
    /// It waits at most `limit` for the storage, because the next owner fences this one anyway.
    async fn close(&self, range: Range, limit: Duration) -> bool {
        let was_opened = self.local(range).was_opened.load(Ordering::Relaxed);
        let stores = self.clone();
        let mut closing = Box::pin(async move {
            let local = &stores.0.ranges[range.index()];
            let mut open = local.store.lock().await;
            local.open_error.send_replace(None);
            stores.set_latest(range, None);
            local.was_opened.store(false, Ordering::Relaxed);
            let Some((_, store)) = open.take() else {
                return false;
            };
            close(range, &store).await;
            true
        });
        timeout(limit, &mut closing).await.unwrap_or_else(|_| {
            self.local(range)
                .is_abandoned
                .store(true, Ordering::Relaxed);
            // It is queued for the lock before any later attempt to open the store here.
            task::spawn(closing);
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
    if let Err(error) = store.close().await
        && store.revocation().is_none()
    {
        treewarden_persistence::log_limited!(warn, %range, %error, "failed to close the store of a range");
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
    use futures_util::FutureExt;
    use tokio::sync::mpsc;
    use treewarden_persistence::storage::{Fault, Files, Operation, SimulatedDisk};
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
    async fn store_that_fails_to_open_is_a_problem_until_it_opens() {
        let disk = SimulatedDisk::seeded(1);
        let stores = on(&disk);
        disk.inject(Operation::Sync, 0, Fault::Fails);
        stores.journal(&7_u64, Token(5)).await.unwrap_err();
        assert_eq!(stores.health().unwritable, 1);
        assert!(writes(&stores, 5).await);
        assert_eq!(stores.health(), Health::default());
    }

    #[tokio::test]
    async fn range_leaves_only_after_an_abandoned_open_has_finished() {
        let stores = on(&SimulatedDisk::seeded(1));
        assert!(stores.warm(Range(3), Token(5)).now_or_never().is_none());
        assert!(stores.close(Range(3), Duration::from_secs(60)).await);
    }

    #[tokio::test]
    async fn slow_open_does_not_claim_the_storage_after_its_range_has_left() {
        let dir = treewarden_test_support::temp_dir();
        let path = dir.path().to_owned();
        let locking = Store::open(Files::at(&path)).await.unwrap();
        let stores = Stores::new(move |_| Files::at(&path));
        let mut opening = Box::pin(stores.of_range(Range(3), Token(5)));
        assert!((&mut opening).now_or_never().is_none());
        assert!(!stores.close(Range(3), Duration::ZERO).await);
        let error = opening.await.unwrap_err().to_string();
        assert!(error.contains("has left this node"), "{error}");

        locking.close().await.unwrap();
        stores.of_range(Range(3), Token(6)).await.unwrap();
    }

    #[tokio::test]
    async fn stale_token_does_not_close_the_open_store() {
        let stores = on(&SimulatedDisk::seeded(1));
        let journal = stores.journal(&7_u64, Token(5)).await.unwrap();
        let late = stores.journal(&7_u64, Token(4)).await;
        assert!(matches!(late, Err(OpenError::Fenced { .. })), "{late:?}");
        let events = [NewEvent::new("paid", 1, b"")];
        journal.append(Expected::Any, &events).await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn work_restarts_after_a_failure_and_stops_before_its_range_leaves() {
        let stores = on(&SimulatedDisk::seeded(1));
        let (begins, mut begun) = mpsc::unbounded_channel();
        stores.for_each_range("waiting", move |_, _| {
            let (end, ended) = tokio::sync::oneshot::channel::<()>();
            begins.send(end).unwrap();
            async move { Ok(ended.await?) }
        });
        stores.start_work(Range(3), Token(5));
        drop(begun.recv().await);
        let second = begun.recv().await.unwrap();
        assert!(!second.is_closed());
        stores
            .leave("a", Range(3), Instant::now(), LOCKED_MAX)
            .await;
        assert!(second.is_closed());
    }

    #[tokio::test(start_paused = true)]
    async fn graceful_work_that_ignores_the_signal_is_cancelled_at_the_deadline() {
        let stores = on(&SimulatedDisk::seeded(1));
        let (begins, mut begun) = mpsc::unbounded_channel();
        stores.for_each_range_gracefully("waiting", move |_, _, _| {
            let (end, ended) = tokio::sync::oneshot::channel::<()>();
            begins.send(end).unwrap();
            async move { Ok(ended.await?) }
        });
        stores.start_work(Range(3), Token(5));
        let running = begun.recv().await.unwrap();
        let deadline = Instant::now() + LOCKED_MAX;
        stores.leave("a", Range(3), deadline, LOCKED_MAX).await;
        assert!(running.is_closed() && Instant::now() >= deadline);
    }
}
