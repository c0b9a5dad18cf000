//! [`Store`]: journals in one log, with one writer.
//!
//! | file | subject |
//! |---|---|
//! | `options` | the configuration and the opening of a store |
//! | `journal` | the events of one name: append, replay, snapshots |
//! | `transaction` | atomic writes to several journals |
//! | `appending` | the future of an append |
//! | `replay` | reading events |
//! | `salvage` | reading around damaged events |
//! | `scan` | pages of names |
//! | `reads` | where reads run |
//! | `bookmarks` | retains the log for followers |
//! | `copies` | acknowledgements that wait for a standby replica |
//! | `purge` | removes deleted data from the files at once |
//! | `validity` | whether state that was read from this opening is still valid |
//! | `figures` | the metrics of a store |
//! | `users` | the running actors that use each journal |
//! | `timer_owners` | the running actors that have durable timers |
//! | `queue` | the queue of pending writes |
//! | `gathering` | whether a group commit waits for more appends (pure) |
//! | `writer` | the task that writes |
//! | `engine` | the log or the rows that the writer writes to |
//! | `shared` | the state that the writer shares with readers |
//! | `tidier` | the compaction task |
//! | `scrubber` | the task that verifies rows |
//! | `budget` | one limit for the garbage of many stores |

mod appending;
pub(crate) mod bookmarks;
mod budget;
mod copies;
mod engine;
#[cfg(feature = "actors")]
mod figures;
pub(crate) mod gathering;
mod journal;
mod options;
mod purge;
mod queue;
mod reads;
mod replay;
mod salvage;
mod scan;
mod scrubber;
pub(crate) mod shared;
mod tidier;
#[cfg(feature = "actors")]
pub(crate) mod timer_owners;
mod transaction;
#[cfg(feature = "actors")]
mod users;
mod validity;
mod writer;

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::{Semaphore, watch};

pub use self::appending::{Appended, Appending};
use self::bookmarks::Bookmarks;
pub use self::bookmarks::FollowerRetention;
pub use self::budget::CompactionBudget;
use self::copies::Copies;
pub use self::journal::Journal;
pub use self::options::StoreOptions;
pub use self::purge::PurgeError;
use self::queue::{Queue, Request};
use self::reads::Reads;
pub(crate) use self::reads::{blocking, blocking_long};
pub use self::replay::{Event, Events, Replay};
use self::shared::Shared;
pub use self::transaction::{Expected, NewEvent, Transaction};
use self::writer::{Counters, Writer};
use crate::common::error::{AppendError, Damage, OpenError};
use crate::common::history;
use crate::common::identity::StoreId;
use crate::common::pacer::Scrubbed;
use crate::log::Hold;
use crate::pool::{AbortOnDrop, Task, block_on};
use crate::rows::Table;
use crate::storage::closing::{self, Ended};
use crate::storage::{Epoch, Storage, StorageError, StorageErrorKind};
use treewarden_base::sync::MutexExt;

