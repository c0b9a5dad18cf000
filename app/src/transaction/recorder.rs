//! [`Recorder`]: an entity's side of messaging. It recognizes repeated requests, and turns a
//! command's effects into records that commit with its events.
//!
//! A *table* is the state in memory that follows one journal of a range, and has only durable
//! writes. A *mark* stands for a write of this entity that its table has not read yet.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use treewarden_persistence::Store;
use treewarden_persistence::outbox::plumbing::{QUEUED, TRIED, now_ms};
use treewarden_persistence::rows::GATHERED;
use treewarden_runtime::Failure;

use super::cleanups::{outlives_deletion, with_cleanups};
use super::timers::TimerChanges;
use super::{Effect, Handled, Writes, admit_effects};
use crate::base::Range;
use crate::protocol::{
    CALLED, COMPACT, CallAttempt, CallId, Envelope, LEVEL_3, Message, NO_REPLY, Note, Origin,
    PAYLOAD_BYTES_MAX, QueueKind, Received, Recode, Record, Refusal, Replied, Retrier, Sender,
    Sent, Timer, fingerprint, flow, is_repeated, name_of, outline, put_sized,
};
use crate::tables::{Followed, Messaging, RangeState, Receiving, Row, Table};

pub(crate) enum Admission {
    New,
    /// The request has already taken effect with this reply, or must no longer take effect.
    Repeated(Bytes),
    /// Like `Repeated`, and these records keep the reply for the work that has sent the request.
    Copied(Bytes, Writes),
    /// The request has these records as its only effect, and no handler runs.
    Recorded(Writes),
}

/// The records of a command so far, and the timer changes that have no records yet.
struct Draft {
    writes: Writes,
    timers: TimerChanges,
}

/// The state of one incarnation of an entity, from its first use of messaging.
pub(crate) struct Recorder {
    pub(crate) state: Arc<RangeState>,
    pub(super) writer: u32,
    /// Whether each table has the writes of earlier incarnations.
    has_calls: bool,
    has_keys: bool,
    has_receipts: bool,
    pub(super) has_timers: bool,
    /// The entity's timers on disk, with the revision at which they were listed.
    pub(super) rows: Option<Box<(Option<u64>, Vec<Row>)>>,
}

pub(super) async fn load<T: Table>(
    table: &Followed<T>,
    is_loaded: &mut bool,
) -> Result<(), Refusal> {
    if !*is_loaded {
        table.catch_up().await.map_err(unavailable)?;
        *is_loaded = true;
    }
    Ok(())
}

pub(super) fn unavailable(error: Failure) -> Refusal {
    Refusal::overload(format!("{error:#}"))
}

impl Recorder {
    /// Creates a recorder. The entity has recovered, so its earlier writes have ended.
    pub(crate) fn new(messaging: &Messaging, key: &String, store: &Store) -> Self {
        let state = messaging.range(Range::of(key), store);
        Self {
            writer: state.writers.fetch_add(1, Ordering::Relaxed),
            state,
            has_calls: false,
            has_keys: false,
            has_receipts: false,
            has_timers: false,
            rows: None,
        }
    }

