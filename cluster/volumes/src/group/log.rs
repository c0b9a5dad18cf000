//! The log of a copy: what openraft reads and writes, in memory since the last checkpoint, and in a journal of the node's store.
//!
//! All groups of a node write to one store, so whoever waits while it syncs shares the next sync.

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

use super::record::{Checkpoint, Entry, Found, Kept, checkpoint_events};
use crate::files::checksums::FileChecksums;

/// How long a full disk is left alone before the next attempt.
const FULL_PAUSE: Duration = Duration::from_millis(500);
/// How many bytes are written at a time, about.
const BATCH_BYTES: usize = 4 << 20;

/// Hears whether an event is durable, in the order of the events.
type Done = Box<dyn FnOnce(Result<(), AppendError>) + Send>;

/// What is to be done with the journal.
enum Order {
    Write(Vec<u8>, Done),
    /// Only hears of the events before it.
    Flush(Done),
    /// Events up to this one are not needed.
    Forget(u64),
}

/// Clones are the same log.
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
    /// The last event that was given to the writer.
    last_event: u64,
    checkpoint_event: u64,
    orders: mpsc::UnboundedSender<Order>,
}

impl Log {
    /// Goes on with what was found in a journal.
    pub(crate) fn start<R: AsyncRuntime>(journal: Journal, found: &Found) -> Self {
        let (orders, ordered) = mpsc::unbounded_channel();
        let entries = found.entries.iter();
        let inner = Inner {
            vote: found.vote,
            purged: found.purged,
            events: entries
                .map(|(event, entry)| (entry.at.index, *event))
                .collect(),
            last_event: journal.last_sequence(),
            checkpoint_event: found.checkpoint_event,
            orders,
        };
        let failed: Arc<OnceLock<AppendError>> = Arc::default();
        drop(R::spawn(write::<R>(journal, ordered, failed.clone())));
        Self {
            inner: Arc::new(Mutex::new(inner)),
            failed,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.locked()
    }

    /// Why nothing more is written.
    pub(crate) fn failed(&self) -> Option<&AppendError> {
        self.failed.get()
    }

    /// Waits until all that was given to it is durable.
    pub(crate) async fn flush(&self) -> Result<(), AppendError> {
        let (done, written) = oneshot::channel();
        let done = Box::new(move |result| drop(done.send(result)));
        // If the writer has ended, `done` is dropped.
        let _ = self.lock().orders.send(Order::Flush(done));
        written.await.unwrap_or(Err(AppendError::Closed))
    }

    /// Makes a checkpoint durable. What it has is not needed in the log then.
    pub(crate) async fn keep(
        &self,
        checkpoint: Arc<Checkpoint>,
        checksums: FileChecksums,
    ) -> Result<(), AppendError> {
        let event = {
            let mut inner = self.lock();
            let kept = Kept::Checkpoint {
                vote: inner.vote,
                purged: inner.purged,
                checkpoint,
            };
            let first = inner.last_event + 1;
            for payload in checkpoint_events(&kept, checksums) {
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
                log.write(&Kept::Vote(vote), done);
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
                log.write(&Kept::Truncate(last), done);
            }
            LogChange::Purge(upto) => {
                while log
                    .events
                    .pop_front_if(|(index, _)| *index <= upto.index)
                    .is_some()
                {}
                log.purged = log.purged.max(Some(upto));
                log.write(&Kept::Purge(upto), done);
                log.forget();
            }
        }
    }
}

impl Inner {
    /// Writes an event behind all before it, and returns its number.
    fn write(&mut self, kept: &Kept, done: Done) {
        let payload = postcard::to_allocvec(kept).expect("what is kept can be written");
        self.write_encoded(payload, done);
    }

    fn write_encoded(&mut self, payload: Vec<u8>, done: Done) {
        self.last_event += 1;
        // If the writer has ended, whoever waits hears of it because `done` is dropped.
        let _ = self.orders.send(Order::Write(payload, done));
    }

    fn append(&mut self, entries: Vec<Entry>, done: Done) {
        let event = self.last_event + 1;
        let events = entries.iter().map(|entry| (entry.at.index, event));
        self.events.extend(events);
        self.write(&Kept::Entries(entries), done);
    }

    /// Gives back the room of events that nobody needs.
    fn forget(&self) {
        let first = self.events.front().map_or(u64::MAX, |(_, event)| *event);
        let needed = first.min(self.checkpoint_event);
        if needed > 1 {
            let _ = self.orders.send(Order::Forget(needed - 1));
        }
    }
}

/// Writes until the log is gone. Events that come while others are being written go together.
async fn write<R: AsyncRuntime>(
    journal: Journal,
    mut orders: mpsc::UnboundedReceiver<Order>,
    failed: Arc<OnceLock<AppendError>>,
) {
    let (mut payloads, mut waiting, mut forget) = (Vec::new(), Vec::new(), 0);
    while let Some(order) = orders.recv().await {
        let mut next = Some(order);
        let mut bytes = 0;
        while let Some(order) = next {
            match order {
                Order::Write(payload, done) => {
                    bytes += payload.len();
                    payloads.push(payload);
                    waiting.push(done);
                }
                Order::Flush(done) => waiting.push(done),
                Order::Forget(upto) => forget = upto,
            }
            next = match bytes < BATCH_BYTES {
                true => orders.try_recv().ok(),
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
            tracing::error!(%error, "a copy can't write its log, and ends");
        }
        payloads.clear();
        for done in waiting.drain(..) {
            done(result.clone());
        }
        if forget > 0 && failed.get().is_none() {
            // Only room depends on it.
            if let Err(error) = journal.delete_to(take(&mut forget)).await {
                tracing::debug!(%error, "old events of a copy stay for now");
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
                    tracing::warn!(%error, "the disk of this copy is full; it goes on when there is room");
                }
                R::sleep(FULL_PAUSE).await;
            }
            Err(error) => return Err(error),
        }
    }
}
