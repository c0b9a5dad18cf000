//! The actor that drives the [`Machine`].
//!
//! It applies the commands in its mailbox, writes their events in one append, replies, and then
//! dispatches the due reminders. It never waits for an entity, so handlers can call it.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::Instant;
use treewarden_base::plural::counted;
use treewarden_persistence::AppendError;
use treewarden_persistence::actor::{CodecError, Stored};
use treewarden_runtime::plumbing::guest::{self, Travelling};
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, DeadLetterReason, ExitReason, Failure, MessageContext,
    Receipt, Reply, Severity, System, SystemEvent, Timer,
};

use super::machine::{DELAY_MAX, Limits, Machine, Now, Outcome};
use super::monitor::Registration;
use super::outcomes::Outcomes;
use super::record::Record;
use super::{Reminder, journal};
use crate::contain;
use crate::handle::Entities;
use crate::internal::{Envelope, Undelivered};
use crate::key::{Key, abbreviated};

/// The longest time that a command waits for others to share its append.
const BATCH_DELAY: Duration = Duration::from_millis(1);
/// The largest number of commands that share an append.
const BATCH_MAX: usize = 4096;
/// The pause before a write is repeated on a full disk.
const DISK_FULL_PAUSE: Duration = Duration::from_secs(1);

pub(super) enum Command {
    Set(Record, Duration, Reply<()>),
    /// Holds the text of the key, and the name.
    Cancel(String, String, Reply<bool>),
    /// Holds the text of the key.
    CancelAll(String, Reply<usize>),
    Purge(Reply<()>),
    /// Sets whether an entity is activated after each start.
    Remember(String, bool, Reply<()>),
    Pending(Reply<Vec<Reminder>>),
    DeadLetters(Reply<Vec<Reminder>>),
    RetryDead(Reply<usize>),
    DiscardDead(Reply<usize>),
    Timer,
    /// There are new [`Outcomes`].
    Settle,
}

/// Sends a reply. The argument is whether the events before it are durable.
type DeferredReply = Box<dyn FnOnce(bool) + Send>;

/// `M` is the message type of the entities, and `R` the stored type.
pub(super) struct Scheduler<K, M, R> {
    stored: PhantomData<fn(R)>,
    entities: Entities<K, M>,
    wall_clock: fn() -> SystemTime,
    /// The origin of the machine's monotonic clock.
    origin: Instant,
    machine: Machine,
    outcomes: Arc<Outcomes>,
    registration: Option<Registration>,
    replies: Vec<DeferredReply>,
    /// The callers that wait for a compaction.
    purges: Vec<Reply<()>>,
    timer: Option<(Instant, Timer)>,
    /// While this is set, changes are refused, so the unwritten events stay bounded.
    is_disk_full: bool,
}

