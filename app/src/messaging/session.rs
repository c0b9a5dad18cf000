//! [`Session`]: an entity's side of messaging. It recognizes repeated requests, and turns a
//! command's effects into records that commit with its events.

mod schedules;
mod timers;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use treewarden_persistence::outbox::plumbing::{Letter, QUEUED, TRIED, now_ms};
use treewarden_persistence::{Journal, Store};
use treewarden_runtime::Failure;

pub(super) use self::schedules::Tick;
pub(crate) use self::timers::Timer;
pub(super) use self::timers::stored_timer;
use super::backlog::Sending;
use super::distant::Row;
use super::keys::fingerprint;
use super::lineage::{Lineage, flow};
use super::range::RangeState;
use super::receipts::{Progress, Receiving};
use super::records::{Message, Received, Record, Replied};
use super::retries::{Recode, is_repeated, outline};
use super::schedules::declared_name;
use super::senders::{Note, Sender, name_of};
use super::table::{Followed, Table, Writing};
use super::{Messaging, PAYLOAD_BYTES_MAX, Trace};
use crate::entity::{NO_REPLY, Refusal};
use crate::ranges::Range;

/// Why a command must take effect only once. It travels with the request as CBOR. A later version
/// can add fields, and a node refuses a variant that it does not know.
#[derive(Serialize, Deserialize)]
pub(crate) enum Origin {
    /// A call with an idempotency key.
    Call {
        key: String,
    },
    Message(Sent),
    /// A message that may run only after the one with this ID. Release 0.1.2 refuses this variant,
    /// where it would ignore a new field.
    Pipelined(Sent, u64),
    Timer {
        name: String,
        id: u64,
        due_ms: u64,
        period_ms: Option<u64>,
        /// The timeline of the store that it was read from.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        timeline: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        trace: Option<Trace>,
    },
    Tick(Box<Tick>),
    /// The request to set the timer of a schedule that the app declares.
    Declared {
        timer: String,
    },
    /// A report about the activity that has this timer.
    Report {
        timer: String,
    },
}

/// The message `id` of the range `from`.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Sent {
    pub(crate) from: u16,
    pub(crate) id: u64,
    pub(crate) progress: Progress,
    /// The timeline of the store that it was read from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) timeline: Option<u64>,
    #[serde(default, skip_serializing_if = "Lineage::is_empty")]
    pub(crate) lineage: Lineage,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
}

impl Origin {
    pub(crate) fn trace(&self) -> Option<Trace> {
        match self {
            Self::Call { .. } | Self::Report { .. } | Self::Declared { .. } => None,
            Self::Tick(tick) => tick.trace,
            Self::Message(sent) | Self::Pipelined(sent, _) => sent.trace,
            Self::Timer { trace, .. } => *trace,
        }
    }

    pub(crate) fn due_ms(&self) -> Option<u64> {
        match self {
            Self::Timer { due_ms, .. } => Some(*due_ms),
            Self::Tick(tick) => Some(tick.due_ms),
            _ => None,
        }
    }

    fn timeline(&self) -> Option<u64> {
        match self {
            Self::Call { .. } | Self::Report { .. } | Self::Declared { .. } => None,
            Self::Tick(tick) => tick.timeline,
            Self::Message(sent) | Self::Pipelined(sent, _) => sent.timeline,
            Self::Timer { timeline, .. } => *timeline,
        }
    }
}

/// What a handler has requested besides its events and its reply.
pub(crate) enum Effect {
    Send {
        receiver: String,
        command: Bytes,
    },
    /// Sets or cancels the timer with this name.
    Timer(String, Option<Timer>),
    /// Cancels all timers of the entity, including those that this command sets. The
    /// schedules of the app stay.
    CancelTimers,
    /// Cancels the activities with this name.
    CancelActivities(String),
    /// The name of an outbox, and the payload of a `queued` event.
    Deliver(Arc<str>, Vec<u8>),
}

pub(crate) enum Admission {
    New,
    /// The request has already taken effect with this reply, or must no longer take effect.
    Repeated(Bytes),
    /// The request has these records as its only effect, and no handler runs.
    Recorded(Writes),
}

