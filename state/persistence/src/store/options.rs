//! How a store is opened.

use std::sync::{Arc, Mutex, OnceLock};
use std::thread;
use std::time::Duration;

use tokio::sync::{Semaphore, oneshot, watch};
use treewarden_base::lease::Token;

use super::bookmarks::Bookmarks;
use super::copies::{Copies, Waiting};
use super::queue::Queue;
use super::tidier;
use super::writer::{Counters, Writer};
use super::{Inner, Mode, Store};
use crate::log::scrub::{self, Scrubbed};
use crate::log::{Log, OnDamage, OpenError, Opening};
use crate::storage::closing::{self, CancelOnDrop, Cancellation};
use crate::storage::{Storage, StorageError, StorageErrorKind};

/// Settings of a store.
#[derive(Clone, Debug)]
#[must_use = "options do nothing until a store is opened with them"]
pub struct StoreOptions {
    queue_bytes: u32,
    seal_after: Duration,
    recoveries: usize,
    give_up_from: Option<u64>,
    checks_all: bool,
    scrub_rate: u64,
    is_inline: bool,
    is_internal: bool,
    copies: Waiting,
    token: Option<Token>,
}

impl Default for StoreOptions {
    fn default() -> Self {
        Self {
            queue_bytes: 32 << 20,
            seal_after: Duration::from_millis(10),
            recoveries: 32,
            give_up_from: None,
            checks_all: false,
            scrub_rate: 4 << 20,
            is_inline: false,
            is_internal: false,
            copies: Waiting::No,
            token: None,
        }
    }
}

impl StoreOptions {
    /// The defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// How many bytes may wait to be written; further appends wait for room. Default: 32 MiB.
    pub fn queue_bytes(mut self, bytes: u32) -> Self {
        self.queue_bytes = bytes.max(1);
        self
    }

    /// When nothing is written for so long, an empty frame is written that proves the last events: should their bytes go bad later, that is
    /// noticed as damage, and not taken for an append that was never finished. Default: 10 ms.
    pub fn seal_after(mut self, idle: Duration) -> Self {
        self.seal_after = idle;
        self
    }

