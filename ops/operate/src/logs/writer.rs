//! The queue of lines, and the thread that writes them.
//!
//! Logging never waits: a line that does not fit is dropped and counted. Another thread expires
//! level changes, because a write can block for any time.

use std::{
    io::Write,
    sync::{
        Arc,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    thread,
    time::{Duration, Instant, SystemTime},
};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded, unbounded};
use tracing::Level;

use super::line::{Entry, Service};
use crate::traces::Attributes;

/// Line counters of a logger.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogCounts {
    /// Lines that were written.
    pub written: u64,
    /// Lines that did not fit in the queue or could not be written.
    pub dropped: u64,
}

enum Command {
    Line(Vec<u8>),
    /// Reply once all earlier lines have been written.
    Flush(Sender<()>),
}

pub(super) struct Writer {
    commands: Sender<Command>,
    /// Makes the thread of the level changes recompute when the next one expires.
    level_changes: Sender<()>,
    shared: Arc<Shared>,
}

struct Shared {
    queue_bytes_max: usize,
    queued_bytes: AtomicUsize,
    written: AtomicU64,
    dropped: AtomicU64,
}

/// A callback that removes expired level changes, and returns the next expiry.
pub(super) type Expire = Box<dyn Fn(Instant) -> Option<Instant> + Send>;

impl Writer {
    pub(super) fn start(
        mut to: Box<dyn Write + Send>,
        queue_bytes_max: usize,
        service: Service,
        expire: Expire,
    ) -> std::io::Result<Self> {
        let (commands, taken) = unbounded();
        let shared = Arc::new(Shared {
            queue_bytes_max,
            queued_bytes: AtomicUsize::new(0),
            written: AtomicU64::new(0),
            dropped: AtomicU64::new(0),
        });
        let thread = thread::Builder::new().name("treewarden-logs".to_owned());
        let owned = shared.clone();
        thread.spawn(move || owned.write_all(&taken, &mut *to, &service))?;

        let (level_changes, changed) = bounded(1);
        let thread = thread::Builder::new().name("treewarden-levels".to_owned());
        thread.spawn(move || expire_levels(&changed, &expire))?;
        Ok(Self {
            commands,
            level_changes,
            shared,
        })
    }

    pub(super) fn write(&self, line: Vec<u8>) {
        let shared = &self.shared;
        let bytes = line.len();
        let before = shared.queued_bytes.fetch_add(bytes, Ordering::Relaxed);
        if before + bytes > shared.queue_bytes_max
            || self.commands.send(Command::Line(line)).is_err()
        {
            shared.queued_bytes.fetch_sub(bytes, Ordering::Relaxed);
            shared.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }

    pub(super) fn look(&self) {
        // If the channel is full, the thread has already been woken.
        let _ = self.level_changes.try_send(());
    }

    pub(super) fn flush(&self, at_most: Duration) -> bool {
        let (done, is_done) = bounded(1);
        self.commands.send(Command::Flush(done)).is_ok() && is_done.recv_timeout(at_most).is_ok()
    }

    pub(super) fn counts(&self) -> LogCounts {
        LogCounts {
            written: self.shared.written.load(Ordering::Relaxed),
            dropped: self.shared.dropped.load(Ordering::Relaxed),
        }
    }
}

/// Ends each level change when it is due, until the `Writer` is dropped.
fn expire_levels(changed: &Receiver<()>, expire: &Expire) {
    loop {
        let woken = match expire(Instant::now()) {
            Some(next_expiry) => changed.recv_deadline(next_expiry),
            None => changed.recv().map_err(RecvTimeoutError::from),
        };
        if woken == Err(RecvTimeoutError::Disconnected) {
            return;
        }
    }
}

impl Shared {
    /// Runs the writer thread until the `Writer` is dropped and the queue is empty.
    fn write_all(&self, commands: &Receiver<Command>, to: &mut dyn Write, service: &Service) {
        let mut reported_drops = 0;
        for command in commands {
            match command {
                Command::Line(line) => {
                    self.write(to, &line);
                    self.queued_bytes.fetch_sub(line.len(), Ordering::Relaxed);
                    reported_drops = self.tell_dropped(to, service, reported_drops);
                }
                Command::Flush(done) => {
                    // The caller may have timed out.
                    let _ = to
                        .flush()
                        .and_then(|()| done.send(()).map_err(std::io::Error::other));
                }
            }
        }
    }

    fn write(&self, to: &mut dyn Write, line: &[u8]) {
        let counter = match to.write_all(line).and_then(|()| to.flush()) {
            Ok(()) => &self.written,
            Err(_) => &self.dropped,
        };
        counter.fetch_add(1, Ordering::Relaxed);
    }

    /// Logs the number of dropped lines, once for each gap.
    fn tell_dropped(&self, to: &mut dyn Write, service: &Service, told: u64) -> u64 {
        let dropped = self.dropped.load(Ordering::Relaxed);
        if dropped == told {
            return told;
        }
        let line = service.line(&Entry {
            at: SystemTime::now(),
            level: Level::WARN,
            target: module_path!(),
            trace: None,
            fields: Attributes::default(),
            message: format!(
                "{} lines of the log are missing here: they were produced faster than they could be written",
                dropped - told
            ),
        });
        match to.write_all(&line) {
            Ok(()) => dropped,
            Err(_) => told,
        }
    }
}