impl<K, M, R> Scheduler<K, M, R>
where
    K: Key,
    M: From<R> + Send + 'static,
    R: Stored + Send + 'static,
{
    pub(super) fn new(
        entities: Entities<K, M>,
        outcomes: Arc<Outcomes>,
        wall_clock: fn() -> SystemTime,
    ) -> Self {
        Self {
            stored: PhantomData,
            entities,
            wall_clock,
            origin: Instant::now(),
            machine: Machine::new(Limits::default()),
            outcomes,
            registration: None,
            replies: Vec::new(),
            purges: Vec::new(),
            timer: None,
            is_disk_full: false,
        }
    }

    fn now(&self) -> Now {
        let since = (self.wall_clock)().duration_since(UNIX_EPOCH);
        Now {
            elapsed: self.origin.elapsed(),
            unix_ms: since.map_or(0, |since| since.as_millis() as u64),
        }
    }

    /// Changes the machine, and holds the result back until the change is durable.
    fn change<T: Send + 'static>(
        &mut self,
        reply: Reply<T>,
        change: impl FnOnce(&mut Machine, Now) -> T,
    ) {
        if self.is_disk_full {
            return reply.refuse(AskError::Refused);
        }
        let now = self.now();
        let result = change(&mut self.machine, now);
        self.replies.push(Box::new(|is_durable| {
            if is_durable {
                reply.send(result)
            } else {
                reply.refuse(AskError::CrashedWhileHandling)
            }
        }));
    }

    fn list(&self, is_dead: bool) -> Vec<Reminder> {
        let records = self.machine.records();
        let mut records: Vec<_> = records.filter(|record| record.is_dead == is_dead).collect();
        records.sort_unstable_by_key(|record| (record.due_ms, record.id));
        records.into_iter().map(describe).collect()
    }

    fn settle(&mut self, system: &System) {
        for (id, outcome) in self.outcomes.take() {
            self.entities.inner.reminders.count(outcome);
            let now = self.now();
            if let Some(dead) = self.machine.settle(id, outcome, now) {
                report_dead(&self.entities, dead, system);
            }
        }
    }

    /// Writes the pending events and sends the replies that waited for them.
    async fn commit(&mut self) -> Result<(), AppendError> {
        let written = journal::write(&self.outcomes.journal, &mut self.machine).await;
        if let Some(registration) = &mut self.registration {
            registration.update(self.machine.counts());
        }
        for reply in self.replies.drain(..) {
            reply(written.is_ok());
        }
        written?;
        self.outcomes.confirm();
        journal::truncate(&self.outcomes.journal, &mut self.machine).await?;
        if !self.machine.log.is_purging() {
            self.purges.drain(..).for_each(|reply| reply.send(()));
        }
        Ok(())
    }

    /// Commits, dispatches the due reminders, and sets the timer for the next step.
    async fn advance(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        // A compaction adds events, which would accumulate in memory while the disk is full.
        if !self.is_disk_full {
            self.machine.compact();
        }
        match self.commit().await {
            Ok(()) => self.is_disk_full = false,
            // The events stay pending and are written again after the pause. Any other error fails
            // the actor, whose next incarnation recovers from the journal.
            Err(error @ AppendError::Full(_)) => {
                if !std::mem::replace(&mut self.is_disk_full, true) {
                    tracing::warn!(kind = %self.entities.kind(), %error, "reminders are paused");
                }
                self.wake_by(Instant::now() + DISK_FULL_PAUSE, cx);
                return Ok(());
            }
            Err(error) => return Err(error.into()),
        }

        // Dispatching follows the commit, so that every delivered ID is durable.
        let now = self.now();
        while let Some(envelope) = self.next_delivery(now) {
            // A rejected message drops its receipt, which reports the failure.
            let sent = self.entities.shards().deliver_accepted(envelope).await;

            // The shard is not open here. A withdrawn delivery is retried later, and does not count
            // as a failed attempt.
            if let Err(Undelivered::NotHere(envelope)) = sent {
                envelope.withdraw();
            }
        }

        // A compaction advances by one step per call, so it needs the next call at once.
        if self.machine.log.is_compacting() {
            self.wake_by(Instant::now(), cx);
        } else if let Some(due) = self.machine.next_due() {
            self.wake_by(self.origin + due, cx);
        }
        Ok(())
    }

    /// Returns the message of the next due reminder that can be decoded.
    fn next_delivery(&mut self, now: Now) -> Option<Envelope<K, M>> {
        loop {
            let (record, ticket) = self.machine.dispatch(now)?;
            let id = record.id;
            let outcomes = self.outcomes.clone();
            let tag = ticket.clone();
            let receipt = Receipt::new(move |is_handled| {
                let outcome = match (ticket.is_withdrawn(), is_handled) {
                    (true, _) => Outcome::Withdrawn,
                    (false, true) => Outcome::Handled,
                    (false, false) => Outcome::Failed,
                };
                outcomes.report(id, outcome);
            });
            let context = MessageContext::new()
                .with_attempt(record.failures)
                .with_receipt(receipt.tagged(tag));
            let decoded = contain::attempt(|| decode::<K, M, R>(record));
            match decoded.unwrap_or_else(|_| Err("the decoder panicked".into())) {
                Ok((key, message)) => return Some(Envelope::new(key, message, Some(context))),
                Err(error) => tracing::warn!(
                    kind = %self.entities.kind(), key = %abbreviated(record.key()),
                    name = %abbreviated(record.name()), %error,
                    "failed to decode a reminder; this counts as a failed delivery"
                ),
            }
        }
    }

    /// Makes sure that the only timer fires at `at` or earlier.
    fn wake_by(&mut self, at: Instant, cx: &mut Context<Self>) {
        if self.timer.as_ref().is_none_or(|(set, _)| at < *set) {
            let timer = cx.send_at(at, Command::Timer);
            if let Some((_, replaced)) = self.timer.replace((at, timer)) {
                replaced.cancel();
            }
        }
    }

    /// Activates the remembered entities one at a time, so that requests are served in between.
    async fn activate_remembered(&mut self, cx: &mut Context<Self>) {
        let keys = self.machine.remembered();
        let entities = self.entities.clone();
        let keys: Vec<_> = keys.map(K::parse).collect();
        let unreadable = keys.iter().filter(|key| key.is_none()).count();
        if unreadable > 0 {
            tracing::warn!(
                kind = %entities.kind(), count = unreadable,
                "remembered entities are not activated, because Key::parse rejects their keys"
            );
        }
        if !keys.is_empty() {
            let activating = async move {
                for key in keys.into_iter().flatten() {
                    entities.activate(&key).await;
                }
            };
            cx.spawn(activating).await;
        }
    }
}

