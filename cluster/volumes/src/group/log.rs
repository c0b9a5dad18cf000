//! Writes the Raft log of a replica to a journal.
//!
//! All replicas of a node use journals of one store, so their writes share syncs.

use std::collections::VecDeque;
use std::io;
use std::mem::take;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Duration;

use openraft::AsyncRuntime;
use tokio::sync::{mpsc, oneshot};
use treewarden_base::sync::MutexExt;
use treewarden_consensus::raft::{self, LogChange, LogWriter, Position, REQUEST_BYTES, Vote};
use treewarden_persistence::{AppendError, Expected, Journal, NewEvent};

use super::record::{Checkpoint, Entry, Record, Replayed, checkpoint_events, cut_event};
use crate::files::checksums::{CutNote, FileChecksums};

/// The pause before a write to a full disk is retried.
const FULL_PAUSE: Duration = Duration::from_millis(500);
/// The approximate size limit of one append to the journal.
const BATCH_BYTES: usize = 4 << 20;

/// Receives the result of an event. The writer calls these in the order of the events.
type Done = Box<dyn FnOnce(Result<(), AppendError>) + Send>;

/// A job for the writer task.
enum Job {
    Write(Vec<u8>, Done),
    /// Waits for the preceding events without writing one.
    Flush(Done),
    /// Deletes the events up to and including this one.
    Forget(u64),
}

/// A handle to the writer. Clones share the log.
#[derive(Clone)]
pub(crate) struct Log {
    inner: Arc<Mutex<Inner>>,
    failed: Arc<OnceLock<AppendError>>,
}

struct Inner {
    vote: Option<Vote>,
    purged: Option<Position>,
    /// The index of each entry that has not been purged, and the event that holds it.
    events: VecDeque<(u64, u64)>,
    /// The number of the last event that was queued.
    last_event: u64,
    checkpoint_event: u64,
    jobs: mpsc::UnboundedSender<Job>,
}

impl Log {
    /// Starts the writer of a journal whose content is `found`.
    pub(crate) fn start<R: AsyncRuntime>(journal: Journal, found: &Replayed) -> Self {
        let (jobs, queue) = mpsc::unbounded_channel();
        let entries = found.entries.iter();
        let inner = Inner {
            vote: found.vote,
            purged: found.purged,
            events: entries
                .map(|(event, entry)| (entry.at.index, *event))
                .collect(),
            last_event: journal.last_sequence(),
            checkpoint_event: found.checkpoint_event,
            jobs,
        };
        let failed: Arc<OnceLock<AppendError>> = Arc::default();
        drop(R::spawn(write::<R>(journal, queue, failed.clone())));
        Self {
            inner: Arc::new(Mutex::new(inner)),
            failed,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.locked()
    }

    #[cfg(test)]
    pub(crate) fn last_event(&self) -> u64 {
        self.lock().last_event
    }

    /// Returns the error that has stopped the writer.
    pub(crate) fn failed(&self) -> Option<&AppendError> {
        self.failed.get()
    }

    /// Waits until all queued events are durable.
    async fn flush(&self) -> Result<(), AppendError> {
        let (done, written) = oneshot::channel();
        let done = Box::new(move |result| drop(done.send(result)));
        // If the writer has stopped, `done` is dropped.
        let _ = self.lock().jobs.send(Job::Flush(done));
        written.await.unwrap_or(Err(AppendError::Closed))
    }

    /// Returns whether the entries up to `index` have been purged.
    pub(crate) fn has_purged(&self, index: u64) -> bool {
        self.lock().purged.is_some_and(|at| at.index >= index)
    }

    /// Waits until the events that are no longer needed have been deleted.
    pub(crate) async fn forget_now(&self) -> Result<(), AppendError> {
        self.lock().forget();
        // The writer deletes events after it has completed the other jobs of the same batch.
        self.flush().await?;
        self.flush().await
    }

    /// Makes the note of a truncation durable, and with it the entry that contains the truncation.
    pub(crate) async fn save_cut(&self, note: CutNote) -> Result<(), AppendError> {
        self.lock().write_encoded(cut_event(note), Box::new(|_| ()));
        self.flush().await
    }

    /// Makes a checkpoint durable. The entries that it covers can be purged afterwards.
    pub(crate) async fn save_checkpoint(
        &self,
        checkpoint: Arc<Checkpoint>,
        checksums: FileChecksums,
    ) -> Result<(), AppendError> {
        let event = {
            let mut inner = self.lock();
            let record = Record::Checkpoint {
                vote: inner.vote,
                purged: inner.purged,
                checkpoint,
            };
            let first = inner.last_event + 1;
            for payload in checkpoint_events(&record, checksums) {
                inner.write_encoded(payload, Box::new(|_| ()));
            }
            first
        };
        self.flush().await?;
        let mut inner = self.lock();
        inner.checkpoint_event = inner.checkpoint_event.max(event);
        Ok(())
    }
}

impl LogWriter for Log {
    fn write(&self, change: LogChange, done: raft::Done) {
        let done: Done = Box::new(move |result| done(result.map_err(io::Error::other)));
        let mut log = self.lock();
        match change {
            LogChange::Vote(vote) => {
                log.vote = Some(vote);
                log.write(&Record::Vote(vote), done);
            }
            LogChange::Append(entries) => {
                let (mut batch, mut bytes) = (Vec::new(), 0);
                for entry in entries {
                    // An event has a size limit. The last event becomes durable after the others.
                    if bytes >= REQUEST_BYTES {
                        log.append(take(&mut batch), Box::new(|_| ()));
                        bytes = 0;
                    }
                    bytes += entry.size();
                    batch.push(entry.downcast());
                }
                log.append(batch, done);
            }
            LogChange::Truncate(last) => {
                while log
                    .events
                    .pop_back_if(|(index, _)| Some(*index) > last)
                    .is_some()
                {}
                log.write(&Record::Truncate(last), done);
            }
            LogChange::Purge(upto) => {
                while log
                    .events
                    .pop_front_if(|(index, _)| *index <= upto.index)
                    .is_some()
                {}
                log.purged = log.purged.max(Some(upto));
                log.write(&Record::Purge(upto), done);
                log.forget();
            }
        }
    }
}

impl Inner {
    /// Queues an event.
    fn write(&mut self, record: &Record, done: Done) {
        self.write_encoded(raft::encode(record), done);
    }