/// A command whose handler has returned.
pub(crate) struct Handled<'a> {
    pub(crate) command: &'a Bytes,
    /// The names of its fields and variants, if it has an idempotency key.
    pub(crate) names: &'a [&'static str],
    pub(crate) reply: &'a Bytes,
    pub(crate) trace: Option<Trace>,
}

/// The records of one command.
#[derive(Default)]
pub(crate) struct Writes {
    pub(crate) records: Vec<(Journal, &'static str, Vec<u8>)>,
    marks: Vec<Box<dyn Writing>>,
}

impl Writes {
    fn add<T: Table>(
        &mut self,
        (to, writer): (&Arc<Followed<T>>, u32),
        mark: T::Mark,
        name: &'static str,
        payload: Vec<u8>,
    ) {
        self.records.push((to.journal.clone(), name, payload));
        self.marks.push(to.mark(writer, mark));
    }

    /// Returns the function to call once the records are durable, and to drop otherwise.
    pub(crate) fn on_durable(self) -> impl FnOnce() + Send {
        let marks = self.marks;
        move || marks.into_iter().for_each(|mut mark| mark.is_durable())
    }
}

/// Counts a write once it is durable.
impl Writing for Arc<AtomicU64> {
    fn is_durable(&mut self) {
        self.fetch_add(1, Ordering::Relaxed);
    }
}

/// The state of one incarnation of an entity, from its first use of messaging.
pub(crate) struct Session {
    state: Arc<RangeState>,
    writer: u32,
    /// Whether each table has the writes of earlier incarnations.
    has_keys: bool,
    has_receipts: bool,
    has_timers: bool,
    /// The entity's timers on disk, with the revision at which they were listed.
    rows: Option<Box<(Option<u64>, Vec<Row>)>>,
}

async fn load<T: Table>(table: &Followed<T>, is_loaded: &mut bool) -> Result<(), Refusal> {
    if !*is_loaded {
        table.catch_up().await.map_err(unavailable)?;
        *is_loaded = true;
    }
    Ok(())
}

fn unavailable(error: Failure) -> Refusal {
    Refusal::overload(format!("{error:#}"))
}

impl Session {
    /// Starts a session. The entity has recovered, so its earlier writes have ended.
    pub(crate) fn new(messaging: &Messaging, key: &String, store: &Store) -> Self {
        let state = messaging.range(Range::of(key), store);
        Self {
            writer: state.writers.fetch_add(1, Ordering::Relaxed),
            state,
            has_keys: false,
            has_receipts: false,
            has_timers: false,
            rows: None,
        }
    }

