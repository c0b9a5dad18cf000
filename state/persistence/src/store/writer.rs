//! The writer task. In a loop, it takes all pending requests, writes them with one append and one
//! sync, and acknowledges them.
//!
//! During a sync, the next group accumulates in the queue. The callers that were just acknowledged
//! may [join it](super::gathering).

use std::future::poll_fn;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::Poll;
use std::time::{Duration, Instant};

use tokio::sync::watch;
use treewarden_base::env;

use super::copies::Copies;
use super::engine::Engine;
use super::gathering::Gathering;
use super::queue::{Queue, Request, Taken};
use super::shared::Shared;
use super::{CompactionBudget, tidier};
use crate::common::error::AppendError;
use crate::common::transaction::{Outcome, Transaction};
use crate::pool::{self, Alarm, Lane, block_on};
use crate::storage::{StorageError, StorageErrorKind};

/// A frame takes requests until it has this many bytes.
const FRAME_TARGET: usize = 1 << 20;
/// A store without writes for this long releases its buffers, files and preallocated space.
const IDLE_AFTER: Duration = Duration::from_secs(2);
/// The numbers of callers for which the writer yields. More callers are faster as two groups, one
/// of which runs while the other is being committed.
const SMALL_GROUP: RangeInclusive<usize> = 2..=16;
const YIELDS_MAX: usize = 10;

/// The writer's counters for [`Store::stats`](super::Store::stats).
#[derive(Debug, Default)]
pub(crate) struct Counters {
    pub(crate) appends: AtomicU64,
    pub(crate) refused: AtomicU64,
    pub(crate) commits: AtomicU64,
    pub(crate) bytes: AtomicU64,
    pub(crate) commit_ns: AtomicU64,
    pub(crate) index_rebuilds: u64,
    /// Set before the first caller gets the error.
    pub(crate) has_failed: AtomicBool,
    /// Set from an append that found the disk full until the next successful write.
    pub(crate) is_full: AtomicBool,
}

/// The log, and the state that the writer publishes about it.
pub(crate) struct Writer {
    pub(crate) log: Engine,
    pub(super) shared: Shared,
    pub(crate) counters: Arc<Counters>,
    /// The position after the last locally durable entry.
    pub(crate) written: watch::Sender<u64>,
    /// The position after the last acknowledged entry.
    pub(crate) durable: watch::Sender<u64>,
    pub(crate) copies: Arc<Copies>,
    /// Set when this store must stop writing, as when another writer has taken over.
    pub(crate) fence: Arc<OnceLock<StorageError>>,
    pub(crate) tidier: Tidier,
    pub(crate) budget: Option<CompactionBudget>,
}

/// Where compaction runs.
pub(crate) enum Tidier {
    /// In the writer, after a commit.
    Inline,
    /// In a task that starts when it is first needed.
    Background(Option<watch::Sender<()>>),
}

/// How the writer lets the callers of one commit join the next commit.
#[derive(Clone, Copy)]
pub(crate) enum Gather {
    Never,
    /// It spins briefly, unless other tasks are waiting for a thread of this lane.
    Spin(Lane),
    /// It lets the other tasks of its runtime run first.
    Yield,
}

/// Yields to the runtime until `expected` appends are queued, for at most `limit`. An idle runtime
/// resumes this task immediately.
async fn yield_to_callers(queued: impl Fn() -> usize, expected: usize, limit: Duration) {
    if !SMALL_GROUP.contains(&expected) {
        return;
    }
    let begun = env::now();
    for _ in 0..YIELDS_MAX {
        if queued() >= expected || env::since(begun) >= limit {
            return;
        }
        tokio::task::yield_now().await;
    }
}

/// Spins until `expected` appends are queued. Returns whether that has happened before `until`.
fn spin_for_callers(queue: &Queue, expected: usize, until: Instant) -> bool {
    while queue.len() < expected && env::now() < until {
        std::thread::yield_now();
    }
    env::now() < until
}

