//! The queue of lines, and the thread that writes them.
//!
//! Logging never waits: a line that does not fit is dropped and counted. The same thread expires
//! level changes, and sleeps otherwise.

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
    /// Recompute when the next level change expires.
    CheckExpiry,
    /// Reply once all earlier lines have been written.
    Flush(Sender<()>),
}

pub(super) struct Writer {
    commands: Sender<Command>,
    shared: Arc<Shared>,
}

struct Shared {
    queue_bytes_max: usize,
    queued_bytes: AtomicUsize,
    written: AtomicU64,
    dropped: AtomicU64,
}

/// A callback on the writer thread that removes expired level changes, and returns the next expiry.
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
        thread.spawn(move || owned.write_all(&taken, &mut *to, &service, &expire))?;
        Ok(Self { commands, shared })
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
        // The send fails only if the thread has exited, in which case there is nothing to wake.
        let _ = self.commands.send(Command::CheckExpiry);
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

impl Shared {
    /// Runs the writer thread until the `Writer` is dropped and the queue is empty.
    fn write_all(
        &self,
        commands: &Receiver<Command>,
        to: &mut dyn Write,
        service: &Service,
        expire: &Expire,
    ) {
        let mut reported_drops = 0;
        let mut next_expiry = None;
        loop {
            let command = match next_expiry {
                None => commands.recv().map_err(|_| RecvTimeoutError::Disconnected),
                // `recv_deadline` returns a queued command even after the deadline, so it never
                // times out during a flood of lines.
                Some(at) if at <= Instant::now() => Err(RecvTimeoutError::Timeout),
                Some(at) => commands.recv_deadline(at),
            };

            match command {
                Ok(Command::Line(line)) => {
                    self.write(to, &line);
                    self.queued_bytes.fetch_sub(line.len(), Ordering::Relaxed);
                    reported_drops = self.tell_dropped(to, service, reported_drops);
                }
                // `expire` ends the level changes that are due, and returns when the next one is.
                Ok(Command::CheckExpiry) | Err(RecvTimeoutError::Timeout) => {
                    next_expiry = expire(Instant::now())
                }
                Ok(Command::Flush(done)) => {
                    // The caller may have timed out.
                    let _ = to
                        .flush()
                        .and_then(|()| done.send(()).map_err(std::io::Error::other));
                }
                Err(RecvTimeoutError::Disconnected) => return,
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