    /// Decides whether the handler runs. `entity` is `type/key`, and `recode` decodes a command and
    /// returns this release's encoding of it.
    ///
    /// A call that has already taken effect gets its stored reply. A repeated message, or a timer
    /// that is no longer pending, is only acknowledged. Reports and declarations of schedules never
    /// run a handler.
    pub(crate) async fn admit(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        origin: &Origin,
        command: &[u8],
        recode: Recode,
    ) -> Result<Admission, Refusal> {
        let state = &*self.state;

        // After a rollback, one of the two sides remembers what the database has lost, and IDs are
        // used again. That side is about to reopen its store.
        let timelines = origin.timeline().zip(state.store.timeline());
        if timelines.is_some_and(|(theirs, own)| theirs != own) {
            let cause = "the sender and the receiver use different timelines of the database; \
                         if this lasts, check that all nodes reach the same server";
            return Err(Refusal::overload(cause.into()));
        }

        let is_new = match origin {
            Origin::Call { key, retrier, .. } => {
                return self
                    .admit_call(messaging, entity, key, *retrier, command, recode)
                    .await;
            }
            Origin::Attempt(attempt) => return self.admit_attempt(attempt.id).await,
            Origin::Report { timer } => {
                return Box::pin(self.admit_report(messaging, entity, timer, command, recode))
                    .await;
            }
            Origin::Message(sent) => self.is_new(messaging, entity, sent, None).await?,
            // This message may run only after the one with the ID `after`.
            Origin::Pipelined(sent, after) => {
                self.is_new(messaging, entity, sent, Some(*after)).await?
            }
            Origin::Timer { name, id, .. } => self.is_pending(entity, name, *id).await?,
            Origin::Tick(tick) if self.is_pending(entity, &tick.name, tick.id).await? => {
                return Box::pin(self.admit_tick(messaging, entity, tick, command)).await;
            }
            Origin::Tick(_) => false,
            Origin::Declared { timer } => {
                return Box::pin(self.admit_declared(messaging, entity, timer)).await;
            }
        };

        Ok(if is_new {
            Admission::New
        } else {
            Admission::Repeated(NO_REPLY)
        })
    }

    /// Decides whether the handler of a call with an ID runs.
    pub(crate) async fn admit_attempt(&mut self, id: CallId) -> Result<Admission, Refusal> {
        let calls = &self.state.calls;
        let earlier = calls.reply_of(id, self.writer, &mut self.has_calls).await?;
        Ok(earlier.map_or(Admission::New, Admission::Repeated))
    }

    /// Returns whether a timer has neither fired, nor been cancelled or replaced.
    async fn is_pending(&self, entity: &str, name: &str, id: u64) -> Result<bool, Refusal> {
        let timers = &self.state.timers;
        // The table must have the timer before its absence means that it has ended.
        timers.catch_up().await.map_err(unavailable)?;
        let (is_pending, is_changing) = timers.view(self.writer, |queue, marks| {
            let is_changing = marks.flatten().any(|(changed, _)| changed == name);
            (queue.timers().timer(entity, name) == Some(id), is_changing)
        });
        // The mark may be that of this very timer. The next attempt will tell.
        if id > timers.journal.last_sequence() || (is_pending && is_changing) {
            return Err(Refusal::overload("the timer is being changed".into()));
        }
        Ok(is_pending)
    }

    /// Returns whether a message has not been handled yet, or declines one that has come too early.
    ///
    /// Its predecessor need not be durable: if that write fails, all later ones of this incarnation do.
    async fn is_new(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        &Sent { from, id, .. }: &Sent,
        after: Option<u64>,
    ) -> Result<bool, Refusal> {
        load(&self.state.receipts, &mut self.has_receipts).await?;
        self.state.receipts.view(self.writer, |receipts, marks| {
            let mut newest = None;
            let mut uncounted = 0;
            for mark in marks {
                newest = newest.max((mark.from == from).then_some(mark.id));
                uncounted += mark.sent;
            }
            let is_finished = |id| newest >= Some(id) || receipts.has(from, entity, id);
            let may_follow = |id| is_finished(id) && messaging.backlog.admits_ahead(uncounted);
            if is_finished(id) {
                Ok(false)
            } else if after.is_none_or(may_follow) {
                Ok(true)
            } else {
                Err(Refusal::declined())
            }
        })
    }