    /// Calls [`admit`](Self::admit) for generic code, which then does not compile it again.
    pub(crate) fn admit_boxed<'a>(
        &'a mut self,
        messaging: &'a Messaging,
        entity: &'a str,
        origin: &'a Origin,
        command: &'a [u8],
        recode: Recode,
    ) -> BoxFuture<'a, Result<Admission, Refusal>> {
        Box::pin(self.admit(messaging, entity, origin, command, recode))
    }

    /// Calls [`record`](Self::record) in the same way.
    pub(crate) fn record_boxed<'a>(
        &'a mut self,
        messaging: &'a Messaging,
        entity: &'a str,
        origin: Option<Origin>,
        handled: Handled<'a>,
        effects: Vec<Effect>,
    ) -> BoxFuture<'a, Result<Writes, Refusal>> {
        Box::pin(self.record(messaging, entity, origin, handled, effects))
    }

    /// Decides whether the handler runs. `entity` is `type/key`.
    async fn admit(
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
            Origin::Call { key } => {
                return self
                    .admit_call(messaging, entity, key, command, recode)
                    .await;
            }
            Origin::Report { timer } => {
                return Box::pin(self.admit_report(messaging, entity, timer, command)).await;
            }
            Origin::Message(sent) => self.is_new(messaging, entity, sent, None).await?,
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
        Ok(match is_new {
            true => Admission::New,
            false => Admission::Repeated(NO_REPLY),
        })
    }

    /// Returns whether a timer has neither fired, nor been cancelled or replaced.
    async fn is_pending(&self, entity: &str, name: &str, id: u64) -> Result<bool, Refusal> {
        let timers = &self.state.timers;
        // The table must have the timer before its absence means that it has ended.
        timers.catch_up().await.map_err(unavailable)?;
        let (is_pending, is_changing) = timers.view(self.writer, |ledger, marks| {
            let is_changing = marks.flatten().any(|(changed, _)| changed == name);
            (ledger.timer(entity, name) == Some(id), is_changing)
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
            let (mut newest, mut uncounted) = (None, 0);
            for mark in marks {
                newest = newest.max((mark.from == from).then_some(mark.id));
                uncounted += mark.sent;
            }
            let is_finished = |id| newest >= Some(id) || receipts.has(from, entity, id);
            let may_follow = |id| is_finished(id) && messaging.backlog.admits_ahead(uncounted);
            match is_finished(id) {
                true => Ok(false),
                false if after.is_none_or(may_follow) => Ok(true),
                false => Err(Refusal::declined()),
            }
        })
    }

    async fn admit_call(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        key: &str,
        command: &[u8],
        recode: Recode,
    ) -> Result<Admission, Refusal> {
        self.state.sealed.open().await.map_err(unavailable)?;
        let keys = &self.state.keys;
        load(keys, &mut self.has_keys).await?;
        let mut first = keys.view(self.writer, |_, marks| {
            marks.filter(|replied| replied.key == key).last().cloned()
        });
        if first.is_none() {
            first = self
                .state
                .sealed
                .find(entity, key)
                .await
                .map_err(unavailable)?;
        }
        match first {
            Some(first) => match is_repeated(&first, command, recode) {
                Ok(true) => Ok(Admission::Repeated(first.reply)),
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

    /// Returns the records of a command that has been handled.
    async fn record(
        &mut self,
        messaging: &Messaging,
        entity: &str,
        origin: Option<Origin>,
        Handled {
            command,
            names,
            reply,
            trace,
        }: Handled<'_>,
        effects: Vec<Effect>,
    ) -> Result<Writes, Refusal> {
        let (state, writer, now_ms) = (self.state.clone(), self.writer, now_ms());
        let mut writes = Writes::default();
        let (mut timers, mut cancels_all) = (BTreeMap::new(), false);
        let lineage = admit_effects(messaging, entity, origin.as_ref(), command, &effects)?;
        match origin {
            None | Some(Origin::Report { .. } | Origin::Declared { .. }) => {}
            Some(Origin::Tick(tick)) => {
                let next = tick.finish(messaging, command, now_ms, &mut writes)?;
                timers.insert(tick.name, Some(next));
            }
            Some(Origin::Call { .. }) if reply.len() > PAYLOAD_BYTES_MAX => {
                return Err(Refusal::rejected(format!(
                    "the reply has {} bytes; with an idempotency key, the limit is \
                     {PAYLOAD_BYTES_MAX}",
                    reply.len()
                )));
            }
            Some(Origin::Call { key }) => {
                let replied = Replied {
                    entity: entity.into(),
                    outline: outline(command, names, &key),
                    key,
                    at_ms: now_ms,
                    command: fingerprint(command),
                    reply: reply.clone(),
                };
                let record = replied.encode();
                writes.add((&state.keys, writer), replied, Replied::NAME, record);
            }
            Some(Origin::Message(message) | Origin::Pipelined(message, _)) => {
                let (from, id, progress) = (message.from, message.id, message.progress);
                let is_sent =
                    |it: &&Effect| matches!(it, Effect::Send { .. } | Effect::Deliver(..));
                let sent = effects.iter().filter(is_sent).count();
                let mark = Receiving { from, id, sent };
                let record = Received { from, progress }.encode();
                writes.add((&state.receipts, writer), mark, Received::NAME, record);
            }
            Some(Origin::Timer {
                name,
                due_ms,
                period_ms,
                ..
            }) => {
                let next = period_ms.map(|period_ms| Timer {
                    delay: Duration::from_millis(until_next_tick(due_ms, period_ms, now_ms)),
                    period: Some(Duration::from_millis(period_ms)),
                    command: command.clone(),
                    ..Timer::default()
                });
                writes
                    .marks
                    .extend(messaging.outboxes.functions.count_outcome(&name));
                // Only the first tick continues the trace, which would otherwise never end.
                timers.insert(name, next);
            }
        }
        let mut tags = BTreeMap::<_, Vec<u64>>::new();
        for effect in effects {
            match effect {
                Effect::Send { receiver, command } => {
                    let (from, key) = (entity.into(), lineage.key(flow(&receiver, &command)));
                    let queued = Message {
                        from,
                        command,
                        trace,
                    }
                    .queued_with(key, &receiver, now_ms);
                    writes.add((&state.messages, writer), None, QUEUED, queued);
                }
                Effect::Deliver(outbox, queued) => {
                    let tag = Letter::take(&queued).map(|letter| letter.key as u64);
                    tags.entry(outbox.clone()).or_default().extend(tag);
                    let outbox = state.outbox(messaging, &outbox);
                    writes.add((&outbox, writer), None, QUEUED, queued);
                }
                Effect::Timer(name, timer) => {
                    drop(timers.insert(name, timer.map(|it| Timer { trace, ..it })))
                }
                Effect::CancelTimers => cancels_all = true,
                Effect::CancelActivities(name) => {
                    Box::pin(self.cancel_activities(entity, &name, &mut timers)).await?;
                }
            }
        }
        for (outbox, tags) in tags {
            let from = name_of(entity);
            // The marks of the letters cover their note.
            let journal = state.outbox(messaging, &outbox).journal.clone();
            let note = Note(vec![(Sender { from, trace }, tags)]).encode();
            writes
                .records
                .extend(note.map(|note| (journal, TRIED, note)));
        }
        if cancels_all {
            let mut names = self
                .timer_names(entity, |names| {
                    Vec::from_iter(names.into_iter().map(String::from))
                })
                .await?;
            names.extend(timers.keys().cloned());
            names.retain(|name| declared_name(name).is_none());
            timers.extend(names.into_iter().map(|name| (name, None)));
        }
        if !timers.is_empty() {
            self.record_timers(messaging, entity, timers, now_ms, &mut writes)
                .await?;
        }
        Ok(writes)
    }
}

/// Checks that the backlog has capacity for what a command sends, and returns the lineage of its
/// messages.
fn admit_effects(
    messaging: &Messaging,
    entity: &str,
    origin: Option<&Origin>,
    command: &[u8],
    effects: &[Effect],
) -> Result<Lineage, Refusal> {
    let (mut lineage, relays) = match origin {
        _ if effects.is_empty() => return Ok(Lineage::default()),
        Some(Origin::Message(sent) | Origin::Pipelined(sent, _)) => {
            (sent.lineage, Some(flow(entity, command)))
        }
        _ => (Lineage::default(), None),
    };
    let (backlog, now) = (&messaging.backlog, tokio::time::Instant::now().into_std());
    let mut messages = effects
        .iter()
        .filter(|it| matches!(it, Effect::Send { .. }));
    if messages.nth(1).is_some()
        && let Some(id) = relays.and_then(|flow| lineage.fork(flow))
        && !backlog.admits_fork(id, entity, now)
    {
        return Err(Refusal::looping(format!(
            "the message keeps multiplying, and its loop has filled its share of backlog_max; if \
             the loop is finite, raise that setting, or else discard loop:{id:08x}"
        )));
    }
    for effect in effects {
        let (receiver, flow) = match effect {
            Effect::Send { receiver, command } => (&**receiver, flow(receiver, command)),
            Effect::Deliver(outbox, _) => (&**outbox, 0),
            Effect::Timer(..) | Effect::CancelTimers | Effect::CancelActivities(_) => continue,
        };
        let sending = Sending {
            sender: entity,
            receiver,
            flow,
            relays,
        };
        backlog.admit(sending, now).map_err(|distance| {
            let cause = format!(
                "too many messages wait for {receiver:?}, or for the steps after it; see the \
                 setting backlog_max"
            );
            match relays {
                Some(_) => Refusal::blocked(distance, cause),
                None => Refusal::overload(cause),
            }
        })?;
    }
    Ok(lineage)
}

/// Returns the delay that keeps a periodic timer on its schedule, and skips the ticks that were
/// missed. It allows for the millisecond that is added to every delay.
pub(super) fn until_next_tick(due_ms: u64, period_ms: u64, now_ms: u64) -> u64 {
    let period_ms = period_ms.max(1);
    period_ms - now_ms.saturating_sub(due_ms) % period_ms - 1
}