/// A set of journals in one storage, written by one process. Clones refer to the same store.
///
/// A store owns no thread. All stores of a process share a small pool of threads, which start on
/// demand. A store on an [asynchronous storage](crate::storage::AsyncStorage) uses no thread while
/// it waits.
///
/// ```
/// use treewarden_persistence::{Expected, NewEvent, Store, storage::SimulatedDisk};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let storage = SimulatedDisk::seeded(1).storage();
/// let store = Store::open(storage).await?; // Files::at("data"), for example
/// let cart = store.journal("cart-7");
///
/// let added = [NewEvent::new("added", 1, b"apples")];
/// let appended = cart.append(Expected::At(0), &added).await?; // durable from here on
/// assert_eq!(appended.sequence, 1);
///
/// let mut replay = cart.replay(..);
/// while let Some(events) = replay.next().await? {
///     for event in events.iter() {
///         assert_eq!((event.name, event.payload), ("added", &b"apples"[..]));
///     }
/// }
/// store.close().await?;
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../docs/store.md")]
#[derive(Clone)]
pub struct Store {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) shared: Shared,
    pub(crate) epoch: Epoch,
    /// The rows that this store's log can be converted to.
    pub(crate) convertible: Option<Arc<dyn crate::rows::RowBackend>>,
    pub(crate) queue: Arc<Queue>,
    durable: watch::Receiver<u64>,
    /// The position after the last locally durable entry, whether or not it was acknowledged.
    written: watch::Sender<u64>,
    copies: Arc<Copies>,
    fence: Arc<OnceLock<StorageError>>,
    is_superseded: AtomicBool,
    counters: Arc<Counters>,
    scrubbed: Arc<Scrubbed>,
    scrubber: std::sync::Mutex<Option<AbortOnDrop>>,
    reads: Reads,
    /// Limits the number of concurrent actor recoveries.
    #[cfg_attr(
        not(feature = "actors"),
        expect(dead_code, reason = "only actors recover")
    )]
    pub(crate) recoveries: Semaphore,
    bookmarks: Bookmarks,
    #[cfg(feature = "actors")]
    memberships: Mutex<Vec<crate::group::Membership<figures::Registered>>>,
    #[cfg(feature = "actors")]
    pub(crate) users: users::JournalUsers,
    #[cfg(feature = "actors")]
    pub(crate) timer_owners: timer_owners::TimerOwners,
    mode: Mode,
}

/// Where the writer runs.
enum Mode {
    /// A task on the shared pool or on a tokio runtime.
    Task {
        writer: Arc<Task>,
        began_on_runtime: bool,
        ended: Ended,
    },
    /// On the thread of each caller, during the append. This is for simulations.
    Inline(Box<Mutex<Writer>>),
}

/// Statistics of a store. The counters start at 0 when the store is opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stats {
    /// The number of appends that became durable.
    pub appends: u64,
    /// The number of appends that were rejected or failed.
    pub refused: u64,
    /// The number of group commits. Each takes one sync.
    pub commits: u64,
    /// The number of bytes that were passed to the writer.
    pub bytes: u64,
    /// The total duration of the commits.
    pub commit_time: Duration,
    /// The size of the pending writes, in bytes.
    pub queued_bytes: usize,
    /// The number of journals that have been written to and not deleted.
    pub journals: usize,
    /// The size of the finished log files, in bytes.
    pub log_bytes: u64,
    /// The position up to which a [standby replica](crate::standby) has the log, or `None` if no
    /// replica has connected.
    pub copied: Option<u64>,
    /// Whether the store has stopped waiting for a synchronous standby, because none kept up.
    pub is_alone: bool,
    /// Whether the last append failed because the disk was full.
    pub is_full: bool,
    /// The number of bytes of finished files that the scrubber has verified.
    pub scrubbed_bytes: u64,
    /// The number of files that are known to be damaged. [`Store::damages`] lists them.
    pub damaged_files: u64,
    /// The size of the index files, in bytes. Only the stores of an app have such files.
    pub index_bytes: u64,
    /// The number of journals whose index entries are in memory.
    pub loaded_journals: usize,
    /// 1 if the index files were unusable when the store was opened, so that it has rebuilt them.
    pub index_rebuilds: u64,
}

impl Store {
    /// Opens a store with the default [`StoreOptions`], or creates one if the storage has none.
    ///
    /// # Errors
    ///
    /// See [`OpenError`].
    ///
    /// # Cancel safety
    ///
    /// See [`StoreOptions::open`].
    pub async fn open(storage: impl Storage) -> Result<Self, OpenError> {
        StoreOptions::default().open(storage).await
    }

    /// Returns the journal with this name. This is cheap, and nothing is written until its first
    /// append.
    ///
    /// A name is any text of up to 1024 bytes. Appends to a journal with a longer name are
    /// rejected.
    #[must_use]
    pub fn journal(&self, name: impl Into<Arc<str>>) -> Journal {
        Journal::new(self.clone(), name.into())
    }

