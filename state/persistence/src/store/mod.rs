//! [`Store`]: journals in one log, with one writer thread.
//!
//! | file | subject |
//! |---|---|
//! | `options` | how a store is opened |
//! | `journal` | the events of one name: append, replay, snapshots |
//! | `transaction` | writes to several journals that become durable together |
//! | `appending` | an append on its way |
//! | `replay` | reading events |
//! | `bookmarks` | what is kept for those who follow the log |
//! | `copies` | answers that wait for a copy on another machine |
//! | `figures` | its metrics |
//! | `queue` | what waits to be written |
//! | `gathering` | whether a group waits a moment for more (pure) |
//! | `writer` | the thread that writes |
//! | `tidier` | the thread that frees the space of old segments |

mod appending;
pub(crate) mod bookmarks;
mod copies;
#[cfg(feature = "actors")]
mod figures;
pub(crate) mod gathering;
mod journal;
mod options;
mod queue;
mod replay;
mod tidier;
mod transaction;
mod writer;

use std::fmt;
use std::sync::atomic::Ordering;
use std::sync::mpsc::SyncSender;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::{Semaphore, watch};

pub use self::appending::{Appended, Appending};
use self::bookmarks::Bookmarks;
pub use self::bookmarks::KeptFor;
use self::copies::Copies;
pub use self::journal::{Journal, Snapshot, SnapshotError};
pub use self::options::StoreOptions;
use self::queue::{Queue, Request};
pub(crate) use self::replay::blocking;
pub use self::replay::{Event, Events, Replay};
pub(crate) use self::transaction::NAME_MAX;
pub use self::transaction::{Expected, NewEvent, Transaction};
use self::writer::{Counters, Writer};
use crate::log::scrub::Scrubbed;
use crate::log::{AppendError, Damage, Hold, OpenError, Shared, StoreId};
use crate::storage::closing::{self, Ended};
use crate::storage::{Epoch, Storage, StorageError, StorageErrorKind};
use treewarden_base::sync::MutexExt;

/// Journals of events, on one storage, for one process. Clones are the same store.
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
#[derive(Clone)]
pub struct Store {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) shared: Arc<Shared>,
    pub(crate) epoch: Epoch,
    pub(crate) queue: Arc<Queue>,
    durable: watch::Receiver<u64>,
    /// The same, whether it was answered yet or not.
    written: watch::Sender<u64>,
    copies: Arc<Copies>,
    fence: Arc<OnceLock<StorageError>>,
    counters: Arc<Counters>,
    scrubbed: Arc<Scrubbed>,
    /// The thread that reads old files ends with it.
    _scrubber: Option<SyncSender<()>>,
    /// Who may recover from this store now.
    #[cfg_attr(
        not(feature = "actors"),
        expect(dead_code, reason = "only actors recover")
    )]
    pub(crate) recoveries: Semaphore,
    bookmarks: Bookmarks,
    #[cfg(feature = "actors")]
    memberships: Mutex<Vec<crate::group::Membership<figures::Registered>>>,
    mode: Mode,
}

/// Who writes.
enum Mode {
    /// A thread, and what it returned.
    Thread(Ended),
    /// Whoever appends, at once. For simulations.
    Inline(Box<Mutex<Writer>>),
}

/// Figures of a store, since it was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stats {
    /// Appends that are durable.
    pub appends: u64,
    /// Appends that were refused or failed.
    pub refused: u64,
    /// Groups, each with one sync.
    pub commits: u64,
    /// Bytes handed over for writing.
    pub bytes: u64,
    /// Time that commits took, altogether.
    pub commit_time: Duration,
    /// Bytes that wait to be written.
    pub queued_bytes: usize,
    /// Journals that have a number: all that have ever been written to.
    pub journals: usize,
    /// Bytes in finished files of the log.
    pub log_bytes: u64,
    /// Some [copy](crate::standby) has everything before this position. `None`: none has ever asked.
    pub copied: Option<u64>,
    /// Answers should wait for a copy, and do not, because no copy has had what was written for too long.
    pub is_alone: bool,
    /// The last append found the disk full.
    pub is_full: bool,
    /// Bytes of finished files that were read to see whether they are whole.
    pub scrubbed_bytes: u64,
    /// Files that are damaged, as far as that is known. [`Store::damages`] and the log say which.
    pub damaged_files: u64,
}

impl Store {
    /// Opens a store, or begins one if there is none. See [`StoreOptions`] for settings.
    ///
    /// # Errors
    ///
    /// See [`OpenError`].
    pub async fn open(storage: impl Storage) -> Result<Self, OpenError> {
        StoreOptions::default().open(storage).await
    }

    /// The journal with this name. Nothing is written before its first event, so asking for one costs nothing.
    ///
    /// Names are any text of up to 1024 bytes; an append to a journal with a longer name is refused.
    #[must_use]
    pub fn journal(&self, name: impl Into<Arc<str>>) -> Journal {
        Journal::new(self.clone(), name.into())
    }

    /// The names of all journals that begin so, in the order in which they were begun.
    ///
    /// The records of entity types (`$entity-type/…`) are listed only if `prefix` starts with `$`.
    #[must_use]
    pub fn journals(&self, prefix: &str) -> Vec<Arc<str>> {
        let index = self.inner.shared.index();
        let written = index.journals().iter().filter(|journal| journal.last > 0);
        let names = written.map(|journal| &journal.name);
        names
            .filter(|name| name.starts_with(prefix))
            .filter(|name| !prefix.is_empty() || !name.starts_with("$entity-type/"))
            .cloned()
            .collect()
    }

