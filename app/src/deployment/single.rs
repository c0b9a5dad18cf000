//! One process with one store for all ranges, in a directory or in PostgreSQL.
//!
//! A store that fails is opened again, and the process is unready in the meantime. A store that
//! another process has taken over is not, because the two would fence each other forever. If
//! that process is gone, this one exits, so that its service manager can start it again.

use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::backup::service::internal::OneStore;
use treewarden_persistence::backup::service::{
    RestoreSource, RestoreState, ServiceBackup, ServiceBackupError,
};
use treewarden_persistence::storage::{Files, StorageError, StorageErrorKind};
use treewarden_persistence::{AppendError, IndexCache, OpenError, Store, StoreOptions};
use treewarden_runtime::{Failure, HealthProblem, System};
use treewarden_supervisor::{Child, Shutdown, Supervisor, TaskContext};

use super::alone::Alone;
use super::database::Database;
use super::database_monitor::{self, DatabaseMonitor};
use super::read_lease::{ReadLease, TAKEOVER_WAIT};
use super::{Work, entity_types};
use crate::base::data_dir::{self, DataDir, Mode};
use crate::base::{AppConfig, AppError, Formats, Ranges, backups, range_count};
use crate::node::{StoreOf, disk};
use crate::protocol::KnownTypes;

/// The first pause before failed work restarts.
const BACKOFF_MIN: Duration = Duration::from_millis(100);
/// The longest pause before failed work restarts.
const BACKOFF_MAX: Duration = Duration::from_secs(10);
/// The longest pause during a storage outage, which bounds the delay after its end.
const OUTAGE_PAUSE: Duration = Duration::from_secs(1);
/// How often an unused store is checked for a failure.
const CHECK_EVERY: Duration = Duration::from_secs(1);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct Single {
    store: Arc<SingleStore>,
    database_monitor: Option<Arc<DatabaseMonitor>>,
    pub(crate) entity_types: Vec<Child>,
    pub(super) works: Vec<(String, Work)>,
}

struct SingleStore {
    dir: DataDir,
    database: Option<Database>,
    /// `None` in a directory, which refuses a second process.
    lease: Option<Arc<ReadLease>>,
    index_cache: IndexCache,
    formats: Formats,
    types: OnceLock<KnownTypes>,
    open: watch::Sender<Option<Store>>,
    failure_seen: Notify,
    name: String,
    restore: Option<RestoreSource>,
    is_restoring: AtomicBool,
    was_open: AtomicBool,
    /// Whether another process has opened the store. This outlasts restarts of the child.
    is_taken_over: AtomicBool,
    /// Why the store cannot be written.
    problem: Mutex<Option<String>>,
}

impl Single {
    /// Checks the data directory and the database, and adds the health checks. The store itself is
    /// opened later, by the child that runs `SingleStore::run`.
    pub(super) async fn open(system: &System, config: &mut AppConfig) -> Result<Self, AppError> {
        let mode = match config.settings.database_url {
            Some(_) => Mode::Postgres,
            None => Mode::Directory,
        };

        // A single process has neither a node name nor a cluster name.
        let dir = DataDir::check(config.dir(), &config.name, mode, None)?;
        let database = Database::of(config, None)?;
        if let Some(database) = &database {
            database.check(mode, &dir).await?;
        }

        let is_cluster = false;
        let database_monitor = database
            .as_ref()
            .map(|database| DatabaseMonitor::register(system, &config.name, database, is_cluster));
        let store = Arc::new(SingleStore {
            dir,
            database,
            lease: database_monitor.as_ref().map(|it| it.lease.clone()),
            index_cache: config.index_cache(),
            formats: config.formats.clone(),
            types: OnceLock::new(),
            open: watch::Sender::default(),
            failure_seen: Notify::new(),
            name: config.name.clone(),
            restore: backups::restore_source(config)?,
            is_restoring: AtomicBool::new(false),
            was_open: AtomicBool::new(false),
            is_taken_over: AtomicBool::new(false),
            problem: Mutex::default(),
        });
        store.add_health_check(system);

        Ok(Self {
            store,
            database_monitor,
            entity_types: Vec::new(),
            works: Vec::new(),
        })
    }

    pub(super) fn agreement(&self) -> Alone {
        let lease = self.store.lease.clone();
        Alone { lease }
    }

    pub(super) fn declared_types(&self) -> &OnceLock<KnownTypes> {
        &self.store.types
    }