impl Writer {
    /// Serves the queue until it is closed.
    ///
    /// The writer *seals* the log after `seal_after` without a write: it appends an empty frame,
    /// which proves that the last events are durable. If rows have replaced the log, it uses that
    /// idle time to remove the old log instead.
    pub(crate) async fn run(
        mut self,
        queue: &Arc<Queue>,
        seal_after: Duration,
        gather: Gather,
    ) -> Result<(), StorageError> {
        let mut gathering = Gathering::default();
        if let Engine::Rows(rows) = &mut self.log {
            rows.remove_old_tokens().await;
        }

        let mut alarm = Alarm::default();
        let mut requests = Vec::new();
        let mut wrote_at = env::now();
        let mut is_released = false;

        loop {
            // One alarm serves all three deadlines. Pending requests take precedence over it.
            let seal_at = wrote_at.checked_add(seal_after);
            let seal_at = seal_at.filter(|_| self.log.has_idle_work());
            let release_at = (!is_released).then_some(wrote_at + IDLE_AFTER);

            // This is the time until held acknowledgements stop waiting for a replica.
            let time_left = self.copies.time_until_expiry();
            let expire_at = time_left.and_then(|left| env::now().checked_add(left));
            let deadline = [seal_at, release_at, expire_at].into_iter().flatten().min();
            let taken = poll_fn(|cx| match queue.poll_take(cx, &mut requests) {
                Poll::Pending => alarm.poll(cx, deadline).map(|()| Taken::Nothing),
                taken => taken,
            });

            match taken.await {
                Taken::Requests => {
                    // A backup or a conversion holds this lock to pause the writer between commits.
                    let committing = queue.committing.lock().await;
                    let begun = env::now();
                    let expected = self.write(&mut requests, queue).await;
                    drop(committing);
                    wrote_at = env::now();
                    is_released = false;

                    // Callers that miss the next commit would wait for two syncs.
                    if let Gather::Yield = gather {
                        yield_to_callers(|| queue.len(), expected, wrote_at - begun).await;
                    } else if let Gather::Spin(lane) = gather
                        && let Some(limit) = gathering.wait_limit(wrote_at - begun)
                        && !lane.has_backlog()
                    {
                        let is_in_time = spin_for_callers(queue, expected, wrote_at + limit);
                        gathering.waited(is_in_time);
                    }

                    // On a runtime, a yield would delay the next commit until all callers of this
                    // one have run. The lock above already yields when the task's budget is spent.
                    if queue.len() > 0 && !matches!(gather, Gather::Yield) {
                        pool::yield_now().await;
                    }
                }
                Taken::Nothing if deadline == seal_at => {
                    self.stop_if_converted();
                    self.log.do_idle_work().await;
                    wrote_at = env::now();
                    is_released = false;
                }
                Taken::Nothing if deadline == release_at => {
                    requests = Vec::new();
                    queue.shrink();
                    self.log.release_idle();
                    is_released = true;
                }
                // The remaining deadline is `expire_at`, which is handled below.
                Taken::Nothing => {}
                Taken::Closed => break,
            }

            // This runs in every round, because a busy writer never reaches its alarm.
            self.copies.expire();
        }

        // A closed store leaves its runtime. The yield moves the drop of the storage, which may
        // block, to the pool.
        pool::yield_now().await;
        self.stop_if_converted();
        let closed = self.log.close().await;

        // Callers whose writes still wait for a replica get their outcome before the writer exits.
        self.copies.settle().await;
        closed
    }

    /// Ends a log that rows have replaced. Its storage would refuse a write, and that would be
    /// logged as a failure.
    fn stop_if_converted(&mut self) {
        if let Some(error) = self.fence.get()
            && error.kind != StorageErrorKind::Fenced
        {
            self.log.fence(error);
        }
    }

    /// Writes and acknowledges all `requests`, in one frame if they fit. Returns how many requests
    /// will be pending if the callers of the last frame all append again.
    pub(crate) async fn write(&mut self, requests: &mut Vec<Request>, queue: &Arc<Queue>) -> usize {
        let mut expected = 0;
        while !requests.is_empty() {
            let mut count = 0;
            let mut size = 0;
            while let Some(next) = requests.get(count)
                && (size == 0 || size + next.weight as usize <= FRAME_TARGET)
            {
                size += next.weight as usize;
                count += 1;
            }
            if let Some(error) = self.fence.get() {
                self.log.fence(error);
            }
            let begun = env::now();
            let position = self.log.position();
            let outcomes = self.log.commit(&requests[..count]).await;
            self.note_space(&outcomes, self.log.position() > position);
            self.count(&outcomes, size, env::since(begun));
            expected = queue.len() + outcomes.len();
            self.answer(requests.drain(..count), outcomes, size, queue);
            self.tidy_up_if_due(queue);
            if let Some(budget) = &self.budget {
                budget.count(size as u64);
            }
        }
        expected
    }