    /// Begins a transaction: writes to several journals that become durable together or not at all.
    pub fn transaction(&self) -> Transaction {
        Transaction::new(self.clone())
    }

    /// Which store this is: random bits that were drawn when it was begun.
    #[must_use]
    pub fn id(&self) -> StoreId {
        self.inner.shared.store
    }

    /// Which line of events this is: random bits that stay the same as long as nothing that was answered can have been lost. A store that was restored, copied, cut
    /// at its damage or taken over by a standby has other ones.
    #[must_use]
    pub fn history(&self) -> u64 {
        self.inner.shared.histories.last().map_or(0, |last| last.id)
    }

    /// Whether it refuses appends for good, because its storage has failed or somebody else has opened it. That shows with the first append that
    /// is refused. Close it then, and open it again.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.inner.counters.has_failed.load(Ordering::Relaxed)
    }

    /// The position behind the last durable entry, and a way to wait for the next ones.
    #[must_use]
    pub fn durable(&self) -> watch::Receiver<u64> {
        self.inner.durable.clone()
    }

    /// The position behind the last entry that is durable here, and a way to wait for the next ones.
    pub(crate) fn written(&self) -> watch::Receiver<u64> {
        self.inner.written.subscribe()
    }

    /// The position behind the last entry that is durable.
    #[must_use]
    pub fn position(&self) -> u64 {
        *self.inner.written.borrow()
    }

    /// For those who act on what they read. If answers wait for a copy, and none has all that can be read now: what resolves when an answer could be
    /// given for it.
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

    /// Whether it takes no appends any more, because it was closed.
    pub(crate) fn is_closed(&self) -> bool {
        self.inner.queue.is_closed()
    }

    /// A copy has everything before this position.
    pub(crate) fn has_copy(&self, position: u64) {
        self.inner.copies.have(position, self.position());
    }

    /// Ends this store, because somebody else writes it now, on another machine: what waits and what comes is answered with
    /// [`Fenced`](AppendError::Fenced), and so is what only this machine has. `by` says in the log who that is.
    ///
    /// On one machine this happens by itself.
    pub fn fence(&self, by: &str) {
        let attempt = format!("write to a store that {by} has taken over");
        let error = StorageError::new(StorageErrorKind::Fenced, attempt);
        let error = self.inner.fence.get_or_init(|| error);
        self.inner.copies.refuse(error);
    }

    /// Keeps the files of the log for somebody who reads them as files, until the hold is dropped or they have more than `bytes_max` bytes.
    #[must_use = "the files are kept as long as the hold lives"]
    pub fn hold(&self, bytes_max: u64) -> Hold {
        self.inner.shared.hold(0, bytes_max)
    }

    /// The damage that was found since the store was opened, by whoever read it: one place in each file. Each was logged as an error, with what to do:
    /// make a backup now, and restore it.
    #[must_use]
    pub fn damages(&self) -> Vec<Damage> {
        self.inner.shared.damages()
    }

    /// Its figures. With the feature `actors`, `Store::show` makes metrics of them.
    #[must_use]
    pub fn stats(&self) -> Stats {
        let counters = &self.inner.counters;
        let damaged_files = self.damages().len() as u64;
        let (copied, is_alone) = self.inner.copies.seen();
        let index = self.inner.shared.index();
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
            journals: index.journals().len(),
            log_bytes: index.finished().map(|(_, bytes)| bytes).sum(),
            scrubbed_bytes: self.inner.scrubbed.bytes.load(Ordering::Relaxed),
            damaged_files,
        }
    }

    /// Writes what waits, and closes the files. Opening them again then reads no events. Appends that come later get
    /// [`Closed`](AppendError::Closed).
    ///
    /// Dropping the last handle does the same, but nobody hears how it went. Opening the store again, in this process, waits for it.
    ///
    /// # Errors
    ///
    /// The storage failed, now or before. What was answered is safe.
    pub async fn close(&self) -> Result<(), StorageError> {
        self.inner.queue.close();
        match &self.inner.mode {
            Mode::Inline(writer) => lock(writer).log.close(),
            Mode::Thread(result) => {
                let mut result = result.clone();
                let ended = result.wait_for(Option::is_some).await;
                match ended.as_deref() {
                    Ok(Some(result)) => result.clone(),
                    _ => Err(thread_panicked()),
                }
            }
        }
    }

    /// The same for threads that may block.
    ///
    /// # Errors
    ///
    /// See [`close`](Self::close).
    pub fn close_blocking(&self) -> Result<(), StorageError> {
        appending::block_on(self.close())
    }

    pub(crate) fn push(&self, request: Request) {
        match &self.inner.mode {
            Mode::Thread(_) => self.inner.queue.push(request),
            Mode::Inline(writer) => {
                lock(writer).write(vec![request], &self.inner.queue);
            }
        }
    }

    /// Whether reads happen where they are asked for, for simulations.
    pub(crate) fn is_inline(&self) -> bool {
        matches!(self.inner.mode, Mode::Inline(_))
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.queue.close();
        match &self.mode {
            Mode::Thread(ended) => closing::add(ended.clone()),
            Mode::Inline(writer) => {
                if let Err(error) = lock(writer).log.close() {
                    tracing::warn!(%error, "a store was not closed in order");
                }
            }
        }
    }
}

fn lock(writer: &Mutex<Writer>) -> std::sync::MutexGuard<'_, Writer> {
    writer.locked()
}

fn thread_panicked() -> StorageError {
    let kind = crate::storage::StorageErrorKind::Failed;
    StorageError::new(kind, "write: the thread of the store has panicked")
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Store({})", self.id())
    }
}