    pub(super) fn store_of(&self) -> StoreOf {
        let store = self.store.clone();
        Arc::new(move |_, _| {
            let store = store.clone();
            Box::pin(async move {
                // A refusal can last until an operator acts, so commands must not queue for its end.
                match store
                    .database
                    .as_ref()
                    .and_then(|database| database.service.status().refusal)
                {
                    Some(refusal) => {
                        Err(StorageError::new(StorageErrorKind::Failed, refusal).into())
                    }
                    None => Ok(store.current().await),
                }
            })
        })
    }

    pub(super) fn source(&self) -> OneStore {
        let store = self.store.clone();
        OneStore {
            store: Box::new(move || store.open.borrow().clone()),
            stores: backups::STORES,
            ranges: range_count(),
            placement: backups::placement,
        }
    }

    pub(super) fn into_supervisor(self, id: &str) -> Supervisor {
        let store = self.store.clone();
        let opener = Child::task("store", move |cx| store.clone().run(cx));
        let works = self.works.into_iter().map(|(what, work)| {
            let store = self.store.clone();
            let work = Arc::new(work);
            let id = what.replace(['/', ' '], "-");
            Child::future(id, move || {
                store.clone().keep_working(what.clone(), work.clone())
            })
        });

        // The monitor stops after the entities, because their last replies need its lease.
        let monitor = self.database_monitor;
        let monitor = monitor.map(|monitor| monitor.child(database_monitor::CHECK_EVERY));
        Supervisor::rest_for_one(id)
            .intensity(5, Duration::from_secs(30))
            .child(opener.shutdown(Shutdown::Timeout(CLOSE_TIMEOUT)))
            .children(monitor)
            .children(self.entity_types)
            .children(works)
    }
}

/// Withdraws the store when its task exits or is killed.
struct Withdraw<'a>(&'a SingleStore);

impl Drop for Withdraw<'_> {
    fn drop(&mut self) {
        self.0.open.send_replace(None);
    }
}

impl SingleStore {
    /// Reports the process as not ready while the store is being restored or has failed.
    fn add_health_check(self: &Arc<Self>, system: &System) {
        let weak = Arc::downgrade(self);
        let component = format!("app/{}", self.name);
        system.health().add(move || {
            let store = weak.upgrade()?;
            if store.is_restoring.load(Ordering::Relaxed) {
                let reason = "the store is being restored from a backup";
                return Some(vec![HealthProblem::not_ready(&*component, reason)]);
            }

            let problem = store.problem.locked().clone();
            let problem = problem.map(|problem| {
                HealthProblem::not_ready(&*component, "the store has failed").with_detail(problem)
            });
            Some(problem.into_iter().collect())
        });
    }

    /// The failure is not marked as permanent, because a supervisor would then leave the app stopped
    /// in a running process. Instead, every restart fails, and the failure escalates.
    fn taken_over(&self) -> Failure {
        self.is_taken_over.store(true, Ordering::Relaxed);
        Failure::msg(
            "another process has opened this app's store; run one process, or set node_file on \
             all of them to form a cluster",
        )
    }

    /// Waits until the store is open and has not failed.
    async fn current(&self) -> Store {
        let mut open = self.open.subscribe();
        loop {
            match &*open.borrow_and_update() {
                Some(store) if store.has_failed() => self.failure_seen.notify_one(),
                Some(store) => return store.clone(),
                None => {}
            }
            open.changed().await.expect("`self` holds the sender");
        }
    }

    /// Opens the store. Only the first call may create it.
    async fn open(&self) -> Result<Store, Failure> {
        if self.was_open.load(Ordering::Relaxed) && !self.exists().await? {
            return Err(Failure::msg(
                "the app's store has disappeared; bring back its database or disk, or restore a \
                 backup",
            ));
        }
        let store = self.open_or_create().await?;
        self.was_open.store(true, Ordering::Relaxed);
        Ok(store)
    }

    async fn exists(&self) -> Result<bool, AppError> {
        match &self.database {
            Some(database) => Ok(database.store_names().await?.iter().any(String::is_empty)),
            None => self.dir.has_store().await,
        }
    }