    /// Decides whether the handler of a call with an idempotency key runs.
    ///
    /// A known key returns the reply of its first use, or is refused if the command differs. Only a
    /// new key counts against the limit, so repetitions still succeed when it is reached.
    async fn admit_call(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        key: &str,
        retrier: Option<Retrier>,
        command: &[u8],
        recode: Recode,
    ) -> Result<Admission, Refusal> {
        // The index must be open before the table reads anything, because it sets where the table
        // starts.
        self.state.key_index.open().await.map_err(unavailable)?;
        load(&self.state.keys, &mut self.has_keys).await?;

        // The retrier's own copy comes first, because the key itself may have expired.
        let mut first = None;
        if let Some(retrier) = retrier
            && let Some(copy) = self.find_key(entity, &retrier.copy_of(key)).await?
        {
            let key = key.into();
            first = Some(Replied { key, ..copy });
        }
        if first.is_none() {
            first = self.find_key(entity, key).await?;
        }

        match first {
            Some(first) => match is_repeated(&first, command, recode) {
                Ok(true) => Ok(self.repeat(first, retrier)),
                Ok(false) => Err(Refusal::key_reused()),
                Err(error) => Err(Refusal::unknown_command(format!(
                    "failed to decode a command with a known idempotency key: {error}"
                ))),
            },
            None if messaging.keys.load(Ordering::Relaxed) >= messaging.keys_max => {
                Err(Refusal::overload(format!(
                    "the node has reached idempotency_keys_max ({})",
                    messaging.keys_max
                )))
            }
            None => Ok(Admission::New),
        }
    }

    async fn find_key(&self, entity: &str, key: &str) -> Result<Option<Replied>, Refusal> {
        // Only the marks have the keys that are not durable yet. Older keys are in the index.
        let marked = self.state.keys.view(self.writer, |_, marks| {
            marks.filter(|replied| replied.key == key).last().cloned()
        });
        if marked.is_some() {
            return Ok(marked);
        }
        let found = self.state.key_index.find(entity, key).await;
        found.map_err(unavailable)
    }

    /// Returns the first reply. If another caller has used the key first, the key does not live as
    /// long as `retrier`. That work then gets a copy, which no other caller finds.
    fn repeat(&self, first: Replied, retrier: Option<Retrier>) -> Admission {
        let Some(other) = retrier.filter(|_| retrier != first.retrier) else {
            return Admission::Repeated(first.reply);
        };
        let reply = first.reply.clone();
        let copy = Replied {
            key: other.copy_of(&first.key),
            retrier,
            ..first
        };
        let record = copy.encode();
        let mut writes = Writes::default();
        writes.add(&self.state.keys, self.writer, copy, Replied::NAME, record);
        Admission::Copied(reply, writes)
    }

    /// Returns whether the service has format level 3, and then marks the range with these writes.
    pub(super) fn use_level_3(&self, messaging: &Messaging, writes: &mut Writes) -> bool {
        let is_compact = messaging.formats.is_compact();
        let journal = &self.state.level_3;
        if is_compact && journal.last_sequence() == 0 {
            writes.records.push((journal.clone(), LEVEL_3, Vec::new()));
        }
        is_compact
    }

    /// Returns the record of a call's ID and reply, by which a repeated attempt is recognized.
    ///
    /// At format level 3, a store with rows *gathers* small records in its header, which saves a
    /// row for each call.
    pub(crate) fn record_attempt(
        &self,
        messaging: &Messaging,
        id: CallId,
        reply: &Bytes,
    ) -> Writes {
        let mut writes = Writes::with_capacity(1);
        // Without its reply, a repeated attempt ends with `CallError::BadReply`.
        let stored = if reply.len() > PAYLOAD_BYTES_MAX {
            &[]
        } else {
            &**reply
        };

        // The ID has 16 bytes, and the rest is for the length of the reply.
        let mut record = Vec::with_capacity(20 + stored.len());
        record.extend(id.to_bytes());
        let name = if self.state.store.has_rows() && self.use_level_3(messaging, &mut writes) {
            // The store may join the payloads of gathered events, so the reply needs a length.
            put_sized(&mut record, stored);
            GATHERED
        } else {
            record.extend_from_slice(stored);
            CALLED
        };

        writes.add(
            &self.state.calls,
            self.writer,
            (id, reply.clone()),
            name,
            record,
        );
        writes
    }