    /// Sends the outcomes of a commit to its callers, or holds them until a replica has it.
    ///
    /// `outcomes` has one entry for each request of `group`, in the same order. `size` is the sum
    /// of their weights, which occupy the queue's capacity until the outcomes are sent.
    fn answer(
        &self,
        group: impl Iterator<Item = Request>,
        outcomes: Vec<Outcome>,
        size: usize,
        queue: &Queue,
    ) {
        // Replicas wait for `written`, so it must advance even while the outcomes are held.
        let position = self.log.position();

        // The closure returns whether the position has changed. Only then are receivers woken.
        let advance = |known: &mut u64| std::mem::replace(known, position) != position;
        self.written.send_if_modified(advance);

        let answers = group.map(|request| request.answer);
        if self.copies.are_awaited() && outcomes.iter().any(Result::is_ok) {
            let answers = answers.zip(outcomes).collect();
            self.copies.hold(position, size, answers);
            // If the store was fenced during the commit, that call did not see these
            // acknowledgements.
            if let Some(error) = self.fence.get() {
                self.copies.refuse(error);
            }
        } else {
            // With synchronous replication, this branch means that all were refused. Earlier writes
            // may still wait for a replica, so `durable` must not advance.
            if !self.copies.are_awaited() {
                self.durable.send_if_modified(advance);
            }
            queue.release(size);
            for (answer, outcome) in answers.zip(outcomes) {
                // The caller may have stopped waiting.
                let _ = answer.send(outcome);
            }
        }
    }

    fn tidy_up_if_due(&mut self, queue: &Arc<Queue>) {
        if !self.log.take_finished() {
            return;
        }
        let shared = self.shared.clone();
        match &mut self.tidier {
            // If the task is compacting now, it checks again when it has finished.
            Tidier::Background(Some(tidier)) => tidier.send_replace(()),
            Tidier::Background(tidier) => *tidier = Some(tidier::start(shared, queue.clone())),
            Tidier::Inline => {
                // A purge holds the lock otherwise, and this may be one of its commits.
                let Ok(_compacting) = shared.compacting.try_lock() else {
                    return;
                };
                block_on(tidier::tidy_up(&shared, &mut |transaction: Transaction| {
                    let mut outcomes = block_on(self.log.commit(&[transaction]));
                    outcomes.pop().expect("one outcome for one transaction")
                }))
            }
        }
    }

    /// An empty transaction also succeeds on a full disk, so only a longer log proves free space.
    fn note_space(&self, outcomes: &[Outcome], has_grown: bool) {
        let is_full = |outcome: &Outcome| matches!(outcome, Err(AppendError::Full(_)));
        if has_grown || outcomes.iter().any(is_full) {
            self.counters.is_full.store(!has_grown, Ordering::Relaxed);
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
        add(&self.counters.bytes, bytes as u64);
        add(&self.counters.commit_ns, took.as_nanos() as u64);
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::pin::pin;

    use super::*;

    /// Returns how often the writer yields, if `arrivals` appends arrive during each yield.
    fn yields(expected: usize, arrivals: usize, limit: Duration) -> usize {
        let turns = Cell::new(0);
        let mut yielding = pin!(yield_to_callers(|| turns.get() * arrivals, expected, limit));
        let mut cx = std::task::Context::from_waker(std::task::Waker::noop());
        while yielding.as_mut().poll(&mut cx).is_pending() {
            turns.set(turns.get() + 1);
        }
        turns.get()
    }

    #[test]
    fn writer_yields_until_a_small_group_has_returned() {
        assert_eq!(yields(6, 2, Duration::MAX), 3);
    }

    #[test]
    fn writer_does_not_yield_for_a_lone_caller_or_a_large_group() {
        assert_eq!(yields(1, 0, Duration::MAX), 0);
        assert_eq!(yields(17, 0, Duration::MAX), 0);
    }

    #[test]
    fn writer_stops_yielding_if_its_callers_do_not_return() {
        assert_eq!(yields(6, 0, Duration::MAX), YIELDS_MAX);
        assert_eq!(yields(6, 0, Duration::ZERO), 0);
    }
}
