//! The task that delivers the messages of an outbox.
//!
//! It follows the journal, makes the attempts that [`Queue`] selects, and writes their outcomes.
//! The journal is authoritative: a letter is done only once its `done` event has been read back.
//! With synchronous replication, the sender reads only events that a standby has too.

use std::collections::HashMap;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::{Id, JoinError, JoinSet};
use tokio::time::{Instant, sleep_until};
use treewarden_base::sync::MutexExt;
use treewarden_base::task::erased;
use treewarden_resilience::Dice;
use treewarden_runtime::{Failure, Panic};
use treewarden_supervisor::TaskContext;

use super::attempt::{Outcome, attempt};
use super::backlog::{self, Backlog, Reported};
use super::delivery::{Delivery, NotDelivered};
use super::journals::{Unwritten, follow_from};
use super::options::{HasSender, SenderOptions};
use super::outbox::{Inner, Outbox};
use super::queue::{AfterFailure, Queue};
use super::record::{DONE, Letter, QUEUED, TRIED, VERSION, numbers, time, unreadable};
use crate::actor::Stored;
use crate::common::varint;
use crate::{AppendError, Appending, Event, Journal, Replay};

/// The pause for an open breaker that does not provide a retry delay.
const HELD_BACK: Duration = Duration::from_secs(1);
/// The pause before a write is retried on a full disk.
const FULL: Duration = Duration::from_secs(1);
/// The minimum number of events that are deleted at a time.
const DELETED: u64 = 1024;

/// One round stops carrying letters forward once they exceed this many bytes.
const CARRIED: usize = 1 << 20;

pub(super) struct Sender<T, F> {
    outbox: Outbox<T>,
    options: SenderOptions,
    deliver: Arc<F>,
    dice: Dice,
    queue: Queue,
    running: JoinSet<Outcome>,
    /// The ID of the letter that each running task delivers.
    letters: HashMap<Id, u64>,
    unwritten: Unwritten,
    replay: Replay,
    /// The last event that was read.
    last: u64,
    /// A future that resolves when a standby has the events up to this sequence number.
    copying: Option<(Appending, u64)>,
    /// The events up to this sequence number are deleted.
    deleted: u64,
    /// The number of letters that have become dead letters.
    died: u64,
    reported: Arc<Reported>,
    _only: OnlySender,
}

/// Reserves an outbox for one sender, because two would both deliver each letter. The store has the
/// reservation, so it covers all handles with the outbox's name.
struct OnlySender(Journal);

impl OnlySender {
    fn reserve(letters: &Journal) -> Result<Self, HasSender> {
        let name = letters.name();
        let senders = letters.store().inner.users.add::<Self>(name);
        let senders = senders.map_err(|_| HasSender(name.clone()))?;

        // A sender that is refused has been counted too, and dropping this value undoes that.
        let reserved = Self(letters.clone());
        if senders > 1 {
            return Err(HasSender(name.clone()));
        }
        Ok(reserved)
    }
}

impl Drop for OnlySender {
    fn drop(&mut self) {
        self.0.store().inner.users.remove(self.0.name());
    }
}