    /// Returns the records of a command that has been handled: those of its origin, and those of
    /// its effects. The caller commits them with the events.
    ///
    /// It fails if the effects exceed a limit, such as the backlog or the number of timers.
    pub(crate) async fn record(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        origin: Option<Origin>,
        handled: Handled<'_>,
        effects: Vec<Effect>,
    ) -> Result<Writes, Refusal> {
        let state = self.state.clone();
        let writer = self.writer;
        let now_ms = now_ms();
        let lineage = admit_effects(
            messaging,
            entity,
            origin.as_ref(),
            handled.command,
            &effects,
        )?;

        // The origin comes first, so that the handler can replace or cancel the timer that fired.
        let Draft {
            mut writes,
            mut timers,
        } = self.record_origin(messaging, entity, origin, &handled, &effects, now_ms)?;

        // Timer changes are only collected here, because a later effect can override them.
        let Handled {
            trace, mut causes, ..
        } = handled;
        let mut cancels_all = false;
        // The tags of the records that need a note with their sender, by outbox.
        let mut tags_to_note = BTreeMap::<_, Vec<u64>>::new();
        let mut tenant = None;
        // The tenant applies to all deliveries of the command, wherever its effect is in the list.
        let has_tenant = effects
            .iter()
            .any(|effect| matches!(effect, Effect::Tenant(_)));
        for effect in with_cleanups(effects) {
            match effect {
                Effect::Send { receiver, command } => {
                    let flow = flow(&receiver, &command);
                    let queued = Message {
                        from: entity.into(),
                        command,
                        trace,
                        cause: causes.next(&flow.to_be_bytes(), &receiver),
                    }
                    .queued_with(lineage.key(flow), &receiver, now_ms);
                    // The mark is `None`, because among the queues only that of the timers needs
                    // content in its marks.
                    writes.add(&state.messages, writer, None, QUEUED, queued);
                }
                Effect::Deliver(outbox, mut queued) => {
                    let record = Envelope::take(&queued);
                    let tag = record.map(|record| record.key as u64);
                    // The compact record of an activity has its entity and its trace. It needs a
                    // note only for a tenant.
                    let is_compact = record.is_some_and(|record| record.version == COMPACT)
                        && QueueKind::Activity.has(&outbox);
                    if let Some(trace) = trace.filter(|_| is_compact) {
                        trace.put(&mut queued);
                    }
                    if !is_compact || has_tenant {
                        tags_to_note.entry(outbox.clone()).or_default().extend(tag);
                    }
                    let outbox = state.added_queue(messaging, &outbox);
                    writes.add(&outbox, writer, None, QUEUED, queued);
                }
                Effect::Tenant(hash) => tenant = Some(hash),
                Effect::Timer(name, mut timer) => {
                    // Setting a schedule again must not skip a run that is already due.
                    if let Some(schedule) = timer.as_mut().filter(|timer| timer.cron.is_some()) {
                        Box::pin(self.keep_due_run(entity, &name, schedule, &timers)).await?;
                    } else if let Some(timer) = timer.as_mut().filter(|set| set.activity.is_none())
                    {
                        timer.cause = causes.next(b"timer", &name);
                    }
                    drop(timers.insert(name, timer.map(|timer| Timer { trace, ..timer })))
                }
                Effect::TakeAnswer(answer) => {
                    Box::pin(self.take_answer(*answer, &mut timers)).await?
                }
                Effect::CancelTimers => cancels_all = true,
                Effect::CancelActivities(name) => {
                    Box::pin(self.cancel_activities(messaging, entity, &name, &mut timers)).await?;
                }
            }
        }

        // A queued record has no field for its sender, so a note follows the records of each
        // outbox. The note is a `TRIED` event for an unused ID.
        for (outbox, tags) in tags_to_note {
            let from = name_of(entity);
            // The marks of the records cover their note.
            let journal = state.added_queue(messaging, &outbox).journal.clone();
            let sender = Sender {
                from,
                trace,
                tenant,
            };
            let note = Note(vec![(sender, tags)]).encode();
            writes
                .records
                .extend(note.map(|note| (journal, TRIED, note)));
        }

        // A deletion also cancels the timers that this command has set, so it is applied last.
        if cancels_all {
            let mut names = self
                .timer_names(entity, |names| {
                    names.into_iter().map(String::from).collect::<Vec<_>>()
                })
                .await?;
            names.extend(timers.keys().cloned());
            names.retain(|name| !outlives_deletion(name));
            timers.extend(names.into_iter().map(|name| (name, None)));
        }

        if !timers.is_empty() {
            self.record_timers(messaging, entity, timers, now_ms, &mut writes)
                .await?;
        }
        Ok(writes)
    }

