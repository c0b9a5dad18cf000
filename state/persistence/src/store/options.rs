//! The configuration and the opening of a store.

use std::pin::Pin;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::{Semaphore, watch};
use treewarden_base::env;
use treewarden_base::lease::Token;

use super::bookmarks::Bookmarks;
use super::copies::{Copies, Waiting};
use super::engine::Engine;
use super::queue::Queue;
use super::reads::Reads;
use super::shared::Shared;
use super::writer::{Counters, Gather, Tidier, Writer};
use super::{CompactionBudget, Inner, Mode, Store};
use crate::common::error::OpenError;
use crate::common::pacer::{Pacer, Scrubbed};
use crate::log::index::IndexCache;
use crate::log::scrub;
use crate::log::{Log, OnDamage, Opening};
use crate::pool::{Lane, Task, block_on};
use crate::rows::RowWriter;
use crate::storage::closing::{self, CancelOnDrop, Cancellation};
use crate::storage::{BlockingOnly, FileInfo, Storage, StorageError, StorageErrorKind};

const SEAL_AFTER: Duration = Duration::from_millis(10);
/// On a network, an early seal would nearly double the round trips of a lightly loaded store.
const SEAL_REMOTE_AFTER: Duration = Duration::from_secs(1);

/// The configuration of a [`Store`].
#[derive(Clone, Debug)]
#[must_use = "options do nothing until a store is opened with them"]
pub struct StoreOptions {
    queue_bytes: u32,
    seal_after: Option<Duration>,
    recoveries: usize,
    give_up_from: Option<u64>,
    checks_all: bool,
    scrub_rate: u64,
    is_inline: bool,
    is_internal: bool,
    /// `None` until the program has chosen.
    copies: Option<Waiting>,
    token: Option<Token>,
    budget: Option<CompactionBudget>,
    index_cache: Option<IndexCache>,
    listed: Vec<FileInfo>,
}

impl Default for StoreOptions {
    fn default() -> Self {
        Self {
            queue_bytes: 32 << 20,
            seal_after: None,
            recoveries: 32,
            give_up_from: None,
            checks_all: false,
            scrub_rate: 4 << 20,
            is_inline: false,
            is_internal: false,
            copies: None,
            token: None,
            budget: None,
            index_cache: None,
            listed: Vec::new(),
        }
    }
}

impl StoreOptions {
    /// Creates the default options.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the capacity of the write queue in bytes. Further appends wait. The default is 32 MiB.
    pub fn queue_bytes(mut self, bytes: u32) -> Self {
        self.queue_bytes = bytes.max(1);
        self
    }

    /// Sets how long the store is idle before it seals the log with an empty frame. The default is
    /// 10 ms, or 1 second on an [asynchronous storage](crate::storage::AsyncStorage).
    ///
    /// The seal proves that the last events were complete. If their bytes are corrupted later, the
    /// store reports damage instead of discarding them as an unfinished append.
    pub fn seal_after(mut self, idle: Duration) -> Self {
        self.seal_after = Some(idle);
        self
    }

    /// Sets how many actors may read their state or events from this store at once. The others wait
    /// in order. The default is 32.
    pub fn recoveries(mut self, at_once: usize) -> Self {
        self.recoveries = at_once.clamp(1, Semaphore::MAX_PERMITS);
        self
    }

    /// Accepts a loss of data, and opens a store that is damaged or has lost the end of its log.
    ///
    /// The position must be the one that [`OpenError::Damaged`] reported, so the option has no
    /// effect on other damage. Everything before the position is kept. **Everything from the
    /// position on is deleted**, which for position 0 is the whole store, so copy the files first.
    /// The store starts a new history, because its positions will be used again.
    ///
    /// Do not use this on a [replicated](Storage::is_replicated) storage to get past one damaged
    /// replica: the deletion would be replicated to the intact ones.
    pub fn give_up_from(mut self, position: u64) -> Self {
        self.give_up_from = Some(position);
        self
    }

    /// Verifies all files when the store is opened, and fails with [`OpenError::Damaged`] if any
    /// event is damaged.
    ///
    /// Opening then takes as long as reading the whole log. By default, the events in finished
    /// files are verified by the [scrubber](Self::scrub_rate) and when they are read.
    pub fn check_all(mut self) -> Self {
        self.checks_all = true;
        self
    }

