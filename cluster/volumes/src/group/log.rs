//! Writes the Raft log of a replica to a journal.
//!
//! All replicas of a node use journals of one store, so their writes share syncs. An event
//! goes straight to the queue of that store, and a task only reports the results in order. Each
//! append names its predecessor, so no event is written after one that has failed.

use std::collections::VecDeque;
use std::io;
use std::mem::take;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Duration;

use openraft::AsyncRuntime;
use tokio::sync::{mpsc, oneshot};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_consensus::raft::{self, LogChange, LogWriter, Position, REQUEST_BYTES, Vote};
use treewarden_persistence::{AppendError, Appending, Expected, Journal, NewEvent};

use super::record::{Checkpoint, Entry, Record, Replayed, checkpoint_events, cut_event};
use crate::files::checksums::{CutNote, FileChecksums};

/// The pause before a write to a full disk is retried.
const FULL_PAUSE: Duration = Duration::from_millis(500);
/// The most bytes that are submitted again together.
const RETRIED_BYTES: usize = 4 << 20;

/// Receives the result of an event. The writer calls these in the order of the events.
type Done = Box<dyn FnOnce(Result<(), AppendError>) + Send>;

/// A job for the writer task.
enum Job {
    Write(Event, Done),
    /// Waits for the preceding events without writing one.
    Flush(Done),
    /// Deletes the events up to and including this one.
    Forget(u64),
}

/// An event that has been submitted to the store.
struct Event {
    /// The number of the event before it.
    after: u64,
    payload: Vec<u8>,
    appending: Appending,
}

impl Event {
    fn submit(journal: &Journal, after: u64, payload: Vec<u8>) -> Self {
        let events = [NewEvent::new("kept", 1, &payload)];
        let appending = journal.append(Expected::At(after), &events);
        Self {
            after,
            payload,
            appending,
        }
    }

    fn resubmit(&mut self, journal: &Journal) {
        *self = Self::submit(journal, self.after, take(&mut self.payload));
    }
}

/// A handle to the writer. Clones share the log.
#[derive(Clone)]
pub(crate) struct Log {
    inner: Arc<Mutex<Inner>>,
    failed: Arc<OnceLock<AppendError>>,
}

struct Inner {
    journal: Journal,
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
            journal: journal.clone(),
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
        let writer = Writer {
            journal,
            queue,
            taken: VecDeque::new(),
            failed: failed.clone(),
        };
        drop(R::spawn(task::erased(writer.run::<R>())));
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