    /// Returns the names of the journals that start with `prefix`, in the order of their creation.
    ///
    /// The records of entity types (`$entity-type/…`) are listed only if `prefix` starts with `$`.
    #[must_use]
    pub fn journals(&self, prefix: &str) -> Vec<Arc<str>> {
        let index = self.inner.shared.index();
        if index.has_files() || self.rows().is_some() {
            drop(index);
            return self.journals_in_files(prefix);
        }
        let listed = index.named(prefix, None);
        let listed = listed.filter(|(_, journal)| is_listed(journal, prefix));
        let mut listed: Vec<_> = listed.map(|(at, found)| (at, found.name.clone())).collect();
        drop(index);
        listed.sort_by_key(|(number, _)| *number);
        listed.into_iter().map(|(_, name)| name).collect()
    }

    /// Returns one page of the names that [`journals`](Self::journals) returns, in byte order.
    ///
    /// The page has the first `limit` names that sort after `after`. Its cost grows with `limit`,
    /// and with the logarithm of the number of journals.
    #[must_use]
    pub fn journals_after(&self, prefix: &str, after: Option<&str>, limit: usize) -> Vec<Arc<str>> {
        let index = self.inner.shared.index();
        if index.has_files() || self.rows().is_some() {
            drop(index);
            return self.page_in_files(prefix, after, limit);
        }
        let journals = index.named(prefix, after).map(|(_, journal)| journal);
        let listed = journals.filter(|journal| is_listed(journal, prefix));
        listed.take(limit).map(|found| found.name.clone()).collect()
    }

    /// Starts a transaction, which writes to several journals atomically.
    pub fn transaction(&self) -> Transaction {
        Transaction::new(self.clone())
    }

    /// Returns the store's identity, which was chosen at random when the store was created.
    #[must_use]
    pub fn id(&self) -> StoreId {
        self.inner.shared.store
    }

    /// Returns the ID of the current [`History`](crate::History).
    ///
    /// The ID changes when the store is restored, copied, truncated at damage, or taken over by a
    /// standby. It stays the same if the disk is rolled back in place, which only cursors and
    /// backups detect.
    #[must_use]
    pub fn history(&self) -> u64 {
        let mut ids = self.inner.shared.histories.iter().map(|history| history.id);
        ids.find(|id| history::is_same(*id, self.opening()))
            .unwrap_or(0)
    }

    /// Returns the ID that a [`Cursor`](crate::follow::Cursor) of this opening has. Not part of the
    /// public API.
    #[doc(hidden)]
    #[must_use]
    pub fn opening(&self) -> u64 {
        self.inner.shared.opening()
    }