    /// Sets how fast the scrubber verifies finished files, to detect damage early. The default is 4
    /// MiB per second, and 0 disables the scrubber.
    ///
    /// The scrubber reads all files once a day, or continuously if one pass takes longer. Damage is
    /// logged as an error, and counted in [`Stats::damaged_files`](crate::Stats::damaged_files).
    /// All stores of a process together read at most 16 MiB per second, unless a store has a higher
    /// rate.
    pub fn scrub_rate(mut self, bytes_per_second: u64) -> Self {
        self.scrub_rate = bytes_per_second;
        self
    }

    /// Enables synchronous replication: an append is acknowledged only once a [standby
    /// replica](crate::standby) has it too, so that it survives the loss of this machine.
    ///
    /// If no replica has the append after `alone_after`, the store logs that, and stops waiting
    /// until a replica has caught up. With `None`, it waits indefinitely.
    ///
    /// One of several replicas is enough, because the replica that takes over first fetches missing
    /// entries from the others.
    pub fn standby(mut self, alone_after: impl Into<Option<Duration>>) -> Self {
        self.copies = Some(Waiting::Yes(alone_after.into()));
        self
    }

    /// Acknowledges an append without waiting for a [standby replica](crate::standby). A failover
    /// then loses the acknowledged appends that no replica has.
    pub fn asynchronous_standby(mut self) -> Self {
        self.copies = Some(Waiting::No);
        self
    }

    /// Waits for a standby indefinitely, unless the program has chosen another mode. Not part of the
    /// public API.
    #[doc(hidden)]
    pub fn standby_by_default(mut self) -> Self {
        self.copies.get_or_insert(Waiting::Yes(None));
        self
    }

    /// Sets the fencing token to open the store with, from a [lease](treewarden_base::lease) or a
    /// singleton's term.
    ///
    /// A writer that opened the store with a lower token is fenced. A later open with a lower token
    /// fails with [`OpenError::Fenced`], however late it comes. The same token may open the store
    /// again. The store's epoch is at least the token's number, for tokens up to 2^63 - 2^32.
    ///
    /// Without a token, the last process to open the store is its writer. Either all processes that
    /// open a store should use tokens of the same provider, or none should.
    pub fn token(mut self, token: Token) -> Self {
        self.token = Some(token);
        self
    }

    /// Labels the store permanently as an internal part of one cluster node, such as the Raft log
    /// of its volumes. Such a store cannot restore the data of the cluster, so backups and checks
    /// of it are refused.
    ///
    /// Stores that are opened with this option share separate threads, so they never wait for a
    /// store that depends on them.
    pub fn internal(mut self) -> Self {
        self.is_internal = true;
        self
    }

    /// Makes the store share a limit for garbage with other stores, unless it is
    /// [`inline`](Self::inline). Not part of the public API.
    #[doc(hidden)]
    pub fn compaction_budget(mut self, budget: CompactionBudget) -> Self {
        self.budget = Some(budget);
        self
    }

    /// Keeps the index of the journals in the storage, behind this cache. Not part of the public
    /// API.
    ///
    /// The synchronous methods that list journals, or inspect one that has not been
    /// [loaded](crate::Journal::load), may then block, and panic if the storage fails. After damage
    /// to the index, the store [has failed](Store::has_failed) until it is closed and opened again.
    #[doc(hidden)]
    pub fn index_cache(mut self, cache: IndexCache) -> Self {
        self.index_cache = Some(cache);
        self
    }

    /// Performs all reads and writes on the caller's thread instead of on the shared pool.
    ///
    /// This blocks the caller. It is meant for simulations and for tests with a paused clock. The
    /// store uses only the blocking methods of its storage.
    pub fn inline(mut self) -> Self {
        self.is_inline = true;
        self
    }

    /// Opens a store, or creates one if the storage has none.
    ///
    /// # Errors
    ///
    /// See [`OpenError`].
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the open stops in the background and releases the storage. The
    /// next open in this process waits up to 30 seconds for that.
    pub async fn open(self, storage: impl Storage) -> Result<Store, OpenError> {
        if self.is_inline {
            return self.open_blocking(storage);
        }
        let cancellation = Cancellation::default();
        let _cancel = CancelOnDrop(cancellation.clone());
        // Only a multi-thread runtime polls its tasks whatever the caller's thread does.
        let is_independent =
            |runtime: &Handle| runtime.runtime_flavor() == RuntimeFlavor::MultiThread;
        let runtime = Handle::try_current().ok().filter(is_independent);
        let lane = self.lane(Lane::Open);
        let open = self.open_unless(cancellation, Box::new(storage), runtime);
        // A store that is not received is dropped before the task ends, so the next open waits.
        closing::spawn(lane, open).await.unwrap_or_else(|| {
            let attempt = "open the store, because the task that opened it has panicked";
            Err(StorageError::new(StorageErrorKind::Failed, attempt).into())
        })
    }