    #[cfg(test)]
    pub(crate) fn last_stored(&self) -> u64 {
        self.lock().journal.last_sequence()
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

    /// Rejects further events, and waits until the store has written or refused the queued ones.
    pub(crate) async fn close(&self) {
        let (done, drained) = oneshot::channel();
        let flush = Job::Flush(Box::new(move |result| drop(done.send(result))));
        let (closed, _) = mpsc::unbounded_channel();
        // A writer that has failed or stopped writes nothing either.
        let _ = std::mem::replace(&mut self.lock().jobs, closed).send(flush);
        let _ = drained.await;
    }

    /// Returns whether the entries up to `index` have been purged.
    pub(crate) fn has_purged(&self, index: u64) -> bool {
        self.lock().purged.is_some_and(|at| at.index >= index)
    }

    /// Waits until the events that are no longer needed have been deleted.
    pub(crate) async fn forget_now(&self) -> Result<(), AppendError> {
        self.lock().forget();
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

        // Events are numbered and queued under one lock, so they reach the store in order.
        let mut log = self.lock();
        match change {
            LogChange::Vote(vote) => {
                // A checkpoint repeats the vote and the purged position, because their events get
                // deleted.
                log.vote = Some(vote);
                log.write(&Record::Vote(vote), done);
            }
            LogChange::Append(entries) => {
                let mut batch = Vec::new();
                let mut bytes = 0;
                for entry in entries {
                    // An event has a size limit. Only the last event reports to `done`, because it
                    // becomes durable after the others, and fails if one of them does.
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
                // `last` is the last index that stays. `None` is less than any index, so it removes
                // all.
                let is_truncated = |(index, _): &mut (u64, u64)| Some(*index) > last;
                while log.events.pop_back_if(is_truncated).is_some() {}
                log.write(&Record::Truncate(last), done);
            }
            LogChange::Purge(upto) => {
                let is_purged = |(index, _): &mut (u64, u64)| *index <= upto.index;
                while log.events.pop_front_if(is_purged).is_some() {}
                log.purged = log.purged.max(Some(upto));
                log.write(&Record::Purge(upto), done);
                // This deletes the events before both the first entry and the latest checkpoint.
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
        if self.jobs.is_closed() {
            return;
        }
        let event = Event::submit(&self.journal, self.last_event, payload);
        self.last_event += 1;
        // If the writer has stopped, `done` is dropped, which wakes the caller.
        let _ = self.jobs.send(Job::Write(event, done));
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

/// The task that completes the jobs of a log.
struct Writer {
    journal: Journal,
    queue: mpsc::UnboundedReceiver<Job>,
    /// The jobs that a retry has taken from the queue.
    taken: VecDeque<Job>,
    failed: Arc<OnceLock<AppendError>>,
}

impl Writer {
    /// Runs until the log is dropped.
    async fn run<R: AsyncRuntime>(mut self) {
        while let Some(job) = self.next().await {
            match (job, self.failed.get()) {
                (Job::Write(_, done) | Job::Flush(done), Some(error)) => done(Err(error.clone())),
                (Job::Forget(_), Some(_)) => {}
                (Job::Write(event, done), None) => {
                    let result = self.until_durable::<R>(event).await;
                    if let Err(error) = &result {
                        tracing::error!(%error, "failed to write the Raft log of a volume replica; the replica stops");
                        self.failed.get_or_init(|| error.clone());
                    }
                    done(result);
                }
                (Job::Flush(done), None) => done(Ok(())),
                (Job::Forget(upto), None) => {
                    // A failure only wastes disk space.
                    if let Err(error) = self.journal.delete_to(upto).await {
                        tracing::debug!(%error, "failed to delete old events of a volume replica");
                    }
                }
            }
        }
    }

    async fn next(&mut self) -> Option<Job> {
        match self.taken.pop_front() {
            None => self.queue.recv().await,
            taken => taken,
        }
    }

    /// Waits for the oldest event, and retries it while the disk is full and the log is open.
    async fn until_durable<R: AsyncRuntime>(
        &mut self,
        mut event: Event,
    ) -> Result<(), AppendError> {
        let mut has_warned = false;
        loop {
            match (&mut event.appending).await {
                Ok(_) => return Ok(()),
                Err(AppendError::Full(error)) if !self.queue.is_closed() => {
                    if !std::mem::replace(&mut has_warned, true) {
                        tracing::warn!(%error, "the disk is full; the Raft log of a volume replica waits for free space");
                    }
                    R::sleep(FULL_PAUSE).await;
                }
                // It reached the store before its predecessor, which has been written since.
                Err(AppendError::Conflict { .. })
                    if self.journal.last_sequence() == event.after => {}
                Err(error) => return Err(error),
            }

            // These jobs were submitted before the retry. Each event names its predecessor, so all
            // their events are refused too, and must be submitted again in order.
            self.taken
                .extend(std::iter::from_fn(|| self.queue.try_recv().ok()));
            event.resubmit(&self.journal);

            // Events beyond the limit are resubmitted later, when the writer reaches their errors.
            let mut bytes = event.payload.len();
            for job in &mut self.taken {
                if let Job::Write(later, _) = job {
                    bytes += later.payload.len();
                    if bytes > RETRIED_BYTES {
                        break;
                    }
                    later.resubmit(&self.journal);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use treewarden_consensus::raft::TokioRuntime;
    use treewarden_persistence::StoreOptions;
    use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};

    use super::*;

    /// Writes events of these sizes, and checks that the journal has each of them once, in order.
    async fn write_in_order(options: StoreOptions, fault: Option<Fault>, sizes: &[usize]) {
        let disk = SimulatedDisk::seeded(0).file_length(16 << 20);
        let journal = options.open(disk.storage()).await.unwrap().journal("log");
        let log = Log::start::<TokioRuntime>(journal.clone(), &Replayed::default());
        if let Some(fault) = fault {
            disk.inject(Operation::Append, 0, fault);
        }
        for &size in sizes {
            log.lock()
                .write_encoded(vec![1; size], Box::new(Result::unwrap));
        }
        log.flush().await.unwrap();
        let mut replay = journal.replay(..);
        let mut found = Vec::new();
        while let Some(events) = replay.next().await.unwrap() {
            found.extend(events.iter().map(|event| event.payload.len()));
        }
        assert_eq!(found, sizes);
    }

    #[tokio::test(start_paused = true)]
    async fn events_do_not_overtake_one_that_found_the_disk_full() {
        let sizes = [1, 2, RETRIED_BYTES, 3, 4];
        write_in_order(StoreOptions::new().inline(), Some(Fault::IsFull), &sizes).await;
    }

    #[tokio::test]
    async fn small_events_do_not_overtake_one_that_waits_for_the_queue() {
        let sizes: Vec<_> = (1..30).flat_map(|size| [3000 + size, size]).collect();
        write_in_order(StoreOptions::new().queue_bytes(4096), None, &sizes).await;
    }

    #[tokio::test]
    async fn log_stops_if_another_writer_has_used_its_journal() {
        let store = StoreOptions::new()
            .inline()
            .open(SimulatedDisk::seeded(0).storage());
        let journal = store.await.unwrap().journal("log");
        let log = Log::start::<TokioRuntime>(journal.clone(), &Replayed::default());
        Event::submit(&journal, 0, vec![1]).appending.await.unwrap();
        log.lock().write_encoded(vec![2], Box::new(drop));
        assert!(matches!(
            log.flush().await,
            Err(AppendError::Conflict { .. })
        ));
    }
}
