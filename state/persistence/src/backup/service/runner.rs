//! [`Backups`]: takes the backups of a running service, on a schedule and on request.
//!
//! The archive is the only record of the last backup. Every process reads it periodically, so the
//! schedule and the metrics survive restarts and need no agreement between nodes.

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::System;
use treewarden_supervisor::Child;

use super::archive::{Archive, now_ms};
use super::chain::ServiceBackupInfo;
use super::cut::Source;
use super::error::{Result, ServiceBackupError};
use super::monitor::{self, Runs};
use super::names::Id;
use super::retention::Retention;
use super::taking::{Progress, Taking};
use crate::common::polled::keep_polled;

const DAY: Duration = Duration::from_secs(24 * 3600);
/// The shortest time between two listings of the archive.
const POLL_MIN: Duration = Duration::from_millis(50);
/// The longest time between two listings of the archive.
const POLL_MAX: Duration = Duration::from_secs(30);
/// The longest time until a scheduled backup that has failed is retried.
const RETRY_AFTER: Duration = Duration::from_secs(300);
/// The longest time between two exchanges of the backups' ages.
const MEASURE_EVERY: Duration = Duration::from_secs(1800);

/// Where and when a service takes backups.
#[derive(Clone, Debug)]
#[must_use]
pub struct BackupConfig {
    pub(super) archive: Archive,
    every: Option<Duration>,
    keep: Duration,
}

impl BackupConfig {
    /// Writes backups to `dir`, only on request, and keeps them for seven days.
    ///
    /// The directory is created if its parent exists. In a cluster, it must be the same shared file
    /// system on all nodes. It can also be an [S3 URL](Archive).
    pub fn new(dir: impl Into<PathBuf>) -> Self {
        Self {
            archive: Archive::at(dir),
            every: None,
            keep: 7 * DAY,
        }
    }

    /// Takes a backup whenever the newest one is this old.
    pub fn every(mut self, interval: Duration) -> Self {
        self.every = Some(interval);
        self
    }

    /// Sets how long each backup is kept at least.
    ///
    /// A full backup is taken at least twice in this time. It is removed together with the
    /// incremental backups that build on it, after a later backup has finished. Only the time
    /// during which the service runs counts, so a wrong wall clock removes no backup.
    pub fn keep(mut self, retention: Duration) -> Self {
        self.keep = retention;
        self
    }

    /// Returns the age at which the newest backup is overdue.
    pub(super) fn age_max(&self) -> Duration {
        self.every.unwrap_or(DAY).saturating_mul(2)
    }
}

/// Takes the backups of a service. Clones share the same state.
///
/// It also registers the metrics, the audit entry, and the action that `treewarden backup` uses.
/// That action takes no path, so an operator can make the service write only to its configured
/// directory.
#[derive(Clone)]
pub struct Backups(pub(super) Arc<Inner>);

pub(super) struct Inner {
    pub(super) service: String,
    pub(super) config: Option<BackupConfig>,
    source: Box<dyn Source>,
    taking: tokio::sync::Mutex<()>,
    retention: Retention,
    pub(super) status: Mutex<Status>,
    pub(super) runs: Mutex<Runs>,
}

#[derive(Clone, Default)]
pub(super) struct Status {
    pub(super) newest: Option<Id>,
    pub(super) drilled: Option<SystemTime>,
    /// Why the archive cannot be listed.
    pub(super) unreadable: Option<String>,
    /// The error of this process's last backup, and the newest backup at that time.
    pub(super) failure: Option<(String, Option<Id>)>,
    /// Whether the backups in the archive were found to be of another service.
    pub(super) is_foreign: bool,
    pub(super) failures: u64,
    /// Why this process has failed to remove expired backups.
    pub(super) unpruned: Option<String>,
}

impl Backups {
    /// Without a configuration, it only reports that the service has no backups.
    #[doc(hidden)]
    pub fn new(
        system: &System,
        service: &str,
        config: Option<BackupConfig>,
        source: impl Source,
    ) -> Self {
        let backups = Self(Arc::new(Inner {
            service: service.to_owned(),
            config,
            source: Box::new(source),
            taking: tokio::sync::Mutex::default(),
            retention: Retention::default(),
            status: Mutex::default(),
            runs: Mutex::default(),
        }));
        monitor::register(system, &backups.0);
        backups
    }

    /// Returns the child that runs the schedule and keeps the metrics current. Start it on every
    /// node, after the stores.
    pub fn child(&self) -> Child {
        let inner = self.0.clone();
        Child::future("backups", move || inner.clone().schedule())
    }

    /// Takes a backup now, and then removes expired ones. It is incremental if possible.
    ///
    /// # Errors
    ///
    /// Fails if the directory cannot be written or belongs to another service, or if some range
    /// stays unavailable. Earlier backups are unchanged, and a retry is safe.
    ///
    /// # Cancel safety
    ///
    /// Dropping the future abandons the backup. A later backup removes its files.
    pub async fn take(&self) -> Result<ServiceBackupInfo> {
        self.take_in_turn(false).await
    }

    /// Like [`take`](Self::take), but the backup does not build on earlier ones.
    ///
    /// # Errors
    ///
    /// See [`take`](Self::take).
    pub async fn take_full(&self) -> Result<ServiceBackupInfo> {
        self.take_in_turn(true).await
    }

    /// A backup holds the lock that the scheduled ones need, and pauses the writes for a moment.
    async fn take_in_turn(&self, is_full: bool) -> Result<ServiceBackupInfo> {
        let inner = self.0.clone();
        keep_polled(async move { inner.take(is_full, &Progress::default()).await }).await
    }
}