    /// Opens a store like [`open`](Self::open), blocking the current thread.
    ///
    /// # Errors
    ///
    /// See [`OpenError`].
    pub fn open_blocking(self, storage: impl Storage) -> Result<Store, OpenError> {
        block_on(self.open_unless(Cancellation::default(), Box::new(storage), None))
    }

    /// Passes the files that the caller has just listed, which saves a store with rows one request.
    /// Not part of the public API.
    #[doc(hidden)]
    pub fn listed(mut self, files: Vec<FileInfo>) -> Self {
        self.listed = files;
        self
    }

    fn lane(&self, usual: Lane) -> Lane {
        if self.is_internal {
            Lane::Internal
        } else {
            usual
        }
    }

    /// Opens the store. If its storage is asynchronous, its writer runs on `runtime`.
    ///
    /// The future is boxed, because it is large and would otherwise be part of the caller's.
    fn open_unless(
        self,
        cancellation: Cancellation,
        storage: Box<dyn Storage>,
        runtime: Option<Handle>,
    ) -> Pin<Box<dyn Future<Output = Result<Store, OpenError>> + Send>> {
        Box::pin(async move { self.start(&cancellation, storage, runtime).await })
    }

    /// Opens the store with the engine that its storage needs, which is a log of files or rows in a
    /// database, and starts its writer.
    async fn start(
        self,
        cancellation: &Cancellation,
        mut storage: Box<dyn Storage>,
        runtime: Option<Handle>,
    ) -> Result<Store, OpenError> {
        if self.is_inline {
            // An inline store runs on its caller's thread, so the asynchronous methods are hidden.
            storage = Box::new(BlockingOnly(storage));
        }
        let is_async = storage.as_async().is_some();

        // A storage that supports rows can still hold a log, until that is converted.
        let backend = storage.row_backend();
        let has_rows = match &backend {
            Some(backend) => {
                RowWriter::is_chosen(&mut *storage, &**backend, self.token, &self.listed).await?
            }
            None => false,
        };
        // `scanned` is the number of log files that had to be read as a whole. Rows have none.
        let (engine, shared, scanned) = match backend.clone().filter(|_| has_rows) {
            Some(backend) => {
                let (rows, shared) =
                    RowWriter::open(cancellation, storage, backend, self.token, Shared::of_rows)
                        .await?;
                (Engine::Rows(Box::new(rows)), shared, 0)
            }
            None => {
                let (log, opened) =
                    Log::open_unless(cancellation, storage, self.log_opening()).await?;
                let shared = Shared::of_log(log.shared().clone());
                (Engine::Log(Box::new(log)), shared, opened.scanned)
            }
        };

        let epoch = engine.epoch();
        let store = &shared.store;
        let position = engine.position();
        // A node opens hundreds of stores with fencing tokens, one for each of its ranges.
        if self.is_internal || self.token.is_some() {
            tracing::debug!(%store, position, scanned, "opened a store");
        } else {
            tracing::info!(%store, position, scanned, "opened a store");
        }

        // The writer and the handles of the store share these.
        let queue = Arc::new(Queue::new(self.queue_bytes));
        let counters = Arc::new(Counters {
            index_rebuilds: shared
                .disk
                .as_ref()
                .map_or(0, |disk| disk.was_rebuilt.into()),
            ..Counters::default()
        });
        // `written` is the position that is durable here. `durable` is the acknowledged one, which
        // can also wait for a standby. `copies` tracks that wait.
        let (durable, watching) = watch::channel(engine.position());
        let written = watch::Sender::new(engine.position());
        let waiting = self.copies.unwrap_or_default();
        let copies = Arc::new(Copies::new(waiting, queue.clone(), durable.clone()));
        let fence = Arc::new(OnceLock::new());

        // An inline store has no background work: it tidies during its calls, and never scrubs.
        let tidier = if self.is_inline {
            Tidier::Inline
        } else {
            Tidier::Background(None)
        };
        let scrubbed = Arc::new(Scrubbed::default());
        let scrubber = (!self.is_inline && self.scrub_rate > 0).then(|| {
            let pacer = Pacer::new(self.scrub_rate, scrubbed.clone());
            if has_rows {
                super::scrubber::start(shared.clone(), queue.clone(), pacer)
            } else {
                scrub::start(shared.log.clone(), pacer)
            }
        });

        // The budget limits the garbage in log files, and compacts in a background task.
        let budget = self.budget.clone().filter(|_| !self.is_inline && !has_rows);
        let writer = Writer {
            budget: budget.clone(),
            log: engine,
            shared: shared.clone(),
            tidier,
            counters: counters.clone(),
            durable,
            written: written.clone(),
            copies: copies.clone(),
            fence: fence.clone(),
        };
        let mode = if self.is_inline {
            Mode::Inline(Box::new(Mutex::new(writer)))
        } else {
            self.spawn_writer(writer, queue.clone(), is_async, runtime)
        };

        let inner = Inner {
            shared,
            epoch,
            convertible: backend.filter(|_| !has_rows),
            queue,
            durable: watching,
            written,
            copies,
            fence,
            is_superseded: false.into(),
            counters,
            scrubbed,
            scrubber: scrubber.into(),
            reads: Reads::on(self.lane(Lane::Read)),
            recoveries: Semaphore::new(self.recoveries),
            bookmarks: Bookmarks::default(),
            #[cfg(feature = "actors")]
            memberships: Mutex::default(),
            #[cfg(feature = "actors")]
            users: super::users::JournalUsers::default(),
            #[cfg(feature = "actors")]
            timer_owners: super::timer_owners::TimerOwners::default(),
            mode,
        };
        let store = Store {
            inner: Arc::new(inner),
        };

        // The bookmarks retain log files for followers, so they must be loaded before the budget
        // can start a compaction.
        store.load_bookmarks().await;
        if let Some(budget) = budget {
            budget.join(&store.inner.shared, &store.inner.queue);
        }
        Ok(store)
    }