    /// How many actors may read their events from this store at once; the others wait in order. Default: 32.
    pub fn recoveries(mut self, at_once: usize) -> Self {
        self.recoveries = at_once.max(1);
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

    /// Reads all files when the store is opened, and refuses with [`OpenError::Damaged`] wherever an event is damaged. Opening then takes as long as
    /// reading the log. By default the events of finished files are left to the [scrubber](Self::scrub_rate) and to whoever reads them.
    pub fn check_all(mut self) -> Self {
        self.checks_all = true;
        self
    }

    /// How many bytes of old files are read in a second, to find out early whether the disk has lost something; 0 for none. All are read once a day, or
    /// without a pause if that takes longer. Default: 4 MiB. What is damaged is an error in the log, and counted in
    /// [`Stats::damaged_files`](crate::Stats::damaged_files).
    pub fn scrub_rate(mut self, bytes_per_second: u64) -> Self {
        self.scrub_rate = bytes_per_second;
        self
    }

    /// Answers an append when a [copy](crate::standby) has it as well, so that nothing is lost with this machine. If no copy has had it after
    /// `alone_after`, the store goes on alone and says so in the log, until a copy has everything again; with `None` it waits for ever.
    ///
    /// Of several copies one is enough: the one that takes over first asks the others for what it lacks.
    pub fn standby(mut self, alone_after: impl Into<Option<Duration>>) -> Self {
        self.copies = Waiting::Yes(alone_after.into());
        self
    }

    /// By which right the store is opened: the token of a [lease](treewarden_base::lease), or of a singleton's term. Whoever opened it with a lower one is
    /// fenced, and whoever comes later with a lower one is refused with [`OpenError::Fenced`], however late it wakes up. The same token may open it again.
    /// The store's epoch is at least the token's number, for tokens up to 2^63 - 2^32.
    ///
    /// Without a token, whoever opens the store last writes it. All who open a store should do so in the same way, with tokens of the same provider.
    pub fn token(mut self, token: Token) -> Self {
        self.token = Some(token);
        self
    }

    /// Labels the store permanently as an internal part of one cluster node, such as the Raft log
    /// of its volumes. Such a store cannot restore the data of the cluster, so backups and checks
    /// of it are refused.
    pub fn internal(mut self) -> Self {
        self.is_internal = true;
        self
    }

    /// Writes and reads where it is asked to, in the thread of the caller, instead of in threads of its own. It blocks the caller, so it is
    /// for simulations and tests with a paused clock.
    pub fn inline(mut self) -> Self {
        self.is_inline = true;
        self
    }

    /// Opens a store, or begins one if there is none.
    ///
    /// # Errors
    ///
    /// See [`OpenError`].
    pub async fn open(self, storage: impl Storage) -> Result<Store, OpenError> {
        if self.is_inline {
            return self.open_blocking(storage);
        }
        let cancellation = Cancellation::default();
        let _cancel = CancelOnDrop(cancellation.clone());
        // A store that is not received is dropped before the task ends, so the next open waits.
        let (sender, opened) = oneshot::channel();
        let open = move || drop(sender.send(self.open_unless(&cancellation, storage)));
        let failed = |error: &dyn std::error::Error| {
            let attempt = format!("open the store: {error}");
            StorageError::new(StorageErrorKind::Failed, attempt)
        };
        let ended = closing::spawn_blocking(open).await;
        ended.map_err(|error| failed(&error))?;
        opened.await.map_err(|error| failed(&error))?
    }

    /// The same for threads that may block.
    ///
    /// # Errors
    ///
    /// See [`OpenError`].
    pub fn open_blocking(self, storage: impl Storage) -> Result<Store, OpenError> {
        self.open_unless(&Cancellation::default(), storage)
    }

    fn open_unless(
        self,
        cancellation: &Cancellation,
        storage: impl Storage,
    ) -> Result<Store, OpenError> {
        let opening = Opening {
            on_damage: match self.give_up_from {
                Some(position) => OnDamage::GiveUpFrom(position),
                None => OnDamage::Refuse,
            },
            reads_all: self.checks_all,
            begins_history: false,
            is_restoring: false,
            is_internal: self.is_internal,
            token: self.token,
        };
        let (log, opened) = Log::open_unless(cancellation, Box::new(storage), opening)?;
        let (shared, epoch) = (log.shared().clone(), log.epoch());
        tracing::info!(store = %shared.store, position = log.position(), scanned = opened.scanned, "opened a store");
        let queue = Arc::new(Queue::new(self.queue_bytes));
        let counters = Arc::new(Counters::default());
        let (durable, watching) = watch::channel(log.position());
        let written = watch::Sender::new(log.position());
        let copies = Arc::new(Copies::new(self.copies, queue.clone(), durable.clone()));
        let fence = Arc::new(OnceLock::new());
        let tidier = match self.is_inline {
            true => None,
            false => {
                let started = tidier::start(shared.clone(), queue.clone());
                Some(started.map_err(|error| StorageError::io("start a thread", error))?)
            }
        };
        let scrubbed = Arc::new(Scrubbed::default());
        let scrubber = match self.is_inline || self.scrub_rate == 0 {
            true => None,
            false => {
                let started = scrub::start(shared.clone(), scrubbed.clone(), self.scrub_rate);
                Some(started.map_err(|error| StorageError::io("start a thread", error))?)
            }
        };
        let writer = Writer {
            log,
            tidier,
            counters: counters.clone(),
            durable,
            written: written.clone(),
            copies: copies.clone(),
            fence: fence.clone(),
        };
        let mode = match self.is_inline {
            true => Mode::Inline(Box::new(Mutex::new(writer))),
            false => {
                let (end, ended) = watch::channel(None);
                let (waiting, seal_after) = (queue.clone(), self.seal_after);
                let thread = thread::Builder::new().name("store".into());
                thread
                    .spawn(move || {
                        let result = writer.run(&waiting, seal_after);
                        if let Err(error) = &result {
                            tracing::error!(%error, "a store was not closed in order");
                        }
                        end.send_replace(Some(result));
                    })
                    .map_err(|error| StorageError::io("start the thread of the store", error))?;
                Mode::Thread(ended)
            }
        };
        let inner = Inner {
            shared,
            epoch,
            queue,
            durable: watching,
            written,
            copies,
            fence,
            counters,
            scrubbed,
            _scrubber: scrubber,
            recoveries: Semaphore::new(self.recoveries),
            bookmarks: Bookmarks::default(),
            #[cfg(feature = "actors")]
            memberships: Mutex::default(),
            mode,
        };
        let store = Store {
            inner: Arc::new(inner),
        };
        store.load_bookmarks();
        Ok(store)
    }
}