    fn write_encoded(&mut self, payload: Vec<u8>, done: Done) {
        self.last_event += 1;
        // If the writer has stopped, `done` is dropped, which wakes the caller.
        let _ = self.jobs.send(Job::Write(payload, done));
    }

    fn append(&mut self, entries: Vec<Entry>, done: Done) {
        let event = self.last_event + 1;
        let events = entries.iter().map(|entry| (entry.at.index, event));
        self.events.extend(events);
        self.write(&Record::Entries(entries), done);
    }

    /// Deletes the events that precede both the first entry and the latest checkpoint.
    fn forget(&self) {
        let first = self.events.front().map_or(u64::MAX, |(_, event)| *event);
        let needed = first.min(self.checkpoint_event);
        if needed > 1 {
            let _ = self.jobs.send(Job::Forget(needed - 1));
        }
    }
}

/// Writes until the log is dropped. Events that arrive during a write form the next batch.
async fn write<R: AsyncRuntime>(
    journal: Journal,
    mut jobs: mpsc::UnboundedReceiver<Job>,
    failed: Arc<OnceLock<AppendError>>,
) {
    let (mut payloads, mut waiting, mut forget) = (Vec::new(), Vec::new(), 0);
    while let Some(job) = jobs.recv().await {
        let mut next = Some(job);
        let mut bytes = 0;
        while let Some(job) = next {
            match job {
                Job::Write(payload, done) => {
                    bytes += payload.len();
                    payloads.push(payload);
                    waiting.push(done);
                }
                Job::Flush(done) => waiting.push(done),
                Job::Forget(upto) => forget = upto,
            }
            next = match bytes < BATCH_BYTES {
                true => jobs.try_recv().ok(),
                false => None,
            };
        }
        let result = match failed.get() {
            Some(error) => Err(error.clone()),
            None => append::<R>(&journal, &payloads).await,
        };
        if let Err(error) = &result
            && failed.set(error.clone()).is_ok()
        {
            tracing::error!(%error, "failed to write the Raft log of a volume replica; the replica stops");
        }
        payloads.clear();
        for done in waiting.drain(..) {
            done(result.clone());
        }
        if forget > 0 && failed.get().is_none() {
            // A failure only wastes disk space.
            if let Err(error) = journal.delete_to(take(&mut forget)).await {
                tracing::debug!(%error, "failed to delete old events of a volume replica");
            }
        }
    }
}

async fn append<R: AsyncRuntime>(
    journal: &Journal,
    payloads: &[Vec<u8>],
) -> Result<(), AppendError> {
    if payloads.is_empty() {
        return Ok(());
    }
    let events = payloads.iter();
    let events = events.map(|payload| NewEvent::new("kept", 1, payload));
    let events: Vec<NewEvent<'_>> = events.collect();
    let mut is_told = false;
    loop {
        match journal.append(Expected::Any, &events).await {
            Ok(_) => return Ok(()),
            Err(AppendError::Full(error)) => {
                if !std::mem::replace(&mut is_told, true) {
                    tracing::warn!(%error, "the disk is full; the Raft log of a volume replica waits for free space");
                }
                R::sleep(FULL_PAUSE).await;
            }
            Err(error) => return Err(error),
        }
    }
}