impl Inner {
    pub(super) fn config(&self) -> Result<&BackupConfig> {
        self.config.as_ref().ok_or_else(|| {
            ServiceBackupError::unavailable(
                "this node has no directory for backups; set backup_dir, and restart it",
            )
        })
    }

    /// Takes a backup, removes the expired ones, and updates the status. Without `is_full`, the
    /// backup is incremental if possible.
    pub(super) async fn take(
        &self,
        is_full: bool,
        progress: &Progress,
    ) -> Result<ServiceBackupInfo> {
        let config = self.config()?;
        let service = &*self.service;
        let _one_at_a_time = self.taking.lock().await;
        let taking = Taking {
            archive: &config.archive,
            service,
            source: &*self.source,
            progress,
            // A *chain* is a full backup with the incremental ones that build on it. It expires
            // only as a whole, so a new one starts at least twice per retention period.
            chain_age_max: config.keep / 2,
        };
        let taken = taking.run(is_full).await;

        // Expired backups are removed only if there is a new one.
        if let Ok(backup) = &taken {
            tracing::info!(
                service,
                id = backup.id,
                bytes = backup.bytes,
                "took a backup"
            );
            self.prune(config).await;
        }

        // The refresh comes first, because a failure is recorded with the newest backup.
        self.refresh(config).await;
        self.record_outcome(&taken);
        taken
    }

    /// Updates the status after a backup. A failure that repeats is counted, but not logged again.
    fn record_outcome(&self, taken: &Result<ServiceBackupInfo>) {
        let service = &*self.service;
        let mut status = self.status.locked();
        let failure = taken
            .as_ref()
            .err()
            .map(|error| (error.to_string(), status.newest));
        if let Some((error, _)) = failure.as_ref().filter(|_| failure != status.failure) {
            tracing::error!(service, error, "failed to take a backup");
        }

        status.failures += u64::from(failure.is_some());
        status.failure = failure;
        status.is_foreign = match taken {
            Ok(_) => false,
            Err(error) => status.is_foreign || matches!(error, ServiceBackupError::OtherService(_)),
        };
    }

    async fn prune(&self, config: &BackupConfig) {
        let pruned = self.retention.prune(&config.archive, config.keep).await;
        let error = pruned.err().map(|error| error.to_string());
        if let Some(error) = &error {
            tracing::warn!(
                service = self.service,
                error,
                "failed to remove expired backups"
            );
        }
        self.status.locked().unpruned = error;
    }

    /// Keeps the ages current between backups, and retries a removal that has failed.
    async fn measure(&self, config: &BackupConfig, is_scheduler: bool) {
        let status = self.status.locked().clone();
        if status.unpruned.is_some() && status.failure.is_none() {
            return self.prune(config).await;
        }
        let saves = is_scheduler && !status.is_foreign;
        if status.unreadable.is_none()
            && let Err(error) = self.retention.measure(&config.archive, saves).await
        {
            tracing::warn!(service = self.service, %error, "failed to record the ages of the backups");
        }
    }

    async fn refresh(&self, config: &BackupConfig) {
        let manifests = config.archive.manifests().await;
        let drilled = config.archive.drilled_at().await;
        let mut status = self.status.locked();
        status.drilled = drilled;
        status.unreadable = manifests.as_ref().err().map(ToString::to_string);
        let Ok(manifests) = manifests else { return };
        status.newest = manifests.last().map(|name| name.id);
        status.is_foreign &= status.newest.is_some();
        // Another node has succeeded since.
        if !status.is_foreign
            && status
                .failure
                .as_ref()
                .is_some_and(|failure| failure.1 < status.newest)
        {
            status.failure = None;
        }
    }

    /// Polls the archive to keep the status current, and takes a backup when one is due. Every node
    /// runs this, but only the one that the source selects takes the backups.
    async fn schedule(self: Arc<Self>) {
        let Some(config) = &self.config else {
            // There is nothing to poll, but the child stays until its supervisor stops it.
            return std::future::pending().await;
        };
        let poll = config
            .every
            .map_or(POLL_MAX, |every| (every / 8).clamp(POLL_MIN, POLL_MAX));
        let started = Instant::now();
        let mut retry_at = started;
        let mut measure_at = started;

        loop {
            // No backup is scheduled while one is running in this process and holds the lock. The
            // refresh follows this check, so that it finds a backup that has just finished
            // elsewhere.
            let is_scheduler = self.source.is_scheduler() && self.taking.try_lock().is_ok();
            self.refresh(config).await;
            if Instant::now() >= measure_at {
                self.measure(config, is_scheduler).await;
                // The interval grows with the uptime, so a process that often restarts saves most
                // of its time.
                measure_at = Instant::now() + (started.elapsed() / 4).min(MEASURE_EVERY);
            }

            // A failed backup stays due, so without `retry_at` each poll would repeat it.
            let age = self.status.locked().age();
            let is_full = false;
            if let Some(every) = config.every
                && age.is_none_or(|age| age >= every)
                && is_scheduler
                && Instant::now() >= retry_at
                && self.take(is_full, &Progress::default()).await.is_err()
            {
                retry_at = Instant::now() + every.min(RETRY_AFTER);
            }

            sleep(poll).await;
        }
    }
}

impl Status {
    /// Returns the age of this service's newest backup. A time in the future counts like one in the
    /// past, so that a wrong clock does not stop the schedule.
    pub(super) fn age(&self) -> Option<Duration> {
        let newest = self.newest.filter(|_| !self.is_foreign)?;
        Some(Duration::from_millis(now_ms().abs_diff(newest.at_ms)))
    }
}

impl fmt::Debug for Backups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Backups")
            .field("service", &self.0.service)
            .field("config", &self.0.config)
            .finish_non_exhaustive()
    }
}