    /// Returns whether the store permanently rejects appends, because its storage has failed or
    /// another writer has opened it.
    ///
    /// The first failed append reveals this condition. To recover, close the store and open it
    /// again.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.inner.counters.has_failed.load(Ordering::Relaxed)
            || self.revocation().is_some()
            || self.inner.shared.index_damage().is_some()
            || self
                .rows()
                .is_some_and(|table| table.fenced.get().is_some())
    }

    /// Returns a receiver of the position after the last acknowledged entry.
    #[must_use]
    pub fn durable(&self) -> watch::Receiver<u64> {
        self.inner.durable.clone()
    }

    /// Returns a receiver of the position after the last locally durable entry.
    pub(crate) fn written(&self) -> watch::Receiver<u64> {
        self.inner.written.subscribe()
    }

    /// Returns the position after the last entry that is durable in this store's storage.
    #[must_use]
    pub fn position(&self) -> u64 {
        *self.inner.written.borrow()
    }

    /// With synchronous replication, returns a future that resolves once the entries that are
    /// readable now could be acknowledged. Returns `None` if there is nothing to wait for. Readers
    /// that act on what they read must await it.
    pub(crate) fn copying(&self) -> Option<Appending> {
        let copies = &self.inner.copies;
        let position = copies
            .are_awaited()
            .then(|| self.inner.shared.index().position)?;
        copies.lack(position).then(|| self.transaction().commit())
    }

    /// Checks that `journal` was created from this store or a clone of it. The log refers to
    /// journals by numbers, which mean other journals in any other store or opening.
    pub(crate) fn check_owns(&self, journal: &Journal) -> Result<(), AppendError> {
        if Arc::ptr_eq(&self.inner, &journal.store().inner) {
            return Ok(());
        }
        Err(AppendError::OtherStore {
            journal: journal.name().clone(),
            journal_store: journal.store().id(),
            store: self.id(),
        })
    }

    /// Counts a write that was rejected before it reached the queue.
    #[cfg(feature = "actors")]
    pub(crate) fn count_refusal(&self) {
        self.inner.counters.refused.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns whether the store has been closed, and so rejects appends.
    #[doc(hidden)]
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.inner.queue.is_closed()
    }

    /// Records that a replica has everything before `position`.
    pub(crate) fn record_replicated(&self, position: u64) {
        self.inner.copies.have(position, self.position());
    }

    /// Stops this store from writing, because a writer on another machine has taken over.
    ///
    /// Pending and later appends fail with [`Fenced`](AppendError::Fenced), as do appends that
    /// still wait for a standby. `by` names the new writer in the log. Writers that share a storage
    /// fence each other automatically.
    pub fn fence(&self, by: &str) {
        let attempt = format!("write to a store that {by} has taken over");
        let error = StorageError::new(StorageErrorKind::Fenced, attempt);
        let error = self.inner.fence.get_or_init(|| error);
        self.inner.copies.refuse(error);
    }

    /// Retains the log files for a program that copies them, until the [`Hold`] is dropped or the
    /// files exceed `bytes_max` bytes.
    #[must_use = "the files are kept as long as the hold lives"]
    pub fn hold(&self, bytes_max: u64) -> Hold {
        self.inner.shared.hold(0, bytes_max)
    }

    /// Returns the damage that reads have found since the store was opened, at most one place per
    /// file.
    ///
    /// Each place was also logged as an error, with the remedy: make a backup now, and restore it.
    #[must_use]
    pub fn damages(&self) -> Vec<Damage> {
        self.inner.shared.damages()
    }

    /// Returns the store's statistics. With the feature `actors`, `Store::register_metrics` exports
    /// them.
    #[must_use]
    pub fn stats(&self) -> Stats {
        let counters = &self.inner.counters;
        let damaged_files = self.damages().len() as u64;
        let (copied, is_alone) = self.inner.copies.seen();
        let counts = self.rows().map(|table| table.counts());
        let index = self.inner.shared.index();
        let (journals, loaded_journals) = counts.unwrap_or((index.len(), index.loaded()));
        Stats {
            copied,
            is_alone,
            is_full: counters.is_full.load(Ordering::Relaxed),
            appends: counters.appends.load(Ordering::Relaxed),
            refused: counters.refused.load(Ordering::Relaxed),
            commits: counters.commits.load(Ordering::Relaxed),
            bytes: counters.bytes.load(Ordering::Relaxed),
            commit_time: Duration::from_nanos(counters.commit_ns.load(Ordering::Relaxed)),
            queued_bytes: self.inner.queue.used(),
            journals,
            index_bytes: index.file_bytes(),
            loaded_journals,
            index_rebuilds: counters.index_rebuilds,
            log_bytes: index.finished().map(|(_, bytes)| bytes).sum(),
            scrubbed_bytes: self.inner.scrubbed.bytes.load(Ordering::Relaxed),
            damaged_files,
        }
    }

    /// Writes the pending appends and closes the files. Later appends fail with
    /// [`Closed`](AppendError::Closed). The next open does not need to scan any events.
    ///
    /// Dropping the last handle also closes the store, but only logs an error. An open in the same
    /// process waits until that close has finished.
    ///
    /// # Errors
    ///
    /// Fails if the storage fails, or has failed before. Acknowledged appends are safe.
    pub async fn close(&self) -> Result<(), StorageError> {
        self.inner.begin_close();
        match &self.inner.mode {
            Mode::Inline(writer) => block_on(lock(writer).log.close()),
            Mode::Task { ended, .. } => {
                let mut result = ended.clone();
                let ended = result.wait_for(Option::is_some).await;
                match ended.as_deref() {
                    Ok(Some(result)) => result.clone(),
                    _ => Err(writer_panicked()),
                }
            }
        }
    }

    /// Closes the store like [`close`](Self::close), blocking the current thread.
    ///
    /// # Errors
    ///
    /// See [`close`](Self::close).
    pub fn close_blocking(&self) -> Result<(), StorageError> {
        block_on(self.close())
    }

    fn rows(&self) -> Option<&Arc<Table>> {
        self.inner.shared.rows.as_ref()
    }

    /// Makes all later commits fail with [`Closed`](AppendError::Closed), including queued ones.
    pub(crate) fn stop_writing(&self) {
        let error = || StorageError::new(StorageErrorKind::Failed, "write to a converted log");
        self.inner.fence.get_or_init(error);
        self.inner
            .shared
            .is_converted
            .store(true, std::sync::atomic::Ordering::Relaxed);
    }

    pub(crate) fn push(&self, request: Request) {
        match &self.inner.mode {
            Mode::Task { .. } => self.inner.queue.push(request),
            Mode::Inline(writer) => {
                block_on(lock(writer).write(&mut vec![request], &self.inner.queue));
            }
        }
    }

    /// Returns the writer if a caller must take it off its runtime before it blocks on it.
    fn writer_on_runtime(&self) -> Option<Arc<Task>> {
        match &self.inner.mode {
            Mode::Task {
                writer,
                began_on_runtime: true,
                ..
            } => Some(writer.clone()),
            _ => None,
        }
    }

    /// Returns whether reads run on the caller's thread, as in simulations.
    pub(crate) fn is_inline(&self) -> bool {
        matches!(self.inner.mode, Mode::Inline(_))
    }
}

