//! Watches the disk of the data directory, and keeps a reserve of space on it.
//!
//! A dedicated thread probes the disk, because any call to it can hang. When the disk is full, the
//! thread releases the reserve. Commands that add data are then rejected, so that the space remains
//! for deletions and compaction. In a cluster, the node also tells its peers, which take over its
//! work.

mod probe;
mod report;
mod reserve;
mod space;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::env::fs;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, TaskContext};

use self::reserve::Reserve;
use self::space::{Limits, Space};
use super::Shared;
use crate::base::{AppConfig, Range};
use crate::protocol::Refusal;

/// A disk hangs if one probe takes this long.
const HANGS_AFTER: Duration = Duration::from_secs(4);

/// Rejects new data for the ranges that have no space.
#[derive(Default)]
pub(crate) struct WriteGate {
    /// Whether `closed` has any range. Commands take no lock otherwise.
    is_any_closed: AtomicBool,
    closed: Mutex<BTreeSet<Range>>,
}

impl WriteGate {
    /// Fails if the entity with this key must not add data.
    pub(crate) fn check(&self, key: &String) -> Result<(), Refusal> {
        if self.is_any_closed() && self.closed.locked().contains(&Range::of(key)) {
            let cause = "the disk is full, so only reads and deletions are accepted";
            return Err(Refusal::overload(cause.into()));
        }
        Ok(())
    }

    /// Returns whether any range has only the space of the released reserve.
    pub(crate) fn is_any_closed(&self) -> bool {
        self.is_any_closed.load(Ordering::Relaxed)
    }

    pub(crate) fn close_where(&self, is_full: impl FnMut(&Range) -> bool) {
        let closed: BTreeSet<Range> = Range::all().filter(is_full).collect();
        self.is_any_closed
            .store(!closed.is_empty(), Ordering::Relaxed);
        *self.closed.locked() = closed;
    }
}

/// What is wrong with the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    Full,
    Hanging,
    Failing,
}

/// What the probes have found.
#[derive(Clone, Default)]
struct Findings {
    space: Option<Space>,
    /// The bytes that the reserve occupies.
    reserved: u64,
    /// Set while the disk is full, to the free bytes with which it no longer is.
    needed: Option<u64>,
    /// The error of the last probe, unless it only lacked space.
    error: Option<String>,
    /// The start of the probe in progress.
    probing_since: Option<Instant>,
}

impl Findings {
    fn fault(&self, now: Instant) -> Option<Fault> {
        if self
            .probing_since
            .is_some_and(|since| now - since >= HANGS_AFTER)
        {
            Some(Fault::Hanging)
        } else if self.error.is_some() {
            Some(Fault::Failing)
        } else {
            self.needed.map(|_| Fault::Full)
        }
    }
}

/// The disk of this process.
pub(crate) struct Disk {
    app: String,
    dir: PathBuf,
    reserve_max: u64,
    /// Whether no other process has the data, or can take over the work.
    is_only_copy: bool,
    pub(crate) gate: Arc<WriteGate>,
    findings: Mutex<Findings>,
}

/// Releases the reserve if the disk is too full to open the stores.
pub(crate) fn free_space_to_start(config: &AppConfig) {
    let dir = config.dir();
    // The component that opens the directory reports why it cannot be used.
    if let Ok(space) = measure(&dir)
        && space.free < Limits::of(space.total, u64::MAX).start
        && let Err(error) = Reserve::in_dir(&dir).release_all()
    {
        tracing::warn!(
            target: "treewarden::app",
            dir = %dir.display(), %error, "failed to release the disk reserve"
        );
    }
}

/// Returns a length for the log files in `dir` with which compaction fits into the reserve.
pub(crate) fn file_length(dir: &Path) -> u64 {
    let mut existing = dir.ancestors().chain([Path::new(".")]);
    let space = existing.find_map(|dir| measure(dir).ok());
    space::file_length(space.map_or(u64::MAX, |space| space.total))
}

fn measure(dir: &Path) -> std::io::Result<Space> {
    if let Some(disk) = fs::simulated(dir) {
        return disk.space().map(|(total, free)| Space { total, free });
    }
    let stats = fs4::statvfs(dir)?;
    match (stats.total_space(), stats.available_space()) {
        // Some virtual file systems have no size.
        (0, _) => Err(std::io::ErrorKind::Unsupported.into()),
        (total, free) => Ok(Space { total, free }),
    }
}

impl Disk {
    /// Creates the monitor of an app's disk, and adds its health check and metrics.
    pub(crate) fn register(shared: &Shared, config: &AppConfig, is_only_copy: bool) -> Arc<Self> {
        let disk = Arc::new(Self {
            app: config.name.clone(),
            dir: config.dir(),
            reserve_max: config.settings.disk_reserve_mib.saturating_mul(space::MIB),
            is_only_copy,
            gate: shared.write_gate.clone(),
            findings: Mutex::default(),
        });
        report::register(&shared.system, &disk);
        disk
    }

    pub(crate) fn fault(&self, now: Instant) -> Option<Fault> {
        self.findings.locked().fault(now)
    }

    /// Returns the child that watches the disk. It also runs `share`, which informs other nodes.
    pub(crate) fn child<F>(
        self: Arc<Self>,
        share: impl Fn(Arc<Self>) -> F + Send + Sync + 'static,
    ) -> Child
    where
        F: Future<Output = Infallible> + Send + 'static,
    {
        Child::task("$disk", move |cx| self.clone().run(cx, share(self.clone())))
    }

    async fn run(
        self: Arc<Self>,
        cx: TaskContext,
        sharing: impl Future<Output = Infallible>,
    ) -> Result<(), Failure> {
        let mut thread = probe::Thread::start(self.clone())?;
        cx.ready();
        tokio::select! {
            () = cx.cancelled() => {}
            () = thread.exited() => return Err(Failure::msg("the disk probe has panicked")),
            never = report::log_changes(cx.system(), &self) => match never {},
            never = sharing => match never {},
        }
        thread.stop().await;
        Ok(())
    }
}
