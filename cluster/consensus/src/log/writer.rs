//! The thread, or in simulations the task, that writes the log. Changes that arrive during a sync
//! share the next one.

use std::future::Future;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::RecvTimeoutError;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::sync::oneshot;
use treewarden_base::env::thread::{self, Receiver, channel};
use treewarden_persistence::storage::{StorageError, StorageErrorKind};

use super::{Change, Journal};
use crate::raft::{self, LogChange, LogWriter};

/// The pause before a write to a full disk is retried.
const FULL_PAUSE: Duration = Duration::from_millis(500);
/// The idle time after which the last frame is [proven](Journal::prove).
const IDLE: Duration = Duration::from_millis(500);

/// Receives the result of a change. The writer calls these in the order of the jobs.
type Done = Box<dyn FnOnce(Result<(), StorageError>) + Send>;

enum Job {
    Write(Change, Done),
    /// Stops the writer, and replies when the files are released.
    Close(oneshot::Sender<()>),
}

/// The state of the disk, readable from any thread.
#[derive(Debug, Default)]
pub(crate) struct DiskState {
    is_full: AtomicBool,
    failed: OnceLock<StorageError>,
}

impl DiskState {
    pub(crate) fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    /// Returns the error that has stopped the writer.
    pub(crate) fn failed(&self) -> Option<&StorageError> {
        self.failed.get()
    }
}

/// A handle to the writer, which stops when it is closed or the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Disk {
    send: Arc<dyn Fn(Job) + Send + Sync>,
    state: Arc<DiskState>,
}

impl Disk {
    pub(crate) fn write(&self, change: Change, done: Done) {
        (self.send)(Job::Write(change, done));
    }

    /// Writes a change and waits until it is durable.
    pub(crate) async fn write_durably(&self, change: Change) -> io::Result<()> {
        let (done, written) = oneshot::channel();
        self.write(change, Box::new(move |result| drop(done.send(result))));
        match written.await {
            Ok(result) => result.map_err(io::Error::other),
            Err(_) => Err(io::Error::other("the Raft log was closed")),
        }
    }

    /// Stops the writer after its pending jobs. The files can be opened again afterwards.
    pub(crate) async fn close(&self) {
        let (closed, ended) = oneshot::channel();
        (self.send)(Job::Close(closed));
        // An error means that the writer had already stopped.
        let _ = ended.await;
    }

    pub(crate) fn state(&self) -> &Arc<DiskState> {
        &self.state
    }

    /// Returns a handle that first writes the changes that `before` returns for each change.
    #[cfg(test)]
    pub(crate) fn preceded_by(
        self,
        before: impl Fn(&Change) -> Vec<Change> + Send + Sync + 'static,
    ) -> Self {
        let state = self.state.clone();
        let send = Arc::new(move |job| {
            if let Job::Write(change, _) = &job {
                for first in before(change) {
                    self.write(first, Box::new(|_| ()));
                }
            }
            (self.send)(job);
        });
        Self { send, state }
    }
}

impl LogWriter for Disk {
    fn write(&self, change: LogChange, done: raft::Done) {
        let change = match change {
            LogChange::Vote(vote) => Change::Vote(vote),
            LogChange::Append(entries) => {
                Change::Append(entries.into_iter().map(raft::Entry::downcast).collect())
            }
            LogChange::Truncate(last) => Change::Truncate(last),
            LogChange::Purge(upto) => Change::Purge(upto),
        };
        let done = move |result: Result<(), StorageError>| done(result.map_err(io::Error::other));
        Disk::write(self, change, Box::new(done));
    }
}

/// Writes jobs in batches.
struct Writer {
    journal: Journal,
    state: Arc<DiskState>,
    changes: Vec<Change>,
    waiting: Vec<Done>,
    closed: Option<oneshot::Sender<()>>,
}

impl Writer {
    fn new(journal: Journal) -> Self {
        Self {
            journal,
            state: Arc::default(),
            changes: Vec::new(),
            waiting: Vec::new(),
            closed: None,
        }
    }

    fn take(&mut self, job: Job) {
        match job {
            Job::Write(change, done) => {
                self.changes.push(change);
                self.waiting.push(done);
            }
            Job::Close(closed) => self.closed = Some(closed),
        }
    }

    fn end(mut self) {
        self.prove();
        let closed = self.closed.take();
        drop(self);
        if let Some(closed) = closed {
            // The caller may have been cancelled.
            let _ = closed.send(());
        }
    }