impl Inner {
    fn begin_close(&self) {
        // The next owner changes the files, which the scrubber would report as damage.
        drop(self.scrubber.locked().take());
        // The caller may block on the close, or on an open that waits for it.
        if let Mode::Task { writer, .. } = &self.mode {
            writer.leave_runtime();
        }
        self.queue.close();
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.begin_close();
        match &self.mode {
            Mode::Task { ended, .. } => closing::add(ended.clone()),
            Mode::Inline(writer) => {
                if let Err(error) = block_on(lock(writer).log.close()) {
                    tracing::warn!(%error, "failed to close a store cleanly");
                }
            }
        }
    }
}

fn is_listed(journal: &crate::log::index::Journal, prefix: &str) -> bool {
    journal.last > 0 && !is_hidden(&journal.name, prefix)
}

fn is_hidden(name: &str, prefix: &str) -> bool {
    prefix.is_empty() && name.starts_with("$entity-type/")
}

/// Reads the index files for a method that can neither wait nor fail, and must not return a wrong
/// result. See [`StoreOptions::index_cache`].
fn read_index<T>(read: impl Future<Output = Result<T, StorageError>>) -> T {
    // On a node's runtime, this could wait for itself. The simulation finds such callers.
    assert!(
        !treewarden_base::env::is_simulated(),
        "an app must use Journal::load and Store::scan"
    );
    block_on(read).unwrap_or_else(|error| panic!("failed to look up a journal: {error}"))
}

fn lock(writer: &Mutex<Writer>) -> std::sync::MutexGuard<'_, Writer> {
    writer.locked()
}

fn writer_panicked() -> StorageError {
    let kind = crate::storage::StorageErrorKind::Failed;
    StorageError::new(kind, "write, because the writer of the store has panicked")
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Store({})", self.id())
    }
}
