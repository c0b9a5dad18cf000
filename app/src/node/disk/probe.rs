//! The thread that probes the disk and adjusts the reserve. It is the driver of [`Limits::plan`].

use std::io::{self, ErrorKind, Write};
use std::sync::Arc;
use std::sync::mpsc::RecvTimeoutError;
use std::time::Duration;

use tokio::sync::oneshot;
use treewarden_base::env::{self, thread};
use treewarden_base::sync::MutexExt;

use super::reserve::{Reserve, private_file};
use super::space::{Limits, Parts, Plan, Space};
use super::{Disk, Findings, measure};

const FILE: &str = "disk.probe";
const INTERVAL: Duration = Duration::from_secs(1);
/// How long a shutdown waits for a probe, which may hang.
const STOP_TIMEOUT: Duration = Duration::from_secs(1);

/// The running thread. It stops when this is dropped.
pub(super) struct Thread {
    stop: thread::Sender<()>,
    exited: oneshot::Receiver<()>,
}

impl Thread {
    pub(super) fn start(disk: Arc<Disk>) -> io::Result<Self> {
        let (stop, stopped) = thread::channel();
        let (running, exited) = oneshot::channel();
        let mut probe = Probe::new(disk);
        let work = move || {
            let _running = running;
            loop {
                probe.run();
                if stopped.recv_timeout(INTERVAL) != Err(RecvTimeoutError::Timeout) {
                    return;
                }
            }
        };
        thread::spawn("disk-probe", work)?;
        Ok(Self { stop, exited })
    }

    pub(super) async fn exited(&mut self) {
        let _ = (&mut self.exited).await;
    }

    pub(super) async fn stop(self) {
        drop(self.stop);
        let _ = tokio::time::timeout(STOP_TIMEOUT, self.exited).await;
    }
}

struct Probe {
    disk: Arc<Disk>,
    reserve: Reserve,
    is_released: bool,
    /// The size of the work part before its release. The disk may never have had space for more, so
    /// writes resume once this much fits again.
    last_work: u64,
    /// The size of the data, and the free space when it was measured.
    data: Option<(u64, u64)>,
    /// The last sizes that were requested for the reserve, and those that resulted.
    resized: Option<(Parts, Parts)>,
}

impl Probe {
    fn new(disk: Arc<Disk>) -> Self {
        let reserve = Reserve::in_dir(&disk.dir);
        let mut probe = Self {
            disk,
            reserve,
            is_released: false,
            last_work: u64::MAX,
            data: None,
            resized: None,
        };
        probe.set_released(probe.reserve.is_released());
        probe
    }

    fn set_released(&mut self, is_released: bool) {
        self.is_released = is_released;
        // In a cluster, the other replicas count too.
        if self.disk.is_only_copy {
            self.disk.gate.close_where(|_| is_released);
        }
    }

    fn run(&mut self) {
        self.disk.findings.locked().probing_since = Some(env::now());
        let mut found = Findings::default();
        let written = self.write();
        let space = measure(&self.disk.dir).ok();
        let is_full = written.as_ref().is_err_and(lacks_space);
        let adjusted = match space {
            // A quota can be exceeded while the file system has free space.
            Some(space) if is_full => self.adjust(Space { free: 0, ..space }),
            Some(space) => self.adjust(space),
            None => {
                self.set_released(is_full);
                Ok(is_full.then_some(0))
            }
        };
        match adjusted {
            Ok(needed) => found.needed = needed,
            Err(error) => found.error = Some(format!("failed to adjust the reserve: {error}")),
        }
        if let (Err(error), false) = (written, is_full) {
            found.error = Some(format!("failed to write and sync {FILE}: {error}"));
        }
        let held = self.reserve.held();
        found.space = measure(&self.disk.dir).ok();
        found.reserved = held.start + held.work;
        *self.disk.findings.locked() = found;
    }

    /// Writes and syncs a new block.
    fn write(&self) -> io::Result<()> {
        let mut file = private_file()
            .truncate(true)
            .open(self.disk.dir.join(FILE))?;
        file.write_all(&[1; 4096])?;
        file.sync_data()
    }

    /// Resizes or releases the reserve. If the disk is full, it returns the free space needed.
    ///
    /// The *reserve* is disk space that the process holds back. Its *work part* is released when
    /// the disk is full, so that compaction has space to copy live data.
    fn adjust(&mut self, space: Space) -> io::Result<Option<u64>> {
        let mut limits = Limits::of(space.total, self.disk.reserve_max);
        let held = self.reserve.held();

        // The disk may never have had space for a larger work part, so writes resume once the size
        // from before the release fits again.
        if self.is_released {
            limits.work_max = limits.work_max.min(self.last_work);
        } else {
            self.last_work = held.work;
        }

        // Measuring the data reads the directory, so the result is kept until the free space has
        // changed noticeably.
        self.data
            .take_if(|(_, free)| free.abs_diff(space.free) >= limits.floor);
        let measure = || {
            let data = self.reserve.data_in(&self.disk.dir, limits.work_max);
            (data, space.free)
        };
        let (data, _) = *self.data.get_or_insert_with(measure);

        match limits.plan(space.free, data, held, self.is_released) {
            Plan::Release { needed } => {
                self.set_released(true);
                self.resized = None;
                self.reserve.release_work().map(|()| Some(needed))
            }
            // The same request has already resulted in these sizes, even if they fall short of it.
            Plan::Keep(parts) if self.resized == Some((parts, held)) => Ok(None),
            Plan::Keep(parts) => {
                match self.reserve.resize(parts) {
                    Err(error) if !lacks_space(&error) => return Err(error),
                    // The disk is still full, whatever free space it reports. With none, the plan
                    // is to release the reserve again.
                    Err(_) if self.is_released => return self.adjust(Space { free: 0, ..space }),
                    // A failed allocation may have taken all remaining space.
                    Err(_) => self.reserve.resize(held)?,
                    Ok(()) => self.set_released(false),
                }
                self.resized = Some((parts, self.reserve.held()));
                Ok(None)
            }
        }
    }
}

pub(super) fn lacks_space(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded
    )
}