    /// Writes the pending changes. Returns `false` if the disk is full and they must be retried.
    ///
    /// `true` does not imply success: it means that each callback has received its result.
    fn write(&mut self) -> bool {
        if self.changes.is_empty() {
            return true;
        }

        // The journal must not be written again after an error other than a full disk.
        if let Some(error) = self.state.failed.get() {
            self.changes.clear();
            for done in self.waiting.drain(..) {
                done(Err(error.clone()));
            }
            return true;
        }

        let written = self.journal.write(std::mem::take(&mut self.changes));
        let result = match written {
            Ok(()) => Ok(()),
            Err((error, changes)) if error.kind == StorageErrorKind::Full => {
                // Only the first of the repeated attempts logs a warning.
                if !self.state.is_full.swap(true, Ordering::Relaxed) {
                    tracing::warn!(%error, "the disk of this voter is full; it waits for free space");
                }
                self.changes = changes;
                return false;
            }
            Err((error, _)) => {
                tracing::error!(%error, "failed to write the Raft log; this voter stops");
                Err(self.state.failed.get_or_init(|| error).clone())
            }
        };

        self.state.is_full.store(false, Ordering::Relaxed);
        for done in self.waiting.drain(..) {
            done(result.clone());
        }
        true
    }

    fn prove(&mut self) {
        if self.state.failed.get().is_none()
            && let Err(error) = self.journal.prove()
            && error.kind != StorageErrorKind::Full
        {
            tracing::error!(%error, "failed to write the Raft log; this voter stops");
            let _ = self.state.failed.set(error);
        }
    }
}

/// Starts a dedicated thread that writes the log.
pub(crate) fn run_in_thread(journal: Journal) -> io::Result<Disk> {
    let (send, jobs) = channel();
    let writer = Writer::new(journal);
    let state = writer.state.clone();
    thread::spawn("consensus-log", move || work(writer, &jobs))?;
    Ok(Disk {
        // Sending fails only after the writer was closed.
        send: Arc::new(move |job| drop(send.send(job))),
        state,
    })
}

fn work(mut writer: Writer, jobs: &Receiver<Job>) {
    let mut is_proven = true;
    while writer.closed.is_none() {
        let next = if is_proven {
            jobs.recv().map_err(|_| RecvTimeoutError::Disconnected)
        } else {
            jobs.recv_timeout(IDLE)
        };
        match next {
            Ok(job) => writer.take(job),
            Err(RecvTimeoutError::Timeout) => {
                writer.prove();
                is_proven = true;
                continue;
            }
            Err(RecvTimeoutError::Disconnected) => break,
        }
        jobs.try_iter().for_each(|job| writer.take(job));
        while !writer.write() && writer.closed.is_none() {
            thread::sleep(FULL_PAUSE);
            jobs.try_iter().for_each(|job| writer.take(job));
        }
        is_proven = false;
    }
    writer.end();
}

/// Returns a task that writes the log and blocks its thread while it does. `pause` is the runtime's
/// sleep function, and `latency` simulates a slow disk.
///
/// Unlike the thread, the task has no idle timer, so it [proves](Journal::prove) the last frame
/// only when it stops.
pub(crate) fn run_in_task<P>(
    journal: Journal,
    pause: impl Fn(Duration) -> P + Send + 'static,
    latency: impl Fn() -> Duration + Send + 'static,
) -> (Disk, impl Future<Output = ()> + Send)
where
    P: Future<Output = ()> + Send,
{
    let (send, mut jobs) = tokio::sync::mpsc::unbounded_channel();
    let mut writer = Writer::new(journal);
    let disk = Disk {
        send: Arc::new(move |job| drop(send.send(job))),
        state: writer.state.clone(),
    };

    let task = async move {
        while writer.closed.is_none() {
            let Some(job) = jobs.recv().await else {
                break;
            };
            writer.take(job);

            // Jobs that arrive during the pause share this write, as they would behind a slow sync.
            let latency = latency();
            if latency > Duration::ZERO {
                pause(latency).await;
            }
            while let Ok(job) = jobs.try_recv() {
                writer.take(job);
            }

            // A full disk is retried indefinitely. Jobs are received in between, because a request
            // to close must end the retries.
            while !writer.write() && writer.closed.is_none() {
                pause(FULL_PAUSE).await;
                while let Ok(job) = jobs.try_recv() {
                    writer.take(job);
                }
            }
        }
        writer.end();

        // Unlike dropping the receiver, this also waits for a job that is being sent, and drops it.
        jobs.close();
        while jobs.recv().await.is_some() {}
    };
    (disk, task)
}