impl<T, F, Fut> Sender<T, F>
where
    T: Stored + Send + 'static,
    F: Fn(Delivery<T>) -> Fut + Send + Sync + 'static,
    Fut: Future<Output = Result<(), NotDelivered>> + Send + 'static,
{
    /// Reads the pending messages, and delivers messages until the task is told to stop.
    pub(super) async fn run(
        outbox: Outbox<T>,
        options: SenderOptions,
        deliver: Arc<F>,
        context: TaskContext,
    ) -> Result<(), Failure> {
        let inner = outbox.inner.clone();
        let only = OnlySender::reserve(&inner.letters)?;

        // An earlier incarnation may have appends in flight, so wait for their outcome first. The
        // empty transaction is queued behind them, so it completes after them.
        inner.letters.store().transaction().commit().await?;
        let first = follow_from(&inner.letters).await?;

        let mut sender = Self {
            queue: Queue::new(options.rules.clone()),
            outbox,
            options,
            deliver,
            dice: Dice::unseeded(),
            running: JoinSet::new(),
            letters: HashMap::new(),
            unwritten: Unwritten::default(),
            replay: inner.letters.replay(first..),
            last: first - 1,
            copying: None,
            deleted: first - 1,
            died: 0,
            reported: Arc::default(),
            _only: only,
        };

        // `last` is read before the wait, so a synchronous standby has all events up to it.
        let last = inner.letters.last_sequence();
        // `copying` is `None` if there is no standby to wait for.
        if let Some(copying) = inner.letters.store().copying() {
            copying.await?;
        }
        sender.read_to(last).await?;

        // The first report precedes the registration, so that the metrics never show an empty
        // backlog in place of the recovered one.
        sender.report();
        let _registered = backlog::register(context.system(), &inner.name, &sender.reported);
        context.ready();
        sender.serve(&context).await
    }

    /// Starts attempts and writes their outcomes. After a stop request, it returns once the running
    /// attempts have ended and their outcomes are written, or are delayed by a full disk.
    async fn serve(&mut self, context: &TaskContext) -> Result<(), Failure> {
        let mut durable = self.inner().letters.store().durable();
        let mut is_stopping = false;
        loop {
            if !is_stopping {
                self.begin().await?;
            }
            self.report();
            self.unwritten.write(&self.outbox.inner, Instant::now());
            // A stop waits for the outcomes that are being written, or the next sender would send
            // those letters again.
            if is_stopping && self.running.is_empty() && !self.unwritten.is_writing() {
                return Ok(());
            }

            // A stopping sender begins no retry, so one that is due would wake it without end.
            let retry_at = self.queue.next_at().filter(|_| !is_stopping);
            let wake = [retry_at.map(Instant::from_std), self.unwritten.next_at()];
            let wake = wake.into_iter().flatten().min();
            let alarm = async { sleep_until(wake.unwrap_or_else(Instant::now)).await };
            // A new read would replace the pending wait for the standby. A change that arrives in
            // the meantime stays unseen in `durable`, so it is not lost.
            let is_reading = self.copying.is_none();
            tokio::select! {
                () = context.cancelled(), if !is_stopping => is_stopping = true,
                Some(ended) = self.running.join_next_with_id() => self.handle_outcome(ended).await?,
                outcome = self.unwritten.written() => match outcome {
                    // The outcomes are kept for a retry. After any other error, the sender fails,
                    // and its successor sends the letters without a `done` event again.
                    Err(AppendError::Full(error)) => {
                        tracing::warn!(outbox = %self.inner().letters.name(), %error, "failed to record deliveries because the disk is full; retrying");
                        self.unwritten.wait_until(Instant::now() + FULL);
                    }
                    outcome => outcome?,
                },
                last = copied(&mut self.copying) => {
                    self.read_to(last?).await?;
                    self.tidy().await?;
                }
                changed = durable.changed(), if is_reading => {
                    if changed.is_err() {
                        // The store is closed. No outcome could be recorded, so stop sending.
                        return Err(AppendError::Closed.into());
                    }
                    self.read_new_events().await?;
                }
                () = alarm, if wake.is_some() => {}
            }
        }
    }

    fn inner(&self) -> &Inner {
        &self.outbox.inner
    }

    /// Starts all attempts that are allowed now.
    async fn begin(&mut self) -> Result<(), Failure> {
        while let Some(begin) = self
            .queue
            .begin(Instant::now().into_std(), self.dice.roll())
        {
            let bytes = self.bytes_of(begin.id).await?;
            let options = self.options.clone();
            let deliver = self.deliver.clone();
            let task = self.running.spawn(erased(async move {
                attempt::<T, F, Fut>(&bytes, begin.attempt, &options, &deliver).await
            }));
            self.letters.insert(task.id(), begin.id);
        }
        Ok(())
    }

    /// Handles the outcome of an attempt.
    async fn handle_outcome(
        &mut self,
        ended: Result<(Id, Outcome), JoinError>,
    ) -> Result<(), Failure> {
        let (task, outcome) = match ended {
            Ok(ended) => ended,
            Err(error) => (error.id(), outcome_of_crash(error)),
        };
        let Some(id) = self.letters.remove(&task) else {
            return Ok(());
        };

        let now = Instant::now().into_std();
        match outcome {
            Outcome::Delivered => {
                self.queue.delivered(id);
                self.unwritten.push(DONE, numbers(&[id]));
            }
            // Neither this outcome nor a failed probe counts as an attempt, so nothing is written.
            Outcome::HeldBack(wait) => {
                // The circuit breaker is open and would reject the other letters too, so the whole
                // queue pauses.
                self.queue.put_back(id);
                self.queue.pause(now + wait.unwrap_or(HELD_BACK));
            }
            // The breaker has used this letter to test a failing receiver, which is not the
            // letter's fault.
            Outcome::ProbeFailed(error) => {
                self.queue.put_off(id, error.failed, now, self.dice.roll());
            }
            Outcome::Failed(error) => {
                let after = self.queue.failed(id, error.failed, now, self.dice.roll());
                match after {
                    AfterFailure::Retry { attempts } => {
                        tracing::debug!(outbox = %self.inner().letters.name(), attempts, reason = error.reason, "a delivery attempt failed; retrying");
                        // The count is stored, so that a restart does not reset the limit of
                        // attempts.
                        self.unwritten.push(TRIED, numbers(&[id, attempts.into()]));
                    }
                    AfterFailure::GiveUp { attempts } => {
                        self.give_up(id, attempts, &error.reason).await?;
                    }
                }
            }
        }
        Ok(())
    }

    async fn give_up(&mut self, id: u64, attempts: u32, reason: &str) -> Result<(), Failure> {
        let bytes = self.bytes_of(id).await?;
        let letter = Letter::take(&bytes).map(|letter| Letter { attempts, ..letter });
        let letter = letter.expect("it was read before");
        tracing::warn!(
            outbox = %self.inner().letters.name(), key = format_args!("{:032x}", letter.key), attempts, reason,
            "a message was not delivered, and is now a dead letter"
        );
        self.died += 1;
        self.unwritten.push_dead(id, &letter, reason);
        Ok(())
    }

    /// Returns the payload of a letter's event, from memory or from the journal.
    async fn bytes_of(&mut self, id: u64) -> Result<Arc<[u8]>, Failure> {
        let (place, bytes) = self.queue.find(id).expect("it is not done");
        if let Some(bytes) = bytes {
            return Ok(bytes);
        }
        // The following letters are probably needed next, so keep them in memory too.
        let mut replay = self.inner().letters.replay(place..);
        let mut found = None;
        if let Some(events) = replay.next().await? {
            for event in events.iter().filter(|event| event.name == QUEUED) {
                self.queue.remember(event.sequence, event.payload);
                if event.sequence == place {
                    found = Some(event.payload.into());
                }
            }
        }
        Ok(found.expect("a pending message is not deleted"))
    }

    /// Reads the new events of the journal, or starts waiting until a standby has them. Attempts
    /// continue in the meantime.
    async fn read_new_events(&mut self) -> Result<(), Failure> {
        let letters = &self.inner().letters;
        let last = letters.last_sequence();
        if last > self.last
            && let Some(copying) = letters.store().copying()
        {
            self.copying = Some((copying, last));
            return Ok(());
        }
        self.read_to(last).await?;
        self.tidy().await
    }

    /// Reads the journal up to this event.
    async fn read_to(&mut self, last: u64) -> Result<(), Failure> {
        while last > self.last {
            if self.last == 0 {
                // The journal may not have existed before.
                self.replay = self.inner().letters.replay(1..);
            }
            self.replay.end_behind(last);
            let Some(events) = self.replay.next().await? else {
                break;
            };
            for event in events.iter() {
                if apply(&mut self.queue, &event).is_none() {
                    let error = unreadable(self.outbox.inner.letters.name(), &event);
                    return Err(Failure::permanent(error));
                }
                self.last = event.sequence;
            }
        }
        Ok(())
    }

    /// Deletes old events, and carries forward the letters that prevent their deletion.
    async fn tidy(&mut self) -> Result<(), Failure> {
        // A copy that is still being written has not moved its letter yet, so that letter would be
        // carried again.
        if self.unwritten.is_writing() {
            return Ok(());
        }

        let mut carried_bytes = 0;
        for id in self.queue.to_carry(self.last) {
            if carried_bytes > CARRIED {
                break;
            }
            let bytes = self.bytes_of(id).await?;
            let attempts = self.queue.attempts(id);
            // The copy needs the ID, which the original has only as its sequence number. It also
            // needs the attempts, because the earlier `tried` events are deleted with the original.
            let letter = Letter::take(&bytes).map(|letter| Letter {
                id,
                attempts,
                ..letter
            });
            let mut copy = Vec::with_capacity(bytes.len() + 8);
            letter.expect("it was read before").put(&mut copy);
            carried_bytes += copy.len();
            self.unwritten.push(QUEUED, copy);
        }

        // A letter keeps its old place until its copy has been read back, so this deletes none of
        // the letters that were just carried.
        let last_needless = self.queue.first_needed(self.last) - 1;
        if last_needless >= self.deleted + DELETED {
            match self.inner().letters.delete_to(last_needless).await {
                Ok(_) => self.deleted = last_needless,
                // `is_certain` means that nothing was written. Such a failure only delays the
                // freeing of space.
                Err(error) if error.is_certain() => {
                    tracing::debug!(%error, "failed to delete delivered messages; it will be retried");
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    fn report(&self) {
        let backlog = Backlog {
            waiting: self.queue.len(),
            under_way: self.queue.under_way(),
            retrying: self.queue.retrying(),
            is_paused: self.queue.is_paused(),
            died: self.died,
            oldest: self.queue.oldest_ms().map(time),
        };
        *self.reported.0.locked() = backlog;
        *self.inner().backlog() = Some(backlog);
    }
}

/// Treats an attempt whose task has panicked or was cancelled as a transient failure.
fn outcome_of_crash(error: JoinError) -> Outcome {
    let reason = match error.try_into_panic() {
        Ok(panic) => format!("panic: {}", Panic::from_payload(panic)),
        Err(error) => error.to_string(),
    };
    Outcome::Failed(NotDelivered::transient(reason))
}

/// Waits until a standby has the awaited events, and returns the sequence number of the last one.
/// Waits forever if none are awaited. This is cancel safe.
async fn copied(copying: &mut Option<(Appending, u64)>) -> Result<u64, AppendError> {
    let Some((appending, last)) = copying else {
        return std::future::pending().await;
    };
    let copied = appending.await.map(|_| *last);
    *copying = None;
    copied
}

/// Applies an event to the queue. Returns `None` if the event cannot be decoded.
fn apply(queue: &mut Queue, event: &Event<'_>) -> Option<()> {
    let mut payload = event.payload;
    match (event.name, event.version) {
        (QUEUED, VERSION) => queue.queued(event.sequence, payload)?,
        (DONE, VERSION) => queue.done(varint::take(&mut payload)?),
        (TRIED, VERSION) => {
            let id = varint::take(&mut payload)?;
            queue.tried(id, varint::take_u32(&mut payload)?);
        }
        _ => return None,
    }
    Some(())
}