    /// Opens the store in the directory or in PostgreSQL, and then records the deployment in the
    /// data directory, so that a later start with other settings is refused.
    async fn open_or_create(&self) -> Result<Store, Failure> {
        let options = StoreOptions::new().index_cache(self.index_cache.clone());
        let Some(database) = &self.database else {
            let files = Files::at(self.dir.path.join(data_dir::STORE));
            let store = options
                .open(files.file_length(disk::file_length(&self.dir.path)))
                .await?;
            self.dir.record().await?;
            return Ok(store);
        };

        let opened = match options.clone().open(database.single()).await {
            // An opening fails if the previous process migrates the store to the row format at that
            // moment. `Fenced` is not retried, because that would take the store from a process
            // that has opened it since.
            Err(OpenError::Storage(error)) if error.kind != StorageErrorKind::Fenced => {
                options.open(database.single()).await
            }
            opened => opened,
        };
        let store = match opened {
            Err(OpenError::Storage(error)) if error.kind == StorageErrorKind::Fenced => {
                // `taken_over` also makes every restart of this child fail.
                return Err(self.taken_over());
            }
            opened => opened?,
        };

        // The record only guards against a later start without the URL. The file system of a
        // process on PostgreSQL may be read-only.
        if let Err(error) = self.dir.record().await {
            tracing::debug!(target: "treewarden::app", %error, "failed to record the deployment");
        }
        Ok(store)
    }

    /// Returns the backup that the store must get before it serves, and marks the store. An
    /// unfinished restore continues without its setting.
    async fn pending_restore(
        &self,
        store: &Store,
    ) -> Result<Option<ServiceBackup>, ServiceBackupError> {
        let (source, is_finished) = match (&self.restore, RestoreState::of(store).await?) {
            (None, None) => return Ok(None),
            (Some(wish), None) => (wish.clone(), false),
            (None, Some(state)) => (state.source, state.is_finished),
            (Some(wish), Some(state)) => (wish.continuing(&state.source).await?, state.is_finished),
        };
        if is_finished {
            return Ok(None);
        }
        let backup = source.open(&self.name).await?;
        if !backup.stores().into_iter().eq([backups::STORES]) {
            let message = format!("failed to restore {source}: it is not the backup of an app");
            return Err(ServiceBackupError::OtherService(message));
        }
        let forgotten = entity_types::forget_if_unused(store).await;
        forgotten.map_err(|error| ServiceBackupError::Unavailable(format!("{error:#}")))?;
        backup.claim(store).await?;
        Ok(Some(backup))
    }

    /// Restores a backup if one is due. The child counts as started during that time, so that the
    /// process can respond to probes.
    async fn restore(&self, store: &Store, cx: &TaskContext) -> Result<(), ServiceBackupError> {
        let Some(backup) = self.pending_restore(store).await? else {
            return Ok(());
        };
        tracing::info!(target: "treewarden::app", "restoring {}", backup.source());
        self.is_restoring.store(true, Ordering::Relaxed);
        cx.ready();
        backup.restore_into(store, |_, _| true).await?;
        tracing::info!(target: "treewarden::app", "the restore has finished");
        Ok(())
    }

