//! The thread that writes: takes all that waits, one write, one sync, answers, again.
//!
//! While one sync runs, the next group gathers by itself. Those who were just answered may [join it](super::gathering).

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::SyncSender;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use tokio::sync::watch;

use super::copies::Copies;
use super::gathering::Gathering;
use super::queue::{Queue, Request, Taken};
use super::tidier;
use crate::log::{AppendError, Log, Outcome, Transaction};
use crate::storage::StorageError;

/// A frame takes requests until it has this many bytes.
const FRAME_TARGET: usize = 1 << 20;

/// What the writer counts, for [`Store::stats`](super::Store::stats).
#[derive(Debug, Default)]
pub(crate) struct Counters {
    pub(crate) appends: AtomicU64,
    pub(crate) refused: AtomicU64,
    pub(crate) commits: AtomicU64,
    pub(crate) bytes: AtomicU64,
    pub(crate) commit_ns: AtomicU64,
    /// Set before the first writer hears of it.
    pub(crate) has_failed: AtomicBool,
    /// From an append that found no room to the next one that is written.
    pub(crate) is_full: AtomicBool,
}

/// The log, with what everybody may see of it.
pub(crate) struct Writer {
    pub(crate) log: Log,
    pub(crate) counters: Arc<Counters>,
    /// The position behind the last entry that is durable here.
    pub(crate) written: watch::Sender<u64>,
    /// The position behind the last entry that was answered.
    pub(crate) durable: watch::Sender<u64>,
    pub(crate) copies: Arc<Copies>,
    /// Somebody else writes the store now.
    pub(crate) fence: Arc<OnceLock<StorageError>>,
    /// Told when there may be segments to retire. `None`: the writer does that itself.
    pub(crate) tidier: Option<SyncSender<()>>,
}

impl Writer {
    /// Serves the queue until it is closed.
    pub(crate) fn run(mut self, queue: &Queue, seal_after: Duration) -> Result<(), StorageError> {
        let mut gathering = Gathering::default();
        loop {
            let seal_after = self.log.is_unproven().then_some(seal_after);
            let patience = seal_after.into_iter().chain(self.copies.patience()).min();
            match queue.take(patience) {
                Taken::Requests(requests) => {
                    let begun = Instant::now();
                    let expected = self.write(requests, queue);
                    if let Some(limit) = gathering.wait_limit(begun.elapsed()) {
                        let until = Instant::now() + limit;
                        while queue.len() < expected && Instant::now() < until {
                            std::thread::yield_now();
                        }
                        gathering.waited(Instant::now() < until);
                    }
                }
                Taken::Nothing => self.log.seal(),
                Taken::Closed => {
                    let closed = self.log.close();
                    self.copies.settle();
                    return closed;
                }
            }
            self.copies.expire();
        }
    }

    /// Writes these requests, in one frame if they are not too many, and answers them. Returns how many will wait if all those of the last frame come back.
    pub(crate) fn write(&mut self, requests: Vec<Request>, queue: &Queue) -> usize {
        let mut expected = 0;
        let mut requests = requests.into_iter().peekable();
        while requests.peek().is_some() {
            let mut size = 0;
            let mut group = Vec::with_capacity(requests.len());
            while let Some(request) =
                requests.next_if(|next| size == 0 || size + next.weight as usize <= FRAME_TARGET)
            {
                size += request.weight as usize;
                group.push(request);
            }
            let transactions: Vec<&Transaction> =
                group.iter().map(|request| &request.transaction).collect();
            if let Some(error) = self.fence.get() {
                self.log.fence(error);
            }
            let begun = Instant::now();
            let outcomes = self.log.commit(&transactions);
            self.count(&outcomes, size, begun.elapsed());
            expected = queue.len() + outcomes.len();
            let position = self.log.position();
            let is_news = |known: &mut u64| std::mem::replace(known, position) != position;
            self.written.send_if_modified(is_news);
            let answers = group.into_iter().map(|request| request.answer);
            if self.copies.are_awaited() && outcomes.iter().any(Result::is_ok) {
                let answers = answers.zip(outcomes).collect();
                self.copies.hold(position, size, answers);
                // Whoever fenced the store during the commit did not find these.
                if let Some(error) = self.fence.get() {
                    self.copies.refuse(error);
                }
            } else {
                // Otherwise all were refused, and what was written before may still wait for a copy.
                if !self.copies.are_awaited() {
                    self.durable.send_if_modified(is_news);
                }
                queue.release(size);
                for (answer, outcome) in answers.zip(outcomes) {
                    // Whoever has gone away has no use for the answer.
                    let _ = answer.send(outcome);
                }
            }
            self.tidy_up_if_due();
        }
        expected
    }

    fn tidy_up_if_due(&mut self) {
        if !self.log.take_finished() {
            return;
        }
        match &self.tidier {
            // If it is at work, it looks again when it is done.
            Some(tidier) => drop(tidier.try_send(())),
            None => {
                let shared = self.log.shared().clone();
                tidier::tidy_up(&shared, &mut |transaction| {
                    let mut outcomes = self.log.commit(&[&transaction]);
                    outcomes.pop().expect("one outcome for one transaction")
                });
            }
        }
    }

    fn count(&self, outcomes: &[Outcome], bytes: usize, took: Duration) {
        let written = outcomes.iter().filter(|outcome| outcome.is_ok()).count() as u64;
        let add = |counter: &AtomicU64, by: u64| counter.fetch_add(by, Ordering::Relaxed);
        add(&self.counters.appends, written);
        add(&self.counters.refused, outcomes.len() as u64 - written);
        add(&self.counters.commits, 1);
        self.counters
            .has_failed
            .store(self.log.has_failed(), Ordering::Relaxed);
        let is_full = |outcome: &Outcome| matches!(outcome, Err(AppendError::Full(_)));
        if written > 0 || outcomes.iter().any(is_full) {
            self.counters.is_full.store(written == 0, Ordering::Relaxed);
        }
        add(&self.counters.bytes, bytes as u64);
        add(&self.counters.commit_ns, took.as_nanos() as u64);
    }
}