impl<K, M, R> Actor for Scheduler<K, M, R>
where
    K: Key,
    M: From<R> + Send + 'static,
    R: Stored + Send + 'static,
{
    type Msg = Command;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.machine.adopt(self.outcomes.attach(cx.myself()));
        let now = self.now();
        journal::recover(&self.outcomes.journal, &mut self.machine, now).await?;
        let monitor = &self.entities.inner.reminders;
        self.registration = Some(monitor.register(cx.myself(), self.machine.counts()));
        self.activate_remembered(cx).await;
        self.settle(cx.system());
        self.advance(cx).await
    }

    async fn handle(&mut self, command: Command, cx: &mut Context<Self>) -> Result<(), Failure> {
        // Each command first records the outcomes of finished deliveries, which is all that
        // `Settle` needs.
        self.settle(cx.system());

        // `Timer` ends the wait of a batch, so it commits at once. So does `Settle`, because its
        // outcomes free capacity for further deliveries, which are dispatched only after a commit.
        let may_wait = !matches!(command, Command::Timer | Command::Settle);
        match command {
            Command::Set(record, delay, reply) => {
                self.change(reply, |machine, now| machine.set(record, delay, now));
            }
            Command::Cancel(key, name, reply) => {
                self.change(reply, |machine, _| machine.cancel(&key, &name));
            }
            Command::CancelAll(key, reply) => {
                self.change(reply, |machine, _| machine.cancel_all(&key));
            }
            // `advance` does not compact on a full disk, so the purge could not finish.
            Command::Purge(reply) if self.is_disk_full => reply.refuse(AskError::Refused),
            // `commit` replies when the compaction is complete, which can take many appends.
            Command::Purge(reply) => {
                self.machine.log.purge();
                self.purges.push(reply);
            }
            Command::Remember(key, is_remembered, reply) => {
                self.change(reply, |machine, _| machine.remember(&key, is_remembered));
            }
            Command::RetryDead(reply) => self.change(reply, Machine::retry_dead),
            Command::DiscardDead(reply) => self.change(reply, |machine, _| machine.discard_dead()),
            // The argument of `list` is whether it selects the dead letters.
            Command::Pending(reply) => reply.send(self.list(false)),
            Command::DeadLetters(reply) => reply.send(self.list(true)),
            Command::Timer => self.timer = None,
            Command::Settle => {}
        }

        // While more commands are queued, the commit waits, so that they share one append.
        let has_capacity = self.replies.len() < BATCH_MAX && !self.machine.log.is_full();
        if may_wait && has_capacity && cx.myself().queue_depth() > 0 {
            // The queued commands may expire, so they cannot be relied on to end the batch.
            self.wake_by(Instant::now() + BATCH_DELAY, cx);
            return Ok(());
        }

        self.advance(cx).await
    }

    async fn stopped(&mut self, reason: &ExitReason, cx: &mut Context<Self>) {
        if !reason.is_orderly() {
            return;
        }
        self.settle(cx.system());
        let mut written = self.commit().await;
        if let Some(appending) = self.outcomes.detach(self.machine.stop()) {
            written = written.and(appending.await.map(drop));
        }
        if let Err(error) = written {
            tracing::warn!(
                kind = %self.entities.kind(), %error,
                "failed to record handled reminders; they will be delivered again"
            );
        }
    }
}

impl<K, M, R> Drop for Scheduler<K, M, R> {
    fn drop(&mut self) {
        drop(self.outcomes.detach(self.machine.stop()));
    }
}

/// Stops a scheduler that runs outside a tree.
pub(super) struct KillOnDrop(pub(super) ActorRef<Command>, pub(super) Arc<Outcomes>);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        self.0.kill();
        // The kill takes effect later, and the caller may close the store before that.
        drop(self.1.detach(Default::default()));
    }
}

fn decode<K: Key, M: From<R>, R: Stored>(record: &Record) -> Result<(K, M), CodecError> {
    let key = K::parse(record.key()).ok_or("Key::parse rejects its key")?;
    let (format, version) = record.format();
    Ok((key, R::decode(format, version, record.message())?.into()))
}

fn describe(record: &Record) -> Reminder {
    let due = Duration::from_millis(record.due_ms);
    Reminder {
        key: record.key().into(),
        name: record.name().into(),
        // An earlier release stored any delay, and not every platform can represent the result.
        due: UNIX_EPOCH + due.min(10 * DELAY_MAX),
        failures: record.failures,
    }
}

fn report_dead<K: Key, M: Send + 'static>(
    entities: &Entities<K, M>,
    record: &Record,
    system: &System,
) {
    let path = match K::parse(record.key()) {
        Some(key) => entities.path_of(&key),
        None => format!("{}/{}", entities.kind(), abbreviated(record.key())).into(),
    };
    let text = format!(
        "the reminder \"{}\" failed {} and is now a dead letter; fix the cause and retry it",
        abbreviated(record.name()),
        counted(record.failures.into(), "time", "times")
    );
    tracing::error!(%path, "{text}");
    let reminder = describe(record);
    let reason = DeadLetterReason::Expired;
    guest::discard(
        system,
        || path.clone(),
        reminder,
        Travelling::default(),
        reason,
    );
    system.emit_event(|| SystemEvent::new(path, "reminder.dead", text).severity(Severity::Error));
}
