//! Who writes: a thread, or in simulations a task. Whoever waits while the disk is busy shares the next sync.

use std::future::Future;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{io, thread};

use tokio::sync::oneshot;
use treewarden_persistence::storage::{StorageError, StorageErrorKind};

use super::{Change, Journal};
use crate::raft::{self, LogChange, LogWriter};

/// How long a full disk is left alone before the next attempt.
const FULL_PAUSE: Duration = Duration::from_millis(500);
/// After this time without work, the last frame is proven.
const IDLE: Duration = Duration::from_millis(500);

/// Hears whether the change is durable. It is called by whoever writes, in the order of the jobs.
type Done = Box<dyn FnOnce(Result<(), StorageError>) + Send>;

enum Job {
    Write(Change, Done),
    /// Ends the writer, and tells when the files are free.
    Close(oneshot::Sender<()>),
}

/// How the disk is doing.
#[derive(Debug, Default)]
pub(crate) struct DiskState {
    /// Odd while something is being written.
    turns: AtomicU64,
    is_full: AtomicBool,
    failed: OnceLock<StorageError>,
}

impl DiskState {
    /// Another number each time that a write begins or ends; odd while one is under way.
    pub(crate) fn turns(&self) -> u64 {
        self.turns.load(Ordering::Relaxed)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    /// Why nothing more is written.
    pub(crate) fn failed(&self) -> Option<&StorageError> {
        self.failed.get()
    }
}

/// Takes jobs. The writer ends when it is closed, or all copies are gone.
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

    /// Ends the writer after all that was given to it. The files can be opened again then.
    pub(crate) async fn close(&self) {
        let (closed, ended) = oneshot::channel();
        (self.send)(Job::Close(closed));
        // It had ended already.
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

/// Writes groups of jobs.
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
            // Whoever asked may have gone.
            let _ = closed.send(());
        }
    }

    /// Writes what was taken, and returns whether that is done; not if the disk is full.
    fn write(&mut self) -> bool {
        if self.changes.is_empty() {
            return true;
        }
        if let Some(error) = self.state.failed.get() {
            self.changes.clear();
            for done in self.waiting.drain(..) {
                done(Err(error.clone()));
            }
            return true;
        }
        self.state.turns.fetch_or(1, Ordering::Relaxed);
        let written = self.journal.write(std::mem::take(&mut self.changes));
        let result = match written {
            Ok(()) => Ok(()),
            Err((error, changes)) if error.kind == StorageErrorKind::Full => {
                if !self.state.is_full.swap(true, Ordering::Relaxed) {
                    tracing::warn!(%error, "the disk of this voter is full; it goes on when there is room");
                }
                self.changes = changes;
                return false;
            }
            Err((error, _)) => {
                tracing::error!(%error, "this voter can't write, and ends");
                Err(self.state.failed.get_or_init(|| error).clone())
            }
        };
        self.state.is_full.store(false, Ordering::Relaxed);
        self.state.turns.fetch_add(1, Ordering::Relaxed);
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
            tracing::error!(%error, "this voter can't write, and ends");
            let _ = self.state.failed.set(error);
        }
    }
}

/// Writes in a thread of its own.
pub(crate) fn run_in_thread(journal: Journal) -> io::Result<Disk> {
    let (send, jobs) = channel();
    let writer = Writer::new(journal);
    let state = writer.state.clone();
    thread::Builder::new()
        .name("consensus-log".into())
        .spawn(move || work(writer, &jobs))?;
    Ok(Disk {
        // The thread ends only when this is gone.
        send: Arc::new(move |job| drop(send.send(job))),
        state,
    })
}

fn work(mut writer: Writer, jobs: &Receiver<Job>) {
    let mut is_proven = true;
    while writer.closed.is_none() {
        let next = match is_proven {
            true => jobs.recv().map_err(|_| RecvTimeoutError::Disconnected),
            false => jobs.recv_timeout(IDLE),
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

/// Writes in a task, which blocks its thread meanwhile. `pause` is what a write takes beyond that.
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
            let latency = latency();
            if latency > Duration::ZERO {
                pause(latency).await;
            }
            while let Ok(job) = jobs.try_recv() {
                writer.take(job);
            }
            while !writer.write() && writer.closed.is_none() {
                pause(FULL_PAUSE).await;
                while let Ok(job) = jobs.try_recv() {
                    writer.take(job);
                }
            }
        }
        writer.end();
    };
    (disk, task)
}