    /// Starts the records of a command with those that keep its request from running twice.
    fn record_origin(
        &self,
        messaging: &Messaging,
        entity: &str,
        origin: Option<Origin>,
        handled: &Handled<'_>,
        effects: &[Effect],
        now_ms: u64,
    ) -> Result<Draft, Refusal> {
        let &Handled {
            command,
            names,
            reply,
            ..
        } = handled;
        let state = &self.state;
        let writer = self.writer;
        let mut writes = Writes::default();
        let mut timers = BTreeMap::new();

        match origin {
            // No handler runs for a report or a declaration, and `admit` returns their records.
            None | Some(Origin::Report { .. } | Origin::Declared { .. }) => {}
            Some(Origin::Tick(tick)) => {
                let next = tick.finish(messaging, command, now_ms, &mut writes)?;
                timers.insert(tick.name, Some(next));
            }
            Some(Origin::Attempt(CallAttempt { id, .. })) => {
                writes = self.record_attempt(messaging, id, reply);
            }
            // A repetition must get the same reply, so it has to be stored. The refusal keeps the
            // command from taking effect.
            Some(Origin::Call { .. }) if reply.len() > PAYLOAD_BYTES_MAX => {
                return Err(Refusal::rejected(format!(
                    "the reply has {} bytes; with an idempotency key, the limit is \
                     {PAYLOAD_BYTES_MAX}",
                    reply.len()
                )));
            }
            Some(Origin::Call { key, retrier, .. }) => {
                let replied = Replied {
                    entity: entity.into(),
                    outline: outline(command, names, &key),
                    key,
                    at_ms: now_ms,
                    command: fingerprint(command),
                    reply: reply.clone(),
                    retrier,
                };
                let record = replied.encode();
                writes.add(&state.keys, writer, replied, Replied::NAME, record);
            }
            Some(Origin::Message(message) | Origin::Pipelined(message, _)) => {
                let from = message.from;
                let id = message.id;
                let progress = message.progress;
                let is_sent =
                    |effect: &&Effect| matches!(effect, Effect::Send { .. } | Effect::Deliver(..));
                // The backlog counts only durable records. `is_new` uses this number to account for
                // the others when it admits a pipelined message.
                let sent = effects.iter().filter(is_sent).count();
                let mark = Receiving { from, id, sent };
                let record = Received { from, progress }.encode();
                writes.add(&state.receipts, writer, mark, Received::NAME, record);
            }
            Some(Origin::Timer {
                name,
                due_ms,
                period_ms,
                is_result,
                ..
            }) => {
                // A periodic timer is replaced by its next tick. For any other, `None` ends it.
                let next = period_ms.map(|period_ms| Timer {
                    delay: Duration::from_millis(until_next_tick(due_ms, period_ms, now_ms)),
                    period: Some(Duration::from_millis(period_ms)),
                    command: command.clone(),
                    ..Timer::default()
                });
                // If the timer delivers the outcome of an activity, this is the metric for it.
                if let Some(count) = messaging.outcome_count(&name, is_result) {
                    writes.count(count);
                }
                // Only the first tick continues the trace, which would otherwise never end.
                timers.insert(name, next);
            }
        }

        Ok(Draft { writes, timers })
    }
}

/// Returns the delay that keeps a periodic timer on its schedule, and skips the ticks that were
/// missed. It allows for the millisecond that is added to every delay.
pub(crate) fn until_next_tick(due_ms: u64, period_ms: u64, now_ms: u64) -> u64 {
    let period_ms = period_ms.max(1);
    period_ms - now_ms.saturating_sub(due_ms) % period_ms - 1
}