    /// Returns the options that only the log engine uses when it opens a store.
    fn log_opening(&self) -> Opening {
        Opening {
            on_damage: match self.give_up_from {
                Some(position) => OnDamage::GiveUpFrom(position),
                None => OnDamage::Refuse,
            },
            reads_all: self.checks_all,
            begins_history: false,
            is_restoring: false,
            is_internal: self.is_internal,
            token: self.token,
            index_cache: self.index_cache.clone(),
        }
    }

    /// Starts the writer's task, on `runtime` if there is one and the storage is asynchronous, and
    /// otherwise on the shared pool.
    fn spawn_writer(
        &self,
        writer: Writer,
        queue: Arc<Queue>,
        is_async: bool,
        runtime: Option<Handle>,
    ) -> Mode {
        /// Fails the pending and later appends if the writer panics.
        struct Served(Arc<Queue>);

        impl Drop for Served {
            fn drop(&mut self) {
                self.0.abandon();
            }
        }

        let lane = self.lane(Lane::Commit);
        let seal_after = self.seal_after.unwrap_or(if is_async {
            SEAL_REMOTE_AFTER
        } else {
            SEAL_AFTER
        });
        // A blocking storage would block the runtime's threads.
        let runtime = runtime.filter(|_| is_async);
        // `gather` is how the writer lets the callers of one commit join the next one.
        let gather = match runtime {
            Some(_) => Gather::Yield,
            // Simulated time stands still during a spin.
            None if env::is_simulated() => Gather::Never,
            // Spinning pays only for callers that wait for a local sync and append again at once.
            None if !is_async && !self.is_internal => Gather::Spin(lane),
            None => Gather::Never,
        };
        let has_rows = writer.shared.rows.is_some();
        let (end, ended) = watch::channel(None);
        let write = async move {
            let queue = Served(queue);
            let reader = writer.shared.reader.clone();
            let result = writer.run(&queue.0, seal_after, gather).await;
            // A storage logs a revocation once for all its stores.
            let is_revoked = reader
                .revocable()
                .is_some_and(|revocable| revocable.revocation().is_some());
            drop(reader);
            if let Err(error) = &result
                && !is_revoked
            {
                crate::log_limited!(error, %error, "failed to close a store cleanly");
            }
            end.send_replace(Some(result));
        };
        Mode::Task {
            began_on_runtime: runtime.is_some(),
            writer: match runtime {
                // The writers of many stores with rows share one statement. One task polls them in
                // a round, so that the committer of that statement is woken only once.
                Some(runtime) if has_rows && !env::is_simulated() => {
                    Task::spawn_in_rounds(&runtime, lane, write)
                }
                Some(runtime) => Task::spawn_on(&runtime, lane, write),
                None => Task::spawn(lane, write),
            },
            ended,
        }
    }
}
