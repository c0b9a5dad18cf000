//! Watches the disk of the data directory, and keeps a reserve of space on it.
//!
//! A dedicated thread probes the disk, because any call to it can hang. When the disk is full, the
//! thread releases the reserve. Commands that add data are then rejected, so that the space remains
//! for deletions and compaction. In a cluster, the node also tells its peers, which take over its
//! work.

#[cfg(feature = "cluster")]
mod cluster;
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
use super::builder::App;
use super::config::AppConfig;
use super::entity::Refusal;
use super::ranges::Range;

/// A disk hangs if one probe takes this long.
const HANGS_AFTER: Duration = Duration::from_secs(4);

/// Rejects new data for the ranges that have no space.
#[derive(Default)]
pub(super) struct WriteGate {
    /// Whether `closed` has any range. Commands take no lock otherwise.
    is_any_closed: AtomicBool,
    closed: Mutex<BTreeSet<Range>>,
}

impl WriteGate {
    /// Fails if the entity with this key must not add data.
    pub(super) fn check(&self, key: &String) -> Result<(), Refusal> {
        if self.is_any_closed() && self.closed.locked().contains(&Range::of(key)) {
            let cause = "the disk is full, so only reads and deletions are accepted";
            return Err(Refusal::overload(cause.into()));
        }
        Ok(())
    }

    /// Returns whether any range has only the space of the released reserve.
    pub(super) fn is_any_closed(&self) -> bool {
        self.is_any_closed.load(Ordering::Relaxed)
    }

    fn close_where(&self, is_full: impl FnMut(&Range) -> bool) {
        let closed: BTreeSet<Range> = Range::all().filter(is_full).collect();
        self.is_any_closed
            .store(!closed.is_empty(), Ordering::Relaxed);
        *self.closed.locked() = closed;
    }
}

/// What is wrong with the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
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
struct Disk {
    app: String,
    dir: PathBuf,
    reserve_max: u64,
    is_in_cluster: bool,
    gate: Arc<WriteGate>,
    findings: Mutex<Findings>,
}

/// Releases the reserve if the disk is too full to open the stores.
pub(super) fn make_room_to_start(config: &AppConfig) {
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
pub(super) fn file_length(dir: &Path) -> u64 {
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

/// Adds the child that watches the disk. A single process on PostgreSQL does not use its disk.
pub(super) fn install(app: &mut App) {
    let is_in_cluster = app.deployment.is_cluster();
    if !is_in_cluster && app.config.settings.database_url.is_some() {
        return;
    }
    let disk = Arc::new(Disk {
        app: app.config.name.clone(),
        dir: app.config.dir(),
        reserve_max: app
            .config
            .settings
            .disk_reserve_mib
            .saturating_mul(space::MIB),
        is_in_cluster,
        gate: app.shared.write_gate.clone(),
        findings: Mutex::default(),
    });
    report::register(&app.shared.system, &disk);
    #[cfg(feature = "cluster")]
    let peers = app.deployment.cluster().map(cluster::Peers::of);
    let child = Child::task("$disk", move |cx| {
        #[cfg(feature = "cluster")]
        let sharing = cluster::share(peers.clone(), disk.clone());
        #[cfg(not(feature = "cluster"))]
        let sharing = std::future::pending();
        run(cx, disk.clone(), sharing)
    });
    app.children.insert(0, child);
}

async fn run(
    cx: TaskContext,
    disk: Arc<Disk>,
    sharing: impl Future<Output = Infallible>,
) -> Result<(), Failure> {
    let mut thread = probe::Thread::start(disk.clone())?;
    cx.ready();
    tokio::select! {
        () = cx.cancelled() => {}
        () = thread.exited() => return Err(Failure::msg("the disk probe has panicked")),
        never = report::log_changes(cx.system(), &disk) => match never {},
        never = sharing => match never {},
    }
    thread.stop().await;
    Ok(())
}