    /// Opens and, if requested, restores the store, and publishes it in `open`. Opens it again
    /// after each failure, until the child is stopped or another process takes the store over.
    async fn run(self: Arc<Self>, cx: TaskContext) -> Result<(), Failure> {
        // A restart of this child must not take the store back from the other process.
        if self.is_taken_over.load(Ordering::Relaxed) {
            return Err(self.taken_over());
        }

        // Opening creates a missing store, so its existence is checked first.
        let _withdraw = Withdraw(&self);
        let is_new = !self.exists().await?;
        let mut store = self.open().await?;

        // A process that this one has replaced may reply until its lease has ended.
        if self.database.is_some() {
            sleep(TAKEOVER_WAIT).await;
        }
        tokio::select! {
            () = cx.cancelled() => return Ok(store.close().await?),
            restored = self.restore(&store, &cx) => match restored {
                Ok(()) => {}
                // Only an outage is temporary, so a restart cannot help with any other error.
                Err(error @ ServiceBackupError::Unavailable(_)) => return Err(error.into()),
                Err(error) => return Err(Failure::permanent(error)),
            },
        }

        // A restored store starts at the initial format level, as a new one does.
        let is_new = is_new || self.is_restoring.load(Ordering::Relaxed);
        self.formats.read(&store, is_new).await?;
        let types = self.types.get();
        let types = types.expect("the app declares its types before it starts");
        if let Err(refusal) = entity_types::admit(types, &store).await {
            // The refusal matters more than a failure to close the store.
            drop(store.close().await);
            return Err(refusal);
        }
        self.is_restoring.store(false, Ordering::Relaxed);

        loop {
            store.register_metrics(cx.system(), "app");
            *self.problem.locked() = None;
            self.open.send_replace(Some(store.clone()));
            cx.ready();
            tokio::select! {
                () = cx.cancelled() => {
                    self.open.send_replace(None);
                    return Ok(store.close().await?);
                }
                () = self.until_failed(&store) => {}
                () = store.revoked() => {}
                () = self.until_successor_is_gone() => {
                    self.open.send_replace(None);
                    // The store is fenced, so closing it can fail.
                    drop(store.close().await);
                    return Err(self.taken_over());
                }
            }

            // The failed store is withdrawn first, so that callers wait for its successor.
            self.open.send_replace(None);
            let cause = match store.revocation().cloned() {
                Some(error) if error.kind == StorageErrorKind::Fenced => {
                    Some(AppendError::Fenced(error))
                }
                Some(error) => Some(AppendError::Failed(error)),
                // An empty commit returns the error with which the store has failed.
                None => store.transaction().commit().await.err(),
            };
            *self.problem.locked() = cause.as_ref().map(AppendError::to_string);
            // The store has logged its failure, which is also the result of closing it.
            drop(store.close().await);

            // Reopening a fenced store would take it back from the process that now owns it.
            if let Some(AppendError::Fenced(_)) = cause {
                return Err(self.taken_over());
            }
            let reopened = tokio::select! {
                () = cx.cancelled() => return Ok(()),
                store = self.reopen() => store?,
            };

            // This tells the remaining users of the failed store to move to the new one.
            std::mem::replace(&mut store, reopened).supersede();
        }
    }

    async fn until_successor_is_gone(&self) {
        match &self.lease {
            Some(lease) => lease.until_successor_is_gone().await,
            None => std::future::pending().await,
        }
    }

    async fn until_failed(&self, store: &Store) {
        while !store.has_failed() {
            let _ = timeout(CHECK_EVERY, self.failure_seen.notified()).await;
        }
    }

    /// Retries until the store is open, or another process has taken it over.
    async fn reopen(&self) -> Result<Store, Failure> {
        let mut failures = 0;
        loop {
            failures += 1;
            sleep(grown(BACKOFF_MIN, OUTAGE_PAUSE, 2.0, failures)).await;
            let opening = async {
                let store = self.open().await?;
                // The failed write may have been that of the level, or a database may have lost it.
                self.formats.read(&store, false).await?;
                Ok::<_, Failure>(store)
            };
            match opening.await {
                Ok(store) => {
                    tracing::info!(target: "treewarden::app", "opened the store again");
                    return Ok(store);
                }
                Err(error) if self.is_taken_over.load(Ordering::Relaxed) => return Err(error),
                Err(error) => {
                    let error = format!("{error:#}");
                    if self.problem.locked().replace(error.clone()).as_ref() != Some(&error) {
                        tracing::error!(
                            target: "treewarden::app",
                            error, "failed to open the store again; retrying"
                        );
                    }
                }
            }
        }
    }

    /// Runs background work on the current store. The work starts again on each newly opened store,
    /// and after a pause if it fails or panics. `what` names it in the log.
    async fn keep_working(self: Arc<Self>, what: String, work: Arc<Work>) {
        let mut failures = 0;
        loop {
            let store = self.current().await;
            let begun = Instant::now();
            let mut open = self.open.subscribe();
            let working = AssertUnwindSafe(async { work(Ranges::All, store).await });
            let error = tokio::select! {
                result = working.catch_unwind() => match result {
                    // The child must not exit, because its supervisor would restart it.
                    Ok(Ok(())) => return std::future::pending().await,
                    Ok(Err(error)) => error,
                    Err(_) => Failure::msg("the work panicked"),
                },
                _ = open.changed() => continue,
            };

            // Work that has run for a while starts again with the shortest pause.
            failures = if begun.elapsed() > BACKOFF_MAX {
                1
            } else {
                failures + 1
            };
            tracing::warn!(
                target: "treewarden::app",
                what, %error, "background work has failed; restarting it"
            );

            // A reopened store ends the pause early, because it may have removed the cause.
            let longest = if error.chain().any(Store::is_outage) {
                OUTAGE_PAUSE
            } else {
                BACKOFF_MAX
            };
            let pause = grown(BACKOFF_MIN, longest, 2.0, failures);
            let _ = timeout(pause, open.changed()).await;
        }
    }
}
